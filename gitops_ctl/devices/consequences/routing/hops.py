"""One step of a packet: to the next router, or to the end of its path."""

from dataclasses import dataclass
from enum import Enum, IntEnum
from typing import NamedTuple

from gitops_ctl.devices.consequences.filters.model import AccessList
from gitops_ctl.devices.consequences.model import Cause
from gitops_ctl.devices.consequences.routing.segments import Attachment, Router


class PathEnd(Enum):
    """Where a path ends."""

    SUBNET = "in the subnet of an interface"
    ROUTER = "at an address of the router itself"
    OUTSIDE = "at a router or firewall that is not managed"
    UNKNOWN = "on a route that is not computed"
    DROP = "nowhere"


class Evidence(IntEnum):
    """How much speaks for a path, which is as good as its weakest hop. A change that lowers it for a need is held."""

    GUESSED = 0
    """Nothing rules it out, as with a neighbor that may accept another timer."""
    EXPECTED = 1
    """It needs a tunnel, or a route from a router that is not managed and whose session stays as it is."""
    COMPUTED = 2
    """The data has all its routes, but a setting such as a summary or a tracked object may hold one back."""
    CERTAIN = 3


@dataclass(frozen=True, slots=True, eq=False)
class Hop:
    """Has either the next `router`, or an `end`.

    Attributes:
        out, entry: the interfaces by which the packet leaves and arrives, where it passes any.
        cause: of a drop.
        doubt: why the packet may not take this hop.
        evidence: what speaks for the hop despite that doubt.
        lists: those of its interfaces, if they do nothing else to a packet.
    """

    out: Attachment | None = None
    entry: Attachment | None = None
    router: Router | None = None
    end: PathEnd | None = None
    cause: Cause | None = None
    doubt: str = ""
    evidence: Evidence = Evidence.COMPUTED
    lists: tuple[AccessList, ...] | None = None

    def weaken(self, evidence: Evidence, doubt: str) -> Evidence:
        """Return the evidence for a path after this hop. `doubt` is that about the path so far."""
        return min(evidence, self.evidence, Evidence.COMPUTED) if doubt or self.doubt else evidence


def enter(
    entry: Attachment, *, out: Attachment | None = None, doubt: str = "", evidence: Evidence = Evidence.COMPUTED
) -> Hop:
    """Return the hop into a router's interface."""
    lists = None
    if not (entry.features.alters_traffic or (out and out.features.alters_traffic)):
        lists = tuple(item.access_list for item in (out.outbound if out else None, entry.inbound) if item)
    return Hop(out, entry, entry.router, doubt=doubt, evidence=evidence, lists=lists)


def drop(cause: Cause, doubt: str = "") -> Hop:
    """Return the hop that ends a path with a drop."""
    return Hop(end=PathEnd.DROP, cause=cause, doubt=doubt)


class Route(NamedTuple):
    """A route of one router. With a `doubt`, it may be missing, so that the next best one counts too.

    Attributes:
        source: `CONNECTED`, `STATIC`, or the name of a process.
    """

    distance: int
    source: str
    hops: tuple[Hop, ...]
    doubt: str = ""
