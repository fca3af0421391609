"""Immutable values of a Talos cluster, its machines and the operations on it.

`decode` parses them from Kubernetes objects and `status` encodes them again.
"""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final, Literal

import msgspec

from gitops_ctl.clusters.operations.kube_proxy.helm.spec import HelmSpec
from gitops_ctl.clusters.operations.maintenance.added import AddedSettings, Overwritten
from gitops_ctl.clusters.operations.maintenance.spec import (
    REQUEST_TYPES,
    ConfigRollout,
    MaintenanceRecord,
    MaintenanceRequest,
)
from gitops_ctl.clusters.operations.observed import ClusterObservation, PendingChange
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import (
    Record,
)
from gitops_ctl.core.json_value import JsonObject

KIND: Final = "cni"
"""The `spec.kind` of a migration."""

KINDS: Final = (KIND, *(request_type.kind for request_type in REQUEST_TYPES))
"""The kinds of TalosOperations that this package handles."""

AWAIT_CNI: Final = "await-cni"
"""The name, without direction and number, of the step in which Cilium is changed."""


class Mode(enum.StrEnum):
    """The component that serves Services."""

    ENABLED = "enabled"
    """Services are served by kube-proxy."""
    REPLACED = "replaced"
    """Services are served by Cilium."""

    @property
    def other(self) -> Mode:
        return Mode.REPLACED if self is Mode.ENABLED else Mode.ENABLED

    @property
    def proxy_state(self) -> str:
        """The kube-proxy state that a machine configuration has in this mode."""
        return "enabled" if self is Mode.ENABLED else "disabled"


class Phase(enum.StrEnum):
    """The user-visible phase of an operation."""

    PENDING = "Pending"
    PREFLIGHT = "Preflight"
    AWAITING = "AwaitingCNIChange"
    VERIFYING = "VerifyingNewSide"
    SWITCHING = "SwitchingMachines"
    REMOVING = "RemovingKubeProxy"
    CONFIGURING = "ConfiguringMachines"
    UPGRADING = "UpgradingKubernetes"
    PAUSED = "Paused"
    SUCCEEDED = "Succeeded"
    CANCELLED = "Cancelled"

    @property
    def is_finished(self) -> bool:
        return self in (Phase.SUCCEEDED, Phase.CANCELLED)


class Action(enum.StrEnum):
    """An action that the reconciler requests from the cluster worker."""

    OBSERVE = "observe"
    APPLY = "apply-mode"
    REMOVE = "remove-kube-proxy"
    RESTORE = "restore-kube-proxy"
    PROBE = "probe-service"
    HELM = "run-helm-job"
    PREPARE = "prepare"
    CONFIGURE = "apply-config"
    STAGE = "stage-config"
    REBOOT = "reboot"
    SYNC = "sync-kube-proxy"
    DRAIN = "drain-node"
    UNCORDON = "uncordon-node"
    UNSTAGE = "unstage-config"
    EVICT_PROXY = "evict-kube-proxy"

    @property
    def is_maintenance(self) -> bool:
        """True if only maintenance operations (patch rollouts and upgrades) use the action, and no migration does."""
        on_machines = (Action.CONFIGURE, Action.STAGE, Action.UNSTAGE, Action.REBOOT)
        on_nodes = (Action.DRAIN, Action.UNCORDON, Action.EVICT_PROXY)
        return self in (Action.PREPARE, Action.SYNC, *on_machines, *on_nodes)

    @property
    def is_cleanup(self) -> bool:
        """True if the action only takes back what the operation has prepared for a reboot."""
        return self in (Action.UNSTAGE, Action.UNCORDON)

    @property
    def is_effect(self) -> bool:
        """True for all actions but observing and probing. The worker writes a receipt for these."""
        return self not in (Action.OBSERVE, Action.PROBE)


class RequestResult(enum.StrEnum):
    """The result of a request: done, refused with nothing changed, or unknown."""

    DONE = "Done"
    REFUSED = "Refused"
    UNKNOWN = "Unknown"


class MachinePhase(enum.StrEnum):
    """The progress of one machine. `PREPARING` is a second attempt after the first one had no effect."""

    PENDING = "Pending"
    APPLYING = "Applying"
    PREPARING = "Preparing"
    STAGED = "Staged"
    DRAINING = "Draining"
    DRAINED = "Drained"
    REBOOTING = "Rebooting"
    VERIFYING = "Verifying"
    DONE = "Done"
    ON_HOLD = "OnHold"
    FAILED = "Failed"


Role = Literal["controlplane", "worker"]


@dataclass(frozen=True, slots=True)
class WorkerRequest:
    """A request to the cluster worker for one attempt at a change, or for one observation.

    `id` has the form `<step>/<machine or cluster>#<n>`. The hashes are those of the machine's configuration.
    """

    id: str
    action: Action
    mode: Mode
    machine: str = ""
    hash_before: str = ""
    hash_desired: str = ""

    @property
    def number(self) -> int:
        return parse_request_number(self.id)

    @property
    def prefix(self) -> str:
        """The id without its number."""
        return self.id.rpartition("#")[0]


