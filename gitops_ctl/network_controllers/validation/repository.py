"""Checks a repository's Network as Code data for controllers, and that the configs resolved from it are current."""

import posixpath
from collections.abc import Collection, Iterable, Iterator, Sequence

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import CONTROLLER_PRODUCTS, KIND_BY_PRODUCT
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.controllers.export import KIND, ExportTarget, list_left_out_sections, plan_config_export
from gitops_ctl.documents.nac.controllers.products import list_file_products, list_products
from gitops_ctl.documents.nac.export import find_source, report_lost_source
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import ProjectReport
from gitops_ctl.documents.nac.terraform import guess_root
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry
from gitops_ctl.network_controllers.validation.project import ControllerProject, load_controller_project


def check_controller_projects(
    files: ProjectFiles,
    *,
    documents: Iterable[Document],
    data_files: Collection[str],
    adapters: AdapterRegistry,
    needs_resolved_files: bool,
) -> list[ProjectReport]:
    """Return a report for each project that a resolved NetworkControllerConfig names, and for other controller data.

    Data without a resolved file is a warning. With `needs_resolved_files` it is an error, unless no adapter manages the
    product or the project also has device data.
    """
    reports = []
    checked: set[tuple[str, str]] = set()
    for document in documents:
        root = find_source(document.file, document.tree, kinds=(KIND,))
        if root is not None:
            report, product = check_resolved_file(files, document, root, adapters)
            reports.append(report)
            checked.update((path, product) for path in report.files)
    directories = {posixpath.dirname(path) for path in data_files}
    for path in sorted(data_files):
        for product in sorted(list_file_products(files, path) - KIND_BY_PRODUCT.keys()):
            if (path, product) not in checked:
                root = guess_root(files, path, directories)
                report = _check_unresolved_data(files, root, product, path, adapters, is_error=needs_resolved_files)
                reports.append(report)
                checked.update((name, product) for name in report.files)
    return reports


def check_resolved_file(
    files: ProjectFiles, resolved: Document, root: str, adapters: AdapterRegistry
) -> tuple[ProjectReport, str]:
    """Validate the project at `root`, and check that the `resolved` config still equals what it resolves to.

    Return the report and the product's name, which is empty if the project is missing.
    """
    if lost := report_lost_source(files, resolved.file, root):
        return ProjectReport((resolved.file,), (lost,)), ""
    product = find_product(files, resolved, root)
    project = load_controller_project(files, root, product, adapters, list_left_out_sections(resolved.tree, product))
    problems = (*project.document.problems, *_find_stale_file(files, project, resolved))
    return ProjectReport((*project.document.input_files, resolved.file), problems), product


def find_product(files: ProjectFiles, resolved: Document, root: str) -> str:
    """Return the top-level key of the data that the config `resolved` has, or else that of the project at `root`."""
    inline = get_object(resolved.tree, "spec", "source", "inline")
    product = next((key for key in inline if key in CONTROLLER_PRODUCTS), None)
    return product or next(
        (key for key in list_products(files, root) if key in CONTROLLER_PRODUCTS), CONTROLLER_PRODUCTS[0]
    )


def _find_stale_file(files: ProjectFiles, project: ControllerProject, resolved: Document) -> Iterator[Diagnostic]:
    document = project.document
    directory = posixpath.dirname(resolved.file)
    if document.has_errors or project.model is None:
        return
    target = ExportTarget(directory, posixpath.relpath(f"/{document.root}", f"/{directory}"))
    plan = plan_config_export(document, project.model, files, target)
    yield from plan.problems
    if not plan.problems and resolved.file not in plan.unchanged:
        hint = f"run `{_format_command(document.root, document.product, directory or '.')}` and commit the result"
        message = "the file differs from what the raw data resolves to"
        yield Diagnostic(ErrorCode.NAC_RESOLVED_STALE, message, resolved.file, hint=hint)


def _check_unresolved_data(
    files: ProjectFiles, root: str, product: str, path: str, adapters: AdapterRegistry, *, is_error: bool
) -> ProjectReport:
    project = load_controller_project(files, root, product, adapters)
    document = project.document
    paths = (path, *document.input_files)
    # Next to device data, the controller's part may still be deployed by Terraform.
    is_beside_devices = not KIND_BY_PRODUCT.keys().isdisjoint(list_products(files, root))
    problems: Sequence[Diagnostic] = () if is_beside_devices else document.problems
    if document.has_errors and problems:
        return ProjectReport(paths, tuple(problems))
    if project.model is None:
        message = f"no adapter manages {product}, so this data reaches no controller"
        hint = "deploy it with its own tool"
    else:
        message = f"no resolved file was written from the {product} data in this file, so it reaches no controller"
        command = _format_command(root, product, "DIR")
        hint = f"run `gitops-ctl onboard NAME=URL`, or `{command}` with a DIR that a Sync reads"
    is_error = is_error and project.model is not None and not is_beside_devices
    missing = Diagnostic(
        ErrorCode.NAC_RESOLVED_STALE, message, path, hint=hint, severity="error" if is_error else "warning"
    )
    return ProjectReport(paths, (*problems, missing))


def _format_command(root: str, product: str, directory: str) -> str:
    return f"gitops-ctl nac resolve {root or '.'} --product {product} --write {directory}"
