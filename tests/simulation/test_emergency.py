"""At night, one person takes back a change whose revert the window and the guard of outages would hold."""

import pytest

from gitops_ctl.api.summary import EMERGENCY_UNRATIFIED
from gitops_ctl.core.conditions import get_condition
from tests.support.devices.campus.guarded_site import ADD, CUT, GuardedSite
from tests.support.devices.campus.system import open_campus_system

pytestmark = [pytest.mark.simulation, pytest.mark.slow]

NEVER = '  windows:\n    - {kind: Allow, schedule: "0 0 29 2 *", duration: 1m}\n'


def test_the_revert_reaches_the_switch_outside_the_window_and_without_a_consent(tmp_path):
    with open_campus_system(tmp_path, 1) as system:
        site = GuardedSite(system)
        site.run("trust", "add-rule", "--verb", "emergency", "--role", "author", code=2)
        site.run("commit", "--yes")
        site.edit("dist-1", CUT)
        site.run("commit", "--allow-outage", "--yes")
        site.run("follow")
        site.edit("dist-1", f"int gi1/0/3; {ADD}")
        site.run("commit", "--yes")
        site.run("follow")
        with (system.checkout / "clusters/network/sync.yaml").open("a") as sync:
            sync.write(NEVER)
        site.run("commit", "--yes")
        system.wait(120)

        site.git("revert", "-m", "1", "--no-commit", "HEAD~")
        assert "Error" not in site.run("commit", "--emergency", "the camera floods the network", "--yes")
        assert not site.is_cut
        site.run("follow")
        assert (site.is_cut, system.errors) == (True, [])

        ((_, source),) = system.api.store.all(("gitops-ctl.dev", "gitsources"))
        assert get_condition(source["status"], EMERGENCY_UNRATIFIED)["status"] == "True"
        assert EMERGENCY_UNRATIFIED in site.run("status")
