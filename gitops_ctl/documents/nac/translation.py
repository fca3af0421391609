"""Translates the keys of Cisco's module into those of the mapping tables, where the two differ.

It is the last step of resolving. So layers merge as they do in Cisco's module, and nothing later sees two shapes.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import TypeAlias

from gitops_ctl.documents.nac.model import NacError, Node
from gitops_ctl.documents.nac.scalars import ANY_INTERFACE, KeyPath

Fields: TypeAlias = Mapping[str, Node]


@dataclass(frozen=True, slots=True)
class KeyRule:
    """What becomes of one key of Cisco's module.

    Attributes:
        to: our dotted key, from the same mapping. If empty, the key stays.
        below: the rules for the keys of its mapping, or of each item of its list.
        convert: takes the place of `to` if the value decides. It gets the value and the mapping that has it, and
            returns the values by our dotted key. `to` then only gives the type of the value.
    """

    to: str = ""
    below: Mapping[str, KeyRule] = field(default_factory=dict)
    convert: Callable[[Node, Fields], Fields] | None = None

    def find(self, path: KeyPath) -> KeyRule:
        """Return the rule at a path of Cisco's keys. It is empty if there is none."""
        rule = self
        for key in path:
            rule = rule._find_child(key)
        return rule

    def translate_path(self, path: KeyPath) -> KeyPath:
        """Return our keys for a path of Cisco's keys."""
        if not path:
            return ()
        child = self._find_child(path[0])
        return (*(child.to or path[0]).split("."), *child.translate_path(path[1:]))

    def _find_child(self, key: str) -> KeyRule:
        if key == ANY_INTERFACE:
            return KeyRule(below={name: rule for kind in self.below.values() for name, rule in kind.below.items()})
        return self.below.get(key) or KeyRule()


def translate_keys(node: Node, rule: KeyRule) -> Node:
    """Return a configuration, or its part at `rule`, in our keys. Raises NacError if two keys contradict each other."""
    if type(node.value) is list:
        items = [translate_keys(item, rule) for item in node.value]
        return node if items == node.value else node.replace_value(items)
    if type(node.value) is not dict or rule.below.keys().isdisjoint(node.value):
        return node

    # The keys that stay go first, so that a translated one finds what it has to join.
    fields: dict[str, Node] = {}
    moves: list[tuple[str, str, Node]] = []
    for key, child in node.value.items():
        for target, value in _translate_value(key, child, rule.below.get(key), node.value).items():
            if target == key:
                fields[key] = value
            else:
                moves.append((key, target, value))

    for key, target, value in moves:
        _set_field(fields, target.split("."), replace(value, module_key=key))
    return node if fields == node.value else node.replace_value(fields)


def _translate_value(key: str, node: Node, rule: KeyRule | None, mapping: Fields) -> Fields:
    if rule is None:
        return {key: node}
    if rule.to and node.value in (None, []):
        return {} if rule.to != key else {key: node}
    node = translate_keys(node, rule)
    return rule.convert(node, mapping) if rule.convert else {rule.to or key: node}


def _set_field(fields: dict[str, Node], path: list[str], node: Node) -> None:
    key, *rest = path
    present = fields.get(key)
    if present is None or present.value is None:
        present = Node({}, node.origin, node.layer) if rest else node

    if rest and type(present.value) is dict:
        inner = dict(present.value)
        _set_field(inner, rest, node)
        fields[key] = present.replace_value(inner)
    elif not rest and present.to_plain() == node.to_plain():
        fields[key] = node
    else:
        message = f"{node.module_key} and {present.module_key or key} at {present.origin} are the same setting"
        raise NacError(message, node.origin, hint="keep one of the two keys")
