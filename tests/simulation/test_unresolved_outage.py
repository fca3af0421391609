"""An outage that was committed without its resolved files, and that a later commit resolved. The hints are followed."""

import re
import shlex
import subprocess

import pytest

from tests.simulation.test_outage_guard import site  # noqa: F401
from tests.support.devices.campus.guarded_site import CUT

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

SERVER = "192.0.2.201"
DESK = "int gi1/0/7; switchport mode access; switchport access vlan 20"


def read_head(site):  # noqa: F811
    return subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=site.system.checkout, text=True).strip()


def commit_data(site, device, text):  # noqa: F811
    """Commit a ticket as someone without the hook does."""
    site.edit(device, text)
    site.git("restore", "clusters")
    site.git("commit", "-S", "--no-verify", "-a", "-m", f"Change the data of {device}")
    return read_head(site)


def commit_resolved(site, carried):  # noqa: F811
    site.git("config", "gitops-ctl.carry", ",".join(commit[:12] for commit in carried))
    site.run("commit", "--yes")
    return read_head(site)


def find_revert(text):
    (command,) = set(re.findall(r"git revert [^`\n]*", text))
    return command


def follow_hint(site, command):  # noqa: F811
    revert, commit = map(shlex.split, command.split(" && "))
    site.git(*revert[1:])
    site.run(*commit[1:], typed="y\n")


def read_named(site):  # noqa: F811
    held = site.list_held()
    return {name: status["grant"]["outageCommits"] for name, status in site.read_statuses().items() if name in held}


def test_the_hold_names_the_commit_of_the_data_and_its_revert_keeps_the_harmless_changes(site):  # noqa: F811
    cut = commit_data(site, "dist-1", CUT)
    later = commit_data(site, "dist-1", "ntp server 192.0.2.200")
    site.edit("access-3", f"ntp server {SERVER}")
    site.edit("dist-1", DESK)
    preview = site.run("plan", code=2)
    harmless = commit_resolved(site, [cut, later])

    assert read_named(site) == {"dist-1": [cut], "access-3": [cut]}
    message = site.read_statuses()["dist-1"]["grant"]["message"]
    assert (cut[:12] in message, harmless[:12] in message) == (True, False)

    # A change that comes after both gets the same advice.
    site.edit("access-3", "ntp server 192.0.2.202")
    behind = site.run("plan", code=2)
    site.git("restore", ".")
    (hint,) = set(map(find_revert, (preview, site.run("status", code=1), site.run("follow", code=1), behind)))

    follow_hint(site, hint)
    assert "access-3" in site.run("follow")
    assert (site.list_held(), site.is_cut) == (set(), False)
    assert (site.list_with_server(SERVER), site.list_with_server("192.0.2.200")) == ({"access-3"}, {"dist-1"})
    assert site.system.network.read("dist-1").ports["1/0/7"].access_vlan == 20
    assert site.read_statuses()["access-3"]["grant"]["releasedBy"] == read_head(site)


def test_unresolved_data_is_not_blamed_for_the_outage_of_the_commit_that_resolves_it(site):  # noqa: F811
    desk = commit_data(site, "dist-1", DESK)
    site.edit("dist-1", CUT)
    cut = commit_resolved(site, [desk])
    assert read_named(site) == {"dist-1": [cut]}
