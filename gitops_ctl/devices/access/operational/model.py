"""The operational state of a switch, as far as an upgrade needs it.

Every value comes as a `DeviceReading`, which lists what is missing. An unreadable entry is left out and named in
`gaps`, as is a required subtree. Nothing is guessed, so check `is_complete` before making a decision. A driver fills
these types (`StateReader`). Sizes are in bytes; rates and speeds are in bits per second.
"""

from dataclasses import dataclass, field, replace
from datetime import datetime
from enum import StrEnum
from typing import Final

from gitops_ctl.devices.model.neighbors import (
    Capability,
    NeighborRole,
)
from gitops_ctl.devices.model.versions import matches_target

_MAX_SUMMARY_LENGTH = 256


@dataclass(frozen=True, slots=True)
class DeviceReading[T]:
    """A value read from a device. `gaps` describes the parts that were missing or unreadable."""

    value: T
    gaps: tuple[str, ...] = ()

    @property
    def is_complete(self) -> bool:
        return not self.gaps

    @property
    def gap_summary(self) -> str:
        """The gaps as one truncated line; empty for a complete reading."""
        return "; ".join(self.gaps)[:_MAX_SUMMARY_LENGTH]


@dataclass(frozen=True, slots=True)
class ObservedInterface:
    """One interface. A rate or speed that the device does not report is None."""

    name: str
    up: bool
    speed: int | None
    ingress: int | None
    egress: int | None


@dataclass(frozen=True, slots=True, order=True)
class ObservedNeighbor:
    """One neighbour on one interface; `source` is its protocol in lower case, such as `cdp` or `ospf`.

    `role`, `serial`, `addresses`, `remote_interface` and `capability` are what it announces by CDP or LLDP.
    """

    source: str
    id: str
    interface: str
    state: str = "discovered"
    vrf: str = ""
    role: NeighborRole = NeighborRole.NETWORK
    serial: str = ""
    addresses: tuple[str, ...] = ()
    remote_interface: str = ""
    capability: Capability = Capability.UNKNOWN

    @property
    def is_host(self) -> bool:
        return self.role is not NeighborRole.NETWORK


@dataclass(frozen=True, slots=True)
class Addressing:
    """The host name and the addresses in a device's running configuration.

    Attributes:
        addresses: of its interfaces.
        gateways: of its HSRP and VRRP groups. A group that learns its address has the subnet of its interface.
    """

    hostname: str = ""
    addresses: tuple[str, ...] = ()
    gateways: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Connectivity:
    """Interfaces and neighbours, each sorted. `rate_source` names the counters that the rates come from."""

    interfaces: tuple[ObservedInterface, ...] = ()
    neighbors: tuple[ObservedNeighbor, ...] = ()
    rate_source: str = ""


class VersionState(StrEnum):
    """The state of a version on the device."""

    COMMITTED = "committed"
    UNCOMMITTED = "uncommitted"
    PENDING = "pending"
    ADDED = "added"
    PRESENT = "present"
    INVALID = "invalid"
    UNKNOWN = "unknown"


_INVENTORY_STATES: Final = {
    VersionState.COMMITTED: "ProvisionedCommitted",
    VersionState.UNCOMMITTED: "ProvisionedUncommitted",
    VersionState.PENDING: "InProgress",
    VersionState.ADDED: "Installed",
    VersionState.PRESENT: "Present",
    VersionState.INVALID: "Invalid",
    VersionState.UNKNOWN: "Unknown",
}


class BootMode(StrEnum):
    """How the device boots."""

    INSTALL = "install"
    BUNDLE = "bundle"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class SoftwareVersion:
    """A version on the device.

    Attributes:
        name: as the install manager lists it, and as a request must spell it.
        file: its source, or empty if the device does not report one.
        packages: the names of its files, which may include its image.
        lettered_name: the name with the letter of its release, such as 17.15.01a, if `name` lacks that.
    """

    name: str
    state: VersionState
    file: str = ""
    packages: tuple[str, ...] = field(default=(), compare=False)
    lettered_name: str = ""

    @property
    def true_name(self) -> str:
        """The name to compare with the version of a plan or an image."""
        return self.lettered_name or self.name