@dataclass(frozen=True, slots=True)
class Receipt:
    """The result that the cluster worker reports for the request with this `id`."""

    id: str
    result: RequestResult
    at: str
    message: str = ""
    hash_applied: str = ""
    reason: str = ""

    @property
    def refusal_reason(self) -> str:
        """The reason with which a refused request pauses the operation: the worker's, or else `ApplyRefused`."""
        return self.reason or "ApplyRefused"


@dataclass(frozen=True, slots=True)
class Timer:
    """The start and deadline of one wait. Timers are stored in the status and survive a restart."""

    name: str
    started: datetime
    deadline: datetime


@dataclass(frozen=True, slots=True)
class AgentBaseline:
    """Checksum and generation of the Cilium agents' pod template before a change, to prove a restart later."""

    checksum: str
    generation: int
    at: datetime


@dataclass(frozen=True, slots=True)
class MachineProgress:
    """The progress of one machine in an operation's status."""

    name: str
    role: Role
    state: MachinePhase = MachinePhase.PENDING
    hash_before: str = ""
    hash_desired: str = ""
    hash_applied: str = ""
    applied_at: str = ""
    message: str = ""


class OperationControls(Record, frozen=True):
    """The fields with which users control a running operation."""

    resume: int = 0
    cancel: bool = False
    break_lock: bool = False


@dataclass(frozen=True, slots=True)
class StatusMessage:
    """A machine-readable reason and a human-readable message."""

    reason: str
    message: str


class ConfirmedCommit(Record, frozen=True):
    """The last accepted commit that was seen to request an operation's maintenance, and its GitSource."""

    source_namespace: str
    source_name: str
    revision: str


@dataclass(frozen=True, slots=True)
class OperationState:
    """The reconciler's part of an operation's status.

    Attributes:
        step: empty while the operation is Pending.
        status: what the phase is waiting for, why it is paused, or how it ended.
        note: an additional remark, such as a control that is being ignored.
        pull_request: `status.pullRequest` as stored.
    """

    phase: Phase = Phase.PENDING
    step: str = ""
    controls: OperationControls | None = None
    timers: tuple[Timer, ...] = ()
    requests: tuple[WorkerRequest, ...] = ()
    baseline: AgentBaseline | None = None
    progress: tuple[MachineProgress, ...] = ()
    status: StatusMessage = StatusMessage("", "")
    note: str = ""
    pull_request: JsonObject = field(default_factory=dict)
    confirmed: ConfirmedCommit | None = None

    def request(self, action: Action) -> WorkerRequest | None:
        """Return the pending request for that action, if any."""
        return next((request for request in self.requests if request.action is action), None)

    def timer(self, name: str) -> Timer | None:
        return next((clock for clock in self.timers if clock.name == name), None)


@dataclass(frozen=True, slots=True)
class ClusterOperation:
    """A parsed TalosOperation: a kube-proxy migration, or maintenance such as a patch rollout or an upgrade.

    Attributes:
        target: the mode to migrate to. For maintenance, it is only the mode that the cluster declared.
        consent: the commit of the consent or request that the operation consumes, recorded at creation.
        claims: the IDs of the requests that the worker has started to execute.
        maintenance: None for a migration.
        machines: the only machines that a rollout changes, which the one before left out. Empty for all.
        has_status: False for a new operation, and for one whose status was lost.
    """

    key: NamespacedName
    uid: str
    created: str
    cluster: str
    target: Mode
    commit: str
    consent: str
    state: OperationState
    claims: frozenset[str] = frozenset()
    receipts: Mapping[str, Receipt] = field(default_factory=dict)
    observed: ClusterObservation | None = None
    maintenance: MaintenanceRequest | None = None
    machines: tuple[str, ...] = ()
    has_status: bool = True

    @property
    def drain_timeout_s(self) -> float:
        """How long the drain of one Node may take; 0 if the operation drains none."""
        rollout = self.maintenance
        return rollout.drain_timeout_seconds if isinstance(rollout, ConfigRollout) and rollout.drain else 0

    @property
    def kind(self) -> str:
        return self.maintenance.kind if self.maintenance is not None else KIND

    @property
    def is_finished(self) -> bool:
        return self.state.phase.is_finished

    @property
    def has_started(self) -> bool:
        """True if the operation may have changed something, according to either the reconciler or the worker."""
        return bool(self.state.progress or self.claims)

    @property
    def helm_claims(self) -> frozenset[str]:
        """The IDs of the requests for Cilium's Helm Job that the worker has started to execute."""
        return frozenset(claim for claim in self.claims if f"-{AWAIT_CNI}/" in claim)


class DeniedVersions(Record, frozen=True):
    """A version range that blocks a migration."""

    component: str
    versions: str
    reason: str


class ClusterLock(Record, frozen=True):
    """The lock of a cluster. It names the only operation that may change the cluster."""

    holder: str
    uid: str = msgspec.field(name="operationUID")
    kind: str
    since: str


@dataclass(frozen=True, slots=True)
class ConsumedConsent:
    """The last consent that started a migration: its commit, its target mode and the UID of the operation."""

    commit: str
    target: Mode
    uid: str


