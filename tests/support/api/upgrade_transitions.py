"""Allowed and forbidden updates of an IOSXESoftwareUpgrade."""

from typing import Any

from tests.support.api.documents import MOMENT, with_status
from tests.support.api.rollouts import LATER, OTHER_DIGEST, OTHER_LOCK, an_upgrade
from tests.support.api.transition import Transition
from tests.support.api.upgrades import (
    EVIDENCE,
    a_claim,
    a_drain,
    a_drain_pod,
    a_manager_control,
    a_manager_invalidation,
    a_manager_recovery,
    a_prepared_invalidation,
    a_receipt,
    a_worker_drain,
    an_admission,
)

_LATEST = "2026-11-30T10:00:00Z"
_REFUSED = {"refusals": [{"stage": "InstallCommit", "refusedAt": MOMENT, "message": "busy"}]}
_ABORTED = {"installAbort": {"requestedAt": MOMENT}}
_RENEWED = {**EVIDENCE, "networkEvidenceSampleSequence": 5, "networkEvidenceNotAfter": _LATEST}


def _build_upgrade(
    name: str, old: dict[str, Any], good: dict[str, Any], *bad: dict[str, Any], error: str
) -> Transition:
    obj = an_upgrade()
    return Transition(
        f"leaf {name}",
        with_status(obj, **old),
        with_status(obj, **good),
        tuple(with_status(obj, **item) for item in bad),
        error,
    )


def _admitted(name: str, old: dict[str, Any], good: dict[str, Any], *bad: dict[str, Any], error: str) -> Transition:
    def of(members: dict[str, Any]) -> dict[str, Any]:
        return {"managerAdmission": an_admission(**members)}

    return _build_upgrade(f"admission {name}", of(old), of(good), *(of(item) for item in bad), error=error)


_TRANSITION = {"state": "Revoked", "revocationReason": "PolicyEpochTransition"}
_REARMED = {"state": "Pending", "policyEpoch": 2, "topologyLockID": OTHER_LOCK, "policyResourceVersion": "18"}
_STATES = "an admission goes from Pending to Granted or Revoked to Settled"
_OTHER = {
    "protocolVersion": "rollout-byte-pacing-v1",
    "campaignUID": "other",
    "planHash": OTHER_DIGEST,
    "policyUID": "other",
    "ledgerUID": "other",
    "reservationID": "other",
    "leafUID": "other",
    "deviceUID": "other",
    "physicalIdentity": "other",
    "nodeUID": "other",
}

_ADMISSION_STEPS = (
    _admitted("of Pending", {"state": "Pending"}, {"state": "Granted"}, {"state": "Settled"}, error=_STATES),
    _admitted("is revoked", {"state": "Pending"}, {"state": "Revoked"}, {"state": "Settled"}, error=_STATES),
    _admitted("of Granted", {"state": "Granted"}, {"state": "Revoked"}, {"state": "Pending"}, error=_STATES),
    _admitted("is settled", {"state": "Granted"}, {"state": "Settled"}, {"state": "Pending"}, error=_STATES),
    _admitted(
        "of Revoked",
        {"state": "Revoked"},
        {"state": "Settled"},
        {"state": "Granted"},
        _REARMED,
        error=_STATES,
    ),
    _admitted(
        "is re-armed",
        _TRANSITION,
        _REARMED,
        {"state": "Granted", "policyEpoch": 2},
        {**_REARMED, "policyEpoch": 1},
        error=_STATES,
    ),
    _admitted(
        "of Settled",
        {"state": "Settled"},
        {"state": "Settled", "updatedAt": LATER},
        {"state": "Pending", "policyEpoch": 2},
        {"state": "Granted"},
        {"state": "Revoked"},
        error=_STATES,
    ),
    *(
        _admitted(
            f"keeps {member}",
            {"state": "Pending"},
            {"state": "Granted"},
            {"state": "Pending", member: other},
            {"state": "Pending", member: None},
            error=f"{member} must not change or go away once it is set",
        )
        for member, other in _OTHER.items()
    ),
    *(
        _admitted(
            f"keeps {member} within an epoch",
            _TRANSITION,
            _REARMED,
            {**_TRANSITION, member: other},
            {**_TRANSITION, member: other, "policyEpoch": 2},
            error=f"{member} changes only when a leaf is re-armed",
        )
        for member, other in (("policyResourceVersion", "18"), ("topologyLockID", OTHER_LOCK))
    ),
    _admitted("epoch", {"policyEpoch": 3}, {"policyEpoch": 3}, {"policyEpoch": 2}, error="policyEpoch must never fall"),
    _admitted(
        "revision",
        {"controlRevision": 3},
        {"controlRevision": 4},
        {"controlRevision": 2},
        {"state": "Settled", "controlRevision": None},
        error="controlRevision must never fall",
    ),
    _admitted(
        "evidence is renewed",
        EVIDENCE,
        _RENEWED,
        {**_RENEWED, "networkEvidenceNotAfter": MOMENT},
        {**_RENEWED, "networkEvidenceNotAfter": LATER},
        {"state": "Settled", **_RENEWED},
        {},
        error="network evidence is replaced only while Granted",
    ),
    _admitted(
        "evidence is cleared",
        {**_TRANSITION, **EVIDENCE},
        _REARMED,
        _TRANSITION,
        error="network evidence is replaced only while Granted",
    ),
)

