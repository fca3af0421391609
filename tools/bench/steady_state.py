"""Benchmark a large Sync when little changes: forced reconcile, idle, drift and pushes.

A forced reconcile counts until one second after the status answers; its reference reads each object once. Drift runs
from an edit until the value is back; its reference is one client that edits and repairs. A changed file runs from
`git push` and a webhook until the value is live; its reference is a push, a fetch and a dry-run apply.
"""

import asyncio
import hashlib
import hmac
import sys
import time
from collections.abc import Callable
from typing import Any

import aiohttp

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.kube.request import parse_resource
from tools.bench.cold_apply import bare_loop, build_requests
from tools.bench.documents import config_map, config_maps
from tools.bench.environment import AUTHOR, MANAGER_AGENT, NAMESPACE, SOURCE, WEBHOOK_SECRET, BenchEnvironment
from tools.bench.figures import Figure, Report, Target
from tools.bench.process import cpu_s, descriptors, rss_mib, threads

_MAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
_WRITES = ("create", "update", "patch", "delete")


async def settled(env: BenchEnvironment, *, still_s: float = 2.0) -> None:
    """Wait until the manager has used no noticeable CPU for a while."""
    while True:
        before = cpu_s(env.manager_pid)
        await asyncio.sleep(still_s)
        if cpu_s(env.manager_pid) - before < 0.05 * still_s:
            return


async def prepare(env: BenchEnvironment, count: int) -> str:
    """Apply a Sync of this many ConfigMaps, wait until the manager is idle, and return the commit."""
    commit = await asyncio.to_thread(env.begin, "fabric", list(config_maps(count)))
    await env.create_source()
    await env.start_manager()
    await env.until_accepted(commit)
    await env.create_sync()
    await env.until_applied(commit)
    await settled(env)
    return commit


async def resync(env: BenchEnvironment, report: Report, *, count: int, rounds: int) -> None:
    """Compare a forced reconcile with one read of each object, the minimum without a cache."""
    ours: list[float] = []
    gets: list[float] = []
    calls: list[float] = []
    reads = [{"path": item["path"], "body": ""} for item in build_requests(list(config_maps(count)), env)]
    for number in range(rounds):
        env.audit.mark()
        used = cpu_s(env.manager_pid)
        timestamp = f"bench-{number}"
        await env.request_reconcile(timestamp)
        await env.until(lambda timestamp=timestamp: _answered(env, timestamp), f"{timestamp} is answered", poll_s=0.02)
        await asyncio.sleep(1.0)
        ours.append(cpu_s(env.manager_pid) - used)
        counts = env.audit.counts(MANAGER_AGENT)
        response = {"patch syncs/status": 1}
        others = {name: number for name, number in counts.items() if "leases" not in name and name not in response}
        calls.append(float(sum(others.values())))
        report.counts["requests of a forced pass"] = counts
        result = await bare_loop(env, reads, method="GET", query="", account=env.account)
        gets.append(result["cpu_s"])
    report.add(
        Figure(
            f"forced pass over {count} unchanged objects, CPU",
            "s",
            tuple(ours),
            tuple(gets),
            "bare loop, one read an object",
            inverse=True,
            target=Target(0.3),
        ),
        Figure(
            f"forced pass over {count} unchanged objects, requests",
            "",
            tuple(calls),
            (float(count),) * rounds,
            "one read an object",
            inverse=True,
            target=Target(0),
            note="beside the status that answers the request, and Leases",
        ),
    )


async def _answered(env: BenchEnvironment, timestamp: str) -> bool:
    return bool((await env.status("syncs")).get("lastHandledReconcileAt") == timestamp)


