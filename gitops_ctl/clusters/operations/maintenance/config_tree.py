"""Read and write the YAML of machine configurations without interpreting its scalars.

Talos decodes a scalar by the type of its field, so `0o644`, `1.10` and `on` must be written back exactly as they were.
"""

from collections.abc import Iterator
from itertools import count
from typing import Final, TypeAlias

import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.parsing.yaml_parser import BoundedComposer

ConfigTree: TypeAlias = "str | list[ConfigTree] | dict[str, ConfigTree]"
ConfigMapping: TypeAlias = dict[str, ConfigTree]

DIRECTIVE: Final = "$patch"

_MAX_DEPTH: Final = 100
_MAX_VALUES: Final = 200_000
_NULLS: Final = frozenset({"", "~", "null", "Null", "NULL"})
_STRING_TAG: Final = "tag:yaml.org,2002:str"


class PatchRefused(Refused):
    """A patch cannot be read or must not be applied. The message never contains a value."""

    code = ErrorCode.MACHINE_PATCH_REFUSED


class QuotedText(str):
    """A scalar that was quoted, and is therefore a string whatever it looks like."""

    __slots__ = ()


def is_null(value: ConfigTree) -> bool:
    """Return True if the value is YAML's null."""
    return type(value) is str and value in _NULLS


def is_deletion(value: object) -> bool:
    """Return True if a part of a patch deletes what is at its place."""
    return isinstance(value, dict) and DIRECTIVE in value


def join_path(path: str, key: str) -> str:
    """Return the dotted path of a key below `path`."""
    return f"{path}.{key}" if path else key


def parse_trees(text: bytes) -> list[ConfigTree]:
    """Parse YAML into one tree for each document that is not null. Every scalar stays a string.

    Raises:
        PatchRefused: the text is not valid YAML, is too large or deep, or uses a part of YAML that cannot be written
            back.
    """
    composer = BoundedComposer(text, depth=_MAX_DEPTH)
    counter = count()
    trees = []
    try:
        while composer.check_node():
            trees.append(_convert(composer.get_node(), counter, depth=0))
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        raise PatchRefused(f"invalid YAML in line {mark.line + 1}" if mark else "invalid YAML") from None
    return [tree for tree in trees if not is_null(tree)]


def format_tree(tree: ConfigTree) -> bytes:
    """Serialize a tree as one YAML document without a `---` line. Scalars that were quoted stay strings."""
    start = (yaml.StreamStartEvent(), yaml.DocumentStartEvent())
    end = (yaml.DocumentEndEvent(), yaml.StreamEndEvent())
    text: str = yaml.emit([*start, *_list_events(tree), *end], indent=4, width=2**30, allow_unicode=True)
    return text.removesuffix("...\n").encode() if text.endswith("\n...\n") else text.encode()


def _convert(node: yaml.Node | None, counter: Iterator[int], *, depth: int) -> ConfigTree:
    assert node is not None
    line = node.start_mark.line + 1
    if next(counter) > _MAX_VALUES or depth > _MAX_DEPTH:
        raise PatchRefused(f"more than {_MAX_VALUES} values or {_MAX_DEPTH} levels in line {line}")
    if isinstance(node, yaml.SequenceNode):
        return [_convert(item, counter, depth=depth + 1) for item in node.value]
    if isinstance(node, yaml.ScalarNode):
        if node.tag not in ("plain", _STRING_TAG):
            raise PatchRefused(f"a YAML tag in line {line}; write the value without it")
        return QuotedText(node.value) if node.tag == _STRING_TAG else str(node.value)
    mapping: ConfigMapping = {}
    for key_node, value_node in node.value:
        key = _convert(key_node, counter, depth=depth + 1)
        if not isinstance(key, str) or key == "<<" or key in mapping:
            raise PatchRefused(f"a repeated, merged or nested key in line {key_node.start_mark.line + 1}")
        mapping[key] = _convert(value_node, counter, depth=depth + 1)
    return mapping


def _list_events(tree: ConfigTree) -> Iterator[yaml.Event]:
    if isinstance(tree, dict):
        yield yaml.MappingStartEvent(None, None, implicit=True)
        for key, value in tree.items():
            yield from (*_list_events(key), *_list_events(value))
        yield yaml.MappingEndEvent()
    elif isinstance(tree, list):
        yield yaml.SequenceStartEvent(None, None, implicit=True)
        for item in tree:
            yield from _list_events(item)
        yield yaml.SequenceEndEvent()
    else:
        is_plain = not isinstance(tree, QuotedText)
        style = None if is_plain else "|" if "\n" in tree else '"'
        yield yaml.ScalarEvent(None, None, (is_plain, True), tree, style=style)
