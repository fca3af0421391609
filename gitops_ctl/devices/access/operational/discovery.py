"""Tells the hosts among CDP and LLDP neighbors from switches and routers, for all drivers. No I/O."""

import re
from collections.abc import Iterable, Sequence, Set
from dataclasses import replace
from typing import Final

from gitops_ctl.devices.access.operational.health import HealthEntry
from gitops_ctl.devices.access.operational.model import ObservedNeighbor
from gitops_ctl.devices.model.neighbors import Announcement, Capability, NeighborRole

_CDP_LETTERS: Final = {"H": "Host", "P": "Phone", "R": "Router", "S": "Switch", "T": "Trans-Bridge"}
_HYPERVISOR: Final = "VMware ES"
"""ESXi, as `show cdp neighbors` cuts it. It announces a virtual switch, which forwards nothing between its uplinks."""
_LLDP_LETTERS: Final = {"B": "bridge", "R": "router", "S": "station", "T": "telephone", "W": "access-point"}
_MAC_ADDRESS: Final = re.compile(r"[0-9a-f]{4}(?:\.[0-9a-f]{4}){2}|[0-9a-f]{2}(?:[:-][0-9a-f]{2}){5}", re.IGNORECASE)
_ACCESS_POINT: Final = re.compile(r"Cisco AP Software|K9W[78]-M")


def classify_cdp(capabilities: str, platform: str) -> NeighborRole:
    """Return the role of a CDP neighbor. Its capabilities may be words, or the letters of `show cdp neighbors`."""
    words = _split_cdp_words(capabilities)
    if "Phone" in words:
        return NeighborRole.PHONE

    # An access point announces Trans-Bridge, and some models Router too.
    is_access_point = "Trans-Bridge" in words and "Switch" not in words
    if "Host" in words or is_access_point or _HYPERVISOR in platform:
        return NeighborRole.HOST
    return NeighborRole.NETWORK


def classify_lldp(capabilities: Set[str], description: str, *, has_mac_port: bool) -> NeighborRole:
    """Return the role of an LLDP neighbor. `has_mac_port` says that it names its port by a MAC address."""
    # A phone is a bridge too, for the computer behind it, and so is an access point.
    if "telephone" in capabilities:
        return NeighborRole.PHONE
    if capabilities & {"access-point", "station"} or _HYPERVISOR in description or _ACCESS_POINT.search(description):
        return NeighborRole.HOST

    if capabilities & {"bridge", "router"}:
        is_host = has_mac_port and "Linux" in description  # a server with containers or virtual machines
    else:
        is_host = has_mac_port or bool(capabilities)  # some switches announce none
    return NeighborRole.HOST if is_host else NeighborRole.NETWORK


def classify_lldp_letters(letters: str, description: str, port: str) -> NeighborRole:
    """Return the role of an LLDP neighbor whose capabilities are letters, such as `B,R`. `port` is its port ID."""
    return classify_lldp(
        split_lldp_letters(letters), description, has_mac_port=_MAC_ADDRESS.fullmatch(port) is not None
    )


def split_lldp_letters(letters: str) -> set[str]:
    """Return the capabilities that letters such as `B,R` stand for."""
    enabled = set(letters.replace(" ", "").split(",")) - {"", "N/A"}
    return {_LLDP_LETTERS.get(letter, "other") for letter in enabled}


def _split_cdp_words(capabilities: str) -> set[str]:
    return {_CDP_LETTERS.get(word, word) for word in capabilities.replace(",", " ").split()}


def read_cdp_capability(capabilities: str) -> Capability:
    """Return whether a CDP neighbor routes. The letter `r` is a repeater."""
    words = _split_cdp_words(capabilities)
    if "Router" in words:
        return Capability.ROUTER
    return Capability.SWITCH if "Switch" in words else Capability.UNKNOWN


def read_lldp_capability(enabled: Set[str]) -> Capability:
    """Return whether an LLDP neighbor routes, by the capabilities that it has enabled."""
    if "router" in enabled:
        return Capability.ROUTER
    return Capability.SWITCH if "bridge" in enabled else Capability.UNKNOWN


def select_port_name(port: str) -> str:
    """Return the port ID of an LLDP neighbor, or "" if it is a MAC address, which no configuration names."""
    return "" if _MAC_ADDRESS.fullmatch(port) else port


def join_protocols(cdp: Iterable[ObservedNeighbor], lldp: Iterable[ObservedNeighbor]) -> tuple[ObservedNeighbor, ...]:
    """Return the neighbors of both protocols, sorted.

    By LLDP an access point can look like a switch. So where CDP shows only hosts, an LLDP neighbor is a host too.
    """
    neighbors = list(cdp)
    host_ports = {item.interface for item in neighbors} - {item.interface for item in neighbors if not item.is_host}
    for item in lldp:
        if item.interface in host_ports and not item.is_host:
            neighbors.append(replace(item, role=NeighborRole.HOST))
        else:
            neighbors.append(item)
    return tuple(sorted(neighbors))


def build_health_entries(neighbors: Sequence[ObservedNeighbor]) -> list[HealthEntry]:
    """Return CDP and LLDP neighbors as entries for the network check, in the order of their ports."""
    return [
        HealthEntry(
            "CDP" if item.source == "cdp" else "LLDP",
            item.id,
            "present",
            True,
            item.interface,
            is_edge=item.is_host,
            serial=item.serial,
            announced_addresses=item.addresses,
        )
        for item in sorted(neighbors, key=lambda item: (item.source, item.interface))
    ]


def get_announcement(entry: HealthEntry) -> Announcement:
    """Return what the neighbor of a CDP or LLDP entry says about itself."""
    role = NeighborRole.HOST if entry.is_edge else NeighborRole.NETWORK
    return Announcement(entry.name, role, entry.serial, entry.announced_addresses)
