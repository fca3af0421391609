"""Reconcile one Sync: check its preconditions, run the pipeline and write its status.

A reconcile compares Git, the inventory and the cluster, regardless of what triggered it. An unchanged Sync costs no API
call. A reconcile never blocks on health or on another Sync; it returns and is enqueued again when they change.
"""

import asyncio
from contextlib import suppress
from dataclasses import replace

from gitops_ctl.api.fields import ConditionEntry, find_condition
from gitops_ctl.api.gitops.sync import Sync, SyncStatus
from gitops_ctl.api.names import FIELD_MANAGER, FIELD_MANAGER_STATUS, FINALIZER
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import BlockedError, Conflict, GitopsError, InternalError, NotFound, TransientError
from gitops_ctl.core.ids import NamespacedName, get_resource_version
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.kube.runtime.events import NOTE_LIMIT, EventKind
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from gitops_ctl.kube.runtime.status import write_status
from gitops_ctl.sync.context import ReconcileRequest
from gitops_ctl.sync.dependencies import SyncDependencies, WrittenStatus
from gitops_ctl.sync.depends_on import find_wait
from gitops_ctl.sync.desired.rendered import RENDER_ERRORS, RenderPending
from gitops_ctl.sync.desired.self_managed import find_outdated_field
from gitops_ctl.sync.finalize import finalize
from gitops_ctl.sync.inventory.store import InventoryStore, OwningSync
from gitops_ctl.sync.live.cluster import WRITE_OVERLAY_S
from gitops_ctl.sync.observe import carry_outcome, is_up_to_date, record_outcome
from gitops_ctl.sync.pipeline import run_pipeline
from gitops_ctl.sync.state import SyncState
from gitops_ctl.sync.status import SyncOutcome, build_status
from gitops_ctl.trust.provenance import AcceptedRevision

DEPENDENCY_POLL_S = 30.0
"""Fallback poll interval while waiting for another Sync, whose changes normally enqueue this one."""

RENDER_RETRY_S = 60.0
"""Interval at which a failed render is looked at again."""

SOURCE_POLL_S = 5.0
"""Fallback poll interval for a GitSource that this process has not reconciled yet."""


