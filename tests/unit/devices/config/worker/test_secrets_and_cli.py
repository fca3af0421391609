"""Secret references and CLI blocks, against a simulated switch."""

import stat

import pytest

from gitops_ctl.core.errors import Forbidden
from gitops_ctl.devices.config.worker.masking import KEY_FILE
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker

USER = {"aaa": {"usernames": [{"name": "backup", "secret": SECRET_PLACEHOLDER}]}}
REFS = [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "backup"}]
OPT_IN = {"allowUnconfirmedWrites": True}
BLOCKS = [{"name": name, "content": f"alias exec {name} show clock"} for name in ("first", "second", "third")]


def list_states(status):
    return [block["state"] for block in status["cli"]]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("secret", "reason"),
    [(None, "SecretMissing"), ({"other": "x"}, "SecretMissing"), ({"kind": "Opaque", "backup": "x"}, "SecretInvalid")],
    ids=["no-secret", "no-key", "other-type"],
)
def test_an_unusable_secret_blocks_the_write_and_not_the_comparison(tmp_path, secret, reason):
    async def scenario(rig):
        if secret:
            await rig.store_secret(**secret)
        for policy in ("report", "revert"):
            await rig.declare(USER | build_vlans(10), secretRefs=REFS, driftPolicy=policy)
            status = await rig.wait_for_reason(reason)
            assert (find_condition(status).status, status["drift"]["total"]) == ("False", 2)
            assert [blocker["reason"] for blocker in status["plan"]["blockers"]] == [reason]
        requests = len(rig.switch.requests)
        await rig.clock.sleep(200)
        assert (status["outcome"]["result"], rig.count_writes(), len(rig.switch.requests)) == ("Blocked", 0, requests)
        await rig.store_secret(backup="tulip-one\n")
        await rig.wait_for_reason("InSync")
        assert ">tulip-one<" in rig.read_xml()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_secret_is_sent_again_when_it_is_rotated_or_the_key_is_lost_and_is_never_shown(tmp_path):
    async def scenario(rig):
        await rig.store_secret(backup="tulip-one")
        await rig.declare(USER, secretRefs=REFS)
        await rig.wait_for_reason("InSync")
        assert stat.S_IMODE((tmp_path / KEY_FILE).stat().st_mode) == 0o600
        await rig.restart()
        await rig.clock.sleep(600)
        await rig.store_secret(backup="tulip-two")
        await rig.wait_for(lambda status: len(status["history"]) == 2, within_s=300)
        assert "tulip-two" in rig.read_xml()
        rig.switch.edit("<username><name>backup</name><secret><secret>$9$hashed</secret></secret></username>")
        (tmp_path / KEY_FILE).unlink()
        await rig.restart()
        await rig.clock.sleep(900)
        status = await rig.wait_for_reason("InSync")
        assert [entry["trigger"] for entry in status["history"]] == ["SecretRotation", "SecretRotation", "Change"]
        await rig.declare(USER, secretRefs=REFS, driftPolicy="report")
        await rig.store_secret(backup="tulip-three")
        (entry,) = (await rig.wait_for_reason("DriftDetected"))["drift"]["entries"]
        assert (entry["operation"], entry["pointer"], entry["secret"]) == ("update", REFS[0]["pointer"], True)
        assert "tulip" not in rig.collect_output()

    run_with_worker(tmp_path, scenario)


def test_D24_a_secret_that_the_device_repeats_in_a_refusal_is_not_shown(tmp_path):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", on="edit-config", message="tulip-one is weak", bad_command="x tulip-one"))
        await rig.store_secret(backup="tulip-one")
        await rig.declare(USER, secretRefs=REFS)
        assert "is weak" in (await rig.wait_for_reason("EditRefused"))["outcome"]["message"]
        assert "tulip" not in rig.collect_output()

    run_with_worker(tmp_path, scenario)


