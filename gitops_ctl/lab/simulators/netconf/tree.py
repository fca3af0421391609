"""Configuration trees of a simulated device: edit-config and subtree filters (RFC 6241, RFC 7950).

A tree maps child names to a text (leaf), a tree (container), or a mapping from key values to entries (list and
leaf-list). Trees are never changed in place, so an edit is atomic and a copy of a datastore costs nothing.
"""

from collections.abc import Sequence
from typing import Any, Final, TypeAlias
from xml.sax.saxutils import escape

from lxml import etree

from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.values import is_valid_value
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure

Tree: TypeAlias = dict[str, Any]
Keys: TypeAlias = tuple[str, ...]

NETCONF: Final = "urn:ietf:params:xml:ns:netconf:base:1.0"
OPERATION: Final = f"{{{NETCONF}}}operation"
ATTACHMENT: Final = "@attachment"
"""A key in the root of a tree that is no node. Edits keep its value, and reads do not show it."""
_LISTS: Final = ("list", "leaf-list")


class _ListEntry(dict[str, Any]):
    """The tree of a list entry. It never changes, so it keeps its XML for later reads, with the schema that gave it."""

    __slots__ = ("rendered",)

    def __init__(self, children: Tree) -> None:
        super().__init__(children)
        self.rendered: tuple[YangNode, str] | None = None


def get_node(tree: Any, *path: object) -> Any:
    """Return the node of a configuration tree at a path of child names and list keys, or None if it is missing."""
    for step in path:
        tree = None if tree is None else tree.get(step)
    return tree


def edit_tree(
    schema: YangNode, tree: Tree, elements: Sequence[etree._Element], default_operation: str = "merge"
) -> Tree:
    """Return `tree` with an edit-config applied; raises RpcFailure."""
    return _edit_children(schema, {} if default_operation == "replace" else tree, elements, default_operation, "")


def _edit_children(schema: YangNode, old: Tree, elements: Sequence[etree._Element], inherited: str, path: str) -> Tree:
    tree = dict(old)
    written: dict[str, YangNode] = {}
    for element in elements:
        name = _find_child(schema, element, path)
        if name in schema.keys:
            continue
        node = schema.children[name]
        child_path = f"{path}/{name}"
        operation = element.get(OPERATION, inherited)
        if node.kind in _LISTS:
            if tree.get(name) is old.get(name):
                tree[name] = dict(old.get(name, {}))
            is_set = _edit_entry(node, tree[name], element, operation, child_path)
        else:
            value = _edit_node(node, tree.get(name), element, operation, child_path)
            is_set = value is not None
            tree[name] = None if node.kind == "leaf" and value == node.default else value
        if is_set and node.cases and name not in written:
            _select_case(schema, tree, name, written, child_path)
    return {
        name: value
        for name, value in tree.items()
        if value or (value is not None and _get_child(schema, name).kind not in _LISTS)
    }


def _get_child(schema: YangNode, name: str) -> YangNode:
    """Return the schema node of the child `name`, even if the device's present release lacks that node.

    The configuration can hold nodes of another release, from before the version was changed.
    """
    return schema.children.get(name) or schema.missing[name]


def _find_child(schema: YangNode, element: etree._Element, path: str) -> str:
    if element.tag not in schema.names_by_tag:
        name = etree.QName(element).localname
        raise RpcFailure("unknown-element", f"unknown element {name}", path=path or "/")
    return schema.names_by_tag[element.tag]


def _select_case(schema: YangNode, tree: Tree, name: str, written: dict[str, YangNode], path: str) -> None:
    """Set to None the siblings in `tree` that are in another case of a YANG choice than the node `name`.

    `written` collects the nodes that this edit has set. Raises RpcFailure if one edit writes two cases.
    """
    node = schema.children[name]
    if any(node.excludes(other) for other in written.values()):
        raise RpcFailure("unknown-element", "two cases of one choice", path=path)
    written[name] = node
    for sibling in tree:
        if node.excludes(_get_child(schema, sibling)):
            tree[sibling] = None


def _edit_node(node: YangNode, old: Any, element: etree._Element, operation: str, path: str) -> Any:
    """Apply an edit-config `operation` to a leaf, container or list entry whose value is `old`.

    Returns the new value, or None if the node does not exist afterwards. Raises RpcFailure.
    """
    if operation not in ("merge", "replace", "create", "delete", "remove", "none"):
        raise RpcFailure("bad-attribute", f"unknown operation {operation}", path=path)
    if operation == "create" and old is not None:
        raise RpcFailure("data-exists", "the node exists already", path=path)
    if old is None and (operation == "delete" or (operation == "none" and node.kind in ("list", "presence"))):
        raise RpcFailure("data-missing", "the node does not exist", path=path)
    if operation in ("delete", "remove"):
        return None
    if node.kind in ("leaf", "leaf-list"):
        return old if operation == "none" else _read_value(node, element, path)
    inherited = "none" if operation == "none" else "merge"
    tree = _edit_children(node, {} if operation == "replace" else old or {}, list(element), inherited, path)
    return tree if tree or node.kind != "container" else None


