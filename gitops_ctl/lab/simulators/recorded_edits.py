"""Applies edits to the XML of a recorded configuration, which has nodes that the simulator's schema lacks."""

from collections import Counter
from collections.abc import Iterator
from copy import deepcopy
from typing import Final

from lxml import etree

from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.lab.simulators.netconf.tree import OPERATION

_REMOVALS: Final = ("delete", "remove")


def _index_children(element: etree._Element, schema: YangNode | None) -> dict[tuple[object, ...], etree._Element]:
    """Return an element's children by `(tag, *YANG key values, n)`, where n numbers those that are otherwise equal."""
    children = dict[tuple[object, ...], etree._Element]()
    seen = Counter[tuple[object, ...]]()
    for child in element:
        node = find_child_schema(schema, child)
        keys = [child.text if key is node else child.findtext(key.tag) for key in node.key_nodes] if node else []
        seen[name := (child.tag, *keys)] += 1
        children[*name, seen[name]] = child
    return children


def apply_changes(shown: etree._Element, old: etree._Element, new: etree._Element, schema: YangNode | None) -> None:
    """Apply to the XML element `shown`, in place, the changes that lead from `old` to `new`.

    Nodes that only `shown` has are kept, unless their list entry is removed.
    """
    targets, before, after = (_index_children(element, schema) for element in (shown, old, new))
    for key in (before.keys() - after.keys()) & targets.keys():
        if (node := find_child_schema(schema, before[key])) and node.kind == "container":
            apply_changes(targets[key], before[key], etree.Element("empty"), node)
            if len(targets[key]):  # it holds what the simulator does not know
                continue
        shown.remove(targets[key])
    for key, child in after.items():
        if key in before and etree.tostring(before[key]) == etree.tostring(child):
            continue
        if key not in targets:
            same = shown.findall(child.tag)
            shown.insert(shown.index(same[-1]) + 1 if same else len(shown), deepcopy(child))
        elif len(child) or len(targets[key]):
            apply_changes(
                targets[key], before.get(key, etree.Element("empty")), child, find_child_schema(schema, child)
            )
        else:
            targets[key].text = child.text


def clear_nodes(shown: etree._Element, edit: etree._Element, schema: YangNode) -> None:
    """Remove from `shown` each known node that `edit` deletes, and empty each one that it replaces."""
    for element, target, node in _match_children(shown, edit, schema):
        operation = element.get(OPERATION)
        if operation == "replace":
            keys = {key.tag for key in node.key_nodes}
            target[:] = [child for child in target if child.tag in keys]
        elif operation in _REMOVALS:
            shown.remove(target)
        else:
            clear_nodes(target, element, node)
            if node.kind == "container" and not len(target):
                shown.remove(target)


def _match_children(
    shown: etree._Element, edit: etree._Element, schema: YangNode
) -> Iterator[tuple[etree._Element, etree._Element, YangNode]]:
    """Yield each known child of `edit` that `shown` still has, with that child of `shown` and its schema."""
    targets = _index_children(shown, schema)
    for (*name, _), element in _index_children(edit, schema).items():
        target = targets.get((*name, 1))
        node = find_child_schema(schema, element)
        if node is not None and target is not None and target.getparent() is shown:
            yield element, target, node


class UnknownNodes:
    """Edits the nodes that the schema lacks. The recording proves which of them the device has, and which are lists."""

    def __init__(self, recorded: etree._Element) -> None:
        self._paths: set[tuple[str, ...]] = set()
        self._lists: set[tuple[str, ...]] = set()
        for element in recorded.iterdescendants("*"):
            path = _build_path(element)
            self._paths.add(path)
            if (sibling := element.getnext()) is not None and sibling.tag == element.tag:
                self._lists.add(path)

    def remove_from(self, edit: etree._Element, schema: YangNode) -> None:
        """Take these nodes out of an edit, so that the simulator does not refuse it."""
        for element in list(edit):
            if node := find_child_schema(schema, element):
                self.remove_from(element, node)
            elif _build_path(element) in self._paths:
                edit.remove(element)

    def apply(self, shown: etree._Element, edit: etree._Element, schema: YangNode) -> None:
        """Write or delete in `shown` each of these nodes that `edit` names. Such a node is written as a whole."""
        for element in edit:
            node = find_child_schema(schema, element)
            if node is None:
                self._write(shown, element)
            elif node.kind == "container" and shown.find(element.tag) is None:
                etree.SubElement(shown, element.tag)  # the simulator drops a container without known nodes

        for element, target, node in _match_children(shown, edit, schema):
            if element.get(OPERATION) not in _REMOVALS:
                self.apply(target, element, node)
            if node.kind == "container" and not len(target):
                shown.remove(target)

    def _write(self, shown: etree._Element, element: etree._Element) -> None:
        is_list = _build_path(element) in self._lists
        for target in shown.findall(element.tag):
            if not is_list or _read_first_key(target) == _read_first_key(element):
                shown.remove(target)
        if element.get(OPERATION) not in _REMOVALS:
            written = deepcopy(element)
            etree.strip_attributes(written, OPERATION)
            shown.append(written)


def _build_path(element: etree._Element) -> tuple[str, ...]:
    """Return the tags of an element and its ancestors, without that of the root."""
    return tuple(item.tag for item in (element, *element.iterancestors()))[:-1]


def _read_first_key(entry: etree._Element) -> str | None:
    return entry[0].text if len(entry) else entry.text
