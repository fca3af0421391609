"""Check a checkout: find its files, reuse cached reports, validate the rest, then run cross-file checks.

Only the code that detects changes is imported up front. The parser, schemas and policies are imported when the first
file has to be read.
"""

import hashlib
import json
import os
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.libraries import CEL_LIBRARY
from gitops_ctl.documents.check.cache import CheckCache, StoredRun, compute_program_key, digest_file
from gitops_ctl.documents.check.file_report import FileReport
from gitops_ctl.documents.check.sync_paths import (
    OldVersions,
    RenderedFiles,
    SyncPath,
    SyncPathIndex,
    find_sync_paths,
    report_duplicate,
    select_per_sync,
)
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.files.nac_data import RESOLVED_KINDS, describes_cabling, drop_template_problems
from gitops_ctl.documents.files.selection import check_path
from gitops_ctl.documents.files.worktree import (
    WorkFile,
    list_control_files,
    list_control_links,
    read_entry,
    scan_worktree,
)
from gitops_ctl.documents.rules.references import ReferenceNode, check_references
from gitops_ctl.documents.shape import GIT_ONLY_KINDS, ObjectDiagnostic

if TYPE_CHECKING:
    from gitops_ctl.documents.document_set import DocumentSet
    from gitops_ctl.documents.loader import Document

_CRD_MARKER: Final = b"CustomResourceDefinition"
_SYNC_MARKERS: Final = (b"Sync", b"sourceRef")


@dataclass(frozen=True, slots=True)
class AcceptedVersion:
    """The revision that policies see as `oldObject`: its tree ID and a function that loads its documents."""

    tree: str
    load: Callable[[], DocumentSet]


@dataclass(frozen=True, slots=True)
class RenderReport:
    """What the Syncs with `spec.render` read and produce, and the diagnostics to show for them."""

    files: RenderedFiles
    problems: tuple[Diagnostic, ...]
    objects: tuple[ObjectId, ...]
    crds: tuple[JsonObject, ...]
    server_only: frozenset[str]


@dataclass(frozen=True, slots=True)
class CheckRequest:
    """The options of one check.

    Attributes:
        root: the repository root. Paths in diagnostics are relative to it.
        directories: slash-separated paths under the root; the empty string is the root itself.
        excluded: files and directories to skip.
        policies: files that contain admission policies.
        params: parameter objects that are available offline, by policy name.
        cluster_crds: CRDs from a cluster, each used unless the repository has one of the same name.
        processes: maximum number of processes; None for one per core.
        prepare: called before the first file is validated, to register the rules of higher layers.
        set_rule_kinds: kinds that trigger set rules. Files without them are not read for those rules.
        shared_rule_kinds: the same, for rules that only compare documents that refer to the same object.
        render: checks the Syncs that render or decrypt, given the files with such Syncs and those with CRDs.
    """

    root: Path
    directories: tuple[str, ...] = ("",)
    excluded: frozenset[str] = frozenset()
    policies: tuple[Path, ...] = ()
    params: Mapping[str, JsonObject] = field(default_factory=dict)
    cluster_crds: tuple[JsonObject, ...] = ()
    accepted: AcceptedVersion | None = None
    processes: int | None = None
    prepare: Callable[[], None] | None = None
    set_rule_kinds: frozenset[GroupKind] = frozenset()
    shared_rule_kinds: frozenset[GroupKind] = frozenset()
    render: Callable[[CheckRequest, Sequence[str], Sequence[str]], RenderReport] | None = None


@dataclass(frozen=True, slots=True)
class CheckReport:
    """The result of a check. `checked` counts the files that were parsed rather than taken from the cache."""

    problems: tuple[Diagnostic, ...]
    files: int
    documents: int
    checked: int
    hidden: tuple[str, ...] = ()
    server_only: tuple[str, ...] = ()
    data_files: tuple[str, ...] = ()
    """Files with raw Network as Code data."""
    config_files: tuple[str, ...] = ()
    """Files that declare an IOSXEConfig or a NetworkControllerConfig."""
    cabling_files: tuple[str, ...] = ()
    """Files that declare a CiscoDevice or a fleet policy."""
    render_problems: tuple[Diagnostic, ...] = ()


