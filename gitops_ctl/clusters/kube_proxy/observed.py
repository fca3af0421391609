"""Immutable values of what the cluster worker reports about a cluster. `cni.decode` parses them."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime


@dataclass(frozen=True, slots=True)
class RollOutCounts:
    """The replica counts of a DaemonSet or Deployment."""

    generation: int = 0
    observed_generation: int = 0
    desired: int = 0
    current: int = 0
    updated: int = 0
    ready: int = 0
    available: int = 0

    @property
    def is_complete(self) -> bool:
        """True if the current generation is observed and all counts equal the desired count, which is not zero."""
        counts = {self.updated, self.ready, self.available, self.current, self.desired}
        return self.observed_generation == self.generation and self.desired > 0 and len(counts) == 1


@dataclass(frozen=True, slots=True)
class Override:
    """A CiliumNodeConfig that sets the mode for some nodes."""

    object: str
    value: str
    nodes: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class HelmJob:
    """A Job that deploys Cilium. `state` is Running, Succeeded or Failed."""

    name: str
    values_hash: str
    state: str
    message: str = ""


@dataclass(frozen=True, slots=True)
class ObservedCilium:
    """Cilium as observed by the worker. `value` is None if the key is missing, other fields if their object is.

    Attributes:
        checksum, template_generation, template_written: properties of the agents' pod template.
        written: the last write to cilium-config by a field manager that owns the key.
        oldest_start: the earliest start of an agent container; None while any of them is not running.
    """

    present: bool
    value: str | None = None
    agents: RollOutCounts | None = None
    operator: RollOutCounts | None = None
    checksum: str = ""
    template_generation: int = 0
    template_written: datetime | None = None
    written: datetime | None = None
    oldest_start: datetime | None = None
    lagging: tuple[str, ...] = ()
    overrides: tuple[Override, ...] = ()
    version: str = ""
    service_host: str = ""
    service_port: str = ""
    dependent_features: tuple[str, ...] = ()
    helm_jobs: tuple[HelmJob, ...] = ()

    @property
    def running_job(self) -> str:
        """The name of a Helm Job that may still change Cilium; empty if there is none."""
        return next((job.name for job in self.helm_jobs if job.state == "Running"), "")


@dataclass(frozen=True, slots=True)
class ObservedKubeProxy:
    """The kube-proxy objects as observed by the worker. `present` refers to the DaemonSet."""

    present: bool
    roll_out: RollOutCounts | None = None
    pods: int = 0
    objects: tuple[str, ...] = ()
    missing: tuple[str, ...] = ()
    rendered: bool = False
    lagging: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class PendingChange:
    """One difference between a machine's configuration and its supplied base."""

    path: str
    cls: str


@dataclass(frozen=True, slots=True)
class Problem:
    """A reason and message for something that blocks an observation or an action."""

    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class Gate:
    """The result of one health check on a machine."""

    name: str
    passed: bool
    message: str = ""


@dataclass(frozen=True, slots=True)
class ObservedMachine:
    """One machine as observed by the worker for an operation."""

    name: str
    reachable: bool
    problem: Problem | None = None
    version: str = ""
    type: str = ""
    contract: str = ""
    proxy: str = ""
    hash_active: str = ""
    hash_persistent: str = ""
    hash_desired: str = ""
    pending: tuple[PendingChange, ...] = ()
    prism_healthy: bool = False
    prism_port: int = 0
    gates: tuple[Gate, ...] = ()


@dataclass(frozen=True, slots=True)
class ObservedService:
    """The result of probing the Service `kubernetes`. `request` is the id of the probe request."""

    request: str
    result: str
    reason: str = ""
    message: str = ""


@dataclass(frozen=True, slots=True)
class ClusterObservation:
    """The live state of a cluster. `request` is the newest observe request made before this observation began."""

    at: datetime
    request: str = ""
    cilium: ObservedCilium | None = None
    proxy: ObservedKubeProxy | None = None
    machines: Mapping[str, ObservedMachine] = field(default_factory=dict)
    service: ObservedService | None = None
    kubernetes_version: str = ""
    problems: tuple[Problem, ...] = ()
