"""Puts packets, and what an edit of an access list does to them, into words."""

from collections.abc import Callable, Iterator, Sequence
from ipaddress import IPv4Address, summarize_address_range
from itertools import groupby, islice
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.consequences.filters.compare import DeadEntry
from gitops_ctl.devices.consequences.filters.edits import ListEdit
from gitops_ctl.devices.consequences.filters.evaluate import MAX_ENTRIES
from gitops_ctl.devices.consequences.filters.model import (
    ALL_ADDRESSES,
    ALL_PORTS,
    ALL_PROTOCOLS,
    ICMP,
    PROTOCOLS,
    Entry,
    Match,
    Ranges,
)
from gitops_ctl.devices.consequences.filters.packets import (
    PacketSet,
    invert_ranges,
    join_ranges,
    select_matching,
    unite_packets,
)
from gitops_ctl.devices.model.interfaces import shorten_interface

_SHOWN_LISTS: Final = 6
_SHOWN_LINES: Final = 4
"""Of each kind, for one list."""
_NAMED_VALUES: Final = 3
_EXACT_MATCHES: Final = 2
"""Packets that take more matches than this are named by one match that contains them."""
_JOINED_MATCHES: Final = 100
_PROTOCOL_NAMES: Final = {number: name for name, number in PROTOCOLS.items()}
_DIRECTIONS: Final = {"in": "inbound", "out": "outbound"}


class _Finding(NamedTuple):
    """One line about a list: its key in JSON, the number of its entry, and its words."""

    key: str
    entry: int | None
    message: str


_LABELS: Final = {
    "newlyDenied": "newly denied:",
    "newlyAdmitted": "newly admitted:",
    "neverMatches": "never matches:",
    "notJudged": "not judged:",
}


def describe_list_edits(edits: Sequence[ListEdit]) -> Iterator[str]:
    """Yield a heading for each edit of a list, and a few indented lines that say what it does."""
    for edit in edits[:_SHOWN_LISTS]:
        yield _describe_places(edit)
        findings = list(_list_findings(edit))
        for key, label in _LABELS.items():
            messages = [item.message for item in findings if item.key == key]
            yield from (f"  {label:<15} {message}" for message in messages[:_SHOWN_LINES])
            if more := messages[_SHOWN_LINES:]:
                yield f"  {label:<15} and {len(more)} more; `-o json` lists all"
    if more_lists := edits[_SHOWN_LISTS:]:
        yield f"and {format_list([edit.name for edit in more_lists])}; `-o json` lists all"


def encode_list_edit(edit: ListEdit) -> JsonObject:
    """Return an edit as `plan -o json` has it."""
    findings = list(_list_findings(edit))
    return {
        "name": edit.name,
        "replaces": edit.old.name if edit.old.name not in ("", edit.name) else None,
        "uses": [{"device": device, "place": use.place, "direction": use.direction} for device, use in edit.uses],
        **{
            key: [{"entry": item.entry, "message": item.message} for item in findings if item.key == key]
            for key in _LABELS
        },
    }


def _describe_places(edit: ListEdit) -> str:
    devices = dict.fromkeys(device for device, _ in edit.uses)
    places = dict.fromkeys(shorten_interface(use.place) for _, use in edit.uses)
    directions = dict.fromkeys(_DIRECTIONS[use.direction] for _, use in edit.uses)
    name = f"{edit.name} in place of {edit.old.name}" if edit.old.name not in ("", edit.name) else edit.name
    where = f"{format_list(list(places), limit=_NAMED_VALUES)}, {' and '.join(directions)}"
    return f"{name} on {format_list(list(devices), limit=_NAMED_VALUES + 1)} ({where})"


def _list_findings(edit: ListEdit) -> Iterator[_Finding]:
    difference = edit.difference
    for key, decisions in (("newlyDenied", difference.denied), ("newlyAdmitted", difference.admitted)):
        for entry, own in groupby(decisions, key=lambda decision: decision.entry):
            sequence = entry.sequence if entry else None
            messages = _describe_decisions(edit, entry, [decision.packets for decision in own])
            yield from (_Finding(key, sequence, message) for message in messages)

    for dead in difference.dead:
        yield _Finding("neverMatches", dead.entry.sequence, _describe_dead(dead))
    for entry in difference.rare:
        yield _Finding("notJudged", entry.sequence, f"entry {entry.sequence}, which matches only {entry.condition}")
    if difference.is_too_long:
        yield _Finding("notJudged", None, f"over {MAX_ENTRIES:,} entries, or too many that overlap the edited ones")


def _describe_decisions(edit: ListEdit, entry: Entry | None, parts: Sequence[PacketSet]) -> list[str]:
    if entry is None and edit.new.entries and not edit.old.entries:
        return ["all that no entry permits (the implicit deny)"]

    unknown_before = unite_packets(select_matching(old.matches) for old in edit.difference.conditional)
    doubt = "perhaps " if any(part & unknown_before for part in parts) else ""
    return [f"{doubt}{text} ({_name_decider(edit, entry)})" for text in _describe_packets(entry, parts)]


