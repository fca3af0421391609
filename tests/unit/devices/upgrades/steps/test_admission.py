"""Admission of one target, and its replay after a fault at each step."""

from collections.abc import Callable

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl
from gitops_ctl.devices.upgrades.steps.admission import AdmittedTarget
from tests.support.devices.model.ledger import refused
from tests.support.devices.upgrades.admission_harness import (
    CONFIG_MAPS,
    DEVICES,
    NODES,
    ROLLOUTS,
    SYSTEM,
    UPGRADES,
    AdmissionHarness,
    admitting,
    assert_consistent,
)
from tests.support.devices.upgrades.planning import ago
from tests.support.kube.crash import Crash

WRITES = ("lock", "reserve", "leaf", "bind", "pending")
TARGET = "topology.cisco.vk/"


@pytest.fixture
def harness() -> AdmissionHarness:
    return AdmissionHarness()


def assert_admitted(harness: AdmissionHarness, name: str = "edge-1") -> None:
    """There is exactly one lock, record and upgrade, all from the same acquisition."""
    (record,) = harness.ledger.reservations
    lock, admission, upgrade = harness.lock(name), harness.admission(name), harness.upgrade(name)
    assert record.state == "Bound"
    assert record.child_uid == upgrade["metadata"]["uid"] == admission["leafUID"]
    assert lock["state"] == "Active"
    assert lock["acquisitionID"] == record.topology_lock_id == admission["topologyLockID"]
    assert lock["reservationID"] == record.id == admission["reservationID"]
    assert (lock["policyEpoch"], record.policy_epoch, admission["policyEpoch"]) == (1, 1, 1)
    assert admission["state"] == "Pending"
    assert len(harness.api.store.all(UPGRADES)) == 1


def assert_nothing_held(harness: AdmissionHarness, name: str = "edge-1") -> None:
    assert harness.ledger.reservations == ()
    assert harness.lock(name) is None
    assert_consistent(harness)


async def test_a_target_is_locked_reserved_made_bound_and_put_before_its_worker(harness: AdmissionHarness) -> None:
    admitted = await admitting(harness)

    assert isinstance(admitted, AdmittedTarget)
    assert [write.partition(" ")[0] + " " + write.rpartition("/")[2] for write in harness.faults.writes] == [
        "patch status",
        "patch topology-ledger",
        "create iosxesoftwareupgrades",
        "patch topology-ledger",
        "patch status",
    ]
    assert_admitted(harness)


async def test_the_upgrade_carries_its_binding_and_what_is_done(harness: AdmissionHarness) -> None:
    await admitting(harness)
    upgrade, target = harness.upgrade(), harness.target()

    annotations = upgrade["metadata"]["annotations"]
    assert {key.removeprefix(TARGET): value for key, value in annotations.items()} == {
        "managed": "true",
        "campaign-namespace": "prod",
        "campaign-name": "spring",
        "campaign-uid": "rollout-uid",
        "plan-hash": harness.get_frozen_rollout().plan_hash,
        "ledger-uid": "ledger-uid",
        "reservation-id": harness.ledger.reservations[0].id,
        "device-namespace": "prod",
        "device-name": "edge-1",
        "device-uid": "edge-1-uid",
        "device-generation": "3",
        "node-name": "edge-1",
        "node-uid": "edge-1-uid-node",
        "worker-username": "system:serviceaccount:prod:network-management",
        "network-worker-username": "system:serviceaccount:prod:network-management",
        "worker-protocol": "rollout-v1",
        "app-worker-config-revision": f"sha256:{'5' * 64}",
    }
    assert upgrade["metadata"]["labels"] == {"topology.cisco.vk/campaign-uid": "rollout-uid"}
    assert upgrade["metadata"]["finalizers"] == ["ops.cisco.vk/iosxesoftwareupgrade-cleanup"]
    assert "blockOwnerDeletion" not in upgrade["metadata"]["ownerReferences"][0]
    assert upgrade["spec"]["imageSource"] == {"url": target.source.url, "sha256": target.source.sha256}
    assert upgrade["spec"]["maxRetries"] == 3  # the server's default is no difference
    assert upgrade["status"]["managerControl"]["revision"] == 0
    assert upgrade["status"]["managerControl"]["reason"] == "CampaignControl"
    assert harness.admission()["protocolVersion"] == "rollout-v1"


