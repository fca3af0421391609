"""Builds the NETCONF filter and edits for a plan."""

from typing import Final, TypeAlias

from lxml import etree

from gitops_ctl.devices.yang.encoding.tree import append_children, create_element, parse_stored
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.overlay import UnmappedNode
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership
from gitops_ctl.devices.yang.schema import NETCONF, YangNode
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

_OPERATION: Final = f"{{{NETCONF}}}operation"
_FILTER_DEPTH: Final = 3
_Outline: TypeAlias = dict[str, "_Outline"]
"""The names of the nodes that are declared below a node, each with those below it."""
_OUTLINES: Final = SectionCache[_Outline](4 * 2**20)
"""The outlines of rendered sections, so that a filter does not have to build a deferred one."""
_NAME_BYTES: Final = 300


def build_subtree_filter(desired: ConfigNode, ownership: Ownership) -> etree._Element:
    """Return a NETCONF subtree filter for the nodes that `desired` declares or that earlier writes own or must restore.

    Lists are selected whole. If there are no such nodes, the filter is the bare root, which selects everything.
    """
    root = create_element(None, desired.schema)
    paths = [original.path for original in ownership.originals]
    paths += (path for form in ownership.forms for path in (*form.sent, *form.shown))
    _select(root, desired.schema, _outline_sections(desired), ownership, paths, _FILTER_DEPTH)
    return root


def _outline_sections(desired: ConfigNode) -> _Outline:
    outline = {}
    for node_id, section in desired.children.items():
        digest = desired.digests.find(section) if isinstance(desired, DesiredConfig) else None
        key = (node_id, digest) if digest else None
        if (below := _OUTLINES.find(key)) is None:
            below = _outline_children(section, _FILTER_DEPTH - 1)
            _OUTLINES.keep(key, below, size=len(below) * _NAME_BYTES)
        outline[node_id[0]] = below
    return outline


def _outline_children(node: ConfigNode, depth: int) -> _Outline:
    if node.schema.kind != "container" or not depth:
        return {}
    return {node_id[0]: _outline_children(child, depth - 1) for node_id, child in node.children.items()}


def _select(
    element: etree._Element,
    schema: YangNode,
    declared: _Outline,
    owned: Ownership | None,
    paths: list[NodePath],
    depth: int,
) -> None:
    """Add to a filter the children of a node that are declared, owned or in `paths`, down to `depth` levels."""
    records = owned.children if owned else {}
    names = declared.keys() | {owned_id.partition("\t")[0] for owned_id in records}
    names |= {path[0][0] for path in paths if path}
    chosen = [schema.children[name] for name in names if name in schema.children]
    in_choices = [child for child in chosen if child.cases]
    for name, child in schema.children.items():
        # Other cases are read too, because a write displaces them, and so is a second list for the same entries.
        if (
            name in names
            or child.rules.resolve_id((name,))[0] in names
            or any(child.excludes(other) for other in in_choices)
        ):
            selected = create_element(element, child)
            if child.kind == "container" and depth > 1:
                below = [path[1:] for path in paths if path[:1] == ((name,),)]
                _select(selected, child, declared.get(name, {}), records.get(name), below, depth - 1)
    for tag in sorted({path[0][0] for path in paths if path and path[0][0].startswith("{")}):
        etree.SubElement(element, tag)


def build_edit_xml(edit: EditNode) -> etree._Element:
    """Return the content of an edit-config with the default operation merge. It holds secrets."""
    schema = edit.node.schema
    root = etree.Element(schema.tag, nsmap={None: schema.namespace, "nc": NETCONF})  # type: ignore[dict-item]
    _append_edits(root, edit)
    return root


def _append_edits(parent: etree._Element, edit: EditNode) -> None:
    """Write the edits of a node's children into its element."""
    numbered = _choose_numbers(edit)
    for child in edit.children:
        keys = numbered.get(child, child.node.keys)
        if child.move_last:
            _append_last(parent, child.build_result(), keys)
            continue
        if isinstance(child.node, UnmappedNode):
            _append_unmapped(parent, child)
            continue
        if child.node.schema.rules.removes_displaced:
            for node in child.displaced:
                _mark_removed(create_element(parent, node.schema, node.keys), node)
        _write_edit(create_element(parent, child.node.schema, keys), child)


def _write_edit(element: etree._Element, edit: EditNode) -> None:
    """Write the operation and the content of one edit into its element."""
    if edit.operation == "remove":
        _mark_removed(element, edit.observed or edit.node)
    elif edit.operation != "merge":
        element.set(_OPERATION, edit.operation)

    if edit.desired is None or edit.operation == "remove":
        _append_edits(element, edit)
    elif edit.operation == "replace" or edit.desired.schema.kind == "leaf" or edit.node.schema.rules.is_command:
        append_children(element, edit.desired, redact=False)
    else:
        _append_edits(element, edit)


def _choose_numbers(edit: EditNode) -> dict[EditNode, tuple[str, ...]]:
    """Return the keys to send for each numbered list entry that the edit creates or moves.

    An entry is numbered after all existing ones if needed. If the order has no effect, it keeps a number that is free.
    """
    placed = [
        child
        for child in edit.children
        if child.node.schema.rules.is_numbered and (child.observed is None or child.move_last)
    ]
    present = edit.observed.children.values() if placed and edit.observed else ()
    taken = {node.number for node in present if node.schema.rules.is_numbered}
    keys = {}
    for child in placed:
        number = child.node.number
        if number in taken or not child.node.schema.rules.is_unordered:
            number = max(number, max(taken, default=-1) + 1)
        taken.add(number)
        keys[child] = (str(number), *child.node.keys[1:])
    return keys


def _append_unmapped(parent: etree._Element, edit: EditNode) -> None:
    """Append to `parent` the XML that changes or removes device elements which no mapping table describes.

    Their keys are not known without a schema, so each element is sent whole, even to remove it.
    """
    old, new = (node.elements if isinstance(node, UnmappedNode) else [] for node in (edit.observed, edit.desired))
    if len(old) == len(new) == 1:
        steps = [(new[0], "replace")]
    else:
        steps = [(xml, "remove") for xml in old if xml not in new] + [(xml, "merge") for xml in new if xml not in old]
    for xml, operation in steps:
        parent.append(parse_stored(xml))
        parent[-1].set(_OPERATION, operation)


def _mark_removed(element: etree._Element, node: ConfigNode) -> None:
    element.set(_OPERATION, "remove")
    # Some servers, netconfd among them, parse the text of a union leaf even to remove it.
    if node.schema.kind == "leaf" and len(node.schema.type) > 1:
        element.text = node.value


def _append_last(parent: etree._Element, entry: ConfigNode, new_keys: tuple[str, ...]) -> None:
    """Move an entry to the end of its list by removing and adding it. netconfd does not move entries on `insert`."""
    create_element(parent, entry.schema, entry.keys).set(_OPERATION, "remove")
    append_children(create_element(parent, entry.schema, new_keys), entry, redact=False)
