"""A write does not save what a colleague is only trying, so that a reload still takes that back."""

import pytest

from gitops_ctl.api.names import ANNOTATION_TAKES_OVER
from gitops_ctl.devices.config.explain.progress import assess_progress
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.devices.config.worker.recorder import POLL_S
from gitops_ctl.devices.drivers.iosxe.config.importer import IMPORTER
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.devices.yang.tree import KEPT_SECRET
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.configs import a_config
from tests.support.devices.config.sequenced_lists import build_list
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import COMMIT, DEVICE, build_vlans, find_condition, run_with_worker
from tests.unit.devices.config.worker.test_device_truth import commit
from tests.unit.devices.drivers.iosxe.config.test_sequenced_lists import REST

HELD = "UnsavedChangeByHand"
TRIAL = ("vlan 99", "name trial")
USER = {"aaa": {"usernames": [{"name": "backup", "secret": SECRET_PLACEHOLDER}]}}
REFS = [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "backup"}]

both_ways = pytest.mark.parametrize("sessions", [1, None], ids=["history", "no history"])
subscribed_or_not = pytest.mark.parametrize("sessions", [1, 0], ids=["subscribed", "beyond the limit"])


def type_by_hand(rig, *lines):
    rig.saves_by_hand = False
    enter_commands(rig.switch, lines, user="colleague")


def type_at(rig, point, *lines):
    """Type once, when the worker next reaches this point."""

    def on_point(reached):
        if reached == point:
            rig.on_point = lambda _point: None
            type_by_hand(rig, *lines)

    rig.on_point = on_point


def list_saved(rig):
    return set(rig.read_vlans("startup"))


async def start(rig):
    await commit(rig, build_vlans(10))
    await rig.clock.sleep(5)


async def write_during_trial(rig, *lines):
    await start(rig)
    type_by_hand(rig, *lines or TRIAL)
    await commit(rig, build_vlans(10, 20))
    return await rig.wait_for_reason(HELD)


async def compare(rig):
    """Let a routine comparison pass, and return the reason of Ready."""
    await rig.clock.sleep(330)
    return find_condition(await rig.read_status()).reason


def test_a_trial_is_not_saved_and_the_verdict_names_it(tmp_path):
    async def scenario(rig):
        port = ("interface Loopback4", "ip access-group MANAGEMENT in")
        await write_during_trial(rig, *port, "username visitor privilege 15 secret Example-Pass-1")
        assert (set(rig.read_vlans()), list_saved(rig)) == ({10, 20}, {10})

        config = await rig.admin.get(f"{rig.configs}/{DEVICE}")
        verdict = judge_device(config, now=None)
        assert (verdict.ready, verdict.reason) == ("False", HELD)
        assert assess_progress(config, commits=[COMMIT]).stage is CommitStage.BLOCKED
        names = ["interface Loopback 4 (by colleague)", "username visitor (by colleague)"]
        assert config["status"]["byHand"]["unsaved"] == names
        assert all(name in verdict.message for name in names)
        assert "Example-Pass-1" not in rig.collect_output()

        # The reload takes the write back too, so that is repaired, and then saved.
        rig.switch.set_power(is_on=False)
        rig.switch.set_power(is_on=True)
        assert (await compare(rig), list_saved(rig), "visitor" in rig.read_xml()) == ("InSync", {10, 20}, False)

    run_with_worker(tmp_path, scenario, history_sessions=1)


