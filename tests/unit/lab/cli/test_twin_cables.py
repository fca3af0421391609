"""The cables of twins, from the files to what the drivers read."""

import openpyxl
import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.operational.parser import parse_connectivity
from gitops_ctl.lab.cli.backups import connect_twin, load_twins
from gitops_ctl.lab.devices.server import build_devices
from gitops_ctl.lab.devices.state import LabPlan
from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from gitops_ctl.lab.simulators.iosxe.models import build_operational_data

pytestmark = pytest.mark.ci
GI = "GigabitEthernet1/0/"
CDP = "Device ID  Local Intrfce  Holdtme  Capability  Platform  Port ID\n"
LLDP = "Device ID  Local Intf  Hold-time  Capability  Port ID\n"
ONE_CABLE = (("sw1", f"{GI}1", "sw2", f"{GI}2"),)


def build_text(name, more=""):
    ports = "".join(f"interface {GI}{number}\n" for number in range(1, 5))
    return f"version 17.15\nhostname {name}\n{ports}{more}end\n"


def load(folder, files):
    for name, text in ({"sw1.cfg": build_text("sw1"), "sw2.cfg": build_text("sw2")} | files).items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    return load_twins(folder)


def start_twins(twins, cabling):
    return build_devices(LabPlan(tuple(connect_twin(twin, cabling) for twin in twins), "", "", cables=cabling.cables))


def read_neighbors(switch):
    reading = parse_connectivity(tuple(build_operational_data(switch.observe())))
    return [(item.interface, item.id, item.remote_interface, item.role) for item in reading.value.neighbors]


def test_twins_report_both_cables_and_other_neighbors_while_the_port_is_up(tmp_path):
    rows = (
        "sw2.example.net  Gig 1/0/1  150  S I  C9300  Gig 1/0/2\nsw2.example.net  Gig 1/0/2  150  S I  C9300  Gig 1/0/1\n"
        "edge  Gig 1/0/3  150  R  C8200  Gig 0/0/1\nSEP1  Gig 1/0/4  150  H P  IP Phone  Port 1\n"
    )
    twins, cabling, _ = load(tmp_path, {"sw1.cfg": f"{build_text('sw1')}sw1#sh cdp ne\n{CDP}{rows}"})
    first, second = start_twins(twins, cabling)

    assert read_neighbors(first) == [
        (f"{GI}4", "SEP1", "Port 1", "Phone"),
        (f"{GI}3", "edge", "GigabitEthernet0/0/1", "Network"),
        (f"{GI}1", "sw2", f"{GI}2", "Network"),
        (f"{GI}2", "sw2", f"{GI}1", "Network"),
    ]
    enter_commands(first, ["interface Gi1/0/1", "shutdown", "interface Gi1/0/3", "shutdown"], user="console")
    assert [row[0] for row in read_neighbors(first)] == [f"{GI}4", f"{GI}2"]
    assert read_neighbors(second) == [(f"{GI}1", "sw1", f"{GI}2", "Network")]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("sw1_cdp.txt", f"{CDP}SW2  Gig 1/0/1  150  S  C9300  Gig 1/0/2\n"),
        (
            "tour.log",
            f"sw1#sh lldp n\n{LLDP}sw2 Gi1/0/1 120 B Gi1/0/2\nsw2>sh lldp n\n{LLDP}sw1 Gi1/0/2 120 B Gi1/0/1\n",
        ),
        ("cables.csv", "device,port,neighbor,neighbor port\nsw1,Gi1/0/1,sw2,gi 1/0/2\n"),
        ("cables.csv", "Cables\n\nDevice B;Device A;Port A;Port B;Length\nsw2;sw1;G1/0/1;Gi1/0/2;3\n;;;;\n"),
        ("cables.csv", "ID,Label,Termination A,Termination B,Device A,Device B\n7,,Gi1/0/1,Gi1/0/2,sw1,sw2\n"),
        ("cables.csv", "Device,Interface,Connected Device,Connected Interface\r\nSW1,Gi1/0/1,Sw2,Gi1/0/2\r\n"),
        ("cables.csv", "Distribution Switch,Access Switch,Access Port,Distribution Port\nsw1,sw2,Gi1/0/2,Gi1/0/1\n"),
        ("cables.csv", "Switch,Port No.,Connected To,Remote Port\nsw1,1/0/1,sw2.example.net,1/0/2\nsw1,1/0/3,spare\n"),
        ("cables.csv", "Nr;Ger\u00e4t;Anschluss;Kabel;Gegenstelle;Anschluss\n1;sw1;Gi1/0/1;Cat6;sw2;Gi1/0/2\n"),
        ("cables.csv", "From,To,Status\nsw1 Gi1/0/1,sw2:Gi1/0/2,Connected\n"),
        ("cables.csv", "Switch,Port,Description,Peer,Peer Port\nsw1,Gi1/0/1,sw2,sw2,Gi1/0/2\n"),
        ("map.md", "# Core\n\n| SW1 Interface | SW2 Interface | Channel |\n|---|---|---|\n| G1/0/1 | G1/0/2 | Po1 |\n"),
        ("cables.txt", "sw2 Gi1/0/2 sw1 Gi1/0/1\n"),
    ],
)
def test_a_file_beside_the_backups_gives_a_cable(tmp_path, name, text):
    _, cabling, report = load(tmp_path, {name: text})
    assert (cabling.cables, cabling.problems, report["skipped"]) == (ONE_CABLE, [], [])


