"""The lifecycle of a maintenance session, and what blocks a device's deletion."""

from typing import Any

import pytest

from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.lifecycle.plan.maintenance import (
    MaintenanceInputs,
    MaintenanceStep,
    find_deletion_blocker,
    get_upgrade_ref,
    plan_maintenance,
)
from gitops_ctl.devices.nodes.reasons import DeviceReason
from tests.support.devices.nodes.objects import CLAIM, NOW, SETTLED, UPGRADE_UID, bound, build_upgrade, device, lease

HOLDER = f"software-upgrade/{UPGRADE_UID}"


def plan(
    obj: Any = None, *, guarded: bool = True, held: Any = None, operation: Any = None, **more: Any
) -> MaintenanceStep:
    return plan_maintenance(
        MaintenanceInputs(
            device=obj or bound(device()),
            node_name="access-1",
            node_uid="node-uid-1",
            guarded=guarded,
            lease=held,
            upgrade=operation,
            now=NOW,
            **more,
        )
    )


def session(phase: str = "Acknowledged") -> Any:
    """A device with the session that a good request leads to."""
    result: Any = plan(held=lease(), operation=build_upgrade()).session
    return bound(device(), maintenanceSession={**result, "phase": phase})


def test_without_a_disruptive_holder_it_is_idle() -> None:
    for held in (None, lease("")):
        step = plan(held=held)
        assert (step.guard, step.session, step.condition.status, step.condition.reason) == (False, None, "True", "Idle")


def test_the_guard_comes_before_the_acknowledgement() -> None:
    first = plan(guarded=False, held=lease(), operation=build_upgrade())
    assert (first.guard, first.session, first.condition.reason) == (True, None, DeviceReason.MAINTENANCE_BLOCKED)
    second = plan(held=lease(), operation=build_upgrade())
    assert second.guard
    assert second.session == {
        "phase": "Acknowledged",
        "protocolVersion": "rollout-v1",
        "purpose": "SoftwareMutation",
        "sessionToken": "0123456789abcdef",
        "lease": {"namespace": "campus", "name": lease()["metadata"]["name"], "uid": "lease-uid-1", "holder": HOLDER},
        "operation": {"namespace": "campus", "name": "leaf-1", "uid": UPGRADE_UID},
        "deviceUID": "device-uid-1",
        "nodeName": "access-1",
        "nodeUID": "node-uid-1",
        "requestedAt": "2026-02-01T00:00:00Z",
        "acknowledgedAt": "2026-02-01T00:00:00Z",
        "controlRevision": 0,
        "message": "the Node is tainted",
    }
    assert second.condition.reason == DeviceReason.GUARD_ACKNOWLEDGED


def with_annotation(key: str, value: str) -> Any:
    obj = lease()
    obj["metadata"]["annotations"][key] = value
    return obj


def with_duration(seconds: int) -> Any:
    obj = lease()
    obj["spec"]["leaseDurationSeconds"] = seconds
    return obj


def of_another_device() -> Any:
    obj = lease()
    obj["metadata"]["labels"][names.LEASE_DEVICE] = "cvk-device-0000000000000000"
    return obj


