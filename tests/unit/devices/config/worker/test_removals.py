"""`spec.removals`: the worker removes, once, what left the data before it was owned."""

import pytest

from gitops_ctl.devices.yang.plan.ownership import decode_ownership
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import build_vlans, run_with_worker


def vlans(**names):
    return {"vlan": {"vlans": [{"id": int(key[1:]), "name": name} for key, name in names.items()]}}


def removing(*earlier):
    return [{"commit": "c" * 40, "inline": data} for data in earlier]


def set_vlans(rig, data):
    for vlan in data["vlan"]["vlans"]:
        rig.set_vlan(vlan["id"], vlan["name"])


IMPORTED = vlans(v10="users", v20="old")
EDITED = vlans(v10="users")


def test_a_removal_waits_for_the_grant_and_is_carried_out_once(tmp_path):
    async def scenario(rig):
        set_vlans(rig, IMPORTED)
        await rig.declare(EDITED, removals=removing(IMPORTED), grant=False)
        await rig.wait_for_reason("GrantPending")
        assert 20 in rig.read_vlans()

        await rig.grant()
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users"}

        # Another owner sets the value again, and the spec keeps the item through a later write.
        rig.set_vlan(20, "old")
        for name in ("staff", "guests"):
            await rig.declare(vlans(v10=name), removals=removing(IMPORTED))
            await rig.wait_for_reason("InSync")
            assert rig.read_vlans() == {10: name, 20: "old"}

    run_with_worker(tmp_path, scenario)


def test_a_section_that_the_data_no_longer_has_is_read_and_removed(tmp_path):
    async def scenario(rig):
        set_vlans(rig, IMPORTED)
        await rig.declare({"system": {"ip_domain_name": "example.net"}}, removals=removing(vlans(v20="old")))
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users"}

    run_with_worker(tmp_path, scenario)


def test_a_value_that_someone_has_changed_since_is_not_removed(tmp_path):
    async def scenario(rig):
        set_vlans(rig, vlans(v10="users", v20="theirs"))
        await rig.declare(EDITED, removals=removing(IMPORTED))
        status = await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users", 20: "theirs"}
        assert status["retained"] == ["/vlan/vlan-list[id=20]"]

    run_with_worker(tmp_path, scenario)


def test_what_another_object_of_the_device_declares_is_not_removed(tmp_path):
    async def scenario(rig):
        set_vlans(rig, IMPORTED)
        data = {"system": {"ip_domain_name": "example.net"}}
        await rig.declare(data, removals=removing(IMPORTED), grant={"siblingKeys": ["vlan"]})
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users", 20: "old"}

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("kept", "reason"), [(2, "ConsentRequired"), (30, "InSync")])
def test_a_mass_removal_is_measured_against_all_the_data(tmp_path, kept, reason):
    async def scenario(rig):
        removed = build_vlans(*range(10, 16))
        data = build_vlans(*range(100, 100 + kept))
        set_vlans(rig, removed)
        set_vlans(rig, data)
        await rig.declare(data, removals=removing(removed))
        await rig.wait_for_reason(reason)
        assert (10 in rig.read_vlans()) == (reason == "ConsentRequired")

    run_with_worker(tmp_path, scenario)


def test_a_removal_that_failed_does_not_outlive_its_commit(tmp_path):
    async def scenario(rig):
        set_vlans(rig, IMPORTED)
        rig.switch.inject(Fault("refuse", on="edit-config", bad_command="no vlan 20", parser_response="Invalid"))
        await rig.declare(EDITED, removals=removing(IMPORTED))
        await rig.wait_for_reason("EditRefused")

        await rig.declare(EDITED)
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users", 20: "old"}

    run_with_worker(tmp_path, scenario)


def test_an_undo_brings_the_removed_values_back_and_owns_none(tmp_path):
    async def scenario(rig):
        set_vlans(rig, IMPORTED)
        await write(rig, EDITED, removals=removing(IMPORTED))
        assert rig.read_vlans() == {10: "users"}

        status = await undo(rig)
        assert (status["undo"]["result"], rig.read_vlans()) == ("Undone", {10: "users", 20: "old"})
        assert decode_ownership(status.get("ownership", "")).removals == ()

    run_with_worker(tmp_path, scenario)


def test_a_change_of_nothing_but_the_removals_can_be_undone(tmp_path):
    async def scenario(rig):
        set_vlans(rig, IMPORTED)
        await write(rig, EDITED)
        await write(rig, EDITED, removals=removing(IMPORTED))
        assert rig.read_vlans() == {10: "users"}

        status = await undo(rig)
        assert (status["undo"]["result"], rig.read_vlans()) == ("Undone", {10: "users", 20: "old"})

    run_with_worker(tmp_path, scenario)
