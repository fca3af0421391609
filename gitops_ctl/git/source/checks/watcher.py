"""Notice a push, a review or a merge within seconds, without a webhook.

Every two seconds, one small request asks each repository for its latest activity. Like a webhook, the answer only
makes a poll due: nothing is decided from it, and the regular polls find whatever it misses.

It runs beside the workers of the checks, so that a slow check never hides a merge.
"""

import asyncio
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Final

import structlog

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import TokenRejected
from gitops_ctl.git.forge.model import ActivityMark

WATCH_S: Final = 2.0
_MAX_PAUSE_S: Final = 60.0
_REPORTS: Final = 3
"""How often the activity of a pull request is reported.

GitHub and Gitea give times in seconds, so an approval can hide behind a comment of the same second. GitLab lists a
push before the merge request has its new head.
"""

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class WatchedBranch:
    """A branch, and the access to its forge. GitSources that agree in all of this share their requests."""

    base_url: str
    project: str
    name: str
    token: str = field(repr=False)
    ca: bytes | None = field(repr=False)


@dataclass(slots=True)
class _Watch:
    """What is known of one branch. `recent` has the marks that were new in each of the last answers."""

    adapter: ForgeAdapter
    sources: set[NamespacedName] = field(default_factory=set)
    marks: frozenset[ActivityMark] = frozenset()
    recent: deque[frozenset[ActivityMark]] = field(default_factory=partial(deque, maxlen=_REPORTS))
    is_asking: bool = False
    failures: int = 0
    due_s: float = 0.0


class ForgeWatcher:
    """Watches the repositories of the GitSources that it is given."""

    def __init__(
        self,
        clock: Clock,
        *,
        on_push: Callable[[NamespacedName], None],
        on_pulls: Callable[[NamespacedName, frozenset[int]], None],
    ) -> None:
        """`on_push` is called if a source's branch may have moved, and `on_pulls` after any activity.

        That gets the numbers of the pull requests which the forge has named.
        """
        self._clock = clock
        self._on_push = on_push
        self._on_pulls = on_pulls
        self._branches: dict[NamespacedName, WatchedBranch] = {}
        self._watches: dict[WatchedBranch, _Watch] = {}
        self._has_work = asyncio.Event()

    def watch(self, source: NamespacedName, branch: WatchedBranch, adapter: ForgeAdapter) -> None:
        """Watch this branch for a source, in place of any other."""
        if self._branches.get(source) != branch:
            self.forget(source)
        self._branches[source] = branch
        watch = self._watches.setdefault(branch, _Watch(adapter))
        watch.adapter = adapter
        watch.sources.add(source)
        self._has_work.set()

    def forget(self, source: NamespacedName) -> None:
        """Stop watching for a source."""
        branch = self._branches.pop(source, None)
        if branch is None:
            return
        self._watches[branch].sources.remove(source)
        if not self._watches[branch].sources:
            del self._watches[branch]
        if not self._watches:
            self._has_work.clear()

    async def run(self) -> None:
        """Ask each forge, until cancelled. One that hangs delays no other."""
        async with asyncio.TaskGroup() as requests:
            while True:
                await self._has_work.wait()
                for branch, watch in self._watches.items():
                    if not watch.is_asking and self._clock.boot_s() >= watch.due_s:
                        watch.is_asking = True
                        requests.create_task(self._ask(branch, watch))
                await self._clock.sleep(WATCH_S)

    async def _ask(self, branch: WatchedBranch, watch: _Watch) -> None:
        try:
            self._report(watch, await watch.adapter.read_activity(branch.name))
            watch.failures = 0
        except TokenRejected:
            # The next poll reports it, or comes with a new token.
            for source in list(watch.sources):
                self.forget(source)
        except GitopsError as error:
            log.info("forge not watched", project=branch.project, code=error.code.label, error=error.message)
            self._pause(watch, at_least_s=error.retry_after_s if isinstance(error, TransientError) else None)
        except Exception:  # a bug with one forge must not end the watch of all
            log.exception("forge not watched", project=branch.project)
            self._pause(watch, at_least_s=_MAX_PAUSE_S)
        finally:
            watch.is_asking = False

    def _pause(self, watch: _Watch, *, at_least_s: float | None) -> None:
        watch.failures += 1
        backoff_s = compute_backoff_s(watch.failures, first_s=WATCH_S, cap_s=_MAX_PAUSE_S)
        watch.due_s = self._clock.boot_s() + max(backoff_s, at_least_s or 0.0)

    def _report(self, watch: _Watch, marks: frozenset[ActivityMark]) -> None:
        # All of the first answer is new, because it may be newer than the last poll.
        new = marks - watch.marks
        watch.marks = marks
        watch.recent.append(new)

        recent = [mark for answer in watch.recent for mark in answer]
        for source in watch.sources:
            if any(mark.moves_branch for mark in new):
                self._on_push(source)
            if recent:
                self._on_pulls(source, frozenset(mark.number for mark in recent if mark.number))
