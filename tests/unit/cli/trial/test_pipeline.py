"""The exit code and the last line of `gitops-ctl try`, on which a pipeline relies."""

import gzip
import json
import shutil

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.devices.access.config_text.saved import MAX_TEXT_BYTES
from tests.support.devices.consequences.routed_backups import (
    FIRST,
    NO_DEFAULT_ROUTE,
    SECOND,
    TO_FIREWALL,
    write_routed_backups,
)

pytestmark = pytest.mark.ci

NEW_VLAN = ("acc", "vlan 30", "name printers")
LOCKOUT = ("acc", "ip access-list standard ADMINS", "no 10", "10 permit 192.0.2.96 0.0.0.31")
FORGOT_ADD = ("dist", "interface Te1/0/3", "switchport trunk allowed vlan 30")
TOO_LARGE = b"!\n" * MAX_TEXT_BYTES
TP_LINK = '!TL-SG3210\n#\nhostname "hall"\n#\ninterface gigabitEthernet 1/0/1\n  switchport access vlan 10\n#\nend\n'


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    return write_routed_backups(tmp_path / "backups")


@pytest.fixture
def run_try(folder, capsys):
    def run_command(*arguments):
        code = run(["try", str(folder), *arguments])
        return code, capsys.readouterr().out

    return run_command


def says_no_outage(out):
    return out.splitlines()[-1].startswith("No outage")


def test_a_new_vlan_passes_even_without_cables(folder, run_try):
    (folder / "cables.csv").unlink()
    code, out = run_try(*NEW_VLAN)
    assert (code, says_no_outage(out)) == (0, True)


def test_a_lockout_stops_the_pipeline(run_try):
    code, out = run_try(*LOCKOUT)
    assert (code, says_no_outage(out)) == (2, False)

    result = json.loads(run_try(*LOCKOUT, "-o", "json")[1])
    assert (result["held"], result["outage"]) == (True, False)
    assert [(item["device"], item["type"]) for item in result["otherConsents"]] == [("acc", "ManagementChange")]


def test_a_mass_removal_stops_the_pipeline(folder, run_try):
    text = (folder / "acc.cfg").read_text()
    (folder / "acc.cfg").write_text(text.replace("vlan 10\n name", "vlan 200-299\nvlan 10\n name"))
    code, out = run_try("acc", "no vlan 200-299", "-o", "json")
    assert (code, [item["type"] for item in json.loads(out)["otherConsents"]]) == (2, ["MassRemoval"])


def test_a_trunk_that_loses_its_vlans_stops_the_pipeline_without_cables(folder, run_try):
    (folder / "cables.csv").unlink()
    code, out = run_try(*FORGOT_ADD, "-o", "json")
    assert code == 2
    assert {item["level"] for item in json.loads(out)["consequences"] if item["consent"]} == {"unknown"}


def test_a_doubt_about_the_way_out_stops_the_pipeline(folder, run_try):
    write_routed_backups(folder, active=(FIRST, TO_FIREWALL))
    code, out = run_try(*NO_DEFAULT_ROUTE)
    assert (code, says_no_outage(out)) == (2, False)


def test_a_risk_passes_but_is_not_cleared(folder, run_try):
    write_routed_backups(folder, active=(FIRST, SECOND))
    code, out = run_try("core", f"interface {SECOND}", "shutdown")
    assert (code, says_no_outage(out)) == (0, False)


@pytest.mark.parametrize(
    ("name", "content", "is_needed"),
    [
        pytest.param("closet.txt", TOO_LARGE, True, id="large-text"),
        pytest.param("closet.cfg.gz", gzip.compress(b"hostname closet", mtime=0), True, id="packed"),
        pytest.param("closet.cfg", b"", True, id="empty"),
        pytest.param("closet.cfg", b"% Authorization failed.\n", True, id="refused"),
        pytest.param("closet", b"version 17.12\nservice timestamps\n", True, id="cut-off"),
        pytest.param("closet", b"Building configuration...\n\nCurrent conf", True, id="cut-off-before-version"),
        pytest.param("closet.cfg", b"! Image: Software: CAT9K_IOSXE\n!\nvers", True, id="cut-off-in-version"),
        pytest.param("closet.cfg", b"hostname closet\nvlan 10\n", True, id="cut-off-without-version"),
        pytest.param("hall.cfg", b'hostname "hall"\nvlan 10\n   untagged 1-24\n   exit\n', False, id="other-vendor"),
        pytest.param("floors.xlsx", b"PK\3\4 and no more", True, id="damaged-workbook"),
        pytest.param("floors.xls", b"\xd0\xcf", True, id="old-workbook"),
        pytest.param("diagram.pdf", b"%PDF" + TOO_LARGE, False, id="large-diagram"),
        pytest.param("ansible.cfg", b"[defaults]\n", False, id="other-settings"),
        pytest.param("phones.csv", b"name,number\nreception,100\n", False, id="other-table"),
        pytest.param("hall.cfg", TP_LINK.encode(), False, id="tp-link"),
    ],
)
def test_only_a_backup_or_a_sheet_that_is_skipped_fails(folder, run_try, name, content, is_needed):
    (folder / name).write_bytes(content)
    code, out = run_try(*NEW_VLAN)
    assert (code, says_no_outage(out), name in out.splitlines()[-1]) == (int(is_needed), not is_needed, is_needed)

    code, out = run_try("-o", "json")
    (skipped,) = json.loads(out)["skipped"]
    assert (code, skipped["file"], skipped["isNeeded"]) == (int(is_needed), str(folder / name), is_needed)


