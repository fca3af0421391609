"""Informer transforms and change predicates for the kinds of gitops-ctl."""

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.core.json_value import JsonObject, get_object, get_str

MAX_REQUEST_LENGTH = 256
"""Maximum length of a `requested-at` value that fits in the status. Longer values are truncated."""


def strip_managed_fields(obj: JsonObject) -> JsonObject:
    """Return the object without `managedFields`, which informers need not cache."""
    metadata = {key: value for key, value in get_object(obj, "metadata").items() if key != "managedFields"}
    return {**obj, "metadata": metadata}


def get_reconcile_request(obj: JsonObject) -> str:
    """Return the truncated value of the `requested-at` annotation, or an empty string if it is not set."""
    return get_str(obj, "metadata", "annotations", ANNOTATION_REQUESTED_AT)[:MAX_REQUEST_LENGTH]


def reconcile_triggers(obj: JsonObject) -> tuple[object, ...]:
    """Return the values whose change should trigger a reconcile of an object.

    They are its UID, generation, deletion time and `requested-at` annotation. A status write alters none of them.
    """
    metadata = get_object(obj, "metadata")
    return (
        get_str(metadata, "uid"),
        metadata.get("generation"),
        get_str(metadata, "deletionTimestamp"),
        get_reconcile_request(obj),
    )
