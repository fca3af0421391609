"""The local system of the campus simulation, with both workers, for upgrades that take days.

To keep that cheap, long timers fire together on a coarse grid, routine reads are rarer and timeouts shorter than by
default, and the hours in which nothing is due are skipped. The workers serve only the switches that have a simulator.
"""

import asyncio
import contextlib
import contextvars
import math
import subprocess
from dataclasses import replace
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.people import PEOPLE_NAMESPACE
from gitops_ctl.app import device_worker
from gitops_ctl.app.device_worker_settings import DeviceWorkerSettings
from gitops_ctl.cli.upgrade import image_copy, planning
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.model import health
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.devices.upgrades.explain.progress import rollout_summary
from gitops_ctl.devices.upgrades.explain.standing import decide_standing
from gitops_ctl.devices.worker.identity import WorkerIdentity
from gitops_ctl.devices.worker.node.admission_check import NodeAdmissionCheck
from gitops_ctl.devices.worker.node.worker import NodeTasks
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming
from gitops_ctl.kube.telemetry.device_worker_metrics import DeviceMetrics
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.device import parse_pod
from gitops_ctl.workflows.upgrade import live
from tests.doubles.apiserver import custom
from tests.support.devices.campus import system
from tests.support.devices.campus.system import _SERVER, NAMESPACE, CampusSystem, CommandResult, _call, _VirtualClock
from tests.support.devices.nights.network import SimulatedCampus
from tests.support.devices.nights.scripted import PODS, ScriptedWorkers
from tests.support.devices.nights.shortcuts import Shortcuts
from tests.support.devices.nodes.fake_workers import FakeDeviceWorkers
from tests.support.simulation.loop import VirtualLoop

_ACCOUNTS = {"network": "gitops-ctl-network-management", "node": "gitops-ctl-app-hosting"}
_GRID_S = 60.0
_SHORT_S = 4.0
_EVIDENCE_S = 3600
_WATCH_S = 30 * 24 * 3600.0
_IDENTITY: contextvars.ContextVar[WorkerIdentity] = contextvars.ContextVar("identity")


class _CoarseLoop(VirtualLoop):
    """Delays each long timer to the next point of a grid."""

    def call_at(self, when: float, callback: Any, *arguments: Any, context: Any = None) -> asyncio.TimerHandle:
        if when - self.now_s > _SHORT_S:
            when = math.ceil(when / _GRID_S) * _GRID_S
        return super().call_at(when, callback, *arguments, context=context)


