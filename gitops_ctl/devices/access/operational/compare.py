"""Compares what a device saw of the network before a change with what it sees afterwards. No I/O.

What was up before must be up after, unless it is meant to end or is only a host. What was down before counts for nothing,
so that a repair can always be written. Shutting down an uplink does not end the routing neighbors behind it on purpose,
whereas taking the interface out of the protocol does.
"""

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from gitops_ctl.api.cisco.network_checks import Expectation
from gitops_ctl.api.names import MAX_SETTLE_S
from gitops_ctl.devices.access.operational.gateway_groups import GATEWAY_TYPES, has_lost_peer
from gitops_ctl.devices.access.operational.health import (
    SHUT_BY_NEIGHBOR,
    STANDBY,
    ChangeImpact,
    HealthEntry,
    normalize_address,
)
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.access.operational.interface_excuses import InterfaceExcuses
from gitops_ctl.devices.model.interfaces import is_same_interface

LINK_SETTLE_S: Final = 10
"""The shortest wait before a check. A port that the change breaks is down by then."""
_TIMER_MARGIN_S: Final = 5
ROUTING_TYPES: Final = ("BGP", "OSPF", "ISIS", "EIGRP", "BFD", *GATEWAY_TYPES)
_TIMER_TYPES: Final = ("OSPF", "EIGRP", *GATEWAY_TYPES)
"""The protocols in which a new timer applies without a new session."""


def compute_settle_s(before: Iterable[HealthEntry], impact: ChangeImpact) -> int:
    """Return the seconds to wait after a change until a neighbor that it has silenced would be shown as lost.

    That is the longest hold time plus a margin, within fixed bounds. It is 0 for a harmless change.
    """
    if impact.is_harmless:
        return 0
    longest_s = max((compute_hold_s(entry, impact) for entry in before if entry.is_up), default=0)
    return min(max(longest_s + _TIMER_MARGIN_S, LINK_SETTLE_S), MAX_SETTLE_S)


def compute_hold_s(entry: HealthEntry, impact: ChangeImpact) -> int:
    """Return how long an entry can stay up after the change has silenced its neighbor."""
    # LACP runs on one cable, so only the settings of that port can silence it.
    if entry.type == "LACP" and entry.interface not in impact.interfaces:
        return 0
    return max(entry.hold_s, impact.hold_s) if entry.type in _TIMER_TYPES else entry.hold_s


@dataclass(frozen=True, slots=True)
class LossExcuses:
    """Reasons, from outside a device's own data, why a lost neighbor, interface or prefix is no fault of a change.

    Attributes:
        is_ignored: True for an entry that is not compared at all.
        is_ended: True for an entry that another device is known to have ended.
        withdrawn: the number of prefixes that another device has withdrawn on purpose.
    """

    is_ignored: Callable[[HealthEntry], bool] = lambda _entry: False
    is_ended: Callable[[HealthEntry], bool] = lambda _entry: False
    withdrawn: float = 0


