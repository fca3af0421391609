"""The limits within which one person may revert a change, and the second person that its ratification needs.

A commit that passes a limit is no emergency. It is then judged as any other commit, so an approval still lands it.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import cached_property
from typing import Final, Protocol

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees, find_entry
from gitops_ctl.trust.changes.classify import BlobDocuments, ClassifiedChange, classify_changes
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS
from gitops_ctl.trust.emergency.declaration import (
    PERIOD,
    RATIFICATIONS,
    TRAILER,
    Emergency,
    read_ratified_commit,
)
from gitops_ctl.trust.emergency.exact_revert import RevertComparison
from gitops_ctl.trust.emergency.trailer import DeclaredEmergency, find_declared_emergency
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import EMERGENCY_VERB, ORDINARY_VERBS, PolicyRule, TrustPolicy
from gitops_ctl.trust.recovery.declaration import read_recovery
from gitops_ctl.trust.recovery.history import get_stored
from gitops_ctl.trust.verdict import CommitRefused, RejectionDetails, VerifiedCommit
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.trust.verify.scope import Principal, VerificationScope

_MAX_SEARCHED: Final = 1000
"""The change is looked for among this many first-parent commits."""
_DRAFT_MARGIN: Final = timedelta(hours=1)
"""A revert that the check or `commit` has passed must still be in time when the manager sees it."""
_NAMED_CHANGE: Final = re.compile(r"^This reverts commit ([0-9a-f]{40})", re.MULTILINE)
_REVIEW_HINT: Final = "have a colleague approve it, as any other change"
_EXACT_HINT: Final = (
    f"run `git revert -m 1 --no-commit COMMIT` and `gitops-ctl commit --emergency REASON`, or {_REVIEW_HINT}"
)


class PrincipalLookup(Protocol):
    """Returns who answers for a commit of a step."""

    def __call__(self, commit: str, *, step: MainlineStep) -> Principal: ...


@dataclass(frozen=True)
class EmergencyRule:
    """Judges one first-parent commit, whose signatures and verbs are verified apart from this.

    `policy` is that of the main branch before the step.
    """

    store: ObjectStore
    documents: BlobDocuments
    graph: MergeGraph
    scope: VerificationScope
    step: MainlineStep
    policy: TrustPolicy
    get_principal: PrincipalLookup

    def apply(
        self, verified: VerifiedCommit, *, require_approval: Callable[[VerifiedCommit], VerifiedCommit]
    ) -> VerifiedCommit:
        """Return the record of the step's verified tip. While review is on, only an emergency needs no approval."""
        if isinstance(self.verdict, Emergency):
            return replace(verified, persons=(self.verdict.person,), emergency=self.verdict)

        try:
            if self.policy.requires_review:
                verified = require_approval(verified)
        except CommitRefused as error:
            if self.verdict is not None and error.code is ErrorCode.REVIEW_REQUIRED:
                raise self.verdict from error
            raise

        if not self.scope.is_accepted:  # the reviews of accepted merges are not kept
            self._require_second_person(verified)
        return verified

    @cached_property
    def verdict(self) -> Emergency | CommitRefused | None:
        """The emergency, or why the step is none although it asks for that. None if it does not ask."""
        declared = find_declared_emergency(self.store, self.step)
        if declared is None:
            return None
        try:
            return self._require_limits(declared)
        except CommitRefused as error:
            return error

    def _require_limits(self, declared: DeclaredEmergency) -> Emergency:
        step = self.step
        person = self._require_signer(declared)

        # What counts is the effect on the main branch, which may have moved since the revert was signed.
        revert = RevertComparison(self.store, self.documents, parent=step.first_parent, tip=step.tip)
        changes = classify_changes(self.documents, revert.paths, policy_path=self.policy.path, policy=self.policy)
        rules = [self._require_verbs(change, person) for change in changes]

        change = self._find_change(revert, declared)
        if find_declared_emergency(self.store, self.graph.find_step(change)):
            raise self._build_refusal(f"it reverts {change[:12]}, which is itself an emergency commit")
        self._require_in_time(change)
        if not any(item.kind in DEVICE_CONFIG_KINDS for item in changes):
            raise self._build_refusal("it changes the configuration of no switch")

        at = self.scope.first_seen(step.tip).replace(microsecond=0)
        passes_deny = all(rule.passes_deny for rule in rules)
        return Emergency(step.tip, declared.commit, change, person, declared.reason, at, passes_deny)

    def _require_signer(self, declared: DeclaredEmergency) -> str:
        """Return the person who signed the revert. It must be pushed directly, or be merged alone by the forge."""
        step = self.step
        if not declared.reason:
            raise self._build_refusal("it gives no reason", hint=f"write one after `{TRAILER}:`")

        is_merged_alone = step.merged == (declared.commit,) and self._is_by(step.tip, OwnerKind.FORGE)
        is_plain = len(self.store.links(declared.commit).parents) == 1 and not read_recovery(self._stored, step.tip)
        if not is_plain or (step.merged and not is_merged_alone) or not self._is_by(declared.commit, OwnerKind.PERSON):
            message = "it is not one commit that a person signed, pushed directly or merged by the forge"
            raise self._build_refusal(
                message, hint=f"use a merge commit and do not update the branch, or {_REVIEW_HINT}"
            )
        return self.get_principal(declared.commit, step=step).owner.name

    def _is_by(self, commit: str, kind: OwnerKind) -> bool:
        return self.get_principal(commit, step=self.step).owner.kind is kind

    @property
    def _stored(self) -> ObjectStore:
        return get_stored(self.store)

    def _require_verbs(self, change: ClassifiedChange, person: str) -> PolicyRule:
        """Require that the person may make a change alone, and return the rule that gives them `emergency` for it."""
        granting = self.policy.find_rule(path=change.path, verb=EMERGENCY_VERB, kind=change.kind)
        for verb, rule in ((EMERGENCY_VERB, granting), (change.verb, change.find_rule(self.policy))):
            if rule is None or not self.policy.has_role(person, rule.roles):
                raise self._build_refusal(f"{person} lacks the verb {verb} on {change.path}")
            if rule.threshold > 1:
                raise self._build_refusal(f"{rule} requires {rule.threshold} people to {verb} {change.path}")

        if change.verb not in ORDINARY_VERBS:
            raise self._build_refusal(f"{change.path} needs the verb {change.verb}, and not only edit or delete")
        assert granting is not None
        return granting

    def _find_change(self, revert: RevertComparison, declared: DeclaredEmergency) -> str:
        """Return the newest first-parent commit that the step reverts exactly.

        The message does not decide that: it could name an older commit that did the same as an emergency commit.
        """
        touched = {item.path for item in revert.paths}
        differences: dict[str, str] = {}
        for commit, paths in self._list_earlier_changes():
            if touched.isdisjoint(item.path for item in paths):
                continue
            differences[commit] = next(revert.list_differences(paths), "")
            if not differences[commit]:
                return commit

        if not differences:
            raise self._build_refusal("it reverts no change since the pinned root", hint=_EXACT_HINT)
        named = _NAMED_CHANGE.search(self.store.commit(declared.commit).message)
        meant = named[1] if named and named[1] in differences else next(iter(differences))
        raise self._build_refusal(f"as the revert of {meant[:12]}, {differences[meant]}", hint=_EXACT_HINT)

    def _list_earlier_changes(self) -> Iterator[tuple[str, Sequence[PathChange]]]:
        commit = self.step.first_parent
        for _ in range(_MAX_SEARCHED):
            if commit == self.scope.root:
                return
            links = self.store.links(commit)
            yield commit, diff_trees(self.store, self.store.links(links.parents[0]).tree, links.tree)
            commit = links.parents[0]

    def _require_in_time(self, change: str) -> None:
        """Require the 72 hours by the dates, which all judges share, and by the first-seen times, which nobody can set."""
        scope = self.scope
        tip = self.step.tip
        is_draft = tip in scope.drafts
        period = PERIOD - _DRAFT_MARGIN if is_draft else PERIOD
        date = scope.now if is_draft else self.store.commit(tip).committer_time
        is_late = date - self.store.commit(change).committer_time > period

        # The times at which it was accepted may be lost, or be newer than the restored backup.
        mainline = self.graph.mainline
        is_restored = scope.restored_tip in mainline and mainline[scope.restored_tip] >= mainline.get(
            tip, len(mainline)
        )
        if not (scope.is_accepted or is_restored):
            is_late |= scope.first_seen(tip) - scope.first_seen(change) > period

        if is_late and is_draft:
            raise self._build_refusal(
                f"{change[:12]} is over 71 hours old, so its revert may arrive after the 72 hours"
            )
        if is_late:
            raise self._build_refusal(f"it comes more than 72 hours after {change[:12]}, which it reverts")

    def _require_second_person(self, verified: VerifiedCommit) -> None:
        """Refuse a step that ratifies an emergency, if nobody answers for it but the person who made that."""
        step = self.step
        for commit in self._list_ratified():
            earlier = self.graph.find_step(commit)
            if (declared := find_declared_emergency(self.store, earlier)) is None:
                continue
            people = {name for item in step.merged for name in self.get_principal(item, step=step).names}
            person = self.get_principal(declared.commit, step=earlier).owner.name
            if not people.union(verified.persons) - {person}:
                message = f"{person} made the emergency commit {commit[:12]}, so another person must ratify it"
                details = RejectionDetails(rule=EMERGENCY_VERB)
                raise CommitRefused(
                    message, code=ErrorCode.REVIEW_REQUIRED, commit=step.tip, hint=_REVIEW_HINT, details=details
                )

    def _list_ratified(self) -> list[str]:
        """Return the first-parent commits for which the step adds a ratification."""
        trees = [self.store.links(commit).tree for commit in (self.step.first_parent, self.step.tip)]
        old, new = (find_entry(self.store, tree, RATIFICATIONS) for tree in trees)
        if old == new:
            return []
        added = (item.path for item in diff_trees(self.store, *trees) if item.old is None or not item.old.is_file)
        return [commit for commit in map(read_ratified_commit, added) if self.graph.mainline.get(commit)]

    def _build_refusal(self, cause: str, *, hint: str = _REVIEW_HINT) -> CommitRefused:
        message = f"this is no emergency revert: {cause}"
        details = RejectionDetails(rule=EMERGENCY_VERB, cause=message)
        return CommitRefused(
            message, code=ErrorCode.EMERGENCY_REFUSED, commit=self.step.tip, hint=hint, details=details
        )
