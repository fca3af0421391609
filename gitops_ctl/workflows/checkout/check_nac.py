"""The part of `gitops-ctl check` that validates raw Network as Code data.

It is imported only for repositories that have such data. Resolving a fleet takes seconds, so the result is cached. The
cache entry has a key, made of the program and the lists of files, and a digest of every file system read. A later run
repeats these reads, and uses the entry only if the key and all digests are the same.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.edited_lines import EditedLines, read_edited_lines
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.documents.check.cache import CheckCache, compute_program_key, digest_file
from gitops_ctl.documents.check.file_report import ProblemRow, decode_problem, encode_problem
from gitops_ctl.documents.check.repository import CheckReport
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import CABLING_WORDS, RESOLVED_KINDS, is_data_file
from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY, select_files
from gitops_ctl.documents.files.worktree import read_entry, scan_worktree
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.model import KEPT_SECRET, NacError, Override, ProjectReport
from gitops_ctl.documents.nac.overrides import list_files
from gitops_ctl.workflows.checkout.scope import CheckScope
from gitops_ctl.workflows.projects.override_warnings import report_overrides

_FAILED: Final = "failed"


@dataclass(frozen=True, slots=True)
class _StoredProjects:
    """The cached result of checking all Network as Code projects of a checkout.

    Attributes:
        answers: (method, path, digest of the result) of each file system read.
        projects: the files and diagnostics of each project.
    """

    key: str
    answers: list[tuple[str, str, str]]
    projects: list[tuple[tuple[str, ...], list[tuple[str, ProblemRow]]]]
    overrides: list[Override]


class _RecordingFiles:
    """File access to a checkout that records each read and a digest of its result."""

    def __init__(self, root: Path) -> None:
        self._files = DirectoryFiles(root)
        self.reads: dict[tuple[str, str], str] = {}

    def is_file(self, path: str) -> bool:
        return self._record(self._files.is_file, path)

    def is_directory(self, path: str) -> bool:
        return self._record(self._files.is_directory, path)

    def list_directory(self, path: str) -> list[str]:
        return self._record(self._files.list_directory, path)

    def read_file(self, path: str) -> bytes:
        return self._record(self._files.read_file, path)

    def _record[T](self, method: Callable[[str], T], path: str) -> T:
        self.reads[method.__name__, path] = _FAILED
        response = method(path)
        self.reads[method.__name__, path] = digest_file(
            response if isinstance(response, bytes) else repr(response).encode()
        )
        return response

    def is_unchanged(self, reads: Sequence[tuple[str, str, str]]) -> bool:
        """Return True if repeating the reads gives the same results. A failed read never matches."""
        for method, path, digest in reads:
            try:
                getattr(self, method)(path)
            except NacError:
                return False
            if self.reads[method, path] != digest:
                return False
        return True


def find_nac_files(scope: CheckScope) -> tuple[list[str], list[str]]:
    """Return two lists of paths for the whole repository: raw Network as Code data, and related documents.

    The second has the files that may be resolved configurations or declare cabling, judging by words in them.
    """
    root = scope.root
    chosen = select_files(
        scan_worktree(root, excluded=scope.excluded), path="", read=lambda entry: read_entry(entry, root=root)
    )
    data_files = []
    config_files = []
    for entry in chosen.files:
        content = read_entry(entry, root=root)
        if is_data_file(entry.path, content):
            data_files.append(entry.path)
        elif any(kind.encode() in content for kind in (*RESOLVED_KINDS, *CABLING_WORDS)):
            config_files.append(entry.path)
    return data_files, config_files


def check_raw_data(scope: CheckScope, report: CheckReport, *, use_cache: bool) -> list[Diagnostic]:
    """Validate the Network as Code projects, and return all diagnostics of those that have a file in scope.

    If the scope names a deleted file, every project is reported. `report` supplies the files that the document check
    found. The result also warns of values and encryption types that were changed without effect.
    """
    data_files = list(report.data_files)
    config_files = sorted({*report.config_files, *report.cabling_files})
    if "" not in scope.directories or any(problem.code is ErrorCode.YAML_SYNTAX for problem in report.problems):
        # Raw data and its resolved files are in different directories. The report also lacks files with a conflict.
        more_data, more_configs = find_nac_files(scope)
        data_files = sorted({*data_files, *more_data})
        config_files = sorted({*config_files, *more_configs})
    is_managed = report.documents > 0 or (scope.root / CONTROL_DIRECTORY).is_dir()
    key = digest_file(repr((compute_program_key(), data_files, config_files, is_managed)).encode())
    cache = CheckCache(scope.root, scope="\0nac") if use_cache else None
    stored = cache.load_as(_StoredProjects) if cache else None
    if stored is None or stored.key != key or not _RecordingFiles(scope.root).is_unchanged(stored.answers):
        stored = _check_projects(scope.root, key, data_files, config_files, is_managed=is_managed)
        if cache:
            cache.save(stored)
    problems = [
        decode_problem(file, row)
        for files, rows in stored.projects
        if any(map(scope.shows, (*files, *(file for file, _ in rows))))
        or any(not (scope.root / file).exists() for file in scope.shown_files)
        for file, row in rows
    ]
    problems += _check_overrides(scope, stored.overrides)
    return [*problems, *_check_kept_types(scope.root, list(filter(scope.shows, config_files)))]


def _check_projects(
    root: Path, key: str, data_files: list[str], config_files: list[str], *, is_managed: bool
) -> _StoredProjects:
    # The resolver and the mapping tables take longer to import than a cached run takes.
    from gitops_ctl.devices.onboarding.leftovers import find_half_removed  # noqa: PLC0415
    from gitops_ctl.documents.loader import load  # noqa: PLC0415
    from gitops_ctl.documents.nac.conflicts import take_side  # noqa: PLC0415
    from gitops_ctl.workflows.projects.check import check_all_projects  # noqa: PLC0415

    files = _RecordingFiles(root)
    contents = ((path, take_side(files.read_file(path))) for path in config_files)
    documents = [document for path, data in contents for document in load(data, file=path).documents]
    reports = check_all_projects(files, documents=documents, data_files=data_files, needs_resolved_files=is_managed)
    if not any(problem.is_error for report in reports for problem in report.problems):
        reports = [*reports, ProjectReport((), tuple(find_half_removed(files, documents)))]
    return _StoredProjects(
        key,
        [(*call, response) for call, response in files.reads.items()],
        [
            (report.files, [(problem.file, encode_problem(problem)) for problem in report.problems])
            for report in reports
        ],
        [override for report in reports for override in report.overrides],
    )


def _check_overrides(scope: CheckScope, overrides: Sequence[Override]) -> list[Diagnostic]:
    """Warn of the edited values that lose to others. In data without a commit, every value counts as edited."""
    files = list_files(overrides)
    if not any(map(scope.shows, files)):
        return []
    if base := _find_base(scope.root):
        return report_overrides(overrides, read_edited_lines(scope.root, files, base))
    if (scope.root / CONTROL_DIRECTORY).is_dir():
        return []  # a copy of a repository, in which the edits are not known
    return report_overrides(overrides, EditedLines(new_files=files))


def _check_kept_types(root: Path, config_files: Collection[str]) -> Iterator[Diagnostic]:
    """Warn where an encryption type was changed without effect, because its secret is marked `(on device)`.

    Only changes that are not pushed yet count. Without an upstream branch, only those that are not committed yet.
    """
    base, changed = _list_files_with_changed_types(root) if config_files else ("", [])
    for path in sorted(set(changed).intersection(config_files)):
        if KEPT_SECRET.encode() in (content := (root / path).read_bytes()):
            yield from _compare_types(path, run_git("show", f"{base}:./{path}", directory=root).encode(), content)


def _list_files_with_changed_types(root: Path) -> tuple[str, list[str]]:
    """Return the base commit, and the files in which a line containing `encryption` or `type` changed since then.

    Returns `("", [])` without Git history.
    """
    if not (base := _find_base(root)):
        return "", []
    options = ("--name-only", "-z", "--no-textconv", "--diff-filter=M", "-Gencryption|type")
    return base, run_git("-c", "core.fsmonitor=", "diff", *options, base, "--", directory=root).split("\0")


def _find_base(root: Path) -> str:
    """Return the commit that edits start from: the merge base with the upstream branch, or else HEAD, or else ""."""
    if not (root / ".git").exists():
        return ""
    for revision in ("@{upstream}", "HEAD"):
        with suppress(Refused):  # there is no upstream branch, or no commit yet
            # Of several merge bases, Git would choose by date.
            return min(run_git("merge-base", "--all", revision, "HEAD", directory=root).split())
    return ""


def _compare_types(path: str, before: bytes, after: bytes) -> Iterator[Diagnostic]:
    # The mapping tables take longer to import than a cached run takes.
    from gitops_ctl.devices.config.explain.device_diff import find_ignored_types  # noqa: PLC0415
    from gitops_ctl.devices.config.explain.device_spec import read_device_spec  # noqa: PLC0415
    from gitops_ctl.documents.loader import load  # noqa: PLC0415
    from gitops_ctl.documents.shape import ObjectDiagnostic  # noqa: PLC0415

    earlier = {document.id: document.tree for document in load(before, file=path).documents}
    for document in load(after, file=path).documents:
        if document.id.kind in DRIVER_BY_CONFIG_KIND and document.id in earlier:
            for found in find_ignored_types(read_device_spec(earlier[document.id]), read_device_spec(document.tree)):
                pointer = f"/spec/source/inline{found.pointer}"
                yield document.to_diagnostic(
                    ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, found.message, pointer, found.hint, "warning")
                )