@dataclass(slots=True)
class _Files:
    """The files of one run.

    Attributes:
        hidden: read only for the objects that they declare; their diagnostics are dropped.
        unrendered: the subset of `hidden` that is renderer input rather than ignored.
        digests: the digest of every file, by path.
        crds, syncs: the files that contain CRDs and Syncs.
    """

    visible: list[WorkFile] = field(default_factory=list)
    hidden: list[WorkFile] = field(default_factory=list)
    unrendered: frozenset[str] = frozenset()
    problems: list[Diagnostic] = field(default_factory=list)
    sync_paths: SyncPathIndex = field(default_factory=SyncPathIndex)
    digests: dict[str, str] = field(default_factory=dict)
    rendered: RenderReport | None = None
    crds: set[str] = field(default_factory=set)
    syncs: dict[str, tuple[SyncPath, ...]] = field(default_factory=dict)


def check_repository(request: CheckRequest, *, cache: CheckCache | None = None) -> CheckReport:
    """Validate the documents under the requested directories, alone and across files, and return a report.

    With `cache`, unchanged files are not validated again, and the new results are saved to it.

    Raises:
        OSError: a file or directory cannot be read.
        Refused: a policy cannot be read or compiled.
    """
    now_ns = cache.now_ns() if cache is not None else 0
    program = compute_program_key()
    stored = cache.load() if cache is not None else StoredRun()
    if stored.program != program:
        stored = StoredRun()
    files = _scan_files(request, stored)
    request = _render(request, files)
    stamps = {file.path: file.stamp for file in (*files.visible, *files.hidden)}
    key = _compute_cache_key(request, files)
    known = {path: stored.get_report(path, digest, key=key, now_ns=now_ns) for path, digest in files.digests.items()}
    missing = [path for path, report in known.items() if report is None]
    reports = {path: report for path, report in known.items() if report is not None}
    fresh = _check(request, missing, files) if missing else []
    if cache is not None and (missing or {path: row[0] for path, row in stored.rows.items()} != stamps):
        new_rows = {report.path: report.to_row() for report in fresh}
        rows = {path: (stamp, new_rows.get(path) or stored.rows[path][1]) for path, stamp in stamps.items()}
        ends = {path: end for path, end in stored.ends_ns.items() if path in reports}
        ends |= {item.path: now_ns + item.ttl_s * 10**9 for item in fresh if item.ttl_s is not None}
        cache.save(StoredRun(program, key, rows, frozenset(files.crds), now_ns, files.syncs, ends))
    reports |= {report.path: report for report in fresh}
    visible = [reports[file.path] for file in files.visible]
    hidden = [reports[file.path] for file in files.hidden]
    return _build_report(request, files, visible, hidden, checked=len(missing))


def _render(request: CheckRequest, files: _Files) -> CheckRequest:
    """Check the Syncs that render or decrypt, and move the files that they render from `files.visible` to `hidden`.

    Return the request with the CRDs that they produce added. Nothing changes without such Syncs or a `render` callback.
    """
    ignored = {file.path for file in files.hidden} - files.unrendered
    paths = [
        path
        for path, syncs in files.syncs.items()
        if path not in ignored and any(s.renders or s.decrypts for s in syncs)
    ]
    if not paths or request.render is None:
        return request
    report = files.rendered = request.render(request, sorted(paths), sorted(files.crds))
    inputs = {file.path for file in files.visible if report.files.has(file.path, files.sync_paths)}.difference(paths)
    files.hidden += [file for file in files.visible if file.path in inputs]
    files.visible = [file for file in files.visible if file.path not in inputs]
    files.unrendered |= inputs
    files.problems = [problem for problem in files.problems if not report.files.explains(problem, files.sync_paths)]
    return replace(request, cluster_crds=(*report.crds, *request.cluster_crds))


