"""Policies, grants, drift and ownership, against a simulated switch."""

import weakref
from unittest.mock import Mock

import pytest

from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.config.model import LARGE_CHANGE
from gitops_ctl.devices.config.worker import planner
from gitops_ctl.devices.config.worker.reconciler import MAX_CONCURRENT_CHECKS
from gitops_ctl.devices.config.worker.status import FREE_REPAIRS
from gitops_ctl.devices.worker.network.worker import NetworkWorker
from gitops_ctl.lab.simulators.iosxe.state import new_device, new_member
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.worker import COMMIT, CONFIGS, build_vlans, find_condition, run_with_worker

pytestmark = pytest.mark.ci

NTP = {"ntp": {"update_calendar": True}}


@pytest.mark.quick
def test_a_granted_change_is_written_saved_and_reported(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10, 20))
        status = await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == rig.read_vlans("startup") == {10: "users-10", 20: "users-20"}
        assert (status["phase"], find_condition(status).status) == ("InSync", "True")
        assert (status["outcome"]["result"], status["lastAppliedCommit"]) == ("Applied", COMMIT)
        assert (status["transactionMode"], status["deviceRelease"]) == ("ConfirmedCommit", "17.18")
        assert status["families"] == [{"name": "vlan", "state": "InSync", "changes": 0}]
        (entry,) = status["history"]
        assert (entry["trigger"], entry["signer"], entry["counts"]["create"]) == ("Change", "author", 2)
        assert "attempt" not in status
        assert await rig.read_holder() is None
        assert await rig.list_event_reasons() == ["Applied"]
        rig.metrics.refresh_configs()
        metrics = rig.metrics.render().decode()
        assert 'gitops_ctl_device_worker_configs{phase="InSync"} 1.0' in metrics
        assert 'config_write_seconds_count{result="Applied",trigger="Change"} 1.0' in metrics
        assert not [entry for entry in rig.logs if entry["log_level"] == "warning"], "the device has no gNOI"

    run_with_worker(tmp_path, scenario)


def test_an_unchanged_device_costs_one_read_per_interval_and_no_write(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10), driftDetectInterval="100s")
        before = await rig.wait_for_reason("InSync")
        rig.points.clear()
        await rig.clock.sleep(300)
        assert rig.points == ["before connect", "before get-config", "after get-config"] * 3
        await rig.clock.sleep(3600)
        assert rig.points.count("after iosxeconfigs") == 1
        assert (await rig.read_status())["lastDeviceCheck"] > before["lastDeviceCheck"]

    run_with_worker(tmp_path, scenario)


def test_a_periodic_check_plans_only_when_the_device_has_changed(tmp_path, monkeypatch):
    async def scenario(rig):
        rig.set_vlan(10, "users-10")
        await rig.declare(build_vlans(10, 20), driftDetectInterval="100s", driftPolicy="report")
        before = await rig.wait_for_reason("DriftDetected")
        await rig.clock.sleep(100)
        render = Mock(wraps=planner.render_configuration)
        monkeypatch.setattr(planner, "render_configuration", render)
        await rig.clock.sleep(200)
        assert (render.call_count, await rig.read_status()) == (0, before)
        rig.set_vlan(10, "renamed")
        await rig.clock.sleep(200)
        assert (render.call_count, (await rig.read_status())["drift"]["total"]) == (1, 2)

    run_with_worker(tmp_path, scenario)


