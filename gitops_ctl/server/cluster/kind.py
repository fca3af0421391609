"""Create and delete a `kind` cluster."""

import asyncio
import hashlib
import os
import shutil
from contextlib import suppress
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.server.state import SystemDirectory, SystemState

_ENGINES = ("docker", "nerdctl", "podman")
"""kind uses the first engine that is installed, even if it is not running."""
_ENGINE_VARIABLE = "KIND_EXPERIMENTAL_PROVIDER"
_ENGINE_TIMEOUT_S = 10.0


async def find_kind() -> Path | None:
    """Return the `kind` program, or None if it is missing or its container engine is not running."""
    program = shutil.which("kind")
    engine = shutil.which(get_engine_name())
    return Path(program) if program and engine and await _is_engine_running(engine) else None


def get_engine_name() -> str:
    """Return the container engine that kind uses on this machine."""
    return os.environ.get(_ENGINE_VARIABLE) or next(filter(shutil.which, _ENGINES), _ENGINES[0])


def format_recovery_hint(directory: SystemDirectory) -> str:
    """Return the hint for a kind cluster that does not respond: start its container, or else delete the cluster."""
    start = f"{get_engine_name()} start {get_cluster_name(directory)}-control-plane"
    return (
        f"its container must be running (`{start}`) with Kubernetes 1.30 or newer. Otherwise, "
        f"{_describe_reset(directory)}"
    )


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
    clusters = (await _run_kind(kind, "get", "clusters", hint=_describe_reset(directory))).split()
    # Record the cluster first, so that `down --purge` also finds a half-created one.
    directory.write_state(build_kind_state(directory))
    if get_cluster_name(directory) in clusters:
        await _run_kind(
            kind, "export", "kubeconfig", *_cluster_arguments(directory), hint=format_recovery_hint(directory)
        )
        return
    await _run_kind(
        kind, "create", "cluster", *_cluster_arguments(directory), "--wait", "180s", hint=_describe_reset(directory)
    )


async def delete_cluster(kind: Path, *, directory: SystemDirectory) -> None:
    """Delete the cluster, if it exists, and its kubeconfig entry.

    Raises:
        TerminalError: LOCAL_SYSTEM, kind failed.
    """
    await _run_kind(kind, "delete", "cluster", *_cluster_arguments(directory), hint=_describe_reset(directory))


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
            + "; ".join(errors.decode("utf-8", "replace").splitlines()[-3:]),
            code=ErrorCode.LOCAL_SYSTEM,
            subject=str(program),
            hint=hint,
        )
    return output.decode("utf-8", "replace")
