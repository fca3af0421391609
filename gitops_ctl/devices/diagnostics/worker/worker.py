"""Controller for the DeviceOperations of one namespace. Without their CRD or the rights to them, it stays idle."""

from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.diagnostics.worker.dependencies import DiagnosticsDependencies
from gitops_ctl.devices.diagnostics.worker.reconciler import OperationReconciler
from gitops_ctl.kube.resources import DEVICE_OPERATION
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import Controller, RetryIntervals
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.workqueue import WorkQueue

MAX_CONCURRENT_COMMANDS: Final = 8
_PAGE_SIZE: Final = 20


class DiagnosticsWorker:
    """Watches and runs the DeviceOperations of one namespace, until `stop` is called."""

    def __init__(self, deps: DiagnosticsDependencies) -> None:
        worker = deps.devices.deps
        self._share = worker.share
        self._informer = Informer(
            worker.client, DEVICE_OPERATION, trim=_identify, namespace=worker.namespace, page_size=_PAGE_SIZE
        )
        self._informer.add_handler(self._handle_change)
        queue: WorkQueue[NamespacedName] = WorkQueue(workers=MAX_CONCURRENT_COMMANDS, random_fn=worker.client.draw)
        self._controller = Controller(
            "deviceoperation",
            AsyncQueue(queue, clock=worker.clock),
            OperationReconciler(deps).reconcile,
            workers=MAX_CONCURRENT_COMMANDS,
            intervals=RetryIntervals(blocked_s=worker.intervals.worker_poll_s),
        )

    async def run(self) -> None:
        await self._controller.run_with_informers(self._informer)

    def stop(self) -> None:
        """Start no new command, and end once the running ones are over."""
        self._controller.queue.close()

    def _handle_change(self, change: CacheChange[tuple[str, str]]) -> None:
        old, new = change.values
        if new is not None and new != old and self._share.has(new[0]):
            self._controller.queue.add(change.key)


def _identify(obj: JsonObject) -> tuple[str, str]:
    """Return the device name and the UID of an operation, which is all that the informer keeps of it.

    The spec never changes, so only a new object needs a reconcile, and no output stays in memory.
    """
    return get_str(obj, "spec", "deviceRef", "name"), get_str(obj, "metadata", "uid")
