"""Builds patches for the worker's fields of an upgrade's status. No I/O.

A patch never contains a field of the manager. Claims and their at-most-once markers are only ever added.
"""

import uuid
from collections.abc import Iterable
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import MESSAGE_LIMIT, Condition, get_condition, is_true, merge_conditions, truncate
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.journal.records import JournalClaim, build_claim_key
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.claim_gate import ClaimGate
from gitops_ctl.devices.model.upgrade import STAGES, SUCCEEDED, Upgrade
from gitops_ctl.devices.upgrades.worker.flash_path import get_flash_path

MARKER_FIELDS: Final = {
    "PrimaryInstall": "primarySupervisorInstallRequested",
    "StandbyInstall": "standbySupervisorInstallRequested",
    "StandbyActivation": "standbySupervisorActivationRequested",
    "PrimaryActivation": "primarySupervisorActivationRequested",
    "RollbackActivation": "rollbackActivationRequested",
}
"""The at-most-once marker that is written together with the claim of each stage."""
SUCCESS_FIELDS: Final = {
    "PrimaryInstall": "primarySupervisorInstalled",
    "StandbyInstall": "standbySupervisorInstalled",
    "StandbyActivation": "standbySupervisorActivated",
}
"""The status field that records the success of a stage."""
_PHASES: Final = {
    "PrimaryInstall": "Transferring",
    "StandbyInstall": "Transferring",
    "StandbyActivation": "Activating",
    "PrimaryActivation": "Activating",
    "RollbackActivation": "RollingBack",
}
_START_FIELDS: Final = {
    "PrimaryInstall": ("installStartTime",),
    "StandbyInstall": ("installStartTime",),
    "StandbyActivation": ("activationControlStartTime",),
    "PrimaryActivation": ("activationControlStartTime", "activationStartTime"),
    "RollbackActivation": ("rollbackStartTime",),
}
"""The times that the first claim of each kind sets. The deadlines count from them."""
INSTALL_STAGES: Final = ("PrimaryInstall", "StandbyInstall")
"""The stages that add the package on one supervisor each."""
PRESENT_BEFORE: Final = "PresentBefore"
"""A reason of the condition Transferred: the device already had the version and took no bytes."""
READ_BACK: Final = "ReadBack"
"""Another one: the version was added earlier, from a file on the device that has the plan's digest."""
CLAIM_BLOCKED: Final = "ClaimBlocked"
"""Condition that is True while the next claim is denied; its transition time starts the deadline of that wait."""
_CLAIM_FIELDS: Final = ("stage", "reservationID", "policyEpoch", "controlRevision", "claimedAt")
_MAX_MESSAGE_LENGTH: Final = 256

StatusPatch = dict[str, JsonValue]


def set_conditions(upgrade: Upgrade, *conditions: Condition, now: datetime) -> StatusPatch:
    """Return a status patch that sets these conditions on the upgrade, and keeps those of other types."""
    kinds = {condition.type for condition in conditions}
    kept = [item for item in get_objects(upgrade.status, "conditions") if get_str(item, "type") not in kinds]
    merged = merge_conditions(upgrade.status, desired=conditions, generation=upgrade.generation, now=now)
    combined: list[JsonObject] = sorted([*kept, *merged], key=lambda item: get_str(item, "type"))
    return {"conditions": combined}


def set_worker_control(upgrade: Upgrade, gate: ClaimGate, *, revision: str, now: datetime) -> StatusPatch:
    """Return the patch for `status.workerControl`, in which the worker acknowledges the manager's decision.

    `revision` is the configuration revision that the worker has loaded. The patch is empty if nothing changed, the
    manager has not decided yet, the gate is not to be published, or `revision` is empty.
    """
    if not gate.publishes or upgrade.admission is None or upgrade.manager_control is None or not revision:
        return {}
    control: dict[str, JsonValue] = {
        "observedAdmissionState": upgrade.admission.state,
        "observedPolicyEpoch": upgrade.admission.policy_epoch,
        "observedControlRevision": upgrade.manager_control.revision,
        "observedWorkerConfigRevision": revision,
        "effectiveState": gate.effective_state,
        "message": truncate(gate.message, limit=_MAX_MESSAGE_LENGTH),
    }
    stored = upgrade.worker_control
    if stored is not None and control == {
        "observedAdmissionState": stored.admission_state,
        "observedPolicyEpoch": stored.policy_epoch,
        "observedControlRevision": stored.control_revision,
        "observedWorkerConfigRevision": stored.worker_config_revision,
        "effectiveState": stored.effective_state,
        "message": stored.message,
    }:
        return {}
    return {"workerControl": {**control, "updatedAt": to_rfc3339(now)}}


