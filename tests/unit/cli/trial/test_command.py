"""`gitops-ctl try`, on copies of the example folder."""

import json
import re
import shutil
import socket
from types import SimpleNamespace

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.cli.trial.command import EXAMPLE_FOLDER
from gitops_ctl.workflows.trial import reading
from tests.support.devices.config.backups import SECRETS, build_text

pytestmark = pytest.mark.ci

FORGOT_ADD = ("dist-1", "interface Te1/0/2", "switchport trunk allowed vlan 30")
CUT_OFF = [("access-2", "GatewayLost", 10), ("access-2", "GatewayLost", 20), ("access-2", "ManagementLost", 99)]
SPARE = "interface TenGigabitEthernet{}\n switchport mode trunk\n"


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.chdir(tmp_path)
    return shutil.copytree(EXAMPLE_FOLDER, tmp_path / "backups")


@pytest.fixture
def candidate(folder):
    return shutil.copytree(folder, folder.with_name("candidate"))


@pytest.fixture
def try_json(folder, capsys):
    def run_try(*arguments, code):
        assert run(["try", str(folder), *map(str, arguments), "-o", "json"]) == code
        printed = capsys.readouterr()
        return printed.err if code == 1 else json.loads(printed.out)

    return run_try


def edit(file, old, new):
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new, 1))


def list_outages(result):
    return [
        (item["device"], item["effect"], item["vlan"]) for item in result["consequences"] if item["level"] == "outage"
    ]


def read_place(place):
    file, _, number = place.rpartition(":")
    with open(file) as stream:
        return stream.read().splitlines()[int(number) - 1].strip()


@pytest.mark.quick
def test_the_example_shows_an_outage_without_a_socket_or_a_file_outside_the_cache(folder, capsys, monkeypatch):
    monkeypatch.setattr(socket, "socket", None)
    before = set(folder.parent.rglob("*"))

    assert run(["try", "example", *FORGOT_ADD]) == 2

    out = capsys.readouterr().out
    assert "   switchport trunk allowed vlan 30\n" in out
    assert "outage: access-2" in out
    assert {file.relative_to(folder.parent).parts[0] for file in set(folder.parent.rglob("*")) - before} == {"cache"}


def test_a_cause_is_the_line_of_the_ticket(folder, try_json):
    ticket = folder.with_name("ticket.txt")
    ticket.write_text("conf t\nvlan 40\ninterface Te1/0/2\n switchport trunk allowed vlan 30\n description closet\n")
    result = try_json("DIST-1", "-f", ticket, code=2)

    assert list_outages(result) == CUT_OFF
    assert {item["cause"]["place"] for item in result["consequences"]} == {f"{ticket}:4"}
    assert "vlan 40" in result["devices"][0]["commands"]


def test_a_cause_that_the_ticket_lacks_is_the_line_of_the_text(try_json):
    result = try_json("access-1", "ip arp inspection vlan 10", "ip dhcp snooping", "ip dhcp snooping vlan 10", code=2)
    causes = [item["cause"] for item in result["consequences"] if item["cause"]["interface"]]
    assert {read_place(cause["place"]) for cause in causes} == {"interface TenGigabitEthernet1/1/1"}


def test_a_sound_change_exits_with_0(try_json):
    result = try_json("dist-1,access-2", "vlan 40", "name cameras", code=0)
    assert (result["outage"], result["consequences"]) == (False, [])
    assert [item["commands"] for item in result["devices"]] == [["vlan 40", " name cameras"]] * 2


@pytest.mark.parametrize(
    ("arguments", "named"),
    [
        (("dist1", "vlan 40"), "did you mean dist-1?"),
        (("dist-1", "vlan 40", "nonsense"), "line 2"),
        (("dist-1", "interface Vlan40", "ip address 10.0.40.0 255.255.255.0"), "line 2"),
        (("dist-1", "vlan 40", "--after", "."), "not both"),
    ],
)
def test_an_error_exits_with_1(try_json, arguments, named):
    assert named in try_json(*arguments, code=1)


def test_a_second_folder_gives_the_verdict_of_the_ticket(candidate, try_json):
    edit(
        candidate / "dist-1.cfg",
        "access-2\n switchport trunk allowed vlan 10,20,99",
        "access-2\n switchport trunk allowed vlan 30",
    )
    (candidate / "access-1.cfg").unlink()
    result = try_json("--after", candidate, code=2)

    assert list_outages(result) == CUT_OFF
    assert read_place(result["consequences"][0]["cause"]["place"]) == "switchport trunk allowed vlan 30"
    assert [item["name"] for item in result["devices"]] == ["dist-1"]
    assert "access-1" in result["notes"][0]


