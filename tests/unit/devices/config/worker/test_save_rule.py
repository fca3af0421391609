"""A save is judged by what differs from the last saved read, whatever the history has or a notification says."""

import shutil

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.explain.status_rows import summarize_config
from gitops_ctl.devices.config.history.model import OWN_PROCESS
from gitops_ctl.devices.config.job import format_config_details
from gitops_ctl.devices.config.worker.baseline import Baseline, BaselineFiles
from gitops_ctl.devices.config.worker.own_changes import select_second_nodes
from gitops_ctl.devices.config.worker.save_guard import SaveGuard
from gitops_ctl.devices.config.worker.writer import DeviceWriter
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.worker.startup import read_flag
from gitops_ctl.devices.yang.plan.tree_digest import digest_nodes, digest_text
from gitops_ctl.kube.resources import DEVICE as CISCO_DEVICE
from gitops_ctl.lab.simulators.iosxe.session import SwitchSession
from gitops_ctl.lab.simulators.iosxe.switch import SYNC_USER, Fault
from tests.support.devices.config.device import native
from tests.support.devices.config.worker import DEVICE, NAMESPACE, build_vlans, find_condition, run_with_worker
from tests.unit.devices.config.worker.test_device_truth import commit
from tests.unit.devices.config.worker.test_save_guard import (
    HELD,
    TRIAL,
    both_ways,
    compare,
    list_saved,
    start,
    type_at,
    type_by_hand,
    type_once_unlocked,
    write_during_trial,
)

pytestmark = pytest.mark.ci

KEY = NamespacedName(NAMESPACE, DEVICE)
OPT_IN = {"allowUnconfirmedWrites": True}
PORT = "interface GigabitEthernet1/0/4"


