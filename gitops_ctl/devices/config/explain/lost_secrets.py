"""Finds the secrets that a write takes from entries which stay, such as the key of a RADIUS server. No I/O.

The revert of a new key does that if the data had none before. The worker's own login still works afterwards, so no
rollback notices it, and the write waits for a consent.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.explain.device_data import list_path_keys
from gitops_ctl.devices.yang.data.tree import format_key
from gitops_ctl.devices.yang.plan.changes import format_owned_path
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.plan.overlay import Trail, find_entry
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode, find_descendant, is_deferred
from gitops_ctl.documents.nac.model import KEPT_SECRET

_KEY_LISTS: Final = frozenset(
    {"key", "message-digest-key", "hello-password-level", "lsp-password-level", "accept-level", "accepts-level"}
)
"""Their entries are only the secrets of the entry around them, such as a key chain or an interface."""
_SETTING_DEPTH: Final = 2
"""The last steps of a path tell the form of a secret, as in `password/password` and `key/seven`."""


def name_lost_secrets(plan: ConfigPlan, profile: DeviceProfile) -> tuple[str, ...]:
    """Return the keys in the data of the secrets that a plan removes without their entry, and without a successor."""
    if not any(change.operation == "remove" and change.is_redacted for change in plan.changes):
        return ()

    names = []
    for trail in _list_lost(plan.observed, plan.edit.build_result()):
        path = format_owned_path(trail, plan.previous_ownership, plan.desired.mask)
        keys = list_path_keys(path, REDACTED, profile)
        names.append(format_key(keys[-1]) if keys else path)
    return tuple(names)


def describe_lost_secrets(names: Sequence[str]) -> str:
    """Return the note on a write that loses these secrets, with the way to keep them."""
    return (
        f"this leaves an entry without its secret: {format_list(names, limit=3)}. "
        f"To avoid that, put its lines back into the data with {KEPT_SECRET} as the secret, and commit: the device "
        "then gets back the secret that Git replaced, or keeps its present one if no earlier one is recorded"
    )


def _list_lost(before: ConfigNode, after: ConfigNode) -> Iterator[Trail]:
    had = _index_secrets(before)
    has = _index_secrets(after)
    added = [trail for path, trail in has.items() if path not in had]

    for path, trail in had.items():
        if path in has or any(_is_successor(new, trail) for new in added):
            continue
        gone = _find_gone_holder(trail, after)
        if gone is None or _is_last_key(trail[: gone + 1], after):
            yield trail


def _index_secrets(node: ConfigNode, trail: Trail = ()) -> dict[NodePath, Trail]:
    """Return the secret leaves below a node. A community is none, because it is the name of its entry."""
    found = {}
    for child in node.children.values():
        if is_deferred(child) or not child.exists:
            continue
        below = (*trail, child)
        if child.schema.secret:
            found[_list_ids(below)] = below
        found |= _index_secrets(child, below)
    return found


def _is_successor(new: Trail, old: Trail) -> bool:
    """Return True if a new secret takes the place of an old one, as a user's `secret` does for a `password`."""
    for depth, (new_node, old_node) in enumerate(zip(new, old, strict=False)):
        if new_node.node_id != old_node.node_id:
            is_same_entry = depth >= len(find_entry(old))
            is_same_setting = depth >= len(old) - _SETTING_DEPTH or new_node.schema.excludes(old_node.schema)
            return is_same_entry and is_same_setting
    return False


def _find_gone_holder(trail: Trail, after: ConfigNode) -> int | None:
    """Return the depth of the uppermost entry around a secret that the write removes, or None if they all stay.

    Outside of any entry, a feature such as RADIUS CoA counts as one.
    """
    is_in_entry = False
    for depth, node in enumerate(trail):
        is_holder = bool(node.keys) or (node.schema.kind == "presence" and not is_in_entry)
        remaining = find_descendant(after, _list_ids(trail[: depth + 1]))
        if is_holder and (remaining is None or not remaining.exists):
            return depth
        is_in_entry |= bool(node.keys)
    return None


def _is_last_key(entry: Trail, after: ConfigNode) -> bool:
    """Return True if a removed entry is a numbered key, and its list keeps none. A rollover adds the next one first."""
    if entry[-1].schema.name not in _KEY_LISTS:
        return False
    parent = find_descendant(after, _list_ids(entry[:-1]))
    remaining = _index_secrets(parent).values() if parent else ()
    return all(trail[0].schema.name != entry[-1].schema.name for trail in remaining)


def _list_ids(trail: Trail) -> NodePath:
    return tuple(node.node_id for node in trail)
