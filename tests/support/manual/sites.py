"""A site for each job, set up by the job's import alone, and what its outside system has."""

import asyncio
import copy
import json
import re
from base64 import b64decode
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from importlib import import_module
from pathlib import Path
from random import Random
from typing import Any

import yaml
from lxml import etree

from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.kube.resources import CLUSTER_QUEUE, LOCAL_QUEUE, MODEL_DEPLOYMENT, NODE, POD, RESOURCE_FLAVOR, SERVICE
from gitops_ctl.lab.controllers.server import build_simulator
from gitops_ctl.lab.simulators.gnoi.package import write_package
from gitops_ctl.lab.simulators.iosxe.flash import put_file
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.validation.project import load_controller_project
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.images import store_image
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import stop_supervisor
from gitops_ctl.workflows.onboarding.controller_project import list_places
from tests.support.cli.controller_page import VALUES
from tests.support.cli.terminal import Terminal, open_terminal
from tests.support.cluster.site import open_empty_site, open_site
from tests.support.cluster.unattended import repeat
from tests.support.clusters.scheduling.control_planes import started_plane, stopped_plane
from tests.support.clusters.scheduling.gpu_nodes import build_node
from tests.support.clusters.scheduling.served_doubles import run_doubles
from tests.support.clusters.talos.running_cluster import run_cluster
from tests.support.devices.access.gnoi_peer import LOGIN, NEW, a_switch
from tests.support.devices.access.gnoi_pki import GnoiPki
from tests.support.manual.examples import list_blocks
from tests.support.network_controllers.projects import PROJECTS

_MERGE_PATCH = "application/merge-patch+json"
_UPGRADE_LABELS = {
    "topology.kubernetes.io/region": "north",
    "operations.cisco.vk/image-family": "cat9k",
    "operations.cisco.vk/qualification-cohort": "c9300",
}
_SECOND_LEAF = """\
vxlan:
  topology:
    switches:
      - {name: leaf-2, serial_number: EAST2, role: leaf, management: {management_ipv4_address: 192.0.2.2}}
"""


@dataclass
class JobSite:
    """A checkout that an import has made.

    Attributes:
        read_outside: returns the objects of the outside system, under the names that a preview uses.
        replaced: further texts of the manual that differ here, such as the checksum of an image.
    """

    terminal: Terminal
    read_outside: Callable[[], dict[str, Any]]
    replaced: dict[str, str] = field(default_factory=dict)

    def commit(self, message: str, *options: str) -> str:
        """Commit the checkout, and return the preview."""
        self.terminal.enter("git add --all")
        pushed = ["--push"] if self.terminal.enter("git remote") else []
        done = self.terminal.run("commit", "--yes", "-m", message, *pushed, *options)
        return done.out + done.err

    def follow(self, code: int | None = 0) -> str:
        done = self.terminal.run("follow", "--timeout", "120", code=code)
        return done.out + done.err

    def merge(self, file: str, part: dict[str, Any]) -> None:
        """Merge a part of a document into its file."""
        path = self.terminal.directory / file
        path.write_text(yaml.safe_dump(_merge(yaml.safe_load(path.read_text()), part), sort_keys=False))


def _merge(whole: Any, part: Any) -> Any:
    if not (isinstance(whole, dict) and isinstance(part, dict)):
        return part
    return whole | {name: _merge(whole.get(name), value) for name, value in part.items()}


@asynccontextmanager
async def open_job_site(name: str, home: Path) -> AsyncIterator[JobSite]:
    """Start a site of `Example.site`. Its commands block, so type them in a thread."""
    starters = {"switches": _start_switches, "talos": _start_talos, "racks": _start_racks}
    async with AsyncExitStack() as stack:
        yield await (starters[name](stack, home) if name in starters else _start_controller(stack, home, name))


async def _enter_in_thread(stack: AsyncExitStack, context: Any) -> Any:
    """Enter a context whose commands need a simulator that runs in this event loop."""
    entered = await asyncio.to_thread(context.__enter__)
    stack.push_async_callback(asyncio.to_thread, context.__exit__, None, None, None)
    return entered


