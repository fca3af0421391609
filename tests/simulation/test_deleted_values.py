"""Values that are deleted before a plain Git commit enforces their switches, with the real manager and worker."""

import re

import pytest

from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from tests.simulation.test_outage_guard import site  # noqa: F401

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

SERVER = "192.0.2.201"
ANSWERS = {"access-1": "remove", "access-3": "leave"}


def test_the_switches_wait_for_the_answer_that_status_offers(site):  # noqa: F811
    for name in ANSWERS:
        enter_commands(
            site.system.network.switches[name], (f"ntp server {SERVER}", "end", "write memory"), user="oncall"
        )
        site.set_drift_policy(name, "report")
        site.edit(name, f"ntp server {SERVER}")
    site.run("commit", "--yes")
    site.run("follow", code=2)
    for name in ANSWERS:
        site.edit(name, f"no ntp server {SERVER}")
    site.run("commit", "--yes")
    site.run("follow", code=2)

    for name in ANSWERS:
        site.set_drift_policy(name, "revert")
    site.git("commit", "-a", "-S", "-m", "Enforce")
    site.run("follow", code=1)
    site.system.wait(600)
    text = site.run("status", code=1)
    assert ("DeletedValuesUnanswered" in text, SERVER in text) == (True, True)
    assert site.list_with_server(SERVER) == set(ANSWERS)

    for name, answer in ANSWERS.items():
        explained = site.run("explain", f"device/{name}")
        (command,) = set(re.findall(f"gitops-ctl (commit --enforce {name} --deleted-values {answer})", explained))
        site.run(*command.split(), "--yes")
        site.run("follow")
    site.run("status")
    assert site.list_with_server(SERVER) == {"access-3"}
