"""`--write` on a device that others use too, and after a kill."""

import asyncio
import contextlib

import pytest

from gitops_ctl.devices.drivers.registry import DRIVERS
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.loopback import MARKER, NUMBERS
from gitops_ctl.devices.selftest.run import restore_device
from gitops_ctl.devices.selftest.trials import SelftestTimers
from gitops_ctl.lab.simulators.iosxe import switch as modes
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from tests.support.devices.config.device import native
from tests.support.devices.selftest import Killed, list_findings, list_untried, play

pytestmark = pytest.mark.slow

FIRST = NUMBERS[0]
TIMER_CHECKS = {item.id for item in model.TIMER_CHECKS}
WRITES = {"edit-config", "commit", "discard-changes", "sync-from", "save-config"}
OTHER = 9999
"""The session of someone else."""
DEVICES = {
    "switch": ("XE", modes.CONFIRMED_COMMIT),
    "router": ("XR", ("candidate:1.0", "confirmed-commit:1.1")),
    "session-bound": ("XE", modes.SESSION_BOUND_COMMIT),
    "no-timer": ("XE", modes.CANDIDATE_WITHOUT_TIMER),
    "no-candidate": ("XE", modes.WRITABLE_RUNNING),
}


def play_on(device, scenario):
    driver, capabilities = DEVICES[device]
    return play(scenario, driver, capabilities=capabilities)


def loopback(content, number=FIRST):
    return f"<interface><Loopback><name>{number}</name>{content}</Loopback></interface>"


LEFTOVER = f"<description>{MARKER}</description><shutdown/>"
ADDRESS = "<ip><address><primary><address>10.9.9.9</address><mask>255.255.255.255</mask></primary></address></ip>"
REFERENCE = f"<banner><motd><banner>see Lo{FIRST}</banner></motd></banner>"


@pytest.mark.parametrize(
    ("device", "untried"),
    [
        ("switch", set()),
        ("router", {"follow-up", "sync", "notification", "sync-additions", "sync-user", "unsaved-flag"}),
        ("session-bound", {"cancel", "follow-up"}),
        ("no-timer", TIMER_CHECKS),
        ("no-candidate", TIMER_CHECKS),
    ],
)
def test_every_assumption_holds_on_the_simulators_and_nothing_is_saved(device, untried):
    async def scenario(rig):
        if device != "router":
            with rig.switch.access() as stores:
                stores.startup = stores.running
        before = rig.show()
        report = await rig.write(allows_unconfirmed=True)
        assert rig.show() == before
        assert "save-config" not in rig.switch.requests
        return report

    report = play_on(device, scenario)

    assert list_findings(report).keys() <= {"timer-offered"}
    assert list_untried(report) & {item.id for item in model.ALL_WRITES} == {
        "tables",
        "cut-shows",
        "cut-undone",
        "save",
        *untried,
    }


def test_without_a_timer_nothing_is_written_before_the_opt_in():
    async def scenario(rig):
        return await rig.write(), set(rig.switch.requests)

    report, requests = play_on("no-timer", scenario)

    assert not requests & {"lock", *WRITES}
    # The checks for an upgrade and of the text need SSH, which this rig lacks.
    assert list_untried(report) == {item.id for item in (*model.ALL_WRITES, model.UPGRADE, model.TEXT_ONLY)}


def test_a_driver_without_the_capability_is_only_read(monkeypatch):
    monkeypatch.setitem(DRIVERS, "EXAMPLE", "tests.support.devices.drivers.example.driver:DRIVER")

    async def scenario(rig):
        return await rig.write(driver="EXAMPLE"), set(rig.switch.requests)

    report, requests = play(scenario)

    assert not requests & {"lock", *WRITES}
    assert report.get_verdict(model.SERIAL) is model.SelftestVerdict.HOLDS
    assert list_untried(report) >= {"state-install", *(item.id for item in model.ALL_WRITES)}


@pytest.mark.parametrize("device", ["switch", "router"])
def test_a_run_takes_under_five_minutes_if_a_commit_takes_two_seconds(device):
    async def scenario(rig):
        rig.delays = {"commit": 2.0, "cancel-commit": 2.0, "edit-config": 0.5, "get-config": 0.5, "get": 0.5}
        started_s = rig.clock.boot_s()
        return list_findings(await rig.write()), rig.clock.boot_s() - started_s

    findings, took_s = play_on(device, scenario)

    assert findings == {}
    assert took_s < 300


def lock(stores):
    stores.lock("running", OTHER)


def edit_candidate(stores):
    stores.put("candidate", apply_edit(stores.running, [native("<hostname>theirs</hostname>")]), OTHER)


def edit_candidate_beside_a_leftover(stores):
    stores.put("candidate", apply_edit(stores.running, [native(f"<hostname>x</hostname>{loopback(LEFTOVER)}")]), OTHER)


def commit_confirmed(stores):
    edit_candidate(stores)
    stores.commit(OTHER, persist_id=None, timeout_s=3600, persist="theirs")


@pytest.mark.parametrize("is_lock_refused", [False, True])
@pytest.mark.parametrize("use", [lock, edit_candidate, edit_candidate_beside_a_leftover, commit_confirmed])
def test_what_someone_else_has_begun_stays_as_it_is(use, is_lock_refused):
    async def scenario(rig):
        rig.switch.refuses_running_lock = is_lock_refused
        with rig.switch.access() as stores:
            use(stores)
        before = rig.show()
        report = await rig.write()
        assert rig.show() == before
        return report, set(rig.switch.requests)

    report, requests = play(scenario)

    assert list_findings(report)["available"] == "Fails"
    assert {"commit", "transaction"} <= list_untried(report)
    # A device that refuses every lock on running shows only by its refusal that it is taken.
    assert is_lock_refused or not requests & WRITES