class SyncReconciler:
    """Reconciles Syncs. `deps` is shared by all reconciles."""

    def __init__(self, deps: SyncDependencies) -> None:
        self._deps = deps

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Reconcile one Sync and return the delay in seconds until the next reconcile, if any.

        Raises:
            GitopsError: the reconcile failed. Where possible, the status already reports the error.
        """
        obj = self._deps.syncs.get_raw(key)
        if obj is None:
            await self.forget(key)
            return None
        sync = self._deps.syncs.get(key)
        if sync is None:
            return None
        sync_state = self._get_state(key, sync)

        try:
            # A deleted Sync only releases or deletes its objects.
            if sync.metadata.deletion_timestamp:
                return await self._reconcile_deletion(sync, obj, sync_state)

            try:
                outcome, requeue_after_s = await self._apply_accepted_revision(sync, obj, sync_state)
            except GitopsError as error:
                if error.code not in RENDER_ERRORS:
                    await self._record_failure(sync, obj, sync_state, error)
                    raise
                outcome = await self._record_render_failure(sync, obj, sync_state, error)
                requeue_after_s = RENDER_RETRY_S
        except RenderPending as pending:
            # Helm or Kustomize is still running in the background.
            self._enqueue_when_rendered(key, pending)
            await self._report_pending(key, pending)
            return None

        # Without an outcome, the stored status stays.
        if outcome is not None:
            try:
                await self._write_status(sync, obj, outcome)
            except GitopsError:
                sync_state.require_pipeline()  # or the retry would find nothing to do, and leave the old status
                raise
        return requeue_after_s

    async def _apply_accepted_revision(
        self, sync: Sync, obj: JsonObject, sync_state: SyncState
    ) -> tuple[SyncOutcome | None, float | None]:
        """Run the pipeline if the Sync may and must. Return the outcome to report, if any, and the requeue delay."""
        deps = self._deps

        # The Sync must not be suspended, its source needs an accepted revision, and its dependencies must be Ready.
        revision = self._resolve_revision(sync)
        if revision is None:
            return None, SOURCE_POLL_S
        if isinstance(revision, SyncOutcome):
            return _postpone_pipeline(obj, sync_state, revision), None
        if waiting := self._check_depends_on(sync):
            return _postpone_pipeline(obj, sync_state, replace(waiting, revision=revision.commit)), DEPENDENCY_POLL_S

        # An unchanged Sync costs no API call, unless a user has requested a reconcile.
        requested = get_reconcile_request(obj)
        forced = requested not in ("", sync_state.handled_request)
        if not forced and is_up_to_date(deps, sync, revision, sync_state):
            return None, max(0.0, sync_state.next_resync_s - deps.clock.boot_s())

        # The finalizer comes before the first object, so that a deletion of the Sync can clean up.
        if FINALIZER not in sync.metadata.finalizers:
            await self._set_finalizers(sync, [*sync.metadata.finalizers, FINALIZER])

        # A commit that does not affect this Sync changes only the revision in its status.
        if not forced:
            carried = await carry_outcome(deps, sync, revision, sync_state)
            if carried is not None:
                return carried, max(0.0, sync_state.next_resync_s - deps.clock.boot_s())

        # Load, plan, apply, prune and check health.
        sync_state.settled = None
        request = ReconcileRequest(sync, obj, revision, sync_state, forced=forced, report_progress=self._write_status)
        outcome, requeue_after_s = await run_pipeline(deps, request)

        record_outcome(sync, revision, sync_state, outcome)
        sync_state.handled_request = requested
        return outcome, requeue_after_s

    async def _record_failure(self, sync: Sync, obj: JsonObject, sync_state: SyncState, error: GitopsError) -> None:
        """Make the retry run the whole pipeline, and write the error to the status if it concerns the user."""
        if isinstance(error, LeadershipLost):
            return
        sync_state.require_pipeline()

        if not isinstance(error, (Conflict, InternalError)):
            problem = SyncOutcome(problem=_to_ready_problem(error), revision=self._get_latest_commit(sync))
            await self._write_status(sync, obj, problem)

    async def _record_render_failure(
        self, sync: Sync, obj: JsonObject, sync_state: SyncState, error: GitopsError
    ) -> SyncOutcome:
        """Make the retry run the whole pipeline, and return the outcome to report for a failed render."""
        sync_state.require_pipeline()
        sync_state.handled_request = get_reconcile_request(obj)
        commit = self._get_latest_commit(sync)

        outcome = await self._find_awaited_update(sync)
        if outcome is None:
            outcome = SyncOutcome(commit, _to_ready_problem(error), stalled=not isinstance(error, TransientError))
        return replace(outcome, requested=sync_state.handled_request)

    def _enqueue_when_rendered(self, key: NamespacedName, pending: RenderPending) -> None:
        self._deps.states[key].require_pipeline()
        loop = asyncio.get_running_loop()

        def enqueue() -> None:
            with suppress(RuntimeError):  # the manager has stopped
                loop.call_soon_threadsafe(self._deps.enqueue, key)

        pending.subscribe(enqueue)

    async def _report_pending(self, key: NamespacedName, pending: RenderPending) -> None:
        """Report in a Sync's status that its Helm or Kustomize render is in progress.

        Nothing is written if the status already names this commit and generation, or the Sync is being deleted.
        """
        obj = self._deps.syncs.get_raw(key)
        sync = self._deps.syncs.get(key)
        if obj is None or sync is None or sync.metadata.deletion_timestamp:
            return

        commit = self._get_latest_commit(sync)
        status = sync.status
        if (status.last_attempted_revision, status.observed_generation) != (commit, sync.metadata.generation):
            await self._write_status(sync, obj, SyncOutcome(commit, progress=str(pending)))

    async def _find_awaited_update(self, sync: Sync) -> SyncOutcome | None:
        """Return a Progressing outcome if the Sync differs from its document in Git and awaits that update, or None.

        A render with outdated settings may fail, which is no error in that case.
        """
        discovery = await self._deps.clusters.local.mapper.get_discovery()
        document = await self._deps.index.find_awaited_document(sync, discovery=discovery)
        field_name = find_outdated_field(sync, document)
        if not field_name:
            return None

        commit = self._get_latest_commit(sync)
        text = f"its document at {commit} has a different {field_name}: nothing is applied until the Sync is updated"
        return SyncOutcome(commit, progress=text)

    def _get_state(self, key: NamespacedName, sync: Sync) -> SyncState:
        sync_state = self._deps.states.get(key)
        if sync_state is None or sync_state.uid != sync.metadata.uid:
            owner = self._deps.index.get_owner(sync)
            inventory_owner = OwningSync(key.namespace, key.name, sync.metadata.uid, owner)
            sync_state = SyncState(key, sync.metadata.uid, InventoryStore(self._deps.client, inventory_owner))
            sync_state.handled_request = sync.status.last_handled_reconcile_at or ""
            self._deps.states[key] = sync_state
        return sync_state

    async def forget(self, key: NamespacedName) -> None:
        """Drop the state of a Sync that was deleted or moved to another replica."""
        self._deps.states.pop(key, None)
        self._deps.statuses.pop(key, None)
        self._deps.index.forget(key)
        self._deps.forget_render(key)
        self._deps.on_objects_released(key)
        await self._deps.clusters.forget(key)
        self._deps.on_sync_deleted()

    def _get_latest_commit(self, sync: Sync) -> str:
        if (commit := self._deps.shards.get_remote_commit(sync)) is not None:
            return commit
        revision = self._deps.index.get_revision(sync)
        return revision.commit if revision is not None else ""

    def _resolve_revision(self, sync: Sync) -> AcceptedRevision | SyncOutcome | None:
        """Return the revision to apply, or an outcome that says why the Sync may apply none.

        None means that the source has not been read yet and the Sync's existing status should be kept.
        """
        if sync.spec.suspend:
            return SyncOutcome(suspended=True)

        source = NamespacedName(sync.metadata.namespace, sync.spec.source_ref.name)
        revision = self._deps.index.revisions.get(source)
        if revision is None:
            state = self._deps.index.revisions.get_absence_reason(source)
            if not state and sync.status.conditions:
                return None  # keep the status that the previous process wrote until more is known (guarantee 8)
            return SyncOutcome(problem=_describe_source_problem(source, state))

        if not revision.trusted:
            return SyncOutcome(problem=(ErrorCode.SOURCE_NOT_TRUSTED, f"GitSource {source} has no trust root"))
        if not revision.effects_allowed:
            text = f"the accepted revision of GitSource {source} has since been rejected: nothing is applied from it"
            return SyncOutcome(problem=(ErrorCode.SOURCE_NOT_ACCEPTED, text))
        return revision

    def _check_depends_on(self, sync: Sync) -> SyncOutcome | None:
        """Return the outcome to report if a Sync in `spec.dependsOn` is not Ready or forms a cycle, or else None."""
        if not sync.spec.depends_on:
            return None
        key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
        syncs = self._deps.syncs

        def get_dependencies(name: str) -> tuple[str, ...]:
            if name == key.name:  # the cache may be behind
                return sync.spec.depends_on
            return view_as(Sync, syncs.get_raw(NamespacedName(key.namespace, name))).spec.depends_on

        def get_commit(other: JsonObject) -> str:
            parsed = syncs.get(NamespacedName.from_object(other))
            return self._get_latest_commit(parsed) if parsed is not None else ""

        if wait := find_wait(key, edges=get_dependencies, find=syncs.get_raw, newest=get_commit):
            return SyncOutcome(problem=(ErrorCode.DEPENDENCY_NOT_READY, wait.message), stalled=wait.is_cycle)
        return None

    async def _set_finalizers(self, sync: Sync, finalizers: list[str]) -> None:
        """Replace the finalizers of a Sync. Raise Conflict if the Sync has changed since it was read."""
        metadata = sync.metadata
        self._deps.require_leader()
        patch: JsonObject = {"metadata": {"resourceVersion": metadata.resource_version, "finalizers": finalizers}}
        await self._deps.client.patch_merge(SYNC.path(metadata.namespace, metadata.name), patch, manager=FIELD_MANAGER)

    async def _reconcile_deletion(self, sync: Sync, obj: JsonObject, sync_state: SyncState) -> float | None:
        """Release or delete the objects of a deleted Sync, and remove its finalizer when that is complete.

        Return the seconds until the next attempt, or None if nothing is left to do.
        """
        if FINALIZER not in sync.metadata.finalizers:
            return None

        try:
            outcome, requeue_after_s = await finalize(self._deps, sync, sync_state, obj=obj)
        except LeadershipLost, Conflict, InternalError:
            raise
        except GitopsError as error:
            await self._write_status(sync, obj, SyncOutcome(problem=_to_ready_problem(error)))
            raise

        if outcome is not None:
            await self._write_status(sync, obj, outcome)
            return requeue_after_s

        with suppress(NotFound):
            await self._set_finalizers(sync, [item for item in sync.metadata.finalizers if item != FINALIZER])
        return None

    async def _write_status(self, sync: Sync, obj: JsonObject, outcome: SyncOutcome) -> None:
        """Write the status if it changed, and emit an Event for a state transition.

        The cache shows a write only some time after its response. For `WRITE_OVERLAY_S`, the new status is therefore
        built on the one that this process last wrote. Built on the cached one, it would repeat a transition and its
        Event.
        """
        deps = self._deps
        key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
        newest = deps.syncs.get_raw(key)
        previous = get_object(newest if newest is not None else obj, "status")
        written = deps.statuses.get(key)
        if written is not None and written.uid == sync.metadata.uid and deps.clock.boot_s() < written.until_s:
            previous = written.status

        status = build_status(
            outcome,
            name=sync.metadata.name,
            namespace=sync.metadata.namespace,
            previous=previous,
            generation=sync.metadata.generation,
            now=deps.clock.wall(),
        )

        deps.require_leader()
        current = {**obj, "status": previous}
        with deps.writing_status(key):
            stored = await write_status(deps.client, SYNC, current, status, manager=FIELD_MANAGER_STATUS)
            if stored is not None:
                version = get_resource_version(stored)
                until_s = deps.clock.boot_s() + WRITE_OVERLAY_S
                deps.statuses[key] = WrittenStatus(sync.metadata.uid, version, status, until_s)

                before = view_as(SyncStatus, previous)
                after = view_as(SyncStatus, status)
                if _is_noteworthy(outcome, before, after):
                    self._emit_ready_event(obj, after, revision=deps.index.get_revision(sync))
            elif written is None:
                version = get_resource_version(obj)
                deps.statuses[key] = WrittenStatus(sync.metadata.uid, version, status, until_s=deps.clock.boot_s())

    def _emit_ready_event(self, obj: JsonObject, status: SyncStatus, *, revision: AcceptedRevision | None) -> None:
        """Emit the Ready condition as an Event, naming the commit's signer."""
        ready = _get_ready(status)
        about = status.last_attempted_revision or ""
        # Each new Sync waits for the first fetch. If that fails, the GitSource has the Warning.
        awaits_source = ready.reason == ErrorCode.SOURCE_NOT_ACCEPTED.reason and revision is None and not about
        kind: EventKind = "Warning" if ready.status == "False" and not awaits_source else "Normal"
        suffix = ""
        if revision is not None and revision.commit == about and revision.signer:
            suffix = f"; {about[:12]} is signed by {revision.signer}"

        message = truncate(ready.message, limit=NOTE_LIMIT - len(suffix))
        self._deps.emit(obj, kind, ready.reason, message + suffix)


