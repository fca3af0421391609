"""The commands of docs/howto/try.md for backups, from an installed wheel, and a replacement of a twin."""

import re

import pytest

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.lab.devices.example import EXAMPLE_PASSWORD
from tests.support.cli.installed import ROOT
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.site import open_empty_site
from tests.support.devices.config import backups

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

SECTION = (ROOT / "docs/howto/try.md").read_text().split("## Rehearse on your backups\n")[1].split("\n## ")[0]
FILES = {
    "access-1": backups.save_as_oxidized(backups.build_text("access-1")),
    "configs/access-2": backups.save_as_rancid(backups.build_text("access-2", release="17.9", number=2)),
    "putty.log": backups.save_as_terminal_log(
        backups.build_text("access-3", number=3).replace(
            "ip routing", "ip routing\ninterface GigabitEthernet1/0/9\n ip access-group UNDEFINED in"
        )
    ),
    "iol.cfg": "version 17.12\nhostname R1\ninterface Ethernet0/0\n description core\nredundancy-mode unknown\nend\n",
    "n9k": "version 10.4(5) Bios:version 01.09\nhostname n9k\n",
}


def test_five_commands_lead_from_backups_to_a_ticket_on_the_twins(wheel_programs, tmp_path):
    for name, text in FILES.items():
        (tmp_path / "backups" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "backups" / name).write_text(text)
    terminal = open_terminal(tmp_path, programs=wheel_programs, typed="y\n" * 4)

    with open_empty_site(terminal) as site:
        printed = [site.terminal.execute("bash", "-c", line) for line in re.findall(r"^\$ (.*)", SECTION, re.MULTILINE)]

        assert len(printed) == 5
        assert "n9k" in printed[0].err
        assert " name printers" in site.read_lab_switch("access-1")
        assert " name printers" not in site.read_lab_switch("access-2")
        assert "r1" in site.run("search", "description core").out
        everything = "".join(done.out + done.err for done in printed) + site.enter("git log --patch")
        assert [secret for secret in backups.SECRETS if secret in everything] == []

        site.run("lab", "replace", "r1")
        site.terminal.environment[PASSWORD_VARIABLE] = EXAMPLE_PASSWORD
        replaced = site.run("device", "replace", "r1", "--yes")
        assert "redundancy-mode unknown" in replaced.out
        assert "UNDEFINED" not in replaced.out + replaced.err


def test_the_devices_have_the_cables_of_the_files_once_they_are_onboarded(wheel_programs, tmp_path):
    ports = "".join(f"interface GigabitEthernet1/0/{number}\n channel-group 1 mode active\n" for number in (1, 2))
    (tmp_path / "backups").mkdir()
    for name in ("sw1", "sw2"):
        (tmp_path / "backups" / name).write_text(
            f"version 17.15\nhostname {name}\ninterface Port-channel1\n{ports}end\n"
        )
    (tmp_path / "backups/cables.csv").write_text("sw1,Gi1/0/1,sw2,Gi1/0/2\nsw1,Gi1/0/2,sw2,Gi1/0/1\n")
    terminal = open_terminal(tmp_path, programs=wheel_programs, typed="y\n" * 4)

    with open_empty_site(terminal) as site:
        for line in re.findall(r"^\$ (.*)", SECTION, re.MULTILINE)[:2]:
            site.terminal.execute("bash", "-c", line)
        devices = site.server.list_objects("/apis/cisco.vk/v1alpha1/ciscodevices")

    samples = [device["status"]["healthObservation"]["network"] for device in devices]
    ends = [
        [(item["id"], item["interface"][-1], item["remoteInterface"][-1]) for item in sample["neighbors"]]
        for sample in samples
    ]
    assert ends == [[(name, "1", "2"), (name, "2", "1")] for name in ("sw2", "sw1")]
