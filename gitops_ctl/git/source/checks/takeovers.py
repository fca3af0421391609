"""Find the objects that a merge passes from one Sync to another, and fail the check if one would not arrive.

Here the ignore files of the merge count, because the Syncs will obey them.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import permutations
from typing import Final

from gitops_ctl.api.names import ANNOTATION_APPLY, CONFIG_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.documents.check.sync_paths import SYNC, find_sync_paths
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.files.selection import has_ignore_name
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.revision_cache import load_set
from gitops_ctl.git.source.checks.device_comparison import PullChange
from gitops_ctl.git.source.checks.model import Takeover

_MAX_TAKEOVERS: Final = 1000


@dataclass(frozen=True, slots=True)
class _Reader:
    """A Sync in Git. A repository can have one of each name for each cluster.

    Attributes:
        top: the outermost Sync directory that has its document, or else its own directory. It stands for the cluster.
        remote: the Secret of its kubeconfig, if it applies to another cluster.
    """

    name: str
    top: str
    remote: str
    renders: bool = field(compare=False)
    document: Document = field(compare=False)


@dataclass(slots=True)
class _Readers:
    """The Syncs of one source in one commit, which of them read each object, and which objects they ignore."""

    syncs: list[_Reader] = field(default_factory=list)
    by_object: dict[ObjectId, set[_Reader]] = field(default_factory=dict)
    hidden: set[ObjectId] = field(default_factory=set)


def check_takeovers(
    change: PullChange, changed: Sequence[PathChange], *, source: str, unauthorized: Sequence[Diagnostic]
) -> tuple[list[Diagnostic], tuple[Takeover, ...]]:
    """Return the diagnostics, and the takeovers for which the manager must still ask for the rights of the new Sync.

    `unauthorized` warns of the documents that will be held because an author lacks the authority. The result has
    these too, as errors for a Sync that would take objects over.
    """
    paths = {file.path for file in changed}
    syncs = [item for side in (change.base, change.head) for item in _list_syncs(side, source, change.namespace)]
    if not any(map(has_ignore_name, paths)) and paths.isdisjoint(sync.file for sync in syncs):
        return list(unauthorized), ()

    before = _index_readers(change, change.before, change.base, source)
    after = _index_readers(change, change.after, change.head, source)
    taken = [
        (reader, name)
        for name, readers in sorted(after.by_object.items())
        if name in before.by_object and readers.isdisjoint(before.by_object[name])
        for reader in readers
    ]

    takers = {reader.document.place for reader, _ in taken}
    problems = [
        replace(item, severity="error") if (item.file, item.object) in takers else item for item in unauthorized
    ]
    problems += _report_shared(before.by_object, after.by_object)
    # A render can read any file, so a new or changed one may be the Sync that was meant.
    if not any(reader.renders and reader.document.file in paths for reader in after.syncs):
        problems += _report_stranded(before, after, file=min(filter(has_ignore_name, paths), default=""))

    local = [
        Takeover(reader.name, get_str(reader.document.tree, "spec", "serviceAccountName"), name)
        for reader, name in taken
        if not reader.remote
    ]
    return problems, tuple(local[:_MAX_TAKEOVERS])


def _list_syncs(documents: DocumentSet, source: str, namespace: str) -> Iterator[Document]:
    for document in (*documents.documents, *documents.duplicates):
        is_local_sync = document.id.group_kind == SYNC and document.id.namespace in ("", namespace)
        if is_local_sync and get_str(document.tree, "spec", "sourceRef", "name") == source:
            yield document


def _index_readers(change: PullChange, commit: str, documents: DocumentSet, source: str) -> _Readers:
    result = _Readers()
    for sync in _list_syncs(documents, source, change.namespace):
        (path,) = find_sync_paths([sync])
        top = next(iter(documents.sync_paths.list_readers(sync.file)), path.directory)
        remote = get_str(sync.tree, "spec", "kubeConfigSecretRef", "name")
        reader = _Reader(sync.id.name, top, remote, path.renders, sync)
        result.syncs.append(reader)

        with suppress(NotFound):  # the directory does not exist
            read = load_set(change.store, tree=change.store.links(commit).tree, path=path.directory, cache=change.cache)
            declared = (*read.documents, *read.unrendered) if path.renders else read.documents
            for item in declared:
                if get_str(item.tree, "metadata", "annotations", ANNOTATION_APPLY) != "Ignore":
                    result.by_object.setdefault(_place(item.id, path.namespace), set()).add(reader)
            result.hidden.update(_place(name, path.namespace) for name in read.hidden_ids)
    return result


def _place(name: ObjectId, namespace: str) -> ObjectId:
    return name._replace(namespace=name.namespace or namespace)


def _report_shared(
    before: Mapping[ObjectId, set[_Reader]], after: Mapping[ObjectId, set[_Reader]]
) -> Iterator[Diagnostic]:
    """Yield an error for each Sync that starts to read objects which another Sync goes on applying."""
    shared: dict[tuple[_Reader, str], list[str]] = {}
    for name, readers in sorted(after.items()):
        plain = sorted((reader for reader in readers if not reader.renders), key=lambda reader: reader.name)
        for new, old in permutations(plain, 2):
            if (new.top, new.remote) == (old.top, old.remote) and new not in before.get(name, ()):
                shared.setdefault((new, old.name), []).append(str(name))

    for (new, old_name), names in shared.items():
        message = f"the Sync {new.name} cannot take {format_list(names)}, which the Sync {old_name} applies too"
        hint = "give each file one Sync: move it, or list it in the .gitops-ctlignore of the outer Sync"
        yield Diagnostic(ErrorCode.OWNED_ELSEWHERE, message, new.document.file, new.document.line, hint=hint)


def _report_stranded(before: _Readers, after: _Readers, *, file: str) -> Iterator[Diagnostic]:
    """Yield an error if the merge leaves configurations in ignored files that no Sync reads any more."""
    lost = (before.by_object.keys() - after.by_object.keys()) & after.hidden
    if names := sorted(str(name) for name in lost if name.group == CONFIG_GROUP):
        message = f"no Sync of this source would apply {format_list(names)} any more, since their files are ignored"
        hint = (
            "give their directory a Sync with the same sourceRef, or do not ignore it; to retire them, delete the files"
        )
        yield Diagnostic(ErrorCode.HIDDEN_IN_GIT, message, file, hint=hint)
