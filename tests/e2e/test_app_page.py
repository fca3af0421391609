"""The commands of "Run Pods on switches", from a lab switch that is onboarded into a cluster to a running Pod and back.

The control plane, the scheduler, the manager and the workers are real. The Node of the workers is simulated.
"""

import asyncio
import re
from contextlib import AsyncExitStack

import pytest
import yaml

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.kube.resources import NODE, POD
from gitops_ctl.lab.demo.environment import DemoEnvironment
from gitops_ctl.lab.demo.rollout.environment import build_rollout_manager
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.managed_topology import install_topology
from gitops_ctl.server.manager import install_product
from gitops_ctl.server.workers.device import WorkerHost, wait_for_worker_pod, write_pod_kubeconfig
from tests.e2e.test_app_pods import HOWTO, load_example
from tests.support.cli.terminal import YES, open_terminal
from tests.support.devices.access.known_hosts import trust_server
from tests.support.waiting import until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]

NAMESPACE = "network"
DEVICE_FILE = "clusters/network/inventory/access-1.yaml"


async def start_cluster(stage):
    """Return a cluster that has the chart with the value that the page names."""
    cluster = await stage.start_cluster("system", ControlPlaneOptions(nodes=1, node_names=("host-1",), durable=False))
    await install_product(cluster.client)
    await install_topology(cluster.client, NAMESPACE, create_fleet_policy=True)
    await stage.spawn(build_rollout_manager(cluster))
    return cluster


async def run_worker(stage, cluster, plane):
    """Do what a kubelet would, once the manager has asked for the worker."""
    pod = await wait_for_worker_pod(cluster.client, namespace=NAMESPACE, plane=plane)
    path = stage.home / f"worker-{plane}.kubeconfig"
    await write_pod_kubeconfig(
        cluster.directory, pod, namespace=NAMESPACE, url=cluster.state.url, path=path, clock=stage.clock
    )
    host = WorkerHost(NAMESPACE, stage.home, {}, {plane: ("--start-spread=1",)})
    await stage.spawn(host.build_process(plane, pod, kubeconfig=path))


def onboard(terminal, cluster, network, switch):
    home = terminal.environment["HOME"]
    terminal.enter("git init -q --bare -b main ~/remote.git && git clone -q ~/remote.git . && mkdir -p ~/bin")
    terminal.enter(f"ln -s {cluster.state.kubectl} ~/bin/kubectl")
    terminal.environment["PATH"] = f"{home}/bin:{terminal.environment['PATH']}"
    terminal.environment |= {"KUBECONFIG": cluster.state.kubeconfig, PASSWORD_VARIABLE: network.password}

    trust_server(home, network)
    address = f"{switch.name}=127.0.0.1:{network.add(switch).port}"
    target = f"--kubeconfig {cluster.state.kubeconfig} --url file://{home}/remote.git"
    terminal.enter(f"gitops-ctl onboard {address} -u {network.username} {target} --yes")


def write_documents(checkout):
    """Make the edits of step 3."""
    opt_in, deployment = load_example("Opt in")
    file = checkout / DEVICE_FILE
    device = yaml.safe_load(file.read_text())
    file.write_text(yaml.safe_dump({**device, "spec": device["spec"] | opt_in["spec"]}))
    deployment["spec"]["replicas"] = 1
    (checkout / "clusters/network/probe.yaml").write_text(yaml.safe_dump(deployment))


def type_page(terminal):
    section = HOWTO.read_text().partition("## Run the first Pod")[2].partition("\n## ")[0]
    for step, block in enumerate(re.findall(r"(?s)```sh\n(.*?)\n *```", section), start=1):
        if step == 3:
            write_documents(terminal.directory)
        for line in block.splitlines():
            terminal.enter(line.strip())


def take_pods_off(terminal):
    """Remove `appHosting` as early as the page allows."""
    file = terminal.directory / DEVICE_FILE
    device = yaml.safe_load(file.read_text())

    def commit(message):
        file.write_text(yaml.safe_dump(device))
        terminal.run("commit", "--push", "-m", message)
        terminal.run("follow")

    device["spec"]["appHosting"]["namespaces"] = []
    commit("Take the Pods off access-1")
    del device["spec"]["appHosting"]
    commit("End app hosting on access-1")


async def test_the_page_leads_from_an_onboarded_switch_to_a_running_pod_and_back(tmp_path):
    switch = SimulatedSwitch("access-1", serial="FOC-access-1")
    switch.edit("<iox/>")
    switch.save()
    terminal = open_terminal(tmp_path / "home", answers=YES)
    async with AsyncExitStack() as stack:
        network = stack.enter_context(SwitchServer())
        stage = DemoEnvironment(tmp_path, stack, print)
        cluster = await start_cluster(stage)
        workers = (run_worker(stage, cluster, plane) for plane in ("network", "node"))
        await asyncio.gather(asyncio.to_thread(onboard, terminal, cluster, network, switch), *workers)

        await asyncio.to_thread(type_page, terminal)

        (pod,) = (await cluster.client.list_all(POD.path("edge"))).items
        assert (pod["spec"]["nodeName"], pod["status"]["phase"]) == ("access-1", "Running")
        assert [app["state"] for app in switch.operational["apps"]] == ["RUNNING"]

        async def is_node_gone():
            return await cluster.client.find(NODE.path(name="access-1")) is None

        await asyncio.to_thread(take_pods_off, terminal)
        await until(is_node_gone, what="the switch is no longer a Node", timeout_s=180)
        assert switch.operational["apps"] == []
