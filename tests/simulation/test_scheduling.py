"""Inject a fault at each I/O point of scheduling; it always converges to the same state and then stops writing.

These invariants are checked after every write: no switch while a reservation exists; no admission without groups;
quotas match the Nodes; flavors are disjoint; nothing immutable is rewritten; and no foreign field is written.
"""

from collections.abc import Callable
from fractions import Fraction
from typing import Any

import pytest

from tests.doubles.apiserver.store import Change, Store
from tests.doubles.kueue import Variant
from tests.support.clusters.scheduling.simulation.invariants import QUEUES, WORKLOADS, SchedulingInvariants, quotas
from tests.support.clusters.scheduling.simulation.scenarios import STORIES, Scenario, search_of
from tests.support.clusters.scheduling.simulation.walks import walked
from tests.support.simulation.environment import Broken
from tests.support.simulation.faults import Kind
from tests.support.simulation.search import Search
from tests.support.simulation.sizes import EVERYTHING, FIRST_SEED, SEED, counts, exhaustive

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(600)]

GROUPS = {
    "crash": (Kind.CRASH,),
    "lost reply, conflict, outage": (Kind.LOST, Kind.CONFLICT, Kind.AWAY),
    "repeated or late event, stopped process": (Kind.REPEATED, Kind.LATE, Kind.STOPPED),
}
EVERY_KIND = tuple(kind for kinds in GROUPS.values() for kind in kinds)
every_scenario = pytest.mark.parametrize("scenario", STORIES, ids=lambda scenario: scenario.name)
every_group = pytest.mark.parametrize("group", GROUPS)
_SEARCHES: dict[str, Search] = {}


@pytest.fixture
def search() -> Callable[[Scenario], Search]:
    """The runs of a scenario. Each has one reference run."""
    return lambda scenario: _SEARCHES.setdefault(scenario.name, search_of(scenario))


@every_scenario
def test_guarantee_07_a_sample_of_faults_anywhere_in_scheduling_changes_nothing_in_the_end(
    search: Callable[[Scenario], Search], scenario: Scenario
) -> None:
    result = search(scenario)
    # Another Kueue version repeats an existing scenario, so by default only its fault-free run is needed.
    count = 1 if scenario.variant is Variant.V0_17 else 0
    wrong = result.explore(EVERY_KIND, count=count, seed=SEED)
    assert not wrong, f"seed {SEED}:\n" + "\n\n".join(wrong)
    assert result.runs == 1 + count


@pytest.mark.soak
@every_scenario
def test_guarantee_07_a_larger_sample_of_faults_in_scheduling_changes_nothing_in_the_end(scenario: Scenario) -> None:
    result = search_of(scenario)
    wrong = result.explore(EVERY_KIND, count=4, seed=SEED + STORIES.index(scenario))
    assert not wrong, f"seed {SEED}:\n" + "\n\n".join(wrong)
    assert result.runs == 5


@pytest.mark.soak
@exhaustive
@pytest.mark.timeout(7200)
@every_group
@every_scenario
def test_guarantee_07_a_fault_at_every_point_of_scheduling_changes_nothing_in_the_end(
    search: Callable[[Scenario], Search], scenario: Scenario, group: str
) -> None:
    result = search(scenario)
    wrong = result.explore(GROUPS[group], count=EVERYTHING, seed=SEED)
    assert not wrong, f"{len(wrong)} wrong:\n" + "\n\n".join(wrong[:3])
    assert result.runs > 10


@counts(soak=1, sim=60)
@pytest.mark.timeout(7200)
@every_scenario
def test_a_second_fault_during_the_recovery_of_scheduling_changes_nothing_in_the_end(
    search: Callable[[Scenario], Search], scenario: Scenario, count: int
) -> None:
    result = search(scenario)
    wrong = result.explore_pairs(GROUPS["crash"] + GROUPS["lost reply, conflict, outage"], count=count, seed=SEED)
    assert not wrong, f"seed {SEED}, {len(wrong)} wrong:\n" + "\n\n".join(wrong[:3])


@pytest.mark.parametrize("number", range(3))
def test_in_a_random_history_the_invariants_hold_and_the_end_is_the_plan_of_the_nodes(number: int) -> None:
    assert walked(SEED + number)["policy"] in ("None", "Hold", "HoldAndDrain")


@counts(soak=20, sim=500)
@pytest.mark.timeout(7200)
def test_in_many_random_histories_the_invariants_hold_and_the_end_is_the_plan_of_the_nodes(count: int) -> None:
    wrong = []
    for seed in range(FIRST_SEED, FIRST_SEED + count):
        try:
            walked(seed)
        except Broken as error:
            wrong.append(f"seed {seed}: {error}")
    assert not wrong, f"{len(wrong)} wrong:\n" + "\n\n".join(wrong[:3])


# -- The invariants detect violations --


def queue(policy: str, groups: dict[str, int], **marks: str) -> dict[str, Any]:
    flavors = [
        {"name": name, "resources": [{"name": "cpu", "nominalQuota": str(cpus)}]} for name, cpus in groups.items()
    ]
    return {
        "kind": "ClusterQueue",
        "metadata": {
            "name": "cpu",
            "uid": "u",
            "generation": 2,
            "annotations": {f"topology.gpustack.ai/{key.replace('_', '-')}": value for key, value in marks.items()},
        },
        "spec": {"stopPolicy": policy, "resourceGroups": [{"flavors": flavors}] if flavors else []},
    }


def workload(flavor: str) -> dict[str, Any]:
    admission = {"clusterQueue": "cpu", "podSetAssignments": [{"flavors": {"cpu": flavor}}]}
    return {"kind": "Workload", "metadata": {"name": "busy", "namespace": "team"}, "status": {"admission": admission}}


def broken_by(old: Any, new: Any, *, collection: tuple[str, str] = QUEUES, writer: str = "manager") -> list[str]:
    """Return the violations for one write, in a cluster where a Workload runs on the flavor `old`."""
    store = Store(1)
    store.put(WORKLOADS, ("team", "busy"), workload("old"))
    store.put(QUEUES, ("", "cpu"), old if collection == QUEUES else queue("None", {}))
    rules = SchedulingInvariants(store, lambda: 0.0)
    rules.begin()
    rules.writer = writer
    rules.changed(Change(9, collection, ("", "cpu"), old, new))
    return rules.broken


def test_the_rules_see_a_switch_and_a_release_while_a_reservation_lives() -> None:
    draining = queue("HoldAndDrain", {"old": 4}, migration_phase="draining")
    output = broken_by(draining, queue("HoldAndDrain", {"new": 4}, migration_phase="switched"))
    assert any("was switched while" in text for text in output)
    assert any("was released while" in text for text in broken_by(draining, queue("None", {"old": 4})))
    assert broken_by(draining, draining) == []


def test_the_rules_see_a_flavor_that_is_removed_in_place_and_is_not_known_to_be_idle() -> None:
    output = broken_by(queue("None", {"old": 4}), queue("None", {}))
    assert any("lost ['old'] in place" in text for text in output)
    assert any("open without groups" in text for text in output)


def test_the_rules_see_an_admission_without_groups() -> None:
    waiting = {**workload("old"), "status": {}}
    output = broken_by(waiting, workload("old"), collection=WORKLOADS, writer="story")
    assert output == ["busy was admitted into cpu, which has no groups"]
    assert quotas(queue("None", {"old": 4})) == {"old": Fraction(4)}
