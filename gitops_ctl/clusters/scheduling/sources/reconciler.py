"""Reconciler that turns a TopologySource into NodeFeatures and conditions.

Each reconcile reads the source and its ConfigMap or webhook, runs the planner, and writes in this order: the finalizer,
the NodeFeatures, the status that describes them. It never writes a Node. Every write has a precondition (an unused
name, a UID or a resourceVersion), so a reconcile with stale data fails and is planned again.
"""

import asyncio
from contextlib import nullcontext
from dataclasses import replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.gpustack.topology_source import REVISION_LIMIT
from gitops_ctl.clusters.scheduling.names import SOURCE_FINALIZER
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.model import FIELD_MANAGER
from gitops_ctl.clusters.scheduling.sources.dependencies import TopologySourceDependencies
from gitops_ctl.clusters.scheduling.sources.fetch import read_snapshot
from gitops_ctl.clusters.scheduling.sources.model import AWAITING_LABELS, TopologySource
from gitops_ctl.clusters.scheduling.sources.node_feature_writer import write_features
from gitops_ctl.clusters.scheduling.sources.plan import SourceInputs, SourcePlan, plan_source
from gitops_ctl.clusters.scheduling.sources.spec_rules import source_problems
from gitops_ctl.clusters.scheduling.sources.status import (
    SnapshotFailure,
    SourceDecision,
    await_labels,
    build_source_status,
)
from gitops_ctl.clusters.scheduling.sources.triggers import LifecycleStep, lifecycle_step
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition, truncate
from gitops_ctl.core.errors import BlockedError, Conflict, NotFound, TerminalError
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_fields import (
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import NODE_FEATURE, TOPOLOGY_SOURCE
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from gitops_ctl.kube.runtime.status import apply_status, omit_verdict

CACHE_RETRY_S: Final = 30.0
"""Requeue delay while the caches are incomplete. The controller requeues earlier once they are ready."""
LARGE_SNAPSHOT_BYTES: Final = 64 * 1024
"""Snapshots above this size are planned in a thread, to keep the event loop responsive."""
MAX_CONCURRENT_SOURCES: Final = 4
"""How many sources plan and write concurrently. Waiting for a webhook or the write rate takes no slot."""
_VOLATILE_FIELDS: Final = ("lastSuccessfulRefreshTime", "mutatedNodes", "plannedState")


class TopologySourceReconciler:
    """Reconciles TopologySources."""

    def __init__(self, deps: TopologySourceDependencies) -> None:
        self._deps = deps
        self._slots = nullcontext() if deps.options.write_rate > 0 else asyncio.Semaphore(MAX_CONCURRENT_SOURCES)
        self._last_status: dict[str, JsonObject] = {}

    def has_foreign_status(self, obj: JsonObject) -> bool:
        """Return True if a source's status differs from the one that this process last computed; False if it has none.

        `lastSuccessfulRefreshTime`, `mutatedNodes` and `plannedState` are not compared.
        """
        last = self._last_status.get(get_str(obj, "metadata", "name"))
        return last is not None and last != _stable_fields(get_object(obj, "status"))

    def forget(self, name: str) -> None:
        """Forget a deleted source."""
        self._last_status.pop(name, None)

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Reconcile one source. Return the requeue delay in seconds, or None to wait for an event.

        Raises:
            GitopsError: a read or write failed. Earlier writes remain, and the next reconcile continues from them.
            LeadershipLost: this process is no longer the leader.
        """
        obj = await self._deps.client.find(TOPOLOGY_SOURCE.path(name=key.name))
        if obj is None:
            return None
        step = self._lifecycle_step(obj)
        if is_terminating(obj) and step is LifecycleStep.NOTHING:
            return None
        if step is LifecycleStep.ADD_FINALIZER:
            obj = await self._set_finalizer(obj, is_present=True)
        cluster = await self._read_inputs(obj, step)
        if cluster is None:
            return CACHE_RETRY_S
        read = None
        if not is_terminating(obj) and not self._has_problems(obj):
            read = await read_snapshot(obj, client=self._deps.client, get=self._deps.http)
        async with self._slots:
            now = self._deps.clock.wall()
            plan = await self._plan(obj, read, cluster, now)
            obj = await self._write_features(obj, plan, read)
        if step is LifecycleStep.REMOVE_FEATURES:
            obj = await self._set_finalizer(obj, is_present=False)
        if plan.decision is None:
            return None
        await self._write_status(obj, plan, now)
        return plan.decision.requeue_s

    def _has_problems(self, obj: JsonObject) -> bool:
        return bool(source_problems(obj, options=self._deps.options))

    def _lifecycle_step(self, obj: JsonObject) -> LifecycleStep:
        """Return what to do with the source's finalizer.

        For an invalid spec that is nothing, except during deletion.
        """
        if self._has_problems(obj) and not is_terminating(obj):
            return LifecycleStep.NOTHING
        return lifecycle_step(obj)

    async def _read_inputs(self, obj: JsonObject, step: LifecycleStep) -> SourceInputs | None:
        """Return the planner's inputs, or None if the caches are too incomplete for this source."""
        nodes = self._deps.nodes()
        sources = self._deps.sources()
        features = self._deps.features()
        if step is LifecycleStep.REMOVE_FEATURES:
            # The finalizer is removed next, so a NodeFeature that the cache has missed would be orphaned.
            features = await self._list_features()
        if is_terminating(obj):
            return SourceInputs({}, (), features or ())
        if nodes is None or sources is None:
            return None
        if features is None and TopologySource.from_json(obj).writes and not self._has_problems(obj):
            message = (
                "NodeFeatures cannot be listed: Node Feature Discovery is not installed, or its kinds are not served"
            )
            self._deps.emit(obj, "Warning", ErrorCode.KIND_NOT_SERVED.reason, message)
            return None
        return SourceInputs(
            nodes, tuple(map(TopologySource.from_json, sources)), features or (), self._deps.pinned_flavors()
        )

    async def _list_features(self) -> tuple[JsonObject, ...]:
        """List the worker namespace's NodeFeatures from the API server; empty if the kind is not installed."""
        try:
            page = await self._deps.client.list_all(NODE_FEATURE.path(self._deps.options.worker_namespace))
        except KindNotServed:
            return ()
        return tuple(page.items)

    async def _plan(
        self, obj: JsonObject, read: str | bytes | SnapshotFailure | None, cluster: SourceInputs, now: datetime
    ) -> SourcePlan:
        options = self._deps.options
        if isinstance(read, (str, bytes)) and len(read) > LARGE_SNAPSHOT_BYTES:
            return await asyncio.to_thread(plan_source, obj, read, cluster, now=now, options=options)
        return plan_source(obj, read, cluster, now=now, options=options)

    async def _write_features(
        self, obj: JsonObject, plan: SourcePlan, read: str | bytes | SnapshotFailure | None
    ) -> JsonObject:
        """Write the planned NodeFeatures and return the source as stored afterwards."""

        async def progress(written: int) -> None:
            nonlocal obj
            await self._require_unchanged(obj, read)
            obj = await self._apply_status(obj, {**_get_own_status(obj), "mutatedNodes": written}) or obj

        try:
            await write_features(plan.features, deps=self._deps, progress=progress)
        except Conflict, LeadershipLost:
            raise
        except (BlockedError, TerminalError) as error:
            self._deps.emit(obj, "Warning", error.reason, error.message)
            raise
        return obj

    async def _require_unchanged(self, obj: JsonObject, read: str | bytes | SnapshotFailure | None) -> None:
        """Raise Conflict if a ConfigMap source's snapshot now differs from `read`. Other source types are not checked.

        A rate-limited reconcile can take an hour.
        """
        if read is None or TopologySource.from_json(obj).kind != "ConfigMap":
            return
        if await read_snapshot(obj, client=self._deps.client, get=self._deps.http) != read:
            raise Conflict("the snapshot changed while it was being applied", subject=get_str(obj, "metadata", "name"))

    async def _write_status(self, obj: JsonObject, plan: SourcePlan, now: datetime) -> None:
        assert plan.decision is not None
        decision = _note_write_rate(plan.decision, plan, self._deps.options)
        if plan.unlabelled and self._deps.options.await_labels:
            decision = await_labels(decision, plan.unlabelled)
        observation = replace(plan.observation, revision=truncate(plan.observation.revision, limit=REVISION_LIMIT))
        generation = get_int(obj, "metadata", "generation")
        status = build_source_status(obj, decision, observation, generation=generation, now=now)
        self._last_status[get_str(obj, "metadata", "name")] = _stable_fields(status)
        # Compare timestamps too, because each success restarts the staleness timer.
        if canonical_json(status) == canonical_json(_get_own_status(obj)):
            return
        if await self._apply_status(obj, status) is not None:
            self._emit_event(obj, status)

    async def _apply_status(self, obj: JsonObject, status: JsonObject) -> JsonObject | None:
        """Write the status if the source is unchanged since it was read. Return the result, or None if deleted."""
        self._deps.require_leader()
        metadata = {name: get_str(obj, "metadata", name) for name in ("name", "uid", "resourceVersion")}
        try:
            return await apply_status(
                self._deps.client, TOPOLOGY_SOURCE, metadata, status, manager=FIELD_MANAGER, force=True
            )
        except NotFound:
            return None

    def _emit_event(self, obj: JsonObject, status: JsonObject) -> None:
        """Emit an Event if the Ready condition's status or reason differs between `obj` and the new `status`."""
        before = get_condition(get_object(obj, "status"), "Ready") or {}
        after, valid = (get_condition(status, kind) or {} for kind in ("Ready", "Valid"))
        if all(get_str(before, name) == get_str(after, name) for name in ("status", "reason")):
            return
        messages = dict.fromkeys(text for item in (after, valid) if (text := get_str(item, "message")))
        revision = get_str(status, "lastSuccessfulRevision")
        is_ready = get_str(after, "status") == "True"
        note = "; ".join(messages) or (
            f"revision {revision} is applied" if is_ready and revision else "the levels form a hierarchy"
        )
        is_normal = is_ready or get_str(after, "reason") == AWAITING_LABELS
        self._deps.emit(obj, "Normal" if is_normal else "Warning", get_str(after, "reason"), note)

    async def _set_finalizer(self, obj: JsonObject, *, is_present: bool) -> JsonObject:
        """Add or remove our finalizer and return the updated source, or the given one if it was deleted."""
        self._deps.require_leader()
        version = get_str(obj, "metadata", "resourceVersion")
        others = [item for item in get_strings(get_object(obj, "metadata"), "finalizers") if item != SOURCE_FINALIZER]
        finalizers = [*others, SOURCE_FINALIZER] if is_present else others
        patch: JsonObject = {"metadata": {"resourceVersion": version, "finalizers": finalizers}}
        path = TOPOLOGY_SOURCE.path(name=get_str(obj, "metadata", "name"))
        try:
            return await self._deps.client.patch_merge(path, patch, manager=FIELD_MANAGER)
        except NotFound:
            return obj


def _note_write_rate(decision: SourceDecision, plan: SourcePlan, options: SchedulingOptions) -> SourceDecision:
    """Return the decision with a note in its Valid condition if two or more writes were rate-limited."""
    if options.write_rate <= 0 or plan.features.mutations < 2:
        return decision
    note = f"{plan.features.mutations} NodeFeatures were written sequentially (write-rate)"
    return replace(
        decision,
        conditions=tuple(
            replace(item, message=f"{item.message}; {note}" if item.message else note) if item.type == "Valid" else item
            for item in decision.conditions
        ),
    )


def _get_own_status(obj: JsonObject) -> JsonObject:
    """Return a source's status without the fields that the verdict controller and the queue reconciler write."""
    return {name: value for name, value in omit_verdict(get_object(obj, "status")).items() if name != "plannedState"}


def _stable_fields(status: JsonObject) -> JsonObject:
    """Drop the fields that differ between equivalent reconciles, so that a lagging watch triggers nothing."""
    return {name: value for name, value in status.items() if name not in _VOLATILE_FIELDS}
