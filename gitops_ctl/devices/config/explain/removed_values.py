"""Finds the values that earlier specs of a configuration had, and that the current one does not mention.

A switch has hundreds of earlier specs, and each differs little from the next. So only that part of each is rendered.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cache, partial
from itertools import product, zip_longest
from typing import TypeGuard

from gitops_ctl.core.canonical import is_same_json
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.explain.device_data import parse_trail
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.config.model import RemovedValue
from gitops_ctl.devices.yang.data.changed_keys import select_changed
from gitops_ctl.devices.yang.data.tree import format_key
from gitops_ctl.devices.yang.plan.changes import diff_trees
from gitops_ctl.devices.yang.plan.former_nodes import hash_node_path
from gitops_ctl.devices.yang.plan.model import Change
from gitops_ctl.devices.yang.profile import DeviceProfile, Dialect
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig


def list_removed_values(
    earlier: Iterable[DeclaredSpec], current: DeclaredSpec, sibling_keys: Collection[str]
) -> list[RemovedValue]:
    """Return each such value once, except below the top-level keys that another object has taken."""
    # With a pointer, the data says that the node must be absent, and the plan shows it.
    removals = {
        (change.path, change.observed): None
        for change in _list_changes(earlier, current)
        if change.operation == "remove" and not change.pointer and change.key not in sibling_keys
    }

    reader = DriftReader(current.configuration, current.secrets, current.profile)
    values: dict[RemovedValue, None] = {}
    for path, observed in removals:
        key = reader.name_place(path, value=observed)
        values[RemovedValue(format_key(key), _hash_path(path, current.profile))] = None
    return list(values)


def _hash_path(path: str, profile: DeviceProfile) -> str:
    """Return the hash that a worker looks for, or "" if no read can rule the node out."""
    if REDACTED in path or profile.dialect.is_hidden(path):
        return ""
    trail = parse_trail(path, profile)
    return hash_node_path(tuple(step.node_id for step in trail)) if trail else ""


def _list_changes(earlier: Iterable[DeclaredSpec], current: DeclaredSpec) -> Iterator[Change]:
    """Yield what `current` does with the nodes of the earlier specs. An invalid spec was never written."""
    render_current = cache(partial(_render, current))
    searched = current
    for spec in earlier:
        part = _select_different(spec, searched)
        changes = _compare(part, current, render_current)
        if changes is None:
            changes = _compare(spec, current, render_current)
        if changes is not None:
            yield from changes
            searched = spec


def _compare(
    old: DeclaredSpec, current: DeclaredSpec, render_current: Callable[..., DesiredConfig | None]
) -> tuple[Change, ...] | None:
    """Return the changes to the nodes of `old`, or None if it is invalid. Both sides must be rendered alike."""
    if not old.configuration:
        return ()

    # The release may not take an old value, and the name of a Secret is no placeholder for every leaf.
    for profile, has_names in product((current.profile, build_profile(current.driver)), (True, False)):
        new_tree = render_current(profile, has_names=has_names)
        if new_tree is not None and (tree := _render(old, profile, has_names=has_names)) is not None:
            return diff_trees(tree, _select_nodes(new_tree, like=tree))
    return None


def _render(spec: DeclaredSpec, profile: DeviceProfile, *, has_names: bool) -> DesiredConfig | None:
    secrets = spec.secrets if has_names else None
    try:
        return render_configuration(spec.configuration, profile, secrets=secrets, secret_pointers=spec.secrets)
    except InvalidConfiguration:
        return None


def _select_nodes[Node: ConfigNode](node: Node, *, like: ConfigNode) -> Node:
    """Return a tree with only the nodes that `like` has too."""
    children = {
        node_id: _select_nodes(node.children[node_id], like=other)
        for node_id, other in like.children.items()
        if node_id in node.children
    }
    return replace(node, children=children)


def _select_different(spec: DeclaredSpec, other: DeclaredSpec) -> DeclaredSpec:
    """Return a spec without the data whose nodes `other` has too."""
    if spec.secrets != other.secrets:
        return spec

    own, others = select_changed(spec.configuration, other.configuration)
    secrets = {pointer: name for pointer, name in spec.secrets.items() if pointer.split("/")[1] in own}
    with_secrets = {pointer.split("/")[1] for pointer in secrets}
    blank = partial(_blank_same, dialect=spec.profile.dialect)
    parts = {key: value if key in with_secrets else blank(key, value, others.get(key)) for key, value in own.items()}
    return replace(spec, configuration={key: part for key, part in parts.items() if part is not None}, secrets=secrets)


def _blank_same(name: str, value: JsonValue, other: JsonValue, *, dialect: Dialect) -> JsonValue:
    """Return the data of the key `name` with None for all that `other` has too. A position can be a YANG key."""
    if _has_entries(value) and _has_entries(other):
        entries = [
            entry if dialect.is_linked_entry(name, entry) else _blank_entry(entry, like, dialect)
            for entry, like in zip_longest(value, other[: len(value)])
        ]
        return entries if any(entry is not None for entry in entries) else None

    # A value beside a list, such as the name of an ACL, can be a key of its entries.
    if isinstance(value, Mapping) and isinstance(other, Mapping) and _drop_entries(value) == _drop_entries(other):
        parts = {key: _blank_same(key, item, other[key], dialect=dialect) for key, item in value.items()}
        if all(part is None for part in parts.values()):
            return None
        return {key: _drop_entries(value[key]) if part is None else part for key, part in parts.items()}
    return None if is_same_json(value, other) else value


def _blank_entry(entry: JsonValue, other: JsonValue, dialect: Dialect) -> JsonValue:
    return None if is_same_json(entry, other) else _blank_same("", entry, other, dialect=dialect)


def _drop_entries(value: JsonValue) -> JsonValue:
    if isinstance(value, Mapping):
        return {key: _drop_entries(item) for key, item in value.items()}
    return [] if _has_entries(value) else value


def _has_entries(value: JsonValue) -> TypeGuard[list[JsonValue]]:
    return isinstance(value, list) and any(isinstance(item, Mapping) for item in value)
