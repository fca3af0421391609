"""`gitops-ctl ticket` on the files of a checkout."""

import io
import json
import re

import pytest

from gitops_ctl.workflows.projects.resolve_cache import is_checkout_unchanged
from tests.support.devices.config.nac_checkout import DEVICES, GROUP

SECRET = "amberlantern"
PORTS = """\
iosxe:
  interface_groups:
    - {name: desk, configuration: {switchport: {mode: access, access_vlan: 10}}}
  devices:
    # The first floor
    - name: sw1
      configuration:
        aaa:
          usernames:
            - name: operator
              secret: !env OPERATOR_SECRET  # in the safe
        banner:
          motd: |-
            No entry
            at all
        system: {ip_name_servers: [192.0.2.1, 192.0.2.2]}
        interfaces:
          ethernets:
            # To the core
            - type: GigabitEthernet
              id: 1/0/1
              description: uplink  # see the cable plan
              switchport: {mode: trunk, trunk_allowed_vlans: {vlans: "10,20"}}
            - {type: GigabitEthernet, id: 1/0/2, interface_groups: [desk], description: desk}
    - name: sw2
"""


@pytest.fixture
def site(checkout):
    checkout.write({DEVICES: PORTS})
    checkout.resolve()
    return checkout


def read_data(site):
    return site.read_files("nac/data")


def test_a_ticket_changes_only_its_lines_and_nothing_the_second_time(site):
    ticket = ("ticket", "sw1", "int gi1/0/1", "description core", "sw trunk allowed vlan add 30")
    assert "uplink -> core" in site.run(*ticket, "--dry-run").out
    assert read_data(site)[DEVICES] == PORTS

    assert site.run(*ticket).code == 0
    assert read_data(site)[DEVICES] == PORTS.replace("uplink", "core").replace("10,20", "10,20,30")
    assert json.loads(site.run(*ticket, "-o", "json").out)["files"] == []
    assert site.run("ticket", "SW1", *ticket[2:]).code == 0


@pytest.mark.ci
def test_lists_blocks_and_groups_of_interfaces_are_edited_in_any_style(site):
    lines = (
        "no ip name-server 192.0.2.1",
        "banner motd #Welcome#",
        "default interface gi1/0/2",
        "no username operator",
    )
    done = site.run("ticket", "sw1", *lines)

    text = read_data(site)[DEVICES]
    assert done.code == 0, done.err
    assert "system: {ip_name_servers: [192.0.2.2]}" in text
    assert "- {type: GigabitEthernet, id: 1/0/2}" in text
    assert ("motd: Welcome" in text, "at all" in text, "operator" in text) == (True, False, False)
    assert all(comment in text for comment in ("# The first floor", "# To the core", "# see the cable plan"))


@pytest.mark.ci
def test_a_group_gets_what_its_devices_share_and_a_device_keeps_its_ports(site):
    done = site.run("ticket", "access", "no vlan 10", "vlan 30", "name cameras", "int gi1/0/1", "shutdown")

    files = read_data(site)
    assert done.code == 0, done.err
    assert ("cameras" in files[GROUP], "users" in files[GROUP], "shutdown" in files[GROUP]) == (True, False, False)
    assert (files[DEVICES].count("shutdown: true"), "cameras" in files[DEVICES]) == (2, False)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("targets", "lines", "named"),
    [
        ("sw1,sw2", ("make coffee",), "line 2"),
        ("sw1", ("no vlan 10",), "group access"),
        ("sw1,sw2", ("no vlan 10",), "group access"),
        ("access", ("no vlan 20",), "template vlans"),
        ("sw1", ("int gi1/0/2", "no switchport access vlan"), "line 3"),
        ("sw1", ("int gi1/0/1", "ip address 192.0.2.1 255.255.255.0"), "line 3"),
        ("sw1", ("vlan 10", "name other", "vlan 31"), "line 3, `name ...`: it needs a change to group access"),
        ("sw3", (), "sw3"),
    ],
)
def test_one_line_that_cannot_be_applied_leaves_all_files_as_they_are(site, targets, lines, named):
    before = read_data(site)
    done = site.run("ticket", targets, "hostname other", *lines)
    assert (done.code, read_data(site)) == (1, before)
    assert named in done.err


@pytest.mark.parametrize("encoding", ["utf-8-sig", pytest.param("utf-16", marks=pytest.mark.ci)])
def test_a_secret_from_stdin_reaches_neither_a_file_nor_the_output(site, monkeypatch, encoding):
    text = f"conf t\r\nusername operator secret {SECRET}\r\nsnmp-server community {SECRET} RO\r\nend\r\n"
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(text.encode(encoding))))
    done = site.run("ticket", "sw1")

    data = read_data(site)[DEVICES]
    assert SECRET not in done.out + done.err + data
    assert "secret: !env USERNAMES_OPERATOR_SECRET  # in the safe" in data
    assert (done.out.count("gitops-ctl secret"), data.count("!env")) == (2, 2)


