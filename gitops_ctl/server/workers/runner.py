"""The base of the runners that keep local processes in step with worker Pods."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import POD
from gitops_ctl.kube.runtime.informer import Informer, run_informers
from gitops_ctl.server.cluster.control_plane import build_client
from gitops_ctl.server.processes import (
    HEALTH_PROBE,
    ProcessExit,
    ProcessSpec,
    ProcessStatus,
    RestartingProcess,
    cancel_task,
)
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.device import TOKEN_LIFETIME_S, WorkerPod

RENEW_S: Final = TOKEN_LIFETIME_S / 2
BUSY_POLL_S: Final = 1.0
_IDLE_POLL_S: Final = 15.0


class WorkerRunner(ABC):
    """Base class that keeps a local process running for each worker Pod of one namespace, between `start` and `stop`.

    `title` names the worker in the log.
    """

    title: str

    def __init__(
        self, directory: SystemDirectory, namespace: str, *, url: str, clock: Clock, log: Callable[[str], None]
    ) -> None:
        self._directory = directory
        self._namespace = namespace
        self._url = url
        self._clock = clock
        self._log = log
        self._task: asyncio.Task[None] | None = None

    @property
    def statuses(self) -> Mapping[str, ProcessStatus]:
        """The status of each worker process by name."""
        return {name: item for process in self._list_processes() if process for name, item in process.statuses.items()}

    def start(self) -> None:
        """Start a background task that starts and stops local processes as the worker Pods change."""
        self._task = asyncio.create_task(self._run(), name=f"follow the Pods of {self.title}")

    async def stop(self, *, graceful: bool = True) -> None:
        """Stop the workers. If `graceful`, they get time to finish a write."""
        await cancel_task(self._task)
        await self._stop_processes(graceful=graceful)

    @abstractmethod
    def _list_processes(self) -> Iterable[RestartingProcess | None]:
        """Return the process of each Pod, or None for one that has not started."""

    @abstractmethod
    async def _follow_pods(self, client: KubeClient) -> None:
        """Make the processes match the Pods. After a GitopsError or an OSError it is called again."""

    @abstractmethod
    async def _stop_processes(self, *, graceful: bool) -> None:
        """Stop every process that was started."""

    @property
    def _poll_s(self) -> float:
        """The time between two checks of the worker Pods while none of them changes."""
        return _IDLE_POLL_S

    def _connect(self) -> KubeClient:
        return build_client(self._directory, self._directory.admin_kubeconfig, url=self._url, clock=self._clock)

    def _build_process(self, pod: WorkerPod, spec: ProcessSpec) -> RestartingProcess:
        def log_start(pid: int, before: ProcessExit | None) -> None:
            cause = f"; the previous one {before.cause}, see {before.log}.1" if before else ""
            self._log(f"{self.title} of Pod {pod.name} is process {pid}{cause}")

        return RestartingProcess(replace(spec, probe=HEALTH_PROBE), clock=self._clock, on_change=log_start)

    async def _run(self) -> None:
        last_error = ""
        changed = asyncio.Event()
        async with self._connect() as client:
            pods = Informer(client, POD, trim=lambda pod: pod, namespace=self._namespace, metadata_only=True)
            pods.add_handler(lambda _: changed.set())
            async with run_informers(pods):
                while True:
                    changed.clear()
                    try:
                        await self._follow_pods(client)
                        last_error = ""
                    except (GitopsError, OSError) as error:
                        if str(error) != last_error:
                            self._log(f"cannot run {self.title}, retrying: {error}")
                        last_error = str(error)
                    await wait_for_event(
                        changed, clock=self._clock, timeout_s=BUSY_POLL_S if last_error else self._poll_s
                    )