def _name_decider(edit: ListEdit, entry: Entry | None) -> str:
    if entry is not None:
        return f"entry {entry.sequence}, only with {entry.condition}" if entry.condition else f"entry {entry.sequence}"
    if edit.new.entries:
        return "the implicit deny"
    return "the list has no entries" if edit.new.name else "the list is no longer applied"


def _describe_packets(entry: Entry | None, parts: Sequence[PacketSet]) -> list[str]:
    """Name the packets that one entry newly decides: exactly if that is short, or else by what contains them."""
    matches = list(islice((match for part in parts for match in part.list_matches()), _JOINED_MATCHES + 1))
    if len(matches) > _JOINED_MATCHES:
        whole = _join_matches(entry.matches) if entry else Match()
        return [f"part of {describe_match(whole)}"]

    matches = list(unite_packets(parts).list_matches())
    # "All protocols but UDP" is exact, but says less than what contains it.
    if len(matches) <= _EXACT_MATCHES and all(len(match.protocols) == 1 for match in matches):
        return [describe_match(match) for match in matches]
    return [f"part of {describe_match(_join_matches(matches))}"]


def _join_matches(matches: Sequence[Match]) -> Match:
    """Return the smallest match that contains these."""
    states = {match.is_established for match in matches}
    return Match(
        protocols=join_ranges(item for match in matches for item in match.protocols),
        sources=join_ranges(item for match in matches for item in match.sources),
        destinations=join_ranges(item for match in matches for item in match.destinations),
        destination_ports=join_ranges(item for match in matches for item in match.destination_ports),
        source_ports=join_ranges(item for match in matches for item in match.source_ports),
        is_established=states.pop() if len(states) == 1 else None,
    )


def _describe_dead(dead: DeadEntry) -> str:
    if not dead.earlier:
        return f"entry {dead.entry.sequence}, because no packet has its ports"
    numbers = format_list([str(entry.sequence) for entry in dead.earlier], limit=_NAMED_VALUES)
    is_one = len(dead.earlier) == 1
    actions = {entry.permits for entry in dead.earlier}
    if len(actions) > 1:
        verb = "decide"
    elif is_one:
        verb = "permits" if True in actions else "denies"
    else:
        verb = "permit" if True in actions else "deny"
    return f"entry {dead.entry.sequence}, because {'entry' if is_one else 'entries'} {numbers} {verb} all of it"


def describe_match(match: Match) -> str:
    """Return words such as `tcp 198.51.100.0/24 -> any, port 23`."""
    protocols = _describe_values(match.protocols, ALL_PROTOCOLS, _name_protocols, everything="ip")
    parts = [f"{protocols} {describe_addresses(match.sources)} -> {describe_addresses(match.destinations)}"]

    nouns = ("type", "code") if match.protocols == ((ICMP, ICMP),) else ("port", "source port")
    for noun, ranges in zip(nouns, (match.destination_ports, match.source_ports), strict=True):
        if ranges != ALL_PORTS:
            parts.append(f"{noun} {_describe_values(ranges, ALL_PORTS, _name_numbers)}")
    if match.is_established is not None:
        parts.append("established" if match.is_established else "not established")
    return ", ".join(parts)


def describe_addresses(ranges: Ranges) -> str:
    """Return words such as `192.0.2.0/24`, `any`, or `any but 10.0.0.0/8`."""
    return _describe_values(ranges, ALL_ADDRESSES, _name_addresses)


def _describe_values(
    ranges: Ranges, field: Ranges, name_range: Callable[[int, int], list[str]], *, everything: str = "any"
) -> str:
    """Name some values of a field, or the few that are missing from it."""
    if ranges == field:
        return everything
    missing = invert_ranges(ranges, field)
    is_inverted = len(missing) < len(ranges)
    names = [name for first, last in (missing if is_inverted else ranges) for name in name_range(first, last)]
    listed = format_list(names, limit=_NAMED_VALUES)
    return f"{everything} but {listed}" if is_inverted else listed


def _name_numbers(first: int, last: int) -> list[str]:
    return [str(first) if first == last else f"{first}-{last}"]


def _name_protocols(first: int, last: int) -> list[str]:
    return [_PROTOCOL_NAMES.get(number, f"protocol {number}") for number in range(first, last + 1)]


def _name_addresses(first: int, last: int) -> list[str]:
    networks = list(summarize_address_range(IPv4Address(first), IPv4Address(last)))
    if len(networks) > 1:
        return [f"{IPv4Address(first)}-{IPv4Address(last)}"]
    return [str(networks[0]).removesuffix("/32")]
