"""The worker checks the network around a write, on virtual time."""

import json
from datetime import timedelta

import pytest

from gitops_ctl.api.names import PACKED_KEY
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.kube.packed_config import pack_source
from gitops_ctl.lab.simulators.iosxe.network import BgpPeer
from gitops_ctl.lab.simulators.iosxe.switch import (
    CANDIDATE_WITHOUT_TIMER,
    CONFIRMED_COMMIT,
    SESSION_BOUND_COMMIT,
    WRITABLE_RUNNING,
    Fault,
)
from tests.support.devices.config.network import PEER, build_bgp
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker

WRONG_AS = build_bgp(65009)
SOUND = {**build_bgp(), "system": {"ip_routing": True}}
LOSS = f"BGP {PEER}: Established, now Idle"


async def connect_peer(rig, **checks):
    """Leave the switch with an established session; return its configuration."""
    rig.switch.network = BgpPeer(PEER, 65002)
    assert (await write(rig, build_bgp(), **checks))["outcome"]["result"] == "Applied"
    rig.switch.requests.clear()
    return rig.read_xml()


async def declare(rig, inline, **checks):
    """Without a rollback timer, a change of routing also needs a consent."""
    await rig.declare(inline, grant=False, checks={"mode": "undo", **checks})
    digest = (await rig.wait_for_reason("GrantPending"))["plan"]["digest"]
    await rig.grant(allowUnconfirmedWrites=True, consents=[{"type": "ManagementChange", "digest": digest}])


async def write(rig, inline, **checks):
    await declare(rig, inline, **checks)
    return await wait_for_result(rig)


async def wait_for_result(rig):
    return await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=600)


def get_result(status):
    return status["outcome"]["result"], status["outcome"]["reason"]


@pytest.mark.ci
@pytest.mark.parametrize(
    "capabilities",
    [
        pytest.param(CONFIRMED_COMMIT, marks=pytest.mark.quick),
        SESSION_BOUND_COMMIT,
        CANDIDATE_WITHOUT_TIMER,
        WRITABLE_RUNNING,
    ],
)
def test_D12_a_change_that_loses_a_neighbor_is_undone_and_never_saved(tmp_path, capabilities):
    async def scenario(rig):
        old = await connect_peer(rig)
        status = await write(rig, WRONG_AS)
        assert get_result(status) == ("RolledBack", "NetworkDegraded")
        assert (status["networkCheck"]["result"], status["networkCheck"]["findings"]) == ("Degraded", [LOSS])
        assert LOSS in find_condition(status).message
        assert (rig.read_xml(), "save-config" in rig.switch.requests) == (old, False)
        assert (await rig.list_event_reasons()).count("RolledBack") == 1

    run_with_worker(tmp_path, scenario, capabilities=capabilities)


@pytest.mark.ci
def test_a_sound_change_is_confirmed_after_a_hold_time_that_outlasts_the_confirm_timeout_with_two_reads(tmp_path):
    async def scenario(rig):
        await connect_peer(rig, mode="skip")
        await write(rig, {**SOUND, **build_vlans(10)}, mode="skip")
        unchecked = rig.switch.requests.count("get")
        rig.switch.requests.clear()
        await declare(rig, SOUND)
        await rig.wait_for_reason("Checking")
        await rig.clock.sleep(170)
        assert rig.switch.has_pending_commit()
        status = await wait_for_result(rig)
        assert (get_result(status), rig.read_vlans("startup")) == (("Applied", "Applied"), {})
        assert (status["networkCheck"]["result"], status["networkCheck"]["settleSeconds"]) == ("Passed", 185)
        assert rig.switch.requests.count("get") == unchecked + 2

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_new_vlan_waits_for_nothing(tmp_path):
    async def scenario(rig):
        await connect_peer(rig)
        await declare(rig, {**build_bgp(), **build_vlans(10)})
        await rig.wait_for_reason("InSync", within_s=2)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize(("back_after_s", "result"), [(200, "Applied"), (230, "RolledBack")])
def test_a_session_that_is_down_at_the_first_read_gets_time_to_come_back(tmp_path, back_after_s, result):
    async def scenario(rig):
        await connect_peer(rig)
        await declare(rig, SOUND)
        await rig.clock.sleep(1)
        rig.switch.network.as_number = 1
        await rig.clock.sleep(back_after_s)
        rig.switch.network.as_number = 65002
        assert (await wait_for_result(rig))["outcome"]["result"] == result

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("inline", "checks"), [({"routing": {"bgp": {"as_number": 65001}}}, {}), (WRONG_AS, {"ignore": [PEER]})]
)
def test_a_neighbor_that_is_removed_or_ignored_may_go(tmp_path, inline, checks):
    async def scenario(rig):
        await connect_peer(rig)
        assert get_result(await write(rig, inline, **checks)) == ("Applied", "Applied")

    run_with_worker(tmp_path, scenario)


