"""Setup of `gitops-ctl demo`: control plane, manager, network worker, Git server and switches."""

from collections.abc import Mapping
from typing import Final

import yaml
from lxml import etree

from gitops_ctl.api.names import CONFIG_API_VERSION, CONFIG_GROUP, SYSTEM_NAMESPACE
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.lab.demo.driver import DemoDriver
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment, build_secret
from gitops_ctl.lab.demo.forge import create_forge_repository
from gitops_ctl.lab.demo.repository import (
    DEVICE_NAMESPACE,
    FLEET_POLICY_RULE,
    DemoRepository,
    Team,
    build_apply_rule,
    create_plain_repository,
    load_example_documents,
)
from gitops_ctl.lab.simulators.iosxe.management import ManagementPath
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.workflows.twins.seed import render_seed

TEAM: Final = Team(
    DEVICE_NAMESPACE,
    "campus",
    "clusters/campus",
    rbac_rules={
        DEVICE_NAMESPACE: (
            build_apply_rule("cisco.vk", "ciscodevices", also=("topology",)),
            build_apply_rule(CONFIG_GROUP, "iosxeconfigs"),
        ),
        SYSTEM_NAMESPACE: (FLEET_POLICY_RULE,),
    },
)
_CONFIGS: Final = f"/apis/{CONFIG_API_VERSION}/namespaces/{DEVICE_NAMESPACE}/iosxeconfigs"
_RELEASES: Final = {"a": "17.12", "b": "17.15", "c": "17.15"}
"""By zone. The two releases have different YANG nodes for the VLANs of a trunk."""
_WORKER_ADDRESS: Final = "203.0.113.10"
"""The worker's address as the switches see it, inside the example's management network."""
_PERMIT: Final[JsonObject] = {"sequence": 10, "action": "permit", "prefix": "203.0.113.0", "prefix_mask": "0.0.0.255"}
_ACCESS_CLASS: Final[JsonObject] = {"direction": "in", "access_list": "MANAGEMENT", "vrf_also": True}
_LOGINS: Final[JsonObject] = {
    "access_lists": {"standard": [{"name": "MANAGEMENT", "entries": [_PERMIT]}]},
    "line": {
        "vtys": [{"number_from": 0, "number_to": 4, "transport_input": ["ssh"], "access_classes": [_ACCESS_CLASS]}]
    },
}
"""The switches start with the example's vty lines, because restricting them would need a consent."""


class CampusDriver(DemoDriver):
    """Drives the campus demo. `switches` holds the simulators by name."""

    kinds = "gsrc,gsync,iosxeconfigs"
    collections = (_CONFIGS,)

    def __init__(
        self,
        env: DemoEnvironment,
        cluster: DemoCluster,
        repository: DemoRepository,
        switches: Mapping[str, SimulatedSwitch],
    ) -> None:
        super().__init__(env, cluster, repository)
        self.switches = switches

    async def list_configs(self) -> dict[str, JsonObject]:
        """Return the IOSXEConfigs by name."""
        return {get_str(config, "metadata", "name"): config for config in (await self.client.list_all(_CONFIGS)).items}

    def show(self, text: str) -> None:
        """Leave out empty lines, so that the whole story fits on two screens."""
        super().show("\n".join(filter(None, text.splitlines())))

    def forget_requests(self) -> None:
        for switch in self.switches.values():
            switch.requests.clear()

    def list_edited(self) -> list[str]:
        """Return the switches that have received an edit since `forget_requests`."""
        return [name for name, switch in self.switches.items() if "edit-config" in list(switch.requests)]

    def read_running(self) -> dict[str, bytes]:
        return {name: etree.tostring(read_native(switch)) for name, switch in self.switches.items()}


def read_native(switch: SimulatedSwitch) -> etree._Element:
    """Return the running configuration of a switch."""
    native = switch.read()
    assert native is not None
    return native


def read_vlans(switch: SimulatedSwitch) -> dict[str, str]:
    """Return the name of each VLAN of a switch, by its number."""
    entries = read_native(switch).iterfind("{*}vlan/{*}vlan-list")
    return {entry.findtext("{*}id") or "": entry.findtext("{*}name") or "" for entry in entries}


async def start_campus(env: DemoEnvironment, *, has_forge: bool = False) -> CampusDriver:
    """Start the campus demo: a control plane with the manager and network worker, a Git server and three switches.

    The inventory and the fleet policy are signed and pushed. With `has_forge`, the Git server is a Gitea.
    """
    cluster = await env.start_cluster(
        "system", ControlPlaneOptions(durable=False), manager=True, forge=has_forge, devices=DEVICE_NAMESPACE
    )
    env.write_line(f"control plane: {cluster}")
    repository = (
        await create_forge_repository(env, cluster, TEAM)
        if has_forge
        else create_plain_repository(env, TEAM, name="network")
    )
    env.write_line(f"Git server: {repository.url}")
    server = env.stack.enter_context(SwitchServer())
    switches = {switch.name: switch for switch in (_add_switch(server, repository, zone) for zone in _RELEASES)}
    names = (f"{name} (IOS XE {release})" for name, release in zip(switches, _RELEASES.values(), strict=True))
    env.write_line(f"switches: {', '.join(names)}, simulated, with NETCONF over SSH")
    repository.copy(f"{TEAM.directory}/policy")
    await repository.publish("Add the switches and the fleet policy", cluster)
    login = {key: value.decode() for key, value in server.build_credentials().items()}
    await cluster.apply(build_secret(DEVICE_NAMESPACE, name, login) for name in switches)
    env.write_line("manager and network worker: two processes, each with its own ServiceAccount and default RBAC")
    return CampusDriver(env, cluster, repository, switches)


def _add_switch(server: SwitchServer, repository: DemoRepository, zone: str) -> SimulatedSwitch:
    """Simulate the first switch of an example zone, and write its CiscoDevice with the simulator's address."""
    file = f"{TEAM.directory}/inventory/zone-{zone}.yaml"
    device = load_example_documents(file)[0]
    spec = get_object(device, "spec")
    switch = SimulatedSwitch(
        get_str(device, "metadata", "name"),
        serial=get_str(spec, "physicalIdentity"),
        management=ManagementPath(address=get_str(spec, "address"), client_address=_WORKER_ADDRESS),
        release=_RELEASES[zone],
    )
    switch.edit(render_seed(_LOGINS, switch.profile))
    switch.save()
    endpoint = server.add(switch)
    kept = {name: value for name, value in spec.items() if name not in ("username", "gnoi")}
    declared = {**device, "spec": {**kept, "address": endpoint.address, "netconfPort": endpoint.port}}
    repository.write(file, yaml.safe_dump(declared, sort_keys=False))
    return switch
