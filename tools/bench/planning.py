"""Run one planning or ledger measurement and print its wall and CPU times as a JSON line.

Usage: `python -m tools.bench.planning NAME JOB.json`, where NAME is one of:

- freeze: the first plan after a start. Evaluates the fleet, reads the targets, freezes and encodes the plan.
- pass: repeated planning, with 1 % of the fleet changed each time.
- parse: the reference for freeze. Parses every object and hashes its canonical encoding.
- loop: the reference for pass. Compares versions, and parses and hashes the targets and their Nodes.
- ledger: transitions of a full ledger, each a compare-and-swap.
- text: the reference for ledger. Parses the same text, changes one field and prints it.

No socket is opened. Objects are stored as JSON bytes and parsed on every read.
"""

import asyncio
import dataclasses
import gc
import json
import os
import sys
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from gitops_ctl.app.fleet_view import ManagedFleet
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.encoding import compact_json
from gitops_ctl.devices.model.ledger.codec import Ledger, Reservation, encode_ledger
from gitops_ctl.devices.nodes.cached import trim_device, trim_node
from gitops_ctl.devices.nodes.caches import TopologyCaches
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.blockers import Blocker
from gitops_ctl.devices.upgrades.fleet_view import FleetView
from gitops_ctl.devices.upgrades.ledger.bootstrap import BoundPolicy
from gitops_ctl.devices.upgrades.ledger.budgets import BudgetLimits, EffectivePolicy, Fleet, ReserveRequest, reserve
from gitops_ctl.devices.upgrades.ledger.store import LedgerRef, LedgerStore
from gitops_ctl.devices.upgrades.ledger.transitions import (
    SettledProof,
    bind_child,
    get_record_acquisition,
    grant,
    settle,
)
from gitops_ctl.devices.upgrades.steps.planning import PlanningDependencies, plan_rollout
from gitops_ctl.kube.runtime.cache import Cache, CacheChange, CacheEntry
from tests.support.devices.model import ledger as records
from tests.support.devices.upgrades import planning as objects
from tools.bench.process import rss_mib

Tree = dict[str, Any]
RECORDS = 256
CYCLE_SEARCH = (50_000, 20, 20)
MARK = {"example.net/campaign": "spring"}
"""What the targets of the plan have in common."""
_ZONES = 40
_LEDGER = LedgerRef("topology-system", "topology-ledger", records.LEDGER_UID)
_GROUP = {
    "name": "all",
    "selector": {"matchLabels": {objects.REGION: "north"}},
    "maxUnavailable": 100,
    "maxConcurrentTransfers": 100,
}


# -- the fleet ---------------------------------------------------------------------------------------------------------


def device_name(number: int) -> str:
    return f"edge-{number:05d}"