class NetworkComparison:
    """Finds the neighbors, interfaces and routes that one device has lost between two reads.

    Attributes:
        excused: the entries that were up and are not now, for a reason that is no fault of the change.
        lost: the other such entries.
    """

    def __init__(
        self, before: NetworkState, after: NetworkState, impact: ChangeImpact, excuses: LossExcuses = LossExcuses()
    ) -> None:
        self.before = before
        self.after = after
        self._impact = impact
        self._excuses = excuses
        self._now = {entry.key: entry for entry in after.entries}
        self._changed = [(old, new) for old in before.entries if old.is_up and (new := self._now.get(old.key)) != old]
        down = [old for old, new in self._changed if new is None or not new.is_up or has_lost_peer(old, new)]
        self.excused = {entry for entry in down if self._is_ended(entry) or self._is_explained(entry)}
        # BFD watches a neighbor only for as long as a routing protocol asks for that.
        addresses = {entry.address for entry in self.excused if not excuses.is_ignored(entry)} - {""}
        self.excused.update(entry for entry in down if entry.type == "BFD" and entry.address in addresses)
        self.lost = [entry for entry in down if entry not in self.excused]

    def list_losses(self) -> list[str]:
        """Describe each entry that is lost, and each BGP session that has lost all its prefixes in one direction."""
        losses = [f"{old.label}: {old.state}, now {self._get_state(old)}" for old in self.lost if not old.is_need]
        if needs := [old for old in self.lost if old.is_need]:
            losses.append(self._describe_needs(needs))
        for old, new in self._changed:
            losses += self._compare_prefixes(old, new) if new is not None and new.is_up else ()
        return list(dict.fromkeys(losses))

    def _describe_needs(self, lost: Sequence[HealthEntry]) -> str:
        """Name the first route, and all of them in one line for `checks`. The servers often go with the way out."""
        first = lost[0]
        others = f", and {len(lost) - 1} more lost" if len(lost) > 1 else ""
        names = ", ".join(dict.fromkeys(old.name for old in lost))
        hint = f"if that is meant, add to `checks` of the changed switch: `ignore: [{names}]`"
        return f"{first.label}: {first.state}, now {self._get_state(first)}{others} ({hint})"

    def _get_state(self, old: HealthEntry) -> str:
        return self._now[old.key].state if old.key in self._now else "gone"

    def _is_ended(self, entry: HealthEntry) -> bool:
        """Return True if a neighbor or port is ignored, or was ended on purpose by this change or another device."""
        excuses = self._excuses
        return excuses.is_ignored(entry) or excuses.is_ended(entry) or self.after.intent.ends(entry, self.before.intent)

    @cached_property
    def _excused_interfaces(self) -> set[str]:
        return InterfaceExcuses(self.before, self.after, self._impact, self._is_ended).excused

    def _is_explained(self, old: HealthEntry) -> bool:  # noqa: PLR0911  one rule for each protocol
        """Return True if the protocol of a lost entry shows a cause that is no fault of the change."""
        match old.type:
            case "Interface":
                return old.name in self._excused_interfaces
            case "CDP" | "LLDP":
                return old.is_edge or old.interface in self._excused_interfaces
            case "LACP":
                # A bundle that has too few active members is a loss of its own.
                is_spare = self._get_state(old) == STANDBY or bool(self._list_up_beside(old))
                return is_spare or not self._excused_interfaces.isdisjoint((old.interface, old.name))
            case "BGP":
                return self._get_state(old) == SHUT_BY_NEIGHBOR
            case "OSPF":  # the same neighbor, with another router ID
                return any(
                    new.address == old.address != "" and new.family == old.family for new in self._list_up_beside(old)
                )
            case "EIGRP":  # the same neighbor, after both ends have got another subnet or AS
                return _count_on_link(old, self.after) >= _count_on_link(old, self.before)
            case "HSRP" | "VRRP":
                return old.interface in self._excused_interfaces
            case "ISIS":
                # A level may go if the other stays, and either this change says so or it leaves IS-IS alone.
                has_other_level = any(new.name == old.name for new in self._list_up_beside(old))
                return has_other_level and not (self._impact.affects_isis and self.after.intent.runs_level(old))
        return False

    def _list_up_beside(self, old: HealthEntry) -> list[HealthEntry]:
        """Return the entries of the same protocol that are up now on the same interface."""
        return [
            new for new in self.after.entries if new.is_up and (new.type, new.interface) == (old.type, old.interface)
        ]

    @cached_property
    def withdrawn(self) -> float:
        """How many prefixes the device may have stopped advertising without any fault."""
        old = self.before.intent.list_origins()
        new = self.after.intent.list_origins()
        statements = 0.0
        if old is not None and new is not None:
            statements = math.inf if old.redistributed - new.redistributed else len(old.single - new.single)
        learned = sum(entry.received or 0 for entry in self.excused)
        connected = sum(self._count_subnets(entry) for entry in self.excused if entry.type == "Interface")
        return self._excuses.withdrawn + statements + learned + connected

    def _count_subnets(self, interface: HealthEntry) -> int:
        settings = self.before.intent.interfaces.get(interface.name)
        return max(len(settings.addresses) if settings else 0, bool(interface.local_address))

    def _compare_prefixes(self, old: HealthEntry, new: HealthEntry) -> Iterator[str]:
        """Describe a BGP session that has lost all its received prefixes, or all that it sent, unless it is ignored.

        Fewer prefixes are no loss, because a policy may filter them. Nor is it one if all sent ones may have been
        withdrawn on purpose.
        """
        if old.received and not new.received and not self._excuses.is_ignored(old):
            yield f"{old.label}: {old.received} {old.family} prefixes received, now none"
        if old.sent and not new.sent and not self._excuses.is_ignored(old) and old.sent > self.withdrawn:
            yield f"{old.label}: {old.sent} {old.family} prefixes sent, now none"


def _count_on_link(neighbor: HealthEntry, state: NetworkState) -> int:
    """Count the live neighbors that have the protocol, interface, VRF and IP version of this one."""

    def identify_link(entry: HealthEntry) -> tuple[object, ...]:
        return entry.type, entry.interface, entry.vrf, ":" in entry.address

    return sum(entry.is_up and identify_link(entry) == identify_link(neighbor) for entry in state.entries)


def is_ignored(entry: HealthEntry, names: Sequence[str]) -> bool:
    """Return True if one of `names`, from `checks.ignore`, is the entry's name, neighbor address or interface."""
    return any(is_named(entry, name) for name in names)


def is_named(entry: HealthEntry, name: str) -> bool:
    """Return True if a name in Git is that of the entry, of its neighbor's address or of its interface."""
    return normalize_address(name).casefold() in (entry.name.casefold(), entry.address) or is_same_interface(
        name, entry.interface
    )


def describe_expectation(expected: Expectation) -> str:
    """Return the text that identifies an entry of `checks.expect`, such as `BGP 10.0.0.2 in VRF a with 5 prefixes`."""
    vrf = f" in VRF {expected.vrf}" if expected.vrf else ""
    prefixes = f" with {expected.min_prefixes} prefixes" if expected.min_prefixes else ""
    return f"{expected.type} {expected.name}{vrf}{prefixes}"


def find_unmet(expected: Expectation, entries: Iterable[HealthEntry]) -> str:
    """Return "" if the observed entries meet an entry of `checks.expect`, and otherwise what the device has instead.

    That is `missing`, the state of an entry that is down, or `up with N` if it has received too few prefixes.
    """
    found = [
        entry
        for entry in entries
        if entry.type == expected.type and not entry.is_need and is_named(entry, expected.name)
    ]
    if expected.type in ("BGP", "Route", "Ping"):
        found = [entry for entry in found if entry.vrf == (expected.vrf or "")]
    if not (up := [entry for entry in found if entry.is_up]):
        return found[0].state if found else "missing"
    received = max(entry.received or 0 for entry in up)
    return f"up with {received}" if received < (expected.min_prefixes or 0) else ""
