"""A Talos cluster as a new user has it: its own API server, Cilium beside kube-proxy, and nothing of gitops-ctl."""

import secrets
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

import yaml

from gitops_ctl.kube.resources import NODE
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment
from gitops_ctl.lab.simulators.talos_machines import Role, render_machine_config
from gitops_ctl.lab.simulators.target_cluster import CiliumValues, Forwarder, build_target_options, deploy_cilium
from tests.support.clusters.talos.peer import TalosPeer, start_machine
from tests.support.clusters.talos.pki import TalosPki

ROLES: dict[str, Role] = {"cp-1": "controlplane", "worker-1": "worker"}
MACHINE_TOKEN = "4fdo1x.this0is0no0real0token"


@dataclass(frozen=True)
class RunningCluster:
    """In `talosconfig`, this cluster is `north`. Its endpoint is a load balancer, and another context is current."""

    api: DemoCluster
    machines: dict[str, TalosPeer]
    talosconfig: str


@asynccontextmanager
async def run_cluster(directory: Path, roles: dict[str, Role] = ROLES) -> AsyncIterator[RunningCluster]:
    pki = TalosPki(directory / "pki")
    network = f"127.{100 + secrets.randbelow(100)}.{secrets.randbelow(256)}"
    async with AsyncExitStack() as stack:
        api = await DemoEnvironment(directory, stack, print).start_cluster("api", build_target_options(list(roles)))
        await deploy_cilium(api.client, CiliumValues())

        machines = {}
        for number, (name, role) in enumerate(roles.items(), start=11):
            host = f"{network}.{number}"
            config = render_machine_config(role, secret=MACHINE_TOKEN, image="registry.k8s.io/kube-proxy:v1.36.3")
            machines[name] = stack.enter_context(
                start_machine(
                    directory, name=name, role=role, pki=pki, config=config, kubeconfig=api.kubeconfig, host=host
                )
            )
            info = {"bootID": machines[name].state()["boot_id"]}
            status = {"addresses": [{"type": "InternalIP", "address": host}], "nodeInfo": info}
            await api.client.patch_merge(f"{NODE.path(name=name)}/status", {"status": status})

        balancer = Forwarder(machines["cp-1"].address, address="127.0.0.1")
        await balancer.start()
        stack.push_async_callback(balancer.stop)
        contexts = {
            name: yaml.safe_load(issuer.talosconfig())["contexts"]["north"]
            | {"endpoints": [f"localhost:{balancer.port}"]}
            for name, issuer in (("north", pki), ("south", TalosPki(directory / "other")))
        }
        yield RunningCluster(api, machines, yaml.safe_dump({"context": "south", "contexts": contexts}))
