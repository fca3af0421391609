"""The Git repository of the history. Each device has a branch of its own, with one file.

So a change costs three small objects whatever the size of the fleet, and several workers push to one remote without a
merge. The prefix keeps the branches apart from any that holds the desired state. All calls block.
"""

import errno
import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import pygit2
from pygit2.enums import FileMode, RepositoryOpenFlag

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.layout import lock_repository, prepare_repository
from gitops_ctl.devices.config.history.model import FIRST_READ, HistoryEntry, StateOrigin, format_message, parse_message

DIRECTORY_NAME: Final = "history.git"
FILE_NAME: Final = "running-config.xml"
BRANCH_PREFIX: Final = "history/"
MIN_FREE_BYTES: Final = 128 * 2**20
"""The history shares its volume with the claim journal, which must never run out of space."""


def format_branch(device: NamespacedName) -> str:
    """Git refuses a name that ends in `.lock`. No name of an object has an underscore."""
    return f"{BRANCH_PREFIX}{device.namespace}/{device.name}".replace(".lock", "_lock")


class HistoryRepository:
    """A bare repository that one worker writes to. Errors of Git and of the disk are raised as Unavailable."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._lock = threading.Lock()
        self._is_prepared = False

    def append(self, device: NamespacedName, content: bytes, origin: StateOrigin, at: datetime) -> HistoryEntry | None:
        """Add an entry, unless the last one has this content."""
        with self._open_to_write() as repository:
            tip = _find_tip(repository, device)
            if tip is not None and tip.tree[FILE_NAME].id == pygit2.hash(content):
                return None
            if shutil.disk_usage(self.path).free < MIN_FREE_BYTES:
                raise OSError(errno.ENOSPC, f"less than {MIN_FREE_BYTES // 2**20} MiB are free on its volume")
            builder = repository.TreeBuilder()
            builder.insert(FILE_NAME, repository.create_blob(content), FileMode.BLOB)
            author = pygit2.Signature("gitops-ctl", "history@gitops-ctl.invalid", int(at.timestamp()), 0)
            message, parents = format_message(device.name, origin, is_first=tip is None), [tip.id] if tip else []
            commit = repository.create_commit(_format_ref(device), author, author, message, builder.write(), parents)
            return _read_entry(repository[commit].peel(pygit2.Commit))

    def continue_from(self, device: NamespacedName, base: str) -> str:
        """Move the entries that `base` lacks onto it, and return the new tip. `base` is the tip of the remote."""
        with self._open_to_write() as repository:
            head, tip = repository[base].peel(pygit2.Commit), _find_tip(repository, device)
            shared = {commit.id for commit in _walk(head)}
            own = [commit for commit in _walk(tip) if commit.id not in shared]
            if own and own[-1].parent_ids == [head.id]:
                return str(own[0].id)
            for commit in (commit for commit in reversed(own) if commit.tree_id != head.tree_id):
                author, message = commit.author, commit.message
                created = repository.create_commit(None, author, author, message, commit.tree_id, [head.id])
                head = repository[created].peel(pygit2.Commit)
            repository.references.create(_format_ref(device), head.id, force=True)
            return str(head.id)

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

    def find_tip(self, device: NamespacedName) -> str:
        with self._open() as repository:
            return str(tip.id) if (tip := _find_tip(repository, device)) else ""

    def read_content(self, entry: HistoryEntry) -> bytes:
        with self._open() as repository:
            return repository[entry.id].peel(pygit2.Commit).tree[FILE_NAME].peel(pygit2.Blob).data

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
            with self._open() as repository:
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
    """In a clone, the branch of the remote is the one that a fetch moves."""
    for name in (f"refs/remotes/origin/{format_branch(device)}", _format_ref(device)):
        if (reference := repository.references.get(name)) is not None:
            return reference.peel(pygit2.Commit)
    return None


def _walk(commit: pygit2.Commit | None) -> Iterator[pygit2.Commit]:
    while commit is not None:
        yield commit
        commit = commit.parents[0] if commit.parent_ids else None


def _read_entry(commit: pygit2.Commit) -> HistoryEntry:
    at = datetime.fromtimestamp(commit.author.time, UTC)
    is_first = not commit.parent_ids or commit.message.partition(": ")[2].startswith(f"{FIRST_READ}\n")
    return HistoryEntry(str(commit.id), at, parse_message(commit.message), is_first)