class ModeDrift(Record, frozen=True):
    """A deviation from the mode that the last migration reached."""

    reason: str
    message: str
    since: str


@dataclass(frozen=True, slots=True)
class ClusterRecord:
    """The reconciler's part of a TalosCluster's status.

    Attributes:
        lock: may belong to an operation of any kind.
        inherited: the commit of the consent that was already in Git when the cluster was first seen, which starts no
            operation. Empty if there was none, and None until it is recorded.
        authorized_helm: the hash of the `spec.cni.helm` that the worker may deploy.
    """

    mode: Mode | None = None
    consumed: ConsumedConsent | None = None
    drift: ModeDrift | None = None
    lock: ClusterLock | None = None
    inherited: str | None = None
    authorized_helm: str = ""
    maintenance: tuple[MaintenanceRecord, ...] = ()


class PendingCleanup(Record, frozen=True):
    """A machine that the worker has prepared for a reboot. `problem` says what it could not take back."""

    name: str
    problem: str = ""


@dataclass(frozen=True, slots=True)
class Cluster:
    """A parsed live TalosCluster.

    `consent` is the value of the live consent annotation, which counts only if a signed commit introduced it. `locator`
    is `spec.cni.values`. `helm_report` is what the worker has reported about the current `helm`, if anything.
    """

    key: NamespacedName
    uid: str
    mode: Mode
    consent: str
    record: ClusterRecord
    preset: str = "cilium"
    handover: str = "disabled"
    locator: JsonObject | None = None
    contract: str = ""
    denied: tuple[DeniedVersions, ...] = ()
    ignored_features: tuple[str, ...] = ()
    parallel: int = 1
    cleanup: bool = True
    controls: OperationControls = field(default_factory=OperationControls)
    deleted: bool = False
    helm: HelmSpec | None = None
    helm_report: StatusMessage | None = None
    maintenance: Mapping[str, MaintenanceRequest] = field(default_factory=dict)
    prepared: tuple[PendingCleanup, ...] = ()
    added: Mapping[str, AddedSettings] = field(default_factory=dict)
    overwritten: Overwritten = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Machine:
    """A parsed TalosMachine.

    `has_base` means that `configSecretRef` supplies a configuration. `pending` lists where that differs from the active
    one; it is None until the machine has been observed. So is `worker_release`, the release that observed it.
    """

    name: str
    role: Role
    held: bool = False
    has_base: bool = False
    renders_proxy: bool = False
    pending: tuple[PendingChange, ...] | None = None
    worker_release: str | None = None

    @property
    def is_control_plane(self) -> bool:
        return self.role == "controlplane"

    @property
    def is_held_worker(self) -> bool:
        return self.held and not self.is_control_plane


@dataclass(frozen=True, slots=True)
class ConsentCommit:
    """The commit and the person that introduced a consent to a migration, or a request for maintenance."""

    commit: str
    person: str


@dataclass(frozen=True, slots=True)
class SignedMaintenance:
    """A request for maintenance, and who introduced its parts with the verb `install`, the newest first.

    A rollout has several parts if it includes TalosConfigPatches.
    """

    request: MaintenanceRequest
    introduced: tuple[ConsentCommit, ...]

    @property
    def commits(self) -> frozenset[str]:
        return frozenset(origin.commit for origin in self.introduced)


@dataclass(frozen=True, slots=True)
class ClusterAuthorization:
    """What the accepted Git revision declares and authorizes for a TalosCluster.

    Attributes:
        revision: the accepted commit. If empty, nothing may be changed, and `unavailable_reason` says why.
        mode: the desired kube-proxy mode in Git.
        consent: the value of the consent annotation in Git.
        introduced: who introduced that value with the verb `consent`; None if nobody did, see `void_reason`.
        controls: only those that were introduced with the verb `control`.
        source_namespace, source, file: the location of the object in Git; `file` is empty if it cannot be edited.
        held: why the Sync does not apply the object; empty if it does.
        helm: the hash of `spec.cni.helm` if it was introduced with the verb `install`; else see `helm_void_reason`.
        maintenance: by kind, the requests introduced with the verb `install`. `maintenance_void_reasons` has the rest.
        last_removal: the commit that removed a patch, if that is the last change of the cluster's patches.
        is_removing: that removal asks for a rollout, even if no patch is left.
    """

    revision: str = ""
    unavailable_reason: str = ""
    mode: Mode | None = None
    consent: str = ""
    introduced: ConsentCommit | None = None
    void_reason: str = ""
    controls: OperationControls = field(default_factory=OperationControls)
    source_namespace: str = ""
    source: str = ""
    file: str = ""
    held: str = ""
    helm: str = ""
    helm_void_reason: str = ""
    maintenance: Mapping[str, SignedMaintenance] = field(default_factory=dict)
    maintenance_void_reasons: Mapping[str, str] = field(default_factory=dict)
    last_removal: str = ""
    is_removing: bool = False


def parse_request_number(request_id: str) -> int:
    """Return the number at the end of a request id, or 0 if there is none."""
    tail = request_id.rpartition("#")[2]
    return int(tail) if tail.isdecimal() else 0