async def rest(env: BenchEnvironment, report: Report, *, count: int, window_s: float) -> None:
    """The manager with nothing to do: writes, CPU and memory."""
    await settled(env)
    env.audit.mark()
    used = cpu_s(env.manager_pid)
    began = time.monotonic()
    await asyncio.sleep(window_s)
    share = (cpu_s(env.manager_pid) - used) / (time.monotonic() - began) * 100
    counts = env.audit.counts(MANAGER_AGENT)
    writes = sum(n for name, n in counts.items() if name.split()[0] in _WRITES and "leases" not in name)
    report.counts[f"requests of the manager at rest in {window_s:g} s"] = counts
    report.counts["threads and descriptors at rest"] = [threads(env.manager_pid), descriptors(env.manager_pid)]
    report.add(
        Figure(
            f"at rest with {count} objects, writes beside Leases",
            "",
            (float(writes),),
            target=Target(0),
            note=f"{window_s:g} s",
        ),
        Figure(f"at rest with {count} objects, CPU", "%", (share,), target=Target(1)),
        Figure(f"at rest with {count} objects, memory", "MiB", (rss_mib(env.manager_pid),), target=Target(250)),
        Figure("the same, most since the start", "MiB", (rss_mib(env.manager_pid, peak=True),)),
    )


async def _until_live(env: BenchEnvironment, name: str, holds: Callable[[dict[str, str]], bool]) -> None:
    async def live() -> bool:
        tree: Any = await env.client.get(f"{_MAPS}/{name}")
        return holds(tree["data"])

    await env.until(live, f"{name} is as declared", poll_s=0.01)


async def drift(env: BenchEnvironment, report: Report, *, rounds: int) -> None:
    """Time the repair of an edit, on a different object each round because repairs back off."""
    took: list[float] = []
    floor: list[float] = []
    for number in range(rounds):
        for name, repaired_by_us in ((f"site-{number * 2:05d}", True), (f"site-{number * 2 + 1:05d}", False)):
            tree: Any = await env.client.get(f"{_MAPS}/{name}")
            desired = tree["data"]["vlan"]
            field = "vlan" if repaired_by_us else "remark"
            began = time.monotonic()
            await env.client.patch_merge(f"{_MAPS}/{name}", {"data": {field: "4094"}}, manager="somebody")
            if repaired_by_us:
                await _until_live(env, name, lambda data, desired=desired: data["vlan"] == desired)
                took.append(time.monotonic() - began)
            else:
                await env.client.patch_merge(f"{_MAPS}/{name}", {"data": {field: None}}, manager="somebody")
                await _until_live(env, name, lambda data: "remark" not in data)
                floor.append(time.monotonic() - began)
            await asyncio.sleep(1.0)
    report.add(
        Figure(
            "drift of one object, edit to repaired",
            "s",
            tuple(took),
            tuple(floor),
            "edit and repair by one client that knows",
            inverse=True,
            target=Target(1),
        )
    )


async def deliver(env: BenchEnvironment) -> int:
    """A push webhook, signed as a forge signs it; gives the HTTP status."""
    body = b'{"ref": "refs/heads/main"}'
    signature = hmac.new(WEBHOOK_SECRET.encode(), body, hashlib.sha256).hexdigest()
    headers = {"X-Hub-Signature-256": f"sha256={signature}", "X-GitHub-Event": "push"}
    url = f"http://{env.webhook}/hooks/{NAMESPACE}/{SOURCE}"
    async with aiohttp.ClientSession() as session, session.post(url, data=body, headers=headers) as response:
        return response.status


async def changed(env: BenchEnvironment, report: Report, *, count: int, rounds: int) -> None:
    """Compare push-to-applied with a plain push, fetch and apply."""
    took: list[float] = []
    used: list[float] = []
    floor: list[float] = []
    clone = env.directory / "second"
    await asyncio.to_thread(env.workshop.run, "clone", "--quiet", "--bare", env.url, str(clone))
    for number in range(rounds):
        value = f"changed-{number}"
        commit = await asyncio.to_thread(_commit, env, 100 + number, value)
        await asyncio.sleep(1.1)  # deliveries are paced at one a second
        env.audit.mark()
        cpu = cpu_s(env.manager_pid)
        began = time.monotonic()
        await asyncio.to_thread(env.workshop.push)
        await deliver(env)
        await _until_live(env, f"site-{100 + number:05d}", lambda data, value=value: data["revision"] == value)
        took.append(time.monotonic() - began)
        await env.until_applied(commit)
        await settled(env)
        used.append(cpu_s(env.manager_pid) - cpu)
        report.counts["requests for one changed file"] = env.audit.counts(MANAGER_AGENT)
        floor.append(await _by_hand(env, clone, number))
    report.add(
        Figure(
            f"one changed file of {count}, push to applied",
            "s",
            tuple(took),
            tuple(floor),
            "git push, git fetch, one apply",
            inverse=True,
            target=Target(1),
        ),
        Figure(f"one changed file of {count}, CPU of the manager", "s", tuple(used)),
    )