def test_a_line_that_the_second_text_lacks_is_found_in_the_first(folder, candidate, try_json):
    edit(candidate / "dist-1.cfg", "vlan 20\n name phones\n", "vlan 21\n")
    edit(candidate / "dist-1.cfg", "hostname dist-1", "hostname core-1")
    (candidate / "cables.csv").unlink()
    place = try_json("--after", candidate, code=2)["consequences"][0]["cause"]["place"]
    assert (place.startswith(str(folder)), read_place(place)) == (True, "vlan 20")


def test_a_changed_line_without_data_is_named_as_not_judged(candidate, try_json):
    edit(candidate / "access-1.cfg", "ip default-gateway", "energywise importance 7\nip default-gateway")
    (device,) = try_json("--after", candidate, code=0)["devices"]
    assert [line.split()[:2] for line in device["notJudged"]] == [["+", "energywise"]]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("dist-1.cfg", "% Authorization failed.\n"),
        ("DIST-1.txt", "% Authorization failed.\n"),
        ("dist-1.cfg", "version 17.12\nhostname dist-1\nvlan 10\n"),
    ],
)
def test_a_second_text_that_cannot_be_read_or_is_cut_off_is_refused(candidate, try_json, name, text):
    (candidate / "dist-1.cfg").unlink()
    (candidate / name).write_text(text)
    assert name in try_json("--after", candidate, code=1)


@pytest.mark.parametrize("row", ["dist-1,Te1/0/22,access-2,Te1/1/1", "dist1,Te1/0/2,acces-2,Te1/1/1"])
def test_a_mistyped_row_does_not_make_its_trunks_spare(folder, try_json, row):
    edit(folder / "cables.csv", "dist-1,Te1/0/2,access-2,Te1/1/1", row)
    result = try_json(*FORGOT_ADD, code=2)
    assert result["portsWithoutLink"] == []
    assert {item["level"] for item in result["consequences"]} == {"unknown"}


@pytest.mark.parametrize("cell", ["", '""""'])
def test_an_empty_cell_or_a_ditto_mark_is_the_switch_above(folder, try_json, cell):
    edit(folder / "cables.csv", "dist-1,Te1/0/2,", f"{cell},Te1/0/2,")
    assert list_outages(try_json(*FORGOT_ADD, code=2)) == CUT_OFF


def test_a_cable_of_the_second_folder_counts(folder, candidate, try_json):
    for own in (folder, candidate):
        state = " shutdown\n" if own is folder else ""
        edit(own / "dist-1.cfg", "interface Vlan10", f"{SPARE.format('1/0/3')}{state}interface Vlan10")
        edit(own / "access-2.cfg", "interface Vlan99", f"{SPARE.format('1/1/2')}{state}interface Vlan99")
    edit(candidate / "dist-1.cfg", " description access-2\n", " shutdown\n")
    assert {item["level"] for item in try_json("--after", candidate, code=2)["consequences"]} == {"unknown"}

    edit(candidate / "cables.csv", "dist-1,Te1/0/24", "dist-1,Te1/0/3,access-2,Te1/1/2\ndist-1,Te1/0/24")
    assert "unknown" not in {item["level"] for item in try_json("--after", candidate, code=0)["consequences"]}


def test_without_a_change_it_lists_the_mistakes_between_devices(folder, try_json):
    assert try_json(code=0)["mistakes"] == []
    edit(folder / "access-2.cfg", "10.0.99.12", "10.0.99.11")
    (mistake,) = try_json(code=0)["mistakes"]
    assert (mistake["device"], read_place(mistake["place"])) == ("access-2", "ip address 10.0.99.11 255.255.255.0")


@pytest.mark.parametrize("planned", ["", "dist-1,Te1/0/3,access-2,Te1/1/2,Planned\n"])
def test_a_spare_trunk_or_a_planned_cable_hides_no_outage(folder, try_json, planned):
    edit(folder / "dist-1.cfg", "interface Vlan10", f"{SPARE.format('1/0/3')}interface Vlan10")
    edit(folder / "access-2.cfg", "interface Vlan99", f"{SPARE.format('1/1/2')}interface Vlan99")
    edit(folder / "cables.csv", "dist-1,Te1/0/24", f"{planned}dist-1,Te1/0/24")
    result = try_json(*FORGOT_ADD, code=2)

    assert list_outages(result) == CUT_OFF
    assert [(item["device"], item["interface"][-5:]) for item in result["portsWithoutLink"]] == [
        ("access-2", "1/1/2"),
        ("dist-1", "1/0/3"),
    ]


