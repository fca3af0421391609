"""Turns an item of Network as Code data into the attributes of a resource, by the rules in an adapter's `rules.json`.

| Rule | Gives |
|---|---|
| `"a.b"`, `"a.b?"` | That key of the item, required or optional. `""` is the item, and each `^` goes one loop outwards. |
| `{"value": v}`, a number, a bool or null | That constant |
| `[rule, ...]`, `{"fields": {name: rule}}` | A list, a mapping |
| `{"first": [rule, ...]}` | The first rule whose required keys are there |
| `{"each": rule, "item": rule}` | A list with one element for each item of another |
| `{"if": rule, "then": rule, "else": rule}` | One of two |
| `{"id": type, "of": rule}` | A reference to the object of that type and name |
| `{"key": {"value": k}, "of": reference}` | A key of the item that a reference names |
| `{operation: [rule, ...]}` | The result of `all`, `any` or one of OPERATIONS |
"""

from collections.abc import Callable, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any, TypeAlias

import msgspec

from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes
from gitops_ctl.network_controllers.adapters.definitions.operations import (
    OPERATIONS,
    Located,
    RuleError,
    get_plain,
    list_items,
    read_scalar,
)
from gitops_ctl.network_controllers.adapters.model import IntentProblem, Key, LeafPath

Rule: TypeAlias = Any


class RuleSet(msgspec.Struct, frozen=True, omit_defaults=True):
    """The rules of one resource type.

    Attributes:
        items: the dotted path of its items in a document, without list levels.
        keys: every dotted path that the rules read in an item, without list levels.
        when: tells whether an item is such a resource.
        is_list: False if `items` is a single mapping.
    """

    items: str
    keys: tuple[str, ...]
    attributes: dict[str, Rule]
    when: Rule = None
    is_list: bool = True


class _RuleFile(msgspec.Struct):
    rules: dict[str, RuleSet]


@cache
def load_rules(path: Path) -> Mapping[str, RuleSet]:
    """Load and cache the mapping rules of a `rules.json`, by resource type."""
    return msgspec.json.decode(path.read_bytes(), type=_RuleFile).rules


def format_reference(key: Key) -> str:
    """Return `kind:name`, the placeholder that stands for an object's id until a request is built."""
    return f"{key.kind}:{key.name}"


def describe_unknown_name(rules: RuleSet) -> str:
    """Return the message for a reference to an item of this type that the document lacks."""
    return f"{rules.items} has no item of this name"


class _UnknownNameError(RuleError):
    pass


