"""What `gitops-ctl demo` runs on: a control plane, the manager, the network worker, a Git server and simulated switches."""

from collections.abc import Mapping
from typing import Final

import yaml

from gitops_ctl.api.names import CONFIG_API_VERSION, CONFIG_GROUP, SYSTEM_NAMESPACE
from gitops_ctl.cli.demo.repository import (
    DEVICE_NAMESPACE,
    FLEET_POLICY_RULE,
    Repository,
    Team,
    example_documents,
    may_apply,
    on_git_server,
)
from gitops_ctl.cli.demo.stage import Cluster, Stage, secret
from gitops_ctl.cli.demo.world import World
from gitops_ctl.core.jsonvalue import JsonObject, object_at, text_at
from gitops_ctl.local.controlplane import Options
from gitops_ctl.local.simulators.iosxe.management import ManagementPath
from gitops_ctl.local.simulators.iosxe.server import SwitchServer
from gitops_ctl.local.simulators.iosxe.switch import SimulatedSwitch

_TEAM: Final = Team(
    DEVICE_NAMESPACE,
    "campus",
    "clusters/campus",
    rights={
        DEVICE_NAMESPACE: (
            may_apply("cisco.vk", "ciscodevices", also=("topology",)),
            may_apply(CONFIG_GROUP, "iosxeconfigs"),
        ),
        SYSTEM_NAMESPACE: (FLEET_POLICY_RULE,),
    },
)
_CONFIGS: Final = f"/apis/{CONFIG_API_VERSION}/namespaces/{DEVICE_NAMESPACE}/iosxeconfigs"
_WORKER_ADDRESS: Final = "203.0.113.10"
"""Where the switches believe that the worker connects from: inside the example's management network."""


class CampusEnvironment(World):
    """The running demo; `switches` are the simulators by name."""

    kinds = "gsrc,gsync,iosxeconfigs"
    collections = (_CONFIGS,)

    def __init__(
        self, stage: Stage, cluster: Cluster, repository: Repository, switches: Mapping[str, SimulatedSwitch]
    ) -> None:
        super().__init__(stage, cluster, repository)
        self.switches = switches

    async def list_configs(self) -> dict[str, JsonObject]:
        """Return the IOSXEConfigs by name."""
        return {text_at(config, "metadata", "name"): config for config in (await self.client.list_all(_CONFIGS)).items}


async def start_campus(stage: Stage) -> CampusEnvironment:
    """Start everything, with the inventory and the fleet policy signed and pushed."""
    cluster = await stage.cluster("system", Options(durable=False), manager=True, devices=DEVICE_NAMESPACE)
    stage.say(f"control plane: {cluster}")
    repository = on_git_server(stage, _TEAM, name="network")
    stage.say(f"Git server: {repository.url}")
    server = stage.stack.enter_context(SwitchServer())
    switches = {switch.name: switch for switch in (_add_switch(server, repository, zone) for zone in "abc")}
    stage.say(f"switches: {', '.join(switches)}, simulated, with NETCONF over SSH")
    repository.copy(f"{_TEAM.folder}/policy")
    await repository.publish("Add the switches and the fleet policy", cluster)
    login = {key: value.decode() for key, value in server.build_credentials().items()}
    await cluster.apply(secret(DEVICE_NAMESPACE, name, login) for name in switches)
    stage.say("manager and network worker: two processes, each with its own account and its shipped rights")
    return CampusEnvironment(stage, cluster, repository, switches)


def _add_switch(server: SwitchServer, repository: Repository, zone: str) -> SimulatedSwitch:
    """Simulate the first switch of a zone of the example, and declare it at the simulator's address."""
    file = f"{_TEAM.folder}/inventory/zone-{zone}.yaml"
    device = example_documents(file)[0]
    spec = object_at(device, "spec")
    switch = SimulatedSwitch(
        text_at(device, "metadata", "name"),
        serial=text_at(spec, "physicalIdentity"),
        management=ManagementPath(address=text_at(spec, "address"), client_address=_WORKER_ADDRESS),
    )
    endpoint = server.add(switch)
    kept = {name: value for name, value in spec.items() if name not in ("username", "gnoi")}
    declared = {**device, "spec": {**kept, "address": endpoint.address, "netconfPort": endpoint.port}}
    repository.write(file, yaml.safe_dump(declared, sort_keys=False))
    return switch
