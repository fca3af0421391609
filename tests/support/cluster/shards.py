"""Run sharded managers as processes over many GitSources, and reconstruct from the audit log who wrote what.

Source `s000` has the Sync `s000`, which applies ConfigMaps whose names start with `s000-`.
"""

import asyncio
import math
import os
import re
import shutil
from collections import Counter
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from contextlib import AsyncExitStack, aclosing, asynccontextmanager, suppress
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from gitops_ctl.api.names import (
    ANNOTATION_REQUESTED_AT,
    API_VERSION,
    FIELD_MANAGER_VERDICT,
    PRODUCT_MANAGER,
    SYSTEM_NAMESPACE,
)
from gitops_ctl.app.sharding.leases import FLEET_LEASE, format_shard_lease
from gitops_ctl.app.sharding.plan import get_shard
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE, LEASE, SYNC
from tests.support.cluster.controllers import PLATFORM
from tests.support.cluster.manager_process import GROUPS, USER, Managed, ManagerProcess, put_all
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.waiting import until
from tools.render_install import chart_objects

LEASES = LEASE.path(SYSTEM_NAMESPACE)


@dataclass
class History:
    """Every change to a collection since it was listed."""

    events: list[tuple[str, Any]] = field(default_factory=list)
    objects: dict[str, Any] = field(default_factory=dict)

    async def record(self, client: KubeClient, path: str, version: str) -> None:
        while True:
            stream = client.watch(path, resource_version=version, timeout_s=3600, idle_s=3600)
            try:
                async with aclosing(stream):
                    async for event in stream:
                        version = self._add(event.type, event.object)
            except Unavailable:  # the first fork of a run can block the loop for longer than a connection may take
                await asyncio.sleep(0.1)

    def _add(self, kind: str, obj: Any) -> str:
        if kind != "BOOKMARK":
            self.events.append((kind, obj))
            self.objects[obj["metadata"]["name"]] = obj
        if kind == "DELETED":
            del self.objects[obj["metadata"]["name"]]
        return str(obj["metadata"]["resourceVersion"])


@asynccontextmanager
async def record_history(client: KubeClient, path: str, history: History | None = None) -> AsyncIterator[History]:
    """Record the changes to a collection from now on."""
    history = history or History()
    task = asyncio.create_task(history.record(client, path, (await client.list_all(path)).resource_version))
    try:
        yield history
    finally:
        task.cancel()
        with suppress(asyncio.CancelledError):
            await task  # an incomplete history must not pass for a complete one


