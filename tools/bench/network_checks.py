"""What the check of the network costs on a simulated switch with many BGP peers, over SSH."""

import time

from gitops_ctl.api.cisco.network_checks import NetworkChecks
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.operational.compare import NetworkComparison
from gitops_ctl.devices.access.operational.health import ChangeImpact
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.config.worker.network_check.check import NetworkCheck
from gitops_ctl.devices.drivers.base import HealthSession
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tools.bench.figures import Figure, Report, Target


async def measure_network_check(report: Report, *, peers: int, rounds: int) -> None:
    """Between two reads the number of prefixes changes for every peer, so no entry is skipped as equal."""
    switch = SimulatedSwitch("core-1", management=None)
    impact = ChangeImpact()
    sessions = [
        {"id": f"10.{number // 250}.{number % 250}.1", "state": "established", "holdS": 180, "sent": 1, "received": 1}
        for number in range(peers)
    ]
    switch.operational["bgp"] = sessions
    read_s = []
    compare_s = []
    with SwitchServer() as server:
        async with CONFIG_DRIVER.connect(NetconfClient(), server.add(switch)) as session:
            assert isinstance(session, HealthSession)
            check = NetworkCheck(NetworkChecks(mode="undo"), impact, 1, SystemClock())
            switch.requests.clear()
            if await check.read_before(session) or await check.judge(session):
                raise RuntimeError("the check did not pass")
            reads = len(switch.requests)
            after = await session.read_health(())
            for number in range(rounds):
                switch.operational["bgp"] = [{**peer, "received": number + 2} for peer in sessions]
                began = time.perf_counter()
                before = after
                after = await session.read_health(())
                read_s.append((read_at := time.perf_counter()) - began)
                if NetworkComparison(NetworkState(before.value), NetworkState(after.value), impact).list_losses():
                    raise RuntimeError("a peer was reported as lost")
                compare_s.append(time.perf_counter() - read_at)
    report.add(Figure("requests of a check that passes", "requests", (reads,), target=Target(2)))
    target = Target(0.1, of_ratio=True)
    report.add(Figure(f"compare {peers} BGP peers", "s", tuple(compare_s), tuple(read_s), "one read", target=target))
