"""The inputs of one Sync reconcile, and the state that its steps share."""

import math
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from datetime import datetime

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.rules.windows import WindowState, evaluate_windows
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.sync.apply.decryption import SecretDecryptor
from gitops_ctl.sync.apply.ssa import ApplyTarget
from gitops_ctl.sync.apply.stages import ApplyContext
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.desired.index import get_input_key
from gitops_ctl.sync.desired.last_applied import LastApplied
from gitops_ctl.sync.live.cluster import LiveCluster
from gitops_ctl.sync.model import (
    DesiredManifest,
    DesiredState,
    InventoryEntry,
    LiveObservation,
    OwnerId,
)
from gitops_ctl.sync.observe import observe_object, observe_prune_candidate
from gitops_ctl.sync.plan import ObjectDrift
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.state import SyncState
from gitops_ctl.sync.status import HookReport, SyncOutcome
from gitops_ctl.sync.takeover import explain_pause
from gitops_ctl.trust.provenance import AcceptedRevision

ProgressCallback = Callable[[Sync, JsonObject, SyncOutcome], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class ReconcileRequest:
    """The inputs of one reconcile."""

    sync: Sync
    obj: JsonObject
    revision: AcceptedRevision
    sync_state: SyncState
    forced: bool
    report_progress: ProgressCallback

    @property
    def input_key(self) -> tuple[object, ...]:
        return get_input_key(self.sync, self.revision)


def get_window_state(sync: Sync, *, now: datetime) -> WindowState:
    """Evaluate `spec.windows`: whether the Sync may write now, and when that changes."""
    return evaluate_windows([window.to_dict() for window in sync.spec.windows], now=now)


def get_service_account_user(sync: Sync) -> str:
    """Return the user name of the ServiceAccount that a Sync impersonates."""
    return f"system:serviceaccount:{sync.metadata.namespace}:{sync.spec.service_account_name}"


@dataclass(slots=True)
class ReconcileContext:
    """The state that the steps of one `run_pipeline` call share."""

    deps: SyncDependencies
    request: ReconcileRequest
    cluster: LiveCluster
    discovery: Discovery
    state: DesiredState
    last_applied: LastApplied
    others: dict[ObjectId, set[OwnerId]] = field(default_factory=dict)
    explain_wait: Callable[[], str] = str
    fights: dict[ObjectId, str] = field(default_factory=dict)
    postponed: list[ObjectDrift] = field(default_factory=list)
    window: WindowState = field(default_factory=WindowState)
    outside_window: int = 0
    hooks: HookReport = field(default_factory=HookReport)
    requeue_after_s: float = 0.0

    @property
    def sync_state(self) -> SyncState:
        return self.request.sync_state

    @property
    def now_s(self) -> float:
        return self.deps.clock.boot_s()

    @property
    def interval_s(self) -> float:
        return to_seconds(self.request.sync.spec.interval)

    @property
    def corrects_drift(self) -> bool:
        return self.request.sync.spec.drift == "Correct" and not self.window.closed

    @property
    def window_left_s(self) -> float:
        """The seconds until the Sync's write window (`spec.windows`) may open or close; infinite if it never does."""
        changes_at = self.window.changes_at
        return (changes_at - self.deps.clock.wall()).total_seconds() if changes_at is not None else math.inf

    def requeue_within(self, seconds: float | None) -> None:
        if seconds is not None:
            self.requeue_after_s = min(self.requeue_after_s, max(0.0, seconds))

    def observe(self, item: ObjectId, kind: GroupVersionKind) -> LiveObservation:
        return observe_object(self.cluster, self.sync_state, item, kind)

    def observe_candidate(self, entry: InventoryEntry) -> LiveObservation:
        return observe_prune_candidate(self.cluster, self.sync_state, entry, discovery=self.discovery)

    def is_claimed_by(self, owner: OwnerId, item: ObjectId) -> bool:
        is_declared = owner.cluster != self.deps.cluster_uid or owner in self.others.get(item, set())
        return is_declared or bool(self.explain_pause(owner, item))

    def explain_pause(self, owner: OwnerId, item: ObjectId) -> str:
        """Return the pause or suspension that keeps a declared object with the Sync `owner`, or an empty string."""
        desired = self.state.objects.get(item)
        owning_sync = self.deps.syncs.get_raw(owner.key)
        return explain_pause(desired, owning_sync, now=self.deps.clock.wall()) if desired and owning_sync else ""

    @property
    def owner(self) -> OwnerId:
        return self.deps.index.get_owner(self.request.sync)

    @property
    def remover(self) -> Remover:
        return Remover(self.cluster, get_service_account_user(self.request.sync), self.deps.require_leader)

    async def get_last_applied(self, item: ObjectId) -> DesiredManifest | None:
        """Return the last applied manifest of an object, from memory or else from an earlier commit, or None."""
        known = self.sync_state.last_applied.get(item)
        if known is not None:
            return known

        entry = self.sync_state.entries.get(item)
        if entry is None:
            return None
        return await self.last_applied.find(item, digest=entry.declared)

    def create_apply_context(self) -> ApplyContext:
        request = self.request
        sync_state = self.sync_state
        revision = request.revision

        def should_continue() -> bool:
            newest = self.deps.index.get_revision(request.sync)
            is_newest = newest is not None and newest.commit == revision.commit
            return is_newest and not self.deps.is_stopping() and self.window_left_s > 0

        target = ApplyTarget(
            client=self.cluster.client,
            mapper=self.cluster.mapper,
            clock=self.deps.clock,
            account=get_service_account_user(request.sync),
            get_last_applied=self.get_last_applied,
            is_claimed_by=self.is_claimed_by,
            should_continue=should_continue,
            to_view=lambda desired, obj: self.cluster.build_view(desired.id, desired.gvk, obj),
            decryptor=SecretDecryptor(self.deps.client, request.sync, get_service_account_user(request.sync)),
        )
        return ApplyContext(
            sync_state=sync_state,
            predates_restore=lambda commit: self.deps.predates_restore(revision, commit),
            state=self.state,
            cluster=self.cluster,
            target=target,
            interval_s=self.interval_s,
            observe=self.observe,
            should_continue=should_continue,
            require_leader=self.deps.require_leader,
            health_sandbox=self.deps.health_sandbox,
            dry_run=request.sync.spec.dry_run,
            entries=dict(sync_state.entries),
        )
