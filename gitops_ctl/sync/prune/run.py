"""Plan and execute the deletion of objects that Git no longer declares.

`plan_removal` combines the decisions of `prune.plan` with the blockers and the data loss guard. It only reads, so
`diff` uses it too. An entry leaves the inventory only when its object is known to be gone or to belong to another
owner.
"""

from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace

import structlog

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_list
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.sync.desired.order import CLAIM, CRD, NAMESPACE, VOLUME, Deletion, find_own_rbac, order_deletions
from gitops_ctl.sync.model import (
    UNSEEN,
    ApplyMode,
    DesiredState,
    HeldObject,
    InventoryEntry,
    LiveObservation,
    LiveView,
    Unobserved,
)
from gitops_ctl.sync.prune.blockers import PruneBlocker, PruneBlockers, PruneBlockReason
from gitops_ctl.sync.prune.delete import DeletionResult, Remover
from gitops_ctl.sync.prune.plan import (
    GuardDecision,
    PruneClassification,
    PruneInputs,
    PruneSpec,
    check_size_guard,
    classify_candidates,
    compute_set_digest,
    describe_losses,
    find_keep_markers,
    format_consent_hint,
)
from gitops_ctl.sync.prune.successors import find_replaced
from gitops_ctl.sync.state import SyncState
from gitops_ctl.sync.status import PruneReport, SyncOutcome

_APPLIED = (ApplyMode.SHARED, ApplyMode.OVERRIDE)
_STUCK = ", for longer than spec.timeout; fix the controller that has to finalize it"

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class RemovalInputs:
    """The inputs of one prune.

    Attributes:
        service_account: the Sync's ServiceAccount, whose RBAC objects are deleted last.
        state: what the Sync still declares; empty if the Sync is being deleted.
        entries: its whole inventory.
        held: the objects of `state` that are not applied.
        users: manifests outside the Sync that may use its objects.
        moved: objects whose possible successor another Sync has not created yet, with the reason.
        consent_commit: the commit that introduced the consent in `spec`.
        delay_s: how long every object in the set must have been undeclared, as of `now_s` on the boot clock.
        overdue_s: a deletion that was requested before this wall-clock time has exceeded `spec.timeout`.
        waits_for_users: False keeps an object permanently instead of waiting for its user to terminate.
        release: removes the ownership metadata from kept objects while the ServiceAccount still has its permissions.
    """

    inputs: PruneInputs
    remover: Remover
    spec: PruneSpec
    service_account: NamespacedName
    discovery: Discovery = field(default_factory=Discovery)
    state: DesiredState = field(default_factory=lambda: DesiredState({}))
    entries: Mapping[ObjectId, InventoryEntry] = field(default_factory=dict)
    held: Collection[HeldObject] = ()
    users: Mapping[ObjectId, JsonObject] = field(default_factory=dict)
    moved: Mapping[ObjectId, str] = field(default_factory=dict)
    consent_commit: str = ""
    delay_s: float = 0.0
    now_s: float = 0.0
    overdue_s: float = 0.0
    waits_for_users: bool = True
    release: Callable[[Collection[ObjectId]], Awaitable[None]] | None = None

    def is_overdue(self, view: LiveView) -> bool:
        return view.lifecycle.deleted_at_s is not None and view.lifecycle.deleted_at_s <= self.overdue_s


@dataclass(frozen=True, slots=True)
class RemovalPlan:
    """The plan of one prune.

    Attributes:
        classified: the classified candidates. Objects that remain in use count as kept.
        blockers: the reasons why some deletions must wait.
        size: the size guard's decision. While it has a message, nothing is deleted.
        data: the data loss guard's decision. While it has a message, only the objects in `losses` wait.
        losses: the deletions that need a consent, with the reason.
    """

    classified: PruneClassification
    blockers: PruneBlockers
    size: GuardDecision
    data: GuardDecision
    losses: Mapping[ObjectId, str]

    @property
    def blocked(self) -> str:
        """The message that requests a consent; empty if none is needed."""
        return self.size.message or self.data.message

    @property
    def blocked_digest(self) -> str:
        """The digest that the consent must name; empty if none is needed."""
        return next((guard.digest for guard in (self.size, self.data) if guard.message), "")


