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
from gitops_ctl.devices.yang.plan.overlay import Trail, TreeOverlay, UnmappedNode, find_node, find_trail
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
    mask = desired.mask
    wanted = TreeOverlay(desired)
    seen = TreeOverlay(observed)
    valid = []
    for form in forms:
        if hash_shown(form, wanted.root, observed) != form.shown_hash:
            continue  # the device has changed

        # What the device shows must be a node of its tree even if Git has changed, so that the plan can remove it.
        shown = [find_trail(observed, path, mask) for path in form.shown]
        for trail in shown:
            if isinstance(trail[-1], UnmappedNode):
                _turn_into_child(seen, trail)

        # An order includes the entries that earlier forms have put into the list.
        declared = wanted.root if form.is_order else desired
        if hash_sent(form, declared) != form.sent_hash:
            continue  # Git has changed

        valid.append(form)
        if form.is_order:
            _use_shown_order(wanted, form, observed)
        else:
            _use_shown_nodes(wanted, form, desired, shown)
    return AppliedForms(wanted.root, seen.root, valid)


def _turn_into_child(tree: TreeOverlay[ConfigNode], trail: Trail) -> None:
    """Move the XML that no table names, at the end of `trail`, from its parent's `unmapped` to its children."""
    node = trail[-1]
    parent = tree.open(trail[:-1])
    unmapped = parent.unmapped or {}
    parent.unmapped = {tag: xml for tag, xml in unmapped.items() if (tag,) != node.node_id}
    parent.children[node.node_id] = node


def _use_shown_order(wanted: TreeOverlay[DesiredConfig], form: DeviceForm, observed: ConfigNode) -> None:
    """Put the declared entries of a list into the order that the device shows."""
    parent_path = form.sent[0][:-1]
    parent = wanted.open(find_trail(wanted.root, parent_path, wanted.root.mask))
    for node_id in _list_order(form, wanted.root, observed):
        parent.children[node_id] = parent.children.pop(node_id)


def _use_shown_nodes(
    wanted: TreeOverlay[DesiredConfig], form: DeviceForm, desired: DesiredConfig, shown: Iterable[Trail]
) -> None:
    """Declare the `shown` nodes in place of the sent ones."""
    sent = []
    for path in form.sent:
        trail = find_trail(desired, path, desired.mask)
        if len(trail) == len(path):
            sent.append(trail)
            wanted.remove(trail)

    # A form of a removal has no place in the data but its top-level key.
    pointer = sent[0][-1].pointer if sent else f"/{form.key}"
    for trail in shown:
        wanted.put(trail, pointer=pointer)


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
    declared = find_node(desired, tuple(path), desired.mask)
    parent = find_node(tree, tuple(path), desired.mask)
    if declared is None or parent is None:
        return []
    return [node_id for node_id in parent.children if node_id[0] == name and node_id in declared.children]


def _hash_nodes(root: ConfigNode, paths: Sequence[NodePath], mask: SecretMask, *, with_secrets: bool) -> str:
    """Return a fingerprint of the nodes at `paths`. It is stored, so the text that it is made from must not change."""

    def describe(node: ConfigNode | None) -> object:
        if node is None:
            return None
        if isinstance(node, UnmappedNode):
            return node.elements

        value = normalize_value(node.schema, node.value) if with_secrets or not node.secret else ""
        children = [(node_id, describe(node.children[node_id])) for node_id in sorted(node.children)]
        return node.absent, value, children

    descriptions = [describe(find_node(root, path, mask)) for path in paths]
    return mask.fingerprint(repr(descriptions))


def describe_form(form: DeviceForm, desired: DesiredConfig, observed: ConfigNode, owned: Ownership) -> Change:
    """Describe as a `Change`, for display, how the device shows a written value or order differently from Git."""
    if form.is_order:
        return _describe_order(form, desired, owned)

    mask = desired.mask
    path = form.sent[0]
    declared = find_node(desired, path, mask)
    shown = _describe_shown(form, observed, owned, mask)

    # The path of a removed node is only in the device's tree.
    trail = find_trail(desired if declared else observed, path, mask)
    steps = (format_owned_path(trail, owned, mask).removeprefix("/"),)

    if declared is None:
        return Change("remove", steps, "", form.key, observed=shown)
    if not declared.exists:
        return Change("remove", steps, declared.pointer, form.key, observed=shown)

    pointer = "" if declared.restored else declared.pointer
    return Change("update" if shown else "create", steps, pointer, form.key, declared.format_value(), shown)


def _describe_order(form: DeviceForm, desired: DesiredConfig, owned: Ownership) -> Change:
    """Describe a list that the device keeps in its own order, as a move of its first entry."""
    *parent_path, list_id = form.sent[0]
    parents = find_trail(desired, tuple(parent_path), desired.mask)
    parent = parents[-1] if parents else desired
    first = next(node for node in parent.children.values() if node.node_id[:1] == list_id)

    steps = (format_owned_path((*parents, first), owned, desired.mask).removeprefix("/"),)
    return Change("move", steps, first.pointer, form.key, "in the declared order", "in its own order")


def _describe_shown(form: DeviceForm, observed: ConfigNode, owned: Ownership, mask: SecretMask) -> str:
    """Return the device's value at the sent path, or else the path of what it shows instead. Empty if it has neither."""
    if node := find_node(observed, form.sent[0], mask):
        return node.format_value(secret=node.value in mask.values)
    if form.shown:
        return format_owned_path(find_trail(observed, form.shown[0], mask), owned, mask)
    return ""
