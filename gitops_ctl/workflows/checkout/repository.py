"""The directory in which a command sets up or extends the user's repository."""

from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import read_local_git_section, run_git
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.documents.revision_cache import load_set
from gitops_ctl.trust.checkout import open_checkout


@dataclass(frozen=True, slots=True)
class UserRepository:
    """A user's checkout, which may not be a Git repository yet. `head` is its commit, or empty if there is none."""

    checkout: Path
    branch: str
    head: str

    def read_committed(self, name: str) -> bytes | None:
        """Return the content of a file at `head`, or None."""
        if not self.head:
            return None
        with open_checkout(self.checkout) as checkout:
            entry = find_entry(checkout.store, checkout.store.links(self.head).tree, name)
            return checkout.store.blob(entry.id) if entry and entry.is_file else None

    def read_documents(self, path: str) -> dict[str, bytes]:
        """Return the files below `path` at `head` that have documents or errors, by their path in the repository."""
        if not self.head:
            return {}
        with open_checkout(self.checkout) as checkout:
            found = load_set(
                checkout.store, tree=checkout.store.links(self.head).tree, path=path, cache=checkout.documents
            )
        names = {item.file for item in found.documents} | {item.file for item in found.problems}
        return {name: data for name in sorted(names) if (data := self.read_committed(name)) is not None}

    def list_remotes(self) -> dict[str, str]:
        """Return the names of the checkout's remotes by URL."""
        settings = read_local_git_section("remote", directory=self.checkout) if self.head else {}
        return {url: name.removesuffix(".url") for name, url in settings.items() if name.endswith(".url")}

    def has_remote(self) -> bool:
        """Return True if the checkout has a remote, even before its first commit."""
        return (self.checkout / ".git").exists() and bool(run_git("remote", directory=self.checkout))


def find_user_repository(directory: Path) -> UserRepository:
    """Return the repository that contains `directory`. An empty directory is a new repository of its own."""
    directory = directory.resolve()
    checkout = find_repository_root(directory) if any(directory.iterdir()) else directory
    return UserRepository(checkout, *_read_head(checkout))


def _read_head(checkout: Path) -> tuple[str, str]:
    if not (checkout / ".git").exists():
        return "main", ""
    if not (branch := run_git("branch", "--show-current", directory=checkout)):
        hint = "switch to the branch that the controller should follow"
        raise Refused("no branch is checked out", code=ErrorCode.USAGE, subject=str(checkout), hint=hint)
    return branch, run_git("for-each-ref", "--format=%(objectname)", f"refs/heads/{branch}", directory=checkout)


def push_branch(repository: UserRepository, url: str) -> None:
    """Push the branch to where the cluster reads it, with the user's own access to Git.

    A checkout without a remote gets that URL as `origin`, so that later commits can be pushed.
    """
    remotes = repository.list_remotes()
    options = ["--quiet"]
    if not repository.has_remote():
        run_git("remote", "add", "--", "origin", url, directory=repository.checkout)
        remotes = {url: "origin"}
        options = ["--quiet", "--set-upstream"]
    hint = "the commit is made; get it onto that branch, by a pull request if need be, and run this command again"
    refspec = f"HEAD:refs/heads/{repository.branch}"
    run_git("push", *options, "--", remotes.get(url, url), refspec, directory=repository.checkout, hint=hint)
