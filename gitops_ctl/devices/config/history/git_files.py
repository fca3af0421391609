"""The objects and refs of the history's Git repository, accessed so that a damaged file affects no other.

libgit2 only reads the packs. It never returns from a loose object that is cut short, does not write an object again
whose file is damaged, and leaves an empty ref out of its list.
"""

import errno
import os
import re
import zlib
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import Final

import pygit2

from gitops_ctl.core.repository.objects import compute_object_id
from gitops_ctl.devices.config.history.pack_file import KINDS, GitObject, ScannedPack, read_index

WRITING_DIRECTORY: Final = "writing"
"""Has the lock of the writer, and its unfinished files."""
UNKNOWN_ID: Final = "f" * 40
"""The target of a ref that cannot be read. No object has it."""
_ID: Final = re.compile("[0-9a-f]{40}")
_SETTINGS: Final = {
    "HEAD": b"ref: refs/heads/main\n",
    # A redirect would leak the credentials of a push.
    "config": b"[core]\n\trepositoryformatversion = 0\n\tbare = true\n[http]\n\tfollowRedirects = false\n",
}
_BRANCHES_PER_OPEN: Final = 128
"""Each device has a pack, and libgit2 keeps each open that it has read."""


class UnreadableObject(Exception):
    """An object is missing or damaged. The argument is its ID."""