def test_a_sheet_counts_although_no_switch_runs_cdp(folder, try_json):
    edit(folder / "dist-1.cfg", "ip routing", "ip routing\nno cdp run")
    result = try_json(*FORGOT_ADD, code=2)
    assert (list_outages(result), result["cablingProblems"]) == (CUT_OFF, [])


def test_switchport_host_on_an_uplink_is_an_outage(try_json):
    assert list_outages(try_json("dist-1", "interface Te1/0/2", "switchport host", code=2)) == CUT_OFF


def test_what_was_not_read_and_the_missing_cables_are_named(folder, try_json):
    (folder / "cables.csv").unlink()
    (folder / "notes.txt").write_text("dist-1 Te1/0/1 was cleaned on Monday\n")
    edit(folder / "dist-1.cfg", "ip routing", "ip routing\nenergywise importance 7")
    result = try_json(*FORGOT_ADD, code=2)

    assert result["withoutCables"] == ["access-1", "access-2", "dist-1"]
    assert [item["file"] for item in result["skipped"]] == [str(folder / "notes.txt")]
    assert [line["line"] for item in result["backups"] for line in item["leftOut"]] == [8]
    assert {item["level"] for item in result["consequences"]} == {"unknown"}


def test_a_second_run_reads_only_the_changed_text_and_no_secret_is_kept_or_shown(folder, try_json, monkeypatch):
    (folder / "other.cfg").write_text(build_text("other"))
    first = try_json("other", "username noc secret tulip-field", code=0)
    stored = b"".join(file.read_bytes() for file in folder.with_name("cache").rglob("*.json"))
    assert b"Mgmt-vrf" in stored
    assert [secret for secret in (*SECRETS, "tulip-field") if secret in f"{stored}{first}"] == []

    read = []
    plan_twin = reading.plan_twin
    monkeypatch.setattr(reading, "plan_twin", lambda backup: read.append(backup.name) or plan_twin(backup))
    assert try_json("other", "username noc secret tulip-field", code=0) == first
    edit(folder / "access-1.cfg", "name desks", "name users")
    try_json(code=0)
    assert read == ["access-1"]


def test_an_interruption_another_folder_and_a_new_timestamp_lose_nothing(folder, monkeypatch):
    read = []
    plan_twin = reading.plan_twin

    def interrupt_the_third(backup):
        read.append(backup.name)
        if len(read) == 3:
            raise KeyboardInterrupt
        return plan_twin(backup)

    monkeypatch.setattr(reading, "plan_twin", interrupt_the_third)
    edit(folder / "access-1.cfg", "\nend", "\nfrobnicate\nend")
    shown = []
    progress = SimpleNamespace(update=lambda text, done, total: shown.append(done))
    with pytest.raises(KeyboardInterrupt):
        reading.FolderReader(progress).read(folder)
    before = reading.FolderReader(progress).read(folder).switches["access-1"]

    night = shutil.copytree(folder, folder.with_name("night"))
    edit(night / "access-1.cfg", "version ", "! Last configuration change at 02:00:00 UTC Tue Jan 5 2027\nversion ")
    after = reading.FolderReader(progress).read(night).switches["access-1"]

    assert read == ["access-1", "access-2", "dist-1", "dist-1"]
    assert shown == [0, 1, 2, 0, 1]
    assert after.origins == [(key, line + 1) for key, line in before.origins]
    numbered = dict(enumerate((night / "access-1.cfg").read_text().split("\n"), start=1))
    assert numbered[after.summary.left_out[-1].number] == "frobnicate"


def list_levels(result):
    return [(item["level"], item["device"]) for item in result["consequences"]]


def test_a_vtp_server_loses_a_vlan_that_its_text_does_not_show(folder, try_json):
    text = (folder / "dist-1.cfg").read_text()
    edit(folder / "dist-1.cfg", text[text.index("vlan 10\n") : text.index("interface ")], "")
    edit(folder / "dist-1.cfg", "vtp mode transparent\n", "")

    assert ("access-2", "GatewayLost", 10) in list_outages(try_json("dist-1", "no vlan 10", code=2))
    assert try_json("dist-1", "no vlan 777", code=0)["consequences"] == []


@pytest.mark.parametrize(
    ("lines", "levels"),
    [
        (("interface Gi0/1", "shutdown"), [("unknown", "other")]),
        (("no vlan 10",), [("unknown", "other")]),
        (("interface Gi0/1", "description uplink"), []),
    ],
)
def test_a_change_of_a_port_whose_switchport_lines_are_not_read_is_unknown(folder, try_json, lines, levels):
    port = "interface GigabitEthernet0/1\n switchport mode private-vlan trunk promiscuous\n"
    (folder / "other.cfg").write_text(f"version 17.15\nhostname other\nvtp mode transparent\nvlan 10\n{port}end\n")

    assert list_levels(try_json("other", *lines, code=2 if levels else 0)) == levels


