"""Replicas that balance shard Leases in a simulated store, with lost and delayed writes."""

import copy
import random
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

import pytest

from gitops_ctl.app.sharding.balancer import ShardBalancer
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.app.sharding.leases import MAX_POLLS, format_replica_lease, format_shard_lease, parse_polls, set_polls
from gitops_ctl.app.sharding.plan import get_shard
from gitops_ctl.core.errors import Conflict, GitopsError, ReplyLost
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.client import ObjectListPage
from tests.support.clocks import ShiftedClock

DURATION_S = 15.0
SOURCE = NamespacedName("team-a", "apps")
HASHES = [2, 34]
"""The shards of SOURCE out of 12 and 64, from the command in docs/explanation/scaling.md#run-several-managers."""


@dataclass
class Store:
    """Leases with conditional writes. `fault_rate` of the writes get no response, and may be carried out later."""

    clock: ShiftedClock = field(default_factory=ShiftedClock)
    rng: random.Random = field(default_factory=lambda: random.Random(0))
    fault_rate: float = 0.0
    leases: dict[str, Any] = field(default_factory=dict)
    delayed: list[Any] = field(default_factory=list)
    version: int = 0

    async def list_all(self, _path: str) -> ObjectListPage:
        return ObjectListPage(tuple(copy.deepcopy(list(self.leases.values()))), "")

    async def create(self, _path: str, body: Any) -> Any:
        if self.rng.random() < self.fault_rate:
            self.delayed.append(body)
            raise ReplyLost("no response")
        return self.put(body)

    replace = create

    def put(self, body: Any) -> Any:
        name, version = body["metadata"]["name"], body["metadata"].get("resourceVersion")
        if self.leases.get(name, {"metadata": {}})["metadata"].get("resourceVersion") != version:
            raise Conflict("modified")
        self.version += 1
        self.leases[name] = {**body, "metadata": {**body["metadata"], "resourceVersion": str(self.version)}}
        return self.leases[name]


class Replica:
    def __init__(self, store: Any, number: int, *, count: int) -> None:
        self.store, self.number, self.held = store, number, HeldShards(count)
        self.balancer = ShardBalancer(store, self.held, namespace="n", identity=f"r{number}", duration_s=DURATION_S)
        self.polled: list[NamespacedName] = []
        self.request_poll = self.polled.append
        self.start_shard = self.drain_shard = lambda _shard: None

    async def forget_shard(self, _shard: int) -> None:
        return

    async def step(self) -> None:
        name = format_replica_lease(self.number)
        metadata = self.store.leases.get(name, {"metadata": {"name": name}})["metadata"]
        self.store.put({"metadata": metadata, "spec": {"holderIdentity": f"r{self.number}"}})
        await self.balancer.observe()
        assert self.balancer.list_lost() == []
        await self.balancer.balance(self)
        await self.balancer.receive_polls(self)


async def settle(*replicas: Replica, seconds: float = 8.0) -> list[int]:
    for _ in range(int(seconds / 2)):
        replicas[0].store.clock.ahead_s += 2
        for replica in replicas:
            await replica.step()
    return [len(replica.held.active) for replica in replicas]


def test_the_shard_of_a_source_is_the_documented_hash():
    assert [get_shard(SOURCE, count=count) for count in (12, 64)] == HASHES


async def test_a_join_moves_only_the_share_of_the_new_replica_and_then_nothing_is_written():
    store = Store()
    first, second, third = (Replica(store, number, count=16) for number in range(3))
    assert await settle(first, second) == [8, 8]
    before = [set(replica.held.active) for replica in (first, second)]
    assert sorted(await settle(third, second, first)) == [5, 5, 6]
    assert (first.held.active <= before[0], second.held.active <= before[1]) == (True, True)
    shards = {name: lease for name, lease in store.leases.items() if "shard" in name}
    await settle(first, second, third, seconds=60)
    assert shards.items() <= store.leases.items()


async def test_a_shard_with_a_running_reconcile_is_not_released():
    store = Store()
    first, second = Replica(store, 0, count=2), Replica(store, 1, count=2)
    await settle(first)
    other = next(key for name in "abcdef" if get_shard(key := SOURCE._replace(name=name), count=2) != HASHES[0] % 2)
    with first.held.track_reconcile(SOURCE), first.held.track_reconcile(other):
        assert await settle(first, second, seconds=60) == [1, 0]
    assert await settle(first, second) == [1, 1]


@pytest.mark.parametrize("deleted", ["", format_replica_lease(1), format_shard_lease(1)])
async def test_the_shard_of_a_silent_replica_is_taken_only_after_the_lease_duration(deleted):
    store = Store()
    first, second = Replica(store, 0, count=2), Replica(store, 1, count=2)
    assert await settle(first, second) == [1, 1]
    store.leases.pop(deleted, None)
    assert await settle(first, seconds=14) == [1]
    assert await settle(first, seconds=6) == [2]


async def test_a_request_to_poll_reaches_the_holder_once_even_after_a_conflict():
    store = Store()
    replicas = [Replica(store, number, count=3) for number in range(3)]
    await settle(*replicas)
    holder, first, second = sorted(replicas, key=lambda replica: not replica.held.holds(SOURCE))
    assert await first.balancer.send_polls({SOURCE}) == set()
    assert await second.balancer.send_polls({SOURCE}) == {SOURCE}
    await second.balancer.observe()
    assert await second.balancer.send_polls({SOURCE}) == set()
    await settle(*replicas)
    assert (holder.polled, first.polled, second.polled) == ([SOURCE], [], [])


def test_the_requests_of_a_shard_fit_into_its_annotations():
    sources = [NamespacedName("n" * 63, f"{number:0253}") for number in range(MAX_POLLS + 1)]
    lease: Any = set_polls({}, sources)
    assert parse_polls(lease) == set(sources[:-1])
    assert len(str(lease["metadata"]["annotations"])) < 256 * 1024


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(20))
async def test_no_shard_has_two_holders_when_writes_are_lost_or_delayed(seed):
    rng = random.Random(seed)
    store = Store(rng=rng, fault_rate=0.3)
    waiting, running = [Replica(store, number, count=12) for number in range(8)], list[Replica]()
    for _ in range(60):
        store.clock.ahead_s += 2
        if waiting and (not running or rng.random() < 0.2):
            running.append(waiting.pop())
        elif len(running) > 1 and rng.random() < 0.1:
            running.remove(rng.choice(running))
        for replica in rng.sample(running, len(running)):
            try:
                await replica.step()
                if store.delayed:
                    store.put(store.delayed.pop(rng.randrange(len(store.delayed))))
            except GitopsError:
                pass
            assert max(Counter(shard for each in running for shard in each.held.active).values(), default=1) == 1
    store.fault_rate = 0.0
    shares = await settle(*running, seconds=40)
    assert (sum(shares), max(shares) - min(shares) <= 1) == (12, True)
