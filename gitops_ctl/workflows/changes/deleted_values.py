"""Find the values that were deleted from the data before a device was enforced, and for which Git has no answer.

The answer `remove` is in `spec.removals`, and `leave` is an annotation. The manager, the check of a pull request, the
hook and `commit` all ask here.

A value that an unenforced version had needs an answer until the device has had an enforced version. The status says
which it has had. For the time before its object existed, as after a rename or in a rebuilt cluster, Git decides: the
device has had each enforced version that needed no answer, and each without a record of earlier data that is older than
`_LONG_ENFORCED`.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import ANNOTATION_LEAVE_DELETED
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, EarlierSpec
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff, compare_specs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.removals import judge_removals
from gitops_ctl.devices.config.grant_reasons import GrantReason, describe_unanswered
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.trust.provenance import AcceptedRevision
from gitops_ctl.workflows.changes.spec_history import add_recorded, is_enforced, load_versions

if TYPE_CHECKING:
    # `commit` imports this module, and must not load the manager's clients.
    from gitops_ctl.devices.config.dependencies import Enforcement
    from gitops_ctl.trust.verify.first_seen import SeenTip

_LONG_ENFORCED: Final = timedelta(days=30)
"""Up to 0.6.0, the answer `leave` was not recorded. Only its age tells such a commit from one that is being held."""


def find_unanswered(store: ObjectStore, commit: str, specs: Sequence[DeclaredSpec]) -> dict[ObjectId, DeviceDiff]:
    """Return a diff for each of `specs`, which `commit` enforces, that has such values. They are its `removable`.

    Without a status, the device is taken to have had nothing of its present time of enforcing, and all of earlier ones.
    """

    def continues(versions: Sequence[EarlierSpec], _commit: str) -> bool:
        if not is_enforced(versions[-1]):
            return True
        return all(map(is_enforced, versions)) and not _is_other_chassis(versions)

    diffs = {}
    for versions in load_versions(store, commit, specs, continues):
        if diff := _judge_versions(add_recorded(versions, is_oldest_written=not continues(versions, commit))):
            diffs[versions[0].spec.id] = diff
    return diffs


def find_held(
    store: ObjectStore, commit: str, held: Iterable[tuple[DeclaredSpec, JsonObject]]
) -> dict[ObjectId, DeviceDiff]:
    """Return the same for configurations that the manager holds, each given with its live object."""
    timeline = _Timeline(store, commit, tips=())
    for spec, live in held:
        timeline.add(spec, get_str(live, "status", "lastAppliedCommit"), get_str(live, "metadata", "creationTimestamp"))
    return timeline.find_unanswered()


class _Timeline:
    """Judges configurations by the versions that their devices have had, up to the commit `head`.

    `tips` are the commits that the manager has fetched, oldest first.
    """

    def __init__(self, store: ObjectStore, head: str, tips: Sequence[SeenTip]) -> None:
        self._store = store
        self._head = head
        self._tips = tips
        self._specs: list[DeclaredSpec] = []
        self._applied: dict[ObjectId, str] = {}
        self._created: dict[ObjectId, datetime] = {}
        self._descendants: dict[str, set[str]] = {}

    def add(self, spec: DeclaredSpec, applied_commit: str, created: str) -> None:
        self._specs.append(spec)
        if applied_commit:
            self._applied[spec.id] = applied_commit
        elif created:
            self._created[spec.id] = from_rfc3339(created)

    def find_unanswered(self) -> dict[ObjectId, DeviceDiff]:
        diffs = {}
        for versions in load_versions(self._store, self._head, self._specs, self._continues):
            key = versions[0].spec.id
            is_written = is_enforced(versions[-1]) and (key in self._applied or _is_other_chassis(versions))
            recorded = add_recorded(versions, is_oldest_written=is_written)
            if diff := _judge_versions(recorded, partial(self._predates_object, key)):
                diffs[key] = diff
        return diffs

    def _continues(self, versions: Sequence[EarlierSpec], commit: str) -> bool:
        """Return False once the oldest of `versions`, which `commit` has, is one that the device has had enforced."""
        key = versions[0].spec.id
        if not is_enforced(versions[-1]):
            return True
        if _is_other_chassis(versions):
            return False
        if applied := self._applied.get(key):
            return self._is_after(commit, applied)
        if versions[-1].spec.earlier_data is not None:  # an answer would have deleted the record, so age proves nothing
            return True
        created = self._created.get(key)
        return created is None or self._store.links(commit).time > (created - _LONG_ENFORCED).timestamp()

    def _predates_object(self, key: ObjectId, commit: str) -> bool:
        """Return True if another object or cluster may have written `commit` to the device."""
        created = self._created.get(key)
        if created is None or not self._tips:
            return False

        # The object came with the last of these fetches, so nobody has written the other commits of that fetch.
        fetched = [item.tip for item in self._tips if item.at <= created]
        if len(fetched) > 1:
            return not self._is_after(commit, fetched[-2])
        return commit not in self._list_descendants(self._tips[0].tip)

    def _is_after(self, commit: str, earlier: str) -> bool:
        """Return True if the main line had `earlier`, which may be of a merged branch, before `commit`."""
        parents = self._store.links(commit).parents
        return bool(parents) and parents[0] in self._list_descendants(earlier)

    def _list_descendants(self, commit: str) -> set[str]:
        """Return `commit` and the commits up to the head that contain it."""
        if commit not in self._descendants:
            found = self._descendants[commit] = {commit}
            with suppress(NotFound):  # it is older than the trust root
                for later in list_commits_between(self._store, commit, self._head):
                    if not found.isdisjoint(self._store.links(later).parents):
                        found.add(later)
        return self._descendants[commit]


def _is_other_chassis(versions: Sequence[EarlierSpec]) -> bool:
    """Return True if the oldest of `versions` is for another switch than the next. A renamed one is the same."""
    if len(versions) == 1:
        return False
    new, old = (version.spec for version in versions[-2:])
    is_renamed = new.id != old.id
    is_replaced = new.settings.get("replacement") != old.settings.get("replacement")
    return is_replaced or (new.device != old.device and not is_renamed)


def _judge_versions(
    versions: Sequence[EarlierSpec], may_be_written: Callable[[str], bool] = lambda _commit: False
) -> DeviceDiff | None:
    """Return the diff with the unanswered values of the first of `versions`, by going through them from the oldest."""
    current, *earlier = versions
    owned = [earlier.pop()] if earlier and is_enforced(earlier[-1]) else []
    unowned: list[EarlierSpec] = []
    for version in reversed(earlier):
        if not is_enforced(version):
            unowned.insert(0, version)
        elif may_be_written(version.commit) and not _judge(version.spec, unowned, owned):
            owned = [version]
            unowned = []
        elif unowned and _has_answer_leave(version.spec, unowned[0].spec):
            # The answer does not cover what is deleted after it, while Git still owns nothing.
            settings = {**version.spec.settings, "driftPolicy": "report"}
            unowned = [replace(version, spec=replace(version.spec, settings=settings))]
    return _judge(current.spec, unowned, owned)


def _judge(spec: DeclaredSpec, unowned: Sequence[EarlierSpec], owned: Sequence[EarlierSpec]) -> DeviceDiff | None:
    if not unowned or _has_answer_leave(spec, unowned[0].spec):
        return None
    for position, version in enumerate(unowned):
        diff = compare_specs(version.spec, spec)
        if not diff.error:  # a version with a mistake must not hide the older ones
            diff = judge_removals(diff, spec, [*unowned[position:], *owned], EMPTY)
            return diff if diff.removable else None
    return None


def _has_answer_leave(spec: DeclaredSpec, old: DeclaredSpec) -> bool:
    # An answer that `old` has already was given about other values.
    return spec.settings.get(ANNOTATION_LEAVE_DELETED) not in (None, old.settings.get(ANNOTATION_LEAVE_DELETED))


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
    enforcements: Iterable[Enforcement],
) -> dict[ObjectId, tuple[str, ...]]:
    """Return the keys of such values for each configuration whose enforcing has not reached its device yet."""
    request = revision.provenance.request
    with open_store(revision) as store:
        timeline = _Timeline(store, revision.commit, request.first_seen.tips if request else ())
        for document, applied_commit, created in enforcements:
            timeline.add(read_device_spec(document.tree, file=document.file), applied_commit, created)
        diffs = timeline.find_unanswered()
    return {key: _list_keys([diff]) for key, diff in diffs.items()}


def _list_keys(diffs: Iterable[DeviceDiff]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(change.key for diff in diffs for change in diff.removable))
