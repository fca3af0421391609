"""Metrics of the device worker. Only those of an IOSXETelemetry name a device; the others do not grow with the fleet."""

from collections.abc import Callable, Mapping
from typing import Final

from gitops_ctl.kube.telemetry.controller_metrics import ControllerMetrics
from gitops_ctl.kube.telemetry.metrics import ProcessMetrics, RequestCounts

DEVICE_STATES: Final = ("loaded", "unusable", "unseen")


class DeviceMetrics(ProcessMetrics):
    """The Prometheus metrics of one device worker process."""

    def __init__(self, *, requests: RequestCounts = dict) -> None:
        super().__init__(requests=requests)
        self.count_configs: Callable[[], Mapping[str, int]] = dict
        self.render_telemetry: Callable[[], bytes] = bytes
        self.controllers = ControllerMetrics(self.registry)
        self.devices = self._gauge(
            "gitops_ctl_device_worker_devices",
            "CiscoDevices of the namespace, by whether their Secrets are loaded and usable.",
            ["state"],
        )
        self.observations = self._counter(
            "gitops_ctl_device_worker_looks",
            "Device observations by task (sample, preflight, node, config, history, history-push) and result.",
            ["duty", "result"],
        )
        self.configs = self._gauge(
            "gitops_ctl_device_worker_configs", "IOSXEConfigs of the namespace, by phase.", ["phase"]
        )
        self.config_write_seconds = self._histogram(
            "gitops_ctl_device_worker_config_write_seconds",
            "Duration of configuration transactions, by trigger and result.",
            ["trigger", "result"],
        )
        self.loop_lag_seconds = self._add_loop_lag()

    def render(self) -> bytes:
        return super().render() + self.render_telemetry()

    def count(self, task: str, succeeded: bool) -> None:
        """Count one finished observation of a device, by its `task` and whether it succeeded."""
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
        """Record the duration of one configuration transaction, by what triggered it and its result."""
        self.config_write_seconds.labels(trigger, result).observe(seconds)
