"""Replaces the workers' accounts at every I/O point of a rollout, and injects a fault at every point of a replacement.

The invariants are in tests/support/devices/nodes/simulation.py: no mutation is sent twice, a rotation revokes nothing
during a mutation, nothing is deleted by force, a foreign cordon stays, and no account exists beside an older one's Pod.
"""

import random
from functools import cache
from unittest import mock

import pytest

from gitops_ctl.devices.nodes.deployments.accounts import AccountRotator
from gitops_ctl.devices.nodes.deployments.fence import MutationFence
from tests.support.devices.nodes.simulation import (
    ACTIVATING_TURN,
    EXPOSE,
    NEW_EPOCH,
    IdentitySearch,
    assert_sound,
    build_search,
)
from tests.support.devices.upgrades.simulation.faults import AT_ONCE, FAULTS, Event
from tests.support.devices.upgrades.simulation.invariants import InvariantBroken
from tests.support.simulation.sizes import EVERYTHING, SEED, counts, draw_sample

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(3600)]

STORIES = {
    "rotation_first": (NEW_EPOCH, 0),
    "rotation_waits": (NEW_EPOCH, ACTIVATING_TURN),
    "quarantine": (EXPOSE, ACTIVATING_TURN),
}


@cache
def get_search(story: str = "") -> IdentitySearch:
    return build_search(story, STORIES[story]) if story else build_search("rollout")


@pytest.mark.parametrize("story", ["rotation_waits", "quarantine"])
def test_a_sample_of_faults_in_a_replacement_breaks_no_invariant(story: str) -> None:
    search = get_search(story)
    events = search.events(tuple(FAULTS), [at for at in search.list_own_points() if at.is_write])
    assert_sound(search, random.Random(f"{SEED} {story}").sample(events, 4))


@pytest.mark.parametrize("action", [NEW_EPOCH, EXPOSE])
def test_a_replacement_that_is_due_just_before_a_mutation_repeats_none(action: str) -> None:
    search = get_search()
    points = [at for at in search.points if at.verb in ("Install", "Activate", "Commit")]
    assert_sound(search, search.events([action + AT_ONCE], points))


@counts(soak=20, sim=EVERYTHING)
@pytest.mark.parametrize("story", STORIES)
def test_a_fault_at_any_point_of_a_replacement_breaks_no_invariant(story: str, count: int) -> None:
    search = get_search(story)
    assert_sound(search, draw_sample(search.events(tuple(FAULTS), search.list_own_points()), count))


@counts(soak=20, sim=EVERYTHING)
@pytest.mark.parametrize("action", [NEW_EPOCH, EXPOSE])
def test_a_replacement_that_is_due_at_any_point_of_a_rollout_breaks_no_invariant(action: str, count: int) -> None:
    search = get_search()
    assert_sound(search, draw_sample(search.events([action + AT_ONCE]), count))


def test_the_invariants_see_a_rotation_that_does_not_wait() -> None:
    search = get_search()
    event = Event(NEW_EPOCH + AT_ONCE, next(at for at in search.points if at.verb == "Activate"))
    with mock.patch.object(MutationFence, "acquire", return_value=""), pytest.raises(InvariantBroken, match="during"):
        search.run(event)


def test_the_invariants_see_an_account_that_is_created_too_early() -> None:
    search = get_search("quarantine")
    with (
        mock.patch.object(AccountRotator, "_stop_workloads", return_value=""),
        pytest.raises(InvariantBroken, match="predecessor"),
    ):
        search.run(Event("lost reply", search.list_own_points()[0]))
