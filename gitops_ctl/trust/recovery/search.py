"""Find the recovery that takes the place of a rejected commit, and hold the rules that only recoveries have."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.git.history import list_first_parents
from gitops_ctl.git.store import ObjectStore
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.recovery.declaration import MAX_SKIPPED, Recovery, find_recovery, read_recovery
from gitops_ctl.trust.recovery.history import add_recovery, get_stored
from gitops_ctl.trust.verdict import CommitRefused, VerifiedCommit, get_object_id, to_commit_error
from gitops_ctl.trust.verify.adoption import require_inspection
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph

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

    recovery: Recovery
    store: ObjectStore
    skipped: tuple[str, ...]
    commits: tuple[VerifiedCommit, ...]
    person: str


@dataclass(frozen=True, slots=True)
class FailedRecovery:
    """A first-parent commit that is rejected or pending as a recovery."""

    commit: str
    error: CommitRefused


def search_recovery(
    store: ObjectStore, *, graph: MergeGraph, base: str, ahead: Sequence[str], new_verifier: VerifierFactory
) -> VerifiedRecovery | FailedRecovery | None:
    """Return the oldest recovery from `base` that verifies, or else the verdict on the newest attempt, if any.

    A pending verdict ends the search, because it may still become the result.

    Args:
        store, graph: the history that follows the recoveries up to `base`.
        base: the last accepted commit.
        ahead: the first-parent commits after it. The first one is rejected.
        new_verifier: returns a verifier for another view of the history.
    """
    failure: FailedRecovery | None = None
    for index, commit in enumerate(ahead[1 : MAX_SKIPPED + 1], start=1):
        recovery = read_recovery(get_stored(store), commit)
        if recovery is None or recovery.base != base:
            continue
        view = add_recovery(store, recovery)
        view_graph = MergeGraph(view, root=graph.root, tip=graph.tip)
        verifier = new_verifier(view, view_graph)
        try:
            _require_known_signer(view, recovery, verifier=verifier)
            step = load_step(view_graph, commit, first_parent=base)
            commits = tuple(verifier.verify(item, step=step) for item in (*step.merged, commit))
            person = require_personal_signature(recovery, verifier=verifier, step=step)
            _refuse_expired_start(store, recovery, first=ahead[0], graph=graph, new_verifier=new_verifier)
        except CommitRefused as error:
            failure = FailedRecovery(commit, error)
            if error.is_pending:
                break
            continue
        return VerifiedRecovery(recovery, view, tuple(ahead[:index]), commits, person)
    return failure


def _require_known_signer(store: ObjectStore, recovery: Recovery, *, verifier: CommitVerifier) -> None:
    """Check the signature first: the step of a merge costs a walk of the whole history, for each attempt."""
    try:
        policy = verifier.policies.get(recovery.base)
    except Refused:
        return  # the verification reports it
    verifier.get_signer(store.commit(recovery.declared_in), policy=policy)


def _refuse_expired_start(
    store: ObjectStore, recovery: Recovery, *, first: str, graph: MergeGraph, new_verifier: VerifierFactory
) -> None:
    """Refuse to skip a commit that is rejected only because a key or a consent has expired since its date.

    An older cluster may have accepted it, and later commits that removed the signer of the recovery.
    """
    current, dated = new_verifier(store, graph), new_verifier(store, graph)
    first_seen = dated.scope.first_seen
    dated.scope = replace(dated.scope, first_seen=lambda item: min(store.commit(item).committer_time, first_seen(item)))
    verdict = find_refusal(current, graph, first, parent=recovery.base)
    if verdict is None or verdict.is_pending:
        return
    if (earlier := find_refusal(dated, graph, first, parent=recovery.base)) is None:
        raise CommitRefused(
            f"{first[:12]} was valid at its date, so a recovery cannot skip it: review the history and pin a new root",
            code=ErrorCode.RECOVERY_INVALID,
            commit=recovery.commit,
        )
    if earlier.is_pending:
        raise earlier


def find_refusal(verifier: CommitVerifier, graph: MergeGraph, commit: str, *, parent: str) -> CommitRefused | None:
    """Verify a first-parent commit with what it merges, and return the first verdict that is not an acceptance."""
    try:
        step = load_step(graph, commit, first_parent=parent)
        for item in (*step.merged, commit):
            verifier.verify(item, step=step)
    except CommitRefused as error:
        return error
    return None


def load_step(graph: MergeGraph, commit: str, *, first_parent: str) -> MainlineStep:
    """Return the step of a first-parent commit.

    Raises:
        CommitRefused: what it merges is missing or malformed.
    """
    try:
        return graph.get_step(commit, first_parent=first_parent)
    except (NotFound, Refused) as error:
        if error.code is ErrorCode.REPOSITORY_DAMAGED:
            raise
        raise to_commit_error(error, commit=get_object_id(error, default=commit)) from error


def require_personal_signature(recovery: Recovery, *, verifier: CommitVerifier, step: MainlineStep) -> str:
    """Return the person who signed the declaration.

    Whoever merges or reviews a commit sees its difference from the rejected tip, and not what it would ratify.

    Raises:
        CommitRefused: RECOVERY_INVALID.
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
    """Reject a recovery whose parent is accepted. `follow_recoveries` relies on this.

    Raises:
        CommitRefused: RECOVERY_INVALID.
    """
    if (recovery := find_recovery(get_stored(store), commit, root=root)) is not None:
        raise _build_misplaced_error(recovery)


def require_rejected_start(store: ObjectStore, recovery: Recovery, *, root: str, new_verifier: VerifierFactory) -> None:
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


def _build_misplaced_error(recovery: Recovery) -> CommitRefused:
    """Return the rejection of a recovery that would skip an accepted commit."""
    return CommitRefused(
        f"it is a recovery from {recovery.base}, but that is not the last accepted commit",
        code=ErrorCode.RECOVERY_INVALID,
        commit=recovery.commit,
    )
