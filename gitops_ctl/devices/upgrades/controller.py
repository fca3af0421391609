"""Controller for IOSXESoftwareRollouts: informers, work queue and event handlers.

A rollout is enqueued when it, its upgrades, devices, Nodes or source Secrets, the fleet policy or the accepted revision
change. Devices and Nodes come from the managed topology's informers. While there are no rollouts, only that kind is
watched.
"""

import asyncio
import secrets
from collections.abc import Callable, Iterable, Mapping, Set
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.upgrades.cached import CachedRollout, get_owning_rollout, trim_rollout
from gitops_ctl.devices.upgrades.evaluate.git_authorization import GitAuthorizer, RevocationCheck
from gitops_ctl.devices.upgrades.fleet_view import FleetSource, FleetView, ListBusy
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.devices.upgrades.ledger.bootstrap import BoundPolicy, bind_policy
from gitops_ctl.devices.upgrades.plan.sources import (
    SourceSecret,
    is_source_secret,
    list_source_secrets,
    parse_source_secret,
)
from gitops_ctl.devices.upgrades.plan.waves import ReloadCabling, UnknownCabling
from gitops_ctl.devices.upgrades.proposals.writer import (
    ProposalWriter,
    ProposalWriterDependencies,
    ReadFile,
    get_rollout_key,
)
from gitops_ctl.devices.upgrades.reconciler import RolloutDependencies, RolloutReconciler
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.planning import PlanningDependencies
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE, PROPOSAL, ROLLOUT, UPGRADE
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.kube.runtime.events import Emit, discard_event
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming, run_informers
from gitops_ctl.trust.attribution.declared import DeclarationReader, ReadDocuments, parse_owner
from gitops_ctl.trust.provenance import AcceptedRevisions

BY_DEVICE: Final = "device"
BY_SECRET: Final = "named secret"  # noqa: S105  an index


@dataclass(frozen=True, slots=True, kw_only=True)
class RolloutOptions:
    """Settings of the rollout controller.

    Attributes:
        namespace, policy: the fleet policy ConfigMap.
        intervals: maximum times between reconciles.
        evidence_s: evidence updates within this time are coalesced into one reconcile.
        require_leader: raises if the manager lost leadership or a cisco-virtual-kubelet manager is the leader.
        list_busy: see `ListBusy`.
        is_held_by_writes, read_cabling, list_missing_outsiders: see `StepDependencies`.
        new_id: returns 32 new lowercase hex characters on each call.
    """

    namespace: str
    policy: str
    workers: int = 4
    intervals: RolloutIntervals = field(default_factory=RolloutIntervals)
    evidence_s: float = 1.0
    emit: Emit = discard_event
    require_leader: Callable[[], None] = lambda: None
    list_busy: ListBusy = frozenset
    is_held_by_writes: Callable[[NamespacedName], bool] = lambda _device: False
    read_cabling: Callable[[], ReloadCabling] = UnknownCabling
    list_missing_outsiders: Callable[[], Set[NamespacedName]] = frozenset
    new_id: Callable[[], str] = lambda: secrets.token_hex(16)
    timing: InformerTiming | None = None
    retry: RetryIntervals = field(default_factory=lambda: RetryIntervals(blocked_s=15.0))


