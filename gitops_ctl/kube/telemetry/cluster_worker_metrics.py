"""Metrics of the cluster worker. Labels are bounded, as in the manager."""

from collections.abc import Callable, Mapping
from typing import Final

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, generate_latest

from gitops_ctl.kube.telemetry.controller_metrics import SECONDS
from gitops_ctl.kube.telemetry.metrics import RequestCollector

MACHINE_STATES: Final = ("reachable", "unreachable", "unseen")


class ClusterWorkerMetrics:
    """The cluster worker's metrics registry."""

    def __init__(self, *, requests: Callable[[], Mapping[tuple[str, str], int]] = dict) -> None:
        """`requests` returns the cumulative request counts to the worker's own API server."""
        self.registry = CollectorRegistry()
        self.registry.register(RequestCollector(requests))
        self.clusters = Gauge(
            "gitops_ctl_worker_clusters", "TalosClusters that this worker serves.", registry=self.registry
        )
        self.machines = Gauge(
            "gitops_ctl_worker_machines",
            "Machines by their last observed state.",
            ["state"],
            registry=self.registry,
        )
        self.effects_running = Gauge(
            "gitops_ctl_worker_effects_running",
            "Requests that this worker is executing.",
            registry=self.registry,
        )
        self.effects = Counter(
            "gitops_ctl_worker_effects",
            "Requests that this worker completed, by action and result.",
            ["action", "result"],
            registry=self.registry,
        )
        self.loop_lag_seconds = Histogram(
            "gitops_ctl_event_loop_lag_seconds",
            "Scheduling delay of the event loop.",
            buckets=SECONDS,
            registry=self.registry,
        )

    def set_gauges(self, *, clusters: int, machines: Mapping[str, int], running: int) -> None:
        """Set the gauges before a scrape. `machines` holds counts by state."""
        self.clusters.set(clusters)
        self.effects_running.set(running)
        for state in MACHINE_STATES:
            self.machines.labels(state).set(machines.get(state, 0))

    def render(self) -> bytes:
        """Return all metrics in the Prometheus text format."""
        return generate_latest(self.registry)