class NightsSystem(CampusSystem):
    """A local system and a terminal beside a campus."""

    build_loop = _CoarseLoop
    options = replace(CampusSystem.options, history="", resync_s=300.0)

    def __init__(self, home: Path, checkout: Path, seed: int, monkeypatch: pytest.MonkeyPatch, **campus: int) -> None:
        super().__init__(home, checkout, seed, monkeypatch)
        self.campus = SimulatedCampus(clock=_VirtualClock(self.loop), seed=seed, **campus)
        self.scripted_workers = ScriptedWorkers(self.campus, self.api.store, _VirtualClock(self.loop))
        self._directory = SystemDirectory(home)
        people = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": PEOPLE_NAMESPACE, "uid": "people"}}
        self.api.store.put(("", "namespaces"), ("", PEOPLE_NAMESPACE), people)

        # Without their owner, the garbage collector would take the workers' Pods, and each soak would begin anew.
        for name in (f"{account}-1" for account in _ACCOUNTS.values()):
            owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": name, "uid": "rs"}}
            self.api.store.put(("apps", "replicasets"), (NAMESPACE, name), owner)

    @property
    def now(self) -> datetime:
        return _VirtualClock(self.loop).wall()

    def skip_to(self, time: datetime) -> None:
        """Let the time pass at once, as on a server that was suspended."""
        self.loop.now_s += max(0.0, (time - self.now).total_seconds())

    def run(self, *arguments: str, typed: str = "") -> CommandResult:
        self.scripted_workers.read_again_if_down()
        return super().run(*arguments, typed=typed)

    def git(self, *arguments: str) -> None:
        subprocess.run(["git", *arguments], cwd=self.checkout, check=True)

    def read_standing(self) -> str:
        """Return what `upgrade` would say of the newest rollout, without the cost of that command."""
        stored = (obj for _, obj in self.api.store.all(("ops.cisco.vk", "iosxesoftwarerollouts")))
        return decide_standing(rollout_summary(max(stored, key=lambda obj: obj["metadata"]["creationTimestamp"]), {}))

    def restart(self, *, after_s: float) -> None:
        """End the manager and the workers wherever they are, and start them again, the workers in new Pods."""
        self.note("the server restarts")
        self.loop.run_until_complete(cancel_tasks(*self._processes))
        for key, _ in self.api.store.all(PODS):
            self.api.store.remove(PODS, key)
        self.loop.now_s += after_s
        self.loop.run_until_complete(_call(self._start, self._kubeconfig))

    def replace_surroundings(self) -> None:
        super().replace_surroundings()
        patch = self._monkeypatch.setattr
        patch(NetconfClient, "_open", lambda _client, endpoint: self.campus.open_session(endpoint))
        patch(device_worker, "SshShell", self.campus.open_shell)
        patch(device_worker, "fetch_identity", lambda _client: _call(_IDENTITY.get))
        patch(NodeAdmissionCheck, "require", lambda _check, _path: asyncio.sleep(0))
        patch(image_copy, "find_system_at", lambda *_where: self._directory)
        patch(planning, "list_missing_rollout_rights", lambda _client, **_account: _call(list))
        patch(live, "_POLL_S", 3.0)

        # A watch lasts until its process ends, and gets no bookmarks.
        lasting = InformerTiming(idle_s=2 * _WATCH_S, stream_s=(_WATCH_S, _WATCH_S), safety_s=(_WATCH_S, _WATCH_S))
        build = Informer.__init__
        patch(Informer, "__init__", lambda *arguments, **options: build(*arguments, **options | {"timing": lasting}))
        patch(system, "Streams", partial(system.Streams, bookmark_s=_WATCH_S))

        # The schemas have their own tests, and checking a large rollout at each write would take most of the time.
        # But a device is only recreated for its spare because the server refuses another serial number.
        list_problems = custom.problems

        def check_new_chassis(schema: Any, new: Any, old: Any, **options: Any) -> Any:
            serials = {get_str(obj, "spec", "physicalIdentity") for obj in (new, old or new)}
            return list_problems(schema, new, old, **options) if len(serials) > 1 else ()

        patch(custom, "problems", check_new_chassis)

        build_plan = planning.build_plan

        def build_cheap_plan(*arguments: Any) -> Any:
            plan: Any = build_plan(*arguments)
            plan["health"]["maxObservationAgeSeconds"] = _EVIDENCE_S
            plan["health"]["comparison"]["convergenceSeconds"] = 120
            return plan

        patch(planning, "build_plan", build_cheap_plan)
        patch(health, "DEFAULT_OBSERVATION_AGE_S", _EVIDENCE_S)
        self._limit_workers()
        if self.campus.scripted:
            Shortcuts(self.api, self.campus.scripted, patch).take()

    def _limit_workers(self) -> None:
        """Keep the workers from the scripted switches. A switch that is down is read as often as by default."""
        update_status = NodeTasks._update_status

        async def update_simulated(tasks: NodeTasks) -> float | None:
            name = tasks.context.key.name
            if name in self.campus.scripted:
                return None
            delay_s = await update_status(tasks)
            return delay_s if delay_s is None or self.campus.is_reachable(name) else _GRID_S

        self._monkeypatch.setattr(NodeTasks, "_update_status", update_simulated)
        self._monkeypatch.setattr(WorkerShare, "has", lambda _share, name: name not in self.campus.scripted)

    def _start(self, kubeconfig: Path) -> None:
        self._kubeconfig = kubeconfig
        super()._start(kubeconfig)

    async def _run_worker(self) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(self._keep_running("network"))
            group.create_task(self._keep_running("node"))
            group.create_task(self._collect_garbage())
            group.create_task(self.scripted_workers.run())

    async def _collect_garbage(self) -> None:
        """Collect now and then, and at once while a deletion waits for it, as that of a replaced device does."""
        is_awaited = asyncio.Event()

        def notice(change: Any) -> None:
            if "foregroundDeletion" in change.last["metadata"].get("finalizers", ()):
                is_awaited.set()

        self.api.store.listeners.append(notice)
        while True:
            self.api.collect()
            is_awaited.clear()
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(is_awaited.wait(), 5 * _GRID_S)

    async def _keep_running(self, plane: str) -> None:
        """Run a worker while its Deployment has a Pod, as the server does."""
        deployments = ("apps", "deployments")
        changed = asyncio.Event()
        self.api.store.listeners.append(lambda change: change.collection == deployments and changed.set())

        uid = ""
        running: list[asyncio.Task] = []
        async with KubeClient(ClusterConfig(_SERVER), component=f"device-worker-{plane}") as client:
            try:
                while True:
                    changed.clear()
                    obj = await FakeDeviceWorkers(client, namespace=NAMESPACE).run_pod(_ACCOUNTS[plane])
                    if (obj["metadata"]["uid"] if obj else "") != uid:
                        await cancel_tasks(*running)
                        uid = obj["metadata"]["uid"] if obj else ""
                        running = [asyncio.create_task(self._run_pod(client, plane, obj))] if obj else []
                    with contextlib.suppress(TimeoutError):
                        await asyncio.wait_for(changed.wait(), 5 * _GRID_S)
                    for task in running:
                        assert not task.done(), task.result()
            finally:
                await cancel_tasks(*running)

    async def _run_pod(self, client: KubeClient, plane: Any, obj: Any) -> None:
        pod = parse_pod(obj)
        _IDENTITY.set(WorkerIdentity(f"system:serviceaccount:{NAMESPACE}:{pod.account}", pod.name, pod.uid))
        settings = DeviceWorkerSettings(
            plane=plane,
            namespace=NAMESPACE,
            template_digest=pod.digest,
            journal_dir=self._home / "journal",
            spool_dir=self._home / "spool",
            image_dir=self._directory.images,
            evidence_freshness=_EVIDENCE_S,
            worker_poll=_GRID_S,
            preflight_interval=24 * 3600,
            secret_interval=24 * 3600,
            heartbeat_interval=_EVIDENCE_S / 3,
            node_lease_interval=24 * 3600,
            start_spread=0,
        )
        metrics = DeviceMetrics()
        context = await device_worker.build_worker_context(client, settings, counted=metrics.count)
        with device_worker.open_journal(settings) as journal:
            worker = device_worker.build_plane_worker(context, settings, journal)
            await device_worker.add_config_controller(worker, settings, metrics).run()
