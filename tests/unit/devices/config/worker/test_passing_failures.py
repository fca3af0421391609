"""A failure of a moment does not end a change, and no failure makes the worker send a change for ever."""

from contextlib import asynccontextmanager

import pytest

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.devices.access.netconf.reply import BASE, LoginUnanswered, NetconfRefused, parse_reply
from gitops_ctl.devices.drivers.iosxr.config.driver import CONFIG_DRIVER
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, SESSION_BOUND_COMMIT, WRITABLE_RUNNING
from gitops_ctl.lab.simulators.iosxr.configuration import MODELS
from gitops_ctl.lab.simulators.netconf.device import Fault
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker

pytestmark = pytest.mark.ci

HOUR_S = 3600
CHECKED = {"checks": {"mode": "undo", "settleSeconds": 185}}
DATA = {
    "XE": {"interfaces": {"loopbacks": [{"id": 7, "ipv4": {"address": "10.7.0.1", "address_mask": "255.255.255.0"}}]}},
    "XR": {"interfaces": {"ethernets": [{"type": "TenGigE", "id": "0/0/0/1", "mtu": 9014}]}},
}
LOCK_FAILURE = "inconsistent value: Failed to acquire datastore lock"


@pytest.fixture(params=["XE", "XR"])
def run(request, tmp_path):
    return lambda scenario, **options: run_with_worker(tmp_path, scenario, driver=request.param, **options)


async def write(rig, *, within_s=900, **spec):
    """Declare the change with the consents that it needs, and return the status once it has a result."""
    await rig.declare(DATA[rig.driver], grant=False, **spec)
    plan = (await rig.wait_for(lambda status: "plan" in status, within_s=300))["plan"]
    consents = [{"type": kind, "digest": plan["digest"]} for kind in plan.get("consentsNeeded", ())]
    await rig.grant(consents=consents, allowUnconfirmedWrites=True)
    return await wait_for_result(rig, within_s)


async def wait_for_result(rig, within_s=900):
    return await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=within_s)


def list_results(status):
    return [(entry["result"], entry["reason"]) for entry in status["history"]]


def once_after(rig, point, act, *, skip=0):
    rig.on_point = lambda reached: act() if reached == point and rig.points.count(point) == skip + 1 else None


def go_away(rig, *, after_s=0, for_s):
    """Refuse new connections for a while, counted from the first commit."""
    started = []

    def on_point(point):
        if point == "after commit" and not started:
            started.append(rig.clock.boot_s() + after_s)
        rig.is_away = bool(started) and 0 <= rig.clock.boot_s() - started[0] < for_s

    rig.on_point = on_point


APPLIED = [("Applied", "Applied")]


@pytest.mark.parametrize(("after_s", "for_s"), [(0, 1), (0, 70), (100, 170)], ids=["a second", "proof", "check"])
def test_a_login_that_fails_for_a_while_is_tried_again(run, after_s, for_s):
    async def scenario(rig):
        go_away(rig, after_s=after_s, for_s=for_s)
        status = await write(rig, **CHECKED)
        assert (list_results(status), status["networkCheck"]["result"]) == (APPLIED, "Passed")

    run(scenario)


