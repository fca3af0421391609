"""Read-only queries of a device during an upgrade.

`observe_device` calls gNOI OS.Verify and reads the install state over new sessions. A part that fails is missing from
its result, with the reason, so callers must check what is present.
"""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, TransientError
from gitops_ctl.devices.access.chassis import ChassisMismatch, require_chassis
from gitops_ctl.devices.access.gnoi.channel import GnoiUnavailable
from gitops_ctl.devices.access.gnoi.client import (
    SoftwareSession,
    StreamingSession,
    VerifyResult,
)
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.install import InstallHistory
from gitops_ctl.devices.access.operational.model import DeviceReading, HostedApps, InstallState
from gitops_ctl.devices.access.preflight import (
    find_quiescence_problem,
)
from gitops_ctl.devices.drivers.readiness import Readiness, read_readiness
from gitops_ctl.devices.upgrades.worker.dependencies import UpgradeAccess, UpgradeDependencies
from gitops_ctl.devices.upgrades.worker.netconf_session import NetconfSoftwareSession

NOT_READ: Final = "not read"
NO_HISTORY: Final = DeviceReading(InstallHistory(), (NOT_READ,))


@dataclass(frozen=True, slots=True)
class DeviceObservation:
    """One observation of a device.

    Attributes:
        verified: the response to OS.Verify, or None.
        install: the state of the install manager; it has a gap if NETCONF failed.
        problem: describes what failed.
        history: the install history, if it was requested.
        is_unreachable: neither gNOI nor NETCONF accepted a connection. A rejected login or an invalid response does not
            count.
        stable_s: how long this process has observed the same state since the last claim, by the monotonic clock.
    """

    verified: VerifyResult | None
    install: DeviceReading[InstallState]
    problem: str = ""
    history: DeviceReading[InstallHistory] = NO_HISTORY
    is_unreachable: bool = False
    stable_s: float = 0.0

    @property
    def running(self) -> str:
        """The running version according to OS.Verify; empty if that call failed."""
        return self.verified.version if self.verified is not None else ""

    @property
    def full_running(self) -> str:
        """The running version, completed with the parts that only the NETCONF install state has.

        Use it to compare with a target version.
        """
        return self.install.value.expand_running(self.running)

    @property
    def quiescence_problem(self) -> str:
        """Why the device is not idle at a known version; empty if it is."""
        if self.verified is None:
            return self.problem or "OS.Verify does not respond"
        return find_quiescence_problem(self.install, verified=self.verified.version)


@asynccontextmanager
async def connect_gnoi(deps: UpgradeDependencies, access: UpgradeAccess) -> AsyncIterator[StreamingSession]:
    """Open a gNOI session with the device.

    Raises:
        BlockedError: the gNOI credentials are unusable.
        GitopsError: the session failed.
    """
    if access.gnoi is None:
        raise BlockedError(f"cannot open a gNOI session: {access.problem}", code=ErrorCode.GNOI_UNAVAILABLE)
    async with deps.gnoi.session(access.gnoi) as session:
        yield session


@asynccontextmanager
async def connect_netconf(deps: UpgradeDependencies, access: UpgradeAccess) -> AsyncIterator[NetconfSession]:
    """Open a NETCONF session with the device, and verify its chassis.

    Raises:
        ChassisMismatch: the chassis is not the one that the upgrade is bound to.
        GitopsError: the credentials are unusable, or the session failed.
    """
    if access.netconf is None:
        raise BlockedError(f"cannot open a NETCONF session: {access.problem}", code=ErrorCode.NETCONF_UNAVAILABLE)
    async with deps.netconf.session(access.netconf) as session:
        require_chassis(
            await access.state_reader.read_chassis_serial(session, access.chassis),
            expected=access.chassis,
            subject=access.netconf.name,
        )
        yield session


@asynccontextmanager
async def connect_software(deps: UpgradeDependencies, access: UpgradeAccess) -> AsyncIterator[SoftwareSession]:
    """Open a session over gNOI if the device has `spec.gnoi`, and otherwise over NETCONF. Raises their errors."""
    if access.uses_gnoi:
        async with connect_gnoi(deps, access) as gnoi:
            yield gnoi
    else:
        async with connect_netconf(deps, access) as netconf:
            yield NetconfSoftwareSession(netconf, access.shell, driver=access.driver)


async def observe_device(
    deps: UpgradeDependencies, access: UpgradeAccess, *, with_history: bool = False
) -> DeviceObservation:
    """Read a device's running version, and its install state and optionally history over NETCONF.

    A read that fails is described in the result instead of raising. Data from another chassis is discarded.
    """
    async with access.lock:
        verified, gnoi_error = await _catch_error(lambda: _verify(deps, access))
        result, netconf_error = await _catch_error(lambda: _read_install(deps, access, with_history=with_history))
    if isinstance(netconf_error, ChassisMismatch):
        return DeviceObservation(None, DeviceReading(InstallState(), (netconf_error.message,)), netconf_error.message)

    if result is None:
        gap = netconf_error.message if netconf_error is not None else NOT_READ
        result = (DeviceReading(InstallState(), (gap,)), NO_HISTORY)
    install, history = result

    messages = [error.message for error in (gnoi_error, netconf_error) if error is not None and error.message]
    problem = "; ".join(dict.fromkeys(messages))
    no_answer = GnoiUnavailable if access.uses_gnoi else TransientError
    is_unreachable = isinstance(gnoi_error, no_answer) and isinstance(netconf_error, TransientError)
    return DeviceObservation(verified, install, problem, history, is_unreachable)


async def fetch_apps(deps: UpgradeDependencies, access: UpgradeAccess) -> DeviceReading[HostedApps]:
    """Read the applications of the device. Raises the errors of the session."""
    async with access.lock, connect_netconf(deps, access) as session:
        return await access.state_reader.read_hosted_apps(session)


async def fetch_readiness(deps: UpgradeDependencies, access: UpgradeAccess) -> tuple[DeviceObservation, Readiness]:
    """Observe the device, and read what the preflight checks need.

    Raises:
        ChassisMismatch: the chassis is not the one that the upgrade is bound to.
        GitopsError: a session failed; a retry may help.
    """
    async with access.lock:
        verified = await _verify(deps, access)
        async with connect_netconf(deps, access) as session:
            readiness = await read_readiness(access.driver, session, access.shell)
    return DeviceObservation(verified, readiness.install), readiness


async def _verify(deps: UpgradeDependencies, access: UpgradeAccess) -> VerifyResult:
    async with connect_software(deps, access) as session:
        return await session.verify()


async def _read_install(
    deps: UpgradeDependencies, access: UpgradeAccess, *, with_history: bool
) -> tuple[DeviceReading[InstallState], DeviceReading[InstallHistory]]:
    async with connect_netconf(deps, access) as session:
        install = await access.state_reader.read_install_state(session)
        if not with_history:
            return install, NO_HISTORY
        history = await access.state_reader.read_install_history(session)
        return install, history


async def _catch_error[T](read: Callable[[], Awaitable[T]]) -> tuple[T | None, GitopsError | None]:
    try:
        return await read(), None
    except GitopsError as error:
        return None, error
