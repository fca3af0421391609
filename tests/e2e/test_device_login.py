"""`device login` on an onboarded network whose devices check each login, with a real controller."""

import os
import re
import shlex
import signal
from functools import partialmethod
from pathlib import Path

import pytest

from gitops_ctl.api.names import LOGIN_RECORD_SECRET
from gitops_ctl.cli.connection import ClusterTarget, run_with_client
from gitops_ctl.cli.device import rotation
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import WRITABLE_RUNNING, SimulatedSwitch
from gitops_ctl.lab.simulators.logins import AaaServer, DeviceLogins, LoginBlock
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.state import SystemDirectory, default_directory
from gitops_ctl.workflows.logins.stored import fetch_logins
from gitops_ctl.workflows.onboarding.layout import DEFAULT_NAMESPACE
from tests.support.devices.access.known_hosts import trust_server
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, become_new_user

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

NEW = "tulip new?"


class Killed(BaseException):
    """Ends the command as a signal would."""


class Network:
    """Four switches with the user admin. `old` has no rollback, and `central` asks a TACACS+ server."""

    def __init__(self, checkout, server):
        self.checkout, self.server, self.output = checkout, server, ""
        self.tacacs = AaaServer({"admin": PASSWORD})
        self.switches = {name: SimulatedSwitch(name, serial=f"FOC-{name}") for name in ("sw1", "sw2", "central")}
        self.switches["old"] = SimulatedSwitch("old", serial="FOC-old", capabilities=WRITABLE_RUNNING)
        self.listed = []
        for name, switch in self.switches.items():
            switch.operational["cdp"] = []
            if name != "central":
                enter_commands(switch, [f"username admin privilege 15 secret {PASSWORD}"], user="console")
            with switch.access() as datastores:
                datastores.startup = datastores.running
            accounts = self.tacacs if name == "central" else None
            server.logins[name] = DeviceLogins(switch, server=accounts, block=LoginBlock(3600, 4, 5))
            self.listed.append(f"{name}=127.0.0.1:{server.add(switch).port}")

    def run(self, *arguments):
        done = self.checkout.run(*arguments)
        self.output += done.out + done.err
        return done

    def log_in(self, *arguments):
        """Run the command, and return the result of each device with the commands that it suggests for it."""
        done = self.run(*arguments, "--yes")
        results = dict(re.findall(r"^(\S+) +([A-Z][a-z]\w+) {2,}", done.out.partition("DEVICE  ")[2], re.MULTILINE))
        assert done.code == (set(results.values()) != {"Changed"}), done.out + done.err
        steps = re.findall(r"^  ([\w, ]+): .*?`gitops-ctl (.*?)`", done.out.partition("DEVICE  ")[2], re.MULTILINE)
        self.hints = {name: shlex.split(command) for names, command in steps for name in names.split(", ")}
        self.last = done.out + done.err
        return results

    def read_stored(self):
        target = ClusterTarget(SystemDirectory(default_directory()).admin_kubeconfig, None, "")
        store = run_with_client(target, lambda client: fetch_logins(client, DEFAULT_NAMESPACE))
        return {
            name: [item for item in (stored.login, stored.login.next) if item] for name, stored in store.logins.items()
        }

    def admits(self, name, login):
        if name == "central":
            return self.tacacs.passwords.get(login.username) == login.password
        return self.server.logins[name].has_local_user(login.username, login.password)

    def require_working_logins(self):
        for name, logins in self.read_stored().items():
            assert any(self.admits(name, login) for login in logins), name


