"""Metrics of the device worker. No label names a device, so cardinality is independent of fleet size."""

from collections.abc import Callable, Mapping
from typing import Final

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, generate_latest

from gitops_ctl.kube.telemetry.controller_metrics import SECONDS, ControllerMetrics
from gitops_ctl.kube.telemetry.metrics import RequestCollector

DEVICE_STATES: Final = ("loaded", "unusable", "unseen")


class DeviceMetrics:
    """The metrics registry of one device worker plane."""

    def __init__(self, *, requests: Callable[[], Mapping[tuple[str, str], int]] = dict) -> None:
        """`requests` returns the cumulative API request counts by verb and resource."""
        self.count_configs: Callable[[], Mapping[str, int]] = dict
        self.registry = CollectorRegistry()
        self.registry.register(RequestCollector(requests))
        self.controllers = ControllerMetrics(self.registry)
        self.devices = Gauge(
            "gitops_ctl_device_worker_devices",
            "CiscoDevices of the namespace, by whether their Secrets are loaded and usable.",
            ["state"],
            registry=self.registry,
        )
        self.observations = Counter(
            "gitops_ctl_device_worker_looks",
            "Device observations by task (sample, preflight, node, config) and result.",
            ["duty", "result"],
            registry=self.registry,
        )
        self.configs = Gauge(
            "gitops_ctl_device_worker_configs",
            "IOSXEConfigs of the namespace, by phase.",
            ["phase"],
            registry=self.registry,
        )
        self.config_write_seconds = Histogram(
            "gitops_ctl_device_worker_config_write_seconds",
            "Duration of configuration transactions, by trigger and result.",
            ["trigger", "result"],
            buckets=SECONDS,
            registry=self.registry,
        )
        self.loop_lag_seconds = Histogram(
            "gitops_ctl_event_loop_lag_seconds",
            "Scheduling delay of the event loop.",
            buckets=SECONDS,
            registry=self.registry,
        )

    def count(self, task: str, succeeded: bool) -> None:
        """Count one finished observation."""
        self.observations.labels(task, "success" if succeeded else "failure").inc()

    def set_devices(self, states: Mapping[str, int]) -> None:
        """Set how many devices are in each state."""
        for state in DEVICE_STATES:
            self.devices.labels(state).set(states.get(state, 0))

    def refresh_configs(self) -> None:
        """Set the number of IOSXEConfigs in each phase from `count_configs`."""
        self.configs.clear()
        for phase, count in self.count_configs().items():
            self.configs.labels(phase).set(count)

    def observe_config_write(self, trigger: str, result: str, seconds: float) -> None:
        """Count one configuration transaction."""
        self.config_write_seconds.labels(trigger, result).observe(seconds)

    def render(self) -> bytes:
        """Return all metrics in the Prometheus text format."""
        return generate_latest(self.registry)
