"""Parses `graph.json` of the policy ConfigMap, in the format of cisco-virtual-kubelet. It is part of no hash."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.model.network_gate import DISCOVERY_SOURCES
from gitops_ctl.devices.model.strict_json import MalformedError, StrictReader, decode_object

GRAPH_KEY: Final = "graph.json"
_MAX_BYTES: Final = 256 * 1024
_MAX_ENTRIES: Final = 1024
_MAX_LENGTH: Final = 256


@dataclass(frozen=True, slots=True)
class PeerMapping:
    """The physical identity behind a name in CDP or LLDP. An external peer is not a device of the fleet."""

    source: str
    name: str
    identity: str
    is_external: bool


@dataclass(frozen=True, slots=True)
class DeclaredLink:
    """A cable as seen from `local`. Both ends are canonical physical identities."""

    local: str
    interface: str
    peer: str
    remote_interface: str


@dataclass(frozen=True, slots=True)
class DeclaredGraph:
    """The mappings by source and case-folded name, and the links."""

    mappings: Mapping[tuple[str, str], PeerMapping]
    links: tuple[DeclaredLink, ...]

    def find_mapping(self, source: str, name: str) -> PeerMapping | None:
        """Return the mapping of a neighbor. A sample lists one that both protocols report only under CDP."""
        return self.mappings.get((source, name.casefold())) or self.mappings.get(("lldp", name.casefold()))


def parse_graph(text: str) -> DeclaredGraph:
    """Parse the declared graph.

    Raises:
        Refused: it is invalid. The subject is the JSON pointer within the document.
    """
    try:
        return _read_graph(StrictReader(decode_object(text, max_bytes=_MAX_BYTES), "", nulls=True))
    except MalformedError as error:
        subject, hint = f"{GRAPH_KEY}{error.pointer}", f"correct {GRAPH_KEY} in the policy ConfigMap"
        raise Refused(error.message, code=ErrorCode.FLEET_POLICY_INVALID, subject=subject, hint=hint) from error


def _read_graph(reader: StrictReader) -> DeclaredGraph:
    if reader.read_str("version") != "v1":
        raise MalformedError("/version", "version must be v1")
    mappings: dict[tuple[str, str], PeerMapping] = {}
    for index, entry in enumerate(reader.read_list("peerMappings", minimum=0, maximum=_MAX_ENTRIES)):
        mapping = _read_mapping(entry, f"/peerMappings/{index}")
        if mappings.setdefault((mapping.source, mapping.name.casefold()), mapping) is not mapping:
            raise MalformedError(f"/peerMappings/{index}", f"{mapping.name!r} is mapped twice for {mapping.source}")
    links: dict[tuple[DeclaredLink, str], None] = {}
    for index, entry in enumerate(reader.read_list("declaredLinks", minimum=0, maximum=_MAX_ENTRIES)):
        if (key := _read_link(entry, f"/declaredLinks/{index}")) in links:
            raise MalformedError(f"/declaredLinks/{index}", "the link is declared twice")
        links[key] = None
    reader.end()
    return DeclaredGraph(mappings, tuple(dict.fromkeys(link for link, _ in links)))


def _read_mapping(entry: JsonValue, pointer: str) -> PeerMapping:
    reader = StrictReader(entry, pointer)
    source, name = _read_source(reader, required=True), _read_text(reader, "observedPeer")
    mapping = PeerMapping(
        source, name, _read_identity(reader, "physicalID"), reader.read_bool("external", default=False)
    )
    reader.end()
    return mapping


def _read_link(entry: JsonValue, pointer: str) -> tuple[DeclaredLink, str]:
    """Return a link and its source, which only tells two entries apart."""
    reader = StrictReader(entry, pointer)
    local, peer = _read_identity(reader, "local"), _read_identity(reader, "peer")
    link = DeclaredLink(local, _read_text(reader, "interface"), peer, _read_text(reader, "remoteInterface"))
    source = _read_source(reader, required=False)
    reader.end()
    return link, source


def _read_source(reader: StrictReader, *, required: bool) -> str:
    source = reader.read_str("source", default=None if required else "")
    if source not in DISCOVERY_SOURCES and (required or source):
        raise MalformedError(reader.pointer_for("source"), "source must be cdp or lldp")
    if reader.read_str("routingDomain", default=""):
        message = "routingDomain is not supported: links are compared with CDP and LLDP neighbors only"
        raise MalformedError(reader.pointer_for("routingDomain"), message)
    return source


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
