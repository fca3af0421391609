"""Say once on a pull request into another branch that it is not checked. Without a word, it would seem to be fine."""

from collections.abc import Collection
from dataclasses import dataclass, field
from functools import partial
from typing import Final

import structlog

from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_str
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import TokenRejected
from gitops_ctl.git.forge.messages import format_code
from gitops_ctl.git.forge.model import PullRequest
from gitops_ctl.git.source.checks.publisher import MAX_PULLS, ForgeWriter, is_own_proposal
from gitops_ctl.git.source.status import format_error
from gitops_ctl.kube.runtime.leader_election import LeadershipLost

MARKER: Final = "<!-- gitops-ctl:not-checked -->"
"""It is not that of the check, so that this comment never replaces the result of another GitSource."""

log = structlog.get_logger(__name__)


@dataclass(slots=True)
class OtherBranches:
    """What one GitSource has told the pull requests into other branches. After a restart, the forge is queried.

    Attributes:
        passed: by pull request, the head that has passed its check. It may get another base afterwards.
    """

    due_s: float = 0.0
    told: set[int] = field(default_factory=set)
    passed: dict[int, str] = field(default_factory=dict)

    async def publish(self, writer: ForgeWriter, adapter: ForgeAdapter, followed: Collection[str]) -> None:
        """Tell the pull requests into none of the `followed` branches, if a poll is due or a green one has left."""
        tracked = writer.published.pulls
        has_left = not self.passed.keys() <= tracked.keys()
        now_s = writer.deps.clock.boot_s()
        if has_left or now_s >= self.due_s:
            pulls = await adapter.list_open("", limit=MAX_PULLS)
            self.told &= {pr.number for pr in pulls} - tracked.keys()
            for pr in pulls:
                if pr.base.branch not in followed and pr.number not in self.told and not is_own_proposal(pr):
                    await self._tell(writer, adapter, pr)
            self.due_s = now_s + writer.deps.intervals.poll_s

        self.passed = {
            number: pull.inputs.head
            for number, pull in tracked.items()
            if pull.status_sent and pull.status_sent[0] == "success"
        }

    async def _tell(self, writer: ForgeWriter, adapter: ForgeAdapter, pr: PullRequest) -> None:
        source = NamespacedName.from_object(writer.obj)
        branch = get_str(writer.obj, "spec", "ref", "branch")
        text = (
            "### gitops-ctl: not checked\n\n"
            f"The GitSource {format_code(str(source))} follows {format_code(branch)}. It does not check a pull "
            f"request into {format_code(pr.base.branch)}, and applies nothing that is merged there."
        )
        # A status belongs to a commit, which may also be the head of a pull request that is checked.
        is_shared = any(pull.inputs.head == pr.head.sha for pull in writer.published.pulls.values())
        try:
            if self.passed.get(pr.number) == pr.head.sha and not is_shared:
                note = "not checked: its base is not the followed branch"
                send = partial(adapter.set_status, pr.head.sha, context=writer.context, state="pending", text=note)
                await writer.send("statuses", send)
            await writer.send("comments", partial(adapter.put_comment, pr, marker=MARKER, text=text))
        except TokenRejected, TransientError, LeadershipLost:
            raise
        except GitopsError as error:
            log.warning("pull request not updated", source=str(source), number=pr.number, error=format_error(error))
        self.told.add(pr.number)
