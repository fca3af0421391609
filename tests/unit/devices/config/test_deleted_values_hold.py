"""The manager holds a device that a signed commit enforces without an answer about the values deleted before."""

from functools import partial

import pytest

from gitops_ctl.api.names import ANNOTATION_LEAVE_DELETED
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.authorization import ConfigAuthorizer
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.fleet import plan_grants
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.workflows.changes.deleted_values import list_deleted_keys
from tests.support.devices.config.configs import a_plan
from tests.support.trust.scenario import NOW
from tests.support.trust.sites import NAMESPACE, Sites, a_switch_config

pytestmark = pytest.mark.ci

KEY = NamespacedName(NAMESPACE, "sw2")
HELD, FREE = "DeletedValuesUnanswered", "NoChanges"


class Manager(Sites):
    def declare(self, policy, vlans, leaves="", **spec):
        inline = {"vlan": {"vlans": [{"id": number} for number in vlans]}}
        config = a_switch_config("sw2", "sw2", policy, source={"inline": inline}, **spec)
        if leaves:
            config["metadata"]["annotations"] = {ANNOTATION_LEAVE_DELETED: leaves}
        self.commit("bob", {"app/b/sw2.yaml": config})

    @property
    def config(self):
        return self.get("IOSXEConfig", "sw2")

    def note_applied(self):
        self.config["status"]["lastAppliedCommit"] = self.repo.head("main")

    async def grant(self):
        """Return the reason of the grant, for a switch that has all that the data still declares."""
        config = self.config
        config["status"]["plan"] = {**a_plan(config["metadata"]["generation"]), "counts": {}}
        cached = {KEY: trim_config(config)}
        authorizer = ConfigAuthorizer(
            self.build_reader(), self._read.list_earlier_commits, partial(list_deleted_keys, self._read.open_store)
        )
        declarations = await authorizer.read_declarations(cached)
        fleet = FleetState(
            configs=[cached[KEY].state], declarations=declarations, devices={KEY: DeviceState()}, policy=None, now=NOW
        )
        for grant in plan_grants(fleet).values():
            config["status"]["grant"] = grant.to_dict()
        return config["status"]["grant"]["reason"]


@pytest.fixture
async def manager(tmp_path):
    made = Manager(tmp_path)
    made.declare("report", [10, 20])
    assert await made.grant() == "ReportOnly"
    return made


@pytest.mark.quick
async def test_the_hold_names_the_values_and_outlasts_later_commits(manager):
    manager.declare("revert", [10])
    assert await manager.grant() == HELD
    verdict = judge_device(manager.config, now=None)
    assert (verdict.ready, "vlan.vlans[id=20]" in verdict.message, len(verdict.steps)) == ("False", True, 2)

    for vlans in ([10, 30], [10, 40]):
        manager.declare("revert", vlans)
        assert [await manager.grant(), await manager.grant()] == [HELD, HELD]


@pytest.mark.parametrize(
    "answer",
    [
        {"vlans": [10], "leaves": "1"},
        {"vlans": [10], "removals": [{"inline": {"vlan": {"vlans": [{"id": 20}]}}}]},
        {"vlans": [10, 20]},
    ],
)
async def test_an_answer_or_the_value_ends_the_hold(manager, answer):
    manager.declare("report", [10])
    manager.declare("revert", [10])
    assert await manager.grant() == HELD
    manager.declare("revert", **answer)
    assert await manager.grant() == FREE


@pytest.mark.parametrize(("is_applied", "reason"), [(False, HELD), (True, FREE)])
async def test_a_deletion_after_enforcing_is_held_unless_git_owns_the_value(manager, is_applied, reason):
    manager.declare("revert", [10, 20])
    assert await manager.grant() == FREE
    if is_applied:
        manager.note_applied()
    manager.declare("revert", [10])
    assert await manager.grant() == reason


async def test_a_device_that_was_enforced_without_an_answer_is_not_held(manager):
    manager.declare("revert", [10])
    manager.note_applied()
    assert await manager.grant() == FREE
    manager.declare("revert", [10, 30])
    assert await manager.grant() == FREE

    manager.config["status"] = {}  # as in a new cluster
    assert await manager.grant() == FREE


async def test_an_answer_does_not_count_for_the_next_enforcing(manager):
    manager.declare("revert", [10], leaves="1")
    manager.note_applied()
    manager.declare("report", [10, 30], leaves="1")
    manager.declare("revert", [10], leaves="1")
    assert await manager.grant() == HELD
