"""Recovery: two people attest the outcome of an upgrade that observation cannot settle.

The request is validated against the upgrade and written conditionally on the validated version. A concurrent claim
fails that write, and validation runs again. A retired device is then released without a health check. For an outcome
verified by hand, the worker ends the upgrade and the usual health gate applies. No timeout ever triggers a recovery.
"""

import enum
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.json_fields import get_strings, get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.ledger.codec import Reservation
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.authorization import HALTED, GitBlock
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.fence import RevocationCause
from gitops_ctl.devices.upgrades.steps.settlement import RETIRED, settle_retired
from gitops_ctl.kube.resources import DEVICE, UPGRADE
from gitops_ctl.kube.retry import retry_on_conflict
from gitops_ctl.kube.runtime.status import patch_status

_FIELDS: Final = ("leafUID", "claims", "outcome", "reason")


class HeldReason(enum.StrEnum):
    """Reasons why a recovery is held."""

    PERSONS = "RecoveryNeedsTwoPersons"
    UNKNOWN = "RecoveryLeafUnknown"
    SETTLED = "RecoveryAlreadySettled"
    CLAIMS = "RecoveryClaimsMismatch"
    DRAIN = "RecoveryDrainActive"


@dataclass(frozen=True, slots=True)
class RecoveryRequest:
    """A rollout's `spec.recovery`, in which people attest the outcome of one upgrade, and its authors.

    Attributes:
        leaf_uid: the UID of the upgrade.
        claims: the stage and time of each claim, as written in the document.
        persons: the distinct people who authorized it in Git.
        commit: the commit that introduced it.
    """

    leaf_uid: str
    claims: tuple[tuple[str, str], ...]
    outcome: str
    reason: str
    persons: tuple[str, ...]
    commit: str


@dataclass(frozen=True, slots=True)
class RecoveryHold:
    """Why a rollout's `spec.recovery` was not accepted. Nothing was changed."""

    reason: HeldReason
    message: str


def parse_recovery(rollout: JsonObject, *, people: Collection[str], commit: str) -> RecoveryRequest | None:
    """Parse `spec.recovery`, or return None if there is none."""
    block = get_object(rollout, "spec", "recovery")
    if not block:
        return None
    return RecoveryRequest(
        leaf_uid=get_str(block, "leafUID"),
        claims=tuple((get_str(item, "stage"), get_str(item, "claimedAt")) for item in get_objects(block, "claims")),
        outcome=get_str(block, "outcome"),
        reason=get_str(block, "reason"),
        persons=tuple(sorted(set(people))),
        commit=commit,
    )


def validate_recovery(
    recovery: RecoveryRequest, *, known: Collection[str], upgrade: Upgrade | None, record: Reservation | None
) -> RecoveryHold | None:
    """Return the first reason not to accept a recovery, or None.

    It needs two people and an unsettled upgrade of this rollout, and must list exactly that upgrade's claims. The
    reservation must not be part of a drain.

    Args:
        known: UIDs of the upgrades of the rollout's targets.
        upgrade: the named upgrade, freshly read.
        record: its device's reservation, freshly read.
    """
    if len(recovery.persons) < 2:
        names = ", ".join(recovery.persons) or "nobody"
        return RecoveryHold(HeldReason.PERSONS, f"two people are required, but the history names {names}")
    if recovery.leaf_uid not in known or upgrade is None or upgrade.uid != recovery.leaf_uid:
        return _unknown_upgrade(recovery)
    if upgrade.is_released:
        return RecoveryHold(HeldReason.SETTLED, f"upgrade {upgrade.name} is settled, so there is nothing to recover")
    stored = {(claim.stage, claim.claimed_at) for claim in upgrade.claims}
    if stored != {(stage, get_time({"at": at}, "at")) for stage, at in recovery.claims}:
        has = ", ".join(f"{claim.stage} at {claim.claimed_at_text}" for claim in upgrade.claims) or "none"
        return RecoveryHold(
            HeldReason.CLAIMS, f"the claims in the block differ from those of upgrade {upgrade.name}: {has}"
        )
    if record is not None and record.drain_session_token:
        return RecoveryHold(HeldReason.DRAIN, f"the reservation of upgrade {upgrade.name} is part of a drain")
    return None


def _unknown_upgrade(recovery: RecoveryRequest) -> RecoveryHold:
    return RecoveryHold(HeldReason.UNKNOWN, f"this rollout has no upgrade with UID {recovery.leaf_uid}")


