"""Reads the operational state of an IOS-XR router: the driver's capability `STATE`.

What the router refuses to show is a gap in the reading. A closed session raises.
"""

from typing import Final

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.health import HealthEntry
from gitops_ctl.devices.access.operational.leaves import GapReader, XmlTrees
from gitops_ctl.devices.access.operational.model import (
    Addressing,
    Connectivity,
    DeviceReading,
    ObservedInterface,
    Platform,
)
from gitops_ctl.devices.drivers.iosxr.operational import health
from gitops_ctl.devices.drivers.iosxr.operational.addressing import build_addressing_filters, parse_addressing
from gitops_ctl.devices.drivers.iosxr.operational.filters import build_filter, read_state
from gitops_ctl.devices.drivers.iosxr.operational.inventory import read_inventory, read_model

_RATE_SOURCE: Final = "cisco-ios-xr-pfi-im-cmd-oper:data-rates-kbps"
_KILO_LEAVES: Final = ("bandwidth", "data-rates/input-data-rate", "data-rates/output-data-rate")
"""In kilobits per second."""


async def read_platform_info(session: NetconfSession, declared: str = "") -> DeviceReading[Platform]:
    """Read the serial number of the chassis, and the release."""
    return await read_inventory(session)


async def read_chassis_serial(session: NetconfSession, declared: str = "") -> DeviceReading[str]:
    """Read the serial number of the chassis."""
    reading = await read_platform_info(session)
    return DeviceReading(reading.value.serial, reading.gaps)


async def read_chassis_model(session: NetconfSession, serial: str = "") -> DeviceReading[str]:
    """Read the product ID of the chassis. `serial` is ignored, because a router has one chassis."""
    return await read_model(session)


async def read_connectivity(session: NetconfSession) -> DeviceReading[Connectivity]:
    """Read the interfaces with their rates, and the LLDP and CDP neighbors."""
    return await read_state(
        session, [*build_connectivity_filters(), *health.build_cdp_filters(session)], parse_connectivity
    )


async def read_addressing(session: NetconfSession) -> DeviceReading[Addressing]:
    """Read the host name, and the addresses of the interfaces and of their HSRP and VRRP groups."""
    return await read_state(session, build_addressing_filters(), parse_addressing)


async def read_health(session: NetconfSession) -> DeviceReading[list[HealthEntry]]:
    """Read the neighbors of all protocols, and the interfaces."""
    return await read_state(
        session, [*health.build_filters(()), *health.build_cdp_filters(session)], health.parse_health
    )


def build_connectivity_filters() -> list[etree._Element]:
    """Return the NETCONF filters for the interfaces with their rates, and for the LLDP neighbors."""
    leaves = f"interface-xr/interface: interface-name line-state {' '.join(_KILO_LEAVES)}"
    return [build_filter(*health.INTERFACES, (leaves,)), build_filter(*health.LLDP, health.FILTERS[health.LLDP])]


def parse_connectivity(trees: XmlTrees) -> DeviceReading[Connectivity]:
    """Parse the interfaces with their rates, and the LLDP and CDP neighbors."""
    reader = GapReader()
    interfaces = []
    for entry in health.find_entries(trees, health.INTERFACES, "interface-xr/interface"):
        name = reader.read_str(entry, "interface-name", subject="an interface")
        state = reader.read_str(entry, "line-state", subject=name)
        kilos = (reader.read_int(entry, path, subject=name, required=False) for path in _KILO_LEAVES)
        if name and state:
            interfaces.append(ObservedInterface(name, state == health.UP, *(kilo and kilo * 1000 for kilo in kilos)))
    if not interfaces:
        reader.add_gap("the device reports no interfaces")
    distinct = dict.fromkeys(health.parse_neighbors(reader, trees))
    neighbors = tuple(item for item in distinct if item.id and item.interface)
    interfaces.sort(key=lambda interface: interface.name)
    return DeviceReading(Connectivity(tuple(interfaces), neighbors, _RATE_SOURCE), tuple(reader.gaps))
