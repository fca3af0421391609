"""Injects a fault or a user action at every I/O point of a software rollout.

The invariants in tests/support/devices/upgrades/simulation/invariants.py hold throughout: no mutation is sent twice or
unclaimed, every grant has a reservation, budgets hold, and nothing is claimed after a stop. Every run settles or
reports what it waits for, and a recovery ends whatever needs one.
"""

import random
from collections.abc import Callable, Iterator
from functools import lru_cache, partial
from unittest import mock

import pytest

from gitops_ctl.devices.access.journal.store import ClaimJournal
from gitops_ctl.devices.model import claim_gate
from gitops_ctl.devices.upgrades.worker import journal
from tests.support.devices.upgrades.admission_harness import DEVICES
from tests.support.devices.upgrades.simulation.faults import AT_ONCE, FAULTS, JOURNAL, MUTATIONS, At, Event
from tests.support.devices.upgrades.simulation.invariants import InvariantBroken
from tests.support.devices.upgrades.simulation.operators import ACTIONS
from tests.support.devices.upgrades.simulation.scenarios import STORIES, Scenario
from tests.support.devices.upgrades.simulation.search import Restore, Search
from tests.support.simulation.counts import JOINED, RUNS
from tests.support.simulation.sizes import EVERYTHING, SEED, counts, draw_sample, exhaustive

pytestmark = [pytest.mark.simulation, pytest.mark.ci, pytest.mark.timeout(3600)]

_STOPPED = ("delay", "second manager", "former manager")
GROUPS = {
    "faults": tuple(kind for kind in FAULTS if kind not in _STOPPED),
    "delays": _STOPPED,
    "control": tuple(name + when for name in ACTIONS if "policy" not in name for when in ("", AT_ONCE)),
    "policy": tuple(name + when for name in ACTIONS if "policy" in name for when in ("", AT_ONCE)),
}
EVERY_KIND = tuple(kind for kinds in GROUPS.values() for kind in kinds)
_BY_NAME = {scenario.name: scenario for scenario in STORIES}
_search_of = lru_cache(maxsize=2)(lambda name: Search(_BY_NAME[name]))


def scenarios(*names: str) -> pytest.MarkDecorator:
    """For the fixture `search`: these, or all."""
    return pytest.mark.parametrize("search", names or _BY_NAME, indirect=True)


@pytest.fixture
def search(request: pytest.FixtureRequest, record_property: Callable[[str, object], None]) -> Iterator[Search]:
    """The runs of a story; they are counted."""
    result = _search_of(request.param)
    yield result
    record_property(RUNS, dict(result.runs))
    record_property(JOINED, result.joined)
    result.forget()


def _nothing_wrong(wrong: list[str]) -> None:
    assert not wrong, f"seed {SEED}, {len(wrong)} runs:\n" + "\n\n".join(wrong[:10])


def _effects(search: Search) -> list[Event]:
    return search.events(EVERY_KIND, [at for at in search.points if at.has_effect])


def _point(search: Search, verb: str, subject: str = "") -> At:
    return next(at for at in search.points if at.verb == verb and subject in at.subject)


def _sent(search: Search) -> list[str]:
    device = search.harness.switches["edge-1"].read()
    return [item["method"] for item in device["mutations"]] + ["Commit"] * len(device["commits"])


@counts(always=2, soak=20)
@scenarios()
def test_guarantee_04_a_sample_of_faults_and_actions_anywhere_in_a_rollout_sends_nothing_twice(
    search: Search, count: int
) -> None:
    draw = random.Random(f"{SEED} {search.scenario.name}")
    _nothing_wrong(search.wrong(draw.sample(_effects(search), count), search.run))


@scenarios("reload", "rollback", "lost_uplink", "netconf_reload", "netconf_rollback", "netconf_lost_uplink")
def test_guarantee_04_a_kill_at_every_claim_sends_nothing_twice(search: Search) -> None:
    """The worker dies before and after each step of a claim: the intent, the status, the record and the request."""
    effects = [at for at in search.points if at.actor == "worker" and at.has_effect]
    intents = [index for index, at in enumerate(effects) if (at.peer, at.verb) == (JOURNAL, "intent")]
    points = [at for index in intents for at in effects[index : index + 4]]
    requests = {at for at in effects if at.verb in MUTATIONS}
    assert len(requests) >= 3
    assert requests < set(points)
    _nothing_wrong(search.wrong(search.events(("crash", "crash after the effect"), points), search.run))


