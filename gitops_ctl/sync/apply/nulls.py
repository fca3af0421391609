"""Send the nulls of a custom resource where its schema accepts them, and omit the others.

Only the server knows the schema for certain, so the body is sent as written and then again without the rejected nulls.
"""

import re
from collections.abc import Awaitable, Callable, Mapping, Set
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.kube.errors import ServerRefused

_SELECTOR: Final = re.compile(r"\[[^\]]*\]")
"""Matches a list item's selector in an error: its keys or its index in the merged list, not in the body."""


async def send_with_accepted_nulls(send: Callable[[JsonObject], Awaitable[JsonObject]], body: JsonObject) -> JsonObject:
    """Return the result of `send(body)`, retrying without the null fields that the server rejects."""
    while True:
        try:
            return await send(body)
        except ServerRefused as error:
            rejected = {"." + _SELECTOR.sub("", field).removeprefix(".") for field in error.fields}
            reduced = _drop_from_object(body, "", rejected)
            if reduced == body:
                raise
            body = reduced


def _drop_from_object(obj: JsonObject, path: str, rejected: Set[str]) -> JsonObject:
    return {
        name: _drop(value, f"{path}.{name}", rejected)
        for name, value in obj.items()
        if value is not None or f"{path}.{name}" not in rejected
    }


def _drop(value: JsonValue, path: str, rejected: Set[str]) -> JsonValue:
    if isinstance(value, Mapping):
        return _drop_from_object(value, path, rejected)
    return [_drop(item, path, rejected) for item in value] if isinstance(value, list) else value
