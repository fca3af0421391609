"""Treats the two YANG nodes in which a known release can show one command of an interface as one setting.

The tables write the *known* node. The *second* node is mostly its deprecated predecessor. If a device shows both, the
known node counts. If it shows only the second, that is read in its place. A removal goes to both, since the setting
would otherwise seem to stay.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from typing import Final, TypeAlias

from lxml import etree

from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.encoding.tree import MOVED
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tree import ConfigNode, build_node_id, find_descendant

_Values: TypeAlias = dict[str, str]
"""The texts of the leaves of a node, by their paths below it. The empty path is the node itself."""


def _convert_virtual_address(values: _Values) -> _Values:
    if "secondary" in values:
        return {f"secondary-address/{name}": text for name, text in values.items()}
    return values


def _convert_virtual_ipv6(values: _Values) -> _Values:
    return {"ipv6_prefix/prefix" if "/" in text else "ipv6-link-local": text for text in values.values()}


def _convert_maximum(values: _Values) -> _Values:
    maximum = values.get("max-addresses", "")
    if vlan := values.get("vlan"):
        return {f"maximum-vlan-{vlan}/maximum": maximum, f"maximum-vlan-{vlan}/vlan": vlan}
    return {"maximum/maximum": maximum}


def _convert_keyword(values: _Values) -> _Values:
    return {"": keyword} if (keyword := "".join(values)) else {}


def _convert_methods(values: _Values) -> _Values:
    # The older node does not say in which order several methods are tried.
    return {f"{name}-config": "" for name in values} if len(values) == 1 else {}


@dataclass(frozen=True, slots=True)
class _Pair:
    """The paths of a second and a known node below a node with the name `parent`.

    Attributes:
        convert: gives the values of the known node, or none if the second node does not tell them.
        keys: those of the second node, if it is a list.
    """

    parent: str
    second: str
    known: str
    convert: Callable[[_Values], _Values] = dict
    keys: tuple[str, ...] = ()


_PAIRS: Final = (
    _Pair("standby-list", "ip", "ip-config", _convert_virtual_address),
    _Pair("standby-list", "ipv6", "ipv6-config", _convert_virtual_ipv6),
    _Pair("standby-list", "authentication/text", "authentication/word"),
    _Pair("md5", "key-chain", "md5-config/key-chain"),
    _Pair("md5", "key-string", "md5-config/key-string"),
    _Pair("track", "decrement", "track-decrement"),
    _Pair("track", "shutdown", "track-shutdown"),
    *(_Pair(family, "preempt", "preempt-new/preempt-delay/preempt") for family in ("ipv4", "ipv6")),
    *(_Pair(family, "preempt-config", "preempt-new") for family in ("ipv4", "ipv6")),
    *(_Pair("inline", mode, f"{mode}-choice") for mode in ("auto", "static", "never")),
    _Pair("port-security", "mac-address/sticky", "mac-address-sticky-on/mac-address/sticky"),
    _Pair("port-security", "maxcount", "maximum-address-config", _convert_maximum, ("max-addresses",)),
    _Pair("access-session", "host-mode", "host-mode-config/modes"),
    _Pair("access-session", "port-control", "port-control-config", _convert_keyword),
    _Pair("access-session", "control-direction", "control-direction-config", _convert_keyword),
    _Pair("authentication", "order", "order-config", _convert_methods),
    _Pair("authentication", "priority", "priority-config", _convert_methods),
    _Pair("authentication", "event/fail", "event/fail-config"),
    _Pair("inactivity", "value", "value-config"),
    _Pair("inactivity", "server", "server-config"),
    # These came with 26.1, which still has the known node.
    _Pair("ip", "helper-address-address/helper-address", "helper-address", keys=("address",)),
    _Pair("ip", "helper-address-global/helper-address", "helper-address", keys=("address",)),
    _Pair("ip", "helper-address-vrf/helper-address/vrf", "helper-address", keys=("vrf", "address")),
)
_BY_PARENT: Final = {
    pair.parent: [(other, "{*}" + other.second.replace("/", "/{*}")) for other in _PAIRS if other.parent == pair.parent]
    for pair in _PAIRS
}
_PARENT_TAGS: Final = tuple(f"{{*}}{name}" for name in _BY_PARENT)


@dataclass(slots=True, eq=False, repr=False)
class _SecondNode(ConfigNode):
    """A second node, as its parent has it in `stored`. `above` and `known` lead from that parent to the two nodes."""

    above: tuple[YangNode, ...] = ()
    known: NodePath = ()


@dataclass(frozen=True, slots=True)
class SecondElement:
    """A second node that was taken out of a device's XML.

    Attributes:
        place: the path of the parent of both nodes.
        repeated: the number of its leaves, or 0 if they have moved to `known`.
    """

    place: NodePath
    node: _SecondNode
    known: etree._Element
    repeated: int


def fold_second_nodes(
    native: etree._Element, schema: YangNode, *, is_older: bool
) -> tuple[etree._Element, list[SecondElement]]:
    """Return a configuration with known nodes in place of second ones, and the latter. `native` is not changed.

    With `is_older`, the device may lack a known node that it does not show, so that is marked as not writable.
    """
    if not any(_list_candidates(native)):
        return native, []

    native = deepcopy(native)
    folded: list[SecondElement] = []
    for parent, pair, elements in list(_list_candidates(native)):
        node, place = _locate(parent, native, schema)
        if node is not None and (steps := _find_steps(node, pair.known)):
            folded += _fold(parent, place, pair, steps, elements, is_older=is_older)
    return native, folded


def _list_candidates(native: etree._Element) -> Iterator[tuple[etree._Element, _Pair, list[etree._Element]]]:
    for section in native.iterchildren("{*}interface"):
        for parent in section.iter(*_PARENT_TAGS):
            for pair, path in _BY_PARENT[etree.QName(parent).localname]:
                if elements := parent.findall(path):
                    yield parent, pair, elements


def _locate(element: etree._Element, native: etree._Element, root: YangNode) -> tuple[YangNode | None, NodePath]:
    """Return the schema node of an element, or None, and its path in the parsed tree."""
    parent = element.getparent()
    if element is native or parent is None:
        return root, ()
    above, place = _locate(parent, native, root)
    if above is None or (node := find_child_schema(above, element)) is None:
        return None, ()
    return node, (*place, build_node_id(above.names_by_tag[node.tag], node, _read_keys(element, node.keys)))


def _read_keys(element: etree._Element, names: Sequence[str]) -> tuple[str, ...]:
    return tuple(element.findtext(f"{{*}}{name}", "").strip() for name in names)


def _find_steps(node: YangNode, path: str) -> list[YangNode] | None:
    steps = []
    for name in filter(None, path.split("/")):
        if name not in node.children:
            return None
        node = node.children[name]
        steps.append(node)
    return steps


def _fold(
    parent: etree._Element,
    place: NodePath,
    pair: _Pair,
    steps: list[YangNode],
    elements: list[etree._Element],
    *,
    is_older: bool,
) -> Iterator[SecondElement]:
    """Take out the second elements of one pair below `parent`. One that cannot be read whole stays."""
    schema = steps[-1]
    shown = {_read_keys(entry, schema.keys): entry for entry in parent.findall("/".join(step.tag for step in steps))}
    for element in elements:
        keys = _read_keys(element, schema.keys)
        values = dict(_list_values(element))
        known = shown.get(keys)
        if known is None:
            known = _create_known(parent, steps, pair.convert(values))
            if known is not None and is_older:
                known.set(MOVED, "")
        elif keys and dict(_list_values(known)) != values:
            continue  # the same helper address in another VRF is another command
        if known is None:
            continue

        known_path = (*((step.name,) for step in steps[:-1]), build_node_id(schema.name, schema, keys))
        yield SecondElement(place, _build_node(element, pair, known_path), known, len(values) if keys in shown else 0)
        detach_element(element)


def _list_values(element: etree._Element, path: tuple[str, ...] = ()) -> Iterator[tuple[str, str]]:
    if not len(element):
        yield "/".join(path), element.text or ""
    for child in element.iterchildren("*"):
        yield from _list_values(child, (*path, etree.QName(child).localname))


def _create_known(parent: etree._Element, steps: list[YangNode], values: _Values) -> etree._Element | None:
    """Add the known node with these values, and return it. Return None if the schema lacks one of them."""
    schema = steps[-1]
    paths = {path: below for path in values if (below := _find_steps(schema, path)) is not None}
    if not values or len(paths) < len(values):
        return None

    known = etree.SubElement(parent, schema.tag) if schema.keys else _create_steps(parent, steps)
    for path, below in paths.items():
        _create_steps(known, below).text = values[path]
    return known


def _create_steps(element: etree._Element, steps: Sequence[YangNode]) -> etree._Element:
    for step in steps:
        child = element.find(step.tag)
        element = etree.SubElement(element, step.tag) if child is None else child
    return element


def _build_node(element: etree._Element, pair: _Pair, known: NodePath) -> _SecondNode:
    """Describe a second node well enough to remove it. The facts have only the nodes of the tables."""
    namespace = etree.QName(element).namespace or ""
    *containers, name = pair.second.split("/")
    above = tuple(YangNode(container, namespace, "container") for container in containers)
    leaves = {key: YangNode(key, namespace, "leaf") for key in pair.keys}
    schema = YangNode(name, namespace, "list" if pair.keys else "presence", pair.keys, children=leaves)
    keys = _read_keys(element, pair.keys)
    return _SecondNode(schema, (name, *keys), keys, above=above, known=known)


def detach_element(element: etree._Element) -> None:
    """Take an element out of its tree, with the containers that this leaves empty."""
    if (parent := element.getparent()) is not None:
        parent.remove(element)
        if not len(parent):
            detach_element(parent)


def remember_second_nodes(tree: ConfigNode, elements: Sequence[SecondElement]) -> None:
    """Note in a parsed tree which second nodes the device holds."""
    for element in elements:
        if parent := find_descendant(tree, element.place):
            parent.stored += (element.node,)


def remember_dependent(
    tree: ConfigNode, parent: etree._Element, element: etree._Element, keys: Sequence[str], needs: Iterable[NodePath]
) -> None:
    """Note in a parsed tree that `element`, which it lacks, must be removed with any of the nodes `needs`.

    `parent` is an ancestor of `element` in the XML that the tree was parsed from. The paths `needs` start below it.
    `keys` are the names of the element's keys.
    """
    ancestors = list(element.iterancestors())
    native = next(ancestor for ancestor in ancestors if ancestor.tag == tree.schema.tag)
    schema, place = _locate(parent, native, tree.schema)
    if schema is None or (node := find_descendant(tree, place)) is None:
        return

    steps = (*reversed(ancestors[: ancestors.index(parent)]), element)
    pair = _Pair("", "/".join(etree.QName(step).localname for step in steps), "", keys=tuple(keys))
    node.stored += tuple(_build_node(element, pair, path) for path in needs if find_descendant(node, path))


def remove_second_nodes(edit: EditNode) -> EditNode:
    """Return the edit of `native`, with a removal of each second node whose known node it removes."""
    children = [_add_removals(child) if child.node.node_id == ("interface",) else child for child in edit.children]
    return replace(edit, children=children)


def _add_removals(edit: EditNode) -> EditNode:
    if edit.observed is None or edit.operation != "merge" or not edit.children:
        return edit
    extended = replace(edit, children=list(map(_add_removals, edit.children)))
    for node in edit.observed.stored:
        if isinstance(node, _SecondNode) and _is_removed(edit, node.known):
            _add_removal(extended, node)
    return extended


def _is_removed(edit: EditNode, path: NodePath) -> bool:
    for child in edit.children:
        if any(node.node_id == path[0] for node in child.displaced):
            return True
        if child.node.node_id == path[0]:
            return find_descendant(replace(edit, children=[child]).build_result(), path) is None
    return False


def _add_removal(edit: EditNode, node: _SecondNode) -> None:
    for schema in node.above:
        container = next((child for child in edit.children if child.node.schema.tag == schema.tag), None)
        if container is None:
            container = EditNode("merge", None, ConfigNode(schema, (schema.name,)))
            edit.children.insert(0, container)
        edit = container
    if all(child.node.node_id != node.node_id for child in edit.children):
        edit.children.insert(0, EditNode("remove", None, node))
