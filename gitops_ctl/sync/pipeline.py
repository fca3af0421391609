"""The steps of one Sync reconcile: load, plan, apply and run hooks, prune, then evaluate health and drift.

`run_pipeline` runs them and returns a `SyncOutcome`. `observe.is_up_to_date` is the fast path that skips them.
"""

from collections.abc import Mapping
from dataclasses import replace

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTSIDE_WINDOW, CONFIG_GROUP
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.sync.apply.former_tools import list_sharing_tools
from gitops_ctl.sync.apply.stages import REPAIRS, ApplyContext, apply_stages, collect_kinds
from gitops_ctl.sync.context import ReconcileContext, ReconcileRequest, get_window_state
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.desired.last_applied import LastApplied
from gitops_ctl.sync.desired.rendered import hold_unauthorized
from gitops_ctl.sync.desired.self_managed import collect_dependencies, find_outdated_field, get_sync_id
from gitops_ctl.sync.drift.backoff import expire_backoffs, get_repair_delay
from gitops_ctl.sync.drift.report import describe_drift, identify_fighting_managers
from gitops_ctl.sync.health.wait import HealthResult, evaluate_health
from gitops_ctl.sync.hooks.plan import split_hooks
from gitops_ctl.sync.hooks.runner import HookInputs, HookRunner
from gitops_ctl.sync.inventory.rebuild import load_inventory, restore_deleted_shards
from gitops_ctl.sync.live.cluster import WRITE_OVERLAY_S
from gitops_ctl.sync.model import (
    ApplyAction,
    ApplyMode,
    DesiredManifest,
    DesiredState,
    HeldObject,
    SyncReason,
    Unobserved,
)
from gitops_ctl.sync.plan import ObjectDrift, SyncPlan, SyncPlanInputs, plan_sync
from gitops_ctl.sync.prune.plan import refresh_entries
from gitops_ctl.sync.prune.run import PruneResult
from gitops_ctl.sync.prune.step import PruneContext, prune
from gitops_ctl.sync.state import AttemptKey, SyncState
from gitops_ctl.sync.status import DriftReport, SyncOutcome
from gitops_ctl.trust.provenance import AcceptedRevision

PROGRESS_THRESHOLD = 100
"""A reconcile with more applies than this reports Progressing before it starts them."""

WAVE_POLL_S = 5.0
"""Poll interval while a sync wave waits, because not every kind is watched."""


async def run_pipeline(deps: SyncDependencies, request: ReconcileRequest) -> tuple[SyncOutcome, float]:
    """Run a full reconcile of a Sync, and return the outcome and the delay in seconds until the next one.

    Informers add changed objects to `sync_state.dirty` while this runs. The set is therefore replaced before anything
    is read, so that a change that arrives later is left for the next reconcile. If a step fails, the old entries are
    put back.

    Raises:
        GitopsError: a step failed. The inventory records everything that was done until then.
    """
    dirty = request.sync_state.dirty
    request.sync_state.dirty = set()
    try:
        context = await _load(deps, request)
        own = await deps.index.find_awaited_document(request.sync, discovery=context.discovery)
        if field_name := find_outdated_field(request.sync, own):
            return await _apply_own_document(context, field_name), context.requeue_after_s
        context.window = get_window_state(request.sync, now=deps.clock.wall())
        planned = _postpone_outside_window(context, await _plan(context))
        applying = context.create_apply_context()
        applying.held.update({item.id: item for item in planned.held})
        health = await _apply(context, applying, planned)
        prune_result = await _prune(context, applying)
        health = health or await evaluate_health(applying, request.sync, input_key=request.input_key)
        drift = await _collect_drift(context, planned, applying)
    except BaseException:
        request.sync_state.dirty |= dirty
        raise
    outcome = _build_outcome(context, applying, prune_result, health, drift)
    _emit_events(applying, prune_result=prune_result, obj=request.obj, revision=request.revision, emit=deps.emit)
    _update_state(context, applying, prune_result, health)
    return outcome, context.requeue_after_s