async def test_the_record_holds_what_the_arithmetic_needs(harness: AdmissionHarness) -> None:
    await admitting(harness)
    (record,) = harness.ledger.reservations

    assert dict(record.domains) == {
        "distribution.cisco.vk/cache-domain": "cache-b",
        "topology.kubernetes.io/zone": "b",
    }
    assert (record.child_namespace, record.child_name) == ("prod", harness.target().child_name)
    assert record.physical_id == "foc-edge-1-uid"
    assert record.policy_version == harness.get_frozen_rollout().effective.policy.resource_version


async def test_doing_it_again_changes_nothing(harness: AdmissionHarness) -> None:
    await admitting(harness)
    harness.faults.writes.clear()
    again = await admitting(harness)

    assert isinstance(again, AdmittedTarget)
    assert [write.partition(" ")[0] for write in harness.faults.writes] == ["create"]
    assert_admitted(harness)


@pytest.mark.ci
@pytest.mark.parametrize("write", range(1, 6), ids=WRITES)
async def test_the_next_process_ends_what_a_crash_left(harness: AdmissionHarness, write: int) -> None:
    harness.faults.at = {write: "crash after"}
    with pytest.raises(Crash):
        await admitting(harness)
    assert_consistent(harness)
    harness.reborn()

    assert isinstance(await admitting(harness), AdmittedTarget)
    assert_admitted(harness)


@pytest.mark.ci
@pytest.mark.parametrize("write", range(1, 6), ids=WRITES)
@pytest.mark.parametrize("fault", ["lost after", "conflict"])
async def test_a_lost_answer_or_a_conflict_ends_in_the_same(harness: AdmissionHarness, write: int, fault: str) -> None:
    harness.faults.at = {write: fault}
    try:
        await admitting(harness)
    except GitopsError:
        assert_consistent(harness)
        await admitting(harness)

    assert_admitted(harness)


Change = Callable[[AdmissionHarness], None]


def _pause(harness: AdmissionHarness) -> None:
    control = {"revision": 1, "pause": True, "requestedBy": "network-author", "requestedAt": ago(0)}
    harness.change(ROLLOUTS, "spring", "spec", "control", to=control)


def _delete(harness: AdmissionHarness) -> None:
    harness.change(ROLLOUTS, "spring", "metadata", "deletionTimestamp", to=ago(0))


def _tighten(harness: AdmissionHarness) -> None:
    harness.write_policy(globalMaxUnavailable=2)


def _transition(harness: AdmissionHarness) -> None:
    effective = harness.get_object(ROLLOUTS, "spring")["status"]["effectivePolicy"]["policy"]
    change = {"epoch": 2, "policy": effective, "startedAt": ago(0)}
    harness.change(ROLLOUTS, "spring", "status", "policyTransition", to=change)


def _sicken(harness: AdmissionHarness) -> None:
    harness.change(DEVICES, "edge-1", "status", "phase", to="Error")


def _replace(harness: AdmissionHarness) -> None:
    harness.change(DEVICES, "edge-1", "metadata", "generation", to=4)


def _work(harness: AdmissionHarness) -> None:
    harness.pod("web", "edge-1")


def _break_fleet(harness: AdmissionHarness) -> None:
    harness.change(NODES, "edge-3", "metadata", "annotations", "topology.cisco.vk/device-uid", to="other", namespace="")


async def test_a_control_without_authority_changes_nothing(harness: AdmissionHarness) -> None:
    """The live control was rejected, so the steps follow the effective one."""
    control = {"revision": 7, "pause": True, "requestedBy": "somebody", "requestedAt": ago(0)}
    harness.change(ROLLOUTS, "spring", "spec", "control", to=control)
    begun = harness.get_frozen_rollout().with_control(RolloutControl())

    assert isinstance(await admitting(harness, begun=begun), AdmittedTarget)
    assert harness.admission()["controlRevision"] == 0
    assert harness.upgrade()["status"]["managerControl"]["revision"] == 0


CHANGES = (_pause, _delete, _tighten, _transition, _sicken, _replace, _work, _break_fleet)


