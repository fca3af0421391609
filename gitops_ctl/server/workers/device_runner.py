"""Run the device workers of a namespace as local processes, in place of a kubelet.

Each process follows a worker's Pod: it starts when the Pod runs, is replaced with it, and stops when it is deleted.
The network workers have Pods while there are devices, and the node worker while a rollout is unfinished.
"""

import asyncio
import shutil
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, replace
from pathlib import Path

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.nodes.deployments.plan import Plane
from gitops_ctl.devices.nodes.options import MAX_NETWORK_WORKERS
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.server.processes import PYTHON_MALLOC_ENVIRONMENT, RestartingProcess, get_pinning_environment
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.device import (
    WorkerHost,
    WorkerPod,
    format_worker_name,
    list_worker_pods,
    write_pod_kubeconfig,
)
from gitops_ctl.server.workers.runner import RENEW_S, WorkerRunner
from gitops_ctl.server.workers.sizing import get_core_environment


@dataclass(slots=True)
class _LocalWorker:
    """The process of a Pod, and when its token is to be renewed."""

    process: RestartingProcess
    renew_at_s: float


class DeviceWorkerRunner(WorkerRunner):
    """Keeps a worker process with a valid token for each current Pod of one plane, until `stop`."""

    def __init__(
        self,
        directory: SystemDirectory,
        namespace: str,
        *,
        url: str,
        clock: Clock,
        log: Callable[[str], None],
        plane: Plane,
    ) -> None:
        super().__init__(directory, namespace, url=url, clock=clock, log=log)
        self.title = f"the {plane} worker"
        self._plane = plane
        self._home = directory.devices / namespace
        self._workers: dict[WorkerPod, _LocalWorker] = {}

    async def reconcile(self, pods: Collection[WorkerPod]) -> None:
        """Stop, start or replace the worker processes to match `pods`, and renew their tokens when due.

        All former workers have ended before a new one starts, because it may take over their devices.

        Raises:
            GitopsError, OSError: a token or a process could not be created. The others run, and the next call retries.
        """
        await self._stop_workers([pod for pod in self._workers if pod not in pods], graceful=True)

        errors: list[Exception] = []
        for pod in pods:
            try:
                await self._keep_running(pod)
            except (GitopsError, OSError) as error:
                errors.append(error)
        if errors:
            raise errors[0]

    async def _keep_running(self, pod: WorkerPod) -> None:
        worker = self._workers.get(pod)
        if worker is not None and self._clock.boot_s() < worker.renew_at_s:
            return

        self._home.mkdir(parents=True, exist_ok=True, mode=0o700)
        kubeconfig = self._get_kubeconfig(pod.share.number)
        await write_pod_kubeconfig(
            self._directory, pod, namespace=self._namespace, url=self._url, path=kubeconfig, clock=self._clock
        )
        process = worker.process if worker else await self._start_process(pod, kubeconfig)
        self._workers[pod] = _LocalWorker(process, self._clock.boot_s() + RENEW_S)

    def _get_kubeconfig(self, number: int) -> Path:
        if self._plane is Plane.NODE:
            return self._home / "node.kubeconfig"
        return self._home / ("worker.kubeconfig" if number == 1 else f"worker-{number}.kubeconfig")

    def _list_processes(self) -> Iterable[RestartingProcess | None]:
        return [worker.process for worker in self._workers.values()]

    async def _follow_pods(self, client: KubeClient) -> None:
        await self.reconcile(await list_worker_pods(client, namespace=self._namespace, plane=self._plane))

    def _list_options(self, pod: WorkerPod) -> list[str]:
        directory = self._directory
        options = ["--start-spread=0", f"--image-dir={directory.images}"]
        if directory.image_source_ca.exists():
            options.append(f"--image-source-ca-file={directory.image_source_ca}")
        if directory.lab_switches.exists():
            options.append(f"--lab-switches={directory.lab_switches}")
        if pod.share.total > 1:
            # So a device keeps its history and its records when it gets another worker, and a backup finds them.
            options.append(f"--shared-dir={directory.get_volume_path(self._namespace)}")
        return options

    async def _start_process(self, pod: WorkerPod, kubeconfig: Path) -> RestartingProcess:
        environment = dict(PYTHON_MALLOC_ENVIRONMENT)
        if self._plane is Plane.NETWORK:
            environment.update(get_pinning_environment())
            environment.update(get_core_environment(pod.share))
            await asyncio.to_thread(self._remove_unused_spools, pod.share.total)

        host = WorkerHost(self._namespace, self._home, environment, {self._plane: self._list_options(pod)})
        spec = host.build_process(self._plane, pod, kubeconfig=kubeconfig)
        spec = replace(spec, log=self._directory.logs / spec.log.name)
        process = self._build_process(pod, spec)
        await process.start()
        return process

    def _remove_unused_spools(self, total: int) -> None:
        """Delete the downloaded images of the workers that a lower number has left out. Their journals stay."""
        for number in range(total + 1, MAX_NETWORK_WORKERS + 1):
            shutil.rmtree(self._home / format_worker_name(self._plane, number) / "spool", ignore_errors=True)

    async def _stop_processes(self, *, graceful: bool) -> None:
        await self._stop_workers(list(self._workers), graceful=graceful)

    async def _stop_workers(self, pods: Collection[WorkerPod], *, graceful: bool) -> None:
        await asyncio.gather(*(self._workers[pod].process.stop(graceful=graceful) for pod in pods))
        for pod in pods:
            del self._workers[pod]
