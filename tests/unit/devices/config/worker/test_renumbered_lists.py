"""The worker gives the entries of an ACL other numbers, on a switch that ignores an entry which it still has."""

import re

import pytest
from lxml import etree

from gitops_ctl.api.cisco.config_kinds import parse_config
from gitops_ctl.api.cisco.iosxe_config_status import MAX_PLAN_NOTES
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.explain.observation import read_observation
from gitops_ctl.devices.drivers.iosxe.config.sequenced.lists import EditedList
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.datastore import render_xml
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING, Fault
from tests.support.devices.config.consents import apply_with_consents
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.sequenced_lists import build_list, read_entries
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import DEVICE, run_with_worker
from tests.unit.devices.config.worker.test_device_truth import BOTH_MODES, commit
from tests.unit.devices.drivers.iosxe.config.test_sequenced_lists import (
    NO_SMB,
    NOBODY_ELSE,
    REPLIES,
    REST,
    find_wrong_actions,
    number,
    permit_host,
)

pytestmark = pytest.mark.ci

OLD = build_list("extended", number(REPLIES, NO_SMB, REST))
NEW = build_list("extended", number(NO_SMB, REPLIES, REST))
ON_NETCONF = {"system": {"netconf_access_list": "EDGE"}}


def read_ios(rig):
    """Return the entries that IOS has, whatever the datastore shows."""
    return read_entries(etree.fromstring(render_xml({"native": rig.switch._datastores.show_entered()["native"]})))


def list_actions(rig):
    return {number: dict(entry)["action"] for number, entry in read_ios(rig).items()}


def watch_ios(rig):
    """Return a list that gets each version of the entries from now on."""
    versions = [read_ios(rig)]
    rig.on_point = lambda _point: versions.append(now) if (now := read_ios(rig)) != versions[-1] else None
    return versions


@pytest.fixture
def in_one_commit(monkeypatch):
    """Stands for a duplicate that the driver does not foresee."""
    monkeypatch.setattr(EditedList, "needs_bridge", False)


@pytest.mark.parametrize("mode", [pytest.param(CONFIRMED_COMMIT, marks=pytest.mark.quick), WRITABLE_RUNNING])
def test_two_entries_are_swapped_without_a_gap(tmp_path, mode):
    async def scenario(rig):
        await commit(rig, OLD)
        versions = watch_ios(rig)
        assert (await commit(rig, NEW))["phase"] == "InSync"
        assert list_actions(rig) == {10: "deny", 20: "permit", 30: "permit"}
        assert find_wrong_actions("extended", versions) == set()

    run_with_worker(tmp_path, scenario, capabilities=mode)


def test_the_preview_of_a_list_that_was_reordered_by_hand_has_the_steps_that_enforcing_takes(tmp_path):
    async def read_notes(rig):
        return read_observation(parse_config(await rig.admin.get(f"{rig.configs}/{DEVICE}"))).notes

    async def scenario(rig):
        rig.switch.edit(build_xml(render_configuration(OLD), redact=False))
        await rig.declare(NEW, driftPolicy="report")
        (note,) = (await rig.wait_for_reason("DriftDetected"))["plan"]["notes"]
        assert "EDGE" in note
        assert note in await read_notes(rig)

        versions = watch_ios(rig)
        assert (await commit(rig, NEW))["phase"] == "InSync"
        temporary = {number for version in versions for number in version} - {10, 20, 30}
        assert list(map(int, re.findall(r"\d+", note)))[:2] == [len(versions) - 1, len(temporary)]
        assert await read_notes(rig) == ()

    run_with_worker(tmp_path, scenario)


def test_the_plan_names_the_held_entries_that_the_switch_has_under_numbers_of_its_own(tmp_path):
    resequenced = build_list("extended", {100: REPLIES, 200: NO_SMB})

    async def scenario(rig):
        rig.switch.edit(build_xml(render_configuration(resequenced), redact=False))
        await rig.declare(OLD, grant=False)
        (note,) = (await rig.wait_for(lambda status: "plan" in status))["plan"]["notes"]
        assert re.findall(r"\d+", note) == ["10", "100", "20", "200"]

        status = await commit(rig, build_list("extended", {100: REPLIES, 200: NO_SMB, 300: REST}))
        assert (status["phase"], "notes" in status["plan"]) == ("InSync", False)

    run_with_worker(tmp_path, scenario)


def build_lists(data, names):
    (acl,) = data["access_lists"]["extended"]
    return {"access_lists": {"extended": [acl | {"name": name} for name in names]}}