def test_a_new_expectation_must_be_met_and_a_proven_one_that_is_down_does_not_block_a_repair(tmp_path):
    expect = [{"type": "BGP", "name": PEER}, {"type": "Route", "name": "0.0.0.0/0"}]

    async def scenario(rig):
        rig.switch.network = BgpPeer(PEER, 65002)
        rig.switch.operational["routes"] = {"default": ["0.0.0.0/0", "10.1.0.0/16"]}
        status = await write(rig, WRONG_AS, expect=expect)
        assert (get_result(status)[0], len(status["networkCheck"]["findings"])) == ("RolledBack", 1)
        assert (await write(rig, build_bgp(), expect=expect))["networkCheck"]["findings"] == []
        rig.switch.network.as_number = 1
        status = await write(rig, SOUND, expect=expect)
        assert (get_result(status)[0], len(status["networkCheck"]["findings"])) == ("Applied", 1)

    run_with_worker(tmp_path, scenario)


def test_state_that_cannot_be_read_blocks_the_write_or_undoes_it(tmp_path):
    async def scenario(rig):
        old = await connect_peer(rig)
        interfaces, rig.switch.operational["interfaces"] = rig.switch.operational["interfaces"], []
        await declare(rig, SOUND)
        status = await rig.wait_for_reason("NetworkStateUnreadable")
        assert (status["outcome"]["result"], rig.count_writes()) == ("Blocked", 0)
        rig.switch.operational["interfaces"] = interfaces
        await rig.wait_for_reason("Checking")
        rig.switch.inject(Fault("refuse", "get", times=-1))
        status = await wait_for_result(rig)
        assert (get_result(status), rig.read_xml()) == (("RolledBack", "NetworkStateUnreadable"), old)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_device_without_the_newer_models_is_read_without_them(tmp_path):
    async def scenario(rig):
        await connect_peer(rig)
        await declare(rig, SOUND)
        await rig.wait_for_reason("Checking")
        rig.switch.inject(Fault("refuse", "get", tag="unknown-namespace"))
        rig.points.clear()
        assert get_result(await wait_for_result(rig))[0] == "Applied"
        assert rig.points.count("before get") == 2

    run_with_worker(tmp_path, scenario)


def test_a_device_that_is_cut_off_during_the_wait_is_not_confirmed(tmp_path):
    async def scenario(rig):
        old = await connect_peer(rig)
        await declare(rig, SOUND)
        await rig.wait_for_reason("Checking")
        rig.is_away = True
        rig.switch.end_sessions()
        await rig.clock.sleep(400)
        rig.is_away = False
        assert (get_result(await wait_for_result(rig)), rig.read_xml()) == (("RolledBack", "ManagementPathLost"), old)

    run_with_worker(tmp_path, scenario)


@pytest.mark.slow
@pytest.mark.parametrize("capabilities", [CONFIRMED_COMMIT, WRITABLE_RUNNING])
def test_no_kill_lets_a_change_that_loses_a_neighbor_succeed_or_be_saved(tmp_path, capabilities):
    async def scenario(rig, index):
        old = await connect_peer(rig, settleSeconds=1)
        await declare(rig, WRONG_AS, settleSeconds=1)
        rig.points.clear()
        rig.on_point = lambda _point: rig.kill() if len(rig.points) == index + 1 else None
        await rig.clock.sleep(4)
        if not rig.is_killed:
            return list(rig.points)
        await rig.restart()
        result, reason = get_result(await wait_for_result(rig))
        assert (rig.read_xml("startup"), rig.switch.has_pending_commit()) == (old, False)
        assert (rig.read_xml() == old) is (result == "RolledBack")
        return result, reason

    points = run_with_worker(tmp_path / "whole", lambda rig: scenario(rig, -2), capabilities=capabilities)
    effects = ("edit-config", "commit", "cancel-commit", "get", "iosxeconfigs", "leases", "unlock")
    results = {
        run_with_worker(tmp_path / str(index), lambda rig, index=index: scenario(rig, index), capabilities=capabilities)
        for index, point in enumerate(points)
        if point.removeprefix("after ") in effects
    }
    with_timer = {("RolledBack", "NetworkUnchecked")}
    without = {("Failed", "NetworkUnchecked"), ("Failed", "RollbackFailed")}
    assert results == {("RolledBack", "NetworkDegraded")} | (
        with_timer if capabilities is CONFIRMED_COMMIT else without
    )


def test_an_unchecked_change_that_no_timer_undoes_is_saved_on_request(tmp_path):
    async def scenario(rig):
        old = await connect_peer(rig)
        await declare(rig, SOUND)
        await rig.wait_for_reason("Checking")
        await rig.restart()
        status = await rig.wait_for_reason("NetworkUnchecked")
        await rig.clock.sleep(600)
        assert (status["unsaved"], rig.read_xml("startup")) == (True, old)
        await rig.request()
        await rig.wait_for_reason("InSync")
        assert rig.read_xml("startup") == rig.read_xml() != old

    run_with_worker(tmp_path, scenario, capabilities=WRITABLE_RUNNING)


