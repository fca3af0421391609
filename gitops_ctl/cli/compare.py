"""What a Sync would do in its cluster if a checkout were its accepted revision, asked from the server without changing anything.

The checkout takes the place of the accepted revision, so documents, owners, other Syncs of the source and the prune guards are
judged by the code of the manager.  Each object costs a read and a dry run.  What only signed history can say is not judged
here: a consent counts as it is written.
"""

import asyncio
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE, ANNOTATION_RECREATE
from gitops_ctl.api.sync import Sync
from gitops_ctl.cli.comparison import (
    Action,
    Comparison,
    Item,
    Removals,
    compared_item,
    in_order,
    item_of,
    waiting_items,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import listed
from gitops_ctl.core.errors import BlockedError, NotFound, TerminalError, TransientError
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject, text_at
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.documents.identity import uncommitted
from gitops_ctl.documents.shape import Flaw
from gitops_ctl.kube.answers import FieldConflict, KindNotServed, NamespaceMissing, ServerRefused, WebhookFailed
from gitops_ctl.kube.mapper import Discovery
from gitops_ctl.sync.apply import Target, preview_apply
from gitops_ctl.sync.blockers import Delay
from gitops_ctl.sync.cluster import LiveCluster
from gitops_ctl.sync.digestview import view_of
from gitops_ctl.sync.earlier import Earlier
from gitops_ctl.sync.expiry import is_expired
from gitops_ctl.sync.holding import judged
from gitops_ctl.sync.listing import Listing
from gitops_ctl.sync.model import UNSEEN, Apply, Desired, DesiredState, Entry, Held, Mode, OwnerId, Seen, Why
from gitops_ctl.sync.outage import require_server
from gitops_ctl.sync.preview import preview_same_version
from gitops_ctl.sync.prune import candidates, explain_stop
from gitops_ctl.sync.pruning import PruneContext, prepare_removal
from gitops_ctl.sync.removal import RemovalPlan, plan_removal
from gitops_ctl.sync.remove import Remover
from gitops_ctl.sync.unit import Memory
from gitops_ctl.trust.provenance import AcceptedRevision, Provenance

WIDTH: Final = 16
"""Objects that are asked for at a time."""

_NAMESPACE: Final = GroupKind("", "Namespace")


@dataclass(frozen=True, slots=True)
class Question:
    """What is compared with what.

    Attributes:
        listing: what Syncs ask for, with the checkout as their revision.
        entries: the inventory of the Sync.
        account: whom the server is asked as; None for the user.
    """

    sync: Sync
    cluster: LiveCluster
    listing: Listing
    revision: AcceptedRevision
    entries: Mapping[ObjectId, Entry]
    account: str | None = None


def checkout_revision(source: NamespacedName) -> AcceptedRevision:
    """The checkout in the place of an accepted revision; nobody is known to have introduced anything."""
    return AcceptedRevision(
        source=source,
        uid="",
        url="",
        ref="",
        commit="",
        tree="",
        store_path=Path(),
        provenance=Provenance(),
        generation=0,
        trusted=True,
        effects_allowed=True,
    )


async def compare(question: Question) -> Comparison:
    """Ask the server about every object of the Sync.

    Raises:
        GitopsError: the documents cannot be read as a whole, or discovery does not answer.
    """
    sync = question.sync
    discovery = await question.cluster.mapper.all()
    state = await question.listing.state_of(sync, revision=question.revision, discovery=discovery)
    work = _Comparing(question, discovery, state)
    items = list(waiting_items(state, question.entries))
    if not state.unit_held:
        asked = [desired for desired in state.objects.values() if desired.mode is not Mode.IGNORE]
        items += await map_bounded(work.judge, asked, width=WIDTH)
    removals = await work.removals(
        [_to_held(one) for one in items if one.action is Action.HELD and one.object in state.objects]
    )
    key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
    return Comparison(key, in_order([*items, *removals.items]), removals)


def refused_item(desired: Desired, error: ServerRefused, *, as_sync: bool) -> Item:
    """Our admission policies let only the accounts of Syncs write marks and authorising fields: their no to a person says nothing."""
    if not as_sync and "ValidatingAdmissionPolicy 'gitops-ctl-" in error.message:
        return item_of(desired, Action.UNKNOWN, reason=ErrorCode.FORBIDDEN.reason, message=error.message)
    return _held(desired, ErrorCode.APPLY_REFUSED, error.message)


class _Comparing:
    """One comparison; lives for one call of `compare`."""

    def __init__(self, question: Question, discovery: Discovery, state: DesiredState) -> None:
        self._question = question
        self._discovery = discovery
        self._state = state
        self._others: Mapping[ObjectId, set[OwnerId]] | None = None
        self._lock = asyncio.Lock()
        sync = question.sync
        self._earlier = Earlier(
            partial(question.listing.asked_at, sync=sync, revision=question.revision, discovery=discovery),
            commits=(sync.status.last_attempted_revision or "", sync.status.last_applied_revision or ""),
        )

    async def judge(self, desired: Desired) -> Item:
        """What would become of one declared object.

        Raises:
            TransientError: the server does not answer.
        """
        try:
            return await self._judge(desired)
        except (KindNotServed, NamespaceMissing) as error:
            return self._without_ground(desired, error)
        except ServerRefused as error:
            return refused_item(desired, error, as_sync=self._question.account is not None)
        except WebhookFailed as error:
            return _held(desired, ErrorCode.APPLY_REFUSED, error.message)
        except (BlockedError, TerminalError, TransientError) as error:
            if isinstance(error, TransientError):
                await require_server(self._question.cluster.client)
            return item_of(desired, Action.UNKNOWN, reason=error.code.reason, message=error.message)

    def _without_ground(self, desired: Desired, error: NotFound) -> Item:
        """Its kind or its namespace is not there: created with it where the checkout brings it, else it waits."""
        namespace = ObjectId(_NAMESPACE.group, _NAMESPACE.kind, "", desired.id.namespace)
        if isinstance(error, KindNotServed):
            ground, comes = "definition", desired.gvk.group_kind in self._state.definitions
        else:
            ground, comes = "namespace", namespace in self._state.objects
        if comes:
            return item_of(desired, Action.CREATE, message=f"not checked by the server: its {ground} comes with it")
        return _held(desired, ErrorCode.DEPENDENCY_NOT_READY, error.message)

    async def _judge(self, desired: Desired) -> Item:
        cluster, account = self._question.cluster, self._question.account
        path = (await cluster.mapper.resource(desired.gvk)).path(desired.id.namespace, desired.id.name)
        live = await cluster.client.find(path, account=account)
        waits = await self._stranger(desired, live) if live is not None else None
        found = judged(desired, live=live, introducer=uncommitted(cluster.client.clock.wall()))
        if waits is not None:
            return waits
        if isinstance(found, Flaw):
            return _held(desired, found.code, found.message)
        if is_expired(desired, self._question.entries.get(desired.id), view_of(live) if live is not None else None):
            return item_of(desired, Action.SAME)
        if live is not None and desired.mode is Mode.IF_NOT_PRESENT:
            return item_of(desired, Action.SAME)
        return await self._answered(found, live, path)

    async def _answered(self, desired: Desired, live: JsonObject | None, path: str) -> Item:
        """The item by the server's answer to a dry run."""
        client, account = self._question.cluster.client, self._question.account
        try:
            live, wanted = await preview_same_version(
                live, read=lambda: client.find(path, account=account), preview=lambda: self._preview(desired, path)
            )
            return compared_item(desired, live, wanted)
        except FieldConflict as error:
            return _conflict(desired, error)
        except ServerRefused as error:
            if live is None or not error.immutable_fields:
                raise
            return _immutable(desired, error, uid=text_at(live, "metadata", "uid"))

    async def _preview(self, desired: Desired, path: str) -> JsonObject:
        """Ask for the dry run with the manager's own rules on which fields may be taken by force."""
        cluster, entry = self._question.cluster, self._question.entries.get(desired.id)
        declared = entry.declared if entry is not None else ""
        why = Why.DRIFTED if declared == desired.digest else Why.CHANGED if declared else Why.NEW
        action = Apply(desired, why, was_ours=why is Why.DRIFTED, known_uid=entry.uid if entry and declared else "")
        target = Target(
            client=cluster.client,
            mapper=cluster.mapper,
            clock=cluster.client.clock,
            account=self._question.account,
            before=self._find_last_applied,
            lists=lambda _owner, _item: False,
            go_on=lambda: True,
        )
        return await preview_apply(action, path=path, target=target)

    async def _find_last_applied(self, item: ObjectId) -> Desired | None:
        entry = self._question.entries.get(item)
        return await self._earlier.declared(item, digest=entry.declared) if entry is not None else None

    async def _stranger(self, desired: Desired, live: JsonObject) -> Item | None:
        """The item of an object that another Sync has and still asks for."""
        owner = OwnerId.of_mark(view_of(live).owner, identity=desired.id)
        if owner is None or owner == desired.owner:
            return None
        if owner.cluster == desired.owner.cluster and owner not in (await self.others()).get(desired.id, set()):
            return None
        text = f"belongs to Sync {owner.key} of GitSource {owner.namespace}/{owner.source}"
        return _held(desired, ErrorCode.OWNED_ELSEWHERE, text)

    async def others(self) -> Mapping[ObjectId, set[OwnerId]]:
        """What other Syncs of the namespace ask for in the checkout; read once, when somebody wants to know."""
        async with self._lock:
            if self._others is None:
                listing = self._question.listing
                self._others = await listing.listed_by_others(self._question.sync, discovery=self._discovery)
            return self._others

    async def removals(self, refused: Collection[Held]) -> Removals:
        """What no document stands behind any more, by the guards of a prune."""
        found = candidates(self._state, self._question.entries.values())
        if not found:
            return Removals()
        if text := explain_stop(self._state):
            return Removals(tuple(_gone(entry.id, Action.KEPT, text) for entry in found), blocked=text)
        held = [*self._state.held, *self._state.broken_files.values(), *refused]
        question, seen = self._question, dict(await map_bounded(self._see, found, width=WIDTH))
        remover = Remover(question.cluster, question.account, require=lambda: None)
        context = PruneContext(
            question.sync, question.listing, self._discovery, remover, lambda entry: seen[entry.id], await self.others()
        )
        removal = await prepare_removal(context, found, state=self._state, entries=question.entries, held=held)
        own = await question.listing.document_of(question.sync, discovery=self._discovery)
        # In a checkout nobody stands behind a consent yet: it counts as it is written.
        consent = text_at(own.tree, "metadata", "annotations", ANNOTATION_ALLOW_PRUNE) if own is not None else ""
        removal = replace(removal, spec=replace(removal.spec, consent=consent))
        plan = await plan_removal(removal, found, memory=Memory(removal.facts.owner.key, question.sync.metadata.uid))
        digest = plan.data.digest if plan.data.message and not plan.size.message else plan.size.digest
        return Removals(tuple(_removed(plan)), digest if plan.fates.doomed else "", plan.blocked)

    async def _see(self, entry: Entry) -> tuple[ObjectId, Seen]:
        cluster = self._question.cluster
        try:
            resource = await cluster.mapper.group_kind(entry.id.group_kind)
            path = resource.path(entry.id.namespace, entry.id.name)
            live = await cluster.client.find(path, account=self._question.account)
        except KindNotServed:
            return entry.id, None
        except (BlockedError, TerminalError):
            return entry.id, UNSEEN
        return entry.id, view_of(live) if live is not None else None


def _to_held(item: Item) -> Held:
    """A prune needs to know of the reason only whether it is a refusal by the server."""
    is_refused = item.reason == ErrorCode.APPLY_REFUSED.reason
    return Held(item.object, ErrorCode.APPLY_REFUSED if is_refused else ErrorCode.OBJECTS_HELD, item.message, item.file)


def _removed(plan: RemovalPlan) -> Iterable[Item]:
    found = plan.fates
    for name in (deletion.entry.id for deletion in found.doomed):
        blocker = plan.blockers.found.get(name)
        if plan.size.message or (plan.data.message and name in plan.losses):
            yield _gone(name, Action.KEPT, "would be pruned; the set needs a consent")
        elif blocker is None:
            yield _gone(name, Action.PRUNE)
        elif blocker.delay is Delay.DRAINING:
            yield _gone(name, Action.PRUNE, f"once nothing uses it; now {blocker.reason}")
        else:
            yield _gone(name, Action.KEPT, blocker.reason)
    for name, reason in found.kept.items():
        yield _gone(name, Action.KEPT, reason)
    for name in found.unknown:
        yield _gone(name, Action.UNKNOWN, "left Git; whether it is still there cannot be seen")
    for name in found.terminating:
        yield _gone(name, Action.KEPT, "is being deleted")


def _gone(name: ObjectId, action: Action, message: str = "") -> Item:
    return Item(name, action, message=message)


def _held(desired: Desired, code: ErrorCode, message: str) -> Item:
    return item_of(desired, Action.HELD, reason=code.reason, message=message)


def _conflict(desired: Desired, error: FieldConflict) -> Item:
    fields = listed([f"{cause.field} of {cause.manager or 'another manager'}" for cause in error.causes])
    return _held(desired, ErrorCode.FIELD_CONFLICT, f"would take {fields}")


def _immutable(desired: Desired, error: ServerRefused, *, uid: str) -> Item:
    fields = listed(error.immutable_fields)
    if text_at(desired.tree, "metadata", "annotations", ANNOTATION_RECREATE) == uid:
        return item_of(
            desired, Action.RECREATE, message=f"{fields} cannot change in place; the consent names this object"
        )
    text = f"{fields} cannot change in place; consent to recreate it is {ANNOTATION_RECREATE}: {uid}"
    return _held(desired, ErrorCode.RECREATE_REQUIRED, text)