@pytest.mark.ci
@pytest.mark.parametrize("write", [2, 3, 5], ids=["reserve", "leaf", "pending"])
@pytest.mark.parametrize("change", CHANGES, ids=lambda change: change.__name__.strip("_"))
async def test_what_changes_before_a_write_gives_everything_back_or_comes_too_late(
    harness: AdmissionHarness, change: Change, write: int
) -> None:
    """From the record on, what was checked is not checked again until the grant: nothing may be claimed before that."""
    begun = harness.get_frozen_rollout()
    harness.faults.before = lambda number: change(harness) if number == write else None
    response = await admitting(harness, begun=begun)

    assert_consistent(harness)
    if isinstance(response, Blocker):
        assert_nothing_held(harness)
    else:
        assert write >= 2
        assert harness.admission()["state"] == "Pending"


@pytest.mark.parametrize("change", CHANGES, ids=lambda change: change.__name__.strip("_"))
async def test_what_changed_before_the_reconcile_writes_nothing(harness: AdmissionHarness, change: Change) -> None:
    begun = harness.get_frozen_rollout()
    change(harness)
    response = await admitting(harness, begun=begun)

    assert isinstance(response, Blocker)
    assert harness.faults.writes == []


@pytest.mark.ci
@pytest.mark.parametrize("change", CHANGES, ids=lambda change: change.__name__.strip("_"))
async def test_a_lock_that_a_crash_left_is_released_when_the_target_is_refused_now(
    harness: AdmissionHarness, change: Change
) -> None:
    begun = harness.get_frozen_rollout()
    harness.faults.at = {3: "crash before"}
    with pytest.raises(Crash):
        await admitting(harness)
    harness.reborn()
    change(harness)

    assert isinstance(await admitting(harness, begun=begun), Blocker)
    assert_nothing_held(harness)


async def test_a_full_budget_names_who_has_it_and_gives_the_lock_back() -> None:
    harness = AdmissionHarness(4, policy={"globalMaxUnavailable": 1})
    await admitting(harness, "edge-1")
    refusal = refused(await admitting(harness, "edge-2"), RolloutBlockReason.UNAVAILABLE_BUDGET)

    assert refusal.message == f"1 of 1 unavailable in the fleet: prod/{harness.target('edge-1').child_name}"
    assert refusal.blocks_target
    assert refusal.target_reason == "AdmissionBlocked"
    assert harness.lock("edge-2") is None
    assert harness.upgrade("edge-2") is None
    assert_admitted(harness)


async def test_a_device_that_another_rollout_has_is_waited_for_by_name(harness: AdmissionHarness) -> None:
    lock = {
        "state": "Active",
        "policyEpoch": 1,
        "acquisitionID": "f" * 32,
        "campaignNamespace": "prod",
        "campaignName": "winter",
        "campaignUID": "winter-uid",
        "planHash": f"sha256:{'1' * 64}",
        "reservationID": "1" * 32,
        "deviceUID": "edge-1-uid",
        "deviceGeneration": 3,
        "nodeUID": "edge-1-uid-node",
        "projectionHash": f"sha256:{'2' * 64}",
        "acquiredAt": ago(60),
    }
    harness.change(DEVICES, "edge-1", "status", "topologyLock", to=lock)
    refusal = refused(await admitting(harness), RolloutBlockReason.DEVICE_LOCKED)

    assert "prod/winter" in refusal.message
    assert refusal.blocks_target
    assert harness.faults.writes == []


async def test_a_release_that_was_begun_is_ended_before_the_device_is_taken_again(harness: AdmissionHarness) -> None:
    harness.faults.at = {3: "crash before"}
    with pytest.raises(Crash):
        await admitting(harness)
    harness.reborn()
    harness.change(DEVICES, "edge-1", "status", "topologyLock", "state", to="Releasing")

    refused(await admitting(harness), RolloutBlockReason.DEVICE_LOCKED)
    assert_nothing_held(harness)
    assert isinstance(await admitting(harness), AdmittedTarget)
    assert_admitted(harness)


