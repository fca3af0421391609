"""Tells the changes that CLI blocks have made from those that a person has typed at the same time. No I/O.

A block is for commands that no table knows, so nothing parses it. A change is the block's if one of its lines has the
words of that change. In doubt it is not, which holds the save.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from gitops_ctl.devices.yang.plan.overlay import UnmappedNode, find_node, find_trail, list_unmapped
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, has_secret
from gitops_ctl.devices.yang.values import find_enumeration_name, normalize_value

_WORD: Final = re.compile(r"[^\W\d_]+|\d+(?:[./:]\d+)*")
_RANGE: Final = re.compile(r"((?:\d+/)*)(\d{1,4}) ?- ?(\d{1,4})\b")
_INTERFACE: Final = re.compile(r"(?:no |default )?int\w* ")
_WITHOUT_WORDS: Final = ("", "true", "false")


class _Line(NamedTuple):
    """The words of one line of a block. `section` adds those of the lines that may have opened its mode."""

    words: set[str]
    section: set[str]
    text: str

    @property
    def verb(self) -> str:
        return self.text.split()[0]


def select_typed(changed: Collection[NodePath], text: str, running: ConfigNode, before: ConfigNode) -> set[NodePath]:
    """Return the `changed` nodes that the blocks `text` explain. `before` is the read under the lock, or empty."""
    lines = list(_read_lines(text))
    return {path for path in changed if _is_typed(path, lines, running, before)}


def _read_lines(text: str) -> Iterator[_Line]:
    lines = [line for line in text.casefold().splitlines() if line.strip(" \t!")]
    section: set[str] = set()
    for number, line in enumerate(lines):
        # Indentation is optional, and shows where a mode ends only if the block has it.
        is_beside_indented = any(other[0].isspace() for other in lines[max(number - 1, 0) : number + 2])
        if _INTERFACE.match(line) or (is_beside_indented and not line[0].isspace()):
            section = set()

        words = _split_words(line)
        section = section | words
        yield _Line(words, section, line)


def _is_typed(path: NodePath, lines: Sequence[_Line], running: ConfigNode, before: ConfigNode) -> bool:
    trail = (running, *find_trail(running, path, SecretMask(b"")))

    # An entry that is one command is judged whole.
    if depth := next((depth for depth, node in enumerate(trail) if _is_one_command(node)), 0):
        path = path[:depth]
        trail = trail[: depth + 1]
    node = trail[-1]

    if len(trail) <= len(path):  # it is gone, perhaps with an entry or a mode around it
        if any(_displaces(line, path[: len(trail)], node) for line in _select_near(lines, path[: len(trail)])):
            return True
        removed = (path[:depth] for depth in range(len(trail), len(path) + 1))
        return any(_removes(line, top, is_own=top == path) for top in removed for line in _select_near(lines, top))

    # The device gives a number to a line that has none, and chooses how it stores a secret.
    near = _select_near(lines, (*path[:-1], path[-1][:-1]) if _is_numbered(node) else path)
    if node.schema.name in ("encryption", "type") and has_secret(trail[-2]):
        return any(_has_keyword(line.words, trail[-2].children) for line in near)
    return any(_sets(line, path, node, find_node(before, path, SecretMask(b""))) for line in near)


def _select_near(lines: Sequence[_Line], path: NodePath) -> list[_Line]:
    """Return the lines whose section names each entry on `path`."""
    keys = _list_keys(path)
    near = [line for line in lines if keys <= line.section]
    if path[0] == ("interface",) and len(path) > 1:  # `Loopback4` and `Vlan4` have the same key
        return [line for line in near if any(map(path[1][0].casefold().startswith, line.section))]
    return near


def _is_numbered(node: ConfigNode) -> bool:
    """Return True for a line of an ACL or of a prefix list."""
    return node.schema.keys[-1:] in (("sequence",), ("no",))


def _is_one_command(node: ConfigNode) -> bool:
    return node.schema.rules.is_command or _is_numbered(node)


def _removes(line: _Line, path: NodePath, *, is_own: bool) -> bool:
    """Return True if the line takes away the changed node itself, or else all of a node above it."""
    if line.verb not in ("no", "default"):
        return False
    if line.verb == "default" and _INTERFACE.match(line.text):
        return path[0] == ("interface",)
    if keys := _list_keys(path[-1:]):
        return keys <= line.words
    return _has_keyword(line.words, path[-1:]) and (is_own or line.words <= {line.verb, *_list_names(path)})


def _displaces(line: _Line, path: NodePath, parent: ConfigNode) -> bool:
    """`switchport mode trunk` displaces another mode, and `cdp run` goes back to a default."""
    schema = parent.schema.children.get(path[-1][0])
    if schema is None or line.verb == "no" or _list_keys(path[-1:]):
        return False
    if schema.cases and not parent.keys:
        return _has_keyword(line.words, path[-2:-1]) and _has_keyword(line.words, parent.children)
    return schema.default is not None and _has_keyword(line.words, path[-1:])


def _sets(line: _Line, path: NodePath, node: ConfigNode, old: ConfigNode | None) -> bool:
    if isinstance(node, UnmappedNode):  # it may be a whole mode
        return _has_keyword(line.section, path[-1:]) and _has_values(line.section, node, old)
    if (line.verb == "no") != (node.value == "false") or not _has_values(line.words, node, old):
        return False

    if _is_numbered(node):  # `permit ip any any` is not `permit ip any host 192.0.2.1`
        shown = _join_values(node) | _list_keys(path)
        return all(word in shown for word in line.words if word[0].isdigit())

    # A value or a key is evidence enough for any keyword of its command. A flag has only its own name.
    if not (node.keys or _join_values(node)):
        return _has_keyword(line.words, path[-1:])
    last_entry = max((depth for depth, node_id in enumerate(path[:-1]) if node_id[1:]), default=0)
    return _has_keyword(line.words, path[last_entry:])


def _has_values(words: set[str], node: ConfigNode, old: ConfigNode | None) -> bool:
    """Return True if `words` have all values of a node, or what it has gained, or else what it has lost."""
    values = list(_list_values(node))
    if "remove" not in words and all(any(spelling <= words for spelling in value) for value in values):
        return True

    now = _join_values(node)
    earlier = _join_values(old) if old is not None else set()
    return (now - earlier or earlier - now) <= words


def _join_values(node: ConfigNode) -> set[str]:
    return {word for value in _list_values(node) for spelling in value for word in spelling}


def _list_values(node: ConfigNode, *, is_in_command: bool = False) -> Iterator[list[set[str]]]:
    """Yield each value of a node or of its command, as the words of each spelling. Secrets and booleans are left out."""
    if isinstance(node, UnmappedNode):
        yield from ([_split_words(text)] for text in node.list_texts() if text not in _WITHOUT_WORDS)
    elif is_in_command or _is_one_command(node):
        for child in (*node.children.values(), *list_unmapped(node)):
            yield from _list_values(child, is_in_command=True)

    if node.value not in _WITHOUT_WORDS and not (node.secret or node.is_default):
        name = find_enumeration_name(node.schema, node.value)
        yield [_split_words(text) for text in (node.value, normalize_value(node.schema, node.value), name) if text]


def _has_keyword(words: set[str], node_ids: Iterable[NodeId]) -> bool:
    """Return True if `words` have a word of the name of one of these nodes, also cut short."""
    names = _list_names(node_ids)
    return any(name == word or (len(word) > 2 and name.startswith(word)) for name in names for word in words)


def _list_names(node_ids: Iterable[NodeId]) -> set[str]:
    return _split_words(" ".join(node_id[0].rpartition("}")[2] for node_id in node_ids))


def _list_keys(path: NodePath) -> set[str]:
    return _split_words(" ".join(key for node_id in path for key in node_id[1:]))


def _split_words(text: str) -> set[str]:
    """Split `Gi1/0/4` into `gi` and `1/0/4`, as a path has it. A range such as `1/0/4 - 6` gives each of its members."""
    words = set(_WORD.findall(text.casefold()))
    for prefix, first, last in _RANGE.findall(text):
        words |= {f"{prefix}{number}" for number in range(int(first), int(last) + 1)}
    return words