async def accept_recovery(
    deps: StepDependencies,
    rollout: FrozenRollout,
    target: FrozenTarget,
    recovery: RecoveryRequest,
    *,
    known: Collection[str],
    upgrade_name: str,
) -> Upgrade | RecoveryHold:
    """Validate a recovery, record it in its upgrade's status, and revoke the upgrade's admission. Idempotent.

    Return the upgrade, or why the recovery is not accepted. `known` holds the UIDs of the rollout's upgrades.
    """
    path = UPGRADE.path(rollout.namespace, upgrade_name)

    async def attempt() -> Upgrade | RecoveryHold:
        obj = await deps.client.find(path)
        upgrade = decode_upgrade(obj) if obj is not None else None
        if upgrade is not None and upgrade.uid == recovery.leaf_uid and _has_recovery(upgrade, recovery):
            return upgrade
        record = (await deps.ledger(rollout).read()).get(rollout.get_reservation_id(target))
        held = validate_recovery(recovery, known=known, upgrade=upgrade, record=record)
        if held is not None or obj is None or upgrade is None:
            return held or RecoveryHold(HeldReason.UNKNOWN, f"upgrade {upgrade_name} no longer exists")
        if upgrade.recovery is not None:
            return RecoveryHold(
                HeldReason.SETTLED,
                f"upgrade {upgrade.name} already has a recovery: {upgrade.recovery.outcome}",
            )
        attested: JsonObject = {
            "outcome": recovery.outcome,
            "persons": list(recovery.persons[:8]),
            "commit": recovery.commit,
        }
        status = _build_status(deps, upgrade, attested)
        written = await patch_status(deps.client, path, obj, status, manager=FIELD_MANAGER)
        return decode_upgrade(written)

    return await retry_on_conflict(deps.client, attempt)


def _has_recovery(upgrade: Upgrade, recovery: RecoveryRequest) -> bool:
    """Return True if the upgrade already records this outcome for its current claims."""
    recorded = upgrade.recovery
    if recorded is None or recorded.outcome != recovery.outcome:
        return False
    return {(claim.stage, claim.claimed_at_text) for claim in recorded.claims} == {
        (claim.stage, claim.claimed_at_text) for claim in upgrade.claims
    }


async def record_removal(deps: StepDependencies, upgrade: Upgrade, *, commit: str) -> None:
    """Record as an upgrade's recovery that Git has given up its device, and revoke its admission."""
    path = UPGRADE.path(upgrade.namespace, upgrade.name)

    async def attempt() -> None:
        obj = await deps.client.get(path)
        latest = decode_upgrade(obj)
        if latest.uid != upgrade.uid or latest.is_released or latest.recovery is not None:
            return
        status = _build_status(
            deps, latest, {"outcome": RETIRED, "persons": [], "commit": commit, "removedFromGit": True}
        )
        await patch_status(deps.client, path, obj, status, manager=FIELD_MANAGER)

    await retry_on_conflict(deps.client, attempt)


def _build_status(deps: StepDependencies, upgrade: Upgrade, recovery: JsonObject) -> dict[str, JsonValue]:
    now = to_rfc3339(deps.clock.wall())
    status: dict[str, JsonValue] = {
        "managerRecovery": {
            **recovery,
            "claims": [{"stage": claim.stage, "claimedAt": claim.claimed_at_text} for claim in upgrade.claims],
            "recordedAt": now,
        }
    }
    if upgrade.admission is not None and upgrade.admission.state != "Revoked":
        status["managerAdmission"] = {
            **get_object(upgrade.status, "managerAdmission"),
            "state": "Revoked",
            "revocationReason": str(RevocationCause.RECOVERY),
            "updatedAt": now,
        }
    return status


async def retire(
    deps: StepDependencies, rollout: FrozenRollout, target: FrozenTarget, *, upgrade_name: str
) -> Upgrade | Blocker:
    """Carry out an accepted DeviceRetired recovery: mark the device as retired, then release its lock and reservation.

    Return the settled upgrade, or a blocker.
    """
    upgrade = await deps.read_upgrade(rollout.namespace, upgrade_name)
    if upgrade is None or upgrade.recovery is None or upgrade.recovery.outcome != RETIRED:
        return Blocker(RolloutBlockReason.NOT_PROVEN, f"the device of upgrade {upgrade_name} was not declared retired")
    await _mark_retired(deps, rollout, target, upgrade)
    return await settle_retired(deps, rollout, target, upgrade_name=upgrade_name)


async def _mark_retired(deps: StepDependencies, rollout: FrozenRollout, target: FrozenTarget, upgrade: Upgrade) -> None:
    """Set the device's `status.retired` from the upgrade's recovery, unless it is set or the device is gone.

    A device that was recreated since the plan was frozen counts as gone.
    """
    path = DEVICE.path(rollout.namespace, target.device_name)
    recovery = upgrade.recovery
    assert recovery is not None

    async def attempt() -> None:
        obj = await deps.client.find(path)
        if (
            obj is None
            or get_str(obj, "metadata", "uid") != target.device_uid
            or decode_device(obj).retired is not None
        ):
            return
        retirement: dict[str, JsonValue] = {
            "rolloutName": rollout.name,
            "rolloutUID": rollout.uid,
            "leafUID": upgrade.uid,
            "persons": list(recovery.persons),
            "commit": recovery.commit,
            "at": to_rfc3339(deps.clock.wall()),
        }
        await patch_status(deps.client, path, obj, {"retired": retirement}, manager=FIELD_MANAGER)

    await retry_on_conflict(deps.client, attempt)


