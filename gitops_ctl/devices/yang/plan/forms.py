"""Plans with the forms that a device has given to earlier writes.

A device can store a value in another spelling, or under another node, than it was sent. A `DeviceForm` records that.
Before the next comparison, `apply_forms` puts the device's form into the desired tree, so that the value is not sent
again and again.

A form holds while the data and the device are both as they were when it was recorded. When the data changes, the
device's form is owned and no longer declared, so the plan removes it.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from gitops_ctl.devices.yang.plan.changes import format_owned_path
from gitops_ctl.devices.yang.plan.model import Change
from gitops_ctl.devices.yang.plan.overlay import TreeOverlay, UnmappedNode, find_node, find_trail
from gitops_ctl.devices.yang.plan.ownership import DeviceForm, NodePath, Ownership
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig
from gitops_ctl.devices.yang.values import normalize_value


class AppliedForms(NamedTuple):
    """The desired and observed trees after `apply_forms`, and the `DeviceForm` records that still hold."""

    desired: DesiredConfig
    observed: ConfigNode
    forms: list[DeviceForm]


def apply_forms(desired: DesiredConfig, observed: ConfigNode, forms: Iterable[DeviceForm]) -> AppliedForms:
    """Return the trees with each value that the device is known to rewrite replaced by the device's version.

    This keeps it from being sent again. A record in `forms` is dropped if Git or the device has changed at its paths.
    The arguments are not changed.
    """
    wanted = TreeOverlay(desired)
    seen = TreeOverlay(observed)
    mask = desired.mask
    valid = []
    for form in forms:
        if hash_shown(form, wanted.root, observed) != form.shown_hash:
            continue
        shown = [find_trail(observed, path, mask) for path in form.shown]
        for trail in shown:
            if isinstance(trail[-1], UnmappedNode):
                parent = seen.open(trail[:-1])
                parent.unmapped = {
                    tag: xml for tag, xml in (parent.unmapped or {}).items() if (tag,) != trail[-1].node_id
                }
                parent.children[trail[-1].node_id] = trail[-1]
        if hash_sent(form, wanted.root if form.is_order else desired) != form.sent_hash:
            continue
        valid.append(form)
        if form.is_order:
            parent = wanted.open(find_trail(wanted.root, form.sent[0][:-1], mask))
            for node_id in _list_order(form, wanted.root, observed):
                parent.children[node_id] = parent.children.pop(node_id)
            continue
        sent = [trail for path in form.sent if len(trail := find_trail(desired, path, mask)) == len(path)]
        for trail in sent:
            wanted.remove(trail)
        for trail in shown:
            wanted.put(trail, pointer=sent[0][-1].pointer if sent else f"/{form.key}")
    return AppliedForms(wanted.root, seen.root, valid)


def hash_sent(form: DeviceForm, desired: DesiredConfig) -> str:
    """Return a fingerprint of what `desired` has at the paths `form.sent`, or of the list's order if `is_order`."""
    if form.is_order:
        return desired.mask.fingerprint(repr(_list_order(form, desired, desired)))
    return _hash_nodes(desired, form.sent, desired.mask, with_secrets=True)


def hash_shown(form: DeviceForm, desired: DesiredConfig, observed: ConfigNode) -> str:
    """Return a fingerprint of what the device has at the sent and shown paths of `form`, without secret values.

    If `form.is_order`, it covers the device's order of the declared list entries instead.
    """
    if form.is_order:
        return desired.mask.fingerprint(repr(_list_order(form, desired, observed)))
    return _hash_nodes(observed, (*form.sent, *form.shown), desired.mask, with_secrets=False)


def _list_order(form: DeviceForm, desired: DesiredConfig, tree: ConfigNode) -> list[NodeId]:
    """Return the ids of the entries that `desired` declares in the list of `form`, in the order they have in `tree`."""
    *path, (name,) = form.sent[0]
    declared, parent = (find_node(root, tuple(path), desired.mask) for root in (desired, tree))
    if declared is None or parent is None:
        return []
    return [node_id for node_id in parent.children if node_id[0] == name and node_id in declared.children]


def _hash_nodes(root: ConfigNode, paths: Sequence[NodePath], mask: SecretMask, *, with_secrets: bool) -> str:
    def describe(node: ConfigNode | None) -> object:
        if node is None or isinstance(node, UnmappedNode):
            return node and node.elements
        value = normalize_value(node.schema, node.value) if with_secrets or not node.secret else ""
        return node.absent, value, [(key, describe(node.children[key])) for key in sorted(node.children)]

    return mask.fingerprint(repr([describe(find_node(root, path, mask)) for path in paths]))


def describe_form(form: DeviceForm, desired: DesiredConfig, observed: ConfigNode, owned: Ownership) -> Change:
    """Describe as a `Change`, for display, how the device shows a written value or order differently from Git."""
    mask = desired.mask
    path = form.sent[0]
    if form.is_order:
        parent = find_trail(desired, path[:-1], mask)
        first = next(node for node in (desired, *parent)[-1].children.values() if node.node_id[:1] == path[-1])
        steps = (format_owned_path((*parent, first), owned, mask)[1:],)
        return Change("move", steps, first.pointer, form.key, "in the declared order", "in its own order")
    declared = find_trail(desired, path, mask)
    present = find_trail(observed, path, mask)
    node = find_node(desired, path, mask)
    kept = find_node(observed, path, mask)
    steps = (format_owned_path(declared if node else present, owned, mask)[1:],)
    moved = (format_owned_path(find_trail(observed, shown, mask), owned, mask) for shown in form.shown)
    shown = kept.format_value(secret=kept.value in mask.values) if kept else next(moved, "")
    if node is None or not node.exists:
        return Change("remove", steps, node.pointer if node else "", form.key, observed=shown)
    pointer = "" if node.restored else node.pointer
    return Change("update" if shown else "create", steps, pointer, form.key, node.format_value(), shown)
