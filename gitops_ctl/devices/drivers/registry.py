"""Finds a driver by the `spec.driver` of a CiscoDevice, ignoring case.

Drivers and their capabilities are named by import path and loaded on first use. So a manager without devices loads no
driver, and asking what a driver supports loads none of its tables or clients.
"""

import os
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pkgutil import resolve_name
from typing import Final, cast

from gitops_ctl.api.names import ENV_DRIVERS
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

ENTRY_POINT_GROUP: Final = "gitops_ctl.drivers"

DEFAULT_DRIVER: Final = "XE"
"""The driver of data and records that name none."""

DRIVERS: Final[dict[str, str]] = {
    "XE": "gitops_ctl.devices.drivers.iosxe:DRIVER",
    "XR": "gitops_ctl.devices.drivers.iosxr:DRIVER",
}


@dataclass(frozen=True, slots=True)
class DriverCapability[T]:
    """A feature that a driver may offer. `T` is the protocol that the driver then implements."""

    name: str


@dataclass(frozen=True, slots=True)
class Driver:
    """Describes the driver of one network operating system, and loads its capabilities on demand.

    Attributes:
        capabilities: the import path, as `module` or `module:attribute`, by the name of a capability.
        config_kind: the kind that holds the configuration of its devices. DeviceConfig for a driver of another package.
        rollback_advice: how to make one of its devices offer confirmed commits.
        yang_prefix: how the namespaces of its own YANG modules start. `onboard` looks for it in a hello.
    """

    name: str
    capabilities: Mapping[str, str]
    config_kind: str = ""
    rollback_advice: str = "enable confirmed commits on it so that it can roll back"
    yang_prefix: str = ""

    def load[T](self, capability: DriverCapability[T]) -> T:
        return cast("T", resolve_name(self.capabilities[capability.name]))


def list_driver_paths() -> Mapping[str, str]:
    """Return the import path of each built-in or enabled driver; raises Refused if an enabled one is not installed."""
    enabled = os.environ.get(ENV_DRIVERS, "")
    return {**_find_entry_points(enabled), **DRIVERS} if enabled else DRIVERS


@cache
def _find_entry_points(enabled: str) -> Mapping[str, str]:
    """Return the import path of each external driver in `enabled`, a comma-separated list of names.

    An installed package is loaded only if it is named, because a driver gets the credentials of devices. Raises Refused
    unless exactly one package offers a name.
    """
    from importlib.metadata import entry_points  # noqa: PLC0415 - it takes 15 ms to import

    points = entry_points(group=ENTRY_POINT_GROUP)
    paths = {}
    for name in filter(None, (item.strip().upper() for item in enabled.split(","))):
        found = {point.value for point in points if point.name.upper() == name}
        if name in DRIVERS:
            continue
        if len(found) != 1:
            raise Refused(
                f"{'several packages offer' if found else 'no installed package offers'} the driver {name}",
                code=ErrorCode.USAGE,
                subject=ENV_DRIVERS,
                hint=f"install one package with this name in the entry point group {ENTRY_POINT_GROUP}",
            )
        paths[name] = found.pop()
    return paths


def find_driver(name: str) -> Driver | None:
    """Return the driver of this name, if there is one."""
    path = list_driver_paths().get(name.upper())
    return None if path is None else cast("Driver", resolve_name(path))


def supports(name: str, capability: str) -> bool:
    """Return True if the driver exists and offers the capability."""
    driver = find_driver(name)
    return driver is not None and capability in driver.capabilities


def list_drivers(capability: str) -> list[str]:
    """Return the names of the drivers that offer a capability."""
    return [name for name in list_driver_paths() if supports(name, capability)]


def load_capability[T](name: str, capability: DriverCapability[T]) -> T:
    """Import and return a capability of the driver `name`. Raises LookupError if it lacks it or does not exist.

    Callers check `supports` first, to give a message of their own.
    """
    driver = find_driver(name)
    if driver is None or capability.name not in driver.capabilities:
        raise LookupError(f"driver {name or 'none'} does not support {capability.name}")
    return driver.load(capability)
