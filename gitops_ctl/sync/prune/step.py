"""The prune step of a reconcile, and the inputs that it shares with Sync deletion and `diff`."""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.sync.apply.stages import ApplyContext
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.desired.expiry import has_ttl
from gitops_ctl.sync.desired.index import DesiredStateIndex
from gitops_ctl.sync.desired.order import WORKLOADS
from gitops_ctl.sync.desired.rendered import RenderPending
from gitops_ctl.sync.desired.self_managed import PruneLimits, get_sync_id, resolve_prune_limits
from gitops_ctl.sync.live.cluster_pool import get_kubeconfig_secret
from gitops_ctl.sync.model import ApplyMode, DesiredState, HeldObject, InventoryEntry, LiveObservation, LiveView
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.prune.plan import (
    PROTECTED_NAMESPACES,
    PruneInputs,
    collect_retained_ids,
    explain_stop,
    find_candidates,
    list_hidden,
    list_ignored,
)
from gitops_ctl.sync.prune.references import REFERABLE
from gitops_ctl.sync.prune.run import PruneResult, RemovalInputs, remove_unlisted
from gitops_ctl.sync.takeover import find_other_owner

RECHECK_S: Final = 10.0
"""Poll interval for an unfinished deletion, because not every kind is watched."""

RECHECK_RENDER_S: Final = 2.0
"""Poll interval while another Sync is being rendered."""

RECHECK_USE_S: Final = 60.0
"""Poll interval for an object that is kept because it is in use."""


@dataclass(frozen=True, slots=True)
class PruneContext:
    """A Sync and access to its cluster.

    Attributes:
        observe: returns the live state of an entry's object.
        others: the objects that other Syncs declare.
        closed_window: why the Sync's windows forbid deletions now, if they do.
        explain_wait: returns why `others` may lack the claims of another shard, if it may.
        awaits_hooks: the hooks of this revision have not all succeeded.
    """

    sync: Sync
    index: DesiredStateIndex
    discovery: Discovery
    remover: Remover
    observe: Callable[[InventoryEntry], LiveObservation]
    others: Collection[ObjectId]
    closed_window: str = ""
    explain_wait: Callable[[], str] = str
    awaits_hooks: bool = False


async def prepare_removal(
    context: PruneContext,
    candidates: Collection[InventoryEntry],
    *,
    state: DesiredState,
    entries: Mapping[ObjectId, InventoryEntry],
    held: Collection[HeldObject] = (),
    now_s: float | None = None,
) -> RemovalInputs:
    """Gather the inputs for pruning `candidates`, the entries that `state` does not declare.

    `now_s` is the boot-clock time at which the prune delay is evaluated; by default, the current time.
    """
    sync = context.sync
    index = context.index
    discovery = context.discovery
    own_document = await index.find_own_document(sync, discovery=discovery)
    limits = resolve_prune_limits(sync, own_document, is_from_git=index.is_from_git(sync))

    # Collect the objects that stay, of this Sync and of others. They keep their Namespaces and CRDs.
    recorded = await index.collect_other_inventories(sync, candidates=candidates)
    is_local = get_kubeconfig_secret(sync) is None
    candidate_ids = {entry.id for entry in candidates}
    syncs = {get_sync_id(other): other for other in index.list_syncs()} if is_local else {}
    declared = collect_retained_ids(candidates, state=state, entries=entries).union(
        context.others, recorded, syncs.keys() - candidate_ids
    )
    live_uids = frozenset(entries[item].uid for item in state.objects if item in entries) - {""}
    inputs = await _build_prune_inputs(context, candidates, limits=limits, declared=declared, live_uids=live_uids)

    # Collect what may use or replace a candidate outside this Sync.
    users = {item: other.spec.to_dict() for item, other in syncs.items() if not other.metadata.deletion_timestamp}
    others: Mapping[ObjectId, JsonObject] = {}
    if any(item.group_kind in REFERABLE for item in candidate_ids):
        others = await index.collect_other_manifests(sync, discovery=discovery, exclude=candidate_ids)
    moved = {}
    if "InUse" not in limits.spec.skipped:
        moved = await _find_moved(context, candidate_ids)

    clock = context.remover.cluster.client.clock
    return RemovalInputs(
        inputs,
        context.remover,
        limits.spec,
        NamespacedName(sync.metadata.namespace, sync.spec.service_account_name),
        discovery=discovery,
        state=state,
        entries=entries,
        held=held,
        users={**others, **users},
        moved=moved,
        consent_commit=limits.consent_commit,
        delay_s=limits.delay_s,
        now_s=clock.boot_s() if now_s is None else now_s,
        overdue_s=clock.wall().timestamp() - to_seconds(sync.spec.timeout),
    )


async def _build_prune_inputs(
    context: PruneContext,
    candidates: Collection[InventoryEntry],
    *,
    limits: PruneLimits,
    declared: Collection[ObjectId],
    live_uids: frozenset[str],
) -> PruneInputs:
    sync = context.sync
    is_local = get_kubeconfig_secret(context.sync) is None
    own_namespaces = {context.index.system_namespace, sync.metadata.namespace}
    return PruneInputs(
        context.index.get_owner(sync),
        context.observe,
        lambda item: item in context.others,
        live_uids=live_uids,
        enabled=limits.spec.enabled,
        declared=declared,
        get_plural=context.discovery.get_plural,
        in_doubt=await context.index.find_in_doubt(sync, candidates=candidates, discovery=context.discovery),
        suspend_reason=limits.suspend_reason or context.closed_window,
        protected=PROTECTED_NAMESPACES | (own_namespaces if is_local else set()),
        honours_markers="ForeignKeepMarks" not in limits.spec.skipped,
    )


