"""Checks the raw data of a repository, and that its resolved files are up to date."""

import posixpath
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.config.declared_cables import list_cables
from gitops_ctl.devices.config.validation.discovery import DiscoveredProject, Resolve, find_projects
from gitops_ctl.devices.config.validation.links import check_links
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.devices.consequences.cabling import Cable
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.export import find_stale_files, report_lost_source
from gitops_ctl.documents.nac.files import FilesWithout, ProjectFiles
from gitops_ctl.documents.nac.model import ProjectReport

MAX_STALE_DIAGNOSTICS: Final = 10
"""The most stale files that are named for one directory. One command fixes them all."""


def check_projects(
    files: ProjectFiles,
    *,
    documents: Sequence[Document],
    data_files: Collection[str],
    resolve: Resolve,
    needs_resolved_files: bool,
    accepted: Collection[Diagnostic] = (),
) -> list[ProjectReport]:
    """Validate each Network as Code project and check that its resolved files are current. Return one report each.

    Among `documents`, the CiscoDevices and the fleet policy tell how the devices are cabled. A project without any
    resolved file is an error if `needs_resolved_files`, and otherwise a warning: a repository that is still deployed by
    Terraform can be checked too. Invalid data is not compared with its resolved files, unless its errors are `accepted`.
    """
    reports = []
    cables = list_cables(documents)
    for discovered in find_projects(files, documents=documents, data_files=data_files, resolve=resolve):
        problems = tuple(_check_project(discovered, files, cables, accepted, needs_resolved_files=needs_resolved_files))
        paths = (
            *discovered.project.input_files,
            *discovered.unread_files,
            *(document.file for document in discovered.documents),
        )
        overrides = tuple(override for device in discovered.project.devices for override in device.overrides)
        reports.append(ProjectReport(paths, problems, overrides))
    return reports


def _check_project(
    discovered: DiscoveredProject,
    files: ProjectFiles,
    cables: Sequence[Cable],
    accepted: Collection[Diagnostic],
    *,
    needs_resolved_files: bool,
) -> Iterator[Diagnostic]:
    project = discovered.project
    root = discovered.project.root
    if lost := [problem for item in discovered.documents if (problem := report_lost_source(files, item.file, root))]:
        yield from _fold(lost)
        return
    resolved = replace(project, devices=tuple(item for item in project.devices if item.name not in project.unchanged))
    problems = validate_project(resolved)
    yield from problems
    for path in discovered.unread_files:
        message = f"the project in {root or '.'} does not read this file"
        hint = "move it into the project's data, or list it in .gitops-ctlignore"
        yield Diagnostic(ErrorCode.NAC_DATA_INVALID, message, path, hint=hint, severity="warning")
    errors = [problem for problem in problems if problem.is_error]
    if any(error not in accepted for error in errors):
        return
    if not errors:
        yield from check_links(project.devices, cables)
    others = FilesWithout(files, set(project.unchanged.values()))
    for directory in sorted({posixpath.dirname(document.file) for document in discovered.documents}):
        yield from _fold(find_stale_files(resolved, others, directory, discovered.documents))
    if project.devices and not discovered.documents:
        yield Diagnostic(
            ErrorCode.NAC_RESOLVED_STALE,
            "no resolved file was written from this data, so none of it reaches a device",
            *project.devices[0].origin,
            hint=f"run gitops-ctl nac resolve {root or '.'} --write DIR, with a DIR that a Sync reads",
            severity="error" if needs_resolved_files else "warning",
        )


def _fold(problems: Sequence[Diagnostic]) -> list[Diagnostic]:
    """Return the first MAX_STALE_DIAGNOSTICS problems. If there are more, the last one's message says how many."""
    shown = list(problems[:MAX_STALE_DIAGNOSTICS])
    if more := len(problems) - len(shown):
        shown[-1] = replace(shown[-1], message=f"{shown[-1].message}; {more} more files are not up to date")
    return shown
