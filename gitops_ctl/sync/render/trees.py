"""Read-only views of the files of a commit, a checkout or an archive."""

import gzip
import io
import os
import posixpath
import stat
import tarfile
import zlib
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from typing import Final, Protocol

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.repository.tree_entries import to_entry
from gitops_ctl.documents.files.renderers import list_parents
from gitops_ctl.documents.files.selection import MAX_PATH_LENGTH, SUBMODULE, TreeFile, is_document_name
from gitops_ctl.documents.files.worktree import read_entry
from gitops_ctl.sync.render.errors import build_render_error

MAX_FILES: Final = 20_000
MAX_BYTES: Final = 64 * 2**20


class FileTree(Protocol):
    """A tree of files that never follows a symlink."""

    def list_directory(self, directory: str) -> Mapping[str, TreeFile]:
        """Return the entries of an existing directory by name."""
        ...

    def get_size(self, entry: TreeFile) -> int: ...

    def read(self, entry: TreeFile) -> bytes:
        """Return the content of a file, or the target of a symlink."""
        ...


class GitTree:
    """The files of a Git tree."""

    def __init__(self, store: ObjectStore, tree: str) -> None:
        self._store = store
        self._tree = tree
        self._listed: dict[str, Mapping[str, TreeFile]] = {}

    def list_directory(self, directory: str) -> Mapping[str, TreeFile]:
        if directory not in self._listed:
            found = find_entry(self._store, self._tree, directory)
            prefix = f"{directory}/" if directory else ""
            entries = map(to_entry, self._store.tree(found.id) if found else ())
            self._listed[directory] = {item.name: TreeFile(prefix + item.name, item.mode, item.id) for item in entries}
        return self._listed[directory]

    def get_size(self, entry: TreeFile) -> int:
        return self._store.size(entry.id)

    def read(self, entry: TreeFile) -> bytes:
        return self._store.blob(entry.id)


class WorkTree:
    """The files of a checkout, without the paths in `excluded`. Its entries have no IDs."""

    def __init__(self, root: Path, *, excluded: Collection[str] = ()) -> None:
        self._root = root
        self._excluded = excluded
        self._listed: dict[str, Mapping[str, TreeFile]] = {}

    def list_directory(self, directory: str) -> Mapping[str, TreeFile]:
        if directory not in self._listed:
            prefix = f"{directory}/" if directory else ""
            names = sorted(path.name for path in (self._root / directory).iterdir())
            self._listed[directory] = {
                name: TreeFile(prefix + name, self._get_mode(prefix + name))
                for name in names
                if name != ".git" and prefix + name not in self._excluded
            }
        return self._listed[directory]

    def _get_mode(self, path: str) -> int:
        mode = stat.S_IFMT((self._root / path).lstat().st_mode)
        return SUBMODULE if stat.S_ISDIR(mode) and os.path.lexists(self._root / path / ".git") else mode

    def get_size(self, entry: TreeFile) -> int:
        return (self._root / entry.path).lstat().st_size

    def read(self, entry: TreeFile) -> bytes:
        return read_entry(entry, root=self._root)


class ArchiveTree:
    """The files of a gzipped tar archive, in memory.

    Raises:
        Refused: it is damaged, too large or ambiguous, or contains a link. Using part of it would make a Sync prune the
            rest.
    """

    def __init__(self, archive: Path, *, what: str) -> None:
        self._content: dict[str, bytes] = {}
        self._listed: dict[str, dict[str, TreeFile]] = {}
        try:
            self._unpack(archive)
        except (OSError, EOFError, ValueError, tarfile.TarError, zlib.error) as error:
            raise build_render_error(f"{what} cannot be unpacked: {error}") from error

    def _unpack(self, archive: Path) -> None:
        with gzip.open(archive) as stream:
            data = stream.read(MAX_BYTES + 1)
        if len(data) > MAX_BYTES:
            raise ValueError(f"it has more than {MAX_BYTES // 2**20} MiB of content")
        with tarfile.open(fileobj=io.BytesIO(data), mode="r:") as tar:
            for number, member in enumerate(tar):
                if max(number, len(self._listed)) >= MAX_FILES:
                    raise ValueError(f"it has more than {MAX_FILES} entries")
                self._add(member, data)

    def _add(self, member: tarfile.TarInfo, data: bytes) -> None:
        path = posixpath.normpath(member.name)
        if path == ".":
            return
        if path.partition("/")[0] in ("", "..") or len(path) > MAX_PATH_LENGTH or not path.isprintable():
            raise ValueError(f"{path[:200]!r} is not a path inside it")
        if member.issparse() or not (member.isfile() or member.isdir()):
            raise ValueError(f"{path} is a link or a special file")
        entries = [TreeFile(parent, stat.S_IFDIR) for parent in list_parents(path)[1:]]
        for entry in (*entries, TreeFile(path, stat.S_IFDIR if member.isdir() else stat.S_IFREG)):
            directory, name = posixpath.split(entry.path)
            if self._listed.setdefault(directory, {}).setdefault(name, entry) != entry or entry.path in self._content:
                raise ValueError(f"it has {entry.path} twice")
        if member.isfile():
            self._content[path] = data[member.offset_data : member.offset_data + member.size]

    def list_directory(self, directory: str) -> Mapping[str, TreeFile]:
        return self._listed.get(directory, {})

    def get_size(self, entry: TreeFile) -> int:
        return len(self._content[entry.path])

    def read(self, entry: TreeFile) -> bytes:
        return self._content[entry.path]


def walk_documents(tree: FileTree) -> Iterator[TreeFile]:
    """Yield the regular files that have a document suffix, except in directories whose names begin with a dot."""
    pending = [""]
    while pending:
        for name, entry in tree.list_directory(pending.pop()).items():
            if stat.S_ISDIR(entry.mode) and not name.startswith("."):
                pending.append(entry.path)
            elif stat.S_ISREG(entry.mode) and is_document_name(name):
                yield entry
