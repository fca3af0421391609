"""Finds the places at which a change replaces one access list by another, and what that does there."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from itertools import zip_longest
from typing import Final, NamedTuple

from gitops_ctl.core.ids import split_numbers
from gitops_ctl.devices.consequences.filters.compare import ListDifference, compare_lists
from gitops_ctl.devices.consequences.filters.model import AccessList, ListUse
from gitops_ctl.devices.consequences.switch import Switch

NO_LIST: Final = AccessList("")
"""What a place without a list has. It admits everything."""


class Replacement(NamedTuple):
    """The list of one place before and after a change. `use` is the old one only if no list is applied any more."""

    use: ListUse
    old: AccessList
    new: AccessList


class ListEdit(NamedTuple):
    """One edit of a list, with each switch and place at which it has this effect."""

    old: AccessList
    new: AccessList
    difference: ListDifference
    uses: tuple[tuple[str, ListUse], ...]

    @property
    def name(self) -> str:
        return self.new.name or self.old.name


def find_list_edits(before: Mapping[str, Switch], after: Mapping[str, Switch]) -> list[ListEdit]:
    """Return what a change does to the lists that are applied. `after` needs only the switches that change."""
    groups: dict[tuple[AccessList, AccessList], list[tuple[str, ListUse]]] = defaultdict(list)
    for device in sorted(after.keys() & before.keys(), key=split_numbers):
        for use, old, new in list_replacements(before[device], after[device]):
            # The same list has another position in the data of each switch.
            key = (AccessList(old.name, entries=old.entries), AccessList(new.name, entries=new.entries))
            groups[key].append((device, use))

    edits = (ListEdit(old, new, compare_lists(old, new), tuple(uses)) for (old, new), uses in groups.items())
    return [edit for edit in edits if edit.difference]


def list_replacements(before: Switch, after: Switch) -> Iterator[Replacement]:
    """Yield each place of a switch that gets another list, other entries, or loses its list."""
    if before.list_uses == after.list_uses and before.access_lists == after.access_lists:
        return
    old_places = _index_uses(before)
    new_places = _index_uses(after)

    # An SVI that comes or goes has no traffic on the other side of the change.
    one_sided = _list_svis(before) ^ _list_svis(after)

    seen = set()
    for place in new_places | old_places:
        if place[0] in one_sided:
            continue
        for old_use, new_use in _pair_uses(old_places.get(place, {}), new_places.get(place, {})):
            old = before.access_lists[old_use.name] if old_use else NO_LIST
            new = after.access_lists[new_use.name] if new_use else NO_LIST
            use = new_use or old_use
            if use and old.entries != new.entries and (use, old.name) not in seen:
                seen.add((use, old.name))  # the lines of a range have the same
                yield Replacement(use, old, new)


def _list_svis(switch: Switch) -> set[str]:
    return {interface.name for interface in switch.interfaces if interface.is_svi}


def _index_uses(switch: Switch) -> dict[tuple[str | int, str], dict[str, ListUse]]:
    """Return the uses of each place, by the name of the list. Each vty line is a place, since ranges split and join."""
    places: dict[tuple[str | int, str], dict[str, ListUse]] = defaultdict(dict)
    for use in switch.list_uses:
        if use.lines is None:
            places[use.place, use.direction][use.name] = use
            continue
        for number in range(use.lines[0], use.lines[1] + 1):
            places[number, use.direction][use.name] = use
    return places


def _pair_uses(old: Mapping[str, ListUse], new: Mapping[str, ListUse]) -> list[tuple[ListUse | None, ListUse | None]]:
    """Pair the lists of one place. It can have several, such as one for each SNMP community."""
    pairs: list[tuple[ListUse | None, ListUse | None]] = [(old[name], new[name]) for name in new if name in old]
    gone = [use for name, use in old.items() if name not in new]
    added = [use for name, use in new.items() if name not in old]
    return [*pairs, *zip_longest(gone, added)]