async def test_someone_elses_upgrade_under_the_name_is_never_taken(harness: AdmissionHarness) -> None:
    await admitting(harness)
    stranger = harness.upgrade()
    stranger["metadata"]["annotations"]["topology.cisco.vk/plan-hash"] = f"sha256:{'9' * 64}"
    stranger["status"] = {}
    fresh = AdmissionHarness()
    fresh.put(UPGRADES, stranger)

    refusal = refused(await admitting(fresh), RolloutBlockReason.CHILD_CONFLICT)
    assert "plan-hash" in refusal.message
    assert not refusal.blocks_target
    assert_nothing_held(fresh)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("path", "value"),
    [
        (("spec", "targetVersion"), "17.99.01"),
        (("spec", "rollbackOnFailure"), False),
        (("spec", "maintenanceWindow"), {"notBefore": ago(0)}),
        (("metadata", "ownerReferences"), []),
        (("metadata", "labels", "topology.cisco.vk/campaign-uid"), "winter-uid"),
        (("metadata", "annotations", "topology.cisco.vk/source-secret-uid"), "secret"),
    ],
    ids=lambda value: value[-1].rpartition("/")[2] if isinstance(value, tuple) else "",
)
async def test_every_part_of_an_upgrade_is_compared(
    harness: AdmissionHarness, path: tuple[str, ...], value: object
) -> None:
    await admitting(harness)
    obj = harness.upgrade()
    assert harness.plan().diff(obj) == ""
    inner = obj
    for step in path[:-1]:
        inner = inner[step]
    inner[path[-1]] = value

    assert path[-1].rpartition("/")[2] in harness.plan().diff(obj)


async def test_an_upgrade_without_an_admission_is_repaired(harness: AdmissionHarness) -> None:
    harness.faults.at = {4: "crash before"}
    with pytest.raises(Crash):
        await admitting(harness)
    harness.reborn()
    harness.change(DEVICES, "edge-1", "status", "topologyLock", to=None)
    cleared = '{"version":"v1","uid":"ledger-uid","reservations":{}}'
    harness.change(CONFIG_MAPS, "topology-ledger", "data", "ledger.json", to=cleared, namespace=SYSTEM)

    assert isinstance(await admitting(harness), AdmittedTarget)
    assert_admitted(harness)


@pytest.mark.parametrize("result", ["Passed", "Warned"])
async def test_a_preflight_that_passed_or_warned_lets_the_target_in(harness: AdmissionHarness, result: str) -> None:
    _preflight(harness, result=result)

    assert isinstance(await admitting(harness), AdmittedTarget)


NO_SPACE = {"name": "FlashSpace", "status": "Fail", "reason": "FlashSpaceInsufficient", "message": "12 of 900 MiB"}
NOT_KNOWN = {"name": "SavedConfiguration", "status": "Unknown", "reason": "UnsavedConfiguration"}


@pytest.mark.parametrize(
    ("changes", "reason", "part"),
    [
        ({"planHash": f"sha256:{'3' * 64}"}, "PreflightPending", "has not run yet"),
        ({"result": "Failed", "checks": [NO_SPACE]}, "FlashSpaceInsufficient", "12 of 900 MiB"),
        ({"result": "Failed", "checks": [NOT_KNOWN]}, "UnsavedConfiguration", "SavedConfiguration"),
    ],
    ids=["another plan", "flash", "unknown"],
)
async def test_a_missing_or_failed_preflight_blocks_only_this_target(
    harness: AdmissionHarness, changes: dict[str, object], reason: str, part: str
) -> None:
    _preflight(harness, **changes)
    refusal = refused(await admitting(harness), RolloutBlockReason.PREFLIGHT)

    assert refusal.target_reason == reason
    assert part in refusal.message
    assert refusal.blocks_target
    assert harness.faults.writes == []


def _preflight(harness: AdmissionHarness, **changes: object) -> None:
    (entry,) = harness.get_object(DEVICES, "edge-1")["status"]["preflight"]
    harness.change(DEVICES, "edge-1", "status", "preflight", to=[{**entry, **changes}])


