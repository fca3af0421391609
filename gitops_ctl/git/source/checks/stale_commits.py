"""Find the overtaken commits whose resolved files did not match their data.

The devices got those files, so their results say nothing about the data. The GitSource compares only its tip, and the
next commit can arrive before that is done.
"""

from typing import Final

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.names import RESOLVED_FILES_STALE, RESOLVED_FILES_UNCHECKED
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.lru import LruCache
from gitops_ctl.git.source.checks.publisher import ChecksDependencies
from gitops_ctl.git.source.delivery import Delivery
from gitops_ctl.git.source.stale_request import StaleRequest

_KNOWN_COMMITS: Final = 200
_UNCHECKED: Final = Delivery("pending", f"accepted; {RESOLVED_FILES_UNCHECKED}")
_STALE: Final = Delivery(
    "failure",
    f"{RESOLVED_FILES_STALE}: the devices did not get this commit's data; see the later commits",
    "### gitops-ctl: this change has stopped\n\n"
    f"`{RESOLVED_FILES_STALE}`: the resolved files of this commit did not match its data. "
    "A later commit may have repaired them. To see what the devices have now, run `gitops-ctl status`.",
    is_final=True,
)


class StaleCommits:
    """Remembers which commits of one GitSource were stale, and compares those that the GitSource did not."""

    def __init__(self, key: NamespacedName, deps: ChecksDependencies) -> None:
        self._key = key
        self._deps = deps
        self._is_stale: LruCache[str, bool] = LruCache(_KNOWN_COMMITS)
        self._has_resolved_files = False
        self._cache = ""
        self._retry_due_s: LruCache[str, float] = LruCache(_KNOWN_COMMITS)

    def observe(self, source: GitSource) -> None:
        """Record the GitSource's result for its accepted commit."""
        condition = find_condition(source.status.conditions, RESOLVED_FILES_STALE)
        if condition is None or source.status.accepted is None:
            return
        self._has_resolved_files = True
        if condition.status != "Unknown":
            self._is_stale.put(source.status.accepted.revision, condition.status == "True")

    def has_failed(self, commit: str) -> bool:
        """Return True if the comparison of a commit was tried, and has no result."""
        return self._retry_due_s.get(commit) is not None and self._is_stale.get(commit) is None

    async def correct(self, commit: str, delivery: Delivery) -> Delivery:
        """Return the result of an overtaken commit. It succeeds only if its files are known to have matched."""
        is_stale = self._is_stale.get(commit)
        if is_stale is None and self._has_resolved_files and delivery.state == "success":
            is_stale = await self._compare(commit)
            if is_stale is None:
                return _UNCHECKED
        return _STALE if is_stale and delivery.state != "failure" else delivery

    async def _compare(self, commit: str) -> bool | None:
        deps = self._deps
        revision = deps.revisions.get(self._key)
        is_due = deps.clock.boot_s() >= (self._retry_due_s.get(commit) or 0.0)
        if revision is None or deps.find_stale_files is None or not is_due:
            return None

        with deps.clones.lease_path(revision.store_path):
            report = await deps.find_stale_files(StaleRequest(str(revision.store_path), commit, self._cache))
        if report is None:
            self._retry_due_s.put(commit, deps.clock.boot_s() + deps.intervals.recheck_s)
            return None

        self._cache = report.cache
        return self._is_stale.put(commit, bool(report.messages))
