"""Start and stop a local system with any provider.

The first available option is used: an explicit kubeconfig, the programs in `KUBEBUILDER_ASSETS`, a `kind` cluster if a
container engine is running, programs from conda-forge, or programs built from Go modules. A running system is reused if
it has every requested part.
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
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.cluster.damage import require_undamaged
from gitops_ctl.server.cluster.kind import (
    create_cluster,
    delete_cluster,
    find_kind,
    format_processes_hint,
    format_recovery_hint,
    get_cluster_name,
    get_engine_name,
)
from gitops_ctl.server.cluster.kwok import MAX_NODES_WITHOUT_KWOK, find_kwok
from gitops_ctl.server.forge.gitea import GiteaDirectory, find_gitea
from gitops_ctl.server.job import SupervisorJob, SupervisorOptions
from gitops_ctl.server.programs.binaries import find_asset_binaries, find_binaries
from gitops_ctl.server.state import SystemDirectory, SystemState
from gitops_ctl.server.supervisor import start_supervisor, stop_supervisor, supervise

_POLL_S = 0.1
_WAITING = "waiting for another process that is starting or stopping this system"


class Provider(enum.Enum):
    """How the cluster is run: by kind, as local processes, or by whichever is available."""

    AUTO = "auto"
    KIND = "kind"
    PROCESSES = "processes"


@dataclass(frozen=True, slots=True)
class UpRequest(SupervisorOptions):
    """A request to start a local system, or to reuse the running one.

    Only the processes provider supports a forge, simulated Nodes, an audit log, devices and controllers.

    Attributes:
        kubeconfig: an existing cluster to use; it overrides all other options.
        forge: also run a Gitea.
        notifies: the system has notification endpoints.
    """

    directory: Path
    kubeconfig: Path | None = None
    context: str | None = None
    provider: Provider = Provider.AUTO
    options: ControlPlaneOptions = field(default_factory=ControlPlaneOptions)
    forge: bool = False
    notifies: bool = False
    environment: Mapping[str, str] = field(default_factory=lambda: dict(os.environ))

    @property
    def needs_processes(self) -> bool:
        """True if the request needs a control plane of local processes, and so cannot be met by a kind cluster."""
        options = self.options
        parts = (self.forge, self.devices, self.controllers, self.history, options.audit, options.nodes, options.port)
        settings = (self.image_source_allow, self.image_source_ca, self.metrics_address, self.notifies)
        if self.network_workers or self.history_sessions is not None:
            return True
        return self.provider is Provider.PROCESSES or any((*parts, *settings, self.packed_storage))


def require_no_server(directory: SystemDirectory) -> None:
    """Refuse to work on the systemd service's state directory, unless the caller is the user who owns it.

    Raises:
        Refused: USAGE. Files of another user would break the service, and systemd would undo a stop.
    """
    if directory.is_server and directory.path.stat().st_uid != os.geteuid():
        hint = "use `systemctl start gitops-ctl` or `stop`, and `gitops-ctl server install` to change its options"
        raise Refused("systemd runs this system", code=ErrorCode.USAGE, subject=str(directory.path), hint=hint)


async def bring_up(request: UpRequest, *, progress: ProgressDisplay, clock: Clock) -> SystemState:
    """Start a local system in the background, or reuse a running one, and return its state.

    With `request.kubeconfig`, that existing cluster is only contacted and recorded.

    Raises:
        GitopsError: a prerequisite is missing or the start failed. Only a kind cluster may be left running.
    """
    directory = SystemDirectory(request.directory)
    directory.create()
    state = await _wait_until_settled(directory, progress=progress, clock=clock)
    if request.kubeconfig is not None:
        _require_nothing_else(directory, state)
        state = await _probe_external(request, request.kubeconfig, clock=clock)
        directory.write_state(state)
        return state
    if running := _find_running(request, directory, state):
        return running
    # Build before taking the start lock, so that a user who waits for another process's build sees its progress.
    kind_or_job = await _select_kind(request) or await build_job(request, progress=progress)
    async with _hold_start_lock(directory, progress=progress, clock=clock):
        if running := _find_running(
            request, directory, await _wait_until_settled(directory, progress=progress, clock=clock)
        ):
            return running
        if isinstance(kind_or_job, Path):
            return await _start_with_kind(request, kind_or_job, progress=progress, clock=clock)
        if reason := directory.last_failure():
            progress.update(f"the last run ended unexpectedly: {reason}")
        progress.update("starting the control plane")
        try:
            return await start_supervisor(kind_or_job, clock=clock)
        except TerminalError:
            require_undamaged(directory)  # the supervisor's log lacks the hint
            raise


def _find_running(request: UpRequest, directory: SystemDirectory, state: SystemState | None) -> SystemState | None:
    """Return `state` if a supervisor runs it, or None if the system must be started.

    Raises BlockedError if the directory belongs to another provider, or the running system lacks a requested part.
    """
    if request.needs_processes:
        _require_no_kind(directory)
    if request.provider is Provider.KIND:
        _require_no_processes(directory)
    if state is None or not state.supervisor:
        return None
    _require_all_parts(request, directory, state)
    return state


@asynccontextmanager
async def _hold_start_lock(
    directory: SystemDirectory, *, progress: ProgressDisplay, clock: Clock
) -> AsyncIterator[None]:
    """Serialize concurrent `up` commands; the directory's own lock is not held until the supervisor runs."""
    while True:
        with lock_path(directory.path, blocking=False) as is_acquired:
            if is_acquired:
                yield
                return
        progress.update(_WAITING)
        await clock.sleep(_POLL_S)


