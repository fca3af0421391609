"""A second fault while the product recovers from the first: a sample, drawn anew from a seed that is shown."""

from collections.abc import Callable

import pytest

from tests.support.simulation.counts import RUNS
from tests.support.simulation.explorer import Explorer
from tests.support.simulation.faults import Kind
from tests.support.simulation.scenarios import STORIES, Scenario
from tests.support.simulation.sizes import EVERYTHING, SEED, counts

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(3600)]

Explorers = Callable[[Scenario], Explorer]
FIRST = (Kind.CRASH, Kind.LOST, Kind.CONFLICT, Kind.AWAY)
every_scenario = pytest.mark.parametrize("scenario", STORIES, ids=lambda scenario: scenario.name)


@counts(always=2, soak=5, sim=EVERYTHING)
@every_scenario
def test_a_second_fault_during_the_recovery_changes_nothing_in_the_end(
    explorers: Explorers, scenario: Scenario, count: int, record_property: Callable[[str, object], None]
) -> None:
    explorer = explorers(scenario)
    assert explorer.singles(FIRST)
    explorer.runs.clear()
    wrong = explorer.explore_pairs(FIRST, count=count, seed=SEED)
    record_property(RUNS, dict(explorer.runs))
    assert not wrong, f"seed {SEED}, {len(wrong)} wrong:\n" + "\n\n".join(wrong[:3])
