"""The network worker continues from what a released worker left in the cluster, on its volume and on the switch.

That worker found VLAN 10 and VLAN 99 on the switch. It then applied VLANs 10 and 20, an access list of two entries and
a user with a secret. The unfinished writes replace VLAN 20 with VLAN 30 (see README.md).
"""

import json
import shutil
from pathlib import Path

import pytest

from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.device import WorkerHost, WorkerPod
from tests.compatibility.releases import FIXTURES, read_json
from tests.support.devices.config.worker import CONFIGS, DEVICE, LEASE, NAMESPACE, run_with_worker

pytestmark = pytest.mark.ci

STATE = FIXTURES / "1b339986" / "state"
OLD = {10: "users-10", 20: "users-20", 99: "foreign"}
NEW = {10: "users-10", 30: "users-30", 99: "foreign"}
LOG_ENTRY_20 = (
    '<ip><access-list><standard xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-acl"><name>SERVERS</name>'
    "<access-list-seq-rule><sequence>20</sequence><permit><std-ace><log/></std-ace></permit></access-list-seq-rule>"
    "</standard></access-list></ip>"
)


@pytest.fixture
def volume(tmp_path: Path) -> Path:
    """The directory that `up` now gives its network worker, within the recorded state directory."""
    system = SystemDirectory(shutil.copytree(STATE / "up", tmp_path / "up"))
    pod = WorkerPod(name="", uid="", account="", digest="")
    host = WorkerHost(NAMESPACE, system.devices / NAMESPACE, {}, {"network": ()})
    argv = host.build_process("network", pod, kubeconfig=tmp_path).argv
    return Path(next(item for item in argv if item.startswith("--journal-dir=")).partition("=")[2])


async def resume(rig, name, *, away_s=1):
    """Put the cluster and the switch into a recorded state and start the worker; return the spec."""
    await rig.stop()
    stored = read_json(STATE / "switches" / f"{name}.json")
    await rig.clock.sleep(stored["elapsedSeconds"] - rig.clock.boot_s())
    restore_switch(rig.switch, stored)
    await rig.store_secret(backup="tulip-one")
    config, path = stored["config"], f"{CONFIGS}/{DEVICE}"
    for _ in range(config["metadata"]["generation"] - 1):
        await rig.declare({}, grant=False)
    await rig.declare(config["spec"]["source"]["inline"], grant=False, **config["spec"])
    created = await rig.admin.patch_merge(path, {"status": config["status"]}, subresource="status")
    lease = json.dumps(stored["lease"]["spec"]).replace(config["metadata"]["uid"], created["metadata"]["uid"])
    await rig.admin.patch_merge(LEASE, {"spec": json.loads(lease)})
    await rig.restart(after_s=away_s)
    return config["spec"]


def restore_switch(switch, stored):
    trees = {}
    for name in ("startup", "running"):
        with switch.access() as datastores:
            datastores.running = {}
        switch.edit(stored[name])
        with switch.access() as datastores:
            trees[name] = datastores.running
    with switch.access() as datastores:
        datastores.startup = trees["startup"]
        if pending := stored.get("pendingCommit"):
            datastores.running = trees["startup"]
            datastores.put("candidate", trees["running"], 0)
            datastores.commit(0, persist_id=None, timeout_s=pending["remainingSeconds"], persist=pending["persistId"])


def list_sequences(rig):
    return [int(node.text) for node in rig.switch.read().iterfind(".//{*}access-list-seq-rule/{*}sequence")]


def test_nothing_is_written_again_until_the_secret_is_rotated(volume):
    async def scenario(rig):
        await resume(rig, "InSync")
        await rig.clock.sleep(700)
        await rig.request()
        assert ((await rig.read_status())["phase"], rig.count_writes()) == ("InSync", 0)
        await rig.store_secret(backup="tulip-two")
        status = await rig.wait_for(lambda status: len(status["history"]) == 2, within_s=400)
        assert [(item["trigger"], item["counts"]["update"]) for item in status["history"][:1]] == [
            ("SecretRotation", 1)
        ]

    run_with_worker(volume, scenario)


def test_a_removal_from_git_removes_exactly_what_the_release_owned(volume):
    async def scenario(rig):
        inline = (await resume(rig, "InSync"))["source"]["inline"]
        await rig.stop()
        # An entry of an access list is removed as a whole, with what was added to it by hand.
        rig.switch.edit(LOG_ENTRY_20)
        del inline["access_lists"]["standard"][0]["entries"][1]
        await rig.declare({"access_lists": inline["access_lists"]})
        rig.start()
        await rig.wait_for_reason("InSync")
        assert (rig.read_vlans(), list_sequences(rig)) == ({99: "foreign"}, [10])
        assert rig.switch.read().find("{*}username") is None

    run_with_worker(volume, scenario)


@pytest.mark.parametrize(
    ("step", "away_s", "result", "edits"),
    [
        ("Editing", 1, "Applied", 1),
        ("Committing", 1, "Applied", 0),
        ("Committing", 200, "RolledBack", 0),
        ("Confirming", 1, "Applied", 0),
        ("Saving", 1, "Applied", 0),
    ],
)
def test_an_unfinished_write_is_finished_and_keeps_its_ownership(volume, step, away_s, result, edits):
    async def scenario(rig):
        spec = await resume(rig, step, away_s=away_s)

        # That release kept no saved read, so nothing tells its unsaved write from a trial.
        if result == "Applied" and step != "Editing":
            await rig.wait_for_reason("UnsavedChangeByHand", within_s=200)
            assert rig.read_vlans("startup") == OLD
            rig.switch.save()

        status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=400)
        assert (status["outcome"]["generation"], status["outcome"]["result"]) == (2, result)
        assert rig.read_vlans() == rig.read_vlans("startup") == (NEW if result == "Applied" else OLD)
        assert (rig.switch.has_pending_commit(), await rig.read_holder(), "attempt" in status) == (False, None, False)
        assert rig.switch.requests.count("edit-config") == edits
        inline = {key: value for key, value in spec["source"]["inline"].items() if key != "vlan"}
        await rig.declare(inline, secretRefs=spec["secretRefs"])
        await rig.wait_for_reason("InSync")
        assert (rig.read_vlans(), list_sequences(rig)) == ({99: "foreign"}, [10, 20])

    run_with_worker(volume, scenario)