async def _find_moved(context: PruneContext, candidate_ids: Collection[ObjectId]) -> dict[ObjectId, str]:
    """Return, with a reason, the workloads to prune that may have been renamed into another Sync of the same source.

    That is assumed while such a Sync declares a workload in the same namespace that does not exist yet.
    """
    workloads = [item for item in candidate_ids if item.group_kind in WORKLOADS]
    if not workloads or context.sync.metadata.deletion_timestamp:
        return {}

    namespaces = {item.namespace for item in workloads}
    successors = [
        InventoryEntry(item, desired.gvk.version)
        for state in await context.index.collect_sibling_states(context.sync, discovery=context.discovery)
        for item, desired in state.objects.items()
        if item.group_kind in WORKLOADS and item.namespace in namespaces
        if desired.mode is not ApplyMode.IGNORE and not has_ttl(desired)
    ]

    views = await context.remover.read(
        entry for entry in successors if not isinstance(context.observe(entry), LiveView)
    )
    absent = {item.namespace: item for item in sorted(views) if views[item] is None}
    return {
        item: f"{absent[item.namespace]} of another Sync may replace it and does not exist yet"
        for item in workloads
        if item.namespace in absent
    }


async def prune(deps: SyncDependencies, context: PruneContext, apply_context: ApplyContext) -> PruneResult:
    """Prune the objects that were removed from Git, provided that the desired state is valid and its hooks succeeded."""
    sync_state = apply_context.sync_state
    state = apply_context.state
    now_s = apply_context.now_s
    candidates = find_candidates(state, apply_context.entries.values())

    # A broken document may still declare a candidate, and a hook may still need one.
    stop = ""
    if candidates:
        stop = explain_stop(state, held=apply_context.held.values())
    if not stop and context.awaits_hooks:
        stop = "nothing is pruned until the hooks have succeeded"

    result = PruneResult()
    if stop:
        sync_state.undeclared_since_s = {}  # `spec.prune.delay` starts again afterwards
        if context.sync.spec.prune.enabled:
            result = _defer(candidates, stop)
    else:
        since_s = sync_state.undeclared_since_s
        sync_state.undeclared_since_s = {entry.id: since_s.get(entry.id, now_s) for entry in candidates}
        if candidates:
            result = await _remove_candidates(deps, context, apply_context, candidates)

    # Ignored objects are no candidates. The status lists them as kept, until another Sync has taken them.
    own = context.index.get_owner(context.sync)
    hidden = [apply_context.entries[item] for item in list_hidden(state, apply_context.entries)]
    taken = [entry.id for entry in hidden if find_other_owner(entry.id, context.observe(entry), own=own)]
    await _drop_entries(deps, apply_context, taken)
    result.kept.update(dict.fromkeys(list_hidden(state, apply_context.entries), ErrorCode.HIDDEN_IN_GIT.reason))
    result.kept.update(dict.fromkeys(list_ignored(state, apply_context.entries), "its mode is Ignore"))
    return result


async def _remove_candidates(
    deps: SyncDependencies, context: PruneContext, apply_context: ApplyContext, candidates: Collection[InventoryEntry]
) -> PruneResult:
    """Delete the candidates that pass the safeguards, once it is known what the other Syncs declare."""
    if reason := context.explain_wait():
        return _defer(candidates, reason, pending_s=RECHECK_S)
    if apply_context.interrupted:
        return PruneResult()

    sync_state = apply_context.sync_state
    now_s = apply_context.now_s
    try:
        removal = await prepare_removal(
            context,
            candidates,
            state=apply_context.state,
            entries=apply_context.entries,
            held=apply_context.held.values(),
            now_s=now_s,
        )
        result = await remove_unlisted(removal, candidates, sync_state=sync_state)
        await _drop_entries(deps, apply_context, result.dropped)
    except RenderPending as pending:
        return _defer(candidates, f"{pending}, and may declare it", pending_s=RECHECK_RENDER_S)

    if result.dropped and apply_context.held:
        # A rejected object may have needed a port, name or quota that the prune freed.
        sync_state.retry_held(now_s=now_s)
        result.pending_s = 0.0
    elif result.pending_s is None:
        result.pending_s = _get_recheck_delay(result)
    return result


def _defer(candidates: Iterable[InventoryEntry], reason: str, *, pending_s: float | None = None) -> PruneResult:
    return PruneResult(deferred={entry.id: reason for entry in candidates}, pending_s=pending_s)


def _get_recheck_delay(prune_result: PruneResult) -> float | None:
    if prune_result.failed or prune_result.terminating or prune_result.draining:
        return RECHECK_S
    return RECHECK_USE_S if prune_result.has_users or prune_result.deferred else None


async def _drop_entries(deps: SyncDependencies, apply_context: ApplyContext, dropped: Iterable[ObjectId]) -> None:
    sync_state = apply_context.sync_state
    gone = apply_context.entries.keys() & dropped
    if not gone:
        return

    for item in gone:
        del apply_context.entries[item]
        sync_state.unwatched.pop(item, None)
        sync_state.last_applied.pop(item, None)
    await apply_context.save_inventory()

    # Another Sync may be waiting to adopt one of these objects.
    deps.on_objects_released(sync_state.key)
    for key, other in deps.states.items():
        if key != sync_state.key and other.desired is not None and not other.desired.objects.keys().isdisjoint(gone):
            deps.enqueue(key)
