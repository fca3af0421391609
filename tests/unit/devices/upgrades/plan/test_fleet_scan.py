"""The fleet scan finds members and malformed devices, and evaluates nothing twice."""

import asyncio

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.upgrades import fleet_view
from gitops_ctl.devices.upgrades.fleet_view import FleetView
from gitops_ctl.devices.upgrades.plan import fleet_scan
from gitops_ctl.devices.upgrades.plan.fleet_scan import DeviceVersions, EvidenceLimits, FleetScanner
from tests.support.devices.upgrades.planning import (
    NOW,
    SITE,
    changed,
    device,
    fleet,
    node,
    observed,
    policy_record,
    rollout,
)

RISK = [
    {"name": "pair", "selector": {"matchLabels": {SITE: "site-a"}}, "maxConcurrentTransfers": 1, "maxUnavailable": 1}
]


def seen(trees, *, memo=None, policy=None, nodes=None, now=NOW, **more):
    memo = memo or FleetScanner()
    nodes = {item.name: item for item in map(decode_node, map(node, trees) if nodes is None else nodes)}
    return memo.scan_objects(
        tuple(map(decode_device, trees)), nodes, policy=(policy or policy_record()).policy, now=now, **more
    )


def test_members_stand_in_the_order_of_names_whatever_the_order_of_the_list():
    trees = [device("b"), device("a", namespace="prod"), device("c", namespace="lab")]
    look = seen(trees)
    assert [item.device_uid for item in look.members] == ["lab-c-uid", "a-uid", "b-uid"]
    assert seen(list(reversed(trees))) == look


def test_retired_devices_and_those_outside_the_fleet_are_no_members_and_block_nobody():
    retired = changed(device("edge-8"), "status", "retired", to={"rolloutName": "winter"})
    outside = changed(device("edge-9"), "metadata", "labels", "topology.cisco.vk/managed", to="no")
    broken = [changed(obj, "status", "nodeIdentity", to=None) for obj in (retired, outside)]
    look = seen([device("edge-1"), *broken], nodes=[node(device("edge-1"))])
    assert [item.device_uid for item in look.members] == ["edge-1-uid"]
    assert look.problems == ()


def test_the_first_badly_formed_device_is_named_with_its_check():
    trees = fleet(3)
    nodes = [node(obj) for obj in trees]
    nodes[1] = changed(nodes[1], "metadata", "annotations", "topology.cisco.vk/projection-hash", to="sha256:0")
    look = seen([*trees, device("edge-4")], nodes=nodes)
    assert [(item.device, item.check) for item in look.problems] == [
        ("prod/edge-2", "ProjectionStale"),
        ("prod/edge-4", "NodeBindingInvalid"),
    ]
    assert len(look.members) == 2


def test_age_is_checked_each_time_and_the_rest_is_not_evaluated_again(monkeypatch):
    evaluated = []
    real = fleet_scan.evaluate_health
    monkeypatch.setattr(fleet_scan, "evaluate_health", lambda *given: evaluated.append(given[0].name) or real(*given))
    memo, trees = FleetScanner(), fleet(3)
    trees[1] = changed(trees[1], "status", "healthObservation", to=observed(trees[1]["status"]["conditions"], age=200))
    assert [item.unavailable for item in seen(trees, memo=memo).members] == [False, False, False]
    assert [item.unavailable for item in seen(trees, memo=memo, max_ages=EvidenceLimits(100)).members] == [
        False,
        True,
        False,
    ]
    assert evaluated == ["edge-1", "edge-2", "edge-3"]


def test_the_strict_plan_of_a_rollout_makes_no_other_member_unavailable():
    trees = fleet(3)
    for place in (0, 1):
        health = observed(trees[place]["status"]["conditions"], age=200)
        trees[place] = changed(trees[place], "status", "healthObservation", to=health)
    ages = EvidenceLimits(300, 100, frozenset({"edge-1-uid"}))
    assert [item.unavailable for item in seen(trees, max_ages=ages).members] == [True, False, False]
    # A plan that asks for less than the policy loosens nothing.
    loose = EvidenceLimits(100, 3600, frozenset({"edge-1-uid"}))
    assert [item.unavailable for item in seen(trees, max_ages=loose).members] == [True, True, False]


@pytest.mark.parametrize("what", ["device", "node", "policy"])
def test_a_new_version_of_device_node_or_policy_is_evaluated_again(what, monkeypatch):
    evaluated = []
    real = fleet_scan.evaluate_health
    memo, trees = FleetScanner(), fleet(2)
    nodes = [node(obj) for obj in trees]
    seen(trees, memo=memo, nodes=nodes)
    monkeypatch.setattr(fleet_scan, "evaluate_health", lambda *given: evaluated.append(given[0].name) or real(*given))
    later, beating, policy = list(trees), list(nodes), policy_record()
    if what == "device":
        later[0] = changed(trees[0], "metadata", "resourceVersion", to="42")
    elif what == "node":
        beating[0] = changed(nodes[0], "metadata", "resourceVersion", to="78")
    else:
        policy = policy_record(riskGroups=RISK)
    look = seen(later, memo=memo, nodes=beating, policy=policy)
    assert evaluated == (["edge-1", "edge-2"] if what == "policy" else ["edge-1"])
    assert len(look.members) == 2


