"""Converts between configuration trees and XML."""

from collections.abc import Collection
from typing import Final

from lxml import etree

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.schema import NodeId, NodeRules, YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, build_node_id

MOVED: Final = "from-older-node"
"""The attribute of the uppermost element that the device did not send itself."""


class ReadingRules(NodeRules):
    """Rules with a hook for a node that a device reports in another form than the one that is sent to it."""

    def finish_reading(self, observed: ConfigNode) -> None:
        """Hook to convert in place an interior node that was just parsed into the form that is sent to devices.

        The default does nothing.
        """


def parse_stored(xml: bytes) -> etree._Element:
    """Parse XML that this package serialized earlier, without lxml's limit of 10 MB for one text.

    A text such as a prefix set can exceed that.
    """
    return etree.fromstring(xml, etree.XMLParser(huge_tree=True))


def create_element(parent: etree._Element | None, schema: YangNode, keys: tuple[str, ...] = ()) -> etree._Element:
    """Create the XML element of a schema node under `parent`, with its list keys, which NETCONF wants first.

    If `parent` is None, create a root element without keys.
    """
    nsmap: dict[str, str] = {None: schema.namespace}  # type: ignore[dict-item]
    if parent is None:
        return etree.Element(schema.tag, nsmap=nsmap)
    element = etree.SubElement(parent, schema.tag, nsmap=nsmap)
    for leaf, key in zip(schema.key_nodes, keys, strict=False):
        (element if leaf is schema else etree.SubElement(element, leaf.tag)).text = key
    return element


def append_children(element: etree._Element, node: ConfigNode, *, redact: bool) -> None:
    """Write the value or the existing children of a node into its XML element, recursively.

    With `redact`, secrets are hidden, and children that the schema does not know are left out.
    """
    if node.schema.kind == "leaf" and node.schema.has_value:
        element.text = node.format_value() if redact else node.value
    for child in node.children.values():
        if child.exists:
            keys = (REDACTED,) * len(child.keys) if redact and child.secret else child.keys
            append_children(create_element(element, child.schema, keys), child, redact=redact)
    node.schema.rules.finish_writing(element, node.schema)
    if node.unmapped and not redact:
        element.extend(parse_stored(xml) for items in node.unmapped.values() for xml in items)


def build_xml(tree: ConfigNode, *, redact: bool = True) -> etree._Element:
    """Convert a configuration tree to XML. With `redact`, secrets are hidden and unknown nodes are left out."""
    root = create_element(None, tree.schema)
    append_children(root, tree, redact=redact)
    return root


def parse_tree(
    element: etree._Element | None, schema: YangNode, mask: SecretMask | None = None, skipped: Collection[NodeId] = ()
) -> ConfigNode:
    """Parse a device's XML configuration into a tree. None gives an empty tree.

    Elements that the schema lacks are kept as raw XML. `mask`, if given, remembers the secrets that are found.
    The `skipped` top-level containers stay empty.
    """
    root = ConfigNode(schema)
    if element is not None:
        _parse_children(element, root, mask, skipped)
        if isinstance(schema.rules, ReadingRules):
            schema.rules.finish_reading(root)
    return root


def _parse_children(
    element: etree._Element, node: ConfigNode, mask: SecretMask | None, skipped: Collection[NodeId] = ()
) -> None:
    for child_element in element:
        name = node.schema.names_by_tag.get(child_element.tag)
        if name is None:
            if callable(child_element.tag):  # a comment; to filter by "*" would slow each element
                continue
            if node.unmapped is None:
                node.unmapped = {}
            node.unmapped.setdefault(child_element.tag, []).append(etree.tostring(child_element, with_tail=False))
        elif skipped and (name,) in skipped:
            node.children[name,] = ConfigNode(node.schema.children[name], (name,))
        elif name not in node.schema.keys:
            _parse_child(child_element, name, node, mask)


def _read_key(entry: etree._Element, schema: YangNode, leaf: YangNode) -> str:
    if leaf is schema:
        return entry.text or ""
    # Keys come first, so this is quicker than `findtext`.
    for child in entry:
        if child.tag == leaf.tag:
            return child.text or ""
    return ""


def _parse_child(element: etree._Element, name: str, parent: ConfigNode, mask: SecretMask | None) -> None:
    schema = parent.schema.children[name]
    leaves: tuple[YangNode, ...] = ()
    keys: tuple[str, ...] = ()
    if schema.keys or schema.kind == "leaf-list":
        leaves = schema.key_nodes
        keys = tuple([_read_key(element, schema, leaf) for leaf in leaves])
    node_id = build_node_id(name, schema, keys)
    node = parent.children.get(node_id) or ConfigNode(schema, node_id, keys)
    if node.schema is not schema:
        node.stored = (ConfigNode(schema, node_id, keys),)
    node.older = element.get(MOVED) is not None
    if schema.kind == "leaf":
        node.value = element.text or ""
    elif schema.kind != "leaf-list":
        _parse_children(element, node, mask)
        if isinstance(schema.rules, ReadingRules):
            schema.rules.finish_reading(node)
    for leaf, value in zip(leaves, keys, strict=True) if leaves else ((schema, node.value),):
        if leaf.secret:
            node.secret = True
            if mask is not None:
                mask.remember(value.strip())
    # A container without presence has no meaning of its own.
    if schema.kind != "container" or node.children or node.unmapped:
        parent.children[node_id] = node
