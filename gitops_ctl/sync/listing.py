"""What each Sync asks for in the newest revision that it may apply, computed on demand and remembered.

Two Syncs can name one object.  Whoever looks at such an object must know what the other one asks for *now*, whether or not
that one has had its turn; so nobody waits for anybody, and a document that moves from one unit to another is adopted, never
deleted (R03, R07, gitops.md, section 6.2).
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.api.sync import Sync
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupVersionKind, NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.documents.collection import DocumentSet
from gitops_ctl.documents.problem import in_reading_order
from gitops_ctl.documents.setrules import judge_set, without_echoes
from gitops_ctl.kube.mapper import Discovery
from gitops_ctl.sync.clusters import kubeconfig_of
from gitops_ctl.sync.declared import declared_syncs, identity_of, other_places
from gitops_ctl.sync.depends import cycle_of
from gitops_ctl.sync.desired import Elsewhere, UnitSpec, desired_state
from gitops_ctl.sync.model import Desired, DesiredState, Entry, OwnerId
from gitops_ctl.sync.order import HOLDERS
from gitops_ctl.sync.prune import perhaps_meant
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

Load = Callable[[AcceptedRevision, str], DocumentSet]
"""Reads and checks the documents of a revision below a folder; runs in a thread."""


Recorded = Callable[[Sync], Awaitable[frozenset[ObjectId]]]
"""Reads what is on record of a Sync: what it applied, and what it waits for."""


class Listing:
    """What Syncs ask for.

    `syncs` gives every Sync that exists, with its parsed form.  `recorded` stands in for what a Sync asks for as long as this
    process does not know any revision of it, as after a restart: it still asks for what is on record (R07, R12).
    """

    def __init__(
        self,
        *,
        revisions: AcceptedRevisions,
        load: Load,
        cluster_uid: str,
        syncs: Callable[[], Iterable[Sync]],
        recorded: Recorded,
        are_in_one_cluster: Callable[[Sync, Sync], Awaitable[bool]],
    ) -> None:
        self.revisions = revisions
        self.cluster_uid = cluster_uid
        self._load = load
        self._syncs = syncs
        self._recorded = recorded
        self._are_in_one_cluster = are_in_one_cluster
        self._states: dict[NamespacedName, tuple[tuple[object, ...], DesiredState]] = {}
        self._loading: dict[NamespacedName, asyncio.Lock] = {}

    def owner_of(self, sync: Sync) -> OwnerId:
        return OwnerId(self.cluster_uid, sync.metadata.namespace, sync.spec.source_ref.name, sync.metadata.name)

    def revision_of(self, sync: Sync) -> AcceptedRevision | None:
        """The newest revision that may have effects, None when there is none."""
        found = self.revisions.get(_source_of(sync))
        return found if found is not None and found.trusted and found.effects_allowed else None

    async def state_of(self, sync: Sync, *, revision: AcceptedRevision, discovery: Discovery) -> DesiredState:
        """What a Sync asks for in a revision.

        Raises:
            GitopsError: the tree cannot be read as a whole.
        """
        key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
        async with self._loading.setdefault(key, asyncio.Lock()):
            unit = self._unit(sync)
            made_from = (*made_from_of(sync, revision), unit.elsewhere)
            known = self._states.get(key)
            if known is not None and known[0] == made_from and not known[1].unserved:
                return known[1]
            before = known[1].objects if known is not None else {}
            state = await asyncio.to_thread(self._build, unit, sync, revision, discovery, before)
            self._states[key] = (made_from, state)
            return state

    def _build(
        self,
        unit: UnitSpec,
        sync: Sync,
        revision: AcceptedRevision,
        discovery: Discovery,
        known: Mapping[ObjectId, Desired],
    ) -> DesiredState:
        def is_namespaced(gvk: GroupVersionKind) -> bool | None:
            found = discovery.resources.get(gvk) or discovery.preferred.get(gvk.group_kind)
            return found.namespaced if found is not None else None

        documents = self.documents_of(sync, revision=revision)
        return desired_state(
            documents, unit=unit, provenance=revision.provenance, is_namespaced=is_namespaced, known=known
        )

    def _unit(self, sync: Sync) -> UnitSpec:
        return UnitSpec(
            self.owner_of(sync),
            sync.spec.target_namespace or "",
            sync.spec.on_document_error == "HoldUnit",
            self._elsewhere(sync),
        )

    def _elsewhere(self, sync: Sync) -> tuple[Elsewhere, ...]:
        """The other Syncs of the same source."""
        found = [
            Elsewhere(
                other.metadata.name,
                other.spec.path,
                other.spec.target_namespace or "",
                kubeconfig_of(other) != kubeconfig_of(sync),
            )
            for other in self._of_source(sync)
            if other.metadata.name != sync.metadata.name and not other.metadata.deletion_timestamp
        ]
        return tuple(sorted(found, key=lambda one: one.sync))

    def documents_of(self, sync: Sync, *, revision: AcceptedRevision) -> DocumentSet:
        """The documents of a Sync in a revision, judged alone and as a set; read anew.

        Raises:
            GitopsError: the tree cannot be read as a whole.
        """
        return _judged(self._load(revision, sync.spec.path), namespace=sync.spec.target_namespace or "")

    async def asked_at(
        self, commit: str, *, sync: Sync, revision: AcceptedRevision, discovery: Discovery
    ) -> Mapping[ObjectId, Desired]:
        """What a Sync asked for in an earlier commit of the source of `revision`; nothing when that cannot be read."""
        return (await self._state_at(sync, replace(revision, commit=commit, tree=""), discovery)).objects

    async def listed_by_others(self, sync: Sync, *, discovery: Discovery) -> dict[ObjectId, set[OwnerId]]:
        """Which objects other Syncs of the same cluster ask for, by identity.

        What one will ask for once the revision of `sync` has reached it is there without an owner: it is not pruned, but anybody may have it.

        Raises:
            GitopsError: the inventory of a Sync without a known revision cannot be read.
        """
        # First: a Sync that is made meanwhile is then among the one or the other.
        coming = await self._coming(sync, discovery)
        found: dict[ObjectId, set[OwnerId]] = {item: set() for state in coming for item in state.lists}
        for other in await self._beside(sync):
            if not other.metadata.deletion_timestamp:
                for item in await self._lists(other, discovery):
                    found.setdefault(item, set()).add(self.owner_of(other))
        return found

    async def in_doubt(self, sync: Sync, *, going: Iterable[Entry], discovery: Discovery) -> frozenset[ObjectId]:
        """Those of `going` that a document with a slip may stand for, in this Sync or in another one of its source."""
        revision = self.revision_of(sync)
        coming = await self._coming(sync, discovery)
        same = [one for one in (sync, *await self._beside(sync)) if self.revision_of(one) is revision]
        states = [await self.newest_state(one, discovery=discovery) for one in same]
        return perhaps_meant(going, states=[*coming, *(state for state in states if state is not None)])

    async def _coming(self, sync: Sync, discovery: Discovery) -> list[DesiredState]:
        """What neighbours ask for in the revision of `sync` and do not know yet: one commit can move a document and make its new Sync."""
        revision = self.revision_of(sync)
        if revision is None:
            return []
        found = await self._declared(sync, revision, discovery)
        for other in await self._beside(sync):
            theirs = self.revision_of(other)
            if theirs is None or theirs.commit == revision.commit or other.metadata.deletion_timestamp:
                continue
            # Another source of the same branch polls at other times.
            if (theirs.url, theirs.ref) == (revision.url, revision.ref):
                found.append((other, await self._state_at(other, revision, discovery)))
        return [state for other, state in found if await self._are_in_one_cluster(sync, other)]

    async def _declared(
        self, sync: Sync, revision: AcceptedRevision, discovery: Discovery
    ) -> list[tuple[Sync, DesiredState]]:
        """The Syncs of the same source that Git declares, also in each other, and that are not in the cluster as declared."""
        live = {one.metadata.name: one for one in self._of_source(sync) if not one.metadata.deletion_timestamp}
        local = [one for one in live.values() if kubeconfig_of(one) is None]
        unread = [await self.newest_state(one, discovery=discovery) or DesiredState({}) for one in local]
        found: dict[str, tuple[Sync, DesiredState]] = {}
        while unread:
            for other in declared_syncs(unread.pop()):
                name = other.metadata.name
                is_there = name in live and not other_places(live[name], other)
                if is_there or name in found or name == sync.metadata.name or _source_of(other) != _source_of(sync):
                    continue
                found[name] = (other, await self._state_at(other, revision, discovery))
                if kubeconfig_of(other) is None:
                    unread.append(found[name][1])
        return list(found.values())

    async def _state_at(self, sync: Sync, revision: AcceptedRevision, discovery: Discovery) -> DesiredState:
        """Not remembered; empty when the tree cannot be read."""
        try:
            return await asyncio.to_thread(self._build, self._unit(sync), sync, revision, discovery, {})
        except GitopsError:
            return DesiredState({})

    def _of_source(self, sync: Sync) -> list[Sync]:
        return [other for other in list(self._syncs()) if _source_of(other) == _source_of(sync)]

    async def newest_state(self, sync: Sync, *, discovery: Discovery) -> DesiredState | None:
        """What a Sync asks for now; None without a revision, or when its tree cannot be read as a whole."""
        revision = self.revision_of(sync)
        if revision is not None:
            with suppress(GitopsError):
                return await self.state_of(sync, revision=revision, discovery=discovery)
        return None

    async def recorded_by_others(self, sync: Sync, *, going: Iterable[Entry]) -> frozenset[ObjectId]:
        """What other Syncs of the same cluster still have, declared or not: they keep it, or their guards do.

        It is read only when one of `going` could take something along.

        Raises:
            GitopsError: an inventory cannot be read.
        """
        if all(entry.id.group_kind not in HOLDERS for entry in going):
            return frozenset()
        return frozenset().union(*[await self._recorded(other) for other in await self._beside(sync)])

    async def collect_other_manifests(
        self, sync: Sync, *, discovery: Discovery, but: Collection[ObjectId]
    ) -> dict[ObjectId, JsonObject]:
        """Return what the other Syncs of the same cluster declare, except the Syncs in `but` and those being deleted."""
        found: dict[ObjectId, JsonObject] = {}
        for other in await self._beside(sync):
            is_staying = not other.metadata.deletion_timestamp and identity_of(other) not in but
            if is_staying and (state := await self.newest_state(other, discovery=discovery)) is not None:
                found |= {item: desired.tree for item, desired in state.objects.items()}
        return found

    async def collect_sibling_states(self, sync: Sync, *, discovery: Discovery) -> list[DesiredState]:
        """Return what the other Syncs of the same source and cluster ask for, except those being deleted."""
        siblings = [one for one in await self._beside(sync) if _source_of(one) == _source_of(sync)]
        staying = [one for one in siblings if not one.metadata.deletion_timestamp]
        return [state for one in staying if (state := await self.newest_state(one, discovery=discovery)) is not None]

    def list_syncs(self) -> list[Sync]:
        """Return every Sync that exists."""
        return list(self._syncs())

    async def has_neighbours(self, sync: Sync) -> bool:
        """Whether another Sync goes to the same cluster."""
        return bool(await self._beside(sync))

    async def _beside(self, sync: Sync) -> list[Sync]:
        others = (other for other in list(self._syncs()) if other.metadata.uid != sync.metadata.uid)
        return [other for other in others if await self._are_in_one_cluster(sync, other)]

    async def _lists(self, sync: Sync, discovery: Discovery) -> frozenset[ObjectId]:
        if (state := await self.newest_state(sync, discovery=discovery)) is not None:
            return state.lists
        known = self._states.get(NamespacedName(sync.metadata.namespace, sync.metadata.name))
        return known[1].lists if known is not None else await self._recorded(sync)

    async def document_of(self, sync: Sync, *, discovery: Discovery) -> Desired | None:
        """The document of a Sync itself in the newest revision of its source, wherever a unit of that source lists it."""
        return await self._document_in(self._of_source(sync), identity_of(sync), discovery)

    async def awaited_document_of(self, sync: Sync, *, discovery: Discovery) -> Desired | None:
        """The same, where it is sure to be applied: by the Sync itself, or by the one that has applied it before.

        Only these two are read, so that no pass waits for all others.
        """
        owner = self._applier_of(sync)
        appliers = [sync, *(one for one in self._of_source(sync) if owner and self.owner_of(one) == owner)]
        sure = [
            one
            for one in appliers
            if not one.spec.suspend and one.spec.drift == "Correct" and not self._waits_for(one, sync)
        ]
        return await self._document_in(sure, identity_of(sync), discovery)

    def is_from_git(self, sync: Sync) -> bool:
        """Whether a Sync of its own source, or it itself, has applied it."""
        owner = self._applier_of(sync)
        return owner is not None and replace(owner, sync=sync.metadata.name) == self.owner_of(sync)

    def _applier_of(self, sync: Sync) -> OwnerId | None:
        return OwnerId.of_mark(sync.metadata.annotations.get(ANNOTATION_OWNER_ID, ""), identity=identity_of(sync))

    def _waits_for(self, parent: Sync, child: Sync) -> bool:
        """Whether the child, by waiting for its parent, would close a cycle of `dependsOn`."""
        if not parent.spec.depends_on or parent is child:
            return False
        beside = [one for one in list(self._syncs()) if one.metadata.namespace == child.metadata.namespace]
        edges = {one.metadata.name: one.spec.depends_on for one in beside} | {
            child.metadata.name: (parent.metadata.name,)
        }
        return bool(cycle_of(child.metadata.name, edges=lambda name: edges.get(name, ())))

    async def _document_in(self, syncs: Iterable[Sync], item: ObjectId, discovery: Discovery) -> Desired | None:
        """What goes to another cluster is another object."""
        for one in syncs:
            state = await self.newest_state(one, discovery=discovery) if kubeconfig_of(one) is None else None
            if state is not None and item in state.objects:
                return state.objects[item]
        return None

    def forget(self, key: NamespacedName) -> None:
        """A Sync is gone."""
        self._states.pop(key, None)
        self._loading.pop(key, None)


def _source_of(sync: Sync) -> NamespacedName:
    return NamespacedName(sync.metadata.namespace, sync.spec.source_ref.name)


def _judged(documents: DocumentSet, *, namespace: str) -> DocumentSet:
    """The set, with what the rules between documents say of it."""
    said = [problem for problem in judge_set(documents.documents, namespace=namespace) if problem.is_error]
    if not said:
        return documents
    return replace(documents, problems=in_reading_order([*without_echoes(documents.problems, said), *said]))


def made_from_of(sync: Sync, revision: AcceptedRevision) -> tuple[object, ...]:
    """Everything that what a Sync asks for depends on; equal keys mean equal objects."""
    return (
        sync.metadata.uid,
        sync.metadata.generation,
        revision.uid,
        revision.generation,
        revision.commit,
        revision.tree,
    )