_CONTROL_STEPS = (
    _build_upgrade(
        "control revision",
        {"managerControl": a_manager_control(2, pause=True)},
        {"managerControl": a_manager_control(3)},
        {"managerControl": a_manager_control(1)},
        error="revision must never fall",
    ),
    _build_upgrade(
        "control change",
        {"managerControl": a_manager_control(2, pause=True)},
        {"managerControl": a_manager_control(2, pause=True), "phase": "Pending"},
        {"managerControl": a_manager_control(2)},
        error="a change of the control needs a larger revision",
    ),
    _build_upgrade(
        "cancel",
        {"managerControl": a_manager_control(2, cancel=True)},
        {"managerControl": a_manager_control(3, cancel=True)},
        {"managerControl": a_manager_control(3)},
        error="a cancelled leaf stays cancelled",
    ),
)

_CLAIMED = {"managedMutationClaims": [a_claim()]}
_MARKERS = (
    "stagingRequested",
    "primarySupervisorInstallRequested",
    "standbySupervisorInstallRequested",
    "primarySupervisorActivationRequested",
    "standbySupervisorActivationRequested",
    "rollbackActivationRequested",
)
_COMMITTED = {"state": "Committed", "requestedAt": MOMENT, "observedAt": LATER}
_REQUESTED = {"state": "Requested", "requestedAt": MOMENT}

_CLAIM_STEPS = (
    _build_upgrade(
        "claim is history",
        _CLAIMED,
        {"managedMutationClaims": [a_claim(), a_claim("PrimaryActivation", claimedAt=LATER)]},
        {"managedMutationClaims": [a_claim(claimedAt=LATER)]},
        {"managedMutationClaims": [a_claim(policyEpoch=2)]},
        {"managedMutationClaims": [a_claim(reservationID="other")]},
        {"managedMutationClaims": [a_claim(controlRevision=1)]},
        error="a claim must not change",
    ),
    _build_upgrade("refusal stays", _REFUSED, {**_REFUSED, "phase": "Failed"}, {}, error="a refusal must not go away"),
    _build_upgrade("abort stays", _ABORTED, {**_ABORTED, "phase": "Failed"}, {}, error="installAbort"),
    _build_upgrade(
        "claim stays",
        _CLAIMED,
        {**_CLAIMED, "phase": "Transferring"},
        {},
        {"managedMutationClaims": [a_claim("StandbyInstall")]},
        error="a claim must not go away",
    ),
    *(
        _build_upgrade(
            f"marker {marker}",
            {marker: True},
            {marker: True, "phase": "Failed"},
            {marker: False},
            {"phase": "Failed"},
            error=f"{marker} must not be taken back",
        )
        for marker in _MARKERS
    ),
    _build_upgrade(
        "commit time",
        {"installCommit": _REQUESTED},
        {"installCommit": _COMMITTED},
        {"installCommit": {**_REQUESTED, "requestedAt": LATER}},
        error="requestedAt must not change or go away once it is set",
    ),
    _build_upgrade(
        "commit is seen",
        {"installCommit": _COMMITTED},
        {"installCommit": _COMMITTED, "phase": "Succeeded"},
        {"installCommit": _REQUESTED},
        error="a commit stays committed",
    ),
    _build_upgrade(
        "commit was requested",
        {"installCommit": _REQUESTED},
        {"installCommit": _REQUESTED, "phase": "Verifying"},
        {"installCommit": {"state": "Committed", "observedAt": LATER}},
        error="what was requested must not be taken back",
    ),
)

