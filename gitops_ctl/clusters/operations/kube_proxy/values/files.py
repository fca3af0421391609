"""Read-only view of a repository's files for the values search. Each file is parsed at most once."""

import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import TreeLimits, walk_tree
from gitops_ctl.documents.edit.editor import EmbeddedLocation, MaybeValue, SpliceRefused, YamlReader

YAML_SUFFIXES: Final = (".yaml", ".yml")
MAX_BYTES: Final = 2**20
"""Larger files are not searched for values."""

_LIMITS: Final = TreeLimits(entries=100_000, bytes=256 * 2**20)
_REGULAR: Final = frozenset({0o100644, 0o100755, 0o100664})
_KEYWORDS: Final = re.compile(
    rb"cilium|kubeProxyReplacement|configMapGenerator|kube-proxy-replacement|inlineManifests|patches|HelmRelease|argoproj",
    re.IGNORECASE,
)
"""Only files that contain one of these keywords are parsed; the documents then decide what a file is."""

_COMMENT: Final = re.compile(r"(?:^|(?<=\s))#.*|\r", re.MULTILINE)
_PROSE_SUFFIXES: Final = (".md", ".mdx", ".rst", ".txt", ".adoc", ".html")


@dataclass(frozen=True, slots=True)
class YamlDocument:
    """One document of a YAML file, with its zero-based `index` in that file."""

    file: str
    index: int
    obj: JsonObject

    @property
    def kind(self) -> str:
        return get_str(self.obj, "kind")

    @property
    def name(self) -> str:
        return get_str(self.obj, "metadata", "name")

    @property
    def namespace(self) -> str:
        return get_str(self.obj, "metadata", "namespace")

    @property
    def group(self) -> str:
        """The API group; empty for core kinds and for documents that are not Kubernetes objects."""
        head, slash, _ = get_str(self.obj, "apiVersion").partition("/")
        return head if slash else ""


@dataclass(frozen=True, slots=True)
class RepositoryOrigin:
    """The repository that the files come from. `branch` is empty if a tag is tracked."""

    url: str
    branch: str


class RepositoryFiles:
    """An in-memory view of a repository's files, by path relative to its root, that parses YAML on demand.

    `origin` is the repository that they come from, or None if that is unknown.
    """

    def __init__(self, files: Mapping[str, bytes], origin: RepositoryOrigin | None = None) -> None:
        self.origin = origin
        self._files = files
        self._texts: dict[str, YamlReader] = {}
        self._read: dict[str, tuple[YamlDocument, ...]] = {}
        self._uncommented: dict[str, str] = {}
        self.unreadable: dict[str, SpliceRefused] = {}

    def __contains__(self, file: str) -> bool:
        return file in self._files

    @property
    def paths(self) -> tuple[str, ...]:
        return tuple(sorted(self._files))

    def data(self, file: str) -> bytes:
        """Return the bytes of an existing file."""
        return self._files[file]

    def text(self, file: str) -> str:
        """Return a file's text for searching. The decoding is lossy, so never use it for editing."""
        return self._files[file].decode("utf-8", errors="replace")

    def read_uncommented(self, file: str) -> str:
        """Return a file's text without `#` comments, for searching. Its lines keep their numbers."""
        if file not in self._uncommented:
            self._uncommented[file] = _COMMENT.sub("", self.text(file))
        return self._uncommented[file]

    def list_sources(self, word: str) -> list[str]:
        """Return the files that contain `word`, except documentation."""
        needle = word.encode()
        return [file for file in self.paths if needle in self._files[file] and not file.endswith(_PROSE_SUFFIXES)]

    def documents(self, file: str) -> tuple[YamlDocument, ...]:
        """Return the documents of a YAML file that are mappings.

        If the file cannot be parsed, return an empty tuple and record why in `unreadable`.
        """
        if file not in self._read:
            try:
                objects = self._text(file).read_documents()
            except SpliceRefused as error:
                self.unreadable[file] = error
                objects = ()
            self._read[file] = tuple(
                YamlDocument(file, n, obj) for n, obj in enumerate(objects) if isinstance(obj, dict)
            )
        return self._read[file]

    def candidates(self) -> Iterator[YamlDocument]:
        """Yield the documents of the YAML files that contain a keyword such as `cilium` or `HelmRelease`."""
        for file in self.paths:
            if file.endswith(YAML_SUFFIXES) and _KEYWORDS.search(self._files[file]):
                yield from self.documents(file)

    def containing(self, *words: str) -> Iterator[YamlDocument]:
        """Yield the documents of all YAML files that contain all of the given words."""
        desired = [word.encode(errors="replace") for word in words]
        for file in self.paths:
            if file.endswith(YAML_SUFFIXES) and all(word in self._files[file] for word in desired):
                yield from self.documents(file)

    def objects(self, kind: str, name: str) -> list[YamlDocument]:
        """Return all objects of that kind and name."""
        return [item for item in self.containing(kind, name) if (item.kind, item.name) == (kind, name)]

    def value(self, file: str, document: int, pointer: str, inner: tuple[EmbeddedLocation, ...] = ()) -> MaybeValue:
        """Return the value at a JSON pointer in one document of an existing file, or ABSENT if there is none.

        `inner` leads further into YAML that is embedded in a string.

        Raises:
            SpliceRefused: the file cannot be parsed, or an embedded document is not in a literal block.
        """
        return self._text(file).get_value(document, pointer, inner)

    def is_encrypted(self, file: str) -> bool:
        """Return True if the file is encrypted with SOPS. Its MAC also covers plain values, so no edit is safe."""
        return any("mac" in get_object(document.obj, "sops") for document in self.documents(file))

    def line(self, file: str, document: int, pointer: str, inner: tuple[EmbeddedLocation, ...] = ()) -> int:
        """Return the one-based line of the value at a pointer in an existing file, or 0 if it is not there.

        Raises:
            SpliceRefused: the file cannot be parsed.
        """
        return self._text(file).get_line(document, pointer, inner)

    def _text(self, file: str) -> YamlReader:
        if file not in self._texts:
            self._texts[file] = YamlReader(self._files[file])
        return self._texts[file]


def read_files(store: ObjectStore, commit: str) -> dict[str, bytes]:
    """Return the content, by path, of a commit's regular files of at most `MAX_BYTES`."""
    entries = walk_tree(store, store.links(commit).tree, limits=_LIMITS)
    searched = [entry for entry in entries if entry.mode in _REGULAR and store.size(entry.id) <= MAX_BYTES]
    return {entry.path: store.blob(entry.id) for entry in searched}


def resolve_sibling(file: str, path: str) -> str:
    """Resolve `path` relative to the directory of `file`. Empty if the result is the root or outside the repository."""
    return resolve_path(posixpath.dirname(file), path)


def resolve_path(directory: str, path: str) -> str:
    """Resolve `path` relative to a directory. Empty if the result is the root or outside the repository."""
    joined = posixpath.normpath(posixpath.join(directory, path))
    return "" if joined.startswith("..") or joined.startswith("/") or joined == "." else joined
