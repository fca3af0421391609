"""Build a commit from a base commit and a set of changed files.

* Only objects are written: no work tree, filters or hooks are involved. Other files and all modes are preserved.

* The change is atomic, because the commit object is written last.

* The same input yields the same bytes, regardless of the clock or the machine's configuration.

* The signature covers exactly the stored bytes. The commit is read back with the strict parser and compared.
"""

import hashlib
import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Final, Protocol

import pygit2
from pygit2.enums import ObjectType, RepositoryInitFlag

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import InternalError, Refused
from gitops_ctl.core.repository.store import EMPTY_TREE, ObjectStore
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.core.repository.tree_entries import DIRECTORY, FILE, TreeEntry

MAX_FILE_BYTES: Final = 1024 * 1024
"""Maximum size of an edited file."""

_INVALID_IN_IDENTITY: Final = re.compile(r"[<>\n\0]")


@dataclass(frozen=True, slots=True)
class GitIdentity:
    """The author and committer of a commit."""

    name: str
    email: str

    def format(self, at: datetime) -> bytes:
        """Return `name <email> seconds +0000` for the time `at`, as in a commit's author and committer headers.

        Raises:
            Refused: the name or email is empty, or contains an angle bracket, a newline or NUL.
        """
        if _INVALID_IN_IDENTITY.search(self.name + self.email) or not self.name or not self.email:
            raise Refused(f"{self.name!r} <{self.email!r}> is not a valid commit identity")
        return f"{self.name} <{self.email}> {int(at.astimezone(UTC).timestamp())} +0000".encode()


class PayloadSigner(Protocol):
    """A signing key.

    Attributes:
        is_deterministic: the same payload always yields the same signature.
    """

    @property
    def is_deterministic(self) -> bool: ...

    def sign(self, payload: bytes) -> bytes:
        """Return the armored signature of `payload`, for the `gpgsig` header."""
        ...

    def has_signed(self, payload: bytes, signature: bytes) -> bool:
        """Return True if `signature` is this key's signature of `payload`."""
        ...


def create_alternate_repository(path: Path, *, origin: Path) -> Path:
    """Create a bare repository at `path` that can read the objects of `origin` but writes its own. Return `path`.

    It copies the shallow boundary of `origin`, and follows no HTTP redirects.
    """
    flags = RepositoryInitFlag.BARE | RepositoryInitFlag.MKPATH | RepositoryInitFlag.NO_DOTGIT_DIR
    repository = pygit2.init_repository(path, flags=flags)
    # A redirect would leak the credentials.
    repository.config["http.followRedirects"] = False
    repository.free()
    (path / "objects" / "info").mkdir(parents=True, exist_ok=True)
    (path / "objects" / "info" / "alternates").write_text(f"{(origin / 'objects').resolve()}\n")
    edges = origin / "shallow"
    if edges.exists():
        (path / "shallow").write_bytes(edges.read_bytes())
    return path


def hash_contents(files: Mapping[str, tuple[int, bytes]]) -> str:
    """Return a digest of the path, mode and content of each file, in path order."""
    hasher = hashlib.sha256()
    for path, (mode, data) in sorted(files.items()):
        hasher.update(f"{len(path.encode())} {path} {mode:o} {len(data)} ".encode() + data)
    return f"sha256:{hasher.hexdigest()}"


def find_file(store: ObjectStore, tree: str, path: str) -> TreeEntry | None:
    """Return the regular file at `path`, or None if it is missing.

    Raises:
        Refused: PATH_REFUSED if the path is not a regular file, or a parent is not a directory.
    """
    parts = path.split("/")
    for count in range(1, len(parts)):
        above = find_entry(store, tree, "/".join(parts[:count]))
        if above is None:
            return None
        if not above.is_directory:
            raise _not_a_file_error("/".join(parts[:count]))
    entry = find_entry(store, tree, path)
    if entry is not None and not entry.is_file:
        raise _not_a_file_error(path)
    return entry


def read_file(store: ObjectStore, tree: str, path: str) -> tuple[int, bytes] | None:
    """Return the mode and content of the file at `path`, or None if it is missing.

    Raises:
        Refused: as for `find_file`; TREE_LIMIT if the file is larger than 1 MiB.
    """
    entry = find_file(store, tree, path)
    if entry is None:
        return None
    if store.size(entry.id) > MAX_FILE_BYTES:
        raise Refused(f"the file is larger than {MAX_FILE_BYTES} bytes", code=ErrorCode.TREE_LIMIT, subject=path)
    return entry.mode, store.blob(entry.id)


