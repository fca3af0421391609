"""Recovery commits, written without the command that users run."""

from collections.abc import Mapping

from tests.support.core.repository.repositories import RepoBuilder, Signer


def recovery_message(base: str, parent: str) -> str:
    return f"recover\n\nGitops-Recovers: {base}..{parent}\n"


def ratify(repo: RepoBuilder, base: str, *, signer: Signer | None, files: Mapping[str, str] | None = None) -> str:
    """A recovery on the current branch that keeps its files, and writes `files` too."""
    return repo.commit(files, signer=signer, message=recovery_message(base, repo.head()))


def revert(repo: RepoBuilder, base: str, *, signer: Signer | None, files: Mapping[str, str] | None = None) -> str:
    """A recovery on the current branch with the files of `base`, and `files`."""
    repo.git("read-tree", "--reset", "-u", base)
    return ratify(repo, base, signer=signer, files=files)
