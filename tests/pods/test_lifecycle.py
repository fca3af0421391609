"""docs/howto/install.md, by its own commands: upgrade from a release, uninstall, and each way to install.

These tests replace what the others share, so they have a cluster of their own. Each leaves it to the next.
"""

import re
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.pods.cluster import (
    DEADLINE_S,
    IMAGE_REPOSITORY,
    MANAGER_NAMESPACE,
    PodCluster,
    is_ready,
    read_commands,
)
from tests.support.pods.repository import Repository, format_config_map, format_sync, install_command
from tests.support.waiting import until
from tools.pods.images import CURRENT_IMAGE, RELEASE, RELEASED_IMAGE, export_release

pytestmark = pytest.mark.timeout(900)

PAGE = "howto/install.md"
CAMPUS = "campus"
DEVICE_VALUES = (
    f"--set managedTopology.enabled=true,managedTopology.createFleetPolicy=true,managedTopology.namespaces={{{CAMPUS}}}"
)
READS = {"hello", "get", "get-config", "close-session"}


class Campus:
    """One switch, a plain ConfigMap and a rendered one, in the namespace `campus`."""

    def __init__(self, cluster: PodCluster, server: SwitchServer) -> None:
        self.cluster, self.server = cluster, server
        self.switch = SimulatedSwitch("access-1", serial="FOC2401L0AA")
        self.port = server.add(self.switch).port

    async def set_up(self, repository: Repository) -> None:
        login = {key: value.decode() for key, value in self.server.build_credentials().items()}
        metadata = {"name": "access-1", "namespace": CAMPUS, "labels": {"topology.cisco.vk/managed": "true"}}
        await self.cluster.apply({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": login})
        spec = {"driver": "XE", "address": self.cluster.address, "netconfPort": self.port}
        spec |= {"physicalIdentity": "FOC2401L0AA", "credentialSecretRef": {"name": "access-1"}}
        await repository.init(CAMPUS, "--path", "cluster")
        policy = yaml.safe_load((repository.path / POLICY_PATH).read_text())
        for kind, verb in (("IOSXEConfig.config.cisco.vk", "enforce"), ("CiscoDevice.cisco.vk", "topology")):
            policy["rules"].append({"kinds": [kind], "verbs": [verb], "roles": ["policy-admin"]})
        await repository.push({POLICY_PATH: yaml.safe_dump(policy)})
        device = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata, "spec": spec}
        files = {
            "cluster/device.yaml": yaml.safe_dump(device),
            "cluster/overlay.yaml": format_sync("overlay", CAMPUS, path="overlay", render={"kustomize": {}}),
            "overlay/kustomization.yaml": "resources: [site.yaml]\nnamePrefix: lab-\n",
            "overlay/site.yaml": format_config_map("site", CAMPUS, region="east"),
        }
        await repository.push(files)
        commit = await self.push_vlans(repository, 10, 20)
        await repository.bootstrap(CAMPUS, "--path", "cluster")
        await repository.wait_until_applied(CAMPUS, commit, sync="overlay")
        await self.wait_for_vlans(10, 20)

    async def push_vlans(self, repository: Repository, *numbers: int) -> str:
        configuration = {"vlan": {"vlans": [{"id": number} for number in numbers]}}
        (repository.path / "data").mkdir(exist_ok=True)
        data = {"iosxe": {"devices": [{"name": "access-1", "configuration": configuration}]}}
        (repository.path / "data/devices.nac.yaml").write_text(yaml.safe_dump(data))
        await repository.run(f"gitops-ctl nac resolve . --write cluster/configs -n {CAMPUS} --drift-policy revert")
        return await repository.push({})

    def list_vlans(self) -> tuple[int, ...]:
        return tuple(int(leaf.text) for leaf in self.switch.read().iterfind("{*}vlan/{*}vlan-list/{*}id"))

    async def wait_for_vlans(self, *numbers: int) -> None:
        async def has_landed() -> bool:
            if self.list_vlans() != numbers:
                return False
            config = await self.cluster.get(f"iosxeconfig access-1 -n {CAMPUS}")
            status = config["status"]
            is_current = status["observedGeneration"] == config["metadata"]["generation"]
            return is_current and status["phase"] == "InSync" and is_ready(config)

        await until(has_landed, what=f"the switch has the VLANs {numbers}", timeout_s=DEADLINE_S)

    async def read_state(self) -> dict[str, object]:
        """What changes if an applied object is written again, or if a Ready one is not Ready for a moment."""
        written = await self.cluster.get(f"configmap/hello configmap/lab-site -n {CAMPUS}")
        state = {item["metadata"]["name"]: item["metadata"]["resourceVersion"] for item in written["items"]}
        kinds = "gitsources,syncs,iosxeconfigs"
        for item in (await self.cluster.get(f"{kinds} -n {CAMPUS}"))["items"]:
            (ready,) = (each for each in item["status"]["conditions"] if each["type"] == "Ready")
            assert ready["status"] == "True", item
            state[f"{item['kind']}/{item['metadata']['name']}"] = (
                item["metadata"]["generation"],
                ready["lastTransitionTime"],
            )
        return state


async def list_pods(cluster: PodCluster) -> list[dict]:
    pods = (await cluster.get("pods -A")).get("items", ())
    return [pod for pod in pods if pod["spec"]["containers"][0]["image"].startswith(IMAGE_REPOSITORY)]


async def wait_for_pods(cluster: PodCluster, image: str, *, count: int) -> list[dict]:
    """The product's Pods, once there are so many and all are Ready with the image."""

    async def find() -> list[dict] | None:
        pods = await list_pods(cluster)
        is_done = all(is_ready(pod) and pod["spec"]["containers"][0]["image"] == image for pod in pods)
        return pods if is_done and len(pods) == count else None

    return await until(find, what=f"{count} Ready Pods of {image}", timeout_s=DEADLINE_S)


async def check_installation(cluster: PodCluster) -> None:
    for line in read_commands(PAGE, "Check the installation"):
        await cluster.run(line)


async def uninstall(cluster: PodCluster) -> None:
    delete_syncs, *others = read_commands(PAGE, "Uninstall")
    while "deleted" in await cluster.run(delete_syncs):
        pass
    for line in others:
        await cluster.run(line)
    await wait_for_pods_to_end(cluster)
    assert await cluster.kubectl("get crds -o name") == ""


async def wait_for_pods_to_end(cluster: PodCluster) -> None:
    async def are_gone() -> bool:
        return not await list_pods(cluster)

    await until(are_gone, what="no Pod is left", timeout_s=DEADLINE_S)


async def test_an_upgrade_from_the_release_rewrites_nothing_and_an_uninstall_leaves_the_switch_as_it_is(
    empty_cluster: PodCluster, repository: Repository, tmp_path: Path
) -> None:
    cluster, release = empty_cluster, tmp_path / "release"
    await export_release(release)
    await cluster.push_image(RELEASED_IMAGE, f"{IMAGE_REPOSITORY}:{RELEASE}")
    await cluster.kubectl(f"create namespace {CAMPUS}")
    await cluster.run(f"{read_commands(PAGE, 'Helm chart')[0]} {DEVICE_VALUES} --set image.tag={RELEASE}", cwd=release)
    with SwitchServer(address=cluster.address) as server:
        campus = Campus(cluster, server)
        await campus.set_up(replace(repository, programs=install_command(release, tmp_path / "venv")))
        await wait_for_pods(cluster, f"{IMAGE_REPOSITORY}:{RELEASE}", count=3)
        before = await campus.read_state()
        campus.switch.requests.clear()

        verify, apply_crds, upgrade = read_commands(PAGE, "Upgrade")
        image = f"{IMAGE_REPOSITORY}:{re.search('image.tag=([^ ]+)', upgrade)[1]}"
        await repository.run(verify)
        await cluster.run(apply_crds)
        await cluster.push_image(CURRENT_IMAGE, image)
        await cluster.run(upgrade)
        await wait_for_pods(cluster, image, count=3)

        for what in ("gsync/main --with-source", "gsync/overlay", "iosxeconfig/access-1"):
            await repository.run(f"gitops-ctl reconcile {what} -n {CAMPUS} --timeout 300")
        assert await campus.read_state() == before
        assert {"get-config"} <= set(campus.switch.requests) <= READS
        await check_installation(cluster)
        # Only what the old worker recorded as its own can be removed.
        await repository.wait_until_applied(CAMPUS, await campus.push_vlans(repository, 10))
        await campus.wait_for_vlans(10)
        cluster.record(f"manager and device workers: a chart upgrade from {RELEASE}", await cluster.wait_for_manager())

        campus.switch.requests.clear()
        await uninstall(cluster)
        assert set(campus.switch.requests) <= READS
    assert campus.list_vlans() == (10,)
    assert (await cluster.get(f"configmap hello -n {CAMPUS}"))["data"] == {"greeting": "hello"}
    assert await cluster.kubectl("get nodes -l topology.cisco.vk/managed -o name") == ""


async def test_the_chart_is_installed_again_and_renders_that_exhaust_their_memory_fail_alone(
    empty_cluster: PodCluster, repository: Repository
) -> None:
    cluster = empty_cluster
    await cluster.push_image(CURRENT_IMAGE, cluster.image)
    await cluster.run(*read_commands(PAGE, "Helm chart"))
    await check_installation(cluster)
    await repository.init("large", "--path", "syncs")
    await repository.bootstrap("large", "--path", "syncs", "--wait")
    names = ("first", "second", "third")
    files = {}
    for name in names:
        files[f"syncs/{name}.yaml"] = format_sync(name, "large", path=name, render={"helm": {}})
        files[f"{name}/Chart.yaml"] = f"apiVersion: v2\nname: {name}\nversion: 1.0.0\n"
        files[f"{name}/templates/table.yaml"] = (
            '{{ $rows := dict }}{{ range until 2000 }}{{ $_ := set $rows (toString .) (repeat 1000000 "x") }}{{ end }}'
        )
    commit = await repository.push(files)
    await repository.wait_until_applied("large", commit)

    for name in names:
        failed = '--for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=RenderFailed'
        await cluster.kubectl(f"wait sync/{name} -n large '{failed}' --timeout=300s")
    manager = await cluster.wait_for_manager()
    assert manager["status"]["containerStatuses"][0]["restartCount"] == 0
    cluster.record("manager: three charts that exhaust their memory", manager)
    await uninstall(cluster)


async def test_bootstrap_and_the_plain_manifests_install_a_manager_too(
    empty_cluster: PodCluster, repository: Repository
) -> None:
    cluster = empty_cluster
    await repository.init("team-network", "--path", "clusters/lab")
    (line,) = read_commands(PAGE, "Bootstrap")
    line = line.replace("https://git.example.net/network.git", f"{repository.url} {repository.login_options}")
    await repository.run_and_confirm(line)
    await check_installation(cluster)
    cluster.record("manager: installed by bootstrap", await cluster.wait_for_manager())

    await cluster.kubectl(f"delete deployment gitops-ctl-manager -n {MANAGER_NAMESPACE}")
    await wait_for_pods_to_end(cluster)
    await cluster.run(*read_commands(PAGE, "Plain manifests"))
    commit = await repository.push({"clusters/lab/second.yaml": format_config_map("second", "team-network")})
    await repository.wait_until_applied("team-network", commit)
    await check_installation(cluster)
    cluster.record("manager: installed from the plain manifests", await cluster.wait_for_manager())
