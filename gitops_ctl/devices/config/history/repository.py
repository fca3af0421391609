"""The Git repository that stores the history of the devices' running configurations, one branch per device.

So a change costs four small objects whatever the size of the fleet, several workers push to one remote without a
merge, and damage stays with one device. The prefix `history/` keeps the branches apart from any that holds the desired
state. All calls block.
"""

import errno
import os
import shutil
import threading
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Set
from contextlib import contextmanager, suppress
from dataclasses import replace
from datetime import datetime
from itertools import islice, takewhile
from pathlib import Path
from typing import Final

import pygit2
import structlog
from pygit2.enums import RepositoryOpenFlag

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.layout import LOCK_FILE, PACKS_FILE, lock_repository
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.devices.config.history import branches, packing
from gitops_ctl.devices.config.history.branches import (
    FILE_NAME,
    EntryCommit,
    format_ref,
    list_object_ids,
    read_commit,
    read_tip,
    read_tree,
    walk,
    walk_readable,
    write_commit,
    write_tree,
)
from gitops_ctl.devices.config.history.git_files import WRITING_DIRECTORY, GitFiles, UnreadableObject, create_layout
from gitops_ctl.devices.config.history.model import (
    DAMAGE_MESSAGE,
    LOSS_TRAILER,
    REPAIR_HINT,
    HistoryDamaged,
    HistoryEntry,
    HistoryPack,
    PastWrite,
    StateOrigin,
    format_message,
)
from gitops_ctl.devices.config.history.revealed import has_revealed, has_unmasked_difference
from gitops_ctl.devices.config.history.search_index import IndexFiles
from gitops_ctl.devices.config.history.states import StoredState
from gitops_ctl.devices.config.history.survey import HistorySurvey

log = structlog.get_logger(__name__)

DIRECTORY_NAME: Final = "history.git"
_REPLACED_FILE: Final = "has-replaced-entries"
_DAMAGED_DIRECTORY: Final = "damaged"
_OUTDATED_DIRECTORY: Final = "outdated"
MIN_FREE_BYTES: Final = 128 * 2**20
"""The history shares its volume with the claim journal, which must never run out of space."""


