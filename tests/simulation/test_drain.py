"""Injects a fault or a user action at every I/O point of a rollout that drains.

The invariants in tests/support/devices/upgrades/simulation/drain.py hold beside those of every rollout: no Pod is deleted or
evicted by force, the PodDisruptionBudget holds, no foreign cordon is removed, and nothing of a drain is left behind.
"""

import random
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from dataclasses import replace
from functools import lru_cache, partial
from itertools import count
from typing import Any
from unittest import mock

import pytest

from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.model.names import DRAIN_SAFE, HALTED
from gitops_ctl.devices.upgrades.drain import plan
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.devices.upgrades.steps import drain_node
from tests.support.devices.upgrades.admission_harness import NODES, UPGRADES
from tests.support.devices.upgrades.simulation.drain import DRAINS, PODS, SPARE, DrainSimulation, two_pods
from tests.support.devices.upgrades.simulation.faults import AT_ONCE, FAULTS, At, Event
from tests.support.devices.upgrades.simulation.invariants import InvariantBroken
from tests.support.devices.upgrades.simulation.operators import ACTIONS, standing_of
from tests.support.devices.upgrades.simulation.search import Search
from tests.support.simulation.counts import JOINED, RUNS
from tests.support.simulation.loop import run_virtually
from tests.support.simulation.sizes import SEED, counts, exhaustive

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(3600)]

GROUPS = {"faults": tuple(FAULTS), "actions": tuple(name + when for name in ACTIONS for when in ("", AT_ONCE))}
EVERY_KIND = (*GROUPS["faults"], *GROUPS["actions"])
_BY_NAME = {scenario.name: scenario for scenario in DRAINS}
_search_of = lru_cache(maxsize=None)(lambda name: Search(_BY_NAME[name]))


def scenarios(*names: str) -> pytest.MarkDecorator:
    """For the fixture `search`: these, or all."""
    return pytest.mark.parametrize("search", names or _BY_NAME, indirect=True)


@pytest.fixture
def search(request: pytest.FixtureRequest, record_property: Callable[[str, object], None]) -> Iterator[Search]:
    result = _search_of(request.param)
    yield result
    record_property(RUNS, dict(result.runs))
    record_property(JOINED, result.joined)
    result.forget()


def _list_drain_points(search: Search) -> list[At]:
    """The manager's points in the turns in which it touches a Pod or a Node. test_rollout.py covers the others."""
    turns = {at.turn for at in search.points if "/pods/" in at.subject or (at.is_write and "/nodes/" in at.subject)}
    return [at for at in search.points if at.turn in turns]


def _find_write(search: Search, subject: str) -> At:
    return next(at for at in search.points if at.is_write and subject in at.subject)


def _assert_none(wrong: list[str]) -> None:
    assert not wrong, f"seed {SEED}, {len(wrong)} runs:\n" + "\n\n".join(wrong[:10])


@counts(always=2, soak=40)
@scenarios()
def test_a_sample_of_faults_and_actions_in_a_drain_breaks_no_invariant(search: Search, count: int) -> None:
    events = search.events(EVERY_KIND, [at for at in _list_drain_points(search) if at.is_write])
    _assert_none(search.wrong(random.Random(f"{SEED} {search.scenario.name}").sample(events, count), search.run))


@pytest.mark.soak
@exhaustive
@pytest.mark.parametrize("group", GROUPS)
@scenarios()
def test_a_fault_or_an_action_at_every_point_of_a_drain_breaks_no_invariant(search: Search, group: str) -> None:
    points = search.points if search.scenario.name == "two_pods" else _list_drain_points(search)
    _assert_none(search.wrong(search.events(GROUPS[group], points), search.run))


@counts(soak=20, sim=100)
@scenarios("two_pods")
def test_a_second_fault_soon_after_one_in_a_drain_breaks_no_invariant(search: Search, count: int) -> None:
    draw = random.Random(SEED)
    events = search.events(EVERY_KIND, [at for at in _list_drain_points(search) if at.is_write])
    _assert_none(search.wrong(draw.sample(events, count), partial(search.run_two, draw=draw)))


@scenarios("two_pods")
@pytest.mark.parametrize("write", ["/nodes/", "/pods/", "/eviction"])
def test_a_write_that_arrives_after_a_cancel_evicts_nothing_and_leaves_nothing(search: Search, write: str) -> None:
    end = search.run(Event(f"cancel{AT_ONCE}", _find_write(search, write)))
    assert isinstance(search.harness, DrainSimulation)
    assert (end.phase, len(search.harness.pods("edge-1"))) == ("Cancelled", 2)