_OVER = {
    "preparedReceipt": a_receipt(),
    "managerAdmission": an_admission("Settled", controlRevision=1),
    "managerControl": a_manager_control(1, cancel=True),
    "managerInvalidation": a_manager_invalidation(),
}
_INVALIDATED = {**_OVER, "phase": "PreparedInvalidated", "preparedInvalidation": a_prepared_invalidation()}
_ONCE = "must not change or go away once it is set"


def _without(members: dict[str, Any], *names: str, **changed: Any) -> dict[str, Any]:
    return {**{key: value for key, value in members.items() if key not in names}, **changed}


_RECORD_STEPS = (
    _build_upgrade(
        "receipt",
        {"preparedReceipt": a_receipt()},
        {"preparedReceipt": a_receipt(), "phase": "Prepared"},
        {},
        {"preparedReceipt": a_receipt(sourceSize=1)},
        error=f"preparedReceipt {_ONCE}",
    ),
    _build_upgrade(
        "invalidation request",
        _OVER,
        _INVALIDATED,
        _without(_OVER, "managerInvalidation"),
        _without(_OVER, managerInvalidation=a_manager_invalidation(reason="another")),
        error=f"managerInvalidation {_ONCE}",
    ),
    _build_upgrade(
        "invalidation evidence",
        _INVALIDATED,
        {**_INVALIDATED, "message": "done"},
        {**_INVALIDATED, "preparedInvalidation": a_prepared_invalidation(targetState="Absent")},
        error=f"preparedInvalidation {_ONCE}",
    ),
    _build_upgrade(
        "invalidated for good",
        _INVALIDATED,
        {**_INVALIDATED, "message": "done"},
        {**_INVALIDATED, "phase": "Prepared"},
        error="an invalidated preparation stays invalidated",
    ),
    _build_upgrade(
        "attestation",
        {"managerRecovery": a_manager_recovery()},
        {"managerRecovery": a_manager_recovery(), "phase": "Failed"},
        {},
        {"managerRecovery": a_manager_recovery(outcome="DeviceRetired")},
        error=f"managerRecovery {_ONCE}",
    ),
    *(
        _build_upgrade(
            f"{member} stays",
            {**under, member: value},
            {**under, member: value, "phase": "Pending"},
            {**under, "phase": "Pending"},
            error=f"{member} must not go away",
        )
        for member, value, under in (
            ("managerAdmission", an_admission(), {}),
            ("managerControl", a_manager_control(), {}),
            ("managerDrain", a_drain(), {}),
            ("workerDrain", a_worker_drain(), {"managerDrain": a_drain()}),
            ("installCommit", _COMMITTED, {}),
        )
    ),
    _build_upgrade(
        "a drain that was undone makes way for the next",
        {"managerAdmission": an_admission(state="Pending"), "managerDrain": a_drain("Settled")},
        {"managerAdmission": an_admission(state="Pending")},
        error="managerDrain must not go away",
    ),
    _build_upgrade(
        "a settled drain stays after the grant",
        {"managerAdmission": an_admission(state="Granted"), "managerDrain": a_drain("Settled")},
        {"managerAdmission": an_admission(state="Granted"), "managerDrain": a_drain("Settled"), "phase": "Pending"},
        {"managerAdmission": an_admission(state="Granted")},
        error="managerDrain must not go away",
    ),
    Transition(
        "leaf status stays",
        with_status(an_upgrade(), phase="Pending"),
        with_status(an_upgrade(), phase="Failed"),
        (an_upgrade(),),
        "the status must not be taken away",
    ),
    Transition(
        "leaf spec",
        an_upgrade(),
        an_upgrade(rollbackOnFailure=True),
        (an_upgrade(targetVersion="17.18.04"), an_upgrade(rollbackOnFailure=False)),
        "must not change",
        "spec",
    ),
)


def _drained(name: str, old: dict[str, Any], good: dict[str, Any], *bad: dict[str, Any], error: str) -> Transition:
    def of(members: dict[str, Any]) -> dict[str, Any]:
        return {"managerDrain": a_drain(**members)}

    return _build_upgrade(f"drain {name}", of(old), of(good), *(of(item) for item in bad), error=error)


