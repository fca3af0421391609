"""The network worker continues from the status, undo record and history that 0db24f16 stored for a switch and a router.

The numbers are VLANs on the switch, and VRFs on the router. That worker found 99, and applied 10, 20 and a user with a
secret. It repaired a change by hand to 10. The second generation replaces 20 with 30 (see README.md).
"""

import re
from unittest.mock import patch

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.history.repository import DIRECTORY_NAME, HistoryRepository
from gitops_ctl.devices.config.history.states import StoredState, diff_states
from gitops_ctl.lab.simulators.iosxe import switch
from gitops_ctl.lab.simulators.iosxr import router
from gitops_ctl.lab.simulators.netconf.datastores import PendingCommit
from tests.compatibility.releases import FIXTURES, extract_archive, read_json
from tests.support.devices.config.undo import undo
from tests.support.devices.config.worker import COMMIT, DEVICE, LEASE, NAMESPACE, run_with_worker

pytestmark = pytest.mark.ci

STATE = FIXTURES / "0db24f16" / "state" / "devices"
SWITCH, ROUTER = "IOSXEConfig", "IOSXRConfig"
KEY = NamespacedName(NAMESPACE, DEVICE)
EARLIER_COMMIT = "e" * 40
OLD, NEW = [10, 20, 99], [10, 30, 99]
both_kinds = pytest.mark.parametrize("kind", [SWITCH, ROUTER])


def run_from(kind, step, directory, scenario, *, away_s=1, edit_running=str):
    """Run a scenario with a worker that starts on a recorded volume, cluster and device."""
    stored = read_json(STATE / f"{kind}-{step}.json")
    stored["running"] = edit_running(stored["running"])
    extract_archive(STATE / f"{kind}-{step}.tar.gz", directory)

    async def resume(rig):
        await rig.stop()
        await rig.clock.sleep(stored["elapsedSeconds"] - rig.clock.boot_s())
        restore_device(rig, stored)
        await restore_cluster(rig, stored)
        await rig.restart(after_s=away_s)
        await scenario(rig)

    driver, simulator = ("XE", switch) if kind == SWITCH else ("XR", router)
    run_with_worker(directory, resume, driver=driver, capabilities=simulator.CONFIRMED_COMMIT, history_sessions=1)


async def restore_cluster(rig, stored):
    config = stored["config"]
    await rig.store_secret(backup="tulip-one")
    # The undo record and the steps on the volume are bound to the UID.
    with patch.object(rig.api.store, "new_uid", return_value=config["metadata"]["uid"]):
        await rig.declare({}, grant=False)
    await rig.declare({}, grant=False, **config["spec"])
    await rig.admin.patch_merge(f"{rig.configs}/{DEVICE}", {"status": config["status"]}, subresource="status")
    await rig.admin.patch_merge(LEASE, {"spec": stored["lease"]["spec"]})


def restore_device(rig, stored):
    def load(xml):
        with rig.switch.access() as datastores:
            datastores.running = {}
        rig.switch.edit(xml)
        with rig.switch.access() as datastores:
            return datastores.running

    pending = stored.get("pendingCommit")
    before = pending and load(pending["before"])
    startup = "startup" in stored and load(stored["startup"])
    load(stored["running"])
    with rig.switch.access() as datastores:
        if startup:
            datastores.startup = startup
        if pending:
            deadline_s = rig.clock.boot_s() + pending["remainingSeconds"]
            datastores.pending = PendingCommit(before, deadline_s, 0, pending["persistId"])


def list_numbers(rig):
    if rig.kind == SWITCH:
        return sorted(rig.read_vlans())
    return sorted(int(node.text[1:]) for node in rig.switch.read().iterfind("{*}vrfs/{*}vrf/{*}vrf-name"))


@both_kinds
def test_nothing_is_written_again_until_the_secret_is_rotated(kind, tmp_path):
    async def scenario(rig):
        entries = rig.history.list_entries(KEY)
        await rig.clock.sleep(700)
        await rig.request()
        assert ((await rig.read_status())["phase"], rig.count_writes()) == ("InSync", 0)
        assert rig.history.list_entries(KEY) == entries
        await rig.store_secret(backup="$6$salt$tulip-two" if kind == "IOSXRConfig" else "tulip-two")
        await rig.wait_for(lambda status: status["history"][0]["trigger"] == "SecretRotation", within_s=400)
        await rig.clock.sleep(30)
        newest, *earlier = rig.history.list_entries(KEY)
        assert (newest.origin.trigger, earlier) == ("SecretRotation", entries)

    run_from(kind, "InSync", tmp_path, scenario)


