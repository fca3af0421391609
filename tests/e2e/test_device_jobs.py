"""The harder cases of `device replace`, `rename` and `retire` on a real API server. test_everyday_jobs.py has the usual."""

import pytest

from gitops_ctl.api.names import LOGIN_RECORD_SECRET
from gitops_ctl.cli.connection import ClusterTarget, run_with_client
from gitops_ctl.cli.main import run
from gitops_ctl.kube.resources import IOSXE_CONFIG, SECRET
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from tests.support.devices.config.example_network import ExampleNetwork
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, become_new_user
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.timeout(900)]


@pytest.fixture
def network(tmp_path, monkeypatch, capsys):
    directory = tmp_path / "gitops-ctl" / "local"
    try:
        assert run(["up", "--devices", "network", "--directory", str(directory)]) == 0
        with SwitchServer(password=PASSWORD) as server:
            yield ExampleNetwork(server, NacCheckout(become_new_user(tmp_path, monkeypatch), capsys))
    finally:
        run(["down", "--purge", "--yes", "--directory", str(directory)])


def list_names(network, resource):
    target = ClusterTarget(network.checkout.root.parent / "gitops-ctl/local/admin.kubeconfig", None, "")
    listed = run_with_client(target, lambda client: client.list_all(resource.path("network")))
    return {item["metadata"]["name"] for item in listed.items}


def land(network, *command):
    done = network.run(*command, "--yes")
    network.run("follow")
    return done


def test_switches_are_replaced_renamed_and_retired_with_one_commit_each(network, monkeypatch):
    assert network.onboard(*network.switches).code == 0
    network.checkout.edit("data/devices/access-1.nac.yaml", "desk 1.1", "printer")
    land(network, "commit", "--enforce")

    # access-4 has no candidate datastore, so its first write needs the opt-in and a consent.
    monkeypatch.setenv("ACCESS_4_ENABLE_SECRET", "$9$new.enable$NotTheHashOfAnyPassword")
    monkeypatch.setenv("ACCESS_4_ADMIN_SECRET", "tulip-admin")
    before = network.git("rev-parse", "HEAD")
    block_until(lambda: network.checkout.run("nac", "history", "access-4").code == 0, timeout_s=120)
    network.replace_chassis("access-4", "NEW00000004")
    replaced = land(network, "device", "replace", "access-4", "--allow-unconfirmed")
    assert network.git("rev-parse", "HEAD~") == before
    for text in ("<hostname>access-4<", "desk 4.3", "MANAGEMENT", "$9$new.enable", "<name>admin<"):
        assert text in network.read_running("access-4")

    network.run("pause", "access-1")
    network.run("device", "rename", "access-1", "floor-1", "--yes")
    network.run("follow", code=1)
    assert "<hostname>access-1<" in network.read_running("access-1")
    network.run("resume", "floor-1", "--yes")
    block_until(lambda: "<hostname>floor-1<" in network.read_running("access-1"), timeout_s=240)
    # Only the record of the former name knows what the port had before Git changed it.
    network.checkout.edit("data/devices/floor-1.nac.yaml", "              description: printer\n", "")
    land(network, "commit")
    assert "desk 1.1" in network.read_running("access-1")

    network.switches["access-2"].set_power(is_on=False)
    running = network.read_running("access-3")
    land(network, "device", "retire", "access-2", "access-3", "access-4")
    block_until(lambda: list_names(network, IOSXE_CONFIG) == {"dist-1", "floor-1"}, timeout_s=240)
    logins = {"dist-1-login", "access-1-login", LOGIN_RECORD_SECRET}
    block_until(lambda: {name for name in list_names(network, SECRET) if "-login" in name} == logins, timeout_s=240)
    assert network.read_running("access-3") == running
    assert network.checkout.check() == []
    assert ("snmp-server community" in replaced.out, "lab-community" in replaced.out) == (True, False)
    assert "first read" in network.run("nac", "history", "access-2").out