def test_a_write_shares_the_login_of_its_plan_and_is_proved_by_a_new_one(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        sent = [point.removeprefix("before ") for point in rig.points if point.startswith("before ")]
        write = ["connect", "get", "get", "get", "edit-config", "commit", "connect", "commit", "save-config"]
        assert [name for name in sent if name in write][:9] == write

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("point", ["after get-config", "before get", "after get"])
def test_a_kept_session_that_has_ended_is_replaced_without_a_failure(tmp_path, point):
    async def scenario(rig):
        def end_once(reached):
            if reached == point:
                rig.on_point = lambda _point: None
                rig.connections[-1].is_open = False

        rig.on_point = end_once
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("InSync")
        assert [entry["result"] for entry in status["history"]] == ["Applied"]
        assert not [body for body in rig.written if b"DeviceUnreachable" in body]

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_the_trees_of_a_write_are_freed_without_the_garbage_collector(tmp_path, monkeypatch):
    trees, render = [], planner.render_configuration

    def render_and_watch(*arguments, **options):
        trees.append(weakref.ref(options["mask"]))  # a tree holds its mask
        return render(*arguments, **options)

    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        assert {tree() for tree in trees} == {None}

    monkeypatch.setattr(planner, "render_configuration", render_and_watch)
    with pause_gc():
        run_with_worker(tmp_path, scenario)


def test_a_plan_waits_for_its_grant_without_reading_the_device_again(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10), grant=False)
        status = await rig.wait_for_reason("GrantPending")
        assert (status["plan"]["counts"]["create"], status["families"][0]["state"]) == (1, "Pending")
        reads = len(rig.switch.requests)
        await rig.grant(state="Halted", reason="CommitFailed")
        status = await rig.wait_for_reason("CommitFailed")
        assert find_condition(status, "Stalled").status == "True"
        assert len(rig.switch.requests) == reads
        await rig.grant()
        await rig.wait_for_reason("InSync", within_s=3)

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
@pytest.mark.parametrize(("step", "edits"), [("after lock", 0), ("before iosxeconfigs", 1)])
def test_a_grant_that_is_withdrawn_while_the_device_is_locked_stops_the_write(tmp_path, step, edits):
    async def scenario(rig):
        def withdraw(point):
            if point == step:
                rig.patch_now({"status": {"grant": {"state": "Halted", "reason": "CommitFailed"}}})

        rig.on_point = withdraw
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("CommitFailed")
        assert (rig.count_writes(), await rig.read_holder(), status.get("ownership")) == (edits, None, None)
        assert (rig.read_vlans(), rig.read_vlans("candidate"), "attempt" in status) == ({}, {}, False)

    run_with_worker(tmp_path, scenario)


