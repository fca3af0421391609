"""Benchmark a fleet on the real API server, and then the real workers of one namespace.

No controller-manager runs, so fake workers create the worker Pods and do their job until the real workers start. Those
talk to simulated switches on loopback, all in one process.
"""

import asyncio
import json
import sys
import time
from collections.abc import Iterable, Sequence
from contextlib import AsyncExitStack, suppress
from pathlib import Path
from typing import Any

import aiohttp

from gitops_ctl.api.names import PRODUCT_MANAGER
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.model.names import HOSTNAME
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.server.processes import ProcessGroup, ProcessSpec, read_log_tail
from gitops_ctl.server.workers.device import WorkerHost, wait_for_worker_pod, write_token_kubeconfig
from gitops_ctl.workflows.bootstrap.manifests import force_apply
from tests.support.devices.nodes.fake_workers import FakeDeviceWorkers
from tools.bench.devices import FRESHNESS_S, HEARTBEAT_S, Site, collection, is_ready
from tools.bench.environment import MANAGER_AGENT, BenchEnvironment
from tools.bench.figures import Figure, Report, Target
from tools.bench.idle_fleet import MOST_MIB, OPTIONS, Rest, free_address, freezes, rest_figures, until
from tools.bench.process import cpu_s, descriptors, rss_mib, threads

Tree = dict[str, Any]
_WRITES = ("create", "update", "patch", "delete")
_BINDINGS = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings"
_RULES = ("rollout-status", "rollout-blocks", "device-nodes", "device-workloads", "device-accounts")
_WIDTH = 16
PLANES = ("network", "node")
_DUTIES = {"network": "sample", "node": "node"}


class FakeWorkers(FakeDeviceWorkers):
    """Plays both workers of a namespace until the real ones start. Its devices share one Secret."""

    answers = True
    _shared: dict[str, str] | None = None

    async def _versions(self, device: Any) -> dict[str, str]:
        if self._shared is None:
            self._shared = await super()._versions(device)
        return self._shared

    async def _beat(self, device: Any, pod: Tree, versions: dict[str, str]) -> None:
        if self.answers:
            await super()._beat(device, pod, versions)

    async def _report(self, device: Any, pod: Tree, versions: dict[str, str]) -> None:
        if self.answers:
            await super()._report(device, pod, versions)


