"""The serial number, the model and the release of an IOS-XR router."""

from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.devices.access.operational.leaves import GapReader, XmlTrees, get_leaf
from gitops_ctl.devices.access.operational.model import DeviceReading, Platform
from gitops_ctl.devices.drivers.iosxr.operational import health
from gitops_ctl.devices.drivers.iosxr.operational.filters import add_path, build_filter, read_state

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

_CHASSIS: Final = "Rack 0"


async def read_inventory(session: NetconfSession) -> DeviceReading[Platform]:
    """Read the serial number of the chassis, and the release."""
    return await read_state(session, [_build_chassis_filter("serial-number", "software-revision")], parse_platform)


async def read_model(session: NetconfSession) -> DeviceReading[str]:
    """Read the product ID of the chassis."""
    return await read_state(session, [_build_chassis_filter("model-name")], _parse_model)


def _build_chassis_filter(*leaves: str) -> etree._Element:
    subtree = build_filter("invmgr-oper", "inventory", ())
    add_path(subtree, "entities/entity/name").text = _CHASSIS
    for leaf in leaves:
        add_path(subtree, f"entities/entity/attributes/inv-basic-bag/{leaf}")
    return subtree


def _parse_model(trees: XmlTrees) -> DeviceReading[str]:
    for entry in health.find_entries(trees, ("invmgr-oper", "inventory"), "entities/entity"):
        if get_leaf(entry, "name") == _CHASSIS:
            return DeviceReading(get_leaf(entry, "attributes/inv-basic-bag/model-name"), ())
    return DeviceReading("", (f"the inventory has no {_CHASSIS}",))


def parse_platform(trees: XmlTrees) -> DeviceReading[Platform]:
    """Parse the serial number and the release from the inventory entry of the chassis, `Rack 0`.

    Line cards and route processors have serial numbers too, but can be replaced, so they do not identify a router.
    """
    for entry in health.find_entries(trees, ("invmgr-oper", "inventory"), "entities/entity"):
        if get_leaf(entry, "name") == _CHASSIS:
            reader = GapReader()
            serial = reader.read_str(entry, "attributes/inv-basic-bag/serial-number", subject=_CHASSIS)
            release = get_leaf(entry, "attributes/inv-basic-bag/software-revision")
            return DeviceReading(Platform(serial, release=release), tuple(reader.gaps))
    return DeviceReading(Platform(), (f"the inventory has no {_CHASSIS}",))
