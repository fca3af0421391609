"""The background process of `gitops-ctl up`: runs a control plane, or only the manager for a kind cluster.

It runs as a module with a JSON job as its only argument. It stops everything on SIGTERM or SIGINT, when a component
exits, or when the job's owner process exits. The manager and the workers are restarted instead. If the
supervisor is killed, the kernel kills all its children.
"""

import asyncio
import json
import os
import signal
import sys
from collections.abc import Coroutine
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TerminalError
from gitops_ctl.core.system.linux import pidfd_open
from gitops_ctl.core.system.process import watch_shutdown_signals
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.local.cluster.control_plane import ControlPlane, ControlPlaneOptions
from gitops_ctl.local.cluster.kwok import Kwok
from gitops_ctl.local.git.gitea import GiteaProgram, GiteaServer
from gitops_ctl.local.processes import ProcessExit, read_log_tail
from gitops_ctl.local.programs.binaries import Binaries
from gitops_ctl.local.state import SystemDirectory, SystemState

if TYPE_CHECKING:
    from gitops_ctl.local.cluster.kind_manager import KindManager
    from gitops_ctl.local.manager import RestartingProcess
    from gitops_ctl.local.workers.runner import WorkerRunner

_POLL_S = 0.05


@dataclass(frozen=True, slots=True)
class SupervisorJob:
    """What the supervisor runs.

    Attributes:
        binaries: the control plane programs; None for a kind cluster.
        owner: id of a process whose exit stops the system; 0 for none.
        manager: install gitops-ctl and run its manager.
        forge: the Gitea to run, if any.
        devices: namespace for managed topology and the network worker; requires `manager`.
        controllers: namespace for network controllers and their workers; requires `manager`.
    """

    directory: Path
    binaries: Binaries | None
    options: ControlPlaneOptions
    owner: int = 0
    kwok: Kwok | None = None
    manager: bool = False
    forge: GiteaProgram | None = None
    devices: str = ""
    controllers: str = ""

    def to_json(self) -> str:
        return json.dumps(asdict(self), default=str)

    @staticmethod
    def from_json(text: str) -> "SupervisorJob":
        data = json.loads(text)
        paths = data["binaries"]
        has_old_etcd = paths and paths.pop("has_old_etcd")
        binaries = paths and Binaries(**{name: Path(path) for name, path in paths.items()}, has_old_etcd=has_old_etcd)
        kwok_data = data["kwok"]
        kwok = kwok_data and Kwok(Path(kwok_data["program"]), tuple(map(Path, kwok_data["stages"])))
        forge_data = data["forge"]
        forge = forge_data and GiteaProgram(
            Path(forge_data["program"]), Path(forge_data["static"]), forge_data["is_downloaded"]
        )
        # JSON has lists where Python has tuples.
        given: dict[str, Any] = {
            name: tuple(value) if isinstance(value, list) else value for name, value in data["options"].items()
        }
        options = ControlPlaneOptions(**given)
        directory = Path(data["directory"])
        namespaces = data["devices"], data["controllers"]
        return SupervisorJob(directory, binaries, options, data["owner"], kwok, data["manager"], forge, *namespaces)


async def supervise(job: SupervisorJob, *, clock: Clock) -> str:
    """Run the system until it ends. Return the cause, or "" if it was asked to stop.

    Raises:
        GitopsError: it failed to start, or another process is running it.
    """
    directory = SystemDirectory(job.directory)
    with directory.lock():
        system = _build_system(job, directory, clock)
        stop_tasks = [
            asyncio.create_task(watch_shutdown_signals().wait(), name="signal"),
            asyncio.create_task(_wait_for_exit(job.owner), name="owner"),
        ]
        try:
            # A stop request interrupts the start.
            start = asyncio.create_task(system.start())
            await _wait_for_first(start, *stop_tasks)
            if not start.done():
                start.cancel()
                await asyncio.gather(start, return_exceptions=True)
                return ""
            start.result()
            _log(clock, "ready at", system.url)
            exit_ = asyncio.create_task(system.first_exit())
            await _wait_for_first(exit_, *stop_tasks)
            if not exit_.done():
                return ""
            ended = exit_.result()
            reason = f"{ended.name} {ended.cause}, so all components were stopped; see {ended.log}"
            with suppress(OSError):  # a full disk may be the cause
                directory.write_failure(reason)
            return reason
        finally:
            await system.stop()
            for task in stop_tasks:
                task.cancel()


