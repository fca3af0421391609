"""The steps of one Sync reconcile: load, plan, apply and run hooks, prune, then evaluate health and drift.

`run_pipeline` runs them and returns a `SyncOutcome`. `observe.is_up_to_date` is the fast path that skips them.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTSIDE_WINDOW, CONFIG_GROUP
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.sync.apply.conversion import convert_sources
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
from gitops_ctl.sync.inventory.store import load_entries
from gitops_ctl.sync.live.cluster import WRITE_OVERLAY_S
from gitops_ctl.sync.model import (
    ApplyAction,
    ApplyMode,
    DesiredManifest,
    DesiredState,
    HeldObject,
    LiveObservation,
    OwnerId,
    SyncReason,
    Unobserved,
)
from gitops_ctl.sync.plan import ObjectDrift, SyncPlan, SyncPlanInputs, plan_sync
from gitops_ctl.sync.prune.plan import list_hidden, refresh_entries
from gitops_ctl.sync.prune.run import PruneResult
from gitops_ctl.sync.prune.step import PruneContext, prune
from gitops_ctl.sync.staged_objects import list_staged_objects
from gitops_ctl.sync.state import AttemptKey, SyncState
from gitops_ctl.sync.status import DriftReport, PruneReport, SyncOutcome
from gitops_ctl.sync.takeover import WRITING_GROUPS, find_other_owner, is_unchanged, plan_hidden_configs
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
        # Read what Git declares, what this Sync applied before, and what the cluster has.
        context = await _load_context(deps, request)

        # If the commit changes this Sync's own settings, update them first. The rest must not use the old ones.
        own_document = await deps.index.find_awaited_document(request.sync, discovery=context.discovery)
        if field_name := find_outdated_field(request.sync, own_document):
            outcome = await _apply_own_document(context, field_name)
            return outcome, context.requeue_after_s

        # Plan an apply for each new, changed or drifted object. They wait while the Sync's window is closed.
        context.window = get_window_state(request.sync, now=deps.clock.wall())
        planned = await _plan_applies(context)
        planned = _postpone_outside_window(context, planned, await _list_plain_takeovers(context, planned))

        # Apply in dependency order. An object that cannot be applied is held, and those that do not need it go on.
        applying = context.create_apply_context()
        applying.held.update({item.id: item for item in planned.held})
        health = await _apply_with_hooks(context, applying, planned)

        # Delete what Git no longer declares. This follows the applies, so that a replacement exists first.
        if context.window_left_s <= 0:  # the window may have opened or closed since the plan
            applying.interrupted = True
        prune_result = await prune(deps, _build_prune_context(context), applying)

        # Pack or unpack the device configurations whose worker asks for that.
        if not context.window.closed and not applying.interrupted:
            context.requeue_within(await convert_sources(applying))

        # Check the health of the objects, unless the hooks have decided it, and list the drift that remains.
        if health is None:
            health = await evaluate_health(applying, request.sync, input_key=request.input_key)
        drift = await _collect_drift(context, planned, applying)
        _report_hidden_configs(context, applying, health)
    except BaseException:
        request.sync_state.dirty |= dirty
        raise

    # Report the result. The caller writes it to the status.
    outcome = _build_outcome(context, applying, prune_result, health, drift)
    _emit_events(applying, prune_result=prune_result, obj=request.obj, revision=request.revision, emit=deps.emit)
    _schedule_next_reconcile(context, applying, prune_result, health)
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

    planned = await _plan_applies(context)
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


async def _load_context(deps: SyncDependencies, request: ReconcileRequest) -> ReconcileContext:
    """Load the desired state, the inventory and the live state."""
    sync_state = request.sync_state
    sync = request.sync
    cluster = await deps.clusters.get(sync)
    discovery = await cluster.mapper.get_discovery()

    state = await deps.index.get_state(sync, revision=request.revision, discovery=discovery)
    if sync_state.inventory is None:
        await load_inventory(deps, sync, sync_state=sync_state, obj=request.obj)
    await cluster.watch_kinds(sync_state.key, collect_kinds(state, sync_state.entries.values()))

    # Discovery may just have revealed the scope of a kind, which determines the IDs of its objects.
    if state.unserved:
        newer = await cluster.mapper.get_discovery()
        if newer is not discovery:
            state = await deps.index.get_state(sync, revision=request.revision, discovery=newer)

    state = hold_unauthorized(state, sync_state.entries, prunes=sync.spec.prune.enabled)
    state = _split_hooks(sync_state, state)

    newest = await cluster.mapper.get_discovery()
    context = ReconcileContext(deps, request, cluster, newest, state, _build_last_applied(deps, request, discovery))
    context.requeue_after_s = context.interval_s
    await _read_by_name(context)

    sync_state.depends_on_others = await _depends_on_others(context)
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


async def _depends_on_others(context: ReconcileContext) -> bool:
    """Return True if this reconcile must know what other Syncs declare, so as not to take or delete their objects."""
    if _has_prune_candidates(context) or list_hidden(context.state, context.sync_state.entries):
        return True
    if not await context.deps.index.has_neighbours(context.request.sync):
        return False
    return bool(context.state.hooks) or _has_foreign_objects(context)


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


async def _plan_applies(context: ReconcileContext) -> SyncPlan:
    """Plan a Sync's applies, without those that are backing off after a rejection or repeated drift repairs."""
    inputs = SyncPlanInputs(
        context.state,
        context.sync_state.entries,
        lambda desired: context.observe(desired.id, desired.gvk),
        context.is_claimed_by,
        correct_drift=context.corrects_drift,
    )
    planned = plan_sync(inputs)

    # Forget the backoffs that have expired, and the holds of objects that Git no longer declares.
    sync_state = context.sync_state
    sync_state.backoffs = expire_backoffs(sync_state.backoffs, now_s=context.now_s)
    for item in [item for item in sync_state.held if item not in context.state.objects]:
        sync_state.release(item)

    # A rejected apply is not repeated before its time, unless a user has requested a reconcile.
    held = [_name_pause(context, item) for item in planned.held]
    applies = []
    for action in planned.applies:
        attempt = AttemptKey.of(action.desired, context.observe(action.id, action.desired.gvk))
        waiting = None
        if not context.request.forced:
            waiting = sync_state.get_active_hold(action.id, attempt=attempt, now_s=context.now_s)
        if waiting is not None:
            held.append(waiting)
        elif not _postpone_repair(context, action):
            applies.append(action)

    await identify_fighting_managers(context.remover, sync_state)
    context.fights = {item: backoff.manager for item, backoff in sync_state.backoffs.items() if backoff.fighting}
    return SyncPlan(tuple(applies), planned.drift, tuple(held))


