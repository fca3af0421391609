"""`onboard` and `selftest` compare NETCONF with the text of the configuration."""

import json

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_TEXT_ONLY
from gitops_ctl.cli.onboard.onboarding import Onboarding
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Unavailable
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.access.command_client import CommandClient, CommandReply
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, ListedSwitches, become_new_user

pytestmark = pytest.mark.slow
HIDDEN = [("router eigrp 1",), ("router eigrp 1", "no passive-interface Vlan3"), ("vtp password Vtp-S3cret",)]
MASKED = [["router eigrp 1"], ["router eigrp 1", "no passive-interface Vlan3"], ["vtp password [redacted]"]]
BACKUP = "version 17.18\nhostname sw1\nvlan 10\n name users\nstack-mac persistent timer 0\nend\n"


@pytest.fixture
def switches():
    with SwitchServer(password=PASSWORD) as server:
        yield ListedSwitches(server)


@pytest.fixture
def checkout(tmp_path, monkeypatch, capsys):
    async def skip(*_):
        pass

    monkeypatch.setattr(TargetSystem, "start", skip)
    monkeypatch.setattr(Onboarding, "_compare", skip)
    return NacCheckout(become_new_user(tmp_path, monkeypatch), capsys)


def onboard(checkout, *arguments):
    done = checkout.run("onboard", "--yes", "--username", "automation", "-o", "json", *arguments)
    assert done.out, done.err
    return json.loads(done.out)["devices"]


def read_annotation(checkout):
    device = yaml.safe_load((checkout.root / "clusters/network/inventory/sw1.yaml").read_text())
    return device["metadata"]["annotations"].get(ANNOTATION_TEXT_ONLY)


def selftest(checkout, listed, *arguments):
    done = checkout.run("selftest", listed.partition("=")[2], "--yes", "-u", "automation", "-o", "json", *arguments)
    return next(row for row in json.loads(done.out)["checks"] if row["id"] == "text-only")


@pytest.mark.ci
def test_hidden_lines_count_as_not_imported_and_are_kept_masked(checkout, switches):
    listed = switches.add("sw1")
    switches.by_name["sw1"].text_only = HIDDEN

    hiding, plain = onboard(checkout, listed, switches.add("sw2"))

    assert (hiding["textOnly"], plain["textOnly"]) == (MASKED, [])
    assert hiding["importedPercent"] < plain["importedPercent"] == 100
    assert " no passive-interface Vlan3" in hiding["notImported"]
    assert read_annotation(checkout) == "router eigrp 1\n no passive-interface Vlan3\nvtp password [redacted]"
    assert "S3cret" not in run_git("log", "--patch", directory=checkout.root)


def test_another_run_brings_the_lines_up_to_date(checkout, switches):
    listed = switches.add("sw1")
    for lines, expected in (([], None), (HIDDEN, 3), (HIDDEN[:2], 2), ([], None)):
        switches.by_name["sw1"].text_only = lines
        onboard(checkout, listed)
        annotation = read_annotation(checkout)
        assert (annotation and len(annotation.splitlines())) == expected
    assert checkout.check() == []


def test_a_backup_replaces_the_command(checkout, switches, tmp_path):
    (tmp_path / "backups").mkdir()
    (tmp_path / "backups/sw1.cfg").write_text(BACKUP)
    listed = switches.add("sw1")

    first, second = onboard(checkout, listed, switches.add("sw2"), "--backups", str(tmp_path / "backups"))

    assert (first["textOnly"], second["textOnly"]) == ([["stack-mac persistent timer 0"]], [])
    assert [list(switch.commands) for switch in switches.by_name.values()] == [[], ["show running-config"]]
    assert selftest(checkout, listed, "--backup", str(tmp_path / "backups/sw1.cfg"))["items"] == first["textOnly"][0]


@pytest.mark.parametrize(
    ("outcome", "attempts"),
    [
        pytest.param(BlockedError("no", code=ErrorCode.DEVICE_CREDENTIAL_REFUSED), 1, marks=pytest.mark.ci),
        (Unavailable("no route"), 3),
        (CommandReply("\r\n% Authorization failed."), 3),
        (CommandReply(BACKUP, "connection lost"), 3),
    ],
)
def test_a_command_line_that_fails_is_not_asked_on_every_switch(checkout, switches, monkeypatch, outcome, attempts):
    asked = []

    async def run_command(_client, endpoint, *_, **__):
        asked.append(endpoint.name)
        if isinstance(outcome, Exception):
            raise outcome
        return outcome

    monkeypatch.setattr(CommandClient, "run_command", run_command)
    devices = onboard(checkout, *(switches.add(f"sw{number}") for number in range(5)))
    assert len(asked) == attempts
    assert {(item["error"], item["textOnly"], bool(item["textProblem"])) for item in devices} == {(None, None, True)}


def test_selftest_names_the_lines_and_keeps_them_out_of_its_recording(checkout, switches, tmp_path):
    listed = switches.add("sw1")
    assert selftest(checkout, listed)["result"] == "Holds"

    switches.by_name["sw1"].text_only = [("made-up site headquarters",)]
    row = selftest(checkout, listed, "--record", str(tmp_path / "recording.json"))
    assert (row["result"], row["items"]) == ("Differs", ["made-up site headquarters"])
    assert "headquarters" not in (tmp_path / "recording.json").read_text()
