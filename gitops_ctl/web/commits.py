"""List the commits of a GitSource with signer and verdict for the web UI, from a checkout on this machine.

The cluster stores only the observed, the accepted and the rejected commit, so messages and signers come from verifying
the checkout again. Whether a commit is accepted is always taken from the manager.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence, Set
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from pathlib import Path
from typing import Final

from gitops_ctl.api.gitops.git_source import GitSource, TrustSpec
from gitops_ctl.api.gitops.kinds import parse_git_source
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between, list_first_parents
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.explain.commit_specs import load_changed_specs
from gitops_ctl.devices.config.explain.verdict import find_stale_files
from gitops_ctl.git.source.job import describe_rejection
from gitops_ctl.git.source.restore import parse_evidence, parse_first_seen
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.history_report import CommitReport, report_history
from gitops_ctl.trust.report import to_row
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit

FIRST_PARENTS: Final = 50
MAX_ROWS: Final = 200
"""With the commits that merges brought in."""
_MAX_SUBJECT: Final = 200
_MAX_BODY: Final = 4000


@dataclass(frozen=True, slots=True)
class CommitRow:
    """A commit as the web UI lists it, with its signer and the manager's verdict.

    Attributes:
        verdict: Accepted, Skipped, Root, Waiting, or the reason of the manager's rejection.
        ready: "True", "False" or "Unknown", for the color of the verdict.
        signer: who the signature or the reviews prove; never the author line, which anyone can write.
        note: the rule that allows the commit, or why it is not accepted.
        merged: the commits that a merge brought in.
        is_stale: it is the accepted commit, and its resolved files do not match the data they were generated from.
        later: the commits after it, as far as a checkout shows them.
        configs: the device configurations that it changes, each with whether it leaves the spec alone.
    """

    commit: str
    verdict: str
    ready: str
    subject: str = ""
    body: str = ""
    time: str = ""
    signer: str = ""
    changes: str = ""
    note: str = ""
    is_merged: bool = False
    merged: tuple[str, ...] = ()
    is_stale: bool = False
    later: frozenset[str] = frozenset()
    configs: Mapping[ObjectId, bool] = field(default_factory=dict)

    @property
    def commits(self) -> tuple[str, ...]:
        """This commit and those it merged: a device's status may name any of them for its changes."""
        return (self.commit, *self.merged)

    def describe(self) -> str:
        """Return the text that the filter searches."""
        return " ".join((self.commit, self.subject, self.signer, self.verdict))


@dataclass(frozen=True, slots=True)
class SourceHistory:
    """The newest commits of a GitSource, newest first. `notice` says why some are missing, and how to get them."""

    rows: tuple[CommitRow, ...]
    notice: str = ""


def find_checkout(directories: Sequence[Path], source: JsonObject) -> Path:
    """Return the first directory whose repository has a GitSource's accepted commit, or its root if there is none.

    Raises:
        NotFound: no directory has that commit.
    """
    root = _get_root(source)
    commit = get_accepted_commit(source) or root
    outdated = None
    if commit:
        for directory in directories:
            with suppress(GitopsError), open_checkout(directory) as checkout:
                if checkout.store.contains(commit):
                    return directory
                if root and checkout.store.contains(root):
                    outdated = checkout.path
    if outdated is not None:
        raise NotFound(f"{outdated} lacks the accepted commit {commit[:12]}", hint="run `git fetch` there")
    raise NotFound(
        f"there is no checkout of {get_str(source, 'spec', 'url')}",
        hint="start `gitops-ctl ui` in a clone of it, or pass one with `-C DIRECTORY`",
    )


def read_subjects(directories: Sequence[Path], sources: Iterable[JsonObject], commits: Set[str]) -> dict[str, str]:
    """Return the subjects of those commits that the checkouts of the sources have. Nothing is verified."""
    subjects: dict[str, str] = {}
    for source in sources:
        if missing := commits - subjects.keys():
            # Without a checkout a page shows ids, and the page of the commit says why.
            with suppress(GitopsError), open_checkout(find_checkout(directories, source)) as checkout:
                for commit in filter(checkout.store.contains, missing):
                    subjects[commit] = _add_message(checkout.store, CommitRow(commit, "", "")).subject
    return subjects


