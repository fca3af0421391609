"""A drift report over the sites of a Catalyst Center: its duration against a bare loop, and the worker's memory.

The worker is the product's own process on a real API server, started from the Deployment that the manager wrote. The
duration is the worker's own metric for a whole reconcile. The simulator runs in this process.

All sites are in sync. The worker reads four pages at a time, without the rate limit, and the loop one at a time.
"""

import asyncio
import json
import sys
from contextlib import AsyncExitStack
from dataclasses import replace
from typing import Any

import aiohttp

from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import DEPLOYMENT, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.lab.demo.controllers.environment import CONTROLLER, NAMESPACE, build_access_objects
from gitops_ctl.lab.demo.repository import load_example_documents
from gitops_ctl.lab.simulators.controllers.catalyst_center.design import NetworkDesign
from gitops_ctl.lab.simulators.controllers.catalyst_center.server import CatalystCenterSimulator
from gitops_ctl.lab.simulators.controllers.server import LoggedRequest
from gitops_ctl.network_controllers.names import build_worker_name
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.server.managed_topology import LOCAL_IMAGE_OPTION
from gitops_ctl.server.network_controllers import install_controllers
from gitops_ctl.server.processes import ProcessGroup
from gitops_ctl.server.workers.controller import build_worker_process
from gitops_ctl.server.workers.device import parse_pod
from gitops_ctl.server.workers.volumes import mount_volumes
from gitops_ctl.workflows.bootstrap.manifests import force_apply
from tools.bench.environment import BenchEnvironment
from tools.bench.figures import Figure, Report, Target
from tools.bench.idle_fleet import free_address, until
from tools.bench.process import rss_mib

MAX_RATIO = 1.5
MAX_MEMORY_MIB = 200
DELAYS_S = (0.0, 0.1)
"""Added to each reply. Without a delay, the simulator serves a page of 500 sites in a few milliseconds."""
_CONFIG = NETWORK_CONTROLLER_CONFIG.path(NAMESPACE, CONTROLLER)
_METRIC = 'controller_runtime_reconcile_time_seconds_{}{{controller="networkcontrollerconfig"}} '
# The bare loop has no rate limit, and nothing else should read the controller during a round.
_CONNECTION = {"rateLimit": {"requestsPerSecond": 1000, "burst": 1000}, "healthCheckInterval": "24h"}


async def measure_controller_report(report: Report, made: BenchEnvironment, *, sites: int, rounds: int) -> None:
    """Measure the first report of a document, then the periodic ones."""
    async with AsyncExitStack() as stack:
        simulator = await stack.enter_async_context(CatalystCenterSimulator(made.directory / "simulator"))
        family = ProcessGroup()
        section = create_sites(simulator.design, sites)
        stack.push_async_callback(family.stop)
        metrics = await _start_worker(made, simulator, family)
        await _declare(made, section)
        await until(lambda: _has_reconciled(metrics, 0), "the first report is made", poll_s=0.5)
        status: Any = (await made.client.get(_CONFIG))["status"]
        assert status["phase"] == "InSync", status
        first_s = await _read_metric(metrics, "sum")
        report.add(Figure(f"first report over {sites} sites, with validation and status", "s", (first_s,)))
        for delay_s in DELAYS_S:
            simulator.on_request = lambda _, delay_s=delay_s: asyncio.sleep(delay_s)
            ours, bare = zip(*[await _measure_round(made, simulator, metrics) for _ in range(rounds)], strict=True)
            name = f"periodic report over {sites} sites, replies delayed by {delay_s * 1000:g} ms"
            report.add(Figure(name, "s", ours, bare, "bare loop", target=Target(MAX_RATIO, of_ratio=True)))
        (pid,) = family.pids.values()
        memory = (rss_mib(pid, peak=True),)
        report.add(Figure("controller worker, peak memory", "MiB", memory, target=Target(MAX_MEMORY_MIB)))


def create_sites(design: NetworkDesign, count: int) -> dict[str, list[Any]]:
    """Create areas of 50 buildings with four floors each, and return the section that declares them."""
    section: dict[str, list[Any]] = {"areas": [], "buildings": [], "floors": []}
    size = {"width": 30, "length": 30, "height": 3}
    area = building = ""
    for number in range(count):
        if number % 251 == 0:
            kind = "area"
            parent = "Global"
            name = f"Region {number}"
            declared = {}
            body = {}
            area = f"{parent}/{name}"
        elif number % 251 % 5 == 1:
            kind = "building"
            parent = area
            name = f"Building {number}"
            declared = body = {"country": "Norway", "latitude": 60.39, "longitude": 5.32, "address": f"Road {number}"}
            building = f"{parent}/{name}"
        else:
            kind = "floor"
            parent = building
            name = f"Floor {number % 5}"
            declared = {**size, "floor_number": number % 5, "rf_model": "Free Space", "units_of_measure": "feet"}
            body = {**size, "floorNumber": number % 5, "rfModel": "Free Space", "unitsOfMeasure": "feet"}
        design.save(kind, {"name": name, "parentId": design.get_site(parent)["id"], **body})
        section[f"{kind}s"].append({"name": name, "parent_name": parent, **declared})
    return section


