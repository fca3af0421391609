"""A short notation for the schemas ("shapes") of the simulated API's request bodies, and helpers for JSON values.

A shape is a type, a set of types, a tuple of the allowed values, a list of one shape, or a dict of the shapes of
members.
"""

from collections.abc import Collection
from typing import Any, TypeAlias

Shape: TypeAlias = Any


class BadRequest(Exception):
    """Raised to refuse a request to the simulated API at once with a 400, without starting a task."""

    def __init__(self, detail: str, code: str = "") -> None:
        super().__init__(detail)
        self.code = code


def define(texts: str = "", *, numbers: str = "", flags: str = "", lists: str = "", **others: Shape) -> Shape:
    """Return the schema of a JSON object, as a dict from member names to their schemas.

    `texts`, `numbers`, `flags` and `lists` name its strings, integers, booleans and lists of strings, separated by
    spaces. Any other keyword is a member with its own schema.
    """
    groups = ((texts, str), (numbers, int), (flags, bool), (lists, [str]))
    return {name: shape for names, shape in groups for name in names.split()} | others


def conform(value: Any, shape: Shape, where: str = "body", *, newer: Collection[str] = ()) -> Any:
    """Validate a JSON value against the schema `shape`, and return a copy. A member may be null or missing.

    `where` names the value in errors. Any object may have the members in `newer`, with any value.

    Raises:
        BadRequest: a member is unknown, or has the wrong type or value.
    """
    if isinstance(shape, dict) and isinstance(value, dict):
        if unknown := sorted(value.keys() - {*shape, *newer}):
            raise BadRequest(f"{where} has the unknown member {unknown[0]}")
        return {
            name: item if item is None or name in newer else conform(item, shape[name], f"{where}.{name}", newer=newer)
            for name, item in value.items()
        }
    if isinstance(shape, list) and isinstance(value, list):
        return [conform(item, shape[0], f"{where}[]", newer=newer) for item in value]
    if type(value) is shape or (isinstance(shape, set) and type(value) in shape):
        return value
    if isinstance(shape, tuple) and value in shape:
        return value
    raise BadRequest(f"{where} has the wrong type or value")


def require_members(record: dict[str, Any], names: str) -> None:
    """Raise BadRequest if one of the space-separated `names` is missing from `record`, or is null, "" or []."""
    for name in names.split():
        if record.get(name) in (None, "", []):
            raise BadRequest(f"{name} is missing")


def drop_members(value: Any, names: frozenset[str] = frozenset()) -> Any:
    """Return a copy of a JSON value without its null members and those in `names`, at any depth."""
    if isinstance(value, dict):
        return {k: drop_members(item, names) for k, item in value.items() if item is not None and k not in names}
    return [drop_members(item, names) for item in value] if isinstance(value, list) else value


def list_values(value: Any, path: str) -> list[Any]:
    """Return the values at a dotted path in a JSON value, through any lists on the way, except null and ""."""
    if isinstance(value, list):
        return [found for item in value for found in list_values(item, path)]
    if not path:
        return [] if value in (None, "") else [value]
    name, _, rest = path.partition(".")
    return list_values(value.get(name), rest) if isinstance(value, dict) else []
