"""Resolve what Git's index holds, so that a commit's resolved files come from the data of that same commit.

The working tree may have an edit for tonight, or a draft that Git does not track. Resolved from there, either would
reach a device without being in any data file of Git.
"""

import os
import tempfile
from collections.abc import Iterable, Sequence
from pathlib import Path

from gitops_ctl.core.repository.git_cli import run_git, run_git_on_index
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.core.repository.tree_entries import GITLINK
from gitops_ctl.documents.nac.export import ExportPlan
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.committing import write_files
from gitops_ctl.workflows.projects.hand_edits import record_written
from gitops_ctl.workflows.projects.merging import find_continue_command
from gitops_ctl.workflows.projects.trees import open_tree


class StagedFiles:
    """The files of the next commit as `tree`, and the resolved files that are written into it."""

    def __init__(self, checkout: Checkout) -> None:
        self.checkout = checkout
        self._index = checkout.path / os.environ.get("GIT_INDEX_FILE", Path(checkout.repository.path, "index"))
        hint = "settle any conflicts first; `gitops-ctl nac resolve PATH --write DIR` repairs those in resolved files"
        self._tree_id = tree = run_git("write-tree", directory=checkout.path, hint=hint)
        self.tree = open_tree(checkout.store, tree, submodule_files=_list_submodule_files(checkout, tree))

    def list_parents(self) -> list[str]:
        """Return the parents of the next commit. Git does not tell a hook of `--amend`, so that counts as a child."""
        repository = self.checkout.repository
        if repository.head_is_unborn:
            return []
        merged = Path(repository.path, "MERGE_HEAD")
        others = merged.read_text().split() if merged.exists() else []
        return [self.checkout.commit(name) for name in ("HEAD", *others)]

    def build_tree(self, plans: Sequence[ExportPlan]) -> str:
        """Return the tree of the next commit with the planned files. The index stays as it is."""
        contents = _list_contents(plans)
        if not contents:
            return self._tree_id

        with tempfile.TemporaryDirectory(prefix="gitops-ctl-commit-") as directory:
            index = Path(directory, "index")
            run_git_on_index("read-tree", self._tree_id, directory=self.checkout.path, index=index)
            self._stage(contents, index)
            return run_git_on_index("write-tree", directory=self.checkout.path, index=index).decode().strip()

    def write(self, plans: Sequence[ExportPlan], *, stages: bool) -> list[str]:
        """Write planned files into the working tree and, if it `stages`, the index.

        Returns the files that keep their content in the working tree, because it has an edit that is not staged.
        """
        contents = _list_contents(plans)
        if not contents:
            return []

        kept = self._list_unstaged(contents)
        written = {path: data for path, data in contents.items() if path not in kept}
        write_files(self.checkout.path, written)
        for plan in plans:
            record_written(self.checkout.path, plan)

        if stages:
            self._stage(contents, self._index)
            # `git commit FILE` commits a temporary index. The locked one becomes the user's index afterwards.
            locked = Path(self.checkout.repository.path, "index.lock")
            if self._index.name.startswith("next-index-") and locked.exists():
                self._stage(written, locked)
        return sorted(kept)

    def build_enforcing_commit(self, identity: Sequence[str]) -> str:
        """Return the index as an unsigned commit on HEAD if it changes a `driftPolicy`, and otherwise "".

        A stopped merge or rebase does not count: it only repeats what other commits have decided.
        """
        repository = self.checkout.repository
        if repository.head_is_unborn or find_continue_command(Path(repository.path)):
            return ""

        def run(*arguments: str) -> str:
            return os.fsdecode(run_git_on_index(*arguments, directory=self.checkout.path, index=self._index)).strip()

        if not run("diff-index", "--cached", "--name-only", "--diff-filter=AM", "-GdriftPolicy", "HEAD"):
            return ""
        return run(*identity, "commit-tree", "--no-gpg-sign", "-p", "HEAD", "-m", "draft", run("write-tree"))

    def _list_unstaged(self, planned: dict[str, bytes | None]) -> set[str]:
        """Return the planned files that are, in the working tree, neither as staged nor as planned."""
        arguments = ("ls-files", "-z", "--modified", "--others", "--exclude-standard")
        listed = run_git_on_index(*arguments, directory=self.checkout.path, index=self._index)
        paths = (os.fsdecode(name) for name in listed.split(b"\0") if name)
        return {path for path in paths if path in planned and self._read(path) != planned[path]}

    def _read(self, path: str) -> bytes | None:
        file = self.checkout.path / path
        return file.read_bytes() if file.is_file() else None

    def _stage(self, contents: dict[str, bytes | None], index: Path) -> None:
        entries = []
        for path, data in contents.items():
            entry = f"0 {'0' * 40}" if data is None else f"100644 {self.checkout.repository.create_blob(data)}"
            entries.append(os.fsencode(f"{entry}\t{path}\0"))
        arguments = ("update-index", "-z", "--index-info")
        run_git_on_index(*arguments, directory=self.checkout.path, index=index, data=b"".join(entries))


def _list_submodule_files(checkout: Checkout, tree: str) -> list[str]:
    """Return the files on disk in the submodules of a tree. Left out silently, their settings would leave the devices."""
    submodules = (entry.path for entry in walk_tree(checkout.store, tree) if entry.mode == GITLINK)
    files = (file for submodule in submodules for file in (checkout.path / submodule).rglob("*"))
    return [file.relative_to(checkout.path).as_posix() for file in files if file.is_file()]


def _list_contents(plans: Iterable[ExportPlan]) -> dict[str, bytes | None]:
    """Return the new content of each file that the plans change, and None for one that they remove."""
    contents: dict[str, bytes | None] = {}
    for plan in plans:
        contents |= {**plan.created, **plan.changed, **dict.fromkeys(plan.removed)}
    return {os.path.normpath(path): data for path, data in contents.items()}
