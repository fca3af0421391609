"""The world of `gitops-ctl demo rollout`: twelve stand-in switches, a forge, the manager, and the two device workers.

API server, controllers and every process of the product are real, each with its own account and its shipped rights; the Node on which
the Pods of the workers run is simulated.
"""

from collections.abc import AsyncIterator, Sequence
from typing import Final

from gitops_ctl.cli.demo.forge import ForgeRepository, ForgeWorld, on_forge
from gitops_ctl.cli.demo.rollout.repository import (
    FIRST,
    NAMESPACE,
    SECOND,
    TEAM,
    example_switches,
    write_fleet,
)
from gitops_ctl.cli.demo.stage import Cluster, Stage, secret
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, object_at
from gitops_ctl.local.controlplane import Options
from gitops_ctl.local.deviceworkers import Workplace, worker_pod, write_pod_kubeconfig
from gitops_ctl.local.product import LocalManager, install_product, manager_process
from gitops_ctl.local.supervise import ProcessSpec
from gitops_ctl.local.switches import Switch, Switches
from gitops_ctl.local.topology import enable_topology, install_topology

FAILING: Final = "access-a2"
"""The switch that does not boot the second image."""
FEW: Final = ("access-a1", "access-a2", "access-b1", "access-b3", "access-c3")
"""The fewest that tell the same story: the canaries, the one that fails, and two of the risk group that only it keeps apart."""
_ALLOW: Final = "--image-source-allow=127.0.0.0/8"
_WORKERS: Final = {"network": ("--start-spread=1", "--worker-poll=1", _ALLOW), "node": ("--start-spread=1",)}
"""A switch tells nobody that it has booted, so it is asked often; every other wait ends by a watch."""
_DEVICES: Final = f"/apis/cisco.vk/v1alpha1/namespaces/{NAMESPACE}/ciscodevices"
_ROLLOUTS: Final = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwarerollouts"


class RolloutWorld(ForgeWorld):
    """`switches` are the stand-ins."""

    kinds = "ciscodevices,iosxesoftwarerollouts,iosxesoftwareupgrades"
    collections = (_ROLLOUTS,)

    def __init__(self, stage: Stage, cluster: Cluster, repository: ForgeRepository, switches: Switches) -> None:
        super().__init__(stage, cluster, repository)
        self.switches = switches

    async def rollout_status(self, name: str) -> JsonObject:
        """Empty when there is no such rollout."""
        return object_at(await self.client.find(f"{_ROLLOUTS}/{name}") or EMPTY, "status")

    async def devices(self) -> Sequence[JsonObject]:
        return (await self.client.list_all(_DEVICES)).items


async def rollout_world(stage: Stage, *, small: bool) -> RolloutWorld:
    """Start everything, with the fleet signed and pushed; a `small` one has only `FEW`."""
    fleet = example_switches({FAILING: (SECOND.image.version,)})
    world = await rollout_site(stage, [one for one in fleet if one.name in FEW or not small])
    stage.say("manager and two device workers: processes of their own, each with its account and its shipped rights")
    manager = LocalManager(rollout_manager(world.cluster), clock=stage.clock, on_change=lambda _pid, _exit: None)
    stage.stack.push_async_callback(manager.stop)
    await manager.start()
    async for worker in rollout_workers(stage, world.cluster, world.switches):
        await stage.spawn(worker)
    return world


async def rollout_cluster(stage: Stage) -> Cluster:
    """Start control plane and forge, with the data that they had when they were stopped."""
    return await stage.cluster("system", Options(nodes=1, node_names=("host-1",), durable=False), forge=True)


async def rollout_site(stage: Stage, fleet: Sequence[Switch]) -> RolloutWorld:
    """Everything but the processes of the product, for these switches of the example."""
    switches = Switches(stage.home / "switches", clock=stage.clock)
    stage.stack.push_async_callback(switches.stop)
    await switches.start(fleet, (FIRST.image, SECOND.image))
    cluster = await rollout_cluster(stage)
    await install_product(cluster.client)
    repository = await on_forge(stage, cluster, TEAM)
    write_fleet(repository, switches.ports)
    await repository.publish("Add the access switches and what every rollout keeps to", cluster)
    await _install(cluster, switches)
    stage.say(f"control plane: {cluster}")
    stage.say(f"forge: Gitea at {cluster.state.forge}")
    stage.say(f"switches: {len(switches.ports)} stand-ins, with gNOI over mutual TLS and NETCONF behind sshd")
    return RolloutWorld(stage, cluster, repository, switches)


async def _install(cluster: Cluster, switches: Switches) -> None:
    """Managed topology, and the Secrets of the switches."""
    await install_topology(cluster.client, NAMESPACE, create_fleet_policy=False)
    logins = (secret(NAMESPACE, name, switches.login(name)) for name in switches.ports)
    await cluster.apply((secret(NAMESPACE, "access-tls", switches.tls()), *logins))


def rollout_manager(cluster: Cluster) -> ProcessSpec:
    """The process of a manager that accepts images from this machine."""
    return enable_topology(manager_process(cluster.folder, url=cluster.state.url, clock=cluster.client.clock), _ALLOW)


async def rollout_workers(stage: Stage, cluster: Cluster, switches: Switches) -> AsyncIterator[ProcessSpec]:
    """A process for the Pod of each plane."""
    place = Workplace(NAMESPACE, stage.home, {"SSL_CERT_FILE": str(switches.authority_file)}, _WORKERS)
    for plane in place.options:
        pod = await worker_pod(cluster.client, namespace=NAMESPACE, plane=plane)
        kubeconfig = stage.home / f"worker-{plane}.kubeconfig"
        await write_pod_kubeconfig(
            cluster.folder, pod, namespace=NAMESPACE, url=cluster.state.url, path=kubeconfig, clock=stage.clock
        )
        yield place.process(plane, pod, kubeconfig=kubeconfig)
