"""Locate a JSON pointer in YAML source.

This is needed only for documents with diagnostics, so the source is parsed again on demand instead of keeping positions
for every document.
"""

from functools import lru_cache

import yaml

from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, compose
from gitops_ctl.documents.pointer import parse_pointer


def locate(text: bytes, pointer: str) -> tuple[int, int]:
    """Return the 1-based line and column of the key or item at `pointer`, or of its nearest existing ancestor."""
    node = _compose(text)
    if node is None:
        return 1, 1
    mark = node.start_mark
    for step in parse_pointer(pointer):
        child = _find_child(node, step)
        if child is None:
            break
        mark = child[0].start_mark
        node = child[1]
    return mark.line + 1, mark.column + 1


def get_scalar_source(text: bytes, pointer: str) -> str:
    """Return the text of the YAML scalar at a JSON pointer, without quotes or type conversion; "" if there is none."""
    node = _compose(text)
    for step in parse_pointer(pointer):
        child = None if node is None else _find_child(node, step)
        node = None if child is None else child[1]
    return node.value if isinstance(node, yaml.ScalarNode) else ""


@lru_cache(maxsize=1)
def _compose(text: bytes) -> yaml.Node | None:
    """Parse YAML to a node graph, or return None if it is empty or invalid.

    The last result is cached, because the diagnostics of a long Kubernetes List are located one after another.
    """
    try:
        return compose(text, limits=ParseLimits())
    except yaml.YAMLError:
        return None


def _find_child(node: yaml.Node, step: str) -> tuple[yaml.Node, yaml.Node] | None:
    """Return the key node and the value node for one step of a JSON pointer, or None if there is no such child.

    A list item is returned as both. Merge keys (`<<`) are followed.
    """
    if isinstance(node, yaml.SequenceNode):
        if step.isdecimal() and int(step) < len(node.value):
            item = node.value[int(step)]
            return item, item
        return None
    if not isinstance(node, yaml.MappingNode):
        return None
    # Of two equal keys, the last one supplied the value.
    for key, value in reversed(node.value):
        if isinstance(key, yaml.ScalarNode) and key.value == step:
            return key, value
    for key, value in node.value:
        if isinstance(key, yaml.ScalarNode) and key.value == "<<":
            for source in value.value if isinstance(value, yaml.SequenceNode) else [value]:
                result = _find_child(source, step)
                if result is not None:
                    return result
    return None
