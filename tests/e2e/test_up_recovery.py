"""A system gets a new Git token, backs itself up, and comes back from damage. Hints are followed as they are printed."""

import os
import re
import shlex
from base64 import b64encode
from datetime import UTC, datetime
from pathlib import Path

import pyrage
import pytest

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.server.backup_schedule import BackupSchedule, read_last_backup
from gitops_ctl.server.state import SystemDirectory
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.server import NAMESPACE, Server
from tests.support.core.repository.servers import Authority, HttpsGitServer
from tests.support.devices.access.known_hosts import trust_server
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

MANUAL = Path(__file__).parents[2] / "docs/howto/server.md"
SW1 = NamespacedName(NAMESPACE, "sw1")
VLAN = '<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan"><id>{}</id></vlan-list></vlan>'


@pytest.fixture
def server(tmp_path):
    server = Server(SystemDirectory(tmp_path / "system"), open_terminal(tmp_path))
    try:
        run_on_system(server, "up", "--devices", NAMESPACE)
        yield server
    finally:
        run_on_system(server, "down")


@pytest.fixture
def git_server(server):
    authority = Authority()
    (server.home / "ca.pem").write_bytes(authority.pem)
    server.run_git("init", "--quiet", "--bare", "--initial-branch=main", str(server.remote))
    server.run_git("-C", str(server.remote), "config", "http.receivepack", "true")
    server.run_git("config", "--global", "http.extraHeader", f"Authorization: Basic {b64encode(b'lead:own').decode()}")
    with HttpsGitServer(server.home, authority.issue(server.home), users={"lead": "own", "reader": "first"}) as started:
        yield started


def run_on_system(server, *arguments, code=0):
    return server.run(*arguments, "--directory", str(server.directory.path), code=code)


def onboard(server, git_server, network, switches):
    kubeconfig = server.grant("lead", "admin").rename(server.home / "lead.kubeconfig")
    (server.home / "token").write_text("first\n")
    ca = str(server.home / "ca.pem")
    access = ("--git-username=reader", f"--git-password-file={server.home / 'token'}", f"--git-ca-file={ca}")
    cluster = (f"--kubeconfig={kubeconfig}", f"--url={git_server.url(server.remote.name)}")
    devices = [f"{switch.name}=127.0.0.1:{network.add(switch).port}" for switch in switches]
    variables = {PASSWORD_VARIABLE: network.password, "GIT_SSL_CAINFO": ca}
    trust_server(server.home, network)
    server.run("onboard", "--yes", "-u", network.username, *cluster, *access, *devices, environment=variables)


def renew_token(server, git_server):
    git_server.users["reader"] = "second"
    assert server.run("reconcile", "gsrc/main", "-n", NAMESPACE, code=None).code != 0

    (server.home / "token").write_text("second\n")
    block = MANUAL.read_text().partition("## Renew the Git token")[2].split("```")[1].removeprefix("console")
    path = f"{Path(server.wait_for_state().kubectl).parent}:{server.terminal.environment['PATH']}"
    server.terminal.execute("bash", "-ec", "cd ~" + block.replace("\n$ ", "\n"), environment={"PATH": path})


def follow_hint(server, text):
    for command in re.findall("`gitops-ctl ([^`]+)`", text):
        server.run(*shlex.split(command.replace(" KEY ", f" {server.home / 'key'} ")), "--yes")


def test_a_restore_after_damage_keeps_the_entries_that_are_newer_than_the_scheduled_backup(server, git_server):
    system = server.directory
    history = HistoryRepository(system.get_history_path(NAMESPACE))
    identity = pyrage.x25519.Identity.generate()
    (server.home / "key").write_text(str(identity))
    switches = [SimulatedSwitch(name, serial=f"FOC-{name}") for name in ("sw1", "sw2")]
    for switch in switches:
        switch.edit(VLAN.format(10))
        switch.save()

    with SwitchServer() as network:
        onboard(server, git_server, network, switches)
        renew_token(server, git_server)
        BackupSchedule((str(identity.to_public()),), datetime(2020, 1, 1, tzinfo=UTC), str(server.home)).save(system)
        assert run_on_system(server, "server", "reset-database", "--yes", code=1).err.startswith("error GC9002")
        block_until(lambda: read_last_backup(system), timeout_s=180)
        switches[0].edit(VLAN.format(20), user="night-shift")
        switches[0].save()
        block_until(lambda: len(history.list_entries(SW1)) == 2, timeout_s=60)
        entries = history.list_entries(SW1)

        # The database is cut short.
        run_on_system(server, "down")
        os.truncate(system.etcd / "member/snap/db", 65536)
        refusal = run_on_system(server, "up", code=1).err
        assert "reset-database" in run_on_system(server, "doctor", code=1).out
        follow_hint(server, refusal)
        server.grant("lead", "admin").replace(server.home / "lead.kubeconfig")
        block_until(lambda: server.run("search", "vlan", code=None).code == 0, timeout_s=120)
        assert history.list_entries(SW1) == entries

        # The newest entry of one switch is emptied while the worker runs.
        os.truncate(history.path / "objects" / entries[0].id[:2] / entries[0].id[2:], 0)
        found = server.run("search", "vlan", "10", "-o", "json", code=2).json
        assert {match["device"] for match in found["matches"]} == {"sw2"}
        assert [(gap["device"], gap["reason"]) for gap in found["gaps"]] == [("sw1", "HistoryDamaged")]
        report = run_on_system(server, "doctor", code=1).out
        follow_hint(server, next(line for line in report.splitlines() if "repair-history" in line))
        assert server.run("search", "vlan-list", "20", "-o", "json").json["matchingDevices"] == 1
