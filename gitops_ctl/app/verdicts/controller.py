"""The manager's controller that judges every object, and is the only writer of `status.verdict`.

It reads the informers of other controllers. With shards it runs on the replica that has the fleet Lease, as the grants
do, because the write of a grant carries the verdict of its device. Metrics and notifications read its results.
"""

import asyncio
import math
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Final, Protocol

import structlog

from gitops_ctl.api.names import FIELD_MANAGER_VERDICT, OUR_GROUPS, VERDICT_FIELD
from gitops_ctl.api.summary import summarize
from gitops_ctl.app.verdicts.caches import CachedKind, ConfigsByDevice
from gitops_ctl.app.verdicts.crds import CRD_RETRY_S, CrdState, CrdStates
from gitops_ctl.app.verdicts.plan import MAX_LAG_S, plan_delay_s
from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.core.errors import Conflict, GitopsError, NotFound
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.holds import has_unlisted_holds, index_holds
from gitops_ctl.jobs.judgement import JudgedObject, Verdict
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.jobs.verdict import judge_object
from gitops_ctl.kube.merge_patch import apply_merge_patch
from gitops_ctl.kube.resources import (
    DEVICE,
    DEVICE_CONFIGS,
    IOSXE_TELEMETRY,
    PROPOSAL,
    ROLLOUT,
    SYNC,
    UPGRADE,
    Resource,
)
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.status import Precondition, patch_status

if TYPE_CHECKING:
    from gitops_ctl.app.verdicts.fleet import FleetCaches
    from gitops_ctl.devices.config.controller import ConfigController
    from gitops_ctl.devices.nodes.controller import ManagedTopologyController

_WORKER_KINDS: Final = (*DEVICE_CONFIGS, IOSXE_TELEMETRY.gvk.kind)
"""The kinds whose status a network worker writes, so that it stays as it was when that dies."""
_DEBOUNCE_S: Final = 0.25
_DEBOUNCE_S_PER_OBJECT: Final = 0.005
"""A change of a whole fleet is judged less often, which bounds its share of the CPU."""
_RETRY_S: Final = 2.0
_OWNER_PATIENCE_S: Final = 10.0

log = structlog.get_logger(__name__)


class StatusOwner(Protocol):
    """A controller that writes the rest of the status of its kind."""

    queue: AsyncQueue[NamespacedName]

    @property
    def informer(self) -> Informer[JsonObject]: ...


