"""Run each kind of work at its usual size and at ten times that, and compare the growth with a straight line.

CPU and memory are counted above those of the same process before the work. Its fixed cost would otherwise hide a
growth that is faster than linear.
"""

import asyncio
import statistics
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path
from typing import TypeAlias

from tools.bench import steady_state
from tools.bench.devices import FRESHNESS_S, Site
from tools.bench.documents import config_map, config_maps
from tools.bench.environment import start_environment
from tools.bench.figures import Figure, Report, Target
from tools.bench.idle_fleet import MemoryEnvironment
from tools.bench.many_syncs import run_many_syncs
from tools.bench.process import Usage, measure_usage
from tools.bench.signed_history import history
from tools.bench.verification import run_verification

FACTOR = 10
NOISE = 1.2
"""Two runs of the same work differ by up to a fifth."""

_RESOLUTION = {"s": 0.01, "MiB": 1.0}
"""A smaller cost cannot be told from none."""

Costs: TypeAlias = Mapping[tuple[str, str], float]
"""Values by what was measured and its unit."""
Work: TypeAlias = Callable[[int, Path], Awaitable[Costs]]


def compare_growth(what: str, size: int, usual: Costs, large: Costs) -> list[Figure]:
    """Return one figure per cost, which meets its target if the cost grew no faster than the size."""
    return [
        Figure(
            f"{size * FACTOR} {what}: {name}",
            unit,
            (large[name, unit],),
            (max(usual[name, unit], _RESOLUTION[unit]),),
            f"{size} {what}",
            target=Target(FACTOR * NOISE, of_ratio=True),
        )
        for name, unit in usual
    ]


async def measure_growth(report: Report, directory: Path, *, what: str, size: int) -> None:
    """Run one entry of `WORK` at both sizes."""
    usual, large = [await WORK[what](count, directory / str(count)) for count in (size, size * FACTOR)]
    report.add(*compare_growth(what, size, usual, large))


def _list_costs(name: str, usage: Usage) -> dict[tuple[str, str], float]:
    return {(f"{name}, CPU", "s"): usage.cpu_s, (f"{name}, added peak memory", "MiB"): usage.peak_mib}


async def _apply_objects(count: int, directory: Path) -> Costs:
    """Accept a commit of ConfigMaps and apply it in one Sync, then change one of them."""
    async with start_environment(directory) as env:
        commit = await asyncio.to_thread(env.begin, "objects", list(config_maps(1)))
        await env.create_source()
        await env.start_manager()
        await env.create_sync()
        await env.until_applied(commit)
        usages = []
        for files in (list(config_maps(count)), [("sites/000/site-00000.yaml", config_map(0, value="changed"))]):
            commit = await asyncio.to_thread(env.push, files)
            await steady_state.settled(env)
            before = measure_usage(env.manager_pid)
            await steady_state.deliver(env)
            await env.until_applied(commit)
            usages.append(measure_usage(env.manager_pid) - before)
    return {**_list_costs("first apply", usages[0]), ("one changed file, CPU", "s"): usages[1].cpu_s}


async def _run_syncs(count: int, directory: Path) -> Costs:
    async with start_environment(directory) as env:
        result = await run_many_syncs(env, count=count, rounds=3)
    change_s = statistics.median(change.cpu_s for change in result.changes)
    return {**_list_costs("first apply", result.creation), ("one changed file, CPU", "s"): change_s}


async def _verify_commits(count: int, _directory: Path) -> Costs:
    result = await asyncio.to_thread(lambda: run_verification(history(count)))
    return _list_costs("verification", Usage(result["cpu_s"], result["peak_mib"] - result["before_mib"]))


async def _restart_among_live_devices(count: int, directory: Path) -> Costs:
    """Start a manager over a fleet on the in-memory API server, until it has reconciled every device.

    The workers keep writing, so a longer start also pays for more heartbeats, samples and due evidence.
    """
    env = MemoryEnvironment(directory, Site(namespaces=10, each=count // 10, targets=10))
    try:
        await env.start()
        await env.start_manager()
        await env.wait_until_all_observed()
        return _list_costs("first reconcile", measure_usage(env.manager_pid) - env.baseline)
    finally:
        await env.stop()


async def _observe_devices(count: int, directory: Path) -> Costs:
    """Start a manager over a fleet on the in-memory API server, then let it run for one period of evidence.

    The work per device must not depend on how long the start takes. So all evidence is already due, and the workers
    write nothing until every device is reconciled.
    """
    env = MemoryEnvironment(directory, Site(namespaces=10, each=count // 10, targets=10))
    period_s = FRESHNESS_S // 3
    try:
        await env.start(outage_s=period_s)
        await env.ask("POST", "/workers/pause")
        await env.start_manager()
        await env.wait_until_all_observed()
        start = measure_usage(env.manager_pid) - env.baseline
        await env.ask("POST", "/workers/resume")
        rest = await env.rest(period_s)
        return {
            **_list_costs("first reconcile", start),
            (f"idle for {period_s} s, CPU", "s"): rest.cpu_share * period_s / 100,
        }
    finally:
        await env.stop()


WORK: Mapping[str, Work] = {
    "objects": _apply_objects,
    "Syncs": _run_syncs,
    "commits": _verify_commits,
    "devices": _observe_devices,
    "live devices": _restart_among_live_devices,
}
USUAL_SIZES: Mapping[str, int] = {"objects": 1000, "Syncs": 100, "commits": 1000, "devices": 1000, "live devices": 1000}
