"""Reads the applications of a device with their owners, and its resources."""

import re
from dataclasses import replace
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.apps.model import NODE_LABEL, AppInventory, DeviceApp, Resources
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.drivers.iosxe.operational.parser import LeafReader, XmlTrees, get_leaf, iter_entries, parse_apps

_OWNER: Final = re.compile(rf"--label {re.escape(NODE_LABEL)}=([\w.-]+)")
_PERSISTENT_DISK: Final = "IOx persist-disk"
_MAX_MESSAGE_LENGTH: Final = 256


async def read_inventory(session: NetconfSession) -> DeviceReading[AppInventory]:
    """Read the inventory. Only a complete one proves that an application is absent."""
    present, configured, error_text = await queries.read_app_trees(session)
    saved = await queries.read_saved_configuration(session)
    reading = parse_inventory(present, configured)
    gaps = (error_text, *reading.gaps) if error_text else reading.gaps
    return DeviceReading(replace(reading.value, is_saved=saved.value.saved), gaps)


def parse_inventory(operational: XmlTrees, configuration: XmlTrees) -> DeviceReading[AppInventory]:
    """Parse Cisco-IOS-XE-app-hosting-oper and -cfg."""
    reader = LeafReader()
    data = reader.find_container(operational, "app-hosting-oper", "app-hosting-oper-data")
    apps = {get_leaf(entry, "name"): _parse_app(entry) for entry in iter_entries(data, "app")}
    for listed in iter_entries(reader.find_container(configuration, "app-hosting-cfg", "app-hosting-cfg-data"), "apps"):
        for entry in iter_entries(listed, "app"):
            name = get_leaf(entry, "application-name")
            owner = _OWNER.search(" ".join(line.text or "" for line in entry.iter("{*}line-run-opts")))
            apps[name] = replace(apps.get(name, DeviceApp()), is_configured=True, node=owner[1] if owner else "")
    failed = {
        get_leaf(event, "app-id"): get_leaf(event, "message")[:_MAX_MESSAGE_LENGTH] or "the install failed"
        for event in iter_entries(data, "app-notifications")
        if (get_leaf(event, "ev-type"), get_leaf(event, "status")) == ("im-app-install", "im-app-fail")
    }
    inventory = AppInventory(
        apps=apps,
        quota=_parse_resources(data, "quota"),
        available=_parse_resources(data, "available"),
        failed_installs=failed,
    )
    return DeviceReading(inventory, parse_apps(operational, configuration).gaps)


def _parse_app(entry: etree._Element) -> DeviceApp:
    addresses = (leaf.text or "" for leaf in entry.iterfind("{*}network-interfaces/*/{*}ipv4-address"))
    return DeviceApp(
        # A listed application is present, whatever its state.
        state=get_leaf(entry, "details/state").upper()[:32] or "UNKNOWN",
        address=next((address for address in addresses if address not in ("", "0.0.0.0")), ""),  # noqa: S104
        reserved=Resources(
            *(_read_number(entry, f"details/resource-reservation/{name}") for name in Resources._fields)
        ),
    )


def _parse_resources(data: etree._Element | None, leaf: str) -> Resources | None:
    resources = next(iter_entries(data, "app-resources"), None)
    if data is None or resources is None or get_leaf(data, "app-globals/iox-enabled") == "false":
        return None
    disks = {get_leaf(disk, "name"): _read_number(disk, leaf) for disk in iter_entries(resources, "storage-device")}
    disk = disks.get(_PERSISTENT_DISK, min(disks.values(), default=0))
    return Resources(_read_number(resources, f"cpu/{leaf}-unit"), _read_number(resources, f"memory/{leaf}"), disk)


def _read_number(entry: etree._Element, path: str) -> int:
    return LeafReader().read_int(entry, path, subject="") or 0
