"""A change of a CiscoDevice that the manager refuses, with the real commands, manager and worker."""

import re

import pytest

from gitops_ctl.core.conditions import get_condition
from tests.simulation.test_outage_guard import site  # noqa: F401

pytestmark = [pytest.mark.simulation, pytest.mark.ci]


def read_delivered(system):
    system.wait(60)
    [(_, source)] = system.api.store.all(("gitops-ctl.dev", "gitsources"))
    return get_condition(source["status"], "Delivered")["status"]


def test_a_refused_change_of_a_device_is_not_delivered_until_a_commit_mends_it(site):  # noqa: F811
    files = site.system.checkout.glob("clusters/**/access-3.yaml")
    [file] = [file for file in files if "kind: CiscoDevice" in file.read_text()]
    before = file.read_text()
    assert read_delivered(site.system) == "True"

    file.write_text(re.sub(r"managed: .true.", "managed: elsewhere", before))
    site.run("commit", "--yes", "-m", "Relabel access-3")
    assert "OutsideFleet" in site.run("follow", code=1)
    assert read_delivered(site.system) == "False"

    file.write_text(before)
    site.run("commit", "--yes", "-m", "Take access-3 back")
    site.run("follow")
    assert read_delivered(site.system) == "True"