@pytest.fixture
def network(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("XDG_CACHE_HOME", str(get_programs_cache().parents[1]))  # HOME changes
    checkout = NacCheckout(become_new_user(tmp_path, monkeypatch), capsys)
    with SwitchServer() as server:
        made = Network(checkout, server)
        trust_server(tmp_path, server)
        try:
            done = made.run("onboard", "--yes", "-u", "admin", *made.listed)
            assert done.code == 0, done.out + done.err
            yield made
        finally:
            checkout.run("down", "--purge")


def kill_after_each_step(patch, network):
    """End the command after its first change of a stored value, or its first commit. A commit also ends the manager."""
    commit = rotation.commit_change

    async def write_and_die(client, write, path, *arguments, **options):
        result = await write(client, path, *arguments, **options)
        # Each run writes the count of failed logins, so a kill there would let none get further.
        if "/secrets" in path and not path.endswith(LOGIN_RECORD_SECRET):
            raise Killed
        return result

    def commit_and_die(*arguments, **options):
        if commit(*arguments, **options):
            manager = SystemDirectory(default_directory()).state().manager
            assert manager
            os.kill(manager, signal.SIGKILL)
            raise Killed
        return ""

    for name in ("create", "patch_merge"):
        patch.setattr(KubeClient, name, partialmethod(write_and_die, getattr(KubeClient, name)))
    patch.setattr(rotation, "commit_change", commit_and_die)


def change_name_during_a_pause(network, file):
    file.write_text("tulip-2")
    assert network.run("pause", "sw1").code == 0
    results = network.log_in("device", "login", "sw1", "sw2", "old", "-u", "gitops", "--password-file", str(file))
    assert results == {"old": "Changed", "sw1": "Paused", "sw2": "Changed"}, network.last
    resume = re.search(r"`gitops-ctl (resume .*?)`", network.last)[1].split()
    assert network.run(*resume, "--yes").code == 0, network.output[-2000:]
    assert set(network.log_in(*network.hints["sw1"]).values()) == {"Changed"}, network.last
    assert [(login.username, login.password) for login in network.read_stored()["sw1"]] == [("gitops", "tulip-2")]


def store_a_password_that_was_changed_by_hand(network, file):
    assert network.run("pause").code == 0
    for name in ("old", "sw1", "sw2"):
        enter_commands(network.switches[name], ["username gitops secret tulip-3", "write memory"], user="console")
    file.write_text("tulip-3")
    results = network.log_in("device", "login", "--stored-only", "--password-file", str(file))
    assert results == {"central": "Rejected", "old": "NotTried", "sw1": "NotTried", "sw2": "NotTried"}, network.last
    assert set(network.log_in(*network.hints["sw1"]).values()) == {"Changed"}, network.last
    network.require_working_logins()


def test_a_kill_after_any_step_leaves_a_working_login_and_each_hint_leads_to_the_end(network, tmp_path, monkeypatch):
    (tmp_path / "new").write_text(f"{NEW}\n")
    command = ("device", "login", "--password-file", str(tmp_path / "new"))
    compared = dict.fromkeys(("old", "sw1", "sw2"), "OnlyCompared")
    assert network.log_in(*command) == compared | {"central": "Rejected"}, network.last
    assert network.tacacs.failures["admin"] <= 1
    again, kills, results = network.hints["sw1"], 0, None

    network.switches["sw2"].set_power(is_on=False)
    with monkeypatch.context() as patch:
        kill_after_each_step(patch, network)
        while results is None:
            try:
                results = network.log_in(*again)
            except Killed:
                kills += 1
            network.require_working_logins()
    assert results == {"central": "Rejected", "old": "NoRollback", "sw1": "Changed", "sw2": "Unreachable"}, network.last
    assert kills == 7, "three next passwords, the hash, two commits, and the end of one old password"

    network.switches["sw2"].set_power(is_on=True)
    network.tacacs.passwords["admin"] = NEW
    assert network.hints["sw2"] == network.hints["central"] == ["device", "login"]
    assert set(network.log_in(*network.hints["old"]).values()) == {"Changed"}, network.last

    assert all([login.password for login in logins] == [NEW] for logins in network.read_stored().values())
    for name in ("sw1", "sw2", "old"):
        network.switches[name].set_power(is_on=False)
        network.switches[name].set_power(is_on=True)
    network.require_working_logins()
    assert network.run("follow").code == 0, network.output[-2000:]

    (tmp_path / "hash").write_text("$9$nhEmQVczB7dqsO$X.HsgL6x1il0RxkOSSvyQYwucySCt7qFm4v7pqCxkKM")
    refused = network.run("secret", "DEVICE_LOGIN_1", "--yes", "--value-file", str(tmp_path / "hash"))
    assert (refused.code, "`gitops-ctl device login`" in refused.err) == (1, True)

    change_name_during_a_pause(network, tmp_path / "new")
    store_a_password_that_was_changed_by_hand(network, tmp_path / "new")

    logs = "".join(file.read_text() for file in SystemDirectory(default_directory()).logs.glob("*.log"))
    for text in (network.output, logs, run_git("log", "-p", directory=Path())):
        assert "tulip" not in text
        assert "$9$" not in text
