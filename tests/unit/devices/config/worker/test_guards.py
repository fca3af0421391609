"""What stands between a granted plan and the device: consents, the opt-in, and the mutation Lease."""

import pytest

from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.worker.network.maintenance import request_session
from gitops_ctl.lab.simulators.iosxe.switch import CANDIDATE_WITHOUT_TIMER, WRITABLE_RUNNING, Fault
from tests.support.devices.config.worker import DEVICE, LEASE, build_vlans, run_with_worker
from tests.support.devices.nodes.harness import DEVICES

OPT_IN = {"allowUnconfirmedWrites": True}
OBJECT = {"namespace": "campus", "name": "upgrade", "uid": "upgrade-uid"}
SESSION = {
    "sessionToken": "0" * 32,
    "lease": {**OBJECT, "holder": "software-upgrade/upgrade-uid"},
    "operation": OBJECT,
    "deviceUID": "device-uid",
    "nodeName": DEVICE,
    "nodeUID": "node-uid",
    "controlRevision": 1,
    **dict.fromkeys(("requestedAt", "acknowledgedAt"), "2026-02-01T00:00:00Z"),
}


def change_management_port(**leaves):
    return {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "0/0", **leaves}]}}


def build_consent(kind, status):
    return [{"type": kind, "digest": status["plan"]["digest"]}]


def test_D10_a_change_that_cuts_management_access_rolls_back_and_is_not_repeated(tmp_path):
    async def scenario(rig):
        before = rig.read_xml()
        await rig.declare(change_management_port(shutdown=True))
        status = await rig.wait_for_reason("ManagementPathLost")
        assert (status["outcome"]["result"], status["plan"]["consentsNeeded"]) == ("RolledBack", [])
        await rig.clock.sleep(900)
        assert (rig.read_xml(), rig.switch.requests.count("edit-config")) == (before, 1)
        await rig.declare({})
        await rig.wait_for_reason("InSync")
        assert rig.read_xml() == before
        assert await rig.list_event_reasons() == ["RolledBack"]

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("capabilities", [WRITABLE_RUNNING, CANDIDATE_WITHOUT_TIMER], ids=["running", "candidate"])
def test_without_a_timer_any_write_needs_the_opt_in_and_the_management_path_a_consent(tmp_path, capabilities):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("UnconfirmedWritesNotAllowed")
        assert (status["outcome"]["result"], rig.count_writes()) == ("Blocked", 0)
        await rig.grant(**OPT_IN)
        await rig.wait_for_reason("InSync")
        await rig.declare({**build_vlans(10), **change_management_port(description="uplink")}, grant=OPT_IN)
        status = await rig.wait_for_reason("ConsentRequired")
        assert status["plan"]["consentsNeeded"] == ["ManagementChange"]
        await rig.grant(**OPT_IN, consents=build_consent("MassRemoval", status))
        await rig.clock.sleep(600)
        assert "uplink" not in rig.read_xml()
        await rig.grant(**OPT_IN, consents=build_consent("ManagementChange", status))
        await rig.wait_for_reason("InSync")
        assert "uplink" in rig.read_xml()

    run_with_worker(tmp_path, scenario, capabilities=capabilities)


def test_D25_a_consent_to_mass_removal_holds_only_for_the_plan_that_is_made_under_the_lock(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(*range(10, 18)))
        await rig.wait_for_reason("InSync")
        await rig.declare(build_vlans(10))
        first = await rig.wait_for_reason("ConsentRequired")
        assert (first["plan"]["consentsNeeded"], first["plan"]["removedEntries"]) == (["MassRemoval"], 7)
        rig.on_point = lambda point: rig.set_vlan(10, "by-hand") if point == "before lock" else None
        await rig.grant(consents=build_consent("MassRemoval", first))
        second = await rig.wait_for(lambda status: status["plan"]["digest"] != first["plan"]["digest"])
        assert (len(rig.read_vlans()), await rig.read_holder()) == (8, None)
        await rig.grant(consents=build_consent("MassRemoval", second))
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users-10"}

    run_with_worker(tmp_path, scenario)


def test_D31_a_write_waits_for_an_upgrade_that_holds_the_lease(tmp_path):
    async def scenario(rig):
        await rig.admin.patch_merge(LEASE, {"spec": {"holderIdentity": "software-upgrade/some-uid"}})
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("LeaseUnavailable")
        assert (status["phase"], "lock" in rig.switch.requests) == ("LeaseBlocked", False)
        await rig.admin.patch_merge(LEASE, {"spec": {"holderIdentity": None}})
        await rig.wait_for_reason("InSync")

    run_with_worker(tmp_path, scenario)


