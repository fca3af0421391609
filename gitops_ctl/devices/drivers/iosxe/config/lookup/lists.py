"""Computes the commands whose lists IOS adds up, such as the allowed VLANs of a trunk. All are written in full."""

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.converters import format_vlans, is_vlan_set, parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import ALL_VLANS

ALLOWED: Final = "switchport trunk allowed vlan"
_VLANS: Final = r"(?P<items>[0-9][0-9,-]*)"
_LISTS: Final = tuple(
    re.compile(pattern)
    for pattern in (
        rf"(?P<start>ip (?:dhcp snooping|arp inspection) vlan) {_VLANS}(?P<end>)",
        rf"(?P<start>instance [0-9]+ vlan) {_VLANS}(?P<end>)",
        rf"(?P<start>spanning-tree vlan) {_VLANS}(?P<end> priority(?: [0-9]+)?)",
        r"(?P<start>ip name-server(?: vrf \S+)?) (?P<items>(?!vrf ).+)(?P<end>)",
        r"(?P<start>match (?:as-path|extcommunity|interface|local-preference|tag)) (?P<items>.+)(?P<end>)",
        r"(?P<start>match community) (?P<items>(?!.*exact-match).+)(?P<end>)",
        r"(?P<start>match ip(?:v6)? (?:address|next-hop)(?: prefix-list)?) (?P<items>(?!prefix-list).+)(?P<end>)",
    )
)
"""A command adds its items to those of the line with the same start and end, and takes them from the other lines."""
_SEND_COMMUNITY: Final = re.compile(
    r"(?P<start>(?:neighbor \S+ )?send-community)(?: (?P<kind>standard|extended|both))?"
)
_COMMUNITY_KINDS: Final = {"standard": {"standard"}, "extended": {"extended"}, "both": {"standard", "extended"}}


@dataclass(frozen=True, slots=True)
class LineChange:
    """The lines of a mode that a command takes away, and those that it puts there."""

    removed: Sequence[str] = ()
    added: Sequence[str] = ()


def combine_lists(command: str, present: Collection[str], *, is_whole: bool = False) -> LineChange | None:
    """Return what a command does to the lists in the lines `present` of its mode, or None if it has no such list.

    `is_whole` says that the device has no other lines, so a port without a list allows all VLANs.
    """
    if command.startswith(f"{ALLOWED} "):
        lines = [line for line in present if line.startswith(f"{ALLOWED} ")]
        if command.startswith(f"{ALLOWED} except ") and not is_whole:
            return _keep_unchanged(lines, [command])
        return _keep_unchanged(lines, _combine_allowed([*lines, command], ALL_VLANS if is_whole else None))
    if typed := _SEND_COMMUNITY.fullmatch(command.removeprefix("no ")):
        return _combine_communities(typed, present, is_removal=command.startswith("no "))
    for pattern in _LISTS:
        if typed := pattern.fullmatch(command.removeprefix("no ")):
            found = filter(None, map(pattern.fullmatch, present))
            return _combine_items(typed, found, is_removal=command.startswith("no "))
    return None


def _keep_unchanged(old: Sequence[str], new: Sequence[str]) -> LineChange:
    return LineChange([line for line in old if line not in new], [line for line in new if line not in old])


def _combine_items(typed: re.Match[str], present: Iterable[re.Match[str]], *, is_removal: bool) -> LineChange:
    items = _split_items(typed)
    lacking = [] if is_removal else items
    old = []
    new = []
    for line in present:
        own = _split_items(line)
        is_same_start = line["start"] == typed["start"]
        if is_same_start and line["end"] == typed["end"] and not is_removal:
            kept = own | dict.fromkeys(lacking)
            lacking = []
        elif is_same_start or (line["start"].startswith("instance") and not is_removal):
            kept = {item: None for item in own if item not in items}
        else:
            continue
        if kept != own:
            old.append(line[0])
            new += _join_items(line, kept)
    return LineChange(old, [*new, *_join_items(typed, lacking)])


def _combine_communities(typed: re.Match[str], present: Collection[str], *, is_removal: bool) -> LineChange:
    """IOS turns standard and extended communities on and off one by one, and shows them in one line."""
    lines = {f"{typed['start']} {word}": kinds for word, kinds in _COMMUNITY_KINDS.items()}
    old = [line for line in lines if line in present]
    sent = {kind for line in old for kind in lines[line]}
    named = _COMMUNITY_KINDS[typed["kind"] or "standard"]
    sent = sent - named if is_removal else sent | named
    return _keep_unchanged(old, [line for line, kinds in lines.items() if kinds == sent])


def _split_items(line: re.Match[str]) -> dict[str, None]:
    if line["start"].endswith("vlan") and is_vlan_set(line["items"]):
        return dict.fromkeys(map(str, parse_vlans(line["items"])))
    return dict.fromkeys(line["items"].split())


def _join_items(line: re.Match[str], items: Collection[str]) -> list[str]:
    """Return `line` with these items, or no line if there are none."""
    if not items:
        return []
    text = format_vlans(list(items)) if line["start"].endswith("vlan") else " ".join(items)
    return [f"{line['start']} {text}{line['end']}"]


def _combine_allowed(lines: Sequence[str], allowed: frozenset[int] | None) -> list[str]:
    """Return the lines that have the effect of these in a row. `allowed` is the list before them, if that is known."""
    added: frozenset[int] = frozenset()
    removed: frozenset[int] = frozenset()
    unknown = []
    for line in lines:
        word, _, rest = line.removeprefix(f"{ALLOWED} ").partition(" ")
        vlans = frozenset(parse_vlans(rest or word)) if is_vlan_set(rest or word) else frozenset()
        if word == "add":
            added |= vlans
            removed -= vlans
        elif word == "remove":
            added -= vlans
            removed |= vlans
        elif vlans or word in ("all", "none"):
            allowed = ALL_VLANS - vlans if word in ("all", "except") else vlans
            added = removed = frozenset()
        else:
            unknown.append(line)  # the data leaves the list to the device

    if allowed is None:
        changes = {"add": added, "remove": removed}
        return unknown + [f"{ALLOWED} {word} {format_vlans(list(vlans))}" for word, vlans in changes.items() if vlans]
    allowed = (allowed | added) - removed
    return [f"{ALLOWED} {'all' if allowed == ALL_VLANS else format_vlans(list(allowed)) or 'none'}"]
