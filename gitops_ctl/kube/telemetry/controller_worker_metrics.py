"""Metrics of a network controller's worker. Labels are bounded: methods, results and phases, never names."""

import collections
from collections.abc import Iterator, Mapping
from typing import Final

from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.kube.telemetry.controller_metrics import ControllerMetrics
from gitops_ctl.kube.telemetry.metrics import ProcessMetrics, RequestCounts

_PREFIX: Final = "gitops_ctl_network_controller"


class ControllerWorkerMetrics(ProcessMetrics, Collector):
    """The controller worker's metrics registry.

    Attributes:
        endpoint_requests: the requests to the network controller so far, by method and status class.
    """

    def __init__(self, *, requests: RequestCounts = dict) -> None:
        super().__init__(requests=requests)
        self.endpoint_requests: Mapping[tuple[str, str], int] = {}
        self._configs: dict[str, tuple[str, int]] = {}
        self.registry.register(self)
        self.controllers = ControllerMetrics(self.registry)
        self.loop_lag_seconds = self._add_loop_lag()
        self.up = self._gauge(f"{_PREFIX}_up", "1 if the last health probe succeeded.")
        self.operations = self._counter(
            f"{_PREFIX}_operations", "Writes by change and first result.", ["change", "result"]
        )

    def observe_config(self, name: str, status: JsonObject) -> None:
        self._configs[name] = (get_str(status, "phase"), get_int(status, "driftCount"))

    def forget_config(self, name: str) -> None:
        self._configs.pop(name, None)

    def collect(self) -> Iterator[Metric]:
        requests = CounterMetricFamily(f"{_PREFIX}_requests", "Requests to the controller.", labels=["method", "code"])
        for labels, count in self.endpoint_requests.items():
            requests.add_metric(labels, count)
        configs = GaugeMetricFamily(f"{_PREFIX}_configs", "NetworkControllerConfigs by phase.", labels=["phase"])
        for phase, count in collections.Counter(phase for phase, _ in self._configs.values()).items():
            configs.add_metric([phase], count)
        drift = sum(count for _, count in self._configs.values())
        yield from (requests, configs, GaugeMetricFamily(f"{_PREFIX}_drift", "Differences of all configs.", drift))
