"""A kill at every request to the switch and every write to the cluster, followed by a restart."""

import json
import re
import shutil

import pytest

from gitops_ctl.core.errors import Forbidden, Unavailable
from gitops_ctl.devices.config.worker.writer import LEASE_MARGIN_S
from gitops_ctl.devices.model.names import LEASE_WRITE_STEP
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from tests.support.devices.config.worker import CONFIGS, EVENTS, LEASE, build_vlans, run_with_worker

OPT_IN = {"allowUnconfirmedWrites": True}
NEW = {
    **build_vlans(20, 30, name="new"),
    "ntp": {"authentication_keys": [{"number": 1, "mode": "md5", "key": SECRET_PLACEHOLDER}]},
    "mdt_subscriptions": [{"id": 101, "stream": "yang-push", "update_policy_periodic": 500}],
}
SPEC = {
    "secretRefs": [{"pointer": "/ntp/authentication_keys/0/key", "name": "passwords", "key": "ntp"}],
    "cli": [{"name": "alias", "content": "alias exec c show clock"}],
}


async def prepare_change(rig):
    """Leave the switch with an owned configuration and a foreign VLAN, and a change waiting for its grant."""
    rig.set_vlan(99, "foreign")
    await rig.store_secret(ntp="tulip-one")
    await rig.declare(build_vlans(10, 20), grant=OPT_IN)
    await rig.wait_for_reason("InSync")
    await rig.declare(NEW, grant=False, **SPEC)
    await rig.wait_for_reason("GrantPending")
    rig.points.clear()
    return rig.read_xml()


async def write_undisturbed(rig):
    await prepare_change(rig)
    await rig.grant(**OPT_IN)
    await rig.wait_for_reason("InSync")
    return rig.points, rig.read_xml()


def kill_at(rig, point):
    rig.on_point = lambda reached: rig.kill() if reached == point and rig.switch.has_pending_commit() else None


@pytest.mark.ci
@pytest.mark.parametrize(
    ("capabilities", "away_s"),
    [
        pytest.param(CONFIRMED_COMMIT, 1, id="confirmed-commit", marks=pytest.mark.quick),
        pytest.param(CONFIRMED_COMMIT, 200, id="back-after-the-timer", marks=pytest.mark.soak),
        pytest.param(WRITABLE_RUNNING, 1, id="writable-running"),
    ],
)
def test_D15_after_a_kill_at_any_step_the_device_has_the_old_or_the_new_configuration(tmp_path, capabilities, away_s):
    points, new = run_with_worker(tmp_path / "whole", write_undisturbed, capabilities=capabilities)

    async def scenario(rig, index):
        old = await prepare_change(rig)
        rig.on_point = lambda _point: rig.kill() if len(rig.points) == index + 1 else None
        await rig.grant(**OPT_IN)
        await rig.clock.sleep(1)
        assert rig.is_killed
        assert rig.read_xml() in (old, new)
        await rig.restart(after_s=away_s)
        status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=200)
        result = status["outcome"]["result"], status["outcome"]["reason"]
        assert rig.read_xml() == rig.read_xml("startup") == (old if result[0] == "RolledBack" else new), result
        assert (rig.switch.has_pending_commit(), await rig.read_holder(), "attempt" in status) == (False, None, False)
        assert len(rig.switch.cli_blocks) <= 1
        assert "tulip" not in rig.collect_output()
        shown = json.dumps([rig.logs, (await rig.admin.list_all(EVENTS)).items], default=str)
        assert not [result for result in re.findall(r"persistId\W+([\w-]+)", str(rig.written)) if result in shown]
        # Ownership has survived: with nothing in Git, exactly the foreign VLAN stays.
        await rig.declare({}, grant=OPT_IN)
        await rig.wait_for_reason("InSync")
        assert (rig.read_vlans(), "tulip" in rig.read_xml()) == ({99: "foreign"}, False)
        return result

    # A kill before a request leaves the same state as one after the request that precedes it.
    effects = ("edit-config", "commit", "config-ios-cli-rpc", "save-config", "iosxeconfigs", "leases", "lock", "unlock")
    results = {
        run_with_worker(tmp_path / str(index), lambda rig, index=index: scenario(rig, index), capabilities=capabilities)
        for index, point in enumerate(points)
        if point.removeprefix("after ") in effects
    }
    expected = {("Applied", "Applied"), ("Failed", "CliOutcomeUnknown")}
    assert results == expected | ({("RolledBack", "NotConfirmed")} if capabilities is CONFIRMED_COMMIT else set())


