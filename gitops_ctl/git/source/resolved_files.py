"""Checks in the background that an accepted revision's generated files match their Network as Code data.

These are the resolved files, which `gitops-ctl nac resolve` writes. The result is only reported. Templates are
programs, so each check runs in a child process with the limits of a pull request check, and one runs at a time. It can
take as much CPU as the change that it belongs to, so it waits for its turn.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final, TypeAlias

import msgspec
import structlog

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.kinds import GitSourceStatus
from gitops_ctl.api.names import CHECKING_RESOLVED_FILES, RESOLVED_FILES_STALE, RESOLVED_FILES_UNCHECKED
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.sandbox.child import start_child
from gitops_ctl.git.forge.file_edits import Resolve
from gitops_ctl.git.source.checks.child_limits import CHECK_VARIABLES, MEMORY_BYTES
from gitops_ctl.git.source.model import GitSourceReason
from gitops_ctl.git.source.stale_request import MAX_CACHE_BYTES, StaleReport, StaleRequest

_MAX_REPORT_BYTES: Final = 3 * MAX_CACHE_BYTES
_MAX_RESOLVE_BYTES: Final = 64 * 2**20

log = structlog.get_logger(__name__)


FindStaleFiles: TypeAlias = Callable[[StaleRequest], Awaitable[StaleReport | None]]
"""Returns None if the check did not finish."""


@dataclass(frozen=True, slots=True)
class StaleSandbox:
    """Runs each check for stale generated files in a child process of `module`, with a time and a memory limit."""

    module: str
    deadline_s: float = 300.0
    memory_bytes: int = MEMORY_BYTES

    async def plan_resolve(self, repository: str, commit: str) -> Resolve | None:
        """Return the change that makes the resolved files of a commit match its data, or None as for a check."""
        report = await self.find_stale_files(StaleRequest(repository, commit, plans_resolve=True))
        return report.resolve if report else None

    async def find_stale_files(self, request: StaleRequest) -> StaleReport | None:
        """Return the report, or None if the child failed or reached a limit."""
        limits = (str(int(self.deadline_s)), str(self.memory_bytes))
        max_bytes = _MAX_RESOLVE_BYTES if request.plans_resolve else _MAX_REPORT_BYTES
        try:
            child = await start_child(
                self.module, *limits, name="resolve", capture_stderr=False, variables=CHECK_VARIABLES
            )
            try:
                message = msgspec.json.encode(request)
                output = await child.run(message, timeout_s=self.deadline_s, max_bytes=max_bytes)
            finally:
                await child.close()
            return msgspec.json.decode(output.stdout, type=StaleReport)
        except (OSError, msgspec.DecodeError) as error:  # TimeoutError is an OSError
            log.info("resolved files not checked", commit=request.commit, error=type(error).__name__)
            return None


@dataclass(slots=True)
class ResolvedFilesState:
    """The state of the check for stale generated files of one GitSource.

    `condition` is about `commit`, and is None if that has no such files. `configs` names the stale
    configurations, and is empty if the condition is from before a restart.
    """

    commit: str = ""
    repository: Path = Path()
    condition: Condition | None = None
    configs: tuple[str, ...] = ()
    cache: str = ""


class ResolvedFilesChecker:
    """Checks in the background whether each GitSource's accepted commit has stale generated files, one at a time."""

    def __init__(
        self,
        find: FindStaleFiles,
        clones: CloneCache,
        *,
        notify: Callable[[NamespacedName], None],
        wait_for_turn: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        """Create the checker. `find` does one check, and `wait_for_turn` is awaited before each.

        `notify` is called when a source has a new condition.
        """
        self._wait_for_turn = wait_for_turn
        self._find = find
        self._clones = clones
        self._notify = notify
        self._waiting: dict[NamespacedName, ResolvedFilesState] = {}
        self._has_work = asyncio.Event()

    def request(self, key: NamespacedName, state: ResolvedFilesState, *, commit: str, stored: JsonObject) -> None:
        """Queue a check of `commit`, unless `state` is already about it or the status `stored` has its result."""
        if state.commit == commit:
            return
        state.condition = _restore_condition(stored, commit)
        state.commit = commit
        if state.condition is None:
            self._enqueue(key, state)

    def retry(self, key: NamespacedName, state: ResolvedFilesState) -> None:
        """Queue a source's check again if the last one failed or reached a limit."""
        if state.condition is not None and state.condition.reason == RESOLVED_FILES_UNCHECKED:
            self._enqueue(key, state)

    def _enqueue(self, key: NamespacedName, state: ResolvedFilesState) -> None:
        message = f"in {state.commit[:12]}, the resolved files are being compared with the data"
        state.condition = Condition(RESOLVED_FILES_STALE, "Unknown", CHECKING_RESOLVED_FILES, message)
        self._waiting[key] = state
        self._has_work.set()

    async def run(self) -> None:
        """Run the queued checks one by one until cancelled. Each sets its source's condition and calls `notify`."""
        while await self._has_work.wait():
            if self._wait_for_turn is not None:
                await self._wait_for_turn()
            key = next(iter(self._waiting))
            state = self._waiting.pop(key)
            if not self._waiting:
                self._has_work.clear()
            if commit := state.commit:
                report = await self._check(state)
                state.cache = report.cache if report else ""
                if state.commit == commit:
                    state.condition = _build_condition(commit, report)
                    state.configs = report.configs if report else ()
                    self._notify(key)

    async def _check(self, state: ResolvedFilesState) -> StaleReport | None:
        try:
            with self._clones.lease_path(state.repository):
                return await self._find(StaleRequest(str(state.repository), state.commit, state.cache))
        except GitopsError:  # the clone is gone
            return None


def _build_condition(commit: str, report: StaleReport | None) -> Condition:
    start = f"in {commit[:12]}, "
    if report is None:
        message = (
            "the comparison of the resolved files with the data stopped at a limit or failed; run "
            "`gitops-ctl verify` in a checkout, or `gitops-ctl reconcile` to try again"
        )
        return Condition(RESOLVED_FILES_STALE, "Unknown", RESOLVED_FILES_UNCHECKED, start + message)
    if report.messages:
        return Condition(RESOLVED_FILES_STALE, "True", RESOLVED_FILES_STALE, start + "; ".join(report.messages))
    return Condition(
        RESOLVED_FILES_STALE, "False", GitSourceReason.UP_TO_DATE, f"{start}the resolved files match the data"
    )


def _restore_condition(status: JsonObject, commit: str) -> Condition | None:
    """Return the status's ResolvedFilesStale condition if it is True or False and about `commit`, else None."""
    view = view_as(GitSourceStatus, status)
    stored = find_condition(view.conditions, RESOLVED_FILES_STALE)
    if (
        stored is None
        or stored.status not in ("True", "False")
        or not view.accepted
        or view.accepted.revision != commit
    ):
        return None
    return Condition(RESOLVED_FILES_STALE, stored.status, stored.reason, stored.message)
