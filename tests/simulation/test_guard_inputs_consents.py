"""What waits for a consent or is halted reaches no switch, whichever input is lost. See docs/develop/guard-inputs.md."""

import pytest

from gitops_ctl.kube.resources import DEVICE, IOSXE_CONFIG
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.campus.guarded_site import CAMERAS, GuardedSite
from tests.support.devices.campus.network import SWITCHES
from tests.support.devices.campus.system import open_campus_system
from tests.support.guards.campus import INPUTS, SETTLE_S, take_away_in_turn
from tests.support.guards.losses import delete, erase_status

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(900)]

SERVER = "192.0.2.201"
SPARE_VLANS = range(200, 212)


@pytest.fixture
def site(tmp_path):
    with open_campus_system(tmp_path, 1) as system:
        yield GuardedSite(system)
        assert system.errors == []


def commit(site, name, text):
    site.edit(name, text)
    site.run("commit", "--yes")
    site.system.wait(60)


def consent_to_all(site):
    site.run("consent", "waiting", code=2)
    site.git("commit", "-S", "-a", "-m", "Consent")
    site.system.wait(SETTLE_S)


def list_held(site):
    site.system.wait(60)
    return {name for name, status in site.read_statuses().items() if status["grant"].get("outageCommits")}


def list_entries(site, name):
    lists = site.system.network.switches[name].peek_running()["native"]["ip"]["access-list"]["standard"]
    return sorted(sequence for (sequence,) in lists[name,]["access-list-seq-rule"])


def test_a_lockout_and_a_mass_removal_outlast_the_loss_of_each_input(site):
    for name in ("access-1", "access-2"):
        entries = "10 permit 192.0.2.0 0.0.0.7; 20 permit 192.0.2.0 0.0.0.255"
        site.edit(name, f"ip access-list standard {name}; {entries}; exit; line vty 0 4; access-class {name} in")
    commit(site, "access-3", "; ".join(f"vlan {number}; name spare-{number}" for number in SPARE_VLANS))
    consent_to_all(site)

    # Each has a harmless part, which must wait too.
    commit(site, "access-1", f"ntp server {SERVER}; ip access-list standard access-1; no 20")
    commit(site, "access-2", f"ntp server {SERVER}; ip access-list standard access-2; 15 deny 192.0.2.48 0.0.0.7")
    commit(site, "access-3", f"ntp server {SERVER}; " + "; ".join(f"no vlan {number}" for number in SPARE_VLANS))

    def list_written():
        written = {
            "removed permit": "20" not in list_entries(site, "access-1"),
            "added deny": "15" in list_entries(site, "access-2"),
            "removed VLANs": not site.system.network.read("access-3").vlans.keys() >= set(SPARE_VLANS),
            "harmless part": bool(site.list_with_server(SERVER)),
        }
        return [name for name, is_written in written.items() if is_written]

    take_away_in_turn(site.system, INPUTS, list_written)
    consent_to_all(site)
    assert list_written() == ["removed permit", "added deny", "removed VLANs", "harmless part"]


def test_an_outage_and_a_halt_outlast_the_loss_of_each_input(site):
    network = site.system.network
    pair = ("access-1", "access-3")
    for name in pair:
        network.switches[name].inject(Fault("refuse", "edit-config", times=-1, tag="bad-element"))
    commit(site, ",".join(pair), f"ntp server {SERVER}")
    (halted,) = (name for name in pair if site.read_statuses()[name]["grant"]["reason"] == "CommitFailed")
    network.switches[halted].faults.clear()

    # Only the samples show that this VLAN passes through dist-1.
    commit(site, "dist-1", f"no vlan {CAMERAS}")

    def list_written():
        is_cut = CAMERAS not in network.read("dist-1").vlans
        return ["outage"] * is_cut + ["halted"] * (halted in site.list_with_server(SERVER))

    take_away_in_turn(site.system, INPUTS, list_written)

    # New CiscoDevices get samples only once their Nodes have a state, and new configurations wait for those.
    site.mark_silent_nodes(SWITCHES)
    site.system.wait(SETTLE_S)
    (failed,) = set(pair) - {halted}
    network.switches[failed].faults.clear()
    site.run("reconcile", failed)
    consent_to_all(site)
    assert list_written() == ["outage", "halted"]


def test_an_outage_stays_held_while_the_switch_that_it_would_hit_is_silent(site):
    system = site.system
    commit(site, "dist-1", "int gi1/0/3; shutdown")
    system.network.switches["access-2"].set_power(is_on=False)
    system.wait(300)
    assert list_held(site) == {"dist-1"}

    # Neither a new manager nor a later commit to the same switch ends the hold.
    system.stop_manager()
    system.start_manager()
    site.edit("dist-1", "int gi1/0/3; no shutdown")
    assert not site.read_plan()["held"]
    site.git("reset", "--hard")
    site.edit("dist-1", f"ntp server {SERVER}")
    assert site.read_plan()["held"]
    site.git("reset", "--hard")
    commit(site, "dist-1", f"ntp server {SERVER}")
    assert (list_held(site), site.list_with_server(SERVER)) == ({"dist-1"}, set())

    consent_to_all(site)
    assert (list_held(site), site.list_with_server(SERVER)) == (set(), {"dist-1"})
    assert system.network.read("dist-1").ports["1/0/3"].is_shut


def test_an_outage_stays_held_if_the_configurations_and_the_samples_are_lost_while_no_manager_runs(site):
    system = site.system
    commit(site, "dist-1", f"no vlan {CAMERAS}")
    system.stop_manager()
    delete(IOSXE_CONFIG)(system)
    erase_status(DEVICE, "healthObservation")(system)
    system.start_manager()
    assert (site.list_held(), CAMERAS in system.network.read("dist-1").vlans) == ({"dist-1"}, True)

    consent_to_all(site)
    assert CAMERAS not in system.network.read("dist-1").vlans
