"""Run the scheduling controller on the in-memory API server and virtual time, with fake Kueue and NFD.

The controller can be stopped, or killed at any write, and restarted. Workloads have no Job: an evicted one releases its
reservation immediately, unless `clings` is set.
"""

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator, Callable, Coroutine, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from gitops_ctl.clusters.scheduling.controller import SchedulingController
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.validation.queues import build_initial_apply, move_requests_to_annotations
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import ApiRequest
from gitops_ctl.kube.runtime.controller import RetryIntervals
from tests.doubles.apiserver.api import ApiServer, Snapshot
from tests.doubles.apiserver.direct import Side, direct_client
from tests.doubles.apiserver.request import Request
from tests.doubles.kueue import KueueStandIn, Variant, variant_crds
from tests.doubles.nfd import NfdStandIn
from tests.doubles.peer_crds import install, nfd_crds
from tests.support.clocks import ShiftedClock
from tests.support.clusters.scheduling.kueue import BASE, eviction_finished, local_queue, workload
from tests.support.kube.verbs import WRITE_VERBS
from tests.support.simulation.loop import LoopClock, run_virtually

Tree = dict[str, Any]
SOURCE_CRD = Path(__file__).resolve().parents[4] / "schemas" / "crds" / "worker.gpustack.ai_topologysources.yaml"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
SOURCES = "/apis/worker.gpustack.ai/v1alpha1/topologysources"
NODES = "/api/v1/nodes"
QUEUES, FLAVORS, TOPOLOGIES = (f"{BASE}/{plural}" for plural in ("clusterqueues", "resourceflavors", "topologies"))
WORKLOADS = f"{BASE}/namespaces/team/workloads"
REGION, ZONE, RACK = (f"topology.gpustack.ai/{name}" for name in ("region", "zone", "rack"))
PROFILE = "topology.gpustack.ai/profile"
CPU = "general.feature.gpustack.ai/amd-25"
GPU = "acceleratable.feature.gpustack.ai/nvidia-a10g"
HARDWARE = {
    "gpustack.ai/managed": "true",
    "kubernetes.io/os": "linux",
    "kubernetes.io/arch": "amd64",
    CPU: "true",
    f"{CPU}.count": "4",
}
POOL = {
    "resource.gpustack.ai/type": "instancetypes",
    "kubernetes.io/os": "linux",
    "kubernetes.io/arch": "amd64",
    "feature.gpustack.ai/acceleratable": "false",
    CPU: "true",
}
HOSTNAME_ONLY = "fnv64-87bf574bea2a4f23"
ZONED, RACKED = "fnv64-29c7d645fad688b1", "fnv64-dde125aa4572179a"
"""Profiles of host name; region, zone; region, zone, rack."""


def flavor_name(profile: str, *, count: int = 4) -> str:
    """The CPU flavor of the Nodes here."""
    return f"gpustack--amd-25-linux-amd64-{count}c-{profile}"


class Crash(BaseException):
    """Simulates the death of the process."""


