"""Fences a rollout's target: revokes its upgrade, so that the worker cannot claim new work on the device.

The upgrade is revoked first: a claim and a revocation are writes to the same object, so only one wins. A target without
an upgrade gets a revoked one (a tombstone), which keeps a late admission from using the name. If nothing was claimed,
the device is then released. Claimed work keeps its lock and reservation until its outcome is proven.
"""

import enum
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime

from gitops_ctl.core.errors import BlockedError, Conflict, GitopsError, TerminalError, TransientError
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.ledger.codec import Ledger
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.preconditions import build_lock_claim
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import UpgradePlan, control_patch, get_admitted_acquisition
from gitops_ctl.devices.upgrades.ledger.lock import get_lock_acquisition
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.ledger.transitions import Acquisition, get_record_acquisition, revoke
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.drain import recover_drain
from gitops_ctl.devices.upgrades.steps.release import release_unclaimed
from gitops_ctl.kube.errors import NamespaceMissing
from gitops_ctl.kube.resources import UPGRADE
from gitops_ctl.kube.retry import retry_on_conflict
from gitops_ctl.kube.runtime.status import patch_status


class RevocationCause(enum.StrEnum):
    """Why the manager revokes the admission of an upgrade."""

    EPOCH = "PolicyEpochTransition"
    POLICY = "AdministratorPolicyChanged"
    SOURCE = "SourceIdentityChanged"
    CANCELLED = "CampaignCancelled"
    TARGET = "TargetIdentityChanged"
    SIBLING = "CampaignTargetFailed"
    RECOVERY = "RecoveryAttested"
    APPROVAL = "ApprovalEnded"

    @property
    def reason(self) -> str:
        """The `revocationReason` to write. The CRD has none for `APPROVAL`, so that uses the value of `POLICY`."""
        return RevocationCause.POLICY.value if self is RevocationCause.APPROVAL else self.value


KEEPS_CLAIMED = frozenset({RevocationCause.EPOCH, RevocationCause.POLICY, RevocationCause.SOURCE})
"""These causes do not revoke an admission with an unresolved claim, so accepted work continues."""


@dataclass(frozen=True, slots=True)
class FenceResult:
    """The result of revoking a target's upgrade, so that no new work starts on its device.

    Attributes:
        upgrade: its state after the fence; None if the namespace is being deleted and none could be created.
        released: the device is free. False while claimed work holds it.
    """

    upgrade: Upgrade | None
    released: bool


async def fence_all(
    deps: StepDependencies, plans: Iterable[UpgradePlan], revocation: RevocationCause, *, control: RolloutControl
) -> Mapping[str, str]:
    """Revoke the upgrades of several targets, as `fence` does. A failure of one does not stop the others.

    Returns:
        By device UID, why a target is not fully fenced, or "" if its upgrade could not be created because the namespace
            is being deleted. Other targets have no entry.

    Raises:
        TransientError, Conflict: the first such error, after all targets were tried.
    """
    unfenced: dict[str, str] = {}
    first_error: GitopsError | None = None
    for plan in plans:
        try:
            result = await fence(deps, plan, revocation, control=control)
        except (TransientError, Conflict) as error:
            first_error = first_error or error
        except (BlockedError, TerminalError) as error:
            unfenced[plan.target.device_uid] = error.message
        else:
            if isinstance(result, Blocker):
                unfenced[plan.target.device_uid] = result.message
            elif result.upgrade is None:
                unfenced[plan.target.device_uid] = ""
    if first_error is not None:
        raise first_error
    return unfenced


