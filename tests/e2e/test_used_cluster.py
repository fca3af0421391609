"""Three how-tos on one cluster that is in use, with the real scheduler and controller manager.

A team installs the chart and onboards switches, imports its racks, moves to Cilium, loses a machine, and uninstalls.
Every object that was there stays as it was, unless a command named the change first. The kubelets, Talos, Kueue and
Node Feature Discovery are simulated.
"""

import asyncio
import json
import re
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.lab.git.server import GitLogin, GitServer
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.server.certificates import CertificateAuthority
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.server.programs.conda import HELM_PACKAGES, install_package
from tests.e2e.test_cilium_page import Reader, merge_and_deploy
from tests.support.cli.installed import ROOT
from tests.support.cli.terminal import YES, open_terminal
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.foreign_crds import build_foreign_crd
from tests.support.cluster.pod_processes import run_pods
from tests.support.cluster.site import open_empty_site
from tests.support.clusters.scheduling import kueue
from tests.support.clusters.scheduling.control_planes import install_definitions
from tests.support.clusters.scheduling.gpu_nodes import build_node
from tests.support.clusters.scheduling.served_doubles import run_doubles
from tests.support.clusters.talos.running_cluster import run_cluster
from tests.support.devices.access.known_hosts import trust_server
from tests.support.git.forge.pull_team import PullTeam
from tests.support.pods.cluster import IMAGE_REPOSITORY, read_commands
from tests.support.waiting import block_until, until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(1500)]

INSTALL = "howto/install.md"
ROLES = {"cp-1": "controlplane", "worker-1": "worker", "worker-2": "worker"}
LOST = "worker-2"
SIMULATED = "kwok.x-k8s.io/node"
RACKS = "SwitchName=leaf1 Nodes=worker-1\nSwitchName=leaf2 Nodes=worker-2\nSwitchName=spine1 Switches=leaf[1-2]\n"
VALUES = {
    "devices": "network",
    "nodeSelector": {"kubernetes.io/hostname": "cp-1"},
    "workerPods": {
        "nodeSelector": {"kubernetes.io/hostname": LOST},
        "tolerations": [{"key": "dedicated", "operator": "Exists"}],
        "resources": {"requests": {"cpu": 0.1, "memory": "256Mi"}},
    },
}
VOLUME = {
    "storageClassName": "disks",
    "capacity": {"storage": "1Gi"},
    "accessModes": ["ReadWriteOnce"],
    "hostPath": {"path": "/disk"},
}
RENEWED = ("events", "events.events.k8s.io", "leases.coordination.k8s.io", "componentstatuses")
"""Kubernetes changes these all the time."""


class UsedCluster:
    """The cluster, and the terminal of its administrator."""

    def __init__(self, plane, helm, home, stack):
        self.plane = plane
        self.home = home
        self.terminal = open_terminal(home, answers=YES)
        self.terminal.environment["PATH"] = f"{helm}:{plane.kubectl.parent}:{self.terminal.environment['PATH']}"
        self.terminal.environment["KUBECONFIG"] = str(plane.kubeconfig)
        self.switches = stack.enter_context(SwitchServer())

        self.ca = CertificateAuthority(home / "certs", "git-ca", clock=SystemClock())
        login = GitLogin("reader", "placeholder")
        self.git = GitServer.start(home / "forge", certificate=self.ca.issue_server("git"), login=login)
        stack.callback(self.git.stop)
        (home / "token").write_text("placeholder")
        (home / ".netrc").write_text(f"machine {self.git.host} login reader password placeholder\n")
        self.terminal.environment["GIT_SSL_CAINFO"] = str(self.ca.certificate_path)

    def enter(self, line, directory):
        directory.mkdir(exist_ok=True)
        return replace(self.terminal, directory=directory).enter(line)

    def kubectl(self, *arguments):
        return replace(self.terminal, answers=None).execute("kubectl", *arguments).out

    def get(self, path):
        return self.plane.request("GET", path).body

    def create(self, path, body):
        reply = self.plane.request("POST", path, body)
        assert reply.status == 201, reply.body

    def patch(self, path, body):
        assert self.plane.request("PATCH", path, body, content_type="application/merge-patch+json").status == 200

    def list_hosts(self, namespace, selector):
        """Return the machines on which the selected Pods run."""
        pods = self.get(f"/api/v1/namespaces/{namespace}/pods?labelSelector={selector}")["items"]
        running = (pod for pod in pods if "deletionTimestamp" not in pod["metadata"])
        return sorted(pod["spec"]["nodeName"] for pod in running if pod["status"]["phase"] == "Running")

    def read_admission(self, name):
        return self.get(f"{kueue.BASE}/namespaces/default/workloads/{name}").get("status", {}).get("admission")

    def read_objects(self):
        """Return every object by kind, namespace and name, without its status and what the server maintains."""
        kinds = [
            kind for kind in self.kubectl("api-resources", "--verbs=list", "-o=name").split() if kind not in RENEWED
        ]
        file = self.home / "objects.json"
        self.enter(f"kubectl get {','.join(kinds)} -A -o json 2> /dev/null > {file}", self.home)
        objects = {}
        for obj in json.loads(file.read_text())["items"]:
            obj.pop("status", None)
            del obj["metadata"]["resourceVersion"]
            objects[obj["kind"], obj["metadata"].get("namespace", ""), obj["metadata"]["name"]] = obj
        return objects

    def create_repository(self, name):
        """Return the options of a command for a new, empty repository."""
        login = f"--git-username reader --git-password-file {self.home}/token"
        return f"--url {self.git.create(name)} {login} --git-ca-file {self.ca.certificate_path}"