async def _start_worker(made: BenchEnvironment, simulator: CatalystCenterSimulator, family: ProcessGroup) -> str:
    """Return the address of the worker's metrics."""
    client = made.client
    name = build_worker_name(CONTROLLER)
    await install_controllers(client, NAMESPACE)
    controller: Any = load_example_documents("clusters/controllers/endpoints/catalyst.yaml")[0]
    spec = {**controller["spec"], "endpoint": simulator.url, "connection": _CONNECTION}
    for obj in (*build_access_objects(simulator), {**controller, "spec": spec}):
        await force_apply(client, RestMapper(client), obj=obj, manager="bench")
    await made.start_manager(f"--controller-namespace={NAMESPACE}", LOCAL_IMAGE_OPTION)
    await until(lambda: client.find(DEPLOYMENT.path(NAMESPACE, name)), "the manager has created the worker")
    await made.stop_manager()
    deployment: Any = await client.get(DEPLOYMENT.path(NAMESPACE, name))
    pod = {"metadata": deployment["metadata"], "spec": deployment["spec"]["template"]["spec"]}
    root = made.directory / "worker"
    directory = made.plane.directory
    metrics = free_address()
    await mount_volumes(client, pod, root=root)
    user = f"system:serviceaccount:{NAMESPACE}:{name}"
    kubeconfig = issue_kubeconfig(directory, "worker", server=made.plane.url, user=user, clock=client.clock)
    process = build_worker_process(parse_pod(pod), root=root, kubeconfig=kubeconfig, logs=directory.logs)
    await family.spawn(replace(process, argv=(*process.argv, f"--metrics-address={metrics}")))
    await until(lambda: len(simulator.requests) >= 4, "the worker has logged in, probed and read the inventory")
    return metrics


async def _declare(made: BenchEnvironment, section: dict[str, list[Any]]) -> None:
    config: Any = load_example_documents("clusters/controllers/configs/catalyst-config.yaml")[0]
    source = {"inline": {"catalyst_center": {"sites": section}}}
    spec = {**config["spec"], "managedSections": ["sites"], "source": source, "driftDetectInterval": "30s"}
    await made.client.apply(_CONFIG, {**config, "spec": spec}, manager="bench", force=True)


async def _measure_round(
    made: BenchEnvironment, simulator: CatalystCenterSimulator, metrics: str
) -> tuple[float, float]:
    """Return the seconds of the worker's next report, and of a bare loop over the requests that it made."""
    count = await _read_metric(metrics, "count")
    before_s = await _read_metric(metrics, "sum")
    simulator.requests.clear()
    await until(lambda: _list_pages(simulator), "the next report begins", poll_s=1.0)
    await until(lambda: _has_reconciled(metrics, count), "the report ends", poll_s=2.0)
    ours_s = (await _read_metric(metrics, "sum") - before_s) / (await _read_metric(metrics, "count") - count)
    job = {
        "ca": str(simulator.ca_path),
        "headers": {"X-Auth-Token": simulator.start_session(simulator.username, simulator.password)},
        "pages": [(simulator.url + request.path, request.query) for request in _list_pages(simulator)],
    }
    (made.directory / "job.json").write_text(json.dumps(job))
    argv = (sys.executable, "-m", "tools.bench.page_loop", made.directory / "job.json")
    process = await asyncio.create_subprocess_exec(*argv, stdout=asyncio.subprocess.PIPE)
    return ours_s, float((await process.communicate())[0])


def _list_pages(simulator: CatalystCenterSimulator) -> list[LoggedRequest]:
    return [request for request in simulator.requests if "/sites" in request.path]


async def _read_metric(address: str, suffix: str) -> float:
    async with aiohttp.ClientSession() as session, session.get(f"http://{address}/metrics") as response:
        lines = (await response.text()).splitlines()
    return sum(float(line.rpartition(" ")[2]) for line in lines if line.startswith(_METRIC.format(suffix)))


async def _has_reconciled(address: str, before: float) -> bool:
    return await _read_metric(address, "count") > before