def test_a_cut_name_of_two_twins_is_settled_by_the_far_end(tmp_path):
    names = [f"building-seven-access-{number}" for number in (1, 2)]
    files = {name: build_text(name) for name in names}
    files["sw1.lldp"] = f"{LLDP}building-seven-accesGi1/0/1 120 B Gi1/0/4\nbuilding-seven-accesGi1/0/2 120 B Gi1/0/4\n"
    files["tour.log"] = f"{names[1]}#show lldp neighbors\n{LLDP}sw1 Gi1/0/4 120 B Gi1/0/1\n"
    _, cabling, _ = load(tmp_path, files)

    assert cabling.cables == ((names[1], f"{GI}4", "sw1", f"{GI}1"),)
    assert [(item.line, item.reason) for item in cabling.problems] == [(3, "SeveralTwins")]


def test_each_line_without_effect_is_named(tmp_path):
    rows = ["sw1,Gi1/0/1,sw2,Gi1/0/3", "sw1,Gi1/0/9,sw2,Gi1/0/4", "a,e1,b,e1", "sw1,Gi1/0/2", "sw3,Gi1/0/4,fw,port1"]
    files = {
        "sw3.cfg": build_text("sw3", " shutdown\n"),
        "sw1.cdp": f"{CDP}sw2  Gig 1/0/1  150  S  C9300  Gig 1/0/2\n",
        "cables.csv": "\n".join(["from,from port,to,to port", *rows]),
    }
    _, cabling, report = load(tmp_path, files)

    assert cabling.cables == ONE_CABLE
    assert [(item["line"], item["reason"]) for item in report["cablingProblems"]] == [
        (2, "Contradiction"),
        (3, "NoPort"),
        (4, "NoTwin"),
        (5, "Unreadable"),
        (6, "NotReported"),
    ]


@pytest.mark.parametrize(
    "text",
    [
        "Switch,Port,Patched to,Notes\nsw1,Gi1/0/3,fw,new\n",
        "Firewall,Firewall Port,Switch,Switch Port\nfw,port1,sw1,Gi1/0/3\n",
        "7,sw1,Gi1/0/3,fw,eth0\n",
    ],
)
def test_the_far_end_may_be_any_device(tmp_path, text):
    _, cabling, _ = load(tmp_path, {"cables.csv": text})
    assert [(name, item.port, item.name) for name, own in cabling.outside.items() for item in own] == [
        ("sw1", f"{GI}3", "fw")
    ]


