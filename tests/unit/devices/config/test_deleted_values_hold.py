"""The manager holds a device that a signed commit enforces without an answer about the values deleted before."""

from datetime import timedelta
from functools import partial

import pytest

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.api.names import ANNOTATION_LEAVE_DELETED, ANNOTATION_TAKES_OVER
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.authorization import ConfigAuthorizer
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.earlier_data import EarlierData, RecordedVersion, pack_versions
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.fleet import plan_grants
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.trust.verify.first_seen import FirstSeen
from gitops_ctl.workflows.changes.deleted_values import find_held, list_deleted_keys
from tests.support.core.repository.repositories import START
from tests.support.devices.config.configs import a_plan
from tests.support.trust.scenario import NOW, usual_team
from tests.support.trust.sites import NAMESPACE, Sites, a_switch_config

pytestmark = pytest.mark.ci

HELD, FREE = "DeletedValuesUnanswered", "NoChanges"


class Manager(Sites):
    name = "sw2"

    def __init__(self, directory):
        super().__init__(directory)
        self.now = START + timedelta(days=1)
        self.fetch()

    def fetch(self):
        self.now += timedelta(minutes=1)
        self.scenario.first_seen = self.scenario.first_seen.observed(self.repo.head("main"), at=self.now)
        assert self.apply()

    def put(self, document, **options):
        super().put(document, created=to_rfc3339(self.now), **options)

    def write(self, policy, vlans, leaves="", former="", deleted=None, **spec):
        inline = {"vlan": {"vlans": [{"id": number} for number in vlans]}}
        config = a_switch_config(self.name, self.name, policy, source={"inline": inline}, **spec)
        annotations = {ANNOTATION_LEAVE_DELETED: leaves, ANNOTATION_TAKES_OVER: former and f"{former}/uid"}
        if deleted is not None:
            versions = [RecordedVersion({"vlan": {"vlans": [{"id": number}]}}) for number in deleted]
            annotations[ANNOTATION_EARLIER_DATA] = EarlierData(packed=pack_versions(versions)).encode()
        config["metadata"]["annotations"] = {name: value for name, value in annotations.items() if value}
        self.sign("bob", {f"app/b/{self.name}.yaml": config} | ({f"app/b/{former}.yaml": None} if former else {}))

    def declare(self, *arguments, **spec):
        self.write(*arguments, **spec)
        self.fetch()

    def merge(self, branch):
        self.repo.switch("main")
        self.repo.merge(branch, signer=usual_team()["bob"])

    def rename(self, vlans, **spec):
        self.name = "floor"
        self.declare("revert", vlans, former="sw2", **spec)

    def rebuild(self, *_declared, **_spec):
        self.live.clear()
        self.scenario.first_seen = FirstSeen()
        self.fetch()

    @property
    def config(self):
        return self.get("IOSXEConfig", self.name)

    def list_offered(self):
        """Return the values that `commit --enforce NAME --deleted-values remove` finds."""
        spec = read_device_spec(self.config, file=f"app/b/{self.name}.yaml")
        with ObjectStore.open(self.repo.git_dir) as store:
            diffs = find_held(store, self.repo.head("main"), [(spec, self.config)])
        return [change.key for diff in diffs.values() for change in diff.removable]

    def note_applied(self):
        self.config["status"]["lastAppliedCommit"] = self.repo.head("main")

    async def grant(self):
        """Return the reason of the grant, for a switch that has all that the data still declares."""
        config = self.config
        config["status"]["plan"] = {**a_plan(config["metadata"]["generation"]), "counts": {}}
        key = NamespacedName(NAMESPACE, self.name)
        cached = {key: trim_config(config)}
        authorizer = ConfigAuthorizer(
            self.build_reader(), self._read.list_earlier_commits, partial(list_deleted_keys, self._read.open_store)
        )
        declarations = await authorizer.read_declarations(cached)
        fleet = FleetState(
            configs=[cached[key].state], declarations=declarations, devices={key: DeviceState()}, policy=None, now=NOW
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
    manager.write("revert", [10, 40])
    manager.declare("revert", [10, 50])
    assert await manager.grant() == FREE


async def test_an_answer_does_not_count_for_the_next_enforcing(manager):
    manager.declare("revert", [10], leaves="1")
    manager.note_applied()
    manager.declare("report", [10, 30], leaves="1")
    manager.declare("revert", [10], leaves="1")
    assert await manager.grant() == HELD


@pytest.mark.parametrize("is_merged", [False, True])
@pytest.mark.parametrize(
    ("commits", "reason"),
    [
        ([("report", [10, 20]), ("report", [10]), ("revert", [10])], HELD),
        ([("report", [10, 20]), ("revert", [10, 20]), ("revert", [10])], HELD),
        ([("report", [10, 20]), ("revert", [10], "1"), ("revert", [10, 30], "1")], FREE),
        ([("report", [10]), ("revert", [10, 20]), ("revert", [10])], FREE),
    ],
)
async def test_the_import_arrives_together_with_the_enforcing(tmp_path, is_merged, commits, reason):
    manager = Manager(tmp_path)
    manager.repo.branch("topic" if is_merged else "main")
    for commit in commits:
        manager.write(*commit)
    if is_merged:
        manager.merge("topic")
    manager.fetch()
    assert await manager.grant() == reason
    assert manager.list_offered() == (["vlan.vlans[id=20]"] if reason == HELD else [])


@pytest.mark.parametrize("renew", [Manager.rebuild, Manager.rename])
@pytest.mark.parametrize(
    ("first", "leaves", "days", "reason"),
    [([10], "", 29, HELD), ([10], "", 31, FREE), ([10], "1", 0, FREE), ([10, 20], "", 0, FREE)],
)
async def test_git_decides_for_a_new_object(manager, renew, first, leaves, days, reason):
    manager.declare("revert", first, leaves)
    manager.declare("revert", [10, 30], leaves)
    manager.now = START + timedelta(days=days, hours=25 if days == 0 else 0)
    renew(manager, [10, 30], leaves=leaves)
    assert await manager.grant() == reason


@pytest.mark.parametrize("deleted", [[20], []], ids=["deleted before enforcing", "deleted with it"])
async def test_a_rebuilt_cluster_holds_a_device_with_a_record_however_old_the_question_is(manager, deleted):
    manager.declare("revert", [10], deleted=deleted)
    manager.declare("revert", [10, 30], deleted=deleted)
    manager.now += timedelta(days=60)
    manager.rebuild()
    assert (await manager.grant(), manager.list_offered()) == (HELD, ["vlan.vlans[id=20]"])

    manager.declare("revert", [10, 30], leaves="1")
    assert await manager.grant() == FREE


@pytest.mark.parametrize(("is_applied", "reason"), [(False, HELD), (True, FREE)])
async def test_the_record_of_a_squashed_import_holds_a_device_that_was_never_written(tmp_path, is_applied, reason):
    manager = Manager(tmp_path)
    manager.declare("revert", [10], deleted=[20])
    assert (await manager.grant(), manager.list_offered()) == (HELD, ["vlan.vlans[id=20]"])
    if is_applied:
        manager.note_applied()
    manager.write("revert", [10, 30], deleted=[20])
    manager.declare("revert", [10, 40], deleted=[20])
    assert await manager.grant() == reason


async def test_a_rebuilt_cluster_does_not_hold_a_device_whose_last_commit_enforced_it_long_ago(manager):
    manager.declare("revert", [10])
    manager.now += timedelta(days=60)
    manager.rebuild()
    assert await manager.grant() == FREE


@pytest.mark.parametrize("first", [[10], [10, 20]])
@pytest.mark.parametrize(("is_applied", "reason"), [(False, HELD), (True, FREE)])
async def test_enforcing_anew_does_not_end_the_hold(manager, first, is_applied, reason):
    manager.declare("revert", first)
    manager.declare("revert", [10, 30])
    if is_applied:
        manager.note_applied()
    manager.declare("report", [10, 30])
    assert await manager.grant() == "ReportOnly"
    manager.declare("revert", [10, 30])
    assert await manager.grant() == reason
    assert manager.list_offered() == (["vlan.vlans[id=20]"] if reason == HELD else [])


async def test_leave_does_not_cover_a_later_deletion_before_the_first_write(manager):
    manager.declare("report", [10, 20, 30])
    manager.declare("revert", [10, 30], leaves="1")
    manager.declare("revert", [10], leaves="1")
    assert (await manager.grant(), manager.list_offered()) == (HELD, ["vlan.vlans[id=30]"])


async def test_an_applied_commit_of_a_merged_branch_counts(manager):
    manager.repo.branch("topic")
    manager.write("revert", [10])
    applied = manager.repo.head("topic")
    manager.merge("topic")
    manager.fetch()
    manager.config["status"]["lastAppliedCommit"] = applied
    manager.write("revert", [10, 30])
    manager.declare("revert", [10, 40])
    assert await manager.grant() == FREE


@pytest.mark.parametrize("is_last", [False, True])
@pytest.mark.parametrize("is_yaml", [False, True])
async def test_a_version_with_a_mistake_hides_no_earlier_value(manager, is_last, is_yaml):
    if is_yaml:
        manager.write("report", [10, 99999])
    else:
        manager.sign("bob", {"app/b/sw2.yaml": "spec: ["})
    if not is_last:
        manager.write("report", [10])
    manager.declare("revert", [10])
    assert (await manager.grant(), manager.list_offered()) == (HELD, ["vlan.vlans[id=20]"])