@both_ways
def test_no_retry_restart_or_later_write_saves_before_a_person_does(tmp_path, sessions):
    async def scenario(rig):
        await write_during_trial(rig)
        await rig.request()
        await rig.restart()
        await commit(rig, build_vlans(10, 20, 30))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

        type_by_hand(rig, "write memory")
        assert (await compare(rig), "unsaved" in await rig.read_status()) == ("InSync", False)

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.ci
@pytest.mark.parametrize("is_adopted", [False, True], ids=["gone", "adopted"])
def test_the_write_is_saved_once_the_trial_is_over(tmp_path, is_adopted):
    async def scenario(rig):
        await write_during_trial(rig)
        if is_adopted:
            await commit(rig, build_vlans(10, 20, 99))
        else:
            type_by_hand(rig, "no vlan 99")
        await rig.wait_for_reason("InSync")
        assert list_saved(rig) == ({10, 20, 99} if is_adopted else {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
@pytest.mark.parametrize("trial", ["no vlan 99", "vlan 99\nname other"], ids=["removed", "changed"])
def test_only_what_was_changed_since_the_last_save_counts(tmp_path, trial):
    async def scenario(rig):
        await start(rig)
        type_by_hand(rig, *TRIAL, "write memory")
        await rig.clock.sleep(5)

        # Drift is unsaved too, but the write repairs it.
        type_by_hand(rig, "vlan 10", "name drift")
        await commit(rig, build_vlans(10, 20))
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20, 99})

        type_by_hand(rig, trial)
        await commit(rig, build_vlans(10, 20, 30))
        await rig.wait_for_reason(HELD)
        assert rig.read_vlans("startup") == {10: "users-10", 20: "users-20", 99: "trial"}

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
def test_new_entries_of_many_kinds_are_adopted_by_their_imported_data(tmp_path):
    lines = (
        "ip routing; ip route 198.51.100.0 255.255.255.0 192.0.2.1; ntp server 192.0.2.9; logging host 192.0.2.8",
        "router ospf 1; network 10.0.0.0 0.0.0.255 area 0; passive-interface default; exit",
        "ip access-list extended TRIAL; 10 permit tcp any host 192.0.2.7 eq 443; exit",
        "interface Vlan99; ip address 10.0.0.1 255.255.255.0; ip access-group TRIAL in; standby 1 ip 10.0.0.3; exit",
        "interface Port-channel3; switchport mode trunk; switchport trunk allowed vlan 10,20; exit",
        "username visitor privilege 15 secret Example-Pass-1",
    )

    async def scenario(rig):
        await write_during_trial(rig, *"; ".join(lines).split("; "))
        profile = rig.switch.profile
        data = import_configuration(IMPORTER.parse(rig.switch.read(), profile), profile).configuration
        for user in data["aaa"]["usernames"]:
            user["secret"] = KEPT_SECRET
        await commit(rig, data)
        assert await compare(rig) == "InSync", (await rig.read_status()).get("byHand")
        assert "TRIAL" in rig.read_xml("startup")

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
def test_an_entry_is_not_adopted_while_git_lacks_a_part_of_it(tmp_path):
    async def scenario(rig):
        await write_during_trial(rig, "interface Loopback4", "description trial", "shutdown")
        await commit(rig, build_vlans(10, 20) | {"interfaces": {"loopbacks": [{"id": 4, "description": "trial"}]}})
        assert await compare(rig) == HELD
        assert (await rig.read_status())["byHand"]["unsaved"] == ["interface Loopback 4 shutdown (by colleague)"]

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
def test_a_removal_is_adopted_by_deleting_the_value_from_git(tmp_path):
    async def scenario(rig):
        await commit(rig, build_vlans(10, 20))
        await commit(rig, build_vlans(10, 20), driftPolicy="report")
        type_by_hand(rig, "no vlan 20")
        await rig.wait_for_reason("DriftDetected")
        await commit(rig, build_vlans(10, 30))
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 30})

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
def test_an_entry_that_stays_in_a_declared_list_is_not_saved(tmp_path):
    async def scenario(rig):
        await commit(rig, build_list("extended", {30: REST}))
        await rig.clock.sleep(5)
        type_by_hand(rig, "ip access-list extended EDGE", "5 permit udp any any eq 8080")
        await commit(rig, build_list("extended", {30: REST}) | build_vlans(10))
        await compare(rig)
        assert ("8080" in rig.read_xml("startup"), 10 in rig.read_vlans()) == (False, True)

    run_with_worker(tmp_path, scenario, history_sessions=1)


@both_ways
def test_a_new_secret_waits_for_the_trial(tmp_path, sessions):
    async def scenario(rig):
        await rig.store_secret(backup="tulip-one")
        await commit(rig, USER, secretRefs=REFS)
        await rig.clock.sleep(5)
        type_by_hand(rig, *TRIAL)
        await rig.store_secret(backup="tulip-two")
        assert (await compare(rig), "tulip-two" in rig.read_xml()) == (HELD, False)
        assert [item["reason"] for item in (await rig.read_status())["plan"]["blockers"]] == [HELD]

        type_by_hand(rig, "write memory")
        assert (await compare(rig), "tulip-two" in rig.read_xml("startup")) == ("InSync", True)

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@both_ways
@pytest.mark.parametrize("is_secret", [False, True], ids=["hostname", "secret"])
def test_a_trial_that_begins_after_the_plan_is_found_under_the_lock(tmp_path, sessions, is_secret):
    async def scenario(rig):
        await start(rig)
        await rig.store_secret(backup="tulip-one")
        rig.on_point = lambda point: (
            type_by_hand(rig, *TRIAL) if point == "before lock" and 99 not in rig.read_vlans() else None
        )
        added = USER if is_secret else {"system": {"hostname": "renamed"}}
        await rig.declare(build_vlans(10) | added, secretRefs=REFS if is_secret else [])
        await rig.wait_for_reason(HELD)
        assert (list_saved(rig), "tulip-one" in rig.read_xml()) == ({10}, False)

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