def put_to_use(site):
    for name in ("worker-1", LOST):
        node = build_node(name)
        site.patch(f"/api/v1/nodes/{name}", {"metadata": {"labels": node["metadata"]["labels"]}})
        site.patch(f"/api/v1/nodes/{name}/status", {"status": {"allocatable": node["status"]["allocatable"]}})
    site.kubectl("taint", "node", LOST, "dedicated=infrastructure:NoSchedule")
    install_definitions(site.plane, [build_foreign_crd("TalosCluster", "talosclusters.ichor.maesh.dev")])
    site.kubectl("create", "-f", str(Path(__file__).with_name("used_cluster.yaml")))

    site.create(f"{kueue.BASE}/resourceflavors", kueue.flavor("cpu", {"kubernetes.io/hostname": "cp-1"}))
    site.create(f"{kueue.BASE}/clusterqueues", kueue.cluster_queue("batch", {"cpu": 8}))
    site.create(f"{kueue.BASE}/namespaces/default/localqueues", kueue.local_queue("batch", "batch"))
    site.create(f"{kueue.BASE}/namespaces/default/workloads", kueue.workload("report", "batch", cpu="8"))
    block_until(lambda: site.read_admission("report"), timeout_s=120)
    block_until(lambda: site.list_hosts("default", "app=logs") == sorted(ROLES), timeout_s=120)
    block_until(lambda: site.list_hosts("default", "app=web") == [LOST], timeout_s=120)


def install_and_onboard(site):
    site.create("/api/v1/persistentvolumes", {"metadata": {"name": "provisioned"}, "spec": VOLUME})
    (site.home / "values.yaml").write_text(yaml.safe_dump(VALUES))
    (install,) = read_commands(INSTALL, "Helm chart")
    site.enter(f"{install} --values {site.home}/values.yaml", ROOT)
    site.enter(read_commands(INSTALL, "Check the installation")[0], site.home)

    switches = [SimulatedSwitch(f"access-{number}", serial=f"FOC2401L0A{number}") for number in range(4)]
    devices = " ".join(f"{switch.name}=127.0.0.1:{site.switches.add(switch).port}" for switch in switches)
    site.terminal.environment[PASSWORD_VARIABLE] = site.switches.password
    trust_server(site.terminal.environment["HOME"], site.switches)
    options = f"--kubeconfig {site.plane.kubeconfig} {site.create_repository('network')}"
    site.enter(f"gitops-ctl onboard {devices} -u {site.switches.username} {options}", site.home / "network")

    assert site.list_hosts("network", "app.kubernetes.io/part-of=managed-topology") == [LOST]
    assert site.list_hosts("default", "app=logs") == sorted(ROLES)


def import_racks(site):
    """Return what the import showed before it asked."""
    (site.home / "racks").mkdir()
    (site.home / "racks/topology.conf").write_text(RACKS)
    line = read_commands("howto/topology.md", "Run a job in one rack")[0]
    shown = site.enter(f"{line} {site.create_repository('racks')}", site.home / "racks")

    job = kueue.workload("train", "gpu", required="topology.gpustack.ai/rack", **{"nvidia.com/gpu": "8"})
    site.create(f"{kueue.BASE}/namespaces/default/workloads", job)
    block_until(lambda: site.read_admission("train"), timeout_s=120)
    site.kubectl("delete", "workload", "train")
    return shown.partition("[y/N]")[0]