@pytest.mark.parametrize(
    ("checks", "grant"),
    [(None, True), ({"ignore": ["Loopback9"]}, True), ({"mode": "report"}, {"defaultCheckMode": True})],
    ids=["no checks", "no mode", "the mode that 0.6.0 filled in"],
)
def test_without_a_mode_a_change_that_loses_a_neighbor_is_undone(tmp_path, checks, grant):
    async def scenario(rig):
        await connect_peer(rig)
        before = rig.read_xml()
        await rig.declare(WRONG_AS, checks=checks, grant=grant)
        status = await rig.wait_for_reason("NetworkDegraded", within_s=900)
        assert (get_result(status)[0], rig.read_xml()) == ("RolledBack", before)

    run_with_worker(tmp_path, scenario)


def test_the_mode_report_writes_at_once_and_reports_the_loss_at_the_next_comparison(tmp_path):
    async def scenario(rig):
        await connect_peer(rig, mode="report")
        await rig.declare(WRONG_AS)
        assert "networkCheck" not in await rig.wait_for_reason("InSync", within_s=2)
        await rig.request()
        status = await rig.wait_for(lambda status: "networkCheck" in status, within_s=310)
        assert (status["networkCheck"]["findings"], get_result(status)[0]) == ([LOSS], "Applied")
        assert (find_condition(status).status, LOSS in find_condition(status).message) == ("True", True)
        await rig.clock.sleep(1)
        assert "NetworkDegraded" in await rig.list_event_reasons()

    run_with_worker(tmp_path, scenario)


PACKED_WRONG_AS = {PACKED_KEY: pack_source(WRONG_AS)}


@pytest.mark.ci
@pytest.mark.parametrize(("written", "converted"), [(WRONG_AS, PACKED_WRONG_AS), (PACKED_WRONG_AS, WRONG_AS)])
def test_a_loss_is_reported_although_the_source_was_converted_before_the_check(tmp_path, written, converted):
    async def scenario(rig):
        await connect_peer(rig, mode="report")
        for inline in (written, converted):
            await rig.declare(inline, driftDetectInterval="30m")
            assert "networkCheck" not in await rig.wait_for_reason("InSync", within_s=2)

        status = await rig.wait_for(lambda status: "networkCheck" in status, within_s=1810)
        assert (status["networkCheck"]["findings"], get_result(status)[0]) == ([LOSS], "Unchanged")
        assert LOSS in find_condition(status).message
        await rig.clock.sleep(1)
        assert "NetworkDegraded" in await rig.list_event_reasons()

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("inline", "spec"), [(WRONG_AS | build_vlans(10), {}), (WRONG_AS, {"checks": {"mode": "skip"}})]
)
def test_another_spec_ends_the_check_that_was_left_for_later(tmp_path, inline, spec):
    async def scenario(rig):
        await connect_peer(rig, mode="report")
        await rig.declare(WRONG_AS)
        await rig.wait_for_reason("InSync", within_s=2)
        await rig.declare(inline, **spec)
        await rig.clock.sleep(900)
        assert "NetworkDegraded" not in await rig.list_event_reasons()

    run_with_worker(tmp_path, scenario)


def test_a_write_starts_only_if_its_timer_and_its_check_end_inside_the_window(tmp_path):
    async def scenario(rig):
        await connect_peer(rig)
        for left_s, reason in ((320, "WindowTooShort"), (350, "Checking")):
            not_after = to_rfc3339(rig.clock.wall() + timedelta(seconds=left_s))
            assert rig.count_writes() == 0
            await rig.declare(SOUND, grant={"notAfter": not_after}, checks={"mode": "undo"})
            await rig.wait_for_reason(reason)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("release", "vrf", "reason"),
    [
        ("17.15", "guests", "InSync"),
        ("17.15", "default", "NetworkDegraded"),
        ("17.12", "guests", "NetworkStateUnreadable"),
    ],
)
def test_an_expected_ping_must_be_answered_in_its_vrf(tmp_path, release, vrf, reason):
    expect = [{"type": "Ping", "name": "2001:DB8::53", "vrf": "guests"}, {"type": "Ping", "name": "192.0.2.53"}]

    async def scenario(rig):
        rig.switch.operational["reachable"] = {"default": ["192.0.2.53"]}
        rig.switch.operational["reachable"].setdefault(vrf, []).append("2001:db8::53")
        await declare(rig, build_vlans(10), expect=expect)
        await rig.wait_for_reason(reason, within_s=120)
        assert bool(rig.read_vlans()) is (reason == "InSync")

    run_with_worker(tmp_path, scenario, release=release)


@pytest.mark.ci
def test_a_finding_hides_an_address_that_comes_from_a_secret(tmp_path):
    async def scenario(rig):
        await connect_peer(rig)
        await rig.store_secret(peer=PEER)
        inline = json.loads(json.dumps(WRONG_AS).replace(PEER, SECRET_PLACEHOLDER))
        refs = [{"pointer": "/routing/bgp/neighbors/0/ip", "name": "passwords", "key": "peer"}]
        await rig.declare(inline, secretRefs=refs, checks={"mode": "undo"})
        status = await wait_for_result(rig)
        assert status["networkCheck"]["findings"] == [LOSS.replace(PEER, REDACTED)]
        assert PEER not in status["outcome"]["message"]

    run_with_worker(tmp_path, scenario)