@dataclass(slots=True)
class PruneResult:
    """The result of a prune.

    Attributes:
        deferred: objects whose deletion waits for another apply or deletion, with the reason.
        draining: objects whose deletion waits for something outside the Sync, such as an old Pod, with the reason.
        terminating: deleted objects that still exist, with what they wait for. `stuck` lists the overdue ones.
        has_users: an object is kept because it is in use. No informer reports when that ends.
        dropped: the entries to remove from the inventory.
        pending_s: the delay until the next check, such as the rest of `spec.prune.delay`.
    """

    kept: dict[ObjectId, str] = field(default_factory=dict)
    blocked: str = ""
    blocked_digest: str = ""
    failed: Mapping[ObjectId, str] = field(default_factory=dict)
    forbidden: frozenset[ObjectId] = frozenset()
    deferred: dict[ObjectId, str] = field(default_factory=dict)
    draining: dict[ObjectId, str] = field(default_factory=dict)
    terminating: dict[ObjectId, str] = field(default_factory=dict)
    stuck: frozenset[ObjectId] = frozenset()
    has_users: bool = False
    lacks_data_consent: bool = False
    unknown: tuple[ObjectId, ...] = ()
    report: PruneReport | None = None
    dropped: tuple[ObjectId, ...] = ()
    pending_s: float | None = None

    def add_to(self, outcome: SyncOutcome) -> SyncOutcome:
        """Return `outcome` with the results of this prune added."""
        return replace(
            outcome,
            kept=self.kept,
            deferred=self.deferred,
            draining=self.draining,
            terminating=self.terminating,
            prune_blocked=self.blocked,
            blocked_digest=self.blocked_digest,
            prune_failed={**self.failed, **{item: f"{self.terminating[item]}{_STUCK}" for item in self.stuck}},
            prune_forbidden=bool(self.forbidden),
            pruned=self.report,
        )


async def plan_removal(
    removal: RemovalInputs, candidates: Collection[InventoryEntry], *, sync_state: SyncState
) -> RemovalPlan:
    """Decide what happens to each candidate, without changing the cluster."""
    classified = classify_candidates(candidates, inputs=removal.inputs)

    # An object that stays in use is kept. Other blockers only postpone a deletion.
    blockers = await _find_blockers(removal, classified)
    lasting = {PruneBlockReason.USED}
    if not removal.waits_for_users:
        lasting.add(PruneBlockReason.DRAINING)
    used = {item: entry.reason for item, entry in blockers.blocked.items() if entry.delay in lasting}
    to_delete = tuple(item for item in classified.to_delete if item.entry.id not in used)
    classified = replace(classified, to_delete=to_delete, kept={**classified.kept, **used})

    # A large set needs a consent as a whole. That would cover lost data too, so its message names those objects.
    losses = await _find_losses(removal, to_delete)
    size = _check_size(removal, classified, entries=candidates, sync_state=sync_state)
    if size.message and losses:
        size = replace(size, message=f"{describe_losses(losses)}; and {size.message}")

    # An object with data always needs a consent, which covers the rest of its set for as long as it remains in Git.
    risky = [item for item in to_delete if item.entry.id in losses]
    data = GuardDecision(compute_set_digest(risky))
    if risky:
        is_covered = removal.spec.consent == sync_state.consent and _to_id_uid_pairs(risky) <= sync_state.consented
        if size.consented or is_covered or removal.spec.consent in (size.digest, data.digest):
            data = replace(data, consented=True)
        else:
            hint = format_consent_hint(data.digest, ends_sync=removal.inputs.ends_sync)
            data = replace(data, message=f"{describe_losses(losses)}. {hint}")
            await blockers.block(losses, PruneBlocker(PruneBlockReason.WAITING, "its deletion needs a consent"))

    return RemovalPlan(classified, blockers, size, data, losses)


