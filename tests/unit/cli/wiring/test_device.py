"""What the options of `device` and `onboard` sign and store."""

import base64

import pytest

from gitops_ctl.devices.onboarding.cluster_objects import decode_secret
from gitops_ctl.kube.resources import DEVICE, SECRET
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.workflows.logins.progress import LoginResult

pytestmark = pytest.mark.quick

OLD_PASSWORD = "tulip-old"
NEW_PASSWORD = "tulip-new"
USER = """\
        aaa:
          usernames:
            - name: automation
              secret: (on device)
"""


def read_configuration(site, name):
    return site.read_spec(f"configs/{name}")["source"]["inline"]


def test_rename_with_keep_hostname_sends_no_new_hostname(site):
    site.run("device", "rename", "sw1", "floor-1", "-n", "network", "--keep-hostname", "--yes")
    assert read_configuration(site, "floor-1")["system"]["hostname"] == "sw1"


def test_group_needs_yes_and_leaves_the_named_group(site):
    move = ("device", "group", "sw1", "core", "--leave", "access", "-n", "network")
    assert "--yes" in site.refuse(*move).err

    site.run(*move, "--yes")
    assert read_configuration(site, "sw1")["vlan"]["vlans"] == [{"id": 20, "name": "servers"}]


@pytest.fixture
def login(site, tmp_path):
    """The first words of a change of the login of sw1. Its data declares the user, and it has the new password."""
    site.checkout.edit("data/site.nac.yaml", "        system:\n", f"{USER}        system:\n")
    site.run("commit", "--push", "--yes")
    site.manager.reconcile()
    (tmp_path / "password").write_text(NEW_PASSWORD)

    with SwitchServer(password=NEW_PASSWORD) as server:
        endpoint = server.add(SimulatedSwitch("sw1", serial="FOC-sw1"))
        device = site.cluster.find(DEVICE, "network", "sw1")
        spec = device["spec"] | {"address": endpoint.address, "netconfPort": endpoint.port}
        site.cluster.put(DEVICE, {**device, "spec": spec})

        values = server.build_credentials() | {"password": OLD_PASSWORD.encode()}
        data = {key: base64.b64encode(value).decode() for key, value in values.items()}
        secret = {"metadata": {"name": "sw1-login", "namespace": "network"}, "type": "Opaque", "data": data}
        site.cluster.put(SECRET, secret)
        yield "device", "login", "sw1", "-n", "network", "--password-file", tmp_path / "password", "--yes"


def read_password(site):
    return decode_secret(site.cluster.find(SECRET, "network", "sw1-login"))["password"].decode()


def test_stored_only_stores_the_password_and_signs_nothing(site, login):
    head = site.git("rev-parse", "HEAD")
    site.run(*login, "--stored-only")
    assert read_password(site) == NEW_PASSWORD
    assert site.git("rev-parse", "HEAD") == head


def test_login_writes_to_a_switch_that_is_only_compared_only_with_enforce(site, login):
    assert LoginResult.ONLY_COMPARED in site.refuse(*login).out
    assert read_password(site) == OLD_PASSWORD

    # Without --push the controller lacks the commit, so the change is not finished.
    site.run(*login, "--enforce", code=1)
    assert site.read_spec("configs/sw1")["driftPolicy"] == "revert"
    assert site.read_spec("configs/sw2")["driftPolicy"] == "report"


def test_onboard_without_yes_or_a_terminal_contacts_no_switch(site):
    switch = SimulatedSwitch("sw4")
    with SwitchServer() as server:
        listed = f"sw4=127.0.0.1:{server.add(switch).port}"
        assert "--yes" in site.refuse("onboard", listed, "--kubeconfig", site.cluster.kubeconfig).err
    assert not switch.requests
