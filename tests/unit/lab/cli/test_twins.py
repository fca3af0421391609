"""The simulated switch for a backup."""

from pathlib import Path

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.config_text.backups import Backup
from gitops_ctl.devices.access.config_text.saved import find_configuration
from gitops_ctl.lab.cli.backups import build_lab_switch, describe_twins
from gitops_ctl.lab.devices.server import build_switch
from gitops_ctl.lab.simulators.iosxe.command_line import answer_command
from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from gitops_ctl.workflows.twins.reading import plan_twin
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
    return answer_command(build_switch(build_lab_switch(twin)), "show running-config").splitlines()


def test_a_twin_has_the_text_without_its_secrets_and_names_the_rest():
    text = build_text(release="17.12")
    twin = plan(text)

    assert (build_lab_switch(twin).release, build_lab_switch(twin).platform) == ("17.12", "C9000")
    assert {line.path for line in twin.left_out} == LEFT_OUT
    assert [text.split("\n")[line.number - 1].split()[0] for line in twin.left_out] == ["no", "wlan", "security"]
    assert {" description desk 1.2", " switchport trunk allowed vlan 10,20,99", "ip routing"} <= set(show(twin))
    assert [
        secret for secret in SECRETS if secret in repr((twin, build_lab_switch(twin).native, *describe_twins([twin])))
    ] == []
    assert build_switch(build_lab_switch(twin)).observe()["cdp"] == []


@pytest.mark.parametrize("save", [save_as_oxidized, save_as_rancid])
def test_a_masked_secret_is_a_secret_or_is_left_out(save):
    twin = plan(save(build_text()))
    assert "removed" not in build_lab_switch(twin).native
    assert "hidden" not in build_lab_switch(twin).native
    assert "<name>netops</name>" in build_lab_switch(twin).native.replace("ns0:", "")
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
    assert "amber" not in build_lab_switch(twin).native


def test_the_password_in_a_variable_of_eem_is_left_out():
    lines = "event manager environment _email_password amber\nevent manager environment _email_to noc@example.net\n"
    twin = plan(f"version 17.12\nhostname sw\n{lines}end\n")
    assert [line.number for line in twin.left_out] == [3]
    assert "amber" not in repr((twin, build_lab_switch(twin).native))


def test_the_spaces_of_a_pager_move_no_setting():
    lines = "interface Vlan1\n shutdown\n!\n          interface Vlan82\n ip address 192.0.2.12 255.255.255.0\n"
    twin = plan(f"version 17.9\nhostname sw\n{lines}!\n          wlan staff 1 staff\n description radio\nend\n")
    shown = show(twin)
    assert shown[shown.index("interface Vlan82") + 1] == " ip address 192.0.2.12 255.255.255.0"
    assert [line.number for line in twin.left_out] == [9, 10]


@pytest.mark.parametrize(
    ("version", "release"), [("version 12.2(37)SE1", "12.2"), ("version 16.3.2", "16.3"), ("enable\nconf t", "17.18")]
)
def test_a_text_of_a_lab_gives_a_twin_and_its_defaults_are_not_left_out(version, release):
    lines = "ip classless\nint range gig0/1-2\nsw mode trunk\nno shut\nline aux 0\nline vty 0 4\nlogin"
    twin = plan(f"{version}\nhostname sw\nno service password-encryption\n{lines}\nend\n")
    assert (build_lab_switch(twin).release, twin.left_out) == (release, [])
    assert show(twin).count(" switchport mode trunk") == 2


def test_a_twin_reports_the_ports_of_its_text_and_refuses_others():
    twin = plan("version 17.12\nhostname sw\nint range gi1/0/1-2\nint gi1/0/2\n shutdown\nend\n")
    switch = build_switch(build_lab_switch(twin))
    ports = [(item["name"], item["oper"]) for item in switch.observe()["interfaces"]]
    assert ports == [("GigabitEthernet1/0/1", "up"), ("GigabitEthernet1/0/2", "shut")]

    enter_commands(switch, ["interface Vlan9", "interface gi1/0/1", "description desk"], user="console")
    with pytest.raises(Refused):
        enter_commands(switch, ["interface gi2/0/7", "description desk"], user="console")
