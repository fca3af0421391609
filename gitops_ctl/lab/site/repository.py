"""The repository of the practice site: the example, without the parts that the site does not simulate."""

from collections import defaultdict
from collections.abc import Mapping
from typing import Final

from gitops_ctl.api.names import CONFIG_GROUP, GROUP
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.access.lab_clients import LAB_USERNAME
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.lab.demo.cni import repository as cni
from gitops_ctl.lab.demo.repository import (
    APPROVER,
    DEVICE_NAMESPACE,
    NETWORK,
    DemoRepository,
    Team,
    build_apply_rule,
    load_example_documents,
    read_example,
)
from gitops_ctl.lab.demo.rollout import repository as rollout
from gitops_ctl.lab.demo.topology import repository as topology
from gitops_ctl.lab.devices.state import LabSwitch
from gitops_ctl.workflows.twins.seed import render_seed

RELEASES: Final = (rollout.FIRST, rollout.Release("17.18.02", "0.4112.1766116039", {"pauseAfterCanary": False}))
"""The images: a newer one, and for the way back the one that the switches start with."""

_CAMPUS: Final = "clusters/campus"
_ZONES: Final = "abc"
SYNC_FILE: Final = "clusters/sync.yaml"
_PROFILE: Final = Profile("17.18", "C9000")
_ROLES: Final = {
    "network": (APPROVER,),
    "platform": (NETWORK, APPROVER),
    "approver": (NETWORK,),
    "policy-admin": (NETWORK, APPROVER),
}
"""Each of the two people may make any change, also of the trust policy, and approve that of the other."""
_POLICY_EDITS: Final = {
    "takes two admins: one signs a Consent first, and the other commits the change": "takes one admin",
    "roles: [policy-admin], threshold: 2}": "roles: [policy-admin]}",
}
"""As in a repository that `onboard` has made, one admin can turn review on."""


def build_team(*, has_queues: bool) -> Team:
    """Return the settings of the example's Sync, whose account has the rights of each job's demo."""
    rules: dict[str, list[JsonObject]] = defaultdict(list)
    for namespace, granted in rollout.TEAM.rbac_rules.items():
        rules[namespace] += granted
    rules[DEVICE_NAMESPACE] += cni.TEAM.rbac_rules[cni.NAMESPACE]
    rules[DEVICE_NAMESPACE] += [build_apply_rule(CONFIG_GROUP, "iosxeconfigs"), build_apply_rule(GROUP, "syncs")]
    if has_queues:
        for namespace, granted in topology.TEAM.rbac_rules.items():
            rules[namespace] += granted

    (sync,) = load_example_documents(SYNC_FILE)
    return Team(
        DEVICE_NAMESPACE,
        get_str(sync, "metadata", "name"),
        get_str(sync, "spec", "path"),
        rbac_rules=rules,
        watch_rules=topology.TEAM.watch_rules if has_queues else (),
        further_members=_ROLES,
        policy_edits=_POLICY_EDITS,
        allows_web_edits=True,
    )


def build_switches() -> tuple[LabSwitch, ...]:
    """Return the example's switches that have data, one in each zone, configured as that data says."""
    switches = []
    for zone in _ZONES:
        device = load_example_documents(_get_inventory_file(zone))[0]
        name = get_str(device, "metadata", "name")
        (config,) = load_example_documents(_get_config_file(name))
        declared = get_object(config, "spec", "source", "inline")
        # An image reaches the switch by SCP.
        system = {**get_object(declared, "system"), "ip_scp_server_enable": True}
        native = render_seed({**declared, "system": system}, _PROFILE)
        serial = get_str(device, "spec", "physicalIdentity")
        switches.append(LabSwitch(name, serial, "17.18", "C9000", TransactionMode.CONFIRMED_COMMIT, native))
    return tuple(switches)


def write_site(repository: DemoRepository, machines: Mapping[str, str], *, has_queues: bool) -> None:
    """Write the site's files into the checkout. `machines` has the address of each simulated Talos machine."""
    for file in ("README.md", SYNC_FILE):
        repository.write(file, read_example(file))

    repository.copy("network", f"{_CAMPUS}/policy", f"{_CAMPUS}/configs")
    for zone in _ZONES:
        first = read_example(_get_inventory_file(zone)).partition("---\n")[0]
        # The file's comment tells of the other switches, and these simulators have no gNOI.
        lines = [line for line in first.splitlines(keepends=True) if not line.lstrip().startswith(("#", "gnoi:"))]
        # The history would take a write under another name than the worker's for a change by hand.
        text = "".join(lines).replace("username: gitops-ctl", f"username: {LAB_USERNAME}")
        repository.write(_get_inventory_file(zone), text)
    for switch in build_switches():
        repository.replace(_get_config_file(switch.name), {"driftPolicy: report": "driftPolicy: revert"})

    cni.write_cluster(repository, machines)
    if has_queues:
        repository.copy("topology")
        topology.write_hall(repository)


def _get_inventory_file(zone: str) -> str:
    return f"{_CAMPUS}/inventory/zone-{zone}.yaml"


def _get_config_file(switch: str) -> str:
    return f"{_CAMPUS}/configs/{switch}.yaml"
