"""The chart's cluster worker moves a Talos cluster from kube-proxy to Cilium, with credentials that the kubelet mounts."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path

import pytest
import yaml

from gitops_ctl.lab.demo.cni.environment import build_machines
from gitops_ctl.lab.demo.cni.repository import CLUSTER, CLUSTER_FILE, NAMESPACE, VALUES_FILE
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment, build_secret
from gitops_ctl.lab.demo.repository import load_example_documents, read_example
from gitops_ctl.lab.simulators.talos_machines import TalosMachines
from gitops_ctl.lab.simulators.target_cluster import (
    CiliumValues,
    Forwarder,
    build_target_options,
    build_worker_rbac,
    deploy_cilium,
)
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from tests.support.pods.cluster import DEADLINE_S, PodCluster
from tests.support.pods.repository import Repository
from tests.support.pods.workers import count_restarts, wait_for_field
from tests.support.waiting import until

pytestmark = pytest.mark.timeout(900)

MACHINES = ("north-cp-1", "north-w-1")
WORKER = "app.kubernetes.io/name=gitops-ctl-worker"


@pytest.fixture
async def env(tmp_path: Path) -> AsyncIterator[DemoEnvironment]:
    async with AsyncExitStack() as stack:
        yield DemoEnvironment(tmp_path, stack, print)


async def issue_target_kubeconfig(env: DemoEnvironment, target: DemoCluster, address: str) -> str:
    """With the permissions that docs/howto/cilium.md lists, at an address that the Pod reaches."""
    await target.apply(build_worker_rbac("worker"))
    forwarder = Forwarder(target.state.url.removeprefix("https://"), address=address)
    await forwarder.start()
    env.stack.push_async_callback(forwarder.stop)
    server = f"https://{address}:{forwarder.port}"
    file = issue_kubeconfig(target.directory, "worker", server=server, user="worker", clock=env.clock)
    config = yaml.safe_load(file.read_text())
    config["clusters"][0]["cluster"]["tls-server-name"] = "kubernetes"
    return yaml.safe_dump(config)


async def declare(repository: Repository, machines: TalosMachines) -> None:
    documents = [
        {**obj, "spec": {**obj["spec"], "address": machines.addresses[obj["metadata"]["name"]]}}
        for obj in load_example_documents("clusters/north/machines.yaml")
        if obj["metadata"]["name"] in MACHINES
    ]
    await repository.init(NAMESPACE, "--path clusters")
    files = {
        CLUSTER_FILE: read_example(CLUSTER_FILE)
        .replace("        name: network\n", "        name: main\n")
        .replace("    handover: git\n", "    handover: git\n    ignoredFeatures: [serviceProbe]\n")  # no Pod runs there
        .replace("namespace: campus", f"namespace: {NAMESPACE}"),
        "clusters/north/machines.yaml": yaml.safe_dump_all(documents).replace(
            "namespace: campus", f"namespace: {NAMESPACE}"
        ),
        **{name: read_example(name) for name in (VALUES_FILE, "values/.gitops-ctlignore")},
    }
    commit = await repository.push(files)
    await repository.bootstrap(NAMESPACE, "--path clusters")
    await repository.wait_until_applied(NAMESPACE, commit)


async def test_a_pod_replaces_kube_proxy(cluster: PodCluster, repository: Repository, env: DemoEnvironment) -> None:
    target = await env.start_cluster("target", build_target_options(MACHINES))
    machines = TalosMachines(env.home / "talos", clock=env.clock, address=cluster.address)
    env.stack.push_async_callback(machines.stop)
    await machines.start([item for item in build_machines() if item.name in MACHINES], kubeconfig=target.kubeconfig)
    await deploy_cilium(target.client, CiliumValues())
    kubeconfig = await issue_target_kubeconfig(env, target, cluster.address)
    await cluster.apply(
        build_secret(NAMESPACE, f"{CLUSTER}-talosconfig", {"talosconfig": machines.talosconfig().decode()}),
        build_secret(NAMESPACE, f"{CLUSTER}-kubeconfig", {"kubeconfig": kubeconfig}),
    )
    await declare(repository, machines)
    await wait_for_field(
        cluster, f"taloscluster/{CLUSTER} -n {NAMESPACE}", '.status.conditions[?(@.type=="Ready")].status', "True"
    )
    proxy = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
    assert await target.client.find(proxy) is not None

    await repository.run("gitops-ctl cni kube-proxy replaced", code=2)
    await repository.wait_until_applied(NAMESPACE, await repository.push({}))
    name = await until(
        lambda: cluster.kubectl(f"get talosoperations -n {NAMESPACE} -o name"),
        what="an operation",
        timeout_s=DEADLINE_S,
    )
    operation = f"{name.strip()} -n {NAMESPACE}"
    await wait_for_field(cluster, operation, ".status.phase", "AwaitingCNIChange")
    await repository.push({VALUES_FILE: read_example(VALUES_FILE).replace("Replacement: false", "Replacement: true")})
    await deploy_cilium(target.client, CiliumValues(True, True, host="localhost", port=7445))
    done = await wait_for_field(cluster, operation, ".status.phase", "Succeeded")

    assert {row["name"]: row["state"] for row in done["status"]["machines"]} == dict.fromkeys(MACHINES, "Done")
    assert await target.client.find(proxy) is None
    pod = await cluster.wait_for_pod(NAMESPACE, WORKER)
    assert count_restarts(pod) == 0
    cluster.record("a move from kube-proxy to Cilium on two Talos machines", pod)
