"""Reads the values of the data that the proofs compare: prefixes, entries of lists, and route maps."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Network
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects
from gitops_ctl.devices.consequences.removals.keys import ALL_HARMLESS, has_key
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, Prefix, format_address, parse_address

_HOST_LENGTH: Final = 32
_ALL_BITS: Final = 2**_HOST_LENGTH - 1
_ENTRY_KEYS: Final = (
    "source",
    "sequence",
    "seq",
    "any",
    "host",
    "prefix",
    "prefix_mask",
    "greater_equal",
    "less_equal",
    "remark",
    "log",
)


class ListEntry(NamedTuple):
    """The source or the prefix that an entry matches. `lengths` are those of a prefix list, and `rest` has all else."""

    prefix: Prefix
    lengths: range
    rest: JsonObject

    def covers(self, other: ListEntry) -> bool:
        is_wider = self.prefix.length <= other.prefix.length and self.prefix.has(other.prefix.first)
        return is_wider and set(other.lengths) <= set(self.lengths) and self.rest == other.rest


def read_prefix(item: JsonObject, address_key: str, mask_key: str) -> Prefix | None:
    """Return the prefix that two keys of an item give; None if they give none."""
    with suppress(ValueError):
        return _parse_prefix(f"{item.get(address_key)}/{str(item.get(mask_key)).lstrip('/')}")
    return None


def _parse_prefix(text: str) -> Prefix:
    network = IPv4Network(text, strict=False)
    return Prefix(int(network.network_address), network.prefixlen)


def read_entry(entry: JsonObject) -> ListEntry | None:
    """Return None for an entry whose addresses are no prefix."""
    own = {**entry, **get_object(entry, "source")}
    rest = {key: value for key, value in own.items() if key not in _ENTRY_KEYS}
    with suppress(ValueError):
        if "seq" in own:
            prefix = _parse_prefix(str(own.get("prefix")))
            shortest = int(str(own.get("greater_equal", prefix.length)))
            longest = int(str(own.get("less_equal", _HOST_LENGTH if "greater_equal" in own else prefix.length)))
            return ListEntry(prefix, range(shortest, longest + 1), rest)
        if own.get("any"):
            return ListEntry(DEFAULT_ROUTE, range(0), rest)
        mask = format_address(parse_address(str(own.get("prefix_mask"))) ^ _ALL_BITS)
        return ListEntry(_parse_prefix(f"{own.get('host', own.get('prefix'))}/{mask}"), range(0), rest)
    return None


def select_values(value: JsonValue, keys: Sequence[str]) -> list[str]:
    """Return the values at a path that goes through lists, as sorted text."""
    if isinstance(value, list):
        return sorted(found for item in value for found in select_values(item, keys))
    if not keys:
        return [] if value is None or value is False else [str(value)]
    return select_values(value.get(keys[0]), keys[1:]) if isinstance(value, Mapping) else []


def sets_only_preferences(sections: JsonObject, name: str) -> bool:
    """Return True for a route map that permits each route, and sets nothing but metrics and preferences."""
    entries = _list_entries(sections, "route_maps", name, "entries")
    settings = (f"route_maps.entries.set.{key}" for entry in entries for key in get_object(entry, "set"))
    is_open = any(not entry.get("match") for entry in entries) and all(
        entry.get("operation") != "deny" for entry in entries
    )
    return is_open and all(has_key(ALL_HARMLESS, key) for key in settings)


def matches_only_prefixes(sections: JsonObject, name: str) -> bool:
    """Return False for a route map that also decides by an AS path, a community or a tag."""
    entries = _list_entries(sections, "route_maps", name, "entries")
    return all(key.startswith("ipv4_address_") for entry in entries for key in get_object(entry, "match"))


def admits_the_rest(sections: JsonObject, name: str) -> bool:
    """Return True for a prefix list that permits all but some prefixes which it names, as one against bogons does."""
    entries = map(read_entry, _list_entries(sections, "prefix_lists", name, "seqs"))
    widest = [entry for entry in entries if entry and entry.prefix == DEFAULT_ROUTE]
    permits = [entry for entry in widest if entry.rest.get("action") == "permit"]
    return permits == widest and any(entry.lengths == range(_HOST_LENGTH + 1) for entry in permits)


def _list_entries(sections: JsonObject, kind: str, name: str, key: str) -> list[JsonObject]:
    named = (item for item in get_objects(sections, kind) if str(item.get("name")) == name)
    return [entry for item in named for entry in get_objects(item, key)]
