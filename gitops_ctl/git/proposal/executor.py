"""Execute one Proposal: observe the forge and Git, decide, take one action and record it.

Execution is idempotent, also across restarts. The forge is read before Git, so any merge that it reports is in the base
that is fetched afterwards. A push is recorded before it is made; everything else can be rediscovered.
"""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from typing import Final

import structlog

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import Conflict, Forbidden, NotFound, TerminalError, Unavailable
from gitops_ctl.core.repository.remote.push import PushRefused
from gitops_ctl.documents.edit.editor import SpliceRefused
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.comments import CLOSE_MARKER, OPEN_MARKER
from gitops_ctl.git.forge.errors import BaseMissing, PullRequestExists
from gitops_ctl.git.forge.file_edits import digest_edits
from gitops_ctl.git.forge.marker import Marker, is_same_body, read_marker, replace_block
from gitops_ctl.git.forge.messages import (
    TITLE_START,
    MessageInputs,
    format_body,
    format_commit_message,
    format_diff,
    format_title,
)
from gitops_ctl.git.forge.model import PullRequest
from gitops_ctl.git.forge.project import add_default_branch, get_active_project
from gitops_ctl.git.proposal.branch import Authorship, BaseView, ProposalBranch
from gitops_ctl.git.proposal.branch_name import add_suffix, parse_suffix
from gitops_ctl.git.proposal.judge import Judgement
from gitops_ctl.git.proposal.model import (
    BranchTip,
    DesiredChange,
    ObservedPull,
    ProposalAction,
    ProposalDecision,
    ProposalInputs,
    ProposalRecord,
)
from gitops_ctl.git.proposal.plan import OPEN, decide, record_declined
from gitops_ctl.git.proposal.pull_lookup import PullLookup, require_same_project
from gitops_ctl.git.proposal.request import ProposalOutcome, ProposalRequest

LABELS: Final = ("gitops-ctl",)
NOTE_MARKER: Final = "<!-- gitops-ctl:note -->"
NAMES_PER_RECONCILE: Final = 10
VERIFY_READS: Final = 5
VERIFY_S: Final = 1.0

_SELF_RECORDING_ACTIONS: Final = (ProposalAction.NOTHING, ProposalAction.PUSH_CREATE, ProposalAction.PUSH_UPDATE)
"""Actions that need no prior status write: they do nothing, or the push writes its own record."""

_REOPEN_ERRORS: Final = (Conflict, Forbidden, NotFound, TerminalError)
RecordCallback = Callable[[ProposalRecord], Awaitable[None]]

log = structlog.get_logger(__name__)


@dataclass(slots=True)
class _Observation:
    """What was observed for one decision: the inputs of `decide`, the edited base commit and the pull request."""

    inputs: ProposalInputs
    view: BaseView | None
    pull: PullRequest | None