async def _apply_own_document(context: ReconcileContext, field_name: str) -> SyncOutcome:
    """Apply only the Sync's own document and that document's dependencies, and return the outcome to report.

    For a Sync whose field `field_name` differs from its document in Git. The update triggers another reconcile.
    """
    item = get_sync_id(context.request.sync)
    commit = context.request.revision.commit
    applying = context.create_apply_context()
    context.sync_state.require_pipeline()
    context.requeue_within(10.0)
    planned = await _plan(context)
    due = collect_dependencies(item, state=context.state)
    applying.held.update({held_object.id: held_object for held_object in planned.held if held_object.id in due})
    applying.state = replace(context.state, waves={})  # its earlier waves are not applied yet either
    await apply_stages(applying, [action for action in planned.applies if action.id in due])
    text = f"its document at {commit} has a different {field_name}: nothing else is applied until the Sync is updated"
    requested = get_reconcile_request(context.request.obj) if context.request.forced else ""
    if held := applying.held.get(item):
        return SyncOutcome(
            commit, (ErrorCode.OBJECTS_HELD, f"{text}; {held.effective_reason}: {held.message}"), requested=requested
        )
    return SyncOutcome(commit, progress=text, requested=requested)


async def _load(deps: SyncDependencies, request: ReconcileRequest) -> ReconcileContext:
    """Load the desired state, the inventory and the live state."""
    sync_state = request.sync_state
    sync = request.sync
    cluster = await deps.clusters.get(sync)
    discovery = await cluster.mapper.get_discovery()
    state = await deps.index.get_state(sync, revision=request.revision, discovery=discovery)
    if sync_state.inventory is None:
        await load_inventory(deps, sync, sync_state=sync_state, obj=request.obj)
    await cluster.watch_kinds(sync_state.key, collect_kinds(state, sync_state.entries.values()))
    if state.unserved and (newer := await cluster.mapper.get_discovery()) is not discovery:
        # Discovery may just have revealed the scope of a kind, which determines the IDs of its objects.
        state = await deps.index.get_state(sync, revision=request.revision, discovery=newer)
    state = _split_hooks(sync_state, hold_unauthorized(state, sync_state.entries, prunes=sync.spec.prune.enabled))
    context = ReconcileContext(
        deps,
        request,
        cluster,
        await cluster.mapper.get_discovery(),
        state,
        _build_last_applied(deps, request, discovery),
    )
    context.requeue_after_s = context.interval_s
    await _read_by_name(context)
    sync_state.depends_on_others = _has_prune_candidates(context) or (
        await deps.index.has_neighbours(sync) and (bool(state.hooks) or _has_foreign_objects(context))
    )
    if sync_state.depends_on_others:
        context.explain_wait = await deps.shards.read_neighbours(
            sync, declared=state.declared_ids, recorded=sync_state.entries
        )
        context.others = await deps.index.collect_other_claims(sync, discovery=context.discovery)
    return context


def _split_hooks(sync_state: SyncState, state: DesiredState) -> DesiredState:
    """Return the desired state with its Helm and Argo CD hooks moved from `objects` to `hooks`.

    The result is cached in `sync_state`, because the split reads every object.
    """
    if sync_state.desired is None or sync_state.unsplit is not state:
        sync_state.desired = split_hooks(state)
        sync_state.unsplit = state
    return sync_state.desired


def _build_last_applied(deps: SyncDependencies, request: ReconcileRequest, discovery: Discovery) -> LastApplied:
    async def load(commit: str) -> Mapping[ObjectId, DesiredManifest]:
        return await deps.index.load_objects_at(
            commit, sync=request.sync, revision=request.revision, discovery=discovery
        )

    status = request.sync.status
    return LastApplied(load, commits=(status.last_attempted_revision or "", status.last_applied_revision or ""))


