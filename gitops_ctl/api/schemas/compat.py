"""Check that the CRDs installed in a cluster have every field that this release writes.

The API server silently prunes unknown fields, so an outdated CRD would lose status that the controllers rely on as a
durable record. Fields are only ever added within an API version, so a newer CRD is always compatible.
"""

from collections.abc import Iterator, Mapping

from gitops_ctl.api.names import VERDICT_FIELD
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
    lacking = _find_missing(_schemas_by_version(served), _schemas_by_version(needed))
    # Nothing acts on the verdict, so the manager runs without it, and commands judge the objects themselves.
    missing = tuple(path for path in lacking if not f"{path}.".startswith(f"status.{VERDICT_FIELD}."))
    if missing:
        raise Refused(
            f"the installed CRD lacks {format_list(missing)}",
            code=ErrorCode.CRD_OUTDATED,
            subject=f"CustomResourceDefinition/{get_str(needed, 'metadata', 'name')}",
        )


def stores_verdict(served: JsonObject) -> bool:
    """Return True if every version of an installed CRD has `status.verdict`."""
    schemas = _schemas_by_version(served).values()
    return all(VERDICT_FIELD in get_object(schema, "properties", "status", "properties") for schema in schemas)


def stores_consents(served: JsonObject) -> bool:
    """Return True if every version of an installed CRD has `status.verdict.consents`. Up to 0.5.0, none has."""
    needed: JsonObject = {"properties": {"consents": {}}}
    path = ("properties", "status", "properties", VERDICT_FIELD)
    verdicts = (get_object(schema, *path) for schema in _schemas_by_version(served).values())
    return not any(any(_find_missing_fields(verdict, needed, path="")) for verdict in verdicts)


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
