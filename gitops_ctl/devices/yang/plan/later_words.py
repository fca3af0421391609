"""Leaves alone those words of a command that got their key after data had been written without them.

For example, data has `deny tcp any any`, and the device has that entry with `neq 443`. The key for `neq` came later.
Without this module the word would count as drift, and its repair would block all TCP. So until the data declares such a
word, it is planned as if no table named it.
"""

import json
from dataclasses import fields, replace
from functools import cache, cached_property
from pathlib import Path
from typing import Final

from lxml import etree

from gitops_ctl.devices.yang.encoding.tree import append_children, create_element
from gitops_ctl.devices.yang.partial.words import list_unmapped_words
from gitops_ctl.devices.yang.plan.ownership import Ownership, find_record
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

_NOT_OWNED: Final = Ownership()
_COMMENTS: Final = frozenset({"remarks"})
"""A device shows these lines in an entry, but they are commands of their own. So they are never drift of that entry."""
_Tree = dict[str, "_Tree"]
"""Names of nodes, each with those below it."""


class _ShortenedNode(ConfigNode):
    """A node of a device, at or below which a later word was set aside."""

    __slots__ = ()


def has_every_word(observed: ConfigNode) -> bool:
    """Return True if no word of a device's command was set aside, and none can get its key in a later release."""
    return not isinstance(observed, _ShortenedNode) and not list_unmapped_words(observed)


class LaterWords:
    """Knows the later words of a driver's commands.

    `file` has the nodes that each command had at first, by `parent/name`. It never changes: all others are later words.
    """

    def __init__(self, file: Path) -> None:
        self._file = file
        self._find_words = cache(self._search_commands)

    def set_aside(self, observed: ConfigNode, owned: Ownership, desired: DesiredConfig) -> ConfigNode:
        """Return a device's tree in which each later word that is neither declared nor owned is unmapped XML."""
        return _set_aside(observed, desired, owned, self._find_words(observed.schema), desired.mask)

    @cached_property
    def _first_words(self) -> dict[str, _Tree]:
        words: dict[str, _Tree] = json.loads(self._file.read_bytes())
        return words

    def _search_commands(self, schema: YangNode) -> _Tree:
        """Return the paths from a node to the later words below it."""
        paths = {}
        for name, child in schema.children.items():
            first = self._first_words.get(f"{schema.name}/{child.name}")
            # A node that the file lacks is no command, but there may be some below it.
            below = self._find_words(child) if first is None else _subtract_words(child, first)
            if below:
                paths[name] = below
        return paths


def _subtract_words(schema: YangNode, first: _Tree) -> _Tree:
    """Return the paths to the uppermost nodes below `schema` that are not in `first`."""
    paths: _Tree = {}
    for name, child in schema.children.items():
        if name not in first:
            paths[name] = {}
        elif below := _subtract_words(child, first[name]):
            paths[name] = below
    return paths


def _set_aside(
    observed: ConfigNode, desired: ConfigNode | None, owned: Ownership, paths: _Tree, mask: SecretMask
) -> ConfigNode:
    """Return `observed`, or a copy of it in which the later words at `paths` have become unmapped XML."""
    result = observed
    for node_id, child in observed.children.items():
        below = paths.get(node_id[0])
        if below is None:
            continue
        declared = desired.children.get(node_id) if desired else None
        if declared is not None and declared.absent:
            continue  # the write removes every word, so the preview has to list them, and the original to keep them
        record, _ = find_record(child, owned, mask)

        if below:
            # Once the data has had every word of a command, a further one is drift. Only comments are still left alone.
            if record is not None and record.whole:
                below = {name: below[name] for name in below.keys() & _COMMENTS}
            shortened = _set_aside(child, declared, record or _NOT_OWNED, below, mask)
            if shortened is not child:
                result = _copy_once(result, observed)
                result.children[node_id] = shortened
        elif declared is None and record is None and not child.is_default:
            # The path ends here, so the child is a later word.
            result = _copy_once(result, observed)
            _move_to_unmapped(child, result)
    return result


def _copy_once(node: ConfigNode, original: ConfigNode) -> ConfigNode:
    """Return a copy of `original` that may be changed: `node` if it is that copy already."""
    if node is not original:
        return node
    copied = replace(node, children=dict(node.children))
    return _ShortenedNode(*(getattr(copied, item.name) for item in fields(ConfigNode)))


def _move_to_unmapped(word: ConfigNode, parent: ConfigNode) -> None:
    element = create_element(create_element(None, parent.schema), word.schema, word.keys)
    append_children(element, word, redact=False)

    unmapped = parent.unmapped or {}
    elements = [*unmapped.get(word.schema.tag, ()), etree.tostring(element)]
    parent.unmapped = {**unmapped, word.schema.tag: elements}
    del parent.children[word.node_id]
