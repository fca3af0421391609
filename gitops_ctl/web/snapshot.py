"""One reading of the cluster with the user's permissions, from which every page is built."""

import asyncio
from collections.abc import Callable, Mapping, Sequence, Set
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.view import view_as
from gitops_ctl.clusters.scheduling.queues.model import is_managed
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.config.explain.summary import summarize_device_config
from gitops_ctl.devices.config.explain.waves import read_device_place
from gitops_ctl.devices.config.model import DeviceState, read_hostname
from gitops_ctl.devices.config.plan.cabling import build_cabling
from gitops_ctl.devices.upgrades.explain.progress import rollout_summary
from gitops_ctl.kube import resources
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import Resource
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.web.summaries import (
    mark_drift,
    summarize_device,
    summarize_pull_request,
    summarize_source,
    summarize_sync,
)
from gitops_ctl.workflows.status.controllers import summarize_controller, summarize_controller_config
from gitops_ctl.workflows.status.migrations import select_operations, summarize_operation
from gitops_ctl.workflows.status.queues import queue_summary
from gitops_ctl.workflows.status.scheduling import source_summary

LISTED: Final = (
    resources.GIT_SOURCE,
    resources.SYNC,
    resources.DEVICE,
    *resources.DEVICE_CONFIGS.values(),
    resources.ROLLOUT,
    resources.UPGRADE,
    resources.PROPOSAL,
    resources.NETWORK_CONTROLLER,
    resources.NETWORK_CONTROLLER_CONFIG,
    resources.TALOS_OPERATION,
    resources.TOPOLOGY_SOURCE,
    resources.CLUSTER_QUEUE,
)
"""The kinds that the pages show, in the order of the overview."""

_UNUSED_FIELDS: Final = {"metadata": ("managedFields",)}
_UNUSED_CONFIGURATION_FIELDS: Final = {**_UNUSED_FIELDS, "spec": ("source", "cli"), "status": ("ownership", "attempt")}
"""These are large, and `attempt` holds the token that confirms a pending commit."""
_CONFIGURATIONS: Final = (*resources.DEVICE_CONFIGS, resources.NETWORK_CONTROLLER_CONFIG.gvk.kind)
_DEVICE_REPOSITORY_KINDS: Final = (
    resources.SYNC,
    resources.DEVICE,
    *resources.DEVICE_CONFIGS.values(),
    resources.ROLLOUT,
)
_HOSTNAME: Final = "hostname"
"""A key that a trimmed configuration gets, in place of the data that has it."""

Key = tuple[str, str]
"""The namespace and the name of an object."""