def test_a_granted_change_costs_the_worker_six_requests(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        await rig.clock.sleep(30)
        rig.calls.clear()
        await rig.declare(build_vlans(10, 20, 30))
        await rig.wait_for_reason("InSync")
        await rig.clock.sleep(30)
        calls = [call for call in rig.calls if call != "secrets"]  # the login is read on its own schedule
        assert calls == ["leases", "iosxeconfigs", "leases", "leases", "iosxeconfigs", "events"]

    run_with_worker(tmp_path, scenario)


def test_the_objects_of_a_large_change_are_read_when_they_get_a_grant_or_after_a_while(tmp_path):
    async def scenario(rig):
        names = [f"part-{number}" for number in range(LARGE_CHANGE + 2)]
        for name in names:
            await rig.declare({}, name=name)
        await rig.wait_for_reason("InSync", name=names[-1])
        for name in names:
            await rig.declare(NTP, name=name, grant=False)
        await rig.grant(name=names[-1], state="Waiting", reason="PlanPending")
        await rig.wait_for_reason("PlanPending", name=names[-1], within_s=2)
        for name in names[:3]:  # a manager that still decides is waited for
            await rig.clock.sleep(20)
            await rig.grant(name=name, state="Waiting", reason="PlanPending")
        assert {(await rig.read_status(name))["observedGeneration"] for name in names[3:-1]} == {1}
        await rig.wait_for_reason("GrantPending", name=names[-2], within_s=60)

    run_with_worker(tmp_path, scenario)


def test_after_a_slow_start_a_granted_write_comes_before_the_routine_checks(tmp_path, monkeypatch):
    async def scenario(rig):
        names = [f"part-{number:02}" for number in range(3 * MAX_CONCURRENT_CHECKS)]
        for name in names:
            await rig.declare({}, name=name)
        await rig.wait_for_reason("InSync", name=names[-1])
        await rig.stop()
        await rig.declare(NTP, name=names[-1])
        ready_s = rig.clock.boot_s() + 20.01
        monkeypatch.setattr(NetworkWorker, "is_ready", property(lambda _: rig.clock.boot_s() >= ready_s))
        rig.points.clear()
        rig.on_point = lambda _: rig.delays.update({"get-config": 0.1})
        rig.start()
        await rig.wait_for_reason("InSync", name=names[-1], within_s=60)
        assert rig.points[: rig.points.index("before edit-config")].count("before connect") <= MAX_CONCURRENT_CHECKS + 2

    run_with_worker(tmp_path, scenario)


def test_a_worker_that_is_told_to_stop_begins_no_further_write(tmp_path):
    async def scenario(rig):
        rig.delays["edit-config"] = 3
        for number in range(MAX_CONCURRENT_CHECKS + 2):
            await rig.declare(build_vlans(10 + number), name=f"part-{number}")
        await rig.clock.sleep(2)
        rig.plane.stop()
        await rig.clock.sleep(25)
        assert 0 < len(rig.read_vlans()) <= MAX_CONCURRENT_CHECKS

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("slow", "reason"), [("edit-config", "Editing"), ("save-config", "Saving")])
def test_a_step_that_lasts_is_shown(tmp_path, slow, reason):
    async def scenario(rig):
        rig.delays[slow] = 20
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(2)
        await rig.admin.patch_merge(f"{CONFIGS}/access-1", {"metadata": {"labels": {"site": "north"}}})
        assert reason in (await rig.wait_for_reason(reason, within_s=8))["attempt"]
        assert (await rig.wait_for_reason("InSync"))["outcome"]["result"] == "Applied"

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_report_shows_drift_and_neither_writes_nor_owns(tmp_path):
    async def scenario(rig):
        rig.set_vlan(1, "by-hand")
        await rig.declare(build_vlans(*range(1, 61)), driftPolicy="report")
        status = await rig.wait_for_reason("DriftDetected")
        assert (status["phase"], find_condition(status).status) == ("Drifted", "True")
        assert (status["drift"]["total"], len(status["drift"]["entries"])) == (60, 50)
        first = status["drift"]["entries"][0]
        assert (first["pointer"], first["desired"], first["observed"]) == ("/vlan/vlans/0/name", "users-1", "by-hand")
        await rig.clock.sleep(900)
        assert await rig.list_event_reasons() == ["DriftDetected"]
        await rig.declare(build_vlans(1, name="by"), driftPolicy="report")
        rig.set_vlan(1, "by-1")
        status = await rig.wait_for_reason("InSync")
        assert (rig.count_writes(), status.get("ownership"), status.get("outcome")) == (0, None, None)

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_pause_makes_no_contact(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10), driftPolicy="pause")
        await rig.wait_for_reason("Paused")
        await rig.request()
        await rig.clock.sleep(900)
        assert "before connect" not in rig.points

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_a_read_only_worker_plans_and_never_writes(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("WorkerReadOnly")
        assert (status["outcome"]["result"], status["drift"]["total"]) == ("Blocked", 1)
        assert (rig.count_writes(), rig.points.count("before leases")) == (0, 0)

    run_with_worker(tmp_path, scenario, read_only=True)


@pytest.mark.quick
def test_drift_is_reported_before_it_is_reverted(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        rig.set_vlan(10, "by-hand")
        rig.set_vlan(99, "foreign")
        rig.points.clear()
        rig.written.clear()
        await rig.request()
        status = await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users-10", 99: "foreign"}
        assert rig.points.index("after events") < rig.points.index("before edit-config")
        assert b'"observed":"by-hand"' in rig.written[0]
        assert await rig.list_event_reasons() == ["Applied", "DriftDetected", "DriftRepaired"]
        assert (status["history"][0]["trigger"], status["drift"]["repairs"]) == ("Drift", 1)

    run_with_worker(tmp_path, scenario)


def test_D27_repeated_repair_backs_off_and_recovers_after_a_quiet_period(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10), driftDetectInterval="30s")
        await rig.wait_for_reason("InSync")
        for repairs in range(1, FREE_REPAIRS + 1):
            rig.set_vlan(10, "by-script")
            await rig.wait_for(lambda status, count=repairs: status["drift"]["repairs"] == count, within_s=35)
        rig.set_vlan(10, "by-script")
        status = await rig.wait_for_reason("RepairBackoff", within_s=35)
        assert (status["phase"], rig.read_vlans()) == ("Drifted", {10: "by-script"})
        await rig.wait_for_reason("InSync", within_s=90)
        assert "RepairBackoff" in await rig.list_event_reasons()
        await rig.clock.sleep(4000)
        assert (await rig.read_status())["drift"]["repairs"] == 0

    run_with_worker(tmp_path, scenario)


def test_a_matching_device_is_adopted_under_a_grant_and_loses_what_leaves_git(tmp_path):
    async def scenario(rig):
        for number in (10, 20, 30):
            rig.set_vlan(number, f"users-{number}")
        await rig.declare(build_vlans(10, 20), grant=False)
        assert "ownership" not in await rig.wait_for_reason("GrantPending")
        await rig.grant()
        status = await rig.wait_for_reason("InSync")
        assert (status["outcome"]["result"], rig.count_writes(), status.get("history", [])) == ("Unchanged", 0, [])
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        assert set(rig.read_vlans()) == {10, 30}
        await rig.admin.delete(f"{CONFIGS}/access-1")
        await rig.clock.sleep(600)
        assert set(rig.read_vlans()) == {10, 30}

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_a_key_that_moves_to_another_object_stays_on_the_device(tmp_path):
    async def scenario(rig):
        await rig.declare({**build_vlans(10), **NTP})
        await rig.wait_for_reason("InSync")
        writes = rig.count_writes()
        await rig.declare(build_vlans(10), name="vlans", grant=False)
        await rig.declare(NTP, grant=False)
        await rig.grant(siblingKeys=["vlan"])
        await rig.wait_for_reason("InSync")
        await rig.grant(name="vlans")
        await rig.wait_for_reason("InSync", name="vlans")
        assert rig.count_writes() == writes
        await rig.declare({}, name="vlans")
        await rig.wait_for_reason("InSync", name="vlans")
        assert rig.read_vlans() == {}

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_guarantee_02_an_object_that_git_does_not_declare_cancels_no_removal(tmp_path):
    async def scenario(rig):
        await rig.declare({**build_vlans(10), **NTP})
        await rig.wait_for_reason("InSync")
        await rig.declare(build_vlans(20), name="trial", grant=False)
        await rig.declare(NTP)
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {}

    run_with_worker(tmp_path, scenario)


def test_a_refusal_names_its_place_and_is_sent_again_only_on_request(tmp_path):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", on="edit-config", bad_command="name users-20", parser_response="Invalid"))
        await rig.declare(build_vlans(10, 20))
        status = await rig.wait_for_reason("EditRefused")
        assert (status["phase"], find_condition(status, "Stalled").status) == ("Failed", "True")
        assert (status["outcome"]["result"], status["outcome"]["pointer"]) == ("Failed", "/vlan/vlans/1/name")
        assert status["families"][0]["state"] == "ApplyError"
        await rig.restart()
        await rig.clock.sleep(1800)
        assert (rig.count_writes(), rig.read_vlans(), await rig.read_holder()) == (1, {}, None)
        assert await rig.list_event_reasons() == ["ApplyFailed"]
        await rig.request()
        status = await rig.wait_for_reason("InSync")
        assert [entry["result"] for entry in status["history"]] == ["Applied", "Failed"]

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_invalid_data_names_its_place_and_reaches_no_device(tmp_path):
    async def scenario(rig):
        await rig.declare({"vlan": {"vlans": [{"id": 10, "nmae": "users"}]}})
        status = await rig.wait_for_reason("ConfigurationInvalid")
        assert find_condition(status).message.startswith("/vlan/vlans/0/nmae")
        assert (status["outcome"]["result"], list(rig.switch.requests)) == ("Failed", [])

    run_with_worker(tmp_path, scenario)


def test_an_unreachable_device_gives_up_its_slot_and_is_retried_with_backoff(tmp_path):
    async def scenario(rig):
        rig.is_away = True
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("DeviceUnreachable")
        assert status["outcome"]["result"] == "Blocked"
        await rig.grant(state="Waiting", reason="DeviceBlocked")
        await rig.clock.sleep(100)
        assert rig.points.count("before connect") == 6
        rig.is_away = False
        assert "outcome" not in await rig.wait_for_reason("DeviceBlocked", within_s=60)
        await rig.grant()
        await rig.wait_for_reason("InSync")

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_D20_another_chassis_at_the_address_is_not_written_to(tmp_path):
    async def scenario(rig):
        rig.switch.operational = new_device("FOC-2")
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("PhysicalIdentityMismatch")
        assert (status["outcome"]["result"], rig.count_writes()) == ("Blocked", 0)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    "inventory", [{"members": [new_member("FOC-0", number=2)]}, {"serial": ""}], ids=["stack", "no serial number"]
)
def test_a_stack_and_a_device_without_serial_number_are_written_to(tmp_path, inventory):
    async def scenario(rig):
        rig.switch.operational |= inventory
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("InSync")
        assert status["outcome"]["result"] == "Applied"

    run_with_worker(tmp_path, scenario)


def test_D28_a_failed_save_is_retried_and_write_startup_can_be_turned_off(tmp_path):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", on="save-config", times=2))
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("SaveFailed")
        assert (status["unsaved"], status["outcome"]["result"]) == (True, "Applied")
        status = await rig.wait_for_reason("InSync")
        assert (set(rig.read_vlans("startup")), status.get("unsaved"), len(status["history"])) == ({10}, None, 1)
        await rig.declare(build_vlans(10, 20), writeStartup=False)
        status = await rig.wait_for_reason("InSync")
        assert (set(rig.read_vlans("startup")), status["unsaved"]) == ({10}, True)

    run_with_worker(tmp_path, scenario)
