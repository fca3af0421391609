"""Find and verify the recovery commit that replaces rejected commits, with the checks specific to recoveries."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.history import list_first_parents
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.budget import CommitBudget
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.recovery.declaration import MAX_SKIPPED, DeclaredRecovery, find_recovery, read_recovery
from gitops_ctl.trust.recovery.history import add_recovery, get_stored
from gitops_ctl.trust.verdict import CommitRefused, VerifiedCommit, get_object_id, to_commit_error
from gitops_ctl.trust.verify.adoption import require_inspection
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.trust.verify.reviews import ReviewEvidence

VerifierFactory: TypeAlias = Callable[[ObjectStore, MergeGraph], CommitVerifier]


@dataclass(frozen=True, slots=True)
class VerifiedRecovery:
    """A recovery that passed verification.

    Attributes:
        store: the history without the skipped commits.
        skipped: the first-parent commits that it replaces, oldest first.
        commits: the verified commits, parents first. The last one is `recovery.commit`.
        person: who signed the declaration.
    """

    recovery: DeclaredRecovery
    store: ObjectStore
    skipped: tuple[str, ...]
    commits: tuple[VerifiedCommit, ...]
    person: str


@dataclass(frozen=True, slots=True)
class FailedRecovery:
    """A recovery commit that did not pass verification, and its verdict: rejected or pending."""

    commit: str
    error: CommitRefused


@dataclass(slots=True)
class SearchProgress:
    """What a search for a recovery commit has verified so far, so that the next call continues there.

    Attributes:
        key: everything besides the commits that the entries depend on.
        failed: the verdicts on rejected recovery commits, by commit.
        provisional: the recovery commits whose verdict may change with the forge's answers. The next search tries them
            again.
        passed: the accepted commits of each unfinished check, by first parent, commit and reviews.
    """

    key: tuple[str, ...] = ()
    failed: dict[str, CommitRefused] = field(default_factory=dict)
    provisional: set[str] = field(default_factory=set)
    passed: dict[str, dict[tuple[str, str, ReviewEvidence | None], VerifiedCommit]] = field(default_factory=dict)


@dataclass(slots=True)
class RecoverySearch:
    """Searches the commits after a rejected one for a valid recovery commit, which skips back to `base`.

    Attributes:
        store, graph: the history without the commits that recoveries up to `base` skipped.
        base: the last accepted commit.
        ahead: the first-parent commits after it. The first one is rejected.
        new_verifier: returns a verifier for another view of the history.
    """

    store: ObjectStore
    graph: MergeGraph
    base: str
    ahead: Sequence[str]
    new_verifier: VerifierFactory
    budget: CommitBudget = field(default_factory=CommitBudget)
    progress: SearchProgress = field(default_factory=SearchProgress)
    _start_verdicts: list[CommitRefused | None] = field(default_factory=list)

    def run(self) -> VerifiedRecovery | FailedRecovery | None:
        """Return the oldest recovery that verifies, or else the verdict on the newest attempt; None if there is none.

        A pending verdict ends the search and is returned, because that recovery may still be accepted.

        Raises:
            BudgetExhausted: this call's budget is spent. Search again with the same `progress`.
        """
        progress = self.progress
        failed = dict[str, CommitRefused]()
        for index, commit in enumerate(self.ahead[1 : MAX_SKIPPED + 1], start=1):
            recovery = read_recovery(get_stored(self.store), commit)
            if recovery is None or recovery.base != self.base:
                continue
            if commit not in progress.failed:
                self.budget.require()
                try:
                    return self._verify(recovery, skipped=tuple(self.ahead[:index]), earlier=failed.values())
                except CommitRefused as error:
                    if error.is_pending:
                        return FailedRecovery(commit, error)
                    self._record_failure(commit, error)
            failed[commit] = progress.failed[commit]
        progress.failed = {commit: error for commit, error in failed.items() if commit not in progress.provisional}
        progress.provisional = set()
        progress.passed = {}
        return FailedRecovery(*failed.popitem()) if failed else None

    def _record_failure(self, commit: str, error: CommitRefused) -> None:
        self.budget.charge()
        self.progress.passed.pop(commit, None)
        # A copy, because the traceback holds the store of this call.
        self.progress.failed[commit] = CommitRefused(
            error.message, code=error.code, commit=error.commit, hint=error.hint, details=error.details
        )
        if error.code is ErrorCode.HEAD_UNAVAILABLE:
            self.progress.provisional.add(commit)

    def _verify(
        self, recovery: DeclaredRecovery, *, skipped: tuple[str, ...], earlier: Iterable[CommitRefused]
    ) -> VerifiedRecovery:
        view, graph, verifier = self._open_view(recovery)
        if recovery.commit in verifier.scope.reviews:
            self.progress.provisional.add(recovery.commit)
        _require_known_signer(view, recovery, verifier=verifier)
        current, dated = self._judge_start()
        step = load_step(graph, recovery.commit, first_parent=self.base)
        commits = self._verify_step(verifier, step, check=recovery.commit)
        person = require_personal_signature(recovery, verifier=verifier, step=step)
        self.progress.provisional.add(recovery.commit)  # what follows depends on the reviews of the skipped commits
        _refuse_expired_start(recovery, first=skipped[0], current=current, dated=dated)
        if any(error and error.code is ErrorCode.HEAD_UNAVAILABLE for error in (current, dated, *earlier)):
            for commit in skipped:
                self._require_allowed_after(recovery, commit)
        return VerifiedRecovery(recovery, view, skipped, commits, person)

    def _open_view(self, recovery: DeclaredRecovery) -> tuple[ObjectStore, MergeGraph, CommitVerifier]:
        view = add_recovery(self.store, recovery)
        graph = MergeGraph(view, root=self.graph.root, tip=self.graph.tip)
        return view, graph, self.new_verifier(view, graph)

    def _verify_step(self, verifier: CommitVerifier, step: MainlineStep, *, check: str) -> tuple[VerifiedCommit, ...]:
        passed = self.progress.passed.setdefault(check, {})
        evidence = verifier.scope.reviews.get(step.tip)
        keys = [(step.first_parent, commit, evidence) for commit in (*step.merged, step.tip)]
        for key in keys:
            if key not in passed:
                self.budget.require()
                passed[key] = verifier.verify(key[1], step=step)
                self.budget.charge()
        return tuple(passed[key] for key in keys)

    def _judge_start(self) -> Sequence[CommitRefused | None]:
        """Verify the first skipped commit at its first-seen time, and again at its committer date if that is earlier.

        Returns the two refusals, each None if the commit is accepted. The result is cached.
        """
        if not self._start_verdicts:
            current, dated = (self.new_verifier(self.store, self.graph) for _ in range(2))
            first_seen = dated.scope.first_seen
            read = self.store.commit
            dated.scope = replace(dated.scope, first_seen=lambda item: min(read(item).committer_time, first_seen(item)))
            self._start_verdicts = [
                self._judge_first(current, check="current"),
                self._judge_first(dated, check="dated"),
            ]
        return self._start_verdicts

    def _judge_first(self, verifier: CommitVerifier, *, check: str) -> CommitRefused | None:
        try:
            self._verify_step(verifier, load_step(self.graph, self.ahead[0], first_parent=self.base), check=check)
        except CommitRefused as error:
            return error
        return None

    def _require_allowed_after(self, recovery: DeclaredRecovery, skipped: str) -> None:
        """Raise CommitRefused unless the recovery would also be accepted on top of `skipped`, a commit that it skips.

        This matters when a pull request's head can no longer be fetched. A cluster that could still read it may have
        accepted the skipped commit, and with it the removal of the signer, or changes that the signer may not undo.
        """
        _, graph, verifier = self._open_view(replace(recovery, base=skipped))
        evidence = verifier.scope.reviews.get(recovery.commit)
        if (skipped, recovery.commit, evidence) in self.progress.passed[recovery.commit]:
            return  # without loading the step again
        try:
            self._verify_step(verifier, load_step(graph, recovery.commit, first_parent=skipped), check=recovery.commit)
        except CommitRefused as error:
            if error.is_pending:
                raise
            raise CommitRefused(
                f"another cluster may have accepted {skipped[:12]}, so the recovery must be allowed there too, or a "
                f"new root pinned: {error.message}",
                code=ErrorCode.RECOVERY_INVALID,
                commit=recovery.commit,
            ) from error


def _require_known_signer(store: ObjectStore, recovery: DeclaredRecovery, *, verifier: CommitVerifier) -> None:
    """Raise CommitRefused unless a key in the policy of the recovery's base commit signed the recovery.

    This cheap check comes first, because verifying a merge walks the whole history, and anyone can push many attempts.
    It passes if that policy cannot be loaded, which the full verification reports.
    """
    try:
        policy = verifier.policies.get(recovery.base)
    except Refused:
        return  # the verification reports it
    verifier.get_signer(store.commit(recovery.declared_in), policy=policy)


def _refuse_expired_start(
    recovery: DeclaredRecovery, *, first: str, current: CommitRefused | None, dated: CommitRefused | None
) -> None:
    """Raise CommitRefused if the recovery skips a commit that was valid at its date, before a key or consent expired.

    An older cluster may have accepted that commit, and later commits that removed the signer of the recovery.

    Args:
        recovery: the recovery to check.
        first: the first skipped commit.
        current: its refusal at its first-seen time, or None if it is accepted.
        dated: the same at its committer date. If `current` is a rejection, a pending `dated` is raised.
    """
    if current is None or current.is_pending:
        return
    if dated is None:
        raise CommitRefused(
            f"{first[:12]} was valid at its date, so a recovery cannot skip it: review the history and pin a new root",
            code=ErrorCode.RECOVERY_INVALID,
            commit=recovery.commit,
        )
    if dated.is_pending:
        raise dated


def find_refusal(verifier: CommitVerifier, graph: MergeGraph, commit: str, *, parent: str) -> CommitRefused | None:
    """Verify a first-parent commit and what it merges. Return the first rejection or pending verdict, or None."""
    try:
        step = load_step(graph, commit, first_parent=parent)
        for item in (*step.merged, commit):
            verifier.verify(item, step=step)
    except CommitRefused as error:
        return error
    return None


def load_step(graph: MergeGraph, commit: str, *, first_parent: str) -> MainlineStep:
    """Return a first-parent commit together with the commits that it merges.

    Raises:
        CommitRefused: what it merges is missing or malformed.
    """
    try:
        return graph.get_step(commit, first_parent=first_parent)
    except (NotFound, Refused) as error:
        if error.code is ErrorCode.REPOSITORY_DAMAGED:
            raise
        raise to_commit_error(error, commit=get_object_id(error, default=commit)) from error


def require_personal_signature(recovery: DeclaredRecovery, *, verifier: CommitVerifier, step: MainlineStep) -> str:
    """Return the name of the person who signed the commit that declares the recovery.

    A merge or a review cannot replace that signature: it shows the difference from the rejected tip, and not what the
    recovery would make accepted. For a squash, the signer of the recovery in the reviewed branch counts.

    Raises:
        CommitRefused: RECOVERY_INVALID, no person signed it.
    """
    principal = verifier.get_principal(recovery.declared_in, step=step)
    owner = principal.owner
    if principal.is_adopted:
        # Whoever merges can edit the message of a squash, so the declaration must be in what was reviewed.
        inspection = require_inspection(principal, scope=verifier.scope)
        if inspection.recovers != f"{recovery.base}..{recovery.parent}":
            raise CommitRefused(
                "the squash declares a recovery, but its reviewed branch does not start with that recovery, signed "
                "by a person, or changes more",
                code=ErrorCode.RECOVERY_INVALID,
                commit=recovery.declared_in,
            )
        return inspection.recovered_by
    if owner.kind is not OwnerKind.PERSON:
        raise CommitRefused(
            f"{owner} signed the recovery, but only a person may",
            code=ErrorCode.RECOVERY_INVALID,
            commit=recovery.declared_in,
        )
    return owner.name


def reject_misplaced_recovery(store: ObjectStore, commit: str, *, root: str) -> None:
    """Reject `commit` if it is a recovery. It is called for commits whose parent is accepted and must not be skipped.

    `follow_recoveries` relies on this check.

    Raises:
        CommitRefused: RECOVERY_INVALID.
    """
    if (recovery := find_recovery(get_stored(store), commit, root=root)) is not None:
        raise _build_misplaced_error(recovery)


def require_rejected_start(
    store: ObjectStore, recovery: DeclaredRecovery, *, root: str, new_verifier: VerifierFactory
) -> None:
    """Require that the first commit that a recovery skips is rejected.

    Raises:
        CommitRefused: RECOVERY_INVALID, or the pending verdict on that commit.
    """
    first = list_first_parents(get_stored(store), recovery.parent, stop=recovery.base)[0]
    if find_recovery(get_stored(store), first, root=root) is not None:
        return  # a recovery whose parent is accepted is itself rejected
    graph = MergeGraph(store, root=root, tip=first)
    verdict = find_refusal(new_verifier(store, graph), graph, first, parent=recovery.base)
    if verdict is None:
        raise _build_misplaced_error(recovery)
    if verdict.is_pending:
        raise verdict


def _build_misplaced_error(recovery: DeclaredRecovery) -> CommitRefused:
    """Return the rejection of a recovery that would skip an accepted commit."""
    return CommitRefused(
        f"it is a recovery from {recovery.base}, but that is not the last accepted commit",
        code=ErrorCode.RECOVERY_INVALID,
        commit=recovery.commit,
    )
