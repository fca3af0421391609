"""Checks a checkout: finds the files, takes over what is known, checks the rest, and then what lies between the files.

Only what is needed to find out that nothing changed is imported at the start; parser, schemas and policies come with the
first file that has to be read.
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
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.documents.checkcache import CheckCache, StoredRun, digest_of, program_key
from gitops_ctl.documents.filereport import FileReport
from gitops_ctl.documents.nacdata import drop_template_problems
from gitops_ctl.documents.problem import Problem, in_reading_order
from gitops_ctl.documents.references import Node, check_references
from gitops_ctl.documents.shape import GIT_ONLY_KINDS, Flaw
from gitops_ctl.documents.tree import path_problem
from gitops_ctl.documents.units import OldVersions, SyncPath, Units, declared_twice, select_as_syncs, sync_paths
from gitops_ctl.documents.worktree import WorkFile, bytes_of, control_files, control_links, scan

if TYPE_CHECKING:
    from gitops_ctl.documents.collection import DocumentSet
    from gitops_ctl.documents.loader import Document

_CRD_MARK: Final = b"CustomResourceDefinition"
_SYNC_MARKS: Final = (b"Sync", b"sourceRef")


@dataclass(frozen=True, slots=True)
class Accepted:
    """The version that policies see as `oldObject`: its id, and its objects when they are asked for."""

    tree: str
    load: Callable[[], "DocumentSet"]


@dataclass(frozen=True, slots=True)
class CheckRequest:
    """What to check.

    Attributes:
        root: of the repository; paths in findings are relative to it.
        folders: below the root, `/`-separated; the empty string is the root itself.
        without: paths of files and folders that are not looked at.
        policies: files with admission policies.
        params: parameter objects that are known without a server, by the name of their policy.
        cluster_crds: CustomResourceDefinitions of a cluster; each counts where the repository has none of its name.
        processes: how many at most; None for one per core.
        prepare: called before the first file is checked; registers the rules of higher rooms.
        about: kinds that rules between documents begin with; files without them are not read for such rules.
        about_shared: the same for kinds whose rules only compare documents that refer to the same object.
    """

    root: Path
    folders: tuple[str, ...] = ("",)
    without: frozenset[str] = frozenset()
    policies: tuple[Path, ...] = ()
    params: Mapping[str, JsonObject] = field(default_factory=dict)
    cluster_crds: tuple[JsonObject, ...] = ()
    accepted: Accepted | None = None
    processes: int | None = None
    prepare: Callable[[], None] | None = None
    about: frozenset[GroupKind] = frozenset()
    about_shared: frozenset[GroupKind] = frozenset()


@dataclass(frozen=True, slots=True)
class CheckReport:
    """What was found.  `checked` counts the files that had to be read by the parser; the rest was known."""

    problems: tuple[Problem, ...]
    files: int
    documents: int
    checked: int
    hidden: tuple[str, ...] = ()
    server_only: tuple[str, ...] = ()
    data_files: tuple[str, ...] = ()
    """Files with raw Network as Code data."""
    config_files: tuple[str, ...] = ()
    """Files that declare an IOSXEConfig."""


@dataclass(slots=True)
class _Files:
    """The files of a run.

    Attributes:
        hidden: read for the objects they declare; their findings do not count.
        unrendered: those of `hidden` that are input of a renderer, not ignored.
        digests: of all files, by path.
        crds, syncs: the files that hold CustomResourceDefinitions, and Syncs.
    """

    shown: list[WorkFile] = field(default_factory=list)
    hidden: list[WorkFile] = field(default_factory=list)
    unrendered: frozenset[str] = frozenset()
    problems: list[Problem] = field(default_factory=list)
    units: Units = field(default_factory=Units)
    digests: dict[str, str] = field(default_factory=dict)
    crds: set[str] = field(default_factory=set)
    syncs: dict[str, tuple[SyncPath, ...]] = field(default_factory=dict)


def check_repository(request: CheckRequest, *, cache: CheckCache | None = None) -> CheckReport:
    """Check everything below the folders of the request.

    Raises:
        OSError: a file or folder cannot be read.
        Refused: a policy cannot be read or compiled.
    """
    now_ns = cache.now_ns() if cache is not None else 0
    program, stored = program_key(), cache.load() if cache is not None else StoredRun()
    if stored.program != program:
        stored = StoredRun()
    files = _find(request, stored)
    stamps = {file.path: file.stamp for file in (*files.shown, *files.hidden)}
    key = _key(request, files)
    known = {path: stored.report_of(path, digest, key=key, now_ns=now_ns) for path, digest in files.digests.items()}
    missing = [path for path, report in known.items() if report is None]
    reports = {path: report for path, report in known.items() if report is not None}
    fresh = _check(request, missing, files) if missing else []
    if cache is not None and (missing or {path: row[0] for path, row in stored.rows.items()} != stamps):
        made = {report.path: report.to_row() for report in fresh}
        rows = {path: (stamp, made.get(path) or stored.rows[path][1]) for path, stamp in stamps.items()}
        ends = {path: end for path, end in stored.ends_ns.items() if path in reports}
        ends |= {one.path: now_ns + one.lasts_s * 10**9 for one in fresh if one.lasts_s is not None}
        cache.save(StoredRun(program, key, rows, frozenset(files.crds), now_ns, files.syncs, ends))
    reports |= {report.path: report for report in fresh}
    shown = [reports[file.path] for file in files.shown]
    hidden = [reports[file.path] for file in files.hidden]
    return _build_report(request, files, shown, hidden, checked=len(missing))


def _build_report(
    request: CheckRequest, files: _Files, shown: Sequence[FileReport], hidden: Sequence[FileReport], *, checked: int
) -> CheckReport:
    data_files = tuple(report.path for report in shown if report.is_data)
    in_files = drop_template_problems(
        (problem for report in shown for problem in report.problems),
        data_files=data_files,
        read=lambda file: (request.root / file).read_bytes(),
    )
    problems = _with_between(request, shown, hidden, [*files.problems, *in_files], files.units)
    return CheckReport(
        problems=in_reading_order(_with_reader(one, files.units) for one in problems),
        files=len(shown) + len(files.unrendered),
        documents=sum(report.documents for report in shown),
        checked=checked,
        hidden=tuple(file.path for file in files.hidden if file.path not in files.unrendered),
        server_only=(*_server_only(request), *sorted({name for one in shown for name in one.server_only})),
        data_files=data_files,
        config_files=tuple(report.path for report in _having(shown, lambda node: node.id.kind == "IOSXEConfig")),
    )


def _with_reader(problem: Problem, units: Units) -> Problem:
    """Of a file that is ignored from above: whoever reads the finding believes that nobody reads the file."""
    if (folder := units.apart.get(problem.file)) is None:
        return problem
    return replace(problem, hint=f"{problem.advice}; a Sync has the path {folder}, and sees only ignore files in there")


def _find(request: CheckRequest, stored: StoredRun) -> _Files:
    found, root = _Files(), request.root
    read, note = partial(bytes_of, root=root), partial(_note, found, root, stored)
    entries = {one.path: one for folder in request.folders for one in scan(root, path=folder, without=request.without)}
    chosen, found.units = select_as_syncs(entries.values(), paths=request.folders, read=read, syncs_in=note)
    found.shown, found.problems = list(chosen.files), list(chosen.problems)
    found.hidden, found.unrendered = (
        [*chosen.hidden, *chosen.unrendered],
        frozenset(one.path for one in chosen.unrendered),
    )
    if "" in request.folders:
        found.shown.extend(one for one in control_files(root) if one.path not in found.digests)
        found.problems.extend(filter(None, (path_problem(link, read=read) for link in control_links(root))))
    for file in (*found.shown[len(chosen.files) :], *found.hidden):
        note(file)
    return found


def _note(found: _Files, root: Path, stored: StoredRun, file: WorkFile) -> tuple[SyncPath, ...]:
    """Take down the digest of a file, and what it holds that others are checked with; gives its Syncs."""
    path, digest = file.path, stored.digest_of(file.path, file.stamp)
    holds_crds, syncs = path in stored.crds, stored.syncs.get(path)
    if not digest:
        data = bytes_of(file, root=root)
        digest, holds_crds = digest_of(data), _CRD_MARK in data
        if path not in stored.rows or stored.rows[path][1].digest != digest:
            syncs = sync_paths(_documents(root, [path])) if all(mark in data for mark in _SYNC_MARKS) else None
    found.digests[path] = digest
    if holds_crds:
        found.crds.add(path)
    if syncs:
        found.syncs[path] = syncs
    return syncs or ()


def _key(request: CheckRequest, files: _Files) -> str:
    """Of everything besides its own bytes that the report of a file depends on."""
    hidden = {file.path for file in files.hidden}
    parts: dict[str, object] = {
        "crds": {path: [files.digests[path], path in hidden] for path in files.crds},
        "cluster": [tree.get("spec") for tree in request.cluster_crds],
        "units": [files.units.syncs, files.units.apart],
        "policies": [digest_of(path.read_bytes()) for path in request.policies],
        "params": request.params if request.policies else None,
        # The old version of a document may be that of a file which is gone.
        "accepted": [request.accepted.tree, sorted(files.digests)] if request.accepted is not None else None,
    }
    return hashlib.sha256(json.dumps(parts, sort_keys=True).encode()).hexdigest()


def _check(request: CheckRequest, paths: Sequence[str], files: _Files) -> list[FileReport]:
    # Parser, schemas and CEL take longer to import than a run takes that finds everything known.
    from gitops_ctl.documents.filecheck import CheckInputs, check_files, crds_in, policies_in, served_crd  # noqa: PLC0415

    if request.prepare is not None:
        request.prepare()
    ignored = files.crds.intersection(file.path for file in files.hidden)
    inputs = CheckInputs(
        root=request.root,
        units=files.units,
        crds=crds_in(request.root, sorted(files.crds - ignored)),
        spare_crds=(*crds_in(request.root, sorted(ignored)), *map(served_crd, request.cluster_crds)),
        policies=policies_in(request.policies),
        params=request.params,
        accepted=_old_versions(request.root, request.accepted.load(), files.units) if request.accepted else None,
    )
    return check_files(paths, inputs, processes=request.processes)


def _old_versions(root: Path, old: "DocumentSet", units: Units) -> OldVersions:
    return OldVersions(
        (*old.documents, *old.twins),
        units=units.joined(old.units),
        exists=lambda file: os.path.lexists(f"{root}/{file}"),
    )


def _server_only(request: CheckRequest) -> tuple[str, ...]:
    if not request.policies:
        return ()
    from gitops_ctl.documents.filecheck import policies_in  # noqa: PLC0415
    from gitops_ctl.documents.policy import compile_policies  # noqa: PLC0415

    return compile_policies(policies_in(request.policies), params=request.params).server_only


def _with_between(
    request: CheckRequest, shown: Sequence[FileReport], hidden: Sequence[FileReport], found: list[Problem], units: Units
) -> list[Problem]:
    """With what is wrong between documents; unit by unit where an identity is declared more than once."""
    names = [node.id for report in shown for node in report.nodes]
    broken = {problem.object for report in shown for problem in report.problems if problem.object is not None}
    declared = frozenset(names)
    is_unique = len(declared) == len(names)
    declared |= broken | {node.id for report in hidden for node in report.nodes}
    for unit in [shown] if is_unique else _by_unit(shown, units):
        # Most files refer to nothing, and then only an identity that is there twice could be wrong with them.
        suspects = _having(unit, lambda node: bool(node.references)) if is_unique else unit
        found = _with_set(request, unit, [*found, *_between(request.root, suspects, declared=declared)])
    return found


def _having(reports: Iterable[FileReport], fits: Callable[[Node], bool]) -> list[FileReport]:
    """The files with such a document, in their order; one loop, not one for each of ten thousand files."""
    return list({report.path: report for report in reports for node in report.nodes if fits(node)}.values())


def _by_unit(shown: Sequence[FileReport], units: Units) -> list[Sequence[FileReport]]:
    found: dict[str, list[FileReport]] = {}
    for report in shown:
        found.setdefault(units.of(report.path), []).append(report)
    return list(found.values())


def _between(root: Path, shown: Sequence[FileReport], *, declared: frozenset[ObjectId]) -> list[Problem]:
    """Objects that are declared twice, references and circles."""
    # By their place among the nodes of a file: the entries of a List share their line.
    first: dict[ObjectId, tuple[FileReport, int]] = {}
    flaws: list[tuple[FileReport, int, Flaw]] = []
    for report in shown:
        for place, node in enumerate(report.nodes):
            known, at = first.setdefault(node.id, (report, place))
            if known is not report or at != place:
                flaw = declared_twice(node.id, file=report.path, first=(known.path, known.lines[at]))
                flaws.append((report, place, flaw))
    nodes = [report.nodes[place] for report, place in first.values()]
    flaws.extend((*first[name], flaw) for name, flaw in check_references(nodes, declared=declared))
    # The files are read once more: places are only needed for what is wrong.
    loaded = {
        path: [one for one in _documents(root, [path]) if one.id.group_kind not in GIT_ONLY_KINDS]
        for path in {report.path for report, _, _ in flaws}
    }
    return [_placed(report, place, flaw, loaded[report.path]) for report, place, flaw in flaws]


def _with_set(request: CheckRequest, shown: Sequence[FileReport], found: list[Problem]) -> list[Problem]:
    """With what the rules between documents say; the files that they look at are read once more, whatever is known of them."""
    sharing = _find_sharing(shown, request.about_shared)
    first = _having(shown, lambda node: node.id.group_kind in request.about or node.id in sharing)
    if not first:
        return found
    if request.prepare is not None:
        request.prepare()
    from gitops_ctl.documents.setrules import judge_set, set_rules, without_echoes  # noqa: PLC0415

    documents = _documents(request.root, [report.path for report in first])
    wanted = frozenset(name for rule in set_rules() for name in rule.others(documents))
    others = [report.path for report in _having(shown, lambda node: node.id in wanted) if report not in first]
    said = judge_set([*documents, *_documents(request.root, others)])
    return [*without_echoes(found, said), *said]


def _find_sharing(shown: Sequence[FileReport], kinds: frozenset[GroupKind]) -> set[ObjectId]:
    """Documents of these kinds that refer to the same object as another one; a Sync may supply the namespace."""
    uses = [
        (node.id, (reference.target.kind, reference.target.name))
        for report in shown
        for node in report.nodes
        if node.references and node.id.group_kind in kinds
        for reference in node.references
        if not reference.orders
    ]
    counts = Counter(target for _, target in uses)
    return {name for name, target in uses if counts[target] > 1}


def _documents(root: Path, paths: Iterable[str]) -> list["Document"]:
    from gitops_ctl.documents.loader import load  # noqa: PLC0415

    return [document for path in paths for document in load((root / path).read_bytes(), file=path).documents]


def _placed(report: FileReport, place: int, flaw: Flaw, documents: Sequence["Document"]) -> Problem:
    name, line = report.nodes[place].id, report.lines[place]
    if place < len(documents) and documents[place].id == name:
        return documents[place].problem(flaw)
    return Problem(flaw.code, flaw.message, report.path, line, 1, pointer=flaw.pointer, hint=flaw.hint, object=name)