async def _find_blockers(removal: RemovalInputs, classified: PruneClassification) -> PruneBlockers:
    """Return the reasons why deletions must wait: the object is still in use, or its successor is not ready.

    The permanent reasons are collected first, because the first reason for an object wins.
    """
    state = removal.state
    entries = removal.entries
    blockers = PruneBlockers(classified.to_delete, remover=removal.remover, get_plural=removal.inputs.get_plural)
    if not classified.to_delete:
        return blockers

    checks_use = "InUse" not in removal.spec.skipped
    held = {item.id for item in removal.held}
    unsettled = {item for item in held if item in entries and entries[item].uid}.union(classified.unknown)
    leaving = {*(item.entry.id for item in classified.to_delete), *classified.terminating}
    if checks_use and blockers.has_referable():
        # The document of an applied object shows what it uses. Any other object has to be read.
        applied = {
            item: entry.manifest for item, entry in state.objects.items() if item not in held and entry.mode in _APPLIED
        }
        users = {**removal.users, **applied}
        await blockers.block_used((user for user in users.items() if user[0] not in leaving), PruneBlockReason.USED)
        for item in sorted(entries.keys() - {*leaving, *classified.released, *held, *unsettled, *applied}):
            await blockers.block_needs(entries[item], PruneBlockReason.USED, state="stays")
        await blockers.block_used_in_cluster(known={*leaving, *applied, *unsettled})

    candidates = [item.entry for item in classified.to_delete]
    reasons = await find_replaced(candidates, held=removal.held, state=state, entries=entries, remover=removal.remover)
    await blockers.block_replaced(reasons, PruneBlockReason.WAITING)
    # This Sync stays Ready in the meantime, because the other one may depend on it.
    await blockers.block_replaced(removal.moved, PruneBlockReason.DRAINING)

    if checks_use:
        for item in sorted(unsettled):
            cause = "is held" if item in held else "cannot be read"
            await blockers.block_needs(entries[item], PruneBlockReason.WAITING, state=cause)
    return blockers


async def _find_losses(removal: RemovalInputs, to_delete: Collection[Deletion]) -> dict[ObjectId, str]:
    losses = {
        item.entry.id: f"it is marked {marker.text}"
        for item in to_delete
        if item.view is not None
        for marker in find_keep_markers(item.view, removal.inputs)
    }
    if to_delete and "DataLoss" not in removal.spec.skipped:
        candidates = {item.entry.id: item.entry for item in to_delete}
        losses |= await find_data_loss(candidates, remover=removal.remover, discovery=removal.discovery)
    return losses


async def remove_unlisted(
    removal: RemovalInputs, candidates: Iterable[InventoryEntry], *, sync_state: SyncState
) -> PruneResult:
    """Plan the prune of `candidates` and delete the objects that pass all safeguards.

    Raises:
        BlockedError: the manager lost leadership.
    """
    # Ask the server about the objects that no informer shows.
    entries = tuple(candidates)
    denied: dict[ObjectId, str] = {}
    await _read_unobserved(removal, entries, sync_state=sync_state, denied=denied)
    removal = await _confirm_missing(removal, entries, denied=denied)
    removal = _forget_uncreated(removal, entries, denied=denied)

    plan = await plan_removal(removal, entries, sync_state=sync_state)
    classified = plan.classified
    prune_result = PruneResult(
        kept=dict(classified.kept), blocked=plan.blocked, blocked_digest=plan.blocked_digest, unknown=classified.unknown
    )

    # The deletions of an earlier reconcile may still wait for finalizers.
    begun = frozenset(classified.terminating)
    views = {entry.id: removal.inputs.observe(entry) for entry in entries if entry.id in begun}
    result = DeletionResult(terminating={item: view for item, view in views.items() if isinstance(view, LiveView)})

    # Delete, unless the set is too large or `spec.prune.delay` has not passed.
    if classified.to_delete and not plan.size.message:
        left_s = _get_remaining_delay(removal, classified.to_delete, sync_state)
        if left_s > 0:
            prune_result.pending_s = left_s
            for deletion in classified.to_delete:
                prune_result.kept[deletion.entry.id] = "its removal is pending (spec.prune.delay)"
        else:
            _remember_permission(removal, plan, sync_state)
            await _delete_in_order(removal, plan, result, sync_state=sync_state)
            _record_blocked(prune_result, plan)
            prune_result.report = _build_report(removal, plan, result)

    prune_result.dropped = (*classified.released, *result.gone)
    prune_result.has_users = not plan.blockers.blocked.keys().isdisjoint(classified.kept)
    _record_unfinished(prune_result, removal, result, denied=denied)

    # The permission ends with the prune that it was given for.
    if not (classified.to_delete or classified.terminating or classified.unknown):
        sync_state.permitted = frozenset()
        sync_state.consented = frozenset()
    return prune_result