@pytest.mark.soak
@exhaustive
@pytest.mark.parametrize("group", GROUPS)
@scenarios()
def test_guarantee_04_a_fault_or_an_action_at_every_point_sends_nothing_twice(search: Search, group: str) -> None:
    _nothing_wrong(search.wrong(search.events(GROUPS[group]), search.run))
    assert search.runs.total() > len(search.points)


@counts(soak=4, sim=200)
@scenarios()
def test_guarantee_04_a_second_fault_soon_after_a_fault_or_an_action_sends_nothing_twice(
    search: Search, count: int
) -> None:
    draw = random.Random(SEED)
    _nothing_wrong(search.wrong(draw.sample(_effects(search), count), partial(search.run_two, draw=draw)))


@counts(soak=10, sim=EVERYTHING)
@pytest.mark.parametrize("with_journal", [True, False], ids=["journal_kept", "journal_lost"])
@scenarios("reload", "prepare_and_activate", "supervisors_one_by_one", "rollback", "netconf_reload")
def test_guarantee_04_a_restore_of_any_earlier_store_sends_nothing_twice(
    search: Search, with_journal: bool, count: int
) -> None:
    restores = draw_sample(search.restores(with_journal=with_journal), count)
    _nothing_wrong(search.wrong(restores, search.restore))


# -- single runs, looked at closely ------------------------------------------------------------------------------------

ONCE = ["Install", "Activate", "Commit"]


@scenarios("reload")
def test_a_former_manager_whose_reservation_arrives_rounds_later_changes_nothing(search: Search) -> None:
    end = search.run(Event("former manager", _point(search, "patch", "topology-ledger")))
    assert (end.phase, _sent(search)) == ("Succeeded", ONCE)


@scenarios("reload")
def test_a_worker_that_is_killed_in_the_stream_does_not_send_the_image_again(search: Search) -> None:
    end = search.run(Event("crash", _point(search, "Content")))
    assert (end.phase, end.attested, _sent(search)) == ("Failed", (), ["Install"])
    assert search.harness.upgrade()["status"]["failureReason"] == "InstallInterrupted"


@scenarios("netconf_reload")
@pytest.mark.parametrize(("verb", "copies"), [("Content", 2), ("TransferEnd", 1)])
def test_a_worker_that_is_killed_in_a_copy_still_upgrades_the_switch(search: Search, verb: str, copies: int) -> None:
    end = search.run(Event("crash", _point(search, verb)))
    assert (end.phase, _sent(search)) == ("Succeeded", ["Add", "Activate", "Commit"])
    assert search.harness.switches["edge-1"].read()["copies"] == copies


@scenarios("netconf_reload")
def test_D06_after_a_restore_the_history_of_a_switch_without_gnoi_proves_its_add(search: Search) -> None:
    end = search.restore(
        Restore(_point(search, "intent", "PrimaryActivation"), _point(search, "Copy"), with_journal=True)
    )
    assert (end.phase, end.attested, _sent(search)) == ("Succeeded", (), ["Add", "Activate", "Commit"])


@scenarios("reload")
def test_an_answer_of_a_switch_outlasts_an_api_server_that_is_down_for_minutes(search: Search) -> None:
    after = search.points[search.points.index(_point(search, "Install")) :]
    end = search.run(Event("outage", next(at for at in after if at.is_write)))
    assert (end.phase, _sent(search)) == ("Succeeded", ONCE)


@scenarios("reload")
def test_D06_after_a_restore_the_worker_writes_the_claims_of_its_journal_back_and_observes(search: Search) -> None:
    end = search.restore(Restore(_point(search, "intent", "InstallCommit"), search.points[0], with_journal=True))
    assert (end.phase, end.attested, _sent(search)) == ("Succeeded", (), ONCE)


@scenarios("reload")
@pytest.mark.parametrize("to", [("create", ""), ("intent", "PrimaryInstall")], ids=["reserved", "granted"])
def test_D06_after_a_restore_without_the_journal_the_device_is_blocked_until_two_people_checked(
    search: Search, to: tuple[str, str]
) -> None:
    end = search.restore(Restore(_point(search, "Activate"), _point(search, *to), with_journal=False))
    assert (end.attested, end.phase, _sent(search)) == (("Blocked/ClaimHistoryLost",), "Failed", ["Install"])


@scenarios("reload")
def test_D06_without_the_journal_an_upgrade_that_succeeds_by_observation_keeps_its_device_and_stops_the_rollout(
    search: Search,
) -> None:
    at = next(at for at in search.points if (at.verb, at.peer) == ("Activate", "edge-2"))
    end = search.restore(Restore(at, _point(search, "intent", "InstallCommit"), with_journal=False))
    assert (end.attested, end.upgrades[0], end.phase) == (("Blocked/ClaimHistoryLost",), "Succeeded", "Failed")


