"""Reads `show ip route`, `show ip ospf neighbor` and `show ip eigrp neighbors` in a saved text. No I/O.

An output is recognized by its own lines. One whose command selects a part, as `show ip route ospf` does, proves
nothing by what it lacks.
"""

import re
from collections import defaultdict
from dataclasses import dataclass, field
from ipaddress import IPv4Network
from typing import Final

from gitops_ctl.devices.access.config_text.neighbors import PROMPT, clean_line
from gitops_ctl.devices.access.config_text.saved import split_saved_lines
from gitops_ctl.devices.model.routes import ALL_VRFS, ObservedRoute, ObservedRouting, RoutingNeighbor

_IP: Final = r"[0-9]{1,3}(?:\.[0-9]{1,3}){3}"
_TABLE_START: Final = "Gateway of last resort"
_MARKS: Final = re.compile(rf"{_TABLE_START}|Neighbor ID|Hold +Uptime|[#>] *sh\w* +ip +(?:os|ei)")
_FROM_LINE: Final = r"(?: *\| *b\w* +(?:[Gg]ate|Codes).*)?"
_WHOLE_COMMANDS: Final = {
    "table": re.compile(rf"(?:do +)?sh\w* +ip +ro\w*(?: +vrf +(?P<vrf>\S+))?{_FROM_LINE}"),
    "OSPF": re.compile(r"(?:do +)?sh\w* +ip +os\w* +ne\w*"),
    "EIGRP": re.compile(r"(?:do +)?sh\w* +ip +ei\w*(?: +vrf +(?P<vrf>\S+))? +ne\w*"),
}
_HEADERS: Final = {"OSPF": re.compile(r"Neighbor ID +Pri"), "EIGRP": re.compile(r"H +Address +Interface")}
_NEIGHBORS: Final = {
    "OSPF": re.compile(rf"{_IP} +[0-9]+ +[A-Z0-9]+/.*? (?P<address>{_IP}) +\S+"),
    "EIGRP": re.compile(rf"[0-9]+ +(?P<address>{_IP}) +\S+ +[0-9]+ .*"),
}
_VRF: Final = re.compile(r"Routing Table: (\S+)")
_SUBNETTED: Final = re.compile(rf"(?P<network>{_IP}/(?P<length>[0-9]+)) is (?P<varies>variably )?subnetted")
_ROUTE: Final = re.compile(
    rf"(?P<code>[A-Za-z])[ *+%&p]*(?:[A-Za-z][A-Za-z0-9]?[ *+%&p]*)? (?P<address>{_IP})(?:/(?P<length>[0-9]+))?(?P<way>| .*)"
)
_WAY: Final = re.compile(rf"\[(?P<distance>[0-9]{{1,3}})/[0-9]+\](?: via (?P<hop>{_IP}))?|is directly|is a summary")
_PROTOCOLS: Final = {"O": "OSPF", "D": "EIGRP", "B": "BGP", "S": "static", "C": "direct", "L": "direct"}


