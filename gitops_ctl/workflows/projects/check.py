"""Checks the Network as Code projects of a repository, for devices and for controllers."""

import posixpath
from collections.abc import Collection, Sequence

from gitops_ctl.devices.config.validation.discovery import Resolve
from gitops_ctl.devices.config.validation.repository import check_projects
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.controllers.products import select_device_files
from gitops_ctl.documents.nac.export import format_resolve_command
from gitops_ctl.documents.nac.files import ProjectFiles, RecordingFiles
from gitops_ctl.documents.nac.model import ProjectReport
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.validation.repository import check_controller_projects, check_resolved_file
from gitops_ctl.workflows.projects.resolve import resolve_files


def check_all_projects(
    files: ProjectFiles,
    *,
    documents: Sequence[Document],
    data_files: Collection[str],
    needs_resolved_files: bool,
    resolve: Resolve = resolve_files,
    accepted: Collection[Diagnostic] = (),
) -> list[ProjectReport]:
    """Validate every Network as Code project of devices or controllers, and return a report for each.

    `documents` must include every resolved file. With `needs_resolved_files`, a project without any is an error.
    The `accepted` errors of devices hide no stale file.
    """
    files = RecordingFiles(files)
    controllers = check_controller_projects(
        files, documents=documents, data_files=data_files, adapters=ADAPTERS, needs_resolved_files=needs_resolved_files
    )
    devices = check_projects(
        files,
        documents=documents,
        data_files=select_device_files(files, data_files),
        resolve=resolve,
        accepted=accepted,
        needs_resolved_files=needs_resolved_files,
    )
    return [*devices, *controllers]


def check_controller_file(files: ProjectFiles, document: Document, root: str) -> tuple[Sequence[Diagnostic], str]:
    """Check a resolved NetworkControllerConfig against the data of the project at `root`.

    Return the diagnostics, and the command that regenerates the file.
    """
    report, product = check_resolved_file(files, document, root, ADAPTERS)
    command = format_resolve_command(root, posixpath.dirname(document.file))
    return report.problems, f"{command} --product {product}" if product else command
