"""Find the values that were deleted from the data before a device was enforced, and for which Git has no answer.

The answer `remove` is in `spec.removals`, and `leave` is an annotation. The manager, the check of a pull request, the
hook and `commit` all ask here. Only Git is read, so they cannot disagree.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from functools import cache, partial
from typing import TYPE_CHECKING

from gitops_ctl.api.names import ANNOTATION_LEAVE_DELETED
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, EarlierSpec
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff, compare_specs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.removals import judge_removals
from gitops_ctl.devices.config.grant_reasons import GrantReason, describe_unanswered
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.trust.provenance import AcceptedRevision
from gitops_ctl.workflows.changes.spec_history import load_unenforced

if TYPE_CHECKING:
    # `commit` imports this module, and must not load the manager's clients.
    from gitops_ctl.devices.config.dependencies import Enforcement


def find_unanswered(store: ObjectStore, commit: str, specs: Sequence[DeclaredSpec]) -> dict[ObjectId, DeviceDiff]:
    """Return a diff for each of `specs`, which `commit` enforces, that has such values. They are its `removable`."""
    return _judge(specs, load_unenforced(store, commit, specs))


def _judge(
    specs: Iterable[DeclaredSpec], histories: Mapping[ObjectId, Sequence[EarlierSpec]]
) -> dict[ObjectId, DeviceDiff]:
    diffs = {}
    for spec in specs:
        if not (history := histories[spec.id]):
            continue

        # An answer from an earlier time of enforcing says nothing about these values.
        old = history[0].spec
        if spec.settings.get(ANNOTATION_LEAVE_DELETED) not in (None, old.settings.get(ANNOTATION_LEAVE_DELETED)):
            continue
        diff = judge_removals(compare_specs(old, spec), spec, history, EMPTY)
        if diff.removable:
            diffs[spec.id] = diff
    return diffs


def is_unanswered(live: JsonObject) -> bool:
    """Return True if the manager holds a live configuration for such values."""
    return get_str(live, "status", "grant", "reason") == GrantReason.DELETED_VALUES_UNANSWERED


def list_newly_enforced(changed: ChangedSpecs) -> list[DeclaredSpec]:
    """Return the configurations that are enforced after a commit, and were not before."""
    enforced = {spec.id for spec in changed.before if spec.settings["driftPolicy"] == "revert"}
    return [spec for spec in changed.after if spec.settings["driftPolicy"] == "revert" and spec.id not in enforced]


def list_missing_answers(store: ObjectStore, changed: ChangedSpecs, commit: str) -> Iterator[Diagnostic]:
    """Yield one error if `commit` starts to enforce devices that have such values."""
    specs = list_newly_enforced(changed)
    if diffs := find_unanswered(store, commit, specs):
        message = describe_unanswered([key.name for key in diffs], _list_keys(diffs.values()))
        file = next(spec.file for spec in specs if spec.id in diffs)
        yield Diagnostic(ErrorCode.DELETED_VALUES_UNANSWERED, message, file)


def list_deleted_keys(
    open_store: Callable[[AcceptedRevision], AbstractContextManager[ObjectStore]],
    revision: AcceptedRevision,
    enforcements: Iterable["Enforcement"],
) -> dict[ObjectId, tuple[str, ...]]:
    """Return the keys of such values for each configuration whose enforcing has not reached its device yet."""
    with open_store(revision) as store:
        diffs = _find_due(store, revision.commit, enforcements)
    return {key: _list_keys([diff]) for key, diff in diffs.items()}


def _find_due(store: ObjectStore, commit: str, enforcements: Iterable["Enforcement"]) -> dict[ObjectId, DeviceDiff]:
    asked = {item.document.id: item for item in enforcements}
    precedes = cache(partial(is_ancestor, store))

    # An object that is newer than the enforcing, as in a new cluster, cannot tell what its device has had.
    def is_recent(version: EarlierSpec) -> bool:
        item = asked.get(version.spec.id)
        return item is not None and store.contains(item.base) and precedes(item.base, version.commit)

    specs = [read_device_spec(item.document.tree, file=item.document.file) for item in asked.values()]
    histories = load_unenforced(store, commit, specs, is_recent)
    due = [
        spec
        for spec in specs
        if histories[spec.id] and (not asked[spec.id].is_applied or is_recent(histories[spec.id][0]))
    ]
    return _judge(due, histories)


def _list_keys(diffs: Iterable[DeviceDiff]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(change.key for diff in diffs for change in diff.removable))
