"""Loads YAML within limits. Everything that is not a document of a repository is read through this module.

PyYAML's own loaders have none. Deep nesting crashes the process in libyaml, and a few lines of aliases expand to
gigabytes as soon as the value is copied or printed.
"""

from collections.abc import Callable, Iterator
from typing import Any, Final

import yaml

MAX_DEPTH: Final = 128
MAX_VALUES: Final = 2_000_000
"""The keys and values of one text. Each takes about 400 bytes while it is read."""
MAX_ALIAS_SIZE: Final = 32 * 2**20
"""What the aliases of one text may add: the characters of all scalars, plus 8 for each value."""
_MAX_NUMBER_LENGTH: Final = 100


class YamlLimitError(yaml.MarkedYAMLError):
    """The text exceeds a limit, which `problem` names."""


class BoundedLoader(yaml.CSafeLoader):
    """PyYAML's safe loader with the limits of this module. A subclass may give scalars other types."""

    def __init__(self, text: str | bytes) -> None:
        super().__init__(text)
        self._may_have_aliases = "*" in text if isinstance(text, str) else b"*" in text
        self._depth = 0
        self._values = 0
        self._alias_size = 0

    def descend_resolver(self, parent: yaml.Node | None, index: object) -> None:
        """Count a node before libyaml builds it."""
        self._depth += 1
        self._values += 1
        if self._depth > MAX_DEPTH:
            raise _build_error(f"it is nested deeper than {MAX_DEPTH} levels", parent)
        if self._values > MAX_VALUES:
            raise _build_error(f"it has more than {MAX_VALUES:,} keys and values", parent)

    def ascend_resolver(self) -> None:
        self._depth -= 1

    def check_aliases(self, root: yaml.Node) -> None:
        """Raise YamlLimitError if the aliases of a document would make it too large or too deep. None is expanded."""
        if self._may_have_aliases:
            self._measure(root, {})

    def _measure(self, node: yaml.Node, known: dict[int, tuple[int, int] | None]) -> tuple[int, int]:
        """Return the expanded size and depth of a node. `known` has those of each node seen; None while it is open."""
        if id(node) in known:
            measured = known[id(node)]
            if measured is None:
                raise _build_error("an alias refers to a value that contains it", node)
            self._alias_size += measured[0]
            if self._alias_size > MAX_ALIAS_SIZE:
                raise _build_error(f"its aliases expand to more than {MAX_ALIAS_SIZE // 2**20} MiB", node)
            return measured

        known[id(node)] = None
        size = 8 + len(node.value) if isinstance(node, yaml.ScalarNode) else 8
        depth = 1
        for child in _list_children(node):
            child_size, child_depth = self._measure(child, known)
            size += child_size
            depth = max(depth, child_depth + 1)
        if depth > MAX_DEPTH:
            raise _build_error(f"its aliases nest deeper than {MAX_DEPTH} levels", node)
        known[id(node)] = (size, depth)
        return size, depth


def _list_children(node: yaml.Node) -> list[yaml.Node]:
    if isinstance(node, yaml.MappingNode):
        return [child for pair in node.value for child in pair]
    return node.value if isinstance(node, yaml.SequenceNode) else []


def _build_error(problem: str, node: yaml.Node | None) -> YamlLimitError:
    return YamlLimitError(problem=problem, problem_mark=None if node is None else node.start_mark)


def _keep_long_as_text(construct: Callable[[Any, Any], object]) -> Callable[[Any, Any], object]:
    """Wrap the constructor of a number. Converting `1:1:1:…` takes quadratic time."""
    return lambda loader, node: node.value if len(node.value) > _MAX_NUMBER_LENGTH else construct(loader, node)


BoundedLoader.add_constructor("tag:yaml.org,2002:int", _keep_long_as_text(BoundedLoader.construct_yaml_int))
BoundedLoader.add_constructor("tag:yaml.org,2002:float", _keep_long_as_text(BoundedLoader.construct_yaml_float))


def compose_all(text: str | bytes) -> Iterator[yaml.Node]:
    """Yield the root node of each document. Raises yaml.YAMLError, also for a limit."""
    return _read_roots(BoundedLoader(text))


def compose_one(text: str | bytes) -> yaml.Node | None:
    """Return the root node of the only document, or None if there is none. Raises yaml.YAMLError, also for a limit."""
    return _read_root(BoundedLoader(text))


def load_all(text: str | bytes, *, loader: type[BoundedLoader] = BoundedLoader) -> list[Any]:
    """Return the value of each document. Raises yaml.YAMLError, also for a limit."""
    reader = loader(text)
    return [reader.construct_document(root) for root in _read_roots(reader)]


def load_one(text: str | bytes, *, loader: type[BoundedLoader] = BoundedLoader) -> Any:
    """Return the value of the only document, or None if there is none. Raises yaml.YAMLError, also for a limit."""
    reader = loader(text)
    root = _read_root(reader)
    return None if root is None else reader.construct_document(root)


def _read_roots(reader: BoundedLoader) -> Iterator[yaml.Node]:
    while reader.check_node():
        root = reader.get_node()
        assert root is not None
        reader.check_aliases(root)
        yield root


def _read_root(reader: BoundedLoader) -> yaml.Node | None:
    root: yaml.Node | None = reader.get_single_node()
    if root is not None:
        reader.check_aliases(root)
    return root