@pytest.mark.parametrize(
    ("phase", "blocks"), [("Running", True), ("Pending", True), ("Succeeded", False), ("Failed", False)]
)
async def test_a_pod_that_may_run_blocks_the_target(harness: AdmissionHarness, phase: str, blocks: bool) -> None:
    harness.pod("web", "edge-1", phase)
    harness.pod("elsewhere", "edge-2")
    response = await admitting(harness)

    assert isinstance(response, Blocker) is blocks
    if isinstance(response, Blocker):
        assert refused(response, RolloutBlockReason.WORKLOADS).message == "1 Pod on Node edge-1: prod/web"


async def test_an_ended_pod_that_still_terminates_blocks_too(harness: AdmissionHarness) -> None:
    harness.pod("web", "edge-1", "Succeeded")
    harness.change(("", "pods"), "web", "metadata", "deletionTimestamp", to=ago(0))

    refused(await admitting(harness), RolloutBlockReason.WORKLOADS)


async def test_a_prepared_upgrade_of_another_rollout_owns_the_device_until_it_is_consumed(
    harness: AdmissionHarness,
) -> None:
    await admitting(harness)
    prepared = harness.upgrade()
    fresh = AdmissionHarness()
    annotations = prepared["metadata"]["annotations"]
    annotations |= {"topology.cisco.vk/campaign-uid": "winter-uid", "topology.cisco.vk/campaign-name": "winter"}
    prepared["metadata"] |= {"name": "winter-edge-1-00000000", "uid": "winter-leaf"}
    prepared["status"] = {"phase": "Prepared"}
    fresh.put(UPGRADES, prepared)

    refusal = refused(await admitting(fresh), RolloutBlockReason.PREPARED_OWNERSHIP)
    assert "prod/winter" in refusal.message
    assert refusal.target_reason == "PreparedOwnershipRetained"
    annotations["topology.cisco.vk/prepared-upgrade-uid"] = "winter-leaf"
    prepared["metadata"] |= {"name": "winter-edge-1-00000000-activate-1", "uid": "winter-activation"}
    prepared["status"] = {"phase": "Succeeded"}
    fresh.put(UPGRADES, prepared)
    assert isinstance(await admitting(fresh), AdmittedTarget)


async def test_nothing_is_admitted_before_the_informers_saw_the_fleet(harness: AdmissionHarness) -> None:
    harness.unseen = True

    refused(await admitting(harness), RolloutBlockReason.FLEET_INVALID)
    assert harness.faults.writes == []


async def test_one_badly_formed_device_anywhere_is_named(harness: AdmissionHarness) -> None:
    _break_fleet(harness)
    refusal = refused(await admitting(harness), RolloutBlockReason.FLEET_INVALID)

    assert "prod/edge-3" in refusal.message
    assert refusal.holders == ("prod/edge-3",)
    assert not refusal.blocks_target


async def test_an_unhealthy_device_elsewhere_only_counts() -> None:
    harness = AdmissionHarness(4, policy={"globalMaxUnavailable": 1})
    harness.change(DEVICES, "edge-3", "status", "phase", to="Error")

    refusal = refused(await admitting(harness), RolloutBlockReason.UNAVAILABLE_BUDGET)
    assert "edge-3" in refusal.holders


async def test_a_second_device_object_with_the_same_chassis_stops_the_admission(harness: AdmissionHarness) -> None:
    harness.add_device("twin")
    for path, to in ((("spec", "physicalIdentity"), "FOC-edge-1-uid"),):
        harness.change(DEVICES, "twin", *path, to=to)
    harness.change(DEVICES, "twin", "status", "nodeIdentity", "physicalIdentity", to="foc-edge-1-uid")
    harness.change(NODES, "twin", "status", "nodeInfo", "machineID", to="FOC-edge-1-uid", namespace="")

    refusal = refused(await admitting(harness), RolloutBlockReason.FLEET_AMBIGUOUS)
    assert "foc-edge-1-uid" in refusal.message
    assert_nothing_held(harness)


async def test_a_ledger_that_was_replaced_gives_nothing_and_takes_nothing(harness: AdmissionHarness) -> None:
    harness.change(CONFIG_MAPS, "topology-ledger", "metadata", "uid", to="another", namespace=SYSTEM)
    with pytest.raises(GitopsError, match="another"):
        await admitting(harness)

    assert harness.upgrade() is None