def mark_started(upgrade: Upgrade, *, now: datetime) -> StatusPatch:
    """Return the status patch that starts an upgrade: the phase Resolving, and the start time."""
    return {
        "phase": "Resolving",
        "executionModel": names.EXECUTION_MODEL,
        "observedGeneration": upgrade.generation,
        "startTime": to_rfc3339(now),
    }


def report_waiting(upgrade: Upgrade, reason: str, message: str, *, now: datetime) -> StatusPatch:
    """Return a status patch that shows why the upgrade waits, in its message and its Ready condition.

    It is empty if the status already says so.
    """
    shortened = truncate(message, limit=MESSAGE_LIMIT)
    stored = get_condition(upgrade.status, "Ready") or {}
    if (
        get_str(stored, "reason") == reason
        and get_str(stored, "message") == get_str(upgrade.status, "message") == shortened
    ):
        return {}
    return {"message": shortened, **set_conditions(upgrade, Condition("Ready", "False", reason, shortened), now=now)}


def report_denial(upgrade: Upgrade, reason: str, message: str, *, is_timed: bool, now: datetime) -> StatusPatch:
    """Return a status patch that shows why the upgrade's next claim is denied, or {} if it already does.

    With `is_timed`, it sets the ClaimBlocked condition, which starts the deadline of the wait. Otherwise it clears it.
    """
    if not report_waiting(upgrade, reason, message, now=now) and is_true(upgrade.status, CLAIM_BLOCKED) == is_timed:
        return {}
    shortened = truncate(message, limit=MESSAGE_LIMIT)
    blocked = [Condition(CLAIM_BLOCKED, "True", reason, shortened)] if is_timed else _unblock(upgrade, reason)
    return {
        "message": shortened,
        **set_conditions(upgrade, Condition("Ready", "False", reason, shortened), *blocked, now=now),
    }


def _unblock(upgrade: Upgrade, reason: str) -> list[Condition]:
    return [Condition(CLAIM_BLOCKED, "False", reason, "")] if is_true(upgrade.status, CLAIM_BLOCKED) else []


def build_journal_claim(upgrade: Upgrade, stage: str, *, claimed_at: str) -> JournalClaim:
    """Build the entry for the worker's journal which says that the upgrade claimed `stage` at `claimed_at`."""
    admission = upgrade.admission
    return JournalClaim(
        key=build_claim_key(upgrade, stage, is_next=upgrade.find_open_refusal(stage) is not None),
        physical_identity=admission.physical_identity if admission is not None else "",
        upgrade_uid=upgrade.uid,
        claimed_at=claimed_at,
        policy_epoch=admission.policy_epoch if admission is not None else 0,
        control_revision=upgrade.manager_control.revision if upgrade.manager_control is not None else 0,
    )


def mark_claimed(upgrade: Upgrade, claim: JournalClaim, *, now: datetime) -> StatusPatch:
    """Return a status patch that adds a claim, enters the phase of its stage, and clears any reason for waiting."""
    stage = claim.key.request
    ready = Condition("Ready", "False", "Progressing", f"{stage} is claimed")
    progressing = set_conditions(upgrade, ready, *_unblock(upgrade, "Progressing"), now=now)
    return {"phase": _PHASES[stage], "message": "", **progressing, **add_claims(upgrade, (claim,))}


