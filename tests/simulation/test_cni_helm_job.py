"""A spec change alone never changes Cilium's mode, with a fault at any I/O point of the manager and the real worker.

On top of the invariants of every migration, these hold for each Job: it has the live mode unless a migration has claimed
it; no other is running; it is not deleted while it runs; and kube-proxy is not removed under it.
"""

from collections.abc import Callable

import pytest

from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.worker import cluster, helm_release
from gitops_ctl.clusters.operations.worker.observe.target_cluster import JOBS
from tests.support.clusters.operations.simulation.environment import API, CLUSTER, TalosClusterSimulation
from tests.support.clusters.operations.simulation.helm_jobs import (
    SCENARIOS,
    build_scenario,
    change_spec_only,
    consent_and_finish,
    expect_applied,
    get_helm_status,
    get_ready,
    opt_in,
    verbose,
)
from tests.support.clusters.operations.simulation.real_worker import scripted_target
from tests.support.clusters.operations.simulation.scenarios import Scenario, doubled, end_of, explorer_of
from tests.support.clusters.talos.read_once import read_once
from tests.support.simulation.counts import RUNS
from tests.support.simulation.environment import Broken
from tests.support.simulation.faults import WRITES, Kind

__all__ = ["read_once"]
from tests.support.simulation.sizes import EVERYTHING, SEED, counts, exhaustive

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(600)]

KINDS = (Kind.CRASH, Kind.LOST, Kind.CONFLICT, Kind.AWAY, Kind.REPEATED, Kind.LATE)
IDLE_S = 1300.0
"""More than two idle observations of the worker."""

every_scenario = pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.name)


@pytest.fixture(autouse=True)
def _scripted_target(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)


@counts(always=1, soak=3)
@every_scenario
def test_a_sampled_fault_changes_neither_the_jobs_nor_the_end(scenario: Scenario, count: int) -> None:
    search = explorer_of(scenario)
    assert search.explore(KINDS, count=count, seed=SEED + SCENARIOS.index(scenario)) == []
    assert search.runs == 1 + count


@pytest.mark.soak
@exhaustive
@pytest.mark.timeout(7200)
@every_scenario
def test_a_fault_at_every_point_changes_neither_the_jobs_nor_the_end(
    scenario: Scenario, record_property: Callable[[str, object], None]
) -> None:
    search = explorer_of(scenario)
    wrong = search.explore(KINDS, count=EVERYTHING, seed=SEED)
    record_property(RUNS, {"one fault": search.runs})
    assert not wrong, f"{len(wrong)} wrong:\n" + "\n\n".join(wrong[:3])
    assert search.runs > 100


@pytest.mark.soak
@exhaustive
@every_scenario
def test_a_fault_at_each_write_around_the_last_job_changes_nothing(scenario: Scenario) -> None:
    """The part of the search above that takes a minute: the request, the claim, the Jobs and the receipt."""
    search = explorer_of(scenario)
    search.begin()
    writes = [point for point in search.points if point.verb in WRITES]
    last = max(index for index, point in enumerate(writes) if point.name == f"create {JOBS}")
    search.points = tuple(writes[last - 9 : last + 5])
    assert search.explore(KINDS, count=EVERYTHING, seed=SEED) == []
    assert search.runs > 20


def test_two_managers_and_two_workers_create_each_job_once() -> None:
    async def play(harness: TalosClusterSimulation) -> None:
        await opt_in(harness)
        await doubled(consent_and_finish)(harness)

    end = end_of(build_scenario("two of each", "replaced", play))
    assert [item["phase"] for item in end["operations"].values()] == ["Succeeded"]


def test_the_invariants_catch_a_job_that_takes_its_mode_from_the_spec(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(helm_release, "find_mode_to_keep", lambda obj, *_, **__: Mode(obj["spec"]["cni"]["kubeProxy"]))
    with pytest.raises(Broken, match="changes the mode without the claim"):
        end_of(build_scenario("mode from the spec", "replaced", change_spec_only))


def test_an_idle_cluster_writes_nothing_even_after_a_restart() -> None:
    async def play(harness: TalosClusterSimulation) -> None:
        await opt_in(harness)
        await harness.until(lambda: get_ready(harness) == ("True", "Observed"), quiet_s=30.0)
        before = harness.api.store.version, harness.live.target.store.version, harness.rules.last_write_s
        await harness.stop()
        await harness.start()
        await harness.until(lambda: True, quiet_s=IDLE_S)
        assert (harness.api.store.version, harness.live.target.store.version, harness.rules.last_write_s) == before

    end_of(build_scenario("idle", "replaced", play))


def test_only_values_that_were_signed_with_the_verb_install_are_deployed() -> None:
    async def expect_refused(harness: TalosClusterSimulation) -> None:
        await harness.until(lambda: get_helm_status(harness)["reason"] == "HelmNotAuthorized", quiet_s=120.0)
        assert (get_ready(harness), len(harness.live.runs)) == (("False", "HelmNotAuthorized"), 1)

    async def play(harness: TalosClusterSimulation) -> None:
        first = await opt_in(harness)
        edit = {"spec": {"cni": {"helm": verbose("kubectl")}}}
        harness.ask("PATCH", f"{API}/talosclusters/{CLUSTER}", edit, media="application/merge-patch+json")
        await expect_refused(harness)
        harness.commit(helm=verbose("policy"), helm_verb="edit", annotated=True)
        await harness.until(lambda: harness.phase == "Paused")
        assert (harness.live.effects, harness.live.runs) == ([], [first])
        harness.commit(steering={"cancel": True}, annotated=False)
        await expect_refused(harness)
        harness.commit(helm_verb="install")
        await expect_applied(harness, [first, (False, "policy")])

    end_of(build_scenario("not signed", "replaced", play))


def test_a_failed_job_is_reported_and_not_repeated_and_opting_out_clears_the_status() -> None:
    async def play(harness: TalosClusterSimulation) -> None:
        await opt_in(harness)
        applied = get_helm_status(harness)["appliedValuesHash"]
        harness.live.failures = 1
        harness.commit(target="enabled", helm=verbose("policy"))
        await harness.until(lambda: get_ready(harness) == ("False", "HelmJobFailed"), quiet_s=300.0)
        assert (len(harness.live.runs), get_helm_status(harness)["appliedValuesHash"]) == (2, applied)
        harness.commit(helm=None)
        await harness.until(lambda: get_ready(harness) == ("True", "Observed"), quiet_s=60.0)

    end = end_of(build_scenario("failed", "replaced", play))
    assert end["cluster"]["cni"].keys() == {"inheritedConsent", "observedMode"}


def test_new_values_do_not_count_as_applied_while_the_worker_is_down() -> None:
    async def play(harness: TalosClusterSimulation) -> None:
        first = await opt_in(harness)
        assert harness.worker is not None
        await harness.worker.end()
        harness.commit(target="enabled", helm=verbose("policy"))
        await harness.until(lambda: get_ready(harness) == ("Unknown", "HelmJobPending"), quiet_s=60.0)
        harness.worker.dead = True  # the simulation starts a new one
        await expect_applied(harness, [first, (False, "policy")])

    end_of(build_scenario("worker down", "replaced", play))
