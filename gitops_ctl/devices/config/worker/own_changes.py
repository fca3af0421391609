"""Tells by their content which differences from a baseline the worker or the device itself has made. No I/O."""

from collections.abc import Collection, Mapping

from gitops_ctl.devices.config.worker.baseline import Baseline, OwnWrite
from gitops_ctl.devices.yang.plan.differences import DifferingNode
from gitops_ctl.devices.yang.plan.overlay import find_node, find_trail, is_below
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.plan.reverse import is_partly_read
from gitops_ctl.devices.yang.plan.tree_digest import DigestRules, digest_nodes
from gitops_ctl.devices.yang.profile import Dialect
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, find_descendant, has_secret


def list_changed(old: Mapping[NodePath, bytes], new: Mapping[NodePath, bytes]) -> set[NodePath]:
    """Return the nodes that were added, changed or removed between two results of `digest_nodes`."""
    return {path for path, _ in old.items() ^ new.items()}


def describe_write(before: ConfigNode, after: ConfigNode, *, key: bytes = b"") -> OwnWrite:
    """Return the record of a write that turns the tree `before` into `after`."""
    new = digest_nodes(after, before, key=key)
    changed = list_changed(digest_nodes(before, after, key=key), new)

    secrets = set()
    for path in changed:
        node = find_descendant(after, path)
        parent = find_descendant(after, path[:-1])
        if node is not None and parent is not None and node.schema.kind == "leaf" and has_secret(node):
            # The type of a secret changes with its form.
            types = (node_id for node_id in parent.schema.children if node_id in ("encryption", "type"))
            secrets |= {path, *((*path[:-1], (name,)) for name in types)}
    return OwnWrite({path: new.get(path) for path in changed}, frozenset(secrets))


def select_own(
    changed: set[NodePath],
    nodes: Mapping[NodePath, bytes],
    running: ConfigNode,
    baseline: Baseline,
    dialect: Dialect,
) -> set[NodePath]:
    """Return the `changed` nodes that are our value or follow from it. `nodes` are the digests of `running`."""
    write = baseline.write or OwnWrite()
    removed = {path for path, value in write.values.items() if value is None}

    def is_sent(path: NodePath) -> bool:
        if path not in nodes:
            return is_below(path, removed)
        return nodes[path] == write.values.get(path) or path in write.secrets

    def is_caused(path: NodePath) -> bool:
        # What is older than the write does not follow from it, but the device may still have learned it.
        return dialect.is_side_effect(path, () if path in baseline.foreign else write.values, running)

    return {path for path in changed - _select_mixed(changed, running, baseline) if is_sent(path) or is_caused(path)}


def select_partly_read(changed: set[NodePath], running: ConfigNode, baseline: Baseline) -> set[NodePath]:
    """Return the `changed` nodes of the lists that the last write has set, and of which the device shows only a part."""
    written = {_find_computed(path, running) for path in baseline.write.values} if baseline.write else set()
    containers = {path for path in written if (node := find_descendant(running, path)) and is_partly_read(node)}
    return {path for path in changed - _select_mixed(changed, running, baseline) if is_below(path, containers)}


def _select_mixed(changed: set[NodePath], running: ConfigNode, baseline: Baseline) -> set[NodePath]:
    """Return the nodes of the lists that had a trial before the write. A write that adds to such a list keeps the trial."""
    containers = {_find_computed(path, running) for path in baseline.foreign} - {()}
    return {path for path in changed if is_below(path, containers)}


def _find_computed(path: NodePath, running: ConfigNode) -> NodePath:
    """Return the path of the container above a node whose content the device computes, or () if there is none."""
    trail = find_trail(running, path, SecretMask(b""))
    return next((path[:depth] for depth, node in enumerate(trail, 1) if isinstance(node.schema.rules, DigestRules)), ())


def select_second_nodes(
    changed: Collection[NodePath], accepted: Collection[NodePath], running: ConfigNode, baseline: Baseline
) -> set[NodePath]:
    """Return the nodes that no table names, and that only repeat an `accepted` change beside them.

    IOS XE shows many commands in two nodes.
    """
    parents = {path[:depth] for path in accepted for depth in range(1, len(path))}

    def is_repeat(path: NodePath) -> bool:
        parent = find_descendant(running, path[:-1])
        node = find_node(running, path, SecretMask(b""))
        if parent is None or node is None:
            has_lost_more = any(
                find_descendant(running, other) is None for other in accepted if other[: len(path) - 1] == path[:-1]
            )
            return has_lost_more and path not in baseline.foreign

        # A node that is older than the write repeats only a change that is older too.
        causes = set(accepted) & baseline.foreign if path in baseline.foreign else accepted
        beside = {other[len(path) - 1] for other in causes if other[: len(path) - 1] == path[:-1] != other}
        known = [DifferingNode((child,)) for node_id, child in parent.children.items() if node_id in beside]

        second = DifferingNode((node,))
        if second.values:
            return second.values <= {word for first in known for word in first.values}
        return second.names <= {name for first in known for name in first.names}

    return {path for path in changed if path[-1][0].startswith("{") and path[:-1] in parents and is_repeat(path)}
