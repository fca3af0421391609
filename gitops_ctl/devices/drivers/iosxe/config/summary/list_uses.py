"""Finds where a device applies IPv4 access lists as filters: on interfaces, on vty lines, and for its own services."""

from collections.abc import Iterator
from typing import Final, Literal

from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.devices.consequences.filters.model import ListUse
from gitops_ctl.devices.drivers.iosxe.config.summary.interfaces import INTERFACE_TYPES, list_declared
from gitops_ctl.devices.drivers.iosxe.config.summary.templates import InterfaceTemplates
from gitops_ctl.devices.drivers.iosxe.config.summary.values import read_number

_DIRECTIONS: Final[tuple[Literal["in", "out"], ...]] = ("in", "out")
_INTERFACE_TYPES: Final = {**INTERFACE_TYPES, "tunnels": "Tunnel"}
_KEYS_WITH_LISTS: Final = ("ipv4", "source_templates", "subinterfaces")
_SERVICES: Final = (
    ("NETCONF", ("system",), "netconf_access_list"),
    ("HTTP", ("system", "http"), "access_class"),
    ("HTTP", ("system", "http"), "access_class_ipv4"),
    ("NTP peers", ("ntp",), "access_group_peer_acl"),
    ("NTP queries", ("ntp",), "access_group_query_only_acl"),
    ("NTP clients", ("ntp",), "access_group_serve_acl"),
    ("NTP clients", ("ntp",), "access_group_serve_only_acl"),
)
"""What a list guards, the path of the settings, and the key that names the list."""


def list_uses(configuration: JsonObject) -> Iterator[ListUse]:
    """Yield each place where a list filters. A port has the list of its template."""
    templates = InterfaceTemplates(configuration)
    for name, item, pointer in list_declared(configuration, _INTERFACE_TYPES, having=_KEYS_WITH_LISTS):
        yield from _list_interface_uses(name, item, pointer, templates)
    yield from _list_vty_uses(configuration)
    yield from _list_service_uses(configuration)


def _list_interface_uses(name: str, item: JsonObject, pointer: str, templates: InterfaceTemplates) -> Iterator[ListUse]:
    layers = list(templates.list_layers(item, pointer))
    for direction in _DIRECTIONS:
        key = f"access_group_{direction}"
        for layer, where in reversed(layers):
            if key in (ipv4 := get_object(layer, "ipv4")):
                yield ListUse(str(ipv4[key]), "interface", name, direction, f"{where}/ipv4/{key}")
                break


def _list_vty_uses(configuration: JsonObject) -> Iterator[ListUse]:
    for position, line in enumerate(get_objects(configuration, "line", "vtys")):
        place = " ".join(("vty", *(str(line[key]) for key in ("number_from", "number_to") if key in line)))
        first = read_number(line.get("number_from"))
        lines = (first, read_number(line.get("number_to"), first))
        for index, item in enumerate(get_objects(line, "access_classes")):
            direction: Literal["in", "out"] = "out" if item.get("direction") == "out" else "in"
            pointer = f"/line/vtys/{position}/access_classes/{index}/access_list"
            yield ListUse(str(item.get("access_list")), "vty", place, direction, pointer, lines)


def _list_service_uses(configuration: JsonObject) -> Iterator[ListUse]:
    for place, path, key in _SERVICES:
        if key in (settings := get_object(configuration, *path)):
            yield ListUse(str(settings[key]), "service", place, "in", f"/{'/'.join(path)}/{key}")

    # The name of a community is a secret, so all have the same place.
    for position, item in enumerate(get_objects(configuration, "snmp_server", "snmp_communities")):
        if "ipv4_acl" in item:
            pointer = f"/snmp_server/snmp_communities/{position}/ipv4_acl"
            yield ListUse(str(item["ipv4_acl"]), "service", "SNMP", "in", pointer)
