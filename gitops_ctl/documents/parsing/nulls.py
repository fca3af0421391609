"""Remove and restore null fields.

In built-in kinds and the kinds that gitops-ctl interprets, null means "omitted". In other custom resources it can be
significant: in Helm values, it removes the chart's default.
"""

from collections.abc import Iterable
from copy import deepcopy
from typing import Final

from gitops_ctl.api.names import OWN_GROUPS
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.documents.pointer import format_pointer, parse_pointer

_INTERPRETED_GROUPS: Final = OWN_GROUPS | {"kueue.x-k8s.io"}


def remove_nulls(value: JsonValue, steps: tuple[str | int, ...] = ()) -> list[str]:
    """Delete the null fields of a freshly parsed value in place, and return their pointers."""
    pointers: list[str] = []
    if isinstance(value, list):
        for index, item in enumerate(value):
            pointers += remove_nulls(item, (*steps, index))
    elif isinstance(value, dict):
        for name, member in list(value.items()):
            if member is None:
                del value[name]
                pointers.append(format_pointer((*steps, name)))
            else:
                pointers += remove_nulls(member, (*steps, name))
    return pointers


def restore_nulls(obj: JsonObject, pointers: Iterable[str]) -> JsonObject:
    """Return a copy of a custom resource with null put back at the JSON `pointers`, outside metadata and status.

    `obj` itself is returned if no such pointer is given, or if its kind is built in or interpreted by gitops-ctl, where
    null means "omitted".
    """
    paths = [steps for steps in map(parse_pointer, pointers) if steps and steps[0] not in ("metadata", "status")]
    if not paths or not _may_hold_nulls(GroupVersionKind.from_object(obj).group):
        return obj
    restored = deepcopy(obj)
    for *parents, name in paths:
        node: JsonValue = restored
        for step in parents:
            node = node[int(step)] if isinstance(node, list) else node.get(step) if isinstance(node, dict) else None
        if isinstance(node, dict):
            node[name] = None
    return restored


def _may_hold_nulls(group: str) -> bool:
    is_builtin = "." not in group or group.endswith(".k8s.io")
    return not is_builtin and group not in _INTERPRETED_GROUPS
