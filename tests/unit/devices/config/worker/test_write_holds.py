"""The worker obeys a pause and a suspended Sync by itself: here the manager never withdraws a grant."""

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from tests.support.api.write_holds import MemorySync, build_owner_patch
from tests.support.devices.config.undo import ask_for_undo, wait_for_undo, write
from tests.support.devices.config.worker import CONFIGS, DEVICE, build_vlans, find_condition, run_with_worker
from tests.support.devices.nodes.harness import DEVICES
from tests.support.devices.nodes.objects import NAMESPACE

pytestmark = pytest.mark.ci

OPT_IN = {"allowUnconfirmedWrites": True}
OLD, NEW = {10: "users-10"}, {20: "new-20", 30: "new-30"}


async def prepare(rig, *, owned=CONFIGS):
    sync = MemorySync(rig.api, NAMESPACE)
    await rig.declare(build_vlans(10), grant=False)
    await rig.admin.patch_merge(f"{owned}/{DEVICE}", build_owner_patch(NAMESPACE))
    await rig.grant(**OPT_IN)
    await rig.wait_for_reason("InSync")
    return sync


async def prepare_change(rig):
    sync = await prepare(rig)
    await rig.declare(build_vlans(20, 30, name="new"), grant=False)
    await rig.wait_for_reason("GrantPending")
    rig.points.clear()
    return sync


@pytest.mark.quick
@pytest.mark.parametrize(("reason", "is_late"), [("WritesPaused", False), ("Suspended", False), ("WritesPaused", True)])
def test_a_granted_change_waits_for_the_end_of_a_hold(tmp_path, reason, is_late):
    async def scenario(rig):
        sync = await prepare_change(rig)
        if is_late:
            # The worker has already decided to write.
            rig.on_point = lambda point: sync.set(reason) if point == "before lock" else None
        else:
            sync.set(reason)

        await rig.grant(**OPT_IN)
        await rig.wait_for_reason(reason)
        assert rig.read_vlans() == OLD

        rig.on_point = lambda _point: None
        sync.set("")
        await rig.wait_for_reason("InSync", within_s=120)
        assert rig.read_vlans() == NEW

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("capabilities", "reason"), [(CONFIRMED_COMMIT, "WritesPaused"), (WRITABLE_RUNNING, "Suspended")]
)
def test_a_hold_at_any_step_leaves_the_old_or_the_whole_new_configuration(tmp_path, capabilities, reason):
    effect = "before commit" if capabilities is CONFIRMED_COMMIT else "before edit-config"

    async def list_points(rig):
        await prepare_change(rig)
        await rig.grant(**OPT_IN)
        await rig.wait_for_reason("InSync")
        return rig.points

    async def scenario(rig, index):
        sync = await prepare_change(rig)
        rig.on_point = lambda _point: sync.set(reason) if len(rig.points) == index + 1 else None
        await rig.grant(**OPT_IN)
        status = await rig.wait_for(lambda status: find_condition(status).reason in (reason, "InSync"))
        is_held = find_condition(status).reason == reason
        assert rig.read_vlans() == rig.read_vlans("startup") == (OLD if is_held else NEW)
        assert (effect in rig.points, "attempt" in status) == (not is_held, False)
        assert (rig.switch.has_pending_commit(), await rig.read_holder()) == (False, None)
        sync.set("")
        await rig.wait_for_reason("InSync", within_s=120)
        assert rig.read_vlans("startup") == NEW
        return is_held

    points = run_with_worker(tmp_path / "whole", list_points, capabilities=capabilities)
    held = [
        run_with_worker(tmp_path / str(index), lambda rig, index=index: scenario(rig, index), capabilities=capabilities)
        for index in range(len(points))
    ]
    # Only the claim, which is one write of the status, lies between the last look at the Sync and the first effect.
    first_late = held.index(False)
    assert not any(held[first_late:])
    assert points[first_late : points.index(effect)] == ["before iosxeconfigs", "after iosxeconfigs"]


@pytest.mark.parametrize(("reason", "owned"), [("WritesPaused", CONFIGS), ("Suspended", DEVICES)])
def test_a_change_by_hand_is_reported_and_stays_across_a_restart_until_the_hold_ends(tmp_path, reason, owned):
    async def scenario(rig):
        sync = await prepare(rig, owned=owned)
        sync.set(reason)
        rig.set_vlan(10, "emergency")
        status = await rig.wait_for_reason(reason, within_s=400)
        assert (status["phase"], status["drift"]["total"], find_condition(status).status) == ("Drifted", 1, "False")
        await rig.restart()
        await rig.clock.sleep(3600)
        await rig.request()
        assert rig.read_vlans() == {10: "emergency"}
        sync.set("")
        await rig.wait_for_reason("InSync", within_s=400)
        assert rig.read_vlans() == OLD

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_the_undo_of_a_fleet_waits_too(tmp_path):
    async def scenario(rig):
        sync = await prepare(rig)
        await write(rig, build_vlans(20, 30, name="new"))
        sync.set("WritesPaused")
        await ask_for_undo(rig)
        await rig.clock.sleep(600)
        assert rig.read_vlans() == NEW
        sync.set("")
        assert ((await wait_for_undo(rig))["undo"]["result"], rig.read_vlans()) == ("Undone", OLD)

    run_with_worker(tmp_path, scenario)
