"""Limits the check of an edit to the devices that it can alter, where that finds the same new problems as a full check."""

import posixpath
from collections.abc import Sequence, Set
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from gitops_ctl.core.json_value import get_object
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import Node, Origin, ResolvedDevice, ResolvedProject
from gitops_ctl.workflows.projects.named_devices import resolve_changed
from gitops_ctl.workflows.projects.resolve import plan_update
from gitops_ctl.workflows.projects.resolve_cache import KnownResult, ResolveCache
from gitops_ctl.workflows.projects.trees import ResolveTarget

_MAX_SINGLE_RESOLVES: Final = 3


@dataclass(frozen=True, slots=True)
class EditedProject:
    """A project before and after an edit of the paths `edited`. `documents` are its resolved files after the edit."""

    root: str
    before: ProjectFiles
    after: ProjectFiles
    edited: Set[str]
    documents: Sequence[Document]


@dataclass(frozen=True, slots=True)
class EditedDevices:
    """The devices of a project that an edit can alter, by their `names` in the data. `known` is from before it."""

    project: EditedProject
    known: KnownResult
    names: Set[str]

    def resolve(self, files: ProjectFiles) -> ResolvedProject:
        """Return these devices, and any other whose data in `files` is not as it was before the edit."""
        return resolve_changed(files, self.project.root, self.known, also=self.names)[0]

    def resolve_with_others(self, files: ProjectFiles) -> ResolvedProject:
        """Return all devices. Those that `resolve` leaves out are read from their resolved files."""
        resolved, paths = resolve_changed(files, self.project.root, self.known, also=self.names)
        if not paths or resolved.has_errors:
            return resolved

        documents = {document.file: document for document in self.project.documents}
        unchanged = {name: file.path for name, file in self.known.files.items() if file.path in paths}
        devices = {device.name: device for device in resolved.devices}
        trees = _UnchangedTrees(self, unchanged.keys())
        devices |= {name: _read_device(name, documents[path], trees) for name, path in unchanged.items()}
        in_order = tuple(devices[name] for name in self.known.inputs.devices if name in devices)
        return replace(resolved, devices=in_order, unchanged=unchanged)


class _UnchangedTrees:
    """Resolves a device that was read from its resolved file, when a finding needs a place in its data."""

    def __init__(self, edited: EditedDevices, names: Set[str]) -> None:
        self._edited = edited
        self._names = names
        self._devices: dict[str, ResolvedDevice] = {}

    def load(self, name: str) -> Node:
        if name not in self._devices:
            # Each resolve reads all data files, and one shared line can bring a finding for each device.
            names = {name} if len(self._devices) < _MAX_SINGLE_RESOLVES else self._names
            project = self._edited.project
            resolved, _ = resolve_changed(project.before, project.root, self._edited.known, also=names)
            self._devices |= {device.name: device for device in resolved.devices}
        return self._devices[name].tree


def _read_device(name: str, document: Document, trees: _UnchangedTrees) -> ResolvedDevice:
    configuration = get_object(document.tree, "spec", "source", "inline")
    product = next(product for product, kind in KIND_BY_PRODUCT.items() if kind == document.id.kind)
    load_tree = partial(trees.load, name)
    return ResolvedDevice(name, document.id.name, Origin(document.file), configuration, load_tree, product=product)


def find_edited_devices(project: EditedProject, results: ResolveCache) -> EditedDevices | None:
    """Return the devices that an edit can alter, or None if all must be checked. `results` only saves work."""
    paths = {document.file for document in project.documents}
    if _is_most(paths & project.edited, paths):
        return None
    target = ResolveTarget(project.root, posixpath.dirname(min(paths)))
    update = plan_update(project.before, target, results, documents=project.documents)
    if not update.files or update.plan.created or update.plan.changed or update.plan.removed:
        return None

    # Each device must keep its resolved file, and no other file may appear beside those.
    known = results.results[target.cache_key]
    declared = sorted((item.file, item.id.name) for item in project.documents)
    beside = {path for path in project.edited if posixpath.dirname(path) == target.directory}
    if declared != sorted((file.path, file.name) for file in update.files) or not beside <= paths:
        return None

    names = {name for name, file in known.files.items() if file.path in project.edited}
    for path in project.edited & set(update.project.input_files):
        summary = known.inputs.files.get(path)
        if summary is None or summary.shared:  # even a comment there can make an overridden value count as edited
            return None
        names.update(summary.devices)
    if known.inputs.is_connected or _is_most(names, paths):
        return None
    return _confirm(EditedDevices(project, known, names), paths)


def _confirm(edited: EditedDevices, paths: Set[str]) -> EditedDevices | None:
    """Add the devices that a new file changes. Return None unless their problems can be told without the others."""
    project = edited.project
    after = edited.resolve(project.after)
    devices = replace(edited, names=edited.names | {device.name for device in after.devices})
    if _is_most(devices.names, paths):  # as after a new file with shared data
        return None

    # A message about a line that devices share lists them all.
    before = devices.resolve(project.before)
    return devices if _list_shared_problems(before, project) == _list_shared_problems(after, project) else None


def _is_most(part: Set[str], whole: Set[str]) -> bool:
    """Edited devices are resolved several times, so one check of all is then cheaper."""
    return len(part) * 2 > len(whole)


def _list_shared_problems(resolved: ResolvedProject, project: EditedProject) -> list[object]:
    return [problem for problem in validate_project(resolved) if problem.file not in project.edited]
