"""Build a draft: the unsigned commit that the working tree and its regenerated resolved files would make.

A draft is built with a copy of the index, so the working tree and the index stay as they are. Only `move_head` changes
them, once the commit is signed.
"""

import os
import shutil
import tempfile
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from itertools import chain
from pathlib import Path
from typing import Final

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import run_git, run_git_on_index
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.repository.tree_entries import compute_blob_id
from gitops_ctl.documents.loader import load_generated
from gitops_ctl.documents.nac.export import ExportOptions, ExportPlan, format_resolve_command
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.committing import advance_head, explain_unwritten, write_files
from gitops_ctl.workflows.projects.hand_edits import is_edited_by_hand, load_written
from gitops_ctl.workflows.projects.merging import find_continue_command
from gitops_ctl.workflows.projects.on_disk import write_plan
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate, plan_update
from gitops_ctl.workflows.projects.resolve_cache import open_resolve_cache
from gitops_ctl.workflows.projects.stale import find_stale_in_checkout, is_in_repository
from gitops_ctl.workflows.projects.trees import RepositoryTree, ResolvedFiles, open_commit_tree

STAND_IN_IDENTITY: Final = ("-c", "user.name=draft", "-c", "user.email=draft@localhost")


@dataclass(frozen=True, slots=True)
class CommitDraft:
    """An unsigned commit on `parent` that no branch refers to.

    Attributes:
        edited: the files in which the working tree or the index differs from the parent, and that are included.
        left_out: the untracked files that are not included.
        rewritten: the new content of the files that the command itself edits, unless resolving changes them further.
            None deletes the file.
        index: a temporary index that holds `tree`.
    """

    parent: str
    tree: str
    commit: str
    edited: frozenset[str]
    left_out: tuple[str, ...]
    rewritten: Mapping[str, bytes | None]
    index: DraftIndex


@dataclass(frozen=True, slots=True)
class DraftIndex:
    """A temporary Git index, in which a commit is staged without touching the user's own index."""

    checkout: Path
    file: Path

    def run(self, *arguments: str, lines: Iterable[str] = ()) -> list[str]:
        """Run Git with this index and `lines` as input, and return its output lines. NUL separates both."""
        data = b"".join(os.fsencode(line) + b"\0" for line in lines)
        output = run_git_on_index(*arguments, directory=self.checkout, index=self.file, data=data)
        return [os.fsdecode(line) for line in output.removesuffix(b"\n").split(b"\0") if line]


def require_plain_head(checkout: Checkout) -> str:
    """Return the commit of HEAD; raises Refused if the repository is bare, has no commit, or is being merged."""
    repository = checkout.repository
    if repository.is_bare or repository.head_is_unborn:
        hint = "start with `gitops-ctl onboard`, or with `gitops-ctl init`"
        raise Refused("this is no checkout with a commit", code=ErrorCode.USAGE, subject=str(checkout.path), hint=hint)
    if Path(repository.path, "MERGE_HEAD").exists():
        hint = f"{_describe_repair(checkout)}; or give up with `git merge --abort`"
        raise Refused("a merge is in progress", code=ErrorCode.USAGE, subject=str(checkout.path), hint=hint)
    return checkout.commit("HEAD")


def _describe_repair(checkout: Checkout) -> str:
    """Return the steps that finish a stopped merge or rebase, with the commands that repair its resolved files."""
    commands = [stale.command for stale in find_stale_in_checkout(checkout.path)]
    repair = f"repair the resolved files with `{' && '.join(commands)}`, " if commands else ""
    last_step = find_continue_command(Path(checkout.repository.path)) or "gitops-ctl commit"
    return f"settle any conflict in the files that you edit, {repair}`git add` the result, and run `{last_step}`"


