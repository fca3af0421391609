"""A write that the history could not record is no change by hand. On virtual time."""

import pytest

from gitops_ctl.devices.config.history import repository as repositories
from tests.support.devices.config.worker import COMMIT, build_vlans
from tests.unit.devices.config.worker.test_history import list_entries, run, start

pytestmark = pytest.mark.ci

LATER_COMMIT = "d" * 40


async def commit(rig, *vlans, name=LATER_COMMIT):
    await rig.declare(build_vlans(*vlans), grant={"commit": name})
    await rig.clock.sleep(30)


def describe_last(rig):
    entry = list_entries(rig)[-1]
    return entry.origin.trigger, entry.origin.commit, entry.follows_loss


@pytest.mark.parametrize("trigger", ["Change", "Drift"])
def test_a_write_on_a_full_volume_is_credited_after_a_restart(tmp_path, monkeypatch, trigger):
    async def scenario(rig):
        await start(rig)
        if trigger == "Drift":
            await rig.admin.patch_merge(f"{rig.configs}/{rig.switch.name}", {"spec": {"driftPolicy": "report"}})
            rig.set_vlan(10, "mine")
            await rig.clock.sleep(30)

        with monkeypatch.context() as patch:
            patch.setattr(repositories, "MIN_FREE_BYTES", 2**62)
            await commit(rig, *((10, 20) if trigger == "Change" else (10,)))
            await rig.restart()
            await rig.clock.sleep(30)
        await rig.clock.sleep(300)
        written = (await rig.read_status())["history"][0]
        assert describe_last(rig) == (written["trigger"], LATER_COMMIT, True)

    run(tmp_path, scenario)


def test_an_entry_with_two_writes_says_that_it_has_more_than_the_last(tmp_path, monkeypatch):
    async def scenario(rig):
        await start(rig)
        with monkeypatch.context() as patch:
            patch.setattr(repositories, "MIN_FREE_BYTES", 2**62)
            await commit(rig, 10, 20, name="e" * 40)
            await commit(rig, 10, 20, 30)
        await rig.clock.sleep(300)
        assert describe_last(rig) == ("Change", LATER_COMMIT, True)

    run(tmp_path, scenario)


def test_a_change_by_hand_while_the_worker_is_down_is_not_credited_to_a_recorded_write(tmp_path):
    async def scenario(rig):
        await start(rig)
        assert describe_last(rig) == ("Change", COMMIT, False)
        for number in (98, 99):
            await rig.stop()
            rig.set_vlan(number, "lab")
            rig.start()
            await rig.clock.sleep(300)
            assert describe_last(rig) == ("", "", False)

    run(tmp_path, scenario)