def _record_unfinished(
    prune_result: PruneResult, removal: RemovalInputs, result: DeletionResult, *, denied: Mapping[ObjectId, str]
) -> None:
    """Add to `prune_result` the objects that are terminating, or that could not be read or deleted."""
    prune_result.terminating = {item: _describe_wait(view) for item, view in result.terminating.items()}
    prune_result.stuck = frozenset(item for item, view in result.terminating.items() if removal.is_overdue(view))

    unreadable = {}
    for item in prune_result.unknown:
        if item in denied:
            unreadable[item] = denied[item]  # without the permission, its state will never be known
        else:
            prune_result.draining[item] = "it cannot be read at the moment"

    prune_result.failed = {**result.failed, **unreadable}
    prune_result.forbidden = frozenset({*result.forbidden, *unreadable})


def _remember_permission(removal: RemovalInputs, plan: RemovalPlan, sync_state: SyncState) -> None:
    """Record in `sync_state` which deletions passed the guards, so that an unfinished prune can continue.

    Earlier members that cannot be observed now stay in the set. Objects that Git declares again leave it.
    """
    unseen = frozenset(plan.classified.unknown)
    to_delete = _to_id_uid_pairs(plan.classified.to_delete)
    sync_state.permitted = to_delete | {pair for pair in sync_state.permitted if pair[0] in unseen}
    if plan.data.consented:
        sync_state.consent = removal.spec.consent
        sync_state.consented = frozenset(pair for pair in to_delete if pair[0] in plan.losses)


async def _delete_in_order(
    removal: RemovalInputs, plan: RemovalPlan, result: DeletionResult, *, sync_state: SyncState
) -> None:
    """Delete the plan's unblocked objects batch by batch, and add the outcomes to `result`.

    An object that fails or is still terminating postpones only what it may need, and the RBAC objects of the Sync's own
    ServiceAccount.
    """
    blockers = plan.blockers
    to_delete = plan.classified.to_delete
    since = sync_state.undeclared_since_s
    followed: set[ObjectId] = set()
    release = removal.release
    own_rbac = find_own_rbac(to_delete, account=removal.service_account)

    for batch in order_deletions(to_delete, account=removal.service_account):
        # Keep what an unfinished deletion may need, such as the controller that has to finalize it.
        for item in sorted({*result.terminating, *result.failed} - followed):
            followed.add(item)
            view = result.terminating.get(item)
            entry = removal.entries[item]
            await blockers.block_needs(entry, PruneBlockReason.WAITING, state="is not gone yet")
            later = {other for other, at_s in since.items() if at_s > since.get(item, 0.0)}
            await blockers.block_controllers(entry, later=later, is_stuck=view is not None and removal.is_overdue(view))

        # The Sync gives up its own permissions only when it has no more use for them.
        ids = [item.entry.id for item in batch]
        if ids[0] in own_rbac:
            left = followed | (blockers.blocked.keys() - plan.classified.kept.keys() - own_rbac)
            if left:
                await blockers.block(
                    ids, PruneBlocker(PruneBlockReason.WAITING, f"the Sync needs it to delete {min(left)}")
                )
            elif release is not None:
                await release(plan.classified.kept)
                release = None

        due = [item for item in batch if item.entry.id not in blockers.blocked]
        if due:
            blockers.forget(item.entry.id for item in due)
            await removal.remover.delete(due, result)


