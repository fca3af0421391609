"""What stands between a granted plan and the device: consents, the opt-in, and the mutation Lease."""

import pytest

from gitops_ctl.device.worker.maintenance import ask
from gitops_ctl.fleet.leaf import leaf_of
from gitops_ctl.local.simulators.iosxe.switch import CANDIDATE_WITHOUT_TIMER, WRITABLE_RUNNING, Fault
from tests.support.config_worker import LEASE, build_vlans, run_with_worker

OPT_IN = {"allowUnconfirmedWrites": True}


def change_management_port(**leaves):
    return {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "0/0", **leaves}]}}


def build_consent(kind, status):
    return [{"type": kind, "digest": status["plan"]["digest"]}]


def test_a_change_that_cuts_management_access_rolls_back_and_is_not_repeated(tmp_path):
    async def story(rig):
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

    run_with_worker(tmp_path, story)


@pytest.mark.parametrize("capabilities", [WRITABLE_RUNNING, CANDIDATE_WITHOUT_TIMER], ids=["running", "candidate"])
def test_without_a_timer_any_write_needs_the_opt_in_and_the_management_path_a_consent(tmp_path, capabilities):
    async def story(rig):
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

    run_with_worker(tmp_path, story, capabilities=capabilities)


def test_a_consent_to_mass_removal_holds_only_for_the_plan_that_is_made_under_the_lock(tmp_path):
    async def story(rig):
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

    run_with_worker(tmp_path, story)


def test_a_write_waits_for_an_upgrade_that_holds_the_lease(tmp_path):
    async def story(rig):
        await rig.admin.patch_merge(LEASE, {"spec": {"holderIdentity": "software-upgrade/some-uid"}})
        await rig.declare(build_vlans(10))
        status = await rig.wait_for_reason("LeaseUnavailable")
        assert (status["phase"], "lock" in rig.switch.requests) == ("LeaseBlocked", False)
        await rig.admin.patch_merge(LEASE, {"spec": {"holderIdentity": None}})
        await rig.wait_for_reason("InSync")

    run_with_worker(tmp_path, story)


def test_an_upgrade_waits_while_a_confirmed_commit_is_pending(tmp_path):
    async def story(rig):
        rig.switch.inject(Fault("drop-before", on="commit", skip=1))
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("ConfirmationUnknown")
        assert rig.switch.has_pending_commit()
        (place,) = rig.room.places
        upgrade = leaf_of({"metadata": {"namespace": place.key.namespace, "name": "upgrade", "uid": "upgrade-uid"}})
        await ask(rig.room.equipment, place, upgrade)
        assert (await rig.read_holder()).startswith("device-write/")
        await rig.wait_for_reason("NotConfirmed", within_s=200)
        await ask(rig.room.equipment, place, upgrade)
        assert await rig.read_holder() == "software-upgrade/upgrade-uid"

    run_with_worker(tmp_path, story)


def test_two_objects_of_one_device_take_turns(tmp_path):
    async def story(rig):
        await rig.declare(build_vlans(10))
        await rig.declare({"ntp": {"update_calendar": True}}, name="time")
        for name in ("access-1", "time"):
            status = await rig.wait_for_reason("InSync", name=name)
            assert status["outcome"]["result"] == "Applied"
        assert await rig.list_event_reasons() == ["Applied", "Applied"]

    run_with_worker(tmp_path, story)
