"""Each behaviour that users report of real devices is switched on, and a selftest has to name it."""

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.lab.simulators.netconf.device import Fault
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from tests.support.devices.selftest import list_findings, play

pytestmark = pytest.mark.slow


def hold_the_lock_for_a_sync(seconds):
    """https://github.com/CiscoDevNet/terraform-provider-iosxe/issues/201."""

    def switch_on(harness):
        end_s = harness.clock.boot_s() + seconds
        failure = RpcFailure("lock-denied", "locked by yang_mgmt_infra", info="<session-id>18</session-id>")
        harness.refuse(lambda name, *_: name == "lock" and harness.clock.boot_s() < end_s and failure)

    return switch_on


def refuse_the_lock_on_running(harness):
    harness.switch.refuses_running_lock = True


def start_a_sync_before_the_first_edit(harness):
    def start(point):
        if point == "before edit-config":
            harness.on_point, end_s = lambda _point: None, harness.clock.boot_s() + 20
            with harness.switch.access() as stores:
                stores._syncs_until_s = end_s

    harness.on_point = start


def hold_the_sync_with_a_dirty_candidate(harness):
    with harness.switch.access() as stores:
        stores.put("candidate", stores.running, 9999)
    harness.switch.edit("<hostname>typed</hostname>", sync_s=5)


def commit_slowly(harness):
    """https://github.com/CiscoDevNet/terraform-provider-iosxe/issues/626."""
    harness.delays["commit"] = 69


def read_the_state_slowly(harness):
    harness.delays["get"] = 45


def refuse_one_connection(harness):
    """As a router does whose rate limit other clients use up: https://github.com/netshot-net/Netshot/issues/309."""

    def refuse(_point):
        harness.on_point = lambda _point: None
        raise Unavailable("connection reset by peer")

    harness.on_point = refuse


def close_idle_sessions(harness):
    harness.switch.idle_timeout_s = 120


def lock_reads_under_the_timer(harness):
    harness.switch.locks_reads_under_timer = True


def lock_the_state_under_the_timer(harness):
    harness.refuse(
        lambda name, _request, _id, stores: name == "get" and stores.pending and RpcFailure("in-use", "locked")
    )


def refuse_logins_under_the_timer(harness):
    def limit(point):
        if point == "before connect" and harness.switch._sessions and harness.switch.has_pending_commit():
            raise Unavailable("connection refused")

    harness.on_point = limit


def ignore(request):
    return lambda harness: harness.switch.inject(Fault("ignore", on=request, times=-1))


def ignore_the_confirm(harness):
    def arm(point):
        if point == "before commit" and harness.switch.has_pending_commit():
            is_confirm = harness.device.report.results.get("expiry") is not None
            harness.switch.faults = [Fault("ignore", on="commit")] if is_confirm else []

    harness.on_point = arm


def never_roll_back_by_the_timer(harness):
    with harness.switch.access() as stores:

        def forget():
            if stores.pending and harness.clock.boot_s() >= stores.pending.deadline_s:
                stores.pending = None

        stores.run_timer = forget


def roll_back_when_the_session_ends(harness):
    with harness.switch.access() as stores:
        end_session = stores.end_session

        def end(session_id):
            if stores.pending and stores.pending.session_id == session_id:
                stores._roll_back()
            end_session(session_id)

        stores.end_session = end


def ignore_the_cancel_and_read_nothing_once(harness):
    def empty_the_next_read(point):
        if point == "before cancel-commit":
            with harness.switch.access() as stores:
                stores.empty_reads = 1

    ignore("cancel-commit")(harness)
    harness.on_point = empty_the_next_read


BEHAVIOURS = {
    "short sync holds the lock": ("XE", hold_the_lock_for_a_sync(20), {"available": "Differs"}),
    "long sync holds the lock": ("XE", hold_the_lock_for_a_sync(120), {"available": "Fails"}),
    "no lock on running": ("XE", refuse_the_lock_on_running, {"locks": "Differs"}),
    "no lock on running of a router": ("XR", refuse_the_lock_on_running, {"locks": "Differs"}),
    "sync in progress": ("XE", start_a_sync_before_the_first_edit, {"available": "Differs"}),
    "dirty candidate": ("XE", hold_the_sync_with_a_dirty_candidate, {"sync-state": "Fails", "available": "Fails"}),
    "slow commit": ("XE", commit_slowly, {"commit-time": "Differs"}),
    "slow state": ("XR", read_the_state_slowly, {"state-time": "Differs"}),
    "refused connection": ("XR", refuse_one_connection, {"connections": "Differs"}),
    "idle timeout": ("XR", close_idle_sessions, {"idle-session": "Differs"}),
    "reads locked": (
        "XR",
        lock_reads_under_the_timer,
        {"timer-read": "Differs"},
    ),
    "state locked": ("XR", lock_the_state_under_the_timer, {"timer-state": "Fails"}),
    "no second login": ("XE", refuse_logins_under_the_timer, {"timer-login": "Fails", "transaction": "Fails"}),
    "cancel ignored": ("XE", ignore("cancel-commit"), {"cancel": "Fails", "closed-session": "Differs"}),
    "cancel ignored, empty read": (
        "XR",
        ignore_the_cancel_and_read_nothing_once,
        {"cancel": "Fails", "closed-session": "Differs"},
    ),
    "commit ignored": ("XE", ignore("commit"), {"commit": "Fails"}),
    "confirm ignored": ("XE", ignore_the_confirm, {"confirm": "Fails"}),
    "timer ignored": ("XE", never_roll_back_by_the_timer, {"expiry": "Fails", "expiry-locked": "Fails"}),
    "persist ignored": ("XR", roll_back_when_the_session_ends, {"closed-session": "Differs"}),
    "no notification": ("XE", ignore("create-subscription"), {"notification": "Differs"}),
}


@pytest.mark.parametrize("name", BEHAVIOURS)
def test_a_behaviour_of_sessions_locks_or_timers_is_named_and_the_device_is_restored(name):
    driver, switch_on, expected = BEHAVIOURS[name]

    async def scenario(harness):
        switch_on(harness)
        before = harness.show()
        findings = list_findings(await harness.write())
        assert harness.show() == before
        return findings

    findings = play(scenario, driver)

    assert findings == expected


def test_a_lock_failure_that_looks_like_a_wrong_value_is_quoted():
    """TransientErrors in https://github.com/netascode/go-restconf/blob/main/client.go."""
    text = "inconsistent value: Failed to acquire datastore lock"

    async def scenario(harness):
        harness.switch.inject(Fault("refuse", on="commit", message=text))
        return await harness.write()

    report = play(scenario)

    (finding,) = list_findings(report)
    assert text in report.results[finding].seen


@pytest.mark.parametrize(
    ("table", "verdict", "items"),
    [
        ("banner", "Differs", ["banner motd banner"]),
        ("access_lists", "Differs", ["dst-eq 80"]),
        ("routing", "Differs", ["network with-mask 203.0.113.0"]),
        ("snmp_server", "Fails", ["ifindex persist", "source-interface traps", "access_acl_name is not shown"]),
    ],
)
def test_a_stored_form_is_named_by_the_tables(table, verdict, items):
    report = play(lambda harness: harness.write([table]))

    assert list_findings(report) == {f"table-{table}": verdict}
    found = "\n".join(report.results[f"table-{table}"].items)
    assert [item for item in items if item not in found] == []
