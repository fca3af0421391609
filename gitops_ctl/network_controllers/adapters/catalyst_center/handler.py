"""The base class of the handlers that read and write one kind of Catalyst Center object, and their helpers.

`Declarations` collects the entries of a document, and `ControllerReading` the objects read from the controller.
"""

from abc import ABC, abstractmethod
from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any, Final, Literal

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.api import NO_PARAMS, ControllerApi, Params, Request
from gitops_ctl.network_controllers.adapters.definitions.model import ProviderResource, load_resources
from gitops_ctl.network_controllers.adapters.model import (
    Entry,
    EntryKind,
    EntryOperation,
    Intent,
    Key,
    Observed,
    ObserveScope,
)

SITE: Final = "site"
FABRIC: Final = "fabric"
DEVICE: Final = "device"
FAMILIES: Final = {SITE: ("area", "building", "floor"), FABRIC: ("fabric_site", "fabric_zone")}
"""The specific kinds behind the general kinds `site` and `fabric`, which a path alone does not tell apart."""
READERS: Final = 16


def load_resource(name: str) -> ProviderResource:
    """Return the definition of a resource type of Cisco's Terraform provider, from `resources.json`."""
    return load_resources(Path(__file__).with_name("resources.json"))[name]


def build_key(kind: str, *names: object) -> Key:
    """Return the key of an entry that several names identify, joined with `#` as in the Terraform module."""
    return Key(kind, "#".join(map(str, names)))


def find_key(keys: Container[Key], key: Key) -> Key:
    """Resolve a key of the general kind `site` or `fabric` to the specific one in `keys`, such as a `building`.

    Return `key` itself if it has another kind, or if `keys` has no match.
    """
    return next((member for kind in FAMILIES.get(key.kind, ()) if (member := Key(kind, key.name)) in keys), key)


def get_id(observed: Mapping[Key, Observed], kind: str, name: str) -> str:
    """Return the controller's id of the observed object with this kind and name. Raise KeyError if there is none."""
    return observed[find_key(observed, Key(kind, name))].id


@dataclass(slots=True)
class Declarations:
    """Collects the entries of a document during parsing.

    Their dependencies are resolved at the end, so the order of the sections does not matter.
    """

    intent: Intent
    sections: JsonObject
    _pending: list[tuple[Entry, list[Key]]] = field(default_factory=list)

    def add(self, entry: Entry, after: Iterable[Key] = ()) -> Entry:
        """Add an entry and return it. `resolve_needs` later makes it depend on those of `after` that are declared."""
        self.intent.entries.append(entry)
        self._pending.append((entry, list(after)))
        return entry

    def resolve_needs(self) -> None:
        declared = {entry.key for entry in self.intent.entries}
        for entry, after in self._pending:
            optional = (key for item in after if (key := find_key(declared, item)) in declared)
            entry.needs = tuple(dict.fromkeys((*(find_key(declared, key) for key in entry.needs), *optional)))


class ControllerReading:
    """The objects read from the controller in one observation. Each handler adds those of its kind in turn."""

    def __init__(self, api: ControllerApi, scope: ObserveScope, observed: dict[Key, Observed]) -> None:
        self.api = api
        self.scope = scope
        self.observed = observed
        self._by_kind: dict[str, dict[str, Key]] = {}
        self._replies: dict[str, Any] = {}
        self._entries: dict[str, list[Entry]] = {}
        for key, current in observed.items():
            self._by_kind.setdefault(key.kind, {})[current.id] = key
        for key, entry in scope.entries.items():
            self._entries.setdefault(key.kind, []).append(entry)

    def add(self, key: Key, current: Observed) -> None:
        self.observed[key] = current
        self._by_kind.setdefault(key.kind, {})[current.id] = key

    def list_entries(self, kind: str) -> list[Entry]:
        """Return the declared entries of a kind."""
        return self._entries.get(kind, [])

    def list_objects(self, kind: str) -> list[tuple[Key, Observed]]:
        """Return the objects of a kind that were read so far. `site` and `fabric` include their specific kinds."""
        keys = (key for member in FAMILIES.get(kind, (kind,)) for key in self._by_kind.get(member, {}).values())
        return [(key, self.observed[key]) for key in keys]

    def find_name(self, kind: str, object_id: str) -> str:
        """Return the name of the object of `kind` with this id, or the id itself if no such object was read."""
        keys = (self._by_kind.get(member, {}).get(object_id) for member in FAMILIES.get(kind, (kind,)))
        return next((key.name for key in keys if key), object_id)

    def is_wanted(self, key: Key) -> bool:
        """Return True if the config declares the entry, or has written it earlier and so may have to delete it."""
        return key in self.scope.entries or self.scope.is_owned(key)

    async def fetch(self, path: str, params: Params = NO_PARAMS) -> Any:
        """Return the JSON body of a GET request. It is cached by path, because several kinds share one reply."""
        if path not in self._replies:
            self._replies[path] = (await self.api.get(path, params)).json()
        return self._replies[path]


@dataclass(frozen=True, kw_only=True, eq=False)
class Handler(ABC):
    """Base class that reads one kind of Catalyst Center object, and builds the requests that change it.

    Attributes:
        source: the resource type of Cisco's Terraform provider whose definition describes the request.
        reads: the kinds that must be read before this one.
        pace: `serial` if the controller takes one such change at a time, `staged` for a push to a device.
        is_pushed: the task of a change also configures devices, as those of the section `fabric` all do.
        part_of: the kinds of the objects within which it exists, if it is no whole object.
    """

    name: str
    section: str
    source: str
    reads: tuple[str, ...] = ()
    pace: Literal["parallel", "serial", "staged"] = "parallel"
    is_pushed: bool = False
    part_of: tuple[str, ...] = ()

    @cached_property
    def resource(self) -> ProviderResource:
        return load_resource(self.source)

    @cached_property
    def kind(self) -> EntryKind:
        is_serial = self.pace != "parallel" or bool(self.resource.options.get("mutex"))
        is_retried = self.pace != "staged"
        return EntryKind(
            self.name,
            self.section,
            is_retried=is_retried,
            is_serial=is_serial,
            is_stored_first=self.section == "fabric" or self.is_pushed,
            is_newly_applied=True,
            part_of=frozenset(name for kind in self.part_of for name in (kind, *FAMILIES.get(kind, ()))),
            **self._build_kind_options(),
        )

    def _build_kind_options(self) -> dict[str, Any]:
        """Return extra arguments for this handler's `EntryKind`, such as its supported changes. Empty by default."""
        return {}

    def list_read_kinds(self) -> set[str]:
        """Return the kinds whose objects `observe` looks up."""
        return set(self.reads)

    def list_used_kinds(self) -> set[str]:
        """Return the kinds that objects of this kind may use, and so keep from being deleted."""
        return self.list_read_kinds()

    @abstractmethod
    async def observe(self, reading: ControllerReading) -> None:
        """Read the controller's objects of this kind, and add them to `reading`."""

    @abstractmethod
    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        """Return the request for an operation."""
