"""Finds a driver by the `spec.driver` of a CiscoDevice, in any case.

Drivers and their capabilities are named by import path and loaded on first use. So a manager without devices loads no
driver, and asking what a driver supports loads none of its tables or clients.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from pkgutil import resolve_name
from typing import Final, Generic, TypeVar, cast

T = TypeVar("T")

DRIVERS: Final[dict[str, str]] = {"XE": "gitops_ctl.devices.drivers.iosxe:DRIVER"}


@dataclass(frozen=True, slots=True)
class Capability(Generic[T]):
    """Something that a driver may offer. It is declared next to `T`, the protocol that the driver then implements."""

    name: str


@dataclass(frozen=True, slots=True)
class Driver:
    """One network operating system.

    Attributes:
        capabilities: `module:attribute` by the name of a capability.
        config_kind: the kind of object that holds the configuration of its devices.
        rollback_advice: how to make one of its devices offer confirmed commits.
    """

    name: str
    capabilities: Mapping[str, str]
    config_kind: str = ""
    rollback_advice: str = "enable confirmed commits on it so that it can roll back"

    def load(self, capability: Capability[T]) -> T:
        return cast("T", resolve_name(self.capabilities[capability.name]))


def find_driver(name: str) -> Driver | None:
    """Return the driver of this name, if there is one."""
    path = DRIVERS.get(name.upper())
    return None if path is None else cast("Driver", resolve_name(path))


def find_kind_driver(kind: str) -> Driver:
    """Return the driver whose data a kind holds, which is needed also where no device is at hand."""
    return next(driver for name in DRIVERS if (driver := find_driver(name)) and driver.config_kind == kind)


def supports(name: str, capability: str) -> bool:
    """Return True if the driver exists and offers the capability."""
    driver = find_driver(name)
    return driver is not None and capability in driver.capabilities


def list_drivers(capability: str) -> list[str]:
    """Return the names of the drivers that offer a capability."""
    return [name for name in DRIVERS if supports(name, capability)]


def load_capability(name: str, capability: Capability[T]) -> T:
    """Load a capability of a driver. The caller has checked `supports`, and refused the device in its own words."""
    driver = find_driver(name)
    if driver is None or capability.name not in driver.capabilities:
        raise LookupError(f"driver {name or 'none'} does not support {capability.name}")
    return driver.load(capability)
