"""Collect the Jsonnet files of a Sync with all that they import, and describe their evaluation."""

import posixpath
import re
import stat
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import ClassVar, Final

from gitops_ctl.api.gitops.render import JsonnetOptions
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.documents.files.selection import TreeFile
from gitops_ctl.sync.render.programs import JSONNET
from gitops_ctl.sync.render.workspace import Mount, Workspace, join_path

_REQUEST: Final = "jsonnet.json"
_IMPORT: Final = re.compile(rb"""\bimport(str|bin)?\s*@?(?:"([^"\n]{1,1024})"|'([^'\n]{1,1024})')""")
"""Matches an import, whose path must be a literal in Jsonnet. An import that this misses fails as a missing file."""


@dataclass(frozen=True, slots=True)
class JsonnetRun:
    """The command that evaluates a Sync's Jsonnet files. `output` is the workspace file that gets the objects."""

    output: str
    program: ClassVar[str] = JSONNET
    arguments: ClassVar[tuple[str, ...]] = ("gitops_ctl.sync.render.jsonnet_child", _REQUEST)


def add_evaluation(workspace: Workspace, mount: Mount, options: JsonnetOptions, *, output: str) -> JsonnetRun:
    """Add a Sync's Jsonnet files and all their imports to the workspace, and return the run that evaluates them."""
    files = [mount.require_file(name) for name in options.files]
    libraries = options.libs[::-1]
    pending = list(files)
    visited = set(files)
    while pending:
        for imported in set(_add_imports(mount, pending.pop(), libraries)) - visited:
            visited.add(imported)
            pending.append(imported)
    request = {"root": mount.name, "files": [file.path for file in files], "libs": list(libraries)}
    workspace.generated[_REQUEST] = canonical_json(options.to_dict() | request)
    return JsonnetRun(output)


def _add_imports(mount: Mount, file: TreeFile, libraries: Sequence[str]) -> Iterator[TreeFile]:
    """Add the files that a Jsonnet file imports to the inputs, and yield those that are imported as code."""
    for is_data, double_quoted, single_quoted in _IMPORT.findall(mount.tree.read(file)):
        name = (double_quoted or single_quoted).decode(errors="replace")
        for path in filter(None, (join_path(home, name) for home in (posixpath.dirname(file.path), *libraries))):
            if (found := mount.find(path)) is not None and stat.S_ISREG(found.mode):
                mount.add(found)
                if not is_data:
                    yield found
                break
            mount.lists.add(path)  # deleting this file decides which one is imported instead
