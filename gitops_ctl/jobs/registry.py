"""The kinds that jobs describe. A description is imported by name when its kind is met, so commands start quickly."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from importlib import import_module
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import OUR_GROUPS
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.kube import resources
from gitops_ctl.kube.resources import Resource

if TYPE_CHECKING:
    from gitops_ctl.jobs.description import KindDescription


@dataclass(frozen=True, slots=True)
class RegisteredKind:
    """A kind and its description.

    Attributes:
        package, class_name: the description is that class in the package's `job.py`.
        inputs: kinds whose documents change what an object does, without a change of its own.
        related: kinds whose live objects the description reads.
        has_history: its status records earlier commits, and `workflows.follow.scope` follows it device by device.
        plans_live: its plan reads the live objects.
        has_diff: its plan is the diff of each device, which `workflows.changes.preview` puts together.
    """

    resource: Resource
    package: str
    class_name: str
    inputs: tuple[Resource, ...] = ()
    related: tuple[Resource, ...] = ()
    has_history: bool = False
    plans_live: bool = False
    has_diff: bool = False

    @property
    def description(self) -> KindDescription:
        return _load_description(self)


@cache
def _load_description(kind: RegisteredKind) -> KindDescription:
    module = import_module(f"gitops_ctl.{kind.package}.job")
    description: KindDescription = getattr(module, kind.class_name)(kind.resource)
    return description


KINDS: Final = (
    RegisteredKind(resources.GIT_SOURCE, "git.source", "SourceDescription"),
    RegisteredKind(resources.SYNC, "sync", "SyncDescription"),
    RegisteredKind(
        resources.TALOS_CLUSTER,
        "clusters.operations",
        "ClusterDescription",
        inputs=(resources.TALOS_MACHINE, resources.TALOS_CONFIG_PATCH),
        related=(resources.TALOS_OPERATION,),
        plans_live=True,
    ),
    RegisteredKind(
        resources.TALOS_OPERATION, "clusters.operations", "OperationDescription", related=(resources.TALOS_CLUSTER,)
    ),
    RegisteredKind(resources.PROPOSAL, "git.proposal", "ProposalDescription"),
    RegisteredKind(
        resources.DEVICE,
        "devices.config",
        "DeviceDescription",
        related=tuple(resources.DEVICE_CONFIGS.values()),
        has_history=True,
    ),
    *(
        RegisteredKind(resource, "devices.config", "ConfigDescription", has_history=True, has_diff=True)
        for resource in resources.DEVICE_CONFIGS.values()
    ),
    RegisteredKind(
        resources.NETWORK_CONTROLLER,
        "network_controllers",
        "ControllerDescription",
        inputs=(resources.SECRET,),
        plans_live=True,
    ),
    RegisteredKind(
        resources.NETWORK_CONTROLLER_CONFIG,
        "network_controllers",
        "ControllerConfigDescription",
        inputs=(resources.CONFIG_MAP, resources.SECRET),
        related=(resources.NETWORK_CONTROLLER,),
        plans_live=True,
    ),
    RegisteredKind(
        resources.ROLLOUT,
        "devices.upgrades",
        "RolloutDescription",
        related=(resources.UPGRADE, resources.DEVICE, resources.PROPOSAL),
        has_history=True,
        plans_live=True,
    ),
    RegisteredKind(resources.IOSXE_TELEMETRY, "devices.telemetry", "TelemetryDescription"),
    RegisteredKind(resources.MODEL_DEPLOYMENT, "clusters.scheduling", "ModelDescription"),
    RegisteredKind(
        resources.TOPOLOGY_SOURCE,
        "clusters.scheduling",
        "TopologyDescription",
        inputs=(resources.CONFIG_MAP,),
        related=(resources.CLUSTER_QUEUE,),
    ),
    RegisteredKind(resources.CLUSTER_QUEUE, "clusters.scheduling", "QueueDescription"),
)
"""In the order of `status`. Any kind of another API group is a plain object, which its Sync describes."""


def find_kind(kind: GroupKind) -> RegisteredKind | None:
    """Return the entry of a kind, if it has a description of its own."""
    return next((entry for entry in KINDS if entry.resource.gvk.group_kind == kind), None)


def get_description(kind_name: str) -> KindDescription:
    """Return the description for the `kind` of a row of `status`."""
    return next(entry for entry in KINDS if entry.resource.gvk.kind == kind_name).description


def list_readers(kind: GroupKind) -> Iterator[RegisteredKind]:
    """Yield the entries that have this kind among their inputs."""
    return (entry for entry in KINDS if any(item.gvk.group_kind == kind for item in entry.inputs))


def is_undescribed(kind: GroupKind) -> bool:
    """Return True for a kind of our own API groups that no job answers for. It must never pass as a plain object."""
    known = (item for entry in KINDS for item in (entry.resource, *entry.inputs, *entry.related))
    return kind.group in OUR_GROUPS and all(item.gvk.group_kind != kind for item in known)
