"""The manager's controller that watches whether the accepted commits are delivered.

It writes nothing. The GitSource controller stores its condition and its results, and the checks controller posts them.
It has its own informers, because with shards the controller of the configurations may run in another replica. The
CiscoDevices are large and change often, so it shares their informer, which each replica has.
"""

import asyncio
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any, Final

import structlog

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.kinds import GitSource, Sync
from gitops_ctl.api.names import DELIVERED, OUR_GROUPS
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.app.on_demand import wait_for_group
from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.objects import CONFIG_PAGE_SIZE
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.source.checks.commit_results import CommitResults, read_results
from gitops_ctl.git.source.checks.commit_status import build_commit_status
from gitops_ctl.git.source.checks.previews import NO_OFFER, ConsentOffer
from gitops_ctl.git.source.checks.stale_commits import StaleCommits
from gitops_ctl.git.source.delivery import Delivery, SourceDelivery
from gitops_ctl.git.source.status import format_error
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.change import DueAnnotation
from gitops_ctl.jobs.state import CommitStage, Key, LiveObjects, get_key
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS, GIT_SOURCE, ROLLOUT, SYNC
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.informer import Informer, InformerState
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.workflows.follow.devices import WatchedDevice, hash_version, trim_device
from gitops_ctl.workflows.follow.due_consents import list_due_annotations, load_offer
from gitops_ctl.workflows.follow.judge import (
    CommitHistory,
    SourceView,
    WatchedConfig,
    assess_commit,
    assess_tip,
    list_recent_commits,
    load_history,
    trim_config,
    trim_object,
)
from gitops_ctl.workflows.follow.objects import ChangedObjects, is_result
from gitops_ctl.workflows.follow.report import build_condition, build_delivery, find_awaited_commit
from gitops_ctl.workflows.follow.rollout_steps import WatchedRollout, trim_rollout
from gitops_ctl.workflows.follow.steps import FollowStep, get_settle_s, get_target_namespace, is_finished

if TYPE_CHECKING:
    from gitops_ctl.devices.nodes.cached import CachedDevice

_Owned = WatchedConfig | WatchedRollout | WatchedDevice

_DEBOUNCE_S: Final = 0.5
_DEBOUNCE_S_PER_OBJECT: Final = 0.004
_DEBOUNCE_S_PER_WRITE: Final = 0.02
_RETRY_S: Final = 2.0
_COMPARISON_RETRY_S: Final = 60.0
_WHOLE_SOURCE: Final = ""

log = structlog.get_logger(__name__)


@dataclass(slots=True)
class _RevisionState:
    """What is known about a source, for as long as its accepted commit and the specs of its Syncs are the same.

    Attributes:
        doubts: by commit, since when it has a failure that may be outdated.
        results: by commit, until the next reconcile.
        offers: by commit, the due annotations and their offer. Its patch takes long to make.
        undelivered: what has changed since the source was last delivered.
        unfinished: while devices are being written, how many have no result yet.
    """

    inputs: tuple[object, ...]
    view: SourceView
    recent: Sequence[str] = ()
    histories: dict[str, CommitHistory] = field(default_factory=dict)
    doubts: dict[str, float] = field(default_factory=dict)
    results: dict[str, Delivery] = field(default_factory=dict)
    offers: dict[str, tuple[tuple[DueAnnotation, ...], ConsentOffer]] = field(default_factory=dict)
    undelivered: ChangedObjects | None = None
    delivery: SourceDelivery | None = None
    unfinished: int = 0