def test_a_restarted_worker_ends_the_write_first_although_the_spec_has_changed(tmp_path):
    async def scenario(rig):
        kill_at(rig, "after commit")
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(2)
        rig.on_point = lambda _point: None
        await rig.declare(build_vlans(20), driftPolicy="pause")
        await rig.restart()
        status = await rig.wait_for_reason("Paused")
        assert (rig.switch.has_pending_commit(), await rig.read_holder(), "attempt" in status) == (False, None, False)
        assert (status["outcome"]["generation"], rig.read_vlans()) == (1, {10: "users-10"})

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("step", "vlans"), [("after edit-config", {}), ("before commit", {10: "users-10"})])
def test_a_write_whose_object_is_deleted_stops_before_its_commit_or_runs_to_its_end(tmp_path, step, vlans):
    async def scenario(rig):
        def delete(point):
            if point == step and rig.points.count(step) == 1:
                rig.delete_now()

        rig.on_point = delete
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(5)
        assert await rig.admin.find(f"{CONFIGS}/access-1") is None
        assert (rig.switch.has_pending_commit(), await rig.read_holder()) == (False, None)
        assert rig.read_vlans("startup") == rig.read_vlans("candidate") == vlans

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize(("keeps_volume", "within_s"), [(True, 15), (False, 200)])
def test_a_kill_before_the_save_waits_for_the_timer_only_if_the_volume_is_lost(tmp_path, keeps_volume, within_s):
    async def scenario(rig):
        rig.on_point = lambda point: rig.kill() if point == "before save-config" else None
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(2)
        rig.on_point = lambda _point: None
        if not keeps_volume:
            shutil.rmtree(tmp_path / "steps")
        await rig.restart()
        status = await rig.wait_for_reason("InSync", within_s=within_s)
        assert (status["outcome"]["result"], rig.read_vlans("startup")) == ("Applied", {10: "users-10"})
        assert (rig.switch.requests.count("commit"), list(tmp_path.glob("steps/*"))) == (2, [])

    run_with_worker(tmp_path, scenario)


def test_an_edit_that_never_won_its_grant_takes_no_slot_while_the_device_is_away(tmp_path):
    async def scenario(rig):
        rig.on_point = lambda point: rig.kill() if point == "after edit-config" else None
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(2)
        rig.on_point, rig.is_away = lambda _point: None, True
        await rig.grant(state="Waiting", reason="PlanPending")
        await rig.restart()
        status = await rig.wait_for_reason("DeviceUnreachable")
        assert ("attempt" in status, status["outcome"]["result"], await rig.read_holder()) == (False, "Blocked", None)
        rig.is_away = False
        await rig.wait_for_reason("PlanPending", within_s=300)
        assert (rig.read_vlans("candidate"), list(tmp_path.glob("steps/*"))) == ({}, [])

    run_with_worker(tmp_path, scenario)


def test_the_lease_of_a_dead_write_whose_object_is_gone_outlasts_the_timer_and_then_expires(tmp_path):
    async def scenario(rig):
        kill_at(rig, "after commit")
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(2)
        await rig.admin.delete(f"{CONFIGS}/access-1")
        await rig.restart()
        await rig.clock.sleep(130)
        assert (rig.read_vlans(), (await rig.read_holder()).startswith("device-write/")) == ({}, True)
        await rig.clock.sleep(LEASE_MARGIN_S)
        assert await rig.read_holder() is None

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_device_that_stays_away_after_a_commit_fails_frees_the_lease_and_is_settled_when_it_returns(tmp_path):
    async def scenario(rig):
        def vanish(point):
            if point == "after commit":
                rig.is_away = True
                rig.switch.end_sessions()

        rig.on_point = vanish
        await rig.declare(build_vlans(10))
        status = await rig.wait_for(lambda status: status["phase"] == "Failed", within_s=400)
        assert (status["outcome"]["result"], "attempt" in status, await rig.read_holder()) == ("Failed", True, None)
        rig.points.clear()
        await rig.clock.sleep(900)
        assert set(rig.points) == {"before connect"}
        rig.is_away = False
        status = await rig.wait_for(lambda status: "attempt" not in status, within_s=300)
        assert ([entry["result"] for entry in status["history"]], rig.read_vlans()) == (["RolledBack"], {})

    run_with_worker(tmp_path, scenario)


