"""A `kind` cluster, taken when a container engine answers."""

import asyncio
import hashlib
import os
import shutil
from contextlib import suppress
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.local.state import SystemFolder, SystemState

_ENGINES = ("docker", "nerdctl", "podman")
"""kind takes the first that is installed, whether it answers or not."""
_ENGINE_VARIABLE = "KIND_EXPERIMENTAL_PROVIDER"
_ENGINE_ANSWERS_WITHIN_S = 10.0


async def find_kind() -> Path | None:
    """The `kind` program, None when it is not installed or the container engine that it takes does not answer."""
    program, engine = shutil.which("kind"), shutil.which(engine_name())
    return Path(program) if program and engine and await _engine_answers(engine) else None


def engine_name() -> str:
    """The container engine that kind takes on this machine."""
    return os.environ.get(_ENGINE_VARIABLE) or next(filter(shutil.which, _ENGINES), _ENGINES[0])


def how_to_revive(folder: SystemFolder) -> str:
    """The hint for a cluster that is there and does not answer: first what keeps its data."""
    start = f"{engine_name()} start {cluster_name(folder)}-control-plane"
    return f"its container has to run (`{start}`), with Kubernetes 1.30 or newer.  Else: {_describe_reset(folder)}"


def _describe_reset(folder: SystemFolder) -> str:
    """The way out of any failure with kind."""
    purge, start = folder.format_command("down --purge"), folder.format_command("up --provider processes")
    return f"`{purge}` removes the cluster; `{start}` needs no kind then"


def cluster_name(folder: SystemFolder) -> str:
    """Each folder has its own cluster, and none that somebody else has made is taken for it."""
    return f"gitops-ctl-{hashlib.sha256(bytes(folder.path.resolve())).hexdigest()[:8]}"


def kind_state(folder: SystemFolder) -> SystemState:
    """The record of a cluster beside which nothing of ours runs."""
    return SystemState(kind="kind", url="", kubeconfig=str(folder.admin_kubeconfig), version="", supervisor=0, pids={})


async def create_cluster(kind: Path, *, folder: SystemFolder) -> None:
    """Have the cluster of a folder and write its kubeconfig; one that is there already is kept.

    Raises:
        TerminalError: kind refused (LOCAL_SYSTEM).
    """
    clusters = (await _kind(kind, "get", "clusters", hint=_describe_reset(folder))).split()
    # Before it is made: `down --purge` finds one that was left half made, too.
    folder.write_state(kind_state(folder))
    if cluster_name(folder) in clusters:
        await _kind(kind, "export", "kubeconfig", *_named(folder), hint=how_to_revive(folder))
        return
    await _kind(kind, "create", "cluster", *_named(folder), "--wait", "180s", hint=_describe_reset(folder))


async def delete_cluster(kind: Path, *, folder: SystemFolder) -> None:
    """Remove the cluster, if there is one; its entry in the kubeconfig goes too.

    Raises:
        TerminalError: kind refused (LOCAL_SYSTEM).
    """
    await _kind(kind, "delete", "cluster", *_named(folder), hint=_describe_reset(folder))


def _named(folder: SystemFolder) -> tuple[str, ...]:
    return "--name", cluster_name(folder), "--kubeconfig", str(folder.admin_kubeconfig)


async def _engine_answers(engine: str) -> bool:
    process = await asyncio.create_subprocess_exec(
        engine,
        "info",
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.DEVNULL,
        stderr=asyncio.subprocess.DEVNULL,
    )
    try:
        async with asyncio.timeout(_ENGINE_ANSWERS_WITHIN_S):
            return await process.wait() == 0
    except TimeoutError:
        return False
    finally:
        if process.returncode is None:
            with suppress(ProcessLookupError):
                process.kill()
            await process.wait()


async def _kind(program: Path, *arguments: str, hint: str) -> str:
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
            f"kind {' '.join(arguments[:2])} ended with status {process.returncode}: "
            + "; ".join(errors.decode("utf-8", "replace").splitlines()[-3:]),
            code=ErrorCode.LOCAL_SYSTEM,
            subject=str(program),
            hint=hint,
        )
    return output.decode("utf-8", "replace")