def _name_pause(context: ReconcileContext, held: HeldObject) -> HeldObject:
    """Add to the hold of an object with another owner the pause that keeps it there, if any."""
    desired = context.state.objects.get(held.id)
    if desired is None or held.code is not ErrorCode.OWNED_ELSEWHERE:
        return held
    owner = find_other_owner(held.id, context.observe(held.id, desired.gvk), own=context.owner)
    pause = context.explain_pause(owner, held.id) if owner else ""
    return replace(held, message=f"{held.message}, where {pause}") if pause else held


async def _list_plain_takeovers(context: ReconcileContext, planned: SyncPlan) -> set[ObjectId]:
    """Return the devices, configurations and the like whose apply in a closed window would change only their owner."""
    if not context.window.closed:
        return set()

    by_owner: dict[OwnerId, dict[ObjectId, LiveObservation]] = {}
    for action in planned.applies:
        observed = context.observe(action.id, action.desired.gvk)
        if action.id.group in WRITING_GROUPS and (owner := find_other_owner(action.id, observed, own=context.owner)):
            by_owner.setdefault(owner, {})[action.id] = observed

    deps = context.deps
    result: set[ObjectId] = set()
    for owner, live in by_owner.items():
        if former := next(deps.syncs.list_valid([owner.key]), None):
            entries = await load_entries(deps.client, former, owner=owner)
            desired = await deps.index.load_objects_as(
                owner, sync=context.request.sync, revision=context.request.revision, discovery=context.discovery
            )
            result |= {item for item, seen in live.items() if is_unchanged(desired.get(item), entries.get(item), seen)}
    return result


def _postpone_outside_window(context: ReconcileContext, planned: SyncPlan, takeovers: Collection[ObjectId]) -> SyncPlan:
    """Drop the planned applies while `spec.windows` forbids writes, and count them in `context.outside_window`.

    The Sync's own document is exempt, so that a commit can open the window. So is a device's configuration with a
    consent to write outside the window. Whether that consent is for this spec is checked when the write is granted.
    So are `takeovers`, which change nothing but the owner. With `stages`, each device has windows of its own, which its
    grant obeys. Its objects are exempt then, and for the same reason so is a configuration that an emergency reverts.
    """
    if not context.window.closed:
        return planned

    reverted = context.request.revision.provenance.reverted_specs
    staged = list_staged_objects(context.state) if context.request.sync.spec.stages else set()
    own = tuple(
        action
        for action in planned.applies
        if action.id == get_sync_id(context.request.sync)
        or action.id in takeovers
        or (action.id.group == CONFIG_GROUP and ANNOTATION_ALLOW_OUTSIDE_WINDOW in action.desired.consents)
        or action.id in staged
        or (action.id.group == CONFIG_GROUP and (action.desired.file, action.id.name) in reverted)
    )

    # An existing object with the mode IfNotPresent is in no Inventory, so it is planned again and again.
    is_applied = context.request.sync.status.last_applied_revision == context.request.revision.commit
    due = [action for action in planned.applies if not (is_applied and action.desired.mode is ApplyMode.IF_NOT_PRESENT)]
    context.outside_window = sum(action not in own for action in due)
    return replace(planned, applies=own)


