"""The Git operations of a Proposal reconcile: inspect the base and branch, and push one commit.

Everything starts from the remote's current state and works on objects, without a checkout. New objects go into a
temporary repository that uses the clone as an alternate. Reads run in threads, each with its own store.
"""

import asyncio
import shutil
import tempfile
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial
from pathlib import Path
from types import TracebackType
from typing import Protocol, Self

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.repository.clones.cache import CloneCache, CloneLease, GarbageCollector
from gitops_ctl.core.repository.commit_builder import (
    GitIdentity,
    PayloadSigner,
    commit_files,
    create_alternate_repository,
    hash_contents,
    read_file,
)
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.remote.fetch import Credentials
from gitops_ctl.core.repository.remote.push import GitPusher, PushRequest
from gitops_ctl.core.repository.remote.transport import FetchRequest, GitTransport, Ref
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.core.repository.tree_entries import FILE
from gitops_ctl.git.forge.errors import BaseMissing
from gitops_ctl.git.forge.file_edits import (
    EditedFiles,
    FileEdit,
    ProposedChange,
    Ratification,
    Resolve,
    Revert,
    apply_edits,
    require_removed,
)
from gitops_ctl.git.proposal.model import BranchTip
from gitops_ctl.git.proposal.resolve import write_resolved
from gitops_ctl.git.proposal.revert import merge_file, revert_commit
from gitops_ctl.trust.emergency.declaration import get_ratification_path


class ProposalGit(GitTransport, GitPusher, GarbageCollector, Protocol):
    """The Git operations that Proposals need."""


@dataclass(frozen=True, slots=True)
class BaseView:
    """A commit of the base branch, and the result of applying a Proposal's edits to its files in memory.

    Attributes:
        content: the digest of the edited files.
    """

    commit: str
    edited: EditedFiles
    content: str


@dataclass(frozen=True, slots=True)
class Authorship:
    """The author, date and signing key of a proposal commit. `key` is the public part."""

    author: GitIdentity
    at: datetime
    signer: PayloadSigner
    key: str = ""


