"""Releases a rollout's lock and reservation of a device, always in the same order.

The lock is set to Releasing, the reservation is replaced by a release marker in the ledger, the ledger is confirmed to
have no reservation for the device, and the lock is cleared. Each step is idempotent, so the sequence can restart after
a crash at any point. Removing the reservation needs a proof about its upgrade, read inside the ledger's
compare-and-swap.
"""

from collections.abc import Awaitable, Callable
from typing import Final

from gitops_ctl.devices.model.ledger.codec import Ledger, Reservation
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.ledger.lock import LockClaim
from gitops_ctl.devices.upgrades.ledger.store import LedgerStore
from gitops_ctl.devices.upgrades.ledger.transitions import (
    Acquisition,
    UnclaimedProof,
    fence_unbound_acquisition,
    release_unclaimed_at_epoch,
    revoke_unclaimed_at_epoch,
)
from gitops_ctl.devices.upgrades.plan.problem import PlanReason as ProblemReason
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies

HISTORY_LOST: Final = str(ProblemReason.CLAIM_HISTORY_LOST)
NO_JOURNAL: Final = (
    "the worker lost its claim journal for {}: restore the journal, or have two people sign a recovery of its upgrade"
)

RemoveRecord = Callable[[Ledger, Reservation | None], Awaitable[Ledger | Blocker]]
"""Removes the acquisition's record, which is None if already gone. Called again for each attempt."""


def prove_unclaimed(upgrade: Upgrade | None, *, uid: str) -> UnclaimedProof | Blocker:
    """Return proof that the worker has claimed no work under the upgrade `uid` and no longer can, or a blocker.

    The upgrade must exist, have no claims, and have an admission that is missing, Revoked or Settled. A Pending or
    Granted admission proves nothing, because a grant may be in flight.
    """
    if upgrade is None or upgrade.uid != uid:
        return Blocker(RolloutBlockReason.NOT_PROVEN, f"upgrade {uid} no longer exists, so its claims are unknown")
    if upgrade.claims:
        stages = ", ".join(claim.stage for claim in upgrade.claims)
        return Blocker(RolloutBlockReason.NOT_PROVEN, f"upgrade {upgrade.name} has claimed {stages}")
    if upgrade.admission is not None and upgrade.admission.state not in {"Revoked", "Settled"}:
        return Blocker(
            RolloutBlockReason.NOT_PROVEN,
            f"the admission of upgrade {upgrade.name} is {upgrade.admission.state}, not Revoked",
        )
    return UnclaimedProof(uid)


async def check_journal(deps: StepDependencies, device_namespace: str, device_name: str) -> Blocker | None:
    """Return a blocker if the worker lost its claim journal, because a missing claim then proves nothing."""
    device = await deps.read_device(device_namespace, device_name)
    if device is None or not device.is_journal_lost:
        return None
    return Blocker(RolloutBlockReason.NOT_PROVEN, NO_JOURNAL.format(device_name), check=HISTORY_LOST)


async def release_unclaimed(
    deps: StepDependencies, store: LedgerStore, claim: LockClaim, acquisition: Acquisition, *, is_attested: bool = False
) -> Blocker | None:
    """Release the lock and reservation (`acquisition`) of a device that was not changed. Return None on success.

    Return a blocker unless it is proven that the worker claimed no work. That is also checked before the lock is
    touched, so a blocked release keeps the device locked.

    Args:
        is_attested: two people attested the outcome, so a worker's lost journal does not matter.

    Raises:
        TransientError, Conflict: the release is incomplete; repeat it.
    """

    async def remove(ledger: Ledger, record: Reservation | None) -> Ledger | Blocker:
        lost = None if is_attested else await check_journal(deps, claim.device_namespace, claim.device_name)
        if lost is not None:
            return lost
        if record is None or not record.child_uid:
            return fence_unbound_acquisition(ledger, acquisition)
        upgrade = await deps.read_upgrade(record.child_namespace, record.child_name)
        proof = prove_unclaimed(upgrade, uid=record.child_uid)
        if isinstance(proof, Blocker):
            return proof
        revision = record.control_revision
        revoked = revoke_unclaimed_at_epoch(ledger, acquisition, proof=proof, revision=revision)
        return (
            revoked if isinstance(revoked, Blocker) else release_unclaimed_at_epoch(revoked, acquisition, proof=proof)
        )

    ledger = await store.read()
    record = ledger.get(acquisition.reservation_id)
    if record is None or acquisition.owns(record):
        possible = await remove(ledger, record)
        if isinstance(possible, Blocker):
            return possible
    return await release_device(deps, store, claim, acquisition, remove=remove)


async def release_device(
    deps: StepDependencies, store: LedgerStore, claim: LockClaim, acquisition: Acquisition, *, remove: RemoveRecord
) -> Blocker | None:
    """Release a device: set its lock to Releasing, drop its reservation with `remove`, then clear the lock.

    Return None on success, else a blocker. A reservation of a later acquisition is left alone.
    """

    async def on(ledger: Ledger) -> Ledger | Blocker:
        record = ledger.get(acquisition.reservation_id)
        if record is not None and not acquisition.owns(record):
            return ledger  # a later acquisition, so this one is already released
        return await remove(ledger, record)

    await deps.locks.begin_release(claim, acquisition)
    result = await store.update(on)
    if isinstance(result, Blocker):
        return result
    return await deps.locks.clear(claim, acquisition, store=store)
