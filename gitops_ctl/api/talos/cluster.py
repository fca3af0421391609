"""The TalosCluster kind: a cluster's kube-proxy mode, its maintenance, and the controls of its operations."""

from typing import Annotated, ClassVar, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, rule
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind
from gitops_ctl.api.fields import (
    UNIQUE,
    Conditions,
    Count,
    Digest,
    DirectoryPath,
    DnsLabel,
    DnsName,
    FilePath,
    Generation,
    KeyedList,
    KindName,
    ObjectMeta,
    SecretRef,
    Timestamp,
    Uid,
)
from gitops_ctl.api.names import ICHOR_GROUP
from gitops_ctl.api.talos.fields import Contract, LiveMode, Message, Mode, ObjectIdText, Reason
from gitops_ctl.api.talos.helm import CiliumHelm, HelmStatus
from gitops_ctl.api.talos.maintenance import (
    AddedSettings,
    KubernetesVersion,
    MachineConfigRollout,
    MaintenanceRecord,
    PreparedMachine,
)

Shape = Literal["auto", "A", "B", "C", "D", "E", "F", "G", "H", "I", "J"]
DEFAULT_PROXY_IMAGE = "registry.k8s.io/kube-proxy:v{version}"


class ValuesSource(Model):
    """The GitSource of the repository with Cilium's values, in the same namespace. It does not need `trust`."""

    name: DnsName
    """Name of the GitSource."""


class ValuesObject(Model):
    """The object that deploys Cilium."""

    kind: KindName
    """Kind of the object."""
    name: DnsName
    """Name of the object."""
    namespace: DnsLabel | None = None
    """Namespace of the object."""


class ValuesLocator(Model):
    """Location of Cilium's Helm values in Git."""

    source_ref: ValuesSource
    path: DirectoryPath = ""
    """File or directory to search, relative to the repository root. Empty for the root."""
    shape: Shape = "auto"
    """Layout of the values.

    A is a plain values file, B and C a Flux HelmRelease, D to G an Argo CD Application, H kustomize `helmCharts`, I an
    umbrella chart, and J a Talos inline manifest. `auto` proposes a change only if exactly one location matches.
    """
    object: ValuesObject | None = None
    """The HelmRelease, Application or other object that deploys Cilium."""
    document_index: Annotated[int, Field(ge=0, le=100_000)] | None = None
    """Index of the YAML document in the file, from 0."""
    key_prefix: Annotated[str, Field(min_length=1, max_length=253, pattern=patterns.PRINTABLE)] | None = None
    """Dot-separated keys under which the values are nested."""
    also_sets: Annotated[tuple[FilePath, ...], Field(max_length=16), UNIQUE] = ()
    """Other files that hold the same values and are changed together with them."""


class DeniedVersion(Model):
    """A version range with which kube-proxy must not be removed."""

    component: Literal["cilium", "talos", "kubernetes"]
    """Component that the range applies to."""
    versions: Annotated[str, Field(min_length=1, max_length=256, pattern=patterns.VERSION_RANGE)]
    """Version range. Bounds separated by a space or comma must all hold; `||` separates alternatives."""
    reason: Annotated[str, Field(min_length=1, max_length=500)]
    """Explanation that is shown when the migration is blocked."""


class OperationControl(Model):
    """Controls for the running operation. Changing one requires a signed commit."""

    resume: Count = 0
    """Increase this counter to retry the failed step."""
    cancel: bool = False
    """Cancel a migration that has changed no machine yet, or stop maintenance before its next change."""
    break_lock: bool = False
    """End a paused operation and release the cluster lock. Nothing is reverted."""


class ClusterCni(Model):
    """Which component implements Services, and how to migrate between them."""

    kube_proxy: Mode = "enabled"
    """Desired mode: `enabled` for kube-proxy, `replaced` for Cilium.

    A change takes effect only if the annotation ichor.maesh.dev/confirm-kube-proxy-switch has the same value.
    """
    preset: Literal["cilium", "custom"] = "cilium"
    """The cluster's CNI. Only `cilium` can be observed, and therefore migrated."""
    handover: Literal["disabled", "git", "helmJob"] = "disabled"
    """How the CNI is deployed: as a Talos inline manifest (`disabled`), an application in `git`, or by a `helmJob`."""
    helm: CiliumHelm | None = None
    """The Job that deploys Cilium. Required with `handover: helmJob`, and allowed only with it."""
    values: ValuesLocator | None = None
    """Location of Cilium's Helm values in Git. Allowed only with `handover: git`."""
    proxy_image: Annotated[str, Field(min_length=1, max_length=512, pattern=patterns.IMAGE_TEMPLATE)] = (
        DEFAULT_PROXY_IMAGE
    )
    """kube-proxy image, used if the machine configuration names none. `{version}` is the Kubernetes version."""
    denied_versions: Annotated[tuple[DeniedVersion, ...], Field(max_length=64)] = ()
    """Component versions that a cluster without kube-proxy must not run. They never stop the way back."""
    ignored_features: Annotated[
        tuple[Annotated[str, Field(min_length=1, max_length=128)], ...], Field(max_length=32)
    ] = ()
    """Features that a migration may break, and that must not block it.

    To `enabled`, each is named by its Helm value, such as `bpf.masquerade`. To `replaced`, the message of the pause
    gives the name, such as `istio`.
    """
    max_parallel_workers: Annotated[int, Field(ge=1, le=1000)] = 1
    """Number of worker machines to change concurrently. Control planes are changed one at a time."""
    consent_cleanup: bool = True
    """Open a pull request that removes the consent annotation after it has been used."""
    operation: OperationControl = OperationControl.build_default()
    """Controls to resume or cancel the running operation, or to break its lock."""

    @rule(
        "!has(self.values) || (has(self.handover) && self.handover == 'git')",
        message="values are looked for with handover: git only",
    )
    def _values_need_git(self) -> bool:
        return self.values is None or self.handover == "git"

    @rule(
        "has(self.helm) == (has(self.handover) && self.handover == 'helmJob')",
        message="set handover: helmJob and helm together",
    )
    def _helm_needs_helm_job(self) -> bool:
        return (self.helm is not None) == (self.handover == "helmJob")


