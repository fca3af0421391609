"""The idle server with onboarded switches: the memory and CPU of all its processes, and the time of a start.

The switches are served by this process and are not counted.

The CPU is measured for five minutes from 75 s after `onboard`, so that each switch is compared with Git once.
"""

import os
import signal
import time
from contextlib import suppress
from itertools import cycle
from pathlib import Path

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.devices.drivers.iosxe.config.facts import RELEASES
from gitops_ctl.kube.resources import IOSXE_CONFIG, LEASE
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from tests.support.cluster.server import Server, run_server
from tests.support.devices.access.known_hosts import trust_server
from tests.support.runner.processes import is_running
from tests.support.waiting import block_until
from tools.bench.figures import Figure, Report, Target
from tools.bench.onboarding import build_switch
from tools.bench.process import cpu_s, pss_mib, rss_mib


def _list_processes(server: Server) -> dict[str, int]:
    """Return the supervisor and each process that runs now, with the children that they keep."""
    state = server.wait_for_state()
    pids = {name: status["pid"] for name, status in state.processes.items()}
    for name, pid in list(pids.items()):
        for children in Path(f"/proc/{pid}/task").glob("*/children"):
            with suppress(OSError):
                pids |= {f"child {child} of {name}": int(child) for child in children.read_text().split()}
    return {"supervisor": state.supervisor, **pids}


def _sum_usage(server: Server) -> tuple[dict[str, float], dict[str, float]]:
    seconds = {}
    memory = {}
    for name, pid in _list_processes(server).items():
        with suppress(OSError, LookupError):  # a child has just ended, and its parent has its CPU time
            seconds[name] = cpu_s(pid)
            memory[name] = pss_mib(pid)
    return seconds, memory


def _measure_start(server: Server) -> float:
    """From the start of the supervisor until the manager leads and the network worker has been started."""
    before = server.wait_for_state().supervisor
    os.kill(before, signal.SIGTERM)
    block_until(lambda: not is_running(before), timeout_s=120)
    supervisor = server.wait_for_state().supervisor
    block_until(lambda: "worker-network" in server.wait_for_state().processes, timeout_s=120)
    leases = LEASE.path(SYSTEM_NAMESPACE)
    block_until(lambda: any(item["spec"].get("holderIdentity") for item in server.list_objects(leases)), timeout_s=120)
    started_ticks = int(Path(f"/proc/{supervisor}/stat").read_text().rpartition(")")[2].split()[19])
    return time.clock_gettime(time.CLOCK_BOOTTIME) - started_ticks / os.sysconf("SC_CLK_TCK")


def measure_server(directory: Path, report: Report, *, devices: int, rounds: int, window_s: float) -> None:
    with SwitchServer() as switches, run_server(directory) as server:
        built = [build_switch(number, release) for number, release in zip(range(devices), cycle(RELEASES))]
        listed = [f"{switch.name}=127.0.0.1:{switches.add(switch).port}" for switch in built]
        trust_server(server.home, switches)
        server.onboard(listed, username=switches.username, password=switches.password)
        time.sleep(window_s / 4)
        before, _ = _sum_usage(server)
        began = time.monotonic()
        time.sleep(window_s)
        after, memory = _sum_usage(server)
        took_s = time.monotonic() - began
        resident = sum(rss_mib(pid) for name, pid in _list_processes(server).items() if not name.startswith("child"))
        assert [item["status"]["phase"] for item in server.list_objects(IOSXE_CONFIG.path())] == ["InSync"] * devices
        starts = tuple(_measure_start(server) for _ in range(rounds))
    shares = {name: (after[name] - before.get(name, 0)) / took_s * 100 for name in after}
    what = f"idle server with {devices} switches"
    report.counts[f"{what}: MiB and % of a core"] = {
        name: [round(memory[name]), round(shares[name], 2)] for name in after
    }
    report.add(
        Figure(f"{what}, memory of all processes", "MiB", (sum(memory.values()),), target=Target(1280)),
        Figure("the same, with shared pages counted in each process", "MiB", (resident,)),
        Figure("the same, CPU", "%", ((sum(after.values()) - sum(before.values())) / took_s * 100,), target=Target(10)),
        Figure("the same, from a start until it is ready", "s", starts, target=Target(15)),
    )