@scenarios("two_pods")
@pytest.mark.parametrize("action", ["pause", "tighter policy"])
def test_a_drain_that_was_undone_starts_again(search: Search, action: str) -> None:
    assert search.run(Event(action + AT_ONCE, _find_write(search, "/eviction"))).phase == "Succeeded"


@scenarios("two_pods")
def test_the_invariants_see_a_pod_that_is_released_without_evidence(search: Search) -> None:
    with mock.patch.object(plan, "is_device_clean", return_value=True), pytest.raises(InvariantBroken, match="it runs"):
        search.run(Event("crash", _find_write(search, "/pods/")))


@scenarios("foreign_cordon")
def test_the_invariants_see_a_foreign_cordon_that_is_taken_over(search: Search) -> None:
    with mock.patch.object(drain_node, "get_bool", return_value=False), pytest.raises(InvariantBroken, match="foreign"):
        search.run(Event("crash", search.points[0]))


# ---- workloads that do not cooperate ----


def _run(harness: DrainSimulation, *, until: Callable[[], bool] = lambda: False) -> str:
    run_virtually(harness.finish(until=until))
    return standing_of(harness.status["targets"][0])


def _get_drain(harness: DrainSimulation) -> Any:
    return (harness.upgrade() or {}).get("status", {}).get("managerDrain", {})


def test_an_ineligible_pod_blocks_its_device_without_a_reservation_until_it_is_eligible() -> None:
    harness = two_pods()
    label = (PODS, harness.pods("edge-1")[1]["metadata"]["name"], "metadata", "labels", DRAIN_SAFE)
    harness.change(*label, to=None)
    assert (_run(harness), harness.invariants.held, harness.healthy) == ("Blocked/DrainSafetyBlocked", [], 3)
    harness.change(*label, to="true")
    assert _run(harness) == "Succeeded/HealthGatePassed"


def test_a_pod_with_nowhere_to_go_is_not_evicted() -> None:
    harness = two_pods()
    harness.change(NODES, SPARE, "spec", "taints", to=[{"key": "gpu", "effect": "NoSchedule"}], namespace="")
    assert (_run(harness), harness.healthy) == ("Blocked/DrainSafetyBlocked", 3)


def test_a_replacement_that_never_starts_times_the_drain_out_and_a_resume_repeats_it() -> None:
    harness = two_pods()
    harness.starts = False
    assert (_run(harness), harness.is_cordoned("edge-1")) == ("Running/DrainRecovering", False)
    harness.starts, harness.quiet = True, 0
    assert (_run(harness), len(harness.pods("edge-1"))) == ("Blocked/DrainTimedOut", 1)
    run_virtually(harness.persons.ask())
    assert _run(harness) == "Succeeded/HealthGatePassed"


def test_a_pod_that_reaches_the_node_before_the_cordon_restarts_the_drain() -> None:
    harness = DrainSimulation(1, ("edge-1", SPARE))

    def move_a_pod(at: At) -> None:
        if at.is_write and "/nodes/" in at.subject:
            harness.at_point = lambda _: None
            harness.change(PODS, harness.pods(SPARE)[0]["metadata"]["name"], "spec", "nodeName", to="edge-1")

    harness.at_point = move_a_pod
    assert (_run(harness), len(_get_drain(harness)["pods"])) == ("Succeeded/HealthGatePassed", 2)


def test_a_pod_that_stays_on_a_dead_device_holds_it_until_two_people_retire_it() -> None:
    harness = two_pods()
    harness.cleans = False
    assert (_run(harness), harness.invariants.held) == ("Running/DrainRecovering", ["edge-1"])
    run_virtually(harness.persons._attest(harness.upgrade(), is_dead=True))
    assert (_run(harness), harness.invariants.held, _get_drain(harness)["state"]) == (
        "Failed/DeviceRetired",
        [],
        "Settled",
    )


def test_a_policy_that_stops_allowing_the_drain_undoes_it() -> None:
    harness = two_pods()
    _run(harness, until=lambda: _get_drain(harness).get("state") == "Evicting")
    harness.write_policy(workloadDrain={"enabled": False})
    assert (_run(harness), harness.invariants.held) == ("Blocked/PolicyEpochRearmBlocked", [])
    assert len(harness.pods("edge-1")) == 1


