"""Resolve commits and ranges in the checkout that a command runs in."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import Final

import pygit2

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.checkout import find_repository
from gitops_ctl.core.repository.history import find_merge_bases, is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.chain import RangeRequest, Root, VerdictCache
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.policy.parser import load_policy, policy_digest
from gitops_ctl.trust.verify.first_seen import FirstSeen

_DOCUMENT_BYTES: Final = 256 * 2**20
"""Both versions of the files of 10,000 switches. A commit is read from start to end, so a part would be of no use."""


@dataclass(frozen=True, slots=True)
class Checkout:
    """An open Git repository. `documents` lets the steps of one command share the files that they parse."""

    path: Path
    repository: pygit2.Repository
    store: ObjectStore
    documents: DocumentCache = field(default_factory=lambda: DocumentCache(limit_bytes=_DOCUMENT_BYTES))

    def commit(self, text: str) -> str:
        """Return the id of the commit that a revision names.

        Raises:
            NotFound: the commit does not exist.
        """
        try:
            result, _ = self.repository.resolve_refish(text)
        except KeyError, ValueError, pygit2.GitError:
            hint = "create a commit first" if text == "HEAD" else "fetch it, or choose another from `git log`"
            raise NotFound(f"commit {text!r} not found in {self.path}", subject=str(self.path), hint=hint) from None
        return str(result.id)

    def build_verdict_cache(self) -> VerdictCache:
        """Return a new `VerdictCache` that shares this checkout's cache of parsed documents."""
        cache = VerdictCache()
        cache.documents = self.documents
        return cache

    def build_range_request(
        self,
        revisions: str | None,
        *,
        root: str | None = None,
        policy_path: str = POLICY_PATH,
        now: datetime | None = None,
    ) -> RangeRequest:
        """Build the request to verify `A..B` or `B`, or else what HEAD has above its upstream branch.

        The default root is the oldest first-parent commit that has a trust policy.

        Raises:
            NotFound: a revision is missing, no commit has a policy, or the clone is too shallow to find the root.
            Refused: USAGE, the range is invalid.
        """
        before, dots, after = (revisions or "").partition("..")
        if after.startswith("."):
            raise Refused(f"{revisions} is not a supported range", code=ErrorCode.USAGE, hint="use A..B, with two dots")
        tip = self.commit((after if dots else before) or "HEAD")
        base = self.commit(before) if dots and before else (None if revisions else self._find_upstream(tip))
        root = self.commit(root) if root else self._find_root(base or tip, policy_path, is_base=base is not None)
        if base is not None and not is_ancestor(self.store, root, base):
            base = None
        return RangeRequest(
            url=str(self.path),
            ref="HEAD",
            root=Root(root, self.read_policy_digest(root, policy_path)),
            accepted=base,
            tip=tip,
            first_seen=FirstSeen(),
            now=now or SystemClock().wall(),
            policy_path=policy_path,
        )

    def build_next_commit_request(self) -> RangeRequest:
        """Build the request against which a new commit on HEAD is verified. HEAD itself counts as accepted.

        Raises:
            NotFound: there is no commit, no commit has a policy, or the clone is too shallow to find the root.
        """
        return self.build_range_request("HEAD..HEAD")

    def read_policy(self, commit: str, policy_path: str) -> bytes:
        """Return the content of the trust policy in a commit.

        Raises:
            NotFound: the commit has no policy.
        """
        entry = find_entry(self.store, self.store.links(commit).tree, policy_path)
        if entry is None or not entry.is_file:
            raise NotFound(
                f"commit {commit} has no trust policy at {policy_path}",
                subject=policy_path,
                hint="create one with `gitops-ctl trust init`",
            )
        return self.store.blob(entry.id)

    def load_policy(self, commit: str, policy_path: str) -> TrustPolicy:
        """Parse the trust policy of a commit."""
        return load_policy(self.read_policy(commit, policy_path), path=policy_path)

    def read_policy_digest(self, commit: str, policy_path: str) -> str:
        """Return the digest that pins the trust policy of a commit."""
        return policy_digest(self.read_policy(commit, policy_path))

    def get_commit_time(self, commit: str) -> datetime:
        """Return the committer's date, which anyone can set."""
        return self.store.commit(commit).committer_time

    def find_fork_point(self, main: str, commit: str) -> str:
        """Return where `commit` leaves the history of `main`, or `commit` itself if the clone does not show that."""
        try:
            return min(find_merge_bases(self.store, main, commit), default=commit)
        except NotFound:
            return commit

    def find_ancestor(self, tip: str, *, steps: int, root: str) -> str:
        """Return the commit `steps` first parents below `tip`. The root or a shallow clone ends the walk early."""
        for _ in range(steps):
            parents = self.store.links(tip).parents
            if tip == root or not parents or not self.store.contains(parents[0]):
                break
            tip = parents[0]
        return tip

    def _find_upstream(self, tip: str) -> str | None:
        """Return the tip of HEAD's upstream branch if it is an ancestor of `tip`."""
        if self.repository.head_is_detached or self.repository.head_is_unborn:
            return None
        name = f"{self.repository.head.shorthand}@{{upstream}}"
        try:
            commit = self.commit(name)
        except NotFound:
            return None
        return commit if is_ancestor(self.store, commit, tip) else None

    def _find_root(self, tip: str, policy_path: str, *, is_base: bool) -> str:
        """Return the oldest first-parent commit with a trust policy.

        A commit that restores a deleted policy is not a root, nor is the boundary of a shallow clone: anyone can create
        those. Nothing below the base of a range is verified, so a clone may end there.
        """
        line = [tip]
        while (parents := self.store.links(line[-1]).parents) and self.store.contains(parents[0]):
            line.append(parents[0])
        if parents and not is_base:
            raise NotFound(
                f"this clone is shallow at {line[-1]}, so the first commit with a trust policy is unknown",
                code=ErrorCode.HISTORY_UNAVAILABLE,
                subject=str(self.path),
                hint="run `git fetch --unshallow`, or pass a commit that you trust as --root or as A in A..B",
            )
        trees = ((commit, self.store.links(commit).tree) for commit in reversed(line))
        result = next((commit for commit, tree in trees if find_entry(self.store, tree, policy_path) is not None), "")
        if not result:
            raise NotFound(
                f"commit {tip} has no trust policy at {policy_path}",
                subject=policy_path,
                hint="create one with `gitops-ctl trust init` and commit it",
            )
        return result


@contextmanager
def open_checkout(directory: Path) -> Iterator[Checkout]:
    """Open the repository that contains `directory`.

    Raises:
        Refused: there is none, or its format is not supported.
    """
    repository = find_repository(directory)
    if repository is None:
        raise Refused(
            f"{directory.resolve()} is not in a Git repository",
            code=ErrorCode.USAGE,
            hint="run the command in a checkout, or pass one with -C",
        )
    with ObjectStore.open(_find_common_directory(Path(repository.path))) as store:
        yield Checkout(Path(repository.workdir or repository.path), repository, store)


def find_checkout_root(directory: Path) -> Path:
    """Return the top of the checkout that contains `directory`, or else `directory` itself.

    Raises:
        Refused: the repository format is not supported.
    """
    repository = find_repository(directory)
    if repository is None or not repository.workdir or Path(repository.workdir) == directory.resolve():
        return directory
    return Path(repository.workdir)


def _find_common_directory(git_directory: Path) -> Path:
    """Return the Git directory with the objects; for a linked work tree, that of the main repository."""
    pointer = git_directory / "commondir"
    return (git_directory / pointer.read_text().strip()).resolve() if pointer.is_file() else git_directory
