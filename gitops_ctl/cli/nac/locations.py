"""Finds the file and line in the checkout of a device configuration's value, given the JSON pointer to it."""

from functools import cache
from pathlib import Path

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.cli.nac.options import show_path
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.files.worktree import find_repository_root, is_root
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.documents.parsing.positions import locate
from gitops_ctl.workflows.projects.resolve import resolve_files
from gitops_ctl.workflows.projects.revisions import load_documents

_load_documents = cache(load_documents)


@cache
def _resolve_project(root: Path, source: str) -> ResolvedProject:
    return resolve_files(DirectoryFiles(root), source)


def locate_value(obj: JsonObject, pointer: str, directory: Path) -> str:
    """Return the `file:line` in the checkout of the value at `pointer` in the cluster's configuration object `obj`.

    If the object was generated from Network as Code data that still matches it, the place is in that data. Otherwise it
    is in the object's own file. Returns "" if no document in the checkout has this name and inline configuration.
    """
    root = find_repository_root(directory)
    name = get_str(obj, "metadata", "name")
    if not is_root(root):
        return ""
    inline = get_object(obj, "spec", "source", "inline")
    documents = _load_documents(root)
    for document in (*documents.documents, *documents.duplicates):
        is_same = document.id.kind in DRIVER_BY_CONFIG_KIND and document.id.name == name
        if not is_same or get_object(document.tree, "spec", "source", "inline") != inline:
            continue
        source = find_source(document.file, document.tree)
        device = None if source is None else _resolve_project(root, source).find_device(name)
        if device is not None and device.configuration == inline:
            origin = device.find_origin(pointer)
            return f"{show_path(root, origin.file)}:{origin.line}"
        line, _ = locate(document.text, f"{document.base}/spec/source/inline{pointer}")
        return f"{show_path(root, document.file)}:{line + document.offset}"
    return ""