def test_a_workbook_gives_the_cables_of_its_visible_sheets_with_merged_cells(tmp_path):
    workbook = openpyxl.Workbook()
    workbook.active.append(["Cabling of the north site"])
    sheet = workbook.create_sheet()
    sheet.append(["Switch", "Port", "Connected To", "Remote Port", "Role"])
    sheet.append(["sw1", "Gi1/0/1", "sw2", "Gi1/0/2"])
    sheet.append([None, "Gi1/0/3", "fw", 1, "Firewall"])
    sheet.merge_cells("A2:A3")
    old = workbook.create_sheet()
    old.append(["sw1", "Gi1/0/4", "sw2", "Gi1/0/4"])
    old.sheet_state = "hidden"
    workbook.save(tmp_path / "cables.xlsx")
    _, cabling, report = load(tmp_path, {"damaged.xlsx": "PK", "assets.csv": "name,serial\nsw1,FOC1\n"})

    assert (cabling.cables, cabling.problems) == (ONE_CABLE, [])
    assert [(item.port, item.name, item.capability) for item in cabling.outside["sw1"]] == [(f"{GI}3", "fw", "Router")]
    assert [item["file"] for item in report["skipped"]] == [
        str(tmp_path / name) for name in ("assets.csv", "damaged.xlsx")
    ]


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("Switch,Port,VLAN,Description\nsw1,Gi1/0/1,10,desk\n", "line 2: no column has the device at the other end"),
        (
            "device,port,neighbor,neighbor port\nsw1,Gi1/0/1,sw2,Gi9/0/9\n",
            "line 2: the configuration of sw2 has no port",
        ),
    ],
)
def test_a_sheet_that_names_a_port_and_gives_no_cable_is_refused(tmp_path, text, reason):
    with pytest.raises(Refused, match=reason) as raised:
        load(tmp_path, {"cables.csv": text})
    assert raised.value.subject == str(tmp_path / "cables.csv")


@pytest.mark.parametrize(
    ("status", "is_path", "reasons"),
    [
        ("Decommissioning", True, []),
        ("Planned", False, ["NotConnected"]),
        ("planned (Q3)", False, ["NotConnected"]),
        ("Not connected", False, ["NotConnected"]),
        ("Noted", True, ["UnknownStatus"]),
    ],
)
def test_the_status_decides_whether_a_cable_is_a_path(tmp_path, status, is_path, reasons):
    text = f"Device A,Termination A,Device B,Termination B,Status\nsw1,Gi1/0/1,sw2,Gi1/0/2,{status}\n"
    _, cabling, _ = load(tmp_path, {"cables.csv": text})

    assert cabling.cables == (ONE_CABLE if is_path else ())
    assert cabling.unlinked == ({} if is_path else {"sw1": [f"{GI}1"], "sw2": [f"{GI}2"]})
    assert [item.reason for item in cabling.problems] == reasons


@pytest.mark.parametrize(
    ("name", "text", "unlinked"),
    [
        ("cables.csv", "sw1,Gi1/0/1,sw2,Gi1/0/2\n", [f"{GI}5"]),
        ("sw1.cdp", f"{CDP}sw2  Gig 1/0/1  150  S  C9300  Gig 1/0/2\n", []),
    ],
)
def test_only_a_sheet_takes_the_link_of_a_trunk_without_portfast_or_hosts(tmp_path, name, text, unlinked):
    extras = {5: "", 6: " spanning-tree portfast trunk\n", 7: "", 8: " channel-group 1 mode active\n"}
    trunks = "".join(f"interface {GI}{number}\n switchport mode trunk\n{extra}" for number, extra in extras.items())
    files = {
        "sw1.cfg": build_text("sw1", f"interface Port-channel1\n switchport mode trunk\n{trunks}"),
        "sw1.mac": "  10    0000.5e00.5301    DYNAMIC     Gi1/0/7\n  20    0000.5e00.5302    DYNAMIC     Po1\n",
        name: text,
    }
    twins, cabling, report = load(tmp_path, files)

    assert (cabling.unlinked.get("sw1", []), report["skipped"]) == (unlinked, [])
    assert cabling.learned == {"sw1": {f"{GI}7": [10], "Port-channel1": [20]}}
    ports = start_twins(twins, cabling)[0].observe()["interfaces"]
    assert [port["name"] for port in ports if port["oper"] != "up" and port["name"].startswith(GI)] == unlinked
