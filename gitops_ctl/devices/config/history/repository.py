"""The Git repository that stores the history of the devices' running configurations, one branch per device.

So a change costs four small objects whatever the size of the fleet, and several workers push to one remote without a
merge. The prefix `history/` keeps the branches apart from any that holds the desired state. All calls block.

An entry is a commit with the device's XML, and the same as lines of text. The lines let a search skip the parsing of a
whole fleet. They are derived again for an entry of an earlier release, which has none.
"""

import errno
import os
import shutil
import tempfile
import threading
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from itertools import islice, takewhile
from pathlib import Path
from typing import Final

import pygit2
from pygit2.enums import FileMode, RepositoryOpenFlag

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.layout import LOCK_FILE, PACKS_FILE, lock_repository, prepare_repository
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.devices.config.history.model import (
    FIRST_READ,
    HistoryEntry,
    HistoryPack,
    StateOrigin,
    format_message,
    parse_message,
)
from gitops_ctl.devices.config.history.states import StoredState, list_lines

DIRECTORY_NAME: Final = "history.git"
FILE_NAME: Final = "running-config.xml"
_LINES_FILE: Final = "running-config.txt"
FILE_NAMES: Final = (FILE_NAME, _LINES_FILE)
BRANCH_PREFIX: Final = "history/"
_WRITE_LOCK_DIRECTORY: Final = "writing"
_REPLACED_FILE: Final = "has-replaced-entries"
MIN_FREE_BYTES: Final = 128 * 2**20
"""The history shares its volume with the claim journal, which must never run out of space."""


def format_branch(device: NamespacedName) -> str:
    """Return the name of a device's history branch.

    `.lock` becomes `_lock`, because Git refuses a name that ends in it. No name of an object has an underscore.
    """
    return f"{BRANCH_PREFIX}{device.namespace}/{device.name}".replace(".lock", "_lock")