def _build_system(job: SupervisorJob, directory: SystemDirectory, clock: Clock) -> "_ProcessSystem | KindManager":
    if job.binaries is not None:
        return _ProcessSystem(job, job.binaries, directory, clock)
    # Imported lazily: the official Kubernetes client takes half a second to import.
    from gitops_ctl.local.cluster.kind_manager import KindManager  # noqa: PLC0415

    return KindManager(directory, clock=clock)


class _ProcessSystem:
    """The control plane, plus the forge, manager and workers if the job includes them."""

    def __init__(self, job: SupervisorJob, binaries: Binaries, directory: SystemDirectory, clock: Clock) -> None:
        self._kubectl = binaries.kubectl
        self.plane = ControlPlane(binaries, job.directory, options=job.options, kwok=job.kwok, clock=clock)
        self._job = job
        self._directory = directory
        self._clock = clock
        self._forge = GiteaServer(job.forge, directory.forge, clock=clock) if job.forge else None
        self._manager: RestartingProcess | None = None
        self._workers: list[WorkerRunner] = []
        self._is_api_available = True

    @property
    def url(self) -> str:
        return self.plane.url

    async def start(self) -> None:
        """Start everything and write the state file.

        Raises:
            GitopsError: a component failed to start.
        """
        await self.plane.start()
        if self._forge is not None:
            await self._forge.start()
        self._directory.write_failure("")
        if self._job.manager:
            await self._start_product()
        else:
            self._directory.write_state(self._build_state(manager=0))

    async def _start_product(self) -> None:
        # Imported lazily to keep `--help` fast.
        from gitops_ctl.local import managed_topology, manager, network_controllers  # noqa: PLC0415
        from gitops_ctl.local.workers import controller, network  # noqa: PLC0415

        directory, url, clock, namespace = self._directory, self.plane.url, self._clock, self._job.devices
        spec, log = manager.build_manager_process(directory, url=url, clock=clock), partial(_log, clock)
        async with manager.build_client(directory, directory.admin_kubeconfig, url=url, clock=clock) as client:
            await manager.install_product(client)
            if namespace:
                await managed_topology.install_topology(client, namespace, create_fleet_policy=True)
                spec = managed_topology.enable_topology(spec)
                self._workers.append(network.NetworkWorkerRunner(directory, namespace, url=url, clock=clock, log=log))
            if namespace := self._job.controllers:
                await network_controllers.install_controllers(client, namespace)
                spec = network_controllers.enable_controllers(spec, namespace)
                runner = controller.ControllerWorkerRunner(directory, namespace, url=url, clock=clock, log=log)
                self._workers.append(runner)
        for worker in self._workers:
            worker.start()
        self._manager = manager.RestartingProcess(spec, clock=clock, on_change=self._on_manager_started)
        await self._manager.start()

    def _on_manager_started(self, pid: int, before: ProcessExit | None) -> None:
        self._directory.write_state(self._build_state(manager=pid))
        if before is not None:
            _log(self._clock, f"the manager {before.cause} and was restarted; see {before.log}.1")

    async def first_exit(self) -> ProcessExit:
        """Wait until any component exits. The others keep running."""
        watched = [self.plane.first_exit()] + ([self._forge.first_exit()] if self._forge else [])
        tasks = [asyncio.create_task(item) for item in watched]
        try:
            await _wait_for_first(*tasks)
            ended = next(task.result() for task in tasks if task.done())
            self._is_api_available = ended.name not in {"etcd", "kube-apiserver"}
            return ended
        finally:
            for task in tasks:
                task.cancel()

    async def stop(self) -> None:
        """Stop the workers and the manager first, so that they can release their Leases.

        If the API server is already down, nothing gets a grace period.
        """
        self._directory.clear_state()
        for worker in self._workers:
            await worker.stop(graceful=self._is_api_available)
        if self._manager is not None:
            await self._manager.stop(graceful=self._is_api_available)
        if self._forge is not None:
            await self._forge.stop()
        await self.plane.stop(graceful=self._is_api_available)

    def _build_state(self, *, manager: int) -> SystemState:
        state = replace(_build_base_state(self._job, self.plane), kubectl=str(self._kubectl), manager=manager)
        if self._forge is None:
            return state
        return replace(state, forge=self._forge.url, pids={**state.pids, **self._forge.pids})