@dataclass
class ShardedSite:
    """The sources and managers of one test."""

    managed: Managed
    shards: int
    lease_s: float
    timeout_s: float
    leases: History = field(default_factory=History)
    syncs: History = field(default_factory=History)
    config_maps: History = field(default_factory=History)
    repos: dict[str, RepoBuilder] = field(default_factory=dict)

    @property
    def namespace(self) -> str:
        return self.managed.tenant.namespace

    async def start(self, mark: str, *options: str, shards: int = 0) -> ManagerProcess:
        options = ("--allow-file-urls", f"--shards={shards or self.shards}", *options)
        return await self.managed.start(mark, lease_s=self.lease_s, options=options)

    def get_shard(self, source: str) -> int:
        return get_shard(NamespacedName(self.namespace, source), count=self.shards)

    def pick_names(self, shards: Iterable[int]) -> list[str]:
        """Return the name of a new source in each of these shards."""
        names = (f"s{number:03}" for number in range(1000))
        return [next(name for name in names if self.get_shard(name) == shard) for shard in shards]

    def get_holder(self, lease: str) -> str:
        return parse_holder(self.leases.objects.get(lease, {"spec": {}}))

    def get_source_holder(self, source: str) -> str:
        return self.get_holder(format_shard_lease(self.get_shard(source)))

    async def until_balanced(self, *marks: str) -> None:
        def is_balanced() -> bool:
            held = Counter(self.get_holder(format_shard_lease(shard)) for shard in range(self.shards))
            is_even = max(held.values()) - min(held.values()) <= 1
            return set(held) == set(marks) and is_even and self.get_holder(FLEET_LEASE) in marks

        await until(is_balanced, what=f"{marks} share the shards", timeout_s=self.timeout_s)

    def commit(
        self, source: str, files: Mapping[str, str] | None = None, *, delete: Sequence[str] = (), by: str = PLATFORM
    ) -> str:
        """Commit to a source's own repository, which starts as a copy of the tenant's."""
        tenant = self.managed.tenant
        if source not in self.repos:
            self.repos[source] = RepoBuilder(shutil.copytree(tenant.repo.path, self.managed.directory / source))
        author = f"{by} <{by}@example.net>"
        return self.repos[source].commit(files, delete=delete, author=author, signer=tenant.keys[by])

    async def add_source(self, name: str, **spec: Any) -> None:
        admin = self.managed.admin
        template: Any = await admin.get(self.managed.tenant.source_path)
        spec = {"interval": "1h", **{key: template["spec"][key] for key in ("ref", "trust")}, **spec}
        body = {"apiVersion": API_VERSION, "kind": "GitSource", "metadata": {"name": name}}
        url = spec.pop("url", "") or self.repos[name].url
        await admin.create(GIT_SOURCE.path(self.namespace), {**body, "spec": {"url": url, **spec}})

    async def put_sync(self, name: str, *, source: str = "", **spec: Any) -> None:
        await self.managed.tenant.sync(name, **{"sourceRef": {"name": source or name}, "path": "apps", **spec})

    async def poll(self, source: str) -> None:
        patch = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: os.urandom(4).hex()}}}
        await self.managed.admin.patch_merge(GIT_SOURCE.path(self.namespace, source), patch)

    def get_status(self, sync: str) -> Any:
        return self.syncs.objects.get(sync, {}).get("status", {})

    async def until_applied(self, commits: Mapping[str, str]) -> None:
        def list_behind() -> dict[str, Any]:
            statuses = {name: self.get_status(name) for name in commits}
            return {
                name: status.get("conditions")
                for name, status in statuses.items()
                if status.get("lastAppliedRevision") != commits[name] or not is_true(status, "Ready")
            }

        try:
            await until(lambda: not list_behind(), timeout_s=self.timeout_s)
        except AssertionError:
            raise AssertionError(f"{len(list_behind())} Syncs are behind: {str(list_behind())[:3000]}") from None

    async def reconcile_all(self, syncs: Sequence[str]) -> None:
        """Wait until the current holder of each Sync has read its source and compared every object."""
        patch = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: "final"}}}
        for name in syncs:
            await self.managed.admin.patch_merge(SYNC.path(self.namespace, name), patch)
        await until(
            lambda: all(self.get_status(name).get("lastHandledReconcileAt") == "final" for name in syncs),
            what="every Sync has answered",
            timeout_s=self.timeout_s,
        )

    def list_writes(self, resource: str = "") -> list[Any]:
        """Return the managers' writes that were not dry runs, in the order of their arrival."""
        writes = [
            entry
            for entry in self.managed.entries(writes=True)
            if "dryRun" not in entry["requestURI"] and resource in ("", entry["objectRef"]["resource"])
        ]
        return sorted(writes, key=get_received_s)

    def list_tenures(self) -> dict[int, list[tuple[float, float, str]]]:
        writes = self.list_writes("leases")
        return {shard: self._list_lease_tenures(format_shard_lease(shard), writes) for shard in range(self.shards)}

    def _list_lease_tenures(self, name: str, writes: Sequence[Any]) -> list[tuple[float, float, str]]:
        """Return the start, end and holder of each period of a Lease, on the API server's clock.

        The audit log has no bodies. The writes of a Lease are conditional, so the nth that succeeded made its nth version.
        """
        written = [
            entry for entry in writes if entry["objectRef"]["name"] == name and entry["responseStatus"]["code"] < 300
        ]
        holders = [parse_holder(obj) for _, obj in self.leases.events if obj["metadata"]["name"] == name]
        # The holder goes on renewing, and the watch may not have delivered its last writes yet.
        written, unseen = written[: len(holders)], written[len(holders) :]
        assert {get_mark(entry) for entry in unseen} <= {holders[-1]}

        changes = [(0.0, "")]
        for entry, holder in zip(written, holders, strict=True):
            if holder != changes[-1][1]:
                assert get_mark(entry) == (holder or changes[-1][1]), "a replica acquires and releases for itself"
                changes.append((get_received_s(entry), holder))
        ends = [*(start_s for start_s, _ in changes[1:]), math.inf]
        return [(start_s, end_s, holder) for (start_s, holder), end_s in zip(changes, ends, strict=True)]

    def check_writers(self) -> Counter[str]:
        """Assert that each write for a source began and ended while its sender held the shard. Count them by sender.

        A verdict needs the fleet Lease instead, and is not counted.
        """
        by_shard, counts = self.list_tenures(), Counter[str]()
        of_fleet = self._list_lease_tenures(FLEET_LEASE, self.list_writes("leases"))
        for entry in self.list_writes():
            target = entry["objectRef"]
            if target.get("namespace") != self.namespace or target["resource"] == "events":
                continue
            # The tenant's own source is `network`, with the Sync `site` and the ConfigMap `base`.
            source = match[0] if (match := re.match(r"s\d{3}", target["name"])) else "network"
            began_s, ended_s = get_received_s(entry), datetime.fromisoformat(entry["stageTimestamp"]).timestamp()
            is_verdict = f"fieldManager={FIELD_MANAGER_VERDICT}" in entry["requestURI"]
            tenures = of_fleet if is_verdict else by_shard[self.get_shard(source)]
            holders = [holder for start, end, holder in tenures if start < began_s < end]
            after = [start for start, _, holder in tenures if holder and start > began_s]
            assert holders == [get_mark(entry)], (entry["verb"], entry["requestURI"], tenures)
            assert ended_s < min(after, default=math.inf), (entry["verb"], entry["requestURI"])
            if not is_verdict:
                counts[get_mark(entry)] += 1
        return counts