def _commit(env: BenchEnvironment, number: int, value: str) -> str:
    names = env.write([(f"sites/{number // 200:03d}/site-{number:05d}.yaml", config_map(number, value=value))])
    return env.workshop.commit(value, author=AUTHOR, paths=names)


async def _by_hand(env: BenchEnvironment, clone: Any, number: int) -> float:
    """Make the same change without verifying or comparing anything."""
    text = config_map(5000 + number, value=f"hand-{number}")
    requests = build_requests([("one.yaml", text)], env)
    await asyncio.to_thread(_commit, env, 300 + number, f"hand-{number}")
    began = time.monotonic()
    await asyncio.to_thread(env.workshop.push)
    await asyncio.to_thread(env.workshop.run, f"--git-dir={clone}", "fetch", "--quiet", "origin", "main")
    body = requests[0]["body"].encode()
    await env.client.apply(requests[0]["path"], body, manager=FIELD_MANAGER, dry_run=True, account=env.account)
    return time.monotonic() - began


async def pushes(env: BenchEnvironment, report: Report, *, count: int) -> None:
    """So many pushes in a row, each with its webhook: the newest counts, and nothing piles up."""
    await settled(env)
    env.audit.mark()
    before = rss_mib(env.manager_pid)
    began = time.monotonic()
    commit, depths = await _push_all(env, count)
    pushed = time.monotonic() - began
    ended = time.monotonic()
    await _until_live(env, "site-00050", lambda data: data["revision"] == f"push-{count - 1}")
    last = time.monotonic() - ended
    await env.until_applied(commit)
    report.counts[f"{count} pushes: requests"] = env.audit.counts(MANAGER_AGENT)
    growth = rss_mib(env.manager_pid) - before
    report.counts[f"{count} pushes: seconds of pushing, growth of memory in MiB"] = [pushed, growth]
    what = f"{count} pushes in a row"
    applied = (float(_applied(env)),)
    whole = (float(count),)
    report.add(
        Figure(f"{what}, last push to applied", "s", (last,), note="the newest revision"),
        Figure(f"{what}, revisions applied", "", applied, whole, "pushes", target=Target(0.99, of_ratio=True)),
        Figure(f"{what}, longest queue", "", (max(depths),), target=Target(2), note="one source and one Sync"),
    )
    print(f"  {count} pushes in {pushed:.0f} s", file=sys.stderr)


async def _push_all(env: BenchEnvironment, count: int) -> tuple[str, list[float]]:
    """The last commit, and the queue's length after each push."""
    commit = ""
    depths = []
    for number in range(count):
        commit = await asyncio.to_thread(_commit, env, 50, f"push-{number}")
        await asyncio.to_thread(env.workshop.push)
        await deliver(env)
        depths.append(await _queued(env))
    return commit, depths


def _applied(env: BenchEnvironment) -> int:
    """How many applies of ConfigMaps the manager sent."""
    entries: list[Any] = env.audit.entries(MANAGER_AGENT)
    return sum(
        1
        for entry in entries
        if entry["verb"] == "patch" and parse_resource(entry["requestURI"].split("?")[0]) == "configmaps"
    )


async def _queued(env: BenchEnvironment) -> float:
    async with aiohttp.ClientSession() as session, session.get(f"http://{env.metrics}/metrics") as response:
        text = await response.text()
    lines = [line for line in text.splitlines() if "workqueue_depth{" in line]
    return sum(float(line.rpartition(" ")[2]) for line in lines)
