"""`status.observed` of a TalosOperation: what the cluster worker observes during a migration or maintenance.

The worker only reports; the CNI controller interprets. Workload timestamps come from the API server and the kubelets.
"""

from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api.base import Model
from gitops_ctl.api.fields import Count, DnsName, Generation, KeyedList, Timestamp
from gitops_ctl.api.talos.fields import (
    Contract,
    Digest,
    LiveMode,
    Message,
    PendingConfigPath,
    ProxyObject,
    Reason,
    RequestId,
    ShortText,
    Version,
    WorkerProblem,
)
from gitops_ctl.api.talos.helm import HelmJobObservation

Names = Annotated[tuple[Annotated[str, Field(min_length=1, max_length=253)], ...], Field(max_length=20)]
Port = Annotated[int, Field(ge=1, le=65535)]
ApiRoute = Literal["Direct", "Loopback", "PodLoopback", "Service", "ClusterDNS", "Unset", "Invalid", "Unknown"]


class WorkloadCounts(Model):
    """Rollout status of a DaemonSet or Deployment."""

    generation: Generation = 0
    """Generation of the workload."""
    observed_generation: Generation = 0
    """Generation that its controller last observed."""
    desired: Count = 0
    """Desired number of Pods."""
    current: Count = 0
    """Current number of Pods."""
    updated: Count = 0
    """Number of Pods that run the current template."""
    ready: Count = 0
    """Number of ready Pods."""
    available: Count = 0
    """Number of available Pods."""


class NodeOverride(Model):
    """A CiliumNodeConfig that overrides Cilium's kube-proxy replacement setting on some Nodes."""

    object: Annotated[str, Field(min_length=1, max_length=317)]
    """The CiliumNodeConfig, as `<namespace>/<name>`."""
    value: ShortText = ""
    """Its value of kube-proxy-replacement."""
    nodes: Names = ()
    """The first Nodes that it selects."""


class ApiClient(Model):
    """How a container of Cilium reaches the API server, in a running Pod or in a Pod template."""

    container: ShortText
    """Name of the container."""
    host: ShortText = ""
    """Host of the API server. Empty if it is not set or cannot be read."""
    port: ShortText = ""
    """Port of the API server."""
    route: ApiRoute
    """What the address depends on. `Loopback` is KubePrism, and `PodLoopback` lacks the host network for it."""


class ConflictSign(Model):
    """Something in the cluster that Cilium's kube-proxy replacement can break."""

    name: ShortText
    """Its name in `spec.cni.ignoredFeatures`."""
    evidence: Message
    """Where it was seen."""


class SurveyObservation(Model):
    """What the cluster has, whether or not Git declares it."""

    control_planes_known: bool
    """False if the worker could read neither the Nodes nor the static Pods of the control planes."""
    undeclared_control_planes: Names = ()
    """The first control plane Nodes that have no TalosMachine."""
    undeclared_nodes: Names | None = None
    """The first Nodes that run Talos and have no TalosMachine."""
    undeclared_count: Count | None = None
    """Number of all such Nodes."""
    signs: Annotated[tuple[ConflictSign, ...], Field(max_length=20)] = ()
    """What the kube-proxy replacement can break here."""


