"""The maintenance that a TalosCluster requests. Its TalosOperation holds a copy under the same field name."""

from collections.abc import Mapping
from typing import Annotated, ClassVar, Final, Self

import msgspec

from gitops_ctl.api.talos.limits import DEFAULT_DRAIN_TIMEOUT_SECONDS, DEFAULT_MIN_READY_SECONDS
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.json_fields import Record, decode_list, get_strings
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_str

RERUN_HINT: Final = "increase spec.machineConfig.rerun, beside `patches: []` if it has no patch"


class MaintenanceRequest(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """Base class of a TalosCluster's requests for maintenance: a patch rollout or a Kubernetes upgrade.

    `kind` is the `spec.kind` of the TalosOperation, and `field` the name of the request's field in `spec`. A field with
    a default is left out of the JSON, so that adding one keeps the digests that earlier releases recorded.
    """

    kind: ClassVar[str]
    field: ClassVar[str]

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        """Parse the request from its field in `spec`, adding the defaults that Git may omit."""
        raise NotImplementedError

    def to_json(self) -> JsonObject:
        obj: JsonObject = msgspec.json.decode(msgspec.json.encode(self))
        return obj

    @property
    def digest(self) -> str:
        """A hash that does not depend on whether defaults are written out."""
        return digest(self.to_json())


class ConfigPatch(Record, frozen=True):
    """One patch and the machines that it applies to."""

    name: str
    patch: str
    roles: tuple[str, ...] = ()
    machines: tuple[str, ...] = ()

    def selects(self, machine: str, role: str) -> bool:
        return (not self.roles or role in self.roles) and (not self.machines or machine in self.machines)


class ConfigRollout(MaintenanceRequest, frozen=True):
    """A request to roll out machine configuration patches, from `spec.machineConfig`."""

    kind: ClassVar[str] = "config"
    field: ClassVar[str] = "machineConfig"

    patches: tuple[ConfigPatch, ...]
    reboot: str
    min_ready_seconds: int
    rerun: int
    drain: bool = True
    drain_timeout_seconds: int = DEFAULT_DRAIN_TIMEOUT_SECONDS

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        return cls(
            decode_list(ConfigPatch, obj, "patches"),
            get_str(obj, "reboot", default="ifNeeded"),
            get_int(obj, "minReadySeconds", default=DEFAULT_MIN_READY_SECONDS),
            get_int(obj, "rerun"),
            get_bool(obj, "drain", default=True),
            get_int(obj, "drainTimeoutSeconds", default=DEFAULT_DRAIN_TIMEOUT_SECONDS),
        )


class KubernetesUpgrade(MaintenanceRequest, frozen=True):
    """A request to upgrade Kubernetes, from `spec.kubernetes`. `version` always starts with `v`, like image tags."""

    kind: ClassVar[str] = "kubernetes"
    field: ClassVar[str] = "kubernetes"

    version: str
    rerun: int

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        return cls(f"v{get_str(obj, 'version').removeprefix('v')}", get_int(obj, "rerun"))


REQUEST_TYPES: Final[tuple[type[MaintenanceRequest], ...]] = (ConfigRollout, KubernetesUpgrade)
"""In the order in which the requests of one commit run."""


def _read_machines(obj: JsonObject, name: str) -> tuple[str, ...] | None:
    return get_strings(obj, name) if name in obj else None


def _read_commit(obj: JsonObject, name: str) -> str | None:
    return get_str(obj, name) if name in obj else None


class MaintenanceRecord(Record, frozen=True):
    """An entry in a TalosCluster's status: the last maintenance request of one kind that started, and its success.

    `machines` are those that have a rollout's patches. It is None for an upgrade, and in a record up to 0.4.0.
    `inherited_removal` is the commit that had removed a patch when releases up to 0.5.0 started no rollout for that, or
    empty. It is None as they stored it, and for an upgrade. `has_overwritten` is False in a rollout's record up to 0.6.0.
    """

    kind: str
    commit: str
    digest: str
    uid: str = msgspec.field(name="operationUID")
    succeeded: bool = False
    other_commits: tuple[str, ...] = ()
    machines: Annotated[tuple[str, ...] | None, _read_machines] = None
    inherited_removal: Annotated[str | None, _read_commit] = None
    has_overwritten: bool = False


def parse_requests(obj: JsonObject) -> Mapping[str, MaintenanceRequest]:
    """Return the maintenance requests in the spec of a TalosCluster or TalosOperation, by kind."""
    fields = ((request_type, get_object(obj, "spec", request_type.field)) for request_type in REQUEST_TYPES)
    return {request_type.kind: request_type.from_json(value) for request_type, value in fields if value}