def _pods(phase: str = "Selected", **members: Any) -> dict[str, Any]:
    return {"pods": [a_drain_pod(phase, **members)]}


_EXTENDED = {"state": "Recovering", "recoveryDeadline": _LATEST, "controlRevision": 1}

_DRAIN_STEPS = (
    _drained(
        "state",
        {},
        {"state": "Guarded"},
        {"state": "Evicting"},
        {"state": "Promoted"},
        error="a drain must neither go back",
    ),
    _drained(
        "recovers",
        {"state": "Evicting"},
        {"state": "Recovering"},
        {"state": "Guarded"},
        error="a drain must neither go back",
    ),
    _drained(
        "is over",
        {"state": "Settled"},
        {"state": "Settled"},
        {"state": "Recovering"},
        error="a drain must neither go back",
    ),
    _drained(
        "identity",
        {},
        {"updatedAt": LATER},
        {"nodeUID": "other"},
        {"drainDeadline": _LATEST},
        error="what a drain is about must not change",
    ),
    _drained(
        "revision",
        {"controlRevision": 2},
        {"controlRevision": 3},
        {"controlRevision": 1},
        error="controlRevision must never fall",
    ),
    _drained(
        "extension",
        {"state": "Recovering"},
        _EXTENDED,
        {**_EXTENDED, "controlRevision": 0},
        error="recoveryDeadline is extended only while Recovering",
    ),
    _drained(
        "Pods",
        {},
        _pods("Protected"),
        {"pods": []},
        {"pods": [a_drain_pod(uid="other")]},
        error="the Pods of a drain are those that it was published with",
    ),
    _drained(
        "Pod phase",
        _pods("Protected"),
        _pods("EvictionRequested"),
        _pods("Selected"),
        _pods("DeviceClean"),
        error="the phase of a Pod must neither go back nor skip",
    ),
    _drained(
        "Pod selection",
        {},
        _pods(protectedAt=MOMENT),
        _pods(eligibilityHash=OTHER_DIGEST),
        _pods(placementHash=OTHER_DIGEST),
        error="what a Pod was selected by must not change",
    ),
    *(
        _drained(
            f"Pod {member}",
            _pods(**{member: MOMENT}),
            _pods(**{member: MOMENT}),
            _pods(**{member: LATER}),
            _pods(),
            error=f"{member} {_ONCE}",
        )
        for member in ("protectedAt", "evictionRequestedAt", "deletionObservedAt", "releasedAt")
    ),
    _drained(
        "Pod inventory",
        _pods(deletionObservedInventoryRevision=3),
        _pods(deletionObservedInventoryRevision=3),
        _pods(deletionObservedInventoryRevision=4),
        error=f"deletionObservedInventoryRevision {_ONCE}",
    ),
    _drained(
        "Pod is clean",
        _pods(deviceCleanAt=MOMENT, deviceCleanInventoryRevision=2),
        _pods(deviceCleanAt=MOMENT, deviceCleanInventoryRevision=2),
        _pods(deviceCleanAt=LATER, deviceCleanInventoryRevision=2),
        error=f"deviceCleanAt {_ONCE}",
    ),
)


def _seen(**members: Any) -> dict[str, Any]:
    return {"managerDrain": a_drain(controlRevision=3), "workerDrain": a_worker_drain(**members)}


_INVENTORY_STEPS = (
    _build_upgrade(
        "inventory",
        _seen(inventoryRevision=2),
        _seen(inventoryRevision=3, inventoryComplete=False),
        _seen(inventoryRevision=2, inventoryComplete=False),
        _seen(inventoryRevision=1),
        error="a change of the inventory needs a larger inventoryRevision",
    ),
    _build_upgrade(
        "inventory revision of the control",
        _seen(observedControlRevision=2),
        _seen(observedControlRevision=3, inventoryRevision=2),
        _seen(observedControlRevision=1, inventoryRevision=2),
        error="observedControlRevision must never fall",
    ),
    _build_upgrade(
        "inventory session",
        _seen(),
        _seen(inventoryRevision=2),
        _seen(inventoryRevision=2, observedPolicyEpoch=2),
        error="the session of the inventory must not change",
    ),
)

UPGRADE_STEPS = (*_ADMISSION_STEPS, *_CONTROL_STEPS, *_CLAIM_STEPS, *_RECORD_STEPS, *_DRAIN_STEPS, *_INVENTORY_STEPS)
