"""The optional capabilities that workers use in a session: operational state, software upgrades and app hosting.

A module with the functions of a protocol implements it. Results are vendor-neutral types, so no XML leaves a driver. A
read lists what it could not get in `DeviceReading.gaps`, and raises only if the session is lost.
"""

from collections.abc import AsyncIterator, Sequence
from typing import Final, Protocol, runtime_checkable

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.health import HealthEntry
from gitops_ctl.devices.access.operational.install import InstallHistory
from gitops_ctl.devices.access.operational.model import (
    Addressing,
    Connectivity,
    DeviceReading,
    FlashFile,
    HostedApps,
    InstallState,
    Platform,
    SavedConfiguration,
    SoftwareFile,
)
from gitops_ctl.devices.access.outcome import CallOutcome
from gitops_ctl.devices.access.preflight import PreflightCheck
from gitops_ctl.devices.access.shell import DeviceShell
from gitops_ctl.devices.apps.model import AppInventory, AppSpec, AppStep, AppWorkload
from gitops_ctl.devices.drivers.registry import DriverCapability, load_capability, supports
from gitops_ctl.devices.model.port_lists import LearnedVlans
from gitops_ctl.devices.model.routes import ObservedRouting, RouteNeed, RoutingScope


class StateReader(Protocol):
    """Reads the operational state. A device needs it for a Ready Node and for network samples."""

    async def read_chassis_serial(self, session: NetconfSession, declared: str = "") -> DeviceReading[str]:
        """Read the serial number. Any member identifies a stack, so return `declared` if a member has it."""

    async def read_chassis_model(self, session: NetconfSession, serial: str = "") -> DeviceReading[str]:
        """Read the product ID of the chassis with this serial number, such as `C9300-48P`."""

    async def read_platform_info(self, session: NetconfSession, declared: str = "") -> DeviceReading[Platform]: ...
    async def read_connectivity(self, session: NetconfSession) -> DeviceReading[Connectivity]: ...
    async def read_health(self, session: NetconfSession) -> DeviceReading[list[HealthEntry]]: ...


@runtime_checkable
class AddressingReader(Protocol):
    """An optional part of a `StateReader`. Without it, the waves do not know the device's HSRP and VRRP addresses."""

    async def read_addressing(self, session: NetconfSession) -> DeviceReading[Addressing]: ...


@runtime_checkable
class MacTableReader(Protocol):
    """An optional part of a `StateReader`. Without it, only the configuration tells which VLANs have hosts."""

    async def read_learned_vlans(self, session: NetconfSession) -> DeviceReading[LearnedVlans]: ...


@runtime_checkable
class RoutingReader(Protocol):
    """An optional part of a `StateReader`. Without it, what an unmanaged router announces stays a doubt."""

    async def read_routing_scope(self, session: NetconfSession) -> RoutingScope: ...
    async def read_routing(self, session: NetconfSession, needs: Sequence[RouteNeed]) -> ObservedRouting: ...


class InstallReader(StateReader, Protocol):
    """A `StateReader` that also reads the software, the files and the applications of a device."""

    async def read_install_state(self, session: NetconfSession) -> DeviceReading[InstallState]: ...
    async def read_install_history(self, session: NetconfSession) -> DeviceReading[InstallHistory]: ...
    async def read_flash_file(self, session: NetconfSession, path: str) -> DeviceReading[FlashFile]: ...
    async def read_software_files(self, session: NetconfSession) -> DeviceReading[tuple[SoftwareFile, ...]]: ...
    async def read_hosted_apps(self, session: NetconfSession) -> DeviceReading[HostedApps]: ...
    async def read_saved_configuration(self, session: NetconfSession) -> DeviceReading[SavedConfiguration]: ...