def plan_resolved_files(
    checkout: Checkout, tree: RepositoryTree, resolved: ResolvedFiles, *, enforced: Collection[str] | None
) -> list[DirectoryUpdate]:
    """Resolve a tree's Network as Code data, and return the planned update of each directory of resolved files.

    No resolved file is written. Each update includes the problems that were found.

    Args:
        resolved: the resolved files that the tree has now.
        enforced: the devices to write to from now on. Empty means all that are only compared, and None means none.
    """
    names = {build_object_name(name) for name in enforced or ()}

    def enforces(name: str, policy: str) -> bool:
        return enforced is not None and (name in names if names else policy == "report")

    options = ExportOptions(enforces=enforces)
    uncommitted = _list_uncommitted(checkout)
    with open_resolve_cache(checkout.path) as cache:
        targets = [target for target in sorted(resolved.devices) if is_in_repository(target.root)]
        updates = [plan_update(tree.files, target, cache, options, uncommitted=uncommitted) for target in targets]

    for update in updates:
        _cache_documents(checkout.documents, update.plan)
    return updates


def _list_uncommitted(checkout: Checkout) -> set[str]:
    """Return the files that differ from HEAD in the index or the working tree, or that are new."""
    options = ("--porcelain", "--branch", "--no-renames", "--untracked-files=all", "-z")
    _branch, *entries = run_git("--no-optional-locks", "status", *options, directory=checkout.path).split("\0")
    return {entry[len("XY ") :] for entry in entries if entry}


def _cache_documents(cache: DocumentCache, plan: ExportPlan) -> None:
    """Give the cache each file that `plan` has read or writes, so that no later step parses it."""
    for path in plan.unchanged:  # first, so that a full cache drops these
        cache.add(plan.parsed[path])

    written = plan.created | plan.changed
    for path, obj in plan.documents.values():
        if data := written.get(path):
            cache.add(load_generated(data, obj, file=path, blob=compute_blob_id(data)))
        if path in plan.changed:
            cache.add(plan.parsed[path])


@contextmanager
def build_draft(
    checkout: Checkout,
    parent: str,
    updates: Sequence[DirectoryUpdate],
    *,
    resolved: Collection[str],
    rewritten: Mapping[str, bytes | None],
) -> Iterator[CommitDraft]:
    """Yield an unsigned commit of what `git commit -a` takes, plus new data files and the planned resolved files.

    Other untracked files stay out, because a checkout often holds device lists and passwords. HEAD, the index and the
    working tree are not changed.

    Args:
        resolved: the resolved files that exist now.
        rewritten: the new content of the files that the command itself edits. None deletes the file.

    Raises:
        Refused: a file has a conflict, or Git ignores a file that the configuration needs.
    """
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-commit-") as directory:
        index = DraftIndex(checkout.path, Path(directory, "index"))
        if (original := Path(checkout.repository.path, "index")).exists():
            shutil.copy2(original, index.file)  # Git compares the times of files with that of the index
        if conflicts := index.run("ls-files", "-z", "--unmerged"):
            hint = _describe_repair(checkout)
            raise Refused("a file has a conflict", code=ErrorCode.USAGE, subject=conflicts[0].split("\t")[1], hint=hint)
        needed = {path for update in updates for path in update.project.input_files}.union(resolved)
        needed -= rewritten.keys()
        untracked = set(index.run("ls-files", "-z", "--others", "--exclude-standard"))
        index.run("add", "--update")
        index.run("update-index", "--add", "-z", "--stdin", lines=sorted(untracked & needed))
        _require_tracked(needed.difference(index.run("ls-files", "-z")))
        edited = frozenset(index.run("diff-index", "--cached", "--name-only", "--no-renames", "-z", parent))
        written = {path: data for path, data in rewritten.items() if data is not None}
        _stage(checkout, index, written, sorted(rewritten.keys() - written.keys()))
        for update in updates:  # last, because they were planned from the rewritten files
            _stage(checkout, index, update.plan.created | update.plan.changed, update.plan.removed)
        tree, commit = _write_commit(index, parent)
        planned = {path for update in updates for path in update.plan.changed}
        own = {path: data for path, data in rewritten.items() if path not in planned}
        yield CommitDraft(
            parent, tree, commit, edited, tuple(sorted(untracked.difference(needed, rewritten))), own, index
        )


def amend_draft(
    checkout: Checkout, draft: CommitDraft, updates: Sequence[DirectoryUpdate], contents: Mapping[str, bytes]
) -> tuple[CommitDraft, list[DirectoryUpdate]]:
    """Return a draft and its updates with other contents for some of its files. Nothing is resolved again."""
    _stage(checkout, draft.index, contents, ())
    tree, commit = _write_commit(draft.index, draft.parent)

    amended = []
    own = dict(contents)
    for update in updates:
        changed = {path: own.pop(path, data) for path, data in update.plan.changed.items()}
        amended.append(replace(update, plan=replace(update.plan, changed=changed)))
    return replace(draft, tree=tree, commit=commit, rewritten={**draft.rewritten, **own}), amended