def _postpone_repair(context: ReconcileContext, action: ApplyAction) -> bool:
    """Postpone a drift repair if the object is in backoff after repeated repairs. Return True if it was postponed."""
    if action.reason not in REPAIRS:
        return False
    wait_s = get_repair_delay(context.sync_state.backoffs.get(action.id), now_s=context.now_s)
    if wait_s <= 0:
        return False

    context.postponed.append(ObjectDrift(action.desired, missing=False))
    context.requeue_within(wait_s)
    return True


async def _apply_with_hooks(
    context: ReconcileContext, applying: ApplyContext, planned: SyncPlan
) -> HealthResult | None:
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

    # Come back for the held objects that may succeed without a new commit.
    for item in applying.held.values():
        retry = context.sync_state.retries.get(item.id)
        if retry is not None and retry.due_s > context.now_s:
            context.requeue_within(retry.due_s - context.now_s)
        # A retry that is still due was not tried, for example because the object is being deleted.
        elif retry is not None or item.code in (ErrorCode.DEPENDENCY_NOT_READY, ErrorCode.OWNED_ELSEWHERE):
            context.requeue_within(30.0)

    # The time for an object to become healthy must not run out while it waits for a hook.
    if runner.health is None and context.hooks.unapplied:
        return HealthResult()
    return runner.health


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


def _build_prune_context(context: ReconcileContext) -> PruneContext:
    return PruneContext(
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


def _report_hidden_configs(context: ReconcileContext, applying: ApplyContext, health: HealthResult) -> None:
    """Keep a Sync from being Ready while it owns a configuration in an ignored file, which nothing enforces."""
    hidden = [applying.entries[item] for item in list_hidden(context.state, applying.entries)]
    stranded, awaited = plan_hidden_configs(hidden, own=context.owner, claims=context.others)
    applying.held.update({item.id: item for item in stranded})

    for item in awaited:
        # A Sync with `dependsOn` may be waiting for this one.
        takers = context.deps.syncs.list_valid([owner.key for owner in context.others[item]])
        if not any(taker.spec.depends_on for taker in takers):
            health.waiting[item] = "another Sync has not taken it over yet"
            health.requeue_within(WAVE_POLL_S)
    if stranded:
        context.requeue_within(30.0)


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
    watch_errors = context.cluster.list_watch_errors(sync_state.key)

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
        watch_errors=tuple(f"{kind}: {text}" for kind, text in sorted(watch_errors.items())),
        requested=get_reconcile_request(context.request.obj) if context.request.forced else "",
        awaits_deletion=context.request.sync.spec.wait,
        is_unchanged=not applying.applied and prune_result.report is None,
        shared=list_sharing_tools(context.state, context.observe),
    )
    return prune_result.add_to(outcome)


def _is_transient(item: HeldObject, applying: ApplyContext) -> bool:
    soon = {result.id for result in applying.applied if result.retry}
    return item.effective_reason == ErrorCode.DEPENDENCY_NOT_READY.reason or item.id in soon


def _schedule_next_reconcile(
    context: ReconcileContext, applying: ApplyContext, prune_result: PruneResult, health: HealthResult
) -> None:
    """Schedule the next reconcile and record what `is_up_to_date` needs."""
    sync_state = context.sync_state
    context.requeue_within(health.requeue_after_s)
    context.requeue_within(prune_result.pending_s)
    context.requeue_within(context.window_left_s)
    if applying.awaits_wave:
        context.requeue_within(WAVE_POLL_S)
    if applying.interrupted:
        context.requeue_within(0.0)
    if applying.applied or prune_result.report is not None:
        # Check again when the write overlay expires, because it can hide a concurrent change.
        context.requeue_within(WRITE_OVERLAY_S)

    sync_state.has_pending = (
        bool(health.waiting or prune_result.terminating or context.hooks.waiting) or applying.awaits_wave
    )
    sync_state.next_resync_s = context.now_s + context.requeue_after_s
    if applying.interrupted or prune_result.unknown:
        sync_state.last_input_key = ()  # work is left, so the next reconcile must not be skipped
    else:
        sync_state.last_input_key = context.request.input_key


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
        emit(obj, "Normal", SyncReason.PRUNED, _describe_prune(prune_result.report, commit))


def _describe_prune(report: PruneReport, commit: str) -> str:
    objects = "1 object" if report.count == 1 else f"{report.count} objects"
    text = f"{objects} that {commit} does not declare"
    if report.consent_commit:
        text += f", with the consent of {report.consent_commit}"

    if report.terminating:
        return f"started to remove {text}; {report.terminating} still terminating"
    return f"removed {text}"