class CiliumObservation(Model):
    """Observed state of Cilium."""

    present: bool
    """True if the ConfigMap cilium-config exists."""
    value: ShortText | None = None
    """Value of kube-proxy-replacement in cilium-config. Omitted if the key is missing."""
    mode: LiveMode
    """The mode that this value selects."""
    agents: WorkloadCounts | None = None
    """Rollout status of the DaemonSet cilium. Omitted if it does not exist."""
    operator: WorkloadCounts | None = None
    """Rollout status of the Deployment cilium-operator. Omitted if it does not exist."""
    checksum: ShortText | None = None
    """Configuration checksum annotation of the agents' Pod template."""
    template_generation: Generation = 0
    """Number of changes to the agents' Pod template. Other changes to the DaemonSet do not count."""
    template_written_at: Timestamp | None = None
    """Time of the last write to the agents' Pod template."""
    config_written_at: Timestamp | None = None
    """Time of the last write to cilium-config by a field manager that owns the key, or a setting that is checked."""
    oldest_agent_start: Timestamp | None = None
    """Start time of the longest-running agent container. Omitted if any agent is not running."""
    lagging: Names = ()
    """The first agent Pods that are outdated or not ready."""
    overrides: Annotated[tuple[NodeOverride, ...], Field(max_length=20)] = ()
    """CiliumNodeConfigs that override the mode on some Nodes."""
    version: Version = ""
    """Version of the agent image."""
    service_host: ShortText | None = None
    """KUBERNETES_SERVICE_HOST of the agents. Omitted if it is not set."""
    service_port: ShortText | None = None
    """KUBERNETES_SERVICE_PORT of the agents. Omitted if it is not set."""
    dependent_features: Names = ()
    """Helm values of the enabled features that require kube-proxy replacement."""
    namespace: ShortText | None = None
    """Namespace of Cilium's objects."""
    search_problem: Message | None = None
    """Why Cilium could not be found or read outside kube-system."""
    api_clients: Annotated[tuple[ApiClient, ...], Field(max_length=20)] | None = None
    """The distinct ways in which the agents and the operator reach the API server."""
    possible_conflicts: Names | None = None
    """What the agents' settings let the kube-proxy replacement break, if the cluster has it."""
    agent_values: Names | None = None
    """Values of kube-proxy-replacement in the agents' arguments or environment, which override cilium-config."""
    helm_jobs: Annotated[tuple[HelmJobObservation, ...], Field(max_length=20)] | None = None
    """The Helm Jobs that deploy Cilium, running ones first. Omitted if there are none."""


class ProxyObservation(Model):
    """Observed state of kube-proxy."""

    present: bool
    """True if the DaemonSet kube-proxy exists."""
    roll_out: WorkloadCounts | None = None
    """Rollout status of the DaemonSet kube-proxy."""
    pods: Count = 0
    """Number of Pods with the kube-proxy labels."""
    objects: Annotated[tuple[ProxyObject, ...], Field(max_length=50)] = ()
    """The kube-proxy objects that exist."""
    missing: Annotated[tuple[ProxyObject, ...], Field(max_length=50)] = ()
    """Objects that a control plane renders but that do not exist."""
    rendered: bool = False
    """True if a control plane currently renders the kube-proxy manifest."""
    lagging: Names = ()
    """The first kube-proxy Pods that are outdated or not ready."""
    unavailable: Count | None = None
    """Number of kube-proxy Pods that are terminating or not ready."""


class KubePrismObservation(Model):
    """Observed state of KubePrism, the machine's local load balancer for the API server."""

    healthy: bool
    """True if KubePrism is healthy."""
    port: Port | None = None
    """Port on which KubePrism listens."""


class Gate(Model):
    """A health check that runs after a machine was changed."""

    name: Literal["api", "services", "proxy", "manifest", "static-pods", "node", "version"]
    """Name of the check."""
    passed: bool
    """True if the check passed."""
    message: Message = ""
    """Human-readable detail about the result."""


class ProxyPodObservation(Model):
    """The kube-proxy Pod on a machine's Node."""

    name: DnsName
    """Name of the Pod."""
    updated: bool
    """True if it was created from the DaemonSet's current template."""
    ready: bool
    """True if it is ready and not terminating."""


class DrainObservation(Model):
    """A drain that waits."""

    message: Message
    """The Pods that have not left the Node, and why."""
    deadline: Timestamp
    """Time at which the drain fails."""


