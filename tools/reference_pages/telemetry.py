"""Render the metrics of each process."""

from collections.abc import Iterator

from prometheus_client import CollectorRegistry

from gitops_ctl.kube.telemetry.cluster_worker_metrics import ClusterWorkerMetrics
from gitops_ctl.kube.telemetry.controller_worker_metrics import ControllerWorkerMetrics
from gitops_ctl.kube.telemetry.device_worker_metrics import DeviceMetrics
from gitops_ctl.kube.telemetry.metrics import Metrics


def _metric_lines(registry: CollectorRegistry) -> Iterator[str]:
    for family in registry.collect():
        name = f"{family.name}_total" if family.type == "counter" else family.name
        yield f"| `{name}` | {family.type} | {family.documentation} |"


def render_telemetry() -> str:
    lines = ["# Metrics and events"]
    for title, metrics in (
        ("Manager", Metrics),
        ("Cluster worker", ClusterWorkerMetrics),
        ("Device worker", DeviceMetrics),
        ("Controller worker", ControllerWorkerMetrics),
    ):
        lines += ["", f"## {title}", "", "| Metric | Type | Description |", "|---|---|---|"]
        lines += _metric_lines(metrics().registry)
    lines += [
        "",
        "## Events",
        "",
        "A GitSource or Sync gets one Event per state change. Its reason is that of the changed condition, or `Accepted`",
        "for a new accepted commit, or `Recovered` for a recovery commit. Repeats within a minute are aggregated into",
        "one Event. A commit that changes none of a Sync's objects updates its status without an Event.",
        "",
    ]
    return "\n".join(lines)
