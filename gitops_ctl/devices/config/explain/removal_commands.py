"""Corrects the two data trees of a diff, from which commands are rendered, to what a write does. No I/O.

The trees start as the data before and after a commit. But a value that has left the data may stay on the device, and the
write may remove one that an earlier commit deleted.
"""

from collections.abc import Sequence
from dataclasses import replace

from gitops_ctl.devices.config.explain.removal_lines import RemovalLine
from gitops_ctl.devices.config.explain.removal_plan import RemovalOutcome
from gitops_ctl.devices.yang.data.diff import DataDiff
from gitops_ctl.devices.yang.data.tree import DataKey, DataNode


def correct_trees(diff: DataDiff, lines: Sequence[RemovalLine], declared: DataNode) -> DataDiff:
    """Return `diff` with trees that differ only in what is sent. `declared` is the new data of the lines' sections."""
    # The trees lack the sections that this commit does not change.
    present = {node.name for tree in (diff.before, diff.after) for node in tree.members.values()}
    unchanged = {step: node for step, node in declared.members.items() if node.name not in present}
    before = replace(diff.before, members=diff.before.members | unchanged)
    after = replace(diff.after, members=diff.after.members | unchanged)

    for line in lines:
        key = line.node.key
        if line.outcome >= RemovalOutcome.REMOVED:
            if line.is_earlier:
                before = _add_node(before, line.data, line.node, key)
        elif line.is_earlier:
            continue  # neither tree has it
        elif line.is_implied and line.node.kind == "value":
            before = _drop_node(before, key)  # the new value is added beside it
        else:
            after = _add_node(after, line.data, line.node, key)
    return replace(diff, before=before, after=after)


def _add_node(tree: DataNode, source: DataNode, node: DataNode, key: DataKey) -> DataNode:
    """Return `tree` with a node of `source` at `key`. Entries on the way bring only their names along."""
    step = key[0]
    added = source.members[step] if key[1:] else node
    names = {name: member for name, member in added.members.items() if member.is_name}
    member = tree.members.get(step) or replace(added, members=names)
    if key[1:]:
        member = _add_node(member, added, node, key[1:])
    elif node.kind == "values":
        present = (*node.items, *tree.members.get(step, node).items)
        in_order = (item for item in source.members[step].items if item in present)
        member = replace(member, items=tuple(dict.fromkeys((*in_order, *present))))
    elif node.kind == "value":
        member = node
    return replace(tree, members={**tree.members, step: member})


def _drop_node(tree: DataNode, key: DataKey) -> DataNode:
    members = dict(tree.members)
    if key[1:]:
        members[key[0]] = _drop_node(members[key[0]], key[1:])
    else:
        del members[key[0]]
    return replace(tree, members=members)