def test_the_notes_that_do_not_fit_into_status_are_counted(tmp_path):
    names = [f"EDGE-{index}" for index in range(MAX_PLAN_NOTES + 5)]

    async def scenario(rig):
        rig.switch.edit(build_xml(render_configuration(build_lists(OLD, names)), redact=False))
        await rig.declare(build_lists(NEW, names), driftPolicy="report")
        notes = (await rig.wait_for_reason("DriftDetected"))["plan"]["notes"]
        assert (len(notes), notes[-1].split()[0]) == (MAX_PLAN_NOTES, "6")

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("name", ["tulip-list", "xq7"])
def test_a_note_hides_a_name_that_comes_from_a_secret(tmp_path, name):
    async def scenario(rig):
        rig.switch.edit(build_xml(render_configuration(build_lists(OLD, [name])), redact=False))
        await rig.store_secret(acl=name)
        reference = {"pointer": "/access_lists/extended/0/name", "name": "passwords", "key": "acl"}
        await rig.declare(build_lists(NEW, [SECRET_PLACEHOLDER]), driftPolicy="report", secretRefs=[reference])
        (note,) = (await rig.wait_for_reason("DriftDetected"))["plan"]["notes"]
        assert (REDACTED in note, name in note) == (True, False)

    run_with_worker(tmp_path, scenario)


def test_a_missing_secret_in_an_entry_is_reported_in_place_of_the_steps(tmp_path):
    def build_prefixes(length):
        entry = {"seq": 10, "action": "permit", "prefix": "10.0.0.0/8", "greater_equal": length}
        return {"prefix_lists": [{"name": "SITES", "seqs": [entry]}]}

    async def scenario(rig):
        rig.switch.edit(build_xml(render_configuration(build_prefixes(24)), redact=False))
        reference = {"pointer": "/prefix_lists/0/seqs/0/greater_equal", "name": "passwords", "key": "length"}
        await rig.declare(build_prefixes(SECRET_PLACEHOLDER), driftPolicy="report", secretRefs=[reference])
        plan = (await rig.wait_for(lambda status: "plan" in status))["plan"]
        assert (plan["blockers"][0]["reason"], "notes" in plan) == ("SecretMissing", False)

    run_with_worker(tmp_path, scenario)


def test_the_entry_of_the_worker_moves_without_cutting_its_session(tmp_path):
    async def scenario(rig):
        rig.switch.cuts_open_sessions = True
        await commit(rig, build_list("standard", number(permit_host(1), NOBODY_ELSE)) | ON_NETCONF)
        assert "<ipv4-acl-name>EDGE" in rig.read_xml()
        status = await commit(
            rig, build_list("standard", number(permit_host(7), permit_host(1), NOBODY_ELSE)) | ON_NETCONF
        )
        assert (status["phase"], list(read_ios(rig))) == ("InSync", [10, 20, 30])

    run_with_worker(tmp_path, scenario)


@BOTH_MODES
@pytest.mark.parametrize("is_refused", [True, False], ids=["refused", "no new login"])
def test_a_rollback_takes_the_steps_back(tmp_path, mode, is_refused):
    async def scenario(rig):
        await commit(rig, OLD)
        versions = watch_ios(rig)
        if is_refused:
            rig.switch.inject(Fault("refuse", on="edit-config", skip=4))
        else:
            rig.switch.is_reachable = lambda: list_actions(rig).get(10) != "deny"
        assert (await commit(rig, NEW))["phase"] == "Failed"

        turn = len(versions) // 2
        assert (turn, versions) == (4 if is_refused else 6, versions[::-1])
        assert not rig.switch.has_pending_commit()

    run_with_worker(tmp_path, scenario, capabilities=mode)


def test_the_timer_restores_a_list_whose_new_order_cuts_the_worker_off(tmp_path):
    office = {"action": "permit", "prefix": "192.0.2.0", "prefix_mask": "0.0.0.15"}
    guests = {"action": "deny", "prefix": "192.0.2.0", "prefix_mask": "0.0.0.255"}

    async def scenario(rig):
        rig.switch.cuts_open_sessions = True
        await commit(rig, build_list("standard", number(office, guests)) | ON_NETCONF)
        before = read_ios(rig)
        await commit(rig, build_list("standard", number(guests, office)) | ON_NETCONF)
        status = await rig.wait_for(lambda status: "attempt" not in status, within_s=1500)
        assert (status["outcome"]["reason"], read_ios(rig)) == ("ManagementPathLost", before)

    run_with_worker(tmp_path, scenario)


def test_an_undo_swaps_the_entries_back(tmp_path):
    async def scenario(rig):
        await write(rig, OLD)
        before = read_ios(rig)
        await write(rig, NEW)
        versions = watch_ios(rig)
        assert ((await undo(rig))["undo"]["result"], read_ios(rig)) == ("Undone", before)
        assert find_wrong_actions("extended", versions) == set()

    run_with_worker(tmp_path, scenario)


