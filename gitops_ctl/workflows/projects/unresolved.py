"""Find the commits that changed Network as Code data without resolving it.

Whoever resolves next carries those changes to the devices, under their own signature.
"""

from collections.abc import Collection
from dataclasses import dataclass, field
from functools import cache, partial
from typing import Final

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.workflows.projects.resolve import plan_update
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.stale import is_in_repository
from gitops_ctl.workflows.projects.trees import find_resolved_files, open_commit_tree

MAX_COMMITS: Final = 50
"""Each costs a resolve."""


@dataclass(frozen=True, slots=True)
class UnresolvedChange:
    """A commit whose change of the data is missing in the resolved `files`.

    Without `is_exact`, the search ended at that commit, and the change is in it or before it.
    """

    commit: str
    files: frozenset[str]
    is_exact: bool = True


@dataclass(slots=True)
class DueFiles:
    """What resolving a commit would write, by path, and the files that it reads. None removes a file.

    Attributes:
        resolved: the resolved files that the commit has.
        errors: with any, `contents` must not be written.
    """

    contents: dict[str, bytes | None] = field(default_factory=dict)
    inputs: set[str] = field(default_factory=set)
    resolved: set[str] = field(default_factory=set)
    errors: list[Diagnostic] = field(default_factory=list)


def find_unresolved_changes(
    store: ObjectStore, tip: str, files: Collection[str], known: ResolveCache
) -> list[UnresolvedChange]:
    """Return the commits up to `tip` whose change of the data one of the resolved `files` lacks, later ones first."""
    plan = cache(partial(plan_commit, store, known))
    found: dict[str, UnresolvedChange] = {}
    pending = {tip: plan(tip).contents.keys() & files}
    while pending:
        commit = next(iter(pending))
        stale = pending.pop(commit)
        parents = store.links(commit).parents
        if not stale:
            continue
        if plan.cache_info().currsize > MAX_COMMITS or not all(map(store.contains, parents)):
            found.setdefault(commit, UnresolvedChange(commit, frozenset(stale), is_exact=False))
            continue

        due = plan(commit)
        if len(parents) != 1:
            # A merge is the cause only if each side was resolved.
            altered = stale.difference(*(plan(parent).contents for parent in parents))
        else:
            before = plan(parents[0])
            edited = {item.path for item in diff_trees(store, store.links(parents[0]).tree, store.links(commit).tree)}
            altered = set()
            if not edited.isdisjoint(due.inputs | before.inputs):
                altered = {path for path in stale if before.contents.get(path, b"") != due.contents[path]}
                stale -= edited  # resolved here and then edited further, so it has the earlier changes

        if altered:
            earlier = found[commit].files if commit in found else frozenset()
            found[commit] = UnresolvedChange(commit, earlier | altered)
        for parent in parents:
            pending.setdefault(parent, set()).update(stale & plan(parent).contents.keys())
    return list(found.values())


def plan_commit(store: ObjectStore, known: ResolveCache, commit: str) -> DueFiles:
    """Return what resolving the data of a commit would write. `known` is updated."""
    tree = open_commit_tree(store, commit)
    resolved = find_resolved_files(tree)
    updates = [plan_update(tree.files, target, known) for target in resolved.devices if is_in_repository(target.root)]
    if resolved.controllers:
        from gitops_ctl.workflows.projects.controllers import plan_controller_updates  # noqa: PLC0415 - loads the adapters

        updates += plan_controller_updates(tree.files, resolved.controllers)

    due = DueFiles(resolved={document.file for document in resolved.controllers}.union(*resolved.devices.values()))
    for update in updates:
        due.errors += (problem for problem in update.problems if problem.is_error)
        due.inputs.update(update.project.input_files)
        due.contents |= {**update.plan.created, **update.plan.changed, **dict.fromkeys(update.plan.removed)}
        if update.project.has_errors:  # whoever corrects it carries along the rest of that commit
            due.contents |= dict.fromkeys(resolved.devices.get(update.target, ()), b"unknown")
    return due