@pytest.mark.parametrize("ticket", [FORGOT_ADD, ("dist-1", "interface Vlan10", "shutdown")])
def test_the_ports_of_iol_give_the_verdict_of_any_others(folder, try_json, ticket):
    def rename(text):
        text = re.sub(r"(?:TenGigabitEthernet|Te)1/([01])/", r"Ethernet\1/", text)
        return text.replace("GigabitEthernet1/0/", "Ethernet2/")

    outages = list_outages(try_json(*ticket, code=2))
    for file in folder.iterdir():
        file.write_text(rename(file.read_text()))
    result = try_json(*map(rename, ticket), code=2)

    assert list_outages(result) == outages
    assert [line for item in result["backups"] for line in item["leftOut"]] == []


@pytest.mark.parametrize(
    ("line", "levels"), [("transport input telnet", [("unknown", "access-1")]), ("exec-timeout 5 0", [])]
)
def test_a_change_that_may_lock_people_out_is_named(folder, try_json, line, levels):
    edit(folder / "access-1.cfg", "\nend", "\nline vty 0 4\n transport input ssh\nend")

    assert list_levels(try_json("access-1", "line vty 0 4", line, code=2 if levels else 0)) == levels


def test_the_type_of_the_far_end_is_its_role(folder, try_json):
    edit(folder / "cables.csv", "role\n", "Far end type\n")
    edit(folder / "cables.csv", "firewall,port1,firewall", "nas,eth0,server")

    assert [item["role"] for item in try_json(code=0)["otherNeighbors"]] == ["Host"]


PASSIVE = " passive-interface default\n no passive-interface TenGigabitEthernet1/1/1\n"
PROCESSES = {"ospf": " network 10.0.0.0 0.0.255.255 area 0\n", "eigrp": " network 10.0.0.0 0.0.255.255\n"}
STRANDED = ("acc", "TrafficLost", 210)


def write_routed_pair(folder, protocol, passive=PASSIVE):
    """Two switches of 17.12 with two routed links. With `PASSIVE`, only the first link has neighbors."""
    shutil.rmtree(folder)
    folder.mkdir()
    for host, (name, vlan) in enumerate((("core", 60), ("acc", 210)), 1):
        links = "".join(
            f"interface TenGigabitEthernet1/1/{link}\n no switchport\n ip address 10.0.{link}.{host} 255.255.255.252\n"
            for link in (1, 2)
        )
        (folder / f"{name}.cfg").write_text(
            f"version 17.12\nhostname {name}\nip routing\nvlan {vlan}\n{links}"
            f"interface GigabitEthernet1/0/1\n switchport access vlan {vlan}\n switchport mode access\n"
            f"interface Vlan{vlan}\n ip address 10.0.{vlan}.1 255.255.255.0\n ip helper-address 10.0.60.10\n"
            f"router {protocol} 1\n{passive}{PROCESSES[protocol]}end\n"
        )
    heading = (EXAMPLE_FOLDER / "cables.csv").read_text().splitlines()[0]
    (folder / "cables.csv").write_text(f"{heading}\ncore,Te1/1/1,acc,Te1/1/1\ncore,Te1/1/2,acc,Te1/1/2\n")


@pytest.mark.parametrize("protocol", PROCESSES)
def test_a_link_that_is_passive_by_default_is_no_second_way(folder, try_json, protocol):
    write_routed_pair(folder, protocol)

    assert STRANDED in list_outages(try_json("acc", "interface Te1/1/1", "shutdown", code=2))
    assert STRANDED in list_outages(try_json("acc", f"router {protocol} 1", "passive-interface Te1/1/1", code=2))
    assert not list_outages(try_json("acc", "interface Te1/1/2", "shutdown", code=0))


@pytest.mark.parametrize("line", ["no passive-interface Te1/1/2", "no passive-interface default"])
def test_a_ticket_can_wake_a_link_that_is_passive_by_default(folder, try_json, line):
    write_routed_pair(folder, "ospf")
    edit(folder / "core.cfg", PASSIVE, "")

    result = try_json("acc", "router ospf 1", line, "interface Te1/1/1", "shutdown", code=0)
    assert not list_outages(result)
    # Only the `no` form of the default can be sent.
    assert len(result["devices"][0]["notes"]) == ("default" not in line)


def test_a_second_folder_that_only_adds_the_passive_default_is_an_outage(folder, candidate, try_json):
    write_routed_pair(folder, "ospf", passive="")
    write_routed_pair(candidate, "ospf", passive=" passive-interface default\n")

    assert STRANDED in list_outages(try_json("--after", candidate, code=2))
