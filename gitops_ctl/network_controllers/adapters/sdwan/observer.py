"""The base class and helpers for reading profiles, groups and classic templates from SD-WAN Manager."""

import json
import re
from collections.abc import Iterable, Mapping
from typing import Any, Final

from gitops_ctl.core.json_value import get_str
from gitops_ctl.network_controllers.adapters.api import ControllerApi, ControllerError
from gitops_ctl.network_controllers.adapters.model import Key, Observed, ObserveScope

_WORD: Final = re.compile(r"[\w-]+")


async def read_list(api: ControllerApi, path: str, member: str = "") -> list[Any]:
    """GET a path, and return the list that is its body or its `member`. These endpoints have no pages."""
    reply = await api.get(path)
    items = reply.json_object().get(member) if member else reply.json()
    if not isinstance(items, list):
        raise ControllerError("ReplyInvalid", f"the reply to {reply.request} has no list")
    return items


async def read_release(api: ControllerApi) -> str:
    """Return SD-WAN Manager's software version, or an empty string if its reply has none."""
    return get_str((await api.get("/dataservice/client/server")).json_object(), "data", "platformVersion")


class Observer:
    """The base of the classes that read objects from the Manager for one observation."""

    def __init__(self, api: ControllerApi, scope: ObserveScope) -> None:
        self._api = api
        self._scope = scope
        self._needed = {*scope.entries, *(key for entry in scope.entries.values() for key in entry.needs)}
        self.observed: dict[Key, Observed] = {}

    def _add(self, key: Key, observed: Observed) -> None:
        if self.observed.setdefault(key, observed) is not observed and key in self._needed:
            raise ControllerError("ReplyInvalid", f"the Manager has more than one {key}; delete or rename one")

    def _select(self, keys: Iterable[Key]) -> dict[Key, Observed]:
        return {key: self.observed[key] for key in keys if key in self.observed}

    def _find_references(self, key: Key, body: Any, keys_by_id: Mapping[str, Key]) -> tuple[Key, ...]:
        """Return the keys of the other objects whose ids occur anywhere in `body`, the JSON of the object `key`.

        The whole text is searched, so references in members that the resource definitions lack are found too.
        """
        found = (keys_by_id.get(word) for word in _WORD.findall(json.dumps(body)))
        return tuple({other: None for other in found if other and other != key})
