"""The periodic duties of a running system. Each survives a full disk and a component that is down."""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.server.backup_schedule import BackupSchedule
from gitops_ctl.server.certificates import is_renewal_due
from gitops_ctl.server.cluster.control_plane import build_client
from gitops_ctl.server.cluster.encryption import encrypt_stored_secrets
from gitops_ctl.server.cluster.store import StoreStatus, open_store
from gitops_ctl.server.processes import ProcessGroup, ProcessSpec, rotate_log
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.rotation import list_series

PERIOD_S: Final = 60.0
_BACKUP_RETRY_S: Final = 600.0
_BACKUP_TIMEOUT_S: Final = 3600.0


class Upkeep:
    """The periodic duties of a local system: logs, etcd, scheduled backups, and the expiry of certificates."""

    def __init__(self, directory: SystemDirectory, *, url: str, clock: Clock, log: Callable[[str], None]) -> None:
        self._directory = directory
        self._url = url
        self._clock = clock
        self._log = log
        self._store_status: StoreStatus | None = None

    async def rotate_logs(self) -> None:
        """Periodically rotate each log that is too large, until cancelled.

        The API server rotates its audit log itself.
        """

        async def rotate() -> bool:
            logs = (*self._directory.logs.glob("*.log"), *self._directory.forge.glob("*.log"))
            for log in logs:
                if not log.name.startswith("audit"):
                    rotate_log(log)
            return False

        await self._repeat("rotate the logs", rotate)

    async def maintain_store(self) -> None:
        """Periodically finish encrypting the stored Secrets and shrink etcd where that is needed, until cancelled."""
        await self._repeat("maintain etcd", self._maintain_store)

    async def back_up_on_schedule(self) -> None:
        """Make each backup that is due, until cancelled. One that failed is tried again after ten minutes."""
        await self._repeat("back up", self._back_up)

    async def wait_until_renewal(self) -> None:
        """Return when the certificates, which are all issued at the start, should be renewed."""

        async def is_due() -> bool:
            return is_renewal_due(self._directory.certs / "kube-apiserver.crt", self._clock.wall())

        await self._repeat("check the certificates", is_due)

    async def _maintain_store(self) -> bool:
        directory = self._directory
        async with open_store(directory) as store:
            status = await store.fetch_status()
            earlier = self._store_status
            self._store_status = status
            if status.needs_shrinking(earlier):
                await store.shrink(drop_history=status.is_full)
                self._log(f"etcd shrank from {status.size} to {(await store.fetch_status()).size} bytes")
            if not directory.encryption_marker.exists():
                async with build_client(directory, directory.admin_kubeconfig, url=self._url, clock=self._clock) as api:
                    await encrypt_stored_secrets(directory, api, store)
                self._log("all stored Secrets are encrypted now")
        return False

    async def _back_up(self) -> bool:
        if (schedule := BackupSchedule.load(self._directory)) is None:
            return False
        # In a thread, because a network file system may not answer.
        series = await asyncio.to_thread(list_series, Path(schedule.directory))
        if not schedule.is_due([item.created for item in series], self._clock.wall()):
            return False

        # In a process of its own, which gives its memory back.
        spec = ProcessSpec("backup", schedule.build_command(self._directory), self._directory.logs / "backup.log")
        group = ProcessGroup()
        await group.spawn(spec)
        try:
            ended = await asyncio.wait_for(group.first_exit(), _BACKUP_TIMEOUT_S)
            failure = ended.cause if ended.status else ""
        except TimeoutError:
            failure = "did not end within an hour"
        finally:
            await group.stop()

        if failure:
            self._log(f"the backup {failure}; see {spec.log}")
            await self._clock.sleep(_BACKUP_RETRY_S)
        return False

    async def _repeat(self, what: str, duty: Callable[[], Awaitable[bool]]) -> None:
        """Call `duty` once a minute until it returns True. A failure is logged as "cannot `what`", unless repeated."""
        last_error = ""
        while True:
            try:
                if await duty():
                    return
                last_error = ""
            except Exception as error:  # noqa: BLE001 - no duty is worth stopping the system for
                if str(error) != last_error:
                    self._log(f"cannot {what}, retrying: {error}")
                last_error = str(error)
            await self._clock.sleep(PERIOD_S)
