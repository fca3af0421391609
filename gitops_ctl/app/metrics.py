"""Connect the manager's metrics to its caches, its controllers, the optional domains and the Git transport."""

from collections import Counter
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from gitops_ctl.api.gitops.sync import SyncCounts
from gitops_ctl.app.on_demand import DomainControllers
from gitops_ctl.app.optional_domains import OptionalDomains
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.remote.push import PushRequest, PushResult
from gitops_ctl.core.repository.remote.transport import FetchRequest, FetchResult, RemoteTip
from gitops_ctl.git.proposal.branch import ProposalGit
from gitops_ctl.kube.telemetry.metrics import Metrics
from gitops_ctl.sync.lister import SyncLister

if TYPE_CHECKING:
    from gitops_ctl.app.wiring.fleet import FleetControllers
    from gitops_ctl.clusters.scheduling.controller import SchedulingController
    from gitops_ctl.devices.config.controller import ConfigController
    from gitops_ctl.devices.upgrades.reconciler import RolloutReconciler

HoldsSource = Callable[[NamespacedName], bool]
"""Returns True if this manager reconciles a GitSource and its Syncs."""
_STATES = tuple(SyncCounts.model_fields)


@dataclass(frozen=True, slots=True)
class MeasuredGit:
    """Wraps a Git transport and times its calls. The label `result` is `done`, `cancelled` or the error's slug."""

    inner: ProposalGit
    metrics: Metrics
    clock: Clock

    async def resolve(self, request: FetchRequest) -> RemoteTip:
        """Call the transport's `resolve`, and record its duration and result."""
        return await self._measure("resolve", self.inner.resolve(request))

    async def fetch(self, request: FetchRequest) -> FetchResult:
        """Call the transport's `fetch`, and record its duration and result."""
        return await self._measure("fetch", self.inner.fetch(request))

    async def collect(self, request: FetchRequest, *, keep: tuple[str, ...], into: Path) -> None:
        """Call the transport's `collect`, and record its duration and result."""
        await self._measure("collect", self.inner.collect(request, keep=keep, into=into))

    async def push(self, request: PushRequest) -> PushResult:
        """Call the transport's `push`, and record its duration and result."""
        return await self._measure("push", self.inner.push(request))

    async def _measure[ResultT](self, step: str, call: Awaitable[ResultT]) -> ResultT:
        started_s = self.clock.boot_s()
        result = "cancelled"
        try:
            value = await call
            result = "done"
        except GitopsError as error:
            result = error.code.slug
            raise
        else:
            return value
        finally:
            self.metrics.fetch_seconds.labels(step, result).observe(self.clock.boot_s() - started_s)


def build_refresher(
    metrics: Metrics,
    *,
    syncs: SyncLister,
    drains: Callable[[], Mapping[str, float | None]] = dict,
    holds: HoldsSource = lambda _source: True,
) -> Callable[[], None]:
    """Return a callback that updates the gauges of Syncs, their objects and queue drains from the caches.

    `drains` returns the age in seconds of each queue's drain. `holds` tells whether this replica reconciles a
    GitSource; only the Syncs of those sources are counted.
    """

    def refresh() -> None:
        _count_syncs(metrics, syncs, holds)
        ages = drains()
        metrics.drains.set(len(ages))
        metrics.oldest_drain_seconds.set(max((age for age in ages.values() if age is not None), default=0.0))

    return refresh


def _count_syncs(metrics: Metrics, syncs: SyncLister, holds: HoldsSource) -> None:
    """Set the gauges of Syncs by readiness and of their objects by state.

    Only this replica's Syncs count, so that the sum over the replicas is right.
    """
    ready: Counter[str] = Counter({"True": 0, "False": 0, "Unknown": 0})
    objects: Counter[str] = Counter()
    for sync in syncs.list_all():
        if not holds(NamespacedName(sync.metadata.namespace, sync.spec.source_ref.name)):
            continue
        condition = next((item for item in sync.status.conditions if item.type == "Ready"), None)
        ready[condition.status if condition is not None else "Unknown"] += 1
        for state in _STATES:
            objects[state] += getattr(sync.status.counts, state)
    for status, count in ready.items():
        metrics.syncs.labels(status).set(count)
    for state in _STATES:
        metrics.objects.labels(state).set(objects[state])


def measure_scheduling(metrics: Metrics, controller: SchedulingController) -> None:
    """Export whether the installed Kueue version is unsupported."""
    metrics.kueue_unsupported.set_function(lambda: float(controller.is_kueue_unsupported))


def measure_rollouts(metrics: Metrics, controller: RolloutReconciler) -> None:
    """Export the rollout reconciler's counters, and the size of the ledger of upgrade reservations, as metrics."""
    counts = controller.counts
    metrics.rollout_reconciles.read = lambda: counts.reconciles
    metrics.target_transitions.read = lambda: counts.transitions
    metrics.admission_waits.read = lambda: counts.waits
    metrics.ledger_reservations.set_function(lambda: controller.ledger_size.reservations)
    metrics.ledger_bytes.set_function(lambda: controller.ledger_size.size)


def measure_configs(metrics: Metrics, controller: ConfigController) -> None:
    """Export the numbers of device configurations by phase, and by the reason of the manager's write grant."""
    metrics.config_phases.read = controller.count_phases
    metrics.config_grants.read = controller.count_grants


def measure_domains(metrics: Metrics, domains: OptionalDomains) -> None:
    """Connect the metrics to each domain when it is loaded, without loading any."""
    for domain in domains.enabled:
        domain.when_loaded(partial(_measure_queues, metrics))
    if domains.scheduling is not None:
        domains.scheduling.when_loaded(partial(measure_scheduling, metrics))
    if domains.fleet is not None:
        domains.fleet.when_loaded(partial(_measure_fleet, metrics))
    if domains.devices is not None:
        domains.devices.when_loaded(lambda own: setattr(metrics.projections, "read", own.topology.reconcile_counts))


def _measure_queues(metrics: Metrics, controllers: DomainControllers) -> None:
    for name, queue in controllers.queues.items():
        metrics.controllers.instrument(name, queue)


def _measure_fleet(metrics: Metrics, fleet: FleetControllers) -> None:
    metrics.projections.read = fleet.devices.reconcile_counts
    measure_rollouts(metrics, fleet.rollouts.reconciler)
    measure_configs(metrics, fleet.configs)