async def start_supervisor(job: SupervisorJob, *, clock: Clock) -> SystemState:
    """Start the supervisor in the background and wait until its system is ready.

    Raises:
        TerminalError: LOCAL_SYSTEM, it did not become ready. Nothing is left running.
    """
    directory = SystemDirectory(job.directory)
    directory.create()
    directory.logs.mkdir(exist_ok=True)
    log = directory.logs / "supervisor.log"
    earlier = log.stat().st_size if log.exists() else 0
    pid = spawn_detached("gitops_ctl.local.supervisor", job.to_json(), log=log)
    try:
        while is_running(pid):
            state = directory.state()
            if state is not None and state.supervisor == pid:
                return state
            await clock.sleep(_POLL_S)
    except BaseException:
        os.kill(pid, signal.SIGTERM)
        await asyncio.to_thread(os.waitpid, pid, 0)
        raise
    raise TerminalError(
        f"the local system did not start: {read_log_tail(log, lines=3, after=earlier)}",
        code=ErrorCode.LOCAL_SYSTEM,
        subject=str(log),
    )


async def stop_supervisor(directory: SystemDirectory, *, timeout_s: float = 60.0) -> bool:
    """Stop the supervisor, even one that is still starting, and wait for it. Return False if there is none.

    Raises:
        TerminalError: LOCAL_SYSTEM, it did not stop in time.
    """
    pid = directory.get_lock_holder()
    if not pid:
        return False
    await stop_process(pid, subject=str(directory.logs / "supervisor.log"), timeout_s=timeout_s)
    return True


async def stop_process(pid: int, *, subject: str, timeout_s: float = 60.0) -> None:
    """Ask a process to end, and wait for it.

    Raises:
        TerminalError: LOCAL_SYSTEM, it did not stop in time.
    """
    with suppress(ProcessLookupError):
        os.kill(pid, signal.SIGTERM)
    try:
        async with asyncio.timeout(timeout_s):
            await _wait_for_exit(pid)
    except TimeoutError:
        raise TerminalError(
            f"process {pid} did not stop within {timeout_s:g} s", code=ErrorCode.LOCAL_SYSTEM, subject=subject
        ) from None


def is_running(pid: int) -> bool:
    """Return False, once, after a child process has exited."""
    return os.waitpid(pid, os.WNOHANG) == (0, 0)


def spawn_detached(module: str, argument: str, *, log: Path) -> int:
    """Run a module in the background and return its id. There is no process object, because it outlives the caller."""
    argv = (sys.executable, "-P", "-m", module, argument)
    files = (
        (os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
        (os.POSIX_SPAWN_OPEN, 1, str(log), os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600),
        (os.POSIX_SPAWN_DUP2, 1, 2),
    )
    return os.posix_spawn(sys.executable, argv, os.environ, file_actions=files)


async def _wait_for_first(*tasks: "asyncio.Task[Any]") -> None:
    await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)


async def _wait_for_exit(pid: int) -> None:
    """Wait until process `pid` exits, or forever if `pid` is 0."""
    if pid == 0:
        await asyncio.Event().wait()
    try:
        descriptor = pidfd_open(pid)
    except ProcessLookupError:
        return
    ended = asyncio.Event()
    loop = asyncio.get_running_loop()
    loop.add_reader(descriptor, ended.set)
    try:
        await ended.wait()
    finally:
        loop.remove_reader(descriptor)
        os.close(descriptor)


def _build_base_state(job: SupervisorJob, plane: ControlPlane) -> SystemState:
    return SystemState(
        kind="processes",
        url=plane.url,
        kubeconfig=str(plane.directory.admin_kubeconfig),
        version=plane.version,
        supervisor=os.getpid(),
        pids=dict(plane.pids),
        audit_log=str(plane.directory.logs / "audit.log") if job.options.audit else "",
        nodes=job.options.nodes,
        devices=job.devices,
        controllers=job.controllers,
    )


def _log(clock: Clock, *words: str) -> None:
    with suppress(OSError):  # a full disk must not stop the system
        print(to_rfc3339(clock.wall()), *words, file=sys.stderr, flush=True)


def _run(main: Coroutine[Any, Any, str]) -> int:
    clock = SystemClock()
    try:
        reason = asyncio.run(main)
    except GitopsError as error:
        _log(clock, f"error {error.code.label} {error.code.slug}: {error.message}", f"({error.subject})")
        return 1
    _log(clock, reason or "stopped")
    return 1 if reason else 0


if __name__ == "__main__":
    # Some Python builds lack setsid in posix_spawn. A group leader, which was started by hand, may not call it.
    if os.getpgrp() != os.getpid():
        os.setsid()
    sys.exit(_run(supervise(SupervisorJob.from_json(sys.argv[1]), clock=SystemClock())))
