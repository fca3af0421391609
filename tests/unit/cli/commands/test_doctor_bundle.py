"""The file of `doctor --bundle`. tests/e2e/test_doctor.py writes one of a running system."""

import json
import re
from types import SimpleNamespace

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.devices.access.netconf.exchanges import NetconfExchange
from gitops_ctl.devices.config.worker.transcript import Transcript
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.message_masking import MessageMasker
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.kube import resources
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.doctor.bundle import MAX_LOG_LINES, MAX_OBJECTS_PER_KIND, SupportBundle
from tests.support.clocks import JumpingClock
from tests.support.devices.recording import IPV4, MARKS, NAME, SECRET, SENTENCE

pytestmark = pytest.mark.ci

READY = {"type": "Ready", "status": "True", "reason": "InSync", "lastTransitionTime": "2026-01-02T03:04:05Z"}
FAILED = {
    "kind": "IOSXEConfig",
    "metadata": {"namespace": NAME, "name": "core", "annotations": {"note": SECRET}},
    "spec": {"source": {"inline": {"description": "first floor"}}},
    "status": {
        "conditions": [READY | {"status": "False", "message": f"core refused first floor: {SENTENCE}"}],
        "drift": {"entries": [{"operation": "update", "path": "/native/vrf[name=blue]", "observed": "open door"}]},
        "families": [{"name": "vlan", "state": "Drifted"}],
        "neighbors": {NAME: f"{IPV4}3"},
    },
}
EDIT = (
    '<edit-config xmlns="urn:ietf:params:xml:ns:netconf:base:1.0"><config>'
    '<native xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-native">'
    f"<hostname>{NAME}</hostname><interface><Loopback><name>4711</name><description>first floor</description></Loopback>"
    "</interface></native></config></edit-config>"
)
MANAGER = {
    "metadata": {"namespace": "system"},
    "spec": {"template": {"spec": {"containers": [{"image": f"{NAME}.example:5000/gitops-ctl:1.2.3"}]}}},
}


class ListingClient:
    """Returns the objects by their plural, and refuses to list GitSources."""

    def __init__(self, **objects):
        self._objects = objects

    async def get(self, _path):
        return {"gitVersion": f"v1.34.1-{NAME}"}

    async def get_text(self, path, *, query):
        assert (path, query) == ("/api/v1/namespaces/system/pods/manager-0/log", "container=manager&tailLines=300")
        return json.dumps({"event": "the transaction failed", "device": "core", "cause": SENTENCE}) + "\n"

    async def collect(self, _path, **_options):
        return SimpleNamespace(items=[MANAGER])

    async def list_all(self, path, label_selector=None):
        if path == resources.GIT_SOURCE.path():
            raise Forbidden(f"{NAME} may not list them")
        return SimpleNamespace(items=self._objects.get(path.rpartition("/")[2], []))


async def write_bundle(path, fetch_transcript=None, **objects):
    bundle = SupportBundle()
    await bundle.read_cluster(ListingClient(**objects), "", fetch_transcript)
    bundle.write(path, [{"name": "syncs", "findings": [{"subject": f"Sync/{NAME}/core", "message": SENTENCE}]}])
    return json.loads(path.read_text())


async def test_a_bundle_shows_a_failure_without_any_name_address_or_secret(tmp_path):
    event = {
        "regarding": {"apiVersion": "cisco.vk/v1alpha1", "name": "core"},
        "reason": "Unavailable",
        "note": SENTENCE,
    }
    pod = {"metadata": {"namespace": "system", "name": "manager-0"}, "spec": {"containers": [{"name": "manager"}]}}
    bundle = await write_bundle(tmp_path / "file", iosxeconfigs=[FAILED], events=[event], pods=[pod])
    (config,), (log,), text = bundle["statuses"], bundle["logs"], json.dumps(bundle).lower()
    (condition,), (entry,) = config["status"]["conditions"], config["status"]["drift"]["entries"]

    assert [value for value in (*MARKS, "core", "floor", "blue", "door") if value.lower() in text] == []
    assert condition.pop("message").startswith(f"{config['name']} refused ")
    assert condition == READY | {"status": "False"}
    assert (entry["operation"], entry["path"][:17]) == ("update", "/native/vrf[name=")
    assert config["status"]["families"] == {"vlan": {"state": "Drifted"}}
    assert log["lines"][0].startswith(f'{{"event": "the transaction failed", "device": "{config["name"]}"')
    assert (bundle["versions"]["manager"], bundle["versions"]["kubernetes"][:8]) == ("1.2.3", "v1.34.1-")
    assert [item["reason"] for item in bundle["events"]] == ["Unavailable"]
    assert ["GitSource" in gap for gap in bundle["gaps"]] == [True]


