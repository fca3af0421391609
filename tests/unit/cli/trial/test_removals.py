"""`gitops-ctl try` with removals that the model cannot clear, and `ticket` with a line that was not read."""

import json
import shutil
import subprocess

import pytest

from gitops_ctl.api.names import ANNOTATION_TEXT_ONLY
from gitops_ctl.cli.main import run
from gitops_ctl.cli.trial.command import EXAMPLE_FOLDER
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, read_ticket
from gitops_ctl.devices.drivers.iosxe.config.tickets.unread import is_harmless_line
from gitops_ctl.devices.drivers.iosxe.config.tickets.unsendable import find_unsendable
from gitops_ctl.workflows.tickets.facts import CheckoutFacts
from tests.support.devices.consequences.campus import enter

pytestmark = pytest.mark.ci

GLBP = " glbp 10 ip 10.0.10.254\n"
ENTRY = " 30 permit ip any any frobnicate\n"
ENERGY = "energywise importance 7\n"
UNREAD = f"{ENERGY}ip access-list extended SPARE\n 10 permit ip any any\n{ENTRY}interface Vlan10\n{GLBP}"


@pytest.fixture(scope="module")
def cache(tmp_path_factory):
    return tmp_path_factory.mktemp("cache")


@pytest.fixture
def folder(tmp_path, monkeypatch, cache):
    monkeypatch.setenv("XDG_CACHE_HOME", str(cache))
    folder = shutil.copytree(EXAMPLE_FOLDER, tmp_path / "backups")
    edit(folder / "dist-1.cfg", "interface Vlan10\n", UNREAD)
    return folder


def edit(file, old, new):
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new, 1))


def list_held(capsys, *arguments):
    code = run(["try", *map(str, arguments), "-o", "json"])
    held = [item["effect"] for item in json.loads(capsys.readouterr().out)["consequences"] if item["consent"]]
    assert code == (2 if held else 0)
    return held


@pytest.mark.parametrize(
    ("ticket", "held"),
    [
        (("interface Vlan10", "no glbp 10 ip 10.0.10.254"), ["RemovalUnproven"]),
        (("ip access-list extended SPARE", "no 30"), ["RemovalUnproven"]),
        (("ip access-list extended SPARE", "no 3"), []),
        (("no ip access-list extended SPARE",), []),
        (("no ip access-list extended SPA",), []),
        (("no energywise importance",), []),
    ],
)
def test_a_ticket_that_removes_an_unread_line_is_held_unless_that_is_harmless(folder, capsys, ticket, held):
    assert list_held(capsys, folder, "dist-1", *ticket) == held


@pytest.mark.parametrize(
    ("text", "held"),
    [(GLBP, ["RemovalUnproven"]), (ENERGY, []), (UNREAD.partition("interface")[0].removeprefix(ENERGY), [])],
    ids=["needed", "harmless", "with its unused list"],
)
def test_a_second_text_that_lacks_an_unread_line_is_judged_alike(folder, capsys, text, held):
    candidate = shutil.copytree(folder, folder.with_name("candidate"))
    edit(candidate / "dist-1.cfg", text, "")

    assert list_held(capsys, folder, "--after", candidate) == held


@pytest.mark.parametrize(
    ("line", "is_harmless"),
    [("service pad", True), ("service instance 10 ethernet", False), ("service-policy type inspect OUT", False)],
)
def test_a_forwarding_setting_is_not_harmless_for_its_first_word(line, is_harmless):
    assert is_harmless_line((line,)) is is_harmless


def test_a_no_that_repeats_a_default_is_a_change_if_the_backup_has_its_line(folder, capsys):
    edit(folder / "dist-1.cfg", ENERGY, "vstack\n")

    assert run(["try", str(folder), "dist-1", "no vstack", "-o", "json"]) == 0
    (device,) = json.loads(capsys.readouterr().out)["devices"]
    assert ([line.split()[:2] for line in device["notJudged"]], device["notes"]) == ([["-", "vstack"]], [])


@pytest.mark.parametrize("has_cables", [True, False])
def test_a_known_cable_to_a_switch_that_is_not_managed_lifts_no_hold(folder, capsys, has_cables):
    for name in ("access-1.cfg", "access-2.cfg", *([] if has_cables else ["cables.csv"])):
        (folder / name).unlink()

    assert list_held(capsys, folder, "dist-1", "interface Te1/0/1", "switchport trunk allowed vlan 40") == [
        "FarEndUnknown"
    ]


@pytest.mark.parametrize(
    "ticket",
    [
        ("interface Te1/0/1", "switchport trunk allowed vlan add 30"),
        ("router bgp 64500", "neighbor 10.0.255.1 remote-as 64501"),
    ],
)
def test_an_addition_leaves_nothing_to_check_although_no_cable_is_known(folder, capsys, ticket):
    (folder / "cables.csv").unlink()

    assert run(["try", str(folder), "dist-1", *ticket]) == 0
    assert capsys.readouterr().out.splitlines()[-1].startswith("No outage")


@pytest.mark.parametrize(("line", "is_refused"), [("no 30", True), ("no 40", False), ("no 10", False)])
def test_a_ticket_is_refused_for_a_line_that_onboard_has_seen_and_left_out(tmp_path, line, is_refused):
    metadata = {"name": "dist-1", "annotations": {ANNOTATION_TEXT_ONLY: f"ip access-list extended SPARE\n{ENTRY}"}}
    device = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata}
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    (tmp_path / "device.yaml").write_text(json.dumps(device))
    data = enter({}, "ip access-list extended SPARE; 10 permit ip any any")
    result = apply_ticket(data, read_ticket(f"ip access-list extended SPARE\n{line}"), None)

    found = find_unsendable(data, result, lambda: CheckoutFacts(tmp_path).read("dist-1"))
    assert [typed.number for typed, _ in (found.problems if found else ())] == ([2] if is_refused else [])