def _record_blocked(prune_result: PruneResult, plan: RemovalPlan) -> None:
    prune_result.lacks_data_consent = bool(plan.data.message)
    for item, blocker in plan.blockers.blocked.items():
        if item in prune_result.kept or (plan.data.message and item in plan.losses):
            continue
        if blocker.delay is PruneBlockReason.WAITING:
            prune_result.deferred[item] = blocker.reason
        else:
            prune_result.draining[item] = blocker.reason


def _build_report(removal: RemovalInputs, plan: RemovalPlan, result: DeletionResult) -> PruneReport | None:
    deleted = {*result.gone, *result.terminating}.difference(plan.classified.terminating)
    if not deleted:
        return None

    if plan.size.consented or (plan.data.consented and not deleted.isdisjoint(plan.losses)):
        digest = removal.spec.consent
        commit = removal.consent_commit
    else:
        digest = compute_set_digest(item for item in plan.classified.to_delete if item.entry.id in deleted)
        commit = ""
    return PruneReport(digest, len(deleted), commit, terminating=len(deleted) - len(result.gone))


def _describe_wait(view: LiveView) -> str:
    if finalizers := view.lifecycle.finalizers:
        return f"it is being deleted and waits for the finalizers {format_list(finalizers)}"
    return "it is being deleted; `kubectl describe` shows what it waits for"


def _get_remaining_delay(removal: RemovalInputs, to_delete: tuple[Deletion, ...], sync_state: SyncState) -> float:
    """Return the seconds left of `spec.prune.delay` for the most recently removed object; at most zero if none are.

    The set waits as a whole, or a Namespace could take newer objects with it.
    """
    if not removal.delay_s:
        return 0.0
    newest_s = max(sync_state.undeclared_since_s.get(item.entry.id, removal.now_s) for item in to_delete)
    return newest_s + removal.delay_s - removal.now_s


def _check_size(
    removal: RemovalInputs,
    classified: PruneClassification,
    *,
    entries: Collection[InventoryEntry],
    sync_state: SyncState,
) -> GuardDecision:
    """Decide whether a prune is small enough or has a consent. The remainder of a set that already passed may proceed.

    A remainder, left by a denied deletion or by finalizers, is recognized from memory. After a restart it is recognized
    from the inventory, which keeps every entry until the whole set is deleted: the remaining and the deleted objects
    together match the consented digest.
    """
    remaining = len(removal.state.declared_ids - removal.state.hidden - removal.state.hooks.keys())
    decision = check_size_guard(
        classified.to_delete,
        remaining=remaining,
        total=len(removal.entries),
        spec=removal.spec,
        ends_sync=removal.inputs.ends_sync,
    )

    if classified.to_delete and _to_id_uid_pairs(classified.to_delete) <= sync_state.permitted:
        return GuardDecision(decision.digest, consented=decision.consented)

    if decision.message and removal.spec.consent:
        terminating = frozenset(classified.terminating)
        begun = [entry for entry in entries if entry.id in terminating or removal.inputs.observe(entry) is None]
        whole_set = (*classified.to_delete, *(Deletion(entry, None) for entry in begun))
        if removal.spec.consent == compute_set_digest(whole_set):
            return GuardDecision(removal.spec.consent, consented=True)
    return decision


def _to_id_uid_pairs(to_delete: Iterable[Deletion]) -> frozenset[tuple[ObjectId, str]]:
    return frozenset((item.entry.id, item.view.uid if item.view is not None else item.entry.uid) for item in to_delete)


async def _read_unobserved(
    removal: RemovalInputs, entries: tuple[InventoryEntry, ...], *, sync_state: SyncState, denied: dict[ObjectId, str]
) -> None:
    """Read the objects whose kind has no working informer into `sync_state.unwatched`. Denials go into `denied`."""
    cluster = removal.remover.cluster
    unseen = [
        item
        for item in entries
        if not cluster.is_watched(item.gvk) and isinstance(cluster.observe(item.id, item.gvk), Unobserved)
    ]
    if unseen:
        sync_state.unwatched.update(await removal.remover.read(unseen, denied=denied))


