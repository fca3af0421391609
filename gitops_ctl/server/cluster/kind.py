"""Create and delete a `kind` cluster."""

import asyncio
import hashlib
import os
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.server.state import SystemDirectory, SystemState

_ENGINES = {
    "docker": "Docker version",
    "nerdctl": "nerdctl version",
    "finch": "finch version",
    "podman": "podman version",
}
"""kind uses the first engine whose `-v` starts with this text, even if it is not running."""
_SELECTABLE_ENGINES = (*_ENGINES, "nerdctl.lima")
_ENGINE_VARIABLE = "KIND_EXPERIMENTAL_PROVIDER"
_ENGINE_TIMEOUT_S = 10.0
_OUTPUT_LINES = 5


async def find_kind() -> Path | None:
    """Return the `kind` program, or None if it is missing or its container engine is not running."""
    program = shutil.which("kind")
    if program is None:
        return None
    engine = shutil.which(await asyncio.to_thread(get_engine_name))
    return Path(program) if engine and await _is_engine_running(engine) else None


def get_engine_name() -> str:
    """Return the container engine that kind uses on this machine."""
    selected = os.environ.get(_ENGINE_VARIABLE, "")
    if selected in _SELECTABLE_ENGINES:  # kind ignores any other value
        return selected
    return next(filter(_is_engine_installed, _ENGINES), "docker")


def _is_engine_installed(name: str) -> bool:
    """Return True if the program of this name is that engine. `docker` is often a wrapper of Podman."""
    try:
        done = subprocess.run(
            [name, "-v"], stdin=subprocess.DEVNULL, capture_output=True, timeout=_ENGINE_TIMEOUT_S, check=True
        )
    except OSError, subprocess.SubprocessError:
        return False
    lines = done.stdout.decode("utf-8", "replace").splitlines()
    return len(lines) == 1 and lines[0].startswith(_ENGINES[name])


def format_recovery_hint(directory: SystemDirectory) -> str:
    """Return the hint for a kind cluster that does not respond: start its container, or else delete the cluster."""
    start = f"{get_engine_name()} start {get_cluster_name(directory)}-control-plane"
    return (
        f"its container must be running (`{start}`, then wait a minute) with Kubernetes 1.30 or newer. Otherwise, "
        f"{_describe_reset(directory)}"
    )


def format_processes_hint(directory: SystemDirectory) -> str:
    """Return the hint for a kind that does not work, and so could not delete a cluster either."""
    state = directory.state()
    if state is None or state.kind != "kind":
        return f"`{directory.format_command('up --provider processes')}` works without kind"
    other = SystemDirectory(Path(f"{directory.path}-processes"))
    return f"`{other.format_command('up --provider processes')}` starts a separate system without kind"


def _describe_reset(directory: SystemDirectory) -> str:
    """Return the hint to delete the kind cluster and start without kind."""
    purge = directory.format_command("down --purge")
    start = directory.format_command("up --provider processes")
    return f"`{purge}` deletes the cluster, and `{start}` then works without kind"


def get_cluster_name(directory: SystemDirectory) -> str:
    """Return the kind cluster's name, from a hash of the directory's path, so that no unrelated one is reused."""
    return f"gitops-ctl-{hashlib.sha256(bytes(directory.path.resolve())).hexdigest()[:8]}"


def build_kind_state(directory: SystemDirectory) -> SystemState:
    """Return the state of a kind cluster without a supervisor or manager."""
    return SystemState(
        kind="kind", url="", kubeconfig=str(directory.admin_kubeconfig), version="", supervisor=0, pids={}
    )


async def create_cluster(kind: Path, *, directory: SystemDirectory) -> None:
    """Create the cluster of a directory unless it exists, and write its kubeconfig.

    Raises:
        TerminalError: LOCAL_SYSTEM, kind failed.
    """
    exists = await _has_cluster(kind, directory)

    # Record the cluster first, so that `down --purge` also finds one whose creation was interrupted.
    directory.write_state(build_kind_state(directory))
    arguments = _cluster_arguments(directory)
    if exists:
        await _run_kind(kind, "export", "kubeconfig", *arguments, hint=format_recovery_hint(directory))
        return

    try:
        await _run_kind(kind, "create", "cluster", *arguments, "--wait", "180s", hint=_describe_reset(directory))
    except TerminalError as error:
        # After most failures kind deletes its container. The directory is then free for the other provider.
        try:
            if not await _has_cluster(kind, directory):
                directory.clear_state()
                error.hint = format_processes_hint(directory)
        except TerminalError as listing:
            error.hint = f"{listing.message}; {listing.hint}"
        raise


async def _has_cluster(kind: Path, directory: SystemDirectory) -> bool:
    """Return True if the directory's cluster has a container, even a stopped one."""
    names = await _run_kind(kind, "get", "clusters", hint=format_processes_hint(directory))
    return get_cluster_name(directory) in names.split()


async def delete_cluster(kind: Path, *, directory: SystemDirectory) -> None:
    """Delete the cluster, if it exists, and its kubeconfig entry.

    Raises:
        TerminalError: LOCAL_SYSTEM, kind failed.
    """
    hint = f"check that {get_engine_name()} is running, and try again; {format_processes_hint(directory)}"
    await _run_kind(kind, "delete", "cluster", *_cluster_arguments(directory), hint=hint)


def _cluster_arguments(directory: SystemDirectory) -> tuple[str, ...]:
    return "--name", get_cluster_name(directory), "--kubeconfig", str(directory.admin_kubeconfig)


async def _is_engine_running(engine: str) -> bool:
    process = await asyncio.create_subprocess_exec(
        engine,
        "info",
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.DEVNULL,
        stderr=asyncio.subprocess.DEVNULL,
    )
    try:
        async with asyncio.timeout(_ENGINE_TIMEOUT_S):
            return await process.wait() == 0
    except TimeoutError:
        return False
    finally:
        if process.returncode is None:
            with suppress(ProcessLookupError):
                process.kill()
            await process.wait()


async def _run_kind(program: Path, *arguments: str, hint: str) -> str:
    process = await asyncio.create_subprocess_exec(
        str(program),
        *arguments,
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
    )
    output, errors = await process.communicate()
    if process.returncode != 0:
        raise TerminalError(
            f"kind {' '.join(arguments[:2])} exited with status {process.returncode}: "
            + _summarize_failure(errors.decode("utf-8", "replace")),
            code=ErrorCode.LOCAL_SYSTEM,
            subject=str(program),
            hint=hint,
        )
    return output.decode("utf-8", "replace")


def _summarize_failure(stderr: str) -> str:
    """Return kind's `ERROR:` line, and the end of the output that follows it. That can be the whole log of kubeadm."""
    lines = [line for line in stderr.splitlines() if line.strip()]
    for index, line in enumerate(lines):
        if line.startswith("ERROR: "):
            return "\n".join([line.removeprefix("ERROR: "), *lines[index + 1 :][-_OUTPUT_LINES:]])
    return "\n".join(lines[-_OUTPUT_LINES:])