async def fence(
    deps: StepDependencies, plan: UpgradePlan, revocation: RevocationCause, *, control: RolloutControl
) -> FenceResult | Blocker:
    """Revoke a target's upgrade so that no new work starts, and release its device unless work was claimed.

    A missing upgrade is created as revoked. A cause in `KEEPS_CLAIMED` does not revoke one with an unresolved claim.
    Idempotent.

    Args:
        plan: the upgrade of the current stage.
        control: the pause or cancel state, written to the upgrade if its revision is higher.
    """
    try:
        upgrade = await _revoke(deps, plan, revocation, control)
    except NamespaceMissing:
        return await release_target(deps, plan, is_attested=False) or FenceResult(None, released=True)
    if isinstance(upgrade, Blocker):
        return upgrade
    if upgrade.is_released:
        return FenceResult(upgrade, released=True)
    if upgrade.claims:
        return await _fence_claimed(deps, plan, upgrade, control)
    return await _fence_unclaimed(deps, plan, upgrade, revocation)


async def _fence_unclaimed(
    deps: StepDependencies, plan: UpgradePlan, upgrade: Upgrade, revocation: RevocationCause
) -> FenceResult | Blocker:
    """Undo any drain and release the device, for a revoked upgrade under which the worker claimed no work.

    If the rollout was cancelled, also set the admission to Settled.
    """
    if waiting := await recover_drain(deps, plan.rollout, plan.target, upgrade):
        return Blocker(RolloutBlockReason.DRAIN, waiting)
    blocker = await release_target(deps, plan, is_attested=upgrade.recovery is not None)
    if blocker is not None or revocation is not RevocationCause.CANCELLED:
        return blocker or FenceResult(upgrade, released=True)
    settled = await settle_admission(deps, plan.rollout.namespace, plan.name)
    return settled if isinstance(settled, Blocker) else FenceResult(settled, released=True)


async def release_target(deps: StepDependencies, plan: UpgradePlan, *, is_attested: bool) -> Blocker | None:
    """Release the device lock and the ledger reservation of a target that claimed no work. Return None on success.

    With `is_attested`, two people attested the outcome, so a worker's lost journal does not block the release.
    """
    rollout = plan.rollout
    claim = build_lock_claim(plan.rollout, plan.target)
    for acquisition in await _list_acquisitions(deps, plan):
        blocker = await release_unclaimed(deps, deps.ledger(rollout), claim, acquisition, is_attested=is_attested)
        if blocker is not None:
            return blocker
    return None


async def settle_admission(deps: StepDependencies, namespace: str, name: str) -> Upgrade | Blocker:
    """Move an upgrade's Granted or Revoked admission to Settled. This is the last write, after the device's release.

    An upgrade that is already Settled is returned unchanged. Any other state returns a blocker.
    """
    path = UPGRADE.path(namespace, name)

    async def attempt() -> Upgrade | Blocker:
        obj = await deps.client.get(path)
        upgrade = decode_upgrade(obj)
        state = upgrade.admission_state
        if state == "Settled":
            return upgrade
        if state not in {"Granted", "Revoked"}:
            return Blocker(
                RolloutBlockReason.TRANSITION,
                f"the admission of upgrade {name} is {state or 'missing'} and cannot be settled",
            )
        cleared: JsonObject = {
            **get_object(obj, "status", "managerAdmission"),
            "state": "Settled",
            "revocationReason": None,
            "updatedAt": to_rfc3339(deps.clock.wall()),
        }
        return await _patch_status(deps, path, obj, {"managerAdmission": cleared})

    return await retry_on_conflict(deps.client, attempt)


async def _revoke(
    deps: StepDependencies, plan: UpgradePlan, revocation: RevocationCause, control: RolloutControl
) -> Upgrade | Blocker:
    """Revoke the target's upgrade and update its control in one write, creating the upgrade if there is none.

    Parts that need no change are not written. Return a blocker if the stored upgrade does not match the plan.
    """

    async def attempt() -> Upgrade | Blocker:
        obj = await deps.client.find(plan.path) or await deps.create_upgrade(plan, plan.to_manifest())
        if conflict := plan.check_stored(obj):
            return conflict
        upgrade = decode_upgrade(obj)
        change = await _build_revocation(deps, plan, upgrade, revocation, control)
        return await _patch_status(deps, plan.path, obj, change) if change else upgrade

    return await retry_on_conflict(deps.client, attempt)


