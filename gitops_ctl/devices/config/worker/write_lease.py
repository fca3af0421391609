"""Holds a device's Lease during a write. It keeps other writers, such as a software upgrade, away from the device."""

import asyncio
import math
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.model import (
    CLUSTER_RETRY_S,
    ConfigBlocked,
)
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.worker.network.maintenance import (
    LeaseUnavailable,
    hold_for_write,
    release_after_write,
)

_RENEW_S: Final = 60.0


class WriteLease:
    """The mutation Lease of a device, for one write of one configuration."""

    def __init__(self, store: ConfigStore, device: DeviceAccess, *, duration_s: int) -> None:
        self._store = store
        self._worker = device.deps.worker
        self._context = device.context
        self._duration_s = duration_s
        self._renew_at_s = -math.inf
        self._lock = asyncio.Lock()

    @property
    def uid(self) -> str:
        return get_str(self._context.write_lease, "metadata", "uid")

    async def keep_renewed(self) -> None:
        """Renew the device's Lease every minute until cancelled, because one commit can outlast it.

        A failure is only logged here. The transaction's next step renews the Lease too, and raises.
        """
        while True:
            await self._worker.clock.sleep(_RENEW_S)
            with self._store.suppress(ConfigBlocked, GitopsError, action="renew the Lease"):
                await self.hold()

    async def hold(self, step: str = "") -> None:
        """Take the Lease, or renew it if that is due or there is a `step` to store on it; raises ConfigBlocked."""
        async with self._lock:
            now_s = self._worker.clock.boot_s()
            if now_s < self._renew_at_s and not step:
                return

            try:
                await hold_for_write(
                    self._worker, self._context, uid=self._store.uid, duration_s=self._duration_s, step=step
                )
            except LeaseUnavailable as error:
                raise ConfigBlocked(
                    ConfigReason.LEASE_UNAVAILABLE, error.message, phase="LeaseBlocked", retry_s=CLUSTER_RETRY_S
                ) from None
            self._renew_at_s = now_s + _RENEW_S

    async def release(self) -> None:
        await release_after_write(self._worker, self._context, uid=self._store.uid)
