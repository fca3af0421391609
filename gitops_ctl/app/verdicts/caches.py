"""Show the manager's informers as the live objects that a job judges. An entry is unpacked only when it is read."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.jobs.state import Key, get_key
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.informer import Informer


@dataclass(frozen=True, eq=False)
class CachedKind(Mapping[Key, JsonObject]):
    """The objects of one informer, as JSON."""

    informer: Informer[Any]
    unpack: Callable[[Any], JsonObject] = lambda obj: obj

    def __getitem__(self, key: Key) -> JsonObject:
        return self.unpack(self.informer.cache.entries()[NamespacedName(*key)].value)

    def __iter__(self) -> Iterator[Key]:
        return iter(self.informer.cache)

    def __len__(self) -> int:
        return len(self.informer.cache)


class DeviceContact(Protocol):
    """What is read here of `follow.judge.WatchedConfig`, whose module loads the drivers."""

    @property
    def id(self) -> ObjectId: ...

    @property
    def device(self) -> str: ...

    @property
    def contact(self) -> tuple[str, ...]: ...


class ConfigsByDevice:
    """Knows the configurations of each CiscoDevice, so that judging one does not unpack those of the whole fleet."""

    def __init__(self) -> None:
        self._ids: dict[Key, set[ObjectId]] = {}

    def note_change(self, change: CacheChange[DeviceContact]) -> set[NamespacedName]:
        """Follow a change of a configuration, and return the devices whose verdict it may change."""
        old, new = change.values
        if old and new and (old.device, old.contact) == (new.device, new.contact):
            return set()

        namespace = change.key.namespace
        if old is not None:
            others = self._ids.pop((namespace, old.device), set()) - {old.id}
            if others:
                self._ids[namespace, old.device] = others
        if new is not None:
            self._ids.setdefault((namespace, new.device), set()).add(new.id)
        return {NamespacedName(namespace, config.device) for config in filter(None, change.values)}

    def select(self, device: JsonObject, kinds: Mapping[str, CachedKind]) -> dict[str, Mapping[Key, JsonObject]]:
        """Return the objects of `kinds`, with only those configurations that belong to a device."""
        own: dict[str, dict[Key, JsonObject]] = {kind: {} for kind in DEVICE_CONFIGS}
        for name in sorted(self._ids.get(get_key(device), ())):
            if config := kinds[name.kind].get((name.namespace, name.name)):
                own[name.kind][name.namespace, name.name] = config
        return {**kinds, **own}