class UpgradeDriver(Protocol):
    """A driver's requests and preflight checks for a software upgrade, beside those of gNOI.

    A driver that offers it also offers `INSTALL` and `RELEASES`.
    """

    async def send_commit(self, session: NetconfSession, *, operation_id: str) -> CallOutcome:
        """Make the running version permanent. Send once and never retry: the caller has recorded one request.

        Raises:
            Unavailable: nothing was sent.
        """

    async def send_add(self, session: NetconfSession, path: str, *, operation_id: str) -> CallOutcome:
        """Start to install a file that is on the device, without activating it. Send once, as `send_commit`."""

    async def send_activate(self, session: NetconfSession, version: str, *, operation_id: str) -> CallOutcome:
        """Reload the device into an installed version, without committing it. Send once, as `send_commit`."""

    async def send_abort(self, session: NetconfSession, *, operation_id: str) -> CallOutcome:
        """Reload the device from an uncommitted version into the committed one. Send once, as `send_commit`."""

    async def send_remove_version(self, session: NetconfSession, version: str, *, operation_id: str) -> CallOutcome:
        """Start to remove the files of a version that does not run. Only a later reading proves the outcome."""

    async def send_remove_file(
        self, session: NetconfSession, path: str, *, supervisors: int, operation_id: str
    ) -> CallOutcome:
        """Start to remove one image or package from each of the `supervisors`, as `send_remove_version`."""

    async def check_next_boot(
        self, session: NetconfSession, shell: DeviceShell | None, install: InstallState
    ) -> list[PreflightCheck]:
        """Return a finding for each setting with which a member would not come back from a reload."""

    async def check_install_requests(self, session: NetconfSession) -> list[PreflightCheck]:
        """Return a finding if the device lacks the requests above. Send none of them."""

    async def check_file_copy(self, shell: DeviceShell | None) -> list[PreflightCheck]:
        """Return a finding if an image could not be copied to the device. Write nothing."""

    def check_releases(self, *, running: str, target: str, uses_files: bool = False) -> PreflightCheck | None:
        """Return a failed check if the running or the target release is unsupported, otherwise None.

        It takes the place of `check_install_mode` in the list of preflight checks. With `uses_files`, the image is
        installed from a file on flash.
        """

    def check_install_mode(self, install: DeviceReading[InstallState]) -> PreflightCheck: ...
    def check_saved_configuration(self, saved: DeviceReading[SavedConfiguration], *, block: bool) -> PreflightCheck: ...
    def check_flash_space(
        self,
        platform: DeviceReading[Platform],
        install: DeviceReading[InstallState],
        *,
        needed: int,
        target: str = "",
        present_on: tuple[str, ...] = (),
        freed: int = 0,
    ) -> PreflightCheck: ...


class AppHost(Protocol):
    """Runs applications on a device. A driver that offers it also offers `INSTALL` and `PODS`."""

    async def read_inventory(self, session: NetconfSession) -> DeviceReading[AppInventory]: ...
    async def send_step(self, session: NetconfSession, step: AppStep, workload: AppWorkload) -> CallOutcome:
        """Send the request for one step of an application, such as its install or start, once, and return the outcome.

        Raises:
            Unavailable: the step had no effect, and may be sent again.
        """

    async def send_package(
        self, shell: DeviceShell, spec: AppSpec, size: int, chunks: AsyncIterator[bytes]
    ) -> CallOutcome:
        """Put the package where `spec.package` says. Raises GitopsError if that is not confirmed."""

    async def send_files(self, session: NetconfSession, shell: DeviceShell, app: str, spec: AppSpec) -> CallOutcome:
        """Put `spec.files` into an activated application. Raises GitopsError if that is not confirmed."""


STATE: Final[DriverCapability[StateReader]] = DriverCapability("state")
INSTALL: Final[DriverCapability[InstallReader]] = DriverCapability("install")
UPGRADE: Final[DriverCapability[UpgradeDriver]] = DriverCapability("upgrade")
APPS: Final[DriverCapability[AppHost]] = DriverCapability("apps")


def require_capability[T](driver: str, capability: DriverCapability[T]) -> T:
    """Load a capability, or raise Unavailable, which a worker reports as it does a device that it cannot reach."""
    if not supports(driver, capability.name):
        raise Unavailable(f"driver {driver or 'none'} does not support the capability {capability.name}")
    return load_capability(driver, capability)
