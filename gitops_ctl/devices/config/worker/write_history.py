"""Gives the history the configuration before and after one write, from reads that the write needs anyway."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace

from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.model import WriteRecord
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.model import RunningConfig
from gitops_ctl.devices.drivers.base import is_read_current
from gitops_ctl.devices.drivers.model import Payload


class WriteHistory:
    """The history of a device during one write. Without a recorder it is off."""

    def __init__(self, recorder: HistoryRecorder | None, device: DeviceAccess) -> None:
        self._recorder = recorder
        self._device = device
        self._name = device.context.key.name
        self._after: RunningConfig | None = None

    def note_start(self) -> None:
        if self._recorder is not None:
            self._recorder.note_read_start(self._name)

    async def keep(self, running: RunningConfig) -> None:
        if self._recorder is not None:
            await self._recorder.record(self._device, running)

    async def read_all(self) -> RunningConfig:
        """Return all of the device after the write, which `record_result` stores. It reads once; raises ConfigBlocked."""
        if self._after is None:
            self.note_start()
            self._after = await self._device.read(self._device.driver.select_all())
        return self._after

    async def read_after(self, subtree: Payload, last_read: Payload | None) -> RunningConfig | None:
        """Return `last_read`, the transaction's last read of `subtree`, if `read_all` shows that it is current.

        Returns None if it is not, or if nothing else needs all of the device. Raises ConfigBlocked.
        """
        if self._recorder is None and self._after is None:
            return None

        after = await self.read_all()
        if not is_read_current(self._device.driver, last_read, subtree, whole=after.payload):
            return None
        return replace(after, payload=last_read)

    @asynccontextmanager
    async def record_result(self, store: ConfigStore, record: WriteRecord) -> AsyncIterator[None]:
        """After the block, add the device's configuration to the history, unless the write is unfinished.

        The next entry is credited to the write `record` if that was applied or is still unfinished.
        """
        if self._recorder is None:
            yield
            return

        earlier = store.status.history
        is_recovery = bool(store.status.attempt)
        try:
            yield
        finally:
            results = [item for item in store.status.history if item not in earlier]
            is_applied = any(item.result == "Applied" or item.reason == ConfigReason.UNDONE for item in results)
            if is_applied or store.status.attempt:
                self._recorder.note_write(self._name, record, is_interrupted=is_recovery or bool(store.status.attempt))

        if not store.status.attempt:
            await self._recorder.record(self._device, self._after)