def _read_value(node: YangNode, element: etree._Element, path: str) -> str:
    text = element.text or ""
    if len(element) or (text.strip() and not node.has_value):
        raise RpcFailure("unknown-element", "the leaf takes no such content", path=path)
    for spelling in (text, text.strip()):
        if is_valid_value(node, spelling):
            return spelling
    raise RpcFailure("invalid-value", f'"{text}" is not a valid value', path=path)


def _edit_entry(node: YangNode, entries: dict[Keys, Any], element: etree._Element, operation: str, path: str) -> bool:
    """Apply an edit-config element to one entry of a YANG list, in `entries` itself. Return True if it then exists."""
    keys = _read_keys(node, element, path)
    path += "".join(f"[{name}='{value}']" for name, value in zip(node.keys or (".",), keys, strict=True))
    entry = _edit_node(node, entries.get(keys), element, operation, path)
    if entry is None:
        entries.pop(keys, None)
        return False
    if node.kind == "list":
        entry = _ListEntry(dict(zip(node.keys, keys, strict=True)) | entry)
    entries[keys] = entry
    return True


def _read_keys(node: YangNode, element: etree._Element, path: str) -> Keys:
    if node.kind == "leaf-list":
        return (_read_value(node, element, path),)
    keys = []
    for key in node.key_nodes:
        if (leaf := element.find(key.tag)) is None:
            raise RpcFailure("missing-element", f"the key {key.name} is missing", path=path)
        keys.append(_read_value(key, leaf, f"{path}/{key.name}"))
    return tuple(keys)


def render_tree(schema: YangNode, tree: Tree, filters: Sequence[etree._Element] | None = None) -> str:
    """Return as XML the parts of a configuration tree that the NETCONF subtree `filters` select. None selects all."""
    return _render_children(schema, tree) if filters is None else _select_children(schema, tree, filters)


def _list_instances(node: YangNode, value: Any) -> list[Any]:
    if node.kind not in _LISTS:
        return [value]
    if node.user_ordered:
        return list(value.values())
    return [value[keys] for keys in sorted(value, key=lambda keys: [(len(key), key) for key in keys])]


def _list_names(schema: YangNode, tree: Tree) -> list[str]:
    return [*schema.keys, *sorted(tree.keys() - {*schema.keys, ATTACHMENT})]


def _wrap(parent: YangNode, node: YangNode, content: str) -> str:
    namespace = "" if node.namespace == parent.namespace else f' xmlns="{node.namespace}"'
    return f"<{node.name}{namespace}>{content}</{node.name}>"


def _render(node: YangNode, value: Any) -> str:
    if isinstance(value, str):
        return escape(value, {"\r": "&#13;"})
    if not isinstance(value, _ListEntry):
        return _render_children(node, value)

    if value.rendered is None or value.rendered[0] is not node:
        value.rendered = node, _render_children(node, value)
    return value.rendered[1]


def _render_children(schema: YangNode, tree: Tree) -> str:
    parts = []
    for name in _list_names(schema, tree):
        node = schema.children[name]
        parts += [_wrap(schema, node, _render(node, value)) for value in _list_instances(node, tree[name])]
    return "".join(parts)


def _select_children(schema: YangNode, tree: Tree, filters: Sequence[etree._Element]) -> str:
    parts = []
    is_selected = False
    for name in _list_names(schema, tree):
        node = schema.children[name]
        own = [element for element in filters if element.tag in (node.tag, node.name)]
        if not own and name not in schema.keys:
            continue
        for value in _list_instances(node, tree[name]):
            content = _select(node, value, own)
            is_selected |= content is not None
            if content is not None or name in schema.keys:
                parts.append(_wrap(schema, node, _render(node, value) if content is None else content))
    return "".join(parts) if is_selected else ""


def _select(node: YangNode, value: Any, filters: list[etree._Element]) -> str | None:
    """Return the XML content that the subtree filters select from one leaf, container or list entry, or None."""
    if isinstance(value, str):
        is_selected = any((element.text or "").strip() in ("", value) for element in filters)
        return _render(node, value) if is_selected else None
    below: list[etree._Element] = []
    for element in filters:
        matches = [child for child in element if not len(child) and (child.text or "").strip()]
        if all(_has_content(node, value, child) for child in matches):
            if len(matches) == len(element):
                return _render(node, value)
            below += element
    return _select_children(node, value, below) or None


def _has_content(node: YangNode, tree: Tree, match: etree._Element) -> bool:
    value = tree.get(node.names_by_tag.get(match.tag, match.tag))
    text = (match.text or "").strip()
    return value == text or (isinstance(value, dict) and (text,) in value)
