"""Resolve a Network as Code project into one configuration per device, and plan the update of its resolved files.

An update first tries to resolve only some devices: those whose inputs changed since the cached result, and those whose
file is no longer as it was written. If that cannot give the result of a full resolve, for example because a file would
be created or removed, it starts again with all devices. Only a result without errors is cached.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.config.explain.deleted_record import record_deleted_values
from gitops_ctl.devices.config.validation.products import load_product_model
from gitops_ctl.devices.config.validation.project import ProjectFinding, describe_findings, list_findings
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.export import ExportOptions, ExportPlan, plan_export
from gitops_ctl.documents.nac.files import FilesWithout, ProjectFiles
from gitops_ctl.documents.nac.incremental import ChangedDevices, InputDigests, compute_digest
from gitops_ctl.documents.nac.model import Override, ResolvedProject
from gitops_ctl.documents.nac.overrides import list_files
from gitops_ctl.documents.nac.resolve import DeviceSelection, resolve_project
from gitops_ctl.workflows.projects.resolve_cache import (
    KnownFile,
    KnownResult,
    ResolveCache,
    digest_resolved_file,
    is_file_intact,
)
from gitops_ctl.workflows.projects.trees import ResolveTarget

_SECRET_REFS: Final = b"\n  secretRefs:\n"


def resolve_files(files: ProjectFiles, root: str, *, selection: DeviceSelection | None = None) -> ResolvedProject:
    """Resolve the Network as Code project at `root` into a configuration per device, using the drivers' models.

    `selection` limits it to some devices. All commands share this function, so that they agree on the result.
    """
    # The nodes form no cycles, and looking for some takes a third of the time of a large project.
    with pause_gc():
        return resolve_project(files, root, load_model=load_product_model, selection=selection)


@dataclass(frozen=True, slots=True)
class DirectoryUpdate:
    """What `nac resolve` would do in one directory.

    Attributes:
        project: has only the devices that had to be resolved.
        problems: of the shared data and of those devices. If one is an error, nothing may be written.
        plan: for those devices; empty if the data cannot be resolved.
        files: the file of every device after the update; empty if there is an error.
        overrides: the values that lose to others, also on devices that an earlier run has resolved.
        findings: those of `problems` that are about the configuration of a device.
    """

    target: ResolveTarget
    project: ResolvedProject
    problems: tuple[Diagnostic, ...]
    plan: ExportPlan
    files: tuple[KnownFile, ...] = ()
    overrides: tuple[Override, ...] = ()
    findings: tuple[ProjectFinding, ...] = ()

    @property
    def is_for_controller(self) -> bool:
        """True for the resolved file of a network controller. Its `project` has only the input files."""
        return any(file.kind == "NetworkControllerConfig" for file in self.files)


def plan_update(
    files: ProjectFiles,
    target: ResolveTarget,
    cache: ResolveCache,
    options: ExportOptions = ExportOptions(),
    *,
    uncommitted: Collection[str] = (),
    documents: Sequence[Document] = (),
) -> DirectoryUpdate:
    """Return the changes that bring the resolved files of a project up to date, and update `cache`. Nothing is written.

    The changes are those of a full resolve, whatever `cache` holds. Of `options`, only `enforces` may be set.
    The cache has no warnings, so the devices of the `uncommitted` files are resolved in any case.
    `documents` are resolved files that need not be parsed again.
    """
    key = target.cache_key
    plan = partial(
        _plan_changed,
        files,
        target,
        options=options,
        uncommitted=uncommitted,
        documents=documents,
        validates=cache.validates,
    )
    result = plan(cache.results.get(key, KnownResult())) or plan(KnownResult())
    assert result is not None  # without an earlier result, all devices are resolved
    update, known = result
    if known is not None:
        cache.results[key] = known
    return update


def _plan_changed(  # noqa: PLR0913 - the arguments of `plan_update`
    files: ProjectFiles,
    target: ResolveTarget,
    known: KnownResult,
    *,
    options: ExportOptions,
    uncommitted: Collection[str],
    documents: Sequence[Document],
    validates: bool,
) -> tuple[DirectoryUpdate, KnownResult | None] | None:
    """Plan the update by resolving only the devices that changed since `known`.

    Return the update and the new cache entry, which is None after an error. Return None if all devices must be
    resolved.
    """
    edited = {name for path, summary in known.inputs.files.items() if path in uncommitted for name in summary.devices}
    intact = {
        name: file
        for name, file in known.files.items()
        if name not in edited
        and file.path not in uncommitted
        and is_file_intact(files, file)
        and (file.drift_policy == "revert" or not options.enforces(file.name, file.drift_policy))
    }
    selection = ChangedDevices(known.inputs, also=known.files.keys() - intact.keys())
    project = resolve_files(files, target.root, selection=selection)
    if not selection.is_valid:
        return None
    if project.has_errors:
        return DirectoryUpdate(target, project, project.problems, ExportPlan()), None
    kept = {name: file for name, file in intact.items() if not selection.includes(name)}
    plan = plan_export(
        project,
        FilesWithout(files, {file.path for file in kept.values()}),
        target.directory,
        source=target.source,
        options=replace(options, record=record_deleted_values),
        documents=documents,
    )
    # A new file takes its namespace from the others, and a first secret its Secret. A surplus file may be a copy.
    gains_secret = any(
        _SECRET_REFS in data and _SECRET_REFS not in files.read_file(path) for path, data in plan.changed.items()
    )
    if kept and (plan.created or plan.removed or plan.problems or gains_secret):
        return None
    findings = tuple(list_findings(project)) if validates else ()
    problems = (*describe_findings(project, findings), *plan.problems)
    if any(problem.is_error for problem in problems):
        return DirectoryUpdate(target, project, problems, plan), None
    digests = selection.build_digests()
    overrides = tuple(_list_overrides(project, known, kept, digests))
    kept.update(describe_files(files, plan))
    update = DirectoryUpdate(target, project, problems, plan, tuple(kept.values()), overrides, findings)
    return update, KnownResult(digests, kept, overrides)


def _list_overrides(
    project: ResolvedProject, known: KnownResult, kept: Collection[str], digests: InputDigests
) -> Iterator[Override]:
    """Yield the overrides of the resolved devices, and those of the `kept` devices whose lines cannot have moved."""
    for device in project.devices:
        yield from device.overrides

    edited = {path for path, summary in known.inputs.files.items() if digests.files.get(path) != summary}
    for override in known.overrides:
        if override.device in kept and edited.isdisjoint(list_files([override])):
            yield override


def describe_files(files: ProjectFiles, plan: ExportPlan) -> Iterator[tuple[str, KnownFile]]:
    """Yield the name of each device of a plan, with its file as it is once the plan is written."""
    written = plan.created | plan.changed
    for name, (path, obj) in plan.documents.items():
        digest = compute_digest(written[path]) if path in written else digest_resolved_file(files, path)
        policy = get_str(obj, "spec", "driftPolicy")
        yield name, KnownFile(path, digest, get_str(obj, "metadata", "name"), policy, get_str(obj, "kind"))
