"""Read and cache what the web pages show, from the cluster and the checkouts. Reads happen only on request."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Final

from gitops_ctl.core.errors import Forbidden, NotFound, Unavailable
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.core.lru import LruCache
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.jobs.state import Key, get_key
from gitops_ctl.kube import resources
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.sync.explain.model import CheckoutComparison
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.web.changes import ShownChange, ShownConfiguration, show_configuration
from gitops_ctl.web.commit_changes import CommitChanges, CommitChangesReader, CommitContent
from gitops_ctl.web.commit_progress import CommitTracker
from gitops_ctl.web.commits import CommitReader, CommitRow, SourceHistory, find_checkout, read_subjects
from gitops_ctl.web.device_groups import DeviceGroups, read_device_groups
from gitops_ctl.web.device_history import DeviceTimeline, read_approvals, read_timeline
from gitops_ctl.web.devices import DeviceRow, build_device_rows
from gitops_ctl.web.objects import HealthReader, fetch_declaring_files
from gitops_ctl.web.snapshot import Snapshot, fetch_snapshot
from gitops_ctl.web.waits import Wait, list_waits
from gitops_ctl.workflows.approvals.writes import CommitApproval
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit
from gitops_ctl.workflows.status.manager import fetch_manager_hint

STATE_DEADLINE_S: Final = 30.0
FRESH_S: Final = 2.0
"""How long one reading serves all open pages."""
LARGE_FLEET: Final = 200
"""From so many devices, a reading takes long enough that a page should not wait for it."""
_LARGE_FLEET_MAX_AGE_S: Final = 15.0
GROUPS_WAIT_S: Final = 1.0
"""How long a page waits for the groups of a new commit. In a large repository, a later refresh shows them."""
_GROUPS_RETRY_S: Final = 15.0
_TIMELINE_FRESH_S: Final = 15.0
"""A timeline may need a fetch."""


SyncComparer = Callable[[KubeClient, NamespacedName, Path, str], Awaitable[CheckoutComparison]]
"""Compares a Sync with a revision in a checkout, as `gitops-ctl diff` does."""


@dataclass(frozen=True, slots=True)
class ViewOptions:
    """The command-line settings of the web UI.

    Attributes:
        namespace: the only one that is shown; all if it is empty.
        kubeconfig, context: added to the commands on a page, so that they reach the same cluster.
        directories: the checkouts.
        as_sync: `compare_sync` impersonates the Sync's ServiceAccount.
        server, user: shown in the header.
        history: the location of the configuration history, if one is known.
    """

    compare_sync: SyncComparer
    namespace: str = ""
    kubeconfig: Path | None = None
    context: str | None = None
    directories: tuple[Path, ...] = ()
    as_sync: bool = False
    server: str = ""
    user: str = ""
    history: str = ""

    @property
    def cluster_options(self) -> tuple[str, ...]:
        """The options with which another command reaches the same cluster, from any directory."""
        kubeconfig = self.kubeconfig
        context = self.context
        return (
            *(("--kubeconfig", str(kubeconfig.absolute())) if kubeconfig else ()),
            *(("--context", context) if context else ()),
        )


@dataclass(frozen=True)
class ClusterState:
    """A snapshot of the cluster, what its objects wait for, and a warning if the manager is not running."""

    snapshot: Snapshot
    waits: tuple[Wait, ...]
    manager_hint: str = ""

    @cached_property
    def devices(self) -> Mapping[Key, DeviceRow]:
        return build_device_rows(self.snapshot)

    @cached_property
    def commits(self) -> CommitTracker:
        return CommitTracker(self.snapshot)

    def list_waits(self, *items: JsonObject) -> list[Wait]:
        """Return the waits of these summaries that need a person."""
        return [wait for wait in self.waits if wait.steps and any(wait.item is item for item in items)]


class _GroupCache:
    """Caches the groups of the devices, read from the checkouts in the background.

    They are read again when an accepted commit or the set of configurations changes, or some time after a failure.
    """

    def __init__(self, directories: Sequence[Path]) -> None:
        self._directories = directories
        self._groups = DeviceGroups(notice="The groups are being read from the clone.")
        self._task: asyncio.Task[DeviceGroups] | None = None
        self._version: object = None
        self._started_s = 0.0

    async def read(self, snapshot: Snapshot, *, now_s: float) -> DeviceGroups:
        self._collect()
        sources = snapshot.get_objects(resources.GIT_SOURCE)
        accepted = {key: get_accepted_commit(source) for key, source in sources.items()}
        version = accepted, set(snapshot.configs)
        is_retry_due = bool(self._groups.notice) and now_s - self._started_s >= _GROUPS_RETRY_S
        if self._task is None and (version != self._version or is_retry_due):
            configs: dict[Key, list[JsonObject]] = {}
            for config in snapshot.configs.values():
                if (owner := parse_owner(config)) and accepted.get(key := (owner.namespace, owner.source)):
                    configs.setdefault(key, []).append(config)
            owned = [(sources[key], items) for key, items in configs.items()]
            self._version = version
            self._started_s = now_s
            self._task = asyncio.create_task(asyncio.to_thread(read_device_groups, self._directories, owned))
            await asyncio.wait([self._task], timeout=GROUPS_WAIT_S)
            self._collect()
        return self._groups

    def _collect(self) -> None:
        if (task := self._task) is not None and task.done():
            self._task = None
            self._groups = task.result()


class ViewReader:
    """Reads the cluster and the checkouts for the pages, with one user's permissions, and caches the results."""

    def __init__(self, client: KubeClient, options: ViewOptions) -> None:
        self.client = client
        self.options = options
        self.health = HealthReader(client)
        self._histories = CommitReader(options.directories)
        self._changes = CommitChangesReader(options.directories)
        self._state: tuple[float, ClusterState] | None = None
        self._reading: asyncio.Task[ClusterState] | None = None
        self._groups = _GroupCache(options.directories)
        self._timelines: LruCache[Key, tuple[float, DeviceTimeline]] = LruCache(32)
        self._timeline_lock = asyncio.Lock()
        self._git_lock = asyncio.Lock()
        self._diff_lock = asyncio.Lock()

    def close(self) -> None:
        self.health.close()
        if self._reading is not None:
            self._reading.cancel()

    async def read_state(self) -> ClusterState:
        """Return the cluster's state, from a cache if that is at most `FRESH_S` old. Concurrent requests share a read.

        For a large fleet, a cached state up to 15 seconds old is returned while the next read runs. A failed read
        clears the cache, so a page does not go on showing old states without its error.

        Raises:
            GitopsError: the cluster is unreachable, or rejects the credentials.
        """
        read_s, state = self._state or (0.0, None)
        age_s = self.client.clock.boot_s() - read_s
        if state is not None and age_s < FRESH_S:
            return state
        if self._reading is None or self._reading.done():
            self._reading = asyncio.create_task(self._fetch_state())
            self._reading.add_done_callback(self._keep_reading)
        if state is not None and len(state.devices) >= LARGE_FLEET and age_s < _LARGE_FLEET_MAX_AGE_S:
            return state
        return await asyncio.shield(self._reading)

    def _keep_reading(self, reading: asyncio.Task[ClusterState]) -> None:
        """Cache the state of a finished reading. A failure clears the cache, so the next request sees the error."""
        has_failed = reading.cancelled() or reading.exception() is not None
        self._state = None if has_failed else (self.client.clock.boot_s(), reading.result())

    async def read_devices(self, state: ClusterState) -> tuple[Mapping[Key, DeviceRow], str]:
        """Return the devices with their groups, and a notice if groups are missing."""
        groups = await self._groups.read(state.snapshot, now_s=self.client.clock.boot_s())
        rows = {key: replace(row, groups=groups.by_device.get(key, ())) for key, row in state.devices.items()}
        return rows, groups.notice

    async def read_subjects(self, state: ClusterState, commits: Iterable[str]) -> Mapping[str, str]:
        """Return the subject line of each commit that is in a checkout of a source that the viewer may list."""
        sources = list(state.snapshot.get_objects(resources.GIT_SOURCE).values())
        return await asyncio.to_thread(read_subjects, self.options.directories, sources, set(commits) - {""})

    async def read_approvals(
        self, state: ClusterState, configs: Iterable[JsonObject], commits: Iterable[str]
    ) -> Mapping[str, CommitApproval]:
        """Return who wrote and approved each commit, by the source of these configurations, if the viewer may list it."""
        sources = state.snapshot.get_objects(resources.GIT_SOURCE)
        keys = ((owner.namespace, owner.source) for owner in map(parse_owner, configs) if owner)
        source = next((sources[key] for key in keys if key in sources), EMPTY)
        async with self._git_lock:
            return await asyncio.to_thread(read_approvals, self.options.directories, source, set(commits) - {""})

    async def read_history(self, source: JsonObject) -> SourceHistory:
        async with self._git_lock:
            return await asyncio.to_thread(self._histories.read, source, now=self.client.clock.wall())

    async def read_timeline(self, device: Key) -> DeviceTimeline:
        options = self.options
        clock = self.client.clock
        async with self._timeline_lock:
            if (known := self._timelines.get(device)) is None or clock.boot_s() - known[0] >= _TIMELINE_FRESH_S:
                timeline = await asyncio.to_thread(read_timeline, NamespacedName(*device), location=options.history)
                self._timelines.put(device, known := (clock.boot_s(), timeline))
            return known[1]

    async def read_commit(self, source: JsonObject, commit: str) -> CommitRow | None:
        async with self._git_lock:
            return await asyncio.to_thread(self._histories.find, source, commit, now=self.client.clock.wall())

    async def read_commit_content(self, source: JsonObject, commit: str) -> CommitContent:
        async with self._diff_lock:
            return await asyncio.to_thread(self._changes.read, source, commit)

    async def show_changes(self, changes: CommitChanges, specs: Sequence[DeclaredSpec]) -> list[ShownChange]:
        async with self._diff_lock:
            return await asyncio.to_thread(changes.show, specs)

    async def read_configuration(self, config: JsonObject) -> ShownConfiguration:
        """Fetch a whole device configuration, and format its data and its pending changes for a page.

        `config` comes from a snapshot, which omits the data. The object is listed by its name, which needs no
        permission beyond that of the snapshot.

        Raises:
            GitopsError: it is gone, or cannot be read.
        """
        namespace, name = get_key(config)
        kind = get_str(config, "kind")
        path = resources.DEVICE_CONFIGS[kind].path(namespace)
        listed = await self.client.collect(path, keep=lambda obj: obj, field_selector=f"metadata.name={name}")
        if not listed.items:
            raise NotFound(f"there is no {kind} {namespace}/{name}", hint="it has just been deleted")
        return await asyncio.to_thread(show_configuration, listed.items[0], now=self.client.clock.wall())

    async def read_diff(self, sync: JsonObject, source: JsonObject) -> CheckoutComparison:
        """Compare a Sync's documents at its source's accepted commit with the cluster, by dry runs.

        The documents come from a checkout's Git objects, not from its work tree.

        Raises:
            GitopsError: no revision is accepted, no checkout has it, or the Sync's documents cannot be read.
        """
        namespace, name = get_key(sync)
        revision = get_accepted_commit(source)
        if not revision:
            raise NotFound("its source has no accepted commit", hint="see the page of the source")
        directory = await asyncio.to_thread(find_checkout, self.options.directories, source)
        async with self._diff_lock:
            return await self.options.compare_sync(self.client, NamespacedName(namespace, name), directory, revision)

    async def _fetch_state(self) -> ClusterState:
        try:
            async with asyncio.timeout(STATE_DEADLINE_S):
                return await self._build_state(await fetch_snapshot(self.client, namespace=self.options.namespace))
        except TimeoutError:
            raise Unavailable(f"the API server did not answer within {STATE_DEADLINE_S:g} s") from None

    async def _build_state(self, snapshot: Snapshot) -> ClusterState:
        inventories: dict[Key, Mapping[ObjectId, str]] = {}
        waits = [
            wait.with_file(await self._find_file(wait, snapshot, inventories)) if wait.needs_file else wait
            for wait in list_waits(snapshot)
        ]
        managed = snapshot.list_summaries(resources.GIT_SOURCE, resources.SYNC)
        return ClusterState(snapshot, tuple(waits), await fetch_manager_hint(self.client, managed) if managed else "")

    async def _find_file(self, wait: Wait, snapshot: Snapshot, inventories: dict[Key, Mapping[ObjectId, str]]) -> str:
        obj = snapshot.objects[get_str(wait.item, "kind")][get_key(wait.item)]
        owner = parse_owner(obj)
        if owner is None:
            return ""
        key = (owner.namespace, owner.sync)
        if key not in inventories:
            try:
                inventories[key] = await fetch_declaring_files(self.client, *key)
            except Forbidden:
                inventories[key] = {}
        return inventories[key].get(ObjectId.from_object(obj), "")