def _build_report(
    request: CheckRequest, files: _Files, visible: Sequence[FileReport], hidden: Sequence[FileReport], *, checked: int
) -> CheckReport:
    data_files = tuple(report.path for report in visible if report.is_data)
    in_files = drop_template_problems(
        (problem for report in visible for problem in report.problems),
        data_files=data_files,
        read=lambda file: (request.root / file).read_bytes(),
    )
    problems = _add_cross_file_problems(request, visible, hidden, [*files.problems, *in_files], files)
    server_only = {name for report in visible for name in report.server_only}
    if files.rendered:
        server_only |= files.rendered.server_only
    return CheckReport(
        problems=sort_diagnostics(_add_sync_hint(problem, files.sync_paths) for problem in problems),
        files=len(visible) + len(files.unrendered),
        documents=sum(report.documents for report in visible) + len(files.rendered.objects if files.rendered else ()),
        checked=checked,
        hidden=tuple(file.path for file in files.hidden if file.path not in files.unrendered),
        server_only=(*_list_server_only(request), *sorted(server_only)),
        data_files=data_files,
        render_problems=files.rendered.problems if files.rendered else (),
        config_files=tuple(
            report.path for report in _filter_reports(visible, lambda node: node.id.kind in RESOLVED_KINDS)
        ),
        cabling_files=tuple(
            report.path for report in _filter_reports(visible, lambda node: describes_cabling(node.id))
        ),
    )


def _add_sync_hint(problem: Diagnostic, sync_paths: SyncPathIndex) -> Diagnostic:
    """Extend the hint of a diagnostic whose file is checked only because a Sync reads it despite an ignore file."""
    if (directory := sync_paths.unignored.get(problem.file)) is None:
        return problem
    return replace(
        problem, hint=f"{problem.advice}; a Sync has the path {directory} and only honors ignore files inside it"
    )


def _scan_files(request: CheckRequest, stored: StoredRun) -> _Files:
    files = _Files()
    root = request.root
    read = partial(read_entry, root=root)
    index_file = partial(_index_file, files, root, stored)
    entries = {
        item.path: item
        for directory in request.directories
        for item in scan_worktree(root, path=directory, excluded=request.excluded)
    }
    selection, files.sync_paths = select_per_sync(
        entries.values(), paths=request.directories, read=read, syncs_in=index_file
    )
    files.visible = list(selection.files)
    files.problems = list(selection.problems)
    files.hidden = [*selection.hidden, *selection.unrendered]
    files.unrendered = frozenset(item.path for item in selection.unrendered)
    if "" in request.directories:
        files.visible.extend(item for item in list_control_files(root) if item.path not in files.digests)
        files.problems.extend(filter(None, (check_path(link, read=read) for link in list_control_links(root))))
    for file in (*files.visible[len(selection.files) :], *files.hidden):
        index_file(file)
    return files


def _index_file(files: _Files, root: Path, stored: StoredRun, file: WorkFile) -> tuple[SyncPath, ...]:
    """Record a file's digest and whether it contains CRDs or Syncs, and return its Sync paths."""
    path = file.path
    digest = stored.get_digest(file.path, file.stamp)
    holds_crds = path in stored.crds
    syncs = stored.syncs.get(path)
    if not digest:
        data = read_entry(file, root=root)
        digest = digest_file(data)
        holds_crds = _CRD_MARKER in data
        if path not in stored.rows or stored.rows[path][1].digest != digest:
            syncs = (
                find_sync_paths(_load_documents(root, [path]))
                if all(marker in data for marker in _SYNC_MARKERS)
                else None
            )
    files.digests[path] = digest
    if holds_crds:
        files.crds.add(path)
    if syncs:
        files.syncs[path] = syncs
    return syncs or ()