@both_kinds
def test_the_undo_record_takes_the_last_change_back(kind, tmp_path):
    async def scenario(rig):
        status = await undo(rig)
        assert (status["undo"]["result"], status["lastAppliedCommit"]) == ("Undone", EARLIER_COMMIT)
        assert list_numbers(rig) == OLD

    run_from(kind, "InSync", tmp_path, scenario)


@both_kinds
def test_the_history_is_read_in_full(kind, tmp_path):
    extract_archive(STATE / f"{kind}-InSync.tar.gz", tmp_path)
    history = HistoryRepository(tmp_path / DIRECTORY_NAME)
    entries = history.list_entries(KEY)[::-1]
    assert [(entry.is_first, entry.origin.trigger, entry.origin.commit, entry.origin.users) for entry in entries] == [
        (True, "", "", ()),
        (False, "Change", EARLIER_COMMIT, ()),
        (False, "", "", ("night-shift",) if kind == SWITCH else ()),
        (False, "Drift", EARLIER_COMMIT, ()),
        (False, "Change", COMMIT, ()),
    ]
    states = [StoredState(entry, history.read_content(entry)) for entry in entries]
    by_hand = [(line[0], line.split()[-1]) for line in diff_states(states[1], states[2])]
    assert by_hand == [("-", "users-10"), ("+", "mine")]
    assert ("vlan" if kind == SWITCH else "vrfs") in states[-1].imported.configuration


@pytest.mark.parametrize(
    ("kind", "step", "away_s", "result", "edits"),
    [
        *((kind, "InSync", 1, "Applied", 0) for kind in (SWITCH, ROUTER)),
        *((kind, "Editing", 1, "Applied", 1) for kind in (SWITCH, ROUTER)),
        *((kind, "Committing", 1, "Applied", 0) for kind in (SWITCH, ROUTER)),
        *((kind, "Committing", 200, "RolledBack", 0) for kind in (SWITCH, ROUTER)),
        *((kind, "Confirming", 1, "Applied", 0) for kind in (SWITCH, ROUTER)),
        (SWITCH, "Saving", 1, "Applied", 0),
    ],
)
def test_a_write_ends_and_a_removal_from_git_removes_what_the_release_owned(
    tmp_path, kind, step, away_s, result, edits
):
    async def scenario(rig):
        # That release kept no saved read, so nothing tells its unsaved write from a trial.
        if kind == SWITCH and result == "Applied" and step in ("Committing", "Confirming", "Saving"):
            await rig.wait_for_reason("UnsavedChangeByHand", within_s=200)
            rig.switch.save()

        status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=400)
        assert (status["outcome"]["result"], list_numbers(rig)) == (result, NEW if result == "Applied" else OLD)
        assert (rig.switch.has_pending_commit(), await rig.read_holder()) == (False, None)
        assert rig.switch.requests.count("edit-config") == edits
        spec = (await rig.admin.get(f"{rig.configs}/{DEVICE}"))["spec"]
        users = {key: value for key, value in spec["source"]["inline"].items() if key in ("aaa", "usernames")}
        await rig.declare(users, secretRefs=spec["secretRefs"])
        await rig.wait_for_reason("InSync", within_s=200)
        assert list_numbers(rig) == [99]

    run_from(kind, step, tmp_path, scenario, away_s=away_s)


def test_a_vlan_removed_by_hand_meanwhile_is_not_saved(tmp_path):
    async def scenario(rig):
        await rig.wait_for_reason("UnsavedChangeByHand", within_s=200)
        assert (list_numbers(rig), sorted(rig.read_vlans("startup"))) == ([10, 30], OLD)

    def remove_vlan(running):
        return re.sub(r"<vlan-list[^>]*><id>99</id>.*?</vlan-list>", "", running)

    run_from(SWITCH, "Saving", tmp_path, scenario, edit_running=remove_vlan)


@both_kinds
def test_a_success_of_that_worker_does_not_spend_a_single_use_slot(kind):
    config = read_json(STATE / f"{kind}-InSync.json")["config"]
    config["status"]["grant"] |= {"reason": "Admitted", "singleUse": True}
    state = trim_config(config).state
    assert (state.is_settled, state.current_grant.single_use, state.has_spent_slot) == (True, True, False)