class RealFleet:
    """One fleet in the benchmark environment."""

    def __init__(self, made: BenchEnvironment, site: Site) -> None:
        self.made = made
        self.site = site
        self._workers = {name: FakeWorkers(made.client, namespace=name) for name in site.spaces}

    async def install(self) -> None:
        """Rights, namespaces, policy, Secrets and devices."""
        client = self.made.client
        mapper = RestMapper(self.made.client)
        for name in self.site.spaces:
            tree: Tree = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
            await client.create("/api/v1/namespaces", tree)
        for desired in self.site.chart():
            await force_apply(client, mapper, obj=desired, manager=PRODUCT_MANAGER)
        policy, _ = self.site.policy()
        await self._create((policy, *map(self.site.secret, self.site.spaces)))
        await self._create(self.site.devices())

    async def let_stand_ins_in(self) -> None:
        """After the manager's admission check, remove the policies that require a worker's token or a plan from Git."""

        async def has_begun() -> bool:
            return bool((await self.made.client.list_all("/api/v1/nodes")).items)

        await until(has_begun, "the manager makes Nodes", limit_s=120.0)
        for name in _RULES:
            await self.made.client.delete(f"{_BINDINGS}/gitops-ctl-{name}")

    async def _create(self, trees: Iterable[Tree]) -> None:
        waiting = iter(trees)

        async def work() -> None:
            for tree in waiting:
                await self.made.client.create(collection(tree), tree)

        async with asyncio.TaskGroup() as group:
            for _ in range(_WIDTH):
                group.create_task(work())

    async def step(self) -> None:
        """Do the fake workers' due writes; the next step retries any that fail."""

        async def one(workers: FakeWorkers) -> None:
            with suppress(GitopsError):
                await workers.step()

        await asyncio.gather(*map(one, self._workers.values()))

    async def work(self) -> None:
        """Write heartbeats at the real workers' interval."""
        while True:
            began = time.monotonic()
            await self.step()
            await asyncio.sleep(max(0.0, HEARTBEAT_S - (time.monotonic() - began)))

    async def devices(self) -> list[Any]:
        pages = [
            await self.made.client.list_all(collection({**_KIND, "metadata": {"namespace": name}}))
            for name in self.site.spaces
        ]
        return [tree for page in pages for tree in page.items]

    async def until_ready(self) -> None:
        """Run the fake workers until every device is ready."""

        async def are_ready() -> bool:
            await self.step()
            return all(map(is_ready, await self.devices()))

        await until(are_ready, f"{self.site.count} devices are ready", poll_s=1.0)

    async def rest(self, window_s: float) -> Rest:
        """Measure one idle period."""
        before = observed(await self.devices())
        pid = self.made.manager_pid
        self.made.audit.mark()
        used = cpu_s(pid)
        began = time.monotonic()
        await asyncio.sleep(window_s)
        share = (cpu_s(pid) - used) / (time.monotonic() - began) * 100
        counts = self.made.audit.counts(MANAGER_AGENT)
        after = observed(await self.devices())
        # Devices whose evidence was renewed after the window are too many here by as many as were renewed while we listed.
        renewed = min(renewals(before, after), counts.get("patch ciscodevices/status", 0))
        others = {name: count for name, count in counts.items() if is_write(name)}
        others["patch ciscodevices/status"] = others.get("patch ciscodevices/status", 0) - renewed
        return Rest(renewed, {n: c for n, c in others.items() if c}, share, rss_mib(pid), rss_mib(pid, peak=True))

    async def _police_nodes(self) -> None:
        """Bind the Node policy again for the first namespace, because the real node worker requires it."""
        desired = ("ValidatingAdmissionPolicyBinding", "gitops-ctl-device-nodes")
        (binding,) = [item for item in self.site.chart() if (item["kind"], item["metadata"]["name"]) == desired]
        selector = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": _with_switches(self.site)}]}
        spec = {**binding["spec"], "matchResources": {"objectSelector": selector}}
        await self.made.client.create(_BINDINGS, {**binding, "spec": spec})

    async def start_workers(self, family: ProcessGroup, directory: Path, *, log: Sequence[str]) -> dict[str, str]:
        """Start the real workers of the first namespace and return their metrics addresses."""
        namespace = self.site.spaces[0]
        metrics = {plane: free_address() for plane in PLANES}
        options = {plane: (f"--metrics-address={metrics[plane]}", *log) for plane in PLANES}
        place = WorkerHost(namespace, directory, {"PYTHONDONTWRITEBYTECODE": ""}, options)
        self._workers[namespace].answers = False
        await self._police_nodes()
        for plane in PLANES:
            pod = await wait_for_worker_pod(self.made.client, namespace=namespace, plane=plane)
            kubeconfig = await write_token_kubeconfig(
                self.made.client,
                pod,
                namespace=namespace,
                server=self.made.plane.url,
                ca=self.made.plane.directory.certs / "ca.crt",
                path=directory / f"worker-{plane}.kubeconfig",
            )
            await family.spawn(place.build_process(plane, pod, kubeconfig=kubeconfig))
        return metrics


_KIND = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice"}


def observed(devices: Iterable[Any]) -> dict[str, str]:
    """When the evidence of each device was renewed last, by its UID."""
    return {
        tree["metadata"]["uid"]: tree["status"].get("healthObservation", {}).get("observedAt", "") for tree in devices
    }


