"""The change of a Proposal that writes the resolved files: what the data of the accepted revision resolves to."""

from dataclasses import dataclass, field

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.commit_builder import find_file
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree_entries import FILE
from gitops_ctl.documents.edit.editor import SpliceRefused
from gitops_ctl.git.forge.file_edits import EditedFiles, PlanResolve, Resolve
from gitops_ctl.trust.provenance import AcceptedRevisions


@dataclass(frozen=True, slots=True)
class ResolveReader:
    """Resolves the accepted revision of a source, once for each commit."""

    revisions: AcceptedRevisions
    clones: CloneCache
    plan: PlanResolve
    _known: LruCache[tuple[NamespacedName, str], Resolve] = field(default_factory=lambda: LruCache(4))

    async def read(self, source: NamespacedName) -> Resolve:
        """Return the files to write; none if they are up to date.

        Raises:
            Unavailable: the source has no accepted revision yet, or resolving it did not finish.
            BlockedError: a person has to repair the files.
        """
        revision = self.revisions.get(source) if self.revisions.request_current(source) else None
        if revision is None:
            raise Unavailable("the data is resolved once the source has accepted its branch", subject=str(source))

        change = self._known.get((source, revision.commit))
        if change is None:
            with self.clones.lease_path(revision.store_path):
                change = await self.plan(str(revision.store_path), revision.commit)
        if change is None:
            raise Unavailable("resolving the data failed or stopped at a limit", subject=str(source))
        self._known.put((source, revision.commit), change)

        if change.obstacle:
            raise BlockedError(change.obstacle, code=ErrorCode.NAC_RESOLVED_STALE, subject=revision.commit)
        return change


def write_resolved(store: ObjectStore, tree: str, change: Resolve) -> EditedFiles:
    """Return the files of a Git tree with the resolved ones written.

    Raises:
        SpliceRefused: one of them has changed since it was resolved, so a consent in it could be lost.
    """
    files: dict[str, tuple[int, bytes]] = {}
    before: dict[str, bytes] = {}
    for file in change.files:
        entry = find_file(store, tree, file.path)
        present = store.blob(entry.id) if entry else None
        if file.content is not None:
            files[file.path] = (entry.mode if entry else FILE, file.content)
        if present == file.content:
            continue
        if (entry.id if entry else "") != file.replaces:
            raise SpliceRefused("FromMismatch", f"{file.path}: a later commit has changed it")
        before[file.path] = present or b""
    return EditedFiles(files, frozenset(before), before)
