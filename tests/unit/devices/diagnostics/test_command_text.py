"""Which commands are sent, and what is kept of their output."""

import json
import re

import pytest
import yaml

from gitops_ctl.api.cisco.device_operation import MAX_OUTPUT_BYTES
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.command_client import CommandReply
from gitops_ctl.devices.diagnostics.worker.execution import build_output
from gitops_ctl.devices.drivers.iosxe.diagnostics import SHOW_WITH_ARGUMENTS, SHOW_WITHOUT_ARGUMENTS, parse_command
from gitops_ctl.devices.yang.secret_mask import SecretMask
from tests.support.api.device_operations import an_operation
from tests.support.runner.cli import run_cli

pytestmark = pytest.mark.ci


@pytest.mark.parametrize(
    ("typed", "sent"),
    [
        ("SH  ip int br", "show ip interface br"),
        ("show ipv6 route ::/0", "show ipv6 route ::/0"),
        ("sh int Gi1/0/1.100 status", "show interfaces Gi1/0/1.100 status"),
        ("ping vrf Mgmt-vrf 2001:DB8::1 size 1500 df-bit", "ping vrf Mgmt-vrf 2001:db8::1 size 1500 df-bit"),
        ("trace 192.0.2.1 source Vlan10 numeric", "traceroute 192.0.2.1 source Vlan10 numeric"),
    ],
)
def test_keywords_are_written_out(typed, sent):
    assert parse_command(typed).text == sent


def test_each_listed_command_is_accepted_as_it_is():
    commands = [f"show {name}" for name in (*SHOW_WITH_ARGUMENTS, *SHOW_WITHOUT_ARGUMENTS)]
    assert [parse_command(command).text for command in commands] == commands


@pytest.mark.parametrize(
    "typed",
    [
        *(
            f"show vlan {text}"
            for text in ("| redirect flash:a", "> a", "; reload", "\nreload", "\rreload", "?", "\x1a")
        ),
        "show vlan $(a)",
        "show vlan\u2028reload",
        "show vlan tftp://192.0.2.1/a",
        "show vlan " + "1" * 200,
        "",
        "reload",
        "configure terminal",
        "show",
        "show running-config",
        "show run",
        "show vtp password",
        "show v",
        "show logging process ios to-file flash:a",
        "ping",
        "ping vrf",
        "ping vrf a",
        "ping example.net",
        "ping 192.0.2.1 repeat 51",
        "ping 192.0.2.1 source",
        "traceroute 192.0.2.1 repeat 1",
    ],
)
def test_anything_else_is_refused(typed):
    with pytest.raises(Refused):
        parse_command(typed)


async def test_the_command_refuses_before_it_needs_a_cluster():
    done = await run_cli("diagnose", "access-1", "show", "vlan", "|", "include", "10", "-n", "lab")
    assert (done.code, done.out, done.err.count("error GC"), "'|'" in done.err) == (1, "", 1, True)


async def test_an_operation_in_git_is_refused(tmp_path):
    operation = an_operation() | {"metadata": {"name": "check", "namespace": "lab"}}
    (tmp_path / "check.yaml").write_text(yaml.safe_dump(operation))
    done = await run_cli("check", str(tmp_path))
    assert (done.code, "gitops-ctl diagnose" in done.out + done.err) == (1, True)


def show(text, end="complete", secrets=()):
    mask = SecretMask(b"key")
    for secret in secrets:
        mask.remember(secret)
    return build_output("show logging", CommandReply(text, end), mask)


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("Gi1/0/1  connected  10\r\nGi1/0/2  notconnect  1\r\n", "Gi1/0/1  connected  10\nGi1/0/2  notconnect  1"),
        ("command:username a secret 0 two words", "command:username a secret *"),
        ("copy ftp://user:word@192.0.2.1/a flash:", "copy ftp://*"),
        ("known-value, abc and abcd", "*, * and abcd"),
        ("core\x1b[2J-1", "core[2J-1"),
    ],
)
def test_secrets_and_control_characters_are_taken_out(text, shown):
    output = show(text, secrets=("known-value", "abc"))
    assert (re.sub("masked-[0-9a-f]{12}", "*", output.output), output.redacted) == (shown, "*" in shown)


def test_a_cut_output_ends_before_its_last_line_and_fits_the_status():
    assert (show("one\nknown-va", "timed out").output, show("one\n", "too long").truncated) == ("one", True)
    output = show(('"' * 99 + "\n") * (MAX_OUTPUT_BYTES // 100))
    assert (output.truncated, MAX_OUTPUT_BYTES - 300 < len(json.dumps(output.output)) <= MAX_OUTPUT_BYTES) == (
        True,
    ) * 2
