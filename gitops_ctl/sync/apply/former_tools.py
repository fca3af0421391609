"""Take over fields from the field managers of Flux, Argo CD and Helm (docs/explanation/sync.md). No I/O.

A field that two managers own survives its removal from Git. So a manager in `spec.takeOverFrom` gives up what Git
declares, which changes no value, and the rest of what it declared, which removes it, unless that would restart a Pod.
Without that setting, a tool gives up only what Git declares on an object that authorizes something.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import ANNOTATION_INTRODUCED_BY
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.documents.rules.ignored_fields import carries_authority
from gitops_ctl.sync.apply.field_set import add_path, drop_fields, remove_path, restrict, subtract, union
from gitops_ctl.sync.apply.managed_fields import (
    LAST_APPLIED,
    build_ownership_patch,
    list_other_entries,
    read_last_applied,
)
from gitops_ctl.sync.live.digest import FORMER_MANAGERS, get_applied_fields
from gitops_ctl.sync.model import DesiredManifest, DesiredState, LiveObservation, LiveView

_POD_FIELDS: Final = ("template", "jobTemplate", "selector", "volumeClaimTemplates")
"""Fields of `spec` whose change replaces Pods or is rejected."""


@dataclass(frozen=True, slots=True)
class Handover:
    """A change of an object's `managedFields` that takes fields over from a tool such as Flux, Argo CD or Helm.

    Attributes:
        ours: our fields afterwards. The next apply removes those that Git does not declare.
        others: the entries of all other managers afterwards.
    """

    ours: JsonObject
    others: tuple[JsonObject, ...]

    def build_patch(self, obj: JsonObject) -> list[JsonObject]:
        return build_ownership_patch(obj, ours=self.ours, others=self.others)

    def predict(self, obj: JsonObject) -> JsonObject:
        """Return an applied object without the fields that the next apply removes."""
        keep = get_applied_fields(obj)
        for entry in self.others:
            keep = union(keep, get_object(entry, "fieldsV1"))
        return drop_fields(obj, self.ours, keep=keep)


def has_former_manager(obj: JsonObject, desired: DesiredManifest) -> bool:
    """Return True if a live object has a field manager that must give up its fields.

    That is one in `spec.takeOverFrom`, or Flux, Argo CD or Helm on an object that authorizes something.
    """
    return any(_is_former(entry, desired) for entry in get_objects(obj, "metadata", "managedFields"))


def _is_former(entry: JsonObject, desired: DesiredManifest) -> bool:
    return _must_release_fields(get_str(entry, "manager"), desired) and not get_str(entry, "subresource")


def _must_release_fields(manager: str, desired: DesiredManifest) -> bool:
    return manager in desired.take_over_from or (manager in FORMER_MANAGERS and _is_authorizing(desired))


def _is_authorizing(desired: DesiredManifest) -> bool:
    """Return True if an object grants authority, or has a field that only an authorized signer may set.

    Consent annotations do not count. A setting or an approval that signed Git withdraws must not stay in force because
    another tool also owns it.
    """
    introducers = filter(None, desired.introduced.get(ANNOTATION_INTRODUCED_BY, "").split(","))
    return carries_authority(desired.id) or any(not item.startswith("consent=") for item in introducers)


def list_sharing_tools(
    state: DesiredState, observe: Callable[[ObjectId, GroupVersionKind], LiveObservation]
) -> dict[ObjectId, tuple[str, ...]]:
    """Return, by object, the field managers of Flux, Argo CD or Helm that share it with the Sync and keep their fields.

    A field that such a tool co-owns stays in the cluster when it is removed from Git. Other objects are omitted.
    """
    return {
        item: tools
        for item, desired in state.objects.items()
        if isinstance(view := observe(item, desired.gvk), LiveView) and view.former_tools and view.digest
        if (tools := tuple(tool for tool in view.former_tools if not _must_release_fields(tool, desired)))
    }


def plan_handover(obj: JsonObject, desired: DesiredManifest, *, previous: JsonObject = EMPTY) -> Handover | None:
    """Return the change of `managedFields` that takes fields over from former tools, or None if none is needed.

    `obj` is the response to an apply. `previous` is the document that was applied before. It covers a tool that wrote
    again after the last handover.
    """
    applied = get_applied_fields(obj)
    before = list_other_entries(obj)
    ours = applied
    others = []
    for entry in before:
        fields = get_object(entry, "fieldsV1")
        removed = restrict(fields, previous) if _is_former(entry, desired) else EMPTY
        unshared = subtract(fields, union(applied, removed))
        is_named = get_str(entry, "manager") in desired.take_over_from
        if not _is_former(entry, desired) or (not is_named and unshared == fields):
            others.append(entry)
            continue
        rest = subtract(_get_declared_fields(entry, obj), union(applied, removed))
        if is_named:
            removed = union(removed, _without_pod_fields(rest, obj))
            rest = subtract(rest, _without_pod_fields(rest, obj))
        ours = union(ours, removed)
        if rest:
            others.append({**entry, "fieldsV1": rest})
    return Handover(ours, tuple(others)) if others != before else None


def _get_declared_fields(entry: JsonObject, obj: JsonObject) -> JsonObject:
    """Return the fields of a `managedFields` entry that its tool's manifest is known to have declared.

    An update also owns the server's defaults. Those must lose their owner, or they would keep their parent alive.
    """
    fields = get_object(entry, "fieldsV1")
    if get_str(entry, "operation") == "Apply":
        return fields
    document = read_last_applied(obj)
    if document is not None and f"f:{LAST_APPLIED[-1]}" in get_object(fields, "f:metadata", "f:annotations"):
        return add_path(restrict(fields, document), LAST_APPLIED)
    metadata = get_object(obj, "metadata")
    return restrict(fields, {"metadata": {name: metadata.get(name) for name in ("labels", "annotations")}})


def _without_pod_fields(fields: JsonObject, obj: JsonObject) -> JsonObject:
    paths = [("spec",)] if get_str(obj, "kind") == "Pod" else [("spec", name) for name in _POD_FIELDS]
    for path in paths:
        fields = remove_path(fields, path)
    return fields
