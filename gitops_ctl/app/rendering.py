"""Connects the manager to the renderer."""

import asyncio
import socket
from collections.abc import Mapping
from threading import Lock

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.app.render_jobs import RenderJobs
from gitops_ctl.app.render_options import RenderDependencies, RenderOptions
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.sandbox.memory_budget import MemoryBudget
from gitops_ctl.sync.desired.rendered import RenderedSet
from gitops_ctl.trust.provenance import AcceptedRevision


class ManagerRendering:
    """A callable that renders or decrypts a Sync's documents in the manager.

    Set `loop` to the event loop of the controllers before they run.
    """

    def __init__(self, deps: RenderDependencies, options: RenderOptions) -> None:
        self.deps = deps
        self._options = options
        self.loop: asyncio.AbstractEventLoop | None = None
        self._lock = Lock()
        self.jobs: RenderJobs | None = None
        self._budget: MemoryBudget | None = None

    def __call__(self, revision: AcceptedRevision, sync: Sync) -> RenderedSet:
        assert self.loop is not None
        budget = self._get_budget()
        with self._lock:
            jobs = self.jobs = self.jobs or RenderJobs(self.deps, self._options, loop=self.loop, budget=budget)
        return jobs(revision, sync)

    def _get_budget(self) -> MemoryBudget:
        with self._lock:
            self._budget = self._budget or MemoryBudget()
            return self._budget

    def connect_budget(self) -> socket.socket:
        """Return a socket over which a child process shares the memory budget of the Syncs' renders."""
        return self._get_budget().connect()

    def forget(self, key: NamespacedName) -> None:
        """Drop the cached render results of a deleted Sync."""
        if self.jobs is not None:
            self.jobs.forget(key)

    def list_programs(self) -> Mapping[str, str]:
        """Return the executable path of each rendering program that has been used so far, by name."""
        return dict(self.jobs.located) if self.jobs is not None else {}