def test_the_membership_hash_changes_with_memberships_only():
    trees = [*fleet(2), device("edge-3", zone="b")]
    policy = policy_record(riskGroups=RISK)
    memo = FleetScanner()
    before = seen(trees, memo=memo, policy=policy).membership_hash
    ill = [changed(trees[0], "status", "phase", to="Error"), *trees[1:]]
    assert seen(ill, memo=memo, policy=policy).membership_hash == before
    without = [*trees[:2]]
    assert seen(without, memo=memo, policy=policy).membership_hash == before
    assert seen(trees[1:], memo=memo, policy=policy).membership_hash != before


def test_the_digest_of_a_fleet_ignores_health_and_sees_bad_form():
    trees = fleet(2)
    before = seen(trees).digest
    ill = [changed(trees[0], "status", "phase", to="Error"), trees[1]]
    assert seen(ill).digest == before
    broken = [changed(trees[0], "status", "nodeIdentity", to=None), trees[1]]
    assert seen(broken, nodes=[node(obj) for obj in trees]).digest != before


class CountingInventory:
    """An inventory whose reads are counted; `versions` are those of the devices."""

    def __init__(self, trees):
        self.trees = {NamespacedName.from_object(obj): obj for obj in trees}
        self.versions = dict.fromkeys(self.trees, "1")
        self.forms = {}
        self.reads = []
        self.usable = True

    def policy(self):
        return policy_record().policy

    def list_versions(self):
        return [
            DeviceVersions(key, ("uid", version, "node", "1"), self.forms.get(key))
            for key, version in self.versions.items()
        ]

    def read(self, key):
        self.reads.append(key.name)
        obj = self.trees[key]
        return decode_device(obj), decode_node(node(obj))

    def subscribe(self, **wakes):
        raise AssertionError("nobody asks for that here")


async def test_devices_of_a_plan_are_read_again_only_in_another_version():
    shelf, policy = CountingInventory(fleet(3)), policy_record().policy
    view = FleetView(shelf, clock=SystemClock(), on_ready=lambda: None)
    first = await view.for_planning(policy, rollout())
    assert sorted(shelf.reads) == ["edge-1", "edge-1", "edge-2", "edge-2", "edge-3", "edge-3"], "to judge and to plan"
    shelf.reads.clear()
    again = await view.for_planning(policy, rollout())
    assert (again.devices, again.nodes) == (first.devices, first.nodes)
    assert shelf.reads == []
    shelf.versions[NamespacedName("prod", "edge-2")] = "2"
    await view.for_planning(policy, rollout())
    assert shelf.reads == ["edge-2", "edge-2"]
    view.forget()
    shelf.reads.clear()
    await view.for_planning(policy, rollout())
    assert len(shelf.reads) == 3, "to plan: the fleet stays judged"


async def test_a_large_fleet_is_evaluated_before_the_first_plan_and_new_evidence_only_for_an_admission(monkeypatch):
    monkeypatch.setattr(fleet_view, "MAX_INLINE", 2)
    monkeypatch.setattr(fleet_view, "BATCH_SIZE", 1)
    shelf, learned = CountingInventory(fleet(3)), asyncio.Event()
    shelf.forms = dict.fromkeys(shelf.trees, 1)
    view = FleetView(shelf, clock=SystemClock(), on_ready=learned.set)
    for _ in shelf.trees:
        view.note_change()
    await asyncio.wait_for(learned.wait(), 10)
    shelf.versions = dict.fromkeys(shelf.trees, "2")
    assert await view.for_planning(shelf.policy(), rollout()) is not None
    assert view.scan(shelf.policy()) is None, "nothing is admitted by evidence that was not read"
    await view.close()


async def test_a_plan_sees_a_device_that_lost_its_form_and_none_that_is_gone():
    shelf, key = CountingInventory(fleet(3)), NamespacedName("prod", "edge-2")
    shelf.forms = dict.fromkeys(shelf.trees, 1)
    view = FleetView(shelf, clock=SystemClock(), on_ready=lambda: None)

    async def problems():
        return [problem.device for problem in (await view.for_planning(shelf.policy(), rollout())).scan.problems]

    assert await problems() == []
    shelf.trees[key], shelf.forms[key] = changed(shelf.trees[key], "spec", "physicalIdentity", to="OTHER"), 2
    assert await problems() == ["prod/edge-2"]
    del shelf.versions[key]
    assert await problems() == []