class ProposalBranch:
    """Does the Git work of one Proposal reconcile: fetches, applies edits, commits and pushes.

    Use it as an async context manager, which removes temporary files.
    """

    def __init__(
        self,
        git: ProposalGit,
        clones: CloneCache,
        request: FetchRequest,
        *,
        push_credentials: Credentials | None,
        tenant: str,
    ) -> None:
        """Prepare Git access with the base branch and fetch settings of `request`, in the clone of `tenant`."""
        self._git = git
        self._clones = clones
        self._push_credentials = push_credentials
        self._request = replace(request, repository=clones.get_path(request.url, tenant=tenant))
        self._workdir = Path(tempfile.mkdtemp(prefix="gitops-ctl-proposal-"))
        self._lease: CloneLease | None = None

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._lease is not None:
            self._lease.close()
        await asyncio.to_thread(shutil.rmtree, self._workdir, ignore_errors=True)

    @property
    def base_branch(self) -> str:
        return self._request.ref.name

    async def fetch_base(self, *, keep: tuple[str, ...] = ()) -> str:
        """Fetch the base branch and return its current tip. `keep` names commits that garbage collection must retain.

        Raises:
            BaseMissing: the branch was deleted or renamed. No replacement is guessed.
            TransientError, Refused: the fetch failed.
        """
        try:
            tip = (await self._git.fetch(replace(self._request, shallow_only=True))).tip
        except GitopsError as error:
            if error.code is ErrorCode.REPOSITORY_DAMAGED:
                self._clones.discard(self._request.repository)
            if not isinstance(error, NotFound) or error.code is not ErrorCode.REF_NOT_FOUND:
                raise
            message = f"the branch {self.base_branch} does not exist: it was renamed or deleted"
            raise BaseMissing(message, subject=self._request.url.display) from error
        repository = await self._clones.collect(self._request, keep=keep, collector=self._git)
        self._request = replace(self._request, repository=repository)
        if self._lease is None:
            self._lease = self._clones.lease_path(repository)
            await asyncio.to_thread(create_alternate_repository, self._workdir / "objects.git", origin=repository)
        return tip

    async def apply_edits(self, commit: str, edits: ProposedChange) -> BaseView:
        """Return the files that result from applying the edits, or a revert, to a commit. No commit is created.

        Raises:
            SpliceRefused, Refused: see `file_edits.apply_edits`. Refused also if the commit to revert cannot be
                fetched.
        """
        if isinstance(edits, Revert):
            await self._fetch_with_parent(edits.commit)
        return await asyncio.to_thread(self._apply_edits, commit, edits)

    async def _fetch_with_parent(self, commit: str) -> None:
        if await self.ensure_commits(commit):
            parent = await asyncio.to_thread(self._find_missing_parent, commit)
            if not parent or await self.ensure_commits(parent):
                return
        message = "the commit to revert is not in the history of the base branch, or too far back"
        raise Refused(message, code=ErrorCode.CHANGE_INVALID, subject=commit)

    async def digest_content(self, commit: str, edits: ProposedChange) -> str:
        """Return the digest of the files that result from applying the edits to `commit`, or "" if that fails."""
        try:
            return (await self.apply_edits(commit, edits)).content
        except GitopsError:
            return ""

    async def has_change(self, commit: str, edits: ProposedChange) -> bool:
        """Return True if applying the edits to `commit` would change nothing; False if it would, or if that fails."""
        try:
            return not (await self.apply_edits(commit, edits)).edited.changed
        except GitopsError:
            return False

    async def require_removed(self, commit: str, edits: ProposedChange, *, since: str) -> None:
        """Check that the keys to remove have not merely moved to another YAML document between `since` and `commit`.

        Nothing is checked for other changes than edits, or if `since` cannot be fetched.

        Raises:
            SpliceRefused: a key has moved.
        """
        if (
            isinstance(edits, tuple)
            and any(edit.op == "remove" for _, edit in edits)
            and await self.ensure_commits(since)
        ):
            await asyncio.to_thread(self._require_removed, commit, edits, since)

    async def ensure_commits(self, oldest: str, *later: str) -> bool:
        """Return True if these commits of the base branch are available locally, after fetching history if needed."""
        if await asyncio.to_thread(self._contains, oldest, *later):
            return True
        try:
            await self._git.fetch(replace(self._request, known=oldest, shallow_only=False))
        except GitopsError as error:
            if error.code is not ErrorCode.FETCH_TOO_LARGE:
                raise
        return await asyncio.to_thread(self._contains, oldest, *later)

    async def is_in_history(self, base: str, commit: str) -> bool:
        """Return True if `commit` is in the locally known history of `base`."""
        return await asyncio.to_thread(self._is_in_history, base, commit)

    async def resolve_tip(self, branch: str) -> str | None:
        """Return the commit that a branch points to on the server now, or None if the branch does not exist."""
        return (await self._git.resolve(replace(self._request, ref=Ref("branch", branch)))).commit

    async def inspect_tip(self, branch: str, commit: str, *, base: BaseView, edits: ProposedChange) -> BranchTip:
        """Fetch a proposal branch, and compare `commit`, which the controller pushed to it, with the desired change.

        The result says whether it makes the same edits, is based on `base`, or conflicts with it. If the branch has
        moved to another commit, that one is returned with `ours` False.
        """
        request = replace(self._request, ref=Ref("branch", branch))
        fetched = await self._git.fetch(replace(request, shallow_only=True))
        if fetched.tip != commit:
            return BranchTip(fetched.tip, ours=False)
        parent = await asyncio.to_thread(self._find_missing_parent, commit)
        if parent:
            await self._git.fetch(replace(request, known=parent, shallow_only=False))
        return await asyncio.to_thread(self._inspect_tip, commit, base, edits)

    async def read_committer(self, commit: str) -> str:
        """Return the committer's address of a commit that `inspect_tip` has fetched."""
        return await asyncio.to_thread(self._read_committer, commit)

    async def commit(self, base: BaseView, *, message: str, authorship: Authorship) -> str:
        """Create a signed local commit of the edited files on `base.commit`, and return its ID. It is not pushed."""
        return await asyncio.to_thread(self._commit, base, message, authorship)

    async def is_resigned_copy(self, branch: str, commit: str, *, expected: str, signer: PayloadSigner) -> bool:
        """Return True if `commit` is the branch tip, is signed by `signer`, and otherwise equals `expected`.

        This is always False for a signer with deterministic signatures, which would have produced the same commit.
        """
        return not signer.is_deterministic and await self.is_signed(branch, commit, signer=signer, like=expected)

    async def is_signed(self, branch: str, commit: str, *, signer: PayloadSigner, like: str = "") -> bool:
        """Fetch a branch, and return True if `commit` is its tip and is signed by `signer`.

        If `like` is given, the two commits must also be equal apart from their signatures.
        """
        try:
            fetched = await self._git.fetch(replace(self._request, ref=Ref("branch", branch), shallow_only=True))
        except NotFound, Refused:
            return False
        return fetched.tip == commit and await asyncio.to_thread(self._is_signed, commit, like or commit, signer)

    async def push(self, branch: str, commit: str, *, base: BaseView, expected: str | None) -> None:
        """Push `commit` to the server's branch, provided that it is still at `expected`, or absent if that is None.

        `base` supplies the commit's parent and the files that it changes.

        Raises:
            LeaseLost, PushRefused, TransientError: see `ChildTransport.push`.
        """
        path = self._workdir / "objects.git"
        remote = replace(self._request, repository=path, credentials=self._push_credentials)
        files = tuple(sorted(base.edited.changed))
        await self._git.push(PushRequest(remote, f"{commit}:refs/heads/{branch}", expected, base.commit, files))

    def _open_store(self) -> ObjectStore:
        edges = self._request.repository / "shallow"
        if edges.exists():
            # libgit2 uses this file for walks, and a fetch in this reconcile may have changed it.
            shutil.copyfile(edges, self._workdir / "objects.git" / "shallow")
        return ObjectStore.open(self._workdir / "objects.git")

    def _apply_edits(self, commit: str, edits: ProposedChange) -> BaseView:
        with self._open_store() as store:
            result = edit_tree(store, store.links(commit).tree, edits)
            return BaseView(commit, result, hash_contents(result.files))

    def _require_removed(self, commit: str, edits: tuple[FileEdit, ...], since: str) -> None:
        with self._open_store() as store:
            then, now = (partial(read_file, store, store.links(item).tree) for item in (since, commit))
            require_removed(edits, read_before=then, read_after=now)

    def _contains(self, *commits: str) -> bool:
        with self._open_store() as store:
            return all(store.contains(commit) for commit in commits)

    def _is_in_history(self, base: str, commit: str) -> bool:
        with self._open_store() as store, suppress(NotFound):
            return store.contains(commit) and is_ancestor(store, commit, base)
        return False

    def _is_signed(self, commit: str, like: str, signer: PayloadSigner) -> bool:
        with self._open_store() as store, suppress(NotFound, Refused):
            actual = store.commit(commit)
            same = actual.payload == store.commit(like).payload
            return same and actual.signature is not None and signer.has_signed(actual.payload, actual.signature)
        return False

    def _read_committer(self, commit: str) -> str:
        with self._open_store() as store:
            return store.commit(commit).committer_email

    def _find_missing_parent(self, commit: str) -> str:
        with self._open_store() as store:
            parents = store.links(commit).parents
            return next((parent for parent in parents if not store.contains(parent)), "")

    def _inspect_tip(self, commit: str, base: BaseView, edits: ProposedChange) -> BranchTip:
        with self._open_store() as store:
            links = store.links(commit)
            if len(links.parents) != 1 or not store.contains(links.parents[0]):
                return BranchTip(commit, ours=True)
            parent = links.parents[0]
            tree = store.links(parent).tree
            try:
                result = edit_tree(store, tree, edits)
            except GitopsError:
                return BranchTip(commit, ours=True)
            same = _has_files(store, links.tree, result) and {
                change.path for change in diff_trees(store, tree, links.tree)
            } <= set(result.changed)
            return BranchTip(
                commit,
                ours=True,
                is_current=same and parent == base.commit,
                same_edit=same,
                conflicts=any(_has_conflict(store, path, parent, commit, base.commit) for path in result.changed),
                parent=parent,
            )

    def _commit(self, base: BaseView, message: str, authorship: Authorship) -> str:
        with self._open_store() as store:
            return commit_edited(store, base.commit, base.edited, message=message, authorship=authorship)


