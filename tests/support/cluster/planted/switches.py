"""Switches get secrets from the data, behind a jump host, and one of them refuses a write."""

import yaml
from lxml import etree

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.documents.nac.export import DEFAULT_SECRET_NAME
from gitops_ctl.kube import resources
from gitops_ctl.lab.demo import environment
from gitops_ctl.lab.demo.repository import NETWORK, PLATFORM
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.cluster.campus_steps import CampusSteps
from tests.support.core.repository.keys import SshKey
from tests.support.devices.access.sshd import run_sshd

SWITCH, NAMESPACE, DATA_FILE = "access-b1", "campus", "network/data/planted.nac.yaml"
DATA = f"""\
iosxe:
  devices:
    - name: {SWITCH}
      configuration:
        aaa:
          usernames: [{{name: backup, secret: !env MARKED}}]
        vlan:
          vlans: [{{id: 77, name: !env SHORT}}, {{id: 78, name: guests}}]
        eem:
          applets:
            - name: nightly
              event: {{timer_cron: {{cron_entry: "0 3 * * *"}}}}
              actions: [{{sequence: "30", cli_command: !env UNMARKED}}]
            - name: !env LIST_KEY
              event: {{timer_cron: {{cron_entry: "0 4 * * *"}}}}
"""
FORMER = {"MARKED": "Walnut-Marked", "UNMARKED": "Walnut-Command", "LIST_KEY": "Walnut-Applet", "SHORT": "Qz~j"}
CURRENT = {"MARKED": "Quince-Marked", "UNMARKED": "Quince-Command", "LIST_KEY": "Quince-Applet", "SHORT": "Jx~q"}


async def store_values(demo, values):
    secret = environment.build_secret(NAMESPACE, DEFAULT_SECRET_NAME, values)
    await demo.cluster.apply([{**secret, "type": CONFIG_SECRET_TYPE}])
    request = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: values["MARKED"][:1]}}}
    if SWITCH in await demo.list_configs():
        await demo.client.patch_merge(resources.IOSXE_CONFIG.path(NAMESPACE, SWITCH), request, manager="tests")


async def wait_for_status(demo, description, holds):
    async def is_reached():
        return holds((await demo.list_configs())[SWITCH]["status"])

    await demo.wait_until(description, is_reached)


async def configure_and_rotate(demo):
    scenario, switch = CampusSteps(demo), demo.switches[SWITCH]
    await store_values(demo, FORMER)
    demo.repository.copy("network")
    demo.repository.write(DATA_FILE, DATA)
    scenario.resolve("--namespace", NAMESPACE, "--drift-policy", "revert", "--checks", "report")
    await demo.commit("Configure the access switches", author=NETWORK)
    await scenario.wait_until_in_sync()
    assert all(value.encode() in etree.tostring(switch.read()) for value in FORMER.values())
    await store_values(demo, CURRENT)
    await wait_for_status(demo, "the new values are sent", lambda status: len(status["history"]) == 2)
    await scenario.wait_until_in_sync()


async def cause_failure(demo):
    """Copy a former value by hand, and let the switch refuse the repair with a text that has all values."""
    switch = demo.switches[SWITCH]
    spoken = " ".join((*FORMER.values(), *CURRENT.values()))
    switch.operational["log"] = [f"%HA_EM-6-LOG: nightly: {spoken}"]
    switch.inject(Fault("refuse", "edit-config", times=-1, bad_command=f"action 30 {spoken}", parser_response=spoken))
    entry = f"<id>78</id><name>was-{FORMER['UNMARKED']}</name>"
    switch.edit(f'<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan">{entry}</vlan-list></vlan>')
    switch.save()
    await wait_for_status(demo, "the repair is refused", lambda status: status["phase"] == "Failed")


def push_branch(demo):
    demo.git.run("switch", "--quiet", "--create", "change")
    demo.repository.replace(DATA_FILE, {'"30"': '"40"'})
    CampusSteps(demo).resolve()
    demo.git.commit("Move the command", author=NETWORK)
    demo.git.run("push", "--quiet", "origin", "change")


async def add_jump_host(demo, stack):
    """Put the switch behind a real sshd."""
    host_key, user_key = (SshKey.generate(demo.home, name=name) for name in ("jump-host", "jump-user"))
    sshd = stack.enter_context(run_sshd(demo.home, host_key, user_key))
    login = {key: value.decode() for key, value in sshd.secret.items()}
    await demo.cluster.apply([environment.build_secret(NAMESPACE, "jump", login)])
    file = "clusters/campus/inventory/zone-b.yaml"
    device = yaml.safe_load((demo.git.checkout / file).read_text())
    hop = {"address": "127.0.0.1", "port": sshd.endpoint.port, "credentialSecretRef": {"name": "jump"}}
    demo.repository.write(file, yaml.safe_dump({**device, "spec": {**device["spec"], "jumpHost": hop}}))
    await demo.commit("Reach a switch through the jump host", author=PLATFORM)
    return sshd
