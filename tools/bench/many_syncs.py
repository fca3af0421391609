"""Benchmark one source with many Syncs, and the manager with nothing at all.

Each Sync has ten ConfigMaps. A change costs the manager's CPU, including the fetch, until it is idle again. The memory
of an empty manager is the resident memory of the leader.
"""

import asyncio
import time
from collections.abc import Iterator
from dataclasses import dataclass

from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.kube.runtime.informer import Informer, run_informers
from gitops_ctl.sync.live.cluster import WRITE_OVERLAY_S
from tools.bench.documents import config_map
from tools.bench.environment import MANAGER_AGENT, NAMESPACE, BenchEnvironment
from tools.bench.figures import Figure, Report, Target
from tools.bench.process import Usage, cpu_s, measure_usage, rss_mib
from tools.bench.steady_state import deliver, settled

OBJECTS_PER_SYNC = 10
_CPU_S_PER_SYNC = 0.005


@dataclass(frozen=True)
class Change:
    """The cost of one commit that changes one file. `requests` are counted by verb and resource, without Leases."""

    cpu_s: float
    seconds: float
    requests: dict[str, int]


@dataclass(frozen=True)
class ManySyncs:
    """The cost of creating and applying the Syncs, and of each later commit."""

    creation: Usage
    changes: tuple[Change, ...]


def list_team_files(syncs: int) -> Iterator[tuple[str, str]]:
    """Return the path and text of each ConfigMap, in one directory per Sync."""
    for number in range(syncs * OBJECTS_PER_SYNC):
        yield _get_path(number), config_map(number)


def _get_path(number: int) -> str:
    return f"teams/{number // OBJECTS_PER_SYNC:04d}/site-{number:05d}.yaml"


async def run_many_syncs(env: BenchEnvironment, *, count: int, rounds: int) -> ManySyncs:
    """Create the Syncs, then change one file in each round."""
    commit = await asyncio.to_thread(env.begin, "teams", list(list_team_files(count)))
    await env.create_source()
    await env.start_manager()
    await env.until_accepted(commit)
    await settled(env)
    applied = Informer(
        env.client, SYNC, trim=lambda obj: get_str(obj, "status", "lastAppliedRevision"), namespace=NAMESPACE
    )

    async def wait_until_applied(revision: str) -> None:
        async def are_applied() -> bool:
            return sum(value == revision for _, value in applied.cache.items()) == count

        await env.until(are_applied, f"{count} Syncs applied {revision}")

    async def create(number: int) -> None:
        await env.create_sync(f"team-{number:04d}", path=f"teams/{number:04d}")

    async with run_informers(applied):
        before = measure_usage(env.manager_pid)
        await map_bounded(create, range(count), width=8)
        await wait_until_applied(commit)
        await _wait_for_rechecks(env)
        creation = measure_usage(env.manager_pid) - before
        changes = []
        for number in range(rounds):
            env.audit.mark()
            file = (_get_path(number), config_map(number, value="changed"))
            commit = await asyncio.to_thread(env.push, [file])
            used_s = cpu_s(env.manager_pid)
            began_s = time.monotonic()
            await deliver(env)
            await wait_until_applied(commit)
            took_s = time.monotonic() - began_s
            await settled(env)
            requests = {name: sent for name, sent in env.audit.counts(MANAGER_AGENT).items() if "leases" not in name}
            changes.append(Change(cpu_s(env.manager_pid) - used_s, took_s, requests))
    return ManySyncs(creation, tuple(changes))


async def _wait_for_rechecks(env: BenchEnvironment) -> None:
    """Wait for the reconcile that follows each apply after a delay, so that it does not count for a later commit."""
    await asyncio.sleep(WRITE_OVERLAY_S)
    await settled(env)


async def measure_many_syncs(env: BenchEnvironment, report: Report, *, count: int, rounds: int) -> None:
    """Report what one changed file costs when it is in one of many Syncs."""
    changes = (await run_many_syncs(env, count=count, rounds=rounds)).changes
    what = f"one changed file in {count} Syncs"
    report.counts[f"{what}: requests"] = changes[-1].requests

    def count_requests(name: str) -> tuple[float, ...]:
        return tuple(float(sum(sent for key, sent in item.requests.items() if name in key)) for item in changes)

    report.add(
        Figure(
            f"{what}, CPU", "s", tuple(item.cpu_s for item in changes), target=Target(_CPU_S_PER_SYNC * max(count, 100))
        ),
        Figure(f"{what}, webhook to the last status", "s", tuple(item.seconds for item in changes)),
        Figure(f"{what}, status writes of Syncs", "", count_requests("syncs/status"), target=Target(count)),
        Figure(f"{what}, Events", "", count_requests("events"), target=Target(2), note="the source and one Sync"),
    )


async def measure_empty_manager(env: BenchEnvironment, report: Report, *, rounds: int) -> None:
    """Report the memory of a manager that leads a cluster without any of its kinds."""
    used = []
    for _ in range(rounds):
        env.audit.mark()
        await env.start_manager()

        async def is_watching() -> bool:
            return "list syncs" in env.audit.counts(MANAGER_AGENT)

        await env.until(is_watching, "the manager leads")
        await settled(env)
        used.append(rss_mib(env.manager_pid))
        await env.stop_manager()
    report.add(Figure("manager in an empty cluster, memory", "MiB", tuple(used), target=Target(100)))