class DeliveryMonitor(ManagedController):
    """Judges the accepted commits of each GitSource whenever it, a Sync, or an object of a job changes.

    Attributes:
        on_condition: called with a source whose stored condition Delivered or `status.commits` is out of date.
        on_progress: called with a source whose commits may have new results.
        get_stale_commits: the checks controller's knowledge of a source's stale commits. Set it before the start.
        configs, others: its informers of device configurations and of the other jobs. The verdicts share them.
    """

    def __init__(
        self,
        shared: SharedDependencies,
        documents: DocumentCache,
        *,
        sources: Informer[JsonObject],
        syncs: Informer[JsonObject],
        disabled: Collection[str] = (),
    ) -> None:
        """`disabled` are the packages of the jobs that this manager does not run. It may not read their kinds."""
        self.on_condition: Callable[[NamespacedName], None] = lambda _source: None
        self.on_progress: Callable[[NamespacedName], None] = lambda _source: None
        self.get_stale_commits: Callable[[NamespacedName], StaleCommits]
        self._shared = shared
        self._documents = documents
        self._sources = sources
        self._syncs = syncs
        self._states: dict[NamespacedName, _RevisionState] = {}
        self._last_delivered: dict[NamespacedName, str] = {}
        self._commits: dict[NamespacedName, CommitResults] = {}
        self._devices: dict[ObjectId, WatchedDevice] = {}
        self._device_informer: Informer[CachedDevice] | None = None
        self.configs = {
            kind: Informer(
                shared.client,
                resource,
                trim=trim_config,
                namespace=shared.namespace,
                timing=shared.timing,
                page_size=CONFIG_PAGE_SIZE,
            )
            for kind, resource in DEVICE_CONFIGS.items()
        }
        watch = partial(Informer, shared.client, namespace=shared.namespace, timing=shared.timing)
        self._rollouts: Informer[WatchedRollout] = watch(ROLLOUT, trim=trim_rollout)
        self._has_devices = "devices.config" not in disabled
        kinds = (kind for kind in registry.KINDS if is_result(kind) and kind.package not in disabled)
        resources = dict.fromkeys(resource for kind in kinds for resource in (kind.resource, *kind.related))
        self.others = {resource: watch(resource, trim=trim_object) for resource in resources}
        self._objects = {resource: item for resource, item in self.others.items() if resource.gvk.group in OUR_GROUPS}

        builder = ControllerBuilder("delivery", shared.client, workers=2)
        self.queue = builder.queue
        self._add_watches(builder)
        super().__init__(builder.build(self.reconcile))
        shared.revisions.subscribe(self._enqueue)

    def _add_watches(self, builder: ControllerBuilder) -> None:
        builder.shares(self._sources, self._on_source_change)
        builder.shares(self._syncs, self._on_sync_change)
        if self._has_devices:
            for informer in self.configs.values():
                builder.watches(informer, self._on_owned_change)
            builder.watches(self._rollouts, self._on_owned_change)
        for resource, other in self.others.items():
            if resource in self._objects:
                builder.watches(other, self._on_object_change)
            else:
                builder.runs(partial(self._watch_once_installed, other))

    def share_devices(self, informer: Informer[CachedDevice]) -> None:
        """Judge the CiscoDevices too. Their controller runs `informer`, once the cluster has a device."""
        self._device_informer = informer
        informer.add_handler(self._on_device_change)

    async def _watch_once_installed(self, informer: Informer[JsonObject]) -> None:
        """Run the informer of another project's kind. Most clusters lack it, and that is not worth a warning."""
        await wait_for_group(self._shared.client, informer.resource.gvk.group)
        self._objects[informer.resource] = informer
        informer.add_handler(self._on_object_change)
        await informer.run()

    def get_live_objects(self) -> LiveObjects | None:
        """Return the GitSources, the Syncs and the objects of the other jobs, or None while a cache is incomplete."""
        if not self.is_usable:
            return None
        informers = {GIT_SOURCE: self._sources, SYNC: self._syncs, **self._objects}
        objects: dict[str, Mapping[Key, JsonObject]] = {
            resource.gvk.kind: dict(informer.cache.items())
            for resource, informer in informers.items()
            if informer.usable
        }
        return LiveObjects(self._shared.client.clock.wall(), objects)

    def get_delivery(self, key: NamespacedName) -> SourceDelivery | None:
        """Return the latest result for a whole source, or None if there is none yet."""
        state = self._states.get(key)
        return state.delivery if state else None

    async def list_recent(self, key: NamespacedName) -> Sequence[str]:
        """Return the latest accepted commits of the branch, oldest first. Empty while they are unknown."""
        if (state := self._get_current(key)) is None:
            return ()
        view = state.view
        if not state.recent:
            state.recent = await self._read(key, lambda store: list_recent_commits(store, view.source, view.tip)) or ()
        return state.recent

    async def judge(self, key: NamespacedName, commit: str) -> Delivery | None:
        """Return how far an accepted commit got, or None while that is uncertain."""
        state = self._get_current(key)
        if state is None or commit not in await self.list_recent(key):
            return None
        # A reconcile may replace both while this one waits.
        view = state.view
        results = state.results
        if commit in results:
            return results[commit]

        history = state.histories.get(commit) or await self._read(
            key, lambda store: load_history(store, view, commit, cache=self._documents)
        )
        if history is None:
            return None
        state.histories[commit] = history

        steps = await asyncio.to_thread(assess_commit, view, history)
        if self._is_doubtful(key, state, commit, steps, keeps_spec=any(history.scope.configs.values())):
            return None
        due = await asyncio.to_thread(list_due_annotations, view, history, steps)
        if (offer := await self._load_offer(key, state, commit, due)) is None:
            return None
        delivery = await asyncio.to_thread(build_delivery, commit, steps, offer)
        devices = [step for step in steps if step.is_device]
        is_replaced = bool(devices) and all(step.is_replaced for step in devices)
        if history.rollouts:
            is_replaced = history.removed_rollouts >= history.rollouts
        is_applied = all(sync.status.last_applied_revision == view.tip for sync in view.syncs)
        is_final = delivery.state == "failure" and is_replaced and is_applied and is_finished(steps)

        # Where no result is recorded, an earlier failure has to stand.
        is_recorded = all(step.stage is not CommitStage.NOT_ASSESSED for step in devices) or commit == view.tip
        results[commit] = replace(delivery, is_final=is_final, has_devices=delivery.has_devices and is_recorded)
        return results[commit]

    async def _load_offer(
        self, key: NamespacedName, state: _RevisionState, commit: str, due: tuple[DueAnnotation, ...]
    ) -> ConsentOffer | None:
        """Return the offer of a commit's due annotations, or None if Git cannot be read."""
        if not due:
            return NO_OFFER
        known = state.offers.get(commit)
        if known is not None and known[0] == due:
            return known[1]
        offer = await self._read(key, partial(load_offer, view=state.view, due=due, cache=self._documents))
        if offer is not None:
            state.offers[commit] = (due, offer)
        return offer

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Take a new view of a source, judge it as a whole, and tell the other controllers."""
        source = view_as(GitSource, self._sources.cache.get(key))
        held = self._shared.held
        if source.status.accepted is None or (held is not None and not held.holds(key)):
            self._states.pop(key, None)
            self._last_delivered.pop(key, None)
            self._commits.pop(key, None)
            return None
        if (live := self.get_live_objects()) is None:
            return _RETRY_S

        view = self._build_view(key, source, source.status.accepted.revision, live)
        state = self._states.get(key)
        if (state is None or _list_applied(state.view) != _list_applied(view)) and await self._is_cache_behind(view):
            return _RETRY_S

        specs = {sync.metadata.name: get_json(sync.spec) for sync in view.syncs}
        inputs = (source.metadata.uid, view.tip, specs)
        if state is None or state.inputs != inputs:
            state = self._states[key] = _RevisionState(inputs, view)
        state.view = view
        state.results = {}
        if (undelivered := await self._load_undelivered(key, state)) is None:
            return _RETRY_S
        self.on_progress(key)
        return await self._update_delivery(key, state, undelivered)

    async def _update_delivery(
        self, key: NamespacedName, state: _RevisionState, undelivered: ChangedObjects
    ) -> float | None:
        """Judge a source as a whole, and its last commits. Return the seconds until that is due again, if at all."""
        view = state.view
        commits = self._commits.get(key)
        if commits is None or commits.uid != view.source.metadata.uid:
            commits = self._commits[key] = CommitResults(view.source, self, self.get_stale_commits(key))
        steps = None
        if view.configs or view.devices or view.list_objects():
            steps = await asyncio.to_thread(assess_tip, view, undelivered)
            stages = [step.stage for step in steps if step.is_device and not step.stage.is_final]
            state.unfinished = len(stages) if CommitStage.WRITING in stages else 0

        # Old commits may take long to judge, and a condition that is no longer True must not wait for that.
        if (stored := _get_stored_condition(view.source)) and stored.status == "True":
            self._publish(key, state, steps, commits)
        await commits.update(view.source, build_commit_status(get_json(view.source), map(get_json, view.syncs)))
        self._publish(key, state, steps, commits)
        return _COMPARISON_RETRY_S if commits.needs_retry else None

    async def _load_undelivered(self, key: NamespacedName, state: _RevisionState) -> ChangedObjects | None:
        """Return the changes since the last delivered commit, if a device or an input needs them. None if unknown."""
        view = state.view
        if not view.devices and not any(kind.inputs for kind, _ in view.list_objects()):
            return ChangedObjects()
        if state.undelivered is None:
            load = partial(load_history, view=view, commit=view.tip, cache=self._documents)
            history = await self._read(key, partial(load, base=self._last_delivered.get(key, "")))
            state.undelivered = history.scope.objects if history else None
        if state.undelivered is None and (stored := _get_stored_condition(view.source)) and stored.status == "True":
            return ChangedObjects()  # the inputs were read, and a later failure must not wait for Git
        return state.undelivered

    def _publish(
        self, key: NamespacedName, state: _RevisionState, steps: Sequence[FollowStep] | None, commits: CommitResults
    ) -> None:
        """Hand the condition and the results to the GitSource controller. `steps` is None with only plain objects."""
        view = state.view
        stored = _get_stored_condition(view.source)
        condition = None
        if steps is not None:
            is_doubtful = self._is_doubtful(key, state, _WHOLE_SOURCE, steps, keeps_spec=True)
            if not is_doubtful or (stored is not None and stored.status == "True"):
                condition = build_condition(find_awaited_commit(view.tip, steps, commits.unfinished), steps)
                if condition.status == "True":
                    self._last_delivered[key] = view.tip
            elif state.delivery is not None:
                condition = state.delivery.condition
            else:
                return

        delivery = SourceDelivery(view.tip, condition, commits.results)
        is_new = delivery != state.delivery
        state.delivery = delivery
        has_same_results = commits.results == read_results(view.source)
        if is_new and not (has_same_results and condition == stored):
            self.on_condition(key)

    def _is_doubtful(
        self, key: NamespacedName, state: _RevisionState, commit: str, steps: Sequence[FollowStep], *, keeps_spec: bool
    ) -> bool:
        """Return True while the result may be older than the commit, as `follow` does, and judge again later."""
        failed = [step for step in steps if step.stage.is_failure]
        if not failed and is_finished(steps):
            failed = [step for step in steps if step.has_unproven_input]
        if not failed or not all(step.is_doubtful(keeps_spec=keeps_spec) for step in failed):
            state.doubts.pop(commit, None)
            return False
        now_s = self._shared.client.clock.boot_s()
        left_s = state.doubts.setdefault(commit, now_s) + get_settle_s(*failed) - now_s
        if left_s > 0:
            self.queue.add_after(key, left_s)
        return left_s > 0

    async def _is_cache_behind(self, view: SourceView) -> bool:
        """Return True if a Sync has applied a spec that the view lacks. The old one would pass as delivered."""
        rollouts = {key: rollout.generation for key, rollout in self._rollouts.cache.items()}
        devices = dict(self._devices)
        for group, kind, namespace in {key[:3] for key in view.configs}:
            cache = self.configs[kind].cache
            known = {key.name: config.generation for key, config in cache.items() if key.namespace == namespace}
            path = DEVICE_CONFIGS[kind].path(namespace)
            listed = await self._shared.client.collect(path, keep=_read_generation, metadata_only=True)
            for name, generation in listed.items:
                own = view.configs.get(ObjectId(group, kind, namespace, name))
                if name not in known or (own is not None and own.generation != generation):
                    return True
        if await self._are_devices_behind(view, devices):
            return True
        return await self._are_rollouts_behind(view, rollouts) or await self._are_objects_behind(view)

    async def _are_devices_behind(self, view: SourceView, known: Mapping[ObjectId, WatchedDevice]) -> bool:
        owners = view.owners

        def is_behind(device: JsonObject) -> bool:
            cached = known.get(ObjectId(*DEVICE.gvk.group_kind, *get_key(device)))
            return get_owning_sync(device) in owners and (cached is None or cached.version != hash_version(device))

        if self._device_informer is None or not self._device_informer.usable:
            return False
        namespaces = {key.namespace for key in (*view.devices, *view.configs)}
        for namespace in namespaces | set(map(get_target_namespace, view.syncs)):
            listed = await self._shared.client.collect(DEVICE.path(namespace), keep=is_behind, metadata_only=True)
            if any(listed.items):
                return True
        return False

    async def _are_objects_behind(self, view: SourceView) -> bool:
        for resource, namespace in {(kind.resource, get_key(obj)[0]) for kind, obj in view.list_objects()}:
            path = resource.path(namespace)
            listed = await self._shared.client.collect(path, keep=_read_generation, metadata_only=True)
            for name, generation in listed.items:
                if get_int(view.live.get_object(resource, namespace, name), "metadata", "generation") != generation:
                    return True
        return False

    async def _are_rollouts_behind(self, view: SourceView, known: Mapping[NamespacedName, int]) -> bool:
        if not self._rollouts.usable:
            return False
        for namespace in {key.namespace for key in view.configs} | {key.namespace for key in view.rollouts}:
            path = ROLLOUT.path(namespace)
            listed = await self._shared.client.collect(path, keep=_read_generation, metadata_only=True)
            if any(known.get(NamespacedName(namespace, name)) != generation for name, generation in listed.items):
                return True
        return False

    @property
    def is_usable(self) -> bool:
        """Return True if the caches are complete. An installation may lack the CRD of a kind, or the right to it."""
        unused = (InformerState.ABSENT, InformerState.FORBIDDEN)
        devices: list[Informer[Any]] = [*self.configs.values(), self._rollouts] if self._has_devices else []
        if self._device_informer is not None:
            devices.append(self._device_informer)
        informers = [*devices, *self._objects.values()]
        in_use = (item for item in informers if item.cache or item.health.state not in unused)
        return self._syncs.usable and all(informer.usable for informer in in_use)

    def _build_view(self, key: NamespacedName, source: GitSource, tip: str, live: LiveObjects) -> SourceView:
        syncs = [view_as(Sync, obj) for _, obj in self._syncs.cache.items() if _get_source_key(obj) == key]
        configs = {
            config.id: config
            for informer in self.configs.values()
            for _, config in informer.cache.items()
            if config.owner is not None and (config.owner.namespace, config.owner.source) == key
        }
        rollouts = {
            name: rollout
            for name, rollout in self._rollouts.cache.items()
            if rollout.owner is not None and (rollout.owner.namespace, rollout.owner.source) == key
        }
        devices = {
            name: device
            for name, device in self._devices.items()
            if device.owner is not None and (device.owner.namespace, device.owner.source) == key
        }
        return SourceView(source, tip, syncs, configs, rollouts, live, self._has_devices, devices)

    def _get_current(self, key: NamespacedName) -> _RevisionState | None:
        """Return the state of a source if it is about the published revision."""
        state = self._states.get(key)
        revision = self._shared.revisions.get(key)
        return state if state and revision and revision.commit == state.view.tip else None

    async def _read[T](self, key: NamespacedName, read: Callable[[ObjectStore], T]) -> T | None:
        """Read from the source's clone in a thread. Return None if that fails."""
        if (revision := self._shared.revisions.get(key)) is None:
            return None

        def run() -> T:
            with self._shared.reader.open_store(revision) as store:
                return read(store)

        try:
            return await asyncio.to_thread(run)
        except GitopsError as error:
            log.warning("commit not followed", source=str(key), error=format_error(error))
            return None

    def _on_source_change(self, change: CacheChange[JsonObject]) -> None:
        self._enqueue(change.key)
        self._enqueue_owners(filter(None, change.values))

    def _on_sync_change(self, change: CacheChange[JsonObject]) -> None:
        for sync in filter(None, change.values):
            self._enqueue(_get_source_key(sync))
        self._enqueue_owners(filter(None, change.values))

    def _on_object_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = change.values
        if old == new:
            return
        # The verdict on an object also depends on its neighbors, such as that on a config on its controller.
        cached = (obj for informer in self._objects.values() for _, obj in informer.cache.items())
        neighbors = (obj for obj in cached if change.key.namespace and get_key(obj)[0] == change.key.namespace)
        self._enqueue_owners((*filter(None, change.values), *neighbors))

    def _enqueue_owners(self, objects: Iterable[JsonObject]) -> None:
        for key in {NamespacedName(owner.namespace, owner.source) for owner in filter(None, map(parse_owner, objects))}:
            self._enqueue(key)

    def _on_device_change(self, change: CacheChange[CachedDevice]) -> None:
        old, new = change.values
        if old is not None and new is not None and old.structure_key == new.structure_key:
            return  # only its health evidence is new
        name = ObjectId(*DEVICE.gvk.group_kind, *change.key)
        before = self._devices.pop(name, None)
        if new is not None:
            self._devices[name] = trim_device(new.unpack())
        self._enqueue_changed(before, self._devices.get(name))

    def _on_owned_change(self, change: CacheChange[WatchedConfig] | CacheChange[WatchedRollout]) -> None:
        self._enqueue_changed(*change.values)

    def _enqueue_changed(self, old: _Owned | None, new: _Owned | None) -> None:
        if old == new:
            return
        for item in (old, new):
            if item is not None and item.owner is not None:
                self._enqueue(NamespacedName(item.owner.namespace, item.owner.source))

    def _enqueue(self, key: NamespacedName) -> None:
        """Queue a source after a delay that grows with its size, because each reconcile looks at all its objects.

        It grows further while many devices have yet to be written, since the result is then far off.
        """
        state = self._states.get(key)
        size = len(state.view.syncs) + len(state.view.configs) if state else 0
        unfinished = state.unfinished if state else 0
        self.queue.add_after(key, _DEBOUNCE_S + size * _DEBOUNCE_S_PER_OBJECT + unfinished * _DEBOUNCE_S_PER_WRITE)


def _read_generation(obj: JsonObject) -> tuple[str, int]:
    return get_str(obj, "metadata", "name"), get_int(obj, "metadata", "generation")


def _get_source_key(sync: JsonObject) -> NamespacedName:
    return NamespacedName(get_str(sync, "metadata", "namespace"), get_str(sync, "spec", "sourceRef", "name"))


def _list_applied(view: SourceView) -> dict[str, str | None]:
    return {sync.metadata.name: sync.status.last_applied_revision for sync in view.syncs}


def _get_stored_condition(source: GitSource) -> Condition | None:
    stored = find_condition(source.status.conditions, DELIVERED)
    return Condition(DELIVERED, stored.status, stored.reason, stored.message) if stored else None
