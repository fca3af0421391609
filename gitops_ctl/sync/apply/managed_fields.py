"""Edit `managedFields` to take over from client-side tools and to rewrite dropped API versions. No I/O.

Each edit is a JSON patch that starts with a test of the resourceVersion.
"""

import json
from collections.abc import Iterable, Sequence
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.core.ids import GroupVersionKind, get_resource_version
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.sync.apply.field_set import add_path, drop_fields, remove_path, restrict, restrict_to_equal, union
from gitops_ctl.sync.desired.transform import apply_transform

_FILE_MANAGERS: Final = frozenset({"kubectl-client-side-apply", "kubectl-create", "kubectl-replace"})
"""The managers of tools that write whole objects from a file. `kubectl edit` and the like are manual changes."""

_UNATTRIBUTED: Final = "before-first-apply"
"""The server's name for all earlier writers, including controllers, of an object without `managedFields`."""

CLIENT_SIDE: Final = _FILE_MANAGERS | {_UNATTRIBUTED, "kubectl"}
"""The managers whose entries a takeover removes. Plain `kubectl` does not reveal which command wrote."""

LAST_APPLIED: Final = ("metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration")


def _is_client_side(entry: JsonObject) -> bool:
    return (
        get_str(entry, "operation") == "Update"
        and get_str(entry, "manager") in CLIENT_SIDE
        and not get_str(entry, "subresource")
    )


def needs_takeover(obj: JsonObject, *, is_new: bool = True) -> bool:
    """Return True if a client-side tool owns fields of a newly adopted object, or `managedFields` was cleared."""
    entries = [entry for entry in get_objects(obj, "metadata", "managedFields") if _is_client_side(entry)]
    return any(is_new or get_str(entry, "manager") == _UNATTRIBUTED for entry in entries)


def get_document_fields(obj: JsonObject) -> tuple[JsonObject, JsonObject]:
    """Return two `fieldsV1` trees: the fields that our applies own, and those to take over from client-side kubectl.

    A takeover adds only what a file declared. Defaults and controller-written fields lose their owner but keep their
    values.
    """
    ours = EMPTY
    from_files = EMPTY
    unclear = EMPTY
    for entry in get_objects(obj, "metadata", "managedFields"):
        fields = get_object(entry, "fieldsV1")
        if is_applied_by(entry, FIELD_MANAGER):
            ours = fields
        elif _is_client_side(entry) and get_str(entry, "manager") in _FILE_MANAGERS:
            from_files = union(from_files, fields)
        elif _is_client_side(entry):
            unclear = union(unclear, fields)
    document = read_last_applied(obj) if from_files or unclear else None
    if document is None:
        return ours, from_files
    # If the writer is unclear, a value that differs from the file belongs to another one, such as an autoscaler.
    client_side = union(from_files, restrict_to_equal(unclear, document, obj))
    return ours, add_path(restrict(client_side, document), LAST_APPLIED)


def read_last_applied(obj: JsonObject) -> JsonObject | None:
    """Return the document in the annotation of a client-side apply, if there is one."""
    try:
        document = json.loads(get_str(obj, *LAST_APPLIED))
    except ValueError, RecursionError:
        return None
    return (
        apply_transform(document, kind=GroupVersionKind.from_object(obj).group_kind)
        if isinstance(document, dict)
        else None
    )


def is_applied_by(entry: JsonObject, manager: str) -> bool:
    """Return True if an entry records a manager's applies to the main resource."""
    identity = (get_str(entry, "manager"), get_str(entry, "operation"), get_str(entry, "subresource"))
    return identity == (manager, "Apply", "")


def build_takeover_patch(obj: JsonObject) -> list[JsonObject]:
    """Build the patch that moves client-side fields to our manager, so that an apply removes undeclared ones."""
    others = [entry for entry in list_other_entries(obj) if not _is_client_side(entry)]
    return build_ownership_patch(obj, ours=union(*get_document_fields(obj)), others=others)


def predict_takeover(obj: JsonObject) -> JsonObject:
    """Return an applied object without the fields that a takeover from client-side kubectl would remove."""
    keep = EMPTY
    for entry in get_objects(obj, "metadata", "managedFields"):
        if not _is_client_side(entry):
            keep = union(keep, get_object(entry, "fieldsV1"))
    return drop_fields(obj, get_document_fields(obj)[1], keep=keep)


def build_claim_patch(obj: JsonObject, paths: Iterable[Sequence[str]]) -> list[JsonObject]:
    """Build the patch that makes our manager the only owner of these fields, so that an apply can remove them."""
    ours = get_document_fields(obj)[0]
    others = list_other_entries(obj)
    for path in paths:
        ours = add_path(ours, path)
        others = [{**entry, "fieldsV1": remove_path(get_object(entry, "fieldsV1"), path)} for entry in others]
    return build_ownership_patch(obj, ours=ours, others=(entry for entry in others if entry["fieldsV1"]))


def build_ownership_patch(obj: JsonObject, *, ours: JsonObject, others: Iterable[JsonObject]) -> list[JsonObject]:
    """Build the patch that sets our fields and the entries of all other managers."""
    return _replace_managers(obj, [_build_our_entry(obj, ours), *others])


def list_other_entries(obj: JsonObject) -> list[JsonObject]:
    """Return the `managedFields` entries except that of our applies."""
    return [entry for entry in get_objects(obj, "metadata", "managedFields") if not is_applied_by(entry, FIELD_MANAGER)]


def _build_our_entry(obj: JsonObject, fields: JsonObject) -> JsonObject:
    entries = get_objects(obj, "metadata", "managedFields")
    before = next((entry for entry in entries if is_applied_by(entry, FIELD_MANAGER)), obj)
    return {
        "manager": FIELD_MANAGER,
        "operation": "Apply",
        "apiVersion": get_str(before, "apiVersion"),
        "fieldsType": "FieldsV1",
        "fieldsV1": fields,
    }


def build_migration_patch(obj: JsonObject, *, served: Sequence[str]) -> list[JsonObject]:
    """Build the patch that replaces unserved versions in `managedFields` with the object's; empty if there are none.

    Args:
        obj: the live object, read at a served version.
        served: every served `apiVersion` of its kind.
    """
    entries = get_objects(obj, "metadata", "managedFields")
    renamed: list[JsonValue] = [
        entry if get_str(entry, "apiVersion") in served else {**entry, "apiVersion": get_str(obj, "apiVersion")}
        for entry in entries
    ]
    return _replace_managers(obj, renamed) if renamed != list(entries) else []


def _replace_managers(obj: JsonObject, entries: list[JsonValue]) -> list[JsonObject]:
    version = get_resource_version(obj)
    return [
        {"op": "test", "path": "/metadata/resourceVersion", "value": version},
        {"op": "add", "path": "/metadata/managedFields", "value": entries},
    ]
