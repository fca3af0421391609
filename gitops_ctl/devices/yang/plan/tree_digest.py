"""Digests a configuration tree, so that the planned result of an edit can be compared with a later read."""

import hashlib
import hmac

import msgspec

from gitops_ctl.devices.yang.plan.ordering import is_order_significant
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.tree import AssumedNode, ConfigNode
from gitops_ctl.devices.yang.values import normalize_value


def digest_tree(root: ConfigNode, key: bytes) -> str:
    """Return an HMAC of all that a tree holds, also its secrets. The order of entries counts where it has an effect."""
    content = msgspec.json.encode(_describe(root), order="deterministic")
    return hmac.new(key, content, hashlib.sha256).hexdigest()[:32]


def _describe(node: ConfigNode) -> tuple[object, ...]:
    schema = node.schema
    value = normalize_value(schema, node.value) if schema.kind == "leaf" and schema.has_value else ""
    number = node.number if node.keys and schema.rules.is_numbered else 0
    children = sorted(filter(_is_shown, node.children.values()), key=_get_position)
    return node.node_id, number, value, node.unmapped or {}, [*map(_describe, node.stored)], [*map(_describe, children)]


def _is_shown(node: ConfigNode) -> bool:
    if not node.exists or isinstance(node, AssumedNode):
        return False
    return node.schema.kind != "container" or bool(node.unmapped) or any(map(_is_shown, node.children.values()))


def _get_position(node: ConfigNode) -> NodeId:
    return node.node_id[:1] if node.keys and is_order_significant(node.schema) else node.node_id
