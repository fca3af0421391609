"""Map kinds to REST resources using aggregated discovery, which takes two requests for any number of kinds.

Discovery can partially fail. A group whose aggregated API server does not respond is reported as stale: its kinds are
unknown, not absent, and callers must draw no conclusion from that.
"""

import asyncio
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.errors import TransientError, Unavailable
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, get_list, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import Resource

AGGREGATED: Final = (
    "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,"
    "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json"
)
MISS_INTERVAL_S: Final = 1.0
"""Minimum interval between the discovery refreshes that an unknown kind triggers."""


@dataclass(frozen=True, slots=True)
class Discovery:
    """A snapshot of the resources that the server serves.

    Attributes:
        resources: by kind and version.
        preferred: the version that the server lists first, by kind.
        unavailable: (group, version) pairs that are advertised but whose server did not respond.
    """

    resources: dict[GroupVersionKind, Resource] = field(default_factory=dict)
    preferred: dict[GroupKind, Resource] = field(default_factory=dict)
    unavailable: frozenset[tuple[str, str]] = frozenset()

    def get_plural(self, kind: GroupKind) -> str:
        """Return the resource name of a kind, or an empty string if it is not served."""
        resource = self.preferred.get(kind)
        return resource.plural if resource is not None else ""


def build_discovery(resources: Iterable[Resource], *, unavailable: Iterable[tuple[str, str]] = ()) -> Discovery:
    """Index API resources by kind and version. The first version of each kind is the preferred one.

    `unavailable` are the (group, version) pairs whose server did not respond.
    """
    discovery = Discovery(unavailable=frozenset(unavailable))
    for resource in resources:
        discovery.resources.setdefault(resource.gvk, resource)
        discovery.preferred.setdefault(resource.gvk.group_kind, resource)
    return discovery


def parse_aggregated(document: JsonObject) -> tuple[list[Resource], list[tuple[str, str]]]:
    """Return the resources, in order, and the stale (group, version) pairs of an APIGroupDiscoveryList."""
    resources: list[Resource] = []
    stale: list[tuple[str, str]] = []
    for group in get_objects(document, "items"):
        name = get_str(group, "metadata", "name")
        for version in get_objects(group, "versions"):
            number = get_str(version, "version")
            if get_str(version, "freshness") == "Stale":
                stale.append((name, number))
            resources.extend(_parse_aggregated_resources(version, group=name, version_name=number))
    return resources, stale


def _parse_aggregated_resources(version: JsonObject, *, group: str, version_name: str) -> Iterator[Resource]:
    for item in get_objects(version, "resources"):
        if kind := get_str(item, "responseKind", "kind"):
            yield Resource(
                GroupVersionKind(group, version_name, kind),
                get_str(item, "resource"),
                namespaced=get_str(item, "scope") == "Namespaced",
                verbs=_parse_verbs(item),
            )


def parse_legacy(document: JsonObject) -> Iterator[Resource]:
    """Yield the resources of an APIResourceList, without subresources."""
    group, _, version = get_str(document, "groupVersion").rpartition("/")
    for item in get_objects(document, "resources"):
        if "/" not in get_str(item, "name"):
            gvk = GroupVersionKind(group, version, get_str(item, "kind"))
            yield Resource(
                gvk, get_str(item, "name"), namespaced=item.get("namespaced") is True, verbs=_parse_verbs(item)
            )


def _parse_verbs(item: JsonObject) -> frozenset[str]:
    return frozenset(verb for verb in get_list(item, "verbs") if isinstance(verb, str))


