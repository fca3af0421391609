"""Maintenance from signed commits: the real manager, worker and API server, and machines behind Talos's gRPC API."""

import json
from base64 import b64decode

import pytest
import yaml

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.lab.demo.cni.environment import start_cni
from gitops_ctl.lab.demo.cni.repository import CLUSTER_FILE, NAMESPACE
from gitops_ctl.lab.demo.environment import create_environment
from gitops_ctl.lab.demo.repository import APPROVER, PLATFORM
from tests.support.clusters.talos.kubelet import build_mirror_pod, read_images
from tests.support.waiting import until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.timeout(1800)]

API = f"/apis/ichor.maesh.dev/v1alpha1/namespaces/{NAMESPACE}"
PATCHES = [
    {"name": "proxy", "machines": ["north-cp-2"], "patch": "machine:\n  env:\n    no_proxy: example.net\n"},
    {"name": "swap", "machines": ["north-w-1"], "patch": "machine:\n  sysctls:\n    vm.swappiness: '10'\n"},
]


async def run_kubelets(demo, reported):
    """Show in the cluster what each machine's saved configuration runs. Simulated Nodes have no kubelet."""
    for node, state in read_machines(demo.home).items():
        if reported.get(node) == state["persistent"]:
            continue
        reported[node] = state["persistent"]
        images = read_images(b64decode(state["persistent"]))
        status = {"status": {"nodeInfo": {"kubeletVersion": images.pop("kubelet").rpartition(":")[2]}}}
        await demo.client.patch_merge(f"/api/v1/nodes/{node}/status", status, manager="kubelet")
        for component, image in images.items() if state["type"] == "controlplane" else ():
            path = f"/api/v1/namespaces/kube-system/pods/{component}-{node}"
            await demo.client.apply(path, build_mirror_pod(component, node, image), manager="kubelet")


async def request(demo, reported, **fields):
    """Sign a change of the TalosCluster, and wait until the cluster is Ready with it."""
    cluster = yaml.safe_load((demo.git.checkout / CLUSTER_FILE).read_text())
    cluster["spec"] |= fields
    demo.repository.write(CLUSTER_FILE, yaml.safe_dump(cluster))
    commit = await demo.commit("Maintain north", author=APPROVER)

    async def is_done():
        for operation in (await demo.client.list_all(f"{API}/talosoperations")).items:
            assert operation.get("status", {}).get("phase") != "Paused", operation["status"]["conditions"]
        status = (await demo.client.get(f"{API}/talosclusters/north")).get("status", {})
        done = [entry for entry in status.get("maintenance", ()) if entry["commit"] == commit and entry["succeeded"]]
        return done and get_condition(status, "Ready")["status"] == "True"

    async def has_progressed():
        before = dict(reported)
        await run_kubelets(demo, reported)
        return reported != before or await is_done()

    # An upgrade changes each machine several times, so the deadline is for one change.
    while not await is_done():
        await until(has_progressed, timeout_s=300, what="a machine has changed, or the operation has succeeded")


async def add_pod(demo, node):
    """Run a Pod with a controller on a Node, and return its path. Without a kubelet, it must end at once."""
    metadata = {"name": "shop", "namespace": "default"}
    owner = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}
    owner = await demo.client.create("/api/v1/namespaces/default/serviceaccounts", owner)
    reference = {"apiVersion": "v1", "kind": "ServiceAccount", "name": "shop", "uid": owner["metadata"]["uid"]}
    containers = [{"name": "app", "image": "registry.example.net/shop:1"}]
    spec = {
        "nodeName": node,
        "serviceAccountName": "shop",
        "terminationGracePeriodSeconds": 0,
        "containers": containers,
    }
    pod = {"metadata": {**metadata, "ownerReferences": [{**reference, "controller": True}]}, "spec": spec}
    await demo.client.create("/api/v1/namespaces/default/pods", {"apiVersion": "v1", "kind": "Pod", **pod})
    return "/api/v1/namespaces/default/pods/shop"


def read_machines(home):
    return {path.stem: json.loads(path.read_text()) for path in sorted((home / "talos").glob("*.json"))}


async def test_signed_commits_maintain_a_cluster_without_showing_its_secrets(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    async with create_environment("maintenance", write_line=lambda _: None) as env:
        demo = await start_cni(env, separate=False)
        await demo.wait_until_applied()
        reported = {}
        await run_kubelets(demo, reported)

        pod = await add_pod(demo, "north-cp-2")
        await request(demo, reported, machineConfig={"patches": PATCHES, "minReadySeconds": 1})
        assert await demo.client.find(pod) is None
        assert "unschedulable" not in (await demo.client.get("/api/v1/nodes/north-cp-2"))["spec"]
        machines = read_machines(env.home)
        changes = {
            name: ([item["mode"] for item in state["applies"]], state["boots"]) for name, state in machines.items()
        }
        assert {name: change for name, change in changes.items() if change != ([], 1)} == {
            "north-cp-2": (["STAGED"], 2),
            "north-w-1": (["NO_REBOOT"], 1),
        }
        config = next(yaml.safe_load_all(b64decode(machines["north-cp-2"]["persistent"])))
        assert config["machine"]["env"] == {"no_proxy": "example.net"}

        targets = {"clusterRef": {"name": "north"}, "machines": ["north-w-1"]}
        spec = {"targets": targets, "patch": "machine: {nodeLabels: {rack: a}}"}
        metadata = {"name": "rack", "namespace": NAMESPACE}
        patch = {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": "TalosConfigPatch", "metadata": metadata}
        file = CLUSTER_FILE.replace(".yaml", "-rack.yaml")
        demo.repository.write(file, yaml.safe_dump({**patch, "spec": spec}))
        await demo.commit("Propose a label", author=PLATFORM)
        demo.repository.write(file, yaml.safe_dump({**patch, "spec": {**spec, "rollOut": True}}))
        await request(demo, reported)
        worker = next(yaml.safe_load_all(b64decode(read_machines(env.home)["north-w-1"]["persistent"])))
        assert worker["machine"]["nodeLabels"]["rack"] == "a"

        # Nobody here has both `edit` and `install`, so one person removes the patch and another rolls that out.
        demo.repository.write(file, yaml.safe_dump({**patch, "spec": spec}))
        await demo.commit("Withdraw the label", author=PLATFORM)
        await request(demo, reported, machineConfig={"patches": PATCHES, "minReadySeconds": 1, "rerun": 1})
        assert b"rack" not in b64decode(read_machines(env.home)["north-w-1"]["persistent"])

        await request(demo, reported, kubernetes={"version": "1.37.1"})
        for state in read_machines(env.home).values():
            versions = {image.rpartition(":")[2] for image in read_images(b64decode(state["persistent"])).values()}
            assert versions == ({"v1.37.1"} if state["type"] == "controlplane" else {"v1.37.1", "v1.36.3"})
        proxy = await demo.client.get("/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy")
        assert proxy["spec"]["template"]["spec"]["containers"][0]["image"] == "registry.k8s.io/kube-proxy:v1.37.1"

        paths = (f"{API}/talosclusters", f"{API}/talosmachines", f"{API}/talosoperations", "/api/v1/events")
        shown = json.dumps([(await demo.client.list_all(path)).items for path in paths])
        logs = "".join(path.read_text(errors="replace") for path in env.home.glob("management/logs/*.log"))
        assert "MaintenanceRequested" in shown
        assert "request executed" in logs
        assert config["machine"]["token"] not in shown + logs