@dataclass(frozen=True, slots=True)
class InstallState:
    """The state of the install manager, combined over all supervisors.

    Attributes:
        running: the running version; empty if unknown.
        committed: the running version is committed.
        versions: all versions, sorted by name.
        operation: an install or ISSU operation is in progress.
        timer: the auto-abort timer is running.
        mode: the boot mode.
        supervisors: the number of locations where software is installed.
        partial: the versions that not every supervisor lists.
        members: chassis serial numbers; several for a stack or a StackWise Virtual pair.
        booted: the release as `show version` spells it, if reported. It may have a letter that `running` lacks.
        timer_ends_at: when the first auto-abort timer ends by the device's clock, if reported.
        now: the device's clock, if reported. It may be hours off.
    """

    running: str = ""
    committed: bool = False
    versions: tuple[SoftwareVersion, ...] = ()
    operation: bool = False
    timer: bool = False
    mode: BootMode = BootMode.UNKNOWN
    supervisors: int = 0
    partial: frozenset[str] = frozenset()
    members: tuple[str, ...] = ()
    booted: str = ""
    timer_ends_at: datetime | None = field(default=None, compare=False)
    now: datetime | None = field(default=None, compare=False)

    @property
    def on_all_supervisors(self) -> InstallState:
        """This state without the versions that some supervisor lacks."""
        return replace(self, versions=tuple(version for version in self.versions if version.name not in self.partial))

    @property
    def pending(self) -> tuple[str, ...]:
        """Versions whose activation is not finished."""
        return tuple(version.name for version in self.versions if version.state is VersionState.PENDING)

    @property
    def true_running(self) -> str:
        """The running version with the letter of its release, even if the install manager omits that."""
        return next((version.true_name for version in self.versions if version.name == self.running), self.running)

    def is_partial(self, version_name: str) -> bool:
        """Return True if only some supervisors list the version, whose name may lack its last parts."""
        return any(version.name in self.partial for version in self.list_matching(version_name))

    def expand_running(self, name: str) -> str:
        """Return the full name of the running version if `name` is its first dot-separated parts, otherwise `name`.

        OS.Verify may report such a short name. The result has the letter of the release.
        """
        is_running = matches_target(self.running, name) or matches_target(self.true_running, name)
        return self.true_running if is_running else name

    def find_version(self, version_name: str, *, states: tuple[VersionState, ...]) -> str:
        """Return the full name of the one version in `states` that matches `version_name`.

        Returns an empty string if there are none or several.
        """
        matches = [version.true_name for version in self.list_matching(version_name) if version.state in states]
        return matches[0] if len(matches) == 1 else ""

    def list_matching(self, version_name: str) -> tuple[SoftwareVersion, ...]:
        """Return the versions that are `version_name` in any spelling, or extend it."""
        return tuple(version for version in self.versions if matches_target(version.true_name, version_name))


def find_installed(reading: DeviceReading[InstallState], version_name: str) -> str:
    """Return the full name of the version matching `version_name` that is added or committed on every supervisor.

    Returns an empty string if there are none or several, or if the reading is incomplete.
    """
    states = (VersionState.ADDED, VersionState.COMMITTED)
    return reading.value.on_all_supervisors.find_version(version_name, states=states) if reading.is_complete else ""


def get_inventory_state(reading: DeviceReading[InstallState], version_name: str) -> str:
    """Return the state of a version on the device, as a value of `status.inventoryState`, such as Installed or Absent.

    It is Unknown if the reading is incomplete or several versions match.
    """
    matches = reading.value.list_matching(version_name)
    if not reading.is_complete or len(matches) > 1:
        return "Unknown"
    return _INVENTORY_STATES[matches[0].state] if matches else "Absent"


@dataclass(frozen=True, slots=True)
class Flash:
    """The file system that one supervisor or stack member installs to."""

    location: str
    total: int
    free: int


@dataclass(frozen=True, slots=True)
class FlashFile:
    """A file on the device. `locations` names each `Flash` that holds it, and is empty if it does not exist.

    `version` and `is_patch` are set if the install manager lists the file.
    """

    size: int = 0
    modified: str = ""
    locations: tuple[str, ...] = ()
    version: str = ""
    is_patch: bool = False


@dataclass(frozen=True, slots=True)
class SoftwareFile:
    """An image, patch or package on the flash of any member. `version` is empty if the device could not read it."""

    path: str
    size: int
    version: str = ""


@dataclass(frozen=True, slots=True)
class Platform:
    """The serial number that identifies the device (empty if unknown), and each supervisor's flash.

    Attributes:
        release: set by a driver that reads no `InstallState`.
    """

    serial: str = ""
    flash: tuple[Flash, ...] = ()
    release: str = ""


@dataclass(frozen=True, slots=True)
class HostedApps:
    """The applications in the device's configuration, and those present with their state."""

    configured: tuple[str, ...] = ()
    present: tuple[tuple[str, str], ...] = ()

    @property
    def is_empty(self) -> bool:
        return not self.configured and not self.present

    @property
    def names(self) -> list[str]:
        return sorted({*self.configured, *(name for name, _ in self.present)})


@dataclass(frozen=True, slots=True)
class SavedConfiguration:
    """Whether the running configuration is saved. Unsaved changes would be lost in a reload."""

    saved: bool
    lacks_flag: bool = False
    """The device has no way to tell. A read that has only failed leaves this False."""
