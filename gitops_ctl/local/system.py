"""Brings a local system up and takes it down, whatever it is made of.

The first that works is taken: a kubeconfig that was named; the programs in `KUBEBUILDER_ASSETS`; a `kind` cluster when a container
engine answers; else programs from conda-forge, or built from Go modules.  A system that is up already is given back if it has all that is asked for.
"""

import enum
import os
import shutil
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Refused, TerminalError
from gitops_ctl.core.turns import turn_at
from gitops_ctl.local.binaries import find_binaries, from_assets
from gitops_ctl.local.controlplane import Options
from gitops_ctl.local.gitea import GiteaFolder, find_gitea
from gitops_ctl.local.kind import cluster_name, create_cluster, delete_cluster, engine_name, find_kind, how_to_revive
from gitops_ctl.local.kwok import MAX_NODES_WITHOUT_KWOK, find_kwok
from gitops_ctl.local.progress import Progress
from gitops_ctl.local.state import SystemFolder, SystemState
from gitops_ctl.local.supervisor import Job, start_supervisor, stop_supervisor, supervise

_POLL_S = 0.1
_WAITING = "waiting for another process that starts or stops this system"


class Provider(enum.Enum):
    """What may make the system."""

    AUTO = "auto"
    KIND = "kind"
    PROCESSES = "processes"


@dataclass(frozen=True, slots=True)
class Request:
    """What a person asked for.  `kubeconfig` names an existing cluster and leaves nothing else to choose.

    With `manager` the product is installed and its manager runs as a process of this machine, unless the cluster is a named one.
    Only a system of processes can have a `forge`, a Gitea beside it, simulated Nodes, an audit log, and `devices`: the namespace
    whose CiscoDevices the manager and a network worker serve.
    Such a system ends with the process `owner`, also when that is killed; 0 lets it outlive everybody.
    """

    directory: Path
    kubeconfig: Path | None = None
    context: str | None = None
    provider: Provider = Provider.AUTO
    options: Options = field(default_factory=Options)
    manager: bool = False
    forge: bool = False
    devices: str = ""
    owner: int = 0
    environment: Mapping[str, str] = field(default_factory=lambda: dict(os.environ))

    @property
    def needs_processes(self) -> bool:
        """Whether it asks for what no other cluster has."""
        parts = (self.forge, self.devices, self.options.audit, self.options.nodes)
        return self.provider is Provider.PROCESSES or any(parts)


async def bring_up(request: Request, *, progress: Progress, clock: Clock) -> SystemState:
    """The system, ready; its processes go on in the background.

    Raises:
        GitopsError: what is needed is short or missing, or it did not start; nothing is left running but a cluster of kind.
    """
    folder = SystemFolder(request.directory)
    folder.create()
    state = await _settled(folder, progress=progress, clock=clock)
    if request.kubeconfig is not None:
        _require_nothing_else(folder, state)
        state = await _external(request, request.kubeconfig, clock=clock)
        folder.write_state(state)
        return state
    if running := _running(request, folder, state):
        return running
    # Before the turn: who waits for the build of another process is shown how far that is.
    maker = await _kind(request) or await job_for(request, progress=progress)
    async with _turn(folder, progress=progress, clock=clock):
        if running := _running(request, folder, await _settled(folder, progress=progress, clock=clock)):
            return running
        if isinstance(maker, Path):
            return await _with_kind(request, maker, progress=progress, clock=clock)
        if reason := folder.last_failure():
            progress.update(f"the last run ended by itself: {reason}")
        progress.update("starting the control plane")
        return await start_supervisor(maker, clock=clock)


def _running(request: Request, folder: SystemFolder, state: SystemState | None) -> SystemState | None:
    """The system that runs already, None when one is to be started; raises when the folder has something else than is asked for."""
    if request.needs_processes:
        _require_no_kind(folder)
    if request.provider is Provider.KIND:
        _require_no_processes(folder)
    if state is None or not state.supervisor:
        return None
    _require_all_parts(request, folder, state)
    return state


@asynccontextmanager
async def _turn(folder: SystemFolder, *, progress: Progress, clock: Clock) -> AsyncIterator[None]:
    """Be the only `up` that starts something: the folder itself is not held until the supervisor runs."""
    while True:
        with turn_at(folder.path, waits=False) as is_ours:
            if is_ours:
                yield
                return
        progress.update(_WAITING)
        await clock.sleep(_POLL_S)


async def _with_kind(request: Request, kind: Path, *, progress: Progress, clock: Clock) -> SystemState:
    folder = SystemFolder(request.directory.absolute())
    progress.update("asking kind for the cluster; the first time its image is downloaded")
    with folder.held():
        await create_cluster(kind, folder=folder)
    try:
        if not request.manager:
            return replace(await _external(request, folder.admin_kubeconfig, clock=clock), kind="kind")
        progress.update("installing gitops-ctl")
        job = Job(folder.path, None, request.options, request.owner, manager=True)
        return await start_supervisor(job, clock=clock)
    except GitopsError as error:
        hint = how_to_revive(folder)
        raise TerminalError(error.message, code=error.code, subject=error.subject, hint=hint) from error


async def run_in_foreground(request: Request, *, progress: Progress, clock: Clock) -> str:
    """Run a system of processes until it is asked to stop; the reason when something else ended it, empty else.

    Raises:
        GitopsError: as `bring_up`.
    """
    _require_no_kind(SystemFolder(request.directory))
    return await supervise(await job_for(request, progress=progress), clock=clock)


