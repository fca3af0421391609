"""Plans and carries out the removal of objects that no document declares any more.

`plan_removal` only reads, so `diff` shares it with the manager.  An entry leaves the inventory only when its object is
surely gone or is somebody else's (R04).
"""

from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace

from gitops_ctl.core.conditions import listed
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.kube.mapper import Discovery
from gitops_ctl.sync.blockers import Blocker, Blockers, Delay
from gitops_ctl.sync.dataloss import find_data_loss
from gitops_ctl.sync.model import UNSEEN, DesiredState, Entry, Held, Mode, Seen, Unseen, View
from gitops_ctl.sync.order import Deletion, find_own_rights, in_deletion_waves
from gitops_ctl.sync.prune import (
    Guarded,
    PruneFacts,
    PruneSpec,
    Survivors,
    ask_consent,
    describe_losses,
    find_marks,
    guard,
    set_digest,
    survivors,
)
from gitops_ctl.sync.remove import Removed, Remover
from gitops_ctl.sync.successors import find_replaced
from gitops_ctl.sync.summarise import Outcome, PruneReport
from gitops_ctl.sync.unit import Memory

_APPLIED = (Mode.SHARED, Mode.OVERRIDE)
_STUCK = ", for longer than spec.timeout; repair the controller that has to finish it"


@dataclass(frozen=True, slots=True)
class Removal:
    """The inputs of one prune.

    Attributes:
        own: the Sync's ServiceAccount, whose rights go last.
        state: what the Sync still declares; empty when the Sync is deleted.
        entries: its whole inventory.
        held: the objects of `state` that are not applied.
        users: manifests outside the Sync that may use its objects.
        moved: objects whose possible successor another Sync has not created yet, with the reason.
        consent_commit: commit of the consent in `spec`.
        delay_s: how long no document of the set must have been there, counted up to `now_s` on the boot clock.
        overdue_s: a deletion that was requested before this wall-clock time has exceeded `spec.timeout`.
        waits_for_users: False to keep an object for good instead of waiting for a user that should go by itself.
        release: takes our marks off kept objects while the account still has its rights.
    """

    facts: PruneFacts
    remover: Remover
    spec: PruneSpec
    own: NamespacedName
    discovery: Discovery = field(default_factory=Discovery)
    state: DesiredState = field(default_factory=lambda: DesiredState({}))
    entries: Mapping[ObjectId, Entry] = field(default_factory=dict)
    held: Collection[Held] = ()
    users: Mapping[ObjectId, JsonObject] = field(default_factory=dict)
    moved: Mapping[ObjectId, str] = field(default_factory=dict)
    consent_commit: str = ""
    delay_s: float = 0.0
    now_s: float = 0.0
    overdue_s: float = 0.0
    waits_for_users: bool = True
    release: Callable[[Collection[ObjectId]], Awaitable[None]] | None = None

    def is_overdue(self, view: View) -> bool:
        return view.lifecycle.deleted_at_s is not None and view.lifecycle.deleted_at_s <= self.overdue_s


@dataclass(frozen=True, slots=True)
class RemovalPlan:
    """What a prune would do.

    Attributes:
        fates: the entries by what becomes of them; objects in lasting use are among the kept ones.
        blockers: why doomed objects wait.
        size: the verdict of the guards on the whole set; nothing goes while it has a message.
        data: the verdict on the objects in `losses`; only these wait while it has a message.
        losses: doomed objects that need a consent, with the reason.
    """

    fates: Survivors
    blockers: Blockers
    size: Guarded
    data: Guarded
    losses: Mapping[ObjectId, str]

    @property
    def blocked(self) -> str:
        """The request for a consent; empty when none is missing."""
        return self.size.message or self.data.message


