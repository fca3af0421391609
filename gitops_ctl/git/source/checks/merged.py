"""Tell the forge whether the devices have each accepted commit: in its status, and in a comment on its pull request.

The tip is always followed. An older commit is followed until it succeeds or its result is final. A restarted manager
reads the statuses on the forge to find the unfinished commits.
"""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final

import structlog

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.errors import Forbidden, GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import TokenRejected
from gitops_ctl.git.forge.model import PullRequest, StatusState
from gitops_ctl.git.source.checks.commit_status import CONTEXT, CommitStatus, add_delivery
from gitops_ctl.git.source.checks.names import qualify_context, qualify_marker
from gitops_ctl.git.source.checks.publisher import ForgeWriter
from gitops_ctl.git.source.checks.stale_commits import StaleCommits
from gitops_ctl.git.source.delivery import Delivery, DeliveryJudge
from gitops_ctl.git.source.status import format_error
from gitops_ctl.kube.runtime.leader_election import LeadershipLost

MARKER: Final = "<!-- gitops-ctl:delivery -->"
_PULL_LOOKUPS: Final = 3
"""A forge may move the branch before it records the merge, so one lookup without a result proves nothing."""

log = structlog.get_logger(__name__)


@dataclass(slots=True)
class _MergedCommit:
    """A followed commit: its latest result, and what the forge shows."""

    state_sent: StatusState | None = None
    text_sent: str = ""
    delivery: Delivery | None = None
    commented: Delivery | None = None
    comment_due_s: float = 0.0
    retry_due_s: float = 0.0
    pull: PullRequest | None = None
    lookups: int = 0

    @property
    def needs_status(self) -> bool:
        delivery = self.delivery
        return delivery is not None and (delivery.state, delivery.text) != (self.state_sent, self.text_sent)

    def get_comment_due_s(self) -> float:
        """Return when the comment is to be written. Progress waits for the interval, and a new state does not."""
        if self.delivery is None or not self.delivery.comment or self.lookups >= _PULL_LOOKUPS:
            return math.inf
        if self.commented is None or self.commented.state != self.delivery.state:
            return self.retry_due_s
        if self.commented.comment == self.delivery.comment:
            return math.inf
        return max(self.retry_due_s, self.comment_due_s)


