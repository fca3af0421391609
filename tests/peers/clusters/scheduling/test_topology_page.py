"""The commands of "Describe racks for Kueue", typed from an installed wheel against Kueue's full manager and NFD.

No Pod runs. The Nodes have the labels and resources that the GPU Operator would give them.
"""

import asyncio
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.lab.git.server import GitLogin, GitServer
from gitops_ctl.lab.programs.nfd import NFD_CRDS, NFD_NAMESPACE, build_nfd_process
from gitops_ctl.server.certificates import CertificateAuthority
from gitops_ctl.server.cluster_manager import renew_token
from gitops_ctl.server.manager import build_manager_spec
from gitops_ctl.server.processes import read_log_tail
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import stop_supervisor
from gitops_ctl.workflows.bootstrap.install import get_manager_image
from tests.support.cli.installed import ROOT, wheel_programs
from tests.support.cli.terminal import YES, open_terminal
from tests.support.clusters.scheduling.control_planes import PeerProcess, install_definitions, load_published_objects
from tests.support.clusters.scheduling.gpu_nodes import GPU_TAINT, build_node
from tests.support.clusters.scheduling.kueue import BASE
from tests.support.clusters.scheduling.kueue_plane import kueue_plane
from tests.support.waiting import block_until

__all__ = ["kueue_plane", "wheel_programs"]
pytestmark = [pytest.mark.peers, pytest.mark.slow, pytest.mark.timeout(900), pytest.mark.exclusive("kueue webhooks")]

PAGE = (ROOT / "docs/howto/topology.md").read_text().partition("## Run model servers")[0]
FILES = dict(re.findall(r'(?s)```\w+ title="(.*?)"\n(.*?)```', PAGE))
COMMANDS = re.findall(r"(?m)^\$ (.*)", PAGE.replace("\\\n", ""))
DEPLOYMENT = "/apis/apps/v1/namespaces/gitops-ctl-system/deployments/gitops-ctl-manager"
RACK = "topology.gpustack.ai/rack"


def add_nodes(plane, *names):
    for name in names:
        assert plane.request("POST", "/api/v1/nodes", build_node(name)).status == 201
        # This also removes the taint of a new Node, for which no controller runs here.
        patch = {"spec": {"taints": [GPU_TAINT]}}
        plane.request("PATCH", f"/api/v1/nodes/{name}", patch, content_type="application/merge-patch+json")


@pytest.fixture
def plane(kueue_plane, nfd, tmp_path):
    plane = kueue_plane.plane
    add_nodes(plane, "gpu01", "gpu02", "gpu03", "gpu04")
    install_definitions(plane, load_published_objects(NFD_CRDS))
    plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": NFD_NAMESPACE}})
    master = PeerProcess(build_nfd_process(nfd, kubeconfig=plane.kubeconfig, node="gpu01", log=tmp_path / "nfd.log"))
    master.start()
    yield plane
    master.stop()
    for manager in list_managers(tmp_path):
        asyncio.run(stop_supervisor(manager))
        print(read_log_tail(manager.logs / "manager.log", lines=30))


def list_managers(home):
    return [SystemDirectory(path) for path in home.glob(".local/state/gitops-ctl/clusters/*")]


@pytest.fixture
def run(plane, wheel_programs, tmp_path):
    """Type a command as a user who has only the kubeconfig, and the input files of the page."""
    terminal = open_terminal(tmp_path, "racks", programs=wheel_programs, answers=YES)
    terminal.environment["PATH"] = f"{plane.kubectl.parent}:{terminal.environment['PATH']}"
    terminal.environment["KUBECONFIG"] = str(plane.kubeconfig)
    terminal.environment.pop("GIT_SSL_CAINFO", None)  # it would override the user's .gitconfig
    for name in ("topology.conf", "job.yaml", "racks.csv"):
        (terminal.directory / name).write_text(FILES[name])
    return terminal.enter


@pytest.fixture
def forge(tmp_path):
    """The address of an empty repository to which the user may push, and the option for its CA."""
    ca = CertificateAuthority(tmp_path / "certs", "git-ca", clock=SystemClock())
    server = GitServer.start(
        tmp_path / "forge", certificate=ca.issue_server("git"), login=GitLogin("reader", "placeholder")
    )
    (tmp_path / "token").write_text("placeholder")
    (tmp_path / ".netrc").write_text(f"machine {server.host} login reader password placeholder\n")
    (tmp_path / ".gitconfig").write_text(f"[http]\nsslCAInfo = {ca.certificate_path}\n")
    yield f"{server.create('racks')} --git-ca-file {ca.certificate_path}"
    server.stop()


def move_manager(plane, run, line, manager):
    """Type the command, and start a process in place of the Pod once there is a Deployment."""
    pod = PeerProcess(build_manager_spec(manager, manager.certs / "manager.kubeconfig"))
    with ThreadPoolExecutor() as pool:
        moved = pool.submit(run, line)
        block_until(
            lambda: moved.done() or plane.request("GET", DEPLOYMENT).status == 200, timeout_s=120, what="the Deployment"
        )
        pod.start()
        try:
            moved.result()
        finally:
            pod.stop()


def read_workload(plane):
    (workload,) = plane.request("GET", f"{BASE}/workloads").body["items"]
    return workload["status"]


def test_three_commands_lead_to_an_admitted_gpu_job_that_only_a_consent_evicts(plane, run, forge, tmp_path):
    first, submit, wait, second, move, preview = COMMANDS
    shown = run(first)
    run(submit)
    run(wait)
    admitted = read_workload(plane)
    (pods,) = admitted["admission"]["podSetAssignments"]
    assert pods["resourceUsage"] == {"cpu": "32", "memory": "128Gi", "nvidia.com/gpu": "16"}
    assert pods["topologyAssignment"]
    for name in (name for name in FILES if name.startswith("topology/")):
        assert list(yaml.safe_load_all((tmp_path / "racks" / name).read_text())) == list(
            yaml.safe_load_all(FILES[name])
        )

    # The printed command stops the manager, and the next import starts it again.
    (manager,) = list_managers(tmp_path)
    run(re.search(r"gitops-ctl down .*", shown)[0])
    assert not manager.is_locked()
    add_nodes(plane, "gpu05", "gpu06")
    run(second)
    racks = [node["metadata"]["labels"][RACK] for node in plane.request("GET", "/api/v1/nodes").body["items"]]
    assert racks == ["leaf1", "leaf1", "leaf2", "leaf2", "spine2.leaf1", "spine2.leaf1"]
    run(preview)

    token = (manager.certs / "manager.token").read_text()
    asyncio.run(renew_token(manager, plane.kubeconfig, ""))
    assert (manager.certs / "manager.token").read_text() != token

    # Other levels need a drain, to which an import never consents.
    (tmp_path / "racks/racks.csv").write_text("node,rack\ngpu[01-06],r1\n")
    consent = re.search(r"`(gitops-ctl consent drain .*?)`", run(second, code=1))[1]
    assert read_workload(plane) == admitted
    run(consent, code=2)
    run("gitops-ctl commit")
    run(second)
    assert read_workload(plane).get("admission") != admitted["admission"]

    move_manager(plane, run, move.replace("https://git.example.net/team/racks.git", forge), manager)
    assert not manager.is_locked()
    assert get_manager_image(plane.request("GET", DEPLOYMENT).body) in move.split()
    assert run("kubectl get gitsource topology -n scheduling -o jsonpath={.spec.url}") == forge.split()[0]