def _postpone_pipeline(obj: JsonObject, sync_state: SyncState, reason: SyncOutcome) -> SyncOutcome:
    """Note that the pipeline must run once it can, and return `reason` as the answer to any new reconcile request."""
    requested = get_reconcile_request(obj)
    if requested != sync_state.handled_request:
        reason = replace(reason, requested=requested)

    sync_state.handled_request = requested
    sync_state.require_pipeline()
    return reason


def _get_ready(status: SyncStatus) -> ConditionEntry:
    """Return the Ready condition, or one with empty fields."""
    return find_condition(status.conditions, "Ready") or view_as(ConditionEntry, None)


def _is_noteworthy(outcome: SyncOutcome, before: SyncStatus, after: SyncStatus) -> bool:
    """Return True if a status change gets an Event: the Ready reason changed, or a new revision changed an object."""
    is_new = before.last_applied_revision != after.last_applied_revision
    return _get_ready(before).reason != _get_ready(after).reason or (is_new and not outcome.is_unchanged)


def _describe_source_problem(source: NamespacedName, state: str) -> tuple[ErrorCode, str]:
    if state == ErrorCode.SOURCE_NOT_FOUND.reason:
        return ErrorCode.SOURCE_NOT_FOUND, f"GitSource {source} does not exist"
    if state == ErrorCode.SOURCE_NOT_TRUSTED.reason:
        return ErrorCode.SOURCE_NOT_TRUSTED, f"GitSource {source} has no trust root"
    more = f": {state}" if state and state != ErrorCode.SOURCE_NOT_ACCEPTED.reason else ""
    return ErrorCode.SOURCE_NOT_ACCEPTED, f"GitSource {source} has no accepted revision yet{more}"


def _to_ready_problem(error: GitopsError) -> tuple[ErrorCode, str]:
    """Map an error to one of the Ready reasons that a Sync can have, and a message."""
    text = f"{error.code.label}: {error.message}; {error.hint}"
    if error.code in RENDER_ERRORS:
        return error.code, text
    if error.code is ErrorCode.RULE:
        return ErrorCode.HEALTH_CHECK_FAILED, text
    if isinstance(error, (TransientError, BlockedError)) or 2000 <= error.code.value.number < 2100:
        return ErrorCode.CLUSTER_UNREACHABLE, text
    return ErrorCode.SOURCE_NOT_ACCEPTED, text