def build_port(**settings):
    return {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/4", **settings}]}}


ACCESS_PORT = build_port(switchport={"mode": "access", "access_vlan": 50})
WEB_ENTRY = {"sequence": 10, "action": "permit", "protocol": "tcp", "source": {"any": True}}
WEB_LIST = {"name": "WEB", "entries": [WEB_ENTRY | {"destination": {"any": True, "port_type": "equal", "port": 80}}]}
CHANNEL = {"interfaces": {"port_channels": [{"id": 3, "switchport": {"mode": "trunk"}}]}}
LEARNED_ADDRESS = (
    "<mac-address-config><mac-address><hw-address-access><hw-address>0000.5e00.5301</hw-address>"
    "<sticky>sticky</sticky></hw-address-access></mac-address></mac-address-config>"
)


def is_all_saved(rig):
    return rig.read_xml() == rig.read_xml("startup")


def set_flag(rig, *, is_unsaved):
    """Stand for a line that NETCONF hides."""
    rig.switch.operational["unsavedApps"] = is_unsaved


async def list_trials(rig):
    return (await rig.read_status())["byHand"]["unsaved"]


@pytest.mark.parametrize("event", ["history lost", "history turned on", "baseline lost", "baseline damaged"])
def test_a_trial_stays_unsaved_whatever_the_worker_forgets(tmp_path, event):
    async def scenario(rig):
        await write_during_trial(rig)
        await rig.stop()
        if event == "history lost":
            rig.lose_history()
        elif event == "history turned on":
            rig._history_sessions = 1
        elif event == "baseline lost":
            shutil.rmtree(tmp_path / "baselines")
        else:
            (tmp_path / "baselines" / DEVICE).write_bytes(b"cut")
        rig.start()
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

        type_by_hand(rig, "write memory")
        assert await compare(rig) == "InSync"

    run_with_worker(tmp_path, scenario, history_sessions=None if event == "history turned on" else 1)


@both_ways
def test_a_trial_from_before_the_first_read_is_not_saved(tmp_path, sessions):
    async def scenario(rig):
        type_by_hand(rig, *TRIAL)
        await commit(rig, build_vlans(10))
        assert (await compare(rig), list_saved(rig)) == (HELD, set())

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.parametrize("sessions", [1, 0, None])
def test_a_trial_that_begins_while_the_writing_session_is_lost_is_not_saved(tmp_path, sessions):
    async def scenario(rig):
        await start(rig)
        rig.switch.inject(Fault("drop-after", "commit"))
        rig.on_point = lambda point: point == "after commit" and type_at(rig, "before connect", *TRIAL)
        await rig.declare(build_vlans(10, 20))
        assert (await compare(rig), set(rig.read_vlans()), list_saved(rig)) == (HELD, {10, 20, 99}, {10})

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


def test_a_trial_stays_unsaved_after_it_has_left_the_searched_part_of_the_history(tmp_path, monkeypatch):
    monkeypatch.setattr("gitops_ctl.devices.config.history.hand_changes.MAX_ENTRIES", 2)

    async def scenario(rig):
        await write_during_trial(rig)
        for name in ("one", "two", "three"):
            await commit(rig, build_vlans(10, 20, name=name))
        assert (await compare(rig), await list_trials(rig), list_saved(rig)) == (HELD, ["vlan vlan-list 99"], {10})

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.parametrize("sync_user", [SYNC_USER, ""], ids=["own process", "writer"])
@pytest.mark.parametrize(
    ("lines", "data", "shown"),
    [
        pytest.param((), ACCESS_PORT, "<id>50</id>", id="VLAN of a port", marks=pytest.mark.quick),
        pytest.param((), {"access_lists": {"extended": [WEB_LIST]}}, "www", id="other spelling"),
        pytest.param(
            ("interface Port-channel3", PORT, "channel-group 3 mode active"), CHANNEL, "<trunk/>", id="copy to a member"
        ),
        pytest.param(
            ("tacacs server one", "key Example-Key-1"),
            {"service": {"password_encryption": True}},
            "<encryption>7<",
            id="encrypted key",
        ),
    ],
)
def test_what_the_sync_makes_of_a_write_is_saved_with_it(tmp_path, lines, data, shown, sync_user):
    async def scenario(rig):
        rig.switch.sync_user = sync_user
        type_by_hand(rig, *lines, "write memory")
        await commit(rig, data)

        status = await rig.wait_for_reason("InSync")
        assert (is_all_saved(rig), shown in rig.read_xml("startup"), status.get("byHand")) == (True, True, None)
        assert [entry.origin.users for entry in rig.history.list_entries(KEY) if entry.origin.trigger] == [()]

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.parametrize(
    ("trial", "name"),
    [
        pytest.param((PORT, "shutdown"), "interface GigabitEthernet 1/0/4 shutdown", marks=pytest.mark.quick),
        (("vlan 50", "name trial"), "vlan vlan-list 50 name"),
        (("vlan 51",), "vlan vlan-list 51"),
        pytest.param(("interface Loopback50",), "interface Loopback 50", marks=pytest.mark.quick),
        (("snmp-server community Example-Community ro",), "snmp-server community-config [redacted]"),
    ],
    ids=["written port", "created VLAN", "other VLAN", "same key", "secret key"],
)
def test_any_other_difference_after_the_write_holds_the_save_and_is_named(tmp_path, trial, name):
    async def scenario(rig):
        await start(rig)
        type_once_unlocked(rig, *trial)
        await rig.declare(build_vlans(10) | ACCESS_PORT)
        assert (await compare(rig), await list_trials(rig)) == (HELD, [name])
        assert ("1/0/4" in rig.read_xml("startup"), "Example-Community" in rig.collect_output()) == (False, False)

    run_with_worker(tmp_path, scenario)


def test_a_trial_that_only_changes_an_order_is_not_saved(tmp_path):
    async def scenario(rig):
        type_by_hand(rig, "ip name-server 192.0.2.1", "ip name-server 192.0.2.2", "write memory")
        await start(rig)
        type_by_hand(rig, "no ip name-server 192.0.2.1")
        type_by_hand(rig, "ip name-server 192.0.2.1")
        set_flag(rig, is_unsaved=True)  # the simulator's own flag ignores an order
        await commit(rig, build_vlans(10, 20))
        assert (await compare(rig), len(await list_trials(rig)), list_saved(rig)) == (HELD, 2, {10})

    run_with_worker(tmp_path, scenario)


async def send_block(rig, content):
    await rig.declare(build_vlans(10), cli=[{"name": "one", "content": content}], grant=OPT_IN)


@pytest.mark.parametrize(
    "event", ["nothing", "refused save", "earlier trial", pytest.param("trial meanwhile", marks=pytest.mark.quick)]
)
def test_what_cli_blocks_change_is_ours_and_nothing_else(tmp_path, event):
    lines = ("ip access-list extended WEB", "permit tcp any any eq 80", "exit")

    async def scenario(rig):
        await start(rig)
        if event == "refused save":
            rig.switch.inject(Fault("refuse", "save-config", tag="operation-failed"))
        elif event == "earlier trial":
            type_by_hand(rig, *TRIAL)
        meanwhile = TRIAL if event == "trial meanwhile" else ()
        type_at(rig, "after config-ios-cli-rpc", *lines, *meanwhile)  # the simulator only keeps the text of a block
        await send_block(rig, "\n".join(lines))

        if "trial" in event:
            assert (await compare(rig), await list_trials(rig), list_saved(rig)) == (HELD, ["vlan vlan-list 99"], {10})
            type_by_hand(rig, "no vlan 99")
        assert (await compare(rig), list_saved(rig), "www" in rig.read_xml("startup")) == ("InSync", {10}, True)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("trial", "reason"), [((), "InSync"), (("interface Lo4", "shutdown"), HELD)])
