"""Lists the changes of a planned edit, or between two rendered configurations, leaf by leaf and without secrets."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final, Literal

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.plan.model import Change, EditNode
from gitops_ctl.devices.yang.plan.ordering import is_order_significant
from gitops_ctl.devices.yang.plan.overlay import UnmappedNode, list_unmapped
from gitops_ctl.devices.yang.plan.ownership import Ownership, find_record
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.text_secrets import SENSITIVE, has_text_secret
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig
from gitops_ctl.devices.yang.values import normalize_value

_VARIABLE_VALUE: Final = re.compile(r"event/manager/(?:environment\[name=(?P<name>.*)\]|applet.*/set)/value$")


def list_edit_changes(
    edit: EditNode, owned: Ownership, mask: SecretMask, steps: tuple[str, ...] = ()
) -> Iterator[Change]:
    """Yield the changes that an edit makes below its node, leaf by leaf, with secrets hidden.

    `owned` is the node's ownership record before the edit, and `steps` is its path.
    """
    for child in edit.children:
        desired = child.desired
        observed = child.observed

        # What the device drops from a choice is listed like a removal.
        for node in child.displaced:
            yield from _list_removed(node, owned, mask, steps, cause=desired)
        if child.operation == "remove":
            yield from _list_removed(child.node, owned, mask, steps, cause=desired or edit.desired)
            continue

        record, has_secret_key = find_record(child.node, owned, mask)
        is_secret = desired is not None and desired.secret
        path = (*steps, child.node.format_step(secret=has_secret_key or is_secret))

        if desired is not None and desired.schema.kind == "leaf":
            # A default that is only sent along with its parent changes nothing.
            is_only_default = observed is None and desired.is_default and not child.displaced and not is_secret
            if not is_only_default:
                was_secret = record is not None and bool(record.fingerprint)
                yield _describe_leaf(desired, observed, path, mask, was_secret=was_secret)
            continue

        # An entry has a change of its own only if it is created empty, or moved.
        below = list(list_edit_changes(child, record or Ownership(), mask, path))
        if desired is not None:
            is_new_entry = observed is None and desired.schema.kind != "container"
            if is_new_entry and not below:
                yield _describe("create", path, desired, "present")
            elif child.move_last:
                yield _describe("move", path, desired, "in the declared order", "out of order")
        yield from below


def format_owned_path(nodes: Iterable[ConfigNode], owned: Ownership, mask: SecretMask) -> str:
    """Join nodes, given from the top down, into a YANG path with secret keys redacted.

    That includes the keys which the ownership record `owned` shows to have come from a Secret.
    """
    path = ""
    for node in nodes:
        record, has_secret_key = find_record(node, owned, mask)
        path += f"/{node.format_step(secret=has_secret_key)}"
        owned = record or Ownership()
    return path


def hide_referenced(change: Change, mask: SecretMask) -> Change:
    """Return a change for display, with the Secret values that `mask` knows redacted from what the device had.

    That covers the observed value, a restored value, and the keys of a path that Git does not declare. Decisions need
    the real names, such as that of the login's user, so they must not use the result.
    """
    is_declared = bool(change.pointer) and change.operation != "remove"
    steps = change.steps
    if not is_declared:
        steps = tuple(hide_referenced_keys(step, mask) for step in steps)

    desired = change.desired
    if (change.restores and mask.has_referenced(desired)) or _has_text_secret(change, desired):
        desired = REDACTED

    observed = change.observed
    if mask.has_referenced(observed) or _has_text_secret(change, observed):
        observed = REDACTED
    return replace(change, steps=steps, desired=desired, observed=observed)


def _has_text_secret(change: Change, text: str) -> bool:
    # A path does not show the name of the variable that an action sets.
    variable = _VARIABLE_VALUE.search(change.path)
    is_secret_variable = variable is not None and (not variable["name"] or SENSITIVE.search(variable["name"]))
    return bool(text and is_secret_variable) or has_text_secret(text, change.path)


def hide_referenced_keys(path: str, mask: SecretMask) -> str:
    """Redact the Secret values that `mask` knows from a YANG path, after the `=` of its first list key."""
    name, sign, keys = path.partition("=")
    return name + sign + mask.redact_referenced(keys)


def _describe(
    operation: Literal["create", "update", "move"],
    path: tuple[str, ...],
    node: ConfigNode,
    desired: str,
    observed: str = "",
    fingerprint: str = "",
) -> Change:
    pointer = "" if node.restored else node.pointer
    return Change(operation, path, pointer, node.key, desired, observed, fingerprint, node.restored)


def _describe_leaf(
    desired: ConfigNode, old: ConfigNode | None, path: tuple[str, ...], mask: SecretMask, *, was_secret: bool = False
) -> Change:
    fingerprint = mask.fingerprint(desired.value) if desired.secret or desired.write_only else ""
    if old is None:
        return _describe("create", path, desired, desired.format_value(), fingerprint=fingerprint)

    # The record also has a fingerprint for a write-only leaf, whose value is not a secret.
    is_old_secret = desired.secret or old.secret or (was_secret and not desired.write_only)
    return _describe(
        "update", path, desired, desired.format_value(), old.format_value(secret=is_old_secret), fingerprint
    )


def _list_removed(
    node: ConfigNode, parent: Ownership, mask: SecretMask, steps: tuple[str, ...], cause: ConfigNode | None
) -> Iterator[Change]:
    """Yield a removal for each childless node at or below `node`. `cause` is the desired node that leads to it."""
    record, has_secret_key = find_record(node, parent, mask)
    path = (*steps, node.format_step(secret=has_secret_key))

    # Only `false` takes away what others have set and no table names. What the device added by itself has a record.
    children = list(node.children.values())
    if cause is not None and cause.absent and not isinstance(node, UnmappedNode):
        recorded = record.children if record else {}
        children += (child for child in list_unmapped(node) if child.node_id[0] not in recorded)

    if children:
        for child in children:
            for change in _list_removed(child, record or Ownership(key=parent.key), mask, path, cause):
                yield replace(change, kept_steps=len(steps))
        return

    if record is not None:
        key = record.key
    elif cause is not None and cause.key:
        key = cause.key
    else:
        key = parent.key

    # Only a node that Git requires to be absent has a place in the data.
    pointer = cause.pointer if cause is not None and cause.absent else ""
    was_secret = record is not None and bool(record.fingerprint)
    yield Change("remove", path, pointer, key, observed=node.format_value(secret=was_secret), kept_steps=len(steps))


def diff_trees(old: DesiredConfig, new: DesiredConfig) -> tuple[Change, ...]:
    """Return the differences between two revisions of a device's configuration; `observed` has the old value."""
    return tuple(_diff_children(old, new, (), new.mask))


