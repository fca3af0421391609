"""The end of a Sync: its objects are released or removed, by the stored inventory (gitops.md, sections 9.2 and 23.4).

Neither the source nor a healthy unit is needed (R09); where there is a revision, what it says to leave alone stays.  The guards hold
here as for every prune.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace

from gitops_ctl.api.sync import Sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import listed
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.sync.clusters import kubeconfig_of
from gitops_ctl.sync.declared import deletes_its_objects, identity_of
from gitops_ctl.sync.model import DesiredState, Entry, Seen
from gitops_ctl.sync.order import HOLDERS
from gitops_ctl.sync.prune import IN_DOUBT, said_anew
from gitops_ctl.sync.pruning import PruneContext, prepare_removal
from gitops_ctl.sync.reconcile import account_of, look_at_doomed
from gitops_ctl.sync.recovery import load_record
from gitops_ctl.sync.references import REFERABLE
from gitops_ctl.sync.removal import Pruned, remove_unlisted
from gitops_ctl.sync.remove import Remover
from gitops_ctl.sync.summarise import Outcome
from gitops_ctl.sync.unit import Memory
from gitops_ctl.sync.world import World

AGAIN_S = 10.0
"""How soon a removal that waits looks again by itself."""

UNREAD = "waits for the first look at its source"
SUSPENDED = (
    "it is deleted with deletionPolicy Delete, and spec.suspend is true: nothing is removed; "
    "resume it to remove its objects, or set deletionPolicy to Orphan to keep them"
)


async def finalize(
    world: World, sync: Sync, memory: Memory, *, tree: JsonObject
) -> tuple[Outcome | None, float | None]:
    """One round; None when nothing is left to do and the finalizer may go."""
    if memory.store is None:
        raise RuntimeError("a unit without a store")
    if memory.record is None:
        await load_record(world, sync, memory=memory, tree=tree, removes=True)
    memory.done = ()
    if kubeconfig_of(sync) is None:
        # A Sync that applies itself would wait for its own finalizer.
        await _keep_only(memory, memory.entries.keys() - {identity_of(sync)}, world)
    if not memory.entries:
        return None, None
    if sync.spec.suspend and sync.spec.deletion_policy == "Delete":
        return await _while_suspended(world, memory, tree=tree)
    if sync.spec.deletion_policy == "Delete" and _source_is_unread(world, sync):
        return Outcome(progress=UNREAD, entries=len(memory.entries), shards=memory.shards), AGAIN_S
    return await _round(world, sync, memory, tree=tree)


async def _round(world: World, sync: Sync, memory: Memory, *, tree: JsonObject) -> tuple[Outcome | None, float | None]:
    cluster = await world.clusters.of(sync)
    await cluster.need(memory.key, {entry.gvk for entry in memory.entries.values()})
    remover = Remover(cluster, account_of(sync), world.require)
    own = None
    if sync.spec.deletion_policy == "Delete":
        own = await world.listing.document_of(sync, discovery=await cluster.mapper.all())
    if not deletes_its_objects(sync, own):
        result = await remover.release(memory.entries.values(), owner=world.listing.owner_of(sync))
        if result.failed and await _is_closing(memory):
            # The rights to take marks off went with the namespace and cannot come back.  A mark without its Sync binds nobody.
            return None, None
        await _keep_only(memory, set(result.failed), world)
        pruned = Pruned(failed=result.failed)
    else:
        pruned = await _remove(world, sync, memory, remover=remover)
        _tell_kept(world, tree, {item: pruned.kept[item] for item in pruned.dropped if item in pruned.kept})
        await _keep_only(memory, set(memory.entries) - set(pruned.dropped), world)
        if _may_never_go(pruned) and await _is_closing(memory):
            # The rights to delete them went with the namespace and cannot come back: the Sync would hold it for ever.
            _tell_left(
                world, tree, memory.entries, why="the rights or the consent to delete them went with the namespace"
            )
            return None, None
    if not memory.entries:
        return None, None
    outcome = Outcome(
        complete=True,
        progress="" if pruned.blocked or pruned.failed or pruned.stuck else "waits for the removal of its objects",
        entries=len(memory.entries),
        shards=memory.shards,
    )
    return pruned.add_to(outcome), AGAIN_S


def _source_is_unread(world: World, sync: Sync) -> bool:
    """A new process does not know yet what Git has said meanwhile: that an object stays, or moves to another Sync."""
    source = NamespacedName(sync.metadata.namespace, sync.spec.source_ref.name)
    return world.listing.revisions.get(source) is None and not world.listing.revisions.state(source)


async def _while_suspended(world: World, memory: Memory, *, tree: JsonObject) -> tuple[Outcome | None, float | None]:
    """A suspended unit removes nothing; in a namespace that goes it may not hold the namespace back either."""
    if await _is_closing(memory):
        _tell_left(world, tree, memory.entries, why="spec.suspend is true and the namespace goes")
        return None, None
    return Outcome(problem=(ErrorCode.SUSPENDED, SUSPENDED), endless=True), AGAIN_S


async def _is_closing(memory: Memory) -> bool:
    return memory.store is not None and await memory.store.is_closing()


def _tell_left(world: World, tree: JsonObject, left: Iterable[ObjectId], *, why: str) -> None:
    names = listed(sorted(map(str, left)))
    world.emit(tree, "Warning", "ObjectsLeft", f"left as they are, because {why}: {names}")


def _tell_kept(world: World, tree: JsonObject, kept: Mapping[ObjectId, str]) -> None:
    """The status goes with the Sync, so an Event is the only record of what stays and why."""
    if doubted := [item for item, why in kept.items() if why == IN_DOUBT]:
        _tell_left(world, tree, doubted, why="a document that cannot be read or applied may stand for them")
    if others := [f"{item}: {why}" for item, why in sorted(kept.items()) if why != IN_DOUBT]:
        world.emit(tree, "Normal", "ObjectsKept", f"kept on purpose: {listed(others)}")


def _may_never_go(pruned: Pruned) -> bool:
    """Whether all that is left is what the account has no right to delete or to look at, or data that nobody gave up."""
    is_refused = bool(pruned.failed) or pruned.lacks_data_consent
    return is_refused and pruned.forbidden == set(pruned.failed) and not pruned.terminating


async def _keep_only(memory: Memory, kept: set[ObjectId], world: World) -> None:
    if memory.store is None or memory.record is None or len(kept) == len(memory.entries):
        return
    world.require()
    wanted = {item: entry for item, entry in memory.entries.items() if item in kept}
    record, memory.record = memory.record, None
    memory.record = await memory.store.save_while_there(record, wanted)


async def _remove(world: World, sync: Sync, memory: Memory, *, remover: Remover) -> Pruned:
    cluster, listing = remover.cluster, world.listing
    discovery = await cluster.mapper.all()
    others = await listing.listed_by_others(sync, discovery=discovery)
    state = await listing.newest_state(sync, discovery=discovery) or DesiredState({})
    newest = {**memory.entries, **said_anew(state, memory.entries)}
    entries = {item: replace(entry, keep=True) if entry.ignored else entry for item, entry in newest.items()}
    released: set[ObjectId] = set()

    async def release(kept: Collection[ObjectId]) -> None:
        """With the Sync gone nobody would look after what was kept on purpose: it stays, without us."""
        marked = [entries[item] for item in kept if item not in released]
        released.update((await remover.release(marked, owner=listing.owner_of(sync))).gone)

    def see(entry: Entry) -> Seen:
        return look_at_doomed(cluster, memory, entry, discovery=discovery)

    context = PruneContext(sync, listing, discovery, remover, see, others)
    removal = await prepare_removal(context, entries.values(), state=DesiredState({}), entries=entries)
    # What its own folder still declares has not moved, whatever is broken elsewhere.
    unlisted = [entry for item, entry in entries.items() if item not in state.lists]
    in_doubt = await listing.in_doubt(sync, going=unlisted, discovery=discovery)
    facts = replace(removal.facts, enabled=True, withheld="", in_doubt=in_doubt, ends_sync=True)
    # Pods get their time to go only once their workloads may be deleted; a wait for a consent does not count.
    since_s = memory.removing_since_s
    is_in_time = since_s is None or removal.now_s - since_s < to_seconds(sync.spec.timeout)
    removal = replace(removal, facts=facts, delay_s=0.0, waits_for_users=is_in_time, release=release)
    pruned = await remove_unlisted(removal, entries.values(), memory=memory)
    if since_s is None and (not pruned.blocked or pruned.lacks_data_consent):
        memory.removing_since_s = removal.now_s
    await release(pruned.kept)
    # Its entry is what keeps a namespace or a definition from going, and what it uses, while a further round may judge them.
    left = entries.keys() - {*pruned.dropped, *released}
    if all(item.group_kind not in HOLDERS | REFERABLE for item in left):
        pruned.dropped = (*pruned.dropped, *released)
    return pruned
