"""Parse a long YAML document block by block, and each distinct block once.

A commit changes a few lines of a switch's file, and switches share whole sections. A block is an entry of a mapping, or
some entries of a list, with all that is indented below. `parse_yaml` reads each one; this module only cuts and joins.

The trust verifier reads the result, so it must be that of the whole text. A cut is made only before a line that starts
an entry. If that line is really inside quotes or brackets, the block before it is not valid YAML. After any diagnostic
the text is read as one block, which also gives the diagnostic its position.
"""

import hashlib
import re
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Any, Final

import msgspec

from gitops_ctl.core.lru import LruCache
from gitops_ctl.documents.parsing.nulls import remove_nulls
from gitops_ctl.documents.parsing.yaml_parser import VALUE_SIZE, ParsedDocument, ParseLimits, parse_yaml

MIN_CUT_BYTES: Final = 2048
ITEMS_PER_BLOCK: Final = 8
_MAX_CUT_LEVELS: Final = 8
"""Each level holds a copy of its text, and nobody has verified the author yet."""
_CACHE_BYTES: Final = 16 * 2**20
_ENTRY_BYTES: Final = 300
"""About what an entry of the cache takes besides its JSON."""

_KEY: Final = rb"\w[\w./-]*:[ \n]"
_FIRST_ENTRY: Final = re.compile(rb"(?: *(?:#.*)?\n){0,1000}(?P<indent> *)(?:(?P<item>- )|" + _KEY + rb")")
"""The search takes memory for each empty line or comment that it skips."""
_ANCHOR: Final = re.compile(rb"&(?<!\w&)[\w-]")
_ACROSS_BLOCKS: Final = (b"<<", b"\n---", b"\n...", b"\n%", b"\r", *(end.encode() for end in "\x85\u2028\u2029"))
"""Merge keys, markers and directives act beyond their block, as anchors do. The others start a line that is not seen."""

_known: Final = LruCache[tuple[bytes, int], tuple[bytes, int]](_CACHE_BYTES)
"""The JSON and the size of a block, by its digest and depth limit. As JSON, no two documents share a mutable value."""


@dataclass(slots=True)
class _Block:
    value: Any
    size: int
    may_have_nulls: bool


class _NotSeparableError(Exception):
    """A block has a diagnostic, or repeats a key of another."""


def parse_in_blocks(text: bytes, *, limits: ParseLimits) -> ParsedDocument:
    """Return what `parse_yaml` does for a UTF-8 text, without parsing the blocks that this process has seen."""
    first = _FIRST_ENTRY.match(text)
    if (
        len(text) < MIN_CUT_BYTES
        or first is None
        or _ANCHOR.search(text)
        or any(map(text.__contains__, _ACROSS_BLOCKS))
    ):
        return parse_yaml(text, limits=limits)

    try:
        whole = _read_collection(text, first, limits, level=1)
    except _NotSeparableError:
        return parse_yaml(text, limits=limits)

    nulls = remove_nulls(whole.value) if whole.may_have_nulls else ()
    return ParsedDocument(whole.value, text.count(b"\n", 0, first.start("indent")) + 1, (), tuple(nulls), whole.size)


def _read_collection(text: bytes, first: re.Match[bytes], limits: ParseLimits, level: int) -> _Block:
    """Read a mapping or a list whose first entry is `first`."""
    entry = re.compile(rb"\n" + first["indent"] + b"(?=%b)" % (first["item"] or _KEY))
    starts = [0, *(found.start() + 1 for found in entry.finditer(text, first.end() - 1))]
    if first["item"]:
        starts = starts[::ITEMS_PER_BLOCK]

    whole, *others = (_read_entries(text[start:end], limits, level) for start, end in pairwise([*starts, len(text)]))
    for block in others:
        if first["item"]:
            whole.value += block.value
        elif whole.value.keys().isdisjoint(block.value):
            whole.value |= block.value
        else:
            raise _NotSeparableError
        whole.size += block.size - VALUE_SIZE  # each block has counted the collection itself
        whole.may_have_nulls |= block.may_have_nulls

    if whole.size > limits.size:
        raise _NotSeparableError
    return whole


def _read_entries(text: bytes, limits: ParseLimits, level: int) -> _Block:
    """Read one block. If it is long and has a collection below its key, that is cut in turn."""
    key = _FIRST_ENTRY.match(text)
    if len(text) < MIN_CUT_BYTES or level == _MAX_CUT_LEVELS or key is None or not key[0].endswith(b"\n"):
        return _parse_once(text, limits)

    below = text[key.end() :]
    first = _FIRST_ENTRY.match(below)
    if first is None or len(first["indent"]) < len(key["indent"]):
        return _parse_once(text, limits)

    head = _parse_once(key[0], limits)
    body = _read_collection(below, first, replace(limits, depth=limits.depth - 1), level + 1)
    return _Block(dict.fromkeys(head.value, body.value), head.size + body.size - VALUE_SIZE, body.may_have_nulls)


def _parse_once(text: bytes, limits: ParseLimits) -> _Block:
    key = (hashlib.sha256(text).digest(), limits.depth)
    known = _known.get(key)
    if known is None:
        parsed = parse_yaml(text, limits=limits, keeps_nulls=True)
        if parsed.diagnostics or parsed.remarks:
            raise _NotSeparableError
        known = (msgspec.json.encode(parsed.value), parsed.size)
        _known.put(key, known, weight=len(known[0]) + _ENTRY_BYTES)

    encoded, size = known
    return _Block(msgspec.json.decode(encoded), size, b"null" in encoded)
