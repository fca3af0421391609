"""`gitops-ctl up --devices`: a local repository configures a simulated switch, as the how-to describes."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch
from gitops_ctl.server.state import SystemDirectory
from tests.support.cluster.controllers import ADMIN, PLATFORM, make_keys, policy_text
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.runner.cli import run_cli
from tests.support.runner.processes import processes_of
from tests.support.waiting import until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(300)]

VLAN_NAMESPACE = "http://cisco.com/ns/yang/Cisco-IOS-XE-vlan"
DOCUMENTS = """\
apiVersion: cisco.vk/v1alpha1
kind: CiscoDevice
metadata:
  name: access-1
  namespace: lab
  labels: {{topology.cisco.vk/managed: "true"}}
spec:
  driver: XE
  address: {address}
  netconfPort: {port}
  physicalIdentity: FOC2401L0AA
  credentialSecretRef: {{name: login}}
---
apiVersion: config.cisco.vk/v1alpha1
kind: IOSXEConfig
metadata: {{name: access-1, namespace: lab}}
spec:
  deviceRef: {{name: access-1}}
  driftPolicy: revert
  source:
    inline:
      vlan:
        vlans: [{{id: 30, name: printers}}]
"""


@pytest.fixture
async def folder(tmp_path):
    system = SystemDirectory(tmp_path / "system")
    yield system
    await run_cli("down", "--purge", "--directory", str(system.path))


def run_kubectl(directory, *arguments, text=""):
    argv = [directory.state().kubectl, f"--kubeconfig={directory.admin_kubeconfig}", "-n", "lab", *arguments]
    done = subprocess.run(
        [*argv, f"--cache-dir={directory.path.parent / 'kubectl'}"],
        input=text,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def read_vlan_name(switch):
    return switch.read().findtext("{*}vlan/{*}vlan-list/{*}name")


async def run(directory, *arguments, typed=None):
    done = await run_cli(*arguments, kubeconfig=directory.admin_kubeconfig, typed=typed)
    assert done.code == 0, done.err
    return done


async def test_a_switch_gets_its_vlan_and_keeps_it_with_a_new_pod_and_after_a_restart(folder, tmp_path: Path) -> None:
    switch = SimulatedSwitch("access-1", serial="FOC2401L0AA")
    directory = ("--directory", str(folder.path))
    with SwitchServer() as server:
        endpoint = server.add(switch)
        keys, repo = make_keys(tmp_path, (PLATFORM, ADMIN)), RepoBuilder(tmp_path / "repo")
        documents = DOCUMENTS.format(address=endpoint.address, port=endpoint.port)
        files = {POLICY_PATH: policy_text(keys), "site/access-1.yaml": documents}
        repo.commit(files, author=f"{ADMIN} <{ADMIN}@example.net>", signer=keys[ADMIN])

        # With the history, the change by hand below would be repaired before the test asks for that.
        started = await run(folder, "up", "--devices", "lab", "--history", "off", "-o", "json", *directory)
        assert started.json["devices"] == "lab"
        login = {key: value.decode() for key, value in server.build_credentials().items()}
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": login}
        run_kubectl(folder, "create", "-f", "-", text=json.dumps(secret))
        options = ("--allow-file-url", "-n", "lab", "--path", "site", "--no-install")
        await run(folder, "bootstrap", repo.url, *options, typed="y\n")
        await until(lambda: run_kubectl(folder, "get", "gsync/main", "-o", "jsonpath={.status.held}"), timeout_s=60)
        run_kubectl(folder, "apply", "-f", "-", text=(await run(folder, "rights", "main", "-n", "lab")).out)
        await run(folder, "reconcile", "gsync/main", "-n", "lab")
        await until(lambda: read_vlan_name(switch) == "printers", timeout_s=90)

        async def is_ready():
            return (await run_cli("status", "-n", "lab", kubeconfig=folder.admin_kubeconfig)).code == 0

        await until(is_ready, what="everything is ready")

        user = json.loads(run_kubectl(folder, "auth", "whoami", "-o", "json"))["status"]["userInfo"]["username"]
        shown = (await run(folder, "diagnose", "access-1", "sh vlan br", "-n", "lab", "-o", "json")).json
        assert (shown["user"], shown["reason"], "printers" in shown["output"]) == (user, "Completed", True)
        assert list(switch.commands) == ["show vlan br"]

        assert (await run_cli("transcript", "access-1", "-n", "lab", kubeconfig=folder.admin_kubeconfig)).code == 1
        switch.inject(Fault("refuse", "edit-config", tag="bad-element", message=f"not from {server.password}"))
        switch.edit(f'<vlan><vlan-list xmlns="{VLAN_NAMESPACE}"><id>30</id><name>by-hand</name></vlan-list></vlan>')
        switch.save()
        await run_cli("reconcile", "iosxeconfig/access-1", "-n", "lab", kubeconfig=folder.admin_kubeconfig)
        result = ("get", "iosxeconfig/access-1", "-o", "jsonpath={.status.outcome.result}")
        await until(lambda: run_kubectl(folder, *result) == "Failed", timeout_s=90)
        explained = await run_cli("explain", "iosxeconfig/access-1", "-n", "lab", kubeconfig=folder.admin_kubeconfig)
        hints = {words[0]: words for words in map(str.split, re.findall(r"`gitops-ctl ([^`]+)`", explained.out))}
        printed = (await run(folder, *hints["transcript"])).out
        assert ("printers" in printed, "not from" in printed, server.password in printed) == (True, True, False)
        await run_cli("doctor", "--bundle", str(tmp_path / "bundle.json"), kubeconfig=folder.admin_kubeconfig)
        bundle = (tmp_path / "bundle.json").read_text()
        assert "<error-tag>bad-element</error-tag>" in "".join(json.loads(bundle)["transcripts"][0]["lines"])
        assert [text for text in ("printers", "by-hand", "access-1", server.password) if text in bundle] == []
        await run_cli(*hints["reconcile"], kubeconfig=folder.admin_kubeconfig)
        await until(lambda: read_vlan_name(switch) == "printers", timeout_s=90)
        await until(is_ready, what="the repair is sent again")

        (first,) = processes_of(str(folder.devices))
        run_kubectl(folder, "delete", "pods", "--wait=false", "-l", "app.kubernetes.io/component=network")
        await until(lambda: processes_of(str(folder.devices)) not in ([], [first]), timeout_s=60)
        key_file = folder.devices / "lab/worker-network/journal/secret-mask.key"
        key = key_file.read_bytes()
        await run(folder, "down", *directory)
        assert processes_of(str(folder.path)) == []

        switch.edit(f'<vlan><vlan-list xmlns="{VLAN_NAMESPACE}"><id>30</id><name>by-hand</name></vlan-list></vlan>')
        switch.save()
        remote = tmp_path / "history.git"
        subprocess.run(["git", "init", "--quiet", "--bare", remote], check=True)
        await run(folder, "up", "--devices", "lab", "--history", remote.as_uri(), *directory)
        await run(folder, "reconcile", "iosxeconfig/access-1", "-n", "lab")
        await until(lambda: read_vlan_name(switch) == "printers", timeout_s=90)
        assert key_file.read_bytes() == key

        async def list_entries():
            done = await run_cli("nac", "history", "access-1", "--history", remote.as_uri(), "-o", "json")
            return done.json["entries"] if done.code == 0 else []

        await until(list_entries, timeout_s=90)
        switch.edit("<hostname>renamed</hostname>", user="night-shift")
        switch.save()

        async def names_the_user():
            return "night-shift" in (await list_entries())[0]["users"]

        await until(names_the_user, timeout_s=90)