class RestMapper:
    """Maps kinds to REST resources with cached discovery data. An unknown kind causes a rate-limited refresh."""

    def __init__(self, client: KubeClient, *, miss_interval_s: float = MISS_INTERVAL_S) -> None:
        self._client = client
        self._miss_interval_s = miss_interval_s
        self._cached = Discovery()
        self._read_s: float | None = None
        self._reads = 0
        self._refresh_lock = asyncio.Lock()
        self._miss_lock = asyncio.Lock()

    @property
    def unavailable_groups(self) -> frozenset[str]:
        """Groups with a version that was unavailable at the last discovery. Their objects must not count as missing."""
        return frozenset(group for group, _ in self._cached.unavailable)

    async def get_resource(self, gvk: GroupVersionKind) -> Resource:
        """Return the resource for `gvk`.

        Raises:
            KindNotServed: the server does not serve the kind.
            Unavailable: its group is advertised, but the group's server does not respond.
        """
        if (resource := self._cached.resources.get(gvk)) is None:
            await self._refresh_after_miss()
            resource = self._cached.resources.get(gvk)
        if resource is None:
            raise self._missing_kind_error(gvk.group, str(gvk), versions={gvk.version})
        return resource

    async def get_preferred(self, kind: GroupKind) -> Resource:
        """Return the resource for the preferred version of `kind`. Raises like `get_resource`."""
        if (resource := self._cached.preferred.get(kind)) is None:
            await self._refresh_after_miss()
            resource = self._cached.preferred.get(kind)
        if resource is None:
            raise self._missing_kind_error(kind.group, str(kind), versions=None)
        return resource

    async def get_discovery(self) -> Discovery:
        """Return the cached discovery data, loading it on first use."""
        if self._read_s is None:
            await self.refresh()
        return self._cached

    async def refresh(self) -> None:
        """Reload discovery. Call this after a CRD was applied or deleted."""
        too_early = self._reads + (1 if self._refresh_lock.locked() else 0)
        async with self._refresh_lock:
            if self._reads > too_early:
                return  # a refresh that started after this call has just finished
            read_s = self._client.clock.boot_s()
            self._cached = await _discover(self._client)
            self._read_s = read_s
            self._reads += 1

    async def _refresh_after_miss(self) -> None:
        async with self._miss_lock:  # concurrent misses share one refresh
            if self._read_s is None or self._client.clock.boot_s() - self._read_s >= self._miss_interval_s:
                await self.refresh()

    def _missing_kind_error(
        self, group: str, kind_name: str, *, versions: set[str] | None
    ) -> KindNotServed | Unavailable:
        unavailable = {version for name, version in self._cached.unavailable if name == group}
        if unavailable and (versions is None or versions & unavailable):
            return Unavailable(f"{kind_name} is unavailable: the server for API group {group} does not respond")
        return KindNotServed(f"the server does not serve {kind_name}", subject=kind_name)


async def _discover(client: KubeClient) -> Discovery:
    resources: list[Resource] = []
    unavailable: list[tuple[str, str]] = []
    for root in ("/api", "/apis"):
        document = await client.get(root, accept=AGGREGATED)
        if get_str(document, "kind") == "APIGroupDiscoveryList":
            parsed, stale = parse_aggregated(document)
        else:
            parsed, stale = await _discover_legacy(client, document)
        resources += parsed
        unavailable += stale
    return build_discovery(resources, unavailable=unavailable)


async def _discover_legacy(client: KubeClient, document: JsonObject) -> tuple[list[Resource], list[tuple[str, str]]]:
    """Discover with one request per group version in `document`, for servers without aggregated discovery.

    Returns the resources, and the (group, version) pairs that did not respond.
    """
    if get_str(document, "kind") == "APIVersions":
        names = [("", version) for version in get_list(document, "versions") if isinstance(version, str)]
    else:
        names = [
            (get_str(group, "name"), get_str(version, "version"))
            for group in get_objects(document, "groups")
            for version in get_objects(group, "versions")
        ]
    resources: list[Resource] = []
    unavailable: list[tuple[str, str]] = []
    for group, version in names:
        try:
            response = await client.get(f"/apis/{group}/{version}" if group else f"/api/{version}")
        except TransientError, KindNotServed:
            unavailable.append((group, version))
        else:
            resources += parse_legacy(response)
    return resources, unavailable