def test_a_step_that_only_a_newer_version_knows_is_reported_and_left_alone(tmp_path):
    async def scenario(rig):
        kill_at(rig, "after commit")
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(2)
        attempt = (await rig.read_status())["attempt"].replace("Committing", "Staging")
        rig.patch_now({"status": {"attempt": attempt}})
        await rig.restart()
        assert (await rig.wait_for_reason("AttemptUnreadable"))["attempt"] == attempt

    run_with_worker(tmp_path, scenario)


async def kill_after_confirm(rig):
    rig.on_point = lambda point: rig.kill() if point == "after commit" and rig.points.count(point) == 2 else None
    await rig.declare(build_vlans(10))
    await rig.clock.sleep(2)
    rig.on_point = lambda _point: None
    assert (rig.is_killed, rig.switch.has_pending_commit()) == (True, False)


@pytest.mark.parametrize("away_s", [1, 2 * LEASE_MARGIN_S], ids=["at-once", "after-the-hold"])
def test_guarantee_07_a_confirm_that_only_the_lease_knows_is_not_sent_again(tmp_path, away_s):
    async def scenario(rig):
        await kill_after_confirm(rig)
        attempt = json.loads(json.loads((await rig.read_status())["attempt"])["transaction"])
        step = (await rig.admin.get(LEASE))["metadata"]["annotations"][LEASE_WRITE_STEP]
        assert (attempt["step"], "Confirming" in step, attempt["persistId"] in step) == ("Committing", True, False)
        shutil.rmtree(tmp_path / "steps")
        await rig.restart(after_s=away_s)
        status = await rig.wait_for_reason("InSync", within_s=200)
        assert (status["outcome"]["result"], rig.read_vlans("startup")) == ("Applied", {10: "users-10"})
        assert rig.switch.requests.count("commit") == 2

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_the_confirm_of_an_earlier_write_does_not_count_for_the_next(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        kill_at(rig, "after commit")
        await rig.declare(build_vlans(20))
        await rig.clock.sleep(2)
        rig.on_point = lambda _point: None
        await rig.restart()
        await rig.wait_for_reason("InSync", within_s=15)
        assert (rig.switch.has_pending_commit(), rig.read_vlans("startup")) == (False, {20: "users-20"})

    run_with_worker(tmp_path, scenario)


def test_nothing_is_confirmed_or_saved_after_the_lease_was_replaced(tmp_path):
    async def scenario(rig):
        await kill_after_confirm(rig)
        shutil.rmtree(tmp_path / "steps")
        lease = await rig.admin.get(LEASE)
        await rig.admin.delete(LEASE)
        fresh = {**lease, "metadata": {"name": lease["metadata"]["name"]}, "spec": {}}
        await rig.admin.create(LEASE.rpartition("/")[0], fresh)
        await rig.restart()
        status = await rig.wait_for(lambda status: status["phase"] == "Failed", within_s=200)
        assert (status["outcome"]["reason"], rig.read_vlans("startup")) == ("RollbackFailed", {})
        assert rig.switch.requests.count("commit") == 2

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_status_takes_the_confirm_if_the_lease_refuses_it(tmp_path):
    async def scenario(rig):
        def refuse(point):
            if point == "before leases" and rig.switch.has_pending_commit():
                raise Forbidden("a worker changes no other annotation of a Lease")

        rig.on_point = refuse
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        assert LEASE_WRITE_STEP not in (await rig.admin.get(LEASE))["metadata"].get("annotations", {})
        assert [body for body in rig.written if b'"attempt"' in body and b"Confirming" in body]

    run_with_worker(tmp_path, scenario)


def test_a_change_that_cuts_the_worker_off_from_the_cluster_is_not_confirmed(tmp_path):
    async def scenario(rig):
        def cut_off(point):
            if point in ("before leases", "before iosxeconfigs") and rig.switch.has_pending_commit():
                raise Unavailable("no route to the API server")

        rig.on_point = cut_off
        await rig.declare(build_vlans(10))
        status = await rig.wait_for(lambda status: status["phase"] == "Failed", within_s=400)
        assert (status["outcome"]["result"], rig.read_vlans()) == ("RolledBack", {})
        assert rig.switch.requests.count("commit") == 1

    run_with_worker(tmp_path, scenario)
