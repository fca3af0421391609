"""Live overrides: values in the cluster that temporarily take precedence over Git, such as an emergency stop.

A domain registers one function per kind. Apply, drift detection and `diff` all use it, so an overridden value is
neither reverted nor reported as a difference.
"""

from collections.abc import Callable
from typing import Final, TypeAlias

from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject

LiveOverride: TypeAlias = Callable[[JsonObject, JsonObject], JsonObject]
"""A pure function from the document and the live object to the document to apply."""

_OVERRIDES: Final[dict[GroupKind, LiveOverride]] = {}


def register_live_override(group_kind: GroupKind, override: LiveOverride) -> None:
    """Register the function that lets values in the cluster take precedence over Git for a kind.

    Raises:
        RuntimeError: the kind already has one.
    """
    if group_kind in _OVERRIDES:
        raise RuntimeError(f"the live override of {group_kind} is registered twice")
    _OVERRIDES[group_kind] = override


def apply_live_override(obj: JsonObject, *, live: JsonObject | None) -> JsonObject:
    """Return a document from Git with those values of `live` that take precedence, such as an emergency stop.

    It is returned unchanged if its kind has no registered override, or if `live` is None.
    """
    override = _OVERRIDES.get(GroupVersionKind.from_object(obj).group_kind)
    return obj if override is None or live is None else override(obj, live)
