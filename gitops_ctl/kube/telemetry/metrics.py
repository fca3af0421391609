"""Metrics of the manager, under controller-runtime's names so that existing dashboards work.

Labels are kinds, verbs, results and states, never values. Only the `gitops_ctl_resource_*` series name objects. Gauges
are set from the caches before each scrape, and request counts come from the API client.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import partial

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.registry import Collector

from gitops_ctl.kube.telemetry.controller_metrics import SECONDS, ControllerMetrics
from gitops_ctl.kube.telemetry.notification_metrics import NotificationMetrics
from gitops_ctl.kube.telemetry.resource_metrics import ResourceCollector

RequestCounts = Callable[[], Mapping[tuple[str, str], int]]


class ProcessMetrics:
    """The registry of one process. `requests` returns its API request counts so far, by verb and resource."""

    def __init__(self, *, requests: RequestCounts = dict) -> None:
        self.registry = CollectorRegistry()
        self.registry.register(RequestCollector(requests))
        self._gauge = partial(Gauge, registry=self.registry)
        self._counter = partial(Counter, registry=self.registry)
        self._histogram = partial(Histogram, buckets=SECONDS, registry=self.registry)

    def render(self) -> bytes:
        """Return all metrics in the Prometheus text format."""
        return generate_latest(self.registry)

    def _add_loop_lag(self, loop: str = "the event loop") -> Histogram:
        return self._histogram("gitops_ctl_event_loop_lag_seconds", f"Scheduling delay of {loop}.")


class Metrics(ProcessMetrics):
    """The metrics of the manager."""

    def __init__(self, *, requests: RequestCounts = dict) -> None:  # whole: one list of metrics
        super().__init__(requests=requests)
        gauge = self._gauge
        counts = partial(CallbackCollector, self.registry, CounterMetricFamily)
        states = partial(CallbackCollector, self.registry, GaugeMetricFamily)
        self.controllers = ControllerMetrics(self.registry)
        self.leading = gauge("leader_election_master_status", "1 while this replica holds the Lease.", ["name"])
        self.syncs = gauge("gitops_ctl_syncs", "Syncs by the status of their Ready condition.", ["ready"])
        self.objects = gauge("gitops_ctl_objects", "Objects of all Syncs by their state.", ["state"])
        self.drains = gauge("gitops_ctl_drains", "Queues that are being drained.")
        self.oldest_drain_seconds = gauge("gitops_ctl_oldest_drain_seconds", "Age of the longest drain of a queue.")
        self.kueue_unsupported = gauge(
            "gitops_ctl_kueue_unsupported", "1 while Kueue serves no supported API version, which stops all planning."
        )
        self.projections = counts(
            "cisco_vk_topology_projection_reconciliations", "Device reconciles by resulting phase.", "result"
        )
        self.rollout_reconciles = counts(
            "cisco_vk_topology_rollout_reconciliations", "Software rollout reconciles by resulting phase.", "result"
        )
        self.target_transitions = counts(
            "cisco_vk_topology_rollout_target_transitions", "Rollout targets that entered a phase.", "phase"
        )
        self.admission_waits = counts(
            "cisco_vk_topology_rollout_admission_waits",
            "Rollout targets that a reconcile left waiting, by reason.",
            "reason",
        )
        self.ledger_reservations = gauge(
            "cisco_vk_topology_rollout_ledger_active_reservations", "Reservations in the ledger when it was last read."
        )
        self.ledger_bytes = gauge(
            "cisco_vk_topology_rollout_ledger_serialized_bytes", "Size of the ledger in bytes when it was last read."
        )
        self.config_phases = states("gitops_ctl_iosxe_configs", "IOSXEConfigs by their phase.", "phase")
        self.config_grants = states(
            "gitops_ctl_iosxe_config_grants", "IOSXEConfigs by the reason why a write is or is not granted.", "reason"
        )
        self.loop_lag_seconds = self._add_loop_lag("the manager's event loop")
        self.fetch_seconds = self._histogram(
            "gitops_ctl_fetch_seconds", "Duration of a Git ref lookup, fetch or garbage collection.", ["step", "result"]
        )
        self.resources = ResourceCollector()
        self.registry.register(self.resources)
        self.notifications = NotificationMetrics(self.registry)


class RequestCollector(Collector):
    """Exports the request counts that the API client already keeps."""

    def __init__(self, requests: RequestCounts) -> None:
        self._requests = requests

    def collect(self) -> Iterator[CounterMetricFamily]:
        family = CounterMetricFamily(
            "rest_client_requests", "Requests to the API server by verb and resource.", labels=["verb", "resource"]
        )
        for (verb, resource), count in sorted(self._requests().items()):
            family.add_metric([verb, resource], count)
        yield family


class CallbackCollector(Collector):
    """A Prometheus collector for one counter or gauge with one label. Set `read` to return its values by label."""

    def __init__(
        self,
        registry: CollectorRegistry,
        family: type[CounterMetricFamily | GaugeMetricFamily],
        name: str,
        text: str,
        label: str,
    ) -> None:
        self._name = name
        self._text = text
        self._label = label
        self._family = family
        self.read: Callable[[], Mapping[str, int]] = dict
        registry.register(self)

    def collect(self) -> Iterator[CounterMetricFamily | GaugeMetricFamily]:
        family = self._family(self._name, self._text, labels=[self._label])
        for value, count in sorted(self.read().items()):
            family.add_metric([value], count)
        yield family
