"""Summarize the Cilium objects of the target cluster, without evaluating them.

The configuration and a complete rollout prove nothing on their own: agents read the configuration at startup, so all of
them may still run the old mode. The summary therefore includes when `kube-proxy-replacement` was written and when the
oldest agent started. Both times come from the API server and the kubelets, never from the worker's clock.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final

from gitops_ctl.api.talos.fields import LiveMode
from gitops_ctl.api.talos.observed import ApiClient, CiliumObservation, NodeOverride
from gitops_ctl.clusters.operations.kube_proxy.cilium_features import find_in_config
from gitops_ctl.clusters.operations.kube_proxy.conflicts import AGENT_OPTIONS, list_possible_in_options
from gitops_ctl.clusters.operations.kube_proxy.helm.job import observe_jobs
from gitops_ctl.clusters.operations.kube_proxy.image_version import read_image_version
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import ReplacementValue, parse_replacement
from gitops_ctl.clusters.operations.observed import DEFAULT_NAMESPACE
from gitops_ctl.clusters.operations.plan.versions import parse_version
from gitops_ctl.clusters.operations.worker.observe.cilium_pods import (
    AGENT,
    HOST,
    PORT,
    AddressSources,
    get_variable,
    list_api_clients,
    read_own_options,
)
from gitops_ctl.clusters.operations.worker.observe.rollout_status import (
    MAX_NAMES,
    daemonset_counts,
    deployment_counts,
    list_lagging_pods,
    template_generation,
)
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_fields import (
    get_time,
)
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.label_selector import matches_selector
from gitops_ctl.core.timestamps import to_rfc3339

KEY: Final = "kube-proxy-replacement"
CHECKSUM: Final = "cilium.io/cilium-configmap-checksum"
MAX_VALUE_LENGTH: Final = 253

_TEMPLATE: Final = ("f:spec", "f:template")

_MODES: Final[Mapping[ReplacementValue, LiveMode]] = {
    ReplacementValue.FALSE: "enabled",
    ReplacementValue.TRUE: "replaced",
}


@dataclass(frozen=True, slots=True)
class CiliumObjects:
    """The stored Cilium objects; None for an object that does not exist.

    Attributes:
        pods: the agent pods.
        node_configs: the CiliumNodeConfigs of all namespaces.
        nodes: the Nodes of the machines, by name.
        config_maps: those from which a container takes the address of the API server, by name.
        services: those that this address may belong to; None if they were not read.
        search_problem: why Cilium could not be found or read outside kube-system.
        helm_jobs: the Helm Jobs, if they were asked for.
    """

    config: JsonObject | None
    daemonset: JsonObject | None = None
    operator: JsonObject | None = None
    pods: Sequence[JsonObject] = ()
    node_configs: Sequence[JsonObject] = ()
    nodes: Mapping[str, JsonObject] = field(default_factory=dict)
    config_maps: Mapping[str, JsonObject] = field(default_factory=dict)
    helm_jobs: Sequence[JsonObject] = ()
    operator_pods: Sequence[JsonObject] = ()
    services: Sequence[JsonObject] | None = None
    namespace: str = DEFAULT_NAMESPACE
    search_problem: str = ""

    def list_pod_specs(self) -> list[JsonObject]:
        """Return the Pod specs that a reboot can start: the templates, and those of the Pods that have not ended."""
        specs = [get_object(obj, "spec", "template", "spec") for obj in (self.daemonset, self.operator) if obj]
        for pod in (*self.pods, *self.operator_pods):
            if get_str(pod, "status", "phase") not in ("Succeeded", "Failed") and not is_terminating(pod):
                specs.append(get_object(pod, "spec"))
        return specs

    def list_api_clients(self) -> tuple[ApiClient, ...]:
        """Return the distinct ways in which the agents and the operator reach the API server."""
        sources = AddressSources(get_object(self.config or EMPTY, "data"), self.config_maps, self.services)
        return list_api_clients(self.list_pod_specs(), sources)


def parse_live_mode(value: str) -> LiveMode:
    """Map a `kube-proxy-replacement` value to `replaced` (on), `enabled` (off), or `mixed` if it is neither."""
    return _MODES.get(parse_replacement(value), "mixed")


def live_mode(config: JsonObject | None) -> LiveMode:
    """Return the mode in `cilium-config`, or `unknown` if the ConfigMap does not exist."""
    return "unknown" if config is None else parse_live_mode(get_str(config, "data", KEY))


def observe_cilium(objects: CiliumObjects) -> CiliumObservation:
    """Summarize Cilium's live objects for `status.observed.cilium`: its mode, rollout, restart times and Helm Jobs."""
    config = objects.config
    daemonset = objects.daemonset
    container = _container(daemonset or EMPTY)
    version = read_image_version(get_str(container, "image"))
    own_options = _list_agent_options(objects)
    agent_values = {options[KEY][:MAX_VALUE_LENGTH] for options in own_options if options.get(KEY)}
    return CiliumObservation(
        present=config is not None,
        value=_value(config),
        mode=live_mode(config),
        agents=daemonset_counts(daemonset) if daemonset is not None else None,
        operator=deployment_counts(objects.operator) if objects.operator is not None else None,
        checksum=_optional(get_str(daemonset or EMPTY, "spec", "template", "metadata", "annotations", CHECKSUM)),
        template_generation=template_generation(daemonset or EMPTY),
        template_written_at=_format_time(
            _latest_write(get_objects(daemonset or EMPTY, "metadata", "managedFields"), _TEMPLATE)
        ),
        config_written_at=_format_time(_config_write_time(config or EMPTY)),
        oldest_agent_start=_format_time(_oldest_start(objects)),
        lagging=list_lagging_pods(daemonset or EMPTY, objects.pods),
        overrides=tuple(_find_overrides(objects))[:MAX_NAMES],
        version=version,
        service_host=_optional(_service_host(objects)),
        service_port=_optional(get_str(get_variable(container, PORT), "value")),
        dependent_features=find_in_config(get_object(config or EMPTY, "data"), version=parse_version(version)),
        helm_jobs=tuple(observe_jobs(objects.helm_jobs))[:MAX_NAMES] or None,
        namespace=objects.namespace,
        search_problem=objects.search_problem or None,
        api_clients=objects.list_api_clients()[:MAX_NAMES],
        possible_conflicts=_list_possible_conflicts(objects, own_options, version=version),
        agent_values=tuple(sorted(agent_values))[:MAX_NAMES] or None,
    )