def test_a_recovery_takes_only_the_words_of_a_cli_block_as_ours(tmp_path, trial, reason):
    async def scenario(rig):
        def die_after_blocks(point):
            if point == "before is-syncing" and "after config-ios-cli-rpc" in rig.points:
                rig.kill()

        await start(rig)
        rig.on_point = die_after_blocks
        await send_block(rig, "interface Loopback4\n description core")
        await rig.clock.sleep(5)
        rig.on_point = lambda _point: None
        type_by_hand(rig, "interface Lo4", "description core", *trial)
        await rig.restart()
        await compare(rig)
        status = await rig.read_status()
        assert (is_all_saved(rig), "byHand" in status) == (reason == "InSync", reason == HELD)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("second", "is_ours"), [("<old>core</old>", True), ("<old>trial</old>", False), ("<old/>", False)]
)
def test_a_node_that_no_table_names_is_ours_only_if_it_repeats_our_value(second, is_ours):
    loopback = f"<interface><Loopback><name>4</name><description>core</description>{second}</Loopback></interface>"
    running = parse_native(native(loopback))
    _entry, description, unnamed = digest_nodes(running)
    assert select_second_nodes({unnamed}, {description}, running, Baseline()) == ({unnamed} if is_ours else set())


@pytest.mark.parametrize(("value", "is_older"), [("9000", False), ("core", True)], ids=["unchanged value", "old trial"])
def test_a_node_that_no_table_names_is_a_trial_unless_it_repeats_a_change_of_its_own_age(value, is_older):
    settings = f"<description>core</description><mtu>9000</mtu><old>{value}</old>"
    running = parse_native(native(f"<interface><Loopback><name>4</name>{settings}</Loopback></interface>"))
    _entry, description, *_, unnamed = digest_nodes(running)
    baseline = Baseline(foreign=frozenset({unnamed} if is_older else ()))
    assert select_second_nodes({unnamed}, {description}, running, baseline) == set()


@pytest.mark.parametrize(("mode", "reason"), [("client", "InSync"), ("transparent", HELD)])
def test_a_vlan_from_vtp_holds_nothing(tmp_path, mode, reason):
    async def scenario(rig):
        type_by_hand(rig, "vtp domain campus", f"vtp mode {mode}", "write memory")
        await start(rig)
        type_by_hand(rig, "vlan 99", "name learned")
        await commit(rig, build_vlans(10) | build_port(description="printer"))
        assert (await compare(rig), is_all_saved(rig)) == (reason, reason == "InSync")

    run_with_worker(tmp_path, scenario, history_sessions=1)


def test_a_sticky_address_holds_nothing(tmp_path, monkeypatch):
    render = SwitchSession._render

    def render_learned(*arguments):
        return render(*arguments).replace("<mac-address-sticky-on", f"{LEARNED_ADDRESS}<mac-address-sticky-on")

    async def scenario(rig):
        sticky = "switchport port-security mac-address sticky"
        type_by_hand(rig, PORT, "switchport mode access", "switchport port-security", sticky, "write memory")
        await start(rig)
        monkeypatch.setattr(SwitchSession, "_render", render_learned)
        set_flag(rig, is_unsaved=True)
        await commit(rig, build_vlans(10, 20))
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.quick
def test_a_flag_that_nothing_explains_holds_the_save_until_someone_saves(tmp_path):
    async def scenario(rig):
        await start(rig)
        set_flag(rig, is_unsaved=True)
        await commit(rig, build_vlans(10, 20))
        await commit(rig, build_vlans(10, 20, 30))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

        set_flag(rig, is_unsaved=False)
        type_by_hand(rig, "write memory")
        assert await compare(rig) == "InSync"

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("sessions", "saved"), [(1, {10}), (None, {10, 20, 99})], ids=["history", "no history"])
def test_without_the_flag_only_a_switch_with_a_history_holds_an_earlier_trial(tmp_path, monkeypatch, sessions, saved):
    monkeypatch.setattr("gitops_ctl.devices.worker.startup.StartupSession", type("Nothing", (), {}))

    async def scenario(rig):
        await start(rig)
        type_by_hand(rig, *TRIAL)
        await commit(rig, build_vlans(10, 20))
        assert list_saved(rig) == saved

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.quick
def test_a_change_from_the_moment_of_the_save_is_reported_until_the_next_save(tmp_path):
    async def scenario(rig):
        await start(rig)
        type_at(rig, "before save-config", *TRIAL)
        await commit(rig, build_vlans(10, 20))
        await compare(rig)

        status = await rig.read_status()
        assert (list_saved(rig), status["byHand"]["maybeSaved"]) == ({10, 20, 99}, ["vlan vlan-list 99"])
        assert "vlan vlan-list 99" in find_condition(status).message
        summary = summarize_config(await rig.admin.get(f"{rig.configs}/{DEVICE}"))
        assert "vlan vlan-list 99" in "".join(format_config_details(summary))
        assert [entry.origin.may_be_saved for entry in rig.history.list_entries(KEY)][:2] == [True, False]

        await commit(rig, build_vlans(10, 20, 30))
        assert "byHand" not in await rig.wait_for_reason("InSync")

    run_with_worker(tmp_path, scenario, history_sessions=1)