class TalosClusterSpec(Model):
    """Credentials, CNI settings and maintenance of the cluster."""

    talosconfig_secret_ref: SecretRef
    """Secret whose key `talosconfig` grants the role os:admin. The cluster worker mounts it."""
    kubeconfig_secret_ref: SecretRef | None = None
    """Secret whose key `kubeconfig` grants restricted access.

    If omitted, the worker uses the admin kubeconfig from Talos.
    """
    contract: Contract | None = None
    """Talos machine configuration format. Defaults to the format that the machines already use."""
    cni: ClusterCni = ClusterCni.build_default()
    """Which component implements Services, and how to migrate between them."""
    machine_config: MachineConfigRollout | None = None
    """Patches to roll out to the machines. Setting or changing it needs the verb `install`."""
    kubernetes: KubernetesVersion | None = None
    """Version to upgrade Kubernetes to. Setting or changing it needs the verb `install`."""


class ConsumedConsent(Model):
    """The last consent to a kube-proxy migration that was used. It cannot start another operation."""

    commit: ObjectIdText
    """Commit that introduced the value of the consent annotation."""
    target: Mode
    """Mode that the consent was given for."""
    operation_uid: Annotated[Uid, Field(alias="operationUID")]
    """UID of the TalosOperation that used the consent."""


class CniDrift(Model):
    """A difference between the cluster and its configured kube-proxy mode, detected after the migration ended."""

    reason: Reason
    """CamelCase reason for the drift."""
    message: Message = ""
    """Human-readable explanation of the drift."""
    since: Timestamp
    """Time at which the drift was first detected."""


class ClusterCniStatus(Model):
    """The configured and the observed kube-proxy mode."""

    kube_proxy: Mode | None = None
    """Mode that the machines are configured for. It takes precedence over the spec."""
    observed_mode: LiveMode | None = None
    """Mode that the worker last observed in the cluster."""
    observed_at: Timestamp | None = None
    """Time at which `observedMode` was first observed."""
    consumed_consent: ConsumedConsent | None = None
    inherited_consent: Annotated[str, Field(max_length=64)] | None = None
    """Commit of the consent that was already in Git when this object was first observed, or empty.

    That consent starts no operation.
    """
    drift: CniDrift | None = None
    authorized_helm_hash: Digest | None = None
    """Hash of `spec.cni.helm` as signed in Git. The worker creates a Job only if the live field has this hash."""
    helm: HelmStatus | None = None


class Lock(Model):
    """The operation that has the exclusive right to change the cluster. The lock does not expire."""

    holder: Annotated[str, Field(min_length=1, max_length=317)]
    """Name of the TalosOperation that holds the lock."""
    operation_uid: Annotated[Uid, Field(alias="operationUID")]
    """UID of that TalosOperation."""
    kind: Annotated[str, Field(min_length=1, max_length=63)]
    """Kind of the operation."""
    since: Timestamp
    """Time at which the lock was acquired."""


class TalosClusterStatus(Model):
    """Observed mode, consent and lock of the cluster."""

    observed_generation: Generation = 0
    """Generation of the spec that this status describes."""
    cni: ClusterCniStatus = ClusterCniStatus.build_default()
    lock: Lock | None = None
    maintenance: Annotated[tuple[MaintenanceRecord, ...], Field(max_length=8), KeyedList("kind")] = ()
    """The last maintenance operation of each kind."""
    prepared: Annotated[tuple[PreparedMachine, ...], Field(max_length=500), KeyedList("name")] | None = None
    """The machines that are prepared for a reboot. The worker writes them, and takes back what no operation needs."""
    added: Annotated[tuple[AddedSettings, ...], Field(max_length=1000)] | None = None
    """The settings that patches have added to the machines. The worker writes them."""
    conditions: Conditions = ()
    """Current conditions of the object."""


class TalosCluster(Model):
    """A Talos cluster: whether kube-proxy or Cilium serves its Services, and how its machines are maintained."""

    api_version: Literal["ichor.maesh.dev/v1alpha1"]
    kind: Literal["TalosCluster"]
    metadata: ObjectMeta
    spec: TalosClusterSpec
    status: TalosClusterStatus = TalosClusterStatus.build_default()

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="TalosCluster",
        plural="talosclusters",
        group=ICHOR_GROUP,
        columns=(
            Column("Wanted", ".spec.cni.kubeProxy", description="Mode declared in Git"),
            Column("Set", ".status.cni.kubeProxy", description="Mode that the machines are configured for"),
            Column("Live", ".status.cni.observedMode", description="Mode observed in the cluster"),
            Column("Lock", ".status.lock.holder", description="Operation that holds the cluster lock"),
            AGE,
            Column("Drift", ".status.cni.drift.reason", priority=1),
            Column("Handover", ".spec.cni.handover", priority=1),
            Column("Helm", ".status.cni.helm.reason", priority=1),
        ),
    )
