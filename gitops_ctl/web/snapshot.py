"""One reading of the cluster with the user's permissions, from which every page is built."""

import asyncio
from collections.abc import Callable, Mapping, Set
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.config.explain.summary import summarize_device_config
from gitops_ctl.devices.config.explain.waves import read_device_place
from gitops_ctl.devices.config.model import DeviceState, read_hostname
from gitops_ctl.devices.config.plan.cabling import build_cabling
from gitops_ctl.jobs.holds import add_hold
from gitops_ctl.jobs.registry import KINDS, RegisteredKind
from gitops_ctl.jobs.state import Key, LiveObjects, get_key
from gitops_ctl.kube import resources
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import Resource
from gitops_ctl.web.summaries import summarize_pull_request, summarize_source, summarize_sync
from gitops_ctl.workflows.status.objects import are_foreign

LISTED: Final = tuple(dict.fromkeys(item for kind in KINDS for item in (kind.resource, *kind.related)))
"""The kinds that the pages read."""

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


@dataclass(frozen=True)
class Snapshot(LiveObjects):
    """The cluster objects that the web UI shows, listed at one time with the user's permissions."""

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
        """The neighbors of each device, by CDP and LLDP. A switch that is off keeps the cables that it had."""
        cabling = build_cabling(self.places, self.hostnames, remembers=True)
        return {key: frozenset(peers) for key, peers in cabling.links.items()}

    @cached_property
    def has_only_devices(self) -> bool:
        """True if at most one GitSource manages devices and, judging by object counts, nothing else.

        The pages then need not mention Syncs.
        """
        if not self.configs or len(self.get_objects(resources.GIT_SOURCE)) > 1:
            return False
        applied = sum(get_int(sync, "counts", "objects") for sync in self.list_summaries(resources.SYNC))
        return applied <= sum(len(self.get_objects(kind)) for kind in _DEVICE_REPOSITORY_KINDS)

    @cached_property
    def _summaries(self) -> Mapping[str, Mapping[Key, JsonObject]]:
        # The pages of these kinds show more than their row.
        detailed: Mapping[Resource, Callable[[JsonObject], JsonObject]] = {
            resources.GIT_SOURCE: partial(summarize_source, live=self),
            resources.SYNC: summarize_sync,
            **dict.fromkeys(resources.DEVICE_CONFIGS.values(), partial(summarize_device_config, now=self.now)),
            resources.PROPOSAL: summarize_pull_request,
        }

        def summarize(kind: RegisteredKind, obj: JsonObject) -> JsonObject:
            is_detailed = kind.resource in detailed
            row = detailed[kind.resource](obj) if is_detailed else kind.description.summarize(obj, self)
            return add_hold(row, kind.resource, obj, self)

        return {
            kind.resource.gvk.kind: {key: summarize(kind, obj) for key, obj in self.get_objects(kind.resource).items()}
            for kind in KINDS
        }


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
            if not await are_foreign(client, resource, result.items):
                objects[resource.gvk.kind] = {get_key(obj): obj for obj in result.items}
        elif not isinstance(result, NotFound):
            raise result

    # A Proposal that has ended and a device that works have no row in `status`, but they have a page.
    live = LiveObjects(client.clock.wall(), dict(objects))
    for kind in KINDS:
        if live.get_objects(kind.resource) and kind.resource not in (resources.PROPOSAL, resources.DEVICE):
            listed = live.get_objects(kind.resource).items()
            objects[kind.resource.gvk.kind] = {key: obj for key, obj in listed if kind.description.is_shown(obj, live)}
    return Snapshot(live.now, objects, tuple(forbidden))


def _trim(obj: JsonObject) -> JsonObject:
    unused = _UNUSED_CONFIGURATION_FIELDS if get_str(obj, "kind") in _CONFIGURATIONS else _UNUSED_FIELDS
    parts = {
        part: {name: value for name, value in get_object(obj, part).items() if name not in names}
        for part, names in unused.items()
        if part in obj
    }
    if get_str(obj, "status", "attempt"):  # the verdict asks only whether there is one
        parts["status"]["attempt"] = "omitted"
    return {**obj, **parts, _HOSTNAME: read_hostname(get_object(obj, "spec", "source", "inline"))}
