"""Find files that are input for Kustomize, Helm or a similar tool, and so must not be applied directly.

A renderer file, such as `kustomization.yaml`, claims its directory recursively and the paths that it lists.
"""

import posixpath
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import ANNOTATION_APPLY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic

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
RENDER_FIRST: Final = (
    "give it a Sync with spec.render; if another Sync reads it too, list this whole directory in .gitops-ctlignore"
)

_SUFFIXES: Final = tuple(RENDERER_FILES)
_LISTING_FIELDS: Final = frozenset({"apiVersion", "kind", "metadata", "resources", "bases"})
_NEVER_PATHS: Final = frozenset(
    {"apiVersion", "kind", "metadata", "name", "namespace", "namePrefix", "nameSuffix", "releaseName"}
    | {"labels", "commonLabels", "annotations", "commonAnnotations", "images", "literals", "valuesInline"}
)
_MAX_FILE_BYTES: Final = 2**20


@dataclass(frozen=True, slots=True)
class RendererFile:
    """A file such as `kustomization.yaml` or `Chart.yaml`, which marks other files as input for its `tool`.

    Attributes:
        inputs: the files and directories that it lists, relative to the repository root.
        transforms: False for a kustomization that only lists resources, whose output equals its input.
    """

    tool: str
    file: str
    inputs: frozenset[str]
    transforms: bool = True

    @property
    def directory(self) -> str:
        return posixpath.dirname(self.file)

    def explain(self, file: str) -> Diagnostic:
        """Return the error which says that `file` is input for this tool, and is not applied unrendered."""
        message = f"the file is {self.tool} input according to {self.file}, and is not applied unrendered"
        if file == self.file:
            message = f"the directory is {self.tool} input and is not applied unrendered"
        return Diagnostic(ErrorCode.NOT_RESOLVED, message, file, hint=RENDER_FIRST)


def is_renderer_file(path: str) -> bool:
    """Return True if the file's name marks input for Kustomize, Helm, Helmfile or kpt, as `Chart.yaml` does."""
    return path.endswith(_SUFFIXES) and path.rpartition("/")[2] in RENDERER_FILES


def list_parents(path: str) -> list[str]:
    """Return the ancestor directories of a path, starting with the root."""
    return ["", *(path[:end] for end, character in enumerate(path) if character == "/")] if path else []


def list_candidates_above(directory: str) -> list[str]:
    """Return every path in the ancestors of `directory` at which a file such as `kustomization.yaml` could be."""
    return [posixpath.join(parent, name) for parent in list_parents(directory) for name in RENDERER_FILES]


def read_renderer(file: str, content: bytes) -> RendererFile | None:
    """Parse a file such as `kustomization.yaml` to find which paths are input for its tool.

    Return None if it is annotated to be ignored, or is a Kptfile without mutators. An unparsable file still marks its
    directory.
    """
    directory, name = posixpath.split(file)
    tool = RENDERER_FILES[name]
    obj = _parse(content)
    annotations = get_object(obj, "annotations") or get_object(obj, "metadata", "annotations")
    if get_str(annotations, ANNOTATION_APPLY) == "Ignore":
        return None
    if tool == _KPT and obj and not get_object(obj, "pipeline").get("mutators"):
        return None
    if tool == KUSTOMIZE and obj:
        # The set of path fields changes between versions, so treat any string as a path, also after a generator's
        # `key=`.
        strings = find_path_candidates(obj)
        inputs = frozenset(
            posixpath.normpath(posixpath.join(directory, string.rpartition("=")[2])) for string in strings
        ) - {directory}
        return RendererFile(tool, file, inputs, transforms=not obj.keys() <= _LISTING_FIELDS)
    if tool != HELM:
        return RendererFile(tool, file, frozenset([directory]))
    return RendererFile(tool, file, frozenset(posixpath.join(directory, name) for name in ("templates", "charts")))


def find_claims(
    renderers: Collection[RendererFile], files: Collection[str], *, ignored: Collection[str]
) -> dict[str, Diagnostic]:
    """Return an error, by path, for each of `files` that is input for Kustomize, Helm or a similar tool.

    Args:
        renderers: the renderer files, such as `kustomization.yaml`, in the directory being read.
        files: the document files in that directory that are not ignored.
        ignored: renderer files that are ignored. Ignoring one frees only the files that rendering would leave
            unchanged, or the whole directory if all of its inputs are ignored too.
    """
    locations = {file: [file, *reversed(list_parents(file))] for file in files}
    visible = {location for parents in locations.values() for location in parents}
    active = [
        candidate
        for candidate in renderers
        if candidate.file not in ignored or not candidate.inputs.isdisjoint(visible)
    ]
    passive = {candidate.file for candidate in active if candidate.file in ignored and not candidate.transforms}
    by_input = {path: candidate for candidate in active if candidate.file not in passive for path in candidate.inputs}
    by_directory: dict[str, list[RendererFile]] = {}
    for candidate in active:
        by_directory.setdefault(candidate.directory, []).append(candidate)
    claims: dict[str, Diagnostic] = {}
    for file, parents in locations.items():
        around = (candidate for location in parents for candidate in by_directory.get(location, ()))
        claiming = (
            candidate for candidate in around if candidate.file not in passive or candidate.inputs.isdisjoint(parents)
        )
        renderer = next(claiming, None) or next(
            (by_input[location] for location in parents if location in by_input), None
        )
        if renderer is not None:
            claims[file] = renderer.explain(file)
    return claims


def find_claims_from_above(renderers: Collection[RendererFile], files: Collection[str]) -> dict[str, Diagnostic]:
    """Return the error for each of `files` that a renderer in an ancestor directory lists and transforms."""
    by_input = {path: renderer for renderer in renderers if renderer.transforms for path in renderer.inputs}
    if not by_input:
        return {}
    return {
        file: by_input[location].explain(file)
        for file in files
        for location in (*list_parents(file), file)
        if location in by_input
    }


def _parse(content: bytes) -> JsonObject:
    # Imported lazily, so that a fully cached `check` does not load the parser.
    from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml  # noqa: PLC0415

    if len(content) > _MAX_FILE_BYTES:
        return EMPTY
    obj = parse_yaml(content, limits=ParseLimits(size=16 * len(content) + 1024), relaxed=True)
    return obj.value if isinstance(obj.value, dict) and not obj.diagnostics else EMPTY


def find_path_candidates(value: JsonValue) -> Iterator[str]:
    """Yield the strings of a kustomization, except those in fields that never name a file."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        for key, child in value.items():
            if key not in _NEVER_PATHS:
                yield from find_path_candidates(child)
    elif isinstance(value, list):
        for item in value:
            yield from find_path_candidates(item)
