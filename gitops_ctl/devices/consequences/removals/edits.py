"""Compares the data of one switch before and after a change. It leaves out harmless keys, and objects that nothing names."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from difflib import SequenceMatcher
from enum import StrEnum
from functools import lru_cache
from typing import Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue
from gitops_ctl.devices.consequences.removals.data import InterfaceData, SwitchData, is_definition, open_data
from gitops_ctl.devices.consequences.removals.keys import (
    ALL_HARMLESS,
    ALL_MODELLED,
    ALL_REPLACEMENTS,
    FILTER_LISTS,
    GUARDS,
    ON_BY_DEFAULT,
    has_key,
)

_IDENTITY_KEYS: Final = (
    *("name", "id", "number", "ip", "address", "prefix", "network", "mask", "wildcard", "vrf", "group_id", "direction"),
    *("interface_type", "interface_id", "option_code", "local_ip", "local_port", "autonomous_system", "process_id"),
)
_SEQUENCE_KEYS: Final = ("sequence", "seq")
_VLAN_LISTS: Final = "spanning_tree.mst_* arp.inspection_vlan vlan.filters"
"""A further VLAN in one of these changes the region, or is filtered."""
_IMPLICIT_LISTS: Final = ("areas", "af_interfaces", "neighbors", "peer_groups")
"""A new item of these may give settings to something that was there: an area, an interface or a BGP neighbor."""


class Action(StrEnum):
    """What an edit does to a value. `RESTRICTS` is an addition that counts as a replacement."""

    REMOVES = "removes"
    REPLACES = "replaces"
    RESTRICTS = "gets"
    ADDS = "adds"


@dataclass(frozen=True, slots=True)
class DataEdit:
    """One changed value.

    Attributes:
        key: dotted, as in `keys.py`.
        label: the key with the names of its items. It ends at an item that is removed as a whole.
        pointer: of the value, or of the list that lacks its item now.
        interface: as it was before.
        items: the list items that the value is in, outermost first, as they were or else as they are.
        is_item_gone: one of those is removed as a whole.
        keeps_sibling: the list that loses an item or a value keeps another one that it had.
    """

    key: str = ""
    label: str = ""
    pointer: str = ""
    action: Action = Action.REMOVES
    interface: InterfaceData | None = None
    items: tuple[JsonObject, ...] = ()
    is_item_gone: bool = False
    keeps_sibling: bool = False

    @property
    def is_modelled(self) -> bool:
        return has_key(ALL_MODELLED, self.key) and (self.interface is None or self.interface.is_modelled)

    def enter(self, name: str) -> DataEdit:
        key = f"{self.key}.{name}".lstrip(".")
        if self.is_item_gone:
            return replace(self, key=key)
        return replace(self, key=key, label=f"{self.label}.{name}".lstrip("."), pointer=f"{self.pointer}/{name}")


@lru_cache(maxsize=4096)  # each part of a write order is judged again
def list_edits(before: bytes, after: bytes) -> Sequence[DataEdit]:
    """Return the edits between two results of `pack_data`. A new interface or list item is none, unless it restricts."""
    if before == after:
        return ()
    return tuple(_Comparison(open_data(before), open_data(after)).list_edits())


class _Comparison:
    def __init__(self, before: SwitchData, after: SwitchData) -> None:
        self._before = before
        self._after = after

    def list_edits(self) -> Iterator[DataEdit]:
        yield from self._compare(DataEdit(), self._before.sections, self._after.sections)
        for name, old in self._before.interfaces.items():
            if old.is_shut:
                continue
            new = self._after.interfaces.get(name)
            place = DataEdit("interface", pointer=new.pointer if new else old.pointer.rpartition("/")[0], interface=old)
            # What else an interface loses does not matter once it is down.
            if new is None:
                yield replace(place, key="interface.shutdown", is_item_gone=True)
            elif new.is_shut:
                yield replace(place.enter("shutdown"), action=Action.RESTRICTS)
            else:
                yield from self._compare(place, old.settings, new.settings)

    def _compare(self, place: DataEdit, old: JsonValue, new: JsonValue) -> Iterator[DataEdit]:
        if old == new or has_key(ALL_HARMLESS, place.key):
            return
        if isinstance(old, Mapping) or isinstance(new, Mapping):
            first = old if isinstance(old, Mapping) else EMPTY
            second = new if isinstance(new, Mapping) else EMPTY
            for name in {**first, **second}:
                if name not in _SEQUENCE_KEYS and first.get(name) != second.get(name):
                    yield from self._compare(place.enter(name), first.get(name), second.get(name))
        elif _select_items(old) or _select_items(new):
            yield from self._compare_items(place, _select_items(old), _select_items(new))
        else:
            yield from _compare_values(place, old, new)

    def _compare_items(
        self, place: DataEdit, old: Sequence[JsonObject], new: Sequence[JsonObject]
    ) -> Iterator[DataEdit]:
        pairs = _pair_items(place.key, old, new)
        keeps_sibling = any(first is not None and position is not None for first, position in pairs)
        for first, position in pairs:
            second = None if position is None else new[position]
            item = first or second or EMPTY
            if first == second or (not place.items and self._is_unused(place.key, item)):
                continue

            own = replace(place, items=(*place.items, item))
            if not place.is_item_gone:
                start = (
                    place.label
                    if place.items or not place.key.startswith("routing.")
                    else place.label.rpartition(".")[2]
                )
                own = replace(own, label=f"{start}[{_name_item(item)}]")
            if position is None:
                is_outermost = not place.is_item_gone
                own = replace(
                    own, is_item_gone=True, keeps_sibling=keeps_sibling if is_outermost else own.keeps_sibling
                )
            else:
                own = replace(own, pointer=f"{place.pointer}/{position}")

            if first is not None or place.key.endswith(_IMPLICIT_LISTS):
                yield from self._compare(own, first or _select_identity(item), second)
            elif self._is_restriction(place, item, new):
                yield replace(own, action=Action.RESTRICTS)
            elif own.is_modelled:
                yield replace(own, action=Action.ADDS)

    def _is_unused(self, key: str, item: JsonObject) -> bool:
        """Return True for an object that gets its first user only now, or loses its last. That user is judged."""
        return is_definition(key, item) and not (self._before.is_used(key, item) and self._after.is_used(key, item))

    @staticmethod
    def _is_restriction(place: DataEdit, item: JsonObject, siblings: Sequence[JsonObject]) -> bool:
        """Return True if a new item takes something away."""
        if not has_key(FILTER_LISTS, place.key):
            return has_key(ALL_REPLACEMENTS, place.key)
        if not place.items:  # a list that was named, and did not exist, admitted everything
            return True
        later = (other for other in siblings if _read_sequence(other) > _read_sequence(item))
        return _denies(item) and any(not _denies(other) and _describe_entry(place.key, other) for other in later)


def _compare_values(place: DataEdit, old: JsonValue, new: JsonValue) -> Iterator[DataEdit]:
    """Compare two single values, or two lists of them in any order."""
    first = _collect_values(True if old is None and new is False and has_key(ON_BY_DEFAULT, place.key) else old)
    second = _collect_values(new)
    if first - second:
        if second or not has_key(GUARDS, place.key):
            action = Action.REPLACES if second - first else Action.REMOVES
            keeps_sibling = place.keeps_sibling if place.is_item_gone else bool(first & second)
            yield replace(place, action=action, keeps_sibling=keeps_sibling)
    elif second and not first:
        yield replace(place, action=Action.RESTRICTS if has_key(ALL_REPLACEMENTS, place.key) else Action.ADDS)
    elif second != first and has_key(_VLAN_LISTS, place.key):
        yield replace(place, action=Action.REPLACES)


def _collect_values(value: JsonValue) -> set[str]:
    values = value if isinstance(value, list) else [value]
    return {str(item) for item in values if item is not None and item is not False}


def _select_items(value: JsonValue) -> list[JsonObject]:
    return [item for item in value if isinstance(item, Mapping)] if isinstance(value, list) else []


def _pair_items(
    key: str, old: Sequence[JsonObject], new: Sequence[JsonObject]
) -> list[tuple[JsonObject | None, int | None]]:
    """Return each old item with the position of its new version, if any, and then the positions of the new items."""
    partners = _match_entries(key, old, new) if any(map(_read_sequence, old)) else _match_equal(old, new)
    taken = set(partners.values())
    free: dict[str, list[int]] = defaultdict(list)
    for position, item in enumerate(new):
        if position not in taken:
            free[_name_item(item)].append(position)

    for index, item in enumerate(old):
        if index not in partners and (candidates := free[_name_item(item)]):
            partners[index] = candidates.pop(0)
    added = sorted(position for positions in free.values() for position in positions)
    return [*((item, partners.get(index)) for index, item in enumerate(old)), *((None, index) for index in added)]


def _match_equal(old: Sequence[JsonObject], new: Sequence[JsonObject]) -> dict[int, int]:
    positions = {repr(item): position for position, item in enumerate(new)}
    return {index: positions[repr(item)] for index, item in enumerate(old) if repr(item) in positions}


def _match_entries(key: str, old: Sequence[JsonObject], new: Sequence[JsonObject]) -> dict[int, int]:
    """Match the entries that keep their content and their order, whatever their numbers."""
    first = sorted(range(len(old)), key=lambda index: _read_sequence(old[index]))
    second = sorted(range(len(new)), key=lambda index: _read_sequence(new[index]))
    old_texts = [_describe_entry(key, old[index]) for index in first]
    new_texts = [_describe_entry(key, new[index]) for index in second]
    blocks = SequenceMatcher(None, old_texts, new_texts, autojunk=False).get_matching_blocks()
    return {first[start + step]: second[other + step] for start, other, size in blocks for step in range(size)}


def _describe_entry(key: str, entry: JsonObject) -> str:
    """Return the content of an entry; "" for a remark."""
    names = (
        name for name in sorted(entry) if name not in _SEQUENCE_KEYS and not has_key(ALL_HARMLESS, f"{key}.{name}")
    )
    return " ".join(f"{name}={entry[name]}" for name in names)


def _read_sequence(item: JsonObject) -> int:
    texts = (str(item.get(key)) for key in _SEQUENCE_KEYS)
    return next((int(text) for text in texts if text.isascii() and text.isdecimal()), 0)


def _denies(entry: JsonObject) -> bool:
    return entry.get("action", entry.get("operation")) in ("deny", "drop")


def _select_identity(item: JsonObject) -> JsonObject:
    return {key: item[key] for key in _IDENTITY_KEYS if key in item}


def _name_item(item: JsonObject) -> str:
    if sequence := _read_sequence(item):
        return f"{item.get('name', '')} {sequence}".strip()
    return " ".join(map(str, _select_identity(item).values()))
