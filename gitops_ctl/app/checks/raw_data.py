"""Check the raw Network as Code data of a pull request. This runs in the check's child process."""

import stat
from collections import defaultdict
from collections.abc import Collection

import msgspec

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import TreeLimits, diff_trees, walk_tree
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.nac.files import ListedFiles, ProjectFiles
from gitops_ctl.documents.nac.model import ProjectReport, ResolvedProject
from gitops_ctl.git.source.checks.check import MAX_HEAD_BYTES, identify_diagnostic
from gitops_ctl.git.source.checks.device_comparison import PullChange
from gitops_ctl.git.source.checks.model import PullCheckRequest
from gitops_ctl.workflows.projects.changed_devices import EditedProject, find_edited_devices
from gitops_ctl.workflows.projects.check import check_all_projects
from gitops_ctl.workflows.projects.resolve import resolve_files
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache


class RawDataCheck:
    """The check of one merge's data, and what the later steps of the pull request's check can use of it.

    Attributes:
        results: earlier resolves, which include the base if an edit of few devices was possible.
        problems: those that the base lacks, and each stale file.
        overrides: the values of the merge's data that lose to others.
    """

    def __init__(self, change: PullChange, request: PullCheckRequest) -> None:
        self.store = store = change.store
        self.results = ResolveCache(validates=False)  # a completing commit is validated by its own check
        if request.resolve_cache:
            self.results = msgspec.json.decode(request.resolve_cache, type=ResolveCache)

        trees = [store.links(commit).tree for commit in (request.base, change.after)]
        before, after = (_open_files(store, tree, request) for tree in trees)
        edited = {item.path for item in diff_trees(store, *trees)}
        by_root = defaultdict(list)
        for document in (*change.head.documents, *change.head.duplicates):
            if (root := find_source(document.file, document.tree)) is not None:
                by_root[root].append(document)
        self._edited = {
            root: find_edited_devices(EditedProject(root, before, after, edited, documents), self.results)
            for root, documents in by_root.items()
        }

        reports = self._check(after, change.head)
        self.overrides = [override for report in reports for override in report.overrides]
        self.problems = self._select_new(_join_problems(reports), change, before, after)

    def _select_new(
        self, problems: list[Diagnostic], change: PullChange, before: ProjectFiles, after: ProjectFiles
    ) -> list[Diagnostic]:
        """Return the problems that the base lacks, and each stale file."""
        if all(map(_is_stale, problems)):
            return problems
        old = set(map(identify_diagnostic, _join_problems(self._check(before, change.base))))

        # The errors of the base fail no pull request, so they must not keep its resolved files from being compared.
        errors = (item for item in problems if item.is_error and not _is_stale(item))
        if known := [item for item in errors if identify_diagnostic(item) in old]:
            problems = _join_problems(self._check(after, change.head, known))
        return [item for item in problems if _is_stale(item) or identify_diagnostic(item) not in old]

    def resolve_edited(self, files: ProjectFiles, root: str) -> ResolvedProject:
        """Resolve a project. Devices that are the same as in the base may be left out."""
        devices = self._edited.get(root)
        return devices.resolve(files) if devices else resolve_files(files, root)

    def _resolve_all(self, files: ProjectFiles, root: str) -> ResolvedProject:
        devices = self._edited.get(root)
        return devices.resolve_with_others(files) if devices else resolve_files(files, root)

    def _check(
        self, files: ProjectFiles, documents: DocumentSet, accepted: Collection[Diagnostic] = ()
    ) -> list[ProjectReport]:
        return check_all_projects(
            files,
            documents=(*documents.documents, *documents.duplicates),
            data_files=documents.data_files,
            needs_resolved_files=True,
            resolve=self._resolve_all,
            accepted=accepted,
        )


def _open_files(store: ObjectStore, tree: str, request: PullCheckRequest) -> ProjectFiles:
    limits = TreeLimits(entries=request.entries, depth=request.depth, bytes=MAX_HEAD_BYTES)
    blobs = {file.path: file.id for file in walk_tree(store, tree, limits=limits) if stat.S_ISREG(file.mode)}
    return ListedFiles(blobs, lambda path: store.blob(blobs[path]))


def _join_problems(reports: list[ProjectReport]) -> list[Diagnostic]:
    return [problem for report in reports for problem in report.problems]


def _is_stale(problem: Diagnostic) -> bool:
    return problem.code is ErrorCode.NAC_RESOLVED_STALE and problem.is_error
