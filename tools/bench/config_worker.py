"""One network worker that configures a fleet: its memory, and what a check of an unchanged device costs.

The worker is the product's own process on a real API server. The manager creates Leases and rights and is then stopped,
so that the benchmark can grant every device at once. The switches are simulators behind SSH in this process,
in equal shares of every supported release.

The check is one on request that follows a write, so it also reads the serial number and the state of the network.
"""

import time
from collections import Counter
from collections.abc import Sequence
from contextlib import AsyncExitStack
from itertools import cycle, groupby
from typing import Any

import aiohttp

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.devices.drivers.iosxe.config.facts import RELEASES
from gitops_ctl.kube.resources import IOSXE_CONFIG
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.server.processes import ProcessGroup
from gitops_ctl.server.workers.device import WorkerHost, wait_for_worker_pod, write_token_kubeconfig
from tools.bench.devices import Site, serial
from tools.bench.environment import BenchEnvironment
from tools.bench.figures import Figure, Report, Target
from tools.bench.idle_fleet import OPTIONS, free_address, until
from tools.bench.process import cpu_s, rss_mib
from tools.bench.real_fleet import RealFleet, count_observations

MAX_MEMORY_MIB = 250
_BINDING = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/gitops-ctl-config-status"
_CLOSE = "close-session"
PROCESS = "worker-network"
_VLANS = range(10, 60)
_PORTS = range(1, 49)
_UPLINKS = _PORTS[-2:]
"""Trunks, whose nodes differ between the releases."""


async def measure_config_worker(report: Report, made: BenchEnvironment, *, devices: int) -> None:
    """Apply an access switch's configuration to every device, then check each of them once more."""
    site = Site(1, devices)
    names = [tree["metadata"]["name"] for tree in site.devices()]
    releases = dict(zip(names, cycle(RELEASES)))
    switches = [SimulatedSwitch(name, serial=serial(name), release=releases[name]) for name in names]
    configs = IOSXE_CONFIG.path(site.spaces[0])
    async with AsyncExitStack() as stack:
        server = stack.enter_context(SwitchServer())
        family = ProcessGroup()
        stack.push_async_callback(family.stop)
        login = {key: value.decode() for key, value in server.build_credentials().items()}
        await install_fleet(made, Site(1, devices, 0, [server.add(switch).port for switch in switches], login))
        for name in names:
            await declare_config(made, site.spaces[0], name)
        began = time.monotonic()
        metrics = await start_worker(made, family, site.spaces[0])
        in_sync = f'gitops_ctl_device_worker_configs{{phase="InSync"}} {devices}.0'
        await until(lambda: _has_metric(metrics, in_sync), "every device is in sync", limit_s=900.0, poll_s=1.0)
        what = f"worker that configures {devices} devices of {len(RELEASES)} releases with {len(_PORTS)} ports"
        what += f" and {len(_VLANS)} VLANs"
        report.add(Figure(f"{what}, first apply", "s", (time.monotonic() - began,)))
        await _require_releases(made, configs, releases)
        pid = family.pids[PROCESS]
        used_s = cpu_s(pid)
        requests = await _check_all(made, configs, switches, metrics)
        reads = requests.pop("get-config", 0)
        report.add(
            Figure("the same, peak memory", "MiB", (rss_mib(pid, peak=True),), target=Target(MAX_MEMORY_MIB)),
            Figure("check of an unchanged device, reads", "", (reads / devices,), target=Target(1)),
            Figure("the same, other requests", "", (requests.total() / devices,), target=Target(0)),
            Figure("the same, CPU of the worker", "ms", ((cpu_s(pid) - used_s) / devices * 1000,)),
        )


async def install_fleet(made: BenchEnvironment, site: Site) -> None:
    fleet = RealFleet(made, site)
    await fleet.install()
    await made.start_manager(*OPTIONS)
    await fleet.let_stand_ins_in()
    await made.client.delete(_BINDING)
    await fleet.until_ready()
    await made.stop_manager()


