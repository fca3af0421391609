"""`gitops-ctl pause` and `resume`, with the network worker and a simulated switch, on virtual time."""

import json
from datetime import timedelta

import pytest

from gitops_ctl.api.names import REQUEST_FOR_SECRET
from gitops_ctl.api.write_holds import Pause, parse_pauses
from gitops_ctl.cli.commands import pause as command
from gitops_ctl.cli.commands.resume import _resume_devices
from gitops_ctl.cli.kinds import SYNC
from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.jobs.repository import summarize_object
from gitops_ctl.kube.reconcile_requests import request_comparisons
from gitops_ctl.kube.write_holds import fetch_holds
from gitops_ctl.workflows.pause.records import end_pauses
from tests.support.api.write_holds import SYNC_NAME, MemorySync, a_paused_sync, build_owner_patch
from tests.support.devices.config.worker import DEVICE, build_vlans, run_with_worker
from tests.support.devices.nodes.harness import DEVICES
from tests.support.devices.nodes.objects import NAMESPACE

pytestmark = pytest.mark.ci


@pytest.fixture(autouse=True)
def _person(monkeypatch):
    async def fetch_user_info(_client):
        return {"username": "system:serviceaccount:gitops-ctl-people:operator.oncall"}

    monkeypatch.setattr(command, "fetch_user_info", fetch_user_info)


async def prepare(rig):
    MemorySync(rig.api, NAMESPACE)
    await rig.declare(build_vlans(10))
    await rig.admin.patch_merge(f"{rig.configs}/{DEVICE}", build_owner_patch(NAMESPACE))
    await rig.wait_for_reason("InSync")


async def pause(rig, *names, duration=None):
    await command._pause(rig.admin, namespace=NAMESPACE, names=names, duration=duration, reason="incident")


async def resume(rig, *names, yes=False):
    await _resume_devices(rig.admin, namespace=NAMESPACE, names=names, yes=yes)


async def read_pauses(rig):
    return parse_pauses(await rig.admin.get(SYNC.path(NAMESPACE, SYNC_NAME)))


def test_resume_shows_a_change_by_hand_that_no_comparison_has_seen_and_asks_first(tmp_path, capsys):
    async def scenario(rig):
        await prepare(rig)
        await pause(rig, DEVICE.upper())
        assert [(item.by, item.reason, item.names) for item in await read_pauses(rig)] == [
            ("oncall", "incident", {DEVICE})
        ]
        rig.set_vlan(10, "emergency")
        with pytest.raises(Refused):
            await resume(rig)
        shown = capsys.readouterr().out
        assert ("emergency" in shown, f"nac adopt {DEVICE}" in shown) == (True, True)
        await rig.clock.sleep(600)
        assert rig.read_vlans() == {10: "emergency"}
        await resume(rig, yes=True)
        await rig.wait_for_reason("InSync", within_s=400)
        assert (await read_pauses(rig), rig.read_vlans()) == ((), {10: "users-10"})

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("obstacle", ["", "device", "worker"])
def test_resume_does_not_ask_only_if_it_has_seen_that_nothing_is_written(tmp_path, obstacle):
    async def scenario(rig):
        await prepare(rig)
        await pause(rig)
        rig.is_away = obstacle == "device"
        if obstacle == "worker":
            await rig.stop()
        try:
            await resume(rig)
        except Refused:
            assert obstacle
        assert len(await read_pauses(rig)) == bool(obstacle)

    run_with_worker(tmp_path, scenario)


def test_a_pause_with_a_duration_ends_by_itself_and_an_unknown_name_pauses_nothing(tmp_path):
    async def scenario(rig):
        await prepare(rig)
        with pytest.raises(NotFound):
            await pause(rig, DEVICE, "access-9")
        assert await read_pauses(rig) == ()
        await pause(rig, duration=timedelta(hours=1))
        rig.set_vlan(10, "emergency")
        await rig.clock.sleep(3500)
        assert rig.read_vlans() == {10: "emergency"}
        await rig.wait_for_reason("InSync", within_s=500)

    run_with_worker(tmp_path, scenario)


def test_a_pause_that_no_sync_can_store_is_refused(tmp_path):
    async def scenario(rig):
        with pytest.raises(NotFound):
            await pause(rig)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("namespace", "names", "left"),
    [
        ("", "", []),
        ("lab", "", [("", ""), ("ab", "")]),
        ("net", "a", [("", "a"), ("b", "")]),
        ("net", "ab", [("", "ab")]),
    ],
)
def test_resuming_some_devices_leaves_the_others_paused(namespace, names, left):
    pauses = [Pause(by="lead", namespace="net"), Pause(by="oncall", namespace="net", names=frozenset("ab"))]
    ended = end_pauses(pauses, namespace=namespace, names=set(names))
    assert [("".join(sorted(item.names)), "".join(sorted(item.resumed))) for item in ended] == left


@pytest.mark.parametrize("duration", ["4", "soon", "0s", "-1h", "9000h"])
def test_a_duration_that_is_none_is_a_usage_error(duration, capsys):
    assert run(["pause", f"--for={duration}"]) == 1
    assert "--for" in capsys.readouterr().err


def test_status_lists_who_paused_what_and_why():
    pause = Pause(by="oncall", reason="incident", namespace="net", names=frozenset("ba"))
    (listed,) = json.loads(json.dumps(summarize_object(SYNC.resource, a_paused_sync(pause))))["pauses"]
    assert [listed[key] for key in ("devices", "by", "reason", "until")] == [["a", "b"], "oncall", "incident", ""]


def test_a_secret_that_was_stored_during_the_pause_is_still_pending_after_the_preview(tmp_path):
    async def scenario(rig):
        path = f"{rig.configs}/{DEVICE}"
        await prepare(rig)
        await rig.stop()
        await pause(rig)
        await request_comparisons(rig.admin, [path], f"{REQUEST_FOR_SECRET}1")
        await resume(rig, yes=True)
        assert LiveConfig(await rig.admin.get(path)).has_unsent_secret

    run_with_worker(tmp_path, scenario)


def test_the_pause_of_a_device_that_has_left_can_be_ended_by_its_name(tmp_path):
    async def scenario(rig):
        await prepare(rig)
        await pause(rig, DEVICE)
        await rig.admin.delete(f"{DEVICES}/{DEVICE}")
        await rig.admin.delete(f"{rig.configs}/{DEVICE}")
        await resume(rig, DEVICE)
        assert await read_pauses(rig) == ()

    run_with_worker(tmp_path, scenario)


def test_a_pause_is_found_on_any_sync_of_a_device(tmp_path):
    async def scenario(rig):
        await prepare(rig)
        await pause(rig, DEVICE)
        device, other, paused, unpaused = (NamespacedName(NAMESPACE, name) for name in (DEVICE, "b", SYNC_NAME, "a"))
        holds = await fetch_holds(rig.admin, {device: (unpaused, None, paused), other: (paused,)})
        assert {key: hold.reason for key, hold in holds.items()} == {device: "WritesPaused"}

    run_with_worker(tmp_path, scenario)