@dataclass(slots=True)
class _Outputs:
    """Collects the outputs of one device, line by line."""

    routes: list[ObservedRoute] = field(default_factory=list)
    neighbors: list[RoutingNeighbor] = field(default_factory=list)
    listed: set[tuple[str, str]] = field(default_factory=set)
    tables: set[str] = field(default_factory=set)
    damaged: set[str] = field(default_factory=set)
    section: str = ""
    command: str = ""
    vrf: str = ""
    subnet_length: str = ""
    last: ObservedRoute | None = None

    def start(self, command: str) -> None:
        self.section = ""
        self.command = command
        self.vrf = ""
        for name, pattern in _WHOLE_COMMANDS.items():
            if found := pattern.fullmatch(command):
                self.vrf = found.groupdict().get("vrf") or ""
                if name != "table":  # without neighbors, such a command prints nothing
                    self._open(name)

    def _open(self, section: str) -> None:
        self.section = section
        self.last = None
        if self.command and not _WHOLE_COMMANDS[section].fullmatch(self.command):
            return
        if section != "table":
            self.listed.add(self._name_listing())
            return

        # The log of a terminal may show a table several times. The last one counts.
        if self.command:
            self.routes = [route for route in self.routes if route.vrf != self.vrf]
            self.damaged.discard(self.vrf)
        self.tables.add(self.vrf)

    def _name_listing(self) -> tuple[str, str]:
        return self.section, ALL_VRFS if self.section == "OSPF" else self.vrf

    def read(self, line: str) -> None:
        if found := _VRF.match(line):
            self.vrf = found[1]
        elif line.startswith(_TABLE_START):
            self._open("table")
        elif header := next((name for name, pattern in _HEADERS.items() if pattern.match(line)), ""):
            self._open(header)
        elif line.startswith(("Building conf", "Current conf", "hostname ", "Device ID", "Capability ")):
            self.section = ""
        elif self.section == "table":
            self._read_route(line)
        elif self.section and (found := _NEIGHBORS[self.section].fullmatch(line)):
            self.neighbors.append(RoutingNeighbor(self.section, found["address"]))
        elif self.section and (line.startswith("%") or re.search(_IP, line)):
            self.listed.discard(self._name_listing())

    def _read_route(self, line: str) -> None:
        if found := _SUBNETTED.match(line):
            self.subnet_length = "" if found["varies"] else found["length"]
            return
        if found := _ROUTE.fullmatch(line):
            self.last = self._build_route(found)
            line = found["way"].strip()  # a long prefix has it on the next line

        way = _WAY.match(line)
        if way and self.last:
            distance = int(way["distance"] or 0)
            self.routes.append(self.last._replace(next_hop=way["hop"] or "", distance=distance))
        elif re.search(_IP, line) or "--More--" in line:
            self.damaged.add(self.vrf)

    def _build_route(self, found: re.Match[str]) -> ObservedRoute | None:
        try:
            prefix = IPv4Network(f"{found['address']}/{found['length'] or self.subnet_length}")
        except ValueError:
            self.damaged.add(self.vrf)
            return None
        return ObservedRoute(self.vrf, str(prefix), _PROTOCOLS.get(found["code"], "other"))

    def build_routing(self) -> ObservedRouting:
        # Each table has its connected subnets, so one without any route was cut off.
        whole = (self.tables - self.damaged) & {route.vrf for route in self.routes}
        return ObservedRouting(
            tuple(self.routes), tuple(self.neighbors), frozenset(self.listed), whole_tables=frozenset(whole)
        )


def read_routing_outputs(saved: str) -> dict[str, ObservedRouting]:
    """Return the routes and routing neighbors in a text, by the host name in the prompt before them, or else by ""."""
    if not _MARKS.search(saved):
        return {}

    outputs: dict[str, _Outputs] = defaultdict(_Outputs)
    prompt = ""
    for line in map(clean_line, split_saved_lines(saved)):
        if found := PROMPT.match(line):
            prompt = found[1]
            outputs[prompt].start(line[found.end() :].strip())
        elif re.match(r"sh\w* +ip ", line):
            outputs[prompt].start(line)
        else:
            outputs[prompt].read(line)
    routings = {prompt: own.build_routing() for prompt, own in outputs.items()}
    return {prompt: routing for prompt, routing in routings.items() if any(routing)}


def have_other_tables(first: ObservedRouting, second: ObservedRouting) -> bool:
    """Return True if two texts show the same table of a device with different routes, so that one of them is old."""
    shared = first.whole_tables & second.whole_tables
    return any(route.vrf in shared for route in set(first.routes).symmetric_difference(second.routes))


def join_routings(first: ObservedRouting, second: ObservedRouting) -> ObservedRouting:
    """Return what two texts say of one device."""
    return ObservedRouting(
        routes=(*first.routes, *second.routes),
        neighbors=(*first.neighbors, *second.neighbors),
        listed=first.listed | second.listed,
        whole_tables=first.whole_tables | second.whole_tables,
    )
