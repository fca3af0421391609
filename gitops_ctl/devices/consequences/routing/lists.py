"""Passes the packets of a need through the list on an interface, and says which entry stops them."""

from collections.abc import Iterable
from functools import lru_cache
from typing import NamedTuple

from gitops_ctl.devices.consequences.filters.evaluate import FilterResult, filter_packets
from gitops_ctl.devices.consequences.filters.model import ALL_ADDRESSES, AccessList, Entry
from gitops_ctl.devices.consequences.filters.netmasks import resolve_netmasks
from gitops_ctl.devices.consequences.filters.packets import ALL_PACKETS, NO_PACKETS, PacketSet
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.routing.segments import Filter


class Verdict(NamedTuple):
    """What a list does to some packets.

    Attributes:
        passing: those that pass or may. It is the very set that was given if that is all of them.
        is_certain: some pass whatever the conditions of its entries, such as a time range.
        forgets_some: the end of the list denies some, and not an entry that names them.
    """

    passing: PacketSet
    is_certain: bool = True
    forgets_some: bool = False


@lru_cache(maxsize=4096)  # both gateways of a VLAN have the same list, and most lists are the same before a change
def _evaluate(access_list: AccessList, packets: PacketSet) -> FilterResult:
    return filter_packets(resolve_netmasks(access_list, packets), packets)


def apply_filter(applied: Filter, packets: PacketSet) -> Verdict:
    """Return what a list does to some packets."""
    result = _evaluate(applied.access_list, packets)
    if not result.denied:
        return Verdict(packets, is_certain=bool(result.admitted))
    forgets_some = any(not item.permits and not _is_aimed(item.entry) for item in result.decisions)
    return Verdict(result.admitted | result.undecided, bool(result.admitted), forgets_some)


def select_certain(applied: Filter) -> PacketSet:
    """Return all packets that a list admits whatever the conditions of its entries."""
    return _evaluate(applied.access_list, ALL_PACKETS).admitted


def select_permitted(selector: AccessList, packets: PacketSet) -> PacketSet:
    """Return the packets that a list may select for NAT. Unlike a filter, one without entries has none."""
    if not selector.entries:
        return NO_PACKETS
    result = _evaluate(selector, packets)
    return result.admitted | result.undecided


def admits_all(packets: PacketSet, lists: Iterable[AccessList]) -> bool:
    """Return True if no list denies any of some packets, and each admits some whatever its conditions."""
    results = (_evaluate(access_list, packets) for access_list in lists)
    return all(result.admitted and not result.denied for result in results)


def _is_aimed(entry: Entry | None) -> bool:
    """Return True for an entry that names addresses. The implicit deny and `deny ip any any` name none."""
    if not entry:
        return False
    return any(match.sources != ALL_ADDRESSES or match.destinations != ALL_ADDRESSES for match in entry.matches)


def names_destinations(entry: Entry | None) -> bool:
    """Return True for an entry whose destination is narrower than `any`. Such a `deny` is a decision."""
    return entry is not None and any(match.destinations != ALL_ADDRESSES for match in entry.matches)


def find_last_denial(applied: Filter, packets: PacketSet) -> Entry | None:
    """Return the entry that denies what the earlier ones leave of some packets; None for the implicit deny."""
    denials = [item.entry for item in _evaluate(applied.access_list, packets).decisions if not item.permits]
    return denials[-1] if denials else None


def lacks_permit(applied: Filter, packets: PacketSet) -> bool:
    """Return True if a list passes none of some packets, and leaves some of them to the implicit deny."""
    return not apply_filter(applied, packets).passing and find_last_denial(applied, packets) is None


def advise_last_entry(cause: Cause) -> Cause:
    """Return the cause of a loss to the implicit deny, with the two ways to end the list."""
    hint = "end the list with `permit ip any any`, or with `deny ip any any` if that is meant"
    return cause._replace(detail=f"{cause.detail}; {hint}") if cause.fault == Fault.LIST_DENIES else cause


def advise_answers(cause: Cause) -> Cause:
    """Return the cause of a loss to a list that drops the answers from outside, with the entry that admits them."""
    return cause._replace(detail=f"{cause.detail}; admit the answers first, with `permit tcp any any established`")


def explain_denial(device: str, applied: Filter, packets: PacketSet, *, stopped: str = "that traffic") -> Cause:
    """Return the entry of a list that stops some packets. `stopped` is what the message calls them."""
    access_list, use = applied
    entry = find_last_denial(applied, packets)
    if entry is None:
        reason = f"has no permit for {stopped} up to its last entry, {access_list.entries[-1].sequence}"
    else:
        reason = f"denies {stopped} in entry {entry.sequence}"
    detail = f"has the {use.direction}bound list {use.name}, which {reason}"
    return Cause(Fault.LIST_DENIES, device, use.place, access_list.find_pointer(entry), detail)
