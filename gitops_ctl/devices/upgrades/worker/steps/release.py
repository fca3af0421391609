"""Steps that release what the worker holds for an upgrade: its open journal claims and the maintenance Lease."""

import asyncio

from gitops_ctl.devices.access.journal.records import INSTALL_COMMIT, list_claim_times
from gitops_ctl.devices.access.journal.store import ClaimJournal, JournalUnavailable
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.journal import is_abandoned
from gitops_ctl.devices.upgrades.worker.model import Requeue, StepResult, UpgradeAction, UpgradeObservation


async def release_resolved(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Mark a finished upgrade's claims as settled in the journal, and release the device's maintenance Lease.

    The Lease is released even if the journal cannot be written.
    """
    upgrade = observed.upgrade
    ctx.stability.forget(upgrade.uid)
    try:
        await _settle_journal(ctx.deps.journal, upgrade)
    except JournalUnavailable:
        # A full disk must not keep the device in maintenance. The journal is settled once it can be written.
        await ctx.access.maintenance.release(upgrade)
        raise
    await ctx.access.maintenance.release(upgrade)
    return StepResult(requeue=Requeue.ON_CHANGE)


async def release_abandoned(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Release the Lease of an upgrade that was stopped before its first claim.

    While the journal is lost, a missing claim proves nothing, and the device stays guarded.
    """
    if not is_abandoned(ctx.deps.journal, observed):
        return StepResult(requeue=Requeue.AFTER_POLL)
    await ctx.access.maintenance.release(observed.upgrade)
    return StepResult(requeue=Requeue.ON_CHANGE)


async def release_foreign(ctx: StepContext, observed: UpgradeObservation) -> None:
    """Settle the journal claims and release the Lease of an upgrade that is not bound to this worker.

    The claims are settled once its outcome is proven or attested. The Lease is released once the outcome is proven, Git
    gave up the device, or the upgrade was stopped before its first claim.
    """
    upgrade = observed.upgrade
    if upgrade.is_outcome_resolved or upgrade.recovery is not None:
        await _settle_journal(ctx.deps.journal, upgrade)
    if upgrade.is_outcome_resolved or upgrade.is_device_removed or is_abandoned(ctx.deps.journal, observed):
        await ctx.access.maintenance.release(upgrade)


async def _settle_journal(journal: ClaimJournal, upgrade: Upgrade) -> None:
    stages = set(list_claim_times(upgrade))
    if upgrade.install_commit is not None:
        stages.add(INSTALL_COMMIT)
    for claim in journal.list_open_claims(upgrade.binding.device_uid):
        if claim.key.reservation_id == upgrade.binding.reservation_id and claim.key.request in stages:
            await asyncio.to_thread(journal.record_settled, claim.key)
