"""Decides which ignore rules count in the check of a pull request: it hides no file, and checks each that it reveals."""

import stat
from collections.abc import Iterator, Sequence

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import FileEntry
from gitops_ctl.documents.files.selection import has_ignore_name, select_files


def narrow_ignores(
    store: ObjectStore, ignores: Sequence[FileEntry], head_files: Sequence[FileEntry]
) -> Iterator[FileEntry]:
    """Yield the base's ignore files with only the lines that the head keeps, or has in other words."""
    in_head = {file.path: file for file in head_files if has_ignore_name(file.path) and stat.S_ISREG(file.mode)}
    for file in ignores:
        if not stat.S_ISREG(file.mode):
            yield file
        elif new := in_head.get(file.path):
            lines = _select_lines(file, store.blob(file.id), store.blob(new.id), head_files)
            yield file._replace(id=str(store.repository.create_blob(b"\n".join(lines))))


def _select_lines(file: FileEntry, old: bytes, new: bytes, head_files: Sequence[FileEntry]) -> Iterator[bytes]:
    """Yield the lines of `new` that `old` has too, or that hide only documents which `old` hides."""

    def list_hidden(rules: bytes) -> set[FileEntry]:
        entries = [file, *(item for item in head_files if stat.S_ISREG(item.mode) and not has_ignore_name(item.path))]
        return set(select_files(entries, path="", read=lambda item: rules if item is file else b"").hidden)

    known = set(old.splitlines())
    hidden = list_hidden(old) if known - set(new.splitlines()) else set()
    for line in new.splitlines():
        is_kept = line in known or (bool(hidden) and set() < list_hidden(line) <= hidden)
        yield line if is_kept else b""
