"""Lists the changes of a planned edit, or between two rendered configurations, leaf by leaf and without secrets."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Literal

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.plan.model import Change, EditNode
from gitops_ctl.devices.yang.plan.ordering import is_order_significant
from gitops_ctl.devices.yang.plan.ownership import Ownership, find_record
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig
from gitops_ctl.devices.yang.values import normalize_value


def list_edit_changes(
    edit: EditNode, owned: Ownership, mask: SecretMask, steps: tuple[str, ...] = ()
) -> Iterator[Change]:
    """Yield the changes that an edit makes below its node, leaf by leaf, with secrets hidden.

    `owned` is the node's ownership record before the edit, and `steps` is its path.
    """
    for child in edit.children:
        for node in child.displaced:
            yield from _list_removed(node, owned, mask, steps, child.desired)
        desired = child.desired
        observed = child.observed
        if child.operation == "remove":
            yield from _list_removed(child.node, owned, mask, steps, desired or edit.desired)
            continue
        record, is_hidden = find_record(child.node, owned, mask)
        path = (*steps, child.node.format_step(secret=is_hidden or bool(desired and desired.secret)))
        if desired is not None and desired.schema.kind == "leaf":
            if observed is not None or child.displaced or not desired.is_default or desired.secret:
                yield _describe_leaf(desired, observed, path, mask, was_secret=bool(record and record.fingerprint))
            continue
        below = list(list_edit_changes(child, record or Ownership(), mask, path))
        if desired is not None and observed is None and not below and desired.schema.kind != "container":
            yield _describe("create", path, desired, "present")
        elif desired is not None and child.move_last:
            yield _describe("move", path, desired, "in the declared order", "out of order")
        yield from below


def format_owned_path(nodes: Iterable[ConfigNode], owned: Ownership, mask: SecretMask) -> str:
    """Join nodes, given from the top down, into a YANG path with secret keys redacted.

    That includes the keys which the ownership record `owned` shows to have come from a Secret.
    """
    path = ""
    for node in nodes:
        record, is_hidden = find_record(node, owned, mask)
        path += f"/{node.format_step(secret=is_hidden)}"
        owned = record or Ownership()
    return path


def hide_referenced(change: Change, mask: SecretMask) -> Change:
    """Return a change for display, with the Secret values that `mask` knows redacted from what the device had.

    That covers the observed value, a restored value, and the keys of a path that Git does not declare. Decisions need
    the real names, such as that of the login's user, so they must not use the result.
    """
    is_declared = change.pointer and change.operation != "remove"
    return replace(
        change,
        steps=change.steps if is_declared else tuple(hide_referenced_keys(step, mask) for step in change.steps),
        desired=REDACTED if change.restores and mask.has_referenced(change.desired) else change.desired,
        observed=REDACTED if mask.has_referenced(change.observed) else change.observed,
    )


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
    # The record also has a fingerprint for a write-only leaf, whose value is not a secret.
    is_secret = desired.secret or bool(old and old.secret) or (was_secret and not desired.write_only)
    return _describe(
        "create" if old is None else "update",
        path,
        desired,
        desired.format_value(),
        "" if old is None else old.format_value(secret=is_secret),
        mask.fingerprint(desired.value) if desired.secret or desired.write_only else "",
    )


def _list_removed(
    node: ConfigNode, parent: Ownership, mask: SecretMask, steps: tuple[str, ...], cause: ConfigNode | None
) -> Iterator[Change]:
    record, is_hidden = find_record(node, parent, mask)
    path = (*steps, node.format_step(secret=is_hidden))
    for child in node.children.values():
        below = _list_removed(child, record or Ownership(key=parent.key), mask, path, cause)
        yield from (replace(change, kept_steps=len(steps)) for change in below)
    if not node.children:
        key = record.key if record else (cause and cause.key) or parent.key
        value = node.format_value(secret=bool(record and record.fingerprint))
        yield Change(
            "remove", path, cause.pointer if cause and cause.absent else "", key, observed=value, kept_steps=len(steps)
        )


def diff_trees(old: DesiredConfig, new: DesiredConfig) -> tuple[Change, ...]:
    """Return the differences between two revisions of a device's configuration; `observed` has the old value."""
    return tuple(_diff_children(old, new, (), new.mask))


def _diff_children(
    old: ConfigNode | None, new: ConfigNode | None, steps: tuple[str, ...], mask: SecretMask
) -> Iterator[Change]:
    before = old.children if old else {}
    after = new.children if new else {}
    for node_id in {**after, **before}:
        yield from _diff_node(before.get(node_id), after.get(node_id), steps, mask)
    ordered = [node_id for node_id, node in after.items() if node_id in before and is_order_significant(node.schema)]
    previous = [node_id for node_id, node in before.items() if node_id in after and is_order_significant(node.schema)]
    ordered.sort(key=lambda node_id: node_id[0])
    previous.sort(key=lambda node_id: node_id[0])
    for node_id, was in zip(ordered, previous, strict=True):
        if node_id != was:
            node = after[node_id]
            yield Change(
                "move", (*steps, node.format_step()), node.pointer, node.key, f"in place of {before[was].format_step()}"
            )


def _diff_node(
    old: ConfigNode | None, new: ConfigNode | None, steps: tuple[str, ...], mask: SecretMask
) -> Iterator[Change]:
    node = new or old
    assert node is not None
    path = (*steps, node.format_step(secret=bool(old and old.secret)))
    had = bool(old and old.exists)
    has = bool(new and new.exists)
    if new is not None and has and node.schema.kind == "leaf":
        if old is None or not had or normalize_value(old.schema, old.value) != normalize_value(new.schema, new.value):
            yield _describe_leaf(new, old if had else None, path, mask)
        return
    below = list(_diff_children(old, new, path, mask)) if node.children or (old and old.children) else []
    yield from below
    if below or node.schema.kind == "container":
        return
    pointer = new.pointer if new else ""
    key = node.key or (old.key if old else "")
    if has and not had:
        yield Change("create", path, pointer, key, "present")
    elif old is not None and had and not has:
        yield Change("remove", path, pointer, key, observed=old.format_value())
    elif new is not None and new.absent and not (old and old.absent):
        # `false` for a node that was not managed removes it from a device that has it.
        yield Change("remove", path, pointer, key)
