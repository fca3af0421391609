"""Check that the CRDs installed in a cluster have every field that this release writes.

The API server silently prunes unknown fields, so an outdated CRD would lose status that the controllers rely on as a
durable record. Fields are only ever added within an API version, so a newer CRD is always compatible.
"""

from collections.abc import Iterator, Mapping

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str


def require_fields(served: JsonObject, *, needed: JsonObject) -> None:
    """Check that an installed CRD has every version and field of this release's CRD.

    Args:
        served: the CRD installed in the cluster.
        needed: the CRD of this release.

    Raises:
        Refused: with CRD_OUTDATED; the message lists the missing fields.
    """
    if missing := tuple(_find_missing(_schemas_by_version(served), _schemas_by_version(needed))):
        raise Refused(
            f"the installed CRD lacks {format_list(missing)}",
            code=ErrorCode.CRD_OUTDATED,
            subject=f"CustomResourceDefinition/{get_str(needed, 'metadata', 'name')}",
        )


def _schemas_by_version(crd: JsonObject) -> dict[str, JsonObject]:
    return {
        get_str(version, "name"): get_object(version, "schema", "openAPIV3Schema")
        for version in get_objects(crd, "spec", "versions")
    }


def _find_missing(served: Mapping[str, JsonObject], needed: Mapping[str, JsonObject]) -> Iterator[str]:
    for version, schema in needed.items():
        if version not in served:
            yield f"the version {version}"
        else:
            yield from _find_missing_fields(served[version], schema, path="")


def _find_missing_fields(served: JsonObject, needed: JsonObject, *, path: str) -> Iterator[str]:
    if served.get("x-kubernetes-preserve-unknown-fields") is True:
        return
    for name, field in get_object(needed, "properties").items():
        field_path = f"{path}.{name}" if path else name
        served_field = get_object(served, "properties").get(name)
        if not isinstance(served_field, Mapping):
            yield field_path
        elif isinstance(field, Mapping):
            yield from _find_missing_fields(served_field, field, path=field_path)
    items = get_object(needed, "items")
    served_items = get_object(served, "items")
    if items:
        yield from _find_missing_fields(served_items, items, path=f"{path}[]")
