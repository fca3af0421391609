"""Finds the words of a device's entry that the data does not have."""

import re
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from lxml import etree

from gitops_ctl.core.conditions import format_list, truncate
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.encoding.masking import mask_text
from gitops_ctl.devices.yang.encoding.tree import parse_stored
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.text_secrets import SENSITIVE
from gitops_ctl.devices.yang.tree import ConfigNode, has_unmapped

_NAME_SUFFIXES: Final = frozenset(("cfg", "conf", "config", "list", "new", "opt", "option", "ordered", "v2"))
"""Cisco adds one of these to the name of a node that replaces another."""
_REMARKS: Final = "remarks"
"""IOS-XE shows the comment lines above an ACL entry as a part of that entry."""
_MAX_VALUE_LENGTH: Final = 40
_NOT_OWNED: Final = Ownership()


class CommandWord(NamedTuple):
    """A keyword of a command and its value, which may be a secret.

    Attributes:
        above: the names of the known nodes between the entry and the keyword.
        names: the rest of the path, which ends in the keyword.
        value: empty for a keyword that stands alone.
    """

    above: tuple[str, ...]
    names: tuple[str, ...]
    value: str

    def split_names(self) -> set[str]:
        """Return the parts of the path that two nodes for one setting have in common."""
        parts = re.split("[-_]", "-".join((*self.above, *self.names)))
        return {part.removesuffix("s") for part in parts} - _NAME_SUFFIXES


def list_unmapped_words(entry: ConfigNode, owned: Ownership | None = None) -> list[CommandWord]:
    """Return the words of a device's entry that no table names.

    These do not count: a default, a remark, a second node for a known word, and what the device has added to an entry
    that was written from Git. `owned` is the entry's ownership record, which has those additions.
    """
    if not has_unmapped(entry):
        return []
    words = _drop_repeats(_list_unmapped(entry, owned or _NOT_OWNED, ()), entry)
    for inner, record in _list_inner_entries(entry, owned or _NOT_OWNED):
        below = list_unmapped_words(inner, record)
        words += (word._replace(above=(inner.schema.name, *word.above)) for word in below)
    return words


def list_unmapped_remarks(entry: ConfigNode) -> list[CommandWord]:
    """Return the comment lines above a device's entry that the data does not have."""
    shown = (elements for tag, elements in (entry.unmapped or {}).items() if etree.QName(tag).localname == _REMARKS)
    return [word for elements in shown for element in elements for word in _read_element(parse_stored(element), (), ())]


def is_whole(observed: ConfigNode, desired: ConfigNode) -> bool:
    """Return True if `desired` has every word of a device's command."""
    return not list_unmapped_words(observed) and not _drop_repeats(_list_undeclared(observed, desired, ()), desired)


def format_words(words: Iterable[CommandWord], trail: Trail, mask: SecretMask) -> str:
    """Return the words of the entry at `trail` for a message, without any value that may be a secret."""
    place = [node.schema.name for node in trail]
    texts = []
    for word in words:
        value = " ".join(word.value.split())
        is_sensitive = any(map(SENSITIVE.search, (*place, *word.above, *word.names, value)))
        if value and (is_sensitive or mask.has_referenced(value) or mask_text(value, mask) != value):
            value = REDACTED
        texts.append(" ".join((*word.names, truncate(value, limit=_MAX_VALUE_LENGTH))).rstrip())
    return format_list(list(dict.fromkeys(texts)))


def _pair_records(node: ConfigNode, owned: Ownership) -> Iterator[tuple[ConfigNode, Ownership]]:
    for node_id, child in node.children.items():
        yield child, owned.children.get("\t".join(node_id), _NOT_OWNED)


def _list_inner_entries(node: ConfigNode, owned: Ownership) -> Iterator[tuple[ConfigNode, Ownership]]:
    for child, record in _pair_records(node, owned):
        if child.keys:
            yield child, record
        else:
            yield from _list_inner_entries(child, record)


def _list_unmapped(node: ConfigNode, owned: Ownership, above: tuple[str, ...]) -> Iterator[CommandWord]:
    for tag, elements in (node.unmapped or {}).items():
        name = etree.QName(tag).localname
        if tag in owned.children or (name == _REMARKS and node.children):
            continue
        for element in map(parse_stored, elements):
            default = node.schema.other_defaults.get(name)
            if (element.text or "").strip() != default:
                yield from _read_element(element, above, ())

    for child, record in _pair_records(node, owned):
        if not child.keys:
            yield from _list_unmapped(child, record, (*above, child.schema.name))


def _read_element(element: etree._Element, above: tuple[str, ...], names: tuple[str, ...]) -> Iterator[CommandWord]:
    names = (*names, etree.QName(element).localname)
    for child in element.iterchildren("*"):
        yield from _read_element(child, above, names)
    if not len(element):
        yield from _build_word(above, names, element.text or "")


def _list_undeclared(node: ConfigNode, desired: ConfigNode | None, above: tuple[str, ...]) -> Iterator[CommandWord]:
    """Yield the known words below `node` that `desired` lacks. With None, that is all of them."""
    for node_id, child in node.children.items():
        if not child.exists or child.is_default:
            continue
        name = child.schema.name
        declared = desired.children.get(node_id) if desired else None
        if child.schema.kind != "container" and not (declared and declared.exists):
            yield from _list_own_words(child, above)
        yield from _list_undeclared(child, declared, (*above, name))


def _list_own_words(node: ConfigNode, above: tuple[str, ...]) -> Iterator[CommandWord]:
    for leaf, key in zip(node.schema.key_nodes, node.keys, strict=True):
        yield from _build_word(above, (node.schema.name, leaf.name), key)
    if not node.keys:
        yield from _build_word(above, (node.schema.name,), node.value)


def _build_word(above: tuple[str, ...], names: tuple[str, ...], text: str) -> Iterator[CommandWord]:
    """Yield the word for a leaf. The value false is how a model says that the keyword is absent."""
    text = text.strip()
    if text != "false":
        yield CommandWord(above, names, "" if text == "true" else text)


def _drop_repeats(words: Iterable[CommandWord], known: ConfigNode) -> list[CommandWord]:
    """Return the words that say more than the tree `known` does.

    IOS-XE shows many words in two nodes, such as `host` and `host-address`. A repeat has the same value, and its name
    adds nothing.
    """
    candidates = list(words)
    if not candidates:
        return []

    by_value: dict[str, list[CommandWord]] = {}
    for word in _list_undeclared(known, None, ()):
        by_value.setdefault(word.value, []).append(word)
    return [
        word
        for word in candidates
        if not any(word.split_names() <= other.split_names() for other in by_value.get(word.value, ()))
    ]
