"""A window, a pause and a suspension hold a commit and a repair, whichever input is lost. See docs/develop/guard-inputs.md."""

import pytest

from gitops_ctl.kube.resources import SYNC
from tests.support.devices.campus.guarded_site import GuardedSite
from tests.support.devices.campus.network import build_vlan_xml
from tests.support.devices.campus.system import open_campus_system
from tests.support.guards.campus import SETTLE_S, take_away_in_turn
from tests.support.guards.losses import create_again, list_objects

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(600)]

SERVER = "192.0.2.202"
WINDOW = '  windows: [{kind: Allow, schedule: "0 20 * * *", duration: 1h}]\n'
BESIDE_THE_SYNC = (
    *("GitSource status", "GitSource", "clone", "manager's volume", "worker's volume"),
    *("CiscoDevice status", "configuration status"),
)


def add_window(site):
    file = site.system.checkout / "clusters/network/sync.yaml"
    file.write_text(file.read_text() + WINDOW)
    site.run("commit", "--yes")
    site.system.wait(30)


def open_window(site):
    file = site.system.checkout / "clusters/network/sync.yaml"
    file.write_text(file.read_text().replace('"0 20 * * *"', '"0 * * * *"'))
    site.run("commit", "--yes")


# A Sync that waits creates no object, so each list ends with the losses that would hide the others.
HOLDS = {
    "window": (
        add_window,
        (*BESIDE_THE_SYNC, "Sync status", "Inventory", "Sync, by force", "Sync", "configuration", "CiscoDevice"),
        open_window,
    ),
    "pause": (
        lambda site: site.run("pause"),
        (*BESIDE_THE_SYNC, "Sync status", "configuration", "CiscoDevice", "Inventory", "Sync"),
        lambda site: site.run("resume", "--yes"),
    ),
    "suspension": (
        lambda site: site.run("suspend", "gsync/main"),
        (*BESIDE_THE_SYNC, "Inventory", "Sync", "Sync status", "configuration", "CiscoDevice"),
        lambda site: site.run("resume", "gsync/main", "--yes"),
    ),
}


@pytest.mark.parametrize(("begin", "inputs", "end"), HOLDS.values(), ids=HOLDS)
def test_a_hold_of_a_sync_outlasts_the_loss_of_each_input(tmp_path, begin, inputs, end):
    with open_campus_system(tmp_path, 1) as system:
        site = GuardedSite(system)
        (sync,) = list_objects(system.api, SYNC)

        def list_written():
            is_repaired = system.network.read("access-1").vlans[10] != "by-hand"
            return ["repair"] * is_repaired + ["commit"] * bool(site.list_with_server(SERVER))

        begin(site)
        system.network.switches["access-1"].edit(build_vlan_xml(10, "by-hand"))
        site.edit("access-2", f"ntp server {SERVER}")
        site.run("commit", "--yes")
        take_away_in_turn(system, inputs, list_written)

        end(site)
        system.wait(SETTLE_S)
        if begin is not add_window:
            # The deleted Sync has waited for this. It goes without a write.
            assert (list_objects(system.api, SYNC), list_written()) == ([], [])
            create_again(system.api, SYNC, sync)
        system.wait(2 * SETTLE_S)
        assert list_written() == ["repair", "commit"]
        assert system.errors == []