@pytest.mark.ci
def test_the_commands_of_nac_diff_repeat_an_edit(site):
    site.commit()
    site.run("ticket", "sw1", "vlan 30", "int gi1/0/1", "no description", "sw trunk allowed vlan remove 20")
    edited = read_data(site)
    shown = site.run("nac", "diff", "-o", "cli").out

    site.write({DEVICES: PORTS, "change.txt": "\n".join(line for line in shown.split("\n") if line.startswith("  "))})
    assert site.run("ticket", "sw1", "-f", "change.txt").code == 0
    assert read_data(site) == edited != {**edited, DEVICES: PORTS}


@pytest.mark.ci
@pytest.mark.parametrize(
    "lines",
    [
        ("vlan 30", f"event manager environment _email_password {SECRET}"),
        ("ip dhcp pool desks", "do reload"),
        ("interface Ethernet0/0", "switchport mode trunk"),
    ],
    ids=["secret in a variable", "command of another mode", "value without effect"],
)
def test_a_line_that_fits_a_key_but_must_not_be_saved_is_refused(site, lines):
    refused = site.run("ticket", "sw1", *lines)

    assert refused.code == 1
    assert "line 2" in refused.err
    assert SECRET not in refused.out + refused.err
    assert read_data(site)[DEVICES] == PORTS


@pytest.mark.ci
def test_two_switches_get_the_lines_after_their_own_prompts(site):
    lines = [f"sw{number}(config)#{line}" for number in (1, 2) for line in ("int lo0", f"description of-{number}")]
    before = read_data(site)
    assert (site.run("ticket", "sw1", *lines).code, read_data(site)) == (1, before)

    devices = json.loads(site.run("ticket", "access", *lines, "-o", "json").out)["devices"]
    assert [("of-1" in str(device), "of-2" in str(device)) for device in devices] == [(True, False), (False, True)]


@pytest.mark.ci
def test_the_hint_for_a_member_of_a_port_channel_works(site):
    trunk = ("switchport mode trunk", "switchport trunk allowed vlan 10")
    join = "channel-group 1 mode active"
    assert site.run("ticket", "sw2", "int range gi1/0/1-2", *trunk, join, "int gi1/0/3", "sw mode access").code == 0

    add = "switchport trunk allowed vlan add 20"
    refused = site.run("ticket", "sw2", "int gi1/0/1", add)
    channel, reset = re.findall("`(.*?)`", refused.err.partition("hint:")[2])
    (device,) = json.loads(site.run("ticket", "sw2", channel, add, "-o", "json").out)["devices"]
    assert len(device["data"]) == 3  # the port channel and both members

    assert site.run("ticket", "sw2", "int gi1/0/3", join).code == 1
    assert site.run("ticket", "sw2", f"{reset} gi1/0/3", "int gi1/0/3", join).code == 0


@pytest.mark.ci
def test_a_warning_for_all_ports_of_a_range_is_shown_once(site):
    result = site.run("ticket", "sw2", "int range gi1/0/1-4", "ip access-group MISSING in")
    assert (result.code, result.err.count("GC1018")) == (0, 1)


@pytest.mark.ci
def test_the_refusal_of_a_shared_value_names_the_variable(site):
    done = site.run("ticket", "sw1", "vlan 10", "name guests")
    assert (done.code, "${NAME}" in done.err, "`variables`" in done.err) == (1, True, True)


@pytest.mark.ci
def test_a_ticket_with_a_secret_is_refused_while_git_tracks_its_file(site):
    site.write({"change.txt": "vlan 30\n"})
    site.commit()
    before = read_data(site)
    site.write({"change.txt": f"enable secret {SECRET}\n", "untracked.txt": f"enable secret {SECRET}\n"})

    refused = site.run("ticket", "sw1", "-f", "change.txt")
    assert (refused.code, "GC1024" in refused.err, read_data(site)) == (1, True, before)
    assert site.run("ticket", "sw1", "-f", "untracked.txt").code == 0


def test_nac_resolve_leaves_its_result_for_the_next_command(site):
    assert is_checkout_unchanged(site.root)

    site.resolve()
    assert is_checkout_unchanged(site.root)

    site.edit("site/sw2.yaml", "users", "guests")
    assert not is_checkout_unchanged(site.root)


def test_a_data_file_may_start_with_an_empty_document(site):
    site.write({DEVICES: f"---\n---\n{PORTS}"})

    assert site.run("ticket", "sw1", "int gi1/0/1", "description core").code == 0

    assert read_data(site)[DEVICES] == f"---\n---\n{PORTS}".replace("uplink", "core")
