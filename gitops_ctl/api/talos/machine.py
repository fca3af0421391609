"""The TalosMachine and TalosConfigPatch kinds."""

from typing import Annotated, ClassVar, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind
from gitops_ctl.api.fields import (
    IMMUTABLE,
    UNIQUE,
    Conditions,
    DnsName,
    Generation,
    ObjectMeta,
    SecretRef,
    Timestamp,
)
from gitops_ctl.api.names import ICHOR_GROUP
from gitops_ctl.api.talos.fields import ClusterRef, ConfigPath, Digest, PendingConfigPath, Role, Version

DEFAULT_PORT = 50000

_Address = Annotated[str, Field(min_length=1, max_length=261, pattern=patterns.HOST_AND_PORT)]


class TalosMachineSpec(Model):
    """Address and role of the machine."""

    cluster_ref: Annotated[ClusterRef, IMMUTABLE]
    """The TalosCluster that the machine belongs to. Immutable."""
    address: _Address
    """IP address or host name of the Talos API, with an optional port that defaults to 50000."""
    endpoint: _Address | None = None
    """A control plane that proxies calls to `address`, if the worker cannot reach the machine directly."""
    node_name: DnsName | None = None
    """Name of the machine's Node. Defaults to the name of this object."""
    role: Role
    """Role of the machine. It is checked against the type that the machine reports."""
    config_secret_ref: SecretRef | None = None
    """Secret whose key `machineconfig.yaml` holds a machine configuration rendered by another tool."""


class MachineObservation(Model):
    """The worker's last observation of the machine. It holds hashes and paths, never configuration values."""

    at: Timestamp
    """Time of the observation."""
    release: Version = ""
    """Release of gitops-ctl that the worker runs. No new `spec.cni.helm` is authorized unless that is the manager's."""
    version: Version = ""
    """Talos version."""
    type: Annotated[str, Field(max_length=32)] = ""
    """Machine type that the machine reports."""
    hash: Digest | None = None
    """Hash of the active configuration."""
    kube_proxy: Literal["enabled", "disabled"] | None = None
    """Whether the active configuration enables kube-proxy."""
    renders_kube_proxy: bool | None = None
    """True if this control plane renders the kube-proxy manifest. Omitted on workers and while unknown."""
    pending: Annotated[tuple[PendingConfigPath, ...], Field(max_length=200)] = ()
    """Differences between the active configuration and the one in `configSecretRef`."""


class TalosMachineStatus(Model):
    """Observed state of the machine."""

    observed_generation: Generation = 0
    """Generation of the spec that this status describes."""
    observed: MachineObservation | None = None
    reboot_paths: Annotated[tuple[ConfigPath, ...], Field(max_length=200)] = ()
    """Pending configuration paths that require a reboot. Empty if only the kube-proxy migration is pending."""
    conditions: Conditions = ()
    """Current conditions of the object."""


class TalosMachine(Model):
    """A machine of a TalosCluster."""

    api_version: Literal["ichor.maesh.dev/v1alpha1"]
    kind: Literal["TalosMachine"]
    metadata: ObjectMeta
    spec: TalosMachineSpec
    status: TalosMachineStatus = TalosMachineStatus.build_default()

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="TalosMachine",
        plural="talosmachines",
        group=ICHOR_GROUP,
        is_part=True,
        columns=(
            Column("Cluster", ".spec.clusterRef.name"),
            Column("Role", ".spec.role"),
            Column(
                "KubeProxy", ".status.observed.kubeProxy", description="kube-proxy setting of the active configuration"
            ),
            AGE,
            Column("Address", ".spec.address", priority=1),
            Column("Version", ".status.observed.version", priority=1),
        ),
    )


class PatchTargets(Model):
    """The machines that a patch applies to."""

    cluster_ref: ClusterRef
    roles: Annotated[tuple[Role, ...], Field(max_length=2), UNIQUE] = ()
    """Machine roles that the patch applies to. Empty means all roles."""
    machines: Annotated[tuple[DnsName, ...], Field(max_length=1000), UNIQUE] = ()
    """Names of the TalosMachines that the patch applies to. Empty means all machines."""


class TalosConfigPatchSpec(Model):
    """A machine configuration patch and its targets."""

    patch: Annotated[str, Field(min_length=1, max_length=256 * 1024)]
    """The patch, in the legacy or the multi-document format."""
    targets: PatchTargets
    """The machines that get the patch."""
    roll_out: bool | None = None
    """True rolls the patch out with `spec.machineConfig` of its TalosCluster, and each change of the spec then needs
    the verb `install`. False says that another tool applies it. Without the field, it is not applied either."""


class TalosConfigPatch(Model):
    """A machine configuration patch in a document of its own. With `spec.rollOut`, its TalosCluster rolls it out."""

    api_version: Literal["ichor.maesh.dev/v1alpha1"]
    kind: Literal["TalosConfigPatch"]
    metadata: ObjectMeta
    spec: TalosConfigPatchSpec

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="TalosConfigPatch",
        plural="talosconfigpatches",
        group=ICHOR_GROUP,
        columns=(Column("Cluster", ".spec.targets.clusterRef.name"), AGE),
        has_status=False,
    )
