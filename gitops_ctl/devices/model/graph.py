"""Parses the declared network topology, `graph.json` of the policy ConfigMap: links and the names of neighbors.

The format is that of cisco-virtual-kubelet, with our own key `gateway`. The graph is part of no hash.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.model.neighbors import DISCOVERY_SOURCES
from gitops_ctl.devices.model.strict_json import MalformedError, StrictReader, decode_object

GRAPH_KEY: Final = "graph.json"
_ROUTING_SOURCES: Final = ("bgp", "ospf", "isis")
_MAX_BYTES: Final = 256 * 1024
_MAX_ENTRIES: Final = 1024
_MAX_LENGTH: Final = 256


@dataclass(frozen=True, slots=True)
class PeerMapping:
    """Maps the name or ID under which a protocol (`source`) reports a neighbor to its physical identity.

    An external peer is not a device of the fleet.
    """

    source: str
    name: str
    identity: str
    is_external: bool
    domain: str = ""


@dataclass(frozen=True, slots=True)
class DeclaredLink:
    """A cable or a routing session, as seen from `local`. Both ends are canonical physical identities.

    Attributes:
        protocol, domain: of a session, and its VRF at `local`. Both are empty for a cable.
        is_gateway: the peer routes for the VLANs on this cable, as a firewall does.
    """

    local: str
    interface: str
    peer: str
    remote_interface: str
    protocol: str = ""
    domain: str = ""
    is_gateway: bool = field(default=False, compare=False)


@dataclass(frozen=True, slots=True)
class DeclaredGraph:
    """The declared network topology: its links, and the physical identities behind the names of neighbors.

    `mappings` is keyed by protocol, case-folded name and routing domain.
    """

    mappings: Mapping[tuple[str, str, str], PeerMapping]
    links: tuple[DeclaredLink, ...]

    def find_mapping(self, source: str, name: str, domain: str = "") -> PeerMapping | None:
        """Return the mapping of a neighbor's name, ignoring case, or None.

        A mapping of the default routing domain is the fallback. A CDP neighbor also matches an LLDP mapping, because a
        sample lists one that both protocols report only under CDP.
        """
        other = "lldp" if source in DISCOVERY_SOURCES else source
        return self.mappings.get((source, name.casefold(), domain)) or self.mappings.get((other, name.casefold(), ""))


def parse_graph(text: str) -> DeclaredGraph:
    """Parse the declared graph.

    Raises:
        Refused: it is invalid. The subject is the JSON pointer within the document.
    """
    try:
        return _read_graph(StrictReader(decode_object(text, max_bytes=_MAX_BYTES), "", nulls=True))
    except MalformedError as error:
        subject = f"{GRAPH_KEY}{error.pointer}"
        hint = f"correct {GRAPH_KEY} in the policy ConfigMap"
        raise Refused(error.message, code=ErrorCode.FLEET_POLICY_INVALID, subject=subject, hint=hint) from error


def _read_graph(reader: StrictReader) -> DeclaredGraph:
    if reader.read_str("version") != "v1":
        raise MalformedError("/version", "version must be v1")
    mappings: dict[tuple[str, str, str], PeerMapping] = {}
    for index, entry in enumerate(reader.read_list("peerMappings", minimum=0, maximum=_MAX_ENTRIES)):
        mapping = _read_mapping(entry, f"/peerMappings/{index}")
        if mappings.setdefault((mapping.source, mapping.name.casefold(), mapping.domain), mapping) is not mapping:
            raise MalformedError(f"/peerMappings/{index}", f"{mapping.name!r} is mapped twice for {mapping.source}")
    links: dict[tuple[DeclaredLink, str], None] = {}
    for index, entry in enumerate(reader.read_list("declaredLinks", minimum=0, maximum=_MAX_ENTRIES)):
        if (key := _read_link(entry, f"/declaredLinks/{index}")) in links:
            raise MalformedError(f"/declaredLinks/{index}", "the link is declared twice")
        links[key] = None
    reader.end()

    # A cable may be declared for both CDP and LLDP. Either entry can name the gateway.
    gateways = {link: link for link, _ in links if link.is_gateway}
    return DeclaredGraph(mappings, tuple(dict.fromkeys(gateways.get(link, link) for link, _ in links)))


def _read_mapping(entry: JsonValue, pointer: str) -> PeerMapping:
    reader = StrictReader(entry, pointer)
    source, domain = _read_source(reader, required=True)
    name = _read_text(reader, "observedPeer")
    mapping = PeerMapping(
        source, name, _read_identity(reader, "physicalID"), reader.read_bool("external", default=False), domain
    )
    reader.end()
    return mapping


def _read_link(entry: JsonValue, pointer: str) -> tuple[DeclaredLink, str]:
    """Parse a declared link, and return it with its `source`, which tells two entries for one cable apart."""
    reader = StrictReader(entry, pointer)
    local = _read_identity(reader, "local")
    peer = _read_identity(reader, "peer")
    source, domain = _read_source(reader, required=False)
    if source in _ROUTING_SOURCES:  # a BGP session has no interface
        near, far = (
            reader.read_str(name, default="").strip()[:_MAX_LENGTH] for name in ("interface", "remoteInterface")
        )
        link = DeclaredLink(local, "" if source == "bgp" else near, peer, far, source, domain)
    else:
        near = _read_text(reader, "interface")
        far = _read_text(reader, "remoteInterface")
        link = DeclaredLink(local, near, peer, far, is_gateway=reader.read_bool("gateway", default=False))
    reader.end()
    return link, source


def _read_source(reader: StrictReader, *, required: bool) -> tuple[str, str]:
    """Parse and return an entry's `source` (its protocol) and its routing domain, which is "" for the default."""
    source = reader.read_str("source", default=None if required else "")
    if source not in (*DISCOVERY_SOURCES, *_ROUTING_SOURCES) and (required or source):
        raise MalformedError(reader.pointer_for("source"), "source must be cdp, lldp, bgp, ospf or isis")
    domain = reader.read_str("routingDomain", default="")
    if domain and source not in _ROUTING_SOURCES:
        raise MalformedError(reader.pointer_for("routingDomain"), "routingDomain needs the source bgp, ospf or isis")
    return source, "" if domain == "default" else domain


def _read_text(reader: StrictReader, name: str) -> str:
    text = reader.read_str(name).strip()
    if not 1 <= len(text) <= _MAX_LENGTH:
        raise MalformedError(reader.pointer_for(name), f"{name} must have 1 to {_MAX_LENGTH} characters")
    return text


def _read_identity(reader: StrictReader, name: str) -> str:
    try:
        return canonical_identity(reader.read_str(name))
    except Refused as error:
        raise MalformedError(reader.pointer_for(name), error.message) from error
