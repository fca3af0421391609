"""Read who changed a file, for the audits of renders and of authority, from the accepted history of a source."""

import posixpath
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import product
from typing import Final

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees
from gitops_ctl.core.repository.tree_entries import SYMLINK, TreeEntry
from gitops_ctl.documents.loader import Document
from gitops_ctl.trust.attribution.input_audit import (
    ENDORSE_TRAILER,
    Endorsement,
    InputChange,
    InputHistory,
    InputVersion,
)
from gitops_ctl.trust.chain import RangeRequest, VerdictCache, build_verifier
from gitops_ctl.trust.changes.classify import BlobDocuments, ClassifiedChange
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.recovery.history import follow_recoveries
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.merge_changes import list_merge_changes
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph

_TRAILER: Final = re.compile(rf"^{ENDORSE_TRAILER}:[ \t]*(\S.*)", re.MULTILINE | re.IGNORECASE)

Fingerprint = Callable[[TreeEntry | None], str]
"""Identifies the part of a file's version that a render reads."""
DocumentEdits = Mapping[ObjectId, tuple[Document | None, Document | None]]
"""The versions of documents before and after a commit."""


def _identify_blob(entry: TreeEntry | None) -> str:
    return f"{entry.mode} {entry.id}" if entry is not None else ""


@dataclass
class _Log:
    """The first-parent commits up to `tip`, with the files that each changed and who did. It only grows."""

    tip: str
    steps: list[tuple[str, str]] = field(default_factory=list)
    """The first parent and the commit of each step."""
    changes: dict[str, list[tuple[int, PathChange]]] = field(default_factory=dict)
    """For each path, the steps that changed it."""
    endorsements: list[tuple[int, Endorsement]] = field(default_factory=list)
    authors: dict[int, Mapping[str, list[InputChange]]] = field(default_factory=dict)
    edits: dict[tuple[int, str], DocumentEdits] = field(default_factory=dict)


class InputHistoryCache:
    """Caches which commit of one GitSource changed which file, and extends that as commits arrive. Not thread-safe.

    `skips_unknown_authors` leaves out changes whose author is unknown. It is for predictions in a checkout, which has
    unsigned commits and no evidence of reviews.
    """

    def __init__(self, verdicts: VerdictCache | None = None, *, skips_unknown_authors: bool = False) -> None:
        self._skips_unknown_authors = skips_unknown_authors
        self._verdicts = verdicts or VerdictCache()
        self._log: _Log | None = None
        self._key: tuple[object, ...] = ()

    def open(
        self, store: ObjectStore, *, request: RangeRequest, commit: str, drafts: Mapping[str, Signer] | None = None
    ) -> InputHistoryReader:
        """Return a reader for the history up to an accepted commit. It is valid until the next call.

        `drafts` are unsigned commits to read as if these people had signed them.

        Raises:
            NotFound, Refused: the history cannot be read.
        """
        root = request.root.commit
        store = follow_recoveries(store, root=root, accepted=commit, cache=self._verdicts.recoveries)
        key = (request.root, request.policy_path)
        log = self._log if self._key == key else None
        self._log = None
        reader = InputHistoryReader(store, request=request, commit=commit, cache=self._verdicts, drafts=drafts or {})
        reader.skips_unknown_authors = self._skips_unknown_authors
        self._log = reader.extend(log or _Log(root))
        self._key = key
        return reader


