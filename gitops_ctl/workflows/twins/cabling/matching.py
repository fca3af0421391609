"""Turns what the files say about neighbors into the cables of twins. No I/O.

Most cables are listed several times: by both ends, by both protocols, and in a table. The most exact line is taken
first. A later one either agrees, or is named as a contradiction.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence, Set
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import split_numbers
from gitops_ctl.devices.access.config_text.routes import have_other_tables, join_routings
from gitops_ctl.devices.access.operational.model import ObservedNeighbor
from gitops_ctl.devices.model.interfaces import is_physical_port, is_same_interface
from gitops_ctl.devices.model.neighbors import Capability, NeighborRole
from gitops_ctl.devices.model.routes import ObservedRouting
from gitops_ctl.workflows.twins.cabling.directory import TwinDirectory, expand_port
from gitops_ctl.workflows.twins.cabling.records import (
    TABLE,
    TABLE_HINT,
    CableSources,
    CablingProblem,
    ListedCable,
    ListedHosts,
    ListedRouting,
    OutsideNeighbor,
    ProblemKind,
    TwinCabling,
)

_SOURCES: Final = ("cdp", "lldp", TABLE)
"""In the order of trust. What a switch has seen counts more than what someone has written down."""
_UNDERSTOOD: Final = (ProblemKind.NOT_REPORTED, ProblemKind.NOT_CONNECTED, ProblemKind.UNKNOWN_STATUS)
"""A line with such a problem still says where a cable is, or is not."""


class _End(NamedTuple):
    twin: str
    port: str

    def __str__(self) -> str:
        return f"{self.twin} {self.port}"


class _Unusable(Exception):
    """Raised for a line that gives no cable."""

    def __init__(self, reason: ProblemKind, message: str) -> None:
        super().__init__(message)
        self.reason = reason


class _PortCutOff(_Unusable):
    """Raised for a line that may be right, because its port may be in the missing part of a text."""


def plan_cabling(twins: TwinDirectory, sources: CableSources) -> TwinCabling:
    """Return the cables between the twins, their other neighbors, and the lines that had no effect.

    Raises:
        Refused: a spreadsheet names a twin and one of its ports, but gives no cable.
    """
    planner = _CablePlanner(twins, sources.listed)
    problems = list(sources.problems)
    sheets = set(sources.sheets)
    for listed in sorted(sources.listed, key=_rank_line):
        try:
            planner.add(listed)
        except _Unusable as error:
            problems.append(CablingProblem(listed.file, listed.line, error.reason, str(error)))
            if listed.neighbor.source == TABLE and error.reason not in _UNDERSTOOD:
                planner.keep_links(listed)
            if isinstance(error, _PortCutOff):  # the backup is at fault, and not the sheet
                sheets.discard(listed.file)
    _require_cables(sheets, sources, problems)
    learned = _match_hosts(twins, sources.hosts, problems)
    routings = _match_routings(twins, sources.routings, problems)

    # A cause that many lines of a file share is named once.
    first = {(item.file, item.message): item for item in sorted(problems, reverse=True)}
    cables = tuple((*near, *far) for near, far in sorted(planner.far_ends.items()) if near < far)
    outside: dict[str, list[OutsideNeighbor]] = {}
    for end, neighbors in sorted(planner.outside.items()):
        outside.setdefault(end.twin, []).extend(neighbors)
    return TwinCabling(
        cables, outside, planner.find_unlinked(sources.planned, learned), learned, sorted(first.values()), routings
    )


def _match_routings(
    twins: TwinDirectory, listed: Sequence[ListedRouting], problems: list[CablingProblem]
) -> dict[str, ObservedRouting]:
    """Return the routes and routing neighbors by twin. What belongs to none is added to `problems`."""
    routings: dict[str, ObservedRouting] = {}
    contradicted = set()
    for file, device, routing in listed:
        names = twins.find(device)
        if len(names) == 1:
            (name,) = names
            earlier = routings.get(name, ObservedRouting())
            routings[name] = join_routings(earlier, routing)
            if have_other_tables(earlier, routing):
                contradicted.add(name)
                message = f"another file has other routes of {name}, so none of them can clear an `unknown`; remove the older one"
                problems.append(CablingProblem(file, 1, ProblemKind.UNREADABLE, message))
        else:
            message = "it is not clear whose routes these are; start the file's name with the host name"
            problems.append(CablingProblem(file, 1, ProblemKind.NO_TWIN, message))
        if routing.routes and not routing.whole_tables:
            message = "these routes are a part of a table or are damaged, so they cannot clear an `unknown`; save all of `show ip route`"
            problems.append(CablingProblem(file, 1, ProblemKind.UNREADABLE, message))
    return {name: routing for name, routing in routings.items() if name not in contradicted}


def _match_hosts(
    twins: TwinDirectory, listed: Sequence[ListedHosts], problems: list[CablingProblem]
) -> dict[str, dict[str, list[int]]]:
    """Return the learned VLANs by twin and port. What belongs to none is added to `problems`."""
    learned: dict[str, dict[str, list[int]]] = {}
    for file, device, vlans_by_port in listed:
        names = twins.find(device)
        if len(names) != 1:
            message = "it is not clear whose MAC addresses these are; start the file's name with the host name"
            problems.append(CablingProblem(file, 1, ProblemKind.NO_TWIN, message))
            continue
        (name,) = names
        for port, vlans in vlans_by_port.items():
            if interface := twins.find_interface(name, port):
                known = learned.setdefault(name, {})
                known[interface] = sorted({*known.get(interface, ()), *vlans})
            else:
                problems.append(
                    CablingProblem(file, 1, ProblemKind.NO_PORT, f"the configuration of {name} has no port {port}")
                )
    return learned


def _require_cables(sheets: Set[Path], sources: CableSources, problems: Sequence[CablingProblem]) -> None:
    """Refuse a spreadsheet of which no row was understood. Without its cables, an outage would pass for harmless."""
    failed = [item for item in problems if item.reason not in _UNDERSTOOD]
    rows = Counter(item.file for item in (*sources.listed, *sources.planned))
    rows.subtract(item.file for item in failed if item.reason is not ProblemKind.UNREADABLE)
    for file in sorted(sheets):
        if not rows[file]:
            reasons = [f"line {item.line}: {item.message}" for item in sorted(failed) if item.file == file]
            message = "\n".join(("this sheet names switches and their ports, but gives no cable", *reasons[:5]))
            raise Refused(message, code=ErrorCode.USAGE, subject=str(file), hint=f"correct that; {TABLE_HINT}")


def _rank_line(listed: ListedCable) -> tuple[int, bool, int]:
    """Rank a line by how exact it is. Of two outputs in one log, the later one is the newer."""
    source = listed.neighbor.source
    return _SOURCES.index(source), not listed.is_detailed, listed.line if source == TABLE else -listed.line


class _CablePlanner:
    """Collects cables, of which a port has at most one."""

    def __init__(self, twins: TwinDirectory, listed: Sequence[ListedCable]) -> None:
        self.far_ends: dict[_End, _End] = {}
        self.outside: dict[_End, list[OutsideNeighbor]] = {}
        self._origins: dict[_End, ListedCable] = {}
        self._twins = twins.twins
        self._directory = twins
        self._in_tables: set[str] = set()
        self._named: set[_End] = set()
        self._listed_by: dict[str, list[ObservedNeighbor]] = defaultdict(list)
        for item in listed:
            for name in self._directory.find(item.device):
                self._listed_by[name].append(item.neighbor)

    def add(self, listed: ListedCable) -> None:
        """Add the cable of one line. Raises _Unusable if it has no effect, or the twins will not report it."""
        owners = self._directory.find(listed.device)
        if not owners and listed.neighbor.source == TABLE:  # the twin may be in either column
            listed = _swap_ends(listed)
            owners = self._directory.find(listed.device)
        if not owners:
            names = [listed.neighbor.id, listed.device] if listed.neighbor.source == TABLE else [listed.device]
            raise _Unusable(ProblemKind.NO_TWIN, f"no twin is named {' or '.join(names)}")

        near = self._find_end(_select_one(listed.device, owners), listed.neighbor.interface)
        self._named.add(near)
        if peers := self._find_peers(near, listed.neighbor):
            self._add_cable(near, _select_one(listed.neighbor.id, peers), listed)
        else:
            self._add_outside(near, listed)

    def keep_links(self, listed: ListedCable) -> None:
        """Take no trunk for spare that a failed row may have meant. Without its link, its outage would not be found."""
        ends = [(item.device, item.neighbor.interface) for item in (listed, _swap_ends(listed))]
        has_twin = any(self._directory.find(device) for device, _ in ends)
        for device, port in ends:
            named = self._directory.find(device)
            for name in named if has_twin else self._twins:
                if found := self._directory.find_interface(name, port):
                    self._named.add(_End(name, found))
                elif named:
                    self._named.update(_End(name, trunk) for trunk in self._twins[name].trunks)

    def find_unlinked(
        self, planned: Sequence[ListedCable], learned: Mapping[str, Collection[str]]
    ) -> dict[str, list[str]]:
        """Return by twin the ports without a link. Call it after all lines were added.

        Who lists the cables of a switch lists its uplinks, so its other trunks are spare. CDP and LLDP do not tell
        that: a firewall often runs neither. A port on which addresses were learned has a link in any case.
        """
        ends = {_End(name, port) for name in self._in_tables for port in self._twins[name].trunks}
        for listed in (*planned, *map(_swap_ends, planned)):
            for name in self._directory.find(listed.device):
                ends.add(_End(name, self._directory.find_interface(name, listed.neighbor.interface)))

        unlinked: dict[str, list[str]] = {}
        for end in sorted(ends - self.far_ends.keys() - self._named, key=lambda end: split_numbers(str(end))):
            names = (end.port, self._twins[end.twin].channels.get(end.port))
            has_hosts = any(name in learned.get(end.twin, ()) for name in names)
            if is_physical_port(end.port) and not has_hosts:
                unlinked.setdefault(end.twin, []).append(end.port)
        return unlinked

    def _note_table(self, listed: ListedCable, *ends: _End) -> None:
        if listed.neighbor.source == TABLE:
            self._in_tables.update(end.twin for end in ends)

    def _find_peers(self, near: _End, neighbor: ObservedNeighbor) -> Set[str]:
        """Return the twins that a neighbor may be. Of several, as for a cut name, those that list this cable too."""
        peers = self._directory.find_neighbor(neighbor)
        if len(peers) < 2:
            return peers
        if near in self.far_ends and self.far_ends[near].twin in peers:
            return {self.far_ends[near].twin}
        confirmed = {
            peer
            for peer in peers - {near.twin}
            for back in self._listed_by[peer]
            if is_same_interface(back.interface, neighbor.remote_interface)
            and is_same_interface(back.remote_interface, near.port)
            and near.twin in self._directory.find_neighbor(back)
        }
        return confirmed or peers

    def _find_end(self, twin: str, port: str) -> _End:
        """Return the port of a twin that a name such as `Gig 1/0/1` stands for. A subinterface stands for its port."""
        if not port:
            raise _Unusable(ProblemKind.NO_PORT, f"the port of {twin} is not given")
        found = self._directory.find_interface(twin, port)
        if not found and self._twins[twin].is_cut_off:
            raise _PortCutOff(ProblemKind.NO_PORT, f"the text of {twin} may be cut off before its port {port}")
        if not found:
            raise _Unusable(ProblemKind.NO_PORT, f"the configuration of {twin} has no port {port}")
        if not is_physical_port(found):
            raise _Unusable(ProblemKind.NO_PORT, f"{twin} {found} takes no cable; only Ethernet ports are cabled")
        return _End(twin, found)

    def _add_cable(self, near: _End, peer: str, listed: ListedCable) -> None:
        known = self.far_ends.get(near)
        if known and known.twin == peer and not listed.neighbor.remote_interface:
            self._note_table(listed, near, known)
            return
        far = self._find_end(peer, listed.neighbor.remote_interface)
        if known == far:
            self._note_table(listed, near, far)
            return
        if far == near:
            raise _Unusable(ProblemKind.CONTRADICTION, f"{near} cannot be cabled to itself")
        for end, other in ((near, far), (far, near)):
            if end in self.far_ends or self._has_outside_switch(end):
                raise self._build_contradiction(end, str(other))

        self.far_ends |= {near: far, far: near}
        self._origins |= {near: listed, far: listed}
        self._note_table(listed, near, far)
        self._require_reported(near, far)

    def _has_outside_switch(self, end: _End) -> bool:
        return any(item.role == NeighborRole.NETWORK for item in self.outside.get(end, ()))

    def _add_outside(self, near: _End, listed: ListedCable) -> None:
        neighbor = listed.neighbor
        far_port = neighbor.remote_interface
        known = self.outside.get(near, [])
        if near in self.far_ends:
            # A switch may announce another name by LLDP, such as its MAC address.
            if neighbor.source == "lldp" and is_same_interface(far_port, self.far_ends[near].port):
                return
            raise self._build_contradiction(near, f"{neighbor.id} {far_port}".strip())
        if any(_is_same_neighbor(item, neighbor) for item in known):
            self._note_table(listed, near)
            # A firewall may announce no capability, or only that of a bridge.
            if neighbor.capability is Capability.ROUTER:
                self.outside[near] = [item._replace(capability=Capability.ROUTER.value) for item in known]
            return
        if known and neighbor.source == TABLE:
            raise self._build_contradiction(near, f"{neighbor.id} {far_port}".strip())

        protocol = "cdp" if neighbor.source == TABLE else neighbor.source
        # The table of CDP abbreviates a port that the neighbor announces in full.
        if re.fullmatch(r"[A-Z][a-z]{2} [0-9/.:]+", far_port):
            far_port = expand_port(far_port)
        added = OutsideNeighbor(
            near.port,
            neighbor.id,
            far_port,
            neighbor.role.value,
            protocol,
            neighbor.addresses,
            neighbor.capability.value,
        )
        self.outside[near] = [*known, added]
        self._origins.setdefault(near, listed)
        self._note_table(listed, near)
        self._require_reported(near)

    def _build_contradiction(self, end: _End, claimed: str) -> _Unusable:
        origin = self._origins[end]
        kept = self.far_ends.get(end) or self.outside[end][0].name
        message = f"{end} is not cabled to {claimed}, because {origin.file.name}:{origin.line} has it on {kept}"
        return _Unusable(ProblemKind.CONTRADICTION, message)

    def _require_reported(self, *ends: _End) -> None:
        """Raise _Unusable if the configurations keep the twins from reporting a cable. It is connected all the same."""
        twins = [self._twins[end.twin] for end in ends]
        for end, twin in zip(ends, twins, strict=True):
            if end.port in twin.shut_ports:
                raise _Unusable(ProblemKind.NOT_REPORTED, f"{end} is shut down, so its cable is not reported")
        if not frozenset.intersection(*(twin.discovery for twin in twins)):
            names = " and ".join(end.twin for end in ends)
            message = f"neither CDP nor LLDP runs on {names}, so the cable is not reported"
            raise _Unusable(ProblemKind.NOT_REPORTED, message)


def _select_one(name: str, twins: Set[str]) -> str:
    if len(twins) > 1:
        message = f"{name} may be {format_list(sorted(twins))}; add `show cdp neighbors detail`, or a table of cables"
        raise _Unusable(ProblemKind.SEVERAL_TWINS, message)
    return next(iter(twins))


def _swap_ends(listed: ListedCable) -> ListedCable:
    old = listed.neighbor
    new = replace(old, id=listed.device, interface=old.remote_interface, remote_interface=old.interface)
    return listed._replace(device=old.id, neighbor=new)


def _is_same_neighbor(known: OutsideNeighbor, other: ObservedNeighbor) -> bool:
    """Return True if two lines about one port mean the same device. A name may be cut, or lack its domain."""
    short, long = sorted((known.name.casefold(), other.id.casefold()), key=len)
    if long.startswith(short):
        return True
    # A phone or an access point has other names by LLDP than by CDP, and may look like a switch there.
    return known.protocol == "cdp" and other.source == "lldp"