@pytest.mark.parametrize(
    ("held", "operation", "says"),
    [
        (with_annotation(names.LEASE_PURPOSE, "config-family"), build_upgrade(), "config-family"),
        (of_another_device(), build_upgrade(), "another device"),
        (with_annotation(names.DEVICE_UID, "before"), build_upgrade(), "another object"),
        (with_duration(0), build_upgrade(), "leaseDurationSeconds"),
        (with_duration(7 * 86400 + 26 * 3600 + 1), build_upgrade(), "leaseDurationSeconds"),
        (lease(f"software-drain/{UPGRADE_UID}"), build_upgrade(), "drains"),
        (lease(purpose=""), build_upgrade(), "lacks purpose"),
        (lease(**{"session-token": "", "requested-at": ""}), build_upgrade(), "lacks session-token, requested-at"),
        (lease(**{"request-version": "pdb-drain-v1"}), build_upgrade(), "request-version"),
        (lease(purpose="WorkloadDrain"), build_upgrade(), "purpose"),
        (lease("software-upgrade/other"), build_upgrade(), "does not match the request's operation-uid"),
        (lease(**{"session-token": "short"}), build_upgrade(), "session-token"),
        (lease(**{"session-token": "0123456789abcdef\n"}), build_upgrade(), "session-token"),
        (lease(**{"control-revision": "-1"}), build_upgrade(), "control-revision"),
        (lease(**{"control-revision": "\u0661"}), build_upgrade(), "control-revision"),
        (lease(**{"requested-at": "now"}), build_upgrade(), "requested-at"),
        (lease(), None, "no IOSXESoftwareUpgrade"),
        (lease(), build_upgrade(admission="Pending"), "Pending, not Granted"),
        (lease(), build_upgrade(admission=""), "not admitted"),
    ],
    ids=lambda value: value.replace(" ", "-") if isinstance(value, str) else "",
)
def test_a_bad_request_is_rejected_and_guarded_all_the_same(held: Any, operation: Any, says: str) -> None:
    step = plan(held=held, operation=operation)
    assert (step.guard, step.session, step.condition.status) == (True, None, "False")
    assert step.condition.reason == DeviceReason.REQUEST_REJECTED
    assert says in step.condition.message


def test_an_upgrade_of_another_device_or_another_incarnation_is_rejected() -> None:
    other, again = build_upgrade(), build_upgrade()
    other["metadata"]["annotations"][names.DEVICE_UID] = "device-uid-2"
    again["metadata"]["uid"] = "leaf-uid-2"
    for operation in (other, again):
        assert plan(held=lease(), operation=operation).condition.reason == DeviceReason.REQUEST_REJECTED


def test_a_session_token_is_good_once() -> None:
    step = plan(session("Settled"), held=lease(), operation=build_upgrade())
    assert step.condition.reason == DeviceReason.REQUEST_REJECTED
    assert (
        plan(session("Settled"), held=lease(**{"session-token": "f" * 16}), operation=build_upgrade()).session
        is not None
    )


def test_configuration_holds_the_lease_with_a_guard_and_no_session() -> None:
    step = plan(held=lease("device-write/config"))
    assert (step.guard, step.session, step.condition.reason) == (True, None, DeviceReason.MAINTENANCE_BLOCKED)


def test_a_session_stays_as_it_is_while_its_worker_holds_the_lease() -> None:
    step = plan(session(), held=lease(), operation=build_upgrade())
    assert (step.guard, step.session, step.condition.reason) == (True, None, DeviceReason.GUARD_ACKNOWLEDGED)


def test_a_claim_makes_the_session_active() -> None:
    step = plan(session(), held=lease(), operation=build_upgrade(managedMutationClaims=[CLAIM]))
    assert step.session is not None
    assert step.session["phase"] == "Active"
    assert plan(session("Active"), held=lease(), operation=build_upgrade(managedMutationClaims=[CLAIM])).session is None


@pytest.mark.parametrize("held", [None, lease(""), lease("device-write/config")], ids=["absent", "free", "other"])
def test_a_lease_that_is_let_go_never_settles_an_accepted_mutation(held: Any) -> None:
    step = plan(session("Active"), held=held, operation=build_upgrade(managedMutationClaims=[CLAIM]))
    assert (step.guard, step.session, step.condition.reason) == (True, None, DeviceReason.MAINTENANCE_BLOCKED)
    assert HOLDER in step.condition.message


def ended(**status: Any) -> Any:
    return build_upgrade(phase="Succeeded", completionTime="2026-02-01T00:10:00Z", **status)


@pytest.mark.parametrize(
    "operation",
    [
        ended(),
        ended(managedMutationClaims=[CLAIM], conditions=[SETTLED]),
        build_upgrade(admission="Settled"),
        build_upgrade(managerRecovery={"outcome": "DeviceRetired"}, managedMutationClaims=[CLAIM]),
        None,
    ],
    ids=["no-claim", "observed", "settled", "attested", "gone"],
)
def test_a_resolved_outcome_and_a_free_lease_settle_the_session(operation: Any) -> None:
    step = plan(session("Active"), held=lease(""), operation=operation)
    assert not step.guard
    assert step.session is not None
    assert step.session["phase"] == "Settled"
    assert step.condition.reason == DeviceReason.IDLE


