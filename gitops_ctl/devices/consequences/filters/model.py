"""The access lists in the summary of a switch, with object groups and the names of ports expanded."""

from typing import Final, Literal, TypeAlias

from gitops_ctl.devices.consequences.summary_part import SummaryPart

Ranges: TypeAlias = tuple[tuple[int, int], ...]
"""Numbers, as the first and the last of each range. An address is its 32 bits."""

ALL_PROTOCOLS: Final[Ranges] = ((0, 255),)
ALL_ADDRESSES: Final[Ranges] = ((0, 2**32 - 1),)
ALL_PORTS: Final[Ranges] = ((0, 65535),)

ICMP: Final = 1
TCP: Final = 6
UDP: Final = 17
PROTOCOLS: Final = {
    "icmp": ICMP,
    "igmp": 2,
    "ipinip": 4,
    "tcp": TCP,
    "udp": UDP,
    "gre": 47,
    "esp": 50,
    "ahp": 51,
    "eigrp": 88,
    "ospf": 89,
    "nos": 94,
    "pim": 103,
    "pcp": 108,
}
"""The protocols that IOS has a word for."""


class Match(SummaryPart, frozen=True):
    """The packets that have one of these values in each field.

    Attributes:
        destination_ports, source_ports: for ICMP, the types and the codes.
        is_established: True for the TCP segments that `established` matches, False for the others, None for both.
    """

    protocols: Ranges = ALL_PROTOCOLS
    sources: Ranges = ALL_ADDRESSES
    destinations: Ranges = ALL_ADDRESSES
    destination_ports: Ranges = ALL_PORTS
    source_ports: Ranges = ALL_PORTS
    is_established: bool | None = None


class Netmasks(SummaryPart, frozen=True):
    """The sides of an entry that have a subnet mask in the place of the wildcard, each as its address and that mask.

    Attributes:
        condition: that of the entry, without these masks.
    """

    source: tuple[int, int] | None = None
    destination: tuple[int, int] | None = None
    condition: str = ""


class Entry(SummaryPart, frozen=True):
    """One `permit` or `deny`.

    Attributes:
        position: its index among the entries of the list in the data.
        matches: several, if it names a group of services.
        condition: what else a packet needs that the model does not know, such as `time-range NIGHT`. The entry then
            may or may not decide the packets of `matches`.
        is_rare: no ordinary packet meets that condition, as with `fragments`.
    """

    sequence: int
    position: int
    permits: bool
    matches: tuple[Match, ...]
    condition: str = ""
    is_rare: bool = False
    netmasks: Netmasks | None = None

    @property
    def meaning(self) -> tuple[bool, tuple[Match, ...], str]:
        """What it does, whatever its number."""
        return self.permits, self.matches, self.condition


class AccessList(SummaryPart, frozen=True, cache_hash=True):
    """A standard or extended list, with its entries in the order in which they are tried.

    IOS admits everything through a list that has no entries, or does not exist. `pointer` is empty if the data lacks it.
    """

    name: str
    pointer: str = ""
    entries: tuple[Entry, ...] = ()

    def find_pointer(self, entry: Entry | None) -> str:
        """Return the JSON pointer of an entry. The implicit deny has that of the last one."""
        if not self.entries:
            return self.pointer
        return f"{self.pointer}/entries/{(entry or self.entries[-1]).position}"


class ListUse(SummaryPart, frozen=True):
    """A place where a list filters.

    Attributes:
        place: the full name of an interface, a range of lines such as `vty 0 4`, or a service such as `SNMP`.
        pointer: of the key that names the list.
        lines: the first and the last number of those vty lines.
    """

    name: str
    kind: Literal["interface", "vty", "service"]
    place: str
    direction: Literal["in", "out"]
    pointer: str
    lines: tuple[int, int] | None = None