async def _read_by_name(context: ReconcileContext) -> None:
    """Read the objects of unwatched kinds, such as Secrets, directly, and restore deleted Inventory shards.

    This happens once per interval, after `require_read`, or on a manual request.
    """
    sync_state = context.sync_state
    if sync_state.last_read_s is None:
        sync_state.last_read_s = context.now_s
    if not context.request.forced and context.now_s - sync_state.last_read_s < context.interval_s:
        context.requeue_within(sync_state.last_read_s + context.interval_s - context.now_s)
        return
    await restore_deleted_shards(context.deps, sync_state, obj=context.request.obj)
    unwatched = [entry for entry in sync_state.entries.values() if not context.cluster.is_watched(entry.gvk)]
    sync_state.last_read_s = context.now_s
    if unwatched:
        sync_state.unwatched.update(await context.remover.read(unwatched))


def _has_prune_candidates(context: ReconcileContext) -> bool:
    """Return True if the inventory has an object that this Sync does not declare."""
    entries = context.sync_state.entries
    return len(entries) > len(context.state.objects) or not context.state.declared_ids.issuperset(entries)


def _has_foreign_objects(context: ReconcileContext) -> bool:
    """Return True if a declared object belongs, or may belong, to another Sync."""
    entries = context.sync_state.entries
    for item, desired in context.state.objects.items():
        observed = context.observe(item, desired.gvk)
        if isinstance(observed, Unobserved):
            if item not in entries:
                return True
        elif observed is not None and observed.owner and observed.owner != desired.owner.format_annotation(item):
            return True
    return False


async def _plan(context: ReconcileContext) -> SyncPlan:
    """Plan a Sync's applies, without those that are backing off after a rejection or repeated drift repairs."""
    inputs = SyncPlanInputs(
        context.state,
        context.sync_state.entries,
        lambda desired: context.observe(desired.id, desired.gvk),
        context.is_claimed_by,
        correct_drift=context.corrects_drift,
    )
    planned = plan_sync(inputs)
    sync_state = context.sync_state
    sync_state.backoffs = expire_backoffs(sync_state.backoffs, now_s=context.now_s)
    for item in [item for item in sync_state.held if item not in context.state.objects]:
        sync_state.release(item)
    held = list(planned.held)
    applies = []
    for action in planned.applies:
        attempt = AttemptKey.of(action.desired, context.observe(action.id, action.desired.gvk))
        waiting = (
            None
            if context.request.forced
            else sync_state.get_active_hold(action.id, attempt=attempt, now_s=context.now_s)
        )
        if waiting is not None:
            held.append(waiting)
        elif not _postpone_repair(context, action):
            applies.append(action)
    await identify_fighting_managers(context.remover, sync_state)
    context.fights = {item: backoff.manager for item, backoff in sync_state.backoffs.items() if backoff.fighting}
    return SyncPlan(tuple(applies), planned.drift, tuple(held))


def _postpone_outside_window(context: ReconcileContext, planned: SyncPlan) -> SyncPlan:
    """Drop the planned applies while `spec.windows` forbids writes, and count them in `context.outside_window`.

    The Sync's own document is exempt, so that a commit can open the window. So is a device's configuration with a
    consent to write outside the window. Whether that consent is for this spec is checked when the write is granted.
    """
    if not context.window.closed:
        return planned
    own = tuple(
        action
        for action in planned.applies
        if action.id == get_sync_id(context.request.sync)
        or (action.id.group == CONFIG_GROUP and ANNOTATION_ALLOW_OUTSIDE_WINDOW in action.desired.consents)
    )
    # An existing object with the mode IfNotPresent is in no Inventory, so it is planned again and again.
    is_applied = context.request.sync.status.last_applied_revision == context.request.revision.commit
    due = [action for action in planned.applies if not (is_applied and action.desired.mode is ApplyMode.IF_NOT_PRESENT)]
    context.outside_window = sum(action not in own for action in due)
    return replace(planned, applies=own)


