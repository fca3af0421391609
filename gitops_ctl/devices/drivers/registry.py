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
    """One network operating system. `capabilities` maps the name of a capability to `module:attribute`."""

    name: str
    capabilities: Mapping[str, str]

    def load(self, capability: Capability[T]) -> T:
        return cast("T", resolve_name(self.capabilities[capability.name]))


def find_driver(name: str) -> Driver | None:
    path = DRIVERS.get(name.upper())
    return None if path is None else cast("Driver", resolve_name(path))


def supports(name: str, capability: str) -> bool:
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
