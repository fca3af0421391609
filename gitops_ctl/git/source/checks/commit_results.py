"""Keep the result of a GitSource's last commits for `status.commits`. It is the one that `merged` posts on the forge.

A source without a forge has it too. A commit that was overtaken keeps its success, whatever becomes of the devices.
"""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.api.base import parse
from gitops_ctl.api.gitops.git_source import MAX_COMMIT_RESULTS, CommitResult
from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.view import get_json
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.source.checks.commit_status import CommitStatus, add_delivery
from gitops_ctl.git.source.checks.stale_commits import StaleCommits
from gitops_ctl.git.source.delivery import Delivery, DeliveryJudge

_MESSAGE_LIMIT: Final = 1000


class CommitResults:
    """The results of one GitSource's commits, starting from those that its status has.

    Attributes:
        results: newest first.
        unfinished: the accepted commits that have not succeeded and still may, newest first. Each has its latest
            judgement, or None while that is uncertain.
    """

    def __init__(self, source: GitSource, judge: DeliveryJudge, stale: StaleCommits) -> None:
        self._key = NamespacedName(source.metadata.namespace, source.metadata.name)
        self._judge = judge
        self._stale = stale
        self._final: set[str] = set()
        self.uid = source.metadata.uid
        self.results = read_results(source)
        self.unfinished: dict[str, Delivery | None] = {}

    @property
    def needs_retry(self) -> bool:
        """True if the resolved files of a commit could not be compared, which no change of an object will repeat."""
        return any(map(self._stale.has_failed, self.unfinished))

    async def update(self, source: GitSource, verdict: CommitStatus | None) -> None:
        """Judge the commits that may still change. `verdict` is that on the tip."""
        recent = await self._judge.list_recent(self._key)
        if verdict is None or not recent:
            return

        self._stale.observe(source)
        earlier = {item.commit: item for item in self.results}
        commits = list_reported_commits(self.results, recent, tip=verdict.commit)
        self._final &= set(commits)
        older = [commit for commit in self.unfinished if commit in recent and commit not in commits]
        self.unfinished = {}
        results = []
        for commit in commits:
            last = earlier.get(commit) or CommitResult(commit=commit, state="pending")
            if commit == verdict.commit:
                status = await self._judge_tip(verdict)
            else:
                status = await self._judge_overtaken(last) if commit in recent else None
            results.append(_build_result(status) if status else last)
        self.results = tuple(results)

        # An upgrade may wait for its approval during many commits. Keep an old one while only it explains a wait.
        for commit in older:
            delivery = await self._judge.judge(self._key, commit)
            explained = {name for newer in filter(None, self.unfinished.values()) for name in newer.lacking}
            if delivery is None or delivery.lacking - explained:
                self.unfinished[commit] = delivery

    async def _judge_tip(self, verdict: CommitStatus) -> CommitStatus | None:
        if not verdict.is_accepted:
            return verdict
        delivery = await self._judge.judge(self._key, verdict.commit)
        status = add_delivery(verdict, delivery) if delivery else None
        if status is None or status.state != "success":
            self.unfinished[verdict.commit] = delivery
        return status

    async def _judge_overtaken(self, last: CommitResult) -> CommitStatus | None:
        """Return the new status of a commit below the tip, or None if its `last` result stands."""
        commit = last.commit
        if last.state == "success" or commit in self._final:
            return None
        if (delivery := await self._judge.judge(self._key, commit)) is None:
            self.unfinished[commit] = None
            return None

        delivery = await self._stale.correct(commit, delivery)
        stays_failed = last.state == "failure" and not delivery.has_devices
        if stays_failed or delivery.is_final:
            self._final.add(commit)
        elif delivery.state != "success":
            self.unfinished[commit] = delivery
        return None if stays_failed else CommitStatus(commit, delivery.state, delivery.text)


def list_reported_commits(earlier: Sequence[CommitResult], recent: Sequence[str], *, tip: str) -> list[str]:
    """Return the commits that get a result, newest first. `recent` are the accepted ones, oldest first.

    Nothing is known of those from before the first result. A rejected commit keeps its place.
    """
    known = {item.commit for item in earlier}
    first = next((index for index, commit in enumerate(recent) if commit in known), 0 if known else len(recent) - 1)
    commits = list(recent[first:])

    position = 0
    for item in reversed(earlier):
        if item.commit in commits:
            position = commits.index(item.commit) + 1
        elif item.state == "failure" and item.commit != tip:
            commits.insert(position, item.commit)
            position += 1
    if tip not in commits:
        commits.append(tip)
    return commits[::-1][:MAX_COMMIT_RESULTS]


def read_results(source: GitSource) -> tuple[CommitResult, ...]:
    """Return the results that the status of a source has."""
    return tuple(parse(CommitResult, get_json(item)) for item in source.status.commits)


def _build_result(status: CommitStatus) -> CommitResult:
    """A pending result has no message, because each step of its progress would cost a write of the status."""
    if status.state == "pending":
        return CommitResult(commit=status.commit, state="pending")
    state = "failure" if status.state == "error" else status.state
    return CommitResult(commit=status.commit, state=state, message=truncate(status.text, limit=_MESSAGE_LIMIT))