def test_a_revert_undoes_the_drain_at_once_and_reloads_nothing() -> None:
    harness = two_pods()
    _run(harness, until=lambda: _get_drain(harness).get("state") == "Evicting")
    deadline = from_rfc3339(_get_drain(harness)["drainDeadline"])
    approved = harness.persons.authority("spring")
    reverted = replace(approved, approval=GitBlock(halted=True, message="it was removed from Git"))
    with mock.patch.object(harness.persons, "authority", return_value=reverted):
        _run(harness, until=lambda: not harness.is_cordoned("edge-1"))
        assert harness.clock.wall() < deadline
        _run(harness, until=lambda: _get_drain(harness).get("state") == "Settled")
        assert (len(harness.pods("edge-1")), harness.upgrade()["status"].get("managedMutationClaims")) == (1, None)
    assert _run(harness) == "Succeeded/HealthGatePassed"


def _list_stages(harness: DrainSimulation) -> list[str]:
    return [claim["stage"] for claim in (harness.upgrade() or {}).get("status", {}).get("managedMutationClaims", ())]


def _halt(harness: DrainSimulation, *, is_reverted: bool) -> Any:
    block = GitBlock(halted=True, is_reverted=is_reverted, message="it is not in Git")
    halted = replace(harness.persons.authority("spring"), approval=block)
    return mock.patch.object(harness.persons, "authority", return_value=halted)


def _drain_until(moment: str) -> DrainSimulation:
    """Stop at the grant, or between the install and the reload. A halt keeps the worker from going on at once."""
    harness = two_pods()
    if moment == "granted":
        _run(harness, until=lambda: _get_drain(harness).get("state") == "Promoted")
        return harness

    def hold_the_worker(at: At) -> None:
        if at.verb == "TransferEnd":
            harness.at_point = lambda _: None
            harness.change(
                UPGRADES, harness.upgrade()["metadata"]["name"], "metadata", "annotations", HALTED, to="true"
            )

    harness.at_point = hold_the_worker
    _run(harness, until=lambda: bool(_list_stages(harness)))
    assert _list_stages(harness) == ["PrimaryInstall"]
    return harness


@pytest.mark.parametrize("moment", ["granted", "installed"])
@pytest.mark.parametrize("action", ["cancel", "revert"])
def test_a_drained_switch_is_uncordoned_and_not_reloaded_once_its_upgrade_is_not_wanted(moment, action) -> None:
    harness = _drain_until(moment)
    assert harness.is_cordoned("edge-1")

    if action == "cancel":
        run_virtually(harness.persons.ask(cancel=True))
    with _halt(harness, is_reverted=True) if action == "revert" else nullcontext():
        _run(harness)
    assert (harness.is_cordoned("edge-1"), _get_drain(harness)["state"]) == (False, "Settled")
    assert harness.invariants.held == []

    # The approval may come back, but the Pods may have too.
    harness.quiet = 0
    _run(harness)
    assert "PrimaryActivation" not in _list_stages(harness)


@pytest.mark.parametrize("moment", ["granted", "installed"])
def test_a_drained_switch_waits_unreloaded_while_git_is_in_doubt_and_then_goes_on(moment) -> None:
    harness = _drain_until(moment)
    with _halt(harness, is_reverted=False):
        turns = count()
        _run(harness, until=lambda: next(turns) > 20)
        assert (harness.is_cordoned("edge-1"), "PrimaryActivation" in _list_stages(harness)) == (True, False)
    harness.quiet = 0
    assert _run(harness) == "Succeeded/HealthGatePassed"


def test_a_revert_after_the_reload_was_sent_keeps_the_cordon_only_until_the_outcome() -> None:
    harness = two_pods()
    _run(harness, until=lambda: "PrimaryActivation" in _list_stages(harness))
    with _halt(harness, is_reverted=True):
        assert (_run(harness), harness.is_cordoned("edge-1")) == ("Succeeded/HealthGatePassed", False)


def test_nothing_is_evicted_before_the_maintenance_window() -> None:
    harness = two_pods(maintenanceWindow={"notBefore": "2099-01-01T00:00:00Z", "notAfter": "2099-01-02T00:00:00Z"})
    assert (_run(harness), _get_drain(harness), harness.is_cordoned("edge-1")) == (
        "Blocked/DrainOutsideWindow",
        {},
        False,
    )