async def _build_revocation(
    deps: StepDependencies, plan: UpgradePlan, upgrade: Upgrade, revocation: RevocationCause, control: RolloutControl
) -> dict[str, JsonValue]:
    change: dict[str, JsonValue] = {}
    keeps = upgrade.has_unresolved_claim and revocation in KEEPS_CLAIMED
    now = deps.clock.wall()
    current = upgrade.manager_control
    if upgrade.admission_state not in {"Revoked", "Settled"} and not keeps:
        change["managerAdmission"] = {
            **_base_admission(plan, upgrade, await _get_lock(deps, plan), now),
            "state": "Revoked",
            "revocationReason": revocation.reason,
            "controlRevision": max(
                control.revision, upgrade.admission.control_revision or 0 if upgrade.admission else 0
            ),
            "updatedAt": to_rfc3339(now),
        }
    if current is None or control.revision > current.revision:
        change["managerControl"] = control_patch(control, now=now)
    return change


def _base_admission(plan: UpgradePlan, upgrade: Upgrade, locked: Acquisition | None, now: datetime) -> JsonObject:
    """Return the admission on which a revocation builds: the upgrade's own, or a new Pending one if it has none.

    A missing lock ID is taken from `locked`. Empty strings are dropped.
    """
    stored = dict(get_object(upgrade.status, "managerAdmission"))
    if not stored:
        rollout = plan.rollout
        acquisition = locked or Acquisition(rollout.get_reservation_id(plan.target), rollout.effective.number, "")
        stored = plan.pending_admission(upgrade.uid, acquisition, now=now)
    if locked is not None and not stored.get("topologyLockID"):
        stored["topologyLockID"] = locked.lock_id
    return {key: value for key, value in stored.items() if value != ""}


async def _patch_status(deps: StepDependencies, path: str, obj: JsonObject, status: JsonObject) -> Upgrade:
    return decode_upgrade(await patch_status(deps.client, path, obj, status, manager=FIELD_MANAGER))


async def _fence_claimed(
    deps: StepDependencies, plan: UpgradePlan, upgrade: Upgrade, control: RolloutControl
) -> FenceResult | Blocker:
    """Finish fencing a target whose worker has claimed work. Its device lock and reservation are kept.

    If the upgrade is Revoked and `control` has a higher revision than the reservation, revoke that in the ledger too.
    """
    acquisition = get_admitted_acquisition(upgrade)
    if acquisition is None or upgrade.admission_state != "Revoked":
        return FenceResult(upgrade, released=False)

    async def on(ledger: Ledger) -> Ledger | Blocker:
        record = ledger.get(acquisition.reservation_id)
        if record is None or not acquisition.owns(record) or control.revision <= record.control_revision:
            return ledger
        return revoke(ledger, acquisition, child_uid=upgrade.uid, revision=control.revision)

    result = await deps.ledger(plan.rollout).update(on)
    return result if isinstance(result, Blocker) else FenceResult(upgrade, released=False)


async def _list_acquisitions(deps: StepDependencies, plan: UpgradePlan) -> tuple[Acquisition, ...]:
    """Return the distinct acquisitions that the target still holds, according to its device's lock and the ledger.

    The lock is cleared last, so if both are absent, the release is complete.
    """
    reservation_id = plan.rollout.get_reservation_id(plan.target)
    acquisitions = [await _get_lock(deps, plan)]
    record = (await deps.ledger(plan.rollout).read()).get(reservation_id)
    acquisitions.append(get_record_acquisition(record) if record is not None else None)
    return tuple(dict.fromkeys(acquisition for acquisition in acquisitions if acquisition is not None))


async def _get_lock(deps: StepDependencies, plan: UpgradePlan) -> Acquisition | None:
    """Return the acquisition under which this rollout has locked the target's device, if any."""
    device = await deps.read_device(plan.rollout.namespace, plan.target.device_name)
    lock = device.lock if device is not None else None
    reservation_id = plan.rollout.get_reservation_id(plan.target)
    return get_lock_acquisition(lock) if lock is not None and lock.reservation_id == reservation_id else None
