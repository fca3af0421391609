"""Run a device worker of a namespace as a local process, in place of a kubelet.

The process follows the worker's Pod: it starts when the Pod runs, is replaced with it, and stops when it is deleted.
The network worker has a Pod while there are devices, and the node worker while a rollout is unfinished.
"""

from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.nodes.workers.plan import Plane
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.server.processes import PYTHON_MALLOC_ENVIRONMENT, RestartingProcess, get_pinning_environment
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.device import (
    WorkerHost,
    WorkerPod,
    find_worker_pod,
    write_pod_kubeconfig,
)
from gitops_ctl.server.workers.runner import RENEW_S, WorkerRunner


class DeviceWorkerRunner(WorkerRunner):
    """Keeps one worker process with a valid token for the current Pod, until `stop`."""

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
        self._pod: WorkerPod | None = None
        self._process: RestartingProcess | None = None
        self._renew_at_s = 0.0

    async def reconcile(self, pod: WorkerPod | None) -> None:
        """Start or replace the worker process to match `pod`, and renew its token when due. None stops the process.

        Raises:
            GitopsError, OSError: the token or the process could not be created. The next call retries.
        """
        if pod != self._pod:
            await self._stop_processes(graceful=True)
        if pod is None or (self._pod is not None and self._clock.boot_s() < self._renew_at_s):
            return
        self._home.mkdir(parents=True, exist_ok=True, mode=0o700)
        kubeconfig = self._home / ("worker.kubeconfig" if self._plane is Plane.NETWORK else "node.kubeconfig")
        await write_pod_kubeconfig(
            self._directory, pod, namespace=self._namespace, url=self._url, path=kubeconfig, clock=self._clock
        )
        self._renew_at_s = self._clock.boot_s() + RENEW_S
        if self._pod is None:
            await self._start_process(pod, kubeconfig)

    def _list_processes(self) -> Iterable[RestartingProcess | None]:
        return (self._process,)

    async def _follow_pods(self, client: KubeClient) -> None:
        await self.reconcile(await find_worker_pod(client, namespace=self._namespace, plane=self._plane))

    def _list_options(self) -> list[str]:
        directory = self._directory
        options = ["--start-spread=0", f"--image-dir={directory.images}"]
        if directory.image_source_ca.exists():
            options.append(f"--image-source-ca-file={directory.image_source_ca}")
        if directory.lab_switches.exists():
            options.append(f"--lab-switches={directory.lab_switches}")
        return options

    async def _start_process(self, pod: WorkerPod, kubeconfig: Path) -> None:
        environment = dict(PYTHON_MALLOC_ENVIRONMENT)
        if self._plane is Plane.NETWORK:
            environment.update(get_pinning_environment())

        host = WorkerHost(self._namespace, self._home, environment, {self._plane: self._list_options()})
        spec = host.build_process(self._plane, pod, kubeconfig=kubeconfig)
        spec = replace(spec, log=self._directory.logs / spec.log.name)
        self._process = self._build_process(pod, spec)
        await self._process.start()
        self._pod = pod

    async def _stop_processes(self, *, graceful: bool) -> None:
        if self._process is not None:
            await self._process.stop(graceful=graceful)
        self._process = self._pod = None
