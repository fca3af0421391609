"""Read the files of a repository that is being migrated, and find where Flux or Argo CD starts to read them."""

import os
import posixpath
import re
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import suppress
from fnmatch import fnmatchcase
from functools import cached_property
from pathlib import Path
from typing import Final, NamedTuple

from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.renderers import KUSTOMIZE, RENDERER_FILES, is_renderer_file, list_parents
from gitops_ctl.documents.files.selection import is_document_name, is_symlink
from gitops_ctl.documents.files.worktree import scan_worktree
from gitops_ctl.documents.loader import Document, Loaded, load, split_texts
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.documents.shape import is_encrypted
from gitops_ctl.sync.migrate.model import (
    APPLICATION,
    APPLICATION_SET,
    ARTIFACT_GENERATOR,
    CONVERTED_KINDS,
    FLUX_NAMESPACE,
    KUSTOMIZATION,
    ClusterEntry,
    drop_empty,
)

_TOOL_MARKER: Final = re.compile(
    rb"""apiVersion["']?\s*:\s*["']?([a-z.]+\.fluxcd\.io|argoproj\.io|fluxcd\.controlplane\.io)/"""
)
_MAX_NAME: Final = 256
_SEED_KINDS: Final = (KUSTOMIZATION, APPLICATION, APPLICATION_SET)


def join_path(directory: str, path: str) -> str | None:
    """Join `path` to a repository directory and normalize it. Return "" for the root, or None if it is outside."""
    joined = posixpath.normpath(posixpath.join(directory, path).lstrip("/") or ".")
    return None if joined.partition("/")[0] == ".." else "" if joined == "." else joined


def parse_text(text: str | bytes) -> JsonValue:
    """Parse one YAML document, keeping its nulls.

    Raises:
        ValueError: it is not valid YAML.
    """
    data = text.encode() if isinstance(text, str) else text
    parsed = parse_yaml(data, limits=ParseLimits(size=16 * len(data) + 2**18), relaxed=True)
    if errors := [item for item in parsed.diagnostics if item.severity == "error"]:
        raise ValueError(f"it is not valid YAML at line {errors[0].line}")
    return parsed.value


def match_glob(pattern: str, path: str) -> bool:
    """Match a path against a pattern in which `*` stays within one segment."""
    patterns = pattern.strip("/").split("/")
    names = path.split("/")
    return len(patterns) == len(names) and all(map(fnmatchcase, names, patterns, strict=True))


class RepositoryFiles(ABC):
    """Read access to the files of the checkout, or of a remote source that Flux or Argo CD uses.

    Attributes:
        files: the paths of the documents and of the files for Helm and Kustomize.
        remote: the `render.remote` that pins them; empty for the checkout.
    """

    files: list[str]
    remote: JsonObject = EMPTY

    @abstractmethod
    def read(self, file: str) -> bytes:
        """Return the content of a file; empty if there is none."""

    @abstractmethod
    def has_directory(self, path: str) -> bool: ...

    @abstractmethod
    def has_file(self, path: str) -> bool: ...

    @property
    @abstractmethod
    def all_paths(self) -> tuple[list[str], list[str]]:
        """All directories and all files, whatever their type, outside hidden directories."""

    def read_mapping(self, file: str) -> JsonObject:
        """Return the mapping in a YAML file; empty if it has none. The renderer reports broken files."""
        try:
            value = parse_text(self.read(file))
        except ValueError:
            return EMPTY
        return value if isinstance(value, dict) else EMPTY

    def list_below(self, directory: str) -> list[str]:
        """Return the documents and renderer files under a directory."""
        return [file for file in self.files if not directory or file.startswith(f"{directory}/")]

    def find_kustomization(self, directory: str) -> str:
        """Return the kustomization file of a directory, or an empty string."""
        files = (posixpath.join(directory, name) for name, tool in RENDERER_FILES.items() if tool == KUSTOMIZE)
        return next((file for file in files if self.has_file(file)), "")

    def walk_inputs(self, path: str, seen: set[str] | None = None) -> Iterator[str]:
        """Yield the manifests, patches and kustomization files that a build of `path` reads."""
        seen = set() if seen is None else seen
        if path in seen:
            return
        seen.add(path)
        if not self.has_directory(path):
            yield path
        elif file := self.find_kustomization(path):
            yield file
            for entry in _list_references(self.read_mapping(file)):
                if (child := join_path(path, entry)) is not None and (
                    self.has_file(child) or self.has_directory(child)
                ):
                    yield from self.walk_inputs(child, seen)
        else:
            depth = path.count("/") + 2 if path else 1
            for child in dict.fromkeys("/".join(file.split("/")[:depth]) for file in self.list_below(path)):
                yield from self.walk_inputs(child, seen)