async def _start_switches(stack: AsyncExitStack, home: Path) -> JobSite:
    switches = [SimulatedSwitch(f"access-{number}", serial=f"FOC2401L0A{number}") for number in (1, 2)]
    package = write_package(home / "cat9k_iosxe.17.18.03.SPA.bin", NEW)
    with switches[0].change_software() as device:
        put_file(device, package.path.name, package.path.read_bytes(), now=0)
    network = stack.enter_context(SwitchServer(username=LOGIN.username, password=LOGIN.password))
    pki = GnoiPki(home)
    gnmi = await stack.enter_async_context(a_switch(home, pki))
    onboarded = await _enter_in_thread(stack, open_site(home, switches, network=network))

    def read_outside() -> dict[str, Any]:
        configs = {f"{item.name} config": etree.tostring(item.read(), method="c14n") for item in switches}
        return configs | {f"{item.name} release": item.observe()["running"] for item in switches}

    def prepare() -> None:
        """Do what the pages ask for before their examples. The first switch is upgraded, and the second has gNMI."""
        with package.path.open("rb") as image:
            store_image(onboarded.server.directory, image, sha256=package.sha256, needed=())
        scp = {"name": "access-1", "configuration": {"system": {"ip_scp_server_enable": True}}}
        onboarded.write("data/scp.nac.yaml", yaml.safe_dump({"iosxe": {"devices": [scp]}}))
        site.merge("clusters/network/inventory/access-1.yaml", {"metadata": {"labels": _UPGRADE_LABELS}})

        certificate, key = pki.pair("worker")
        data = {"ca.crt": pki.ca.decode(), "tls.crt": certificate.decode(), "tls.key": key.decode()}
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "gnoi"}, "stringData": data}
        (home / "secret.json").write_text(json.dumps(secret))
        onboarded.server.run_kubectl("create", "-f", str(home / "secret.json"))
        gnoi = {"port": gnmi.target.port, "tls": {"secretRef": {"name": "gnoi"}}}
        site.merge("clusters/network/inventory/access-2.yaml", {"spec": {"gnoi": gnoi}})

        site.commit("Enforce the switches", "--enforce")
        site.follow()

    # The image is in the system's own directory, so no server is asked. An upgrade would watch a switch for ten minutes.
    checksum = re.search(r"localPathSHA256: (\w+)", "".join(list_blocks("reference/rollout-documents.md")))[1]
    url = f"https://images.example.net/{package.path.name}"
    replaced = {
        checksum: package.sha256,
        f'url: "{url}"': "stored: true",
        "\n  targetVersion:": "\n  health: {canarySoakSeconds: 1, waveSoakSeconds: 1}\n  targetVersion:",
        "  deviceRef:\n    name: access-1": "  deviceRef:\n    name: access-2",
    }
    site = JobSite(onboarded.terminal, read_outside, replaced)
    await asyncio.to_thread(prepare)
    return site


async def _start_controller(stack: AsyncExitStack, home: Path, product: str) -> JobSite:
    terminal = open_terminal(home)
    terminal.environment |= VALUES
    PROJECTS[product].write(terminal.directory)
    if product == "nexus-dashboard":
        (terminal.directory / "host_vars/east/switches.nac.yaml").write_text(_SECOND_LEAF)

    package = product.replace("-", "_")
    ((root, stripe),) = list_places(terminal.directory, None)
    sections = load_controller_project(DirectoryFiles(terminal.directory), root, stripe, ADAPTERS).document.sections
    simulator = await stack.enter_async_context(build_simulator(product, home / "simulator", sections))
    history = import_module(f"tests.support.network_controllers.histories.{package}").HISTORY(Random(0))
    await _enter_in_thread(stack, open_empty_site(terminal))
    site = JobSite(terminal, lambda: copy.deepcopy(history.read_objects(simulator)))

    def take_over() -> None:
        (home / "password").write_text(simulator.password)
        login = ("-u", simulator.username, "--password-file", str(home / "password"))
        terminal.run("onboard", f"main={simulator.url}", "--ca-file", str(simulator.ca_path), *login, "--yes")
        site.commit("Enforce the data", "--enforce")
        site.follow()

    await asyncio.to_thread(take_over)
    return site


