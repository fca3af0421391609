"""Saves a device to startup. Nothing else in a worker sends that request, which keeps all of running for good."""

from collections.abc import Awaitable, Callable

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.access.operational.model import DeviceReading, SavedConfiguration
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.drivers.base import ConfigDriver, ConfigSession, StartupSession
from gitops_ctl.devices.drivers.model import DeviceSyncState, Payload


class DeviceSyncing(Unavailable):
    """The datastore lacks what was typed last, so no read can tell what a save would keep."""


async def read_flag(session: ConfigSession) -> DeviceReading[SavedConfiguration]:
    """Read whether the device says that it is saved. The reading is incomplete if it does not tell."""
    if isinstance(session, StartupSession):
        return await session.read_saved()
    return DeviceReading(SavedConfiguration(saved=False, lacks_flag=True), ("the driver cannot tell",))


async def read_synced(session: ConfigSession, driver: ConfigDriver, *, device: str) -> Payload | None:
    """Read all that a save would keep. Raises DeviceSyncing, or another GitopsError."""
    with log_and_suppress(NetconfRefused, action="ask whether the device syncs", device=device):
        if await session.read_sync_state() is not DeviceSyncState.DONE:
            raise DeviceSyncing("the device is copying command-line changes into its datastore")
    return await session.read("running", driver.select_all())


async def save_if_ours(
    session: ConfigSession, whole: Payload | None, is_ours: Callable[[Payload | None], Awaitable[bool]]
) -> bool:
    """Save if `is_ours` accepts `whole`, a read just after a sync. Return whether it is saved; raises GitopsError.

    `session` must never have held a lock, because some releases end such a session at a save. So no lock covers the
    moment between the read and the save.
    """
    if not await is_ours(whole):
        return False
    await session.save_config()
    return True
