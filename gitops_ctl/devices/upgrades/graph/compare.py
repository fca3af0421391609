"""Compares declared links with the accepted network samples. No I/O.

Only a fresh and complete sample proves that a link is absent. Any other makes the result unknown, never healthy.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import Final, NamedTuple

from gitops_ctl.api.names import ANNOTATION_SAMPLE_ROUTING
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_objects, get_str
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.graph import DeclaredGraph, DeclaredLink, PeerMapping
from gitops_ctl.devices.model.interfaces import is_same_interface
from gitops_ctl.devices.model.neighbors import DISCOVERY_SOURCES
from gitops_ctl.devices.model.network_gate import FULL

_CLOCK_SKEW_S: Final = 30


class GraphSeverity(StrEnum):
    """What a finding means for the comparison."""

    ERROR = "Error"
    UNKNOWN = "Unknown"
    WARNING = "Warning"


class GraphFinding(NamedTuple):
    """One diagnostic. Devices of the fleet are named `namespace/name`, and other peers by their identity or name."""

    severity: GraphSeverity
    reason: str
    device: str
    interface: str
    peer: str
    message: str


class _Adjacency(NamedTuple):
    interface: str
    name: str
    mapping: PeerMapping | None

    def leads_to(self, identity: str) -> bool:
        return self.mapping is not None and self.mapping.identity == identity


@dataclass(frozen=True, slots=True)
class GraphReport:
    """The findings, most severe first, and the number of declared links that their local device reports."""

    findings: tuple[GraphFinding, ...]
    declared: int
    observed: int


def compare_graph(graph: DeclaredGraph, devices: Iterable[Device], *, now: datetime, freshness_s: int) -> GraphReport:
    """Compare the declared links and peer mappings with the neighbors that the devices report.

    A device whose sample is missing, incomplete or older than `freshness_s` gives an `Unknown` finding.
    """
    fleet = _Fleet(graph)
    findings = [item for device in devices for item in fleet.add(device, now=now, freshness_s=freshness_s)]
    findings += (item for link in graph.links for item in fleet.check_link(link))
    findings += (*fleet.check_neighbors(), *fleet.check_mappings())
    findings.sort(key=lambda item: (list(GraphSeverity).index(item.severity), item.device, item.interface, item.peer))
    return GraphReport(tuple(findings), len(graph.links), sum(map(fleet.is_observed, graph.links)))


class _Fleet:
    """The devices and what they report, by physical identity."""

    def __init__(self, graph: DeclaredGraph) -> None:
        self._graph = graph
        self._external = {item.identity for item in graph.mappings.values() if item.is_external}
        self._cables = [link for link in graph.links if not link.protocol]
        self._names: dict[str, str] = {}
        self._adjacencies: dict[str, list[_Adjacency]] = {}
        """Only for devices with a usable sample."""
        self._sessions: dict[str, list[tuple[JsonObject, PeerMapping | None]]] = {}
        """The routing neighbors of those that sample them."""

    def add(self, device: Device, *, now: datetime, freshness_s: int) -> Iterator[GraphFinding]:
        """Record a device, and yield why its neighbors are unknown if they are."""
        identity = device.physical_identity.lower()
        name = f"{device.namespace}/{device.name}"
        sample = (device.health.accepted if device.health is not None else None) or EMPTY
        problem = _find_sample_problem(sample, now=now, freshness_s=freshness_s)
        if identity and self._names.setdefault(identity, name) != name:
            self._adjacencies.pop(identity, None)
            self._sessions.pop(identity, None)
            problem = "DuplicateDeviceIdentity", f"{self._names[identity]} has the same physical identity"
        if problem is not None:
            yield GraphFinding(GraphSeverity.UNKNOWN, problem[0], name, "", "", problem[1])
            return
        self._adjacencies[identity] = [
            _Adjacency(get_str(item, "interface"), peer, self._graph.find_mapping(get_str(item, "source"), peer))
            for item in (*get_objects(sample, "neighbors"), *get_objects(sample, "otherHosts"))
            if (peer := get_str(item, "id")) and get_str(item, "source") in DISCOVERY_SOURCES
        ]
        if device.samples_routing:
            self._sessions[identity] = [
                (item, self._graph.find_mapping(*(get_str(item, key) for key in ("source", "id", "routingDomain"))))
                for item in get_objects(sample, "neighbors")
                if get_str(item, "source") not in DISCOVERY_SOURCES
            ]

    def is_observed(self, link: DeclaredLink) -> bool:
        """Return True if a link's local device reports the peer on the declared interface, or the session as up."""
        if link.protocol:
            return FULL in self._list_states(link)
        return any(item.leads_to(link.peer) for item in self._list_on(link.local, link.interface))

    def check_link(self, link: DeclaredLink) -> Iterator[GraphFinding]:
        """Yield what contradicts a declared link. A sample has no remote interface, so the peer's own sample is used."""
        where = self._get_name(link.local), link.interface, self._get_name(link.peer)
        if link.local not in self._names or (link.peer not in self._names and link.peer not in self._external):
            absent = link.peer if link.local in self._names else link.local
            yield GraphFinding(
                GraphSeverity.ERROR, "DeclaredDeviceUnknown", *where, f"the fleet has no device {absent}"
            )
        elif link.local not in self._adjacencies:
            return
        elif link.protocol:
            yield from self._check_session(link, where)
        elif link.is_gateway and not self._list_on(link.local, link.interface):
            message = "the gateway announces itself by neither CDP nor LLDP"
            yield GraphFinding(GraphSeverity.WARNING, "GatewayNotSeen", *where, message)
        elif not self.is_observed(link):
            seen = format_list([item.name for item in self._list_on(link.local, link.interface)]) or "no neighbor"
            yield GraphFinding(GraphSeverity.ERROR, "DeclaredLinkMissing", *where, f"the interface has {seen}")
        elif link.peer in self._adjacencies and not self.is_observed(_reverse(link)):
            if others := self._list_undeclared(link.peer, to=link.local):
                message = f"the peer reports this device on {format_list(others)}, not on {link.remote_interface}"
                yield GraphFinding(GraphSeverity.ERROR, "RemoteInterfaceDiffers", *where, message)
            else:
                message = f"the peer does not report this device on {link.remote_interface}"
                yield GraphFinding(GraphSeverity.WARNING, "AsymmetricLink", *where, message)

    def _check_session(self, link: DeclaredLink, where: tuple[str, str, str]) -> Iterator[GraphFinding]:
        """Yield a finding if a declared routing session is not up, or its device does not sample routing.

        Only the local end is checked. A session that is up there is up at the peer, whose VRF may have another name.
        """
        if link.local not in self._sessions:
            message = f'annotate the CiscoDevice with {ANNOTATION_SAMPLE_ROUTING}: "true"'
            yield GraphFinding(GraphSeverity.UNKNOWN, "RoutingNotSampled", *where, message)
        elif FULL not in (states := self._list_states(link)):
            vrf = f" in VRF {link.domain}" if link.domain else ""
            message = (
                f"the {link.protocol} session{vrf} is {format_list(states) or 'missing, or its peer has no mapping'}"
            )
            yield GraphFinding(GraphSeverity.ERROR, "DeclaredLinkMissing", *where, message)

    def _list_states(self, link: DeclaredLink) -> list[str]:
        return [
            get_str(item, "state")
            for item, mapping in self._sessions.get(link.local, ())
            if mapping is not None
            and (mapping.identity, mapping.source, get_str(item, "routingDomain"))
            == (link.peer, link.protocol, link.domain)
            and (not link.interface or is_same_interface(get_str(item, "interface"), link.interface))
        ]

    def check_neighbors(self) -> Iterator[GraphFinding]:
        """Yield a warning for each CDP or LLDP neighbor that has no peer mapping, or is on no declared cable.

        The second check is made only if the graph declares any cable.
        """
        for identity, adjacencies in self._adjacencies.items():
            for item in adjacencies:
                where = self._names[identity], item.interface
                if item.mapping is None:
                    yield GraphFinding(
                        GraphSeverity.WARNING, "UnknownPeer", *where, item.name, "no peer mapping has this name"
                    )
                elif self._cables and not self._is_declared(identity, item):
                    peer = self._get_name(item.mapping.identity)
                    yield GraphFinding(
                        GraphSeverity.WARNING, "UnexpectedObservedLink", *where, peer, "the link is not declared"
                    )

    def check_mappings(self) -> Iterator[GraphFinding]:
        """Yield a finding for each peer mapping that is wrong about whether its peer is in the fleet, or is unused.

        A mapping counts as unused only if every device has a usable sample.
        """
        used = {item.mapping for adjacencies in self._adjacencies.values() for item in adjacencies}
        used |= {mapping for sessions in self._sessions.values() for _, mapping in sessions}
        for mapping in self._graph.mappings.values():
            where = "", "", mapping.name
            if mapping.is_external and mapping.identity in self._names:
                message = f"{mapping.identity} is mapped as external, but is {self._names[mapping.identity]}"
                yield GraphFinding(GraphSeverity.ERROR, "ExternalPeerInFleet", *where, message)
            elif not mapping.is_external and mapping.identity not in self._names:
                message = f"the fleet has no device {mapping.identity}, and the mapping is not external"
                yield GraphFinding(GraphSeverity.ERROR, "MappedPeerUnavailable", *where, message)
            elif mapping not in used and len(
                self._adjacencies if mapping.source in DISCOVERY_SOURCES else self._sessions
            ) == len(self._names):
                yield GraphFinding(
                    GraphSeverity.WARNING, "UnusedPeerMapping", *where, f"no device reports it by {mapping.source}"
                )

    def _list_on(self, identity: str, interface: str) -> list[_Adjacency]:
        return [item for item in self._adjacencies.get(identity, ()) if is_same_interface(item.interface, interface)]

    def _list_undeclared(self, identity: str, *, to: str) -> list[str]:
        adjacencies = self._adjacencies[identity]
        return [item.interface for item in adjacencies if item.leads_to(to) and not self._is_declared(identity, item)]

    def _is_declared(self, identity: str, adjacency: _Adjacency) -> bool:
        """Return True if a declared cable explains this neighbor. A cable may be declared from either end."""
        return any(
            end.local == identity
            and adjacency.leads_to(end.peer)
            and is_same_interface(end.interface, adjacency.interface)
            for link in self._cables
            if identity in (link.local, link.peer)
            for end in (link, _reverse(link))
        )

    def _get_name(self, identity: str) -> str:
        return self._names.get(identity, identity)


def _reverse(link: DeclaredLink) -> DeclaredLink:
    return DeclaredLink(link.peer, link.remote_interface, link.local, link.interface)


def _find_sample_problem(sample: JsonObject, *, now: datetime, freshness_s: int) -> tuple[str, str] | None:
    observed = get_time(sample, "observedAt")
    if observed is None:
        return "ObservationMissing", "the manager has accepted no network sample of this device"
    age_s = int((now - observed).total_seconds())
    if not -_CLOCK_SKEW_S <= age_s <= freshness_s:
        return "StaleObservation", f"its sample is {age_s} s old; the limit is {freshness_s} s"
    return None if get_bool(sample, "complete") else ("IncompleteObservation", get_str(sample, "unknownReason"))
