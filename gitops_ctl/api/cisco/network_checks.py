"""The checks of the network around a write of an IOSXEConfig, and their result."""

from typing import Annotated, Final, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model
from gitops_ctl.api.fields import UNIQUE, Count, DnsName, Generation, LongText, Timestamp
from gitops_ctl.api.names import MAX_SETTLE_S

MAX_EXPECTATIONS: Final = 256
MAX_PINGS: Final = 8
MAX_GROUP_MEMBERS: Final = 8
MAX_FINDINGS: Final = 20
MAX_FINDING_LENGTH: Final = 256
MAX_GAP_NAMES: Final = 20
MAX_ROUTE_LOSERS: Final = 200

CheckMode = Literal["undo", "undo-fleet", "report", "skip"]
EntryType = Literal[
    "BGP", "OSPF", "ISIS", "EIGRP", "BFD", "HSRP", "VRRP", "LACP", "LLDP", "CDP", "Interface", "Route", "Ping"
]
GapCause = Literal[
    "NoAnswer",
    "NoAccess",
    "Upgrading",
    "OtherWorker",
    "NotManaged",
    "TooMany",
    "Sampled",
    "StateUnreadable",
    "ChangedNearby",
    "ProtocolNotRead",
    "UnmetBefore",
    "TimerTooLong",
    "ModeReport",
    "ModeSkip",
    "CliBlocks",
    "Undo",
]

_Name = Annotated[str, Field(min_length=1, max_length=100, pattern=patterns.NO_SPACES)]
_Finding = Annotated[str, Field(max_length=MAX_FINDING_LENGTH)]


class Expectation(Model):
    """A neighbor, interface, route or ping that must work after a write."""

    type: EntryType
    """The protocol of a neighbor, `Interface`, `Route`, or `Ping` for an address that must answer the device."""
    name: _Name
    """A neighbor by its address, its ID or the local interface; an interface; a prefix; or a virtual or pinged address."""
    vrf: _Name | None = None
    """VRF of a BGP neighbor, a route or a ping. Defaults to the global table."""
    min_prefixes: Annotated[int, Field(ge=1, le=100_000_000)] | None = None
    """Least number of prefixes that are accepted from a BGP neighbor, in one address family."""


class ExpectedRoute(Model):
    """A destination to which the device and its managed neighbors must keep a route, if they had one."""

    address: _Name
    """Address of a DHCP, DNS or AAA server, or `0.0.0.0/0` for the way out."""
    vrf: Annotated[str, Field(max_length=256)] = ""
    """VRF of the route. Empty for the global table."""
    may_lose: Annotated[tuple[DnsName, ...], Field(max_length=MAX_ROUTE_LOSERS)] = ()
    """The devices whose loss of it the preview has foreseen."""


class ChangeGroup(Model):
    """Configurations that are written at the same time, and confirmed on all their devices or on none."""

    name: _Name
    """Identifies the change. All members have the same name and list."""
    members: Annotated[tuple[DnsName, ...], Field(min_length=2, max_length=MAX_GROUP_MEMBERS), UNIQUE]
    """Names of the IOSXEConfigs and IOSXRConfigs in this namespace, including this one."""


class NetworkChecks(Model):
    """How the device's neighbors and interfaces are compared before and after a write."""

    mode: CheckMode | None = None
    """`undo`, or no value, takes back a change that loses something. `report` only reports the loss, `skip` reads nothing.

    `undo-fleet` also takes back a confirmed change if its commit then breaks the network at another device.
    """
    outages: Literal["hold", "report"] | None = None
    """With `undo` or `undo-fleet`, a write that would cause an outage waits for a consent. `report` only previews it."""
    settle_seconds: Annotated[int, Field(ge=1, le=MAX_SETTLE_S)] | None = None
    """Time between the write and the comparison. Defaults to the longest hold time of the device's neighbors."""
    ignore: Annotated[tuple[_Name, ...], Field(max_length=256)] = ()
    """Neighbors and interfaces that may be lost. An interface includes the neighbors that the device reports on it."""
    expect: Annotated[tuple[Expectation, ...], Field(max_length=MAX_EXPECTATIONS)] = ()
    """What must be up after a write, even if it was not before."""
    group: ChangeGroup | None = None


def is_undoing(mode: str | None) -> bool:
    """Return True if a value of `checks.mode`, or the lack of one, takes back a change that loses something."""
    return mode not in ("report", "skip")


class UndoStatus(Model):
    """Result of undoing this device's change, after the same commit broke the network at another device."""

    generation: Generation
    """Generation of the spec that was to be taken back."""
    result: Literal["Undone", "Skipped", "Failed"]
    """`Skipped` means that nothing was sent. After `Failed`, no other device of the commit goes back."""
    message: LongText = ""
    """Human-readable explanation of the result."""
    at: Timestamp
    """Time of the result."""


class NetworkCheckResult(Model):
    """The last comparison of the network before and after a write."""

    generation: Generation
    """Generation of the spec that was written."""
    result: Literal["Passed", "Degraded", "Unreadable"]
    """`Degraded` means that something was lost, or that an expectation is not met."""
    at: Timestamp
    """Time of the comparison."""
    settle_seconds: Count = 0
    """Least time between the write and the comparison."""
    compared: Count = 0
    """Number of neighbors, interfaces and routes that were up before the write."""
    findings: Annotated[tuple[_Finding, ...], Field(max_length=MAX_FINDINGS)] = ()
    """The first 20 losses. With `Passed`, expectations that were unmet before too, and protocols without state."""
    proven: Annotated[tuple[_Finding, ...], Field(max_length=MAX_EXPECTATIONS)] = ()
    """The expectations that an earlier write has met. If one of them is down before a write, it does not block it."""


class CheckGap(Model):
    """Something that the check of a write left out."""

    cause: GapCause
    """Why it was left out."""
    names: Annotated[tuple[_Finding, ...], Field(max_length=MAX_GAP_NAMES)] = ()
    """The first 20 devices, sessions or protocols. Empty for `Sampled`, and if the gap is about the whole change."""
    total: Count = 0
    """Number of all of them."""


class CheckGaps(Model):
    """What the check of the last write left out."""

    generation: Generation
    """Generation of the spec that was written."""
    entries: Annotated[tuple[CheckGap, ...], Field(max_length=32)] = ()
    """One entry for each cause."""