def _list_agent_options(objects: CiliumObjects) -> list[dict[str, str]]:
    """Return the options with which each agent, and their template, override cilium-config."""
    containers = (item for spec in objects.list_pod_specs() for item in get_objects(spec, "containers"))
    return [read_own_options(container) for container in containers if get_str(container, "name") == AGENT]


def _list_possible_conflicts(
    objects: CiliumObjects, own_options: Sequence[Mapping[str, str]], *, version: str
) -> tuple[str, ...]:
    """Return the conflicts that the settings of any agent allow, with or without a CiliumNodeConfig."""
    shared = get_object(objects.config or EMPTY, "data")
    names: set[str] = set()
    for per_node in (EMPTY, *(get_object(obj, "spec", "defaults") for obj in objects.node_configs)):
        for own in own_options:
            names.update(list_possible_in_options({**shared, **per_node, **own}, version=parse_version(version)))
    return tuple(sorted(names))


def get_agent_image(objects: CiliumObjects) -> str:
    """Return the image of the agents' Pod template; empty if there is none."""
    return get_str(_container(objects.daemonset or EMPTY), "image")


def find_host_reference(daemonset: JsonObject | None) -> JsonObject:
    """Return the ConfigMap name and key from which the agents read the API server's address; empty if they use none."""
    return get_object(get_variable(_container(daemonset or EMPTY), HOST), "valueFrom", "configMapKeyRef")