async def job_for(request: Request, *, progress: Progress) -> Job:
    """The work of a supervisor, with its programs found, downloaded or built."""
    binaries = await find_binaries(progress=progress, folder=SystemFolder(request.directory))
    kwok = await find_kwok(progress=progress) if request.options.nodes > MAX_NODES_WITHOUT_KWOK else None
    forge = (
        await find_gitea(progress=progress, folder=GiteaFolder(SystemFolder(request.directory).forge))
        if request.forge
        else None
    )
    options = request.options
    if request.devices and not options.nodes:
        options = replace(options, nodes=1)  # for the worker's Pod
    directory = request.directory.absolute()
    return Job(directory, binaries, options, request.owner, kwok, request.manager, forge, request.devices)


async def take_down(folder: SystemFolder, *, purge: bool) -> bool:
    """Stop what `bring_up` made; with `purge` its data goes too.  False when nothing was up.

    A cluster that was only named by its kubeconfig is forgotten, never touched; that of kind is its data, and goes on running.  What others put into the folder stays.

    Raises:
        TerminalError: it did not stop (LOCAL_SYSTEM).
        Refused: `purge` of a folder that holds something, but never held a system (USAGE).
    """
    if not folder.is_ours():
        if purge and folder.names():
            raise Refused(
                "no local system was made in this folder, so nothing in it is removed",
                code=ErrorCode.USAGE,
                subject=str(folder.path),
                hint="give the --directory that `gitops-ctl up` was given",
            )
        return False
    was_up = await stop_supervisor(folder)
    state = folder.state()
    if is_of_kind(folder):
        if not purge:
            return was_up
        await delete_cluster(_installed_kind(folder), folder=folder)
    folder.clear_state()
    if purge:
        with folder.held():
            folder.remove()
    return was_up or state is not None


async def _settled(folder: SystemFolder, *, progress: Progress, clock: Clock) -> SystemState | None:
    """What is up, after another process that is starting or stopping it has done so."""
    while not ((state := folder.state()) and state.supervisor) and folder.is_held():
        progress.update(_WAITING)
        await clock.sleep(_POLL_S)
    return state


async def _kind(request: Request) -> Path | None:
    """The program, where it is to make the cluster: a folder stays with what holds its data."""
    folder = SystemFolder(request.directory)
    is_due = request.provider is Provider.KIND or is_of_kind(folder)
    if not is_due and (request.needs_processes or folder.etcd.exists() or from_assets(request.environment)):
        return None
    found = await find_kind()
    if found is None and is_due:
        raise BlockedError(
            f"kind is not installed, or its container engine, {engine_name()}, does not answer",
            code=ErrorCode.TOOL_MISSING,
            hint="install kind and start the engine, or leave --provider out and use another --directory",
        )
    return found


def is_of_kind(folder: SystemFolder) -> bool:
    """Whether kind was asked for the cluster of this folder, and not yet to remove it."""
    return (state := folder.state()) is not None and state.kind == "kind"


def _installed_kind(folder: SystemFolder) -> Path:
    if (kind := shutil.which("kind")) is None:
        raise BlockedError(
            "the cluster was made with kind, which is not installed any more",
            code=ErrorCode.TOOL_MISSING,
            hint=f"install kind, or remove the container {cluster_name(folder)}-control-plane and the folder {folder.path}",
        )
    return Path(kind)


def _require_no_kind(folder: SystemFolder) -> None:
    if is_of_kind(folder):
        raise BlockedError(
            "a system of processes is asked for, and this folder has a cluster of kind",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(folder.path),
            hint=f"use another --directory, or remove that cluster with `{folder.format_command('down --purge')}`",
        )


def _require_no_processes(folder: SystemFolder) -> None:
    if folder.etcd.exists():
        raise BlockedError(
            "a cluster of kind is asked for, and this folder has the data of a system of processes",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(folder.path),
            hint=f"use another --directory, or remove that system with `{folder.format_command('down --purge')}`",
        )


async def _external(request: Request, kubeconfig: Path, *, clock: Clock) -> SystemState:
    # The official client's configuration takes half a second to import.
    from gitops_ctl.kube.config import load_cluster  # noqa: PLC0415
    from gitops_ctl.kube.transport import KubeClient  # noqa: PLC0415

    config = await load_cluster(kubeconfig, request.context, allow_exec=True)
    async with KubeClient(config, component="up", clock=clock) as client:
        version = await client.get("/version")
    return SystemState(
        kind="external",
        url=config.host,
        kubeconfig=str(kubeconfig),
        version=str(version.get("gitVersion", "")),
        supervisor=0,
        pids={},
    )


def _require_all_parts(request: Request, folder: SystemFolder, state: SystemState) -> None:
    lacks = {
        "a manager": request.manager and not state.manager,
        "a forge": request.forge and not state.forge,
        f"a network worker for {request.devices}": request.devices not in ("", state.devices),
        "an audit log": request.options.audit and not state.audit_log,
        f"{request.options.nodes} simulated Nodes": request.options.nodes > state.nodes,
    }
    if missing := [part for part, is_missing in lacks.items() if is_missing]:
        raise BlockedError(
            f"the local system is up without {', '.join(missing)}",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(folder.path),
            hint=f"stop it with `{folder.format_command('down')}` and start it again; its data is kept",
        )


def _require_nothing_else(folder: SystemFolder, state: SystemState | None) -> None:
    if state is not None and state.kind != "external":
        raise BlockedError(
            "another local system is up in this folder",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(folder.path),
            hint=f"stop it with `{folder.format_command('down')}` (kind: with --purge), or use another --directory",
        )
