"""Names the authors, the approvers and the pull request of a commit that was written to a device.

Names come from signatures and from the controller's records, never from a commit's author line or message.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime

from gitops_ctl.api.gitops.git_source import GitSource, ReviewEvidence
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.trust.chain import build_verifier
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.emergency.trailer import find_declared_emergency
from gitops_ctl.trust.policy.keys import KeyOwner, OwnerKind
from gitops_ctl.trust.recovery.history import follow_recoveries
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.workflows.approvals.notes import NoteReader


@dataclass(frozen=True, slots=True)
class CommitApproval:
    """Who is behind an accepted commit.

    Attributes:
        merge: the commit that brought it to the followed branch, which may be itself.
        approvers: None if they are unknown, which is not the same as none.
        pull_request: its number, or 0.
        emergency: the reason, if one person reverted a change alone.
    """

    merge: str = ""
    authors: tuple[str, ...] = ()
    approvers: tuple[str, ...] | None = None
    pull_request: int = 0
    emergency: str = ""

    def describe_approvers(self) -> str:
        if self.emergency:
            return "nobody (emergency)"
        return "unknown" if self.approvers is None else ", ".join(self.approvers)

    def describe(self) -> str:
        """Return a phrase such as `pull request 7 by alice, approved by bob`; empty if there was no approval."""
        if self.emergency:
            return f"an emergency, without an approval: {self.emergency}"
        if self.approvers is None:
            return "approvers unknown"
        if not self.approvers:
            return ""
        what = f"pull request {self.pull_request}" if self.pull_request else "proposed"
        return f"{what} by {', '.join(self.authors)}, approved by {self.describe_approvers()}"

    def to_json(self) -> JsonObject:
        return {
            "merge": self.merge or None,
            "authors": list(self.authors),
            "approvers": None if self.approvers is None else list(self.approvers),
            "pullRequest": self.pull_request or None,
            "emergency": self.emergency or None,
        }


class ApprovalReader:
    """Reads the approvals of the accepted commits up to `tip`, from a checkout and the GitSource, if that is known."""

    def __init__(self, checkout: Checkout, tip: str, source: JsonObject) -> None:
        """Raise NotFound if the checkout lacks `tip`, or the history down to the root."""
        view = view_as(GitSource, source)
        trust = view.spec.trust
        accepted = view.status.accepted
        request = checkout.build_range_request(
            tip, root=trust.root.commit if trust else None, policy_path=trust.policy_path if trust else POLICY_PATH
        )
        cache = checkout.build_verdict_cache()
        root = request.root.commit

        self._store = follow_recoveries(checkout.store, root=root, accepted=request.tip, cache=cache.recoveries)
        self._graph = MergeGraph(self._store, root=root, tip=request.tip)
        self._verifier = build_verifier(self._store, request=request, cache=cache, graph=self._graph)
        # A key may have expired since the controller accepted the commit.
        self._verifier.scope = replace(self._verifier.scope, first_seen=checkout.get_commit_time)
        self._notes = NoteReader(self._store, request, self._verifier.policies)
        self._stored = {entry.merge: entry for entry in accepted.review_evidence} if accepted else {}

    def read(self, commit: str) -> CommitApproval:
        """Return who wrote and approved a commit. All is unknown if the followed branch in the checkout lacks it."""
        with suppress(GitopsError, ValueError):
            if self._store.contains(commit) and is_ancestor(self._store, commit, self._graph.root):
                # Below a root that was pinned anew, a commit may have had approvals, but nothing verifies them.
                trees = (self._store.links(parent).tree for parent in self._store.links(commit).parents)
                had_policy = any(find_entry(self._store, tree, self._verifier.scope.policy_path) for tree in trees)
                return CommitApproval(approvers=None if had_policy else ())
            if step := self._find_step(commit):
                return self._read_step(step)
        return CommitApproval()

    def list_carried(self, commit: str, device: str, *, previous: str, since: datetime) -> Iterator[str]:
        """Yield the earlier commits of the followed branch that reached a device with the write of `commit`.

        They changed its file after `previous`, the commit of the write before, or without one, after the time `since`.
        """
        store = self._store
        with suppress(GitopsError, ValueError):
            step = self._find_step(commit)
            if step is None:
                return
            changed = diff_trees(store, store.links(step.first_parent).tree, store.links(step.tip).tree)
            files = [change.path for change in changed if change.path.endswith(f"/{device}.yaml")]

            while step.first_parent != self._graph.root:
                step = self._graph.find_step(step.first_parent)
                if previous and not is_ancestor(store, previous, step.first_parent):
                    return
                if not previous and store.commit(step.tip).committer_time <= since:
                    return
                old, new = (store.links(item).tree for item in (step.first_parent, step.tip))
                if any(find_entry(store, old, file) != find_entry(store, new, file) for file in files):
                    yield step.tip

    def _find_step(self, commit: str) -> MainlineStep | None:
        if commit not in self._graph.above_root:
            return None
        return self._graph.find_step(commit)

    def _read_step(self, step: MainlineStep) -> CommitApproval:
        verifier = self._verifier
        requires_review = verifier.policies.get(step.first_parent).requires_review
        written = [commit for commit in (*step.merged, step.tip) if len(self._store.links(commit).parents) == 1]
        owners = [verifier.get_principal(commit, step=step).owner for commit in written]
        merger = verifier.get_principal(step.tip, step=step).owner
        record = self._stored.get(step.tip) or self._notes.find_record(step.tip)
        authors = _list_authors(owners, record)
        number = record.number if record else 0

        if not (record and record.reviewers) and (reason := self._find_emergency(step, has_record=record is not None)):
            return CommitApproval(step.tip, authors, (), number, reason)

        # The commits of a proposer or a forge count only if somebody approves them.
        needs_approval = requires_review or any(owner.kind is not OwnerKind.PERSON for owner in owners)
        if merger.kind is not OwnerKind.FORGE:
            is_approved = needs_approval and step.merged and merger.name not in authors
            return CommitApproval(step.tip, authors, (merger.name,) if is_approved else ())
        if record is None:
            return CommitApproval(step.tip, authors, None if needs_approval else ())

        # An author's review counts only with review off, where nothing else may have let the merge in.
        reviewers = tuple(dict.fromkeys(reviewer.person for reviewer in record.reviewers))
        others = tuple(name for name in reviewers if name not in authors)
        return CommitApproval(step.tip, authors, others or reviewers, number)

    def _find_emergency(self, step: MainlineStep, *, has_record: bool) -> str:
        """Return the reason of an accepted step that has no known reviewer, if it is an emergency; otherwise ""."""
        declared = find_declared_emergency(self._store, step)
        if declared is None:
            return ""
        # While review is on, nothing else is accepted without a reviewer. The rule would have to go by commit dates.
        if (has_record or not step.merged) and self._verifier.policies.get(step.first_parent).requires_review:
            is_by_person = self._verifier.get_principal(declared.commit, step=step).owner.kind is OwnerKind.PERSON
            return declared.reason if is_by_person else ""
        return declared.reason if isinstance(self._verifier.build_emergency_rule(step).verdict, Emergency) else ""


def _list_authors(signers: Sequence[KeyOwner], record: ReviewEvidence | None) -> tuple[str, ...]:
    """Return the people who wrote a change, or if there are none, the proposer or the account of a bot."""
    inspection = record.inspection if record else None
    people = {owner.name for owner in signers if owner.kind is OwnerKind.PERSON}
    programs = {owner.name for owner in signers if owner.kind is OwnerKind.PROPOSER}
    if inspection is not None:
        people.update(inspection.authors)
        programs = programs or {inspection.opened_by}
    return tuple(sorted(filter(None, people or programs)))