def test_cli_blocks_need_the_opt_in_follow_the_commit_and_are_sent_once_per_content(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10), cli=BLOCKS)
        await rig.wait_for_reason("UnconfirmedWritesNotAllowed")
        assert rig.count_writes() == 0
        await rig.grant(**OPT_IN)
        status = await rig.wait_for_reason("InSync")
        writes = [name for name in rig.switch.requests if name in ("commit", "config-ios-cli-rpc", "save-config")]
        assert writes == ["commit", "commit", *["config-ios-cli-rpc"] * 3, "save-config"]
        assert (list_states(status), find_condition(status, "CliSent").reason) == (["Sent"] * 3, "NotCompared")
        edited = [BLOCKS[0], {"name": "second", "content": "alias exec second show users"}, BLOCKS[2]]
        await rig.declare(build_vlans(10), cli=edited, grant=OPT_IN)
        await rig.wait_for_reason("InSync")
        assert rig.switch.cli_blocks == [block["content"] for block in (*BLOCKS, edited[1])]

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("fault", "reason", "state", "after_retry"),
    [("refuse", "CliRefused", "Failed", "Sent"), ("drop-after", "CliOutcomeUnknown", "Unknown", "Unknown")],
)
def test_D29_a_cli_block_that_fails_stops_the_rest_and_a_lost_one_is_never_repeated(
    tmp_path, fault, reason, state, after_retry
):
    async def scenario(rig):
        rig.switch.inject(Fault(fault, on="config-ios-cli-rpc", skip=1))
        await rig.declare({}, cli=BLOCKS, grant=OPT_IN)
        await rig.clock.sleep(900)
        status = await rig.wait_for_reason(reason)
        assert (status["outcome"]["result"], list_states(status)) == ("Failed", ["Sent", state, "Pending"])
        await rig.request()
        assert list_states(await rig.wait_for_reason("InSync")) == ["Sent", after_retry, "Sent"]
        assert rig.switch.cli_blocks == [block["content"] for block in BLOCKS]

    run_with_worker(tmp_path, scenario)


def test_a_cli_block_for_the_management_path_needs_a_consent_even_with_a_confirmed_commit(tmp_path):
    async def scenario(rig):
        await rig.declare({}, cli=[{"name": "port", "content": "int gi0/0\n shutdown"}], grant=OPT_IN)
        status = await rig.wait_for_reason("ConsentRequired")
        assert (status["plan"]["consentsNeeded"], rig.switch.cli_blocks) == (["ManagementChange"], [])

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("kind", ["value", "login"])
def test_a_secret_that_may_not_be_read_yet_is_waited_for(tmp_path, monkeypatch, kind):
    read, forbidden = SecretReader.read, {kind}

    async def read_unless_forbidden(self, name):
        if ("value" if name == "passwords" else "login") in forbidden:
            raise Forbidden("no access")
        return await read(self, name)

    monkeypatch.setattr(SecretReader, "read", read_unless_forbidden)

    async def scenario(rig):
        await rig.store_secret(backup="tulip-one")
        await rig.declare(USER, secretRefs=REFS)
        assert (await rig.wait_for_reason("SecretForbidden"))["outcome"]["result"] == "Blocked"
        forbidden.clear()
        await rig.wait_for_reason("InSync")
        assert await rig.list_event_reasons() == ["Applied"]

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize(("vlan", "result"), [("users-10", "Failed"), ("saved", "RolledBack")], ids=["cli", "both"])
def test_a_cli_block_that_cuts_the_device_off_does_not_count_as_sent_after_a_quick_reload(tmp_path, vlan, result):
    async def scenario(rig):
        rig.set_vlan(10, vlan)
        rig.on_point = lambda point: setattr(rig, "is_away", True) if point == "after config-ios-cli-rpc" else None
        await rig.declare(build_vlans(10), cli=BLOCKS[:1], grant=OPT_IN)
        await rig.clock.sleep(60)
        rig.set_vlan(10, vlan)
        rig.is_away = False
        await rig.clock.sleep(600)
        status = await rig.read_status()
        assert (status["outcome"]["result"], list_states(status)) == (result, ["Unknown"])

    run_with_worker(tmp_path, scenario)