def test_D31_an_upgrade_waits_while_a_confirmed_commit_is_pending(tmp_path):
    async def scenario(rig):
        rig.switch.inject(Fault("drop-before", on="commit", skip=1))
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("ConfirmationUnknown")
        assert rig.switch.has_pending_commit()
        (place,) = rig.controller.contexts
        upgrade = decode_upgrade(
            {"metadata": {"namespace": place.key.namespace, "name": "upgrade", "uid": "upgrade-uid"}}
        )
        await request_session(rig.controller.deps, place, upgrade)
        assert (await rig.read_holder()).startswith("device-write/")
        await rig.wait_for_reason("NotConfirmed", within_s=200)
        await request_session(rig.controller.deps, place, upgrade)
        assert await rig.read_holder() == "software-upgrade/upgrade-uid"

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_two_objects_of_one_device_take_turns(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.declare({"ntp": {"update_calendar": True}}, name="time")
        for name in ("access-1", "time"):
            status = await rig.wait_for_reason("InSync", name=name)
            assert status["outcome"]["result"] == "Applied"
        assert await rig.list_event_reasons() == ["Applied", "Applied"]

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("away_s", [60, 900], ids=["soon", "late"])
def test_D11_a_change_that_cut_the_session_without_a_timer_is_not_sent_again_after_a_reload(tmp_path, away_s):
    async def scenario(rig):
        rig.switch.inject(Fault("drop-after", on="edit-config"))
        rig.on_point = lambda point: setattr(rig, "is_away", True) if point == "after edit-config" else None
        rig.set_vlan(10, "saved")
        await rig.declare(build_vlans(10), grant=OPT_IN)
        await rig.clock.sleep(away_s)
        rig.set_vlan(10, "saved")
        rig.is_away = False
        await rig.clock.sleep(900)
        status = await rig.read_status()
        assert (status["outcome"]["result"], status["outcome"]["reason"]) == ("RolledBack", "ManagementPathLost")
        assert rig.switch.requests.count("edit-config") == 1

    run_with_worker(tmp_path, scenario, capabilities=WRITABLE_RUNNING)


@pytest.mark.ci
@pytest.mark.parametrize("request_name", ["edit-config", "config-ios-cli-rpc"])
def test_a_write_that_cut_the_device_off_stays_failed_when_someone_brings_the_device_back(tmp_path, request_name):
    async def scenario(rig):
        def cut_off(point):
            if point == f"after {request_name}":
                rig.is_away = True

        rig.on_point = cut_off
        if request_name == "edit-config":
            rig.switch.inject(Fault("drop-after", on=request_name))
        blocks = [{"name": "alias", "content": "alias exec c show clock"}] if "cli" in request_name else []
        await rig.declare(build_vlans(10), cli=blocks, grant=OPT_IN)
        await rig.wait_for(lambda status: status["phase"] == "Failed", within_s=400)
        rig.is_away = False
        status = await rig.wait_for(lambda status: "attempt" not in status, within_s=300)
        assert (status["outcome"]["result"], status["phase"]) == ("Failed", "Failed"), "Applied would pass the canary"
        await rig.request()
        assert (await rig.wait_for_reason("InSync"))["outcome"]["result"] == "Unchanged"

    run_with_worker(tmp_path, scenario, capabilities=WRITABLE_RUNNING)


def test_an_open_upgrade_session_keeps_the_worker_away_from_the_device(tmp_path):
    async def scenario(rig):
        async def set_phase(phase):
            body = {"status": {"maintenanceSession": {**SESSION, "phase": phase}}}
            await rig.admin.patch_merge(f"{DEVICES}/{DEVICE}", body, subresource="status")

        await set_phase("Active")
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("UpgradeInProgress")
        assert (status["outcome"]["result"], "get-config" in rig.switch.requests) == ("Blocked", False)
        await set_phase("Settled")
        await rig.wait_for_reason("InSync")

    run_with_worker(tmp_path, scenario)


def test_too_much_to_own_fails_for_good_before_the_device_is_locked(tmp_path, monkeypatch):
    monkeypatch.setattr("gitops_ctl.devices.config.worker.planner.MAX_OWNERSHIP_LENGTH", 10)

    async def scenario(rig):
        await rig.declare(build_vlans(10, 20))
        first = await rig.wait_for_reason("ConfigurationInvalid")
        await rig.clock.sleep(900)
        assert (await rig.read_status())["outcome"] == first["outcome"], "a cleared failure would release the fleet"
        assert (first["outcome"]["result"], "lock" in rig.switch.requests) == ("Failed", False)

    run_with_worker(tmp_path, scenario)