class InputHistoryReader:
    """Says who changed which file in the history of one accepted commit.

    A step is one first-parent commit with all that it merges, and is named by its index. Signatures are checked only
    for the commits that a query reaches.
    """

    def __init__(
        self,
        store: ObjectStore,
        *,
        request: RangeRequest,
        commit: str,
        cache: VerdictCache,
        drafts: Mapping[str, Signer],
    ) -> None:
        self._store = store
        self._request = request
        self._cache = cache
        self._drafts = drafts
        self._documents = BlobDocuments(store, cache=cache.documents, policy_path=request.policy_path)
        self._removed: dict[int, Mapping[ObjectId, Document]] = {}
        self._unknown_authors: dict[int, Mapping[str, list[InputChange]]] = {}
        self._graph = MergeGraph(store, root=request.root.commit, tip=commit)
        self._log = _Log(request.root.commit)
        self.skips_unknown_authors = False

    @cached_property
    def _verifier(self) -> CommitVerifier:
        verifier = build_verifier(self._store, request=self._request, cache=self._cache, graph=self._graph)
        verifier.scope = replace(verifier.scope, drafts=self._drafts, is_accepted=True)
        return verifier

    @cached_property
    def baseline(self) -> int:
        """The index of the first-parent commit `request.authority_since`. Later changes are audited; -1 means all."""
        steps = enumerate(self._log.steps)
        return next((index for index, (_, commit) in steps if commit == self._request.authority_since), -1)

    @cached_property
    def policy(self) -> TrustPolicy:
        """The policy of the accepted commit."""
        return self._verifier.policies.get(self._graph.tip)

    @property
    def paths(self) -> Iterator[str]:
        """Every path that has changed since the root, including deleted ones."""
        return iter(self._log.changes)

    def was_symlink(self, path: str) -> bool:
        """Return True if a commit removed or changed a symlink at this path."""
        return any(change.old is not None and change.old.mode == SYMLINK for _, change in self._log.changes[path])

    def list_new(self, path: str) -> Sequence[tuple[int, PathChange]]:
        """Return the audited changes of a file, oldest first, each with the index of its first-parent commit.

        Those are the changes after `baseline`.
        """
        return [item for item in self._log.changes.get(path, ()) if item[0] > self.baseline]

    def get_step(self, index: int) -> tuple[str, str]:
        """Return the first parent and the ID of the first-parent commit at `index`, counted from the pinned root."""
        return self._log.steps[index]

    def list_edits(self, index: int, change: PathChange) -> DocumentEdits:
        """Return the documents that the first-parent commit at `index` changed in one file, as (before, after) by ID.

        None stands for a document that is absent on that side.
        """
        if (known := self._log.edits.get((index, change.path))) is not None:
            return known
        old, new = (
            {item.id: item for item in reversed(self._documents.get_documents(change.path, entry))}
            for entry in (change.old, change.new)
        )
        pairs = {name: (old.get(name), new.get(name)) for name in old.keys() | new.keys()}
        edits = {name: (a, b) for name, (a, b) in pairs.items() if a is None or b is None or a.digest != b.digest}
        if len(pairs) > 1:  # each of its documents would otherwise have every version of the file parsed again
            self._log.edits[index, change.path] = edits
        return edits

    def list_removed(self, index: int) -> Mapping[ObjectId, Document]:
        """Return the documents that the first-parent commit at `index` removed from their files, even if they moved."""
        if index not in self._removed:
            trees = (self._store.links(commit).tree for commit in self._log.steps[index])
            changes = (change for change in diff_trees(self._store, *trees) if change.old is not None)
            pairs = (pair for change in changes for pair in self.list_edits(index, change).values())
            self._removed[index] = {before.id: before for before, after in pairs if before and not after}
        return self._removed[index]

    def require_evidence(self, change: InputChange) -> None:
        """Raise a pending CommitRefused if a change's authors are unknown until the forge's reviews are read again."""
        if not change.persons:
            anything = ClassifiedChange("", "edit", None, None, (), "")
            step = self._graph.find_step(change.commit)
            self._verifier.find_introducer(change.commit, near=step, change=anything)
            if change.policy.requires_review:
                self._verifier.list_counted(change.commit, step=step, change=anything)

    def extend(self, log: _Log) -> _Log:
        """Add the commits up to the accepted one to a log of changed files, and return it.

        A new log is started if the given one does not end on this first-parent line.
        """
        line = [self._graph.tip]
        while line[-1] not in (log.tip, self._graph.root):
            line.append(self._store.links(line[-1]).parents[0])
        self._log = log = log if line[-1] == log.tip else _Log(self._graph.root)
        for before, commit in zip(line[:0:-1], line[-2::-1], strict=True):
            index = len(log.steps)
            step = self._graph.get_step(commit, first_parent=before)
            for change in diff_trees(self._store, self._store.links(before).tree, self._store.links(commit).tree):
                log.changes.setdefault(change.path, []).append((index, change))
            log.endorsements += ((index, item) for item in self._read_endorsements(step))
            log.steps.append((before, commit))
            log.tip = commit
        return log

    def _read_endorsements(self, step: MainlineStep) -> Iterator[Endorsement]:
        """Yield the endorsements in the `Endorse-Input` trailers of a first-parent commit and the commits it merges.

        Only a commit that a person signed counts, because reviewers do not see what a forge writes into a message. With
        review on, the first-parent commit itself does not count either.
        """
        for commit in (*step.merged, step.tip):
            if paths := _TRAILER.findall(self._store.commit(commit).message):
                with suppress(CommitRefused):
                    principal = self._verifier.get_principal(commit, step=step)
                    policy = self._verifier.policies.get(step.first_parent)
                    is_unreviewed = policy.requires_review and commit == step.tip  # a recovery, or the approval itself
                    if principal.owner.kind is OwnerKind.PERSON and not is_unreviewed:
                        names = frozenset(posixpath.normpath(path.rstrip()) for path in paths)
                        yield Endorsement(commit, principal.owner.name, names, policy)

    def read(self, path: str, *, is_list: bool, identify: Fingerprint = _identify_blob) -> InputHistory:
        """Return the history of one input file. A change that leaves the result of `identify` the same is left out."""
        versions = []
        for index, change in self._log.changes.get(path, ()):
            before = identify(change.old)
            after = identify(change.new)
            if before != after:
                versions.append(InputVersion(before, after, tuple(self.list_authors(index, path)), index))
        return InputHistory(path, is_list, tuple(versions))

    def list_authors(self, index: int, path: str) -> Sequence[InputChange]:
        """Return who changed a file in the first-parent commit at `index` or in the commits that it merges.

        Each change comes with the later endorsements that cover it.
        """
        changes = (item for item in self._list_authors(index, path) if item.persons or not self.skips_unknown_authors)
        return self._add_endorsements(changes, index, path)

    def list_possible_reviews(self, index: int, path: str) -> Sequence[InputChange]:
        """Return a change for each person who could approve the forge's merge at `index`. The forge is not asked.

        There is none for another kind of commit, or with review off. The reviewers of a squash are its authors.
        """
        before, commit = self._log.steps[index]
        policy = self._verifier.policies.get(before)
        rule = policy.find_merge_rule()
        if rule is None or not policy.requires_review or not policy.has_forge or not self._verifier.is_by_forge(commit):
            return ()
        mergers = (name for name in policy.people if policy.has_role(name, rule.roles))
        return self._add_endorsements((InputChange(commit, (name,), (), policy) for name in mergers), index, path)

    def find_review(self, index: int, path: str) -> InputChange | None:
        """Return the forge's merge at `index` as a change by its reviewers; None if they counted toward a threshold.

        Raises:
            CommitRefused: pending, if the reviews must be read first.
        """
        before, commit = self._log.steps[index]
        approval = self._verifier.get_approval(self._graph.get_step(commit, first_parent=before))
        reviewers = approval.list_reviewers()
        if not reviewers and commit in self._drafts:
            return None  # a trial merge that nobody has approved yet
        if any(name in change.consenters for change in self._list_authors(index, path) for name in reviewers):
            return None
        return self._add_endorsements([InputChange(commit, reviewers, (), approval.policy)], index, path)[0]

    def _add_endorsements(self, changes: Iterable[InputChange], index: int, path: str) -> list[InputChange]:
        endorsements = [(at, item) for at, item in self._log.endorsements if item.covers(path)]
        if not endorsements:
            return list(changes)
        return [replace(item, endorsements=tuple(self._list_later(item, index, endorsements))) for item in changes]

    def _list_later(
        self, change: InputChange, index: int, endorsements: list[tuple[int, Endorsement]]
    ) -> Iterator[Endorsement]:
        """Yield the endorsements whose signer had the change in their history. One on a side branch may not."""
        for at, item in endorsements:
            is_on_mainline = item.commit == self._log.steps[at][1]
            if at >= index and (is_on_mainline or is_ancestor(self._store, change.commit, item.commit)):
                yield item

    def _list_authors(self, index: int, path: str) -> list[InputChange]:
        before, commit = self._log.steps[index]
        authors = self._log.authors.get(index) or self._unknown_authors.get(index)
        if authors is None:
            authors = self._read_authors(self._graph.get_step(commit, first_parent=before))
            # A later reader may have the evidence that this one lacks.
            is_known = all(change.persons for changes in authors.values() for change in changes)
            (self._log.authors if is_known else self._unknown_authors)[index] = authors
        known = authors.get(path)
        return known or [InputChange(commit, (), (), self._verifier.policies.get(before))]

    def _read_authors(self, step: MainlineStep) -> Mapping[str, list[InputChange]]:
        policy = self._verifier.policies.get(step.first_parent)
        result = dict[str, list[InputChange]]()
        has_consents = any(rule.threshold > 1 or rule.distinct for rule in policy.rules)
        evidence = self._verifier.scope.reviews.get(step.tip)
        writers = evidence.inspection.authors if evidence and evidence.inspection else ()
        for commit in (*step.merged, step.tip):
            paths = self._list_own_changes(commit)
            if not paths:
                continue
            persons = self._verifier.list_persons(commit, near=step)
            counted: dict[str, set[str]] = {}
            try:
                if has_consents and persons:
                    for decision in self._verifier.verify(commit, step=step).decisions:
                        counted.setdefault(decision.change.path, set()).update(decision.persons)
            except CommitRefused as error:
                if policy.requires_review and error.details.needs_inspection:
                    persons = ()  # reviewers counted toward a threshold, and `require_evidence` asks for them
            for path, group in product(paths, self._list_responsible(commit, persons, step)):
                consenters = tuple(counted.get(path, set()).difference(group))
                result.setdefault(path, []).append(InputChange(commit, group, consenters, policy, writers))
        with suppress(CommitRefused):
            if approver := self._verifier.get_approval(step).find_signing_approver():
                # The approver needs the authority too. One who was counted for a threshold is already a consenter.
                for changes in result.values():
                    if not any(approver in change.consenters for change in changes):
                        changes.append(InputChange(step.tip, (approver,), (), policy))
        return result

    def _list_responsible(self, commit: str, persons: tuple[str, ...], step: MainlineStep) -> list[tuple[str, ...]]:
        """Return the groups of people of which each needs the authority for a commit whose principals are `persons`.

        For a completing commit, each signer of the data needs it, as if they had written its files.
        """
        authors = self._verifier.find_data_authors(commit, step=step)
        if authors is None:
            return [persons]
        signers: list[tuple[str, ...]] = [(name,) for name in authors.signers]
        return [*signers, persons] if authors.has_unsigned else signers

    def _list_own_changes(self, commit: str) -> set[str]:
        """Return the paths that a commit changes. For a merge, those in which it differs from a clean one."""
        links = self._store.links(commit)
        path = self._request.policy_path
        if len(links.parents) == 1:
            return {item.path for item in diff_trees(self._store, self._store.links(links.parents[0]).tree, links.tree)}
        changes = list_merge_changes(
            self._store, parents=links.parents, tree=links.tree, documents=self._documents, policy_path=path
        )
        return {item.path for item in changes}
