"""Requests a handoff at every I/O point of a rollout, and injects a fault at every point of a handoff.

The invariants are in tests/support/devices/nodes/simulation.py: no mutation is sent twice or to a released device, no
rollout holds a device that is leaving, nothing is deleted by force, a foreign cordon stays, and no phase is undone.
"""

import random
from functools import cache
from unittest import mock

import pytest

from gitops_ctl.devices.nodes.lifecycle.plan import handoff
from tests.support.devices.nodes.simulation import (
    ACTIVATING_TURN,
    HANDOFF,
    IdentitySearch,
    assert_sound,
    build_search,
)
from tests.support.devices.upgrades.simulation.faults import AT_ONCE, FAULTS, Event
from tests.support.devices.upgrades.simulation.invariants import InvariantBroken
from tests.support.simulation.sizes import EVERYTHING, SEED, counts, draw_sample

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(3600)]


@cache
def get_search(*, is_requested: bool) -> IdentitySearch:
    return build_search("handoff", (HANDOFF, ACTIVATING_TURN)) if is_requested else build_search("rollout")


def test_a_sample_of_faults_in_a_handoff_breaks_no_invariant() -> None:
    search = get_search(is_requested=True)
    events = search.events(tuple(FAULTS), [at for at in search.list_own_points() if at.is_write])
    assert_sound(search, random.Random(SEED).sample(events, 6))


def test_a_rollout_that_is_about_to_lock_the_device_loses_it_to_a_handoff() -> None:
    search = get_search(is_requested=False)
    lock = next(at for at in search.points if at.actor == "manager" and at.is_write and "/ciscodevices/" in at.subject)
    end = search.run(Event(HANDOFF + AT_ONCE, lock))
    assert (end.held, search.harness.invariants.has_sent) == ((), False)


@counts(soak=40, sim=EVERYTHING)
def test_a_fault_at_any_point_of_a_handoff_breaks_no_invariant(count: int) -> None:
    search = get_search(is_requested=True)
    assert_sound(search, draw_sample(search.events(tuple(FAULTS), search.list_own_points()), count))


@counts(soak=30, sim=EVERYTHING)
def test_a_request_at_any_point_of_a_rollout_breaks_no_invariant(count: int) -> None:
    search = get_search(is_requested=False)
    assert_sound(search, draw_sample(search.events([HANDOFF + AT_ONCE]), count))


def test_the_invariants_see_a_handoff_that_does_not_wait() -> None:
    search = get_search(is_requested=False)
    event = Event(HANDOFF + AT_ONCE, next(at for at in search.points if at.verb == "Activate"))
    with (
        mock.patch.object(handoff, "find_rollout_blocker", return_value=""),
        pytest.raises(InvariantBroken, match="holds"),
    ):
        search.run(event)