async def _require_releases(made: BenchEnvironment, configs: str, releases: dict[str, str]) -> None:
    items: Any = (await made.client.list_all(configs)).items
    if {tree["metadata"]["name"]: tree["status"].get("deviceRelease") for tree in items} != releases:
        raise RuntimeError("the worker did not use the release of every device")


async def declare_config(made: BenchEnvironment, namespace: str, name: str) -> None:
    configs = IOSXE_CONFIG.path(namespace)
    trunk = {"mode": "trunk", "trunk_allowed_vlans": {"vlans": {"ids": list(_VLANS)}}}
    ports = [
        {
            "type": "GigabitEthernet",
            "id": f"1/0/{port}",
            "description": f"desk {port} of {name}",
            "switchport": trunk if port in _UPLINKS else {"mode": "access", "access_vlan": _VLANS[port]},
        }
        for port in _PORTS
    ]
    vlans = [{"id": vlan, "name": f"users-{vlan}"} for vlan in _VLANS]
    inline = {"vlan": {"vlans": vlans}, "interfaces": {"ethernets": ports}}
    spec = {"deviceRef": {"name": name}, "source": {"inline": inline}, "driftPolicy": "revert"}
    tree: Any = {"apiVersion": "config.cisco.vk/v1alpha1", "kind": "IOSXEConfig", "metadata": {"name": name}}
    await made.client.create(
        configs, {**tree, "spec": {**spec, "driftDetectInterval": "1h", "checks": {"mode": "report"}}}
    )
    grant: Any = {"status": {"grant": {"generation": 1, "state": "Granted"}}}
    await made.client.patch_merge(f"{configs}/{name}", grant, subresource="status")


async def start_worker(made: BenchEnvironment, family: ProcessGroup, namespace: str, *flags: str) -> str:
    """Start the network plane and return the address of its metrics."""
    directory = made.directory / "workers"
    metrics = free_address()
    directory.mkdir(exist_ok=True)
    pod = await wait_for_worker_pod(made.client, namespace=namespace, plane="network")
    kubeconfig = await write_token_kubeconfig(
        made.client,
        pod,
        namespace=namespace,
        server=made.plane.url,
        ca=made.plane.directory.certs / "ca.crt",
        path=directory / "worker.kubeconfig",
    )
    options = {"network": (f"--metrics-address={metrics}", "--log-level=warning", *flags)}
    place = WorkerHost(namespace, directory, {"PYTHONDONTWRITEBYTECODE": ""}, options)
    await family.spawn(place.build_process("network", pod, kubeconfig=kubeconfig))
    return metrics


async def _check_all(
    made: BenchEnvironment, configs: str, switches: Sequence[SimulatedSwitch], metrics: str
) -> Counter[str]:
    """Ask for one check of each device and return the requests that the switches got."""
    expected = count_observations(await read_metrics(metrics), "config") + len(switches)
    request: Any = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: "bench"}}}
    for switch in switches:
        switch.requests.clear()
        await made.client.patch_merge(f"{configs}/{switch.name}", request)

    async def is_done() -> bool:
        statuses: Any = [tree["status"] for tree in (await made.client.list_all(configs)).items]
        return all(status.get("lastHandledReconcileAt") == "bench" for status in statuses)

    await until(lambda: _has_checked(metrics, expected), "every device is read", limit_s=300.0, poll_s=1.0)
    await until(is_done, "every request is answered", poll_s=1.0)
    # Two <get> in one session are the worker's network sample, which has its own schedule.
    sessions = [list(names) for switch in switches for _, names in groupby(list(switch.requests), _CLOSE.__eq__)]
    return Counter(name for names in sessions if names != ["get", "get"] for name in names if name != _CLOSE)


async def read_metrics(address: str) -> str:
    try:
        async with aiohttp.ClientSession() as session, session.get(f"http://{address}/metrics") as response:
            return await response.text()
    except aiohttp.ClientError:
        return ""  # it does not listen yet


async def _has_metric(address: str, line: str) -> bool:
    return line in await read_metrics(address)


async def _has_checked(address: str, count: float) -> bool:
    return count_observations(await read_metrics(address), "config") >= count