class Location(NamedTuple):
    """The directory that a Sync reads."""

    files: RepositoryFiles
    directory: str

    def build_spec(self, **options: JsonValue) -> dict[str, JsonValue]:
        """Return the spec fields that make a Sync read this directory. `options` are added to `render.remote`."""
        if not self.files.remote:
            return {"path": self.directory}
        return {"render": {"remote": drop_empty({**self.files.remote, "path": self.directory, **options})}}


class MigrationCheckout(RepositoryFiles):
    """Reads a work tree, except the directory that the migration writes."""

    def __init__(self, root: Path, *, output: str) -> None:
        self.root = root
        self.entries = sorted(scan_worktree(root, excluded={output}))
        self.files = [item.path for item in self.entries if not is_symlink(item) and (root / item.path).is_file()]
        self._loaded: dict[str, Loaded] = {}

    def read(self, file: str) -> bytes:
        path = (self.root / file).resolve()
        return path.read_bytes() if path.is_file() and path.is_relative_to(self.root.resolve()) else b""

    def load(self, file: str) -> Loaded:
        if file not in self._loaded:
            self._loaded[file] = load(self.read(file), file=file)
        return self._loaded[file]

    def has_directory(self, path: str) -> bool:
        return (self.root / path).is_dir()

    def has_file(self, path: str) -> bool:
        return (self.root / path).is_file()

    @cached_property
    def all_paths(self) -> tuple[list[str], list[str]]:
        directories = []
        files = []
        for parent, children, names in os.walk(self.root):
            children[:] = [name for name in children if not name.startswith(".")]
            base = Path(parent).relative_to(self.root)
            directories += [(base / name).as_posix() for name in children]
            files += [(base / name).as_posix() for name in names]
        return sorted(directories), sorted(files)

    @cached_property
    def tool_files(self) -> list[str]:
        """The files that mention an object of Flux or Argo CD."""
        names = (
            file
            for file in self.files
            if is_document_name(file) and not is_renderer_file(file) and "/." not in f"/{file}"
        )
        return [file for file in names if _TOOL_MARKER.search(self.read(file))]

    @cached_property
    def tool_documents(self) -> dict[tuple[GroupKind, str], list[Document]]:
        """The documents of the files that mention an object of Flux or Argo CD, by kind and name."""
        index: dict[tuple[GroupKind, str], list[Document]] = {}
        for file in self.tool_files:
            for document in self.load(file).documents:
                index.setdefault((document.id.group_kind, document.id.name), []).append(document)
        return index

    def find_declarations(self, item: ObjectId, *, path: str) -> list[Document]:
        """Return the documents that may declare or patch an object in the build of `path`, the likeliest first."""
        documents = self.tool_documents.get((item.group_kind, item.name), [])
        if len(documents) < 2:
            return documents
        inputs = set(self.walk_inputs(path))
        return sorted(
            documents,
            key=lambda doc: (
                doc.file not in inputs,
                not {"sourceRef", "chartRef", "interval", "url", "project"}
                & get_object(doc.tree, "spec").keys(),  # a patch
                doc.id.namespace not in ("", item.namespace),
                -len(os.path.commonpath([doc.file, path])),
            ),
        )

    @cached_property
    def encrypted_keys(self) -> dict[tuple[str, str], set[str]]:
        """The data keys of the objects that SOPS encrypted, by kind and name. Only their values are unreadable."""
        keys: dict[tuple[str, str], set[str]] = {}
        for text in (text for file in self.files if b"ENC[" in (data := self.read(file)) for text in split_texts(data)):
            with suppress(ValueError):
                if isinstance(obj := parse_text(text), dict) and is_encrypted(obj):
                    found = keys.setdefault((get_str(obj, "kind"), get_str(obj, "metadata", "name")), set())
                    found.update(get_object(obj, "data"), get_object(obj, "stringData"))
        return keys

    @cached_property
    def artifact_root(self) -> str | None:
        """The directory that is pushed as the OCIRepository `flux-system`, which a FluxInstance creates outside Git.

        It is the outermost one that has the paths of all Kustomizations of that source. None if there is no such one.
        """
        readers = [doc for doc in self.list_converted() if _reads_own_artifact(doc)]
        paths = {get_str(doc.tree, "spec", "path") for doc in readers}
        if not readers:
            return None
        roots = list_parents(readers[0].file)
        return next((root for root in roots if all(self.has_directory(f"./{root}/{path}") for path in paths)), None)

    def list_unreadable(self) -> list[Diagnostic]:
        """Return the first parse error of each file that mentions Flux or Argo CD objects, outside Helm charts."""
        charts = {posixpath.dirname(file) for file in self.files if posixpath.basename(file) == "Chart.yaml"}
        files = (file for file in self.tool_files if charts.isdisjoint(list_parents(file)))
        errors = (next((item for item in self.load(file).problems if item.is_error), None) for file in files)
        return [error for error in errors if error is not None]

    def list_converted(self) -> list[Document]:
        """Return the documents of the kinds that become Syncs."""
        return [doc for (kind, _), docs in self.tool_documents.items() if kind in CONVERTED_KINDS for doc in docs]