async def test_the_transcript_of_a_failed_write_keeps_its_steps_and_loses_its_values(tmp_path):
    async def fetch_transcript(_client, _namespace, device, *, limit_s):
        if device != "core":
            raise Forbidden("no worker")
        transcript = Transcript(device, JumpingClock())
        transcript.add_note(f"transaction step: Editing; {SENTENCE}")
        transcript.add_exchange(NetconfExchange(3, frozenset(), EDIT, "", SENTENCE, device))
        return transcript.format(MessageMasker(CONFIG_DRIVER, Profile(), SecretMask(b"key"), lambda _: ()))

    configs = [
        FAILED | {"spec": {"deviceRef": {"name": name}}, "status": {"history": [{"result": result}]}}
        for name, result in (("core", "RolledBack"), ("edge", "Applied"), ("spine", "Failed"))
    ]
    bundle = await write_bundle(tmp_path / "file", fetch_transcript, iosxeconfigs=configs)
    (transcript,) = bundle["transcripts"]
    text = "\n".join(transcript["lines"])

    assert [value for value in (*MARKS, "core", "floor") if value in json.dumps(bundle)] == []
    assert "transaction step: Editing" in text
    assert re.search(r"<name>4711</name>\s*<description>\w{5} \w{5}</description>", text)
    assert ["transcript" in gap for gap in bundle["gaps"]] == [False, True]


async def test_of_a_large_fleet_the_objects_that_are_not_ready_are_kept(tmp_path):
    ready = [FAILED | {"status": {"conditions": [READY]}}] * MAX_OBJECTS_PER_KIND
    bundle = await write_bundle(tmp_path / "file", iosxeconfigs=[*ready, FAILED])

    assert (len(bundle["statuses"]), len(bundle["gaps"])) == (MAX_OBJECTS_PER_KIND, 2)
    assert "drift" in bundle["statuses"][0]["status"]


def test_a_stopped_system_gives_the_end_of_its_logs_and_names_the_rest_as_missing(tmp_path, capsys):
    system = SystemDirectory(tmp_path / "system")
    system.logs.mkdir(parents=True)
    (system.logs / "manager.log").write_bytes(b"early\n" * 200_000 + f"failed at {SENTENCE}".encode() + b" \xff\n")
    (system.logs / "audit.log").write_text("requests")

    assert run(["doctor", "--directory", str(system.path), "--bundle", str(tmp_path / "file"), "-o", "json"]) == 1
    text, output = (tmp_path / "file").read_text(), capsys.readouterr()
    (log,) = json.loads(text)["logs"]
    assert (log["of"], len(log["lines"]), log["lines"][-1][:10]) == ("manager", MAX_LOG_LINES, "failed at ")
    assert [mark for mark in MARKS if mark in text] == []
    assert len(json.loads(text)["gaps"]) == 1
    assert json.loads(output.out)["checks"]
    assert str(tmp_path / "file") in output.err


@pytest.mark.parametrize("name", ["notes.txt", "missing/bundle.json"])
def test_a_file_that_cannot_be_written_is_refused_before_any_check(tmp_path, capsys, name):
    (tmp_path / "notes.txt").write_text("notes")
    assert run(["doctor", "--bundle", str(tmp_path / name)]) != 0
    assert (capsys.readouterr().out, (tmp_path / "notes.txt").read_text()) == ("", "notes")


async def test_the_cause_of_a_halt_stays_readable(tmp_path):
    cause = "a new session failed after the change: the connection to port 830 was closed"
    status = {
        "conditions": [READY | {"status": "False", "message": f"network/core: {cause}"}],
        "grant": {"halt": {"config": "network/core", "harm": cause}},
        "networkCheck": {"findings": [f"BGP {IPV4}3: Established, now Idle"]},
        "outcome": {"secretsVersion": "1"},
    }
    (config,) = (await write_bundle(tmp_path / "file", iosxeconfigs=[FAILED | {"status": status}]))["statuses"]
    name, written = f"network/{config['name']}", config["status"]
    (finding,) = written["networkCheck"]["findings"]

    assert config["name"] != "core"
    assert written["conditions"][0]["message"] == f"{name}: {cause}"
    assert written["grant"]["halt"] == {"config": name, "harm": cause}
    assert finding.endswith(": Established, now Idle")
    assert IPV4 not in finding
    assert written["outcome"] == status["outcome"]


async def test_an_output_and_a_packed_record_are_left_out_and_spoil_no_other_text(tmp_path):
    output = f"<name>\n<type/>\n<access-list>\n<hostname>{NAME}</hostname>\n"
    operation = {"kind": "DeviceOperation", "status": {"outputs": [{"command": "transcript", "output": output}]}}
    status = {"conditions": [READY | {"message": "the cause is an access list"}], "ownership": "1:eJyrVg"}
    bundle = await write_bundle(
        tmp_path / "file", iosxeconfigs=[FAILED | {"status": status}], deviceoperations=[operation]
    )
    written = {item["kind"]: item["status"] for item in bundle["statuses"]}

    assert written["IOSXEConfig"] == status | {"ownership": {"length": 8}}
    assert written["DeviceOperation"]["outputs"][0]["output"] == {"length": len(output)}
