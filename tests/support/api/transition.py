"""A test case for one transition rule: an old object, and its allowed and forbidden updates."""

import copy
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from tests.support.api.case import strip_to_creation

PLACES = {
    "CiscoDevice": "/apis/cisco.vk/v1alpha1/namespaces/{}/ciscodevices",
    "IOSXESoftwareRollout": "/apis/ops.cisco.vk/v1alpha1/namespaces/{}/iosxesoftwarerollouts",
    "IOSXESoftwareUpgrade": "/apis/ops.cisco.vk/v1alpha1/namespaces/{}/iosxesoftwareupgrades",
}

Call = Callable[[str, str, dict[str, Any] | None], tuple[int, dict[str, Any]]]
"""Sends method, path and body (a PATCH as a merge patch) and gives code and body."""


@dataclass(frozen=True)
class Transition:
    """From `old`, the part `part` may be updated to that of `good`, but not to that of any of `bad`."""

    name: str
    old: dict[str, Any]
    good: dict[str, Any]
    bad: tuple[dict[str, Any], ...]
    error: str
    part: str = "status"


class Stage:
    """Creates an object on a server and tries updates on it, leaving nothing behind."""

    def __init__(self, call: Call, old: dict[str, Any]) -> None:
        self._call = call
        kind, metadata = old["kind"], old["metadata"]
        self._path = f"{PLACES[kind].format(metadata['namespace'])}"
        self._name = f"{self._path}/{metadata['name']}"
        self._old = old

    def __enter__(self) -> Stage:
        """In the order of life: object, status, blocks that answer to the status, what became of these blocks."""
        self._made("POST", self._path, strip_to_creation(self._old))
        status = self._old.get("status", {})
        if status:
            first = {key: value for key, value in status.items() if key != "recoveries"}
            self._made("PATCH", f"{self._name}/status", {"status": first})
        self._live = self._made("PATCH", self._name, {"spec": self._old["spec"]})
        if "recoveries" in status:
            self._live = self._made("PATCH", f"{self._name}/status", {"status": status})
        return self

    def _made(self, method: str, path: str, body: dict[str, Any]) -> dict[str, Any]:
        code, response = self._call(method, path, body)
        if code >= 300:
            self.__exit__()
        assert code < 300, f"{code} {response.get('message')}"
        return response

    def __exit__(self, *ignored: object) -> None:
        self._call("DELETE", self._name, None)

    def says(self, new: dict[str, Any], *, part: str) -> str:
        """Empty when the part of `new` is accepted in place of the present one, else the server's message."""
        obj = copy.deepcopy(self._live)
        if part in new:
            obj[part] = new[part]
        else:
            obj.pop(part, None)
        place = f"{self._name}/status" if part == "status" else self._name
        code, body = self._call("PUT", f"{place}?dryRun=All", obj)
        return "" if code < 300 else f"{code} {body['message']}"