@scenarios("reload")
def test_D06_without_the_journal_a_switch_that_holds_the_image_is_blocked_though_the_backup_has_no_upgrade(
    search: Search,
) -> None:
    at = _point(search, "Activate")
    end = search.restore(Restore(at, search.points[0], with_journal=False))
    assert (end.targets[0], end.upgrades, _sent(search)) == ("Blocked/ClaimHistoryLost", (), ["Install"])


@scenarios("prepare_and_activate")
@pytest.mark.parametrize("cancels", [False, True], ids=["left", "given_up"])
def test_D06_without_the_journal_a_prepared_switch_begins_no_new_history_until_it_is_given_up(
    search: Search, cancels: bool
) -> None:
    prepared = next(at for at in search.points if search.status_at(at).get("phase") == "Succeeded")
    search.restore(Restore(_point(search, "Activate"), prepared, with_journal=False, cancels=cancels))
    journal = search.harness.stored(DEVICES, "edge-1")["status"]["workerReport"]["journal"]
    assert (journal["state"], _sent(search)) == ("Ready" if cancels else "HistoryLost", ["Install"])


@scenarios("reload")
def test_without_the_journal_a_cancelled_target_is_not_called_untouched(search: Search) -> None:
    at, to = _point(search, "Activate"), _point(search, "intent", "PrimaryInstall")
    end = search.restore(Restore(at, to, with_journal=False, cancels=True))
    assert (end.attested, end.phase) == (("Cancelling/ClaimHistoryLost",), "Cancelled")


@scenarios("reload")
def test_two_people_end_an_upgrade_that_a_restore_left_without_an_admission(search: Search) -> None:
    at = next(at for at in search.points if (at.verb, at.peer) == ("Commit", "edge-2"))
    end = search.restore(Restore(at, _point(search, "patch", "iosxesoftwareupgrades"), with_journal=False))
    assert end.targets[0] == "Failed/OutcomeVerifiedByHand"


@scenarios("reload")
def test_claims_that_come_back_into_a_cancelled_rollout_are_settled_by_observation(search: Search) -> None:
    at, to = _point(search, "intent", "InstallCommit"), _point(search, "intent", "PrimaryInstall")
    end = search.restore(Restore(at, to, with_journal=True, cancels=True))
    assert (end.phase, end.held, _sent(search)) == ("Cancelled", (), ["Install", "Activate"])


@scenarios("supervisors_one_by_one")
def test_a_restore_between_the_activations_of_two_supervisors_continues_with_the_second(search: Search) -> None:
    end = search.restore(Restore(_point(search, "intent", "PrimaryActivation"), search.points[0], with_journal=True))
    assert (end.phase, _sent(search)) == ("Succeeded", ["Install", "Install", "Activate", "Activate", "Commit"])


@scenarios("supervisors_one_by_one")
def test_a_cancel_between_the_activations_of_two_supervisors_asks_for_two_people(search: Search) -> None:
    end = search.run(Event(f"cancel{AT_ONCE}", _point(search, "Activate")))
    assert (end.attested, end.phase) == (("Cancelling/MutationOutcomeUnresolved",), "Cancelled")
    assert "the supervisors disagree" in end.told


# -- the search sees what it is there for ------------------------------------------------------------------------------


@scenarios("reload")
def test_the_invariants_see_a_worker_that_sends_again_after_a_crash(search: Search) -> None:
    with (
        mock.patch.object(journal, "is_unsent", return_value=True),
        mock.patch.object(ClaimJournal, "find_sent", return_value=None),
        pytest.raises(InvariantBroken, match="PrimaryInstall is sent to edge-1 a second time"),
    ):
        search.run(Event("crash", _point(search, "Content")))


@scenarios("reload")
def test_the_invariants_see_a_worker_that_claims_in_a_pause(search: Search) -> None:
    with (
        mock.patch.object(claim_gate, "_get_idle_state", return_value="Ready"),
        pytest.raises(InvariantBroken, match="while stopped"),
    ):
        search.run(Event(f"pause{AT_ONCE}", _point(search, "Content")))


@pytest.mark.soak
@pytest.mark.sampled(1)
@pytest.mark.parametrize("scenario", STORIES[:2], ids=lambda scenario: scenario.name)
def test_a_run_that_joins_an_earlier_one_ends_as_it_does_by_itself(scenario: Scenario) -> None:
    shared, alone = Search(scenario), Search(scenario)
    for event in random.Random(SEED).sample(shared.events(EVERY_KIND), 150):
        alone.forget()
        assert shared.run(event) == alone.run(event), event
    assert shared.joined > 10