def cut_before(file, start):
    file.write_text(file.read_text().partition(start)[0])


@pytest.mark.parametrize(
    ("name", "start", "ticket"),
    [
        pytest.param("acc", "interface ", FORGOT_ADD, id="victim-without-ports"),
        pytest.param("acc", "c\nvtp", FORGOT_ADD, id="victim-in-its-name"),
        pytest.param("dist", "vlan 10", ("dist", "no vlan 10"), id="removal"),
        pytest.param("dist", " ip address 198.51", ("dist", "no interface Vlan10"), id="gateway-without-its-address"),
        pytest.param("acc", " switchport trunk", ("acc", "default interface Te1/1/1"), id="reset-port"),
        pytest.param("core", "ip route", NO_DEFAULT_ROUTE, id="removed-route"),
        pytest.param("dist", "router ", ("dist", "vlan 30", "exit", "no router ospf 1"), id="removal-after-a-new-vlan"),
        pytest.param("acc", "end", ("acc", "interface Te1/1/1", "switchport trunk native vlan 1"), id="default"),
    ],
)
def test_a_backup_that_is_cut_off_passes_no_change_that_can_disturb_traffic(folder, run_try, name, start, ticket):
    cut_before(folder / f"{name}.cfg", start)
    code, out = run_try(*ticket, "-o", "json")
    result = json.loads(out)
    assert (result["incomplete"], result["cutOff"]) == (True, [str(folder / f"{name}.cfg")])
    assert code == (2 if result["held"] else 1)

    code, out = run_try(*ticket)
    assert (code != 0, f"{name}.cfg" in out.splitlines()[-1]) == (True, True)


def test_a_sheet_is_not_blamed_for_the_ports_that_a_cut_off_backup_lacks(folder, run_try):
    (folder / "cables.csv").write_text("device,port,neighbor,neighbor port\ndist,Te1/0/3,acc,Te1/1/1\n")
    cut_before(folder / "dist.cfg", "vlan 10")
    code, out = run_try(*NEW_VLAN)
    assert (code, "dist: the text lacks its last line" in out) == (0, True)

    code, out = run_try("dist", "no vlan 10", "-o", "json")
    assert (code, json.loads(out)["cutOff"]) == (1, [str(folder / "dist.cfg")])

    out = run_try()[1]
    assert ("whole text of dist" in out, "a sheet with the columns" in out) == (True, False)


@pytest.mark.parametrize("switches", ["acc", "dist", "global"])
def test_a_backup_that_is_cut_off_passes_a_new_vlan_and_a_time_server(folder, run_try, switches):
    cut_before(folder / "acc.cfg", "interface ")
    code, out = run_try(switches, "vlan 30", "name printers", "ntp server 192.0.2.70", "end", "-o", "json")
    assert (code, json.loads(out)["incomplete"], json.loads(out)["cutOff"]) == (0, False, [])


@pytest.mark.parametrize(
    ("name", "old", "new", "code"),
    [
        pytest.param("dist", "allowed vlan 10,99", "allowed vlan 30", 2, id="outage-on-another"),
        pytest.param("dist", "vlan 10\n", "vlan 30\nvlan 10\n", 0, id="new-vlan-on-another"),
        pytest.param("acc", "vlan 10\n", "vlan 30\nvlan 10\n", 1, id="both-texts-cut-off"),
        pytest.param("acc", "name management\n", "name management\nend\n", 1, id="second-text-lacks-the-ports"),
    ],
)
def test_a_second_folder_is_not_cleared_against_a_backup_that_is_cut_off(folder, run_try, name, old, new, code):
    cut_before(folder / "acc.cfg", "interface ")
    after = shutil.copytree(folder, folder.parent / "after")
    file = after / f"{name}.cfg"
    file.write_text(file.read_text().replace(old, new, 1))
    assert run_try("--after", str(after))[0] == code


def test_a_hold_counts_before_a_skipped_file(folder, run_try):
    (folder / "closet.cfg").write_text("")
    code, out = run_try(*FORGOT_ADD)
    assert (code, "closet.cfg" in out.splitlines()[-1]) == (2, True)


def test_a_change_gets_two_lines_about_the_folder_and_those_that_bear_on_it(folder, run_try):
    text = (folder / "dist.cfg").read_text()
    (folder / "dist.cfg").write_text(text.replace("1/0/3\n", "1/0/3\n energywise importance 7\n"))
    (folder / "notes.txt").write_text("The closet was cleaned on Monday.\n")

    def read_head(*arguments):
        return run_try(*arguments)[1].partition("\n\n")[0]

    assert len(read_head(*NEW_VLAN).splitlines()) == 2
    assert [word in read_head(*FORGOT_ADD) for word in ("energywise", "notes.txt", "firewall")] == [True, False, False]
    assert all(word in read_head(*NEW_VLAN, "-o", "wide") for word in ("energywise", "notes.txt", "firewall"))
