"""Metrics of the manager, under controller-runtime's names so that existing dashboards work.

Labels are kinds, verbs, results and states, never values. Only the `gitops_ctl_resource_*` series name objects. Gauges
are set from the caches before each scrape, and request counts come from the API client.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import partial

from prometheus_client import CollectorRegistry, Gauge, Histogram, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.registry import Collector

from gitops_ctl.kube.telemetry.controller_metrics import SECONDS, ControllerMetrics
from gitops_ctl.kube.telemetry.notification_metrics import NotificationMetrics
from gitops_ctl.kube.telemetry.resource_metrics import ResourceCollector


class Metrics:
    """The manager's metrics registry."""

    def __init__(self, *, requests: Callable[[], Mapping[tuple[str, str], int]] = dict) -> None:
        """`requests` returns the cumulative API request counts by verb and resource."""
        self.registry = CollectorRegistry()
        self.registry.register(RequestCollector(requests))
        gauge = partial(Gauge, registry=self.registry)
        self.controllers = ControllerMetrics(self.registry)
        self.leading = gauge("leader_election_master_status", "1 while this replica holds the Lease.", ["name"])
        self.syncs = Gauge(
            "gitops_ctl_syncs", "Syncs by the status of their Ready condition.", ["ready"], registry=self.registry
        )
        self.objects = Gauge(
            "gitops_ctl_objects", "Objects of all Syncs by their state.", ["state"], registry=self.registry
        )
        self.drains = gauge("gitops_ctl_drains", "Queues that are being drained.")
        self.oldest_drain_seconds = gauge("gitops_ctl_oldest_drain_seconds", "Age of the longest drain of a queue.")
        self.kueue_unsupported = gauge(
            "gitops_ctl_kueue_unsupported",
            "1 while Kueue serves no supported API version, which stops all planning.",
        )
        self._register_device_metrics(gauge)
        self._register_config_metrics()
        self._register_latency_metrics()
        self.resources = ResourceCollector()
        self.registry.register(self.resources)
        self.notifications = NotificationMetrics(self.registry)

    def _register_device_metrics(self, gauge: Callable[..., Gauge]) -> None:
        self.projections = CallbackCollector(
            "cisco_vk_topology_projection_reconciliations",
            "Device reconciles by resulting phase.",
            label="result",
        )
        self.registry.register(self.projections)
        self.rollout_reconciles = CallbackCollector(
            "cisco_vk_topology_rollout_reconciliations",
            "Software rollout reconciles by resulting phase.",
            label="result",
        )
        self.target_transitions = CallbackCollector(
            "cisco_vk_topology_rollout_target_transitions",
            "Rollout targets that entered a phase.",
            label="phase",
        )
        self.admission_waits = CallbackCollector(
            "cisco_vk_topology_rollout_admission_waits",
            "Rollout targets that a reconcile left waiting, by reason.",
            label="reason",
        )
        for collector in (self.rollout_reconciles, self.target_transitions, self.admission_waits):
            self.registry.register(collector)
        self.ledger_reservations = gauge(
            "cisco_vk_topology_rollout_ledger_active_reservations", "Reservations in the ledger when it was last read."
        )
        self.ledger_bytes = gauge(
            "cisco_vk_topology_rollout_ledger_serialized_bytes", "Size of the ledger in bytes when it was last read."
        )

    def _register_config_metrics(self) -> None:
        self.config_phases = CallbackCollector(
            "gitops_ctl_iosxe_configs", "IOSXEConfigs by their phase.", label="phase", family=GaugeMetricFamily
        )
        self.config_grants = CallbackCollector(
            "gitops_ctl_iosxe_config_grants",
            "IOSXEConfigs by the reason why a write is or is not granted.",
            label="reason",
            family=GaugeMetricFamily,
        )
        for collector in (self.config_phases, self.config_grants):
            self.registry.register(collector)

    def _register_latency_metrics(self) -> None:
        self.loop_lag_seconds = Histogram(
            "gitops_ctl_event_loop_lag_seconds",
            "Scheduling delay of the manager's event loop.",
            buckets=SECONDS,
            registry=self.registry,
        )
        self.fetch_seconds = Histogram(
            "gitops_ctl_fetch_seconds",
            "Duration of a Git ref lookup, fetch or garbage collection.",
            ["step", "result"],
            buckets=SECONDS,
            registry=self.registry,
        )

    def render(self) -> bytes:
        """Return all metrics in the Prometheus text format."""
        return generate_latest(self.registry)


class RequestCollector(Collector):
    """Exports the request counts that the API client already keeps."""

    def __init__(self, requests: Callable[[], Mapping[tuple[str, str], int]]) -> None:
        self._requests = requests

    def collect(self) -> Iterator[CounterMetricFamily]:
        family = CounterMetricFamily(
            "rest_client_requests", "Requests to the API server by verb and resource.", labels=["verb", "resource"]
        )
        for (verb, resource), count in sorted(self._requests().items()):
            family.add_metric([verb, resource], count)
        yield family


class CallbackCollector(Collector):
    """Exports counts that a controller keeps. Set `read` to return them by label value."""

    def __init__(
        self,
        name: str,
        text: str,
        *,
        label: str,
        family: type[CounterMetricFamily | GaugeMetricFamily] = CounterMetricFamily,
    ) -> None:
        self._name, self._text, self._label, self._family = name, text, label, family
        self.read: Callable[[], Mapping[str, int]] = dict

    def collect(self) -> Iterator[CounterMetricFamily | GaugeMetricFamily]:
        family = self._family(self._name, self._text, labels=[self._label])
        for value, count in sorted(self.read().items()):
            family.add_metric([value], count)
        yield family