def renewals(before: dict[str, str], after: dict[str, str]) -> int:
    """How many renewals in between can have been due: one for each third of the limit by which evidence has become younger."""
    gains_s = ((from_rfc3339(at) - from_rfc3339(before[uid])).total_seconds() for uid, at in after.items())
    return sum(int(gain_s // (FRESHNESS_S / 3)) for gain_s in gains_s)


def is_write(name: str) -> bool:
    """Whether a request, by verb and resource, is a write that counts."""
    verb, _, resource = name.partition(" ")
    return verb in _WRITES and resource not in ("leases", "events")


def count_observations(text: str, duty: str) -> float:
    """Count the successful observations of one periodic task in a worker's metrics text."""
    start = f'gitops_ctl_device_worker_looks_total{{duty="{duty}",result="success"}}'
    return sum(float(line.rpartition(" ")[2]) for line in text.splitlines() if line.startswith(start))


async def on_real_server(report: Report, made: BenchEnvironment, *, site: Site, window_s: float) -> None:
    """Measure adoption, an idle period, planning a rollout, and the workers of one namespace."""
    directory = made.directory / "workers"
    async with AsyncExitStack() as stack:
        switches = ProcessGroup()
        workers = ProcessGroup()
        stack.push_async_callback(switches.stop)
        stack.push_async_callback(workers.stop)
        result = await _switched_on(switches, directory, site)
        fleet = RealFleet(made, Site(site.namespaces, site.each, site.targets, result["ports"], result["login"]))
        await fleet.install()
        began = time.monotonic()
        await made.start_manager(*OPTIONS)
        await fleet.let_stand_ins_in()
        await fleet.until_ready()
        report.add(Figure(f"{site.count} devices on the real server, taken up", "s", (time.monotonic() - began,)))
        working = asyncio.create_task(fleet.work())
        stack.callback(working.cancel)
        await _still(fleet)
        rest = await fleet.rest(window_s)
        rest_figures(report, rest, where="(real server)", count=site.count, window_s=window_s)
        await freezes(report, made.client, site, pid=made.manager_pid)
        try:
            await _workers(report, fleet, workers, directory, window_s=window_s)
        except Exception as error:
            logs = sorted((directory / "logs").glob("worker-*.log"))
            error.add_note("\n".join(read_log_tail(log, lines=10) for log in logs))
            raise
        await made.stop_manager()


def _with_switches(site: Site) -> list[str]:
    return [tree["metadata"]["name"] for tree in site.devices() if tree["metadata"]["namespace"] == site.spaces[0]]


async def _switched_on(family: ProcessGroup, directory: Path, site: Site) -> dict[str, Any]:
    ready = directory / "switches-ready.json"
    job = {"folder": str(directory), "names": _with_switches(site), "ready": str(ready)}
    await asyncio.to_thread(_written, directory / "switches.json", job)
    argv = (sys.executable, "-m", "tools.bench.switches", str(directory / "switches.json"))
    await family.spawn(ProcessSpec("switches", argv, directory / "switches.log"))
    await until(ready.exists, "the switches answer")
    result: dict[str, Any] = json.loads(await asyncio.to_thread(ready.read_text))
    return result


def _written(file: Path, job: Tree) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(job))


async def _still(fleet: RealFleet) -> None:
    """Wait until the writes for the last ready device have finished."""

    async def wrote_evidence_only() -> bool:
        rest = await fleet.rest(5.0)
        return not rest.others

    await until(wrote_evidence_only, "nothing but evidence is written", limit_s=300.0)


async def _workers(report: Report, fleet: RealFleet, family: ProcessGroup, directory: Path, *, window_s: float) -> None:
    """Measure memory and CPU of both workers after each device has been observed."""
    count = fleet.site.each
    metrics = await fleet.start_workers(family, directory, log=("--log-level=warning",))
    for plane in PLANES:
        await _wait_for_observations(metrics[plane], _DUTIES[plane], count)
    used = {plane: cpu_s(family.pids[f"worker-{plane}"]) for plane in PLANES}
    began = time.monotonic()
    await asyncio.sleep(window_s)
    took = time.monotonic() - began
    for plane in PLANES:
        pid = family.pids[f"worker-{plane}"]
        what = f"worker of {count} devices, {plane} plane"
        report.counts[f"{what}: threads and descriptors"] = [threads(pid), descriptors(pid)]
        share = (cpu_s(pid) - used[plane]) / took * 100
        report.add(
            Figure(f"{what}, memory", "MiB", (rss_mib(pid),), target=Target(MOST_MIB)),
            Figure("the same, most since the start", "MiB", (rss_mib(pid, peak=True),), target=Target(MOST_MIB)),
            Figure("the same, CPU at rest", "%", (share,)),
        )


async def _wait_for_observations(address: str, duty: str, count: int) -> None:
    async def looked() -> bool:
        try:
            async with aiohttp.ClientSession() as session, session.get(f"http://{address}/metrics") as response:
                return count_observations(await response.text(), duty) >= count
        except aiohttp.ClientError:
            return False  # it does not listen yet

    await until(looked, f"{count} looks for {duty}", poll_s=1.0)