def _reads_own_artifact(document: Document) -> bool:
    source = get_object(document.tree, "spec", "sourceRef")
    return (source.get("kind"), source.get("name")) == ("OCIRepository", FLUX_NAMESPACE)


def _list_references(kustomization: JsonObject) -> list[str]:
    """Return the manifests, patch files and directories that a kustomization names."""
    lists = ("resources", "bases", "components", "patchesStrategicMerge")
    entries = [str(entry) for name in lists for entry in get_list(kustomization, name)]
    entries += [get_str(patch, "path") for patch in get_objects(kustomization, "patches")]
    return [entry for entry in entries if entry and "\n" not in entry and len(entry) < _MAX_NAME]


def find_entries(checkout: MigrationCheckout) -> list[ClusterEntry]:
    """Return where Flux or Argo CD starts to read the checkout, one entry per cluster.

    There is one for each top-level directory of Flux, and one for all top-level Applications of Argo CD together.
    """
    seeds = [doc for doc in checkout.list_converted() if doc.id.group_kind in _SEED_KINDS]
    files = {doc.file for doc in seeds}
    reads: dict[str, set[str]] = {file: set() for file in files}
    for doc in seeds:
        for path in _list_paths(checkout, doc):
            reads[doc.file].update(files.intersection(checkout.walk_inputs(path)))
    reaches = {file: _close(file, reads) for file in files}
    # A file is at the top unless another one reaches it that it does not reach in turn.
    top = {file for file in files if all(file not in reaches[other] or other in reaches[file] for other in files)}
    starts = [doc for doc in seeds if doc.file in top and doc.id.group_kind == KUSTOMIZATION]
    flux = sorted({_get_flux_directory(doc) for doc in [doc for doc in starts if _can_start(checkout, doc)] or starts})
    outermost = [path for path in flux if not set(flux).intersection(list_parents(path))]
    tops = {doc.file for doc in seeds if doc.file in top and doc.id.group_kind != KUSTOMIZATION}
    unused = _find_unlisted(checkout, {file for file in tops if reaches[file] == {file}}, seeds=files)
    argo = tuple(sorted(tops - unused)) or _list_charts_of_applications(checkout)
    return [*name_flux_entries(outermost), *([ClusterEntry("argocd", files=argo)] if argo else [])]


