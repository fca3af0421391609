"""Packs the history, with one pack for each device, so that a damaged pack affects no other device.

The newest entry also keeps its own files. So recording and searching open no pack, however many there are. A file is
deleted only after what can be read in it is stored elsewhere.
"""

import re
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence, Set
from contextlib import contextmanager
from itertools import takewhile
from pathlib import Path
from typing import Final

import pygit2

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.branches import (
    EntryCommit,
    list_devices,
    list_object_ids,
    read_tip,
    walk,
    walk_readable,
)
from gitops_ctl.devices.config.history.git_files import GitFiles, UnreadableObject, create_layout
from gitops_ctl.devices.config.history.model import HistoryPack
from gitops_ctl.devices.config.history.pack_file import ID_BYTES, is_intact

PACK_AFTER_ENTRIES: Final = 20
_DEVICE_PACK: Final = re.compile("pack-[0-9a-f]{16}-[0-9a-f]{40}")


@contextmanager
def open_scratch() -> Iterator[GitFiles]:
    """Yield an empty repository, which is deleted afterwards."""
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-history-") as name:
        create_layout(Path(name))
        yield GitFiles(Path(name), durable=False)


def build_pack(files: GitFiles, tips: Sequence[tuple[NamespacedName, str]]) -> HistoryPack:
    """Return a pack with all entries up to these commits; raises UnreadableObject."""
    commits = [commit for _, tip in tips for commit in walk(files, tip)]
    with open_scratch() as scratch:
        # libgit2 gets checked copies, because it may hang on a damaged file.
        for object_id in list_object_ids(files, commits):
            scratch.write(*files.read(object_id))

        packer = pygit2.PackBuilder(pygit2.Repository(str(scratch.path)))
        for commit in commits:
            packer.add_recur(pygit2.Oid(hex=commit.id))
        packer.write(scratch.path)
        pack = next(scratch.path.glob("*.pack"))
        return HistoryPack(tuple(tips), pack.read_bytes(), pack.with_suffix(".idx").read_bytes())


def write_pack(files: GitFiles, pack: HistoryPack, prefix: str = "pack-") -> Path:
    """Add a pack to a repository, and return its path."""
    # A pack ends with its checksum. The index comes last, because it makes the pack visible to Git.
    path = files.objects / "pack" / f"{prefix}{pack.pack[-ID_BYTES:].hex()}.pack"
    files.write_file(path, pack.pack)
    files.write_file(path.with_suffix(".idx"), pack.index)
    if not is_intact(path):
        raise OSError(f"{path.name} does not match its checksum")
    return path


def install_pack(files: GitFiles, pack: HistoryPack, commits: Sequence[EntryCommit], *, source: GitFiles) -> None:
    """Store the pack of one device's `commits`, which start with the newest, in place of its earlier packs.

    The newest entry is read from `source`, since libgit2 lists all packs again to find a new one.
    """
    prefix = _format_prefix(commits)
    path = write_pack(files, pack, prefix)
    for object_id in list_object_ids(source, commits[:1]):
        files.write(*source.read(object_id))
    for earlier in files.list_packs(prefix):
        if earlier != path and is_intact(earlier):
            dissolve_pack(files, earlier, skip=files.list_packed(path))


def dissolve_pack(files: GitFiles, pack: Path, *, skip: Set[str] = frozenset()) -> None:
    """Give each object that can be read in a pack a file of its own, except those in `skip`, and delete the pack."""
    for object_id in files.list_packed(pack) - skip:
        if (found := files.find(object_id)) is not None:
            files.write(*found)
    pack.with_suffix(".idx").unlink(missing_ok=True)
    for file in pack.parent.glob(f"{pack.stem}.*"):
        file.unlink()


def require_intact_packs(files: GitFiles, commits: Sequence[EntryCommit]) -> None:
    """Raise UnreadableObject if the pack of a branch is damaged, even if all its objects can still be found."""
    if not commits:
        return
    for pack in files.list_packs(_format_prefix(commits)):
        if not is_intact(pack):
            raise UnreadableObject(pack.name)


def is_packing_due(files: GitFiles, commits: Sequence[EntryCommit]) -> bool:
    """Return True if a branch has many entries in files of their own, or is in a pack that is not its own."""
    loose = sum(files.get_loose_path(commit.id).exists() for commit in commits)
    return loose > PACK_AFTER_ENTRIES or (loose < len(commits) and not files.list_packs(_format_prefix(commits)))


def list_shared_trees(files: GitFiles) -> set[str]:
    """Return the trees that unpacked entries of several devices have. These must not move into the pack of one."""
    counts: Counter[str] = Counter()
    for device in list_devices(files):
        commits = walk_readable(files, read_tip(files, device))
        loose = takewhile(lambda commit: files.get_loose_path(commit.id).exists(), commits)
        counts.update({commit.tree for commit in loose})
    return {tree for tree, count in counts.items() if count > 1}


def delete_packed_files(files: GitFiles, commits: Sequence[EntryCommit], *, shared_trees: Set[str]) -> None:
    """Delete the own files of entries that were just packed, except for the newest and what other devices need."""
    shared = list_object_ids(files, (commit for commit in commits if commit.tree in shared_trees))
    kept = (shared - {commit.id for commit in commits}) | list_object_ids(files, commits[:1])
    for object_id in list_object_ids(files, commits) - kept:
        files.get_loose_path(object_id).unlink(missing_ok=True)


def dissolve_shared_packs(files: GitFiles) -> None:
    """Remove the packs of releases up to 0.2.0, or of `git gc`. Call it after the devices have got their own."""
    packs = files.list_packs()
    shared = [pack for pack in packs if not _DEVICE_PACK.fullmatch(pack.stem) and is_intact(pack)]
    if not shared:
        return
    own = (pack for pack in packs if pack not in shared and is_intact(pack))
    packed = {object_id for pack in own for object_id in files.list_packed(pack)}
    for pack in shared:
        dissolve_pack(files, pack, skip=packed)


def delete_objects(files: GitFiles, object_ids: Set[str]) -> None:
    """Delete objects from the disk, wherever they are stored."""
    for pack in files.list_packs():
        if files.list_packed(pack) & object_ids:
            dissolve_pack(files, pack, skip=object_ids)
    for object_id in object_ids:
        files.get_loose_path(object_id).unlink(missing_ok=True)


def _format_prefix(commits: Sequence[EntryCommit]) -> str:
    """A pack is named after the first entry of its branch, which a rename keeps."""
    return f"pack-{commits[-1].id[:16]}-"