def _compute_cache_key(request: CheckRequest, files: _Files) -> str:
    """Hash everything that a file's report depends on, other than the file's own content."""
    hidden = {file.path for file in files.hidden}
    parts: dict[str, object] = {
        "crds": {path: [files.digests[path], path in hidden] for path in files.crds},
        "cluster": [obj.get("spec") for obj in request.cluster_crds],
        "units": [files.sync_paths.syncs, files.sync_paths.unignored, sorted(files.sync_paths.decrypting)],
        "policies": [digest_file(path.read_bytes()) for path in request.policies],
        "cel": CEL_LIBRARY.is_installed,
        "params": request.params if request.policies else None,
        # The old version of a document may come from a file that was deleted.
        "accepted": [request.accepted.tree, sorted(files.digests)] if request.accepted is not None else None,
    }
    return hashlib.sha256(json.dumps(parts, sort_keys=True).encode()).hexdigest()


def _check(request: CheckRequest, paths: Sequence[str], files: _Files) -> list[FileReport]:
    # Importing the parser, schemas and CEL takes longer than a fully cached run.
    from gitops_ctl.documents.check.files import CheckInputs, check_files, load_crds, load_policies, to_crd_document  # noqa: PLC0415

    if request.prepare is not None:
        request.prepare()
    ignored = files.crds.intersection(file.path for file in files.hidden)
    inputs = CheckInputs(
        root=request.root,
        sync_paths=files.sync_paths,
        crds=load_crds(request.root, sorted(files.crds - ignored)),
        fallback_crds=(*load_crds(request.root, sorted(ignored)), *map(to_crd_document, request.cluster_crds)),
        policies=load_policies(request.policies),
        params=request.params,
        accepted=_build_old_versions(request.root, request.accepted.load(), files.sync_paths)
        if request.accepted
        else None,
    )
    return check_files(paths, inputs, processes=request.processes)


def _build_old_versions(root: Path, old: DocumentSet, sync_paths: SyncPathIndex) -> OldVersions:
    return OldVersions(
        (*old.documents, *old.duplicates),
        sync_paths=sync_paths.merge(old.sync_paths),
        exists=lambda file: os.path.lexists(f"{root}/{file}"),
    )


def _list_server_only(request: CheckRequest) -> tuple[str, ...]:
    if not request.policies:
        return ()
    from gitops_ctl.documents.check.files import load_policies  # noqa: PLC0415

    policies = load_policies(request.policies)  # first, because it reports a missing CEL library
    from gitops_ctl.documents.cel.admission_policy import compile_policies  # noqa: PLC0415

    return compile_policies(policies, params=request.params).server_only


def _add_cross_file_problems(
    request: CheckRequest,
    visible: Sequence[FileReport],
    hidden: Sequence[FileReport],
    problems: list[Diagnostic],
    files: _Files,
) -> list[Diagnostic]:
    """Return `problems` with those that span files: duplicates, missing references, cycles and set rules.

    If an object ID is declared more than once, each Sync's files are checked separately.
    """
    names = [node.id for report in visible for node in report.nodes]
    broken = {problem.object for report in visible for problem in report.problems if problem.object is not None}
    declared = frozenset(names)
    is_unique = len(declared) == len(names)
    declared |= broken | {node.id for report in hidden for node in report.nodes}
    declared = declared.union(files.rendered.objects) if files.rendered else declared
    for group in [visible] if is_unique else _group_by_sync(visible, files.sync_paths):
        # Most files have no references, so a duplicate ID is their only possible problem.
        suspects = _filter_reports(group, lambda node: bool(node.references)) if is_unique else group
        problems = _add_set_problems(
            request, group, [*problems, *_check_across_files(request.root, suspects, declared=declared)]
        )
    return problems


def _filter_reports(reports: Iterable[FileReport], predicate: Callable[[ReferenceNode], bool]) -> list[FileReport]:
    """Return the file reports, in order, that have at least one document for which `predicate` is true."""
    return list({report.path: report for report in reports for node in report.nodes if predicate(node)}.values())