class OperationMachine(Model):
    """Observed state of one machine."""

    name: DnsName
    """Name of the TalosMachine."""
    reachable: bool
    """True if the Talos API responded."""
    problem: WorkerProblem | None = None
    """Why the machine could not be observed."""
    version: Version = ""
    """Talos version."""
    type: Annotated[str, Field(max_length=32)] = ""
    """Machine type that the machine reports."""
    node_name: Annotated[str, Field(max_length=253)] = ""
    """Node name that the machine reports."""
    contract: Contract | None = None
    """Format of the kube-proxy settings in its configuration. Omitted if it has none."""
    kube_proxy: Literal["enabled", "disabled"] | None = None
    """Whether the active configuration enables kube-proxy."""
    hash_active: Digest | None = None
    """Hash of the active configuration."""
    hash_persistent: Digest | None = None
    """Hash of the configuration that the machine will use after a reboot."""
    hash_wanted: Digest | None = None
    """Hash of the configuration that the current request would apply."""
    pending: Annotated[tuple[PendingConfigPath, ...], Field(max_length=200)] = ()
    """Differences between the active configuration and the one in `configSecretRef`, or the patched one."""
    etcd_voters: Names | None = None
    """The voting members of etcd, as this control plane reports them during maintenance."""
    removed_settings: Names | None = None
    """Flags, feature gates and admission plugins of its configuration that the requested Kubernetes no longer has."""
    duplicate_files: Names | None = None
    """The files that its active configuration creates more than once, which can stop it from booting."""
    cordoned: bool | None = None
    """True if an operation has cordoned the machine's Node for a reboot."""
    drain: DrainObservation | None = None
    proxy_pod: ProxyPodObservation | None = None
    kube_prism: KubePrismObservation | None = None
    gates: Annotated[tuple[Gate, ...], Field(max_length=8), KeyedList("name")] = ()
    """Results of the health checks after the machine was changed."""


class ServiceObservation(Model):
    """Result of probing the Service `kubernetes` and DNS from a Pod, or else from where the worker runs."""

    request: RequestId | None = None
    """ID of the request that triggered the probe."""
    result: Literal["Answered", "NotAnswered", "NotPossible"]
    """Result of the probe. `NotPossible` means that the worker could not run it."""
    reason: Reason | None = None
    """CamelCase reason for the result."""
    message: Message = ""
    """Human-readable explanation of the result."""
    at: Timestamp
    """Time of the probe."""


class HostPortObservation(Model):
    """The Pods with a hostPort, which only Cilium's kube-proxy replacement serves here."""

    pods: Annotated[tuple[Message, ...], Field(max_length=20)] = ()
    """The first of them, each as `<namespace>/<name> (<ports>)`."""
    count: Count = 0
    """Number of all such Pods."""
    problem: Message | None = None
    """Why the Pods could not be listed."""


class Observed(Model):
    """Live state of the cluster, as observed by the cluster worker."""

    at: Timestamp
    """Time of the observation."""
    request: RequestId | None = None
    """ID of the latest `observe` request that existed when this observation started, if any."""
    release: Version = ""
    """Release of gitops-ctl that the worker runs. It is asked for no new change unless that is the manager's."""
    cilium: CiliumObservation | None = None
    kube_proxy: ProxyObservation | None = None
    machines: Annotated[tuple[OperationMachine, ...], Field(max_length=500), KeyedList("name")] = ()
    """Observed state of each machine."""
    service: ServiceObservation | None = None
    probe_failed_on: DnsName | None = None
    """The Node on which the last probe failed. The following probes run there, until one passes."""
    host_ports: HostPortObservation | None = None
    survey: SurveyObservation | None = None
    kubernetes_version: Version = ""
    """Version of the API server."""
    lowest_version: Version | None = None
    """During an upgrade, the lowest version of the control plane components and Talos's kube-proxy."""
    problems: Annotated[tuple[WorkerProblem, ...], Field(max_length=20)] = ()
    """Problems that prevented observation, such as invalid credentials or an unreachable cluster."""