def parse_holder(lease: Any) -> str:
    return str(lease["spec"].get("holderIdentity") or "").partition("/")[0]


def get_mark(entry: Any) -> str:
    """Return the manager that sent a request."""
    return next(group.removeprefix("tests:") for group in entry["user"]["groups"] if group.startswith("tests:"))


def get_received_s(entry: Any) -> float:
    return datetime.fromisoformat(entry["requestReceivedTimestamp"]).timestamp()


@asynccontextmanager
async def run_sharded_site(
    managed: Managed, *, shards: int, lease_s: float = 6.0, timeout_s: float = 90.0
) -> AsyncIterator[ShardedSite]:
    """Give the managers the chart's permissions for `shards`, and remove their Leases and Syncs afterwards."""
    admin, site = managed.admin, ShardedSite(managed, shards, lease_s, timeout_s)
    await set_lease_role(admin, shards)
    watched = (
        (site.leases, LEASES),
        (site.syncs, SYNC.path(site.namespace)),
        (site.config_maps, f"/api/v1/namespaces/{site.namespace}/configmaps"),
    )
    async with AsyncExitStack() as stack:
        for history, path in watched:
            await stack.enter_async_context(record_history(admin, path, history))
        try:
            yield site
        finally:
            for process in managed.processes:
                process.end()
            for name in list(site.leases.objects):
                await admin.delete(f"{LEASES}/{name}")
            await set_lease_role(admin, 1)


async def set_lease_role(admin: KubeClient, shards: int) -> None:
    """Give the managers the Lease permissions that the chart has for this many shards."""
    objects = chart_objects({"shards": shards})
    role = next(obj for obj in objects if (obj["kind"], obj["metadata"]["name"]) == ("Role", "gitops-ctl-lease"))
    await put_all(admin, [role], manager=PRODUCT_MANAGER)
    attributes = {"namespace": SYSTEM_NAMESPACE, "verb": "update", "group": "coordination.k8s.io", "resource": "leases"}
    attributes["name"] = FLEET_LEASE
    review: Any = {"spec": {"user": USER, "groups": list(GROUPS), "resourceAttributes": attributes}}

    async def is_in_force() -> bool:
        response: Any = await admin.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
        return bool(response["status"]["allowed"]) == (shards > 1)

    await until(is_in_force, what="the authorizer knows the Role")
