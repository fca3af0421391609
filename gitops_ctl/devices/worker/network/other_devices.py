"""Keeps the CiscoDevices of the other network workers, which a network check of this one may have to ask."""

import zlib
from collections.abc import Mapping
from functools import partial

import msgspec

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.worker.device_context import DeviceContext, DeviceWorkerDependencies


class OtherDevices:
    """The devices that other workers serve. They are compressed, because few of them are ever read."""

    def __init__(self, deps: DeviceWorkerDependencies) -> None:
        self._deps = deps
        self._versions: dict[str, str] = {}
        self._compressed: dict[str, bytes] = {}
        self._contexts: dict[str, DeviceContext] = {}

    @property
    def versions(self) -> Mapping[str, str]:
        """The resource version of each device, by name."""
        return self._versions

    def put(self, name: str, device: JsonObject) -> None:
        self._versions[name] = get_str(device, "metadata", "resourceVersion")
        self._compressed[name] = zlib.compress(msgspec.json.encode(strip_managed_fields(device)), 1)

    def remove(self, name: str) -> None:
        for known in (self._versions, self._compressed, self._contexts):
            known.pop(name, None)

    def read(self, name: str) -> JsonObject | None:
        if name not in self._compressed:
            return None
        device: JsonObject = msgspec.json.decode(zlib.decompress(self._compressed[name]))
        return device

    def find_context(self, key: NamespacedName) -> DeviceContext | None:
        """Return the context for reading a device. No task reloads its credentials, and its lock keeps nobody out."""
        if key.name in self._versions and key.name not in self._contexts:
            self._contexts[key.name] = self._deps.create_context(key, get_cached=partial(self.read, key.name))
        return self._contexts.get(key.name)
