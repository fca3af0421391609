"""Run cluster workers as local processes, in place of the chart's Deployments.

A namespace has a worker while the talosconfig Secret of one of its TalosClusters has `LABEL_LOCAL_WORKER`. Without the
label, an upgrade could start a worker that nobody asked for.

As in a Pod, the worker may not read Secrets. It gets those that the TalosClusters and TalosMachines name as files.
"""

import asyncio
import os
import shutil
from base64 import b64decode
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Final

from gitops_ctl.api.talos.labels import LABEL_LOCAL_WORKER
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import EMPTY, get_str
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET, TALOS_CLUSTER, TALOS_MACHINE
from gitops_ctl.kube.runtime.informer import Informer, run_informers
from gitops_ctl.server.cluster.control_plane import build_client
from gitops_ctl.server.processes import (
    HEALTH_PROBE,
    PYTHON_MALLOC_ENVIRONMENT,
    ProcessExit,
    ProcessSpec,
    ProcessStatus,
    RestartingProcess,
    cancel_task,
)
from gitops_ctl.server.state import RUNTIME_VARIABLE, SystemDirectory
from gitops_ctl.server.workers.cluster_rights import grant_worker_rights, issue_worker_kubeconfig
from gitops_ctl.server.workers.volumes import write_volume

_POLL_S: Final = 5.0
"""Nothing reports a replaced Secret."""
_MOUNTS: Final = (
    (TALOS_CLUSTER, "clusters", {"talosconfigSecretRef": "talosconfig", "kubeconfigSecretRef": "kubeconfig"}),
    (TALOS_MACHINE, "machines", {"configSecretRef": "machineconfig.yaml"}),
)


async def fetch_credentials(client: KubeClient, namespace: str) -> dict[str, bytes]:
    """Return the credential files of a namespace's worker by path. A missing Secret or key gives no file."""
    files = {}
    for kind, directory, keys in _MOUNTS:
        for obj in (await client.list_all(kind.path(namespace))).items:
            for reference, key in keys.items():
                if not (name := get_str(obj, "spec", reference, "name")):
                    continue
                secret = await client.find(SECRET.path(namespace, name)) or EMPTY
                if key == "talosconfig" and get_str(secret, "metadata", "labels", LABEL_LOCAL_WORKER) != "true":
                    break  # its kubeconfig alone would let the worker run a Helm Job
                if value := get_str(secret, "data", key):
                    files[f"{directory}/{get_str(obj, 'metadata', 'name')}/{key}"] = b64decode(value)
    return files


class ClusterWorkerRunner:
    """Keeps one process with current credentials for each namespace that needs it, between `start` and `stop`."""

    def __init__(self, directory: SystemDirectory, *, url: str, clock: Clock, log: Callable[[str], None]) -> None:
        self._directory = directory
        self._url = url
        self._clock = clock
        self._log = log
        # Beside the credentials of controller workers, which are named by namespace. No namespace has a dot.
        self._home = Path(os.environ.get(RUNTIME_VARIABLE) or directory.controllers) / "cluster.credentials"
        self._processes: dict[str, RestartingProcess] = {}
        self._errors: dict[str, str] = {}
        self._task: asyncio.Task[None] | None = None

    @property
    def statuses(self) -> Mapping[str, ProcessStatus]:
        """The status of each worker process by name."""
        return {name: item for process in self._processes.values() for name, item in process.statuses.items()}

    def start(self) -> None:
        """Start a background task that starts and stops workers as the TalosClusters change."""
        shutil.rmtree(self._home, ignore_errors=True)  # a killed system may have left credentials
        self._task = asyncio.create_task(self._run(), name="follow the TalosClusters")

    async def stop(self, *, graceful: bool = True) -> None:
        """Stop the workers and delete their credentials. If `graceful`, they get time to finish a request."""
        await cancel_task(self._task)
        await asyncio.gather(*(self._remove(namespace, graceful=graceful) for namespace in list(self._processes)))
        shutil.rmtree(self._home, ignore_errors=True)

    async def reconcile(self, client: KubeClient, namespaces: Iterable[str]) -> None:
        """Start, update or stop the workers of `namespaces`, and those that run. An error is logged once."""
        for namespace in sorted({*namespaces, *self._processes}):
            try:
                await self._reconcile_namespace(client, namespace)
                self._errors.pop(namespace, None)
            except (GitopsError, OSError) as error:
                if self._errors.get(namespace) != str(error):
                    self._log(f"cannot run the cluster worker of {namespace}, retrying: {error}")
                self._errors[namespace] = str(error)

    async def _run(self) -> None:
        changed = asyncio.Event()
        directory = self._directory
        async with build_client(directory, directory.admin_kubeconfig, url=self._url, clock=self._clock) as client:
            clusters = Informer(client, TALOS_CLUSTER, trim=lambda obj: obj, metadata_only=True)
            clusters.add_handler(lambda _: changed.set())
            async with run_informers(clusters):
                while True:
                    changed.clear()
                    await self.reconcile(client, [key.namespace for key in clusters.cache])
                    await wait_for_event(changed, clock=self._clock, timeout_s=_POLL_S)

    async def _reconcile_namespace(self, client: KubeClient, namespace: str) -> None:
        files = await fetch_credentials(client, namespace)
        if not any(path.endswith("/talosconfig") for path in files):
            await self._remove(namespace, graceful=True)
            return

        # As with the chart, a new mount replaces the worker. An idle one would not look again for ten minutes.
        if not all((self._home / namespace / path).exists() for path in files):
            await self._remove(namespace, graceful=True)

        write_volume(self._home / namespace, files)
        if namespace not in self._processes:
            await grant_worker_rights(client, namespace)
            process = self._build_process(namespace)
            await process.start()
            self._processes[namespace] = process

    def _build_process(self, namespace: str) -> RestartingProcess:
        def log_start(pid: int, before: ProcessExit | None) -> None:
            cause = f"; the previous one {before.cause}, see {before.log}.1" if before else ""
            self._log(f"the cluster worker of {namespace} is process {pid}{cause}")

        kubeconfig = issue_worker_kubeconfig(self._directory, namespace, url=self._url, clock=self._clock)
        options = (
            f"--kubeconfig={kubeconfig}",
            f"--namespace={namespace}",
            f"--credentials-dir={self._home / namespace}",
            "--metrics-address=127.0.0.1:0",
            "--observation-write-interval=1",  # each step waits for a write, and this database has few other writers
        )
        name = f"worker-cluster-{namespace}"
        argv = build_python_argv("gitops_ctl", "worker", "cluster", *options)
        log = self._directory.logs / f"{name}.log"
        spec = ProcessSpec(name, argv, log, PYTHON_MALLOC_ENVIRONMENT, grace_s=30.0, probe=HEALTH_PROBE)
        return RestartingProcess(spec, clock=self._clock, on_change=log_start)

    async def _remove(self, namespace: str, *, graceful: bool) -> None:
        if namespace in self._processes:
            await self._processes[namespace].stop(graceful=graceful)
            del self._processes[namespace]
        shutil.rmtree(self._home / namespace, ignore_errors=True)
