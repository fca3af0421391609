"""Digests each node of a configuration tree, so that a later read tells which of them have changed."""

from collections.abc import Iterator
from hashlib import blake2b

from gitops_ctl.devices.yang.encoding.tree import parse_stored
from gitops_ctl.devices.yang.plan.ordering import is_order_significant
from gitops_ctl.devices.yang.plan.overlay import UnmappedNode, list_unmapped
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.schema import NodeId, NodeRules
from gitops_ctl.devices.yang.tree import AssumedNode, ConfigNode
from gitops_ctl.devices.yang.values import normalize_value


class DigestRules(NodeRules):
    """The rules of a container from whose nodes a device computes others, which it then shows in their place."""

    def compute_result(self, node: ConfigNode) -> ConfigNode:
        """Hook for the container as the device will show it. The default returns it as it is."""
        return node

    def is_compared(self, desired: ConfigNode, below: NodePath) -> bool:
        """Hook to say that a comparison with the data finds each change of a node of the container. Default: no."""
        return False


def digest_nodes(root: ConfigNode, unlike: ConfigNode | None = None, *, key: bytes = b"") -> dict[NodePath, bytes]:
    """Return a digest of each entry, flag and value other than a default. Secrets count, so stored ones need a `key`.

    The order of entries counts where it has an effect. What is below a node that `unlike` shares is left out.
    """
    return dict(_list_digests(root, unlike, (), key))


def digest_text(text: str, key: bytes) -> bytes:
    """Return the digest that a leaf with this value has."""
    return blake2b(text.encode(errors="replace"), digest_size=8, key=key).digest()


def _list_digests(
    parent: ConfigNode, unlike: ConfigNode | None, above: NodePath, key: bytes
) -> Iterator[tuple[NodePath, bytes]]:
    last_entries: dict[str, NodeId] = {}
    for node in (*parent.children.values(), *list_unmapped(parent)):
        if not node.exists or isinstance(node, AssumedNode) or node.is_default:
            continue

        path = (*above, node.node_id)
        if isinstance(node, UnmappedNode):
            yield path, _digest_xml(node.elements, key)
        elif node.keys and is_order_significant(node.schema):
            yield path, digest_text(repr(last_entries.get(node.node_id[0])), key)
            last_entries[node.node_id[0]] = node.node_id
        elif node.schema.kind == "leaf" and node.schema.has_value:
            yield path, digest_text(normalize_value(node.schema, node.value), key)
        elif node.schema.kind != "container":
            yield path, digest_text("", key)

        other = unlike.children.get(node.node_id) if unlike else None
        if other is node or isinstance(node, UnmappedNode) or not (node.children or node.unmapped):
            continue
        if isinstance(node.schema.rules, DigestRules):  # a node that both trees share may be in only one result
            yield from _list_digests(node.schema.rules.compute_result(node), None, path, key)
        else:
            yield from _list_digests(node, other, path, key)


def _digest_xml(elements: list[bytes], key: bytes) -> bytes:
    """The bytes themselves would not do: they have the prefixes that each reply declares."""
    nodes = (node for element in elements for node in parse_stored(element).iter())
    return digest_text(repr([(node.tag, (node.text or "").strip(), len(node)) for node in nodes]), key)