async def _start_with_kind(request: UpRequest, kind: Path, *, progress: ProgressDisplay, clock: Clock) -> SystemState:
    directory = SystemDirectory(request.directory.absolute())
    progress.update("starting the kind cluster; the first run downloads its image")
    with directory.lock():
        await create_cluster(kind, directory=directory)
    try:
        if not request.manager:
            return replace(await _probe_external(request, directory.admin_kubeconfig, clock=clock), kind="kind")
        progress.update("installing gitops-ctl")
        job = SupervisorJob(directory.path, None, request.options, owner=request.owner, manager=True)
        return await start_supervisor(job, clock=clock)
    except GitopsError as error:
        hint = format_recovery_hint(directory)
        raise TerminalError(error.message, code=error.code, subject=error.subject, hint=hint) from error


async def run_in_foreground(request: UpRequest, *, progress: ProgressDisplay, clock: Clock) -> None:
    """Run a local system as child processes of this one, without kind, until it is asked to stop.

    Raises:
        GitopsError: a prerequisite is missing, the directory has a kind cluster, or the start failed.
    """
    _require_no_kind(SystemDirectory(request.directory))
    await supervise(await build_job(request, progress=progress), clock=clock)


async def build_job(request: UpRequest, *, progress: ProgressDisplay) -> SupervisorJob:
    """Build the supervisor's job, downloading or building its programs as needed."""
    binaries = await find_binaries(progress=progress, directory=SystemDirectory(request.directory))
    kwok = await find_kwok(progress=progress) if request.options.nodes > MAX_NODES_WITHOUT_KWOK else None
    forge = (
        await find_gitea(progress=progress, directory=GiteaDirectory(SystemDirectory(request.directory).forge))
        if request.forge
        else None
    )
    options = request.options
    if (request.devices or request.controllers) and not options.nodes:
        options = replace(options, nodes=1)  # for the worker's Pod
    directory = request.directory.absolute()
    return SupervisorJob(directory, binaries, options, kwok=kwok, forge=forge, **request.get_supervisor_options())


async def take_down(directory: SystemDirectory, *, purge: bool) -> bool:
    """Stop the system, and delete its data if `purge`. Return False if nothing was running.

    An external cluster is forgotten but never touched. A kind cluster counts as data, so it keeps running without
    `purge`. Files that `up` did not create are kept.

    Raises:
        TerminalError: LOCAL_SYSTEM, it did not stop.
        Refused: USAGE, `purge` was requested for a non-empty directory that never held a system.
    """
    if not directory.is_ours():
        if purge and directory.list_names():
            raise Refused(
                "this directory never held a local system, so nothing was removed",
                code=ErrorCode.USAGE,
                subject=str(directory.path),
                hint="pass the same --directory as to `gitops-ctl up`",
            )
        return False
    was_up = await stop_supervisor(directory)
    state = directory.state()
    if uses_kind(directory):
        if not purge:
            return was_up
        await delete_cluster(_require_kind(directory), directory=directory)
    directory.clear_state()
    if purge:
        with directory.lock():
            directory.remove()
    return was_up or state is not None