class SchedulingHarness:
    """One cluster.

    Attributes:
        warnings: the Warning events, as (reason, name of the object, note).
        manager_clock: the manager's own clock, whose wall time may be wrong.
    """

    def __init__(
        self,
        *,
        kueue: bool = True,
        nfd: bool = True,
        base: Snapshot | None = None,
        variant: Variant = Variant.V0_17,
    ) -> None:
        """`base` is what the server has at the beginning, instead of definitions only."""
        self.clock = LoopClock()
        self.api = ApiServer(now=self.clock.wall, lag=0)
        self.api.restore(base or _prepared(kueue=variant if kueue else None, nfd=nfd))
        self.kueue, self.nfd = KueueStandIn(self.api, variant=variant), NfdStandIn(self.api)
        self.warnings: list[tuple[str, str, str]] = []
        self.writes: list[ApiRequest] = []
        self.clings = False
        self.manager_clock = ShiftedClock(self.clock)
        self.crash_at: Callable[[ApiRequest, Side], bool] = lambda _call, _side: False
        self.controller: SchedulingController | None = None
        self._running: asyncio.Task[None] | None = None
        self._client: KubeClient | None = None

    @contextlib.asynccontextmanager
    async def living(self) -> AsyncIterator[SchedulingHarness]:
        """With Kueue and NFD at work; whatever runs at the end is stopped."""
        self.admin = direct_client(self.api, component="admin", clock=self.clock)
        async with self.admin:
            others = [
                asyncio.create_task(self.kueue.run(self.clock)),
                asyncio.create_task(self.nfd.run(self.clock)),
                asyncio.create_task(self._stop_evicted()),
            ]
            try:
                yield self
            finally:
                await self.stop()
                for task in others:
                    task.cancel()
                await asyncio.gather(*others, return_exceptions=True)

    # -- the controller -------------------------------------------------------------------------------------------

    async def start(self, options: SchedulingOptions | None = None, **more: Any) -> SchedulingController:
        """A manager leads. Without `options` it needs no consent, so that a label change starts a drain."""
        options = options or SchedulingOptions(require_drain_approval=False)
        self._client = direct_client(self.api, component="manager", clock=self.manager_clock, point=self._point)
        await self._client.__aenter__()
        self.controller = SchedulingController(
            self._client, options=options, emit=self._tell, pace=RetryIntervals(blocked_s=5.0, bug_s=5.0), **more
        )
        self._running = asyncio.create_task(self.controller.run())
        return self.controller

    async def stop(self) -> None:
        """It ends in order."""
        if self.controller is not None and self._running is not None and self._client is not None:
            self.controller.stop()
            with contextlib.suppress(BaseExceptionGroup):
                await self._running
            await self._client.__aexit__(None, None, None)
        self.controller = self._running = None

    async def crashed(self, *, timeout_s: float = 600.0) -> bool:
        """Wait until the process died; False when it came to rest first."""
        assert self._running is not None
        done, _ = await asyncio.wait({self._running}, timeout=timeout_s)
        if done:
            assert isinstance(self._running.exception(), BaseExceptionGroup)
        return bool(done)

    def _point(self, call: ApiRequest, side: Side) -> None:
        is_write = call.verb in WRITE_VERBS
        if is_write and side == "after":
            self.writes.append(call)
        if is_write and self.crash_at(call, side):
            raise Crash

    def _tell(self, obj: Any, kind: str, reason: str, note: str) -> None:
        if kind == "Warning":
            self.warnings.append((reason, obj["metadata"]["name"], note))

    # -- the cluster ----------------------------------------------------------------------------------------------

    async def put(self, obj: Tree) -> Tree:
        """Apply an object as an administrator."""
        made: Any = await self.admin.apply(path_of(obj), obj, manager="admin", force=True)
        return dict(made)

    async def node(self, name: str, **labels: str) -> Tree:
        """A Ready Node with hardware labels; `labels` are those of the inventory, by their short names."""
        topology = {f"topology.gpustack.ai/{key}": value for key, value in labels.items()}
        obj = await self.put(
            {
                "apiVersion": "v1",
                "kind": "Node",
                "metadata": {
                    "name": name,
                    "annotations": {"example.net/rack": "any"},
                    "labels": {**HARDWARE, "kubernetes.io/hostname": name, **topology},
                },
            }
        )
        amounts = {"cpu": "4", "pods": "110"}
        ready = {"type": "Ready", "status": "True", "reason": "KubeletReady"}
        status = {"capacity": amounts, "allocatable": amounts, "conditions": [ready]}
        await self.admin.patch_merge(f"{NODES}/{name}", {"status": status}, subresource="status")
        await self.admin.patch_merge(f"{NODES}/{name}", {"spec": {"taints": None}})
        return obj

    async def label(self, node: str, **labels: str | None) -> None:
        """Other inventory labels."""
        named = {f"topology.gpustack.ai/{key}": value for key, value in labels.items()}
        await self.admin.patch_merge(f"{NODES}/{node}", {"metadata": {"labels": named}})

    async def source(self, *levels: str, name: str = "hall", **spec: Any) -> None:
        """A source over labels that are on the Nodes already."""
        await self.put(
            {
                "apiVersion": "worker.gpustack.ai/v1alpha1",
                "kind": "TopologySource",
                "metadata": {"name": name},
                "spec": {"nodeSelector": {}, "levels": list(levels), **(spec or {"nodeLabels": {}})},
            }
        )

    async def queue(self, name: str = "cpu", *, labels: Tree | None = None, **spec: Any) -> None:
        """A managed queue as a Sync creates it, with a LocalQueue."""
        document: Tree = {
            "apiVersion": "kueue.x-k8s.io/v1beta2",
            "kind": "ClusterQueue",
            "metadata": {"name": name, "labels": POOL if labels is None else labels},
            "spec": {"namespaceSelector": {}, **spec},
        }
        path = f"{QUEUES}/{name}"
        if await self.admin.find(path) is None:
            await self.admin.apply(path, build_initial_apply(document), manager="gitops-ctl-scheduling", force=True)
        await self.git(document)
        leading = local_queue(name, name)
        await self.put({**leading, "metadata": {"name": name, "namespace": "team"}})

    async def git(self, document: Tree) -> None:
        """What a Sync applies of a queue's document."""
        path = f"{QUEUES}/{document['metadata']['name']}"
        await self.admin.apply(path, move_requests_to_annotations(document), manager="gitops-ctl", force=True)

    async def workload(self, name: str, *, queue: str = "cpu", count: int = 1, required: str = "") -> None:
        """A Workload of pods with one CPU each."""
        obj = workload(name, queue, count=count, required=required, cpu="1")
        await self.put({**obj, "metadata": {"name": name, "namespace": "team"}})

    async def get(self, path: str) -> Tree:
        """An object; empty when it is not there."""
        result: Any = await self.admin.find(path)
        return dict(result or {})

    async def names(self, path: str) -> set[str]:
        """The names of all objects of a kind."""
        page: Any = await self.admin.list_all(path)
        return {obj["metadata"]["name"] for obj in page.items}

    async def profile(self, node: str) -> str:
        """The profile label of a Node."""
        obj = await self.get(f"{NODES}/{node}")
        return str(obj["metadata"]["labels"].get(PROFILE, ""))

    async def marks(self, queue: str = "cpu") -> dict[str, str]:
        """Our annotations of a queue, by their short names, with the policy."""
        obj = await self.get(f"{QUEUES}/{queue}")
        annotations: dict[str, str] = obj["metadata"].get("annotations", {})
        result = {key.rpartition("/")[2]: value for key, value in annotations.items()}
        return {**result, "policy": obj["spec"].get("stopPolicy", "")}

    async def quotas(self, queue: str = "cpu") -> dict[str, str]:
        """Flavors and quotas of a queue."""
        obj = await self.get(f"{QUEUES}/{queue}")
        return {
            flavor["name"]: flavor["resources"][0]["nominalQuota"]
            for group in obj["spec"].get("resourceGroups", ())
            for flavor in group["flavors"]
        }

    async def condition(self, queue: str = "cpu") -> str:
        """Status, reason and message of TopologyReady."""
        obj = await self.get(f"{QUEUES}/{queue}")
        result = [each for each in obj.get("status", {}).get("conditions", ()) if each["type"] == "TopologyReady"]
        return f"{result[0]['status']}/{result[0]['reason']}: {result[0]['message']}" if result else ""

    async def reserved(self, name: str) -> dict[str, str]:
        """The flavors in which a Workload has its reservation."""
        obj = await self.get(f"{WORKLOADS}/{name}")
        admission = obj.get("status", {}).get("admission") or {"podSetAssignments": []}
        return dict(admission["podSetAssignments"][0]["flavors"]) if admission["podSetAssignments"] else {}

    async def until(
        self, holds: Callable[[], Coroutine[Any, Any, Any]], *, what: str, timeout_s: float = 900.0
    ) -> None:
        """Wait for a condition, looking each second of virtual time."""
        end_s = self.clock.boot_s() + timeout_s
        while not await holds():
            if self.clock.boot_s() >= end_s:
                raise AssertionError(f"never: {what}; {await self._state()}")
            await self.clock.sleep(1.0)

    async def until_condition(self, text: str, queue: str = "cpu") -> None:
        """Wait until TopologyReady begins like this."""

        async def holds() -> bool:
            return (await self.condition(queue)).startswith(text)

        await self.until(holds, what=f"TopologyReady of {queue} is {text}")

    async def until_serves(self, quotas: Mapping[str, str], queue: str = "cpu") -> None:
        """Wait until the queue is open with these quotas."""

        async def holds() -> bool:
            marks = await self.marks(queue)
            is_open = marks["policy"] == "None" and "migration-phase" not in marks
            return is_open and await self.quotas(queue) == quotas

        await self.until(holds, what=f"the queue serves {quotas}")
        await self.until_condition("True/Ready", queue)

    async def at_rest(self, seconds: float = 120.0) -> list[ApiRequest]:
        """What the controller writes from now on."""
        before = len(self.writes)
        await self.clock.sleep(seconds)
        return self.writes[before:]

    async def _state(self) -> str:
        obj = await self.get(f"{QUEUES}/cpu")
        return json.dumps({name: obj.get(name) for name in ("metadata", "spec", "status")}, default=str)[:3000]

    async def _stop_evicted(self) -> None:
        while True:
            await self.clock.sleep(2.0)
            for _, obj in () if self.clings else self.api.store.all(("kueue.x-k8s.io", "workloads"), "team"):
                done = eviction_finished(obj)
                if done is not None:
                    name = obj["metadata"]["name"]
                    await self.admin.replace(f"{WORKLOADS}/{name}", done, subresource="status")


