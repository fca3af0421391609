"""Setup of `gitops-ctl demo routers`: the system of the campus demo, with a switch that is cabled to a router."""

from dataclasses import replace
from typing import Final

import yaml

from gitops_ctl.api.names import CISCO_API_VERSION, CONFIG_GROUP
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.resources import IOSXE_CONFIG, IOSXR_CONFIG
from gitops_ctl.lab.demo.campus.environment import TEAM
from gitops_ctl.lab.demo.driver import DemoDriver
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment, build_secret
from gitops_ctl.lab.demo.repository import DEVICE_NAMESPACE, DemoRepository, build_apply_rule, create_plain_repository
from gitops_ctl.lab.simulators.cables import connect_devices
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions

SWITCH: Final = "core-1"
ROUTER: Final = "edge-1"
_RULES: Final = (*TEAM.rbac_rules[DEVICE_NAMESPACE], build_apply_rule(CONFIG_GROUP, IOSXR_CONFIG.plural))
_TEAM: Final = replace(TEAM, rbac_rules={**TEAM.rbac_rules, DEVICE_NAMESPACE: _RULES})


class RoutersDriver(DemoDriver):
    """The demo driver of `gitops-ctl demo routers`. `devices` holds the simulated switch and router."""

    kinds = "gsrc,gsync,iosxeconfigs,iosxrconfigs"
    collections = (IOSXE_CONFIG.path(DEVICE_NAMESPACE), IOSXR_CONFIG.path(DEVICE_NAMESPACE))

    def __init__(
        self,
        env: DemoEnvironment,
        cluster: DemoCluster,
        repository: DemoRepository,
        devices: tuple[SimulatedSwitch, SimulatedRouter],
    ) -> None:
        super().__init__(env, cluster, repository)
        self.devices = devices

    async def list_configs(self) -> dict[str, JsonObject]:
        """Return the IOSXEConfigs and IOSXRConfigs by name."""
        configs = [config for path in self.collections for config in (await self.client.list_all(path)).items]
        return {get_str(config, "metadata", "name"): config for config in configs}


async def start_routers(env: DemoEnvironment) -> RoutersDriver:
    """Start the routers demo: a control plane with manager and worker, a Git server, and a switch cabled to a router.

    The devices are simulated. Their CiscoDevices and the fleet policy are signed and pushed.
    """
    options = ControlPlaneOptions(durable=False)
    cluster = await env.start_cluster("system", options, manager=True, devices=DEVICE_NAMESPACE)
    env.write_line(f"control plane: {cluster}")
    repository = create_plain_repository(env, _TEAM, name="network")
    server = env.stack.enter_context(SwitchServer())
    switch = SimulatedSwitch(SWITCH, serial="FOC24010C01")
    router = SimulatedRouter(ROUTER, serial="FOC24010E01")
    connect_devices(switch, "GigabitEthernet1/0/1", router, "GigabitEthernet0/0/0/0")
    for device, driver in ((switch, "XE"), (router, "XR")):
        endpoint = server.add(device)
        spec: JsonObject = {"driver": driver, "address": endpoint.address, "netconfPort": endpoint.port}
        declared = _build_device(device.name, {**spec, "physicalIdentity": device.operational["serial"]})
        repository.write(f"{_TEAM.directory}/inventory/{device.name}.yaml", yaml.safe_dump(declared, sort_keys=False))
    env.write_line(f"devices: {SWITCH} (IOS XE) and {ROUTER} (IOS XR), simulated, with one cable between them")
    repository.copy(f"{_TEAM.directory}/policy")
    await repository.publish("Add the devices and the fleet policy", cluster)
    login = {key: value.decode() for key, value in server.build_credentials().items()}
    await cluster.apply(build_secret(DEVICE_NAMESPACE, name, login) for name in (SWITCH, ROUTER))
    return RoutersDriver(env, cluster, repository, (switch, router))


def _build_device(name: str, spec: JsonObject) -> JsonObject:
    labels = {
        "topology.cisco.vk/managed": "true",
        "topology.kubernetes.io/region": "north",
        "topology.kubernetes.io/zone": "a",
        "operations.cisco.vk/redundancy-domain": name,
    }
    return {
        "apiVersion": CISCO_API_VERSION,
        "kind": "CiscoDevice",
        "metadata": {"name": name, "namespace": DEVICE_NAMESPACE, "labels": labels},
        "spec": {**spec, "credentialSecretRef": {"name": name}},
    }