class HistoryRepository:
    """The Git repository of the configuration history, with a branch per device and a commit per recorded state.

    Only one worker writes to it. Errors of Git and of the disk are raised as Unavailable.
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
    ) -> HistoryEntry | None:
        """Commit a device's configuration to its branch and return the entry, or None if the last one has this content.

        The last entry also counts as equal if it is so after `mask_again`, which masks it as `content` was masked. A
        value that has become a secret is no change of the device.
        """
        with self._open_to_write() as repository:
            tip = _find_tip(repository, device)
            if tip is not None and ((last := _read_content(tip)) == content or mask_again(last) == content):
                return None
            if shutil.disk_usage(self.path).free < MIN_FREE_BYTES:
                raise OSError(errno.ENOSPC, f"less than {MIN_FREE_BYTES // 2**20} MiB are free on its volume")
            return _read_entry(_commit(repository, device, _write_tree(repository, content, origin), origin, at, tip))

    def rename(self, former: NamespacedName, device: NamespacedName, at: datetime) -> None:
        """Move the branch of `former` to the new name `device`, and add an entry that records the rename.

        Nothing changes if `device` already has a branch, or `former` has none.
        """
        with self._open_to_write() as repository:
            if _find_tip(repository, device) is None and (tip := _find_tip(repository, former)) is not None:
                last = parse_message(tip.message)
                origin = replace(last, users=(), trigger="", commit="", signer="", renamed_from=former.name)
                _commit(repository, device, tip.tree_id, origin, at, tip)
                repository.references.delete(_format_ref(former))

    def export_branches(self, devices: Iterable[NamespacedName]) -> HistoryPack:
        """Return all entries of these devices, for a backup or for another machine."""
        with self._open() as repository, tempfile.TemporaryDirectory(prefix="gitops-ctl-history-") as staging:
            tips = {device: tip for device in devices if (tip := _find_tip(repository, device)) is not None}
            _pack_commits(repository, tips.values(), Path(staging))
            pack, index = (next(Path(staging).glob(pattern)).read_bytes() for pattern in ("*.pack", "*.idx"))
            return HistoryPack(tuple((device, str(tip.id)) for device, tip in tips.items()), pack, index)

    def import_branches(self, *packs: HistoryPack) -> None:
        """Import the results of `export_branches`, and rebase entries that exist only here onto the imported ones."""
        with self._open_to_write():
            for pack in packs:
                # A pack ends with its checksum. The index comes last, because it makes the pack visible.
                name = self.path / "objects" / "pack" / f"pack-{pack.pack[-20:].hex()}"
                write_private(name.with_suffix(".pack"), pack.pack, durable=True)
                write_private(name.with_suffix(".idx"), pack.index, durable=True)
        with self._open_to_write() as repository:
            for device, tip in (item for pack in packs for item in pack.tips):
                self._continue_from(repository, device, tip)

    def continue_from(self, device: NamespacedName, base: str) -> str:
        """Rebase the device's entries onto `base`, the tip of the remote, and return the new tip.

        If the remote was rewritten to mask secrets, its entries replace the local ones, so that those do not come back.
        """
        with self._open_to_write() as repository:
            return self._continue_from(repository, device, base)

    def _continue_from(self, repository: pygit2.Repository, device: NamespacedName, base: str) -> str:
        head, tip = repository[base].peel(pygit2.Commit), _find_tip(repository, device)
        theirs, ours = ({commit.id: commit for commit in _walk(start)} for start in (head, tip))
        own = [commit for commit in ours.values() if commit.id not in theirs]
        if own and own[-1].parent_ids == [head.id]:
            return str(own[0].id)
        # A rewrite keeps the time and the message of each entry.
        rewritten = Counter(_identify(commit) for commit in theirs.values() if commit.id not in ours)
        while own and rewritten[_identify(own[-1])]:
            rewritten[_identify(own.pop())] -= 1
            (self.path / _REPLACED_FILE).touch()
        for commit in (commit for commit in reversed(own) if commit.tree[FILE_NAME].id != head.tree[FILE_NAME].id):
            author, message = commit.author, commit.message
            created = repository.create_commit(None, author, author, message, commit.tree_id, [head.id])
            head = repository[created].peel(pygit2.Commit)
        repository.references.create(_format_ref(device), head.id, force=True)
        return str(head.id)

    def replace_contents(self, device: NamespacedName, contents: Mapping[str, bytes]) -> None:
        """Rewrite a device's branch, with the new `contents` for some entries, by commit ID.

        They and all later entries get new IDs. The old objects stay on disk until `purge_replaced`.
        """
        with self._open_to_write() as repository:
            (self.path / _REPLACED_FILE).touch()
            parents: list[pygit2.Oid] = []
            for commit in reversed(list(_walk(_find_tip(repository, device)))):
                content = contents.get(str(commit.id))
                origin = parse_message(commit.message)
                tree = commit.tree_id if content is None else _write_tree(repository, content, origin)
                parents = [repository.create_commit(None, commit.author, commit.author, commit.message, tree, parents)]
            repository.references.create(_format_ref(device), parents[0], force=True)

    def purge_replaced(self) -> None:
        """Delete replaced entries from the disk, by packing what the branches have and removing all other objects."""
        if not (self.path / _REPLACED_FILE).exists():
            return
        with self._open_to_write() as repository, lock_repository(self.path):
            objects = self.path / "objects"
            for name in list(repository.references):
                if not name.startswith("refs/heads/"):
                    repository.references.delete(name)  # of a fetch
            tips = [repository.references[name].peel(pygit2.Commit) for name in repository.references]
            stale = {*objects.glob("??/*"), *objects.glob("pack/*")}
            with tempfile.TemporaryDirectory(dir=objects) as staging:
                _pack_commits(repository, tips, Path(staging))
                # The index comes last, because it makes the pack visible.
                for file in sorted(Path(staging).iterdir(), key=lambda file: file.suffix == ".idx"):
                    with file.open("rb") as written:
                        os.fsync(written.fileno())
                    stale.discard(file.replace(objects / "pack" / file.name))
            for file in (self.path / PACKS_FILE, *stale, self.path / _REPLACED_FILE):
                file.unlink(missing_ok=True)

    def list_devices(self) -> list[NamespacedName]:
        with self._open() as repository:
            prefixes = (f"refs/heads/{BRANCH_PREFIX}", f"refs/remotes/origin/{BRANCH_PREFIX}")
            names = {ref.partition(BRANCH_PREFIX)[2] for ref in repository.references if ref.startswith(prefixes)}
            return sorted(
                NamespacedName(*name.replace("_lock", ".lock").split("/")) for name in names if name.count("/") == 1
            )

    def has_commit(self, commit: str) -> bool:
        with self._open() as repository:
            return commit in repository

    def list_namespaces(self, name: str) -> list[str]:
        """Return the namespaces in which a device of this name has a history."""
        with self._open() as repository:
            found = (ref.split("/")[-2] for ref in repository.references if f"/{BRANCH_PREFIX}" in ref)
            return sorted({space for space in found if _find_tip(repository, NamespacedName(space, name))})

    def list_entries(self, device: NamespacedName) -> list[HistoryEntry]:
        """Return the entries, the newest first."""
        with self._open() as repository:
            return [_read_entry(commit) for commit in _walk(_find_tip(repository, device))]

    def walk_branches(
        self, devices: Iterable[NamespacedName], *, since: datetime | None, limit: int
    ) -> Iterator[tuple[NamespacedName, list[HistoryEntry]]]:
        """Yield each device with its newest entries since a time, at most `limit`. Older entries are not read."""
        with self._open() as repository:
            for device in devices:
                entries = map(_read_entry, _walk(_find_tip(repository, device)))
                recent = takewhile(lambda entry: since is None or entry.at >= since, entries)
                yield device, list(islice(recent, limit))

    def read_latest_lines(self, devices: Iterable[NamespacedName]) -> Iterator[tuple[NamespacedName, str]]:
        """Yield each device that has an entry, with the lines of its newest one as one text."""
        with self._open() as repository:
            for device in devices:
                if (tip := _find_tip(repository, device)) is not None:
                    yield device, _read_lines(tip)

    def read_lines_around(self, entry: HistoryEntry) -> tuple[list[str], list[str]]:
        """Return a device's whole configuration as lines, before and after an entry. Before the first, it is empty."""
        with self._open() as repository:
            commit = repository[entry.id].peel(pygit2.Commit)
            before = _read_lines(commit.parents[0]) if commit.parent_ids else ""
            return before.splitlines(), _read_lines(commit).splitlines()

    def read_state(self, entry: HistoryEntry) -> StoredState:
        return StoredState(entry, self.read_content(entry))

    def find_tip(self, device: NamespacedName) -> str:
        with self._open() as repository:
            return str(tip.id) if (tip := _find_tip(repository, device)) else ""

    def read_content(self, entry: HistoryEntry) -> bytes:
        with self._open() as repository:
            return _read_content(repository[entry.id].peel(pygit2.Commit))

    @contextmanager
    def _open(self) -> Iterator[pygit2.Repository]:
        with self._report_errors():
            repository = pygit2.Repository(str(self.path), RepositoryOpenFlag.NO_SEARCH)
            try:
                yield repository
            finally:
                repository.free()

    @contextmanager
    def _open_to_write(self) -> Iterator[pygit2.Repository]:
        with self._lock:
            if not self._is_prepared:
                self._prepare()
                self._is_prepared = True
            # A rewrite is another process. The repository's own lock would make a write wait for a slow fetch.
            with self._report_errors(), lock_repository(self.path / _WRITE_LOCK_DIRECTORY), self._open() as repository:
                yield repository

    def _prepare(self) -> None:
        with self._report_errors(), lock_repository(self.path):
            # The journal's lock keeps other workers out, so these are from one that was killed.
            for leftover in (*self.path.glob("refs/heads/**/*.lock"), *self.path.glob("config.lock")):
                leftover.unlink()
            prepare_repository(self.path)
            with self._open() as repository:
                repository.config["core.fsyncObjectFiles"] = True

    @contextmanager
    def _report_errors(self) -> Iterator[None]:
        try:
            yield
        except (OSError, KeyError, ValueError, pygit2.GitError) as error:
            raise Unavailable(f"the history cannot be used: {error}", subject=str(self.path)) from error


