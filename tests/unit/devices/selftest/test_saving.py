"""What `--write` shows about the save: the sync's additions, its user and the flag, and the save itself."""

import pytest

from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.loopback import MARKER, NUMBERS
from gitops_ctl.devices.selftest.model import SelftestVerdict
from gitops_ctl.devices.selftest.run import plan_writes
from gitops_ctl.devices.selftest.saving import SaveChecks
from gitops_ctl.devices.selftest.trials import SelftestTimers
from gitops_ctl.lab.simulators.iosxe.switch import SYNC_USER
from tests.support.devices.selftest import play

pytestmark = pytest.mark.ci

HOLDS, DIFFERS, NOT_TRIED = SelftestVerdict.HOLDS, SelftestVerdict.DIFFERS, SelftestVerdict.NOT_TRIED
TRIAL = "<banner><motd><banner>trial</banner></motd></banner>"
ADDITION = f"<interface><Loopback><name>{NUMBERS[0]}</name><mtu>1500</mtu></Loopback></interface>"


def save(rig):
    with rig.switch.access() as stores:
        stores.startup = stores.running


async def check(rig, *, saves=False):
    """Run only these checks, as if those before them held."""
    report = await rig.read()
    report.add(model.TRANSACTION, HOLDS)
    checks = SaveChecks(plan_writes(rig.device, SelftestTimers(), allows_unconfirmed=False))
    await checks.note_start()
    await checks.run(saves=saves)
    return report


def add_once_written(rig, edit, user):
    """Make a change as `user` when the selftest starts the sync after its write."""

    def on_point(point):
        if point == "before sync-from" and MARKER in repr(rig.show()[0]):
            rig.on_point = lambda _point: None
            rig.switch.edit(edit, user=user)

    rig.on_point = on_point


@pytest.mark.parametrize("saves", [False, pytest.param(True, marks=pytest.mark.quick)])
def test_a_saved_switch_shows_its_flag_and_is_saved_only_on_request(saves):
    async def scenario(rig):
        save(rig)
        before = rig.show()
        report = await check(rig, saves=saves)
        assert [report.get_verdict(item) for item in model.SAVE_CHECKS] == [HOLDS] * 3 + [HOLDS if saves else NOT_TRIED]
        assert (rig.show(), "save-config" in rig.switch.requests) == (before, saves)

    play(scenario)


@pytest.mark.quick
def test_a_switch_that_had_unsaved_changes_is_not_saved():
    async def scenario(rig):
        save(rig)
        rig.switch.edit(TRIAL)
        report = await check(rig, saves=True)
        assert (report.get_verdict(model.FLAG), report.get_verdict(model.SAVE)) == (NOT_TRIED, NOT_TRIED)
        assert "save-config" not in rig.switch.requests

    play(scenario)


def test_a_change_of_someone_else_during_the_run_is_named_with_its_user_and_not_saved():
    async def scenario(rig):
        save(rig)
        add_once_written(rig, TRIAL, "colleague")
        report = await check(rig, saves=True)
        assert [report.get_verdict(item) for item in model.SAVE_CHECKS] == [DIFFERS, DIFFERS, HOLDS, NOT_TRIED]
        assert "banner/motd/banner" in report.results[model.SYNC_ADDITIONS.id].items
        assert "colleague" in report.results[model.SYNC_USER.id].seen
        assert "save-config" not in rig.switch.requests

    play(scenario)


def test_what_the_sync_adds_to_the_write_is_shown_with_the_process_that_it_names():
    async def scenario(rig):
        add_once_written(rig, ADDITION, SYNC_USER)
        report = await check(rig)
        user = report.results[model.SYNC_USER.id]
        assert report.results[model.SYNC_ADDITIONS.id].items == ("interface/Loopback/mtu",)
        assert (user.verdict, SYNC_USER in user.seen) == (HOLDS, True)

    play(scenario)