def _can_start(checkout: MigrationCheckout, document: Document) -> bool:
    """Return True if a Flux Kustomization can be a cluster's starting point: nothing else must create its source.

    An ExternalArtifact exists only once its generator is applied, so a generator has to be in or below the
    Kustomization's directory.
    """
    generators = (
        doc for (kind, _), docs in checkout.tool_documents.items() if kind == ARTIFACT_GENERATOR for doc in docs
    )
    is_generated = get_str(document.tree, "spec", "sourceRef", "kind") == "ExternalArtifact"
    return not is_generated or any(posixpath.dirname(document.file) in list_parents(doc.file) for doc in generators)


def _find_unlisted(checkout: MigrationCheckout, files: set[str], *, seeds: set[str]) -> set[str]:
    """Return the `files` that no kustomization lists, although the nearest one above them lists one of `seeds`.

    `seeds` are all files with a Flux Kustomization, Application or ApplicationSet. An unlisted one was turned off.
    """
    kustomizations = {posixpath.dirname(file) for file in checkout.files if is_renderer_file(file)} if files else ()
    inputs = {path: set(checkout.walk_inputs(path)) for path in kustomizations if checkout.find_kustomization(path)}
    return {
        file
        for file in files.difference(*inputs.values())
        if seeds & next((inputs[path] for path in reversed(list_parents(file)) if path in inputs), set())
    }


def name_flux_entries(directories: list[str]) -> list[ClusterEntry]:
    """Return a cluster entry for each Flux directory, named after its last segment, or its whole path if ambiguous."""
    names = [posixpath.basename(path) for path in directories]
    return [
        ClusterEntry((name if names.count(name) == 1 else path.replace("/", "-")) or "cluster", path)
        for name, path in zip(names, directories, strict=True)
    ]


def _list_charts_of_applications(checkout: MigrationCheckout) -> tuple[str, ...]:
    """Return the `Chart.yaml` paths of the Helm charts that generate Argo CD Applications."""
    marker = re.compile(rb"^[ -]*kind: Application(Set)?\s*$", re.MULTILINE)
    files = (file for file in checkout.tool_files if marker.search(checkout.read(file)))
    homes = (re.fullmatch(r"(.*/)?(?:templates/.*|values\.yaml)", file) for file in files)
    charts = [f"{home[1] or ''}Chart.yaml" for home in homes if home]
    charts += (
        file
        for file in checkout.files
        if posixpath.basename(file) == "Chart.yaml"
        and any(item.get("name") == "argocd-apps" for item in get_objects(checkout.read_mapping(file), "dependencies"))
    )
    return tuple(sorted({chart for chart in charts if checkout.has_file(chart)}))


def _get_flux_directory(document: Document) -> str:
    """Return the directory from which Flux starts for a Kustomization.

    The Kustomization that `flux bootstrap` writes lies below the directory that it names.
    """
    path = join_path("", get_str(document.tree, "spec", "path"))
    is_inside = path is not None and path in list_parents(document.file) and document.id.name == "flux-system"
    return path if path is not None and is_inside else posixpath.dirname(document.file)


def _list_paths(checkout: MigrationCheckout, document: Document) -> list[str]:
    """Return the directories of this checkout that a Flux Kustomization, Application or ApplicationSet may read."""
    spec = get_object(document.tree, "spec")
    is_pushed = _reads_own_artifact(document) and checkout.artifact_root is not None
    if get_str(spec, "sourceRef", "kind") not in ("", "GitRepository") and not is_pushed:
        return []
    paths = [get_str(part, "path") for part in (spec, get_object(spec, "source"), *get_objects(spec, "sources"))]
    for generator in get_objects(spec, "generators"):
        for entry in get_objects(generator, "git", "directories"):
            paths += [path for path in checkout.all_paths[0] if match_glob(get_str(entry, "path"), path)]
    if document.id.group_kind == KUSTOMIZATION:
        paths += [posixpath.join(paths[0], str(name)) for name in get_list(spec, "components")]
    root = checkout.artifact_root if is_pushed else ""
    joined = (join_path("", f"{root}/{path}") for path in paths if path)
    return [path for path in joined if path is not None and checkout.has_directory(path)]


def _close(start: str, edges: dict[str, set[str]]) -> set[str]:
    reached = {start}
    pending = [start]
    while pending:
        fresh = edges[pending.pop()] - reached
        reached |= fresh
        pending += fresh
    return reached
