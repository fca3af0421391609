"""Read-only access to the files of a checkout, on disk or in a Git tree.

Paths are relative to the checkout and use `/`. The empty path is the checkout itself.
"""

import json
import os
import posixpath
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path
from typing import Final, Protocol

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.nac.model import NacError, Origin

MAX_FILE_BYTES: Final = 16 * 2**20
_NEVER_LISTED: Final = (".git", ".terraform")


class ProjectFiles(Protocol):
    """The files that the resolver may read. Methods raise `NacError` for a path that cannot be used."""

    def is_file(self, path: str) -> bool: ...

    def is_directory(self, path: str) -> bool: ...

    def list_directory(self, path: str) -> list[str]:
        """Return the paths of the files and directories directly below `path`."""

    def read_file(self, path: str) -> bytes: ...


class DirectoryFiles:
    """A checkout on disk. A symlink to a file is followed if its target is inside the checkout."""

    def __init__(self, checkout: Path) -> None:
        self.checkout = checkout.resolve()
        self._prefix = os.path.join(self.checkout, "")

    def is_file(self, path: str) -> bool:
        return os.path.isfile(self.checkout / path)

    def is_directory(self, path: str) -> bool:
        return os.path.isdir(self.checkout / path)

    def list_directory(self, path: str) -> list[str]:
        directory = self._locate(path)
        if Path(directory) != self.checkout / path:
            hint = "name the directory that the link points to"
            raise NacError("a symlink to a directory is not followed", Origin(path), hint=hint)
        try:
            return [posixpath.join(path, name) for name in os.listdir(directory)]
        except OSError as error:
            raise NacError(f"the directory cannot be read: {error.strerror}", Origin(path)) from None

    def read_file(self, path: str) -> bytes:
        file = self._locate(path)
        if not os.path.isfile(file):  # opening a named pipe would block
            raise NacError("this is not a regular file", Origin(path))
        try:
            with open(file, "rb") as stream:
                return stream.read(MAX_FILE_BYTES + 1)
        except OSError as error:
            raise NacError(f"the file cannot be read: {error.strerror}", Origin(path)) from None

    def _locate(self, path: str) -> str:
        # A plan reads two files for each switch, and pathlib would take longer than the reads.
        target = os.path.realpath(os.path.join(self._prefix, path))
        is_inside = f"{target}{os.sep}".startswith(self._prefix)
        # .git is not part of the checkout, and its config can hold a token.
        if not is_inside or ".git" in target[len(self._prefix) :].split(os.sep):
            hint = "put the file itself into the checkout"
            raise NacError("the path leads out of the checkout", Origin(path), hint=hint)
        return target


class ListedFiles:
    """Files that are known by a list of paths and read on demand, such as the regular files of a Git tree."""

    def __init__(self, paths: Iterable[str], read: Callable[[str], bytes]) -> None:
        self._files = set(paths)
        self._read = read
        self._directories: dict[str, set[str]] = {"": set()}
        for path in self._files:
            child = path
            while child:
                parent = posixpath.dirname(child)
                self._directories.setdefault(parent, set()).add(child)
                child = parent

    def is_file(self, path: str) -> bool:
        return path in self._files

    def is_directory(self, path: str) -> bool:
        return path in self._directories

    def list_directory(self, path: str) -> list[str]:
        return list(self._directories[path])

    def read_file(self, path: str) -> bytes:
        return self._read(path)


class EditedFiles:
    """Files as they will be after some edits. `edits` has the new content by path, and None for a deleted file."""

    def __init__(self, files: ProjectFiles, edits: Mapping[str, bytes | None]) -> None:
        written = {path: data for path, data in edits.items() if data is not None}
        self._files = files
        self._written = ListedFiles(written, written.__getitem__)
        self._deleted = edits.keys() - written.keys()

    def is_file(self, path: str) -> bool:
        return self._written.is_file(path) or (path not in self._deleted and self._files.is_file(path))

    def is_directory(self, path: str) -> bool:
        return self._written.is_directory(path) or self._files.is_directory(path)

    def list_directory(self, path: str) -> list[str]:
        sources = (files for files in (self._files, self._written) if files.is_directory(path))
        return list({child for files in sources for child in files.list_directory(path)} - self._deleted)

    def read_file(self, path: str) -> bytes:
        if path in self._deleted:
            raise NacError("the file is deleted by this change", Origin(path))
        return (self._written if self._written.is_file(path) else self._files).read_file(path)


class RecordingFiles:
    """Wraps a project's files to read each one only once. `contents` has the files that were read, by path."""

    def __init__(self, files: ProjectFiles) -> None:
        self._files = files
        self.contents: dict[str, bytes] = {}

    def is_file(self, path: str) -> bool:
        return self._files.is_file(path)

    def is_directory(self, path: str) -> bool:
        return self._files.is_directory(path)

    def list_directory(self, path: str) -> list[str]:
        return self._files.list_directory(path)

    def read_file(self, path: str) -> bytes:
        if path not in self.contents:
            self.contents[path] = self._files.read_file(path)
        return self.contents[path]


class FilesWithout(RecordingFiles):
    """Leaves files out of directory listings."""

    def __init__(self, files: ProjectFiles, hidden: Collection[str]) -> None:
        super().__init__(files)
        self._hidden = hidden

    def list_directory(self, path: str) -> list[str]:
        return [child for child in super().list_directory(path) if child not in self._hidden]


def join_path(base: str, relative: str, origin: Origin) -> str:
    """Join a path from user data to a directory of the checkout, and normalize it.

    Raises NacError at `origin`, where the path is written, if it leads out of the checkout.
    """
    path = posixpath.normpath(posixpath.join(base, relative.replace("\\", "/")))
    if path.startswith("/") or path.partition("/")[0] == ".." or "\0" in path:
        hint = "use a relative path that stays inside the repository"
        raise NacError(f"the path {relative!r} leads out of the checkout", origin, hint=hint)
    return "" if path == "." else path


def list_files(files: ProjectFiles, directory: str, *, hidden: bool = True) -> list[str]:
    """Return the files at any depth below a directory, sorted by path. `.git` and `.terraform` are skipped.

    Other directories whose names start with a dot are entered only with `hidden`.
    """
    paths: list[str] = []
    pending = [directory]
    while pending:
        for path in files.list_directory(pending.pop()):
            name = posixpath.basename(path)
            if name in _NEVER_LISTED:
                continue
            if not files.is_directory(path):
                paths.append(path)
            elif hidden or not name.startswith("."):
                pending.append(path)
    return sorted(paths)


def read_text(files: ProjectFiles, path: str) -> str:
    """Read a text file, and convert its line ends to LF. It is UTF-8, UTF-16 as PowerShell writes it, or UTF-32.

    Raises NacError if it is too large or cannot be decoded.
    """
    data = files.read_file(path)
    if len(data) > MAX_FILE_BYTES:
        message = f"the file is larger than {MAX_FILE_BYTES // 2**20} MiB"
        raise NacError(message, Origin(path), code=ErrorCode.NAC_LIMIT, hint="split it into several files")
    try:
        text = data.decode(json.detect_encoding(data))  # JSON and YAML detect it in the same way
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        raise NacError("the file is not UTF-8", Origin(path, line, 1), hint="save it as UTF-8") from None
    return text.replace("\r\n", "\n").replace("\r", "\n")
