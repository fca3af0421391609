"""A colleague's unsaved trial, with the real commands, manager and worker. A reload tells what was saved."""

import pytest

from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from tests.simulation.test_outage_guard import site  # noqa: F401

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

TRIAL = ("interface Gi1/0/7", "ip access-group TRIAL in", "username visitor privilege 15 secret Example-Pass-1")


def test_a_reload_takes_a_trial_back_although_a_commit_was_written_since(site):  # noqa: F811
    switch = site.system.network.switches["access-3"]
    enter_commands(switch, TRIAL, user="colleague")
    site.system.wait(30)
    site.run("status")

    site.edit("access-3", "ntp server 192.0.2.201")
    assert "username visitor" in site.run("commit", "--yes")
    for text in (site.run("follow", code=1), site.run("status", code=1)):
        assert ("UnsavedChangeByHand" in text, "visitor" in text) == (True, True)

    switch.set_power(is_on=False)
    switch.set_power(is_on=True)
    site.system.wait(600)

    site.run("status")
    saved = set(switch.read(source="startup").itertext())
    assert ("192.0.2.201" in saved, "visitor" in saved, "TRIAL" in saved) == (True, False, False)
