"""Reconcile and work queue metrics under controller-runtime's names, so that its dashboards and alerts work."""

from functools import partial
from typing import Any, Final

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram

from gitops_ctl.kube.runtime.async_queue import AsyncQueue

SECONDS: Final = (0.005, 0.025, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300)
_RESULTS: Final = ("success", "error", "requeue", "requeue_after")


class ControllerMetrics:
    """The metrics of every controller of one process."""

    def __init__(self, registry: CollectorRegistry) -> None:
        counter = partial(Counter, registry=registry)
        gauge = partial(Gauge, registry=registry)
        histogram = partial(Histogram, registry=registry, buckets=SECONDS)
        controller = ["controller"]
        name = ["name"]
        self._reconciles = counter("controller_runtime_reconcile", "Reconciles by result.", [*controller, "result"])
        self._errors = counter("controller_runtime_reconcile_errors", "Reconciles that raised an error.", controller)
        self._terminal = counter(
            "controller_runtime_terminal_reconcile_errors", "Errors that a retry cannot fix.", controller
        )
        self._panics = counter("controller_runtime_reconcile_panics", "Errors that are bugs of gitops-ctl.", controller)
        self._seconds = histogram("controller_runtime_reconcile_time_seconds", "Duration of a reconcile.", controller)
        self._active = gauge("controller_runtime_active_workers", "Reconciles that are running.", controller)
        self._adds = counter("workqueue_adds", "Keys that were added.", name)
        self._retries = counter("workqueue_retries", "Keys that were requeued after an error.", name)
        self._queue_seconds = histogram("workqueue_queue_duration_seconds", "Time from due to reconciled.", name)
        self._work_seconds = histogram("workqueue_work_duration_seconds", "Time spent on one key.", name)
        self._depth = gauge("workqueue_depth", "Keys that are due.", name)
        self._unfinished = gauge("workqueue_unfinished_work_seconds", "Total age of the running reconciles.", name)
        self._longest = gauge(
            "workqueue_longest_running_processor_seconds", "Age of the oldest running reconcile.", name
        )

    def instrument(self, name: str, queue: AsyncQueue[Any]) -> None:
        """Export the measurements of `queue` and its controller as Prometheus metrics with the label `name`.

        This replaces `queue.observe`. Every series starts at zero, so that `rate` sees the first error.
        """
        errors = self._errors.labels(name)
        seconds = self._seconds.labels(name)
        work_seconds = self._work_seconds.labels(name)
        results = {result: self._reconciles.labels(name, result) for result in _RESULTS}
        error = (results["error"].inc, errors.inc)
        recorders = {
            "adds_total": (self._adds.labels(name).inc,),
            "retries_total": (self._retries.labels(name).inc,),
            "queue_duration_seconds": (self._queue_seconds.labels(name).observe,),
            "work_duration_seconds": (work_seconds.observe, seconds.observe),
            "reconcile_done": (results["success"].inc,),
            "reconcile_requeue_after": (results["requeue_after"].inc,),
            "reconcile_conflict": (results["requeue"].inc,),
            "reconcile_transient": error,
            "reconcile_blocked": error,
            "reconcile_terminal": (*error, self._terminal.labels(name).inc),
            "reconcile_bug": (*error, self._panics.labels(name).inc),
        }

        def observe(measurement: str, value: float) -> None:
            for record in recorders[measurement]:
                record(value)

        def count_due() -> float:
            return sum(value for key, value in queue.collect_gauges().items() if key.startswith("depth_"))

        queue.observe = observe
        self._depth.labels(name).set_function(count_due)
        self._active.labels(name).set_function(lambda: queue.collect_gauges()["active_workers"])
        self._unfinished.labels(name).set_function(lambda: queue.collect_gauges()["unfinished_work_seconds"])
        self._longest.labels(name).set_function(lambda: queue.collect_gauges()["longest_running_processor_seconds"])
