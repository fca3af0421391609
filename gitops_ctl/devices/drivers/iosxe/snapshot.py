"""The capability `SNAPSHOT` for IOS-XE.

Releases keep one command in different YANG nodes, so the configuration is read as Network as Code data.
"""

import asyncio
import re
from typing import Any, Final

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.intent import HealthReading
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.iosxe.config.facts import NATIVE_TAG
from gitops_ctl.devices.drivers.iosxe.config.importer import IMPORTER
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE
from gitops_ctl.devices.drivers.iosxe.operational.health import read_health
from gitops_ctl.devices.drivers.iosxe.operational.queries import try_read
from gitops_ctl.devices.drivers.snapshot import DeviceSetting
from gitops_ctl.devices.yang.data.tree import build_data_tree, format_key
from gitops_ctl.devices.yang.tables.importer import read_tables
from gitops_ctl.devices.yang.tree import ConfigNode

_SET_BY_RELEASE: Final = re.compile(
    r"""
    ^system\.(boot_|memory_free_low_watermark) | ^license\.(?!boot_level) | call_home
    | \[name=(system-cpp-|non-client-nrt-class|SLA-TrustPoint|TP-self-signed-)
    | \[id=(SLA-TrustPoint|TP-self-signed-)
    | (encryption|(encryption|secret|password)_type)$ | ^line\.vtys.*\.number_to$
    """,
    re.VERBOSE,
)
"""Keys that an install or a boot rewrites, such as the built-in control plane policy and the type of a password."""


async def read_network(session: NetconfSession) -> HealthReading:
    """Read the neighbors and interfaces, with the settings of the ports."""
    return await read_health(session, with_intent=True)


async def read_settings(session: NetconfSession) -> DeviceReading[dict[str, DeviceSetting]]:
    """Read the settings of the running configuration."""
    trees, error_text = await try_read(session.get_config("running", etree.Element(NATIVE_TAG)))
    native = next((tree for tree in trees if tree.tag == NATIVE_TAG and len(tree)), None)
    if native is None:
        # The datastore is empty after a boot, until the device has synchronized it.
        return DeviceReading({}, (error_text or "the device reports no configuration",))
    return DeviceReading(await asyncio.to_thread(parse_settings, native), ())


def parse_settings(native: etree._Element) -> dict[str, DeviceSetting]:
    """Return the settings of a configuration that the mapping tables know, by key."""
    profile = IMPORTER.build_profile(native.findtext("{*}version", ""), "")
    tree = IMPORTER.parse(native, profile.add_shown_nodes(native))
    shown = _list_values(tree)
    _drop_defaults(tree)
    chosen = _list_values(tree)
    return {
        key: DeviceSetting(values, is_default=key not in chosen)
        for key, values in shown.items()
        if not _SET_BY_RELEASE.search(key)
    }


def _list_values(tree: ConfigNode) -> dict[str, frozenset[str]]:
    data = read_tables(tree, IOS_XE)
    _unify_forms(data)
    nodes = build_data_tree(IOS_XE.tables, data).walk()
    return {format_key(node.key): frozenset(node.items) for node in nodes if node.kind != "mapping"}


def _unify_forms(data: dict[str, Any]) -> None:
    """Give one form to what a release may rewrite: the ranges of vty lines, and a password that becomes a secret."""
    if ranges := data.get("line", {}).get("vtys"):
        data["line"]["vtys"] = [
            {**entry, "number_from": number}
            for entry in ranges
            for number in range(int(entry["number_from"]), int(entry.get("number_to", entry["number_from"])) + 1)
        ]
    for user in data.get("aaa", {}).get("usernames", ()):
        if "password" in user:
            user["secret"] = user.pop("password")


def _drop_defaults(node: ConfigNode) -> None:
    for node_id, child in list(node.children.items()):
        if child.is_default or (child.schema.default is None and child.value == "false"):
            del node.children[node_id]
        else:
            _drop_defaults(child)
