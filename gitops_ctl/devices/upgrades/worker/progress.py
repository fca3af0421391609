"""Writes the progress of an image transfer to the upgrade's status while the install step still runs."""

import asyncio
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.gnoi.install_stream import InstallProgress
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker.status import report_waiting, set_progress
from gitops_ctl.devices.upgrades.worker.store import UpgradeStore

PROGRESS_INTERVAL_S: Final = 5.0
"""The minimum time between two writes, except for the last byte."""


class ProgressReporter:
    """Writes the progress of one running transfer to the upgrade's status.

    `on_progress` receives every chunk, and `run` writes until cancelled. The last byte is reported immediately: if the
    install's response is lost, its success can only be proven when all bytes are known to have been sent.
    """

    def __init__(self, store: UpgradeStore, upgrade: Upgrade, *, total: int, clock: Clock) -> None:
        self._store = store
        self._upgrade = upgrade
        self._total = total
        self._clock = clock
        self._sent = 0
        self._changed = asyncio.Event()
        self._reported_s = clock.boot_s()

    async def report_start(self, message: str) -> None:
        """Show that a transfer begins which has no claim to show it."""
        patch = report_waiting(self._upgrade, "Progressing", message, now=self._clock.wall())
        patch |= {"phase": "Transferring", **set_progress(0, self._total)}
        await self._store.patch_status_unchecked(self._upgrade, patch)

    def on_progress(self, progress: InstallProgress) -> None:
        """Note the bytes sent so far, and wake `run` if a write is due or the last byte was sent."""
        self._sent = max(self._sent, progress.sent_bytes)
        is_due = self._clock.boot_s() - self._reported_s >= PROGRESS_INTERVAL_S
        if self._sent and (is_due or self._sent == self._total):
            self._changed.set()

    async def run(self) -> None:
        """Write the progress to the upgrade's status whenever it is due, until cancelled. A failed write is skipped."""
        while True:
            await self._changed.wait()
            self._changed.clear()
            self._reported_s = self._clock.boot_s()
            patch = set_progress(self._sent, self._total) | {"lastProgressTime": to_rfc3339(self._clock.wall())}
            try:
                await self._store.patch_status_unchecked(self._upgrade, patch)
            except GitopsError:
                continue