async def _start_talos(stack: AsyncExitStack, home: Path) -> JobSite:
    cluster = await stack.enter_async_context(run_cluster(home / "cluster"))
    terminal = open_terminal(home, "ops")
    (home / "talosconfig").write_text(cluster.talosconfig)
    await _enter_in_thread(stack, open_empty_site(terminal))

    def read_outside() -> dict[str, Any]:
        saved = {name: json.loads(machine.state_file.read_text()) for name, machine in cluster.machines.items()}
        return {name: list(yaml.safe_load_all(b64decode(state["persistent"]))) for name, state in saved.items()}

    def report_boots() -> None:
        """Do what each kubelet would after a reboot."""
        for name, machine in cluster.machines.items():
            status = {"status": {"nodeInfo": {"bootID": machine.state()["boot_id"]}}}
            patch = cluster.api.client.patch_merge(f"{NODE.path(name=name)}/status", status, manager="kubelet")
            asyncio.run_coroutine_threadsafe(patch, loop).result()

    def import_cluster() -> None:
        terminal.enter("git config --global user.name admin && git config --global user.email admin@example.net")
        terminal.enter("git init -qb main && git commit -q --allow-empty -m Start")
        access = ("--talosconfig", str(home / "talosconfig"), "--kubeconfig", str(cluster.api.kubeconfig))
        terminal.run("cni", "import", "--talos-context", "north", *access, "--no-forge", "--yes")
        terminal.directory = home / "ops-talos"

        # A rollout would watch each machine for a minute.
        site.merge("clusters/north/cluster.yaml", {"spec": {"machineConfig": {"patches": [], "minReadySeconds": 1}}})
        site.commit("Shorten the rollouts")
        site.follow()

    loop = asyncio.get_running_loop()
    await _enter_in_thread(stack, repeat(report_boots, period_s=1))
    site = JobSite(terminal, read_outside)
    await asyncio.to_thread(import_cluster)
    return site


async def _start_racks(stack: AsyncExitStack, home: Path) -> JobSite:
    options = ControlPlaneOptions(durable=False, controllers=False)
    plane = await asyncio.to_thread(started_plane, home / "plane", options)
    stack.push_async_callback(asyncio.to_thread, stopped_plane, plane)
    stack.enter_context(run_doubles(plane))
    for name in ("gpu01", "gpu02", "gpu03", "gpu04"):
        plane.request("POST", NODE.path(), build_node(name))
        plane.request("PATCH", NODE.path(name=name), {"spec": {"taints": None}}, content_type=_MERGE_PATCH)

    plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": "serving"}})
    plane.request("POST", "/api/v1/namespaces/serving/serviceaccounts", {"metadata": {"name": "default"}})

    def list_objects(resource: Any) -> list[Any]:
        response = plane.request("GET", resource.path())
        return [] if response.status == 404 else response.body["items"]  # the import has yet to install the CRD

    def run_pods() -> None:
        """Do what the kubelets and the garbage collector would."""
        pods = list_objects(POD)
        owners = {model["metadata"]["uid"] for model in list_objects(MODEL_DEPLOYMENT)}
        ready = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
        for pod in pods:
            path = POD.path("serving", pod["metadata"]["name"])
            if pod["metadata"]["ownerReferences"][0]["uid"] not in owners:
                plane.request("DELETE", path)
            elif pod["status"]["phase"] == "Pending":
                plane.request("PATCH", f"{path}/status", ready, content_type=_MERGE_PATCH)

    def read_outside() -> dict[str, Any]:
        kinds = (NODE, RESOURCE_FLAVOR, CLUSTER_QUEUE, LOCAL_QUEUE, MODEL_DEPLOYMENT, POD, SERVICE)
        listed = ((kind.gvk.kind, obj["metadata"], obj["spec"]) for kind in kinds for obj in list_objects(kind))
        return {f"{kind} {metadata['name']}": (metadata.get("labels"), spec) for kind, metadata, spec in listed}

    async def stop_manager() -> None:
        for manager in home.glob(".local/state/gitops-ctl/clusters/*"):
            await stop_supervisor(SystemDirectory(manager))

    stack.enter_context(repeat(run_pods, period_s=1))
    stack.push_async_callback(stop_manager)
    terminal = open_terminal(home, "racks")
    terminal.environment["KUBECONFIG"] = str(plane.kubeconfig)
    (racks,) = (block for block in list_blocks("howto/topology.md") if "SwitchName" in block)
    (home / "topology.conf").write_text(racks)
    line = "gitops-ctl topology import --slurm ~/topology.conf --model-namespace serving --yes"
    await asyncio.to_thread(terminal.enter, line)
    return JobSite(terminal, read_outside)
