"""Inject a fault at each I/O point of the reconciler and the worker; the migration always ends the same way.

These invariants are checked after every write: kube-proxy is never removed while an agent may run the old mode; two
machines are never migrated concurrently; there is one proposal per purpose; only our own statuses and proposals are
written; and each request id is used for one attempt.
"""

from collections.abc import Callable

import pytest

from gitops_ctl.clusters.operations.summary import summarize_operation
from gitops_ctl.clusters.operations.worker import cluster
from tests.support.clusters.operations.simulation.real_worker import scripted_target
from tests.support.clusters.operations.simulation.scenarios import (
    STORIES,
    Scenario,
    doubled,
    end_of,
    explorer_of,
    to_enabled,
    to_replaced,
)
from tests.support.clusters.talos.read_once import read_once
from tests.support.simulation.counts import RUNS
from tests.support.simulation.faults import Kind
from tests.support.simulation.search import Search

__all__ = ["read_once"]
from tests.support.simulation.sizes import EVERYTHING, SEED, counts, exhaustive

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(600)]

GROUPS = {
    "crash": (Kind.CRASH,),
    "lost reply, conflict, outage": (Kind.LOST, Kind.CONFLICT, Kind.AWAY),
    "repeated or late event": (Kind.REPEATED, Kind.LATE),
}
EVERY_KIND = tuple(kind for kinds in GROUPS.values() for kind in kinds)
every_scenario = pytest.mark.parametrize("scenario", STORIES, ids=lambda scenario: scenario.name)
every_group = pytest.mark.parametrize("group", GROUPS)
_EXPLORERS: dict[str, Search] = {}


@pytest.fixture
def explorer(request: pytest.FixtureRequest) -> Callable[[Scenario], Search]:
    """The explorer for a scenario. Each has one reference run."""
    return lambda scenario: _EXPLORERS.setdefault(scenario.name, explorer_of(scenario))


@pytest.fixture(autouse=True)
def _scripted_target(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)


@counts(always=1, soak=6)
@every_scenario
def test_guarantee_07_a_sample_of_faults_anywhere_in_a_migration_changes_nothing_in_the_end(
    scenario: Scenario, count: int
) -> None:
    result = explorer_of(scenario)
    wrong = result.explore(EVERY_KIND, count=count, seed=SEED + STORIES.index(scenario))
    assert not wrong, f"seed {SEED}:\n" + "\n\n".join(wrong[:3])
    assert result.runs == 1 + count


@pytest.mark.soak
@exhaustive
@pytest.mark.timeout(7200)
@every_group
@every_scenario
def test_guarantee_07_a_fault_at_every_point_of_a_migration_changes_nothing_in_the_end(
    explorer: Callable[[Scenario], Search],
    scenario: Scenario,
    group: str,
    record_property: Callable[[str, object], None],
) -> None:
    result = explorer(scenario)
    before = result.runs
    wrong = result.explore(GROUPS[group], count=EVERYTHING, seed=SEED)
    record_property(RUNS, {group: result.runs - before})
    assert not wrong, f"{len(wrong)} wrong:\n" + "\n\n".join(wrong[:3])
    assert result.runs > 10


@counts(soak=1, sim=60)
@pytest.mark.timeout(7200)
@every_scenario
def test_a_second_fault_during_the_recovery_changes_nothing_in_the_end(
    explorer: Callable[[Scenario], Search],
    scenario: Scenario,
    count: int,
    record_property: Callable[[str, object], None],
) -> None:
    result = explorer(scenario)
    before = result.runs
    wrong = result.explore_pairs(GROUPS["crash"] + GROUPS["lost reply, conflict, outage"], count=count, seed=SEED)
    record_property(RUNS, {"one or two faults": result.runs - before})
    assert not wrong, f"seed {SEED}, {len(wrong)} wrong:\n" + "\n\n".join(wrong[:3])


@pytest.mark.parametrize("target", ["replaced", "enabled"])
def test_two_reconcilers_and_two_workers_at_once_make_one_migration(target: str) -> None:
    play = to_replaced if target == "replaced" else to_enabled
    end = end_of(Scenario("two of each", target, doubled(play), real_worker=True))
    assert [item["phase"] for item in end["operations"].values()] == ["Succeeded"]
    assert (end["kube-proxy"], len(end["proposals"])) == (target == "enabled", 2)


def test_the_rules_see_a_removal_while_an_agent_runs_the_old_mode() -> None:
    from datetime import UTC, datetime

    from tests.support.clusters.operations.live_cluster import Live, LiveMachine

    live = Live(datetime(2026, 3, 1, tzinfo=UTC), {"cp-1": LiveMachine("cp-1", "controlplane", "disabled")})
    live.act({"id": "x/1-y/z#1", "action": "remove-kube-proxy"})
    assert live.broken == ["kube-proxy was removed while an agent runs the old mode"]


@pytest.mark.ci
def test_a_firewall_on_one_machine_stops_the_migration_before_anything_changes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)

    async def play(harness) -> None:
        worker = harness.live.machines["node-1"]
        worker.active += b"---\napiVersion: v1alpha1\nkind: NetworkDefaultActionConfig\ningress: block\n"
        worker.persistent = worker.active
        harness.commit()
        await harness.until(lambda: harness.phase == "Paused", quiet_s=5.0)

        summary = summarize_operation(harness.operation)
        assert (summary["reason"], summary["step"]) == ("ReplacementBreaksFeature", "replaced/1-preflight")
        assert all(word in summary["message"] for word in ("firewall", "node-1"))
        assert (harness.live.proxy, harness.live.effects, harness.get("proposals")) == (True, [], {})

    end_of(Scenario("firewall", "replaced", play, real_worker=True))
