"""Builds the NETCONF filter and edits for a plan."""

from dataclasses import replace
from typing import Final

from lxml import etree

from gitops_ctl.iosxe.mapping.device_forms import select_moved_nodes, write_moved_nodes
from gitops_ctl.iosxe.mapping.facts import YangNode
from gitops_ctl.iosxe.mapping.native_xml import append_children, create_element
from gitops_ctl.iosxe.mapping.tree import ConfigNode
from gitops_ctl.iosxe.mapping.trunk_vlans import is_trunk_vlans
from gitops_ctl.iosxe.plan.model import EditNode, Plan
from gitops_ctl.iosxe.plan.ordering import is_order_significant
from gitops_ctl.iosxe.plan.ownership import Ownership
from gitops_ctl.iosxe.plan.stored_forms import address_edit

_NETCONF: Final = "urn:ietf:params:xml:ns:netconf:base:1.0"
_OPERATION: Final = f"{{{_NETCONF}}}operation"
_FILTER_DEPTH: Final = 3


def build_filter(desired: ConfigNode, ownership: Ownership) -> etree._Element:
    """Return a subtree filter for everything that is declared or owned. Lists are selected whole."""
    native = create_element(None, desired.schema)
    _select(native, desired.schema, desired, ownership, _FILTER_DEPTH)
    if not len(native):
        # An empty element would select the whole configuration.
        etree.SubElement(native, f"{{{desired.schema.namespace}}}hostname")
    return select_moved_nodes(native)


def _select(
    element: etree._Element, schema: YangNode, desired: ConfigNode | None, owned: Ownership | None, depth: int
) -> None:
    declared, records = (desired.children if desired else {}), (owned.children if owned else {})
    names = {node_id[0] for node_id in declared} | {owned_id.partition("\t")[0] for owned_id in records}
    chosen = [schema.children[name] for name in names if name in schema.children]
    in_choices = [child for child in chosen if child.cases]
    for name, child in schema.children.items():
        # Other cases are read too, because a write displaces them.
        if name in names or any(child.excludes(other) for other in in_choices):
            selected = create_element(element, child)
            if child.kind == "container" and depth > 1:
                _select(selected, child, declared.get((name,)), records.get(name), depth - 1)


def build_edit(plan: Plan) -> etree._Element:
    """Return the `native` element for an edit-config with the default operation merge. It holds secrets."""
    native = _create_root(plan.desired.schema)
    _append_edits(native, address_edit(plan.edit))
    return write_moved_nodes(native)


def _append_edits(parent: etree._Element, edit: EditNode) -> None:
    for child in edit.children:
        if child.move_last:
            _append_last(parent, _merge_edit(child))
            continue
        element = create_element(parent, child.node.schema, child.node.keys)
        if child.operation == "remove":
            _mark_removed(element, child.observed or child.node)
        elif child.operation != "merge":
            element.set(_OPERATION, child.operation)
        if child.desired is None or child.operation == "remove":
            _append_edits(element, child)
        elif child.operation == "replace" or child.desired.schema.kind == "leaf" or is_trunk_vlans(child.node.schema):
            append_children(element, child.desired, redact=False)
        else:
            _append_edits(element, child)


def _mark_removed(element: etree._Element, node: ConfigNode) -> None:
    element.set(_OPERATION, "remove")
    # Some servers, netconfd among them, parse the text of a union leaf even to remove it.
    if node.schema.kind == "leaf" and len(node.schema.type) > 1:
        element.text = node.value


def _append_last(parent: etree._Element, entry: ConfigNode) -> None:
    """Move an entry to the end of its list by removing and adding it. netconfd does not move entries on `insert`."""
    create_element(parent, entry.schema, entry.keys).set(_OPERATION, "remove")
    append_children(create_element(parent, entry.schema, entry.keys), entry, redact=False)


def _merge_edit(edit: EditNode) -> ConfigNode:
    """Return the node as it is after the edit, with the content that is not ours."""
    observed = edit.observed
    if edit.desired and (observed is None or edit.operation == "replace" or observed.schema.kind == "leaf"):
        return edit.desired
    children = dict(edit.node.children)
    for child in edit.children:
        for node in (*child.displaced, *([child.node] if child.operation == "remove" or child.move_last else [])):
            del children[node.node_id]
        if child.operation != "remove":
            children[child.node.node_id] = _merge_edit(child)
    return replace(edit.node, children=children)


def build_reverse_edit(plan: Plan) -> etree._Element:
    """Return the edit that undoes the plan, for a device that cannot roll back. It holds secrets."""
    native = _create_root(plan.desired.schema)
    _append_reverse(native, address_edit(plan.edit, reversing=True))
    return write_moved_nodes(native)


def _append_reverse(parent: etree._Element, edit: EditNode) -> None:
    displaced = [node for child in edit.children for node in child.displaced]
    for node in displaced:
        append_children(create_element(parent, node.schema, node.keys), node, redact=False)
    reordered = {
        child.node.schema
        for child in edit.children
        if is_order_significant(child.node.schema) and (child.move_last or child.operation == "remove")
    }
    for child in edit.children:
        schema = child.node.schema
        is_ordered = child.observed is not None and schema in reordered
        if not is_ordered and not any(schema.excludes(node.schema) for node in displaced):
            _undo(create_element(parent, schema, child.node.keys), child)
    for node in edit.observed.children.values() if edit.observed and reordered else ():
        if node.schema in reordered:
            _append_last(parent, node)


def _undo(element: etree._Element, edit: EditNode) -> None:
    kind = edit.node.schema.kind
    if edit.observed is None and (kind != "container" or is_trunk_vlans(edit.node.schema)):
        _mark_removed(element, edit.node)
    elif edit.observed is not None and (
        edit.operation != "merge" or kind == "leaf" or is_trunk_vlans(edit.node.schema)
    ):
        if edit.operation != "remove" and kind != "leaf":
            element.set(_OPERATION, "replace")
        append_children(element, edit.observed, redact=False)
    else:
        _append_reverse(element, edit)


def _create_root(schema: YangNode) -> etree._Element:
    return etree.Element(schema.tag, nsmap={None: schema.namespace, "nc": _NETCONF})  # type: ignore[dict-item]