def write_tree(store: ObjectStore, base_tree: str, changes: Mapping[str, bytes | None]) -> str:
    """Write `base_tree` with `changes` applied, and return the new tree's ID.

    A value of None removes the file and any directories that become empty.

    Raises:
        Refused: PATH_REFUSED if a path is not a regular file or cannot be stored in a tree.
    """
    for path in changes:
        find_file(store, base_tree, path)
    tree = _apply_changes(store, base_tree, {tuple(path.split("/")): data for path, data in changes.items()}, "")
    changed = {change.path for change in diff_trees(store, base_tree, tree)}
    if not changed <= set(changes):
        raise InternalError(f"the tree differs from its base at {format_list(sorted(changed - set(changes)))}")
    return tree


def _apply_changes(store: ObjectStore, tree: str, changes: Mapping[tuple[str, ...], bytes | None], prefix: str) -> str:
    builder = store.repository.TreeBuilder(tree) if tree != EMPTY_TREE else store.repository.TreeBuilder()
    for name in sorted({path[0] for path in changes}):
        old = find_entry(store, tree, name)
        below = {path[1:]: data for path, data in changes.items() if path[0] == name}
        if () in below:
            if len(below) > 1:
                raise Refused(f"{prefix}{name} would be both a file and a directory", code=ErrorCode.PATH_REFUSED)
            _put(store, builder, name, old, below[()])
            continue
        subtree = _apply_changes(store, old.id if old else EMPTY_TREE, below, f"{prefix}{name}/")
        if subtree != EMPTY_TREE:
            builder.insert(name, subtree, DIRECTORY)
        elif old is not None:
            builder.remove(name)
    return str(builder.write())


def _put(store: ObjectStore, builder: pygit2.TreeBuilder, name: str, old: TreeEntry | None, data: bytes | None) -> None:
    if data is not None:
        blob = store.repository.create_blob(data)
        builder.insert(name, blob, old.mode if old else FILE)
    elif old is not None:
        builder.remove(name)


def commit_files(  # noqa: PLR0913  each is a part of the commit
    store: ObjectStore,
    *,
    base: str | None,
    changes: Mapping[str, bytes | None],
    message: str,
    author: GitIdentity,
    at: datetime,
    signer: PayloadSigner | None,
) -> str:
    """Create a commit on `base` that changes only the given files, and return its ID.

    Args:
        store: receives the objects.
        base: the only parent; None for a first commit.
        changes: new content by path; None removes the file.
        message: the full commit message.
        author: the author and committer.
        at: the author and committer date, stored as whole seconds in UTC.
        signer: the signing key, or None for an unsigned commit.

    Raises:
        Refused: a path or the identity is invalid.
        InternalError: nothing would change, or the stored commit is not the intended one.
    """
    parents = (base,) if base else ()
    base_tree = store.links(base).tree if base else EMPTY_TREE
    tree = write_tree(store, base_tree, changes)
    if tree == base_tree:
        raise InternalError("cannot create an empty commit")
    return commit_tree(store, tree, parents=parents, message=message, author=author, at=at, signer=signer)


def commit_tree(  # noqa: PLR0913  each is a part of the commit
    store: ObjectStore,
    tree: str,
    *,
    parents: tuple[str, ...],
    message: str,
    author: GitIdentity,
    at: datetime,
    signer: PayloadSigner | None,
) -> str:
    """Create a commit of a stored tree, and return its ID. The other arguments are those of `commit_files`."""
    person = author.format(at)
    links = f"tree {tree}\n" + "".join(f"parent {parent}\n" for parent in parents)
    head = b"%sauthor %s\ncommitter %s\n" % (links.encode(), person, person)
    body = b"\n" + message.encode()
    signature = b""
    if signer is not None:
        block = signer.sign(head + body).rstrip(b"\n").replace(b"\n", b"\n ")
        signature = b"gpgsig " + block + b"\n"
    commit = str(store.repository.odb.write(ObjectType.COMMIT, head + signature + body))
    written = store.commit(commit)
    if written.tree != tree or written.parents != parents or written.payload != head + body:
        raise InternalError("the stored commit differs from the intended one")
    return commit


def _not_a_file_error(path: str) -> Refused:
    return Refused(
        "expected a file, but found a symlink, submodule or directory",
        code=ErrorCode.PATH_REFUSED,
        subject=path,
        hint="use the path of a regular file",
    )