class HistoryRepository:
    """The Git repository of the configuration history, with a branch per device and a commit per recorded state.

    Only one worker writes to it. An entry that cannot be read is raised as HistoryDamaged, and other errors of Git and
    of the disk as Unavailable.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self._lock = threading.Lock()
        self._is_prepared = False

    @property
    def is_of_worker(self) -> bool:
        """True for the repository on a worker's volume, and False for a server's or a clone."""
        return os.path.exists(self.path / LOCK_FILE)

    def append(
        self,
        device: NamespacedName,
        content: bytes,
        origin: StateOrigin,
        at: datetime,
        mask_again: Callable[[bytes], bytes] = bytes,
        past_write: PastWrite | None = None,
    ) -> HistoryEntry | None:
        """Commit a device's configuration to its branch and return the entry, or None if the last one has this content.

        The last entry also counts as equal if it is so after `mask_again`, which masks it as `content` was masked. A
        value that has become a secret is no change of the device. One that is no longer masked gives a first read, so
        that a search finds it. A damaged last entry stays in the branch.

        The entry is credited to `past_write` if the branch lacks that. It is then marked, as it may have other changes too.
        """
        with self.open_to_write(device) as files:
            tip = read_tip(files, device)
            last = _find_content(files, tip)
            outdated = self.path.joinpath(_OUTDATED_DIRECTORY, *device)
            is_same = last is not None and _is_same_state(last, content, mask_again)
            if last == content or (last and is_same and not has_revealed(last, content)):
                outdated.unlink(missing_ok=True)
                return None

            self._require_space()
            tree = write_tree(files, content, origin)
            if tip and last is None:
                if _find_content(files, tip) == content:  # its damaged files were just written again
                    return None
                self.note_damage(device)

            # After damage, only a report of the device shows that this is a change.
            is_first = not tip or is_same or (last is None and not origin.users)
            follows_loss = outdated.exists()
            if past_write and last and not is_same and past_write.is_missing_after(read_commit(files, tip).to_entry()):
                origin = past_write.credit(origin)
                follows_loss = True
            message = format_message(device.name, origin, is_first=is_first) + LOSS_TRAILER * follows_loss
            commit = write_commit(files, EntryCommit(tree, int(at.timestamp()), message), parent=tip)
            files.write_ref(format_ref(device), commit.id)
            outdated.unlink(missing_ok=True)
            return commit.to_entry()

    def rename(self, former: NamespacedName, device: NamespacedName, at: datetime) -> None:
        """Move the branch of `former` to the new name `device`, and add an entry that records the rename.

        Nothing changes if `device` already has a branch, or `former` has none or a damaged last entry.
        """
        with suppress(HistoryDamaged), self.open_to_write(former) as files:
            if read_tip(files, device) or not (tip := read_tip(files, former)):
                return
            last = read_commit(files, tip)
            origin = replace(last.origin, users=(), trigger="", commit="", signer="", renamed_from=former.name)
            renamed = EntryCommit(last.tree, int(at.timestamp()), format_message(device.name, origin, is_first=False))
            files.write_ref(format_ref(device), write_commit(files, renamed, parent=tip).id)
            files.delete_ref(format_ref(former))
            IndexFiles(self.path).delete(former)

    def export_branches(self, devices: Iterable[NamespacedName]) -> HistoryPack:
        """Return all entries of these devices, for another machine."""
        with self.open() as files:
            return packing.build_pack(files, [(device, tip) for device in devices if (tip := read_tip(files, device))])

    def import_branches(self, *packs: HistoryPack) -> None:
        """Add the entries of these packs that are missing here. Those that exist only here come after them."""
        with self.open_to_write() as files:
            for pack in packs:
                with packing.open_scratch() as source:
                    packing.write_pack(source, pack)
                    for device, tip in pack.tips:
                        own = pack if len(pack.tips) == 1 else packing.build_pack(source, [(device, tip)])
                        self._import_branch(files, own, source)

    def _import_branch(self, files: GitFiles, pack: HistoryPack, source: GitFiles) -> None:
        device, tip = pack.tips[0]
        theirs = list(walk(source, tip))
        ours = list(walk_readable(files, read_tip(files, device)))
        is_known = Counter(commit.identity for commit in theirs) <= Counter(commit.identity for commit in ours)
        if is_known and all(map(files.find, list_object_ids(files, ours))):
            return  # so an older backup does not bring back a secret that was masked since

        packing.install_pack(files, pack, theirs, source=source)
        if not read_tip(files, device):
            files.write_ref(format_ref(device), tip)
            return
        try:
            self._continue_from(files, device, tip)
        except UnreadableObject:
            self.note_damage(device)  # the repair finds the imported entries

    def continue_from(self, device: NamespacedName, fetched: Path, base: str) -> str:
        """Rebase the device's entries onto `base`, the remote's tip in the clone `fetched`, and return the new tip.

        If the remote was rewritten to mask secrets, its entries replace the local ones, so that those do not come back.
        """
        source = GitFiles(fetched)
        with self._report_errors(None):
            pack = packing.build_pack(source, [(device, base)])
        with self.open_to_write(device) as files:
            packing.install_pack(files, pack, list(walk(source, base)), source=source)
            return self._continue_from(files, device, base)

    def _continue_from(self, files: GitFiles, device: NamespacedName, base: str) -> str:
        theirs = {commit.id: commit for commit in walk(files, base)}
        ours = {commit.id: commit for commit in walk(files, read_tip(files, device))}
        own = [commit for commit in ours.values() if commit.id not in theirs]
        if own and own[-1].parent == base:
            return own[0].id

        rewritten = Counter(commit.identity for commit in theirs.values() if commit.id not in ours)
        while own and rewritten[own[-1].identity]:
            rewritten[own.pop().identity] -= 1
            (self.path / _REPLACED_FILE).touch()

        head = theirs[base]
        for commit in reversed(own):
            if read_tree(files, commit)[FILE_NAME] != read_tree(files, head)[FILE_NAME]:
                head = write_commit(files, commit, parent=head.id)
        files.write_ref(format_ref(device), head.id)
        IndexFiles(self.path).delete(device)
        return head.id

    def copy_unpushed(self, device: NamespacedName, tip: str, pushed: str | None, target: GitFiles) -> bool:
        """Copy what a push from the commit `pushed` to `tip` needs. Return False if the branch lacks `pushed`."""
        with self.open(device) as files:
            commits = list(walk(files, tip))
            unpushed = list(takewhile(lambda commit: commit.id != pushed, commits))
            if pushed and unpushed == commits:
                return False
            links = {object_id for commit in commits for object_id in (commit.id, commit.tree)}
            for object_id in links | list_object_ids(files, unpushed):
                target.write(*files.read(object_id))
            return True

    def replace_contents(self, device: NamespacedName, contents: Mapping[str, bytes]) -> None:
        """Rewrite a device's branch, with the new `contents` for some entries, by commit ID.

        They and all later entries get new IDs. The old objects stay on disk until `purge_replaced`.
        """
        with self.open_to_write(device) as files:
            (self.path / _REPLACED_FILE).touch()
            tip = ""
            for commit in reversed(list(walk(files, read_tip(files, device)))):
                content = contents.get(commit.id)
                tree = commit.tree if content is None else write_tree(files, content, commit.origin)
                tip = write_commit(files, replace(commit, tree=tree), parent=tip).id
            files.write_ref(format_ref(device), tip)
            IndexFiles(self.path).delete(device)

    def purge_replaced(self) -> None:
        """Delete replaced entries from the disk. What the repair of another device could need is kept."""
        if not (self.path / _REPLACED_FILE).exists():
            return
        with self.open_to_write() as files:
            for name in files.list_refs():
                if not name.startswith("refs/heads/"):
                    files.delete_ref(name)  # left by a fetch of 0.2.0 or earlier
            packing.delete_objects(files, HistorySurvey(files).list_replaced())
            (self.path / _REPLACED_FILE).unlink(missing_ok=True)

    def pack(self) -> Iterator[NamespacedName]:
        """Check the commits of each branch, and pack those that are due. A damaged one is noted and left as it is.

        It yields each device that is done, so that a worker that stops does not wait for the rest.
        """
        if not self.is_of_worker:  # the first entry creates it
            return
        with self.open() as files:
            shared_trees = packing.list_shared_trees(files)
            for device in branches.list_devices(files):
                try:
                    self._pack_branch(files, device, shared_trees)
                except UnreadableObject as error:
                    log.warning("history damaged", device=device.name, object=str(error))
                    self.note_damage(device)
                yield device
        with self.open_to_write() as files:
            packing.dissolve_shared_packs(files)

    def _pack_branch(self, files: GitFiles, device: NamespacedName, shared_trees: Set[str]) -> None:
        tip = read_tip(files, device)
        commits = list(walk(files, tip))
        packing.require_intact_packs(files, commits)
        if not packing.is_packing_due(files, commits):
            return

        # Without the lock, because a write to a device waits for its entry.
        pack = packing.build_pack(files, [(device, tip)])
        self._require_space(len(pack.pack))
        with self.open_to_write():
            if read_tip(files, device) == tip:
                packing.install_pack(files, pack, commits, source=files)
                packing.delete_packed_files(files, commits, shared_trees=shared_trees)

    def list_devices(self) -> list[NamespacedName]:
        with self.open() as files:
            return branches.list_devices(files)

    def list_namespaces(self, name: str) -> list[str]:
        """Return the namespaces in which a device of this name has a history."""
        return [device.namespace for device in self.list_devices() if device.name == name]

    def list_entries(self, device: NamespacedName) -> list[HistoryEntry]:
        """Return the entries, the newest first."""
        with self.open(device) as files:
            return [commit.to_entry() for commit in walk(files, read_tip(files, device))]

    def walk_branches(
        self, devices: Iterable[NamespacedName], *, since: datetime | None, limit: int
    ) -> Iterator[tuple[NamespacedName, list[HistoryEntry], bool]]:
        """Yield each device with its newest entries since a time, at most `limit`, and whether damage hides more."""
        with self.open() as files:
            for device in devices:
                entries = (commit.to_entry() for commit in walk(files, read_tip(files, device)))
                found: list[HistoryEntry] = []
                try:
                    for entry in islice(entries, limit):
                        if since is not None and entry.at < since:
                            break
                        found.append(entry)
                except UnreadableObject:
                    yield device, found, True
                else:
                    yield device, found, False

    def read_states_around(self, entries: Iterable[HistoryEntry]) -> Iterator[list[StoredState] | None]:
        """Yield the state before and after each entry, or None if one of them is damaged. No entry may be the first."""
        with self.open() as files:
            for entry in entries:
                try:
                    commits = reversed(list(islice(walk(files, entry.id), 2)))
                    yield [branches.read_state(files, commit) for commit in commits]
                except UnreadableObject:
                    yield None

    def read_state(self, entry: HistoryEntry) -> StoredState:
        return StoredState(entry, self.read_content(entry))

    def find_tip(self, device: NamespacedName) -> str:
        with self.open() as files:
            return read_tip(files, device)

    def read_content(self, entry: HistoryEntry) -> bytes:
        with self.open() as files:
            return branches.read_content(files, read_commit(files, entry.id))

    def note_damage(self, device: NamespacedName) -> None:
        """Remember until the next repair that a device's entries are damaged, if this user owns the repository."""
        try:
            if self.is_of_worker and self.path.stat().st_uid == os.geteuid():
                (self.path / _DAMAGED_DIRECTORY / device.namespace / device.name).mkdir(parents=True, exist_ok=True)
        except OSError as error:
            log.warning("damage of the history not noted", device=device.name, error=str(error))

    def list_damaged(self) -> list[NamespacedName]:
        """Return the devices whose damage was noted. No entry is read."""
        return sorted(NamespacedName(*note.parts[-2:]) for note in self.path.glob(f"{_DAMAGED_DIRECTORY}/*/*"))

    def note_outdated(self, device: NamespacedName) -> None:
        """Remember until its next read that a repair has left out a device's newest entry."""
        write_private(self.path.joinpath(_OUTDATED_DIRECTORY, *device), b"", durable=True)

    def list_outdated(self) -> set[str]:
        """Return the names of the devices that have to be read before their last entry counts as current."""
        return {note.name for note in self.path.glob(f"{_OUTDATED_DIRECTORY}/*/*")}

    def forget_damage(self) -> None:
        with self._report_errors(None), suppress(FileNotFoundError):
            shutil.rmtree(self.path / _DAMAGED_DIRECTORY)

    @contextmanager
    def open(self, device: NamespacedName | None = None) -> Iterator[GitFiles]:
        """Yield the files to read. Damage that ends the block is noted for `device`."""
        with self._report_errors(device):
            if (self.path / "objects").is_dir():
                yield GitFiles(self.path)
            else:  # a clone
                yield GitFiles(Path(pygit2.Repository(str(self.path), RepositoryOpenFlag.NO_SEARCH).path))

    @contextmanager
    def open_to_write(self, device: NamespacedName | None = None) -> Iterator[GitFiles]:
        """Yield the files like `open`, while no other thread or process writes."""
        with self._lock, self._report_errors(device):
            if not self._is_prepared:
                self._prepare()
                self._is_prepared = True
            with lock_repository(self.path / WRITING_DIRECTORY):
                yield GitFiles(self.path)

    def _prepare(self) -> None:
        """Create the repository, or write again what Git needs to open it."""
        with lock_repository(self.path):
            # Up to 0.2.0, fetches went into this repository and left a list of packs.
            for leftover in (*self.path.glob("refs/heads/**/*.lock"), self.path / PACKS_FILE):
                leftover.unlink(missing_ok=True)
            create_layout(self.path)

    def _require_space(self, size: int = 0) -> None:
        if shutil.disk_usage(self.path).free - size < MIN_FREE_BYTES:
            raise OSError(errno.ENOSPC, f"less than {MIN_FREE_BYTES // 2**20} MiB are free on its volume")

    @contextmanager
    def _report_errors(self, device: NamespacedName | None) -> Iterator[None]:
        try:
            yield
        except UnreadableObject as error:
            if device is not None:
                self.note_damage(device)
            raise HistoryDamaged(DAMAGE_MESSAGE, subject=str(device or self.path), hint=REPAIR_HINT) from error
        except (OSError, KeyError, ValueError, pygit2.GitError) as error:
            raise Unavailable(f"the history cannot be used: {error}", subject=str(self.path)) from error


def _is_same_state(last: bytes, content: bytes, mask_again: Callable[[bytes], bytes]) -> bool:
    if last == content:
        return True
    # Most changes show without the cost of masking.
    return not has_unmasked_difference(last, content) and mask_again(last) == content


def _find_content(files: GitFiles, commit_id: str) -> bytes | None:
    """Return the XML of an entry, or None if the ID is empty or the entry is damaged."""
    try:
        return branches.read_content(files, read_commit(files, commit_id)) if commit_id else None
    except UnreadableObject:
        return None