class VerdictController(ManagedController):
    """Judges an object whenever it, a related object or the time has changed, and stores a verdict that lasts."""

    def __init__(self, shared: SharedDependencies, others: Iterable[CachedKind], *owners: StatusOwner) -> None:
        """`owners` are the controllers of the GitSources, Syncs and Proposals, and `others` the caches of other kinds."""
        self._shared = shared
        self._kinds: dict[str, CachedKind] = {}
        self._owners = {owner.informer.resource.gvk.kind: owner for owner in owners}
        self._fleet: FleetCaches | None = None
        self._has_fleet = asyncio.Event()
        self._judged: dict[NamespacedName, JudgedObject] = {}
        self._unjudged: set[NamespacedName] = set()
        self._differs_since_s: dict[NamespacedName, float] = {}
        self._configs = ConfigsByDevice()
        self._crds = CrdStates(shared.client)
        self.on_judged: Callable[[JudgedObject | None, JudgedObject], None] = lambda _old, _new: None
        """Gets each new verdict, with the one before it. It runs after the reconcile, which it cannot fail."""

        builder = ControllerBuilder("verdict", shared.client, workers=4)
        self.queue = builder.queue
        for cached in (*(CachedKind(owner.informer) for owner in owners), *others):
            self._watch(cached)
        builder.runs(self._run_fleet_informers)
        super().__init__(builder.build(self.reconcile))

    def add_fleet(
        self,
        devices: ManagedTopologyController,
        configs: ConfigController,
        trim: Callable[[JsonObject], JsonObject],
    ) -> None:
        """Judge the devices and rollouts too, and let the grants carry verdicts. `trim` cuts a rollout for its cache."""
        from gitops_ctl.app.verdicts.fleet import FleetCaches  # noqa: PLC0415 - only with devices

        self._fleet = FleetCaches(self._shared, devices, configs, trim)
        for cached in (self._fleet.devices, *self._fleet.own):
            self._watch(cached)
        self._fleet.workers.add_handler(self._on_worker_change)
        configs.send_verdicts(self.add_verdict)
        self._has_fleet.set()

    def list_judged(self) -> Iterator[JudgedObject]:
        """Yield the latest verdict on each object. A device that works has none; its configuration has."""
        return iter(self._judged.values())

    def list_unjudged(self) -> set[NamespacedName]:
        """Return the objects that have no verdict yet, such as after a start. They are not known to be well."""
        return {_parse_item(item)[1] for item in self._unjudged}

    def list_complete_kinds(self) -> list[str]:
        """Return the kinds of which every object has a verdict."""
        incomplete = {_parse_item(item)[0] for item in self._unjudged}
        return [name for name, cached in self._kinds.items() if cached.informer.usable and name not in incomplete]

    async def reconcile(self, item: NamespacedName) -> float | None:
        """Judge one object, and store the verdict if it is due. Return the seconds until it is judged again."""
        name, key = _parse_item(item)
        cached = self._kinds[name]
        resource = cached.informer.resource
        crd = await self._crds.fetch(resource) if key in cached.informer.cache else None
        if (entry := cached.informer.cache.get_entry(key)) is None:
            self._forget(item)
            return None

        obj = cached.unpack(entry.value)
        if crd is CrdState.FOREIGN or not registry.get_description(name).is_managed(obj):
            self._forget(item)
            return CRD_RETRY_S if crd is CrdState.FOREIGN else None
        if not self._can_judge(resource):
            return _RETRY_S

        verdict = self._judge(name, obj)
        self._remember(item, JudgedObject(resource, key, summarize(obj), verdict))
        recheck_s = self._get_recheck_s(name, obj)
        if crd is CrdState.WITHOUT_VERDICT:
            return recheck_s or CRD_RETRY_S

        encoded = verdict.to_json()
        if wait_s := self._get_wait_s(item, obj, verdict, encoded):
            return recheck_s if math.isinf(wait_s) else min(wait_s, recheck_s or math.inf)
        self._shared.require_leader()
        self._differs_since_s.pop(item, None)
        read = Precondition(entry.uid, entry.version)
        patch = _build_patch(obj, encoded)
        client = self._shared.client
        try:
            await patch_status(
                client, resource.path(*key), read, patch, manager=FIELD_MANAGER_VERDICT, metadata_only=True
            )
        except Conflict, NotFound:
            recheck_s = _RETRY_S  # the watch usually brings the newer object before that
        return recheck_s

    def add_verdict(self, kind: str, key: NamespacedName, version: str, patch: JsonObject) -> JsonObject:
        """Return a patch of a status with the verdict after it. If that is not known, a later write stores it."""
        cached = self._kinds[kind]
        entry = cached.informer.cache.get_entry(key)
        if entry is None or entry.version != version:
            return patch
        try:
            obj = apply_merge_patch(cached.unpack(entry.value), {"status": patch})
            verdict = self._judge(kind, obj)
        except Exception:  # a bug in a report must not keep a halt from its devices
            log.exception("cannot judge an object", kind=kind, key=str(key))
            return patch
        return {**patch, **_build_patch(obj, verdict.to_json())}

    async def store_for_proposal(self, proposal: JsonObject) -> JsonObject:
        """Store the verdict on a Proposal that its reconcile has just written, and return the newest version of it."""
        encoded = self._judge(PROPOSAL.gvk.kind, proposal).to_json()
        if get_object(proposal, "status", VERDICT_FIELD) == encoded:
            return proposal
        with suppress(GitopsError):  # `reconcile` stores it later
            if await self._crds.fetch(PROPOSAL) is CrdState.CURRENT:
                path = PROPOSAL.path(*NamespacedName.from_object(proposal))
                patch = _build_patch(proposal, encoded)
                return await patch_status(self._shared.client, path, proposal, patch, manager=FIELD_MANAGER_VERDICT)
        return proposal

    def _judge(self, kind: str, obj: JsonObject) -> Verdict:
        now = self._shared.client.clock.wall()
        if kind in _WORKER_KINDS and self._fleet is not None:
            obj = self._fleet.note_worker(obj, now)
        objects = self._configs.select(obj, self._kinds) if kind == DEVICE.gvk.kind else self._kinds
        return judge_object(registry.get_description(kind), obj, LiveObjects(now, objects))

    def _can_judge(self, resource: Resource) -> bool:
        """Return True if the cache of a kind is current, and those of the Syncs and our related kinds have been listed."""
        if not self._kinds[resource.gvk.kind].informer.usable:
            return False
        kind = registry.find_kind(resource.gvk.group_kind)
        if kind is None:
            return True

        # The kind of another project, such as Kueue's queue, is never listed in a cluster that lacks it.
        ours = (other for other in (*kind.related, SYNC) if other.gvk.group in OUR_GROUPS)
        related = (self._kinds.get(other.gvk.kind) for other in ours)
        return all(cached is None or cached.informer.settled.is_set() for cached in related)

    def _remember(self, item: NamespacedName, judged: JudgedObject) -> None:
        self._unjudged.discard(item)
        if judged.resource == DEVICE and not judged.verdict.is_shown and not judged.verdict.consents:
            self._judged.pop(item, None)
            return
        old = self._judged.get(item)
        self._judged[item] = judged
        if judged != old:
            asyncio.get_running_loop().call_soon(self.on_judged, old, judged)

    def _forget(self, item: NamespacedName) -> None:
        self._unjudged.discard(item)
        self._judged.pop(item, None)
        self._differs_since_s.pop(item, None)

    def _get_recheck_s(self, kind: str, obj: JsonObject) -> float | None:
        if kind in _WORKER_KINDS and self._fleet is not None and any(self._fleet.list_outages(obj)):
            return 30.0
        return registry.get_description(kind).get_recheck_s(obj)

    def _get_wait_s(self, item: NamespacedName, obj: JsonObject, verdict: Verdict, encoded: JsonObject) -> float:
        """Return how long the write of a verdict must still wait: 0 if it is due, and infinite if it is stored."""
        kind = get_str(obj, "kind")
        stored = get_object(obj, "status", VERDICT_FIELD)
        now_s = self._shared.client.clock.boot_s()
        is_busy = self._fleet is not None and self._fleet.is_busy(now_s)
        if stored == encoded:
            self._differs_since_s.pop(item, None)
            return math.inf

        delay_s = plan_delay_s(obj, verdict, stored=stored, is_fleet_busy=is_busy)
        if math.isinf(delay_s):
            self._differs_since_s.pop(item, None)
            return max(_RETRY_S, 6 * self._get_debounce_s(kind)) if is_busy else delay_s
        # The object has changed a debounce before it was judged.
        delay_s = min(delay_s, max(MAX_LAG_S - self._get_debounce_s(kind), 0.0))
        left_s = self._differs_since_s.setdefault(item, now_s) + delay_s - now_s

        # A reconcile that runs would have to start again, because it writes only to the version that it has read.
        owner = self._owners.get(kind)
        if owner is not None and owner.queue.is_running(_parse_item(item)[1]) and left_s > -_OWNER_PATIENCE_S:
            return max(left_s, _DEBOUNCE_S)
        return max(left_s, 0.0)

    def _watch(self, cached: CachedKind) -> None:
        resource = cached.informer.resource
        self._kinds[resource.gvk.kind] = cached
        if registry.find_kind(resource.gvk.group_kind):
            cached.informer.add_handler(partial(self._on_change, resource))

    async def _run_fleet_informers(self) -> None:
        await self._has_fleet.wait()
        assert self._fleet is not None
        await asyncio.gather(*(cached.informer.run() for cached in self._fleet.own))

    def _on_change(self, resource: Resource, change: CacheChange[Any]) -> None:
        if not self._is_in_scope(change.key):
            return
        if change.kind == "added":
            self._unjudged.add(_build_item(resource.gvk.kind, change.key))
        self._enqueue(resource.gvk.kind, change.key)
        if resource == SYNC:
            self._enqueue_held(*(value or EMPTY for value in change.values))

        # The verdict on an object also depends on its neighbors, such as that on a config on its controller.
        # Devices change too often for that, and an unfinished rollout is judged periodically.
        if resource == DEVICE:
            return
        if resource.gvk.kind in DEVICE_CONFIGS:
            for device in self._configs.note_change(change):
                if DEVICE.gvk.kind in self._kinds:
                    self._enqueue(DEVICE.gvk.kind, device)
            return
        for kind in registry.KINDS:
            if resource in kind.related:
                self._enqueue_namespace(kind.resource.gvk.kind, change.key.namespace)

    def _enqueue_held(self, old: JsonObject, new: JsonObject) -> None:
        """Judge the objects again whose hold differs between two versions of a Sync."""
        if has_unlisted_holds(old) != has_unlisted_holds(new):
            for kind in registry.KINDS:
                for key in self._kinds.get(kind.resource.gvk.kind, ()):
                    self._enqueue_in_scope(kind.resource.gvk.kind, NamespacedName(*key))
            return

        before = index_holds(old)
        after = index_holds(new)
        for name in before.keys() | after.keys():
            if before.get(name) == after.get(name):
                continue
            with suppress(ValueError):  # a document that cannot be read may have no ID
                held = ObjectId.parse(name)
                if held.kind in self._kinds and registry.find_kind(held.group_kind):
                    self._enqueue_in_scope(held.kind, NamespacedName(held.namespace, held.name))

    def _enqueue_in_scope(self, kind: str, key: NamespacedName) -> None:
        if self._is_in_scope(key):
            self._enqueue(kind, key)

    def _is_in_scope(self, key: NamespacedName) -> bool:
        return not self._shared.namespace or key.namespace in ("", self._shared.namespace)

    def _on_worker_change(self, change: CacheChange[JsonObject]) -> None:
        from gitops_ctl.app.verdicts.fleet import find_outage  # noqa: PLC0415 - as in `add_fleet`

        old, new = change.values
        if old is None or find_outage(old) != find_outage(new):
            for kind in _WORKER_KINDS:
                self._enqueue_namespace(kind, change.key.namespace)

    def _enqueue_namespace(self, kind: str, namespace: str) -> None:
        for key in self._kinds.get(kind, ()):
            if key[0] == namespace:
                self._enqueue(kind, NamespacedName(*key))

    def _enqueue(self, kind: str, key: NamespacedName) -> None:
        self.queue.add_after(_build_item(kind, key), self._get_debounce_s(kind))

    def _get_debounce_s(self, kind: str) -> float:
        counted = UPGRADE.gvk.kind if kind == ROLLOUT.gvk.kind else kind  # a rollout's verdict reads all its upgrades
        return _DEBOUNCE_S + len(self._kinds.get(counted, ())) * _DEBOUNCE_S_PER_OBJECT


def _build_patch(obj: JsonObject, encoded: JsonObject) -> JsonObject:
    """Return the merge patch of a status that stores a verdict. Such a patch keeps what it does not name."""
    removed = dict.fromkeys(get_object(obj, "status", VERDICT_FIELD).keys() - encoded.keys())
    return {VERDICT_FIELD: {**encoded, **removed}}


def _build_item(kind: str, key: NamespacedName) -> NamespacedName:
    """Return the key of an object in the queue, which has all kinds."""
    return NamespacedName(key.namespace, f"{kind}/{key.name}")


def _parse_item(item: NamespacedName) -> tuple[str, NamespacedName]:
    kind, _, name = item.name.partition("/")
    return kind, NamespacedName(item.namespace, name)
