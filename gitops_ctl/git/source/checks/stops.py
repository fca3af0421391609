"""Tell whether a pull request only pauses or cancels. Such a one must not wait until the check can read the cluster."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Final

from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.kube import resources

_Path = tuple[str, ...]

_STOPS: Final[Mapping[GroupKind, tuple[_Path, JsonValue]]] = {
    resources.SYNC.gvk.group_kind: (("spec", "suspend"), True),
    resources.NETWORK_CONTROLLER.gvk.group_kind: (("spec", "paused"), True),
    resources.TALOS_CLUSTER.gvk.group_kind: (("spec", "cni", "operation", "cancel"), True),
    **{kind.gvk.group_kind: (("spec", "driftPolicy"), "pause") for kind in resources.DEVICE_CONFIGS.values()},
}
"""The field and the value that stop an object of each kind."""


def only_stops(base: DocumentSet, head: DocumentSet, touched: Sequence[ObjectId], paths: Collection[str]) -> bool:
    """Return True if each touched object is paused or cancelled, and nothing else changes in the changed `paths`."""
    if not all(name in base.by_id and name in head.by_id for name in touched):
        return False
    if set(paths) != {head.by_id[name].file for name in touched}:
        return False
    return all(_is_stop(name.group_kind, base.by_id[name].tree, head.by_id[name].tree) for name in touched)


def _is_stop(kind: GroupKind, old: JsonObject, new: JsonObject) -> bool:
    changes = dict(_list_changes(old, new))
    if kind == resources.ROLLOUT.gvk.group_kind:
        return all(path[:2] == ("spec", "control") for path in changes) and _stops_rollout(old, new)
    return list(changes.items()) == [_STOPS.get(kind)]


def _stops_rollout(old: JsonObject, new: JsonObject) -> bool:
    before = get_object(old, "spec", "control")
    after = get_object(new, "spec", "control")
    if get_int(after, "revision") <= get_int(before, "revision"):  # the rollout would not take it
        return False
    return get_bool(after, "cancel") or (get_bool(after, "pause") and not get_bool(before, "cancel"))


def _list_changes(old: JsonObject, new: JsonObject, above: _Path = ()) -> Iterator[tuple[_Path, JsonValue]]:
    """Yield the path and the new value of each field that differs."""
    for key in old.keys() | new.keys():
        if isinstance(new.get(key), Mapping):
            yield from _list_changes(get_object(old, key), get_object(new, key), (*above, key))
        elif old.get(key) != new.get(key):
            yield (*above, key), new.get(key)
