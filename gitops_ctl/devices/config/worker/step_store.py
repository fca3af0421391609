"""Stores each step of a write before it is sent, and checks the manager's grant at the first one."""

from collections.abc import Callable
from typing import Final

import msgspec

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import BlockedError, Conflict, NotFound
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.worker.model import (
    ConfigBlocked,
    PlanOutdated,
    Readiness,
    WriteRecord,
    decode_record,
    encode_record,
)
from gitops_ctl.devices.config.worker.status import mark_blocks
from gitops_ctl.devices.config.worker.step_records import encode_lease_step
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.model import (
    Attempt,
    TransactionOutcome,
    TransactionStep,
    encode_attempt,
)
from gitops_ctl.devices.config.worker.write_lease import WriteLease

_SHORT_STEPS: Final = ((None, TransactionStep.EDITING), (TransactionStep.CONFIRMING, TransactionStep.CONFIRMED))
"""Pairs of a stored step and the next one. The second goes only to the volume: a recovery can start from the first."""


class StepStore:
    """Stores the steps of one write on the volume, on the device's Lease or in the status.

    Attributes:
        is_permitted: returns True if the grant still allows the write. It is None for a recovery, which needs no grant.
        pending_ownership: is stored with the first step, unless it is None.
        stored_step: the last step that reached the status or the Lease.
    """

    def __init__(self, store: ConfigStore, lease: WriteLease, record: WriteRecord, clock: Clock) -> None:
        self._store = store
        self._lease = lease
        self._record = record
        self._clock = clock
        self.is_permitted: Callable[[], bool] | None = None
        self.pending_ownership: str | None = None
        self.stored_step: TransactionStep | None = None

    async def store_step(self, attempt: Attempt) -> None:
        """Store a step before the transaction sends it: on the volume, on the device's Lease or in the status.

        `step_records` says which steps may stay out of the status. Until one is stored there, each raises PlanOutdated
        if the manager's grant no longer allows the write.
        """
        store = self._store
        step = attempt.step
        await self._lease.hold()

        # The next step may go to the Lease, except in a group: the other members read each step in status.
        lease_uid = ""
        if step is TransactionStep.COMMITTING and not self._record.group:
            lease_uid = self._lease.uid
        status = self.build_status(attempt, self._describe_step(step), lease_uid)

        is_first = self.is_permitted is not None and self.stored_step is None
        if is_first:
            store.catch_up()
            self._require_grant()

        is_awaited = is_first and attempt.group_stage
        if (self.stored_step, step) in _SHORT_STEPS and not is_awaited and store.keep_step(status.attempt or ""):
            store.defer(status)
            return

        if step is TransactionStep.CONFIRMING and await self._store_on_lease(attempt):
            store.defer(status)
        elif is_first:
            await self._claim(status)
        else:
            await store.update(status)
        self.stored_step = step

    def _describe_step(self, step: TransactionStep) -> Readiness:
        message = f"writing generation {self._record.generation} to the device"
        if self._record.trigger == "Undo":
            message = f"undoing generation {self._record.generation} on the device"

        if step in (TransactionStep.CONFIRMING, TransactionStep.ROLLING_BACK):
            return Readiness("Verifying", step.value, message)
        return Readiness("Applying", step.value, message)

    async def _store_on_lease(self, attempt: Attempt) -> bool:
        """Store a step on the device's Lease and return True, or return False if the status has to take it.

        Only the step after `Committing` can go there, and not in a group.
        """
        stored = self._store.stored_attempt
        if self.stored_step is TransactionStep.COMMITTING and stored and decode_record(stored).lease_uid:
            with self._store.suppress(ConfigBlocked, BlockedError, action="store a step on the Lease"):
                await self._lease.hold(encode_lease_step(attempt, after=stored))
                return True
        return False

    def _require_grant(self) -> None:
        assert self.is_permitted is not None
        if not self._store.is_current or not self.is_permitted():
            raise PlanOutdated

    async def _claim(self, status: IOSXEConfigStatus) -> None:
        """Store the first step in status, or raise PlanOutdated if the write is no longer allowed.

        The manager withdraws a grant only while no step is stored. Both sides send the version that they read, so
        exactly one of them wins. A conflict can have a harmless cause too, so the grant is read and checked once more.
        """
        if await self._store.fetch_hold():
            raise PlanOutdated

        if self.pending_ownership is not None:
            status = status.model_copy(update={"ownership": self.pending_ownership or None})
        with self._store.suppress(Conflict, NotFound, action="store the first step"):
            await self._store.update(status, exclusive=True)
            return

        if not await self._store.refresh():
            raise PlanOutdated
        self._require_grant()
        await self._store.update(status, exclusive=True)

    def build_status(self, attempt: Attempt, readiness: Readiness, lease_uid: str = "") -> IOSXEConfigStatus:
        """Return the status with `attempt` as the record of the write, and with the state of its CLI blocks."""
        store = self._store
        now = to_rfc3339(self._clock.wall())
        record = msgspec.structs.replace(self._record, transaction=encode_attempt(attempt), lease_uid=lease_uid)

        current = attempt.cli_current if attempt.step is TransactionStep.SENDING_CLI else ""
        cli = mark_blocks(store.status.cli, sent=attempt.cli_sent, current=current, current_state="Sending", at=now)

        status = store.status.model_copy(update={"attempt": encode_record(record), "cli": cli})
        return store.apply_readiness(status, readiness)

    async def store_outcome(self, status: IOSXEConfigStatus, outcome: TransactionOutcome) -> None:
        """Write the status after a transaction.

        The manager counts a device with `status.attempt` as unavailable. An attempt that stopped before its first step
        in status is therefore kept on the volume only.
        """
        if outcome.attempt is None or outcome.attempt.step is not TransactionStep.EDITING or self._store.stored_attempt:
            await self._store.update(status)
            return
        await self._store.update(status.model_copy(update={"attempt": None}))
        self._store.keep_step(status.attempt or "")
