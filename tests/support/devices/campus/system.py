"""The manager, the network worker and the commands in one process, on the in-memory API server and virtual time.

All three are the product's own code. What would leave the process is replaced: HTTP to the API server, SSH to the
switches, and the manager's child processes. Time passes only while a command or the test waits.
"""

import asyncio
import contextlib
import io
import json
import random
import sys
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cache, partial
from pathlib import Path
from typing import Any

import pygit2
import pytest
import structlog

from gitops_ctl.api.names import CONFIG_GROUP, ENV_PACKED_STORAGE, HISTORY_LOCAL, PACKED_KEY
from gitops_ctl.app import device_worker
from gitops_ctl.app.controllers import build_controllers, run_controllers
from gitops_ctl.app.device_worker_settings import DeviceWorkerSettings
from gitops_ctl.app.stale_files.check import check_commit
from gitops_ctl.cli import main
from gitops_ctl.cli.commands import diagnose, pause
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.host_key import find_pinned_keys
from gitops_ctl.core.repository.clones.layout import lock_repository, prepare_repository
from gitops_ctl.core.repository.remote import fetch_child
from gitops_ctl.core.repository.remote.fetch import RemoteTip
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.model.policy.local_default import build_local_policy
from gitops_ctl.devices.nodes.controller import ManagedTopologyController
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.onboarding import host_keys
from gitops_ctl.devices.onboarding.conversion import convert_configuration
from gitops_ctl.devices.onboarding.converter_pool import ConverterPool
from gitops_ctl.devices.onboarding.running_text import DeviceText, TextReader
from gitops_ctl.devices.worker.identity import WorkerIdentity
from gitops_ctl.git.source.resolved_files import StaleSandbox
from gitops_ctl.kube import client as kube_client
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.request import HttpTransport
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.telemetry.device_worker_metrics import DeviceMetrics
from gitops_ctl.server.managed_topology import load_topology_objects
from gitops_ctl.server.workers.device import parse_pod
from gitops_ctl.workflows.bootstrap.manifests import force_apply, load_product_objects
from gitops_ctl.workflows.follow import follower
from tests.doubles.apiserver.api import ApiServer, Snapshot
from tests.doubles.apiserver.direct import DirectExchange, direct_client
from tests.doubles.apiserver.streams import Streams
from tests.support.devices.access.known_hosts import add_known_hosts
from tests.support.devices.access.workers import HOST_KEY
from tests.support.devices.campus.connections import CampusConnections
from tests.support.devices.campus.network import SWITCHES, CampusNetwork
from tests.support.devices.config.onboarding import become_new_user
from tests.support.devices.nodes.admission_check import proven
from tests.support.devices.nodes.fake_workers import FakeDeviceWorkers
from tests.support.logs import configured_logs
from tests.support.simulation.loop import BEGIN, LoopClock, VirtualLoop, run_virtually

NAMESPACE = "network"
_SERVER = "http://127.0.0.1:1"
_WORKER = "gitops-ctl-network-management"
_TYPING_S = 0.25
_FOLLOW_POLL_S = 3.0
"""At its own pace, `follow` would take a quarter of the CPU."""
_KUBECONFIG = {
    "apiVersion": "v1",
    "kind": "Config",
    "current-context": "local",
    "clusters": [{"name": "local", "cluster": {"server": _SERVER}}],
    "users": [{"name": "admin", "user": {}}],
    "contexts": [{"name": "local", "context": {"cluster": "local", "user": "admin"}}],
}
_OPTIONS = ManagedTopologyOptions(node_worker_on_demand=True, worker_image="gitops-ctl:test", history=HISTORY_LOCAL)


@dataclass(frozen=True)
class CommandResult:
    """The exit code of a command, and all that it printed."""

    code: int
    text: str


class _Keyboard(io.StringIO):
    def isatty(self) -> bool:
        return True


class _LocalGit:
    """Fetches from a file:// URL without a child process."""

    async def resolve(self, request):
        reference = pygit2.Repository(request.url.path).references[request.ref.full]
        return RemoteTip(str(reference.target), None)

    async def fetch(self, request):
        with lock_repository(request.repository):
            prepare_repository(request.repository)
            return fetch_child.fetch(request)