def _diff_children(
    old: ConfigNode | None, new: ConfigNode | None, steps: tuple[str, ...], mask: SecretMask
) -> Iterator[Change]:
    before = old.children if old else {}
    after = new.children if new else {}
    for node_id in after | before:
        yield from _diff_node(before.get(node_id), after.get(node_id), steps, mask)

    # An entry has moved if another one had its position among those that both revisions have.
    new_order = _list_ordered_entries(after, also_in=before)
    old_order = _list_ordered_entries(before, also_in=after)
    for new_id, old_id in zip(new_order, old_order, strict=True):
        if new_id != old_id:
            node = after[new_id]
            position = f"in place of {before[old_id].format_step()}"
            yield Change("move", (*steps, node.format_step()), node.pointer, node.key, position)


def _list_ordered_entries(nodes: dict[NodeId, ConfigNode], *, also_in: dict[NodeId, ConfigNode]) -> list[NodeId]:
    """Return the ids of the entries whose order has an effect, list by list, each list in its own order."""
    ids = [node_id for node_id, node in nodes.items() if node_id in also_in and is_order_significant(node.schema)]
    return sorted(ids, key=lambda node_id: node_id[0])


def _diff_node(
    old: ConfigNode | None, new: ConfigNode | None, steps: tuple[str, ...], mask: SecretMask
) -> Iterator[Change]:
    node = new or old
    assert node is not None
    path = (*steps, node.format_step(secret=old is not None and old.secret))

    # A node can be in a tree only to mark that it, or something below it, must be absent.
    before = old if old is not None and old.exists else None
    after = new if new is not None and new.exists else None

    if after is not None and after.schema.kind == "leaf":
        if before is None or _normalize(before) != _normalize(after):
            yield _describe_leaf(after, before, path, mask)
        return

    # Changes below a node stand for the node itself.
    has_children = bool(node.children) or (old is not None and bool(old.children))
    below = list(_diff_children(old, new, path, mask)) if has_children else []
    yield from below
    if below or node.schema.kind == "container":
        return

    pointer = new.pointer if new else ""
    key = node.key or (old.key if old else "")
    was_absent = old is not None and old.absent
    if before is None and after is not None:
        yield Change("create", path, pointer, key, "present")
    elif before is not None and after is None:
        yield Change("remove", path, pointer, key, observed=before.format_value())
    elif new is not None and new.absent and not was_absent:
        # `false` for a node that was not managed removes it from a device that has it.
        yield Change("remove", path, pointer, key)


def _normalize(leaf: ConfigNode) -> str:
    return normalize_value(leaf.schema, leaf.value)
