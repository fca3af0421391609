"""Which reconciles a replica runs, and when it stops their writes."""

from typing import Any

import pytest

from gitops_ctl.app.sharding.coordinator import WRITE_FENCE
from gitops_ctl.app.sharding.gate import CACHE_RETRY_S, ShardedKind, ShardGate
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.kube.runtime.cache import CacheChange, CacheEntry
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from tests.support.clocks import ShiftedClock

KEY = NamespacedName("team-a", "apps")


class Replica:
    """A gate with one cached Sync, whose source is in shard 0 or 1."""

    def __init__(self) -> None:
        self.clock, self.held, self.stored_version = ShiftedClock(), HeldShards(2), 1
        self.calls: list[str] = []
        client: Any = self
        self.informer: Informer[Any] = Informer(client, SYNC, trim=lambda obj: obj)
        self.sources = {self.held.get_shard(key): key for key in (KEY._replace(name=name) for name in "abcdef")}
        kind = ShardedKind(self.informer, lambda obj: obj["source"], self.forget)
        self.gate = ShardGate(client, self.held, kind, handover_s=15.0)
        self.observe(shard=0, version=1)

    def observe(self, *, shard: int, version: int) -> None:
        old, new = self.informer.cache.get_entry(KEY), CacheEntry("uid", str(version), {"source": self.sources[shard]})
        self.informer._apply_change(CacheChange("added" if old is None else "modified", KEY, old, new))

    async def find(self, _path: str) -> Any:
        return {"metadata": {"resourceVersion": str(self.stored_version)}}

    async def forget(self, _key: NamespacedName) -> None:
        self.calls.append("forget")

    async def write(self, _key: NamespacedName) -> None:
        WRITE_FENCE.get()()
        self.calls.append("write")

    async def reconcile(self) -> float | None:
        return await self.gate.reconcile(self.write, KEY)


async def test_only_an_active_shard_is_reconciled():
    replica = Replica()
    replica.held.active, replica.held.draining = {1}, {0}
    assert (await replica.reconcile(), replica.calls) == (None, [])


async def test_each_new_holder_waits_until_its_cache_has_the_last_write_of_the_previous_one():
    replica = Replica()
    replica.held.active.add(0)
    await replica.reconcile()
    await replica.gate.forget_shard(0)
    replica.stored_version = 2
    assert (await replica.reconcile(), replica.calls) == (CACHE_RETRY_S, ["write", "forget"])
    replica.observe(shard=0, version=2)
    assert (await replica.reconcile(), replica.calls) == (None, ["write", "forget", "write"])


async def test_a_sync_that_changes_its_shard_stops_writing_at_once_and_starts_again_after_the_handover():
    replica = Replica()
    replica.held.active = {0, 1}

    async def change_source_then_write(key: NamespacedName) -> None:
        replica.observe(shard=1, version=2)
        await replica.write(key)

    with pytest.raises(LeadershipLost) as raised:
        await replica.gate.reconcile(change_source_then_write, KEY)
    assert raised.value.code is ErrorCode.SHARD_CHANGED
    assert (await replica.reconcile() or 0) > 0
    assert replica.calls == ["forget"]
    replica.clock.ahead_s += 15
    assert (await replica.reconcile(), replica.calls) == (None, ["forget", "write"])
