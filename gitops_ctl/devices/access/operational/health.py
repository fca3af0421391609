"""Vendor-neutral types for the check of the network around a configuration change. A driver fills them.

They describe a device's neighbors, interfaces and routes, and what a change can affect.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from ipaddress import ip_address, ip_network
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.network_checks import EntryType
from gitops_ctl.devices.model.interfaces import get_parent_interface

SHUT: Final = "shut down"
"""The state of an interface that is configured to be down."""
SHUT_BY_NEIGHBOR: Final = "shut down by the neighbor"
"""The state of a BGP session whose far end has announced that its administrator shut it down."""
ERROR_DISABLED: Final = "error-disabled"
"""The state of a port that the device has turned off, such as by BPDU guard."""
STANDBY: Final = "standby"
"""The state of a member that its bundle holds in reserve."""
DISCARDED: Final = "discarded"
"""The state of a route that leads nowhere, as one to Null0."""
NEED: Final = "need"
"""The family of an entry that stands for the best route to a server or to the way out."""
NOT_REPORTED: Final = "not reported"
"""The state of an entry that stands for a whole protocol, which is configured but missing from the device's state."""


class HealthEntry(NamedTuple):
    """One neighbor, HSRP or VRRP group, interface, member of a port channel, route, or target of a ping.

    Attributes:
        name: the neighbor's ID in its protocol, the virtual address, the interface, the port channel, or the prefix.
        state: in the protocol's words.
        interface: the full name of the local interface, if the protocol reports one.
        vrf: empty for the global table.
        family: tells several sessions with one neighbor apart: an address family, a version, a level, an AS or a source.
        process: the routing process, or the number of the group.
        address, local_address: of the neighbor or the router that a group hears, and of the interface.
        hold_s: the longest time for which the entry stays up after the neighbor has fallen silent.
        received, sent: the numbers of prefixes now, if the protocol has them. Never a count since the session began.
        lacks_count: the device was asked for `sent` and gave no number, so that is an estimate.
        is_edge: a host, or a port without a switch or router behind it. People unplug those at any time.
        reports_errors: the device would show it if it had disabled the port for an error.
        serial, announced_addresses: what a CDP or LLDP neighbor says about itself.
        is_active: the device is the group's active router or master.
        preempt_priority: the priority of a VRRP group, or 0 if it does not preempt.
        has_preempted: a VRRP master says that it got its role by its priority.
    """

    type: EntryType
    name: str
    state: str
    is_up: bool
    interface: str = ""
    vrf: str = ""
    family: str = ""
    process: str = ""
    address: str = ""
    local_address: str = ""
    hold_s: int = 0
    received: int | None = None
    sent: int | None = None
    is_edge: bool = False
    reports_errors: bool = False
    lacks_count: bool = False
    serial: str = ""
    announced_addresses: tuple[str, ...] = ()
    is_active: bool = False
    preempt_priority: int = 0
    has_preempted: bool = False

    @property
    def key(self) -> tuple[str, ...]:
        """Identifies the entry across reads. It omits the name of an LLDP or CDP neighbor, which may be renamed."""
        return self.type, "" if self.type in ("LLDP", "CDP") else self.name, self.interface, self.vrf, self.family

    @property
    def is_need(self) -> bool:
        return self.type == "Route" and self.family == NEED

    @property
    def label(self) -> str:
        """The entry's name in messages, such as `OSPF 10.0.0.2 on Vlan10`."""
        where = f" on {self.interface}" if self.interface not in ("", self.name) else ""
        return f"{self.type} {self.name}{where}" + (f" in VRF {self.vrf}" if self.vrf else "")


class RouteQuery(NamedTuple):
    """A prefix to look up. Routing tables are too large to be read whole."""

    vrf: str
    prefix: str


class PingTarget(NamedTuple):
    """An address for the device to ping."""

    vrf: str
    address: str


@dataclass(frozen=True, slots=True)
class ChangeImpact:
    """What a configuration change can affect in the network. The defaults suit a change of which nothing is known.

    Attributes:
        is_harmless: it cannot affect any neighbor, interface or route.
        settings: for each interface setting that it changes, the interfaces and templates on which it does.
        logical_settings: those settings that can take a link down only by making the device disable the port.
        affects_guards: it changes a global setting that can make the device disable any port.
        hold_s: the longest hold time that it sets.
        affects_isis: it changes a setting of IS-IS, or a key chain.
        is_global: it changes more than `settings`.
        unread_protocols: it changes these, and the driver reads no state of them.
    """

    is_harmless: bool = False
    settings: Mapping[str, frozenset[str]] = field(default_factory=dict)
    logical_settings: frozenset[str] = frozenset()
    affects_guards: bool = False
    hold_s: int = 0
    affects_isis: bool = True
    is_global: bool = True
    unread_protocols: frozenset[str] = frozenset()

    @property
    def interfaces(self) -> frozenset[str]:
        return frozenset().union(*self.settings.values())


def mark_linked_ports(entries: Sequence[HealthEntry]) -> list[HealthEntry]:
    """Return the entries with `is_edge` cleared on each interface that has a switch or router as a live neighbor.

    That includes the parent of such a subinterface, and the bundle of such a port with all its members.
    """
    seen = {
        item.interface for item in entries if item.type not in ("Interface", "LACP") and item.is_up and not item.is_edge
    }
    linked = seen | set(map(get_parent_interface, seen))
    members = [entry for entry in entries if entry.type == "LACP"]
    linked |= {member.name for member in members if member.interface in linked}
    linked |= {member.interface for member in members if member.name in linked}
    return [
        item._replace(is_edge=False) if item.type == "Interface" and item.name in linked else item for item in entries
    ]


def normalize_address(text: str) -> str:
    """Return one spelling for an IPv6 address or prefix, and any other text as it is."""
    if ":" in text:
        with suppress(ValueError):
            return str(ip_network(text) if "/" in text else ip_address(text))
    return text
