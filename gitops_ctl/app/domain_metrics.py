"""Export the metrics of each optional domain from the moment it starts."""

from functools import partial
from typing import TYPE_CHECKING

from gitops_ctl.app.metrics import measure_configs, measure_rollouts, measure_scheduling
from gitops_ctl.app.on_demand import DomainControllers
from gitops_ctl.app.optional_domains import OptionalDomains
from gitops_ctl.kube.telemetry.metrics import Metrics

if TYPE_CHECKING:
    from gitops_ctl.app.wiring.fleet import FleetControllers


def measure_domains(metrics: Metrics, domains: OptionalDomains) -> None:
    """Connect the metrics to each domain when it is loaded, without loading any."""
    for domain in domains.enabled:
        domain.when_loaded(partial(_measure_queues, metrics))
    if domains.scheduling is not None:
        domains.scheduling.when_loaded(partial(measure_scheduling, metrics))
    if domains.fleet is not None:
        domains.fleet.when_loaded(partial(_measure_fleet, metrics))


def _measure_queues(metrics: Metrics, controllers: DomainControllers) -> None:
    for name, queue in controllers.queues.items():
        metrics.controllers.instrument(name, queue)


def _measure_fleet(metrics: Metrics, fleet: "FleetControllers") -> None:
    metrics.projections.read = fleet.devices.reconcile_counts
    measure_rollouts(metrics, fleet.rollouts.reconciler)
    measure_configs(metrics, fleet.configs)
