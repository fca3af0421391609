"""A fault at every I/O point of every story in turn; whatever happens, the end is the same, and no rule is broken on the way.

Every day each eleventh of the faults has its turn, of all stories and kinds, the same ones each time; `make sim` takes all.
The rules after each write: tests/support/simulation/invariants.py.  The stories: tests/support/simulation/scenarios.py.
"""

from collections.abc import Callable

import pytest

from tests.support.simulation.counts import RUNS
from tests.support.simulation.explorer import Explorer
from tests.support.simulation.faults import Kind
from tests.support.simulation.scenarios import STORIES, Scenario
from tests.support.simulation.sizes import exhaustive

pytestmark = [pytest.mark.simulation, pytest.mark.ci, pytest.mark.timeout(600)]

Explorers = Callable[[Scenario], Explorer]
every_scenario = pytest.mark.parametrize("scenario", STORIES, ids=lambda scenario: scenario.name)
every_day_and_all = pytest.mark.parametrize(
    "stride",
    [
        11,
        pytest.param(7, marks=pytest.mark.soak),
        pytest.param(1, marks=[pytest.mark.soak, exhaustive, pytest.mark.timeout(3600)]),
    ],
    ids=["sample", "larger sample", "all"],
)


@every_day_and_all
@every_scenario
def test_guarantee_07_a_crash_at_any_point_changes_nothing_in_the_end(
    explorers: Explorers, scenario: Scenario, stride: int, record_property: Callable[[str, object], None]
) -> None:
    explored(explorers(scenario), (Kind.CRASH,), stride, record_property)


@every_day_and_all
@every_scenario
def test_a_lost_reply_a_conflict_or_an_outage_at_any_point_changes_nothing_in_the_end(
    explorers: Explorers, scenario: Scenario, stride: int, record_property: Callable[[str, object], None]
) -> None:
    explored(explorers(scenario), (Kind.LOST, Kind.CONFLICT, Kind.AWAY), stride, record_property)


@every_day_and_all
@every_scenario
def test_an_event_that_comes_twice_or_late_changes_nothing_in_the_end(
    explorers: Explorers, scenario: Scenario, stride: int, record_property: Callable[[str, object], None]
) -> None:
    explored(explorers(scenario), (Kind.REPEATED, Kind.LATE), stride, record_property)


def explored(
    explorer: Explorer, kinds: tuple[Kind, ...], stride: int, record_property: Callable[[str, object], None]
) -> None:
    desired = explorer.singles(kinds)[::stride]
    explorer.runs.clear()
    wrong = explorer.explore(kinds, stride=stride)
    record_property(RUNS, dict(explorer.runs))
    assert not wrong, f"{len(wrong)} of {len(desired)}:\n" + "\n\n".join(wrong[:3])
    assert explorer.runs.total() == len(desired) > 0
