"""May a value be shown?  Asked before a message quotes one (promise P9)."""

from collections.abc import Callable, Iterable, Mapping
from typing import Final, TypeAlias

from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.jsonvalue import JsonObject, JsonValue, text_at
from gitops_ctl.core.redact import redact_object
from gitops_ctl.documents.pointer import pointer_of, steps_of

_KINDS: Final = ("Secret", "SecretList")
_VALUES: Final = ("data", "stringData")
_DEVICE_CONFIGURATION: Final = ("/spec/source/inline/", "/spec/cli/")
"""Secrets of devices have names such as `key` and `name`, which only the mapping tables tell from others."""

CompareSpecs: TypeAlias = Callable[[JsonObject, JsonObject], Iterable[tuple[str, JsonValue, JsonValue]]]
"""From two versions of an object to (pointer, old value, new value), with secrets redacted."""

_SPEC_COMPARISONS: Final[dict[GroupKind, tuple[tuple[str, ...], CompareSpecs]]] = {}


def register_spec_comparison(group_kind: GroupKind, members: tuple[str, ...], compare: CompareSpecs) -> None:
    """Let a domain compare these members of a kind's spec, because only it knows which of their values are secret."""
    _SPEC_COMPARISONS[group_kind] = members, compare


def find_spec_comparison(group_kind: GroupKind) -> tuple[tuple[str, ...], CompareSpecs] | None:
    """Return the members and the function that were registered for a kind."""
    return _SPEC_COMPARISONS.get(group_kind)


def is_sensitive(tree: JsonObject, pointer: str) -> bool:
    """True for values of a Secret, and below names that say that they hold one; also `value` beside such a `name`."""
    kind = text_at(tree, "kind")
    if kind in _KINDS or (kind == "IOSXEConfig" and pointer.startswith(_DEVICE_CONFIGURATION)):
        return True
    node: JsonValue = tree
    for step in steps_of(pointer):
        names = [step]
        if isinstance(node, Mapping):
            # An entry of a List, or a Secret whose kind is not spelled so.
            if step == "stringData" or text_at(node, "kind") in _KINDS:
                return True
            names.append(text_at(node, "name"))
        if any(_names_a_secret(name) for name in names):
            return True
        node = _below(node, step)
    return False


def sure_part(tree: JsonObject, pointer: str) -> str:
    """The beginning of a sensitive pointer whose steps are names for sure.

    A value without quotes can be read as keys: `{p: a,b}` has a key `b` without a value, and `p: {a}` one below the entry.
    """
    node: JsonValue = tree
    kept: list[str] = []
    for step in steps_of(pointer):
        node = _below(node, step)
        if node is None or (len(kept) > 1 and kept[-2] in _VALUES):
            break
        kept.append(step)
    return pointer_of(kept)


def _below(node: JsonValue, step: str) -> JsonValue:
    if isinstance(node, Mapping):
        return node.get(step)
    if isinstance(node, (list, tuple)) and step.isdecimal() and int(step) < len(node):
        item: JsonValue = node[int(step)]
        return item
    return None


def _names_a_secret(name: str) -> bool:
    return bool(name) and redact_object({name: "x"})[name] != "x"
