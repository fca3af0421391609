"""Builds the payload of a feature for a release of the Manager, and compares one with a reply."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from copy import deepcopy
from functools import lru_cache
from typing import Any, Final, TypeAlias

from gitops_ctl.network_controllers.adapters.definitions.codec import encode_body, get_member, select_release
from gitops_ctl.network_controllers.adapters.definitions.compare import compare_bodies
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute, ProviderResource
from gitops_ctl.network_controllers.adapters.definitions.unknown_members import keep_unknown_members
from gitops_ctl.network_controllers.adapters.model import Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.profiles.model import FEATURES
from gitops_ctl.network_controllers.adapters.sdwan.values import OTHER_SETTINGS, resolve_values

Release: TypeAlias = tuple[int, ...]
_ADDRESSES: Final = ("intfIpAddress", "intfIpV6Address")
_EITHER_RELEASE: Final = (20, 18)
"""From this release on, an interface's address type is a setting, below `either`, and so can be a variable."""
_INERT: Final = ("natAttributesIpv4.natType", repr("pool"))
"""A setting that is sent for every LAN interface, and that has no effect without a NAT pool."""
_UNSET: Final = {"optionType": "default"}
_NO_ADDRESS: Final = {
    "staticIpV4AddressPrimary": {"ipAddress": _UNSET, "subnetMask": _UNSET},
    "staticIpV4AddressSecondary": [],
}


def parse_release(text: str) -> Release:
    """Return the first three numbers in an SD-WAN Manager version; without any, the oldest supported release."""
    return tuple(map(int, re.findall(r"[0-9]{1,9}", text)[:3])) or (20, 15)


@lru_cache(maxsize=512)
def _select_resource(kind: str, release: Release) -> ProviderResource:
    return select_release(FEATURES[kind].resource, release)


def list_newer_keys(kind: str, values: Attributes, release: Release) -> list[str]:
    """Return the JSON pointers of the values that are set, but that SD-WAN Manager's `release` does not support."""

    def find(attributes: tuple[ProviderAttribute, ...], item: Attributes, pointer: str) -> Iterator[str]:
        known = {attribute.name: attribute for attribute in attributes}
        for name, value in item.items():
            attribute = known.get(name.removesuffix("_variable")) or known.get(name)
            is_either = name.endswith("_address_type_variable") and release < _EITHER_RELEASE
            if value and (attribute is None or is_either):
                yield f"{pointer}/{name}"
            if value and attribute and attribute.attributes:
                for index, child in enumerate(value):
                    yield from find(known[name].attributes, child, f"{pointer}/{name}/{index}")

    return list(find(_select_resource(kind, release).attributes, values, ""))


def build_payload(kind: str, sent: Attributes, release: Release, held: Any = None) -> Any:
    """Return the request body for a feature, in the form that this release of the Manager expects.

    `held` is the payload that an update replaces. Its settings that the provider does not know are repeated.
    """
    payload = _encode(kind, sent, release)
    if held is not None:
        keep_unknown_members(FEATURES[kind].resource.attributes, payload, _normalize_addresses(held))
    if kind.endswith("_ethernet") and release < _EITHER_RELEASE:
        for name in _ADDRESSES:
            if address := get_member(payload, f"data.{name}.either"):
                payload["data"][name] = {key: value for key, value in address.items() if key != "addressType"}
                if not payload["data"][name]:
                    del payload["data"][name]
    return payload


def _encode(kind: str, sent: Attributes, release: Release) -> Any:
    payload = encode_body(_select_resource(kind, release), sent)
    is_addressed = kind.endswith("_ethernet") and not sent.get("port_channel_member_interface")
    if is_addressed and not (sent.get("ipv4_address_type") or sent.get("ipv4_address_type_variable")):
        # The Manager wants an IPv4 address even of an interface that has none.
        payload["data"]["intfIpAddress"] = {"static": deepcopy(_NO_ADDRESS)}
    return payload


def _normalize_addresses(payload: Any) -> Any:
    """Return a payload with its interface addresses below the member `either`, whichever release wrote them."""
    data = dict(payload.get("data") or {})
    for name in _ADDRESSES:
        address = get_member(data, f"{name}.either") or data.get(name)
        if isinstance(address, dict) and (types := address.keys() & {"static", "dynamic"}):
            data[name] = {"either": {"addressType": {"optionType": "global", "value": min(types)}, **address}}
    return {**payload, "data": data}


def compare_feature(
    kind: str, declared: Attributes, reply: Any, ids: Mapping[Key, Observed], release: Release
) -> Attributes:
    """Return a feature's `declared` values, with the value from SD-WAN Manager's `reply` wherever that differs.

    `ids` has the objects that it refers to. Except for an association, the key `OTHER_SETTINGS` lists the settings that
    no key describes, and that an update would change too.
    """
    resource = _select_resource(kind, release)
    if FEATURES[kind].is_association:
        return compare_bodies(resource, declared, encode_body(resource, resolve_values(declared, ids)), reply)

    def encode(values: Attributes) -> Any:
        payload = _encode(kind, resolve_values(values, ids), release)
        keep_unknown_members(FEATURES[kind].resource.attributes, payload, reply)
        return _normalize_addresses(payload)

    reply = _normalize_addresses(reply)
    request = encode(declared)
    values = compare_bodies(resource, declared, request, reply)
    request = request if values == declared else encode(values)
    return values | {OTHER_SETTINGS: _list_changes(reply["data"], request["data"])}


def _list_changes(held: Any, sent: Any) -> list[str]:
    """Return the paths, without list levels, at which two payloads have different settings."""
    if held == sent:
        return []
    sides = Counter(_list_leaves(held, "")), Counter(_list_leaves(sent, ""))
    changed = set()
    for own, other in (sides, sides[::-1]):
        for path, option, value in own - other:
            if option == "default":
                # A default that only one side spells out is the same; two that differ are not.
                values = {found for place, _, found in other if place == path} - {None}
                is_kept = value is None or not values or value in values
            else:
                is_kept = option == "global" and (path, "default", value) in other - own
            changed |= set() if is_kept or (path, value) == _INERT else {path}
    return sorted(path for path in changed if not any(other.startswith(f"{path}.") for other in changed))


def _list_leaves(node: Any, path: str) -> Iterator[tuple[str, str, str | None]]:
    if isinstance(node, list):
        for item in node:
            # An item is a setting even if it has only defaults.
            yield path, "item", None
            yield from _list_leaves(item, path)
    elif isinstance(node, dict) and "optionType" in node:
        value = node.get("value")
        if not (node["optionType"] == "global" and value in (None, [])):
            yield (
                path,
                node["optionType"],
                None if value is None else repr(sorted(value, key=repr) if isinstance(value, list) else value),
            )
        for name in node.keys() - {"optionType", "value"}:
            yield from _list_leaves(node[name], f"{path}.{name}")
    elif isinstance(node, dict):
        for name, child in node.items():
            yield from _list_leaves(child, f"{path}.{name}" if path else name)
    elif node:
        yield path, "plain", repr(node)