async def _wait_until_settled(
    directory: SystemDirectory, *, progress: ProgressDisplay, clock: Clock
) -> SystemState | None:
    """Wait until no other process is starting or stopping the system, and return its state."""
    while not ((state := directory.state()) and state.supervisor) and directory.is_locked():
        progress.update(_WAITING)
        await clock.sleep(_POLL_S)
    return state


async def _select_kind(request: UpRequest) -> Path | None:
    """Return the path of `kind` if it is to run the cluster, or None to run the control plane as local processes.

    Existing data in the directory determines the provider. Raises BlockedError if kind is required but not usable.
    """
    directory = SystemDirectory(request.directory)
    needs_kind = request.provider is Provider.KIND or uses_kind(directory)
    if not needs_kind and (
        request.needs_processes or directory.etcd.exists() or find_asset_binaries(request.environment)
    ):
        return None
    result = await find_kind()
    if result is None and needs_kind:
        raise BlockedError(
            f"kind is not installed, or its container engine {get_engine_name()} is not running",
            code=ErrorCode.TOOL_MISSING,
            hint=f"install kind and start the engine; {format_processes_hint(directory)}",
        )
    return result


def uses_kind(directory: SystemDirectory) -> bool:
    """Return True if this directory has a kind cluster, even a partially created one."""
    return (state := directory.state()) is not None and state.kind == "kind"


def _require_kind(directory: SystemDirectory) -> Path:
    if (kind := shutil.which("kind")) is None:
        raise BlockedError(
            "the cluster was created with kind, which is not installed",
            code=ErrorCode.TOOL_MISSING,
            hint=f"install kind, or remove the container {get_cluster_name(directory)}-control-plane and the "
            f"directory {directory.path}; {format_processes_hint(directory)}",
        )
    return Path(kind)


def _require_no_kind(directory: SystemDirectory) -> None:
    if uses_kind(directory):
        raise BlockedError(
            "the processes provider is required, but this directory has a kind cluster",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(directory.path),
            hint=f"use another --directory, or remove that cluster with `{directory.format_command('down --purge')}`",
        )


def _require_no_processes(directory: SystemDirectory) -> None:
    if directory.etcd.exists():
        raise BlockedError(
            "a kind cluster was requested, but this directory has data of the processes provider",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(directory.path),
            hint=f"use another --directory, or remove that system with `{directory.format_command('down --purge')}`",
        )


async def _probe_external(request: UpRequest, kubeconfig: Path, *, clock: Clock) -> SystemState:
    # The official Kubernetes client takes half a second to import.
    from gitops_ctl.kube.client import KubeClient  # noqa: PLC0415
    from gitops_ctl.kube.config import load_cluster  # noqa: PLC0415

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


def _require_all_parts(request: UpRequest, directory: SystemDirectory, state: SystemState) -> None:
    lacks = {
        "a manager": request.manager and not state.manager,
        "a forge": request.forge and not state.forge,
        f"a network worker for {request.devices}": request.devices not in ("", state.devices),
        f"controller workers for {request.controllers}": request.controllers not in ("", state.controllers),
        "that value of --history": request.history not in ("", state.history),
        "--packed-storage": request.packed_storage and not state.packed_storage,
        "--no-packed-storage": (state.packed_storage and not request.packed_storage)
        or (state.is_storage_unset and request.packed_storage is False),
        "those values of --image-source-allow": request.image_source_allow not in ((), tuple(state.image_source_allow)),
        "that --image-source-ca-file": request.image_source_ca not in ("", directory.read_image_source_ca()),
        "an audit log": request.options.audit and not state.audit_log,
        f"{request.options.nodes} simulated Nodes": request.options.nodes > state.nodes,
        "that address, port or name": bool(request.options.port) and not _listens_as_asked(request.options, state),
    }
    if missing := [part for part, is_missing in lacks.items() if is_missing]:
        raise BlockedError(
            f"the local system is running without {', '.join(missing)}",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(directory.path),
            hint=f"stop it with `{directory.format_command('down')}` and start it again; its data is kept",
        )


def _listens_as_asked(options: ControlPlaneOptions, state: SystemState) -> bool:
    return state.url.endswith(f":{options.port}") and {options.address, *options.names} <= set(state.hosts)


def _require_nothing_else(directory: SystemDirectory, state: SystemState | None) -> None:
    if state is not None and state.kind != "external":
        raise BlockedError(
            "another local system is running in this directory",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(directory.path),
            hint=f"stop it with `{directory.format_command('down')}` (kind: with --purge), or use another --directory",
        )
