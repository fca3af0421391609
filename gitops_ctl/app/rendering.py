"""Connects the manager to the renderer, which is imported only when a Sync renders or decrypts."""

import asyncio
from collections.abc import Mapping
from threading import Lock
from typing import TYPE_CHECKING

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.app.render_options import RenderDependencies, RenderOptions
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.sync.desired.rendered import RenderedSet
from gitops_ctl.trust.provenance import AcceptedRevision

if TYPE_CHECKING:
    from gitops_ctl.app.render_jobs import RenderJobs


class ManagerRendering:
    """The manager's `RenderLoader`. Set `loop` to the event loop of the controllers before they run."""

    def __init__(self, deps: RenderDependencies, options: RenderOptions) -> None:
        self.deps, self._options = deps, options
        self.loop: asyncio.AbstractEventLoop | None = None
        self._lock = Lock()
        self.jobs: RenderJobs | None = None

    def __call__(self, revision: AcceptedRevision, sync: Sync) -> RenderedSet:
        from gitops_ctl.app.render_jobs import RenderJobs  # noqa: PLC0415 - keeps the idle manager small

        assert self.loop is not None
        with self._lock:
            jobs = self.jobs = self.jobs or RenderJobs(self.deps, self._options, loop=self.loop)
        return jobs(revision, sync)

    def forget(self, key: NamespacedName) -> None:
        """Drop the output of a deleted Sync."""
        if self.jobs is not None:
            self.jobs.forget(key)

    def list_programs(self) -> Mapping[str, str]:
        """Return the files of the programs that have been used, by name."""
        return dict(self.jobs.located) if self.jobs is not None else {}
