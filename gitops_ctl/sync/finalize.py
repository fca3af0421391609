"""Finalize a deleted Sync by orphaning or deleting the objects in its Inventory.

This works without a source or a healthy Sync. If there is an accepted revision, the objects that it ignores or protects
are kept. The same safeguards apply as to any prune.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.write_holds import describe_targets, parse_pauses
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_causes, format_list
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_object
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.sync.apply.managed_fields import get_document_fields
from gitops_ctl.sync.context import get_service_account_user, get_window_state
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.desired.order import CONTAINER_KINDS
from gitops_ctl.sync.desired.self_managed import deletes_its_objects, get_sync_id
from gitops_ctl.sync.inventory.rebuild import load_inventory
from gitops_ctl.sync.live.cluster_pool import get_kubeconfig_secret
from gitops_ctl.sync.model import DesiredState, InventoryEntry, LiveObservation, SyncReason
from gitops_ctl.sync.observe import observe_prune_candidate
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.prune.plan import IN_DOUBT, refresh_entries
from gitops_ctl.sync.prune.references import REFERABLE
from gitops_ctl.sync.prune.run import PruneResult, remove_unlisted
from gitops_ctl.sync.prune.step import PruneContext, prepare_removal
from gitops_ctl.sync.shards.view import SourcesPending
from gitops_ctl.sync.state import SyncState
from gitops_ctl.sync.status import SyncOutcome
from gitops_ctl.sync.takeover import WRITING_GROUPS

FINALIZE_POLL_S = 10.0
"""Poll interval while a deletion is pending."""

SOURCE_UNREAD = "waiting for its GitSource to be read"
SUSPENDED = (
    "the Sync is being deleted with deletionPolicy Delete, but spec.suspend is true: resume it to delete its "
    "objects, or set deletionPolicy to Orphan to keep them"
)


async def finalize(
    deps: SyncDependencies, sync: Sync, sync_state: SyncState, *, obj: JsonObject
) -> tuple[SyncOutcome | None, float | None]:
    """Advance the deletion of a Sync by one step, and return the outcome to report and the seconds until the next.

    The outcome is None when the finalizer can be removed.
    """
    if sync_state.store is None:
        raise RuntimeError("the Sync has no inventory store")
    if sync_state.inventory is None:
        await load_inventory(deps, sync, sync_state=sync_state, obj=obj, is_deleting=True)
    sync_state.require_pipeline()

    if get_kubeconfig_secret(sync) is None:
        # A Sync that manages itself would wait for its own finalizer.
        await _keep_only(sync_state, sync_state.entries.keys() - {get_sync_id(sync)}, deps)
    if not sync_state.entries:
        return None, None

    # A pause is stored on the Sync alone. A Sync that is created again would write what was held.
    hold = await _describe_own_hold(deps, sync_state.key, sync_state.entries)
    if hold and not await _is_namespace_terminating(sync_state):
        return SyncOutcome(progress=f"the Sync is deleted once {hold}"), FINALIZE_POLL_S

    # Deleting the objects may have to wait for more than releasing them.
    if sync.spec.deletion_policy == "Delete":
        if sync.spec.suspend:
            return await _finalize_suspended(deps, sync_state, obj=obj)
        if _is_source_unread(deps, sync):
            outcome = SyncOutcome(progress=SOURCE_UNREAD, entries=len(sync_state.entries), shards=sync_state.shards)
            return outcome, FINALIZE_POLL_S
        closed = get_window_state(sync, now=deps.clock.wall()).closed
        if closed and not await _is_namespace_terminating(sync_state):
            text = f"its objects are not deleted yet: {closed}"
            return SyncOutcome(problem=(ErrorCode.WINDOW_CLOSED, text), window=closed), FINALIZE_POLL_S

    return await _release_or_delete(deps, sync, sync_state, obj=obj)


async def _describe_own_hold(deps: SyncDependencies, key: NamespacedName, entries: Iterable[ObjectId]) -> str:
    """Say how to end the pause or suspension of writes that only this Sync knows of; "" if there is none."""
    if not any(item.group in WRITING_GROUPS for item in entries):
        return ""

    # The cache may lack a pause that was just set, and does not show who has set `suspend`.
    obj = await deps.client.find(SYNC.path(*key)) or EMPTY
    is_declared = "f:suspend" in get_object(get_document_fields(obj)[0], "f:spec")
    if get_bool(obj, "spec", "suspend") and not is_declared:
        return f"`gitops-ctl resume gsync/{key.name} -n {key.namespace}` has ended its suspension"
    if pause := next((pause for pause in parse_pauses(obj) if pause.is_active(deps.clock.wall())), None):
        return f"`gitops-ctl resume` has ended the pause of {describe_targets(pause)}"
    return ""


async def _release_or_delete(
    deps: SyncDependencies, sync: Sync, sync_state: SyncState, *, obj: JsonObject
) -> tuple[SyncOutcome | None, float | None]:
    cluster = await deps.clusters.get(sync)
    await cluster.watch_kinds(sync_state.key, {entry.gvk for entry in sync_state.entries.values()})
    remover = Remover(cluster, get_service_account_user(sync), deps.require_leader)
    own = None
    if sync.spec.deletion_policy == "Delete":
        own = await deps.index.find_own_document(sync, discovery=await cluster.mapper.get_discovery())

    if not deletes_its_objects(sync, own):
        result = await remover.release(sync_state.entries.values(), owner=deps.index.get_owner(sync))
        if result.failed and await _is_namespace_terminating(sync_state):
            # The permissions to remove the owner labels were deleted with the namespace. Stale labels are harmless.
            return None, None
        await _keep_only(sync_state, set(result.failed), deps)
        prune_result = PruneResult(failed=result.failed)
    else:
        prune_result = await _delete_objects(deps, sync, sync_state, remover=remover)
        _emit_objects_kept(
            deps, obj, {item: prune_result.kept[item] for item in prune_result.dropped if item in prune_result.kept}
        )
        await _keep_only(sync_state, set(sync_state.entries) - set(prune_result.dropped), deps)
        if _is_permanently_blocked(prune_result) and await _is_namespace_terminating(sync_state):
            # The permissions were deleted with the namespace and cannot return, so the Sync would block it forever.
            _emit_objects_left(
                deps,
                obj,
                sync_state.entries,
                reason="the permissions or the consent to delete them were removed with the namespace",
            )
            return None, None

    if not sync_state.entries:
        return None, None

    progress = ""
    if not (prune_result.blocked or prune_result.failed or prune_result.stuck):
        progress = "waiting for its objects to be deleted"
    outcome = SyncOutcome(complete=True, progress=progress, entries=len(sync_state.entries), shards=sync_state.shards)
    return prune_result.add_to(outcome), FINALIZE_POLL_S


def _is_source_unread(deps: SyncDependencies, sync: Sync) -> bool:
    """Return True if this process has not read the Sync's GitSource yet, and so knows no revision and no error.

    Deleting objects must then wait, because the revision may protect an object or move it to another Sync.
    """
    source = NamespacedName(sync.metadata.namespace, sync.spec.source_ref.name)
    return deps.index.revisions.get(source) is None and not deps.index.revisions.get_absence_reason(source)


async def _finalize_suspended(
    deps: SyncDependencies, sync_state: SyncState, *, obj: JsonObject
) -> tuple[SyncOutcome | None, float | None]:
    """Postpone the deletion of a suspended Sync: return a stalled outcome and the seconds until the next check.

    If its namespace is being deleted, emit a warning that its objects are left in place instead, and return `(None,
    None)` so that the finalizer is removed.
    """
    if await _is_namespace_terminating(sync_state):
        _emit_objects_left(
            deps, obj, sync_state.entries, reason="spec.suspend is true and the namespace is being deleted"
        )
        return None, None
    return SyncOutcome(problem=(ErrorCode.SUSPENDED, SUSPENDED), stalled=True), FINALIZE_POLL_S


async def _is_namespace_terminating(sync_state: SyncState) -> bool:
    return sync_state.store is not None and await sync_state.store.is_namespace_terminating()


def _emit_objects_left(deps: SyncDependencies, obj: JsonObject, left: Iterable[ObjectId], *, reason: str) -> None:
    names = format_list(sorted(map(str, left)))
    deps.emit(obj, "Warning", SyncReason.OBJECTS_LEFT, f"left in place because {reason}: {names}")


def _emit_objects_kept(deps: SyncDependencies, obj: JsonObject, kept: Mapping[ObjectId, str]) -> None:
    """Emit Events that say which objects a deleted Sync keeps, and why. Its status disappears with it."""
    if doubted := [item for item, reason in kept.items() if reason == IN_DOUBT]:
        _emit_objects_left(deps, obj, doubted, reason="a document that cannot be read or applied may declare them")
    if others := [(str(item), reason) for item, reason in sorted(kept.items()) if reason != IN_DOUBT]:
        deps.emit(obj, "Normal", SyncReason.OBJECTS_KEPT, f"kept intentionally: {format_causes(others)}")


def _is_permanently_blocked(prune_result: PruneResult) -> bool:
    """Return True if a prune is stuck on missing permissions or a missing consent to data loss.

    False if a deletion failed for another reason, or an object is still terminating.
    """
    is_refused = bool(prune_result.failed) or prune_result.lacks_data_consent
    return is_refused and prune_result.forbidden == set(prune_result.failed) and not prune_result.terminating


async def _keep_only(sync_state: SyncState, kept: set[ObjectId], deps: SyncDependencies) -> None:
    if sync_state.store is None or sync_state.inventory is None or len(kept) == len(sync_state.entries):
        return
    deps.require_leader()
    desired = {item: entry for item, entry in sync_state.entries.items() if item in kept}
    inventory = sync_state.inventory
    sync_state.inventory = None
    sync_state.inventory = await sync_state.store.save_unless_terminating(inventory, desired)


async def _delete_objects(
    deps: SyncDependencies, sync: Sync, sync_state: SyncState, *, remover: Remover
) -> PruneResult:
    cluster = remover.cluster
    index = deps.index
    discovery = await cluster.mapper.get_discovery()
    explain_wait = await deps.shards.read_neighbours(sync, declared=(), recorded=sync_state.entries)
    others = await index.collect_other_claims(sync, discovery=discovery)
    if reason := explain_wait():
        raise SourcesPending(reason)

    # What the newest revision ignores or protects is kept.
    state = await index.get_latest_state(sync, discovery=discovery) or DesiredState({})
    newest = {**sync_state.entries, **refresh_entries(state, sync_state.entries)}
    entries = {item: replace(entry, prune_disabled=True) if entry.ignored else entry for item, entry in newest.items()}
    released: set[ObjectId] = set()

    async def release(kept: Collection[ObjectId]) -> None:
        """Remove the owner label and annotations from kept objects, since no Sync will manage them."""
        marked = [entries[item] for item in kept if item not in released]
        released.update((await remover.release(marked, owner=index.get_owner(sync))).gone)

    def observe(entry: InventoryEntry) -> LiveObservation:
        return observe_prune_candidate(cluster, sync_state, entry, discovery=discovery)

    context = PruneContext(sync, index, discovery, remover, observe, others)
    removal = await prepare_removal(context, entries.values(), state=DesiredState({}), entries=entries)

    # An object that this Sync's path still declares has not moved, whatever is broken elsewhere.
    unlisted = [entry for item, entry in entries.items() if item not in state.declared_ids]
    in_doubt = await index.find_in_doubt(sync, candidates=unlisted, discovery=discovery)
    inputs = replace(removal.inputs, enabled=True, suspend_reason="", in_doubt=in_doubt, ends_sync=True)

    # The timeout for Pods to terminate starts when their workloads may be deleted, not while a consent is missing.
    since_s = sync_state.removing_since_s
    is_in_time = since_s is None or removal.now_s - since_s < to_seconds(sync.spec.timeout)
    removal = replace(removal, inputs=inputs, delay_s=0.0, waits_for_users=is_in_time, release=release)
    prune_result = await remove_unlisted(removal, entries.values(), sync_state=sync_state)
    if since_s is None and (not prune_result.blocked or prune_result.lacks_data_consent):
        sync_state.removing_since_s = removal.now_s

    await release(prune_result.kept)
    # Keep released entries while a later step needs them to protect their Namespace, CRD or dependencies.
    left = entries.keys() - {*prune_result.dropped, *released}
    if all(item.group_kind not in CONTAINER_KINDS | REFERABLE for item in left):
        prune_result.dropped = (*prune_result.dropped, *released)
    return prune_result