@dataclass(frozen=True)
class Snapshot:
    """The cluster objects that the web UI shows, listed at one time with the user's permissions.

    Attributes:
        objects: by kind name, then by (namespace, name). A kind that is not installed or not readable has no entry.
        forbidden: the kinds that the user may not list.
    """

    now: datetime
    objects: Mapping[str, Mapping[Key, JsonObject]] = field(default_factory=dict)
    forbidden: tuple[Resource, ...] = ()

    def get_objects(self, resource: Resource) -> Mapping[Key, JsonObject]:
        return self.objects.get(resource.gvk.kind, {})

    def get_summaries(self, resource: Resource) -> Mapping[Key, JsonObject]:
        return self._summaries.get(resource.gvk.kind, {})

    def list_summaries(self, *kinds: Resource) -> list[JsonObject]:
        return [summary for resource in kinds for summary in self.get_summaries(resource).values()]

    @cached_property
    def configs(self) -> Mapping[Key, JsonObject]:
        """The device configurations of all kinds."""
        return {key: obj for kind in resources.DEVICE_CONFIGS.values() for key, obj in self.get_objects(kind).items()}

    @cached_property
    def config_summaries(self) -> Mapping[Key, JsonObject]:
        return {get_key(summary): summary for summary in self.list_summaries(*resources.DEVICE_CONFIGS.values())}

    @cached_property
    def places(self) -> Mapping[NamespacedName, DeviceState]:
        """The labels and the neighbors of each device."""
        return dict(map(read_device_place, self.get_objects(resources.DEVICE).values()))

    @cached_property
    def hostnames(self) -> Mapping[NamespacedName, str]:
        """The name that each device announces to its neighbors, if its configuration has one."""
        return {
            NamespacedName(namespace, view_as(IOSXEConfig, config).spec.device_ref.name): hostname
            for (namespace, _), config in self.configs.items()
            if (hostname := get_str(config, _HOSTNAME))
        }

    @cached_property
    def links(self) -> Mapping[Key, Set[Key]]:
        """The neighbors of each device, as the manager sees them when it plans waves."""
        return {key: frozenset(peers) for key, peers in build_cabling(self.places, self.hostnames).links.items()}

    @cached_property
    def has_only_devices(self) -> bool:
        """True if at most one GitSource manages devices and, judging by object counts, nothing else.

        The pages then need not mention Syncs.
        """
        if not self.configs or len(self.get_objects(resources.GIT_SOURCE)) > 1:
            return False
        applied = sum(get_int(sync, "counts", "objects") for sync in self.list_summaries(resources.SYNC))
        return applied <= sum(len(self.get_objects(kind)) for kind in _DEVICE_REPOSITORY_KINDS)

    def get_upgrades(self, namespace: str) -> Mapping[str, JsonObject]:
        """Return the upgrades of a namespace by name."""
        return self._upgrades.get(namespace, {})

    @cached_property
    def _upgrades(self) -> Mapping[str, Mapping[str, JsonObject]]:
        result: dict[str, dict[str, JsonObject]] = {}
        for (namespace, name), upgrade in self.get_objects(resources.UPGRADE).items():
            result.setdefault(namespace, {})[name] = upgrade
        return result

    @cached_property
    def _summaries(self) -> Mapping[str, Mapping[Key, JsonObject]]:
        summarizers: Mapping[Resource, Callable[[JsonObject], JsonObject]] = {
            resources.GIT_SOURCE: summarize_source,
            resources.SYNC: summarize_sync,
            resources.DEVICE: summarize_device,
            **dict.fromkeys(resources.DEVICE_CONFIGS.values(), self._summarize_device_config),
            resources.ROLLOUT: lambda obj: rollout_summary(obj, self.get_upgrades(get_key(obj)[0])),
            resources.PROPOSAL: summarize_pull_request,
            resources.NETWORK_CONTROLLER: summarize_controller,
            resources.NETWORK_CONTROLLER_CONFIG: self._summarize_controller_config,
            resources.TALOS_OPERATION: summarize_operation,
            resources.TOPOLOGY_SOURCE: source_summary,
            resources.CLUSTER_QUEUE: lambda obj: queue_summary(obj, now=self.now),
        }
        return {
            resource.gvk.kind: {key: summarize(obj) for key, obj in self.get_objects(resource).items()}
            for resource, summarize in summarizers.items()
        }

    def _summarize_device_config(self, obj: JsonObject) -> JsonObject:
        owner = parse_owner(obj)
        sources = self.get_objects(resources.GIT_SOURCE)
        source = sources.get((owner.namespace, owner.source), EMPTY) if owner else EMPTY
        return summarize_device_config(obj, now=self.now, source=source)

    def _summarize_controller_config(self, obj: JsonObject) -> JsonObject:
        key = (get_key(obj)[0], get_str(obj, "spec", "controllerRef", "name"))
        return mark_drift(summarize_controller_config(obj, self.get_objects(resources.NETWORK_CONTROLLER).get(key)))


def get_key(obj: JsonObject) -> Key:
    """Return the (namespace, name) of an object, or of its summary."""
    named = get_object(obj, "metadata") or obj
    return get_str(named, "namespace"), get_str(named, "name")


async def fetch_snapshot(client: KubeClient, *, namespace: str) -> Snapshot:
    """List the kinds that the web UI shows, in `namespace` or, if that is empty, in the whole cluster.

    Cluster-scoped kinds are read only in the second case. A kind that is not installed is left out, and one that the
    user may not list is recorded in `forbidden`.

    Raises:
        GitopsError: the cluster is unreachable, or rejects the credentials.
    """
    kinds = [resource for resource in LISTED if resource.namespaced or not namespace]
    results = await asyncio.gather(
        *(client.collect(resource.path(namespace), keep=_trim) for resource in kinds), return_exceptions=True
    )
    objects: dict[str, Mapping[Key, JsonObject]] = {}
    forbidden: list[Resource] = []
    for resource, result in zip(kinds, results, strict=True):
        if isinstance(result, Forbidden):
            forbidden.append(resource)
        elif not isinstance(result, BaseException):
            objects[resource.gvk.kind] = {get_key(obj): obj for obj in _select(resource, result.items)}
        elif not isinstance(result, NotFound):
            raise result
    return Snapshot(client.clock.wall(), objects, tuple(forbidden))


def _select(resource: Resource, objects: Sequence[JsonObject]) -> Sequence[JsonObject]:
    if resource == resources.TALOS_OPERATION:
        return select_operations(objects)
    return [obj for obj in objects if is_managed(obj)] if resource == resources.CLUSTER_QUEUE else objects


def _trim(obj: JsonObject) -> JsonObject:
    unused = _UNUSED_CONFIGURATION_FIELDS if get_str(obj, "kind") in _CONFIGURATIONS else _UNUSED_FIELDS
    parts = {
        part: {name: value for name, value in get_object(obj, part).items() if name not in names}
        for part, names in unused.items()
        if part in obj
    }
    return {**obj, **parts, _HOSTNAME: read_hostname(get_object(obj, "spec", "source", "inline"))}