@cache
def _prepared(*, kueue: Variant | None, nfd: bool) -> Snapshot:
    """A server with the definitions and two namespaces; made once."""
    api = ApiServer(lag=0)
    own = yaml.load(SOURCE_CRD.read_text(), yaml.CSafeLoader)
    install(api, [own, *(variant_crds(kueue) if kueue is not None else []), *(nfd_crds() if nfd else [])])
    for name in ("gpustack-system", "team"):
        body = json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}).encode()
        assert (
            api.handle(Request("POST", "/api/v1/namespaces", {}, {"content-type": "application/json"}, body)).code
            == 201
        )
    return api.snapshot()


def path_of(obj: Tree) -> str:
    """Where an object of a test lies."""
    plurals = {"Topology": "topologies"}
    group = obj["apiVersion"]
    root = f"/apis/{group}" if "/" in group else f"/api/{group}"
    metadata = obj["metadata"]
    scope = f"/namespaces/{metadata['namespace']}" if "namespace" in metadata else ""
    plural = plurals.get(obj["kind"], f"{obj['kind'].lower()}s")
    return f"{root}{scope}/{plural}/{metadata['name']}"


def with_harness(scenario: Callable[[SchedulingHarness], Coroutine[Any, Any, None]], **more: Any) -> None:
    """Run a scenario in a new cluster, on virtual time."""

    async def run() -> None:
        async with SchedulingHarness(**more).living() as harness:
            await scenario(harness)

    run_virtually(run())


async def hall(harness: SchedulingHarness, *levels: str, options: SchedulingOptions | None = None) -> None:
    """Four Nodes in two zones, a source over their labels, a queue, and the controller at work until the queue serves."""
    for number, zone in enumerate(("a", "a", "b", "b"), start=1):
        await harness.node(f"n{number}", region="north", zone=zone)
    await harness.source(*(levels or (REGION, ZONE)))
    await harness.queue()
    await harness.start(options)

    async def is_open() -> bool:
        return (await harness.condition()).startswith("True/Ready") and (await harness.marks())["policy"] == "None"

    with contextlib.suppress(AssertionError):
        await harness.until(is_open, what="the queue is open", timeout_s=60.0)