def _format_ref(device: NamespacedName) -> str:
    return f"refs/heads/{format_branch(device)}"


def _find_tip(repository: pygit2.Repository, device: NamespacedName) -> pygit2.Commit | None:
    """Return the newest commit of a device's branch, or None. `origin`'s remote-tracking branch is preferred."""
    for name in (f"refs/remotes/origin/{format_branch(device)}", _format_ref(device)):
        if (reference := repository.references.get(name)) is not None:
            return reference.peel(pygit2.Commit)
    return None


def _walk(commit: pygit2.Commit | None) -> Iterator[pygit2.Commit]:
    while commit is not None:
        yield commit
        commit = commit.parents[0] if commit.parent_ids else None


def _commit(
    repository: pygit2.Repository,
    device: NamespacedName,
    tree: pygit2.Oid,
    origin: StateOrigin,
    at: datetime,
    parent: pygit2.Commit | None,
) -> pygit2.Commit:
    author = pygit2.Signature("gitops-ctl", "history@gitops-ctl.invalid", int(at.timestamp()), 0)
    message, parents = format_message(device.name, origin, is_first=parent is None), [parent.id] if parent else []
    return repository[repository.create_commit(_format_ref(device), author, author, message, tree, parents)].peel(
        pygit2.Commit
    )


def _pack_commits(repository: pygit2.Repository, tips: Iterable[pygit2.Commit], directory: Path) -> None:
    packer = pygit2.PackBuilder(repository)
    for commit in (commit for tip in tips for commit in _walk(tip)):
        packer.add_recur(commit.id)
    packer.write(directory)


def _write_tree(repository: pygit2.Repository, content: bytes, origin: StateOrigin) -> pygit2.Oid:
    builder = repository.TreeBuilder()
    builder.insert(FILE_NAME, repository.create_blob(content), FileMode.BLOB)
    builder.insert(_LINES_FILE, repository.create_blob(_format_lines(content, origin).encode()), FileMode.BLOB)
    return builder.write()


def _format_lines(content: bytes, origin: StateOrigin) -> str:
    return "".join(f"{line}\n" for line in list_lines(content, origin))


def _read_lines(commit: pygit2.Commit) -> str:
    if _LINES_FILE in commit.tree:
        return commit.tree[_LINES_FILE].peel(pygit2.Blob).data.decode(errors="replace")
    return _format_lines(_read_content(commit), parse_message(commit.message))


def _read_content(commit: pygit2.Commit) -> bytes:
    return commit.tree[FILE_NAME].peel(pygit2.Blob).data


def _identify(commit: pygit2.Commit) -> tuple[int, str]:
    return commit.author.time, commit.message


def _read_entry(commit: pygit2.Commit) -> HistoryEntry:
    at = datetime.fromtimestamp(commit.author.time, UTC)
    is_first = not commit.parent_ids or commit.message.partition(": ")[2].startswith(f"{FIRST_READ}\n")
    return HistoryEntry(str(commit.id), at, parse_message(commit.message), is_first)
