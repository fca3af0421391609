"""The rules for a completing commit, in which a proposer writes the resolved files for other people's data (ADR 143).

The danger is that the proposer's signature hides who caused the change. So such a commit needs all that a proposal
needs, and also all that its authors would have needed to write those files themselves.

The verifier does not know which files are data. So everyone who has changed anything below the commit is an author,
except by giving a consent.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import CONFIG_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.history import find_merge_bases, is_ancestor, list_commits_between
from gitops_ctl.core.repository.objects import RawCommit
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees, find_entry
from gitops_ctl.trust.changes.classify import ClassifiedChange
from gitops_ctl.trust.changes.verbs import CONSENT_KIND, CONSENT_VERBS
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import ORDINARY_VERBS, TrustPolicy
from gitops_ctl.trust.verdict import CommitRefused, RejectionDetails
from gitops_ctl.trust.verify.adoption import require_inspection
from gitops_ctl.trust.verify.authorize import PolicyView, authorize_approval
from gitops_ctl.trust.verify.completion_trailer import read_trailers
from gitops_ctl.trust.verify.consent import CONSENT_DIRECTORY
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.trust.verify.scope import DataAuthors, Principal, VerificationScope

_DATA_VERBS: Final = ORDINARY_VERBS | {"cli", "secret"}
"""All that a change of the data can need. A consent or enforcing is a person's decision."""
_BY_HAND: Final = "have a person with these verbs write the resolved files, with `gitops-ctl commit`"


def is_marked(raw: RawCommit) -> bool:
    """Return True if a commit has the trailer. It means something only with a proposer's signature."""
    return bool(read_trailers(raw.message))


@dataclass(frozen=True, slots=True)
class CompletionReader:
    """Finds who wrote the data of a completing commit, and who may approve it.

    Attributes:
        identify: returns the owner of the key that signed a commit.
        get_principal: returns who answers for a commit.
        list_changes: returns what a commit changes itself. A clean merge changes nothing.
    """

    store: ObjectStore
    graph: MergeGraph
    scope: VerificationScope
    identify: Callable[[RawCommit, MainlineStep], Principal]
    get_principal: Callable[[RawCommit, MainlineStep], Principal]
    list_changes: Callable[[RawCommit, MainlineStep], Collection[ClassifiedChange]]

    def build_principal(self, raw: RawCommit, own: Principal, *, step: MainlineStep) -> Principal:
        """Return the approvers of the merge into the main branch, without the authors of the data.

        A merge on the branch does not count, because the author makes one with each `git pull`.
        """
        merger = self.identify(self.store.commit(step.tip), step)
        if merger.owner.kind is OwnerKind.PROPOSER:
            raise _build_denial(step.tip, f"a commit by {own.owner} counts only through a merge by someone else")

        writers = list(self._list_writers(raw, step))
        if not writers:
            raise _build_denial(raw.id, "it is marked as completing a change of the data, but nobody has made one")
        signed = [writer for writer in writers if writer.owner.kind is OwnerKind.PERSON]
        signers = tuple(dict.fromkeys(writer.persons[0] for writer in signed))
        authors = DataAuthors(signers, len(signed) < len(writers), tuple(item for item in writers if item.is_adopted))

        # Evidence that is missing here makes the verdict pending (see `list_named_authors`).
        excluded = set(signers)
        for writer in authors.adopted:
            if (evidence := self.scope.get_inspected(writer.effective_commit)) and evidence.inspection:
                excluded.update(evidence.inspection.authors)

        # The reviewers answer for a web edit in this pull request, so they must have seen exactly what was merged.
        adopted = next((item for item in authors.adopted if item.effective_commit == step.tip), None)
        view = (adopted or merger).views[-1]
        approvers = tuple(name for name in view.persons if name not in excluded)
        view = replace(view, persons=approvers, min_reviews=1, authors=tuple(sorted(excluded)))
        return Principal(own.owner, own.fingerprint, (view,), step.tip, adopted is not None, authors)

    def _list_writers(self, raw: RawCommit, step: MainlineStep) -> Iterator[Principal]:
        """Yield who answers for each commit that may have changed the data, oldest first."""
        for commit, home in self._list_completed(raw, step):
            earlier = self.store.commit(commit)
            if self.identify(earlier, home).owner.kind is OwnerKind.PROPOSER and is_marked(earlier):
                continue
            if not all(map(_is_consent, self.list_changes(earlier, home))):
                yield self.get_principal(earlier, home)

    def _list_completed(self, raw: RawCommit, step: MainlineStep) -> Iterator[tuple[str, MainlineStep]]:
        """Yield the commits of the main branch that the trailers name, with all that came with them, then the branch."""
        for named in read_trailers(raw.message):
            if named in step:
                continue
            if named not in self.graph.above_root or not is_ancestor(self.store, named, step.first_parent):
                raise _build_denial(raw.id, f"it completes {named}, which is not a verified commit before it")
            home = self.graph.find_step(named)
            yield from ((commit, home) for commit in (*home.merged, home.tip))

        below = list_commits_between(self.store, step.first_parent, raw.id)
        yield from ((commit, step) for commit in below if commit != raw.id)


