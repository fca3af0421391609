"""Compares what a device saw of the network before a change with what it sees afterwards. No I/O.

What was up before must be up after, unless the change itself ends it. What was down before counts for nothing, so that a
repair can always be written.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Final

from gitops_ctl.api.cisco.network_checks import MAX_SETTLE_S, Expectation
from gitops_ctl.devices.access.operational.health import SHUT, ChangeImpact, HealthEntry, normalize_address
from gitops_ctl.devices.model.interfaces import is_same_interface

LINK_SETTLE_S: Final = 10
"""A port that the change breaks is down by then."""
_TIMER_MARGIN_S: Final = 5
ROUTING_TYPES: Final = ("BGP", "OSPF", "ISIS", "BFD")
_LINK_TYPES: Final = ("Interface", "LACP", "LLDP", "CDP")


def compute_settle_s(before: Iterable[HealthEntry], impact: ChangeImpact) -> int:
    """Return the time after which a neighbor that the change has silenced is shown as lost."""
    if impact.is_harmless:
        return 0
    timers = [
        max(entry.hold_s, impact.hold_s) if entry.type == "OSPF" else entry.hold_s
        for entry in before
        # LACP runs on one cable, so only the settings of that port can silence it.
        if entry.is_up and (entry.type != "LACP" or entry.interface in impact.interfaces)
    ]
    return min(max(max(timers, default=0) + _TIMER_MARGIN_S, LINK_SETTLE_S), MAX_SETTLE_S)


def list_losses(before: Sequence[HealthEntry], after: Sequence[HealthEntry], impact: ChangeImpact) -> list[str]:
    """Describe each entry that was up and no longer works, without those that the change is meant to end."""
    now = {entry.key: entry for entry in after}
    changed = [(old, new) for old in before if old.is_up and (new := now.get(old.key)) != old]
    down = [old for old, new in changed if new is None or not new.is_up]
    lost = _select_unintended(down, [entry for entry in after if entry.state == SHUT], impact) if down else []
    lost = [entry for entry in lost if not entry.is_edge] + _select_edge_ports(before, lost, impact.interfaces)
    losses = [f"{old.label}: {old.state}, now {now[old.key].state if old.key in now else 'gone'}" for old in lost]
    losses += (
        text for old, new in changed if new is not None and new.is_up for text in _compare_prefixes(old, new, impact)
    )
    return list(dict.fromkeys(losses))


def _select_unintended(
    down: Sequence[HealthEntry], shut: Iterable[HealthEntry], impact: ChangeImpact
) -> list[HealthEntry]:
    shut_names = {entry.name for entry in shut}
    ended = {
        entry for entry in down if impact.ends(entry) or (entry.type in _LINK_TYPES and entry.interface in shut_names)
    }
    # BFD watches a neighbor only for as long as a routing protocol asks for that.
    addresses = {entry.address for entry in ended}
    return [entry for entry in down if entry not in ended and not (entry.type == "BFD" and entry.address in addresses)]


def _select_edge_ports(
    before: Iterable[HealthEntry], lost: Iterable[HealthEntry], touched: Collection[str]
) -> list[HealthEntry]:
    """Single hosts come and go. The change is at fault if most of the ports that it sets go down, or most of the others."""
    down = [entry for entry in lost if entry.is_edge and entry.type == "Interface"]
    up = [entry for entry in before if entry.is_edge and entry.type == "Interface" and entry.is_up] if down else []
    selected = []
    for is_touched, least in ((True, 1), (False, 2)):
        group = [entry for entry in down if (entry.name in touched) is is_touched]
        if len(group) >= least and 2 * len(group) > sum((entry.name in touched) is is_touched for entry in up):
            selected += group
    return selected


def _compare_prefixes(old: HealthEntry, new: HealthEntry, impact: ChangeImpact) -> Iterator[str]:
    """A policy may be meant to filter prefixes, so only the loss of all counts."""
    if old.received and not new.received:
        yield f"{old.label}: {old.received} {old.family} prefixes received, now none"
    if old.sent and not new.sent and not impact.withdraws:
        yield f"{old.label}: {old.sent} {old.family} prefixes sent, now none"


def is_named(entry: HealthEntry, name: str) -> bool:
    """Return True if a name in Git is that of the entry, of its neighbor's address or of its interface."""
    return normalize_address(name).casefold() in (entry.name.casefold(), entry.address) or is_same_interface(
        name, entry.interface
    )


def describe_expectation(expected: Expectation) -> str:
    """Return a text that identifies an expectation."""
    vrf = f" in VRF {expected.vrf}" if expected.vrf else ""
    prefixes = f" with {expected.min_prefixes} prefixes" if expected.min_prefixes else ""
    return f"{expected.type} {expected.name}{vrf}{prefixes}"


def find_unmet(expected: Expectation, entries: Iterable[HealthEntry]) -> str:
    """Return what the device has instead of an expected entry, or "" if it has that."""
    found = [entry for entry in entries if entry.type == expected.type and is_named(entry, expected.name)]
    if expected.type in ("BGP", "Route", "Ping"):
        found = [entry for entry in found if entry.vrf == (expected.vrf or "")]
    if not (up := [entry for entry in found if entry.is_up]):
        return found[0].state if found else "missing"
    received = max(entry.received or 0 for entry in up)
    return f"up with {received}" if received < (expected.min_prefixes or 0) else ""