class MergedCommits:
    """Follows the accepted commits of one GitSource. The caller posts the status of the tip, which `assess` returns."""

    def __init__(self, key: NamespacedName, judge: DeliveryJudge, stale: StaleCommits) -> None:
        self._key = key
        self._judge = judge
        self._stale = stale
        self._recent: Sequence[str] = ()
        self._known: Sequence[str] = ()
        self._followed: dict[str, _MergedCommit] = {}
        self._stored_failures: dict[str, str] = {}
        self._tip = ""
        self._next_pass_s = 0.0

    async def assess(self, source: GitSource, verdict: CommitStatus | None) -> CommitStatus | None:
        """Judge the followed commits, and add the devices to the tip's `verdict`. Return None while it is uncertain."""
        self._stale.observe(source)
        self._stored_failures = {item.commit: item.message for item in source.status.commits if item.state == "failure"}
        self._recent = await self._judge.list_recent(self._key)
        self._tip = verdict.commit if verdict else ""
        if verdict is not None and verdict.is_accepted:
            self._followed.setdefault(verdict.commit, _MergedCommit())
        for commit, merged in list(self._followed.items()):
            await self._update(commit, merged)
        if verdict is None or not verdict.is_accepted:
            return verdict

        delivery = self._followed[verdict.commit].delivery
        return add_delivery(verdict, delivery) if delivery else None

    def record(self, status: CommitStatus) -> None:
        """Note that the forge shows this status."""
        if (merged := self._followed.get(status.commit)) is not None:
            merged.state_sent = status.state
            merged.text_sent = status.text
        if status.commit == self._tip:
            self._next_pass_s = 0.0  # the comment must not lag behind the status

    def get_due_s(self) -> float:
        """Return when `publish` has work to do; infinity if the forge is up to date."""
        has_new = bool(self._recent) and self._recent != self._known
        if has_new or any(merged.needs_status for commit, merged in self._followed.items() if commit != self._tip):
            return self._next_pass_s
        due_s = min((merged.get_comment_due_s() for merged in self._followed.values()), default=math.inf)
        return max(self._next_pass_s, due_s)

    async def publish(self, writer: ForgeWriter, adapter: ForgeAdapter) -> None:
        """Post the comments, and the statuses of the commits below the tip, as far as they are due."""
        now_s = writer.deps.clock.boot_s()
        intervals = writer.deps.intervals
        if now_s < self.get_due_s():
            return
        self._next_pass_s = now_s + intervals.status_s

        context = qualify_context(CONTEXT, writer.obj)
        await self._find_unfinished(adapter, context)
        for commit, merged in self._followed.items():
            if now_s >= merged.get_comment_due_s():
                await self._post_comment(writer, adapter, commit, merged)
            if commit == self._tip or merged.delivery is None or not merged.needs_status:
                continue
            status = CommitStatus(commit, merged.delivery.state, merged.delivery.text)
            send = partial(adapter.set_status, commit, context=context, state=status.state, text=status.text)
            if await writer.send("statuses", send):
                self.record(status)
            else:
                self._next_pass_s = now_s + intervals.denied_s

    async def _update(self, commit: str, merged: _MergedCommit) -> None:
        """Judge a commit again, or stop following it."""
        is_overtaken = commit != self._tip
        last = merged.delivery
        if is_overtaken and last is not None and (last.state == "success" or last.is_final):
            has_status = merged.state_sent == last.state == "success" or not merged.needs_status
            if has_status and merged.get_comment_due_s() == math.inf:
                del self._followed[commit]
            return

        delivery = await self._judge.judge(self._key, commit)
        if is_overtaken and delivery is not None:
            delivery = await self._stale.correct(commit, delivery)
            # The GitSource may have a failure that was too short for the forge to get it. Both must say the same.
            if commit in self._stored_failures and merged.state_sent != "failure" and not delivery.has_devices:
                delivery = Delivery("failure", self._stored_failures[commit], is_final=True)
        merged.delivery = delivery

        # Without a device, nothing can show that the change arrived after all.
        stays_failed = merged.state_sent == "failure" and delivery and not delivery.has_devices
        if is_overtaken and (stays_failed or (self._recent and commit not in self._recent)):
            del self._followed[commit]

    async def _find_unfinished(self, adapter: ForgeAdapter, context: str) -> None:
        """Follow the new commits that have not succeeded. Those from before the first status are left alone."""
        has_started = bool(self._known)
        for commit in self._recent:
            if commit in self._known or commit in self._followed:
                continue
            try:
                state = await adapter.find_status(commit, context=context)
            except Forbidden as error:
                log.warning("commit statuses not read", source=str(self._key), error=format_error(error))
                break
            has_started = has_started or state is not None
            if has_started and state != "success":
                self._followed[commit] = _MergedCommit(state)
                await self._update(commit, self._followed[commit])
        self._known = self._recent or self._known

    async def _post_comment(
        self, writer: ForgeWriter, adapter: ForgeAdapter, commit: str, merged: _MergedCommit
    ) -> None:
        assert merged.delivery is not None
        now_s = writer.deps.clock.boot_s()
        try:
            merged.pull = merged.pull or await adapter.find_by_merge_commit(commit)
            if merged.pull is None:
                merged.lookups += 1
                return
            marker = qualify_marker(MARKER, writer.obj)
            send = partial(adapter.put_comment, merged.pull, marker=marker, text=merged.delivery.comment)
            if await writer.send("comments", send):
                merged.commented = merged.delivery
                merged.comment_due_s = now_s + writer.deps.intervals.comment_s
                return
        except TokenRejected, TransientError, LeadershipLost:
            raise
        except GitopsError as error:
            log.warning("pull request not updated", source=str(self._key), commit=commit, error=format_error(error))
        merged.retry_due_s = now_s + writer.deps.intervals.denied_s