def _postpone_repair(context: ReconcileContext, action: ApplyAction) -> bool:
    """Postpone a drift repair if the object is in backoff after repeated repairs. Return True if it was postponed."""
    wait_s = (
        get_repair_delay(context.sync_state.backoffs.get(action.id), now_s=context.now_s)
        if action.reason in REPAIRS
        else 0.0
    )
    if wait_s > 0:
        context.postponed.append(ObjectDrift(action.desired, missing=False))
        context.requeue_within(wait_s)
    return wait_s > 0


async def _apply(context: ReconcileContext, applying: ApplyContext, planned: SyncPlan) -> HealthResult | None:
    """Make the planned applies and run the Helm and Argo CD hooks.

    Return the Sync's health if the hooks determine it, or None if the caller must evaluate it.
    """
    request = context.request
    if len(planned.applies) > PROGRESS_THRESHOLD:
        text = f"applying {request.revision.commit}"
        await request.report_progress(
            request.sync, request.obj, SyncOutcome(revision=request.revision.commit, progress=text)
        )
    runner = HookRunner(applying, _build_hook_inputs(context))
    context.hooks = await runner.apply(planned.applies)
    context.requeue_within(runner.requeue_after_s)
    await _save_refreshed_entries(applying)
    for item in applying.held.values():
        retry = context.sync_state.retries.get(item.id)
        if retry is not None:
            context.requeue_within(retry.due_s - context.now_s)
        elif item.code in (ErrorCode.DEPENDENCY_NOT_READY, ErrorCode.OWNED_ELSEWHERE):
            context.requeue_within(30.0)
    # The time for an object to become healthy must not run out while it waits for a hook.
    return runner.health or (HealthResult() if context.hooks.unapplied else None)


def _build_hook_inputs(context: ReconcileContext) -> HookInputs:
    request = context.request
    return HookInputs(
        sync=request.sync,
        commit=request.revision.commit,
        input_key=request.input_key,
        requested=get_reconcile_request(request.obj),
        closed_window=context.window.closed,
        remover=context.remover,
        emit=lambda reason, note: context.deps.emit(request.obj, "Normal", reason, note),
    )


async def _save_refreshed_entries(applying: ApplyContext) -> None:
    moved = refresh_entries(applying.state, applying.entries)
    if moved:
        applying.entries.update(moved)
        await applying.save_inventory()


async def _prune(context: ReconcileContext, applying: ApplyContext) -> PruneResult:
    prune_context = PruneContext(
        context.request.sync,
        context.deps.index,
        context.discovery,
        context.remover,
        context.observe_candidate,
        context.others,
        context.window.closed,
        context.explain_wait,
        awaits_hooks=bool(context.hooks.waiting),
    )
    applying.interrupted = applying.interrupted or context.window_left_s <= 0
    return await prune(context.deps, prune_context, applying)


async def _collect_drift(context: ReconcileContext, planned: SyncPlan, applying: ApplyContext) -> list[DriftReport]:
    """Describe the drift that was not repaired, because correction is off, the object is held, or it is in backoff."""
    if not context.corrects_drift:
        pending = list(planned.drift)
    else:
        held = [item for item in planned.drift if item.desired.id in applying.held]
        pending = [*held, *context.postponed]
    described = [
        await describe_drift(applying.target, item, sync_state=context.sync_state, observe=context.observe)
        for item in pending
    ]
    return [item for item in described if item is not None]


