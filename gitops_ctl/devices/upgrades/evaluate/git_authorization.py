"""Reads a rollout's approvals, control, recovery and invalidation from the accepted Git revision."""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from typing import Final

from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_str
from gitops_ctl.devices.model.replacement import is_replacement
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock, RolloutAuthorization
from gitops_ctl.trust.attribution.declared import DeclarationReader, GitDeclaration, parse_owner
from gitops_ctl.trust.provenance import AcceptedRevision
from gitops_ctl.trust.verify.revocation import RecordedApproval

RevocationCheck = Callable[[AcceptedRevision, RecordedApproval], bool]
"""Returns True if the latest trust policy revokes the author of an older commit. Called in a thread."""

CONTROL: Final = "control"
APPROVAL: Final = "approval"
ACTIVATION: Final = "activationApproval"
RECOVERY: Final = "recovery"
INVALIDATION: Final = "preparationInvalidation"
_RECORDS: Final = {APPROVAL: "approval", ACTIVATION: "activation"}
"""The status field that records each accepted block."""


class GitAuthorizer:
    """Determines from Git who authorized each part of a rollout's spec, such as its approval or its pause."""

    def __init__(self, reader: DeclarationReader, *, withdrawn: RevocationCheck | None = None) -> None:
        self._reader = reader
        self._is_revoked = withdrawn
        self._cache: dict[tuple[str, str], tuple[tuple[str, bool, RecordedApproval], bool]] = {}
        """The last revocation query and its result, by rollout UID and spec field."""

    async def authorize(self, rollout: JsonObject) -> RolloutAuthorization:
        """Return what Git declares for a rollout's control, approvals, recovery and invalidation, and its Sync's holds.

        Raises:
            TransientError, BlockedError: its Sync cannot be read.
        """
        declared = await self._reader.read(rollout)
        return RolloutAuthorization(
            control=read_block(declared, CONTROL),
            approval=await self._get_approval(rollout, declared, APPROVAL),
            recovery=read_block(declared, RECOVERY),
            activation=await self._get_approval(rollout, declared, ACTIVATION),
            invalidation=read_block(declared, INVALIDATION),
            holds=SyncHolds.from_sync(declared.sync),
        )

    async def is_device_removed(self, device: JsonObject) -> bool:
        """Return True if the accepted revision gives up a CiscoDevice: it is pruned, or is to be created anew.

        A deletion that does not come from Git counts for nothing. Raises the errors of `authorize`.
        """
        declared = await self._reader.read(device)
        if declared.document is not None:
            return is_replacement(declared.document.tree, device)
        if is_terminating(device):
            return declared.is_known and not declared.is_in_doubt and parse_owner(device) is not None

        # The admission policy refuses to delete a locked device, so its prune waits for this release.
        return await self._reader.is_removed(device)

    async def _get_approval(self, rollout: JsonObject, declared: GitDeclaration, key: str) -> GitBlock:
        """Read the approval block `key` from Git, and check whether the approval in the status has been revoked since.

        The check is needed only if that one comes from an older commit. If it fails, the block is marked as halted.
        """
        block = read_block(declared, key)
        recorded = get_recorded_approval(rollout, key)
        if recorded is not None and _is_reverted(rollout, declared, block, key):
            message = f"its spec.{key} was removed from Git; restore it, or cancel the rollout with kubectl"
            block = replace(block, halted=True, is_reverted=True, message=message)

        revision = declared.revision
        is_verified = (
            block.introduced is not None and recorded is not None and block.introduced.commit == recorded.commit
        )
        if self._is_revoked is None or revision is None or recorded is None or block.revoked or is_verified:
            return block
        # A result from a rejected revision is not reused once the same commit is pinned, because its clone may have
        # been damaged.
        cache_key = (get_str(rollout, "metadata", "uid"), key)
        query = (revision.commit, revision.effects_allowed, recorded)
        known = self._cache.get(cache_key)
        if known is None or known[0] != query:
            try:
                known = (query, await asyncio.to_thread(self._is_revoked, revision, recorded))
            except GitopsError as error:
                # The clone may just be behind. Keep the recorded approval, but halt until it can be checked.
                message = f"cannot check whether {recorded.person} is revoked: {error.message}"
                return block if block.halted else replace(block, halted=True, message=message)
            self._cache[cache_key] = known
        return replace(block, revoked=known[1])


def _is_reverted(rollout: JsonObject, declared: GitDeclaration, block: GitBlock, key: str) -> bool:
    """Return True if Git has the rollout without this approval. The live object can never lose it."""
    has_document = declared.document is not None and declared.revision is not None
    return has_document and not block.declared and bool(get_object(rollout, "spec", key))


def get_recorded_approval(rollout: JsonObject, key: str = APPROVAL) -> RecordedApproval | None:
    """Return the accepted approval that the status records for a spec block, if any."""
    recorded = get_object(rollout, "status", _RECORDS[key])
    at = get_time(recorded, "validatedAt")
    if not get_bool(recorded, "valid") or at is None:
        return None
    return RecordedApproval(get_str(recorded, "commit"), get_str(recorded, "person"), at)


def read_block(declared: GitDeclaration, key: str) -> GitBlock:
    """Return the field `key` of a rollout's spec as Git declares it, with its author and whether that is revoked."""
    document = declared.document
    revision = declared.revision
    if document is None or revision is None:
        is_removed = revision is not None and declared.is_known and not declared.is_in_doubt
        return GitBlock(declared.is_known, message=declared.message, halted=declared.is_known, is_reverted=is_removed)
    pointer = f"/spec/{key}"
    return GitBlock(
        declared=get_object(document.tree, "spec", key),
        introduced=revision.provenance.get(document.place, pointer),
        message=revision.provenance.get_void_reason(document.place, pointer),
        revoked=(document.place, pointer) in revision.provenance.lost,
    )
