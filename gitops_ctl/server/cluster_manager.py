"""Runs the manager of an existing cluster on this machine, for a user who has no image yet.

It runs as a module with a JSON job as its only argument. The manager has the identity and the permissions that it
would have in a Pod. This process does what a kubelet would: it restarts the manager, and renews its token.
"""

import asyncio
import json
import logging
import os
import re
import sys
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

import yaml

from gitops_ctl.api.names import MANAGER_ACCOUNT, SYSTEM_NAMESPACE
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TerminalError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.system.process import watch_shutdown_signals
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.kubeconfig import load_context_from_files
from gitops_ctl.server.manager import build_manager_spec
from gitops_ctl.server.model_servers import build_model_arguments, fetch_model_namespaces
from gitops_ctl.server.processes import RestartingProcess, read_log_tail
from gitops_ctl.server.state import SystemDirectory, get_state_home
from gitops_ctl.server.supervisor import is_running, spawn_detached
from gitops_ctl.server.tokens import request_token

_LOG: Final = logging.getLogger(__name__)
_TOKEN_S: Final = 24 * 3600
_RENEW_S: Final = 600.0
_POLL_S: Final = 0.05
_KUBECONFIG: Final = "manager.kubeconfig"
_JOB: Final = "job.json"
_TOKEN: Final = "manager.token"  # noqa: S105 - a file name


def get_manager_directory(host: str) -> SystemDirectory:
    """Return the state directory for the manager of the API server at the URL `host`. `down` stops it by that name."""
    return SystemDirectory(get_state_home() / "clusters" / re.sub(r"[^\w.]+", "-", host.removeprefix("https://")))


def list_manager_directories() -> list[SystemDirectory]:
    """Return the state directories of the managers that have run on this machine."""
    return [SystemDirectory(path) for path in sorted((get_state_home() / "clusters").glob("*"))]


def read_login(directory: SystemDirectory) -> tuple[Path, str] | None:
    """Return the kubeconfig and the context with which the manager was last started, if that is recorded."""
    job = _read_job(directory)
    return (Path(get_str(job, "kubeconfig")), get_str(job, "context")) if job else None


def read_model_namespaces(directory: SystemDirectory) -> frozenset[str]:
    """Return the namespaces for model servers with which the manager was last started."""
    return frozenset(get_strings(_read_job(directory), "modelNamespaces"))


def _read_job(directory: SystemDirectory) -> JsonObject:
    """Return how the manager was last started. Release 0.3.0 did not record it."""
    file = directory.certs / _JOB
    job: JsonObject = json.loads(file.read_bytes()) if file.is_file() else {}
    return job


async def start_manager(client: KubeClient, directory: SystemDirectory, *, kubeconfig: Path, context: str) -> None:
    """Start the manager in the background. `client` is connected through this kubeconfig of an administrator."""
    directory.create()
    directory.logs.mkdir(exist_ok=True)
    directory.certs.mkdir(exist_ok=True)
    await _write_token(client, directory)
    config = {
        "clusters": [{"name": "cluster", "cluster": load_context_from_files([kubeconfig], context=context).cluster}],
        "users": [{"name": "manager", "user": {"tokenFile": _TOKEN}}],
        "contexts": [{"name": "manager", "context": {"cluster": "cluster", "user": "manager"}}],
        "current-context": "manager",
    }
    write_private(directory.certs / _KUBECONFIG, yaml.safe_dump(config).encode())
    namespaces = sorted(await fetch_model_namespaces(client))
    job = {"kubeconfig": str(kubeconfig), "context": context, "modelNamespaces": namespaces}
    write_private(directory.certs / _JOB, json.dumps(job).encode())

    log = directory.logs / "supervisor.log"
    pid = spawn_detached(__name__, json.dumps([str(directory.path), str(kubeconfig), context]), log=log)
    while not directory.is_locked():
        if not is_running(pid):
            message = f"the manager did not start: {read_log_tail(log, lines=3)}"
            raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(log))
        await client.clock.sleep(_POLL_S)


async def _write_token(client: KubeClient, directory: SystemDirectory) -> None:
    token = await request_token(client, account=NamespacedName(SYSTEM_NAMESPACE, MANAGER_ACCOUNT), lifetime_s=_TOKEN_S)
    write_private(directory.certs / _TOKEN, token.encode())


async def renew_token(directory: SystemDirectory, kubeconfig: Path, context: str) -> None:
    """Replace the manager's token, unless the administrator's context now leads to another cluster. Log a failure."""
    try:
        config = await load_cluster(kubeconfig, context, allow_exec=True)
        if get_manager_directory(config.host).path.name != directory.path.name:
            _LOG.warning("the manager's token was not renewed: the context %s names another cluster", context)
            return
        async with KubeClient(config, component="up", clock=SystemClock()) as client:
            await _write_token(client, directory)
    except (GitopsError, OSError) as error:
        _LOG.warning("the manager's token was not renewed: %s", error)


async def _supervise(job: str) -> None:
    path, kubeconfig, context = json.loads(job)
    directory = SystemDirectory(Path(path))
    stopping = watch_shutdown_signals()
    spec = build_manager_spec(directory, directory.certs / _KUBECONFIG)
    spec = replace(spec, argv=(*spec.argv, *build_model_arguments(read_model_namespaces(directory))))
    manager = RestartingProcess(spec, clock=SystemClock(), on_change=lambda _pid, _before: None)

    with directory.lock():
        await manager.start()
        try:
            while True:
                with suppress(TimeoutError):
                    await asyncio.wait_for(stopping.wait(), _RENEW_S)
                    return
                await renew_token(directory, Path(kubeconfig), context)
        finally:
            await manager.stop()


if __name__ == "__main__":
    os.setsid()
    asyncio.run(_supervise(sys.argv[1]))