@dataclass(slots=True)
class Pruned:
    """The result of a prune.

    Attributes:
        deferred: objects whose deletion waits for another apply or deletion, with the reason.
        draining: objects whose deletion waits for something outside the Sync, such as an old Pod, with the reason.
        terminating: deleted objects that are still there, with what they wait for; `stuck` are the overdue ones.
        has_users: some object stays because it is in use, which no informer reports the end of.
        dropped: entries that the inventory forgets.
        pending_s: how soon to look again, such as what is left of `spec.prune.delay`.
    """

    kept: dict[ObjectId, str] = field(default_factory=dict)
    blocked: str = ""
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

    def add_to(self, outcome: Outcome) -> Outcome:
        """Return `outcome` with what the status says about this prune."""
        return replace(
            outcome,
            kept=self.kept,
            deferred=self.deferred,
            draining=self.draining,
            terminating=self.terminating,
            prune_blocked=self.blocked,
            prune_failed={**self.failed, **{item: f"{self.terminating[item]}{_STUCK}" for item in self.stuck}},
            prune_forbidden=bool(self.forbidden),
            pruned=self.report,
        )


async def plan_removal(removal: Removal, found: Collection[Entry], *, memory: Memory) -> RemovalPlan:
    """Decide what becomes of each of `found`, without changing the cluster."""
    fates = survivors(found, facts=removal.facts)
    blockers = await _find_blockers(removal, fates)
    lasting = {Delay.USED} if removal.waits_for_users else {Delay.USED, Delay.DRAINING}
    used = {item: one.reason for item, one in blockers.found.items() if one.delay in lasting}
    doomed = tuple(item for item in fates.doomed if item.entry.id not in used)
    fates = replace(fates, doomed=doomed, kept={**fates.kept, **used})
    losses = await _find_losses(removal, doomed)
    size = _judge(removal, fates, entries=found, memory=memory)
    if size.message and losses:
        size = replace(size, message=f"{describe_losses(losses)}; and {size.message}")
    risky = [item for item in doomed if item.entry.id in losses]
    data = Guarded(set_digest(risky))
    # A consent covers what is left of its set, for as long as Git still gives it.
    is_covered = removal.spec.consent == memory.consent and _named(risky) <= memory.consented
    if risky and (size.consented or is_covered or removal.spec.consent in (size.digest, data.digest)):
        data = replace(data, consented=True)
    elif risky:
        data = replace(
            data, message=f"{describe_losses(losses)}. {ask_consent(data.digest, ends_sync=removal.facts.ends_sync)}"
        )
        await blockers.block(losses, Blocker(Delay.WAITING, "its deletion needs a consent"))
    return RemovalPlan(fates, blockers, size, data, losses)


async def _find_blockers(removal: Removal, fates: Survivors) -> Blockers:
    """Lasting reasons come first, because the first reason for an object stands."""
    state, entries = removal.state, removal.entries
    blockers = Blockers(fates.doomed, remover=removal.remover, plural_of=removal.facts.plural_of)
    if not fates.doomed:
        return blockers
    checks_use = "InUse" not in removal.spec.skipped
    held = {one.id for one in removal.held}
    unsettled = {item for item in held if item in entries and entries[item].uid}.union(fates.unknown)
    leaving = {*(item.entry.id for item in fates.doomed), *fates.terminating}
    if checks_use and blockers.has_referable():
        # The document of an applied object says what it uses; any other has to be read.
        applied = {item: one.tree for item, one in state.objects.items() if item not in held and one.mode in _APPLIED}
        users = {**removal.users, **applied}
        await blockers.block_used((user for user in users.items() if user[0] not in leaving), Delay.USED)
        for item in sorted(entries.keys() - {*leaving, *fates.released, *held, *unsettled, *applied}):
            await blockers.block_needs(entries[item], Delay.USED, state="stays")
        await blockers.block_used_in_cluster(known={*leaving, *applied, *unsettled})
    going = [item.entry for item in fates.doomed]
    reasons = await find_replaced(going, held=removal.held, state=state, entries=entries, remover=removal.remover)
    await blockers.block_replaced(reasons, Delay.WAITING)
    # The Sync stays Ready meanwhile, because the other one may depend on it.
    await blockers.block_replaced(removal.moved, Delay.DRAINING)
    for item in sorted(unsettled) if checks_use else ():
        await blockers.block_needs(entries[item], Delay.WAITING, state="is held" if item in held else "cannot be read")
    return blockers


async def _find_losses(removal: Removal, doomed: Collection[Deletion]) -> dict[ObjectId, str]:
    losses = {
        item.entry.id: f"it is marked {mark.text}"
        for item in doomed
        if item.view is not None
        for mark in find_marks(item.view, removal.facts)
    }
    if doomed and "DataLoss" not in removal.spec.skipped:
        going = {item.entry.id for item in doomed}
        losses |= await find_data_loss(going, remover=removal.remover, discovery=removal.discovery)
    return losses


