"""The desired state of every Sync at its latest accepted revision, computed on demand and cached.

Two Syncs can declare the same object. Each must know what the other declares now, whether or not the other has been
reconciled yet. That way neither waits for the other, and a document that moves between Syncs is adopted rather than
deleted.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_OWNER_ID, SYSTEM_NAMESPACE
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupVersionKind, NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.diagnostic import sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.rules.set_rules import drop_redundant, validate_set
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.sync.depends_on import find_cycle
from gitops_ctl.sync.desired.build import SiblingSync, SyncScope, build_desired_state
from gitops_ctl.sync.desired.changes import ChangeLister, RevisionChanges
from gitops_ctl.sync.desired.order import CONTAINER_KINDS
from gitops_ctl.sync.desired.rendered import (
    RenderedSet,
    RenderLoader,
    RenderPending,
    describe_unrendered,
    needs_audit,
    refuse_render,
)
from gitops_ctl.sync.desired.self_managed import diff_routing_fields, get_sync_id, list_declared_syncs
from gitops_ctl.sync.lister import SyncLister
from gitops_ctl.sync.live.cluster_pool import get_kubeconfig_secret
from gitops_ctl.sync.model import DesiredManifest, DesiredState, InventoryEntry, OwnerId
from gitops_ctl.sync.prune.plan import find_in_doubt
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

DocumentLoader = Callable[[AcceptedRevision, str], DocumentSet]
"""Loads and validates the documents under a path of a revision. Runs in a thread."""


RecordedIdLoader = Callable[[Sync], Awaitable[frozenset[ObjectId]]]
"""Loads the IDs of the objects that a Sync has applied or holds."""


@dataclass(frozen=True, slots=True)
class _CachedState:
    """A desired state with what it was built from. `scopes` records whether each kind was found to be namespaced."""

    state: DesiredState
    spec_key: tuple[object, ...]
    revision: AcceptedRevision
    scopes: Mapping[GroupVersionKind, bool | None]


class DesiredStateIndex:
    """Answers which objects each Sync declares.

    `syncs` has all existing Syncs. While this process knows no revision of a Sync, as after a restart, `recorded`
    is used instead: the Sync still claims what its inventory and status list.
    """

    def __init__(  # noqa: PLR0913 - one parameter per source of information
        self,
        *,
        revisions: AcceptedRevisions,
        load: DocumentLoader,
        cluster_uid: str,
        syncs: SyncLister,
        recorded: RecordedIdLoader,
        are_in_one_cluster: Callable[[Sync, Sync], Awaitable[bool]],
        render: RenderLoader = refuse_render,
        list_changes: ChangeLister | None = None,
        system_namespace: str = SYSTEM_NAMESPACE,
    ) -> None:
        self.system_namespace = system_namespace
        self.revisions = revisions
        self.cluster_uid = cluster_uid
        self._load = load
        self._render = render
        self._syncs = syncs
        self._load_recorded = recorded
        self._are_in_one_cluster = are_in_one_cluster
        self._states: dict[NamespacedName, _CachedState] = {}
        self._changes = None if list_changes is None else RevisionChanges(list_changes)
        self._loading: dict[NamespacedName, asyncio.Lock] = {}

    def get_owner(self, sync: Sync) -> OwnerId:
        return OwnerId(self.cluster_uid, sync.metadata.namespace, sync.spec.source_ref.name, sync.metadata.name)

    def get_revision(self, sync: Sync) -> AcceptedRevision | None:
        """Return the latest accepted revision of a Sync's GitSource, or None if there is none that may be applied."""
        revision = self.revisions.get(get_source_key(sync))
        return revision if revision is not None and revision.trusted and revision.effects_allowed else None

    async def get_state(self, sync: Sync, *, revision: AcceptedRevision, discovery: Discovery) -> DesiredState:
        """Return a Sync's desired state at a revision.

        Raises:
            GitopsError: the Git tree cannot be read or rendered.
            RenderPending: the render is slow.
        """
        key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
        async with self._loading.setdefault(key, asyncio.Lock()):
            scope = self._build_scope(sync)
            spec_key = (sync.metadata.uid, sync.metadata.generation, scope.siblings)
            known = self._states.get(key)
            if known is not None and known.spec_key == spec_key and not known.state.unserved:
                if get_input_key(sync, known.revision) == get_input_key(sync, revision):
                    return known.state
                if await self._is_still_valid(known, sync, revision, discovery):
                    self._states[key] = replace(known, revision=revision)
                    return known.state
            before = known.state.objects if known is not None else {}
            scopes: dict[GroupVersionKind, bool | None] = {}
            state = await asyncio.to_thread(self._build, scope, sync, revision, discovery, before, scopes=scopes)
            self._states[key] = _CachedState(state, spec_key, revision, scopes)
            return state

    async def _is_still_valid(
        self, known: _CachedState, sync: Sync, revision: AcceptedRevision, discovery: Discovery
    ) -> bool:
        """Return True if the cached desired state `known` also holds for `revision`.

        It never does for a Sync that renders or decrypts, because that depends on more than the Sync's directory.
        """
        return (
            self._changes is not None
            and not needs_audit(sync)
            and all(_find_scope(gvk, discovery) == scope for gvk, scope in known.scopes.items())
            and await self._changes.is_unchanged(sync.spec.path, known.revision, revision)
        )

    def _build(
        self,
        scope: SyncScope,
        sync: Sync,
        revision: AcceptedRevision,
        discovery: Discovery,
        known: Mapping[ObjectId, DesiredManifest],
        *,
        scopes: dict[GroupVersionKind, bool | None] | None = None,
    ) -> DesiredState:
        answers = {} if scopes is None else scopes

        def is_namespaced(gvk: GroupVersionKind) -> bool | None:
            return answers.setdefault(gvk, _find_scope(gvk, discovery))

        loaded = self._load_or_render(sync, revision)
        state = build_desired_state(
            loaded.documents, sync_scope=scope, provenance=revision.provenance, is_namespaced=is_namespaced, known=known
        )
        return state if loaded.guard is None else replace(state, guard=loaded.guard)

    def _load_or_render(self, sync: Sync, revision: AcceptedRevision) -> RenderedSet:
        loaded = (
            self._render(revision, sync) if needs_audit(sync) else RenderedSet(self._load(revision, sync.spec.path))
        )
        namespace = sync.spec.target_namespace or ""
        documents = revision.provenance.authority.screen(loaded.documents, namespace=namespace)
        return replace(loaded, documents=_apply_set_rules(documents, namespace=namespace))

    def _build_scope(self, sync: Sync) -> SyncScope:
        return SyncScope(
            self.get_owner(sync),
            sync.spec.target_namespace or "",
            sync.spec.on_document_error == "HoldUnit",
            self._list_siblings(sync),
            ignore_rules=tuple(rule.to_dict() for rule in sync.spec.ignore_fields),
            take_over_from=sync.spec.take_over_from,
            has_waves=bool(sync.spec.sync_waves),
        )

    def _list_siblings(self, sync: Sync) -> tuple[SiblingSync, ...]:
        """Return the other Syncs of the same source that may read this one's files."""
        path = sync.spec.path if sync.spec.render is None else ""
        siblings = [
            SiblingSync(
                other.metadata.name,
                other.spec.path,
                other.spec.target_namespace or "",
                get_kubeconfig_secret(other) != get_kubeconfig_secret(sync),
            )
            for other in self._syncs.list_overlapping(get_source_key(sync), path)
            if other.metadata.name != sync.metadata.name and not other.metadata.deletion_timestamp
        ]
        return tuple(sorted(siblings, key=lambda sibling: sibling.sync))

    def load_documents(self, sync: Sync, *, revision: AcceptedRevision) -> DocumentSet:
        """Load a Sync's documents at a revision and validate them individually and as a set. Not cached.

        Raises:
            GitopsError: the Git tree cannot be read.
        """
        return self._load_or_render(sync, revision).documents

    async def load_objects_at(
        self, commit: str, *, sync: Sync, revision: AcceptedRevision, discovery: Discovery
    ) -> Mapping[ObjectId, DesiredManifest]:
        """Return a Sync's desired objects at an earlier commit of the same source; empty if it cannot be read."""
        earlier = replace(revision, commit=commit, tree="")
        with suppress(GitopsError, RenderPending):
            return (await asyncio.to_thread(self._build, self._build_scope(sync), sync, earlier, discovery, {})).objects
        return {}

    async def load_objects_as(
        self, owner: OwnerId, *, sync: Sync, revision: AcceptedRevision, discovery: Discovery
    ) -> Mapping[ObjectId, DesiredManifest]:
        """Return a Sync's desired objects with the digests that the inventory of another Sync would have for them."""
        scope = replace(self._build_scope(sync), owner=owner)
        return (await asyncio.to_thread(self._build, scope, sync, revision, discovery, {})).objects

    async def collect_other_claims(self, sync: Sync, *, discovery: Discovery) -> dict[ObjectId, set[OwnerId]]:
        """Return the objects that other Syncs in the same cluster declare, each with its owners.

        An object that another Sync will declare once it reaches this Sync's revision has no owner: it is not pruned,
        but any Sync may take it. Nor has one that another Sync leaves to this one.

        Raises:
            GitopsError: the inventory of a Sync without a known revision cannot be read.
        """
        # Collect these first, so that a Sync that is created in the meantime is in one list or the other.
        claims: dict[ObjectId, set[OwnerId]] = {}
        with suppress(RenderPending):  # applies do not wait for another Sync's render; `find_in_doubt` does
            claims = {
                item: set() for state in await self._collect_upcoming(sync, discovery) for item in state.declared_ids
            }
        for other in await self._list_same_cluster(sync):
            if not other.metadata.deletion_timestamp:
                left = await self._list_left_to(sync, other, discovery)
                for item in await self._get_claimed_ids(other, discovery):
                    owners = claims.setdefault(item, set())
                    if item not in left:
                        owners.add(self.get_owner(other))
        return claims

    async def _list_left_to(self, sync: Sync, other: Sync, discovery: Discovery) -> frozenset[ObjectId]:
        """Return the objects that `other` has in Git, and that `sync` may take from it all the same.

        Within one source, those are the ones in ignored files, or all of them if `other` itself has left Git.
        """
        if get_source_key(other) != get_source_key(sync):
            return frozenset()
        with suppress(RenderPending):
            if state := await self.get_latest_state(other, discovery=discovery):
                # Of two Syncs that have left Git, neither gives way, or they would take turns.
                is_left_over = await self._has_left_git(other, discovery) and not await self._has_left_git(
                    sync, discovery
                )
                return state.declared_ids if is_left_over else state.only_hidden
        return frozenset()

    async def _has_left_git(self, sync: Sync, discovery: Discovery) -> bool:
        """Return True if the Sync of the same source that applied this one clearly no longer declares it."""
        owner = self._get_applier(sync)
        if owner is None or owner == self.get_owner(sync) or not self.is_from_git(sync):
            return False
        parent = next(self._syncs.list_valid([owner.key]), None)
        state = None if parent is None else await self.get_latest_state(parent, discovery=discovery)
        return state is not None and state.complete and get_sync_id(sync) not in state.declared_ids

    async def find_in_doubt(
        self, sync: Sync, *, candidates: Iterable[InventoryEntry], discovery: Discovery
    ) -> frozenset[ObjectId]:
        """Return the prune candidates that a broken document, in this Sync or another of its source, may still declare.

        Candidates that another Sync's render declares are included too.

        Raises:
            RenderPending: a Sync that may declare them is still being rendered.
        """
        revision = self.get_revision(sync)
        entries = tuple(candidates)
        upcoming = await self._collect_upcoming(sync, discovery)
        same = [sync, *(other for other in await self._list_same_cluster(sync) if self.get_revision(other) is revision)]
        own, *others = [
            await self.get_latest_state(other, discovery=discovery) or await self._estimate_state(other, revision)
            for other in same
        ]
        # Another Sync's render may have finished since the claims were collected.
        rendered = [state.declared_ids for state in (*upcoming, *others) if state.guard is not None]
        claimed = {entry.id for entry in entries if any(entry.id in declared for declared in rendered)}
        return find_in_doubt(entries, states=[*upcoming, own, *others]) | claimed

    async def _estimate_state(self, sync: Sync, revision: AcceptedRevision | None) -> DesiredState:
        """Return the objects that a Sync whose render failed may declare; none for a Sync that does not render.

        Any document in the repository can be an input of the render.
        """
        if sync.spec.render is not None and revision is not None:
            for path in ("", sync.spec.path):  # the whole tree may exceed a limit
                with suppress(GitopsError):
                    return describe_unrendered(await asyncio.to_thread(self._load, revision, path))
            return DesiredState({}, is_unrendered=True)
        return DesiredState({})

    async def _collect_upcoming(self, sync: Sync, discovery: Discovery) -> list[DesiredState]:
        """Return the desired states that other Syncs in the same cluster will have at this Sync's revision.

        That covers Syncs that Git declares but that are not yet live as declared, because one commit can move a
        document and add its Sync. It also covers Syncs whose GitSource is at another commit of the same branch.
        """
        revision = self.get_revision(sync)
        if revision is None:
            return []
        result = await self._find_pending_syncs(sync, revision, discovery)
        for other in await self._list_same_cluster(sync):
            other_revision = self.get_revision(other)
            if other_revision is None or other_revision.commit == revision.commit or other.metadata.deletion_timestamp:
                continue
            # Another GitSource for the same branch polls at different times.
            if (other_revision.url, other_revision.ref) == (revision.url, revision.ref):
                result.append((other, await self._build_uncached(other, revision, discovery)))
        return [state for other, state in result if await self._are_in_one_cluster(sync, other)]

    async def _find_pending_syncs(
        self, sync: Sync, revision: AcceptedRevision, discovery: Discovery
    ) -> list[tuple[Sync, DesiredState]]:
        """Return the other Syncs of this source that Git declares but that are not yet live as declared.

        Each comes with its desired state at `revision`. Syncs that those declare in turn are included.
        """
        live = {
            other.metadata.name: other
            for other in self._list_same_source(sync)
            if not other.metadata.deletion_timestamp
        }
        local = [other for other in live.values() if get_kubeconfig_secret(other) is None]
        pending = [await self.get_latest_state(other, discovery=discovery) or DesiredState({}) for other in local]
        result: dict[str, tuple[Sync, DesiredState]] = {}
        while pending:
            for other in list_declared_syncs(pending.pop()):
                name = other.metadata.name
                exists = name in live and not diff_routing_fields(live[name], other)
                if (
                    exists
                    or name in result
                    or name == sync.metadata.name
                    or get_source_key(other) != get_source_key(sync)
                ):
                    continue
                result[name] = (other, await self._build_uncached(other, revision, discovery))
                if get_kubeconfig_secret(other) is None:
                    pending.append(result[name][1])
        return list(result.values())

    async def _build_uncached(self, sync: Sync, revision: AcceptedRevision, discovery: Discovery) -> DesiredState:
        """Build a desired state without caching it, or guess it if the Git tree cannot be read or rendered."""
        try:
            return await asyncio.to_thread(self._build, self._build_scope(sync), sync, revision, discovery, {})
        except GitopsError:
            return await self._estimate_state(sync, revision)

    def _list_same_source(self, sync: Sync) -> list[Sync]:
        return self._syncs.list_overlapping(get_source_key(sync), "")

    async def get_latest_state(self, sync: Sync, *, discovery: Discovery) -> DesiredState | None:
        """Return a Sync's current desired state, or None if it has no revision or cannot be read or rendered.

        Raises:
            RenderPending: the render is slow.
        """
        revision = self.get_revision(sync)
        if revision is not None:
            with suppress(GitopsError):
                return await self.get_state(sync, revision=revision, discovery=discovery)
        return None

    async def collect_other_inventories(
        self, sync: Sync, *, candidates: Iterable[InventoryEntry]
    ) -> frozenset[ObjectId]:
        """Return the objects that other Syncs in the same cluster still have, whether declared or only kept.

        The result is empty unless a prune candidate is a Namespace or CRD, whose deletion cascades.

        Raises:
            GitopsError: an inventory cannot be read.
        """
        if all(entry.id.group_kind not in CONTAINER_KINDS for entry in candidates):
            return frozenset()
        return frozenset().union(*[await self._load_recorded(other) for other in await self._list_same_cluster(sync)])

    async def collect_other_manifests(
        self, sync: Sync, *, discovery: Discovery, exclude: Collection[ObjectId]
    ) -> dict[ObjectId, JsonObject]:
        """Return the manifests of the other Syncs in the same cluster, except excluded and terminating Syncs."""
        result: dict[ObjectId, JsonObject] = {}
        for other in await self._list_same_cluster(sync):
            is_staying = not other.metadata.deletion_timestamp and get_sync_id(other) not in exclude
            if is_staying and (state := await self.get_latest_state(other, discovery=discovery)) is not None:
                result |= {item: desired.manifest for item, desired in state.objects.items()}
        return result

    async def collect_sibling_states(self, sync: Sync, *, discovery: Discovery) -> list[DesiredState]:
        """Return the desired states of the other Syncs with the same source and cluster, except terminating ones."""
        siblings = [
            other for other in await self._list_same_cluster(sync) if get_source_key(other) == get_source_key(sync)
        ]
        staying = [other for other in siblings if not other.metadata.deletion_timestamp]
        return [
            state for other in staying if (state := await self.get_latest_state(other, discovery=discovery)) is not None
        ]

    def list_syncs(self) -> list[Sync]:
        """Return every valid Sync."""
        return list(self._syncs.list_all())

    async def has_neighbours(self, sync: Sync) -> bool:
        """Return True if another Sync targets the same cluster."""
        for other in self._syncs.list_all():
            if other.metadata.uid != sync.metadata.uid and await self._are_in_one_cluster(sync, other):
                return True
        return False

    async def _list_same_cluster(self, sync: Sync) -> list[Sync]:
        others = (other for other in list(self._syncs.list_all()) if other.metadata.uid != sync.metadata.uid)
        return [other for other in others if await self._are_in_one_cluster(sync, other)]

    async def _get_claimed_ids(self, sync: Sync, discovery: Discovery) -> frozenset[ObjectId]:
        with suppress(RenderPending):
            if (state := await self.get_latest_state(sync, discovery=discovery)) is not None:
                return state.declared_ids
        known = self._states.get(NamespacedName(sync.metadata.namespace, sync.metadata.name))
        return known.state.declared_ids if known is not None else await self._load_recorded(sync)

    async def find_own_document(self, sync: Sync, *, discovery: Discovery) -> DesiredManifest | None:
        """Return a Sync's own document at the latest revision, from any Sync of the same source that declares it."""
        return await self._find_document(self._list_same_source(sync), get_sync_id(sync), discovery)

    async def find_awaited_document(self, sync: Sync, *, discovery: Discovery) -> DesiredManifest | None:
        """Return the Git document that declares this Sync, if it is certain to be applied, or else None.

        It must come from the Sync itself or from the Sync that applied it before. That Sync must correct drift, not be
        suspended, and not depend on this one. No other Sync is loaded, so that a reconcile does not wait for them.
        """
        owner = self._get_applier(sync)
        named = self._syncs.list_valid([owner.key] if owner and self.is_from_git(sync) else [])
        appliers = [sync, *(other for other in named if self.get_owner(other) == owner)]
        reliable = [
            other
            for other in appliers
            if not other.spec.suspend and other.spec.drift == "Correct" and not self._would_deadlock(other, sync)
        ]
        return await self._find_document(reliable, get_sync_id(sync), discovery)

    def is_from_git(self, sync: Sync) -> bool:
        """Return True if the Sync was applied by itself or by another Sync of the same source."""
        owner = self._get_applier(sync)
        return owner is not None and replace(owner, sync=sync.metadata.name) == self.get_owner(sync)

    def _get_applier(self, sync: Sync) -> OwnerId | None:
        return OwnerId.parse_annotation(
            sync.metadata.annotations.get(ANNOTATION_OWNER_ID, ""), identity=get_sync_id(sync)
        )

    def _would_deadlock(self, parent: Sync, child: Sync) -> bool:
        """Return True if the child would close a `dependsOn` cycle by waiting for its parent."""
        if not parent.spec.depends_on or parent is child:
            return False

        def list_edges(name: str) -> Sequence[str]:
            if name == child.metadata.name:
                return (parent.metadata.name,)
            other = next(self._syncs.list_valid([NamespacedName(child.metadata.namespace, name)]), None)
            return () if other is None else other.spec.depends_on

        return bool(find_cycle(child.metadata.name, edges=list_edges))

    async def _find_document(
        self, syncs: Iterable[Sync], item: ObjectId, discovery: Discovery
    ) -> DesiredManifest | None:
        """Return the document of `item` from the first of these Syncs that declares it, or None.

        Syncs that target another cluster are skipped, because the same ID is a different object there.
        """
        for other in syncs:
            state = (
                await self.get_latest_state(other, discovery=discovery)
                if get_kubeconfig_secret(other) is None
                else None
            )
            if state is not None and item in state.objects:
                return state.objects[item]
        return None

    def forget(self, key: NamespacedName) -> None:
        """Drop the cached state of a deleted Sync."""
        if (known := self._states.pop(key, None)) is not None and self._changes is not None:
            self._changes.forget(known.revision.source)
        self._loading.pop(key, None)


def _find_scope(gvk: GroupVersionKind, discovery: Discovery) -> bool | None:
    """Return whether a kind is namespaced, or None if it is not served."""
    resource = discovery.resources.get(gvk) or discovery.preferred.get(gvk.group_kind)
    return resource.namespaced if resource is not None else None


def get_source_key(sync: Sync) -> NamespacedName:
    """Return the namespace and name of the GitSource that a Sync reads."""
    return NamespacedName(sync.metadata.namespace, sync.spec.source_ref.name)


def _apply_set_rules(documents: DocumentSet, *, namespace: str) -> DocumentSet:
    """Return the documents with the errors added that are found by validating them against each other."""
    problems = validate_set(documents.documents, namespace=namespace, for_sync=True)
    errors = [problem for problem in problems if problem.is_error]
    if not errors:
        return documents
    return replace(documents, problems=sort_diagnostics([*drop_redundant(documents.problems, errors), *errors]))


def get_input_key(sync: Sync, revision: AcceptedRevision) -> tuple[object, ...]:
    """Return a key that changes whenever a Sync's spec, its GitSource or the accepted commit does."""
    return (
        sync.metadata.uid,
        sync.metadata.generation,
        revision.uid,
        revision.generation,
        revision.commit,
        revision.tree,
    )