def type_once_unlocked(rig, *lines):
    """Type once the next write has released its locks. Its last read then takes a moment, as on a real switch."""

    def on_point(point):
        if point == "after is-syncing" and "after unlock" in rig.points:
            rig.on_point = lambda _point: None
            rig.delays["get-config"] = 0.1
            type_by_hand(rig, *lines)

    rig.points.clear()
    rig.on_point = on_point


@subscribed_or_not
@pytest.mark.parametrize("trial", [TRIAL, ("snmp-server location trial",)], ids=["in the written list", "elsewhere"])
def test_a_trial_that_begins_between_the_unlock_and_the_save_is_not_saved(tmp_path, sessions, trial):
    async def scenario(rig):
        await start(rig)
        type_once_unlocked(rig, *trial)
        await rig.declare(build_vlans(10, 20))
        assert (await compare(rig), 20 in rig.read_vlans(), list_saved(rig)) == (HELD, True, {10})
        assert "trial" in rig.read_xml()
        (name,) = (await rig.read_status())["byHand"]["unsaved"]
        assert name.endswith("(by colleague)") == bool(sessions)

        type_by_hand(rig, "no vlan 99", "no snmp-server location")
        await rig.clock.sleep(0 if sessions else POLL_S)
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


def test_without_a_history_a_trial_before_the_save_is_not_saved(tmp_path):
    async def scenario(rig):
        await start(rig)
        type_once_unlocked(rig, *TRIAL)
        await rig.declare(build_vlans(10, 20))
        assert (await compare(rig), 20 in rig.read_vlans(), list_saved(rig)) == (HELD, True, {10})

        type_by_hand(rig, "no vlan 99", "write memory")
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20})
        assert "create-subscription" not in rig.switch.requests

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_what_the_write_removes_is_no_part_of_a_trial_before_its_save(tmp_path):
    async def scenario(rig):
        await commit(rig, build_vlans(10, 30))
        await rig.clock.sleep(5)
        type_once_unlocked(rig, *TRIAL)
        await rig.declare(build_vlans(10, 20))
        assert await compare(rig) == HELD
        assert (await rig.read_status())["byHand"]["unsaved"] == ["vlan vlan-list 99 (by colleague)"]

        type_by_hand(rig, "no vlan 99")
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
@pytest.mark.parametrize("sessions", [1, 0, None])
def test_a_trial_that_begins_while_the_save_waits_for_the_switch_is_not_saved(tmp_path, sessions):
    async def scenario(rig):
        await start(rig)
        rig.switch.inject(Fault("refuse", "save-config", tag="in-use", times=3))
        rig.points.clear()
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(3)
        assert "before save-config" in rig.points

        type_by_hand(rig, *TRIAL)
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.ci
def test_a_change_before_the_save_that_leaves_no_trial_only_delays_it(tmp_path):
    async def scenario(rig):
        await start(rig)
        type_once_unlocked(rig, *TRIAL, "exit", "no vlan 99")
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(30)
        assert (find_condition(await rig.read_status()).reason, list_saved(rig)) == ("InSync", {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
@both_ways
def test_a_recovery_does_not_save_the_trial(tmp_path, sessions):
    async def scenario(rig):
        await start(rig)
        type_by_hand(rig, *TRIAL)
        rig.on_point = lambda point: rig.kill() if point == "after commit" else None
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(5)
        rig.on_point = lambda _point: None
        await rig.restart()
        assert (await compare(rig), 20 in rig.read_vlans(), list_saved(rig)) == (HELD, True, {10})

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.ci
@pytest.mark.parametrize("has_trial", [False, True])
def test_a_recovery_finds_a_trial_that_began_while_the_worker_was_down(tmp_path, has_trial):
    async def scenario(rig):
        await start(rig)
        rig.on_point = lambda point: rig.kill() if point == "before save-config" else None
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(5)
        rig.on_point = lambda _point: None
        if has_trial:
            type_by_hand(rig, *TRIAL)
        await rig.restart()
        assert (await compare(rig), list_saved(rig)) == ((HELD, {10}) if has_trial else ("InSync", {10, 20}))

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
def test_a_removal_by_hand_in_the_history_entry_of_a_write_is_not_saved(tmp_path):
    async def scenario(rig):
        await start(rig)
        type_by_hand(rig, *TRIAL, "write memory")
        await compare(rig)

        rig.on_point = lambda point: type_by_hand(rig, "no vlan 99") if point == "after save-config" else None
        await commit(rig, build_vlans(10, 20))
        await compare(rig)
        await commit(rig, build_vlans(10, 20, 30))
        assert (await compare(rig), list_saved(rig)) == (HELD, {10, 20, 99})

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.parametrize("has_trial", [False, True])
def test_without_a_history_a_write_that_was_rolled_back_is_no_change_by_hand(tmp_path, has_trial):
    async def scenario(rig):
        await start(rig)
        rig.on_point = lambda point: rig.kill() if point == "after commit" else None
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(900)
        assert set(rig.read_vlans()) == {10}

        # A switch may keep its flag although running is as it was saved.
        with rig.switch.change_software() as device:
            device["unsavedApps"] = True
        if has_trial:
            type_by_hand(rig, *TRIAL)
        rig.on_point = lambda _point: None
        await rig.restart()
        await rig.declare(build_vlans(10, 30))
        assert (await compare(rig), list_saved(rig)) == ((HELD, {10}) if has_trial else ("InSync", {10, 30}))

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@both_ways
def test_a_rename_does_not_save_the_trial(tmp_path, sessions):
    async def scenario(rig):
        await write_during_trial(rig)
        old = await rig.admin.get(f"{rig.configs}/{DEVICE}")
        await rig.admin.delete(f"{rig.configs}/{DEVICE}")
        new = a_config("new", metadata={"annotations": {ANNOTATION_TAKES_OVER: f"{DEVICE}/{old['metadata']['uid']}"}})
        await rig.admin.create(rig.configs, {**new, "spec": old["spec"]})
        await rig.grant(name="new")
        await rig.clock.sleep(330)
        assert list_saved(rig) == {10}
        await rig.wait_for_reason(HELD, name="new")

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.ci
@both_ways
def test_the_retry_of_a_failed_save_does_not_save_a_later_trial(tmp_path, sessions):
    async def scenario(rig):
        await start(rig)
        rig.switch.inject(Fault("refuse", "save-config", tag="operation-failed", times=2))
        await rig.declare(build_vlans(10, 20))
        await rig.wait_for(lambda status: status.get("unsaved"))
        type_by_hand(rig, *TRIAL)
        assert (await compare(rig), list_saved(rig)) == (HELD, {10})

        type_by_hand(rig, "no vlan 99")
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.ci
def test_an_undo_is_saved_only_after_the_trial(tmp_path):
    async def scenario(rig):
        await write(rig, build_vlans(10))
        await write(rig, build_vlans(10, 20), commit="b" * 40)
        await rig.clock.sleep(5)
        type_by_hand(rig, "snmp-server location trial")
        assert (await undo(rig))["undo"]["result"] == "Undone"
        await compare(rig)
        assert (set(rig.read_vlans()), list_saved(rig)) == ({10}, {10, 20})

        type_by_hand(rig, "no snmp-server location")
        await compare(rig)
        assert list_saved(rig) == {10}

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.ci
@subscribed_or_not
def test_an_undo_does_not_save_a_trial_that_begins_before_its_lock(tmp_path, sessions):
    async def scenario(rig):
        await write(rig, build_vlans(10))
        await write(rig, build_vlans(10, 20), commit="b" * 40)
        await rig.clock.sleep(5)

        type_at(rig, "before lock", "snmp-server location trial")
        assert (await undo(rig))["undo"]["result"] == "Undone"
        await compare(rig)
        assert (set(rig.read_vlans()), list_saved(rig)) == ({10}, {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.ci
@subscribed_or_not
def test_the_later_save_of_an_undo_does_not_save_a_trial(tmp_path, sessions):
    async def scenario(rig):
        await write(rig, build_vlans(10))
        await write(rig, build_vlans(10, 20), commit="b" * 40)
        await rig.clock.sleep(5)
        rig.switch.inject(Fault("refuse", "save-config", tag="operation-failed"))
        type_at(rig, "after save-config", "snmp-server location trial")

        await undo(rig)
        await compare(rig)
        assert ("trial" in rig.read_xml(), list_saved(rig)) == (True, {10, 20})

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.ci
@both_ways
@pytest.mark.parametrize("down_s", [5, 900])
@pytest.mark.parametrize("has_trial", [False, True])
def test_a_recovery_after_the_confirm_does_not_save_a_later_trial(tmp_path, sessions, has_trial, down_s):
    async def scenario(rig):
        await start(rig)
        commits = []

        def die_after_confirm(point):
            commits.extend([point] * (point == "after commit"))
            if commits == [point, point]:
                rig.kill()

        rig.on_point = die_after_confirm
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(down_s)
        rig.on_point = lambda _point: None
        if has_trial:
            type_by_hand(rig, *TRIAL)
        await rig.restart()
        await rig.clock.sleep(900)
        assert (await compare(rig), list_saved(rig)) == ((HELD, {10}) if has_trial else ("InSync", {10, 20}))

    run_with_worker(tmp_path, scenario, history_sessions=sessions)
