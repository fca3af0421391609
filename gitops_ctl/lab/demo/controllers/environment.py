"""Setup of `gitops-ctl demo controllers`: control plane, manager, controller worker, Git server and Catalyst Center."""

from typing import Final

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.kube.resources import NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.lab.demo.driver import DemoDriver
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment, build_secret
from gitops_ctl.lab.demo.repository import DemoRepository, Team, build_apply_rule, create_plain_repository
from gitops_ctl.lab.simulators.controllers.catalyst_center.server import CatalystCenterSimulator
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions

NAMESPACE: Final = "controllers"
CONTROLLER: Final = "catalyst"
_TEAM: Final = Team(
    NAMESPACE,
    "controllers",
    "clusters/controllers",
    rbac_rules={
        NAMESPACE: (
            build_apply_rule(CISCO_GROUP, "networkcontrollers"),
            build_apply_rule(CONFIG_GROUP, "networkcontrollerconfigs", also=("enforce",)),
        )
    },
)


class ControllersDriver(DemoDriver):
    """The demo driver of `gitops-ctl demo controllers`, with its simulated Catalyst Center."""

    kinds = "gsrc,gsync,netctrl,nccfg"
    collections = (NETWORK_CONTROLLER.path(NAMESPACE), NETWORK_CONTROLLER_CONFIG.path(NAMESPACE))

    def __init__(
        self, env: DemoEnvironment, cluster: DemoCluster, repository: DemoRepository, simulator: CatalystCenterSimulator
    ) -> None:
        super().__init__(env, cluster, repository)
        self.simulator = simulator

    async def get_controller(self) -> JsonObject:
        return await self.client.find(NETWORK_CONTROLLER.path(NAMESPACE, CONTROLLER)) or EMPTY

    async def get_config(self) -> JsonObject:
        return await self.client.find(NETWORK_CONTROLLER_CONFIG.path(NAMESPACE, CONTROLLER)) or EMPTY


async def start_controllers(env: DemoEnvironment) -> ControllersDriver:
    """Start the controllers demo: a control plane, manager and worker, a Git server and a simulated Catalyst Center.

    Its NetworkController is signed and pushed.
    """
    cluster = await env.start_cluster("system", ControlPlaneOptions(durable=False), manager=True, controllers=NAMESPACE)
    env.write_line(f"control plane: {cluster}")
    repository = create_plain_repository(env, _TEAM, name="network")
    env.write_line(f"Git server: {repository.url}")
    simulator = await env.stack.enter_async_context(CatalystCenterSimulator(env.home / "catalyst-center"))
    env.write_line(f"Catalyst Center: simulated, at {simulator.url}")
    await cluster.apply(build_access_objects(simulator))
    repository.copy(f"{_TEAM.directory}/endpoints")
    repository.replace(f"{_TEAM.directory}/endpoints/catalyst.yaml", {"https://catalyst.example.net": simulator.url})
    await repository.publish("Add the Catalyst Center", cluster)
    env.write_line("manager and controller worker: two processes, each with its own ServiceAccount and default RBAC")
    return ControllersDriver(env, cluster, repository, simulator)


def build_access_objects(simulator: CatalystCenterSimulator) -> list[JsonObject]:
    """Return what the example's NetworkController needs from outside Git: its namespace, login and CA."""
    metadata = {"name": "catalyst-ca", "namespace": NAMESPACE}
    ca = simulator.ca_path.read_text(encoding="ascii")
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}},
        build_secret(NAMESPACE, "catalyst-login", {"username": simulator.username, "password": simulator.password}),
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"ca.crt": ca}},
    ]
