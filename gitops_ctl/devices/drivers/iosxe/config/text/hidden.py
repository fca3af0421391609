"""Collects the facts of a switch: what the model of the network needs, and its imported data lacks. No I/O."""

import re
from collections.abc import Iterator, Sequence
from copy import deepcopy
from typing import Any, Final, NamedTuple

from lxml import etree

from gitops_ctl.core.json_value import JsonObject, get_objects
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.consequences.facts import HiddenFacts, PassiveDefault
from gitops_ctl.devices.consequences.routing.summary import EIGRP, OSPF
from gitops_ctl.devices.drivers.iosxe.config.listing.builder import build_listing
from gitops_ctl.devices.drivers.iosxe.config.ports import HIDDEN_PORT_KEYS, list_ports
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from gitops_ctl.devices.yang.listing import LinePath, format_paths
from gitops_ctl.devices.yang.profile import DeviceProfile

_OSPF: Final = re.compile(r"router ospf (?P<number>[0-9]+)(?: vrf (?P<vrf>\S+))?")
_CLASSIC_EIGRP: Final = re.compile(r"router eigrp (?P<number>[0-9]+)(?P<vrf>)")
_EIGRP_FAMILY: Final = re.compile(
    r"router eigrp \S+ address-family ipv4(?: unicast)?(?: vrf (?P<vrf>\S+))? autonomous-system (?P<number>[0-9]+)"
)
_IOL_PORT: Final = re.compile(r"interface Ethernet[0-9/]+")
_SPEED: Final = "Gigabit"
_PORT_SETTING: Final = re.compile(
    r"(?:switchport|spanning-tree|channel-group) (?!trunk encapsulation|port-security mac-address)"
)

ProcessKey = tuple[str, str]
"""The name of a process, such as `OSPF 1`, and its VRF."""


class FactsReading(NamedTuple):
    """The facts of a switch, and the hidden lines that they stand for."""

    facts: HiddenFacts
    lines: frozenset[LinePath]


class _PassiveLine(NamedTuple):
    """`interface` is `default` for the default."""

    path: LinePath
    process: ProcessKey
    interface: str
    is_passive: bool


def read_facts(
    native: etree._Element, profile: DeviceProfile, imported: JsonObject, hidden: Sequence[LinePath] | None
) -> FactsReading:
    """Return the facts of a configuration. `hidden` has the lines that only its text has, or is None without a text."""
    passives = list(_list_passive_lines([*_list_routing_lines(native, profile), *(hidden or ())]))
    declared = set(_list_declared_defaults(imported))
    processes = [item.process for item in passives if item.interface == "default" and item.is_passive]

    defaults = []
    read: set[LinePath] = set()
    for process in dict.fromkeys(item for item in processes if item not in declared):
        own = [item for item in passives if item.process == process and not item.is_passive]
        is_known = hidden is not None and not any(REDACTED in item.interface for item in own)
        exceptions = tuple(dict.fromkeys(item.interface for item in own))
        defaults.append(PassiveDefault(*process, exceptions if is_known else None))
        read.update(item.path for item in own if is_known)

    ports, port_lines = read_hidden_ports(hidden or ())
    modes = (path for path in hidden or () if len(path) == 2 and path[1].startswith("switchport mode "))
    unread = dict.fromkeys(path[0].removeprefix("interface ") for path in modes if path not in port_lines)
    return FactsReading(HiddenFacts(tuple(defaults), ports, tuple(unread)), frozenset((*read, *port_lines)))


def identify_process(parents: Sequence[str]) -> ProcessKey | None:
    """Return the process of OSPF or of EIGRP for IPv4 that has lines below these parents."""
    text = " ".join(parents)
    for protocol, pattern in ((OSPF, _OSPF), (EIGRP, _CLASSIC_EIGRP), (EIGRP, _EIGRP_FAMILY)):
        if found := pattern.fullmatch(text):
            return f"{protocol} {found['number']}", found["vrf"] or ""
    return None


def _list_routing_lines(native: etree._Element, profile: DeviceProfile) -> list[LinePath]:
    """Listing all of a configuration would take much longer."""
    if native.find("{*}router//{*}passive-interface") is None:
        return []
    part = etree.Element(native.tag)
    part.extend(map(deepcopy, native.iterfind("{*}router")))
    return [line.path for line in build_listing(part, profile)]


def _list_passive_lines(paths: Sequence[LinePath]) -> Iterator[_PassiveLine]:
    for path in paths:
        *parents, text = path
        found = re.fullmatch(r"(no )?passive-interface(?: (.+))?", text)
        if found is None:
            continue
        interface = found[2]
        # In named mode, EIGRP has the interface in the parent line.
        if parents and parents[-1].startswith("af-interface "):
            interface = parents.pop().removeprefix("af-interface ")
        if interface and (process := identify_process(parents)):
            yield _PassiveLine(path, process, interface.replace(" ", ""), is_passive=not found[1])


def _list_declared_defaults(imported: JsonObject) -> Iterator[ProcessKey]:
    """Yield the processes whose default the import has kept, because NETCONF shows their exceptions."""
    for process in get_objects(imported, "routing", "ospf_processes"):
        if process.get("passive_interface_default") is True:
            yield f"{OSPF} {process.get('id')}", str(process.get("vrf", ""))
    for process in get_objects(imported, "routing", "eigrp_processes"):
        sections = get_objects(process, "af_interfaces")
        if any(item.get("name") == "default" and item.get("passive_interface") is True for item in sections):
            yield f"{EIGRP} {process.get('autonomous_system')}", str(process.get("vrf", ""))


def read_hidden_ports(hidden: Sequence[LinePath]) -> tuple[dict[str, dict[str, Any]], set[LinePath]]:
    """Return the layer 2 data of the `Ethernet` ports, and the lines that gave it."""
    paths = [
        path
        for path in hidden
        if len(path) == 2 and _IOL_PORT.fullmatch(path[0]) and _PORT_SETTING.match(path[1]) and REDACTED not in path[1]
    ]
    if not paths:
        return {}, set()

    # The lookup refuses what the model lacks, so the lines are read as those of another type of port.
    lines = format_paths((port.replace(" ", f" {_SPEED}"), line) for port, line in paths)
    lookup = look_up_commands("\n".join(lines), guesses_parents=False)
    unread = {lines[answer.number - 1].strip() for answer in lookup.lines if not answer.result.is_answer}
    ports: dict[str, dict[str, Any]] = {
        port.name.removeprefix(_SPEED): {key: port.data[key] for key in HIDDEN_PORT_KEYS if key in port.data}
        for port in list_ports(lookup.configuration, "ethernets")
    }
    return ports, {path for path in paths if path[1] not in unread}
