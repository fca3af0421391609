"""A write and the history share their reads, and neither misses a change by hand."""

from functools import partial

import pytest

from gitops_ctl.core.ids import NamespacedName
from tests.support.devices.config.worker import DEVICE, NAMESPACE, build_vlans, run_with_worker

pytestmark = pytest.mark.ci

run = partial(run_with_worker, history_sessions=1)
BANNER = "<banner><motd><banner>by-hand</banner></motd></banner>"


async def start(rig):
    await rig.declare(build_vlans(10))
    await rig.clock.sleep(30)
    rig.points.clear()


def act_once(rig, actions):
    rig.on_point = lambda point: actions.pop(point, lambda: None)()


def list_new_entries(rig):
    """Return the trigger and the users of each entry since `start`, and whether it has the change by hand."""
    entries = rig.history.list_entries(NamespacedName(NAMESPACE, DEVICE))[::-1][2:]
    return [(item.origin.trigger, item.origin.users, b"by-hand" in rig.history.read_content(item)) for item in entries]


@pytest.mark.quick
@pytest.mark.parametrize(
    ("driver", "old", "new", "reads"),
    [
        ("XE", build_vlans(10), build_vlans(10, 20), 8),
        ("XR", {"hostname": "old"}, {"hostname": "new"}, 8),
    ],
)
def test_a_change_that_waits_for_its_grant_reads_no_more_than_it_needs(tmp_path, driver, old, new, reads):
    async def scenario(rig):
        await rig.declare(old, checks={"mode": "skip"})
        await rig.clock.sleep(30)
        rig.points.clear()

        await rig.declare(new, checks={"mode": "skip"}, grant=False)
        await rig.clock.sleep(10)
        await rig.grant()
        await rig.wait_for_reason("InSync")
        await rig.clock.sleep(30)

        assert rig.points.count("before get-config") == reads
        assert list_new_entries(rig) == [("Change", (), False)]

    run(tmp_path, scenario, driver=driver)


def test_a_change_by_hand_just_before_the_lock_is_stored_before_the_edit(tmp_path):
    async def scenario(rig):
        await start(rig)
        stored = []
        edit = partial(rig.switch.edit, BANNER, user="tester")
        act_once(rig, {"after leases": edit, "before edit-config": lambda: stored.extend(list_new_entries(rig))})

        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(30)

        assert stored == [("", ("tester",), True)]
        assert list_new_entries(rig) == [*stored, ("Change", (), True)]

    run(tmp_path, scenario)


def test_a_declared_value_that_is_changed_during_the_save_is_repaired_at_once(tmp_path):
    async def scenario(rig):
        await start(rig)
        act_once(rig, {"after save-config": partial(rig.set_vlan, 10, "by-hand", user="tester")})

        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(10)

        assert list_new_entries(rig) == [("Change", ("tester",), True), ("Drift", (), False)]

    run(tmp_path, scenario)


def test_a_change_by_hand_between_the_last_read_and_its_entry_gets_an_entry_of_its_own(tmp_path):
    async def scenario(rig):
        await start(rig)
        edit = partial(rig.switch.edit, BANNER, user="tester")
        act_once(rig, {"after save-config": lambda: act_once(rig, {"after get-config": edit})})

        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(10)

        assert list_new_entries(rig)[1:] == [("", ("tester",), True)]

    run(tmp_path, scenario)


def test_a_notification_after_which_the_bytes_are_the_same_does_not_open_the_repository(tmp_path, monkeypatch):
    async def scenario(rig):
        await start(rig)
        opened = []
        monkeypatch.setattr(rig.history, "open_to_write", opened.append)

        rig.set_vlan(10, "by-hand")
        rig.set_vlan(10, "users-10")
        await rig.clock.sleep(10)

        assert (rig.points.count("before get-config"), opened) == (1, [])

    run(tmp_path, scenario)