class ItemMapper:
    """Applies mapping rules to one item of a document, which gives the attributes of a resource.

    Args:
        item: the item and its pointer.
        find_target: returns the entry that a resource type and a name mean here, with its item if there is one.
        types: the rules of every resource type that the item can name.

    Attributes:
        references: the objects that the item names, with their items.
        origins: by position among the attributes, the pointer of the key that a value is or would be taken from.
    """

    def __init__(
        self, item: Located, find_target: Callable[[str, str], tuple[Key, Located | None]], types: Mapping[str, RuleSet]
    ) -> None:
        self._types = types
        self._item = item
        self._find_target = find_target
        self.pointer = item.pointer
        self._missed_words: dict[str, set[str]] = {}
        self._last_missed = ""
        self._understood: set[str] = set()
        self._read: set[str] = set()
        self.problems: list[IntentProblem] = []
        self.references: dict[Key, Located] = {}
        self.origins: dict[LeafPath, str] = {}

    def map_attributes(self, rules: RuleSet) -> Attributes | None:
        """Return the item's attributes, or None if `rules.when` does not match it. Errors are added to `problems`."""
        values = {}
        for name, rule in {"": {"all": [True if rules.when is None else rules.when]}, **rules.attributes}.items():
            try:
                values[name] = self._unwrap(self._apply(rule, [self._item]), (name,))
            except RuleError as error:
                self.problems.append(IntentProblem(error.pointer or self._item.pointer, error.message))
            if not values.get(""):
                return None
        # The module drops a word that none of its cases knows.
        for pointer, words in self._missed_words.items():
            if len(words) > 1 and pointer not in self._understood:
                self.problems.append(IntentProblem(pointer, f"must be one of {', '.join(sorted(words))}"))
        return values

    def list_unread_keys(self, rules: RuleSet) -> Iterator[str]:
        """Yield the pointer of each key in `rules.keys` that the item sets, but that `map_attributes` did not read.

        Null, false and an empty list count as not set.
        """

        def walk(node: Any, pointer: str, tree: dict[str, Any]) -> Iterator[str]:
            if not tree:
                if pointer not in self._read and node not in (None, []) and node is not False:
                    yield pointer
            elif isinstance(node, list):
                for index, item in enumerate(node):
                    yield from walk(item, f"{pointer}/{index}", tree)
            elif isinstance(node, Mapping):
                for name in node:
                    if name in tree:
                        yield from walk(node[name], f"{pointer}/{name}", tree[name])

        return walk(*self._item, _build_key_tree(rules.keys))

    def _unwrap(self, value: Any, path: LeafPath) -> Any:
        if type(value) is Located:
            self.origins[path] = value.pointer
            self._understood.add(value.pointer)
            value = value.value
        if isinstance(value, list):
            return [self._unwrap(item, (*path, index)) for index, item in enumerate(value)]
        if isinstance(value, dict):
            return {name: self._unwrap(item, (*path, name)) for name, item in value.items()}
        return value

    def _apply(self, rule: Rule, scopes: list[Any]) -> Any:  # noqa: PLR0911 - one case for each form
        if isinstance(rule, str):
            if type(value := _read_key(rule, scopes)) is Located:
                self._read.add(value.pointer)
            return value
        if isinstance(rule, list):
            return [self._apply(item, scopes) for item in rule]
        if not isinstance(rule, dict):
            return rule
        form, operand = next(iter(rule.items()))
        match form:
            case "value":
                return operand
            case "fields":
                return {name: self._apply(item, scopes) for name, item in operand.items()}
            case "first":
                return self._apply_first(operand, scopes)
            case "if":
                return self._apply_choice(rule, scopes)
            case "all" | "any":
                return (all if form == "all" else any)(self._test(item, scopes) for item in operand)
            case "each":
                source = self._apply(operand, scopes)
                items = [self._apply(rule["item"], [*scopes, item]) for item in list_items(source)]
                return _place(None if not items and isinstance(operand, str) and "?" in operand else items, source)
            case "id":
                return self._refer(rule, scopes)[0]
            case "key":
                return get_plain(_read_key(operand["value"], [self._refer(rule["of"], scopes)[1]]))
        return self._apply_operation(form, self._apply(operand, scopes))

    def _refer(self, rule: Rule, scopes: list[Any]) -> tuple[Any, Located]:
        name = self._apply(rule["of"], scopes)
        key, item = self._find_target(rule["id"], read_scalar(name))
        if item is None:
            raise _UnknownNameError(name, describe_unknown_name(self._types[rule["id"]]), is_missing=True)
        self.references[key] = item
        return _place(format_reference(key), name), item

    def _apply_operation(self, name: str, operands: list[Any]) -> Any:
        result = OPERATIONS[name](*operands)
        source = next((item for item in operands if type(item) is Located), None)
        if source is None or name in ("set", "unset"):
            return result
        if name == "equal" and not result and isinstance(operands[1], str) and source.value is not None:
            self._missed_words.setdefault(source.pointer, set()).add(operands[1])
            self._last_missed = source.pointer
        else:
            self._understood.add(source.pointer)
        return result if type(result) in (bool, list, Located) or name == "length" else _place(result, source)

    def _test(self, rule: Rule, scopes: list[Any]) -> bool:
        return bool(read_scalar(self._apply(rule, scopes), "Bool"))

    def _apply_choice(self, rule: Rule, scopes: list[Any]) -> Any:
        self._last_missed = ""
        if self._test(rule["if"], scopes):
            return self._apply(rule["then"], scopes)
        last = rule["else"]
        if last not in (None, []) and not (isinstance(last, dict) and "if" in last):
            # The `else` branch accepts the word that the test did not match, so that word is no error.
            self._understood.add(self._last_missed)
        return self._apply(last, scopes)

    def _apply_first(self, rules: list[Rule], scopes: list[Any]) -> Any:
        errors: list[RuleError] = []
        for rule in rules:
            try:
                value = self._apply(rule, scopes)
            except RuleError as error:
                if not error.is_missing:
                    raise
                errors.append(error)
            else:
                # A name may mean one of several types. The module drops one that means nothing.
                if get_plain(value) is None and (unknown := [e for e in errors if isinstance(e, _UnknownNameError)]):
                    raise unknown[0]
                is_default = errors and type(value) is not Located and not isinstance(value, (list, dict))
                return Located(value, errors[0].missing) if is_default and errors[0].missing else value
        raise errors[0] if errors else RuleError(None, "a key without a default is required", is_missing=True)


def _place(value: Any, source: Any) -> Any:
    return Located(value, source.pointer) if type(source) is Located else value


def _read_key(rule: str, scopes: list[Any]) -> Any:
    node = scopes[-1 - rule.count("^")]
    path = rule.strip("^?")
    steps = path.split(".") if path else []
    for index, step in enumerate(steps):
        value, pointer = node if type(node) is Located else (node, "")
        if not isinstance(value, Mapping):
            raise RuleError(node, "must be a mapping")
        child = value.get(step)
        if get_plain(child) is None:
            missing = "/".join((pointer, *steps[index:])) if pointer else ""
            if rule.endswith("?"):
                return Located(None, missing) if missing else None
            raise RuleError(node, f"{step} is required", is_missing=True, missing=missing)
        node = Located(child, f"{pointer}/{step}") if pointer and type(child) is not Located else child
    return node


@cache
def _build_key_tree(keys: tuple[str, ...]) -> dict[str, Any]:
    tree: dict[str, Any] = {}
    for key in keys:
        node = tree
        for step in key.split("."):
            node = node.setdefault(step, {})
    return tree


def find_unknown_keys(node: Any, pointer: str, keys: tuple[str, ...]) -> Iterator[str]:
    """Yield the JSON pointer of each key below `node` that is neither in the dotted `keys` nor a parent of one.

    Nulls and empty lists are ignored, and so is everything below one of `keys`. `pointer` is that of `node`.
    """

    def walk(node: Any, pointer: str, tree: dict[str, Any]) -> Iterator[str]:
        if isinstance(node, list) and tree:
            for index, item in enumerate(node):
                yield from walk(item, f"{pointer}/{index}", tree)
        elif isinstance(node, Mapping) and tree:
            for name, child in node.items():
                if name in tree:
                    yield from walk(child, f"{pointer}/{name}", tree[name])
                elif child not in (None, []):
                    yield pointer + format_pointer((name,))

    return walk(node, pointer, _build_key_tree(keys))
