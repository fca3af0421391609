"""Claims a request that changes a device: records it before it is sent, so that it is never sent twice.

The claim and its at-most-once marker are one compare-and-swap on the version of the upgrade that the gate evaluated.
The journal records an intent before that write and the claim after it. Only the caller may send the request, and only
after the function has returned.
"""

import asyncio

from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.journal.records import INSTALL_COMMIT
from gitops_ctl.devices.model.claim_gate import ClaimGate
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext


async def claim_stage(ctx: StepContext, upgrade: Upgrade, stage: str) -> Upgrade:
    """Record in the journal and the upgrade's status that the request of `stage` is about to be sent.

    An existing claim whose request was never sent is resumed. Return the new version of the upgrade.

    Raises:
        Conflict: the upgrade was modified in between; nothing is claimed.
        TransientError: the stage may be claimed; nothing was sent.
        JournalUnavailable: nothing may be sent.
    """
    existing = upgrade.claim(stage)
    claimed_at = existing.claimed_at_text if existing is not None else to_rfc3339(ctx.now)
    record = status.build_journal_claim(upgrade, stage, claimed_at=claimed_at)
    await asyncio.to_thread(ctx.deps.journal.record_intent, record)
    # A resumed claim needs the write too, to prove that the upgrade is still the version that the gate evaluated.
    patch = status.mark_claimed(upgrade, record, now=ctx.now)
    if existing is not None:
        patch.pop("managedMutationClaims")
    revision = ctx.access.runtime.loaded_revision
    patch |= status.set_worker_control(upgrade, ClaimGate("Claimed"), revision=revision, now=ctx.now)
    claimed = await ctx.store.patch_status(upgrade, patch)
    await asyncio.to_thread(ctx.deps.journal.record_claim, record.key)
    return claimed


async def claim_commit(ctx: StepContext, upgrade: Upgrade) -> Upgrade:
    """Record in the journal and the upgrade's status that the install commit is about to be sent.

    Return the new version of the upgrade. It raises the same errors as `claim_stage`.
    """
    requested_at = get_str(upgrade.status, "installCommit", "requestedAt") or to_rfc3339(ctx.now)
    record = status.build_journal_claim(upgrade, INSTALL_COMMIT, claimed_at=requested_at)
    await asyncio.to_thread(ctx.deps.journal.record_intent, record)
    patch: JsonObject = {"installCommit": {"state": "Requested", "requestedAt": record.claimed_at}}
    claimed = await ctx.store.patch_status(upgrade, patch)
    await asyncio.to_thread(ctx.deps.journal.record_claim, record.key)
    return claimed


async def record_stack_members(ctx: StepContext, upgrade: Upgrade, members: tuple[str, ...]) -> Upgrade:
    """Store a switch stack's members in the status if there are several and they changed. Return the upgrade.

    A member that joined since the start reloads with the others, so it must come back too.
    """
    if len(members) > 1 and members != get_strings(upgrade.status, "stackMembers"):
        return await ctx.store.patch_status(upgrade, {"stackMembers": list(members)})
    return upgrade
