"""A good upgrade is not reloaded a second time because the switch was slow or busy."""

from copy import deepcopy
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.worker.refusals import MAX_ATTEMPTS
from gitops_ctl.devices.upgrades.worker.status import get_operation_id
from gitops_ctl.lab.simulators.iosxe.state import new_member
from tests.support.devices.upgrades.admission_harness import UPGRADES
from tests.support.devices.upgrades.crash_walk import CrashWalk
from tests.support.devices.upgrades.netconf_harness import NetconfHarness
from tests.support.devices.upgrades.worker_harness import NEW

pytestmark = pytest.mark.ci


@pytest.fixture
def harness(tmp_path):
    made = NetconfHarness(tmp_path)
    yield made
    made.journal.close()


def refuse(harness, request, tag="in-use", times=1):
    harness.switch.fault("error", on=request, errors=[{"tag": tag, "message": "not now"}], times=times)


async def run_until(harness, field):
    await harness.grant()
    for _ in range(30):
        await harness.step()
        if field in harness.status:
            return
        harness.clock.now_s += 60
    raise AssertionError(harness.status)


def assert_committed_after_one_reload(harness):
    assert harness.switch.read()["committed"] == NEW
    assert harness.mutations()[1:] == ["Activate", "Commit"]
    assert harness.journal.list_open_claims("edge-1-uid") == ()
    assert "abortTimerEndsAt" not in harness.status


@pytest.mark.parametrize(("activation_min", "boot_min"), [(18, 15), (55, 30)])
async def test_a_switch_that_boots_after_the_deadline_is_committed(build, activation_min, boot_min):
    harness = build(effectAfterS=activation_min * 60, rebootS=boot_min * 60)
    await harness.grant()
    await harness.run()
    assert_committed_after_one_reload(harness)


async def test_a_stack_whose_member_joins_after_the_deadline_is_committed(harness):
    harness.set_switch(members=[new_member("second", number=2, rejoinS=2400)])
    await harness.grant()
    await harness.run()
    assert_committed_after_one_reload(harness)


async def test_an_upgrade_succeeds_if_only_its_worker_was_late(harness):
    await run_until(harness, "activationStartTime")
    harness.clock.now_s += 3600
    harness.switch.fault("slow", on="install-commit", seconds=120)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"


@pytest.mark.quick
async def test_the_status_has_the_end_of_the_timer(harness):
    refuse(harness, "install-commit")
    await run_until(harness, "abortTimerEndsAt")
    ends = from_rfc3339(harness.status["abortTimerEndsAt"]).timestamp()
    assert ends == pytest.approx(harness.switch.read()["autoAbort"]["deadline"], abs=2)


@pytest.mark.parametrize(
    ("rpc", "stage"),
    [("install", "PrimaryInstall"), ("activate", "PrimaryActivation"), ("install-commit", "InstallCommit")],
)
async def test_a_request_that_a_busy_switch_refuses_is_sent_under_a_new_claim(harness, rpc, stage):
    refuse(harness, rpc, times=2)
    await harness.grant()
    await harness.run()
    assert harness.status["phase"] == "Succeeded"
    assert [key.stage for key in harness.journal.claims if key.request == stage] == [stage, f"{stage}/2", f"{stage}/3"]
    assert_committed_after_one_reload(harness)


async def test_a_commit_that_the_history_lists_as_failed_is_sent_with_a_new_id(harness):
    harness.switch.fault("drop-before", on="install-commit")
    await run_until(harness, "installCommit")
    first = get_operation_id(decode_upgrade(harness.upgrade()), "InstallCommit")
    now = harness.seconds()
    harness.set_switch(history=[{"file": "", "begun": now, "ended": now, "uuid": first, "status": "fail"}])
    await harness.run()
    assert_committed_after_one_reload(harness)
    assert harness.switch.read()["commits"][0]["uuid"] != first


@pytest.mark.parametrize(("tag", "attempts"), [("in-use", MAX_ATTEMPTS), ("operation-failed", 1)])
async def test_the_attempts_at_a_reload_are_bounded(harness, tag, attempts):
    refuse(harness, "activate", tag, times=100)
    await harness.grant()
    await harness.run()
    assert harness.status["failureReason"] == "ActivationRefused"
    assert harness.switch.read()["faults"][0]["times"] == 100 - attempts


@pytest.mark.parametrize(
    ("path", "value"),
    [
        (("status", "managerControl", "pause"), True),
        (("metadata", "annotations", "topology.cisco.vk/over-budget"), "1 of 1 unavailable"),
    ],
)
async def test_a_refused_reload_waits_like_a_first_one(harness, path, value):
    refuse(harness, "activate")
    await run_until(harness, "refusals")
    harness.set_upgrade(*path, to=value)
    await harness.run(hours=0.1)
    assert harness.mutations() == ["Add"]


@pytest.mark.quick
async def test_a_second_attempt_with_an_unknown_outcome_is_not_repeated_even_by_a_restored_cluster(harness):
    refuse(harness, "activate")
    harness.switch.fault("drop-before", on="activate")
    await run_until(harness, "refusals")
    backup = deepcopy(harness.status)
    await harness.run(hours=0.1)

    harness.put(UPGRADES, {**harness.upgrade(), "status": backup})
    harness.restart()
    await harness.run()
    assert (harness.status["phase"], harness.mutations()) == ("RolledBack", ["Add"])


@pytest.mark.parametrize(
    ("point", "commits"), [(1, 1), (2, 1), (3, 0), (4, 1)], ids=["intent", "status", "claim", "sent"]
)
async def test_a_kill_during_a_second_claim_never_sends_it_twice(build, point, commits):
    harness = build()
    refuse(harness, "install-commit")
    await run_until(harness, "refusals")
    walk = CrashWalk(harness, since="InstallCommit/2", die_at=point)
    await walk.to_the_end()
    assert (walk.begins, harness.mutations().count("Commit")) == (1, commits)


async def test_a_commit_is_tried_for_most_of_the_timer(harness):
    refuse(harness, "install-commit", times=8)
    await harness.grant()
    await harness.run()
    assert_committed_after_one_reload(harness)


async def test_a_commit_whose_session_ended_before_it_was_sent_is_sent_again(harness, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(harness.access().upgrade_driver, "send_commit", AsyncMock(side_effect=Unavailable("closed")))
        await run_until(harness, "installCommit")
    await harness.run()
    assert_committed_after_one_reload(harness)