async def remove_unlisted(removal: Removal, found: Iterable[Entry], *, memory: Memory) -> Pruned:
    """Judge `found` and delete what may go.

    Raises:
        BlockedError: the manager may not write any more.
    """
    refused: dict[ObjectId, str] = {}
    await _read_unseen(removal, entries := tuple(found), memory=memory, refused=refused)
    removal = await _verified(removal, entries, refused=refused)
    plan = await plan_removal(removal, entries, memory=memory)
    fates = plan.fates
    pruned = Pruned(kept=dict(fates.kept), blocked=plan.blocked, unknown=fates.unknown)
    begun = frozenset(fates.terminating)
    views = {entry.id: removal.facts.see(entry) for entry in entries if entry.id in begun}
    result = Removed(terminating={item: view for item, view in views.items() if isinstance(view, View)})
    if not plan.size.message and (left_s := _left_s(removal, fates.doomed, memory)) > 0:
        pruned.pending_s = left_s
        pruned.kept |= {item.entry.id: "its removal is pending (spec.prune.delay)" for item in fates.doomed}
    elif not plan.size.message and fates.doomed:
        _remember_permission(removal, plan, memory)
        await _delete(removal, plan, result, memory=memory)
        _note_blocked(pruned, plan)
        pruned.report = _report(removal, plan, result)
    pruned.has_users = not plan.blockers.found.keys().isdisjoint(fates.kept)
    pruned.terminating = {item: _describe_wait(view) for item, view in result.terminating.items()}
    pruned.stuck = frozenset(item for item, view in result.terminating.items() if removal.is_overdue(view))
    # Without the right to read them nothing is known of them, and nothing ever will be.
    unread = {item: refused[item] for item in fates.unknown if item in refused}
    pruned.draining |= {item: "it cannot be read at the moment" for item in fates.unknown if item not in unread}
    pruned.failed, pruned.forbidden = {**result.failed, **unread}, frozenset({*result.forbidden, *unread})
    pruned.dropped = (*fates.released, *result.gone)
    if not (fates.doomed or fates.terminating or fates.unknown):
        memory.permitted = memory.consented = frozenset()
    return pruned


def _remember_permission(removal: Removal, plan: RemovalPlan, memory: Memory) -> None:
    """Exactly this set: what went back to Git is asked about again.  What cannot be seen just now is still part of it."""
    unseen, doomed = frozenset(plan.fates.unknown), _named(plan.fates.doomed)
    memory.permitted = doomed | {one for one in memory.permitted if one[0] in unseen}
    if plan.data.consented:
        memory.consent, memory.consented = (
            removal.spec.consent,
            frozenset(one for one in doomed if one[0] in plan.losses),
        )


async def _delete(removal: Removal, plan: RemovalPlan, result: Removed, *, memory: Memory) -> None:
    """Delete in waves.  An object that does not go blocks only what it may need, and the account's own rights (R08)."""
    blockers, doomed, since = plan.blockers, plan.fates.doomed, memory.unlisted_s
    followed: set[ObjectId] = set()
    release, rights = removal.release, find_own_rights(doomed, account=removal.own)
    for wave in in_deletion_waves(doomed, account=removal.own):
        for item in sorted({*result.terminating, *result.failed} - followed):
            followed.add(item)
            view, entry = result.terminating.get(item), removal.entries[item]
            await blockers.block_needs(entry, Delay.WAITING, state="is not gone yet")
            later = {other for other, at_s in since.items() if at_s > since.get(item, 0.0)}
            await blockers.block_controllers(entry, later=later, is_stuck=view is not None and removal.is_overdue(view))
        if (ids := [item.entry.id for item in wave])[0] in rights:
            if left := followed | (blockers.found.keys() - plan.fates.kept.keys() - rights):
                await blockers.block(ids, Blocker(Delay.WAITING, f"the Sync needs it to delete {min(left)}"))
            elif release is not None:
                await release(plan.fates.kept)
                release = None
        if due := [item for item in wave if item.entry.id not in blockers.found]:
            blockers.forget(item.entry.id for item in due)
            await removal.remover.delete(due, result)


