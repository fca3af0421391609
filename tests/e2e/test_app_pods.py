"""A Pod on a switch from a signed commit, with real processes, the shipped RBAC, an HTTPS server and SSH."""

import hashlib
import json
from contextlib import AsyncExitStack
from pathlib import Path

import pytest
import yaml

from gitops_ctl.core.conditions import is_true
from gitops_ctl.kube.resources import POD
from gitops_ctl.lab.demo.environment import DemoEnvironment
from gitops_ctl.lab.demo.repository import PLATFORM
from gitops_ctl.lab.demo.rollout.environment import build_rollout_manager, build_rollout_workers, start_rollout_site
from gitops_ctl.lab.demo.rollout.repository import FIRST, NAMESPACE, TEAM, list_example_switches
from gitops_ctl.lab.demo.rollout.workload import HOSTS
from tests.support.devices.access.apps import list_steps, read_files, read_variables
from tests.support.devices.upgrades.demo_site import Site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.timeout(900)]

HOWTO = Path(__file__).parents[2] / "docs/howto/app-hosting.md"
TOKEN = "t0ken that n0body&may see"
RBAC = "rbac.authorization.k8s.io"


def load_example(heading):
    section = HOWTO.read_text().split(f"## {heading}\n")[1].split("\n## ")[0]
    return [obj for text in section.split("```yaml")[1:] for obj in yaml.safe_load_all(text.split("```")[0])]


async def prepare_namespace(demo):
    """The Secret is not in Git, and the Sync administers the namespace."""
    account = {"kind": "ServiceAccount", "namespace": NAMESPACE}
    account["name"] = (await demo.get_sync())["spec"]["serviceAccountName"]
    metadata = {"name": "probe", "namespace": "edge"}
    binding = {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [account]}
    await demo.cluster.apply(
        [
            {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "edge"}},
            {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"token": TOKEN}},
            {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": metadata | {"name": "sync"}, **binding},
        ]
    )


def write_workload(demo):
    image = demo.switches.images[FIRST.image.name]
    for file in (demo.git.checkout / TEAM.directory / "inventory").glob("*.yaml"):
        devices = list(yaml.safe_load_all(file.read_text()))
        for spec in (device["spec"] for device in devices if "appHosting" in device["spec"]):
            sources = [image.url.rpartition("/")[0] + "/"]
            spec["appHosting"] |= {"namespaces": ["edge"], "packageSources": sources}
        demo.repository.write(str(file.relative_to(demo.git.checkout)), yaml.safe_dump_all(devices))
    _, deployment = load_example("Opt in")
    inputs, *rights = load_example("Use Secrets and ConfigMaps")
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    container |= inputs["containers"][0] | load_example("Add a probe")[0]
    container["image"] = f"{image.url}@sha256:{image.sha256.removeprefix('sha256:')}"
    deployment["spec"]["replicas"] = 1
    deployment["spec"]["template"]["spec"]["volumes"] = inputs["volumes"]
    settings = {"metadata": {"name": "probe", "namespace": "edge"}, "data": {"LEVEL": "info"}}
    documents = [deployment, {"apiVersion": "v1", "kind": "ConfigMap", **settings}]
    demo.repository.write(f"{TEAM.directory}/probe.yaml", yaml.safe_dump_all(documents))
    return image.sha256.removeprefix("sha256:"), rights


async def test_the_pod_of_the_how_to_runs_once_its_namespace_lets_the_worker_read_its_inputs(tmp_path):
    async with AsyncExitStack() as stack:
        stage = DemoEnvironment(tmp_path, stack, print)
        fleet = [item for item in list_example_switches({}) if item.name == HOSTS[0]]
        demo = await start_rollout_site(stage, fleet, hosts_apps=True)
        site = Site(stage, demo, FIRST)
        await site.run(build_rollout_manager(demo.cluster))
        async for worker in build_rollout_workers(stage, demo.cluster, demo.switches):
            await site.run(worker)
        await demo.wait_until_applied()
        await prepare_namespace(demo)
        switch = site.switches[HOSTS[0]]

        async def list_statuses():
            return [pod["status"] for pod in (await demo.client.list_all(POD.path("edge"))).items]

        async def is_denied():
            return "may not read" in json.dumps(await list_statuses())

        async def is_ready():
            return any(is_true(status, "Ready") for status in await list_statuses())

        digest, rights = write_workload(demo)
        await demo.commit("Run the probe", author=PLATFORM)
        await demo.wait_until("the Pod says which permission is missing", is_denied)
        assert list_steps(switch) == []
        demo.repository.write(f"{TEAM.directory}/rights.yaml", yaml.safe_dump_all(rights))
        await demo.commit("Let the node worker read the inputs of the probe", author=PLATFORM)
        await demo.wait_until("the Pod is Ready", is_ready)

        assert read_variables(switch) == {"LEVEL": "info", "TOKEN": TOKEN}
        assert read_files(switch) == {"keys/token": TOKEN.encode()}
        (package,) = switch.read()["flashFiles"].values()
        assert hashlib.sha256(bytes.fromhex(package)).hexdigest() == digest
        assert list_steps(switch) == ["configure", "upload", "install", "activate", "upload", "copy", "delete", "start"]
        paths = ("/api/v1/events", "/api/v1/pods", "/api/v1/nodes", "/apis/cisco.vk/v1alpha1/ciscodevices")
        shown = [json.dumps((await demo.client.list_all(path)).items) for path in paths]
        logs = [file.read_text(errors="replace") for file in tmp_path.rglob("*.log")]
        assert any("sending an application step" in text for text in logs)
        assert not any(TOKEN[:10] in text for text in (*shown, *logs))