class GitFiles:
    """A Git directory, for one operation in one thread. A writer holds the lock in `WRITING_DIRECTORY`."""

    def __init__(self, path: Path, *, durable: bool = True) -> None:
        self.path = path
        self.objects = path / "objects"
        self._durable = durable
        self._packs: pygit2.Odb | None = None
        self._scanned: dict[Path, ScannedPack] = {}
        self._branches_read = 0

    def read(self, object_id: str) -> GitObject:
        """Return an object from any file that has it intact; raises UnreadableObject."""
        # A writer may have unpacked it meanwhile, so its own file is tried again.
        for read in (self.read_loose, self._read_packed, self._read_scanned, self.read_loose):
            if (found := read(object_id)) is not None:
                return found
        raise UnreadableObject(object_id)

    def find(self, object_id: str) -> GitObject | None:
        """Return an object, or None if it is missing or damaged."""
        try:
            return self.read(object_id)
        except UnreadableObject:
            return None

    def read_loose(self, object_id: str) -> GitObject | None:
        """Return an object that has an intact file of its own, or None."""
        try:
            header, _, data = zlib.decompress(self.get_loose_path(object_id).read_bytes()).partition(b"\0")
        except zlib.error:
            return None
        except OSError as error:
            if error.errno not in (errno.ENOENT, errno.EIO):
                raise
            return None
        found = GitObject(header.partition(b" ")[0].decode(errors="replace"), data)
        return found if compute_object_id(*found) == object_id else None

    def write(self, kind: str, data: bytes) -> str:
        """Give an object a file of its own, also in place of a damaged one, and return its ID."""
        object_id = compute_object_id(kind, data)
        if self.read_loose(object_id) is None:
            stored = zlib.compress(b"%s %d\0" % (kind.encode(), len(data)) + data, level=1)
            self.write_file(self.get_loose_path(object_id), stored)
        return object_id

    def get_loose_path(self, object_id: str) -> Path:
        return self.objects / object_id[:2] / object_id[2:]

    def list_loose(self) -> set[str]:
        names = (file.parent.name + file.name for file in self.objects.glob("??/*"))
        return set(filter(_ID.fullmatch, names))

    def list_packs(self, prefix: str = "") -> list[Path]:
        """Return the packs whose name starts with `prefix`, also those of which only the index is left."""
        files = self.objects.glob(f"pack/{prefix}*")
        return sorted({file.with_suffix(".pack") for file in files if file.suffix in (".pack", ".idx")})

    def list_packed(self, pack: Path) -> set[str]:
        return read_index(pack) or set(self._scan(pack).offsets)

    def list_objects(self) -> set[str]:
        return self.list_loose().union(*map(self.list_packed, self.list_packs()))

    def count_branch(self) -> None:
        """Note that another branch is about to be read. After many, the open packs are closed."""
        self._branches_read += 1
        if self._branches_read % _BRANCHES_PER_OPEN == 0:
            self._packs = None

    def list_refs(self) -> set[str]:
        """Return the names of all refs, also of those that cannot be read."""
        files = (file for file in self.path.glob("refs/**/*") if file.suffix != ".lock" and file.is_file())
        return {*self._packed_refs, *(str(file.relative_to(self.path)) for file in files)}

    def read_ref(self, name: str) -> str:
        """Return the target of a ref: "" if there is no such ref, and `UNKNOWN_ID` if it is damaged."""
        try:
            target = (self.path / name).read_text(errors="replace").strip()
        except FileNotFoundError:
            return self._packed_refs.get(name, "")
        return target if _ID.fullmatch(target) else UNKNOWN_ID

    def write_ref(self, name: str, target: str) -> None:
        self.write_file(self.path / name, f"{target}\n".encode())

    def delete_ref(self, name: str) -> None:
        if self._packed_refs.pop(name, ""):
            lines = (f"{target} {other}\n" for other, target in self._packed_refs.items())
            self.write_file(self.path / "packed-refs", "".join(lines).encode())
        (self.path / name).unlink(missing_ok=True)

    def write_file(self, path: Path, data: bytes) -> None:
        """Replace a file atomically. A writer that is killed leaves nothing among the objects or refs."""
        path.parent.mkdir(parents=True, exist_ok=True)
        if not self._durable:
            path.write_bytes(data)
            return
        unfinished = self.path / WRITING_DIRECTORY / "file"
        try:
            unfinished.write_bytes(data)
            _sync(unfinished)
            unfinished.replace(path)
        except OSError:
            unfinished.unlink(missing_ok=True)
            raise
        _sync(path.parent)

    @cached_property
    def shallow_commits(self) -> frozenset[str]:
        """The commits whose parents a shallow clone lacks on purpose."""
        return frozenset(self._read_lines("shallow"))

    @cached_property
    def _packed_refs(self) -> dict[str, str]:
        pairs = (line.partition(" ") for line in self._read_lines("packed-refs"))
        return {name: target for target, _, name in pairs if _ID.fullmatch(target)}

    def _read_lines(self, name: str) -> list[str]:
        file = self.path / name
        return file.read_text(errors="replace").splitlines() if file.exists() else []

    def _read_packed(self, object_id: str) -> GitObject | None:
        with suppress(KeyError, ValueError, OSError, MemoryError, pygit2.GitError):  # the scan finds what is left
            if self._packs is None:
                self._packs = pygit2.Odb()
                self._packs.add_backend(pygit2.OdbBackendPack(str(self.objects)), 1)
            kind, data = self._packs.read(object_id)[:2]
            return GitObject(KINDS[kind], data)
        return None

    def _read_scanned(self, object_id: str) -> GitObject | None:
        for scanned in self._scanned.values():
            if object_id in scanned.offsets:
                return scanned.read(object_id)
        for pack in self.list_packs():
            if object_id in self.list_packed(pack) and object_id in self._scan(pack).offsets:
                return self._scan(pack).read(object_id)
        return None

    def _scan(self, pack: Path) -> ScannedPack:
        if pack not in self._scanned:
            self._scanned[pack] = ScannedPack(pack)
        return self._scanned[pack]


def create_layout(path: Path) -> None:
    """Create the directories and settings of a bare repository, where they are missing or damaged."""
    for name in ("objects/pack", "refs/heads"):
        (path / name).mkdir(parents=True, exist_ok=True)
    for name, content in _SETTINGS.items():
        file = path / name
        if not file.exists() or file.read_bytes()[:1] != content[:1]:
            file.write_bytes(content)


def _sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