def test_the_history_does_not_name_the_sync_as_a_person(tmp_path):
    async def scenario(rig):
        await start(rig)
        rig.set_vlan(99, "late", user=SYNC_USER)
        await rig.clock.sleep(5)
        assert rig.history.list_entries(KEY)[0].origin.users == (OWN_PROCESS,)

    run_with_worker(tmp_path, scenario, history_sessions=1)


def test_a_switch_that_goes_away_at_the_save_keeps_its_turn(tmp_path):
    async def scenario(rig):
        def go_away(point):
            rig.is_away |= point == "before save-config"

        await start(rig)
        rig.switch.inject(Fault("drop-before", "save-config"))
        rig.on_point = go_away
        await rig.declare(build_vlans(10, 20))
        status = await rig.wait_for_reason("ManagementPathLost", within_s=60)
        assert (bool(status["attempt"]), status["outcome"]["generation"]) == (True, 1)

        rig.on_point = lambda _point: None
        rig.is_away = False
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20})

    run_with_worker(tmp_path, scenario)


def remove_flag(monkeypatch):
    monkeypatch.setattr("gitops_ctl.devices.drivers.iosxe.operational.parser._get_system_leaf", lambda *_: None)


def test_without_the_flag_a_request_ends_the_hold_that_has_asked_for_it(tmp_path, monkeypatch):
    remove_flag(monkeypatch)

    async def scenario(rig):
        await start(rig)
        type_by_hand(rig, *TRIAL)
        await rig.request()
        await commit(rig, build_vlans(10, 20))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})
        assert f"`gitops-ctl reconcile {DEVICE} -n {NAMESPACE}`" in find_condition(await rig.read_status()).message

        await rig.request()
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20, 99})

    run_with_worker(tmp_path, scenario, history_sessions=1)


def test_without_the_flag_a_trial_during_the_write_is_held_until_a_request(tmp_path, monkeypatch):
    remove_flag(monkeypatch)

    async def scenario(rig):
        await start(rig)
        type_once_unlocked(rig, "vlan 51")
        await rig.declare(build_vlans(10, 20))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

        await rig.request()
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20, 51})

    run_with_worker(tmp_path, scenario)


def test_without_the_flag_a_named_trial_stays_unsaved_after_a_lost_baseline(tmp_path, monkeypatch):
    remove_flag(monkeypatch)

    async def scenario(rig):
        await write_during_trial(rig)
        shutil.rmtree(tmp_path / "baselines")
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

        type_by_hand(rig, "no vlan 99")
        await rig.request()
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=1)


def test_a_flag_that_cannot_be_read_holds_the_save_until_a_request(tmp_path, monkeypatch):
    async def refuse(request, **_options):
        await request
        return (), "the device is busy"

    async def scenario(rig):
        type_by_hand(rig, *TRIAL)
        await commit(rig, build_vlans(10))
        status = await rig.wait_for_reason(HELD)
        assert (status["byHand"]["lacksFlag"], list_saved(rig)) == (True, set())

        type_by_hand(rig, "no vlan 99")
        await rig.request()
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10})

    monkeypatch.setattr("gitops_ctl.devices.drivers.iosxe.operational.queries.try_read", refuse)
    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("trial", ["vlan 50", "interface Loopback4"], ids=["value", "CLI block"])
