"""What a device sees of the network, and what a change of its configuration means for that. A driver fills both."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import ip_address, ip_network
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.network_checks import EntryType

SHUT: Final = "shut down"
"""The state of an interface that is configured to be down."""


class HealthEntry(NamedTuple):
    """One neighbor, interface, member of a port channel, route, or target of a ping.

    Attributes:
        name: the neighbor's ID in its protocol, the interface, the port channel, or the prefix.
        state: in the protocol's words.
        interface: the full name of the local interface, if the protocol reports one.
        vrf: empty for the global table.
        family: tells several sessions with one neighbor apart: an address family, a version, a level or a source.
        address, local_address: of the neighbor, and of the interface.
        hold_s: the longest time for which the entry stays up after the neighbor has fallen silent.
        received, sent: numbers of prefixes, if the protocol counts them.
        is_edge: a host, or a port without a switch or router behind it. People unplug those at any time.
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

    @property
    def key(self) -> tuple[str, ...]:
        """Identifies the entry in another read. A cable stays the same when the device behind it is renamed."""
        return self.type, "" if self.type in ("LLDP", "CDP") else self.name, self.interface, self.vrf, self.family

    @property
    def label(self) -> str:
        """For example `OSPF 10.0.0.2 on Vlan10`."""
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
    """What a change is meant to do to the network. The defaults suit a change of which nothing is known.

    Attributes:
        is_harmless: it cannot affect any entry.
        ends: returns True for an entry that the change itself removes or shuts down.
        withdraws: it stops advertising prefixes, so neighbors may be sent none.
        interfaces: those whose settings change.
        hold_s: the longest hold time that it sets.
    """

    is_harmless: bool = False
    ends: Callable[[HealthEntry], bool] = lambda _entry: False
    withdraws: bool = False
    interfaces: frozenset[str] = frozenset()
    hold_s: int = 0


def normalize_address(text: str) -> str:
    """Return one spelling for an IPv6 address or prefix, and any other text as it is."""
    if ":" in text:
        with suppress(ValueError):
            return str(ip_network(text) if "/" in text else ip_address(text))
    return text
