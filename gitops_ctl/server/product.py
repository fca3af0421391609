"""The manager and the workers of a local system."""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import replace

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.system.process import START_AFTER_VARIABLE
from gitops_ctl.devices.nodes.deployments.plan import Plane
from gitops_ctl.server.cluster.control_plane import build_client
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.managed_topology import enable_topology, install_topology
from gitops_ctl.server.manager import build_manager_process, install_product, make_sole_manager
from gitops_ctl.server.network_controllers import enable_controllers, install_controllers
from gitops_ctl.server.processes import ProcessExit, ProcessStatus, RestartingProcess
from gitops_ctl.server.service.people import install_roles
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.cluster import ClusterWorkerRunner
from gitops_ctl.server.workers.controller import ControllerWorkerRunner
from gitops_ctl.server.workers.device_runner import DeviceWorkerRunner
from gitops_ctl.server.workers.runner import WorkerRunner
from gitops_ctl.server.workers.sizing import DEVICES_PER_WORKER, count_automatic_workers, count_cores


class LocalProduct:
    """Installs gitops-ctl's manifests into a local system, and runs its manager and workers as local processes."""

    def __init__(self, job: SupervisorJob, *, url: str, clock: Clock, log: Callable[[str], None]) -> None:
        self.manager_pid = 0
        self._job = job
        self._url = url
        self._clock = clock
        self._log = log
        self._directory = directory = SystemDirectory(job.directory)
        self._workers: list[WorkerRunner | ClusterWorkerRunner] = [
            ClusterWorkerRunner(directory, url=url, clock=clock, log=log)
        ]
        self._most_workers = job.network_workers or count_automatic_workers(count_cores())
        spec = make_sole_manager(build_manager_process(directory, url=url, clock=clock))
        spec = replace(spec, environment={**spec.environment, START_AFTER_VARIABLE: str(directory.state_file)})
        if job.devices:
            history = [f"--history={job.history}"] if job.history else []
            packing = {True: ["--packed-storage"], False: ["--no-packed-storage"], None: []}[job.packed_storage]
            networks = [f"--image-source-allow={network}" for network in job.image_source_allow]
            spec = enable_topology(spec, "--node-worker-on-demand", *history, *networks, *packing)
            spec = replace(spec, argv=(*spec.argv, *self._list_worker_options()))
            for plane in Plane:
                runner = DeviceWorkerRunner(directory, job.devices, url=url, clock=clock, log=log, plane=plane)
                self._workers.append(runner)
        if job.controllers:
            spec = enable_controllers(spec, job.controllers)
            self._workers.append(ControllerWorkerRunner(directory, job.controllers, url=url, clock=clock, log=log))
        self._manager = RestartingProcess(spec, clock=clock, on_change=self._on_manager_started)

    @property
    def statuses(self) -> Mapping[str, ProcessStatus]:
        workers = {name: item for worker in self._workers for name, item in worker.statuses.items()}
        return {**self._manager.statuses, **workers}

    async def start(self) -> None:
        """Start the manager, apply the manifests of this release, and then start the workers.

        The manager loads its code meanwhile, which takes almost as long. It sends no request until the caller has
        written the state file, so it never sees the manifests of two releases.

        Raises:
            GitopsError: the server rejects an object.
        """
        directory = self._directory
        job = self._job
        self._write_image_source_ca()
        await self._manager.start()
        async with build_client(directory, directory.admin_kubeconfig, url=self._url, clock=self._clock) as client:
            await install_product(client)
            if job.options.durable:
                await install_roles(client)
            if job.devices:
                await install_topology(
                    client,
                    job.devices,
                    create_fleet_policy=True,
                    workers=self._most_workers,
                    is_storage_set=job.packed_storage is not None,
                )
            if job.controllers:
                await install_controllers(client, job.controllers)
        for worker in self._workers:
            worker.start()

    async def stop(self, *, graceful: bool = True) -> None:
        """Stop the workers, then the manager. If `graceful`, they get time to finish a write."""
        await asyncio.gather(*(worker.stop(graceful=graceful) for worker in self._workers))
        await self._manager.stop(graceful=graceful)

    def _list_worker_options(self) -> list[str]:
        """Return the manager's options for the number of network workers, and for their subscriptions."""
        job = self._job
        options = [f"--network-workers={job.devices}={self._most_workers}"]
        if not job.network_workers and self._most_workers > 1:
            options.append(f"--devices-per-worker={DEVICES_PER_WORKER}")
        if job.history_sessions is not None:
            options.append(f"--history-sessions={job.history_sessions}")
        return options

    def _write_image_source_ca(self) -> None:
        file = self._directory.image_source_ca
        if not self._job.image_source_ca:
            file.unlink(missing_ok=True)
        elif self._job.image_source_ca != self._directory.read_image_source_ca():
            write_private(file, self._job.image_source_ca.encode())

    def _on_manager_started(self, pid: int, before: ProcessExit | None) -> None:
        self.manager_pid = pid
        if before is not None:
            self._log(f"the manager {before.cause} and was restarted; see {before.log}.1")
