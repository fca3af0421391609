"""Benchmark cold apply, from creating a Sync until its status reports the revision.

The reference sends the same bytes with the same field manager, 32 at a time, and does nothing else. It runs twice per
round: as the administrator, and impersonating the Sync's ServiceAccount as the manager must. The three runs alternate,
and each starts without objects. The reference asks for strict field validation, as kubectl does; the manager does not,
because in an apply that only finds duplicate keys.

The manager also watches what it applies, which the reference does not.
"""

import asyncio
import json
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import msgspec

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.loader import load
from gitops_ctl.sync.desired.order import get_stage
from gitops_ctl.sync.model import DesiredManifest
from tools.bench.documents import PATHS, path_of
from tools.bench.environment import MANAGER_AGENT, NAMESPACE, BenchEnvironment
from tools.bench.figures import Figure, Report, Target
from tools.bench.process import cpu_s, rss_mib

WIDTH = 32
BARE = "bare"
IMPERSONATING = "impersonating"
OURS = "ours"


@dataclass(frozen=True)
class Run:
    """The result of one run; `sending_s` is the duration of the apply phase."""

    rate: float
    cpu_s: float
    peak_mib: float
    sending_s: float = 0.0


def build_requests(files: Sequence[tuple[str, str]], env: BenchEnvironment) -> list[dict[str, str]]:
    """Return the requests that the manager sends, in stage order."""
    result: list[tuple[int, str, str]] = []
    for name, text in files:
        for document in load(text.encode(), file=name).documents:
            identity = ObjectId(document.id.group, document.id.kind, NAMESPACE, document.id.name)
            desired = DesiredManifest(
                identity,
                GroupVersionKind.from_object(document.tree),
                document.tree,
                digest=document.digest,
                file=name,
                line=document.line,
                stage=get_stage(identity.group_kind),
                owner=env.owner,
            )
            body = msgspec.json.encode(desired.build_body()).decode()
            result.append((int(desired.stage), path_of(document.tree, namespace=NAMESPACE), body))
    return [{"path": path, "body": body} for _, path, body in sorted(result)]


async def bare_loop(env: BenchEnvironment, requests: list[dict[str, str]], **job: Any) -> dict[str, float]:
    """Run the reference in a separate process."""
    certs = env.plane.directory.certs
    directory = env.directory
    (directory / "requests.json").write_text(json.dumps(requests))
    whole = {
        "requests": str(directory / "requests.json"),
        "server": env.plane.url,
        "ca": str(certs / "ca.crt"),
        "certificate": str(certs / "admin.crt"),
        "key": str(certs / "admin.key"),
        "media": "application/apply-patch+yaml",
        "method": "PATCH",
        "query": f"?fieldManager={FIELD_MANAGER}&fieldValidation=Strict",
        "agent": "bare-loop",
        "width": WIDTH,
        **job,
    }
    (directory / "job.json").write_text(json.dumps(whole))
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-m", "tools.bench.bare_loop", str(directory / "job.json"), stdout=asyncio.subprocess.PIPE
    )
    output, _ = await process.communicate()
    result: dict[str, float] = json.loads(output)
    if result["failed"]:
        raise RuntimeError(f"{result['failed']} requests of the bare loop failed")
    return result


def kinds_in(files: Sequence[tuple[str, str]]) -> list[str]:
    """The collections that the documents go to."""
    if not files:
        return []
    name, text = files[0]
    kinds = {str(document.tree["kind"]) for document in load(text.encode(), file=name).documents}
    return [path.format(NAMESPACE) for kind, path in PATHS.items() if kind in kinds]


async def _ours(env: BenchEnvironment, commit: str, count: int) -> tuple[Run, dict[str, int]]:
    await env.create_source()
    await env.start_manager()
    await env.until_accepted(commit)
    await asyncio.sleep(1.0)  # its status writes and events are over
    env.audit.mark()
    used_s = cpu_s(env.manager_pid)
    began_s = time.monotonic()
    await env.create_sync()
    await env.until_applied(commit)
    took_s = time.monotonic() - began_s
    used_s = cpu_s(env.manager_pid) - used_s
    peak = rss_mib(env.manager_pid, peak=True)
    await env.stop_manager()
    entries = env.audit.entries(MANAGER_AGENT)
    patches = [entry for entry in entries if entry["verb"] == "patch" and _is_applied_object(entry)]
    if len(patches) < count:
        raise RuntimeError(f"{len(patches)} applies of {count} are in the audit log")
    first = min(_parse_time(patch, "requestReceivedTimestamp") for patch in patches)
    last = max(_parse_time(patch, "stageTimestamp") for patch in patches)
    return Run(count / took_s, used_s, peak, last - first), env.audit.counts(MANAGER_AGENT)


def _is_applied_object(entry: JsonObject | dict[str, object]) -> bool:
    reference: Any = entry.get("objectRef", {})
    return reference.get("apiGroup", "") != "gitops-ctl.dev" and reference.get("resource") != "events"


def _parse_time(entry: dict[str, object], name: str) -> float:
    return datetime.fromisoformat(str(entry[name])).timestamp()


async def measure_cold_apply(
    env: BenchEnvironment, report: Report, *, what: str, files: Sequence[tuple[str, str]], rounds: int
) -> None:
    """Measure the manager and both references on the same objects."""
    commit = await asyncio.to_thread(env.begin, what.rsplit(maxsplit=1)[-1].lower(), files)
    requests = build_requests(files, env)
    collections = kinds_in(files)
    await env.create_source()  # the namespace has to be there for the bare loop
    await env.forget_sync()
    runs: dict[str, list[Run]] = {BARE: [], IMPERSONATING: [], OURS: []}
    counts: dict[str, int] = {}
    for number in range(rounds):
        order = [OURS, BARE, IMPERSONATING] if number % 2 == 0 else [IMPERSONATING, BARE, OURS]
        for name in order:
            if name == OURS:
                run, counts = await _ours(env, commit, len(requests))
            else:
                account = env.account if name == IMPERSONATING else ""
                result = await bare_loop(env, requests, account=account)
                run = Run(len(requests) / result["seconds"], result["cpu_s"], result["peak_mib"], result["seconds"])
            runs[name].append(run)
            print(f"  {what}: {name} {run.rate:.0f}/s, {run.cpu_s:.1f} s CPU", file=sys.stderr)
            await env.forget_sync(*collections)
    report.add(*_figures(what, len(requests), runs))
    report.counts[f"cold apply of {what}: requests of the manager"] = counts


def _figures(what: str, count: int, runs: dict[str, list[Run]]) -> list[Figure]:
    def rates(name: str) -> tuple[float, ...]:
        return tuple(run.rate for run in runs[name])

    ours = runs[OURS]
    return [
        Figure(
            f"cold apply of {what}", "objects/s", rates(OURS), rates(BARE), "bare loop", target=Target(0.85, True, True)
        ),
        Figure(f"cold apply of {what}", "objects/s", rates(OURS), rates(IMPERSONATING), "bare loop, impersonating"),
        Figure(
            f"cold apply of {what}, first request to last answer",
            "objects/s",
            tuple(count / run.sending_s for run in ours),
            rates(IMPERSONATING),
            "bare loop, impersonating",
        ),
        Figure(
            f"cold apply of {what}, CPU of the process",
            "s",
            tuple(run.cpu_s for run in ours),
            tuple(run.cpu_s for run in runs[IMPERSONATING]),
            "bare loop, impersonating",
            inverse=True,
        ),
        Figure(f"cold apply of {what}, most memory", "MiB", tuple(run.peak_mib for run in ours)),
    ]