def test_a_change_of_the_way_to_the_device_is_taken_back_after_a_few_tries(tmp_path):
    async def scenario(rig):
        await rig.declare({"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "0/0", "shutdown": True}]}})
        status = await rig.wait_for_reason("ManagementPathLost")
        tries = rig.points[rig.points.index("after commit") : rig.points.index("before cancel-commit")]
        assert (list_results(status), tries.count("before connect")) == ([("RolledBack", "ManagementPathLost")], 4)

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
@pytest.mark.parametrize(
    ("error", "tries"),
    [
        (BlockedError("rejected", code=ErrorCode.DEVICE_CREDENTIAL_REFUSED), 1),
        (BlockedError("another key", code=ErrorCode.DEVICE_HOST_KEY_REFUSED), 1),
        (LoginUnanswered("closed"), 2),
    ],
)
@pytest.mark.parametrize("is_killed", [False, True], ids=["first run", "recovery"])
def test_D21_a_login_that_could_lock_the_account_is_not_repeated(tmp_path, error, tries, is_killed):
    async def scenario(rig):
        open_session, refused = rig.session, []

        @asynccontextmanager
        async def log_in(endpoint):
            if "after commit" in rig.points:
                refused.append(rig.switch.has_pending_commit())
                raise error
            async with open_session(endpoint) as session:
                yield session

        rig.session = log_in
        once_after(rig, "after commit", rig.kill if is_killed else list)
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(5)
        if is_killed:
            await rig.restart()
        await rig.clock.sleep(290)
        assert (refused.count(True), rig.read_vlans()) == (tries, {})
        if is_killed:
            assert refused.count(False) <= tries  # after the timer, which may have undone the cause

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("name", ["get-config", "get"])
@pytest.mark.parametrize("kind", ["refuse", "drop-before"])
def test_a_read_under_the_timer_that_fails_for_an_unknown_cause_is_tried_again(run, kind, name):
    async def scenario(rig):
        fault = Fault(kind, name, times=3 if name == "get-config" else 8, tag="operation-failed", message="odd")
        once_after(rig, "after commit", lambda: rig.switch.inject(fault))
        assert (list_results(await write(rig, **CHECKED)), rig.switch.faults) == (APPLIED, [])

    run(scenario)


@pytest.mark.parametrize("capabilities", [CONFIRMED_COMMIT, SESSION_BOUND_COMMIT], ids=["persist", "session"])
def test_a_session_that_waits_for_the_check_is_not_closed_as_idle(run, capabilities):
    async def scenario(rig):
        rig.switch.idle_timeout_s = 60
        assert list_results(await write(rig, **CHECKED)) == APPLIED
        assert "recovering the transaction" not in [entry["event"] for entry in rig.logs]

    run(scenario, capabilities=capabilities)


@pytest.mark.parametrize("point", ["before connect", "before get"], ids=["at the proof", "at the check"])
def test_the_confirm_comes_from_a_new_session_if_the_first_has_ended(run, point):
    async def scenario(rig):
        def end_sessions(reached):
            if reached == point and rig.switch.has_pending_commit():
                rig.on_point = lambda _point: None
                rig.switch.end_sessions()

        rig.on_point = end_sessions
        status = await write(rig, **CHECKED)
        assert (list_results(status), rig.switch.requests.count("commit")) == (APPLIED, 2)

    run(scenario)


def test_a_recovery_tries_its_login_and_its_lock_again(run):
    async def scenario(rig):
        once_after(rig, "after commit", rig.kill)
        await rig.declare(DATA[rig.driver])
        await rig.clock.sleep(10)
        rig.switch.inject(Fault("drop-before", "hello", times=3))
        with rig.switch.access() as datastores:
            datastores.locks["candidate"] = 99
        await rig.restart()
        await rig.clock.sleep(30)
        rig.switch.end_session(99)
        assert list_results(await wait_for_result(rig)) == APPLIED

    run(scenario)


@pytest.mark.quick
def test_a_device_that_lets_only_the_committing_session_read_gets_the_change(run):
    async def scenario(rig):
        rig.switch.locks_reads_under_timer = True
        assert list_results(await write(rig, **CHECKED)) == APPLIED

    run(scenario)


@pytest.mark.parametrize("read_s", [45, 115])
def test_a_slow_read_of_state_has_its_time_and_extends_the_timer(run, read_s):
    async def scenario(rig):
        rig.on_point = lambda _point: rig.delays.update(get=read_s)
        status = await write(rig, within_s=2000, checks={"mode": "undo", "settleSeconds": 10})
        assert (list_results(status), status["networkCheck"]["result"]) == (APPLIED, "Passed")

    run(scenario)


@pytest.mark.parametrize(("capabilities", "name"), [(CONFIRMED_COMMIT, "commit"), (WRITABLE_RUNNING, "edit-config")])
def test_D02_a_write_that_meets_a_lock_is_tried_until_the_lock_is_free(run, capabilities, name):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", name, times=5, message=LOCK_FAILURE))
        assert list_results(await write(rig)) == APPLIED

    run(scenario, capabilities=capabilities)


@pytest.mark.parametrize(("times", "last"), [(2, ("Applied", "Applied")), (-1, ("Failed", "CommitRefused"))])
def test_a_refusal_that_names_nothing_in_the_change_gets_two_more_tries(run, times, last):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", "commit", times=times, tag="operation-failed", message="odd"))
        assert list_results(await write(rig)) == [last, ("Blocked", "CommitRefused"), ("Blocked", "CommitRefused")]

    run(scenario)


def stay_busy_under_the_timer(rig):
    """Refuse every read while a commit is pending, which is nobody's fault. Return the times at which one began."""
    commits = []

    def on_point(point):
        if point == "after commit" and rig.switch.has_pending_commit():
            commits.append(rig.clock.boot_s())
        if point == "before get-config" and rig.switch.has_pending_commit():
            rig.switch.inject(Fault("refuse", "get-config", tag="in-use"))

    rig.on_point = on_point
    return commits


@pytest.mark.parametrize("is_repair", [False, True], ids=["change", "repair"])
def test_D02_a_change_that_is_always_taken_back_is_sent_three_times_and_then_on_request(run, is_repair):
    async def scenario(rig):
        if is_repair:
            first = rig.switch.peek_running()
            await write(rig)
            with rig.switch.access() as datastores:
                datastores.running = first
        commits = stay_busy_under_the_timer(rig)
        await rig.declare(DATA[rig.driver])
        for _ in range(3):
            await rig.wait_for(lambda status: "attempt" in status, within_s=HOUR_S)
            await rig.wait_for(lambda status: "attempt" not in status, within_s=HOUR_S)
            await rig.restart()
        await rig.clock.sleep(6 * HOUR_S)
        status = await wait_for_result(rig)
        assert (len(commits), [result for result, _ in list_results(status)[:3]]) == (
            3,
            ["RolledBack", *["Blocked"] * 2],
        )
        ready = find_condition(status)
        assert ready.reason == "RetryLimitReached"
        assert "`gitops-ctl reconcile access-1 -n " in ready.message

        rig.on_point = lambda _point: None
        await rig.request()
        assert list_results(await rig.wait_for_reason("InSync"))[0] == APPLIED[0]

    run(scenario)


def test_a_worker_that_dies_at_each_commit_of_a_device_that_then_reloads_sends_it_three_times(run):
    async def scenario(rig):
        first = rig.switch.peek_running()
        rig.on_point = lambda point: rig.kill() if point == "after commit" else None
        await rig.declare(DATA[rig.driver])
        for _ in range(20):
            await rig.clock.sleep(20)
            with rig.switch.access() as datastores:
                datastores.running, datastores.pending = first, None
            await rig.restart()
        status = await wait_for_result(rig)
        assert (rig.points.count("after commit"), find_condition(status).reason) == (3, "RetryLimitReached")

    run(scenario)


def test_a_commit_that_exhausts_a_resource_may_have_been_live_and_is_sent_three_times(run):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", "commit", times=-1, tag="resource-denied", message="out of TCAM"))
        status = await write(rig)
        await rig.clock.sleep(HOUR_S)
        assert (rig.switch.requests.count("commit"), find_condition(status).reason) == (3, "RetryLimitReached")

    run(scenario)


@pytest.mark.quick
@pytest.mark.parametrize(("path", "is_busy"), [("", True), ("/interface/description", False)])
def test_a_text_shows_a_lock_only_if_the_refusal_names_no_value(path, is_busy):
    error = f"<error-tag>invalid-value</error-tag><error-path>{path}</error-path>"
    reply = f"<rpc-error>{error}<error-message>'get the lock code' is too long</error-message></rpc-error>"
    with pytest.raises(NetconfRefused) as raised:
        parse_reply(f'<rpc-reply xmlns="{BASE[1:-1]}">{reply}</rpc-reply>', subject="access-1", secrets=())
    assert CONFIG_DRIVER.is_busy_refusal(raised.value) is is_busy


def test_a_change_that_is_confirmed_and_then_undone_is_sent_three_times_and_then_on_request(run):
    async def scenario(rig):
        first = rig.switch.peek_running()
        await write(rig)
        for _ in range(12):
            with rig.switch.access() as datastores:
                datastores.running = first
            await rig.restart()
            await rig.clock.sleep(HOUR_S / 6)
        await rig.clock.sleep(12 * HOUR_S)
        status = await rig.read_status()
        assert (list_results(status), find_condition(status).reason) == (APPLIED * 3, "RetryLimitReached")
        await rig.request()
        assert list_results(await rig.wait_for_reason("InSync")) == APPLIED * 4

    run(scenario)


def test_a_requested_retry_that_meets_a_lock_is_sent_once_when_the_lock_is_free(run):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", "commit", times=2, tag="data-missing"))
        await write(rig)
        with rig.switch.access() as datastores:
            datastores.locks["candidate"] = 99
        annotations = {ANNOTATION_REQUESTED_AT: "now"}
        await rig.admin.patch_merge(f"{rig.configs}/access-1", {"metadata": {"annotations": annotations}})
        await rig.clock.sleep(100)
        assert find_condition(await rig.read_status()).reason == "LockHeld"
        await rig.restart()
        rig.switch.end_session(99)
        await rig.clock.sleep(HOUR_S)
        status = await rig.read_status()
        assert (list_results(status), status["lastHandledReconcileAt"]) == ([("Failed", "CommitRefused")] * 2, "now")

    run(scenario)


def keep_a_commit_whose_timer_ends_under_a_lock(rig):
    """As netconfd does."""
    with rig.switch.access() as datastores:
        run_timer = datastores.run_timer

        def run_unless_locked():
            if datastores.locks and datastores.pending and rig.clock.boot_s() >= datastores.pending.deadline_s:
                datastores.pending = None
            run_timer()

        datastores.run_timer = run_unless_locked


@pytest.mark.parametrize("is_kept", [True, False], ids=["kept", "rolled back by the device"])
def test_a_change_whose_timer_ends_under_the_locks_is_taken_back(run, is_kept):
    async def scenario(rig):
        if is_kept:
            keep_a_commit_whose_timer_ends_under_a_lock(rig)
        first = rig.switch.peek_running()

        def use_up_the_timer():
            rig.delays["get-config"] = 110
            rig.switch.inject(Fault("drop-before", "hello", times=5))

        once_after(rig, "after commit", use_up_the_timer)
        await rig.declare(DATA[rig.driver])
        status = await wait_for_result(rig, 2 * HOUR_S)
        assert ([result for result, _ in list_results(status)], rig.switch.peek_running()) == (["RolledBack"], first)

    run(scenario)


def test_D16_a_change_that_outlives_its_timer_and_its_worker_is_never_reported_as_rolled_back(run):
    async def scenario(rig):
        def keep_it_and_kill(point):
            if point == "after commit":
                with rig.switch.access() as datastores:
                    datastores.pending = None
                rig.kill()

        rig.on_point = keep_it_and_kill
        await rig.declare(DATA[rig.driver])
        await rig.clock.sleep(300)
        await rig.restart()
        assert list_results(await wait_for_result(rig)) == [("Failed", "RollbackFailed")]

    run(scenario)


def test_a_router_closes_an_idle_session_as_its_configuration_says(tmp_path):
    async def scenario(rig):
        session = rig.switch.open_session(list)
        idle = "<agent><session><idle-timeout>2</idle-timeout></session></agent>"
        answers = []
        for minutes, config in ((0, ""), (60, ""), (1, idle), (3, idle)):
            rig.switch.edit(f'<netconf-yang xmlns="{MODELS}um-netconf-yang-cfg">{config}</netconf-yang>')
            await rig.clock.sleep(60 * minutes)
            answers.append(rig.switch.note_request(session))
        assert answers == [True, True, True, False]

    run_with_worker(tmp_path, scenario, driver="XR")


def test_each_step_and_each_error_that_is_passed_over_is_logged_with_its_device(run):
    async def scenario(rig):
        rig.switch.refuses_running_lock = True
        go_away(rig, for_s=2)
        await write(rig, **CHECKED)
        lines = [entry for entry in rig.logs if entry.get("device") == "access-1" and entry["log_level"] == "info"]
        steps = [entry["step"] for entry in lines if entry["event"] == "transaction step"]
        assert steps == ["Locking", "Editing", "Committing", "Verifying", "Checking", "Confirming", "Saving"]
        causes = {entry["action"]: entry["cause"] for entry in lines if "action" in entry}
        assert ("lock-denied" in causes["lock running"], causes["log in and read"]) == (True, "no connection")

    run(scenario)
