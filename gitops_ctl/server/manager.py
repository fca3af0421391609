"""Install gitops-ctl into a local system and run its manager as a local process.

The manager has the identity and permissions that the chart gives it, never an administrator's, so what works here also
works in a cluster. If it exits, it is restarted as a kubelet would do; the control plane keeps running.
"""

import asyncio
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

import yaml

from gitops_ctl.api.names import API_VERSION, SYSTEM_NAMESPACE
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.server.cluster.control_plane import build_client_context, issue_kubeconfig
from gitops_ctl.server.processes import (
    PYTHON_MALLOC_ENVIRONMENT,
    ProcessExit,
    ProcessGroup,
    ProcessSpec,
    ProcessStatus,
    cancel_task,
)
from gitops_ctl.server.state import SystemDirectory

PRODUCT_MANAGER: Final = "gitops-ctl-install"
"""Field manager of the installed manifests."""

MANAGER_ACCOUNT: Final = "gitops-ctl-manager"
_ESTABLISH_S: Final = 30.0
_POLL_S: Final = 0.1


def load_product_objects() -> tuple[JsonObject, ...]:
    """Return the CRDs, manager, RBAC objects and admission policies of this release in apply order."""
    text = find_manifest("install.yaml").read_text(encoding="utf-8")
    return tuple(obj for obj in yaml.load_all(text, Loader=yaml.CSafeLoader) if isinstance(obj, dict))


async def force_apply(client: KubeClient, mapper: RestMapper, *, obj: JsonObject, manager: str) -> None:
    """Apply one object, taking ownership of conflicting fields because the user requested the change."""
    resource = await mapper.get_resource(GroupVersionKind.from_object(obj))
    name = ObjectId.from_object(obj)
    await client.apply(resource.path(name.namespace, name.name), obj, manager=manager, force=True)


async def wait_until_established(client: KubeClient, mapper: RestMapper) -> None:
    """Wait until the gitops-ctl kinds are served. Their paths return 404 briefly after the CRDs are applied.

    Raises:
        KindNotServed: they are still not served after 30 seconds.
    """
    deadline_s = client.clock.boot_s() + _ESTABLISH_S
    while True:
        try:
            for plural in ("gitsources", "syncs"):
                await client.list_all(f"/apis/{API_VERSION}/{plural}")
        except KindNotServed:
            if client.clock.boot_s() > deadline_s:
                raise
            await client.clock.sleep(_POLL_S)
        else:
            await mapper.refresh()
            return


async def install_product(client: KubeClient) -> None:
    """Apply all manifests except the Deployment, since the manager runs as a local process.

    Raises:
        GitopsError: the server rejects an object.
    """
    mapper = RestMapper(client)
    for obj in load_product_objects():
        if get_str(obj, "kind") != "Deployment":
            await force_apply(client, mapper, obj=obj, manager=PRODUCT_MANAGER)
    await wait_until_established(client, mapper)


def build_client(directory: SystemDirectory, kubeconfig: Path, *, url: str, clock: Clock) -> KubeClient:
    """Return a client for a kubeconfig that was issued in `directory`."""
    # Bypass the kubeconfig loader: the official client takes half a second to import.
    return KubeClient(ClusterConfig(url, tls=build_client_context(directory, kubeconfig)), component="up", clock=clock)


def build_manager_process(directory: SystemDirectory, *, url: str, clock: Clock) -> ProcessSpec:
    """Return the manager process, with a client certificate from the control plane in `directory`."""
    account = f"system:serviceaccount:{SYSTEM_NAMESPACE}:{MANAGER_ACCOUNT}"
    groups = ("system:serviceaccounts", f"system:serviceaccounts:{SYSTEM_NAMESPACE}", "system:authenticated")
    kubeconfig = issue_kubeconfig(directory, "manager", server=url, user=account, groups=groups, clock=clock)
    return build_manager_spec(directory, kubeconfig)


def build_manager_spec(directory: SystemDirectory, kubeconfig: Path) -> ProcessSpec:
    """Return the manager process for a kubeconfig. It accepts file:// URLs, since everything is local."""
    options = (
        *(f"--kubeconfig={kubeconfig}", f"--cache-dir={directory.path / 'cache'}"),
        *("--allow-file-urls", "--metrics-address=127.0.0.1:0"),
    )
    argv = (sys.executable, "-P", "-m", "gitops_ctl", "manager", *options)
    return ProcessSpec("manager", argv, directory.logs / "manager.log", PYTHON_MALLOC_ENVIRONMENT, grace_s=20.0)


class RestartingProcess:
    """Keeps one process running, restarting it with backoff, until `stop`."""

    def __init__(
        self, spec: ProcessSpec, *, clock: Clock, on_change: Callable[[int, ProcessExit | None], None]
    ) -> None:
        """`on_change` receives each new process id and the previous exit. It is retried after an OSError."""
        self._spec = spec
        self._clock = clock
        self._on_change = on_change
        self._processes = ProcessGroup()
        self._monitor_task: asyncio.Task[None] | None = None

    @property
    def statuses(self) -> Mapping[str, ProcessStatus]:
        return self._processes.statuses

    async def start(self) -> None:
        """Start the process and monitor it."""
        await self._processes.spawn(self._spec)
        self._report(None)
        monitor = self._processes.keep_running(clock=self._clock, on_restart=self._report)
        self._monitor_task = asyncio.create_task(monitor, name=f"keep {self._spec.name}")

    async def stop(self, *, graceful: bool = True) -> None:
        """Stop the process if it was started. If `graceful`, it gets its grace period."""
        await cancel_task(self._monitor_task)
        await self._processes.stop(graceful=graceful)

    def _report(self, before: ProcessExit | None) -> None:
        self._on_change(self._processes.pids[self._spec.name], before)
