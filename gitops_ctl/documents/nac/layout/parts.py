"""Splits a configuration into parts that can be in different files and merge back to the same configuration."""

import json
from collections.abc import Iterator, Mapping
from typing import Any, Final, NamedTuple, TypeAlias

# Lists in which order means nothing, with the keys that identify an item. The merge rule never joins two items that
# differ in a key that both have. Any other list stays in one file, because merging appends and so would reorder it.
_ITEM_KEYS: Final[Mapping[str, tuple[str, ...]]] = {
    **dict.fromkeys(
        (
            "aaa.usernames",
            "aaa.radius_groups",
            "aaa.tacacs_groups",
            "aaa.authentication.logins",
            "access_lists.standard",
            "access_lists.extended",
            "access_lists.ipv6",
            "prefix_lists",
            "ipv6_prefix_lists",
            "route_maps",
            "policy.class_maps",
            "policy.policy_maps",
            "crypto.pki.trustpoints",
            "eem.applets",
            "key_chains",
            "dhcp_pools",
            "templates",
            "vrfs",
        ),
        ("name",),
    ),
    **dict.fromkeys(("logging.hosts", "ntp.servers", "routing.bgp.neighbors"), ("ip",)),
    "routing.static_routes": ("prefix", "mask"),
    "vlan.vlans": ("id",),
}


class PartId(NamedTuple):
    """Identifies one part of a configuration, so that equal parts of different devices compare equal.

    `item` has the keys of a list item, such as `id=10`, and `text` is the value as JSON.
    """

    path: tuple[str, ...]
    item: str
    text: str

    @property
    def label(self) -> str:
        return ".".join(self.path) + (f"[{self.item}]" if self.item else "")


Parts: TypeAlias = dict[PartId, Any]


def split_configuration(configuration: Mapping[str, Any]) -> Parts:
    """Split a configuration into parts: scalars, the items of known unordered lists, and any other list as a whole."""
    return {
        PartId(path, item, json.dumps(value, sort_keys=True)): value for path, item, value in _walk(configuration, ())
    }


def _walk(mapping: Mapping[str, Any], above: tuple[str, ...]) -> Iterator[tuple[tuple[str, ...], str, Any]]:
    for key, value in mapping.items():
        path = (*above, key)
        if value and isinstance(value, dict):
            yield from _walk(value, path)
        elif isinstance(value, list) and (names := _name_items(value, _ITEM_KEYS.get(".".join(path), ()))):
            yield from ((path, name, item) for name, item in zip(names, value, strict=True))
        else:
            yield path, "", value


def _name_items(items: list[Any], keys: tuple[str, ...]) -> list[str]:
    """Return a name such as `id=10` for each list item, built from `keys`, or [] unless they identify every item."""
    if not keys or not all(
        isinstance(item, dict) and type(item.get(key)) in (str, int) for item in items for key in keys
    ):
        return []
    names = [",".join(f"{key}={item[key]}" for key in keys) for item in items]
    return names if len(set(names)) == len(names) else []


def join_parts(parts: Parts) -> dict[str, Any]:
    """Rebuild a nested configuration from its parts. This is the inverse of `split_configuration`."""
    configuration: dict[str, Any] = {}
    for part, value in parts.items():
        parent = configuration
        for key in part.path[:-1]:
            parent = parent.setdefault(key, {})
        if part.item:
            parent.setdefault(part.path[-1], []).append(value)
        else:
            parent[part.path[-1]] = value
    return configuration
