"""Render the Syncs of a user's checkout as the manager would."""

import math
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from gitops_ctl.api.gitops.render import PinnedChart, PinnedRemote, RemoteDirectory
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.repository.git_cli import list_git_ignored
from gitops_ctl.core.sandbox.memory_budget import MemoryBudget
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.sync.render.checks import SyncOutput, render_declared
from gitops_ctl.sync.render.declared import DeclaredSync
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import Rendered, SyncRenderer
from gitops_ctl.sync.render.trees import FileTree, GitTree, WorkTree
from gitops_ctl.trust.checkout import open_checkout


class CheckoutRenderer:
    """Renders from the work tree at `root`, or from its commits. Not to be used in an event loop."""

    def __init__(self, root: Path, remotes: RemoteStore, locate: Callable[[str], Path]) -> None:
        """`locate` returns the path of a program, such as helm, by its name."""
        self._root = root
        self._remotes = remotes
        self._renderer = SyncRenderer(Programs(locate, budget=MemoryBudget(math.inf)))
        self._work_tree: WorkTree | None = None

    def render(self, sync: Sync, *, commit: str = "") -> DocumentSet:
        """Return the objects of a Sync that has `spec.render`, with the errors that hold some of them.

        Raises:
            GitopsError: the render failed.
        """
        return self.render_with_inputs(sync, commit=commit).documents

    def render_with_inputs(self, sync: Sync, *, commit: str = "") -> Rendered:
        """Like `render`, but also return the files that were used."""
        with self.open_tree(commit) as tree:
            return self._renderer.render(sync, tree, remotes=self._remotes, slot=commit)

    def render_tree(self, sync: Sync, tree: FileTree) -> DocumentSet:
        """Like `render`, for files that are not in the checkout."""
        return self._renderer.render(sync, tree, remotes=self._remotes).documents

    def render_declared(self, declared: DeclaredSync) -> SyncOutput:
        """Render a Sync from the work tree, and turn a failure into a diagnostic."""
        with self.open_tree() as tree:
            return render_declared(declared, tree, renderer=self._renderer, remotes=self._remotes)

    def find_missing_pins(self, sync: Sync, *, commit: str = "") -> tuple[list[PinnedChart], list[PinnedRemote]]:
        """Return the charts and URLs that a Sync needs but does not pin, each with its present digest or commit."""
        with self.open_tree(commit) as tree:
            return self._renderer.find_missing_pins(sync, tree, remotes=self._remotes)

    def pin_directory(self, remote: RemoteDirectory) -> RemoteDirectory:
        """Return a remote directory with its present commit or digest, unless it has one."""
        return self._remotes.pin_directory(remote)

    @contextmanager
    def open_tree(self, commit: str = "") -> Iterator[FileTree]:
        """Yield the files of a commit, or of the work tree without those that Git ignores."""
        if commit:
            with open_checkout(self._root) as checkout:
                yield GitTree(checkout.store, checkout.store.links(checkout.commit(commit)).tree)
        else:
            self._work_tree = self._work_tree or WorkTree(self._root, excluded=set(list_git_ignored(self._root)))
            yield self._work_tree
