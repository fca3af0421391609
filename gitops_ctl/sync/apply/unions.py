"""Find the leftover fields that prevent a union from switching to another case. No I/O.

For example, the server defaults a Deployment's `strategy.rollingUpdate` and rejects it once `strategy.type` is
`Recreate`. An apply removes only what its manager owns, so it cannot make that change alone. The rejection names the
leftover field, so no list of kinds is needed.
"""

from collections.abc import Mapping, Sequence

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects
from gitops_ctl.kube.errors import ServerRefused
from gitops_ctl.sync.apply.field_set import contains
from gitops_ctl.sync.apply.managed_fields import is_applied_by
from gitops_ctl.sync.live.digest import get_applied_fields

FieldPath = tuple[str, ...]


def find_leftovers(
    error: ServerRefused, *, body: JsonObject, live: JsonObject, may_take: bool
) -> tuple[FieldPath, ...]:
    """Return the rejected fields if all of them are leftovers, or else an empty tuple.

    A leftover is in the live object but not in the body, and the body changes a sibling scalar. One that another
    manager owns counts only with `may_take`.
    """
    paths = tuple(dict.fromkeys(tuple(field.split(".")) for field in error.fields))
    if error.immutable_fields or not all(_is_leftover(path, body, live) for path in paths):
        return ()
    return paths if may_take or not any(_has_other_owner(live, path) for path in paths) else ()


def switch_union(
    parent: FieldPath, leftovers: Sequence[FieldPath], *, body: JsonObject, live: JsonObject
) -> JsonObject:
    """Return the mapping at path `parent` as it would be after `leftovers` are removed and `body` is applied."""
    ours = get_applied_fields(live)
    staying = {
        name: value
        for name, value in get_object(live, *parent).items()
        if (*parent, name) not in leftovers and not contains(ours, (*parent, name))
    }
    return {**staying, **get_object(body, *parent)}


def replace_at(obj: JsonObject, path: FieldPath, value: JsonValue) -> JsonObject:
    """Return a copy of the object with the value at `path` replaced."""
    return {**obj, path[0]: replace_at(get_object(obj, path[0]), path[1:], value) if path[1:] else value}


def _is_leftover(path: FieldPath, body: JsonObject, live: JsonObject) -> bool:
    declared = get_object(body, *path[:-1])
    stored = get_object(live, *path[:-1])
    if len(path) < 2 or path[0] == "metadata" or path[-1] in declared or path[-1] not in stored:
        return False
    return any(not isinstance(value, (Mapping, list)) and value != stored.get(name) for name, value in declared.items())


def _has_other_owner(live: JsonObject, path: FieldPath) -> bool:
    entries = get_objects(live, "metadata", "managedFields")
    return any(
        contains(get_object(entry, "fieldsV1"), path) for entry in entries if not is_applied_by(entry, FIELD_MANAGER)
    )