def test_a_failed_write_explains_no_later_trial(tmp_path, trial):
    async def scenario(rig):
        await start(rig)
        rig.switch.inject(Fault("refuse", "commit", bad_command="vlan 20"))
        block = {"name": "one", "content": "interface Loopback4"}
        await rig.declare(build_vlans(10, 20) | ACCESS_PORT, cli=[block], grant=OPT_IN)
        await rig.wait_for(lambda status: status["phase"] == "Failed")
        await compare(rig)

        type_by_hand(rig, trial)
        await commit(rig, build_vlans(10, 30))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

    run_with_worker(tmp_path, scenario)


def test_a_hidden_line_is_not_saved_after_an_upgrade(tmp_path, monkeypatch):
    async def scenario(rig):
        await start(rig)
        set_flag(rig, is_unsaved=True)
        monkeypatch.setattr("gitops_ctl.devices.config.worker.save_guard.__version__", "99.0.0")
        await commit(rig, build_vlans(10, 20))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

    run_with_worker(tmp_path, scenario)


def test_the_fields_that_are_no_longer_set_are_cleared(tmp_path):
    async def scenario(rig):
        await start(rig)
        await rig.stop()
        shutil.rmtree(tmp_path / "baselines")
        old = {"savedEntry": "a1", "declaredRemovals": ["b2"], "ownDigest": "c3"}
        await rig.admin.patch_merge(f"{rig.configs}/{DEVICE}", {"status": {"byHand": old}}, subresource="status")
        assert (await rig.read_status())["byHand"] == old

        rig.start()
        assert (await compare(rig), (await rig.read_status()).get("byHand")) == ("InSync", None)

    run_with_worker(tmp_path, scenario)


def test_the_stored_digests_have_a_key(tmp_path, monkeypatch):
    stored = []
    monkeypatch.setattr(BaselineFiles, "write", lambda _files, _device, baseline, **_options: stored.append(baseline))
    run_with_worker(tmp_path, start)

    written = next(baseline for baseline in stored if baseline.write)
    digests = {*written.nodes.values(), *written.write.values.values()}
    assert len(written.write.values) == 2
    assert digests.isdisjoint({digest_text("", b""), digest_text("users-10", b"")})


def test_a_trial_between_a_read_and_the_flag_is_named_and_can_be_taken_back(tmp_path, monkeypatch):
    async def scenario(rig):
        async def type_first(session):
            monkeypatch.undo()
            type_by_hand(rig, *TRIAL)
            return await read_flag(session)

        await start(rig)
        monkeypatch.setattr("gitops_ctl.devices.config.worker.save_guard.read_flag", type_first)
        monkeypatch.setattr(SaveGuard, "_is_read_due", lambda _guard: True)
        await rig.request()
        await compare(rig)
        assert await list_trials(rig) == ["vlan vlan-list 99"]

        type_by_hand(rig, "no vlan 99")
        await commit(rig, build_vlans(10, 20))
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20})

    run_with_worker(tmp_path, scenario)


def test_a_save_that_is_late_reads_again_and_keeps_no_trial_since_the_last_read(tmp_path, monkeypatch):
    settle = DeviceWriter._settle_applied

    async def scenario(rig):
        async def settle_slowly(*arguments):
            type_by_hand(rig, *TRIAL)
            await rig.clock.sleep(2)
            return await settle(*arguments)

        await start(rig)
        monkeypatch.setattr(DeviceWriter, "_settle_applied", settle_slowly)
        await commit(rig, build_vlans(10, 20))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("is_stopped", [False, True], ids=["running worker", "stopped worker"])
def test_the_baseline_goes_with_its_device(tmp_path, is_stopped):
    async def scenario(rig):
        await start(rig)
        await rig.restart()
        await rig.clock.sleep(5)
        assert (tmp_path / "baselines" / DEVICE).exists()

        if is_stopped:
            await rig.stop()
        await rig.admin.delete(CISCO_DEVICE.path(NAMESPACE, DEVICE))
        if is_stopped:
            rig.start()
        await rig.clock.sleep(5)
        assert list((tmp_path / "baselines").iterdir()) == []

    run_with_worker(tmp_path, scenario)


def test_a_trial_that_was_taken_back_and_saved_explains_no_later_hidden_line(tmp_path):
    async def scenario(rig):
        await start(rig)
        set_flag(rig, is_unsaved=True)  # a real flag stays set after a change is taken back
        for line in ("vlan 99", "no vlan 99"):
            type_by_hand(rig, line)
            await compare(rig)
        set_flag(rig, is_unsaved=False)
        await compare(rig)

        set_flag(rig, is_unsaved=True)
        await commit(rig, build_vlans(10, 20))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

    run_with_worker(tmp_path, scenario, history_sessions=1)
