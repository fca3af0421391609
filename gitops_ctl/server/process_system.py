"""Runs a local system as plain processes, not in a kind cluster: the control plane, Gitea, manager and workers."""

import asyncio
import os
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager, suppress
from typing import TYPE_CHECKING, Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.server.cluster.control_plane import ControlPlane
from gitops_ctl.server.forge.gitea import GiteaServer
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.liveness.monitor import LivenessMonitor
from gitops_ctl.server.processes import ProcessExit, ProcessStatus, keep_task
from gitops_ctl.server.programs.binaries import Binaries
from gitops_ctl.server.replacements import ReplacementRecord
from gitops_ctl.server.state import SystemDirectory, SystemState
from gitops_ctl.server.upkeep import Upkeep
from gitops_ctl.server.watch import watch_server

if TYPE_CHECKING:
    from gitops_ctl.server.product import LocalProduct

_POLL_S: Final = 1.0
_RETRY_S: Final = 30.0
_HEARTBEAT_S: Final = 10.0
_SERVERS: Final = ("etcd", "kube-apiserver")


class ProcessSystem:
    """Starts the processes of a local system, restarts each that exits or hangs, and keeps its state file current."""

    def __init__(self, job: SupervisorJob, binaries: Binaries, *, clock: Clock, log: Callable[[str], None]) -> None:
        self._job = job
        self._kubectl = binaries.kubectl
        self._clock = clock
        self._log = log
        self._directory = SystemDirectory(job.directory)
        self._plane = ControlPlane(binaries, job.directory, options=job.options, kwok=job.kwok, clock=clock)
        self._forge = GiteaServer(job.forge, self._directory.forge, clock=clock) if job.forge else None
        self._product: LocalProduct | None = None
        self._recorded: SystemState | None = None
        self._changed = asyncio.Event()
        self._replacements = ReplacementRecord(self._directory, clock=clock)
        self._liveness = LivenessMonitor(
            self._directory, self._list_statuses, clock=clock, log=log, on_hang=self._replacements.add_hang
        )

    @property
    def url(self) -> str:
        return self._plane.url

    def watch(self) -> AbstractAsyncContextManager[None]:
        """Return a context in which the system's trouble is announced and its metrics are served."""
        return watch_server(
            self._job,
            clock=self._clock,
            list_replacements=lambda: self._replacements.entries,
            list_statuses=self._list_statuses,
        )

    async def start(self) -> None:
        """Start the control plane, then Gitea and the manager if the job has them, and write the state file.

        Raises:
            GitopsError: a component failed to start. The message is also recorded in the system's directory.
        """
        if self._directory.state_file.exists():
            self._replacements.add("supervisor", "was killed, or its machine went down")
        self._directory.clear_state()  # after a kill or a power failure, it names processes that are gone
        self._recorded = None
        try:
            await self._plane.start()
            if self._forge is not None:
                await self._forge.start()
            if self._job.manager:
                # Imported lazily: a bare control plane starts faster without the Kubernetes client.
                from gitops_ctl.server.product import LocalProduct  # noqa: PLC0415

                self._product = LocalProduct(self._job, url=self.url, clock=self._clock, log=self._report_change)
                await self._product.start()
        except GitopsError as error:
            with suppress(OSError):  # a full disk may be the cause
                self._directory.write_failure(error.message)
            raise
        self._directory.write_failure("")
        self._record_state()

    async def keep_running(self) -> None:
        """Restart each process that exits or hangs and do the periodic upkeep, until cancelled.

        When the certificates are due, everything is stopped and started again, because clients read them only once.
        """
        while True:
            await self._run_until_renewal()
            self._log("restarting all processes with new certificates")
            while not await self._try_restart():
                await self._clock.sleep(_RETRY_S)

    async def stop(self) -> None:
        """Stop all processes: the workers and the manager first, so that they can release their Leases.

        If etcd or the API server is down, the manager, the workers and the control plane get no grace period.
        """
        self._directory.clear_state()
        is_serving = all(status["pid"] for name, status in self._plane.statuses.items() if name in _SERVERS)
        if self._product is not None:
            await self._product.stop(graceful=is_serving)
        if self._forge is not None:
            await self._forge.stop()
        await self._plane.stop(graceful=is_serving)

    async def _run_until_renewal(self) -> None:
        upkeep = Upkeep(self._directory, url=self.url, clock=self._clock, log=self._log)
        is_server = self._job.manager and self._job.options.durable
        plane = self._plane.keep_running(self._log_restart, scheduler_on_demand=is_server)
        duties = [plane, self._keep_recording(), upkeep.rotate_logs()]
        duties += [keep_task(self._liveness.run, clock=self._clock), self._keep_heartbeat()]
        duties += [self._forge.keep_running(self._log_restart)] if self._forge else []
        duties += [upkeep.maintain_store(), upkeep.back_up_on_schedule()] if self._job.options.durable else []
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(duty) for duty in duties]
            await upkeep.wait_until_renewal()
            for task in tasks:
                task.cancel()

    async def _try_restart(self) -> bool:
        await self.stop()
        try:
            await self.start()
        except (GitopsError, OSError) as error:
            self._log(f"cannot start, retrying: {error}")
            return False
        return True

    async def _keep_recording(self) -> None:
        while True:
            await wait_for_event(self._changed, clock=self._clock, timeout_s=_POLL_S)
            self._changed.clear()
            self._replacements.add_restarts(self._list_statuses())
            with suppress(OSError):  # the disk may be full for a while
                self._record_state()
                self._replacements.save()

    async def _keep_heartbeat(self) -> None:
        """Keep the time of the state file current, from which `doctor` sees that the supervisor does not hang."""
        while True:
            await self._clock.sleep(_HEARTBEAT_S)
            with suppress(OSError):  # `doctor` reports the old time
                os.utime(self._directory.state_file)

    def _record_state(self) -> None:
        if (state := self._build_state()) != self._recorded:
            self._directory.write_state(state)
            self._recorded = state

    def _report_change(self, message: str) -> None:
        """Log a message about a started process, and trigger an update of the state file."""
        self._log(message)
        self._changed.set()

    def _log_restart(self, ended: ProcessExit) -> None:
        self._report_change(f"{ended.name} {ended.cause} and was restarted; see {ended.log}.1")

    def _list_statuses(self) -> dict[str, ProcessStatus]:
        parts = [part for part in (self._plane, self._forge, self._product) if part is not None]
        return {
            name: {**status, "is_silent": self._liveness.is_silent(status["pid"])}
            for part in parts
            for name, status in part.statuses.items()
        }

    def _build_state(self) -> SystemState:
        job = self._job
        forge = self._forge
        product = self._product
        return SystemState(
            kind="processes",
            url=self.url,
            kubeconfig=str(self._directory.admin_kubeconfig),
            version=self._plane.version,
            supervisor=os.getpid(),
            pids={**self._plane.pids, **(forge.pids if forge else {})},
            audit_log=str(self._directory.logs / "audit.log") if job.options.audit else "",
            kubectl=str(self._kubectl),
            manager=product.manager_pid if product else 0,
            forge=forge.url if forge else "",
            nodes=job.options.nodes,
            devices=job.devices,
            controllers=job.controllers,
            history=job.history,
            packed_storage=bool(job.packed_storage),
            is_storage_unset=job.packed_storage is None,
            image_source_allow=list(job.image_source_allow),
            hosts=[job.options.address, *job.options.names],
            processes=self._list_statuses(),
        )
