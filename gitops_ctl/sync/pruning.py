"""The prune step of a reconcile, and the inputs that it shares with the deletion of a Sync and with `diff`."""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.api.sync import Sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.kube.mapper import Discovery
from gitops_ctl.sync.clusters import kubeconfig_of
from gitops_ctl.sync.converge import Pass
from gitops_ctl.sync.declared import identity_of, terms_of
from gitops_ctl.sync.expiry import has_ttl
from gitops_ctl.sync.listing import Listing
from gitops_ctl.sync.model import DesiredState, Entry, Held, Mode, Seen, View
from gitops_ctl.sync.order import WORKLOADS
from gitops_ctl.sync.prune import (
    PROTECTED_NAMESPACES,
    PruneFacts,
    candidates,
    declared_beside,
    explain_stop,
    hidden_entries,
    ignored_entries,
)
from gitops_ctl.sync.references import REFERABLE
from gitops_ctl.sync.removal import Pruned, Removal, remove_unlisted
from gitops_ctl.sync.remove import Remover
from gitops_ctl.sync.world import World

RECHECK_S: Final = 10.0
"""How soon an unfinished removal is looked at again: not every kind is watched."""

RECHECK_USE_S: Final = 60.0
"""How soon an object that is kept for its user is looked at again."""


@dataclass(frozen=True, slots=True)
class PruneContext:
    """A Sync and the access to its cluster.

    Attributes:
        see: what is known of an entry's object.
        others: the objects that other Syncs ask for.
    """

    sync: Sync
    listing: Listing
    discovery: Discovery
    remover: Remover
    see: Callable[[Entry], Seen]
    others: Collection[ObjectId]


async def prepare_removal(
    context: PruneContext,
    found: Collection[Entry],
    *,
    state: DesiredState,
    entries: Mapping[ObjectId, Entry],
    held: Collection[Held] = (),
) -> Removal:
    """Gather what decides about `found`, the entries that `state` does not declare."""
    sync, listing, discovery = context.sync, context.listing, context.discovery
    terms = terms_of(sync, await listing.document_of(sync, discovery=discovery), is_from_git=listing.is_from_git(sync))
    recorded = await listing.recorded_by_others(sync, going=found)
    is_local, going = kubeconfig_of(sync) is None, {entry.id for entry in found}
    syncs = {identity_of(one): one for one in listing.list_syncs()} if is_local else {}
    facts = PruneFacts(
        listing.owner_of(sync),
        context.see,
        lambda item: item in context.others,
        live_uids=frozenset(entries[item].uid for item in state.objects if item in entries) - {""},
        enabled=terms.spec.enabled,
        declared=declared_beside(found, state=state, entries=entries).union(
            context.others, recorded, syncs.keys() - going
        ),
        plural_of=discovery.plural_of,
        in_doubt=await listing.in_doubt(sync, going=found, discovery=discovery),
        withheld=terms.withheld,
        protected=PROTECTED_NAMESPACES | ({SYSTEM_NAMESPACE, sync.metadata.namespace} if is_local else set()),
        honours_marks="ForeignKeepMarks" not in terms.spec.skipped,
    )
    users = {item: one.spec.to_tree() for item, one in syncs.items() if not one.metadata.deletion_timestamp}
    is_usable = any(item.group_kind in REFERABLE for item in going)
    others = await listing.collect_other_manifests(sync, discovery=discovery, but=going) if is_usable else {}
    clock = context.remover.cluster.client.clock
    return Removal(
        facts,
        context.remover,
        terms.spec,
        NamespacedName(sync.metadata.namespace, sync.spec.service_account_name),
        discovery=discovery,
        state=state,
        entries=entries,
        held=held,
        users={**others, **users},
        moved={} if "InUse" in terms.spec.skipped else await _find_moved(context, going),
        consent_commit=terms.consent_commit,
        delay_s=terms.delay_s,
        now_s=clock.boot_s(),
        overdue_s=clock.wall().timestamp() - to_seconds(sync.spec.timeout),
    )


async def _find_moved(context: PruneContext, going: Collection[ObjectId]) -> dict[ObjectId, str]:
    """Return the workloads that may have been renamed into another Sync, which has not created their successor yet."""
    workloads = [item for item in going if item.group_kind in WORKLOADS]
    if not workloads or context.sync.metadata.deletion_timestamp:
        return {}
    namespaces = {item.namespace for item in workloads}
    asked = [
        Entry(item, desired.gvk.version)
        for state in await context.listing.collect_sibling_states(context.sync, discovery=context.discovery)
        for item, desired in state.objects.items()
        if item.group_kind in WORKLOADS and item.namespace in namespaces
        if desired.mode is not Mode.IGNORE and not has_ttl(desired)
    ]
    found = await context.remover.read(entry for entry in asked if not isinstance(context.see(entry), View))
    absent = {item.namespace: item for item in sorted(found) if found[item] is None}
    return {
        item: f"{absent[item.namespace]} of another Sync may replace it and is not there yet"
        for item in workloads
        if item.namespace in absent
    }


async def prune(world: World, context: PruneContext, run: Pass) -> Pruned:
    """Remove what left Git, if everything that this rests on is complete and known."""
    memory, state, now_s = run.memory, run.state, run.now_s
    found = candidates(state, run.entries.values())
    stop = explain_stop(state, held=run.held.values()) if found else ""
    memory.unlisted_s = {} if stop else {entry.id: memory.unlisted_s.get(entry.id, now_s) for entry in found}
    pruned = Pruned()
    if stop and context.sync.spec.prune.enabled:
        pruned.deferred = {entry.id: stop for entry in found}
    elif found and not stop and not run.interrupted:
        removal = await prepare_removal(context, found, state=state, entries=run.entries, held=run.held.values())
        pruned = await remove_unlisted(replace(removal, now_s=now_s), found, memory=memory)
        await _drop(world, run, pruned.dropped)
        if pruned.dropped and run.held:
            # A refused object may have needed a port, a name or quota that is free now.
            memory.retry_held(now_s=now_s)
            pruned.pending_s = 0.0
        elif pruned.pending_s is None:
            pruned.pending_s = _recheck_after(pruned)
    pruned.kept.update(dict.fromkeys(hidden_entries(state, run.entries), ErrorCode.HIDDEN_IN_GIT.reason))
    pruned.kept.update(dict.fromkeys(ignored_entries(state, run.entries), "its mode is Ignore"))
    return pruned


def _recheck_after(pruned: Pruned) -> float | None:
    if pruned.failed or pruned.terminating or pruned.draining:
        return RECHECK_S
    return RECHECK_USE_S if pruned.has_users or pruned.deferred else None


async def _drop(world: World, run: Pass, dropped: Iterable[ObjectId]) -> None:
    memory = run.memory
    gone = [item for item in dropped if run.entries.pop(item, None) is not None]
    for item in gone:
        memory.read.pop(item, None)
        memory.before.pop(item, None)
    if gone:
        await run.save()
        world.let_go(memory.key)
        for key, other in world.units.items():
            if key != memory.key and other.state is not None and not other.state.objects.keys().isdisjoint(gone):
                world.wake(key)  # it may have waited for us to let go
