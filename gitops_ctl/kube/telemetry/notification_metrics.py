"""Metrics of notifications. An endpoint appears by its name, never by its URL."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from prometheus_client import CollectorRegistry, Counter, Gauge


@dataclass(frozen=True, slots=True)
class EndpointSeries:
    """The Prometheus counters and the `up` gauge of one endpoint that receives notifications."""

    delivered: Counter
    dropped: Counter
    failures: Counter
    up: Gauge


class NotificationMetrics:
    """The Prometheus metrics about sending notifications, labeled by the receiving endpoint."""

    def __init__(self, registry: CollectorRegistry) -> None:
        counter = partial(Counter, labelnames=["receiver"], registry=registry)
        gauge = partial(Gauge, labelnames=["receiver"], registry=registry)
        # The label is not `endpoint`, which the Prometheus Operator sets on every series.
        self._delivered = counter("gitops_ctl_notifications_delivered", "Notifications that an endpoint accepted.")
        self._dropped = counter("gitops_ctl_notifications_dropped", "Notifications that expired or found a full queue.")
        self._failures = counter("gitops_ctl_notification_failures", "Attempts to send a message that failed.")
        self._up = gauge("gitops_ctl_notification_endpoint_up", "0 if the last attempt to send a message failed.")
        self._queued = gauge("gitops_ctl_notifications_queued", "Notifications that wait for an endpoint.")
        self.settings_invalid = Gauge(
            "gitops_ctl_notification_settings_invalid", "1 while the file of endpoints is unusable.", registry=registry
        )

    def add_endpoint(self, name: str, *, count_queued: Callable[[], int]) -> EndpointSeries:
        """Create and return the metrics of the endpoint `name`, initially up. `count_queued` gives its queue length."""
        self._queued.labels(name).set_function(count_queued)
        up = self._up.labels(name)
        up.set(1)
        return EndpointSeries(self._delivered.labels(name), self._dropped.labels(name), self._failures.labels(name), up)

    def remove_endpoint(self, name: str) -> None:
        """Stop exporting the metrics of the endpoint `name`."""
        for metric in (self._delivered, self._dropped, self._failures, self._up, self._queued):
            metric.remove(name)