def _group_by_sync(visible: Sequence[FileReport], sync_paths: SyncPathIndex) -> list[Sequence[FileReport]]:
    groups: dict[str, list[FileReport]] = {}
    for report in visible:
        groups.setdefault(sync_paths.get_outermost(report.path), []).append(report)
    return list(groups.values())


def _check_across_files(
    root: Path, visible: Sequence[FileReport], *, declared: frozenset[ObjectId]
) -> list[Diagnostic]:
    """Report duplicate declarations, missing references and dependency cycles."""
    # Identify nodes by index, because the items of a List share a line.
    first: dict[ObjectId, tuple[FileReport, int]] = {}
    diagnostics: list[tuple[FileReport, int, ObjectDiagnostic]] = []
    for report in visible:
        for index, node in enumerate(report.nodes):
            known, at = first.setdefault(node.id, (report, index))
            if known is not report or at != index:
                diagnostic = report_duplicate(node.id, file=report.path, first=(known.path, known.lines[at]))
                diagnostics.append((report, index, diagnostic))
    nodes = [report.nodes[index] for report, index in first.values()]
    diagnostics.extend((*first[name], diagnostic) for name, diagnostic in check_references(nodes, declared=declared))
    # Parse these files again: positions are needed only for diagnostics.
    loaded = {
        path: [item for item in _load_documents(root, [path]) if item.id.group_kind not in GIT_ONLY_KINDS]
        for path in {report.path for report, _, _ in diagnostics}
    }
    return [
        _locate_diagnostic(report, index, diagnostic, loaded[report.path]) for report, index, diagnostic in diagnostics
    ]


def _add_set_problems(
    request: CheckRequest, visible: Sequence[FileReport], problems: list[Diagnostic]
) -> list[Diagnostic]:
    """Return `problems` with the diagnostics of the rules that compare several documents, minus redundant ones.

    The files that those rules need are parsed again, even if cached.
    """
    sharing = _find_sharing(visible, request.shared_rule_kinds)
    first = _filter_reports(visible, lambda node: node.id.group_kind in request.set_rule_kinds or node.id in sharing)
    if not first:
        return problems
    if request.prepare is not None:
        request.prepare()
    from gitops_ctl.documents.rules.set_rules import drop_redundant, list_set_rules, validate_set  # noqa: PLC0415

    documents = _load_documents(request.root, [report.path for report in first])
    desired = frozenset(name for rule in list_set_rules() for name in rule.find_related(documents))
    others = [
        report.path for report in _filter_reports(visible, lambda node: node.id in desired) if report not in first
    ]
    set_problems = validate_set([*documents, *_load_documents(request.root, others)])
    return [*drop_redundant(problems, set_problems), *set_problems]


def _find_sharing(visible: Sequence[FileReport], kinds: frozenset[GroupKind]) -> set[ObjectId]:
    """Return the IDs of the documents of these kinds that refer to an object which is referred to more than once.

    References that only set an order do not count. Namespaces are ignored: a Sync may set them.
    """
    uses = [
        (node.id, (reference.target.kind, reference.target.name))
        for report in visible
        for node in report.nodes
        if node.references and node.id.group_kind in kinds
        for reference in node.references
        if not reference.orders
    ]
    counts = Counter(target for _, target in uses)
    return {name for name, target in uses if counts[target] > 1}


def _load_documents(root: Path, paths: Iterable[str]) -> list[Document]:
    from gitops_ctl.documents.loader import load  # noqa: PLC0415

    return [document for path in paths for document in load((root / path).read_bytes(), file=path).documents]


def _locate_diagnostic(
    report: FileReport, index: int, diagnostic: ObjectDiagnostic, documents: Sequence[Document]
) -> Diagnostic:
    name = report.nodes[index].id
    line = report.lines[index]
    if index < len(documents) and documents[index].id == name:
        return documents[index].to_diagnostic(diagnostic)
    return Diagnostic(
        diagnostic.code,
        diagnostic.message,
        report.path,
        line,
        1,
        pointer=diagnostic.pointer,
        hint=diagnostic.hint,
        object=name,
    )