async def move_to_cilium(team, cluster):
    """Return what the commands showed before the commit."""
    reader = Reader(team, cluster)
    await reader.publish(team.repo.clone_url)
    import_cluster, enter = read_commands("howto/cilium.md", "Import the cluster")
    consent, commit, follow = read_commands("howto/cilium.md", "Start the migration")
    await reader.enter(f"{import_cluster} --ca-file {team.repo.server.ca_file}")
    await reader.enter(enter)
    reader.edit_cni(ignoredFeatures=["serviceProbe"])  # a simulated Node runs no probe
    shown = await reader.enter(consent) + await reader.enter(commit)

    following = asyncio.create_task(reader.enter(follow))
    await until(lambda: following.done() or team.call(team.lead, "GET", "/pulls"), timeout_s=300)
    await merge_and_deploy(team, cluster)
    await following
    await reader.enter("gitops-ctl down --purge --yes")
    return shown


def lose_a_machine(site):
    """The machine of the network worker stops for a while, and the team's own Pod moves meanwhile."""
    path = f"/api/v1/nodes/{LOST}"
    mark = site.get(path)["metadata"]["annotations"][SIMULATED]
    site.patch(path, {"metadata": {"annotations": {SIMULATED: None}}})
    block_until(lambda: site.list_hosts("default", "app=web") not in ([], [LOST]), what="failover", timeout_s=240)

    site.patch(path, {"metadata": {"annotations": {SIMULATED: mark}}})
    block_until(lambda: len(site.get(path)["spec"]["taints"]) == 1, what="the machine is back", timeout_s=120)
    site.enter("gitops-ctl reconcile iosxeconfig/access-0 --timeout 240", site.home / "network")


def uninstall(site):
    save, delete = read_commands(INSTALL, "Delete the passwords, tokens and keys")
    site.enter(save, site.home)
    delete_syncs, *others = read_commands(INSTALL, "Uninstall")
    while "deleted" in site.enter(delete_syncs, site.home):
        pass
    for line in (*others, delete):
        site.enter(line, site.home)


def is_of_kube_proxy(key):
    return "kube-proxy" in key[2]


def is_replaced_pod(obj):
    """Cilium's Pods restart with the merged values, and the team's Pod has left the lost machine."""
    return obj["kind"] == "Pod" and re.match("cilium-|web-", obj["metadata"]["name"])


def compare(before, after, *, racks, cilium):
    changed = {key for key, obj in before.items() if after.get(key) != obj and not is_replaced_pod(obj)}

    # The import labels the Nodes that it listed, and changes nothing else of them.
    for key in (key for key in changed if key[0] == "Node"):
        assert key[2] in racks
        assert after[key]["spec"] == before[key]["spec"]
        for marks in ("labels", "annotations"):
            assert after[key]["metadata"][marks].items() >= before[key]["metadata"][marks].items()

    # The migration removes kube-proxy, and the team's own tool deploys the merged values.
    assert "kube-proxy" in cilium
    assert [key for key in after if is_of_kube_proxy(key)] == []
    deployed = {("ConfigMap", "cilium-config"), ("DaemonSet", "cilium"), ("Deployment", "cilium-operator")}
    others = {key for key in changed if key[0] != "Node" and not is_of_kube_proxy(key)}
    others -= {key for key in others if key[0] == "ReplicaSet" and key[2].startswith("cilium-operator-")}
    assert {(kind, name) for kind, _, name in others} == deployed

    # No password, no Node and no CRD of gitops-ctl is left.
    assert [
        key for key in after.keys() - before.keys() if key[0] in ("Secret", "Node", "CustomResourceDefinition")
    ] == []


async def test_the_how_tos_a_lost_machine_and_the_uninstall_change_only_what_was_named(gitea, tmp_path):
    helm = await install_package(HELM_PACKAGES[4], progress=stderr_progress()) / "bin"
    binaries = await find_binaries(progress=stderr_progress())
    team = PullTeam(gitea, tmp_path)
    async with run_cluster(tmp_path / "cluster", ROLES) as cluster:
        with ExitStack() as stack:
            plane = ControlPlaneHandle(cluster.api.directory, cluster.api.state, binaries)
            site = UsedCluster(plane, helm, tmp_path / "administrator", stack)
            await asyncio.to_thread(stack.enter_context, run_doubles(plane))
            stack.enter_context(run_pods(plane, tmp_path / "pods", IMAGE_REPOSITORY))
            stack.enter_context(open_empty_site(team.lead.terminal))
            await asyncio.to_thread(put_to_use, site)
            before = site.read_objects()
            admission = site.read_admission("report")

            await asyncio.to_thread(install_and_onboard, site)
            racks = await asyncio.to_thread(import_racks, site)
            cilium = await move_to_cilium(team, cluster)
            await asyncio.to_thread(lose_a_machine, site)
            await asyncio.to_thread(uninstall, site)

            assert site.read_admission("report") == admission
            compare(before, site.read_objects(), racks=racks, cilium=cilium)