@pytest.mark.parametrize("taken", [loopback("<description>ours</description>"), REFERENCE])
def test_a_number_that_is_used_or_mentioned_is_passed_over(taken):
    async def scenario(rig):
        rig.switch.edit(taken)
        before = rig.show()
        assert list_findings(await rig.write()) == {}
        assert rig.show() == before
        return rig.writer.loopback.name

    assert play(scenario) == f"Loopback{FIRST + 1}"


def test_a_loopback_that_someone_creates_after_the_question_is_not_touched():
    async def scenario(rig):
        def create(point):
            if point == "before lock":
                rig.switch.edit(loopback("<description>theirs</description>"))

        rig.on_point = create
        return await rig.write(), set(rig.switch.requests)

    report, requests = play(scenario)

    assert list_findings(report) == {"available": "Fails"}
    assert not requests & WRITES


@pytest.mark.parametrize(
    "taken",
    [
        loopback(f"<description>{MARKER}</description>"),
        loopback(LEFTOVER + ADDRESS),
        loopback(LEFTOVER) + REFERENCE,
        loopback(f"<description>{MARKER}, no: ours now</description><shutdown/>"),
        loopback(LEFTOVER, number=7),
    ],
    ids=["enabled", "addressed", "mentioned", "other description", "other number"],
)
def test_a_leftover_that_someone_may_use_is_not_removed(taken):
    async def scenario(rig):
        rig.switch.edit(taken)
        before = rig.show()
        await rig.write()
        assert rig.show() == before

    play(scenario)


def test_a_leftover_is_removed_with_the_defaults_that_the_device_added():
    async def scenario(rig):
        before = rig.show()
        rig.switch.edit(loopback(f"{LEFTOVER}<load-interval>300</load-interval>"))
        await rig.write()
        assert rig.show() == before
        return rig.writer.removed

    assert play(scenario) == [f"Loopback{FIRST}"]


def test_a_change_by_someone_else_during_the_run_stays_and_fails_the_comparison():
    async def scenario(rig):
        def rename(point):
            if point == "before sync-from":
                rig.switch.edit("<hostname>theirs</hostname>")

        rig.on_point = rename
        return await rig.write(), rig.switch.read().findtext("{*}hostname")

    report, hostname = play(scenario)

    assert (list_findings(report), hostname) == ({"restored": "Fails"}, "theirs")
    assert report.results["restored"].items == ("/hostname",)


def test_a_removal_that_the_device_refuses_is_reported():
    async def scenario(rig):
        rig.refuse(
            lambda name, request, *_: (
                name == "edit-config"
                and any("remove" in element.attrib.values() for element in request.iter())
                and RpcFailure("invalid-value", "no")
            )
        )
        return list_findings(await rig.write())

    assert play(scenario)["restored"] == "Fails"


def list_points(device):
    async def scenario(rig):
        points = []
        rig.on_point = points.append
        await rig.write(allows_unconfirmed=True)
        return points

    points = play_on(device, scenario)
    return list(enumerate(points))[points.index("before lock") :]


def stop_at(rig, position, stop):
    count = iter(range(10**6))
    rig.on_point = lambda _point: next(count) == position and stop()


def kill_and_clean_up(device, position, *, waits):
    """Returns True if the timer alone has restored the device."""

    async def scenario(rig):
        before = rig.show()
        stop_at(rig, position, rig.kill)
        with pytest.raises(Killed):
            await rig.write(allows_unconfirmed=True)
        rig.on_point = lambda _point: None
        if waits:
            await asyncio.sleep(SelftestTimers().timer_s)
            if rig.show() == before:
                return True
        findings = list_findings(await rig.write(allows_unconfirmed=True))
        assert rig.show() == before, position
        assert findings.keys() <= {"available", "timer-offered"}, position
        assert "Fails" not in findings.values(), position
        return False

    return play_on(device, scenario)


def is_near_write(point):
    return point.partition(" ")[2] in {"cancel-commit", *WRITES}


@pytest.mark.parametrize("device", ["switch", "router", "no-candidate"])
def test_after_a_kill_at_a_write_the_next_run_restores_the_device(device):
    positions = [
        position for position, point in list_points(device) if point.startswith("after") and is_near_write(point)
    ]

    assert len(positions) > 3
    for position in positions:
        kill_and_clean_up(device, position, waits=False)


@pytest.mark.soak
@pytest.mark.timeout(600)
@pytest.mark.parametrize("device", DEVICES)
@pytest.mark.sampled(2)
def test_after_a_kill_at_any_request_the_timer_or_the_next_run_restores_the_device(device):
    # A kill before a read leaves what a kill after the request before it leaves.
    positions = [
        position for position, point in list_points(device) if point.startswith("after") or is_near_write(point)
    ]
    by_timer = [kill_and_clean_up(device, position, waits=True) for position in positions]

    assert set(by_timer) == {True, False}


@pytest.mark.parametrize("device", ["switch", "router", "session-bound"])
def test_after_ctrl_c_at_a_write_the_same_run_restores_the_device(device):
    def interrupt_at(position):
        async def scenario(rig):
            before = rig.show()
            task = asyncio.create_task(rig.write())
            stop_at(rig, position, task.cancel)
            with contextlib.suppress(asyncio.CancelledError):
                await task
            assert task.cancelled()
            await restore_device(rig.writer)
            assert rig.show() == before, position
            assert rig.device.report.get_verdict(model.RESTORED) is model.SelftestVerdict.HOLDS

        play_on(device, scenario)

    for position, point in list_points(device):
        if point in ("after edit-config", "after commit"):
            interrupt_at(position)
