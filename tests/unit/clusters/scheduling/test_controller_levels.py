"""Adding and removing a level above the finest, in the order that docs/howto/topology.md recommends."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

import pytest

from gitops_ctl.clusters.scheduling.profiles.plan import profile_name
from tests.support.clusters.scheduling.harness import RACK, REGION, ZONE
from tests.support.clusters.scheduling.simulation.environment import REST_S, Simulation, new_simulation, snapshot_text
from tests.support.clusters.scheduling.simulation.scenarios import CREDENTIALS, WEBHOOK, serving_store
from tests.support.simulation.faults import FaultPlan
from tests.support.simulation.loop import run_virtually

pytestmark = pytest.mark.ci

Levels = tuple[str, ...]
ALL, NO_MIDDLE, NO_TOP = (REGION, ZONE, RACK), (REGION, RACK), (ZONE, RACK)


def profile(levels: Levels) -> str:
    return profile_name((*levels, "kubernetes.io/hostname"))


async def tell(sim: Simulation, levels: Levels) -> None:
    """Make the ConfigMap and the service report these levels."""
    sim.inventory.answer = snapshot_text(levels)
    await sim.snapshot(*levels)


def play(before: Levels, arm: dict[str, Any], scenario: Callable[[Simulation], Awaitable[None]]) -> None:
    """Start from a queue with these levels and one Workload."""
    store = serving_store()

    async def whole() -> None:
        sim = new_simulation(store, FaultPlan())
        async with sim.hands.living():
            await sim.hands.put({**CREDENTIALS, "data": {"token": "c2VjcmV0"}})
            await tell(sim, before)
            await sim.source(*before, **arm)
            try:
                await sim.start()
                await sim.until(lambda: sim.serves(profile(before)), quiet_s=10.0)
                await sim.hands.workload("near", count=2, required=RACK)
                await sim.until(lambda: bool(sim.reserved()))
                await scenario(sim)
            finally:
                await sim.stop()

    run_virtually(whole())


@pytest.mark.slow
@pytest.mark.parametrize("arm", [{}, {"webhook": WEBHOOK}], ids=["configMap", "webhook"])
@pytest.mark.parametrize(
    ("before", "after"),
    [(NO_MIDDLE, ALL), (NO_TOP, ALL), (ALL, NO_MIDDLE), (ALL, NO_TOP)],
    ids=["middle comes", "coarsest comes", "middle goes", "coarsest goes"],
)
def test_with_the_snapshot_first_a_queue_goes_from_the_old_plan_straight_to_the_new_one(
    before: Levels, after: Levels, arm: dict[str, Any]
) -> None:
    async def scenario(sim: Simulation) -> None:
        await tell(sim, after)
        await asyncio.sleep(REST_S)
        assert sim.says("Ready", source="hall") == "False/Stale"
        assert sim.serves(profile(before))
        assert sim.reserved()
        await sim.source(*after, **arm)
        plans: set[str] = set()

        def is_back() -> bool:
            plans.update(f"fnv64-{name}" for name in sim.quotas)
            return sim.serves(profile(after)) and bool(sim.reserved())

        await sim.until(is_back, quiet_s=10.0)
        assert plans <= {profile(before), profile(after)}

    play(before, arm, scenario)


def test_a_middle_level_before_its_snapshot_cuts_profiles_and_ready_does_not_promise_otherwise() -> None:
    async def scenario(sim: Simulation) -> None:
        await sim.source(*ALL)
        await sim.until(lambda: sim.serves(profile((REGION,))), quiet_s=10.0)
        assert not sim.reserved()
        conditions = sim.all("worker.gpustack.ai", "topologysources")["hall"]["status"]["conditions"]
        (ready,) = (condition for condition in conditions if condition["type"] == "Ready")
        assert ready["reason"] == "Stale"
        assert "profiles are kept unless levels or nodeSelector were changed" in ready["message"]

    play(NO_MIDDLE, {}, scenario)