def fleet(count: int, *, targets: int) -> Iterator[tuple[Tree, Tree]]:
    """Devices with their Nodes; the targets are spread over the whole list."""
    step = max(count // targets, 1)
    for number in range(count):
        name = device_name(number)
        zone = f"z{number % _ZONES}"
        marked = MARK if number % step == 0 and number // step < targets else {}
        tree = objects.device(name, labels={**objects.labels_of(name, zone=zone), **marked})
        tree["metadata"]["resourceVersion"] = str(1000 + number)
        yield tree, objects.node(tree)


def write_fleet(directory: Path, count: int, *, targets: int) -> None:
    """The fleet as lines of JSON, a device and its Node each."""
    lines = (json.dumps(pair, separators=(",", ":")) for pair in fleet(count, targets=targets))
    (directory / "fleet.jsonl").write_text("".join(f"{line}\n" for line in lines))


class Lap(NamedTuple):
    """The duration of one iteration."""

    wall_s: float
    cpu_s: float


class Watch:
    """A stopwatch that starts when it is created."""

    def __init__(self) -> None:
        self._wall_s = time.perf_counter()
        self._cpu_s = time.process_time()

    def read(self) -> Lap:
        return Lap(time.perf_counter() - self._wall_s, time.process_time() - self._cpu_s)


class Stored:
    """The part of a Kubernetes client that the planner and the ledger use; every read parses again."""

    def __init__(self) -> None:
        self.clock = SystemClock()
        self.texts: dict[str, bytes] = {}

    def put(self, path: str, tree: Tree) -> None:
        self.texts[path] = msgspec.json.encode(tree)

    async def find(self, path: str) -> Tree | None:
        text = self.texts.get(path)
        return None if text is None else msgspec.json.decode(text)

    async def get(self, path: str) -> Tree:
        result: Tree = msgspec.json.decode(self.texts[path])
        return result

    async def list_all(self, _path: str, **_query: str) -> Any:
        return dataclasses.make_dataclass("Page", ["items"])(())

    async def patch_merge(self, path: str, change: Tree, **_how: str) -> Tree:
        """Only `data` is changed; the version grows by one."""
        sent = msgspec.json.decode(msgspec.json.encode(change))
        tree = await self.get(path)
        if sent["metadata"]["resourceVersion"] != tree["metadata"]["resourceVersion"]:
            raise AssertionError("a conflict, where nobody else writes")
        tree["data"].update(sent["data"])
        tree["metadata"]["resourceVersion"] = str(int(tree["metadata"]["resourceVersion"]) + 1)
        self.put(path, tree)
        return tree

    def draw(self) -> float:
        return 0.5


class Planner:
    """The product's planner over caches that hold the fleet as its informers keep it."""

    def __init__(self, directory: Path) -> None:
        client: Any = Stored()
        self.client = client
        self._written = asyncio.Event()
        self.caches = TopologyCaches(client, options=ManagedTopologyOptions())
        self.names: list[str] = []
        for line in (directory / "fleet.jsonl").read_bytes().splitlines():
            for tree in msgspec.json.decode(line):
                self._keep(tree)
        inventory = _Loaded(self.caches, ManagedTopologyOptions())
        self.fleet_view = FleetView(inventory, clock=_At(objects.NOW), on_ready=self._written.set)
        self.rollout = objects.rollout(
            first=(device_name(0),),
            selector={"matchLabels": MARK},
            canaries=[{"name": "c9300", "devices": [device_name(0)]}],
        )
        record = objects.policy_record(riskGroups=[_GROUP])

        async def policy() -> BoundPolicy:
            return BoundPolicy(record, _LEDGER)

        async def no_secrets(_rollout: object) -> Any:
            return {}

        self.ports = PlanningDependencies(client, _At(objects.NOW), policy, self.fleet_view.for_planning, no_secrets)

    def _keep(self, tree: Tree) -> None:
        meta = tree["metadata"]
        if tree["kind"] == "Node":
            self.client.put(f"/api/v1/nodes/{meta['name']}", tree)
            _take(self.caches.nodes.cache, NamespacedName("", meta["name"]), tree, trim_node(tree))
        else:
            path = f"/apis/cisco.vk/v1alpha1/namespaces/{meta['namespace']}/ciscodevices/{meta['name']}"
            self.client.put(path, tree)
            self.names.append(path)
            _take(self.caches.devices.cache, NamespacedName.from_object(tree), tree, trim_device(tree))

    def renew(self, paths: Iterable[str]) -> None:
        """These devices were changed, in a way that leaves the plan as it is."""
        for path in paths:
            tree = msgspec.json.decode(self.client.texts[path])
            tree["metadata"]["resourceVersion"] = str(int(tree["metadata"]["resourceVersion"]) + 100_000)
            tree["metadata"].setdefault("annotations", {})["example.net/seen"] = tree["metadata"]["resourceVersion"]
            self._keep(tree)
            self.names.pop()

    async def plan(self) -> str:
        """Plan until there is a plan; its hash, after it was encoded for publication."""
        while (result := await plan_rollout(self.ports, self.rollout)) is None:
            self._written.clear()
            await self._written.wait()
        if result.frozen is None:
            raise AssertionError(result.problem)
        compact_json(result.status)
        return result.frozen.hash


class _Loaded(ManagedFleet):
    """An informer that is always synced."""

    @property
    def usable(self) -> bool:
        return True


class _At(SystemClock):
    """A clock whose wall time stands still."""

    def __init__(self, now: datetime) -> None:
        super().__init__()
        self._now = now

    def wall(self) -> datetime:
        return self._now


def _take(cache: Cache[Any], key: NamespacedName, tree: Tree, value: Any) -> None:
    entry = CacheEntry(tree["metadata"]["uid"], tree["metadata"]["resourceVersion"], value)
    cache.apply_change(CacheChange("added", key, None, entry))


# Measurements.


async def freeze_once(directory: Path, _job: Tree) -> list[Lap]:
    planner = Planner(directory)
    watch = Watch()
    await planner.plan()
    return [watch.read()]


async def plan_again(directory: Path, job: Tree) -> list[Lap]:
    planner = Planner(directory)
    took = []
    first = await planner.plan()
    for number in range(job["rounds"]):
        planner.renew(planner.names[number::100])
        watch = Watch()
        again = await planner.plan()
        took.append(watch.read())
        if again != first:
            raise AssertionError("another plan of the same fleet")
    return took


async def parse_all(directory: Path, _job: Tree) -> list[Lap]:
    lines = (directory / "fleet.jsonl").read_bytes().splitlines()
    watch = Watch()
    hashes = [digest(tree) for line in lines for tree in json.loads(line)]
    took = watch.read()
    if len(set(hashes)) != 2 * len(lines):
        raise AssertionError("two objects are the same")
    return [took]


async def loop_all(directory: Path, job: Tree) -> list[Lap]:
    lines = (directory / "fleet.jsonl").read_bytes().splitlines()
    versions = [(pair[0]["metadata"]["uid"], pair[0]["metadata"]["resourceVersion"]) for pair in map(json.loads, lines)]
    chosen = [line for line in lines if b'"example.net/campaign"' in line]
    known = dict(versions)
    took = []
    for _ in range(job["rounds"]):
        watch = Watch()
        changed = [uid for uid, version in sorted(versions) if known[uid] != version]
        hashes = [digest(tree) for line in chosen for tree in json.loads(line)]
        took.append(watch.read())
        if changed or len(hashes) != 2 * job["targets"]:
            raise AssertionError("another fleet than was written")
    return took


def full_ledger(count: int) -> Ledger:
    """Return a ledger with this many reservations of running rollouts."""
    made = (records.a_record(f"edge-{number}", rollout=f"campaign-{number // 64}") for number in range(count))
    return records.with_records(*(dataclasses.replace(item, **_bound(item)) for item in made))


def _bound(record: Reservation) -> dict[str, Any]:
    ledger = bind_child(records.with_records(record), get_record_acquisition(record), child_uid=f"leaf-of-{record.id}")
    assert isinstance(ledger, Ledger), ledger
    result = ledger.reservations[0]
    return {"state": result.state, "child_uid": result.child_uid}


def _ledger_map() -> Tree:
    """The ConfigMap, one record short of full."""
    metadata = {"name": _LEDGER.name, "namespace": _LEDGER.namespace, "uid": _LEDGER.uid, "resourceVersion": "1"}
    return {
        "kind": "ConfigMap",
        "metadata": metadata,
        "data": {names.LEDGER_KEY: encode_ledger(full_ledger(RECORDS - 1))},
    }


def life_of(record: Reservation, fleet: Fleet) -> Sequence[Callable[[Ledger], Ledger | Blocker]]:
    """The transitions of one target that is upgraded."""
    limits = BudgetLimits(300, 300)
    which = get_record_acquisition(record)
    child = f"leaf-of-{record.id}"
    policy = EffectivePolicy(
        uid=record.policy_uid,
        version=record.policy_version,
        epoch=1,
        fleet=limits,
        domains={objects.REGION: limits, objects.ZONE: limits},
        risk_groups={},
        max_reservations=RECORDS,
        max_ledger_bytes=262144,
    )
    return (
        lambda ledger: reserve(ledger, policy, fleet, ReserveRequest(record, limits)),
        lambda ledger: bind_child(ledger, which, child_uid=child),
        lambda ledger: grant(ledger, which, ledger_uid=_LEDGER.uid, child_uid=child, revision=0),
        lambda ledger: settle(ledger, which, proof=SettledProof(child)),
    )


async def swap_ledger(_folder: Path, job: Tree) -> list[Lap]:
    client: Any = Stored()
    client.put(_LEDGER.path, _ledger_map())
    store = LedgerStore(client, _LEDGER)
    took = []
    fleet = records.merge_members(records.a_member(f"new-{number}") for number in range(job["rounds"]))
    for number in range(job["rounds"]):
        for step in life_of(records.a_record(f"new-{number}", rollout="spring"), fleet):
            watch = Watch()
            await _swapped(store, step)
            took.append(watch.read())
    return took


async def _swapped(store: LedgerStore, step: Callable[[Ledger], Ledger | Blocker]) -> None:
    async def decide(ledger: Ledger) -> Ledger | Blocker:
        return step(ledger)

    result = await store.update(decide)
    if isinstance(result, Blocker) or not result.written:
        raise AssertionError(result)


async def print_text(_folder: Path, job: Tree) -> list[Lap]:
    client = Stored()
    took = []
    client.put(_LEDGER.path, _ledger_map())
    for number in range(4 * job["rounds"]):
        watch = Watch()
        tree = await client.get(_LEDGER.path)
        ledger = json.loads(tree["data"][names.LEDGER_KEY])
        ledger["changed"] = number
        change = {"metadata": tree["metadata"], "data": {names.LEDGER_KEY: json.dumps(ledger, separators=(",", ":"))}}
        await client.patch_merge(_LEDGER.path, change)
        took.append(watch.read())
    return took


CONTESTANTS: dict[str, Callable[[Path, Tree], Awaitable[list[Lap]]]] = {
    "freeze": freeze_once,
    "pass": plan_again,
    "parse": parse_all,
    "loop": loop_all,
    "ledger": swap_ledger,
    "text": print_text,
}


def main(arguments: Sequence[str]) -> None:
    name, file = arguments
    # As in the manager.
    gc.freeze()
    gc.set_threshold(*CYCLE_SEARCH)
    job: Tree = json.loads(Path(file).read_bytes())
    took = asyncio.run(CONTESTANTS[name](Path(job["folder"]), job))
    print(json.dumps({"took": took, "cpu_s": time.process_time(), "peak_mib": rss_mib(os.getpid(), peak=True)}))


if __name__ == "__main__":
    main(sys.argv[1:])