@BOTH_MODES
@pytest.mark.parametrize("commits", [1, 3, 5])
def test_no_temporary_entry_outlives_a_killed_worker(tmp_path, mode, commits):
    async def scenario(rig):
        await commit(rig, OLD)
        versions = watch_ios(rig)
        note = rig.on_point
        rig.on_point = lambda point: note(point) or (rig.kill() if len(versions) > commits else None)
        await rig.declare(NEW, grant={"allowUnconfirmedWrites": True})
        await rig.clock.sleep(2)
        assert rig.is_killed

        rig.on_point = lambda _point: None
        await rig.restart(after_s=1)
        await rig.wait_for(lambda status: "attempt" not in status and status["phase"] == "InSync", within_s=1500)
        assert list_actions(rig) == {10: "deny", 20: "permit", 30: "permit"}

    run_with_worker(tmp_path, scenario, capabilities=mode, history_sessions=1)


def test_a_rollback_of_the_device_that_loses_an_entry_is_not_called_a_restore(tmp_path):
    async def scenario(rig):
        await commit(rig, OLD)
        is_swapped = lambda: list_actions(rig) == {10: "deny", 20: "permit", 30: "permit"}  # noqa: E731
        rig.on_point = lambda _point: rig.kill() if is_swapped() else None
        await rig.declare(NEW)
        await rig.clock.sleep(2)
        rig.on_point = lambda _point: None
        await rig.restart(after_s=600)

        status = await rig.wait_for(lambda status: "attempt" not in status and status["phase"] == "Failed")
        assert (status["outcome"]["reason"], list(read_ios(rig))) == ("RollbackFailed", [20, 30])

        await rig.request()
        await rig.wait_for_reason("InSync")
        assert is_swapped()

    run_with_worker(tmp_path, scenario, history_sessions=1)


@pytest.mark.quick
@pytest.mark.usefixtures("in_one_commit")
def test_an_entry_that_ios_has_ignored_shows_after_the_sync_and_is_sent_again(tmp_path):
    async def scenario(rig):
        await commit(rig, OLD)
        versions = watch_ios(rig)
        assert (await commit(rig, NEW))["phase"] == "InSync"
        assert [sorted(version) for version in versions] == [[10, 20, 30], [20, 30], [10, 20, 30]]

    run_with_worker(tmp_path, scenario)


def test_an_entry_that_repeats_a_held_one_is_not_in_sync(tmp_path):
    async def scenario(rig):
        rig.switch.edit(build_xml(render_configuration(build_list("extended", {25: NO_SMB})), redact=False))
        await commit(rig, build_list("extended", {30: REST}))
        status = await commit(rig, build_list("extended", {10: NO_SMB, 30: REST}))
        assert (status["phase"] != "InSync", sorted(read_ios(rig))) == (True, [25, 30])

    run_with_worker(tmp_path, scenario)


def test_a_recovery_does_not_report_an_ignored_entry_as_applied(tmp_path):
    async def scenario(rig):
        rig.switch.edit(build_xml(render_configuration(build_list("extended", {25: NO_SMB})), redact=False))
        await commit(rig, build_list("extended", {30: REST}))
        rig.switch.inject(Fault("drop-after", on="commit", skip=1))  # the reply to the confirm is lost
        await rig.declare(build_list("extended", {10: NO_SMB, 30: REST}))

        status = await rig.wait_for(lambda status: status["phase"] == "Failed", within_s=1500)
        results = [(write["result"], write["reason"]) for write in status["history"] if write["generation"] == 2]
        assert results == [("RolledBack", "VerificationFailed"), ("Blocked", "Interrupted")]
        assert sorted(read_ios(rig)) == [25, 30]

    run_with_worker(tmp_path, scenario)


def test_a_write_has_failed_if_the_device_refuses_the_sync(tmp_path):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", on="sync-from", tag="access-denied"))
        status = await commit(rig, OLD)
        assert (status["phase"], status["outcome"]["reason"]) == ("Failed", "VerificationFailed")

    run_with_worker(tmp_path, scenario)


def test_a_router_swaps_two_entries_in_one_commit(tmp_path):
    """IOS XR takes an entry twice: https://github.com/ansible-collections/cisco.iosxr/issues/309"""

    def build(*rules):
        entries = [{"sequence": sequence, **rule} for sequence, rule in number(*rules).items()]
        return {"access_lists": {"ipv4": [{"name": "EDGE", "entries": entries}]}}

    async def scenario(rig):
        rest = REST | {"protocol": "ipv4"}
        await apply_with_consents(rig, build(rest, NO_SMB))
        rig.switch.requests.clear()
        await apply_with_consents(rig, build(NO_SMB, rest))
        entries = rig.switch.read().iter("{*}sequence")
        denied = {entry.findtext("{*}sequence-number"): entry.find("{*}deny") is not None for entry in entries}
        assert (denied, list(rig.switch.requests).count("edit-config")) == ({"10": True, "20": False}, 1)

    run_with_worker(tmp_path, scenario, driver="XR")