def _is_consent(change: ClassifiedChange) -> bool:
    """A Consent document outside its directory could have taken the place of a data file."""
    is_misplaced = change.kind == CONSENT_KIND and not change.path.startswith(f"{CONSENT_DIRECTORY}/")
    return change.verb in CONSENT_VERBS and not is_misplaced


def list_named_authors(principal: Principal, *, scope: VerificationScope) -> set[str]:
    """Return the authors of each pull request in which the forge signed data of a completing commit.

    Raises:
        CommitRefused: pending, if one of them has not been read from the forge.
    """
    adopted = principal.data_authors.adopted if principal.data_authors else ()
    return {name for writer in adopted for name in require_inspection(writer, scope=scope).authors}


def drop_carried_settings(
    store: ObjectStore,
    raw: RawCommit,
    changes: Sequence[ClassifiedChange],
    classify: Callable[[Sequence[PathChange]], Sequence[ClassifiedChange]],
) -> Sequence[ClassifiedChange]:
    """Return a completing merge's changes without the consents and enforcing that it only keeps from its branch.

    Their own commits need the verbs for those. What the branch has merely not changed is no such setting, because the
    main branch may have withdrawn it.
    """
    paths = {change.path for change in changes if change.verb not in _DATA_VERBS}
    forks = find_merge_bases(store, *raw.parents) if paths and len(raw.parents) == 2 else ()
    if len(forks) != 1:
        return changes

    def list_set(before: str, after: str) -> set[tuple[str, str, str]]:
        edited = diff_trees(store, store.links(before).tree, store.links(after).tree)
        return _list_fields(classify([item for item in edited if item.path in paths]))

    carried = list_set(forks[0], raw.parents[0]) - list_set(raw.parents[0], raw.id)
    return [change for change in changes if change.verb in _DATA_VERBS or not _list_fields([change]) <= carried]


def _list_fields(changes: Iterable[ClassifiedChange]) -> set[tuple[str, str, str]]:
    return {(change.path, change.verb, field) for change in changes for field in change.fields}


def compare_with_main(store: ObjectStore, raw: RawCommit, paths: Sequence[PathChange]) -> tuple[PathChange, ...]:
    """Return what a completing merge changes itself, against the main branch alone.

    Against the work branch, it would also need the verbs for what the main branch has accepted already.
    """
    main = store.links(raw.parents[1]).tree
    chosen = {change.path: change.new for change in paths}
    changes = (PathChange(path, find_entry(store, main, path), new) for path, new in chosen.items())
    return tuple(change for change in changes if change.old != change.new)


def require_authorized_authors(
    raw: RawCommit,
    principal: Principal,
    changes: Iterable[ClassifiedChange],
    *,
    step: MainlineStep,
    policy: TrustPolicy,
) -> None:
    """Require that a completing commit writes only resolved files, and only what each of its authors may write.

    Raises:
        CommitRefused: PATH_NOT_AUTHORISED.
    """
    authors = principal.data_authors
    assert authors is not None
    if any(parent in step for parent in raw.parents[1:]):
        raise _build_denial(raw.id, "a completing commit may merge only the main branch")

    for change in changes:
        if change.kind is None or change.kind.group != CONFIG_GROUP or change.verb not in _DATA_VERBS:
            raise _build_denial(raw.id, f"a completing commit may not {change.verb} {change.path}", change)
        if authors.has_unsigned and change.verb not in ORDINARY_VERBS:
            message = f"{change.path} needs the verb {change.verb}, and no person has signed a change of its data"
            raise _build_denial(raw.id, message, change)
        for signer in authors.signers:
            try:
                authorize_approval(change, view=PolicyView(policy, (signer,)), commit=raw.id)
            except CommitRefused as error:
                message = f"{signer} changed the data, and lacks the verb {change.verb} on {change.path}"
                raise _build_denial(raw.id, message, change, rule=error.details.rule) from error

    (view,) = principal.views
    if not view.by_reviews and not view.persons:
        raise _build_denial(raw.id, "an author of the data has merged it, and cannot approve its resolved files")


def _build_denial(
    commit: str, message: str, change: ClassifiedChange | None = None, *, rule: str = ""
) -> CommitRefused:
    details = RejectionDetails(change.path, change.verb, rule) if change else None
    hint = _BY_HAND if change else ""
    return CommitRefused(message, code=ErrorCode.PATH_NOT_AUTHORISED, commit=commit, hint=hint, details=details)