def commit_edited(store: ObjectStore, base: str, edited: EditedFiles, *, message: str, authorship: Authorship) -> str:
    """Write a signed commit of the edited files on `base`, and return its ID."""
    changes = {path: edited.files[path][1] if path in edited.files else None for path in edited.changed}
    return commit_files(
        store,
        base=base,
        changes=changes,
        message=message,
        author=authorship.author,
        at=authorship.at,
        signer=authorship.signer,
    )


def edit_tree(store: ObjectStore, tree: str, edits: ProposedChange) -> EditedFiles:
    """Return the files of a Git tree after a proposed change."""
    if isinstance(edits, Revert):
        return revert_commit(store, tree, edits.commit)
    if isinstance(edits, Ratification):
        return _add_ratification(store, tree, edits.commit)
    if isinstance(edits, Resolve):
        return write_resolved(store, tree, edits)
    return apply_edits(partial(read_file, store, tree), edits)


def _add_ratification(store: ObjectStore, tree: str, commit: str) -> EditedFiles:
    path = get_ratification_path(commit)
    if existing := read_file(store, tree, path):
        return EditedFiles({path: existing}, frozenset(), {})
    text = f"The commit that added this file ratifies the emergency commit {commit}.\n"
    return EditedFiles({path: (FILE, text.encode())}, frozenset({path}), {path: b""})


def _has_files(store: ObjectStore, tree: str, result: EditedFiles) -> bool:
    """Return True if a Git tree has the edited version of each file in `result`, and lacks the removed ones."""
    return all(read_file(store, tree, path) == result.files.get(path) for path in {*result.files, *result.changed})


def _has_conflict(store: ObjectStore, path: str, parent: str, proposal: str, base_tip: str) -> bool:
    """Return True if the change of a file from `parent` to `proposal` conflicts with `base_tip`, or is unreadable."""
    try:
        ancestor, ours, theirs = (
            read_file(store, store.links(commit).tree, path) for commit in (parent, proposal, base_tip)
        )
    except Refused, NotFound:
        return True
    return not merge_file(store, path, ancestor=ancestor, ours=ours, theirs=theirs)[0]
