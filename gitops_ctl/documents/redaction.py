"""Decide whether a document's value could be a secret, and so must not appear in a message (guarantee 9)."""

from collections.abc import Callable, Iterable, Mapping
from typing import Final, TypeAlias

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_str
from gitops_ctl.core.redact import redact_object
from gitops_ctl.documents.pointer import format_pointer, parse_pointer

_KINDS: Final = ("Secret", "SecretList")
_VALUES: Final = ("data", "stringData")
_CONFIG_KINDS: Final = (*DRIVER_BY_CONFIG_KIND, "NetworkControllerConfig")
_DEVICE_CONFIGURATION: Final = ("/spec/source/inline/", "/spec/cli/", "/spec/removals")
"""Pointers below which every value counts as secret. Only the mapping tables know which device fields really are."""

CompareSpecs: TypeAlias = Callable[[JsonObject, JsonObject], Iterable[tuple[str, JsonValue, JsonValue]]]
"""Maps two versions of an object to (pointer, old value, new value) tuples, with secrets redacted."""

_SPEC_COMPARISONS: Final[dict[GroupKind, tuple[tuple[str, ...], CompareSpecs]]] = {}


def register_spec_comparison(group_kind: GroupKind, fields: tuple[str, ...], compare: CompareSpecs) -> None:
    """Register the function that diffs these spec `fields` of a kind, in place of the generic comparison.

    Only the package that owns the kind knows which of their values are secret.
    """
    _SPEC_COMPARISONS[group_kind] = fields, compare


def find_spec_comparison(group_kind: GroupKind) -> tuple[tuple[str, ...], CompareSpecs] | None:
    """Return the spec fields and the diff function that were registered for a kind, or None."""
    return _SPEC_COMPARISONS.get(group_kind)


def is_sensitive(obj: JsonObject, pointer: str) -> bool:
    """Return True if the value at a JSON pointer could be a secret.

    That holds in a Secret, in a device's inline configuration or CLI, under a secret-like key, and next to a
    secret-like `name` field.
    """
    kind = get_str(obj, "kind")
    if kind in _KINDS or (kind in _CONFIG_KINDS and pointer.startswith(_DEVICE_CONFIGURATION)):
        return True
    node: JsonValue = obj
    for step in parse_pointer(pointer):
        names = [step]
        if isinstance(node, Mapping):
            # An item of a List, or a Secret with a misspelled kind.
            if step == "stringData" or get_str(node, "kind") in _KINDS:
                return True
            names.append(get_str(node, "name"))
        if any(_is_secret_name(name) for name in names):
            return True
        node = _get_child(node, step)
    return False


def get_safe_prefix(obj: JsonObject, pointer: str) -> str:
    """Shorten a JSON pointer to a secret value, so that it has only field names and no fragment of that value.

    An unquoted value can be parsed as keys: `{p: a,b}` has a null key `b`, and `p: {a}` has one below `p`.
    """
    node: JsonValue = obj
    kept: list[str] = []
    for step in parse_pointer(pointer):
        node = _get_child(node, step)
        if node is None or (len(kept) > 1 and kept[-2] in _VALUES):
            break
        kept.append(step)
    return format_pointer(kept)


def _get_child(node: JsonValue, step: str) -> JsonValue:
    if isinstance(node, Mapping):
        return node.get(step)
    if isinstance(node, (list, tuple)) and step.isdecimal() and int(step) < len(node):
        item: JsonValue = node[int(step)]
        return item
    return None


def _is_secret_name(name: str) -> bool:
    return bool(name) and redact_object({name: "x"})[name] != "x"
