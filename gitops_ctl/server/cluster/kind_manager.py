"""Install gitops-ctl into a `kind` cluster and run its manager locally, so that no image is needed."""

import os
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

import yaml

from gitops_ctl.api.names import MANAGER_ACCOUNT, SYSTEM_NAMESPACE
from gitops_ctl.core.bounded_yaml import load_one
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.server.cluster.kind import build_kind_state
from gitops_ctl.server.liveness.monitor import LivenessMonitor
from gitops_ctl.server.manager import build_manager_spec, install_product
from gitops_ctl.server.processes import ProcessExit, RestartingProcess, keep_task
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.tokens import request_token

_TOKEN_S: Final = 365 * 24 * 3600
"""No kubelet renews the token; each start requests a new one."""


class KindManager:
    """Installs gitops-ctl into an existing kind cluster, and keeps its manager running as a local process.

    Attributes:
        url: URL of the API server; set by `start`.
    """

    def __init__(self, directory: SystemDirectory, *, clock: Clock, log: Callable[[str], None]) -> None:
        self.url = ""
        self._version = ""
        self._directory = directory
        self._clock = clock
        self._log = log
        self._kubeconfig = directory.certs / "manager.kubeconfig"
        self._manager = RestartingProcess(
            build_manager_spec(directory, self._kubeconfig), clock=clock, on_change=self._on_manager_started
        )

    async def start(self) -> None:
        """Install gitops-ctl and start the manager with a token of its ServiceAccount.

        Raises:
            GitopsError: the server is unreachable or rejects an object.
        """
        config = await load_cluster(self._directory.admin_kubeconfig, allow_exec=False)
        async with KubeClient(config, component="up", clock=self._clock) as client:
            self._version = get_str(await client.get("/version"), "gitVersion")
            await install_product(client)
            account = NamespacedName(SYSTEM_NAMESPACE, MANAGER_ACCOUNT)
            token = await request_token(client, account=account, lifetime_s=_TOKEN_S)
        write_private(self._kubeconfig, _with_token(self._directory.admin_kubeconfig, token))
        self.url = config.host
        await self._manager.start()

    async def keep_running(self) -> None:
        """Replace the manager whenever it hangs, until cancelled. kind owns the other components."""
        monitor = LivenessMonitor(self._directory, lambda: self._manager.statuses, clock=self._clock, log=self._log)
        await keep_task(monitor.run, clock=self._clock)

    async def stop(self) -> None:
        """Stop the manager. The cluster keeps running."""
        # Update the state first, so that a concurrent `up` waits and then starts a new manager. On a full disk the old
        # state remains, but it expires with the lock.
        with suppress(OSError):
            self._directory.write_state(build_kind_state(self._directory))
        await self._manager.stop()

    def _on_manager_started(self, pid: int, _before: ProcessExit | None) -> None:
        cluster = replace(build_kind_state(self._directory), url=self.url, version=self._version)
        self._directory.write_state(replace(cluster, supervisor=os.getpid(), manager=pid))


def _with_token(kubeconfig: Path, token: str) -> bytes:
    """Return the kubeconfig with the credentials of every user replaced by `token`."""
    config = load_one(kubeconfig.read_bytes())
    users = [{"name": item["name"], "user": {"token": token}} for item in config["users"]]
    return yaml.safe_dump({**config, "users": users}, sort_keys=False).encode()
