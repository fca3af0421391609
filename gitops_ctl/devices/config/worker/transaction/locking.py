"""Take the locks of a transaction, and find out why a device cannot be written now."""

from contextlib import suppress
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.access.netconf.editor import NetconfEditor, SyncState, is_sync_refusal
from gitops_ctl.devices.config.worker.transaction.context import select_mode
from gitops_ctl.devices.config.worker.transaction.model import TransactionReason
from gitops_ctl.devices.config.worker.transaction.state import TransactionState
from gitops_ctl.devices.config.worker.transaction.steps import find_lock_holder, list_uncommitted

_MAX_PATHS: Final = 10
_SYNCING: Final = "the device is copying command-line changes into its datastore"


class DeviceBusy(Exception):
    """Someone or something else has the device. Nothing was written."""

    def __init__(self, reason: TransactionReason, message: str) -> None:
        super().__init__(message)
        self.reason = reason


async def lock_device(state: TransactionState, editor: NetconfEditor) -> None:
    """Lock running and the candidate; raises DeviceBusy."""
    await _require_synced(state, editor)
    try:
        await editor.lock("running")
    except NetconfRefused as refusal:
        _raise_if_held(refusal, "running")
        # Some releases never grant this lock. If one is really held, the device refuses the write.
        state.running_locked = False
    if select_mode(editor.session.capabilities).has_candidate:
        try:
            await editor.lock("candidate")
        except NetconfRefused as refusal:
            _raise_if_held(refusal, "the candidate")
            await require_clean_candidate(state, editor, await state.read_all(editor))
            message = f"the device refused the lock on the candidate: {refusal.message}"
            raise DeviceBusy(TransactionReason.LOCK_HELD, message) from None
    # A command that was typed just before the lock would wait behind it, and the datastore would be out of date.
    await _require_synced(state, editor)


def _raise_if_held(refusal: NetconfRefused, datastore: str) -> None:
    if holder := find_lock_holder(refusal):
        raise DeviceBusy(TransactionReason.LOCK_HELD, f"session {holder} has locked {datastore}: {refusal.message}")
    if is_sync_refusal(refusal):
        raise DeviceBusy(TransactionReason.SYNCING, _SYNCING)


async def _require_synced(state: TransactionState, editor: NetconfEditor) -> None:
    sync = SyncState.DONE
    # An account may lack permission for this query; the device then rejects the lock or the write while it syncs.
    with suppress(NetconfRefused):
        sync = await editor.read_sync_state()
    if sync is SyncState.CANDIDATE_DIRTY:
        await require_clean_candidate(state, editor, await state.read_all(editor))
        message = "the candidate has uncommitted changes, which hold back the device's sync"
        raise DeviceBusy(TransactionReason.CANDIDATE_DIRTY, f"{message}; commit or discard them on the device")
    if sync is SyncState.BUSY:
        raise DeviceBusy(TransactionReason.SYNCING, _SYNCING)


async def require_clean_candidate(
    state: TransactionState, editor: NetconfEditor, running: etree._Element | None
) -> None:
    """Raise DeviceBusy if someone has left changes in the candidate, because a commit would publish them."""
    if paths := await list_uncommitted(state, editor, running):
        message = f"the candidate has uncommitted changes of someone else at {', '.join(paths[:_MAX_PATHS])}"
        raise DeviceBusy(TransactionReason.CANDIDATE_DIRTY, f"{message}; commit or discard them on the device")
