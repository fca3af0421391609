"""Metrics of the cluster worker. Labels are bounded, as in the manager."""

from collections.abc import Mapping
from typing import Final

from gitops_ctl.kube.telemetry.metrics import ProcessMetrics, RequestCounts

MACHINE_STATES: Final = ("reachable", "unreachable", "unseen")


class ClusterWorkerMetrics(ProcessMetrics):
    """The cluster worker's metrics registry."""

    def __init__(self, *, requests: RequestCounts = dict) -> None:
        super().__init__(requests=requests)
        self.clusters = self._gauge("gitops_ctl_worker_clusters", "TalosClusters that this worker serves.")
        self.machines = self._gauge("gitops_ctl_worker_machines", "Machines by their last observed state.", ["state"])
        self.effects_running = self._gauge(
            "gitops_ctl_worker_effects_running", "Requests that this worker is executing."
        )
        self.effects = self._counter(
            "gitops_ctl_worker_effects",
            "Requests that this worker completed, by action and result.",
            ["action", "result"],
        )
        self.loop_lag_seconds = self._add_loop_lag()

    def set_gauges(self, *, clusters: int, machines: Mapping[str, int], running: int) -> None:
        """Set the gauges before a scrape. `machines` holds counts by state."""
        self.clusters.set(clusters)
        self.effects_running.set(running)
        for state in MACHINE_STATES:
            self.machines.labels(state).set(machines.get(state, 0))
