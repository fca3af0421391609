"""The verdict follows when the worker loses the session that it holds, and cannot log in again. On virtual time."""

from functools import partial

import pytest

from gitops_ctl.core.errors import BlockedError
from gitops_ctl.devices.worker.sample_requests import NEW_LINK_DELAYS_S, SampleRequests
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker
from tests.unit.devices.config.worker.test_guards import change_management_port

pytestmark = pytest.mark.ci

run = partial(run_with_worker, history_sessions=200)


async def start(rig, **spec):
    rig.set_vlan(10, "users-10")
    await rig.declare(build_vlans(10), driftDetectInterval="2h", **spec)
    await rig.clock.sleep(30)
    await rig.wait_for_reason("InSync")
    rig.points.clear()


@pytest.mark.parametrize("policy", ["revert", "report"])
def test_a_switch_that_loses_power_leaves_green_within_a_minute_each_time(tmp_path, policy):
    async def scenario(rig):
        await start(rig, driftPolicy=policy)
        for _ in range(6):
            rig.is_away = True
            rig.switch.end_sessions()
            status = await rig.wait_for_reason("DeviceUnreachable", within_s=60)
            assert find_condition(status).status == "False"

            rig.is_away = False
            await rig.wait_for_reason("InSync")
            await rig.clock.sleep(30)

    run(tmp_path, scenario)


def test_a_held_switch_that_loses_power_is_unreachable_within_a_minute_and_is_sampled_on_its_return(
    tmp_path, monkeypatch
):
    requested = []
    monkeypatch.setattr(SampleRequests, "add", lambda _self, _now_s, **options: requested.append(options["delays_s"]))

    async def scenario(rig):
        await start(rig)
        held = {"state": "Waiting", "reason": "ConsentRequired"}
        await rig.declare(build_vlans(10, 20), driftDetectInterval="2h", grant=held)
        await rig.wait_for_reason("ConsentRequired")
        for cycles in (1, 2):
            await rig.clock.sleep(30)
            rig.is_away = True
            rig.switch.end_sessions()
            await rig.wait_for_reason("DeviceUnreachable", within_s=60)

            rig.is_away = False
            await rig.wait_for_reason("ConsentRequired")
            assert requested == [NEW_LINK_DELAYS_S] * cycles
        assert rig.count_writes() == 0

    run(tmp_path, scenario)


def test_a_switch_that_loses_power_after_a_failed_write_is_sampled_within_a_minute(tmp_path, monkeypatch):
    requested = []
    monkeypatch.setattr(SampleRequests, "add", lambda _self, now_s, **_options: requested.append(now_s))

    async def scenario(rig):
        await start(rig)
        await rig.declare(change_management_port(shutdown=True), driftDetectInterval="2h")
        await rig.wait_for(lambda status: status["phase"] == "Failed", within_s=400)
        await rig.clock.sleep(600)
        requested.clear()

        rig.is_away = True
        rig.switch.end_sessions()
        await rig.clock.sleep(60)
        assert len(requested) == 1

    run(tmp_path, scenario)


def test_a_switch_that_only_ends_the_session_stays_green_and_gets_no_login_for_the_verdict(tmp_path):
    async def scenario(rig):
        await start(rig)
        rig.switch.end_sessions()
        await rig.clock.sleep(120)
        assert rig.points.count("before connect") == 2  # the new subscription, and the read for the history
        assert "before iosxeconfigs" not in rig.points

    run(tmp_path, scenario)


def test_a_login_that_is_rejected_then_is_reported_and_not_repeated(tmp_path):
    error = BlockedError("the login was rejected")

    def reject(point):
        if point == "before connect":
            raise error

    async def scenario(rig):
        await start(rig)
        rig.on_point = reject
        rig.switch.end_sessions()
        await rig.wait_for_reason(error.reason, within_s=60)
        await rig.clock.sleep(200)
        assert rig.points.count("before connect") == 1

    run(tmp_path, scenario)