def _write_commit(index: DraftIndex, parent: str) -> tuple[str, str]:
    """Return the tree of an index, and an unsigned commit of it."""
    (tree,) = index.run("write-tree")

    # The trust policy judges a draft by its committer. `plan` asks no policy, and so works without an identity.
    arguments = ("commit-tree", "--no-gpg-sign", "-p", parent, "-m", "draft", tree)
    try:
        (commit,) = index.run(*arguments)
    except Refused:  # a cause other than a missing identity fails again
        (commit,) = index.run(*STAND_IN_IDENTITY, *arguments)
    return tree, commit


def _stage(checkout: Checkout, index: DraftIndex, contents: Mapping[str, bytes], removed: Sequence[str]) -> None:
    entries = [f"100644 {checkout.repository.create_blob(data)}\t{path}" for path, data in contents.items()]
    entries += [f"0 {'0' * 40}\t{path}" for path in removed]
    if entries:
        index.run("update-index", "-z", "--index-info", lines=entries)


def require_no_lost_edits(files: ProjectFiles, updates: Sequence[DirectoryUpdate], draft: CommitDraft) -> None:
    """Raise Refused if `updates` would overwrite an uncommitted hand edit of the configuration in a resolved file."""
    overwritten = [(path, update) for update in updates for path in update.plan.changed if path in draft.edited]
    if not overwritten:
        return

    written = frozenset(load_written(draft.index.checkout))
    with open_checkout(draft.index.checkout) as checkout:
        committed = open_commit_tree(checkout.store, draft.parent).files
        for path, update in overwritten:
            versions = [committed.read_file(path)] if committed.is_file(path) else []
            versions.append(update.plan.changed[path])
            data = files.read_file(path)
            if is_edited_by_hand(data, written=written, versions=chain(versions, _read_history(checkout, path))):
                command = format_resolve_command(update.target.root, update.target.directory)
                raise Refused(
                    "the configuration in this resolved file was edited by hand, and resolving would discard that",
                    code=ErrorCode.NAC_RESOLVED_STALE,
                    subject=path,
                    hint=f"make the change in the data instead, and write this file again with `{command}`",
                )


def _read_history(checkout: Checkout, path: str) -> Iterator[bytes]:
    """Yield the last committed versions of a file. `git revert --no-commit` and `git restore` bring those back."""
    # One limit for all branches would choose the commits by their dates.
    for revisions in (("--topo-order", "--max-count=20", "HEAD"), ("--branches", "--remotes", "--not", "HEAD")):
        for commit in run_git("rev-list", *revisions, "--", f":(literal){path}", directory=checkout.path).split():
            if entry := find_entry(checkout.store, checkout.store.links(commit).tree, path):
                yield checkout.store.blob(entry.id)


def _require_tracked(missing: Collection[str]) -> None:
    """Raise Refused if `missing` is not empty. It holds the needed data or resolved files that Git ignores."""
    if missing:
        raise Refused(
            "the configuration depends on files that Git ignores, so the commit would be stale",
            code=ErrorCode.NAC_RESOLVED_STALE,
            subject=format_list(sorted(missing)),
            hint="add them with `git add --force`, or move them out of the data",
        )


def move_head(checkout: Checkout, commit: str, draft: CommitDraft, updates: Sequence[DirectoryUpdate]) -> None:
    """Move HEAD to the signed commit of a draft, write the planned files, and update the index."""
    path = checkout.path
    advance_head(checkout, commit, parent=draft.parent, message=checkout.store.commit(commit).subject)
    directories = {update.target.directory or "." for update in updates}
    with explain_unwritten(path, sorted({*draft.rewritten, *directories})):
        write_files(path, draft.rewritten)  # first, since resolving may have changed one of these files further
        for update in updates:
            write_plan(update.plan, path, path / update.target.directory)
    run_git("reset", "--quiet", directory=path, hint="the commit is made; run `git reset` to update the index")
