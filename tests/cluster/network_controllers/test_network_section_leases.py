"""The conformance suite of the SectionLeaser, on a real API server.

That no write is sent without a held Lease is checked at every write by `tests/support/network_controllers/engine.py`.
"""

import asyncio
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

import pytest

from gitops_ctl.api.fields import ObjectMeta
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import LEASE
from gitops_ctl.network_controllers.worker.leases import LeaseLost, SectionLease, SectionLeaser, build_lease_name
from tests.support.clocks import JumpingClock
from tests.support.network_controllers.engine import StartEngine, start_engine
from tests.support.network_controllers.example import EXAMPLE

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow]

UID = "3f1c2a52-6a0f-4a53-9d0e-5b9a2f6f1c11"
DURATION_S = 70


@dataclass
class Contender:
    """A process with its own clock. `before_write` runs between its read and its write of a Lease."""

    client: KubeClient
    controller: ObjectMeta
    holder: str
    clock: JumpingClock = field(default_factory=JumpingClock)
    before_write: Any = None

    def __post_init__(self) -> None:
        client: Any = self
        self.find, self.create = self.client.find, self.client.create
        self.leaser = SectionLeaser(client, self.controller, request_timeout_s=30, clock=self.clock)
        self.lease = SectionLease("site:Global/North", "network_settings", self.holder)
        name = build_lease_name(self.controller, self.lease.scope, self.lease.section)
        self.path = LEASE.path(self.controller.namespace, name)

    async def replace(self, path: str, body: Any) -> Any:
        if self.before_write:
            await self.before_write()
        return await self.client.replace(path, body)

    async def acquire(self) -> bool:
        return await self.leaser.acquire(self.lease)

    async def may_write(self) -> bool:
        try:
            await self.leaser.require(self.lease)
        except LeaseLost:
            return False
        return True

    async def read_spec(self) -> Any:
        return (await self.client.get(self.path))["spec"]


@pytest.fixture
async def controller(start_engine: StartEngine) -> ObjectMeta:
    """A real one, because the garbage collector deletes a Lease whose owner does not exist."""
    return (await start_engine(EXAMPLE)).deps.controller.metadata


@pytest.fixture
def first_worker(kube_admin: KubeClient, controller: ObjectMeta) -> Contender:
    return Contender(kube_admin, controller, "ns/main#1")


@pytest.fixture
def restarted_worker(kube_admin: KubeClient, controller: ObjectMeta) -> Contender:
    """The same config after a restart."""
    return Contender(kube_admin, controller, "ns/main#2")


async def test_a_long_name_is_shortened() -> None:
    controller = ObjectMeta(name="a.very.long-controller-name.example", uid=UID)
    assert build_lease_name(controller, "global", "lan_automation") == "nc-a-very-long-contro-lan-automation-17943b7d3d"


async def test_one_of_many_contenders_gets_a_new_or_released_lease(
    kube_admin: KubeClient, controller: ObjectMeta
) -> None:
    contenders = [Contender(kube_admin, controller, f"ns/config-{number}#1") for number in range(8)]
    for _ in range(2):
        results = await asyncio.gather(*(contender.acquire() for contender in contenders))
        assert (sum(results), [await contender.may_write() for contender in contenders]) == (1, results)
        winner = contenders[results.index(True)]
        await winner.leaser.release(winner.lease)
        assert not await winner.may_write()


async def test_other_scopes_and_sections_are_independent(first_worker: Contender, restarted_worker: Contender) -> None:
    assert await first_worker.acquire()
    assert await restarted_worker.leaser.acquire(
        SectionLease("global", first_worker.lease.section, restarted_worker.holder)
    )
    assert await restarted_worker.leaser.acquire(
        SectionLease(first_worker.lease.scope, "sites", restarted_worker.holder)
    )


async def test_a_renewed_lease_never_expires(first_worker: Contender, restarted_worker: Contender) -> None:
    assert await first_worker.acquire()
    for _ in range(6):
        assert not await restarted_worker.acquire()
        first_worker.clock.now_s += 30
        restarted_worker.clock.now_s += 30
        assert await first_worker.may_write()
    assert (await first_worker.read_spec())["leaseTransitions"] == 0


@pytest.mark.parametrize("skew_s", [-3600, 3600])
async def test_a_lease_is_taken_over_only_after_its_duration(
    first_worker: Contender, restarted_worker: Contender, skew_s: int
) -> None:
    restarted_worker.clock.wall_offset = timedelta(seconds=skew_s)
    assert await first_worker.acquire()
    for seconds, is_acquired in ((0, False), (DURATION_S - 1, False), (1, True)):
        restarted_worker.clock.now_s += seconds
        assert await restarted_worker.acquire() == is_acquired
    spec = await restarted_worker.read_spec()
    assert (spec["holderIdentity"], spec["leaseTransitions"], await first_worker.may_write()) == (
        restarted_worker.holder,
        1,
        False,
    )


async def test_a_conflict_on_renewal_loses_the_lease(first_worker: Contender, restarted_worker: Contender) -> None:
    assert await first_worker.acquire()
    assert not await restarted_worker.acquire()
    first_worker.clock.now_s += DURATION_S
    restarted_worker.clock.now_s += DURATION_S
    first_worker.before_write = restarted_worker.acquire
    assert (await first_worker.may_write(), await restarted_worker.may_write()) == (False, True)


async def test_a_slow_renewal_that_leaves_no_time_for_a_request_does_not_count(first_worker: Contender) -> None:
    assert await first_worker.acquire()
    first_worker.clock.now_s += 30
    first_worker.before_write = lambda: first_worker.clock.sleep(36)
    assert not await first_worker.may_write()


async def test_a_release_by_another_holder_has_no_effect(first_worker: Contender, restarted_worker: Contender) -> None:
    assert await first_worker.acquire()
    await restarted_worker.leaser.release(restarted_worker.lease)
    assert (await first_worker.may_write(), await restarted_worker.acquire()) == (True, False)


async def test_a_deleted_lease_is_lost(first_worker: Contender) -> None:
    assert await first_worker.acquire()
    await first_worker.client.delete(first_worker.path)
    assert not await first_worker.may_write()
