"""Finds the files that are input of Kustomize, Helm or a similar tool, and so must not be applied as they are.

A renderer file, such as `kustomization.yaml`, claims its folder with everything below it, and the paths that it names.
"""

import posixpath
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import ANNOTATION_APPLY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, JsonValue, object_at, text_at
from gitops_ctl.documents.problem import Problem

KUSTOMIZE: Final = "Kustomize"
HELM: Final = "Helm"
_KPT: Final = "kpt"

RENDERER_FILES: Final[Mapping[str, str]] = {
    "kustomization.yaml": KUSTOMIZE,
    "kustomization.yml": KUSTOMIZE,
    "Kustomization": KUSTOMIZE,
    "Chart.yaml": HELM,
    "helmfile.yaml": "Helmfile",
    "helmfile.yaml.gotmpl": "Helmfile",
    "Kptfile": _KPT,
}
RENDER_FIRST: Final = "render it before the commit into another folder, and list this whole folder in .gitops-ctlignore"

_SUFFIXES: Final = tuple(RENDERER_FILES)
_LISTING_FIELDS: Final = frozenset({"apiVersion", "kind", "metadata", "resources", "bases"})
_NEVER_PATHS: Final = frozenset(
    {"apiVersion", "kind", "metadata", "name", "namespace", "namePrefix", "nameSuffix", "releaseName"}
    | {"labels", "commonLabels", "annotations", "commonAnnotations", "images", "literals", "valuesInline"}
)
_LARGEST_FILE: Final = 2**20


@dataclass(frozen=True, slots=True)
class Renderer:
    """One renderer file.

    Attributes:
        inputs: the files and folders that it names, from the root of the repository.
        transforms: False for a kustomization that only lists resources, whose output equals its input.
    """

    tool: str
    file: str
    inputs: frozenset[str]
    transforms: bool = True

    @property
    def folder(self) -> str:
        return posixpath.dirname(self.file)

    def explain(self, file: str) -> Problem:
        """The error for a file that this renderer claims."""
        message = f"{self.file} makes the file input of {self.tool}, and it is not applied unrendered"
        if file == self.file:
            message = f"the folder is input of {self.tool}, and is not applied unrendered"
        return Problem(ErrorCode.NOT_RESOLVED, message, file, hint=RENDER_FIRST)


def is_renderer_file(path: str) -> bool:
    """By the name alone."""
    return path.endswith(_SUFFIXES) and path.rpartition("/")[2] in RENDERER_FILES


def list_parents(path: str) -> list[str]:
    """The folders above a path, the root first."""
    return ["", *(path[:end] for end, character in enumerate(path) if character == "/")] if path else []


def list_candidates_above(folder: str) -> list[str]:
    """The paths at which a renderer file outside of `folder`, but above it, could be."""
    return [posixpath.join(parent, name) for parent in list_parents(folder) for name in RENDERER_FILES]


def read_renderer(file: str, content: bytes) -> Renderer | None:
    """Parse a renderer file; None if it claims nothing.  One that cannot be read claims its folder."""
    folder, name = posixpath.split(file)
    tool, tree = RENDERER_FILES[name], _parse(content)
    annotations = object_at(tree, "annotations") or object_at(tree, "metadata", "annotations")
    if text_at(annotations, ANNOTATION_APPLY) == "Ignore":
        return None
    if tool == _KPT and tree and not object_at(tree, "pipeline").get("mutators"):
        return None
    if tool == KUSTOMIZE and tree:
        # Any text may be a path, also behind the `key=` of a generator: fields with paths come and go.
        texts = _find_texts(tree)
        inputs = frozenset(posixpath.normpath(posixpath.join(folder, one.rpartition("=")[2])) for one in texts) - {
            folder
        }
        return Renderer(tool, file, inputs, transforms=not tree.keys() <= _LISTING_FIELDS)
    names = ("templates", "charts") if tool == HELM else ()
    return Renderer(tool, file, frozenset([posixpath.join(folder, one) for one in names] or [folder]))


def find_claims(
    renderers: Collection[Renderer], files: Collection[str], *, ignored: Collection[str]
) -> dict[str, Problem]:
    """Return the error for each of `files` that a renderer claims.

    Args:
        renderers: those in the folder that is read.
        files: the documents of that folder that are not ignored.
        ignored: renderer files that are ignored.  That frees only what rendering would leave unchanged, or the whole folder
            if all inputs are ignored too.
    """
    places = {file: [file, *reversed(list_parents(file))] for file in files}
    visible = {place for found in places.values() for place in found}
    active = [one for one in renderers if one.file not in ignored or not one.inputs.isdisjoint(visible)]
    passive = {one.file for one in active if one.file in ignored and not one.transforms}
    by_input = {path: one for one in active if one.file not in passive for path in one.inputs}
    by_folder: dict[str, list[Renderer]] = {}
    for one in active:
        by_folder.setdefault(one.folder, []).append(one)
    claims: dict[str, Problem] = {}
    for file, found in places.items():
        around = (one for place in found for one in by_folder.get(place, ()))
        claiming = (one for one in around if one.file not in passive or one.inputs.isdisjoint(found))
        renderer = next(claiming, None) or next((by_input[place] for place in found if place in by_input), None)
        if renderer is not None:
            claims[file] = renderer.explain(file)
    return claims


def find_claims_from_above(renderers: Collection[Renderer], files: Collection[str]) -> dict[str, Problem]:
    """Return the error for each of `files` that a renderer above the folder that is read names and transforms."""
    by_input = {path: one for one in renderers if one.transforms for path in one.inputs}
    return {
        file: by_input[place].explain(file)
        for file in (files if by_input else ())
        for place in (*list_parents(file), file)
        if place in by_input
    }


def _parse(content: bytes) -> JsonObject:
    # A run of `check` that finds everything in its cache does not load the parser.
    from gitops_ctl.documents.yamltree import TreeLimits, read_tree  # noqa: PLC0415

    if len(content) > _LARGEST_FILE:
        return EMPTY
    tree = read_tree(content, limits=TreeLimits(size=16 * len(content) + 1024), relaxed=True)
    return tree.value if isinstance(tree.value, dict) and not tree.findings else EMPTY


def _find_texts(value: JsonValue) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        for key, member in value.items():
            if key not in _NEVER_PATHS:
                yield from _find_texts(member)
    elif isinstance(value, list):
        for item in value:
            yield from _find_texts(item)