def _build_outcome(
    context: ReconcileContext,
    applying: ApplyContext,
    prune_result: PruneResult,
    health: HealthResult,
    drift: list[DriftReport],
) -> SyncOutcome:
    sync_state = context.sync_state
    held = tuple(applying.held.values())
    reported = not context.corrects_drift or bool(context.fights)
    outcome = SyncOutcome(
        revision=context.request.revision.commit,
        complete=not (applying.interrupted or context.outside_window or context.hooks.waiting),
        hooks=context.hooks,
        window=context.window.closed,
        outside_window=context.outside_window,
        objects=len(context.state.objects) - sum(1 for item in held if item.id in context.state.objects),
        held=held,
        retrying=any(_is_transient(item, applying) for item in held),
        drift=drift,
        reported=reported,
        fights=context.fights,
        recreated=sorted(applying.recreated),
        checked=health.checked,
        waiting=health.waiting,
        failed=health.failed,
        shards=sync_state.shards,
        entries=len(sync_state.entries),
        watch_errors=tuple(
            f"{kind}: {text}"
            for kind, text in sorted(context.cluster.list_watch_errors(context.sync_state.key).items())
        ),
        requested=get_reconcile_request(context.request.obj) if context.request.forced else "",
        awaits_deletion=context.request.sync.spec.wait,
        is_unchanged=not applying.applied and prune_result.report is None,
        shared=list_sharing_tools(context.state, context.observe),
    )
    return prune_result.add_to(outcome)


def _is_transient(item: HeldObject, applying: ApplyContext) -> bool:
    soon = {result.id for result in applying.applied if result.retry}
    return item.effective_reason == ErrorCode.DEPENDENCY_NOT_READY.reason or item.id in soon


def _update_state(
    context: ReconcileContext, applying: ApplyContext, prune_result: PruneResult, health: HealthResult
) -> None:
    """Schedule the next reconcile and record what `is_up_to_date` needs."""
    sync_state = context.sync_state
    context.requeue_within(health.requeue_after_s)
    context.requeue_within(prune_result.pending_s)
    context.requeue_within(context.window_left_s)
    context.requeue_within(WAVE_POLL_S if applying.awaits_wave else None)
    if applying.interrupted:
        context.requeue_within(0.0)
    if applying.applied or prune_result.report is not None:
        # Check again when the write overlay expires, because it can hide a concurrent change.
        context.requeue_within(WRITE_OVERLAY_S)
    sync_state.has_pending = (
        bool(health.waiting or prune_result.terminating or context.hooks.waiting) or applying.awaits_wave
    )
    sync_state.next_resync_s = context.now_s + context.requeue_after_s
    sync_state.last_input_key = () if applying.interrupted or prune_result.unknown else context.request.input_key


def _emit_events(
    context: ApplyContext, *, prune_result: PruneResult, obj: JsonObject, revision: AcceptedRevision, emit: Emit
) -> None:
    """Emit at most one Event each for fields taken back from other managers, recreated objects and pruning."""
    commit = f"{revision.commit} (signed by {revision.signer})" if revision.signer else revision.commit
    hooks = context.state.hooks
    taken = sorted((item.id, item.took_from) for item in context.applied if item.took_from and item.id not in hooks)
    if taken:
        text = format_list([f"{item} from {', '.join(managers)}" for item, managers in taken])
        emit(obj, "Warning", SyncReason.DRIFTED, f"took back fields of {text}, as declared at {commit}")
    if context.recreated:
        recreated = sorted(context.recreated)
        text = format_list([f"{item.id} (uid {item.uid}), with the consent of {item.commit}" for item in recreated])
        emit(obj, "Normal", SyncReason.RECREATED, f"deleted and recreated, as declared at {commit}: {text}")
    if prune_result.report is not None:
        by = f", with the consent of {prune_result.report.consent_commit}" if prune_result.report.consent_commit else ""
        count = prune_result.report.count
        left = prune_result.report.terminating
        what = "1 object" if count == 1 else f"{count} objects"
        verb, rest = ("started to remove", f"; {left} still terminating") if left else ("removed", "")
        emit(obj, "Normal", SyncReason.PRUNED, f"{verb} {what} that {commit} does not declare{by}{rest}")
