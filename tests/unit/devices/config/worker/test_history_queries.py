"""What the worker answers about its history, and what it admits not to know."""

from functools import partial

import pytest

from gitops_ctl.api.cisco.device_operation import HISTORY_KEEP_S
from gitops_ctl.api.names import ANNOTATION_RENAMED_FROM
from gitops_ctl.core.errors import BlockedError, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history import reader as readers
from gitops_ctl.devices.config.history import transfer
from gitops_ctl.devices.config.history.model import HistoryAnswer
from gitops_ctl.devices.config.history.reader import HistoryReader
from gitops_ctl.devices.model.identity import choose_worker
from gitops_ctl.kube.resources import DEVICE_OPERATION
from tests.support.devices.config.worker import CONFIGS, DEVICE, NAMESPACE, build_vlans, run_with_worker
from tests.support.devices.nodes.harness import DEVICES

KEY = NamespacedName(NAMESPACE, DEVICE)
run = partial(run_with_worker, history_sessions=200)


@pytest.fixture(autouse=True)
def _person(monkeypatch):
    async def fetch_user_info(_client):
        return {"username": "noc"}

    monkeypatch.setattr(readers, "fetch_user_info", fetch_user_info)


async def start(rig, **spec):
    await rig.declare(build_vlans(10), **spec)
    await rig.clock.sleep(30)
    return HistoryReader(rig.admin, "")


def list_gaps(answer):
    return [(gap.device and gap.device.name, gap.reason) for gap in answer.gaps]


def test_an_answer_has_the_change_of_a_moment_ago_and_is_deleted_soon(tmp_path, monkeypatch):
    async def scenario(rig):
        reader = await start(rig)
        rig.set_vlan(99, "lab", user="tester")
        await rig.clock.sleep(0.1)
        began, answer = rig.clock.wall(), await reader.list_changes()
        newest = answer.changes[0]
        assert (newest.entry.origin.users, newest.lines) == (("tester",), ("+ vlan vlan-list 99 name lab",))
        assert (answer.gaps, answer.complete_until >= began) == ((), True)
        monkeypatch.setattr(transfer, "PART_LENGTH", 100)
        assert (await reader.list_changes([DEVICE])).changes == answer.changes
        assert [match.line for match in (await reader.search("lab")).matches] == ["vlan vlan-list 99 name lab"]
        with pytest.raises(NotFound):
            await reader.search("lab", ["access-9"])
        await rig.clock.sleep(HISTORY_KEEP_S + 2)
        assert not (await rig.admin.list_all(DEVICE_OPERATION.path(NAMESPACE))).items

    run(tmp_path, scenario)


def test_a_device_that_is_unreachable_or_paused_is_a_gap(tmp_path):
    async def scenario(rig):
        reader = await start(rig)
        rig.is_away = True
        rig.switch.end_sessions()
        answer = await reader.search("users-10")
        assert (answer.match_count, list_gaps(answer)) == (1, [(DEVICE, "DeviceUnreachable")])
        await rig.clock.sleep(1000)
        rig.is_away = False
        await rig.request()
        assert list_gaps(await reader.list_changes()) == []
        await rig.admin.patch_merge(f"{CONFIGS}/{DEVICE}", {"spec": {"driftPolicy": "pause"}})
        await rig.clock.sleep(1)
        assert list_gaps(await reader.list_changes()) == [(DEVICE, "Paused")]

    run(tmp_path, scenario)


def test_a_device_that_reports_nothing_is_complete_only_until_its_last_read_and_can_be_read_now(tmp_path):
    async def scenario(rig):
        reader = await start(rig)
        changed = rig.clock.wall()
        rig.set_vlan(99, "lab")
        answer = await reader.search("lab")
        assert (answer.matches, answer.complete_until < changed) == ((), True)
        copy, gaps = await reader.fetch_device(DEVICE, tmp_path / "copy", refresh=True)
        entries = copy.list_entries(KEY)
        assert (gaps, entries, entries[0].is_outside_change) == ((), rig.history.list_entries(KEY), True)
        assert "vlan vlan-list 99 name lab" in copy.read_state(entries[0]).lines

    run(tmp_path / "worker", scenario, history_sessions=0)


@pytest.mark.parametrize("lack", ["worker", "history"])
def test_without_an_answer_a_stored_copy_is_read_and_is_not_called_complete(tmp_path, lack):
    async def scenario(rig):
        reader = await start(rig)
        rig._history_sessions = None
        await (rig.stop() if lack == "worker" else rig.restart())
        with pytest.raises(BlockedError) as raised:
            await reader.list_changes()
        assert ("--history local" in raised.value.hint) is (lack == "history")
        answer = await HistoryReader(rig.admin, NAMESPACE, locations=[str(rig.history.path)]).list_changes()
        assert (len(answer.changes), list_gaps(answer), answer.complete_until) == (2, [(None, "WorkerNotAsked")], None)

    run(tmp_path, scenario)


def test_a_renamed_device_continues_its_history_and_a_retired_one_is_listed_but_not_searched(tmp_path):
    async def scenario(rig):
        await start(rig)
        reader = HistoryReader(rig.admin, NAMESPACE)
        earlier = rig.history.list_entries(KEY)
        for path in (CONFIGS, DEVICES):
            await rig.admin.delete(f"{path}/{DEVICE}")
        await rig.clock.sleep(5)
        assert [change.entry for change in (await reader.list_changes([DEVICE])).changes] == earlier
        assert [(await reader.search("users", names)).match_count for names in ([], [DEVICE])] == [0, 1]
        await rig._register("FOC-1", "hall-1", "192.0.2.10", "hall-login")
        annotated = {"metadata": {"annotations": {ANNOTATION_RENAMED_FROM: DEVICE}}}
        await rig.admin.patch_merge(f"{DEVICES}/hall-1", annotated)
        await start(rig, name="hall-1", deviceRef={"name": "hall-1"})
        await rig.restart()
        await rig.clock.sleep(60)
        renamed, *others = changes = (await reader.list_changes()).changes
        assert (renamed.entry.origin.renamed_from, renamed.entry.is_outside_change) == (DEVICE, False)
        assert ([change.entry for change in others], {change.device.name for change in changes}) == (
            earlier,
            {"hall-1"},
        )

    run(tmp_path, scenario)


@pytest.mark.ci
def test_the_history_adds_no_read_to_a_write_and_no_login(tmp_path):
    async def scenario(rig):
        await start(rig)
        rig.points.clear()
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(30)
        return [rig.points.count(f"before {name}") for name in ("get-config", "connect", "iosxeconfigs")]

    off, on = run_with_worker(tmp_path / "off", scenario), run(tmp_path / "on", scenario)
    assert [added - base for base, added in zip(off, on, strict=True)] == [0, 0, 0]


async def test_each_of_several_workers_is_asked_once(monkeypatch):
    async def answer(_self, namespace, name, _query):
        return HistoryAnswer(searched=(NamespacedName(namespace, str(choose_worker(name, total=3))),), workers=3)

    monkeypatch.setattr(readers.HistoryReader, "ask_worker", answer)
    assert [device.name for device in (await HistoryReader(None, "net").search("vlan")).searched] == ["1", "2", "3"]
