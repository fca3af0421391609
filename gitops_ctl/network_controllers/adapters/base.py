"""The base classes of adapters.

The *engine* is the worker's code that all products share. A *document* is the Network as Code data of a config. Its
only top-level key is the *stripe*, and the keys below that are *sections*. An *entry* is one object that the document
declares, and its *needs* are the entries that must exist before it.

An adapter translates between a product and the engine, and keeps no state. The engine owns sessions, limits, plans,
Leases, the journal and status. It applies in rounds: it sends the operations whose needs are met, waits for their tasks
and observes again. So the id of a parent is always in the observation that is passed to `build_request`.

A method that meets a reply of an unexpected shape may raise ControllerError, LookupError, TypeError, ValueError or
AttributeError. The engine reports the last four as ReplyInvalid, without their text.
"""

import re
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import TYPE_CHECKING, ClassVar

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.network_controllers.adapters.api import ControllerApi, ControllerError, OpenEdit, Reply, Request, Send
from gitops_ctl.network_controllers.adapters.model import (
    ControllerHealth,
    ControllerInventory,
    EntryKind,
    EntryOperation,
    Intent,
    Key,
    Observed,
    ObserveScope,
    TaskState,
)

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


class Adapter(ABC):
    """Base class for one controller product's login, health check and inventory. ConfigAdapter adds configuration.

    Attributes:
        credential_keys: the keys that the credentials Secret must have.
        api_versions: the accepted values of `spec.preferredAPIVersion`.
        least_release: the oldest release that the requests are made for. Nothing is written to an older one.
    """

    credential_keys: ClassVar[tuple[str, ...]] = ("username", "password")
    api_versions: ClassVar[tuple[str, ...]] = ("v1",)
    least_release: ClassVar[str] = ""

    @abstractmethod
    async def log_in(self, send: Send, credentials: Mapping[str, str]) -> Mapping[str, str]:
        """Start a session and return the headers for its requests, including any `Cookie`."""

    async def log_out(self, send: Send, headers: Mapping[str, str]) -> None:  # noqa: B027 - optional
        """End the session with these headers. Does nothing unless overridden. The caller ignores errors."""

    def is_session_expired(self, reply: Reply) -> bool:
        """Return True if the reply means that the request was not processed and needs a new login. By default: 401."""
        return reply.status == 401

    def read_error_code(self, reply: Reply) -> str:
        """Return the product's error code in a 4xx reply. The default implementation returns an empty string."""
        return ""

    async def read_release(self, api: ControllerApi) -> str:
        """Return the controller's release; by default "". An adapter that sets `least_release` must override it."""
        return ""

    def require_release(self, release: str) -> None:
        """Raise ControllerError if a release is known to be older than `least_release`."""
        found = _parse_release(release)
        least = _parse_release(self.least_release)
        if found < least[: len(found)]:
            message = f"the controller runs release {'.'.join(map(str, found))}, so nothing is written to it"
            raise ControllerError("UnsupportedRelease", f"{message}; upgrade it to {self.least_release} or later")

    @abstractmethod
    async def probe(self, api: ControllerApi) -> ControllerHealth:
        """Check the controller's health with a cheap authenticated request, and return its versions."""

    @abstractmethod
    async def read_inventory(self, api: ControllerApi) -> ControllerInventory:
        """Read the complete list of the controller's devices. Raise rather than return a partial list."""


class AdoptingAdapter(Adapter):
    """An adapter that can create CiscoDevices for its inventory."""

    @abstractmethod
    async def adopt_devices(self, client: KubeClient, controller: JsonObject, inventory: ControllerInventory) -> str:
        """Create, update or prune the CiscoDevices, and return a summary with counts only.

        The engine calls it after each complete inventory, and only if `spec.deviceAdoption.enabled` is true.
        """


class ConfigAdapter(Adapter):
    """An adapter that compares a Network as Code document with the controller, and may also apply it.

    It changes only the sections in its descriptor's `apply_sections`.

    Attributes:
        kinds: the table of entry kinds. A section without a kind is reported as unsupported.
        defaults: what `nac resolve` fills in, shaped like the data below the document's top-level key, without its list
            levels.
        schema_digests: by model version, the digest that `modelSource.schemaDigest` must equal if both are set.
        private_keys: keys of the document that may contain secrets which are not write-only values, such as CLI text. A
            diff hides everything below them.
        module_arguments: the arguments of the product's Terraform module that the adapter understands. The function
            of each returns the value normalized, or raises ValueError with what is expected.
    """

    kinds: ClassVar[Sequence[EntryKind]]
    defaults: ClassVar[JsonObject] = {}
    schema_digests: ClassVar[Mapping[str, str]] = {}
    private_keys: ClassVar[frozenset[str]] = frozenset()
    module_arguments: ClassVar[Mapping[str, Callable[[JsonValue], JsonValue]]] = {}

    @abstractmethod
    def parse(self, sections: JsonObject, managed: Collection[str]) -> Intent:
        """Validate a document and turn it into entries, one for each object that it declares, without I/O.

        Args:
            sections: the data below the document's top-level key. A secret is a string for which
                `documents.nac.secrets.contains_secret` is true; copy it unchanged into the values of an entry.
            managed: the sections to parse. Read others only to resolve references. The caller drops their entries and
                unsupported keys, but not their problems. It also finds repeated keys and cycles.
        """

    def apply_arguments(self, intent: Intent, sections: JsonObject, arguments: JsonObject) -> None:
        """Move the entries that the module's arguments leave to others to `intent.excluded`. By default none is.

        `arguments` has only those of `module_arguments`, normalized. The pointer of a problem with one is empty.
        """

    @abstractmethod
    async def observe(self, api: ControllerApi, scope: ObserveScope) -> Mapping[Key, Observed]:
        """Read the objects in the scope, or raise. A partial result would look like missing objects."""

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        """Return the one request that performs an operation. An adapter that only reports is never asked.

        `observed` has every key in `operation.needs`, and `operation.key` unless the change is an Add.
        """
        raise NotImplementedError

    def find_open_edit(
        self, api: ControllerApi, operation: EntryOperation, reply: Reply, observed: Mapping[Key, Observed]
    ) -> OpenEdit | None:
        """Return how to push a change that a 2xx reply says is stored but not yet on the devices, or else None.

        The default implementation returns None.
        """
        return None

    def read_task_id(self, operation: EntryOperation, reply: Reply) -> str:
        """Return the id of the task that a 2xx reply started, or "" (the default) if the change is already made."""
        return ""

    async def poll_task(self, api: ControllerApi, task_id: str) -> TaskState:
        """Read the state of a task on the controller. The phase is `Unknown` if it cannot be told, and by default."""
        return TaskState("Unknown")


def _parse_release(text: str) -> tuple[int, ...]:
    """Return the leading dotted numbers, such as (2, 3, 7, 9) of `2.3.7.9-70301`; empty if there are fewer than two."""
    numbers = re.match(r"[0-9]{1,9}(\.[0-9]{1,9}){1,5}", text)
    return tuple(map(int, numbers[0].split("."))) if numbers else ()
