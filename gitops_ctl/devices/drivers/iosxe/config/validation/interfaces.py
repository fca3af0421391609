"""Finds settings of an interface that the YANG model accepts, and that IOS refuses or cannot use together.

What a device may have, or may complete with settings outside the data, is only a warning.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Interface
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects
from gitops_ctl.devices.drivers.iosxe.config.port_values import parse_level
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.shape import ObjectDiagnostic

_MAX_GROUP_OF_VERSION_1: Final = 255
_WITH_ONE_LIST_OF_MAXIMUMS: Final = ("17.9", "17.12")
_MILLISECONDS: Final = 1000
_PORT_PRIORITY_STEP: Final = 16


def check_interfaces(configuration: JsonObject, profile: DeviceProfile) -> Iterator[ObjectDiagnostic]:
    """Yield the errors and warnings of all managed interfaces. The data must have passed the mapping tables."""
    interfaces = get_object(configuration, "interfaces")
    for kind in interfaces:
        for pointer, interface in _list_items(interfaces, kind, "/interfaces"):
            if interface.get("managed") is not False:
                yield from _check_interface(interface, pointer, profile)


def _list_items(parent: JsonObject, key: str, pointer: str) -> Iterator[tuple[str, JsonObject]]:
    for position, item in enumerate(get_objects(parent, key)):
        yield f"{pointer}/{key}/{position}", item


def _check_interface(interface: JsonObject, pointer: str, profile: DeviceProfile) -> Iterator[ObjectDiagnostic]:
    if "storm_control" in interface:
        yield from _check_storm_control(get_object(interface, "storm_control"), f"{pointer}/storm_control")
    if "switchport" in interface:
        yield from _check_port_security(get_object(interface, "switchport"), f"{pointer}/switchport", profile)
    if "ipv4" in interface:
        yield from _check_secondaries(get_object(interface, "ipv4"), f"{pointer}/ipv4")
    if "hsrp" in interface:
        yield from _check_hsrp(interface, f"{pointer}/hsrp")
    if "vrrp_v3" in interface:
        for place, group in _list_items(interface, "vrrp_v3", pointer):
            yield from _check_vrrp_group(interface, group, place)
    if "spanning_tree" in interface:
        yield from _check_port_priority(get_object(interface, "spanning_tree"), f"{pointer}/spanning_tree")
        yield from _check_mst_instances(get_object(interface, "spanning_tree"), f"{pointer}/spanning_tree")
    if "subinterfaces" in interface:
        for place, subinterface in _list_items(interface, "subinterfaces", pointer):
            yield from _check_interface(subinterface, place, profile)


def _report(pointer: str, problem: str, hint: str, severity: Severity = "error") -> ObjectDiagnostic:
    key = ".".join(step for step in pointer[1:].split("/") if not step.isdecimal())
    return ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, f"{key} {problem}", pointer, hint, severity)


def _read_number(value: JsonValue) -> int:
    return int(str(value)) if str(value).isdecimal() else 0


def _check_storm_control(settings: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    levels = {key: level for key, value in settings.items() if (level := parse_level(value)) is not None}
    for key, level in levels.items():
        rising = key.replace("_falling", "")
        traffic = key.partition("_level")[0]
        others = [other for other in levels if other.startswith(traffic) and other.replace("_falling", "") != rising]
        if rising not in levels:
            yield _report(f"{pointer}/{key}", f"needs {rising}", f"add {rising}")
        elif others:
            hint = "keep one of the two; a port has one level for each kind of traffic"
            yield _report(f"{pointer}/{key}", f"cannot be combined with {others[0]}", hint)
        elif level > levels[rising]:
            yield _report(f"{pointer}/{key}", f"is above {rising}", f"write at most {settings[rising]}")


def _check_port_security(switchport: JsonObject, pointer: str, profile: DeviceProfile) -> Iterator[ObjectDiagnostic]:
    if switchport.get("port_security") is True and str(switchport.get("mode")).startswith("dynamic"):
        yield _report(
            f"{pointer}/port_security", "is refused on a dynamic port", "set mode to access or trunk", "warning"
        )

    if not (maximum := _read_number(switchport.get("port_security_maximum"))):
        return
    place = f"{pointer}/port_security_maximum"
    addresses = switchport.get("port_security_mac_addresses")
    if isinstance(addresses, list | tuple) and len(addresses) > maximum:
        yield _report(place, "is below the number of port_security_mac_addresses", f"write at least {len(addresses)}")
    for key in ("port_security_maximum_vlan_access", "port_security_maximum_vlan_voice"):
        if _read_number(switchport.get(key)) == maximum and profile.model_release in _WITH_ONE_LIST_OF_MAXIMUMS:
            problem = f"equals {key}, and the YANG model of {profile} holds each number once"
            yield _report(place, problem, f"remove {key}; the maximum of the port limits that VLAN too")


def _check_mst_instances(settings: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    """An `id` can name several instances, as in `0-2`, and IOS keeps one value for each."""
    seen: set[tuple[str, int]] = set()
    for place, item in _list_items(settings, "mst_instances", pointer):
        ranges = re.findall(r"([0-9]{1,4})(?:-([0-9]{1,4}))?", str(item.get("id")))
        instances = [number for first, last in ranges for number in range(int(first), int(last or first) + 1)]
        own = {(key, number) for key in item.keys() - {"id"} for number in instances}
        if repeated := own & seen:
            key, number = min(repeated)
            yield _report(
                f"{place}/{key}", f"is set twice for instance {number}", "take it out of the other range first"
            )
        seen |= own


def _check_port_priority(settings: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    priority = _read_number(settings.get("port_priority"))
    if rest := priority % _PORT_PRIORITY_STEP:
        problem = f"{priority} is no multiple of {_PORT_PRIORITY_STEP}"
        yield _report(f"{pointer}/port_priority", problem, f"write {priority - rest}")
    for key in sorted(settings.keys() & {"vlans", "mst_instances"}):
        for place, item in _list_items(settings, key, pointer):
            yield from _check_port_priority(item, place)


def _check_secondaries(ipv4: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    for place, secondary in _list_items(ipv4, "secondary_addresses", pointer):
        if "address" not in ipv4:
            yield _report(place, "needs a primary address", "add address, unless the device has it already", "warning")
        elif secondary.get("address") == ipv4["address"]:
            yield _report(place, f"repeats the primary address {ipv4['address']}", "remove the item")


def _check_hsrp(interface: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    hsrp = get_object(interface, "hsrp")
    version = _read_number(hsrp.get("version"))
    for place, group in _list_items(hsrp, "groups", pointer):
        has_ipv6 = bool(group.get("ipv6_link_local_address") or group.get("ipv6_addresses"))
        if version != 2 and (has_ipv6 or _read_number(group.get("group_id")) > _MAX_GROUP_OF_VERSION_1):
            problem = f"needs HSRP version 2 for IPv6, or for a number above {_MAX_GROUP_OF_VERSION_1}"
            yield _report(place, problem, "set hsrp.version to 2 on all routers of the group", "warning")
        if has_ipv6 and group.get("ip_primary_address"):
            yield _report(place, "has both IPv4 and IPv6 addresses", "use one group for each", "warning")
        yield from _check_timers(group, place)
        yield from _check_virtual_address(interface, group, place, may_be_own=False)


def _check_vrrp_group(interface: JsonObject, group: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    yield from _check_virtual_address(interface, group, pointer, may_be_own=True)
    for place, track in _list_items(group, "tracks", pointer):
        if not (track.get("decrement") or track.get("shutdown")):
            yield _report(place, "needs an action", "add decrement, or shutdown: true")


def _check_timers(group: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    hello = _read_number(group.get("timers_hello_interval")) * _MILLISECONDS + _read_number(
        group.get("timers_hello_msec")
    )
    hold = _read_number(group.get("timers_hold_time")) * _MILLISECONDS + _read_number(group.get("timers_hold_msec"))
    if (hello or hold) and not 0 < hello < hold:
        key = next(key for key in group if key.startswith("timers_"))
        problem = "needs both a hello interval and a longer hold time"
        yield _report(f"{pointer}/{key}", problem, "write for example timers_hello_interval: 1 and timers_hold_time: 3")


def _check_virtual_address(
    interface: JsonObject, group: JsonObject, pointer: str, *, may_be_own: bool
) -> Iterator[ObjectDiagnostic]:
    try:
        address = IPv4Address(str(group.get("ip_primary_address")))
    except ValueError:  # there is none, or it comes from a Secret
        return
    own = list(_list_addresses(get_object(interface, "ipv4")))
    place = f"{pointer}/ip_primary_address"
    if not may_be_own and any(address == item.ip for item in own):
        yield _report(place, f"{address} is the interface's own address", "use a free address of the subnet")
    elif own and not any(address in item.network for item in own):
        problem = f"{address} is in no subnet of the interface"
        yield _report(place, problem, f"use a free address of {own[0].network}", "warning")


def _list_addresses(ipv4: JsonObject) -> Iterator[IPv4Interface]:
    for item in (ipv4, *get_objects(ipv4, "secondary_addresses")):
        with suppress(ValueError):  # check_addresses reports it
            yield IPv4Interface(f"{item.get('address')}/{item.get('address_mask')}")
