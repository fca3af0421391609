"""The part of `gitops-ctl nac resolve` for the data of a network controller."""

import os
import sys
from pathlib import Path

from gitops_ctl.cli.nac.options import report_problems, show_path
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, format_json, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.nac.controllers.export import ExportTarget, list_managed_sections, plan_config_export
from gitops_ctl.documents.nac.controllers.resolve import MODULE_DEFAULTS, ResolvedDocument, list_origins
from gitops_ctl.documents.nac.export import ExportPlan, sort_keys
from gitops_ctl.documents.nac.files import DirectoryFiles, ProjectFiles
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.validation.project import (
    UNSUPPORTED_HINT,
    ControllerProject,
    load_controller_project,
)
from gitops_ctl.workflows.projects.controllers import add_documents
from gitops_ctl.workflows.projects.on_disk import OutputFiles, find_checkout, find_root


def load_project(path: Path, product: str, files: ProjectFiles | None = None) -> ControllerProject:
    """Resolve a network controller's Network as Code data, and print its problems. An error ends the command.

    `files` stand in for those on disk.
    """
    checkout = find_checkout(path)
    project = load_controller_project(files or DirectoryFiles(checkout), find_root(path), product, ADAPTERS)
    report_problems(project.document.problems, checkout)
    return project


def show_project(project: ControllerProject, path: Path, *, show: str | None, output: str | None) -> None:
    """Print a network controller's resolved data: the document or each value's origin, as `show` says.

    By default it prints a table of the top-level sections, and whether each is managed.
    """
    if show == "document":
        document = {project.document.product: sort_keys(project.document.sections)}
        sys.stdout.buffer.write((format_json(document) if output == "json" else format_yaml(document)).encode())
    else:
        result = _list_origins(project.document, find_checkout(path)) if show else _list_sections(project)
        write_result(result, form=OutputFormat(output or "table"))


def _list_sections(project: ControllerProject) -> CommandResult:
    document = project.document
    managed = list_managed_sections(document, project.model) if project.model else []
    aliases = {
        name: sorted({secret.key for secret in document.secrets if f"{secret.pointer}/".startswith(f"/{name}/")})
        for name in sorted(document.sections)
    }
    unsupported = [parse_pointer(item.pointer)[1:] for item in document.problems if item.hint == UNSUPPORTED_HINT]
    coverage = dict.fromkeys(managed, "full") | {path[0]: "partial" for path in unsupported}
    coverage |= {name: "none" for name in aliases if name not in managed or (name,) in unsupported}
    sections: list[JsonObject] = [
        {"name": name, "managed": name in managed, "coverage": coverage[name], "aliases": own}
        for name, own in aliases.items()
    ]
    rows = tuple(
        (name, "yes" if name in managed else "no", coverage[name], ",".join(own)) for name, own in aliases.items()
    )
    table = Table(("SECTION", "MANAGED", "COVERAGE", "ALIASES"), rows)
    return CommandResult("NacSections", {"product": document.product, "sections": sections}, table)


def _list_origins(document: ResolvedDocument, checkout: Path) -> CommandResult:
    rows = tuple(
        (pointer, origin.file if origin == MODULE_DEFAULTS else f"{show_path(checkout, origin.file)}:{origin.line}")
        for pointer, origin in list_origins(document.tree)
    )
    return CommandResult("NacOrigins", {"origins": dict(rows)}, Table(("VALUE", "ORIGIN"), rows))


def plan_export(  # noqa: PLR0913 - one for each option
    project: ControllerProject,
    path: Path,
    directory: Path,
    files: ProjectFiles | None,
    *,
    namespace: str,
    controller: str,
    name: str,
) -> ExportPlan:
    """Return the file changes that would write a project's NetworkControllerConfig into `directory`."""
    if project.model is None:
        message = f"no adapter manages {project.document.product}, so there is no NetworkControllerConfig to write"
        raise Refused(message, code=ErrorCode.USAGE, hint="`--show document` prints the resolved data")
    checkout = find_checkout(path)
    target = ExportTarget(
        os.path.relpath(directory, checkout),
        Path(os.path.relpath(path.resolve(), directory)).as_posix(),
        has_moved=lambda source: not os.path.exists(directory / source),
        namespace=namespace,
        controller=controller,
        name=name,
    )
    plan = plan_config_export(project.document, project.model, files or OutputFiles(checkout, directory), target)
    add_documents(plan)
    return plan
