"""The transcript of a failed transaction, as `gitops-ctl transcript` gets it from the worker."""

import re

import pytest
from lxml import etree

from gitops_ctl.cli.commands.transcript import fetch_transcript
from gitops_ctl.devices.config.explain.status_rows import explain_config
from gitops_ctl.devices.config.worker.transcript import MAX_TRANSCRIPT_BYTES, bound_transcript
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.netconf.device import Fault
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.router import nest
from tests.support.devices.config.worker import DEVICE, NAMESPACE, build_vlans, run_with_worker


@pytest.fixture(autouse=True)
def user(monkeypatch):
    async def fetch_user_info(_client):
        return {"username": "noc"}

    monkeypatch.setattr("gitops_ctl.cli.commands.diagnose.fetch_user_info", fetch_user_info)


async def fetch(rig):
    return await fetch_transcript(rig.admin, NAMESPACE, DEVICE, limit_s=30)


async def wait_for_failure(rig):
    return await rig.wait_for(lambda status: status["phase"] == "Failed", within_s=600)


def list_messages(text):
    return [etree.fromstring(body) for body in re.findall(r"(?:^  .*\n)+", text, re.MULTILINE)]


def test_the_last_failure_is_kept_through_a_restart_and_a_success_and_explain_names_the_command(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        assert (await fetch(rig), "transcriptCommand" in explain_config(await rig.admin.get(path(rig)))) == ("", False)
        rig.switch.inject(Fault("refuse", "commit", times=-1, bad_command="name users-20", parser_response="Too long"))
        await rig.declare(build_vlans(20))
        await wait_for_failure(rig)
        command = explain_config(await rig.admin.get(path(rig)))["transcriptCommand"]
        assert command == f"gitops-ctl transcript {DEVICE} -n {NAMESPACE}"
        rig.switch.faults.clear()
        await rig.restart()
        await rig.declare(build_vlans(30))
        await rig.wait_for_reason("InSync")
        requests = len(rig.switch.requests)
        text = await fetch(rig)
        edits = [message for message in list_messages(text) if message.tag.endswith("}edit-config")]
        assert "users-20" in [name.text for name in edits[0].iter("{*}name")]
        assert ("generation 2" in text, "Too long" in text, len(rig.switch.requests)) == (True, True, requests)
        assert "CommitRefused" in text.splitlines()[-1]

    def path(rig):
        return f"{rig.configs}/{DEVICE}"

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("driver", ["XE", "XR"])
def test_no_secret_is_in_a_transcript_wherever_it_came_from_and_however_the_device_repeats_it(tmp_path, driver):
    def build_data(value):
        return {"vrfs": [{"name": "guests", "description": value}]}

    async def scenario(rig):
        if driver == "XE":
            community = {"snmp_server": {"snmp_communities": [{"name": "tulip-by-hand", "permission": "ro"}]}}
            rig.switch.edit(build_xml(render_configuration(community), redact=False))
        else:
            user = nest("ordering-index", 1) + nest("name", "noc") + nest("secret/ten", "tulip-by-hand")
            rig.switch.edit(nest("aaa:aaa/aaa-task-user:usernames/username", user))
        references = [{"pointer": "/vrfs/0/description", "name": "passwords", "key": "text"}]
        await rig.store_secret(text="tulip-former")
        await rig.declare(build_data(SECRET_PLACEHOLDER), secretRefs=references)
        await rig.wait_for_reason("InSync")
        await rig.store_secret(text="tulip<&>new")
        echo = "saw tulip<&>new, tulip&lt;&amp;&gt;new, tulip-former, tulip-by-hand and login-password"
        rig.switch.inject(Fault("refuse", "commit", skip=1, message=echo))
        await rig.request()
        await wait_for_failure(rig)
        text = await fetch(rig)
        token = re.findall(r"persistId\W+(\w+)", str(rig.written))[-1]
        stored = "".join(file.read_text() for file in tmp_path.glob("transcripts/*/*"))
        assert [word for word in ("tulip", "login-password", token) if word in text + stored] == []
        assert [word in text for word in ("guests", "saw ", "cancel-commit", "masked-")] == [True] * 4

    run_with_worker(tmp_path, scenario, driver=driver)


def test_a_recovery_continues_the_transcript_of_its_attempt(tmp_path):
    async def scenario(rig):
        rig.switch.inject(Fault("drop-before", "commit", skip=1))
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("ConfirmationUnknown")
        assert await fetch(rig) == ""
        await rig.restart()
        await wait_for_failure(rig)
        text = await fetch(rig)
        assert re.findall(r"transaction ended: (\w+)", text) == ["Pending", "Pending", "RolledBack"]
        assert ("edit-config" in text, list(tmp_path.glob("transcripts/unfinished/*"))) == (True, [])

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_large_change_on_a_device_that_stays_busy_gives_a_bounded_transcript_with_both_ends(tmp_path):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", "commit", skip=1, times=200, tag="in-use"))
        rig.switch.inject(Fault("refuse", "commit", skip=1, tag="bad-element"))
        await rig.declare(build_vlans(*range(2, 900), name="n" * 20))
        await rig.wait_for(lambda status: status.get("history"), within_s=900)
        text = await fetch(rig)
        assert len(text.encode()) <= MAX_TRANSCRIPT_BYTES
        assert [word in text for word in ("step: Locking", ", shortened", "\n# a part", "ended")] == [True] * 4
        assert list_messages(text)

    run_with_worker(tmp_path, scenario)


def test_whole_entries_are_dropped_from_the_middle_and_control_characters_everywhere():
    entries = [f"2026-01-01T00:00:00Z entry {number}\n  <a>\x1b{'é' * 5000}</a>\n" for number in range(100)]
    text = bound_transcript("".join(entries))
    numbers = [int(number) for number in re.findall(r"entry (\d+)", text)]
    assert MAX_TRANSCRIPT_BYTES * 0.9 < len(text.encode()) <= MAX_TRANSCRIPT_BYTES
    assert (numbers[0], numbers[-1], len(list_messages(text))) == (0, 99, len(numbers))


def test_a_volume_that_takes_no_transcript_does_not_hold_up_the_outcome(tmp_path):
    async def scenario(rig):
        (tmp_path / "transcripts").touch()
        rig.switch.inject(Fault("refuse", "edit-config", tag="bad-element"))
        await rig.declare(build_vlans(10))
        assert (await wait_for_failure(rig))["outcome"]["reason"] == "EditRefused"
        assert [entry["device"] for entry in rig.logs if entry["event"] == "transcript not kept"] == [DEVICE]

    run_with_worker(tmp_path, scenario)
