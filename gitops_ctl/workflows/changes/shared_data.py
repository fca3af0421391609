"""Keep a commit from carrying someone else's change of shared data to a device they may not change (ADR 47).

Devices get only the resolved files, which are generated from Network as Code data. Data that was committed without them
would otherwise reach a device under the signature of whoever resolves next.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cache, partial

from gitops_ctl.api.names import CONFIG_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY
from gitops_ctl.trust.attribution.input_audit import ENDORSE_TRAILER, is_at_least_as_strict, is_change_allowed
from gitops_ctl.trust.attribution.input_history import InputHistoryCache, InputHistoryReader
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.model import PolicyRule, TrustPolicy
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate, plan_update
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.trees import find_resolved_files, open_commit_tree


def require_authorized_data(store: ObjectStore, request: RangeRequest, updates: Sequence[DirectoryUpdate]) -> None:
    """Raise Refused if an enforced device's resolved file would change through another's unauthorized data edit.

    That is an earlier commit of the data by someone who may not edit the resolved file. `updates` are the planned
    changes of resolved files, and `request` is the history to search.
    """
    policy = PolicyReader(store, path=request.policy_path, cache=LruCache(1)).get(request.tip)
    for update in updates:
        for files in _list_guarded_files(policy, update, update.plan.changed):
            if error := next(_find_foreign_changes(store, request, update, files, since=request.tip), None):
                raise Refused(error.message, code=error.code, hint=error.hint)


def list_unauthorized_data(store: ObjectStore, request: RangeRequest, changed: ChangedSpecs) -> list[Diagnostic]:
    """Return the errors of `require_authorized_data` for the merge `request.tip` of a pull request.

    The edit of the data can be on the base, or in an earlier commit of the pull request.
    """
    base, head = store.links(request.tip).parents
    policy = PolicyReader(store, path=request.policy_path, cache=LruCache(1)).get(request.accepted or base)
    enforced = {spec.file: spec.id.kind for spec in changed.after if spec.settings["driftPolicy"] == "revert"}
    rules = {rule for file, kind in enforced.items() for rule in _list_rules(file, kind, policy)}

    # Most policies have the same authors for all files, and then nothing has to be resolved.
    paths = (entry.path for entry in walk_tree(store, changed.tree) if not entry.path.startswith(CONTROL_DIRECTORY))
    if not rules or all(is_at_least_as_strict(policy, path, rules) for path in paths):
        return []

    earlier = set(list_commits_between(store, base, head)) - {head}
    searches = [(request, base), *((replace(request, tip=head), commit) for commit in sorted(earlier))]
    tree = open_commit_tree(store, request.tip)
    errors: list[Diagnostic] = []
    for target in find_resolved_files(tree).devices:
        update = plan_update(tree.files, target, ResolveCache())
        for files in _list_guarded_files(policy, update, enforced):
            for history, since in searches:
                errors += _find_foreign_changes(store, history, update, files, since=since)
    return list(dict.fromkeys(errors))


def _list_guarded_files(policy: TrustPolicy, update: DirectoryUpdate, changed: Collection[str]) -> Iterator[list[str]]:
    """Yield, for each rule, the `changed` files of enforced devices that fewer people may edit than their data."""
    by_rule: dict[PolicyRule | None, list[str]] = {}
    for file in update.files:
        if file.drift_policy == "revert" and file.path in changed:
            by_rule.setdefault(_list_rules(file.path, file.kind, policy)[0], []).append(file.path)

    for rule, files in by_rule.items():
        if not all(is_at_least_as_strict(policy, path, [rule]) for path in update.project.input_files):
            yield files


def _list_rules(file: str, kind: str, policy: TrustPolicy) -> list[PolicyRule | None]:
    return [policy.find_rule(path=file, verb="edit", kind=GroupKind(CONFIG_GROUP, kind))]


def _find_foreign_changes(
    store: ObjectStore, request: RangeRequest, update: DirectoryUpdate, files: Collection[str], *, since: str
) -> Iterator[Diagnostic]:
    """Yield an error for each earlier data change that altered one of the resolved `files` unauthorized.

    A change is unauthorized if its authors may not edit that resolved file. All `files` fall under one policy rule. The
    search goes back from the commit `since` for as long as one of them was out of date.
    """
    resolve = cache(partial(_resolve, store, update, ResolveCache()))
    stale = resolve(since).keys() & files
    if not stale:
        return
    kinds = {file.path: file.kind for file in update.files}
    history = InputHistoryCache().open(store, request=request, commit=request.tip)
    for step, path in _list_input_changes(history, update):
        if not is_ancestor(store, history.get_step(step)[1], since):
            continue
        before, after = map(resolve, history.get_step(step))
        stale &= after.keys()
        if not stale:
            return
        for file in sorted(file for file in stale if before.get(file) != after[file]):
            for change in history.list_authors(step, path):
                if not is_change_allowed(
                    change, "edit", partial(_list_rules, file, kinds[file]), newest=history.policy
                ):
                    who = ", ".join(change.persons) or "someone whom only the forge knows"
                    message = (
                        f"{who} changed {path} in {change.commit[:12]}, which alters {file}, and may not edit that file"
                    )
                    hint = f"revert that commit, or review it and commit the trailer `{ENDORSE_TRAILER}: {path}`"
                    yield Diagnostic(ErrorCode.AUTHORITY_MISSING, message, path, hint=hint)


def _list_input_changes(history: InputHistoryReader, update: DirectoryUpdate) -> list[tuple[int, str]]:
    """Return (history step number, path) for each change in the directories of a project's data, newest first.

    Whole directories count, because a deleted file there may have been an input.
    """
    directories = {path.rpartition("/")[0] for path in update.project.input_files}
    paths = (path for path in history.paths if path.rpartition("/")[0] in directories)
    return sorted(((step, path) for path in paths for step, _ in history.list_new(path)), reverse=True)


def _resolve(store: ObjectStore, update: DirectoryUpdate, known: ResolveCache, commit: str) -> dict[str, bytes]:
    """Return the new content of each resolved file that is out of date in a commit, by path."""
    tree = open_commit_tree(store, commit)
    if not update.is_for_controller:
        return dict(plan_update(tree.files, update.target, known).plan.changed)

    from gitops_ctl.workflows.projects.controllers import plan_controller_updates  # noqa: PLC0415 - loads the adapters

    configs = [config for config in find_resolved_files(tree).controllers if config.file in update.plan.changed]
    earlier = plan_controller_updates(tree.files, configs)
    return {path: data for item in earlier for path, data in item.plan.changed.items()}
