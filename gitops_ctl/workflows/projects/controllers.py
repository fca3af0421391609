"""Plans the update of a network controller's resolved file, in the same form as that of the devices' files."""

import posixpath
from collections.abc import Collection, Iterable

from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.nac.controllers.export import KIND, ExportTarget, list_left_out_sections, plan_config_export
from gitops_ctl.documents.nac.export import ExportPlan, find_source, report_lost_source
from gitops_ctl.documents.nac.files import EditedFiles, ProjectFiles
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.validation.project import load_controller_project
from gitops_ctl.network_controllers.validation.repository import find_product
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate
from gitops_ctl.workflows.projects.resolve_cache import KnownFile
from gitops_ctl.workflows.projects.stale import is_in_repository
from gitops_ctl.workflows.projects.trees import ResolveTarget


def plan_controller_updates(
    files: ProjectFiles, configs: Iterable[Document], *, enforced: Collection[str] | None = None
) -> list[DirectoryUpdate]:
    """Return the changes that bring the resolved `configs` up to date with their data. Nothing is written.

    The problems of an update are only errors; `check` reports the warnings. A config whose data is outside the
    repository is left out.

    Args:
        enforced: the configs that get `mode: apply`. Empty means all, and None means none.
    """
    updates = []
    for config in configs:
        root = find_source(config.file, config.tree, kinds=(KIND,))
        if root is not None and is_in_repository(root):
            enforces = enforced is not None and (not enforced or config.id.name in enforced)
            updates.append(_plan_update(files, config, root, enforces=enforces))
    return updates


def _plan_update(files: ProjectFiles, resolved: Document, root: str, *, enforces: bool) -> DirectoryUpdate:
    target = ResolveTarget(root, posixpath.dirname(resolved.file))
    if lost := report_lost_source(files, resolved.file, root):
        return DirectoryUpdate(target, ResolvedProject(root), (lost,), ExportPlan())

    product = find_product(files, resolved, root)
    loaded = load_controller_project(files, root, product, ADAPTERS, list_left_out_sections(resolved.tree, product))
    project = ResolvedProject(root, input_files=loaded.document.input_files)
    errors = tuple(problem for problem in loaded.document.problems if problem.is_error)
    if errors or loaded.model is None:
        return DirectoryUpdate(target, project, errors, ExportPlan())

    applies = get_str(resolved.tree, "spec", "mode") == "apply"
    if enforces and not applies:
        applies = True
        files = replace_settings(files, resolved.file, resolved.tree, {"mode": "apply"})
    plan = plan_config_export(loaded.document, loaded.model, files, ExportTarget(target.directory, target.source))
    add_documents(plan)
    file = KnownFile(resolved.file, "", resolved.id.name, "revert" if applies else "report", KIND)
    return DirectoryUpdate(target, project, tuple(plan.problems), plan, (file,))


def replace_settings(files: ProjectFiles, path: str, config: JsonObject, settings: JsonObject) -> ProjectFiles:
    """Return `files` in which the config at `path` has these fields in its spec, and has to be resolved again."""
    # Without this mark of a resolved document, the file differs from what the data resolves to.
    model_source = {**get_object(config, "spec", "modelSource"), "resolved": False}
    spec = {**get_object(config, "spec"), **settings, "modelSource": model_source}
    return EditedFiles(files, {path: format_yaml({**config, "spec": spec}).encode()})


def add_documents(plan: ExportPlan) -> None:
    """Add the configs that `plan` writes to its `documents`, so that a later hand edit can be told from them."""
    for path, data in (plan.created | plan.changed).items():
        plan.documents.update((item.id.name, (path, item.tree)) for item in load(data, file=path).documents)