def add_claims(upgrade: Upgrade, claims: Iterable[JournalClaim]) -> StatusPatch:
    """Return a status patch that adds claims to `managedMutationClaims`, sorted by stage name.

    It also sets each stage's at-most-once marker and its unset start times. An install from a URL resets the transfer
    progress.
    """
    entries: dict[str, JsonObject] = {
        get_str(item, "stage"): {name: item[name] for name in _CLAIM_FIELDS if name in item}
        for item in get_objects(upgrade.status, "managedMutationClaims")
    }
    patch: StatusPatch = {}
    for claim in claims:
        stage = claim.key.request
        entries[stage] = {
            "stage": stage,
            "reservationID": claim.key.reservation_id,
            "policyEpoch": claim.policy_epoch,
            "controlRevision": claim.control_revision,
            "claimedAt": claim.claimed_at,
        }
        patch[MARKER_FIELDS[stage]] = True
        if stage in INSTALL_STAGES and not get_flash_path(upgrade):
            # The progress of an earlier install says nothing about this one.
            patch |= set_progress(0, get_int(upgrade.status, "sourceSize"))
        starts = [name for name in _START_FIELDS[stage] if not get_str(upgrade.status, name)]
        patch |= {name: claim.claimed_at for name in starts if name not in patch}
    ordered: list[JsonValue] = [entries[stage] for stage in sorted(entries)]
    return patch | {"managedMutationClaims": ordered}


def set_progress(sent: int, total: int) -> StatusPatch:
    """Return a status patch with the bytes sent, the total bytes and the percentage of an image transfer."""
    percent = min(100, sent * 100 // total) if total else 0
    return {"transferProgress": {"bytesTransferred": sent, "totalBytes": total, "percent": percent}}


def get_last_stage(upgrade: Upgrade) -> str:
    """Return the furthest claimed stage, or an empty string."""
    stages = {claim.stage for claim in upgrade.claims}
    return next((stage for stage in reversed(STAGES) if stage in stages), "")


def was_present_before(upgrade: Upgrade) -> bool:
    """Return True if the device had the target version installed before this upgrade."""
    return get_str(get_condition(upgrade.status, "Transferred") or {}, "reason") in (PRESENT_BEFORE, READ_BACK)


def get_add_id(upgrade: Upgrade) -> str:
    """Return the UUID under which the device's install history lists this upgrade's install of a local file.

    It is derived from the reservation ID, so a restore of the cluster cannot lose it.
    """
    return get_operation_id(upgrade, "PrimaryInstall")


def get_operation_id(upgrade: Upgrade, stage: str) -> str:
    """Return the UUID of the request that is sent under the latest claim of `stage`."""
    key = build_claim_key(upgrade, stage)
    # Releases up to 0.2.0 derived the ID of the add from the reservation alone.
    name = key.reservation_id if key.stage == "PrimaryInstall" else f"{key.reservation_id}/{key.stage}"
    return str(uuid.uuid5(uuid.NAMESPACE_OID, name))


def mark_committed(upgrade: Upgrade, *, now: datetime) -> StatusPatch:
    """Return a status patch which says that the running version was seen as committed, whoever committed it."""
    requested = get_str(upgrade.status, "installCommit", "requestedAt")
    control: StatusPatch = {"state": "Committed", "observedAt": to_rfc3339(now)}
    return {"installCommit": control | ({"requestedAt": requested} if requested else {})}


def mark_ended(
    upgrade: Upgrade, phase: str, *, now: datetime, reason: str = "", message: str = "", settled: bool = False
) -> StatusPatch:
    """Return the status patch that moves the upgrade to a terminal phase.

    Args:
        settled: the outcome of its requests to the device is proven. Without a claim there is nothing to prove.
    """
    patch: StatusPatch = {
        "phase": phase,
        "completionTime": to_rfc3339(now),
        "message": truncate(message, limit=MESSAGE_LIMIT),
    }
    if reason:
        patch["failureReason"] = reason
    has_succeeded = phase in SUCCEEDED
    ready = Condition("Ready", "True" if has_succeeded else "False", reason or phase, message)
    if not settled or not upgrade.claims:
        return patch | set_conditions(upgrade, ready, now=now)
    verified = [Condition("Verified", "True", "Verified", message)] if phase == "Succeeded" else []
    return patch | set_conditions(upgrade, ready, *verified, build_settled_condition(message), now=now)


def build_settled_condition(message: str, *, reason: str = "OutcomeVerified") -> Condition:
    """Build the condition which says that the outcome of an upgrade's changes to the device is proven."""
    return Condition(names.MUTATION_SETTLED, "True", reason, message)
