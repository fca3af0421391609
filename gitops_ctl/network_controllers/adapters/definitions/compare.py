"""Compares the declared attributes of a resource with a reply."""

from collections.abc import Sequence
from typing import Any

from gitops_ctl.network_controllers.adapters.definitions.codec import decode_body, encode_body
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute, ProviderResource


def observe_attributes(
    resource: ProviderResource, declared: Attributes, reply: Any, sent: Attributes | None = None
) -> Attributes:
    """Return `declared` with the reply's value wherever the reply differs from what a request would send.

    Values that a reply never reveals, and the order of a set, are therefore not drift. `sent` is `declared` with its
    references replaced by ids.
    """
    return compare_bodies(resource, declared, encode_body(resource, sent or declared), reply)


def compare_bodies(resource: ProviderResource, declared: Attributes, request: Any, reply: Any) -> Attributes:
    """Return `declared` with the reply's value wherever the reply differs from the body `request`."""
    expected = decode_body(resource, request, is_request=True)
    return _merge_item(resource.attributes, declared, expected, decode_body(resource, reply))


def _merge_item(
    attributes: Sequence[ProviderAttribute], declared: Attributes, expected: Attributes, actual: Attributes
) -> Attributes:
    merged = dict(declared)
    for attribute in attributes:
        name = attribute.name
        wanted = expected.get(name)
        found = actual.get(name)
        if name not in declared or wanted == found or _sort_sets(attribute, wanted) == _sort_sets(attribute, found):
            continue
        merged[name] = found
        if attribute.attributes and wanted and found and len(wanted) == len(found):
            items = zip(declared[name], wanted, found, strict=True)
            merged[name] = [_merge_item(attribute.attributes, *item) for item in items]
    return merged


def _sort_sets(attribute: ProviderAttribute, value: Any) -> Any:
    """Return a form of the value in which every set is sorted, so that their order does not affect a comparison."""
    if not isinstance(value, list):
        return value
    if attribute.attributes:
        value = [[_sort_sets(child, item.get(child.name)) for child in attribute.attributes] for item in value]
    return sorted(value, key=repr) if attribute.type == "Set" else value