class CampusSystem:
    """A local system and a terminal beside a campus.

    Attributes:
        transcript: the commands with their output, the notes of the test, and the log of the product, in order.
        errors: the entries of that log that report a bug.
    """

    options = _OPTIONS
    build_loop = VirtualLoop

    def __init__(self, home: Path, checkout: Path, seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
        self.checkout = checkout
        self.loop = self.build_loop()
        self.transcript: list[str] = []
        self.errors: list[Any] = []
        self.network = CampusNetwork(_VirtualClock(self.loop))
        self.connections = CampusConnections(self.network, answers_before_cut=seed % 2 == 0)
        self.api = ApiServer(now=_VirtualClock(self.loop).wall, lag=0, audit=_Forgetful())
        self.api.restore(_install_product())
        self._home = home
        self._jitter = random.Random(seed).random
        self._monkeypatch = monkeypatch
        self._processes: list[asyncio.Task] = []

    def note(self, text: str) -> None:
        self.transcript.append(f"[{self.loop.time():8.1f}] {text}")

    def run(self, *arguments: str, typed: str = "") -> CommandResult:
        """Run gitops-ctl. With `typed`, it has a terminal, in which the user types that."""
        self.wait(_TYPING_S)
        self.note(f"$ gitops-ctl {' '.join(arguments)}")
        now = _VirtualClock(self.loop).wall().isoformat(timespec="seconds")
        output = io.StringIO()
        with (
            self._monkeypatch.context() as patch,
            contextlib.redirect_stdout(output),
            contextlib.redirect_stderr(output),
        ):
            patch.setenv("GIT_AUTHOR_DATE", now)
            patch.setenv("GIT_COMMITTER_DATE", now)
            patch.setattr(sys, "stdin", _Keyboard(typed) if typed else io.StringIO())
            code = main.run(arguments)
        self.note(f"exit code {code}\n{output.getvalue()}")
        self._require_processes()
        return CommandResult(code, output.getvalue())

    def wait(self, seconds: float) -> None:
        self.loop.run_until_complete(asyncio.sleep(seconds))
        self._require_processes()

    def stop_manager(self) -> None:
        manager = self._processes.pop(0)
        manager.cancel()
        self.loop.run_until_complete(asyncio.wait([manager]))

    def start_manager(self) -> None:
        self._processes.insert(0, self.loop.create_task(self._run_manager()))

    def _require_processes(self) -> None:
        for process in self._processes:
            assert not process.done(), process.result()

    def replace_surroundings(self) -> None:
        """Keep the product in this process, and on the virtual loop."""
        patch = self._monkeypatch.setattr
        clock = _VirtualClock(self.loop)
        patch(SystemClock, "boot_s", lambda _self: clock.boot_s())
        patch(SystemClock, "wall", lambda _self: clock.wall())
        patch(asyncio, "run", self.loop.run_until_complete)
        patch(asyncio, "Runner", partial(_SharedRunner, self.loop))
        patch(kube_client, "HttpTransport", self._build_transport)
        patch(NetconfClient, "_open", lambda _client, endpoint: self.connections.open(endpoint))
        patch(host_keys, "scan_host_key", lambda _server: find_pinned_keys(f"a {HOST_KEY}", host="a", port=22)[0])
        patch(TextReader, "read", lambda _reader, _endpoint: _call(DeviceText))
        patch(ConverterPool, "convert", lambda _pool, *arguments: _call(convert_configuration, *arguments))
        patch(StaleSandbox, "find_stale_files", lambda _sandbox, request: _call(check_commit, request))
        patch(TargetSystem, "start", lambda system, _namespace: _call(self._start, system.kubeconfig))
        patch(diagnose, "fetch_user_info", lambda _client: _call(dict, {"username": "admin"}))
        patch(pause, "fetch_user_info", lambda _client: _call(dict, {"username": "admin"}))
        patch(follower, "_POLL_S", _FOLLOW_POLL_S)
        self._monkeypatch.setitem(ManagedTopologyController.__init__.__kwdefaults__, "prove", proven)

    def record_log(self, _logger, level: str, entry: Any) -> Any:
        if level in ("error", "exception"):
            self.errors.append(entry)
        self.note(f"    {level}: {entry}")
        raise structlog.DropEvent

    def _build_transport(self, config, **options) -> DirectExchange:
        like = HttpTransport(config, **{**options, "random_fn": self._jitter})
        return DirectExchange(self.api, Streams(self.api), point=lambda _call, _side: None, like=like)

    def _start(self, kubeconfig: Path) -> None:
        kubeconfig.parent.mkdir(parents=True, exist_ok=True)
        kubeconfig.write_text(json.dumps(_KUBECONFIG))
        self._processes = [asyncio.create_task(self._run_manager()), asyncio.create_task(self._run_worker())]

    async def _run_manager(self) -> None:
        async with KubeClient(ClusterConfig(_SERVER), component="manager") as client:
            events = EventRecorder(client, instance="manager")
            controllers = build_controllers(
                client,
                cache=self._home / "cache",
                events=events,
                require_leader=lambda: None,
                allow_file=True,
                git=_LocalGit(),
                devices=self.options,
            )
            async with controllers.syncs:
                await asyncio.gather(events.run(), run_controllers(controllers, until=()))

    async def _run_worker(self) -> None:
        async with KubeClient(ClusterConfig(_SERVER), component="device-worker-network") as client:
            while (obj := await FakeDeviceWorkers(client, namespace=NAMESPACE).run_pod(_WORKER)) is None:
                await asyncio.sleep(1)
            await mark_silent_nodes(client, SWITCHES)
            pod = parse_pod(obj)
            self._monkeypatch.setenv(ENV_PACKED_STORAGE, "true" if pod.packs else "false")
            identity = WorkerIdentity(f"system:serviceaccount:{NAMESPACE}:{pod.account}", pod.name, pod.uid)
            self._monkeypatch.setattr(device_worker, "fetch_identity", lambda _client: _call(lambda: identity))
            settings = DeviceWorkerSettings(
                plane="network",
                namespace=NAMESPACE,
                template_digest=pod.digest,
                journal_dir=self._home / "journal",
                spool_dir=self._home / "spool",
                start_spread=0,
                history=HISTORY_LOCAL,
            )
            metrics = DeviceMetrics()
            context = await device_worker.build_worker_context(client, settings, counted=metrics.count)
            with device_worker.open_journal(settings) as journal:
                worker = device_worker.build_plane_worker(context, settings, journal)
                await device_worker.add_config_controller(worker, settings, metrics).run()

    def close(self) -> None:
        while tasks := asyncio.all_tasks(self.loop):
            self.loop.run_until_complete(cancel_tasks(*tasks))
        self.loop.close()


class PackedCampusSystem(CampusSystem):
    """A local system with `--packed-storage`."""

    options = replace(_OPTIONS, packed_storage=True)

    def list_packed(self) -> list[str]:
        """Return the names of the configurations whose source is stored packed."""
        configs = self.api.store.all((CONFIG_GROUP, "iosxeconfigs"))
        return [obj["metadata"]["name"] for _, obj in configs if PACKED_KEY in obj["spec"]["source"]["inline"]]


class _VirtualClock(LoopClock):
    """It also tells the time while the loop does not run."""

    def __init__(self, loop: VirtualLoop) -> None:
        self._loop = loop

    def boot_s(self) -> float:
        return self._loop.time()


class _SharedRunner(contextlib.nullcontext):
    """An `asyncio.Runner` that leaves its loop open."""

    def __init__(self, loop: VirtualLoop) -> None:
        super().__init__(self)
        self.run = loop.run_until_complete
        self.get_loop = lambda: loop


class _Forgetful(list):
    def append(self, _entry: Any) -> None:
        """Keep no audit log."""


async def mark_silent_nodes(client: KubeClient, names: Iterable[str]) -> None:
    """Do what Kubernetes' node controller does with Nodes that never had a heartbeat. The cabling is read after that."""
    now = to_rfc3339(client.clock.wall())
    ready = {"type": "Ready", "status": "Unknown", "reason": "NodeStatusNeverUpdated"}
    status = {"conditions": [{**ready, "lastHeartbeatTime": now, "lastTransitionTime": now}]}
    for name in names:
        await client.patch_merge(f"/api/v1/nodes/{name}", {"status": status}, subresource="status")


async def _call(function, *arguments):
    return function(*arguments)


@cache
def _install_product() -> Snapshot:
    """Return a store with the manifests of a local system, except the admission policies, which it cannot run."""
    api = ApiServer(now=lambda: BEGIN, lag=0)
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}

    async def install() -> None:
        async with direct_client(api, component="install", clock=LoopClock()) as client:
            mapper = RestMapper(client)
            for obj in (*load_product_objects(), namespace, *load_topology_objects(NAMESPACE)):
                if obj["kind"] != "Deployment" and not obj["kind"].startswith("ValidatingAdmission"):
                    is_policy = obj["metadata"]["name"] == _OPTIONS.policy
                    await force_apply(client, mapper, obj=build_local_policy(obj) if is_policy else obj, manager="up")

    run_virtually(install())
    return api.snapshot()


@contextlib.contextmanager
def open_campus_system(home: Path, seed: int, build: Callable[..., Any] = CampusSystem) -> Iterator[Any]:
    """Yield the system of a new user with an empty checkout. `onboard` starts its manager and worker."""
    with pytest.MonkeyPatch.context() as monkeypatch:
        add_known_hosts(home, f"* {HOST_KEY}\n")
        system = build(home, become_new_user(home, monkeypatch), seed, monkeypatch)
        system.replace_surroundings()
        wrapper = structlog.make_filtering_bound_logger("info")
        with configured_logs(processors=[system.record_log], wrapper_class=wrapper), contextlib.closing(system):
            yield system
