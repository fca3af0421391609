"""Serve the metrics of the manager and of all workers at one address, although those processes come and go."""

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from typing import Final

import aiohttp
from aiohttp import web
from prometheus_client import CollectorRegistry, generate_latest

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.telemetry.endpoints import Endpoints
from gitops_ctl.kube.telemetry.notification_metrics import NotificationMetrics
from gitops_ctl.server.processes import ProcessStatus

_TIMEOUT_S: Final = 7.0
"""Prometheus waits for ten seconds by default."""
_UP: Final = (
    "# HELP gitops_ctl_process_up 1 if the process answered this scrape.\n"
    "# TYPE gitops_ctl_process_up gauge\n"
    "gitops_ctl_process_up {:d}\n"
)


def merge_metrics(texts: Mapping[str, str]) -> str:
    """Merge the metrics of processes, and give each sample the label `process`. An empty text means no answer.

    The format allows each family only once. Parsing the samples of a whole fleet would take the supervisor seconds.
    """
    comments: dict[str, dict[str, str]] = {}
    samples: dict[str, list[str]] = {}
    for process, text in texts.items():
        family = ""
        for line in (_UP.format(bool(text)) + text).split("\n"):
            if line.startswith(("# HELP ", "# TYPE ")):
                _, keyword, family, *_ = line.split(" ", 3)
                comments.setdefault(family, {}).setdefault(keyword, line)
            elif line:
                samples.setdefault(family, []).append(_add_process(line, process))
    return "".join(f"{line}\n" for family in samples for line in (*comments[family].values(), *samples[family]))


def _add_process(sample: str, process: str) -> str:
    name, _, value = sample.partition(" ")
    if "{" in name:
        return sample.replace("{", f'{{process="{process}",', 1)
    return f'{name}{{process="{process}"}} {value}'


class ServerMetrics:
    """The supervisor's own metrics, and those of its children."""

    def __init__(self, list_statuses: Callable[[], Mapping[str, ProcessStatus]]) -> None:
        self._list_statuses = list_statuses
        self._registry = CollectorRegistry()
        self.notifications = NotificationMetrics(self._registry)

    @asynccontextmanager
    async def serve(self, address: str, *, clock: Clock) -> AsyncIterator[None]:
        """Serve `/metrics` during the block. An address that is taken is logged and retried, and stops nothing else."""

        async def listen() -> None:
            app = web.Application()
            app.router.add_get("/metrics", self._scrape)
            async with Endpoints({"metrics": (app, address)}):
                await asyncio.Event().wait()

        task = asyncio.create_task(PeriodicTask("serve the metrics", listen, clock=clock).run())
        try:
            yield
        finally:
            await cancel_tasks(task)

    async def _scrape(self, _request: web.Request) -> web.Response:
        children = {name: status for name, status in self._list_statuses().items() if status.get("metrics")}
        async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=_TIMEOUT_S)) as session:
            answers = await asyncio.gather(*(fetch_metrics(session, status) for status in children.values()))

        texts = dict(zip(children, answers, strict=True))
        texts["supervisor"] = generate_latest(self._registry).decode()
        return web.Response(text=merge_metrics(texts))


async def fetch_metrics(session: aiohttp.ClientSession, status: ProcessStatus) -> str:
    """Return the metrics of a process, or "" if it does not answer."""
    if not status["pid"]:
        return ""
    try:
        async with session.get(status["metrics"], allow_redirects=False, raise_for_status=True) as response:
            return await response.text()
    except aiohttp.ClientError, TimeoutError:  # gitops_ctl_process_up reports it
        return ""
