"""Inlines the texts of Catalyst Center's CLI templates, which Cisco's Terraform module reads from separate files."""

import posixpath
from collections.abc import Callable
from typing import Final

from gitops_ctl.documents.nac.files import ProjectFiles, list_files, read_text
from gitops_ctl.documents.nac.model import Node, Origin
from gitops_ctl.documents.nac.terraform import ProjectInputs

CONTENT: Final = "template_content"
TEMPLATE_LISTS: Final = ("onboarding_templates", "dayn_templates")
_SUFFIXES: Final = (".j2", ".vlt", ".vtl")


def add_template_texts(tree: Node, files: ProjectFiles, inputs: ProjectInputs) -> Node:
    """Return the Catalyst Center data with `template_content` filled in from files, where a CLI template lacks it.

    The file is named `PROJECT#NAME` or else `NAME`, plus an extension. A template without such a file is unchanged.
    """
    if tree.find_child("templates") is None:
        return tree
    paths = {posixpath.basename(path).partition(".")[0]: path for path in _list_paths(files, inputs)}

    def fill_project(project: Node) -> Node:
        def fill(template: Node) -> Node:
            name = _get_name(template)
            path = paths.get(f"{_get_name(project)}#{name}") or paths.get(name)
            if path is None or template.find_child(CONTENT):
                return template
            return template.replace_value({**template.value, CONTENT: Node(read_text(files, path), Origin(path, 1, 1))})

        for key in TEMPLATE_LISTS:
            project = _map_items(project, (key,), fill)
        return project

    return _map_items(tree, ("templates", "projects"), fill_project)


def _list_paths(files: ProjectFiles, inputs: ProjectInputs) -> list[str]:
    """Return the files that may hold the text of a CLI template.

    The module block names their directories. Without one, they are the directories `templates` beside the data.
    """
    if inputs.is_terraform:
        paths = [path for item in inputs.cli_template_directories for path in sorted(files.list_directory(item))]
    else:
        parents = {inputs.base, *map(posixpath.dirname, inputs.data_files)}
        directories = sorted(posixpath.join(parent, "templates") for parent in parents)
        paths = [path for item in directories if files.is_directory(item) for path in list_files(files, item)]
    return [path for path in paths if path.endswith(_SUFFIXES) and files.is_file(path)]


def _get_name(node: Node) -> str:
    name = node.find_child("name")
    return str(name.value) if name else ""


def _map_items(node: Node, path: tuple[str, ...], change: Callable[[Node], Node]) -> Node:
    """Return the tree with `change` applied to each mapping in the list at `path`. Other shapes stay unchanged."""
    if not path:
        items = node.value if type(node.value) is list else None
        return (
            node.replace_value([change(item) if type(item.value) is dict else item for item in items])
            if items
            else node
        )
    child = node.find_child(path[0])
    return node.replace_value({**node.value, path[0]: _map_items(child, path[1:], change)}) if child else node