class CommitReader:
    """Reads the commits of each GitSource from a checkout, and caches them. It blocks, so call it in a thread."""

    def __init__(self, directories: Sequence[Path]) -> None:
        self._directories = directories
        self._cache: dict[str, tuple[object, SourceHistory]] = {}
        self._old: tuple[object, CommitRow | None] = None, None

    def read(self, obj: JsonObject, *, now: datetime) -> SourceHistory:
        """Return the newest commits of a GitSource; without a checkout, only those that its status names.

        A source without `spec.trust` has no rows, only a notice.
        """
        source = parse_git_source(obj)
        if source.spec.trust is None:
            return SourceHistory((), "This source has no spec.trust, so its commits are not verified.")
        try:
            with open_checkout(find_checkout(self._directories, obj)) as checkout:
                tip = _select_tip(checkout.store, source, source.spec.trust)
                key = (tip, source.spec, source.status)
                known, history = self._cache.get(source.metadata.uid, (None, SourceHistory(())))
                if known != key:
                    history = _read_newest(checkout, obj, tip=tip, now=now)
                    self._cache[source.metadata.uid] = key, history
                return history
        except GitopsError as error:
            notice = f"Messages and signers are not shown, because {error.message}: {error.hint}."
            return SourceHistory(_list_status_rows(source), notice)

    def find(self, obj: JsonObject, prefix: str, *, now: datetime) -> CommitRow | None:
        """Return the commit of a GitSource whose ID starts with `prefix`, or None.

        A commit older than those that `read` lists is found only by its whole ID.
        """
        source = parse_git_source(obj)
        row = next((row for row in self.read(obj, now=now).rows if row.commit.startswith(prefix)), None)
        if row is not None or source.spec.trust is None:
            return row
        key = (prefix, source.spec, source.status)
        root = source.spec.trust.root.commit
        if self._old[0] == key:
            return self._old[1]
        with suppress(GitopsError, ValueError), open_checkout(find_checkout(self._directories, obj)) as checkout:
            store = checkout.store
            tip = _select_tip(checkout.store, source, source.spec.trust)
            if prefix == root:
                return _build_root_row(store, root)
            if len(prefix) == len(root) and store.contains(prefix) and is_ancestor(store, prefix, tip):
                # Up to the tip, because a later recovery may have skipped it.
                is_mainline = prefix in list_first_parents(store, tip, stop=root)
                base = store.links(prefix).parents[0] if is_mainline else root
                rows = _verify_range(checkout, obj, base=base, tip=tip, now=now)
                self._old = key, next((row for row in rows if row.commit == prefix), None)
                return self._old[1]
        return None


def _select_tip(store: ObjectStore, source: GitSource, trust: TrustSpec) -> str:
    status = source.status
    known = (
        status.observed.revision if status.observed else "",
        status.accepted.revision if status.accepted else "",
    )
    return next((commit for commit in known if commit and store.contains(commit)), trust.root.commit)


def _list_status_rows(source: GitSource) -> tuple[CommitRow, ...]:
    observed = source.status.observed
    rejected = source.status.rejected
    accepted = source.status.accepted
    rows: dict[str, CommitRow] = {}
    if observed is not None:
        rows[observed.revision] = CommitRow(observed.revision, "Waiting", "Unknown", note="the tip of the ref")
    if accepted is not None and (rejected is None or rejected.commit != accepted.revision):
        rows[accepted.revision] = _mark_accepted(CommitRow(accepted.revision, "", "", time=accepted.at), source)
    if rejected is not None:
        rows[rejected.commit] = _mark_rejected(CommitRow(rejected.commit, "", ""), source)
    return tuple(sorted(rows.values(), key=lambda row: ("Unknown", "False", "True").index(row.ready)))


def _verify_range(checkout: Checkout, obj: JsonObject, *, base: str, tip: str, now: datetime) -> list[CommitRow]:
    """Verify the commits of the GitSource `obj` after `base` up to `tip`, and return their rows, newest first."""
    source = parse_git_source(obj)
    trust = source.spec.trust
    status = source.status
    store = checkout.store
    assert trust is not None
    root = trust.root.commit
    reviews = tuple(get_objects(obj, "status", "accepted", "reviewEvidence"))
    request = checkout.build_range_request(f"{base}..{tip}", root=root, policy_path=trust.policy_path, now=now)
    # With the manager's evidence, a key that has expired since, or a merge by a forge, is judged as it was then.
    request = replace(request, first_seen=parse_first_seen(status), reviews=parse_evidence(reviews))
    pending = set(list_commits_between(store, status.accepted.revision if status.accepted else root, tip))
    rows: list[CommitRow] = []
    merged: list[str] = []
    for report in report_history(store, request=request, cache=checkout.build_verdict_cache()):
        row = _build_row(store, report, source, pending=pending)
        if row.verdict == "Accepted":
            row = replace(row, configs=_list_configs(checkout, row.commit))
        rows.append(row if row.is_merged else replace(row, merged=tuple(merged)))
        merged = [*merged, row.commit] if row.is_merged else []

    # A Sync may be at a commit that the checkout lacks.
    later = {get_accepted_commit(obj)}
    newest_first = []
    for row in reversed(rows):
        newest_first.append(replace(row, later=frozenset(later - {row.commit})))
        later.add(row.commit)
    return newest_first