def _note_blocked(pruned: Pruned, plan: RemovalPlan) -> None:
    pruned.lacks_data_consent = bool(plan.data.message)
    for item, blocker in plan.blockers.found.items():
        if item not in pruned.kept and not (plan.data.message and item in plan.losses):
            (pruned.deferred if blocker.delay is Delay.WAITING else pruned.draining)[item] = blocker.reason


def _report(removal: Removal, plan: RemovalPlan, result: Removed) -> PruneReport | None:
    deleted = {*result.gone, *result.terminating}.difference(plan.fates.terminating)
    if not deleted:
        return None
    if plan.size.consented or (plan.data.consented and not deleted.isdisjoint(plan.losses)):
        digest, commit = removal.spec.consent, removal.consent_commit
    else:
        digest, commit = set_digest(item for item in plan.fates.doomed if item.entry.id in deleted), ""
    return PruneReport(digest, len(deleted), commit, terminating=len(deleted) - len(result.gone))


def _describe_wait(view: View) -> str:
    finalizers = view.lifecycle.finalizers
    return (
        f"it is being deleted and waits for the finalizers {listed(finalizers)}"
        if finalizers
        else "it is being deleted; `kubectl describe` shows what it waits for"
    )


def _left_s(removal: Removal, doomed: tuple[Deletion, ...], memory: Memory) -> float:
    """What is left of the delay.  The set waits as one: a namespace that is due would take along what is not."""
    since = (memory.unlisted_s.get(item.entry.id, removal.now_s) for item in doomed)
    return max(since) + removal.delay_s - removal.now_s if doomed and removal.delay_s else 0.0


def _judge(removal: Removal, found: Survivors, *, entries: Collection[Entry], memory: Memory) -> Guarded:
    """The guards, unless this set is the rest of one that passed them.

    A rest is known by memory (a delete was refused, or waits for finalizers), and after a restart by the inventory, which
    keeps every entry until the whole set was deleted: what is left and what is gone already give the consented digest.
    """
    remaining = len(removal.state.lists - removal.state.hidden)
    judged = guard(
        found.doomed,
        remaining=remaining,
        total=len(removal.entries),
        spec=removal.spec,
        ends_sync=removal.facts.ends_sync,
    )
    if found.doomed and _named(found.doomed) <= memory.permitted:
        return Guarded(judged.digest, consented=judged.consented)
    if judged.message and removal.spec.consent:
        going = frozenset(found.terminating)
        begun = [entry for entry in entries if entry.id in going or removal.facts.see(entry) is None]
        if removal.spec.consent == set_digest((*found.doomed, *(Deletion(entry, None) for entry in begun))):
            return Guarded(removal.spec.consent, consented=True)
    return judged


def _named(doomed: Iterable[Deletion]) -> frozenset[tuple[ObjectId, str]]:
    return frozenset((item.entry.id, item.view.uid if item.view is not None else item.entry.uid) for item in doomed)


async def _read_unseen(
    removal: Removal, entries: tuple[Entry, ...], *, memory: Memory, refused: dict[ObjectId, str]
) -> None:
    """Kinds without a working informer are read by name before anything is concluded about them."""
    cluster = removal.remover.cluster
    unseen = [
        item
        for item in entries
        if not cluster.is_watched(item.gvk) and isinstance(cluster.see(item.id, item.gvk), Unseen)
    ]
    if unseen:
        memory.read.update(await removal.remover.read(unseen, refused=refused))


async def _verified(removal: Removal, entries: tuple[Entry, ...], *, refused: dict[ObjectId, str]) -> Removal:
    """The same, with everything that no informer shows read by name: its entry goes for good.

    An informer selects on our label, which somebody may have taken off, and it may not know yet that its server was restored
    from a backup (H17).
    """
    missing = [entry for entry in entries if removal.facts.see(entry) is None]
    if not missing:
        return removal
    found = await removal.remover.read(missing, refused=refused)
    seen: dict[ObjectId, Seen] = {entry.id: found.get(entry.id, UNSEEN) for entry in missing}
    see = removal.facts.see
    facts = replace(removal.facts, see=lambda entry: seen[entry.id] if entry.id in seen else see(entry))
    return replace(removal, facts=facts)
