"""The worker when a chassis is replaced: the Sync makes the device and its configuration anew, in either order."""

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.api.write_holds import MemorySync, build_owner_patch
from tests.support.devices.config.worker import CONFIGS, DEVICE, LEASE, build_vlans, run_with_worker
from tests.support.devices.nodes.harness import DEVICES
from tests.support.devices.nodes.objects import NAMESPACE

NEW = {10: "users-10", 20: "users-20"}


async def begin_write(rig, point):
    """Have the old chassis die at a point of a write, and plug in the new one."""
    await rig.declare(build_vlans(10))
    await rig.wait_for_reason("InSync")
    old = rig.switch

    def cut_power(reached):
        if reached == point:
            rig.on_point, rig.is_away = lambda _point: None, True
            old.end_sessions()

    rig.on_point = cut_power
    await rig.declare(build_vlans(10, 20))
    await rig.clock.sleep(5)
    assert rig.is_away
    rig.switch, rig.is_away = SimulatedSwitch("Switch", serial="FOC-NEW", clock=rig.clock), False


async def recreate_device(rig):
    for path in (f"{DEVICES}/{DEVICE}", LEASE):
        await rig.admin.delete(path)
    await rig._register("FOC-NEW", DEVICE, "192.0.2.10", "login-2")


async def recreate_config(rig):
    await rig.admin.delete(f"{CONFIGS}/{DEVICE}")
    await rig.declare(build_vlans(10, 20), grant=False, deviceRef={"name": DEVICE, "replacement": 1})


@pytest.mark.ci
@pytest.mark.parametrize("point", ["after edit-config", "after commit"])
@pytest.mark.parametrize("steps", [(recreate_device, recreate_config), (recreate_config, recreate_device)])
def test_a_write_that_never_ended_does_not_reach_the_new_chassis(tmp_path, point, steps):
    async def scenario(rig):
        await begin_write(rig, point)
        for step in steps:
            await rig.clock.sleep(60)
            await step(rig)
        await rig.clock.sleep(60)
        assert rig.count_writes() == 0, rig.switch.requests
        await rig.grant()
        status = await rig.wait_for_reason("InSync", within_s=900)
        assert (rig.read_vlans(), rig.read_vlans("startup"), len(status["history"])) == (NEW, NEW, 1)

    run_with_worker(tmp_path, scenario)


def test_a_pause_holds_the_new_chassis(tmp_path):
    async def scenario(rig):
        sync = MemorySync(rig.api, NAMESPACE)
        sync.set("WritesPaused")
        rig.switch = SimulatedSwitch("Switch", serial="FOC-NEW", clock=rig.clock)
        await recreate_device(rig)
        await recreate_config(rig)
        await rig.admin.patch_merge(f"{CONFIGS}/{DEVICE}", build_owner_patch(NAMESPACE))
        await rig.grant()
        await rig.wait_for_reason("WritesPaused")
        assert rig.count_writes() == 0
        sync.set("")
        await rig.wait_for_reason("InSync", within_s=120)
        assert rig.read_vlans() == NEW

    run_with_worker(tmp_path, scenario)
