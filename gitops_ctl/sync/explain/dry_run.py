"""Preview what a Sync would do if a checkout were its accepted revision.

The checkout replaces the accepted revision, so the manager's own code evaluates documents, ownership, the other Syncs
of the source and the prune guards. Each object costs one read and one dry run. Commits are not verified: a consent
counts as written.
"""

import asyncio
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE, ANNOTATION_RECREATE
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, NotFound, TerminalError, TransientError
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.documents.rules.identity import assume_pending_signer
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.kube.errors import FieldConflict, KindNotServed, NamespaceMissing, ServerRefused, WebhookFailed
from gitops_ctl.sync.apply.outage import require_server
from gitops_ctl.sync.apply.preview import preview_same_version
from gitops_ctl.sync.apply.ssa import ApplyTarget, preview_apply
from gitops_ctl.sync.context import get_window_state
from gitops_ctl.sync.desired.expiry import is_expired
from gitops_ctl.sync.desired.holds import evaluate_hold
from gitops_ctl.sync.desired.index import DesiredStateIndex
from gitops_ctl.sync.desired.last_applied import LastApplied
from gitops_ctl.sync.desired.rendered import hold_unauthorized
from gitops_ctl.sync.drift.ignored import keep_ignored_fields
from gitops_ctl.sync.explain.controls import describe_apply
from gitops_ctl.sync.explain.model import (
    CheckoutComparison,
    DiffAction,
    DiffItem,
    PrunePreview,
    build_compared_item,
    build_item,
    list_held_items,
    sort_items,
)
from gitops_ctl.sync.hooks.plan import split_hooks
from gitops_ctl.sync.hooks.preview import preview_hooks
from gitops_ctl.sync.live.cluster import LiveCluster
from gitops_ctl.sync.live.digest import build_view
from gitops_ctl.sync.model import (
    UNSEEN,
    ApplyAction,
    ApplyMode,
    ApplyReason,
    DesiredManifest,
    DesiredState,
    HeldObject,
    InventoryEntry,
    LiveObservation,
    OwnerId,
)
from gitops_ctl.sync.prune.blockers import PruneBlockReason
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.prune.plan import explain_stop, find_candidates
from gitops_ctl.sync.prune.run import RemovalPlan, plan_removal
from gitops_ctl.sync.prune.step import PruneContext, prepare_removal
from gitops_ctl.sync.staged_objects import list_staged_objects
from gitops_ctl.sync.state import SyncState
from gitops_ctl.trust.provenance import AcceptedRevision, Provenance

CONCURRENCY: Final = 16
"""Number of objects that are compared concurrently."""

_NAMESPACE: Final = GroupKind("", "Namespace")


@dataclass(frozen=True, slots=True)
class DiffRequest:
    """The inputs of one comparison.

    Attributes:
        index: the desired state of all Syncs, with the checkout as their revision.
        entries: the Inventory of the Sync.
        account: the ServiceAccount to impersonate, or None to act as the user.
    """

    sync: Sync
    cluster: LiveCluster
    index: DesiredStateIndex
    revision: AcceptedRevision
    entries: Mapping[ObjectId, InventoryEntry]
    account: str | None = None


def build_checkout_revision(source: NamespacedName, provenance: Provenance | None = None) -> AcceptedRevision:
    """Return a placeholder accepted revision for a checkout. Its fields have no known origin."""
    return AcceptedRevision(
        source=source,
        uid="",
        url="",
        ref="",
        commit="",
        tree="",
        store_path=Path(),
        provenance=provenance or Provenance(),
        generation=0,
        trusted=True,
        effects_allowed=True,
    )


async def compare(request: DiffRequest) -> CheckoutComparison:
    """Return what a Sync would create, change, hold and prune if the checkout were its revision, using dry runs.

    Raises:
        GitopsError: the documents cannot be loaded, or discovery fails.
    """
    sync = request.sync
    discovery = await request.cluster.mapper.get_discovery()
    state = await request.index.get_state(sync, revision=request.revision, discovery=discovery)
    state = split_hooks(hold_unauthorized(state, request.entries, prunes=sync.spec.prune.enabled))
    dry_run = _DryRun(request, discovery, state)
    items = list(list_held_items(state, request.entries))
    remover = Remover(request.cluster, request.account, require_leader=lambda: None)
    items += await preview_hooks(state, sync.status.hooks, entries=request.entries, remover=remover)
    if not state.all_held:
        declared = [desired for desired in state.objects.values() if desired.mode is not ApplyMode.IGNORE]
        items += await map_bounded(dry_run.evaluate, declared, width=CONCURRENCY)
    removals = await dry_run.plan_removals(
        [_to_held(item) for item in items if item.action is DiffAction.HELD and item.object in state.objects]
    )
    window = get_window_state(sync, now=request.cluster.client.clock.wall())
    key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
    found = sort_items([*items, *removals.items])
    changed = {item.object for item in found if item.action is not DiffAction.SAME}
    is_exempt = bool(sync.spec.stages) and changed <= list_staged_objects(state)
    return CheckoutComparison(key, found, removals, window="" if is_exempt else window.closed)