def _list_configs(checkout: Checkout, commit: str) -> dict[ObjectId, bool]:
    """Return `CommitRow.configs`. The verification has just parsed those files."""
    parent = checkout.store.links(commit).parents[0]
    changed = load_changed_specs(checkout.store, parent, commit, cache=checkout.documents, preloads=False)
    return {spec.id: spec.id in changed.kept for spec in changed.after}


def _build_root_row(store: ObjectStore, root: str) -> CommitRow:
    return _add_message(store, CommitRow(root, "Root", "True", note="pinned, and trusted without a check"))


def _read_newest(checkout: Checkout, obj: JsonObject, *, tip: str, now: datetime) -> SourceHistory:
    source = parse_git_source(obj)
    root = _get_root(obj)
    status = source.status
    base = checkout.find_ancestor(tip, steps=FIRST_PARENTS, root=root)
    rows = _verify_range(checkout, obj, base=base, tip=tip, now=now)
    is_whole = base == root and len(rows) <= MAX_ROWS
    rows = [*rows, _build_root_row(checkout.store, root)] if is_whole else rows[:MAX_ROWS]
    shown = {row.commit for row in rows}
    unseen = [row for row in _list_status_rows(source) if row.commit not in shown]
    if status.observed is not None and status.observed.revision != tip:
        notice = f"{checkout.path} lacks the newest commit {status.observed.revision[:12]}: run `git fetch` there."
        return SourceHistory((*unseen, *rows), notice)
    return SourceHistory((*rows, *unseen))


def _build_row(store: ObjectStore, report: CommitReport, source: GitSource, *, pending: Collection[str]) -> CommitRow:
    _, _, signer, changes, note = to_row(report)
    row = CommitRow(report.commit, "", "", signer=signer, changes=changes, note=note, is_merged=not report.on_mainline)
    row = _add_message(store, row)
    rejected = source.status.rejected
    if rejected is not None and rejected.commit == report.commit:
        return _mark_rejected(row, source)
    if report.commit in pending:
        problem = f"{report.verdict} in this checkout: {note}" if report.refused else "not accepted by the manager yet"
        return replace(row, verdict="Waiting", ready="Unknown", note=problem)
    if report.skipped_by:
        return replace(row, verdict="Skipped", ready="Unknown")
    if report.refused is not None:  # for example, the status no longer has the reviews of an old merge
        row = replace(row, signer="", changes="", note=f"cannot be verified again in this checkout: {note}")
    return _mark_accepted(row, source)


def _mark_accepted(row: CommitRow, source: GitSource) -> CommitRow:
    accepted = source.status.accepted
    is_in_force = accepted is not None and accepted.revision == row.commit
    is_stale = is_in_force and bool(find_stale_files(source.status.to_dict()))
    return replace(row, verdict="Accepted", ready="True", is_stale=is_stale)


def _mark_rejected(row: CommitRow, source: GitSource) -> CommitRow:
    rejected = source.status.rejected
    assert rejected is not None
    signer = rejected.person or rejected.key
    note = describe_rejection(rejected.to_dict())
    return replace(row, verdict=rejected.reason, ready="False", signer=signer, changes="", note=note)


def _add_message(store: ObjectStore, row: CommitRow) -> CommitRow:
    try:
        commit = store.commit(row.commit)
    except GitopsError:  # its verdict says that it is malformed
        return row
    subject, _, body = commit.message.partition("\n")
    return replace(
        row,
        subject=truncate(subject, limit=_MAX_SUBJECT),
        body=truncate(body.strip(), limit=_MAX_BODY),
        time=to_rfc3339(commit.committer_time),
    )


def _get_root(source: JsonObject) -> str:
    trust = view_as(GitSource, source).spec.trust
    return trust.root.commit if trust else ""