def _service_host(objects: CiliumObjects) -> str:
    variable = get_variable(_container(objects.daemonset or EMPTY), HOST)
    if "valueFrom" not in variable:
        return get_str(variable, "value")
    # An address that cannot be read is still set, so no other address may be proposed.
    reference = find_host_reference(objects.daemonset)
    config_map = objects.config_maps.get(get_str(reference, "name"), EMPTY)
    return get_str(config_map, "data", get_str(reference, "key")) or "(set by valueFrom)"


def _value(config: JsonObject | None) -> str | None:
    data = get_object(config or EMPTY, "data")
    return truncate(get_str(data, KEY), limit=MAX_VALUE_LENGTH) if KEY in data else None


def _optional(text: str) -> str | None:
    return truncate(text, limit=MAX_VALUE_LENGTH) or None


def _oldest_start(objects: CiliumObjects) -> datetime | None:
    """Return when the oldest agent started, or None while any desired agent is not running.

    The container's start counts, not the pod's: a container that restarts in place also rereads the configuration.
    """
    desired = daemonset_counts(objects.daemonset or EMPTY).desired
    starts = [_agent_start(pod) for pod in objects.pods]
    known = [start for start in starts if start is not None]
    return min(known) if known and len(known) == len(starts) >= desired else None


def _agent_start(pod: JsonObject) -> datetime | None:
    for status in get_objects(pod, "status", "containerStatuses"):
        if get_str(status, "name") == AGENT:
            return get_time(get_object(status, "state", "running"), "startedAt")
    return None


def _config_write_time(config: JsonObject) -> datetime | None:
    """Return when a field manager that owns `kube-proxy-replacement`, or a checked setting, last wrote the ConfigMap.

    If none owns the former, as after its removal, the last write by any manager counts. None if there is no write.
    """
    entries = get_objects(config, "metadata", "managedFields")
    times = [_latest_write(entries, ("f:data", f"f:{KEY}")) or _latest_write(entries, ())]
    times += [_latest_write(entries, ("f:data", f"f:{key}")) for key in AGENT_OPTIONS.values()]
    return max(filter(None, times), default=None)


def _latest_write(managed: Sequence[JsonObject], path: tuple[str, ...]) -> datetime | None:
    """Return the latest time of the `managedFields` entries that own something at `path`, or None if none does.

    An empty `path` matches every entry.
    """
    owners = (entry for entry in managed if not path or path[-1] in get_object(entry, "fieldsV1", *path[:-1]))
    return max(filter(None, (get_time(entry, "time") for entry in owners)), default=None)


def _format_time(time: datetime | None) -> str | None:
    return to_rfc3339(time) if time is not None else None


def _find_overrides(objects: CiliumObjects) -> Iterator[NodeOverride]:
    for obj in sorted(objects.node_configs, key=lambda item: get_str(item, "metadata", "name")):
        defaults = get_object(obj, "spec", "defaults")
        if KEY not in defaults:
            continue
        raw = defaults[KEY]
        selector = get_object(obj, "spec", "nodeSelector")
        nodes = sorted(
            name
            for name, node in objects.nodes.items()
            if matches_selector(selector, get_object(node, "metadata", "labels"))
        )
        yield NodeOverride(
            object=f"{get_str(obj, 'metadata', 'namespace')}/{get_str(obj, 'metadata', 'name')}",
            value=truncate(raw if isinstance(raw, str) else str(raw).lower(), limit=MAX_VALUE_LENGTH),
            nodes=tuple(nodes)[:MAX_NAMES],
        )


def _container(daemonset: JsonObject) -> JsonObject:
    containers = get_objects(daemonset, "spec", "template", "spec", "containers")
    return next((item for item in containers if get_str(item, "name") == AGENT), EMPTY)