def build_rejected_item(desired: DesiredManifest, error: ServerRefused, *, as_sync: bool) -> DiffItem:
    """Return the diff item for an object whose dry run the server rejected: HELD, or UNKNOWN if that proves nothing.

    It is UNKNOWN if the request was made as the user, not `as_sync`, and an admission policy of gitops-ctl denied it.
    Those policies let only Sync accounts write ownership annotations and authorizing fields.
    """
    if not as_sync and "ValidatingAdmissionPolicy 'gitops-ctl-" in error.message:
        return build_item(desired, DiffAction.UNKNOWN, reason=ErrorCode.FORBIDDEN.reason, message=error.message)
    return _held_item(desired, ErrorCode.APPLY_REFUSED, error.message)


class _DryRun:
    """Predicts what one Sync would do to each object, with reads and dry runs, for one call to `compare`."""

    def __init__(self, request: DiffRequest, discovery: Discovery, state: DesiredState) -> None:
        self._request = request
        self._discovery = discovery
        self._state = state
        self._others: Mapping[ObjectId, set[OwnerId]] | None = None
        self._lock = asyncio.Lock()
        sync = request.sync
        self._last_applied = LastApplied(
            partial(request.index.load_objects_at, sync=sync, revision=request.revision, discovery=discovery),
            commits=(sync.status.last_attempted_revision or "", sync.status.last_applied_revision or ""),
        )

    async def evaluate(self, desired: DesiredManifest) -> DiffItem:
        """Return what would happen to one declared object.

        Raises:
            TransientError: the server is unreachable.
        """
        try:
            item = await self._evaluate(desired)
            return item if item.message else replace(item, message=describe_apply(desired, self._state))
        except (KindNotServed, NamespaceMissing) as error:
            return self._handle_missing_dependency(desired, error)
        except ServerRefused as error:
            return build_rejected_item(desired, error, as_sync=self._request.account is not None)
        except WebhookFailed as error:
            return _held_item(desired, ErrorCode.APPLY_REFUSED, error.message)
        except (BlockedError, TerminalError, TransientError) as error:
            if isinstance(error, TransientError):
                await require_server(self._request.cluster.client)
            return build_item(desired, DiffAction.UNKNOWN, reason=error.code.reason, message=error.message)

    def _handle_missing_dependency(self, desired: DesiredManifest, error: NotFound) -> DiffItem:
        """Return the diff item of an object that lacks its CRD or namespace: CREATE if that is declared, else HELD."""
        namespace = ObjectId(_NAMESPACE.group, _NAMESPACE.kind, "", desired.id.namespace)
        if isinstance(error, KindNotServed):
            dependency = "definition"
            is_declared = desired.gvk.group_kind in self._state.crds
        else:
            dependency = "namespace"
            is_declared = namespace in self._state.objects
        if is_declared:
            return build_item(
                desired, DiffAction.CREATE, message=f"not validated by the server: its {dependency} is created with it"
            )
        return _held_item(desired, ErrorCode.DEPENDENCY_NOT_READY, error.message)

    async def _evaluate(self, desired: DesiredManifest) -> DiffItem:
        cluster = self._request.cluster
        account = self._request.account
        path = (await cluster.mapper.get_resource(desired.gvk)).path(desired.id.namespace, desired.id.name)
        live = await cluster.client.find(path, account=account)
        foreign = await self._check_foreign_owner(desired, live) if live is not None else None
        checked = evaluate_hold(desired, live=live, introducer=assume_pending_signer(cluster.client.clock.wall()))
        if foreign is not None:
            return foreign
        if isinstance(checked, ObjectDiagnostic):
            return _held_item(desired, checked.code, checked.message)
        if is_expired(desired, self._request.entries.get(desired.id), build_view(live) if live is not None else None):
            return build_item(desired, DiffAction.SAME)
        if live is not None and desired.mode is ApplyMode.IF_NOT_PRESENT:
            return build_item(desired, DiffAction.SAME)
        if desired.encrypted:
            return _compare_encrypted(desired, self._request.entries.get(desired.id), live)
        return await self._compare_dry_run(keep_ignored_fields(checked, live=live), live, path)

    async def _compare_dry_run(self, desired: DesiredManifest, live: JsonObject | None, path: str) -> DiffItem:
        """Compare the live object with the result of a dry run."""
        client = self._request.cluster.client
        account = self._request.account
        try:
            live, previewed = await preview_same_version(
                live, read=lambda: client.find(path, account=account), preview=lambda: self._preview(desired, path)
            )
            return build_compared_item(desired, live, previewed)
        except FieldConflict as error:
            return _conflict_item(desired, error)
        except ServerRefused as error:
            if live is None or not error.immutable_fields:
                raise
            return _immutable_item(desired, error, uid=get_str(live, "metadata", "uid"))

    async def _preview(self, desired: DesiredManifest, path: str) -> JsonObject:
        """Send the dry run, forcing the same fields that the manager would force."""
        cluster = self._request.cluster
        entry = self._request.entries.get(desired.id)
        declared = entry.declared if entry is not None else ""
        reason = (
            ApplyReason.DRIFTED if declared == desired.digest else ApplyReason.CHANGED if declared else ApplyReason.NEW
        )
        action = ApplyAction(
            desired, reason, was_ours=reason is ApplyReason.DRIFTED, known_uid=entry.uid if entry and declared else ""
        )
        target = ApplyTarget(
            client=cluster.client,
            mapper=cluster.mapper,
            clock=cluster.client.clock,
            account=self._request.account,
            get_last_applied=self._find_last_applied,
            is_claimed_by=lambda _owner, _item: False,
            should_continue=lambda: True,
        )
        return await preview_apply(action, path=path, target=target)

    async def _find_last_applied(self, item: ObjectId) -> DesiredManifest | None:
        entry = self._request.entries.get(item)
        return await self._last_applied.find(item, digest=entry.declared) if entry is not None else None

    async def _check_foreign_owner(self, desired: DesiredManifest, live: JsonObject) -> DiffItem | None:
        """Return a held item if another Sync owns the object and still declares it."""
        owner = OwnerId.parse_annotation(build_view(live).owner, identity=desired.id)
        if owner is None or owner == desired.owner:
            return None
        if owner.cluster == desired.owner.cluster and owner not in (await self.list_other_owners()).get(
            desired.id, set()
        ):
            return None
        message = f"belongs to Sync {owner.key} of GitSource {owner.namespace}/{owner.source}"
        return _held_item(desired, ErrorCode.OWNED_ELSEWHERE, message)

    async def list_other_owners(self) -> Mapping[ObjectId, set[OwnerId]]:
        """Return the objects that other Syncs in the same cluster declare, with their owners. Loaded on first use."""
        async with self._lock:
            if self._others is None:
                index = self._request.index
                self._others = await index.collect_other_claims(self._request.sync, discovery=self._discovery)
            return self._others

    async def plan_removals(self, rejected: Collection[HeldObject]) -> PrunePreview:
        """Preview which Inventory entries that no document declares would be pruned, and which would be kept.

        `rejected` are the declared objects that the dry runs found to be held.
        """
        orphans = find_candidates(self._state, self._request.entries.values())
        if not orphans:
            return PrunePreview()
        if message := explain_stop(self._state):
            return PrunePreview(
                tuple(_removal_item(entry.id, DiffAction.KEPT, message) for entry in orphans), blocked=message
            )
        held = [*self._state.held, *self._state.broken_files.values(), *rejected]
        request = self._request
        observed = dict(await map_bounded(self._observe, orphans, width=CONCURRENCY))
        remover = Remover(request.cluster, request.account, require_leader=lambda: None)
        context = PruneContext(
            request.sync,
            request.index,
            self._discovery,
            remover,
            lambda entry: observed[entry.id],
            await self.list_other_owners(),
        )
        removal = await prepare_removal(context, orphans, state=self._state, entries=request.entries, held=held)
        own = await request.index.find_own_document(request.sync, discovery=self._discovery)
        # Nothing in a checkout is signed yet, so the consent counts as written.
        consent = get_str(own.manifest, "metadata", "annotations", ANNOTATION_ALLOW_PRUNE) if own is not None else ""
        removal = replace(removal, spec=replace(removal.spec, consent=consent))
        plan = await plan_removal(
            removal, orphans, sync_state=SyncState(removal.inputs.owner.key, request.sync.metadata.uid)
        )
        digest = plan.data.digest if plan.data.message and not plan.size.message else plan.size.digest
        return PrunePreview(tuple(_list_removal_items(plan)), digest if plan.classified.to_delete else "", plan.blocked)

    async def _observe(self, entry: InventoryEntry) -> tuple[ObjectId, LiveObservation]:
        cluster = self._request.cluster
        try:
            resource = await cluster.mapper.get_preferred(entry.id.group_kind)
            path = resource.path(entry.id.namespace, entry.id.name)
            live = await cluster.client.find(path, account=self._request.account)
        except KindNotServed:
            return entry.id, None
        except BlockedError:
            return entry.id, UNSEEN if entry.uid else None  # as the prune does, for an apply that was forbidden
        except TerminalError:
            return entry.id, UNSEEN
        return entry.id, build_view(live) if live is not None else None