class RolloutController(ManagedController):
    """Runs the software rollouts of a cluster."""

    def __init__(  # noqa: PLR0913  what it reaches out to
        self,
        client: KubeClient,
        *,
        revisions: AcceptedRevisions,
        read: ReadDocuments,
        read_file: ReadFile,
        fleet_source: FleetSource,
        options: RolloutOptions,
        withdrawn: RevocationCheck | None = None,
    ) -> None:
        """Build the informers and reconcilers.

        `read` loads a revision's documents under a directory, and `read_file` one file. Both may be called from any
        thread.
        """
        self._client = client
        self._revisions = revisions
        self._options = options
        self._fleet_source = fleet_source
        self._needed = asyncio.Event()

        self.rollouts: Informer[CachedRollout] = Informer(client, ROLLOUT, trim=trim_rollout, timing=options.timing)
        self.rollouts.cache.add_index(BY_DEVICE, _index_by_device)
        self.rollouts.cache.add_index(BY_SECRET, _index_by_secret)
        self.upgrades: Informer[NamespacedName] = Informer(
            client, UPGRADE, trim=get_owning_rollout, selector=names.ROLLOUT_UID_KEY, timing=options.timing
        )
        self.proposals: Informer[JsonObject] = Informer(
            client, PROPOSAL, trim=strip_managed_fields, timing=options.timing
        )
        self.fleet = FleetView(
            fleet_source, clock=client.clock, on_ready=self._enqueue_open, list_busy=options.list_busy
        )

        declared = DeclarationReader(client, revisions=revisions, read=read)
        authorizer = GitAuthorizer(declared, withdrawn=withdrawn)
        self.reconciler = RolloutReconciler(self._build_reconciler_deps(authorizer))
        self.proposal_writer = ProposalWriter(self._build_writer_deps(declared, read_file))

        builder = ControllerBuilder("iosxesoftwarerollout", client, workers=options.workers, intervals=options.retry)
        self.queue = builder.queue
        builder.reconciles(self.rollouts, self._on_rollout)
        builder.runs(self._run_lazy_informers)
        super().__init__(builder.build(self._reconcile))

        self.upgrades.add_handler(self._on_upgrade)
        self.proposals.add_handler(self._on_proposal)
        fleet_source.subscribe(
            device=self._on_device,
            evidence=self._on_evidence,
            secret=self._on_secret,
            policy=self._enqueue_open,
        )
        revisions.subscribe(self._on_revision)

    async def run(self) -> None:
        """Run until `stop`, then finish the reconciles in progress and close the fleet view."""
        try:
            await super().run()
        finally:
            await self.fleet.close()

    async def _reconcile(self, key: NamespacedName) -> float | None:
        """Reconcile a rollout, then its Proposals, and return the shorter delay until the next run, or None.

        If the rollout asks to run again at once, the Proposals are skipped.
        """
        step_s = await self.reconciler.reconcile(key)
        if step_s == 0.0:
            return step_s
        due_s = await self.proposal_writer.reconcile(key)
        known = [item for item in (step_s, due_s) if item is not None]
        return min(known, default=None)

    async def _run_lazy_informers(self) -> None:
        """Start watching upgrades and Proposals once there is a rollout or a leftover upgrade."""
        await self.rollouts.settled.wait()
        if not self.rollouts.cache and not await self._has_upgrades():
            await self._needed.wait()
        async with run_informers(self.upgrades, self.proposals):
            await self.proposals.synced.wait()
            self._enqueue(self.rollouts.cache)
            await asyncio.Event().wait()

    async def _has_upgrades(self) -> bool:
        """Return True if any upgrade exists, or if that cannot be determined."""
        try:
            first_page = await anext(self._client.list_pages(UPGRADE.path()), None)
        except GitopsError:
            return True
        return first_page is not None and bool(first_page.items)

    # ---- dependencies ----

    def _build_reconciler_deps(self, authorizer: GitAuthorizer) -> RolloutDependencies:
        return RolloutDependencies(
            steps=self._build_step_deps(authorizer),
            planning=self._build_planning_deps(),
            authorize=authorizer.authorize,
            emit=self._options.emit,
            require_leader=self._options.require_leader,
            intervals=self._options.intervals,
        )

    def _build_step_deps(self, authorizer: GitAuthorizer) -> StepDependencies:
        async def find_removal_commit(key: NamespacedName, uid: str) -> str:
            device = await self._client.find(DEVICE.path(*key)) or {}
            owner = parse_owner(device)
            if owner is None or get_str(device, "metadata", "uid") != uid:
                return ""
            is_removed = await authorizer.is_device_removed(device)
            revision = self._revisions.get(NamespacedName(owner.namespace, owner.source))
            return revision.commit if is_removed and revision is not None else ""

        return StepDependencies(
            client=self._client,
            clock=self._client.clock,
            new_id=self._options.new_id,
            fleet=self.fleet.scan,
            secrets=lambda rollout: self.read_source_secrets(rollout.obj),
            get_cached_device=self._get_device,
            get_cached_node=self._get_node,
            find_removal_commit=find_removal_commit,
            is_held_by_writes=self._options.is_held_by_writes,
            read_cabling=self._options.read_cabling,
            list_missing_outsiders=self._options.list_missing_outsiders,
        )

    def _build_planning_deps(self) -> PlanningDependencies:
        async def policy() -> BoundPolicy:
            return await bind_policy(self._client, namespace=self._options.namespace, name=self._options.policy)

        return PlanningDependencies(
            self._client, self._client.clock, policy, self.fleet.for_planning, self.read_source_secrets
        )

    def _get_device(self, key: NamespacedName) -> Device | None:
        result = self._fleet_source.read(key)
        return result[0] if result is not None else None

    def _get_node(self, key: NamespacedName) -> DeviceNode | None:
        result = self._fleet_source.read(key)
        return result[1] if result is not None else None

    def _build_writer_deps(self, declared: DeclarationReader, read_file: ReadFile) -> ProposalWriterDependencies:
        return ProposalWriterDependencies(
            client=self._client,
            declared=declared.read,
            read_file=read_file,
            device=self._fleet_source.read,
            stored=self.proposals.cache.get,
            is_synced=lambda: self.proposals.usable,
            preflight_s=self._options.intervals.preflight_s,
        )

    async def read_source_secrets(self, rollout: JsonObject) -> Mapping[str, SourceSecret]:
        """Read the metadata and allowed endpoints of a rollout's image source Secrets, uncached.

        A plan can name any Secret in its namespace, so data is requested only if the label marks it as an image source
        Secret. All other values are dropped without being decoded, and are never kept, logged or written.
        """
        by_name: dict[str, SourceSecret] = {}
        namespace = NamespacedName.from_object(rollout).namespace
        for name in list_source_secrets(rollout):
            path = f"/api/v1/namespaces/{namespace}/secrets/{name}"
            obj = await self._client.find(path, metadata_only=True)
            if obj is not None and is_source_secret(obj):
                obj = await self._client.find(path)
            if obj is not None:
                by_name[name] = parse_source_secret(obj)
        return by_name

    # ---- event handlers ----

    def _on_rollout(self, change: CacheChange[CachedRollout]) -> None:
        self._needed.set()
        self.queue.add(change.key)
        if not self.rollouts.cache:
            self.fleet.forget()

    def _on_upgrade(self, change: CacheChange[NamespacedName]) -> None:
        for rollout in {value for value in change.values if value is not None}:
            self.queue.add(rollout)

    def _on_proposal(self, change: CacheChange[JsonObject]) -> None:
        for obj in change.values:
            if obj is None:
                continue
            rollout = get_rollout_key(obj)
            if rollout is not None:
                self.queue.add(rollout)

    def _on_device(self, key: NamespacedName) -> None:
        """Enqueue the rollouts that target the device or may select it."""
        self.fleet.note_change()
        named = self.rollouts.cache.by_index(BY_DEVICE, str(key))
        unplanned = self.rollouts.cache.by_index(BY_DEVICE, key.namespace)
        for rollout in (*named, *unplanned):
            self.queue.add(rollout)

    def _on_evidence(self, key: NamespacedName) -> None:
        """Enqueue the rollouts that target this device and wait for its health.

        They are enqueued with a delay that merges updates, because one rollout may have hundreds of targets.
        """
        self.fleet.note_change()
        for rollout in self.rollouts.cache.by_index(BY_DEVICE, str(key)):
            cached = self.rollouts.cache.get(rollout)
            if cached is not None and cached.is_moving:
                self.queue.add_after(rollout, self._options.evidence_s)

    def _on_secret(self, key: NamespacedName) -> None:
        for rollout in self.rollouts.cache.by_index(BY_SECRET, str(key)):
            self.queue.add(rollout)

    def _enqueue_open(self) -> None:
        self._enqueue(key for key, cached in self.rollouts.cache.items() if not cached.is_ended)

    def _on_revision(self, source: NamespacedName) -> None:
        self._enqueue(key for key, cached in self.rollouts.cache.items() if cached.source == source)

    def _enqueue(self, keys: Iterable[NamespacedName]) -> None:
        for key in list(keys):
            self.queue.add(key)


def _index_by_device(key: NamespacedName, cached: CachedRollout) -> Iterable[str]:
    """Return a rollout's index keys: `namespace/name` of each target once its plan is frozen, or else its namespace.

    An ended rollout stays indexed by its targets, so that a lock that is taken late is noticed. One that ended without
    a plan has no keys.
    """
    if cached.is_planned:
        return (f"{key.namespace}/{name}" for name in cached.devices)
    if cached.is_ended:
        return ()
    return (key.namespace,)


def _index_by_secret(key: NamespacedName, cached: CachedRollout) -> Iterable[str]:
    return () if cached.is_ended else (f"{key.namespace}/{name}" for name in cached.secrets)
