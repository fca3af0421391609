"""The simulated switch for a backup."""

from pathlib import Path

import pytest

from gitops_ctl.devices.access.config_text.backups import Backup
from gitops_ctl.devices.access.config_text.saved import find_configuration
from gitops_ctl.lab.cli.backups import describe_twins
from gitops_ctl.lab.devices.server import build_switch
from gitops_ctl.lab.devices.twins import plan_twin
from gitops_ctl.lab.simulators.iosxe.command_line import answer_command
from tests.support.devices.config.backups import SECRETS, build_text, save_as_oxidized, save_as_rancid

pytestmark = pytest.mark.ci
LEFT_OUT = {
    ("router eigrp 1", "no passive-interface Vlan10"),
    ("wlan staff 1 staff",),
    ("wlan staff 1 staff", "security wpa psk [redacted]"),
}


def plan(text):
    return plan_twin(Backup(Path("sw"), "sw", find_configuration(text)))


def show(twin):
    return answer_command(build_switch(twin.switch), "show running-config").splitlines()


def test_a_twin_has_the_text_without_its_secrets_and_names_the_rest():
    text = build_text(release="17.12")
    twin = plan(text)

    assert (twin.switch.release, twin.switch.platform) == ("17.12", "C9000")
    assert {line.path for line in twin.left_out} == LEFT_OUT
    assert [text.split("\n")[line.number - 1].split()[0] for line in twin.left_out] == ["no", "wlan", "security"]
    assert {" description desk 1.2", " switchport trunk allowed vlan 10,20,99", "ip routing"} <= set(show(twin))
    assert [secret for secret in SECRETS if secret in repr((twin, twin.switch.native, *describe_twins([twin])))] == []
    assert build_switch(twin.switch).observe()["cdp"] == []


@pytest.mark.parametrize("save", [save_as_oxidized, save_as_rancid])
def test_a_masked_secret_is_a_secret_or_is_left_out(save):
    twin = plan(save(build_text()))
    assert "removed" not in twin.switch.native
    assert "hidden" not in twin.switch.native
    assert "<name>netops</name>" in twin.switch.native.replace("ns0:", "")
    assert {line.path[0].split()[0] for line in twin.left_out} <= {"router", "wlan", "snmp-server"}


def test_the_ports_of_iol_keep_their_names():
    twin = plan("version 17.12\nhostname R1\ninterface Ethernet0/0\n ip address 192.0.2.1 255.255.255.0\nend\n")
    assert twin.left_out == []
    assert {"interface Ethernet0/0", " ip address 192.0.2.1 255.255.255.0"} <= set(show(twin))


def test_what_the_release_lacks_is_left_out():
    line = "crypto engine compliance shield disable"
    twins = [plan(f"version {release}\nhostname sw\n{line}\nend\n") for release in ("17.9", "17.15")]
    assert [[item.path for item in twin.left_out] for twin in twins] == [[(line,)], []]


@pytest.mark.parametrize("key", ["amber", "7 0822455D0A16"])
def test_a_secret_of_at_most_eight_characters_is_made_up_too(key):
    lines = f" ip ospf authentication-key {key}\n vrrp 1 authentication text amber\n"
    twin = plan(f"version 17.12\nhostname sw\ninterface Vlan3\n{lines}end\n")
    assert twin.left_out == []
    assert "amber" not in twin.switch.native


def test_the_password_in_a_variable_of_eem_is_left_out():
    lines = "event manager environment _email_password amber\nevent manager environment _email_to noc@example.net\n"
    twin = plan(f"version 17.12\nhostname sw\n{lines}end\n")
    assert [line.number for line in twin.left_out] == [3]
    assert "amber" not in repr((twin, twin.switch.native))
