"""What the cluster worker reports about a cluster, as the planners read it from `status.observed`."""

from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Annotated, Final

from msgspec import field

from gitops_ctl.core.json_fields import (
    Record,
    decode_list,
    decode_record,
    get_time,
)
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str

DEFAULT_NAMESPACE: Final = "kube-system"
"""Where Cilium is looked for first."""


def _if_present[R: Record](record: type[R]) -> Callable[[JsonObject, str], R | None]:
    """Return a function that decodes an optional field into `record`, or gives None if the field is absent.

    An empty object is decoded too: it means that the worker looked, and found nothing.
    """
    return lambda obj, name: decode_record(record, get_object(obj, name)) if name in obj else None


def _read_optional_str(obj: JsonObject, name: str) -> str | None:
    return value if isinstance(value := obj.get(name), str) else None


def _read_object_names(obj: JsonObject, name: str) -> tuple[str, ...]:
    return tuple(map(_format_object_name, get_objects(obj, name)))


def _format_object_name(obj: JsonObject) -> str:
    namespace = f"{get_str(obj, 'namespace')}/" if get_str(obj, "namespace") else ""
    return f"{get_str(obj, 'kind')} {namespace}{get_str(obj, 'name')}"


class RollOutCounts(Record, frozen=True):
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


class NodeModeOverride(Record, frozen=True):
    """A CiliumNodeConfig that overrides Cilium's kube-proxy replacement setting on some nodes."""

    object: str
    value: str
    nodes: tuple[str, ...] = ()


class HelmJob(Record, frozen=True):
    """A Job that deploys Cilium. `state` is Running, Succeeded or Failed."""

    name: str
    values_hash: str
    state: str
    message: str = ""


class ObservedApiClient(Record, frozen=True):
    """How a container of Cilium reaches the API server."""

    container: str
    route: str
    host: str = ""
    port: str = ""


def _read_evidence(obj: JsonObject, name: str) -> Mapping[str, str]:
    return {get_str(sign, "name"): get_str(sign, "evidence") for sign in get_objects(obj, name)}


class ObservedSurvey(Record, frozen=True):
    """What a cluster has, whether or not Git declares it. `evidence` has the signs of conflicts, by their name."""

    control_planes_known: bool
    undeclared_control_planes: tuple[str, ...] = ()
    undeclared_nodes: tuple[str, ...] = ()
    undeclared_count: int = 0
    evidence: Annotated[Mapping[str, str], _read_evidence] = field(default_factory=dict, name="signs")


class ObservedCilium(Record, frozen=True):
    """The state of Cilium as observed by the cluster worker.

    Attributes:
        value: `kube-proxy-replacement` in the ConfigMap cilium-config; None if the key is missing.
        agents, operator: None if the DaemonSet or Deployment is missing.
        checksum, template_generation, template_written: properties of the agents' pod template.
        written: the last write to cilium-config by a field manager that owns the key.
        oldest_start: the earliest start of an agent container; None while any of them is not running.
    """

    present: bool
    value: Annotated[str | None, _read_optional_str] = None
    agents: Annotated[RollOutCounts | None, _if_present(RollOutCounts)] = None
    operator: Annotated[RollOutCounts | None, _if_present(RollOutCounts)] = None
    checksum: str = ""
    template_generation: int = 0
    template_written: datetime | None = field(default=None, name="templateWrittenAt")
    written: datetime | None = field(default=None, name="configWrittenAt")
    oldest_start: datetime | None = field(default=None, name="oldestAgentStart")
    lagging: tuple[str, ...] = ()
    overrides: tuple[NodeModeOverride, ...] = ()
    version: str = ""
    service_host: str = ""
    service_port: str = ""
    dependent_features: tuple[str, ...] = ()
    helm_jobs: tuple[HelmJob, ...] = ()
    namespace: Annotated[str, lambda obj, name: get_str(obj, name) or DEFAULT_NAMESPACE] = DEFAULT_NAMESPACE
    search_problem: str = ""
    api_clients: tuple[ObservedApiClient, ...] = ()
    possible_conflicts: tuple[str, ...] = ()
    agent_values: tuple[str, ...] = ()

    @property
    def api_host(self) -> str:
        """The agents' host of the API server, which may come from `k8s.apiServerURLs`; empty if they need one."""
        if not self.service_host and {client.route for client in self.api_clients} == {"Direct"}:
            return self.api_clients[0].host
        return self.service_host

    @property
    def running_job(self) -> str:
        """The name of the first running Helm Job, which may still change Cilium; empty if none is running."""
        return next((job.name for job in self.helm_jobs if job.state == "Running"), "")


