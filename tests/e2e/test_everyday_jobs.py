"""The everyday jobs of docs/howto/configure-devices.md: on a terminal, from an installed wheel, and without kubectl.

test_upgrade_netconf.py types its section on upgrades.
"""

import re
from contextlib import suppress

import paramiko
import pytest

from gitops_ctl.lab.devices.example import EXAMPLE_PASSWORD
from tests.support.cli.everyday_jobs import JOBS, NEW_PASSWORD, UPGRADE, do_job, open_reader_site

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(1500)]


class Reader:
    """Does the jobs in the order of the page."""

    def __init__(self, site):
        self.site = site
        self.jobs_left = [title for title in JOBS if title != UPGRADE]

    def do_job(self, title, *, commands):
        assert title == self.jobs_left.pop(0)
        return do_job(self.site, title, commands=commands)


@pytest.fixture
def reader(wheel_programs, tmp_path):
    with open_reader_site(tmp_path, wheel_programs) as site:
        yield Reader(site)


def can_log_in(port, password):
    with paramiko.Transport(("127.0.0.1", int(port))) as session, suppress(paramiko.AuthenticationException):
        session.connect(username="admin", password=password)
        return True
    return False


def change_by_hand(reader):
    assert "first read" in reader.site.enter("gitops-ctl history")  # it waits for the reads that follow `onboard`
    reader.do_job("Make an emergency change", commands=4)
    history, found = reader.do_job("See who changed what", commands=2)
    assert re.search(r"access-1 .*night-shift", history)
    assert set(re.findall(r"(?m)^(?:access|dist)-\d", found)) == {"access-2"}

    reader.do_job("Add a switch to a group", commands=2)
    running = reader.site.read_lab_switch("access-1")
    assert "snmp-server location north wing" in running
    assert re.search(r"interface GigabitEthernet1/0/2\n( .*\n)*? shutdown\n", running), "kept through a later write"
    assert "location" not in (reader.site.checkout / "data/devices/access-1.nac.yaml").read_text()


def replace_a_switch(reader):
    _, _, repaired, _, _, explained = reader.do_job("Try a failure", commands=3)
    assert "vlan 10\n name users\n" in repaired
    assert explained.startswith("access-2: DeviceUnreachable")

    commits = reader.site.count_commits()
    _, replaced, followed = reader.do_job("Replace a dead switch", commands=2)
    assert re.search(r"serial number +LAB00000003 +LAB9\d+", replaced)
    assert "access-2: Applied" in followed
    assert not re.search("Blocked|GitSource|Sync", followed)
    assert reader.site.count_commits() == commits + 1
    assert "snmp-server community" in replaced, "its value is hidden, so it cannot be compared"
    assert reader.site.read_lab_switch("access-2") == repaired.replace("enable secret 9", "enable secret 0")


def test_each_job_of_the_page_takes_its_few_commands_and_has_its_effect_on_the_switches(reader, wheel_programs):
    imported = reader.site.enter("python -c 'import gitops_ctl; print(gitops_ctl.__file__)'")
    assert imported.startswith(str(wheel_programs.parent))
    reader.site.enter("command -v kubectl  # fails")
    ports = re.findall(r"127\.0\.0\.1:(\d+)", reader.do_job("Get a network to try them on", commands=3)[0])
    change_by_hand(reader)

    reader.do_job("Change the password of gitops-ctl", commands=1)
    assert [(can_log_in(port, EXAMPLE_PASSWORD), can_log_in(port, NEW_PASSWORD)) for port in ports] == [
        (False, True)
    ] * 5
    replace_a_switch(reader)

    reader.do_job("Rename a switch", commands=2)
    reader.do_job("Retire a switch", commands=2)
    reader.do_job("Turn review on", commands=1)
    reader.do_job("Have a colleague review a change", commands=3)
    assert {"hostname floor-3", " name phones"} <= set(reader.site.read_lab_switch("access-3").splitlines())
    assert " name voice" in reader.site.read_lab_switch("access-4").splitlines(), "it is retired"
    assert NEW_PASSWORD not in reader.site.terminal.transcript + reader.site.enter("git --no-pager log -p")
    reader.do_job("Stop the lab", commands=1)
    assert reader.jobs_left == []