async def execute_recovery(
    deps: StepDependencies,
    rollout: FrozenRollout,
    recovery: RecoveryRequest,
    *,
    upgrades: Mapping[str, tuple[FrozenTarget, str]],
    before: JsonObject | None,
) -> JsonObject:
    """Validate a recovery, record it on its upgrade, and release the device if it was declared retired.

    Return the recovery's entry for `status.recoveries`, whose state is Held, Accepted or Settled.

    Args:
        upgrades: the target and name of each upgrade, by UID.
        before: the stored entry. A Settled one is returned unchanged.
    """
    if before is not None and get_str(before, "state") == "Settled":
        return before
    target, name = upgrades.get(recovery.leaf_uid, (None, ""))
    outcome: Upgrade | RecoveryHold
    if target is None:
        outcome = validate_recovery(recovery, known=upgrades.keys(), upgrade=None, record=None) or _unknown_upgrade(
            recovery
        )
    else:
        outcome = await accept_recovery(deps, rollout, target, recovery, known=upgrades.keys(), upgrade_name=name)
    entry: dict[str, JsonValue] = {
        "leafUID": recovery.leaf_uid,
        **({} if target is None else {"deviceUID": target.device_uid}),
        "outcome": recovery.outcome,
        "state": "Held" if isinstance(outcome, RecoveryHold) else "Accepted",
        "reason": str(outcome.reason) if isinstance(outcome, RecoveryHold) else recovery.outcome,
        "persons": list(recovery.persons[:8]),
        "commit": recovery.commit,
        "recordedAt": get_str(before or {}, "recordedAt") or to_rfc3339(deps.clock.wall()),
    }
    if target is None or isinstance(outcome, RecoveryHold) or not await _finish(deps, rollout, target, outcome):
        return entry
    return entry | {"state": "Settled", "settledAt": to_rfc3339(deps.clock.wall())}


async def _finish(deps: StepDependencies, rollout: FrozenRollout, target: FrozenTarget, upgrade: Upgrade) -> bool:
    """Release the device if the recovery retired it, and return True if the upgrade is released.

    After any other recovery, the device is released when the upgrade settles.
    """
    if upgrade.recovery is not None and upgrade.recovery.outcome == RETIRED and not upgrade.is_device_removed:
        return isinstance(await retire(deps, rollout, target, upgrade_name=upgrade.name), Upgrade)
    return upgrade.is_released


async def reconcile_recovery(
    deps: StepDependencies, rollout: FrozenRollout, block: GitBlock, upgrades: Mapping[str, Upgrade]
) -> list[JsonValue] | None:
    """Carry out a rollout's `spec.recovery`, in which two people attest an upgrade's outcome.

    Return the new `status.recoveries`, or None to leave it unchanged.

    Args:
        block: `/spec/recovery` in Git.
        upgrades: the rollout's upgrades, by name.
    """
    live = get_object(rollout.obj, "spec", "recovery")
    entries = {get_str(item, "leafUID"): item for item in get_objects(rollout.obj, "status", "recoveries")}
    before = entries.get(get_str(live, "leafUID"))
    author = block.get_author(live, verb="recover", fields=_FIELDS)
    people, commit = (
        ((*(author.principals or (author.person,)), *author.counted), author.commit) if author is not None else ((), "")
    )
    if before is not None and get_str(before, "state") != "Held":
        # An accepted recovery stays valid even if Git has changed since.
        people = get_strings(before, "persons")
        commit = get_str(before, "commit")
    elif not block.known:
        return None
    recovery = parse_recovery(rollout.obj, people=people, commit=commit)
    if recovery is None:
        return None
    named = {
        upgrade.uid: (target, upgrade.name)
        for target in rollout.targets
        for upgrade in upgrades.values()
        if upgrade.binding.device_uid == target.device_uid
    }
    entry = await execute_recovery(deps, rollout, recovery, upgrades=named, before=before)
    if block.halted and entry.get("reason") == HeldReason.PERSONS:
        entry = {**entry, "reason": HALTED}  # signers cannot be counted, so none is missing
    # A held block may have been corrected, so drop earlier Held entries.
    kept = [item for uid, item in entries.items() if uid != recovery.leaf_uid and get_str(item, "state") != "Held"]
    return [*kept, entry]