@pytest.mark.parametrize(
    "operation",
    [
        build_upgrade(phase="Succeeded", managedMutationClaims=[CLAIM], conditions=[SETTLED]),
        ended(managedMutationClaims=[CLAIM]),
        build_upgrade(phase="Verifying", completionTime="2026-02-01T00:10:00Z"),
    ],
    ids=["no-time", "unobserved", "running"],
)
def test_an_outcome_without_all_its_parts_settles_nothing(operation: Any) -> None:
    assert plan(session("Active"), held=lease(""), operation=operation).guard


def test_an_upgrade_that_was_revoked_before_its_first_claim_ends_its_session_once_the_lease_is_let_go() -> None:
    assert plan(session(), held=lease(), operation=build_upgrade(admission="Revoked")).session is None
    step = plan(session(), held=lease(""), operation=build_upgrade(admission="Revoked"))
    assert (step.guard, step.condition.reason) == (False, DeviceReason.IDLE)
    assert step.session is not None
    assert step.session["phase"] == "Settled"


@pytest.mark.parametrize(
    "status",
    [{"managedMutationClaims": [CLAIM]}, {"installCommit": {"state": "Requested"}}],
    ids=["claimed", "commit"],
)
def test_a_revoked_upgrade_with_a_claim_in_flight_keeps_its_session(status: Any) -> None:
    assert plan(session("Active"), held=lease(""), operation=build_upgrade(admission="Revoked", **status)).guard


def test_while_the_journal_is_lost_an_absent_claim_ends_no_session() -> None:
    obj = session()
    obj["status"]["workerReport"] = {"journal": {"id": "a", "sequence": 1, "state": "HistoryLost"}}
    assert plan(obj, held=lease(""), operation=build_upgrade(admission="Revoked")).guard


def test_while_the_journal_is_lost_only_an_attestation_ends_the_session_of_an_upgrade_that_has_ended() -> None:
    obj = session("Active")
    obj["status"]["workerReport"] = {"journal": {"id": "a", "sequence": 1, "state": "HistoryLost"}}
    ended: Any = {"phase": "Succeeded", "completionTime": "2026-02-01T00:00:00Z"}
    assert plan(obj, held=lease(""), operation=build_upgrade(**ended)).guard
    assert not plan(obj, held=lease(""), operation=build_upgrade(**ended, managerRecovery={})).guard


def test_a_session_whose_upgrade_is_gone_ends_though_nobody_lets_the_lease_go() -> None:
    step = plan(session(), held=lease(), operation=None)
    assert step.session is not None
    assert (step.guard, step.session["phase"]) == (False, "Settled")


def test_a_resolved_session_waits_for_its_worker_to_let_go() -> None:
    step = plan(session("Active"), held=lease(), operation=ended())
    assert (step.guard, step.session) == (True, None)


def test_a_missing_upgrade_settles_nothing_while_the_device_is_locked() -> None:
    obj = session("Active")
    obj["status"]["topologyLock"] = {"campaignName": "spring"}
    assert plan(obj, held=lease(""), operation=None).session is None


def test_the_upgrade_to_read_is_that_of_the_open_session_else_of_the_request() -> None:
    assert get_upgrade_ref(device(), None) is None
    assert get_upgrade_ref(device(), lease("")) is None
    asked = get_upgrade_ref(device(), lease())
    assert asked is not None
    assert (asked.namespace, asked.name, asked.uid) == ("campus", "leaf-1", UPGRADE_UID)
    assert get_upgrade_ref(session(), None) == asked
    assert get_upgrade_ref(session("Settled"), None) is None


def test_a_deleted_device_stays_for_a_lock_and_for_an_open_session() -> None:
    assert find_deletion_blocker(device()) == ""
    assert find_deletion_blocker(session("Settled")) == ""
    assert HOLDER in find_deletion_blocker(session("Active"))
    locked = device(status={"topologyLock": {"campaignNamespace": "campus", "campaignName": "spring"}})
    assert "campus/spring" in find_deletion_blocker(locked)