class ProposalExecutor:
    """Executes a Proposal once. `record` is the state to store afterwards, even after an error."""

    def __init__(  # noqa: PLR0913  each is a port of the pass
        self,
        request: ProposalRequest,
        *,
        branch: ProposalBranch,
        forge: ForgeAdapter | None,
        authorship: Authorship,
        previous: ProposalRecord,
        persist: RecordCallback,
        clock: Clock,
        judge: Callable[[str], Awaitable[Judgement]],
    ) -> None:
        """Create the executor. `forge` is None for plain Git.

        `persist` stores the record or raises LeadershipLost. `judge` gets the parent of the pushed commit, or "".
        """
        self.record = previous
        self._request = request
        self._branch = branch
        self._forge = forge
        self._authorship = authorship
        self._persist = persist
        self._clock = clock
        self._judge = judge
        self._warning = ""
        self._lookup: PullLookup | None = None

    async def run(self) -> ProposalOutcome:
        """Read the Proposal's pull request and branch, take one action such as a push, and return the outcome.

        Raises:
            SpliceRefused: the edits do not apply to the current base; nothing was pushed.
            PushRefused, LeaseLost, BaseMissing: the push failed. Forge errors also propagate.
            BlockedError: WOULD_BE_REJECTED, the trust policy would reject the merge.
        """
        if self._forge is None:
            return await self._execute(None)
        request = self._request
        project = await get_active_project(self._forge)
        if not request.reopen:
            require_same_project(project, self.record)
        self._lookup = PullLookup(
            self._forge, project, request.inputs.purpose, request.first_branch, self._branch.base_branch
        )
        pull, self.record = await self._lookup.find(replace(self.record, repository_id=project.id))
        try:
            return await self._execute(pull)
        except BaseMissing as error:
            raise add_default_branch(error, project) from error

    async def _execute(self, pull: PullRequest | None) -> ProposalOutcome:
        view = await self._load_base(pull)
        observed, decision = await self._choose_branch(pull, view)
        tip = observed.inputs.tip
        judgement = await self._judge(tip.parent if tip else "") if decision.reason == OPEN else Judgement()
        if judgement.rejection is not None and not judgement.may_open:
            raise judgement.rejection
        if judgement.needs_rebuild and decision.action in (ProposalAction.NOTHING, ProposalAction.UPDATE):
            decision = replace(decision, action=ProposalAction.PUSH_UPDATE)
        self._warning = judgement.warning

        if decision.action not in _SELF_RECORDING_ACTIONS:
            await self._persist(self.record)  # observing took time, so confirm leadership before acting
        if decision.phase == "Open" and pull is not None and pull.state == "open":
            await self._retract_close_comment(pull)
        observed.pull = await self._act(observed, decision) or observed.pull
        self._update_record(observed, decision)
        if judgement.rejection is not None:
            raise judgement.rejection
        return await self._build_outcome(observed, decision)

    # -- Observe --

    async def _retract_close_comment(self, pull: PullRequest) -> None:
        """After a user reopens, overwrite the controller's closing comment, so that a new close counts as a decline."""
        if self.record.phase != "Open" and await self._is_closed_by_us(pull):
            assert self._forge is not None
            await self._forge.put_comment(pull, marker=CLOSE_MARKER, text=f"Reopened.\n\n{OPEN_MARKER}")

    async def _load_base(self, pull: PullRequest | None) -> BaseView | None:
        """Fetch the base branch, and apply the edits to its tip in memory.

        If they do not apply, return None for an ended Proposal. Otherwise comment on an open pull request, and raise.
        """
        keep = tuple(filter(None, (self.record.head, self.record.base)))
        commit = await self._branch.fetch_base(keep=keep)
        try:
            view = await self._branch.apply_edits(commit, self._request.edits)
            is_waiting = self.record.phase == "Open" and (pull is None or pull.state == "open")
            if is_waiting and self.record.base and not view.edited.changed:
                await self._branch.require_removed(commit, self._request.edits, since=self.record.base)
        except SpliceRefused as error:
            if self._request.ended:
                return None
            if pull is not None and pull.state == "open" and self._forge is not None:
                text = (
                    f"The change no longer applies to the base branch: {error.message}. Make it manually, or close "
                    "this pull request."
                )
                await self._forge.put_comment(pull, marker=NOTE_MARKER, text=text)
            raise
        return view

    async def _choose_branch(
        self, pull: PullRequest | None, view: BaseView | None
    ) -> tuple[_Observation, ProposalDecision]:
        """Try up to ten branch names; return the observation and decision for a usable one, or raise Unavailable."""
        first = self._request.first_branch
        branch = (pull.head.branch if pull is not None else "") or self.record.branch or first
        start = parse_suffix(branch, first=first) or 1
        for number in range(start, start + NAMES_PER_RECONCILE):
            branch = add_suffix(first, number)
            branch_pull = pull if pull is not None and pull.head.branch == branch else None
            tip = await self._observe_tip(branch, pull=branch_pull, view=view)
            observed = _Observation(await self._build_inputs(branch, tip=tip, pull=pull, view=view), view, pull)
            decision = decide(observed.inputs)
            self.record = record_declined(self.record, decision.declined, desired=observed.inputs.desired)
            log.debug("proposal evaluated", branch=branch, action=decision.action.value, reason=decision.reason)
            if decision.action is not ProposalAction.NEXT_BRANCH:
                return observed, decision
            pull = await self._find_open(add_suffix(first, number + 1))
        # Branches are never deleted, so each operation uses up a name. The next reconcile continues from here.
        self.record = replace(self.record, phase="Pending", branch=branch)
        raise Unavailable(f"the names {add_suffix(first, start)} to {branch} are all taken; later ones are tried next")

    async def _find_open(self, branch: str) -> PullRequest | None:
        return await self._lookup.find_open(branch) if self._lookup is not None else None

    async def _observe_tip(self, branch: str, *, pull: PullRequest | None, view: BaseView | None) -> BranchTip | None:
        commit = await self._branch.resolve_tip(branch)
        if commit is None:
            return None
        if not await self._is_ours(branch, commit, pull=pull, view=view):
            return BranchTip(commit, ours=False)
        tip = BranchTip(commit, ours=True)
        if view is not None and not self._request.ended:
            tip = await self._branch.inspect_tip(branch, commit, base=view, edits=self._request.edits)
            # A forge that requires signed commits would never take one with the proposer's former address.
            if (
                tip.ours
                and (await self._branch.read_committer(commit)).lower() != self._authorship.author.email.lower()
            ):
                tip = replace(tip, is_current=False, same_edit=False)
        if commit == self.record.pushing:
            await self._confirm_push(commit, tip)
        return tip

    async def _is_ours(self, branch: str, commit: str, *, pull: PullRequest | None, view: BaseView | None) -> bool:
        """Return True if the controller made `commit`: the status records it, or the same one would be made now.

        Users can edit the pull request's marker, so a commit that only it names must carry the proposer's signature.
        """
        if commit in (self.record.head, self.record.pushing):
            return True
        marker = read_marker(pull.body) if pull is not None else None
        if isinstance(marker, Marker) and marker.head == commit:
            return await self._branch.is_signed(branch, commit, signer=self._authorship.signer)
        return await self._is_reproducible(branch, commit, view)

    async def _is_reproducible(self, branch: str, commit: str, view: BaseView | None) -> bool:
        """Return True if `commit` is the one that would be made now, apart from a nondeterministic signature."""
        if view is None or not view.edited.changed:
            return False
        created = await self._branch.commit(
            view, message=self._format_commit_message(view), authorship=self._authorship
        )
        return commit == created or await self._branch.is_resigned_copy(
            branch, commit, expected=created, signer=self._authorship.signer
        )

    async def _build_inputs(
        self, branch: str, *, tip: BranchTip | None, pull: PullRequest | None, view: BaseView | None
    ) -> ProposalInputs:
        desired = DesiredChange(
            operation=self._request.operation,
            content=view.content if view else "",
            edits=digest_edits(self._request.edits),
            in_base=view is not None and not view.edited.changed,
            ended=self._request.ended,
            reopen=bool(self._request.reopen),
            is_merged=await self._is_merged(pull, view),
        )
        observed_pull = await self._observe_pull(pull, view) if pull is not None else None
        return ProposalInputs(
            desired, self.record, branch, tip, observed_pull, self._forge is None, self._request.refresh
        )

    async def _is_merged(self, pull: PullRequest | None, view: BaseView | None) -> bool:
        """Return True if the Proposal is withdrawn or deleted, and its pull request or last push was merged."""
        if self._request.ended not in ("withdrawn", "deleted"):
            return False
        if pull is not None and pull.state == "merged":
            return True
        head = self.record.head
        return bool(head) and view is not None and await self._branch.is_in_history(view.commit, head)

    async def _observe_pull(self, pull: PullRequest, view: BaseView | None) -> ObservedPull:
        marker = read_marker(pull.body)
        intact = marker if isinstance(marker, Marker) else None
        expected_marker = self._get_expected_marker(pull)
        content = intact.content if intact else ""
        if pull.state == "closed" and intact and view is not None:
            # If the base has moved, the same edits had a different digest at the time.
            same = content == await self._branch.digest_content(intact.base, self._request.edits)
            content = view.content if same else content
        return ObservedPull(
            number=pull.number,
            state=pull.state,
            branch=pull.head.branch,
            closed_by_us=pull.state == "closed" and await self._is_closed_by_us(pull),
            content=content,
            operation=intact.op if intact else "",
            closed_for=intact.closed_for if intact else (),
            text_differs=expected_marker is not None
            and not is_same_body(pull.body, self._format_body(pull, expected_marker, view)),
            marked=intact is not None,
            other_base=pull.base.branch != self._branch.base_branch,
            other_edits=intact is not None and await self._has_other_edits(pull, intact, view),
        )

    async def _has_other_edits(self, pull: PullRequest, marker: Marker, view: BaseView | None) -> bool:
        """Return True if a merged pull request is known to have had different edits.

        If that is unknown, it may have been reverted, and a reverted change is not proposed again.
        """
        if pull.state != "merged" or self._request.ended or view is None or not view.edited.changed:
            return False
        merge = pull.merge_sha or marker.head
        edits = self._request.edits
        if marker.op != self._request.operation or not await self._branch.ensure_commits(marker.base, merge):
            return False
        same = marker.content == await self._branch.digest_content(marker.base, edits)
        return not same and not await self._branch.has_change(merge, edits)

    async def _is_closed_by_us(self, pull: PullRequest) -> bool:
        assert self._forge is not None
        own = pull.author.login.lower()
        comments = await self._forge.list_comments(pull)
        comments_by_us = (comment.text for comment in comments if comment.author.login.lower() == own)
        return any(CLOSE_MARKER in text and OPEN_MARKER not in text for text in comments_by_us)

    # -- Act --

    async def _act(self, observed: _Observation, decision: ProposalDecision) -> PullRequest | None:
        """Take the decided action. Return the pull request that it created, updated or closed, or else None."""
        match decision.action:
            case ProposalAction.PUSH_CREATE | ProposalAction.CREATE:
                return await self._run_with_fallback(observed, self._create)
            case ProposalAction.PUSH_UPDATE:
                return await self._run_with_fallback(observed, self._rebuild)
            case ProposalAction.PUSH_REOPEN:
                return await self._reopen(observed)
            case ProposalAction.UPDATE:
                return await self._update(observed, self._get_expected_marker(observed.pull))
            case ProposalAction.CLOSE if observed.pull is not None and self._forge is not None:
                return await self._forge.close(observed.pull, reason=f"Closed: {decision.message}.")
            case ProposalAction.COMMENT if observed.pull is not None and self._forge is not None:
                text = f"gitops-ctl no longer updates this pull request: {decision.message}."
                await self._forge.put_comment(observed.pull, marker=NOTE_MARKER, text=text)
        return None

    async def _create(self, observed: _Observation) -> PullRequest | None:
        head = await self._push(observed)
        if self._forge is None:
            return None
        assert observed.view is not None
        if self.record.number and (observed.pull is None or observed.pull.state != "open"):
            # If the response is lost, the lookup needs the branch, and must know that a newer pull request may exist.
            self.record = replace(self.record, phase="Pending", branch=observed.inputs.branch)
            await self._persist(self.record)
        inputs = self._build_message_inputs(observed.inputs.branch, observed.view)
        body = replace_block("", text=format_body(inputs), marker=self._build_marker(observed, head))
        branch = observed.inputs.branch
        base = self._branch.base_branch
        try:
            created = await self._forge.create(branch, base=base, title=format_title(inputs), body=body, labels=LABELS)
        except PullRequestExists:
            existing = await self._find_open(branch)
            if existing is None:
                raise
            created = existing
        if not set(LABELS) <= set(created.labels):
            self._warning = "the label could not be set; the token lacks a permission"
        return await self._wait_for_head(created, head)

    async def _rebuild(self, observed: _Observation) -> PullRequest | None:
        head = await self._push(observed)
        if observed.pull is None:
            return None
        updated = await self._update(observed, self._build_marker(observed, head))
        return await self._wait_for_head(updated, head)

    async def _run_with_fallback(
        self, observed: _Observation, work: Callable[[_Observation], Awaitable[PullRequest | None]]
    ) -> PullRequest | None:
        """Run `work`. If its push to an existing branch is refused, continue under the next branch name instead."""
        try:
            return await work(observed)
        except PushRefused:
            if observed.inputs.tip is None:
                raise
            return await self._move_to_next_branch(observed)

    async def _move_to_next_branch(self, observed: _Observation) -> PullRequest | None:
        """Propose the change under the next branch name, close the old pull request, and return the new one."""
        old = observed.pull
        branch = self._get_next_branch(observed.inputs.branch)
        existing = await self._find_open(branch)
        tip = await self._observe_tip(branch, pull=existing, view=observed.view)
        if tip is not None and not tip.ours:
            raise PushRefused(f"the branch {observed.inputs.branch} cannot be force-pushed, and {branch} is taken")
        observed.inputs = replace(observed.inputs, branch=branch, tip=tip)
        created = existing or await self._create(observed)
        if old is not None and old.state == "open" and self._forge is not None:
            await self._forge.close(
                old, reason=f"Closed: this branch cannot be force-pushed; the change continues in {branch}."
            )
        return created

    async def _reopen(self, observed: _Observation) -> PullRequest | None:
        """Reopen the pull request, and only then push.

        Gitea ignores a push to a closed one, which keeps its old conflict and answers each merge with "try again later".
        """
        assert self._forge is not None
        assert observed.pull is not None
        try:
            reopened = await self._forge.reopen(observed.pull)
        except _REOPEN_ERRORS as error:
            log.info("pull request not reopened", number=observed.pull.number, code=error.code.label)
            observed.inputs = replace(observed.inputs, branch=self._get_next_branch(observed.inputs.branch), tip=None)
            return await self._create(observed)
        observed.pull = reopened
        return await self._run_with_fallback(observed, self._rebuild)

    def _get_next_branch(self, branch: str) -> str:
        first = self._request.first_branch
        return add_suffix(first, parse_suffix(branch, first=first) + 1)

    async def _push(self, observed: _Observation) -> str:
        """Push the proposal commit unless the branch has it, and return its ID. The status records it beforehand."""
        inputs = observed.inputs
        view = observed.view
        assert view is not None
        if inputs.tip is not None and inputs.tip.is_current:
            return inputs.tip.commit
        commit = await self._branch.commit(view, message=self._format_commit_message(view), authorship=self._authorship)
        expected = inputs.tip.commit if inputs.tip else None
        if expected != commit:
            self.record = replace(self.record, pushing=commit, pushing_branch=inputs.branch)
            await self._persist(self.record)
            await self._branch.push(inputs.branch, commit, base=view, expected=expected)
        self.record = replace(
            self.record,
            branch=inputs.branch,
            head=commit,
            base=view.commit,
            content=view.content,
            pushing="",
            pushing_branch="",
        )
        return commit

    async def _update(self, observed: _Observation, marker: Marker | None) -> PullRequest:
        """Update the pull request's generated text and title, keeping user edits. Without an intact marker, warn."""
        assert self._forge is not None
        assert observed.pull is not None
        if marker is None or not isinstance(read_marker(observed.pull.body), Marker):
            self._warning = "the marker in the pull request was edited, so its text is no longer updated"
            return observed.pull
        body = self._format_body(observed.pull, marker, observed.view)
        if is_same_body(observed.pull.body, body):
            return observed.pull
        # A title without the prefix was edited by a user, possibly to mark a draft.
        title = format_title(self._request.inputs) if observed.pull.title.startswith(TITLE_START) else None
        return await self._forge.update(observed.pull, title=title, body=body)

    async def _wait_for_head(self, pull: PullRequest, head: str) -> PullRequest:
        """Poll until the forge shows `head` on the pull request, and return it. After a few reads, give up and warn."""
        assert self._forge is not None
        for _ in range(VERIFY_READS):
            if pull.head.sha == head:
                return pull
            await self._clock.sleep(VERIFY_S)
            pull = await self._forge.get(pull.number)
        self._warning = f"the forge still shows the head {pull.head.sha}, not {head}"
        return pull

    # -- Messages --

    def _build_message_inputs(self, branch: str, view: BaseView | None) -> MessageInputs:
        notes = view.edited.notes if view else ()
        return replace(self._request.inputs, branch=branch, notes=notes, base=self._branch.base_branch)

    def _format_commit_message(self, view: BaseView) -> str:
        return format_commit_message(self._request.inputs, operation=self._request.operation, content=view.content)

    def _build_marker(self, observed: _Observation, head: str) -> Marker:
        assert observed.view is not None
        purpose = self._request.inputs.purpose
        operation = self._request.operation
        return Marker(purpose, operation, observed.view.content, observed.view.commit, head, self.record.declined)

    def _get_expected_marker(self, pull: PullRequest | None) -> Marker | None:
        """Return the pull request's marker, updated to the last push and current operation; None if not intact."""
        if pull is None or not isinstance(marker := read_marker(pull.body), Marker):
            return None
        last = self.record
        if marker.head != last.head == pull.head.sha and last.base and last.content:
            marker = replace(marker, head=last.head, base=last.base, content=last.content)
        return replace(marker, op=self._request.operation)

    def _format_body(self, pull: PullRequest, marker: Marker, view: BaseView | None) -> str:
        marker = replace(marker, op=self._request.operation)
        return replace_block(
            pull.body, text=format_body(self._build_message_inputs(pull.head.branch, view)), marker=marker
        )

    # -- Record --

    async def _confirm_push(self, commit: str, tip: BranchTip) -> None:
        """Record `commit` as pushed. Its push got no response, but it has now been found on the branch."""
        self.record = replace(self.record, head=commit, pushing="", pushing_branch="")
        if tip.same_edit:
            content = await self._branch.digest_content(tip.parent, self._request.edits)
            self.record = replace(self.record, base=tip.parent, content=content)

    def _update_record(self, observed: _Observation, decision: ProposalDecision) -> None:
        pull = observed.pull
        tip = observed.inputs.tip
        if pull is not None:
            self.record = replace(self.record, number=pull.number, url=pull.url)
            marker = read_marker(pull.body)
            if not self.record.head and isinstance(marker, Marker):
                self.record = replace(self.record, base=marker.base, content=marker.content)
        if not self.record.head and tip is not None and tip.ours:
            self.record = replace(self.record, head=tip.commit)
        self.record = replace(
            self.record,
            phase=decision.phase,
            branch=observed.inputs.branch,
            handled_reopen=self._request.reopen or self.record.handled_reopen,
        )
        if self.record.pushing and self.record.pushing == self.record.head:
            self.record = replace(self.record, pushing="", pushing_branch="")

    async def _build_outcome(self, observed: _Observation, decision: ProposalDecision) -> ProposalOutcome:
        if self._forge is None:
            return ProposalOutcome(
                decision, warning=self._warning, diff=format_diff(observed.view.edited) if observed.view else ""
            )
        if observed.pull is None or observed.pull.state != "open":
            return ProposalOutcome(decision, warning=self._warning)
        reviews = await self._forge.list_reviews(observed.pull)
        merge = await self._forge.get_merge_state(observed.pull)
        return ProposalOutcome(
            decision, reviews=reviews, merge=merge, head=observed.pull.head.sha, warning=self._warning
        )
