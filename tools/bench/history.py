"""The configuration history: the memory of a worker that subscribes to a fleet, and what makes the repository grow."""

import time
from contextlib import AsyncExitStack
from itertools import cycle
from pathlib import Path

from gitops_ctl.devices.config.history.repository import DIRECTORY_NAME
from gitops_ctl.devices.drivers.iosxe.config.facts import RELEASES
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.server.processes import ProcessGroup
from tools.bench.config_worker import PROCESS, declare_config, install_fleet, read_metrics, start_worker
from tools.bench.devices import Site, serial
from tools.bench.environment import BenchEnvironment
from tools.bench.figures import Figure, Report, Target
from tools.bench.idle_fleet import until
from tools.bench.process import rss_mib
from tools.bench.real_fleet import count_observations


def _measure_kib(repository: Path) -> float:
    return sum(file.stat().st_blocks for file in repository.glob("objects/??/*")) / 2


async def _count_reads(metrics: str) -> float:
    return count_observations(await read_metrics(metrics), "history")


async def _wait_for_reads(metrics: str, count: float) -> None:
    """Wait for that many, and until no more follow."""
    last = [-1.0]

    async def is_settled() -> bool:
        before = last[0]
        last[0] = await _count_reads(metrics)
        return before == last[0] >= count

    await until(is_settled, "every device is recorded", limit_s=900.0, poll_s=8.0)


async def measure_history(report: Report, made: BenchEnvironment, *, devices: int) -> None:
    """The worker configures the switches of `config_worker`. Then it reads each again, with and without a change."""
    names = [tree["metadata"]["name"] for tree in Site(1, devices).devices()]
    switches = [SimulatedSwitch(name, serial=serial(name), release=it) for name, it in zip(names, cycle(RELEASES))]
    repository = made.directory / "workers" / PROCESS / "journal" / DIRECTORY_NAME
    async with AsyncExitStack() as stack:
        server = stack.enter_context(SwitchServer())
        family = ProcessGroup()
        stack.push_async_callback(family.stop)
        login = {key: value.decode() for key, value in server.build_credentials().items()}
        site = Site(1, devices, 0, [server.add(switch).port for switch in switches], login)
        await install_fleet(made, site)
        for name in names:
            await declare_config(made, site.spaces[0], name)
        metrics = await start_worker(made, family, site.spaces[0], "--history=local")

        await _wait_for_reads(metrics, 3 * devices)  # before and after the write, and for its notification
        start_kib = _measure_kib(repository)
        reads = await _count_reads(metrics)
        for switch in switches:
            switch.end_sessions()
        await _wait_for_reads(metrics, reads + devices)
        idle_kib = _measure_kib(repository)
        reads = await _count_reads(metrics)
        assert not any(switch.wait_until_idle(0) for switch in switches), "a switch has no subscription"
        began = time.monotonic()
        switches[0].edit("<hostname>by-hand</hostname>")

        async def is_recorded() -> bool:
            return await _count_reads(metrics) > reads

        await until(is_recorded, "the change is recorded", poll_s=0.1)
        delay_s = time.monotonic() - began
        for switch in switches[1:]:
            switch.edit("<hostname>by-hand</hostname>")
        await _wait_for_reads(metrics, reads + devices)
        peak_mib = rss_mib(family.pids[PROCESS], peak=True)
        report.add(
            Figure(f"worker that subscribes to {devices} devices, peak memory", "MiB", (peak_mib,), target=Target(300)),
            Figure("from a change by hand until it is recorded", "s", (delay_s,)),
            Figure("history, growth for reading every device again", "KiB", (idle_kib - start_kib,), target=Target(0)),
            Figure("the same, on disk for each change", "KiB", ((_measure_kib(repository) - idle_kib) / devices,)),
        )
