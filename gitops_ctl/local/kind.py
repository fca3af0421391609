"""A `kind` cluster, taken when a container engine answers."""

import asyncio
import hashlib
import shutil
from contextlib import suppress
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.local.state import SystemFolder, SystemState

ANEW = "`gitops-ctl down --purge` removes the cluster; `gitops-ctl up --provider processes` needs no kind then"
"""The way out of any failure with kind."""
_ENGINES = ("docker", "podman", "nerdctl")
_ENGINE_ANSWERS_WITHIN_S = 10.0


async def find_kind() -> Path | None:
    """The `kind` program, None when it is not installed or no container engine answers."""
    program = shutil.which("kind")
    if program is None:
        return None
    for engine in _ENGINES:
        found = shutil.which(engine)
        if found is not None and await _engine_answers(found):
            return Path(program)
    return None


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
    if cluster_name(folder) in (await _kind(kind, "get", "clusters")).split():
        await _kind(kind, "export", "kubeconfig", *_named(folder))
        return
    await _kind(kind, "create", "cluster", *_named(folder), "--wait", "180s")


async def delete_cluster(kind: Path, *, folder: SystemFolder) -> None:
    """Remove the cluster, if there is one; its entry in the kubeconfig goes too.

    Raises:
        TerminalError: kind refused (LOCAL_SYSTEM).
    """
    await _kind(kind, "delete", "cluster", *_named(folder))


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


async def _kind(program: Path, *arguments: str) -> str:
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
            hint=ANEW,
        )
    return output.decode("utf-8", "replace")