class ObservedKubeProxy(Record, frozen=True):
    """The kube-proxy objects as observed by the worker. `present` refers to the DaemonSet."""

    present: bool
    roll_out: Annotated[RollOutCounts | None, _if_present(RollOutCounts)] = None
    pods: int = 0
    objects: Annotated[tuple[str, ...], _read_object_names] = ()
    missing: Annotated[tuple[str, ...], _read_object_names] = ()
    rendered: bool = False
    lagging: tuple[str, ...] = ()
    unavailable: int = 0


class ObservedProxyPod(Record, frozen=True):
    """The kube-proxy Pod on one machine's Node."""

    name: str
    updated: bool
    ready: bool


class PendingChange(Record, frozen=True):
    """One difference between a machine's active and desired configuration. `cls` is what it needs, such as a reboot."""

    path: str
    cls: str = field(name="class")


class ClusterProblem(Record, frozen=True):
    """A reason and message for something that blocks an observation or an action."""

    reason: str
    message: str


class HealthGate(Record, frozen=True):
    """The result of one health check on a machine."""

    name: str
    passed: bool
    message: str = ""


class ObservedMachine(Record, frozen=True):
    """One machine as observed by the worker for an operation."""

    name: str
    reachable: bool
    problem: Annotated[ClusterProblem | None, _if_present(ClusterProblem)] = None
    version: str = ""
    type: str = ""
    node_name: str = ""
    contract: str = ""
    proxy: str = field(default="", name="kubeProxy")
    hash_active: str = ""
    hash_persistent: str = ""
    hash_desired: str = field(default="", name="hashWanted")
    pending: tuple[PendingChange, ...] = ()
    etcd_voters: tuple[str, ...] = ()
    removed_settings: tuple[str, ...] = ()
    duplicate_files: tuple[str, ...] = ()
    prism_healthy: Annotated[bool, lambda obj, _: get_bool(obj, "kubePrism", "healthy")] = False
    prism_port: Annotated[int, lambda obj, _: get_int(obj, "kubePrism", "port")] = 0
    gates: tuple[HealthGate, ...] = ()
    cordoned: bool = False
    drain_message: Annotated[str, lambda obj, _: get_str(obj, "drain", "message")] = ""
    proxy_pod: Annotated[ObservedProxyPod | None, _if_present(ObservedProxyPod)] = None


class ObservedService(Record, frozen=True):
    """The result of probing the Service `kubernetes`. `request` is the id of the probe request."""

    request: str
    result: str
    reason: str = ""
    message: str = ""


class ObservedHostPorts(Record, frozen=True):
    """The first of the `count` Pods with a hostPort, or the `problem` that kept the worker from listing them."""

    pods: tuple[str, ...] = ()
    count: int = 0
    problem: str = ""


def _read_machines(obj: JsonObject, name: str) -> Mapping[str, ObservedMachine]:
    return {machine.name: machine for machine in decode_list(ObservedMachine, obj, name)}


class ClusterObservation(Record, frozen=True):
    """The live state of a cluster. `request` is the newest observe request made before this observation began."""

    at: Annotated[datetime, get_time]
    request: str = ""
    cilium: Annotated[ObservedCilium | None, _if_present(ObservedCilium)] = None
    proxy: Annotated[ObservedKubeProxy | None, _if_present(ObservedKubeProxy)] = field(default=None, name="kubeProxy")
    machines: Annotated[Mapping[str, ObservedMachine], _read_machines] = field(default_factory=dict)
    service: Annotated[ObservedService | None, _if_present(ObservedService)] = None
    kubernetes_version: str = ""
    lowest_version: str = ""
    problems: tuple[ClusterProblem, ...] = ()
    survey: Annotated[ObservedSurvey | None, _if_present(ObservedSurvey)] = None
    probe_failed_on: str = ""
    host_ports: Annotated[ObservedHostPorts | None, _if_present(ObservedHostPorts)] = None
    release: str = ""
