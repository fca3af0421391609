"""What the files of a folder say about cables, and the cabling that follows from it."""

from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.devices.access.operational.model import ObservedNeighbor
from gitops_ctl.devices.model.routes import ObservedRouting

Cable: TypeAlias = tuple[str, str, str, str]
"""The name of a device and its port, and the same for the other end."""
TABLE: Final = "table"
"""The `source` of a neighbor from a table of cables."""
TABLE_HINT: Final = "give it the columns device,port,neighbor,neighbor port, or move it out of the folder"


class OutsideNeighbor(NamedTuple):
    """A device on a port of a twin that has no twin itself, such as a firewall or a phone.

    `role` is a value of `NeighborRole`, and `capability` one of `Capability`. `protocol` is `cdp` or `lldp`; a switch
    that runs only the other one uses that.
    """

    port: str
    name: str
    far_port: str
    role: str
    protocol: str
    addresses: Sequence[str] = ()
    capability: str = ""


@dataclass(frozen=True, slots=True)
class TwinPorts:
    """What the cabling needs to know of a twin.

    Attributes:
        interfaces: the full names of its ports and other interfaces.
        trunks: the ports that are trunks without PortFast, and so are meant for a switch or router.
        channels: the port channel of each port that is in one.
        discovery: the protocols that it runs, of `cdp` and `lldp`.
        is_cut_off: its text lacks its end, so the device may have more interfaces.
    """

    name: str
    hostname: str
    interfaces: tuple[str, ...]
    shut_ports: frozenset[str]
    trunks: tuple[str, ...]
    channels: dict[str, str]
    addresses: tuple[str, ...]
    discovery: frozenset[str]
    is_cut_off: bool = False


class ProblemKind(StrEnum):
    """Why a line about a cable has no effect, or less than it seems to have."""

    UNREADABLE = "Unreadable"
    NO_TWIN = "NoTwin"
    SEVERAL_TWINS = "SeveralTwins"
    NO_PORT = "NoPort"
    CONTRADICTION = "Contradiction"
    NOT_REPORTED = "NotReported"
    NOT_CONNECTED = "NotConnected"
    UNKNOWN_STATUS = "UnknownStatus"


class CablingProblem(NamedTuple):
    """A line about a cable that has no effect, or less than it seems to have."""

    file: Path
    line: int
    reason: ProblemKind
    message: str


class ListedCable(NamedTuple):
    """One line's statement that `device` has a neighbor. All names and ports are as the file spells them."""

    file: Path
    line: int
    device: str
    neighbor: ObservedNeighbor
    is_detailed: bool = False


class ListedHosts(NamedTuple):
    """The VLANs with hosts on each port of `device`, from `show mac address-table`. All is as the file spells it."""

    file: Path
    device: str
    vlans: Mapping[str, Set[int]]


class ListedRouting(NamedTuple):
    """The routes and routing neighbors of `device`, whose name is as the file spells it."""

    file: Path
    device: str
    routing: ObservedRouting


@dataclass(slots=True)
class CableSources:
    """All that a folder says about cables, and the files that say it.

    Attributes:
        sheets: the spreadsheets among those files in which a row names a twin and one of its ports.
        planned: the cables that a table lists as not connected.
        skipped: for each file that is neither a backup nor about cables, why it is not.
        damaged: those of them that are spreadsheets, and could not be read.
    """

    files: set[Path] = field(default_factory=set)
    sheets: set[Path] = field(default_factory=set)
    listed: list[ListedCable] = field(default_factory=list)
    planned: list[ListedCable] = field(default_factory=list)
    hosts: list[ListedHosts] = field(default_factory=list)
    routings: list[ListedRouting] = field(default_factory=list)
    skipped: dict[Path, str] = field(default_factory=dict)
    damaged: set[Path] = field(default_factory=set)
    problems: list[CablingProblem] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class TwinCabling:
    """The cables between twins, and by twin the neighbors that have none.

    Attributes:
        unlinked: by twin, the ports that have no link: its spare trunks, and those whose cable is only planned.
        learned: by twin and the full name of a port or port channel, the VLANs in which it has hosts.
    """

    cables: tuple[Cable, ...]
    outside: Mapping[str, Sequence[OutsideNeighbor]]
    unlinked: Mapping[str, Sequence[str]]
    learned: Mapping[str, Mapping[str, Sequence[int]]]
    problems: Sequence[CablingProblem]
    routings: Mapping[str, ObservedRouting] = field(default_factory=dict)