def _compare_encrypted(desired: DesiredManifest, entry: InventoryEntry | None, live: JsonObject | None) -> DiffItem:
    """Return the diff item of an encrypted Secret. It compares the Inventory's digests, so no key is needed."""
    if live is None:
        return build_item(desired, DiffAction.CREATE)
    if entry is not None and (entry.declared, entry.applied) == (desired.digest, build_view(live).digest):
        return build_item(desired, DiffAction.SAME)
    return build_item(desired, DiffAction.CHANGE, message="the Secret is encrypted, so its values are not compared")


def _to_held(item: DiffItem) -> HeldObject:
    """Convert a held diff item to a `HeldObject` whose code says only whether the server rejected the object."""
    is_rejected = item.reason == ErrorCode.APPLY_REFUSED.reason
    return HeldObject(
        item.object, ErrorCode.APPLY_REFUSED if is_rejected else ErrorCode.OBJECTS_HELD, item.message, item.file
    )


def _list_removal_items(plan: RemovalPlan) -> Iterable[DiffItem]:
    outcomes = plan.classified
    for name in (deletion.entry.id for deletion in outcomes.to_delete):
        blocker = plan.blockers.blocked.get(name)
        if plan.size.message or (plan.data.message and name in plan.losses):
            yield _removal_item(name, DiffAction.KEPT, "would be pruned, but the set needs consent")
        elif blocker is None:
            yield _removal_item(name, DiffAction.PRUNE)
        elif blocker.delay is PruneBlockReason.DRAINING:
            yield _removal_item(name, DiffAction.PRUNE, f"once it is unused; currently {blocker.reason}")
        else:
            yield _removal_item(name, DiffAction.KEPT, blocker.reason)
    for name, reason in outcomes.kept.items():
        yield _removal_item(name, DiffAction.KEPT, reason)
    for name in outcomes.unknown:
        yield _removal_item(name, DiffAction.UNKNOWN, "removed from Git; cannot tell if it still exists")
    for name in outcomes.terminating:
        yield _removal_item(name, DiffAction.KEPT, "is being deleted")


def _removal_item(name: ObjectId, action: DiffAction, message: str = "") -> DiffItem:
    return DiffItem(name, action, message=message)


def _held_item(desired: DesiredManifest, code: ErrorCode, message: str) -> DiffItem:
    return build_item(desired, DiffAction.HELD, reason=code.reason, message=message)


def _conflict_item(desired: DesiredManifest, error: FieldConflict) -> DiffItem:
    fields = format_list([f"{cause.field} of {cause.manager or 'another manager'}" for cause in error.causes])
    return _held_item(desired, ErrorCode.FIELD_CONFLICT, f"would take ownership of {fields}")


def _immutable_item(desired: DesiredManifest, error: ServerRefused, *, uid: str) -> DiffItem:
    fields = format_list(error.immutable_fields)
    if get_str(desired.manifest, "metadata", "annotations", ANNOTATION_RECREATE) == uid:
        return build_item(
            desired,
            DiffAction.RECREATE,
            message=f"{fields} cannot be changed in place; recreating this object has consent",
        )
    message = (
        f"{fields} cannot be changed in place; to recreate the object, add the annotation {ANNOTATION_RECREATE}: {uid}"
    )
    return _held_item(desired, ErrorCode.RECREATE_REQUIRED, message)