async def _confirm_missing(
    removal: RemovalInputs, entries: tuple[InventoryEntry, ...], *, denied: dict[ObjectId, str]
) -> RemovalInputs:
    """Read directly each object that the cache reports as missing, and return `removal` updated with the results.

    Their entries would otherwise be dropped. An informer selects on the owner label, which may have been removed, and
    it may not have noticed yet that the server was restored from a backup.
    """
    missing = [entry for entry in entries if removal.inputs.observe(entry) is None]
    if not missing:
        return removal

    views = await removal.remover.read(missing, denied=denied)
    observed: dict[ObjectId, LiveObservation] = {entry.id: views.get(entry.id, UNSEEN) for entry in missing}

    def observe(entry: InventoryEntry) -> LiveObservation:
        if entry.id in observed:
            return observed[entry.id]
        return removal.inputs.observe(entry)

    return replace(removal, inputs=replace(removal.inputs, observe=observe))


def _forget_uncreated(
    removal: RemovalInputs, entries: Iterable[InventoryEntry], *, denied: Collection[ObjectId]
) -> RemovalInputs:
    """Return `removal` with the objects counted as missing that were never seen, and that the Sync may not even read.

    Such an entry is left by an apply that was forbidden. Waiting for a read would keep its revert from ever ending.
    """
    unseen = (entry for entry in entries if not entry.uid and entry.id in denied)
    uncreated = {entry.id for entry in unseen if isinstance(removal.inputs.observe(entry), Unobserved)}
    if not uncreated:
        return removal

    # After a crash between a create and its record, such an object may exist all the same.
    log.info("objects that were never seen are not pruned", objects=format_list(sorted(map(str, uncreated))))

    def observe(entry: InventoryEntry) -> LiveObservation:
        return None if entry.id in uncreated else removal.inputs.observe(entry)

    return replace(removal, inputs=replace(removal.inputs, observe=observe))


async def find_data_loss(
    candidates: Mapping[ObjectId, InventoryEntry], *, remover: Remover, discovery: Discovery
) -> dict[ObjectId, str]:
    """Return the candidates that hold data, or might, each with a description of what would be lost."""
    losses: dict[ObjectId, str] = {}
    defined = {f"{resource.plural}.{kind.group}": kind for kind, resource in discovery.preferred.items()}
    for item in candidates:
        if item.group_kind in (CLAIM, VOLUME):
            losses[item] = "its volume may be deleted with it"
        elif item.group_kind == NETWORK_CONTROLLER_CONFIG.gvk.group_kind:
            losses[item] = await _describe_remote_cleanup(candidates[item], remover)
        elif item.group_kind == NAMESPACE:
            losses[item] = await _describe_contents(CLAIM, item.name, remover=remover, ignored=())
        elif item.group_kind == CRD and item.name in defined:
            losses[item] = await _describe_contents(defined[item.name], "", remover=remover, ignored=candidates)
        elif item.group_kind == CRD:
            losses[item] = "its kind is not served, so its objects cannot be listed"
    return {item: loss for item, loss in losses.items() if loss}


async def _describe_remote_cleanup(entry: InventoryEntry, remover: Remover) -> str:
    """Return a warning if deleting a NetworkControllerConfig may delete its entries from the controller, or else "".

    A config can also leave a Sync without a commit that needs the verb `prune`, as when the Sync's path changes.
    """
    # Imported here, so that a manager without network controllers does not load their models.
    from gitops_ctl.api.cisco.network_controller_config import CLEANUP_FINALIZER  # noqa: PLC0415

    try:
        finalizers = get_list(await remover.fetch(entry) or {}, "metadata", "finalizers")
    except GitopsError as error:
        return f"its deletionPolicy cannot be read ({error.code.reason})"
    return "its entries would be deleted from the network controller" if CLEANUP_FINALIZER in finalizers else ""


async def _describe_contents(
    kind: GroupKind, namespace: str, *, remover: Remover, ignored: Collection[ObjectId]
) -> str:
    try:
        objects = await remover.list_objects(kind, namespace, metadata_only=True)
    except GitopsError as error:
        return f"the {kind} objects that would be deleted with it cannot be listed ({error.code.reason})"
    staying = (item for item, obj in objects.items() if item not in ignored and not is_terminating(obj))
    first = min(staying, default=None)
    return f"deleting it would also delete {first}" if first is not None else ""
