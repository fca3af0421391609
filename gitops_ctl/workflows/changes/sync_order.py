"""Tell which Syncs will not apply a commit, because a Sync in their `spec.dependsOn` will not be Ready.

The reconciler's `find_wait` decides. Only a Sync's own reconcile can tell whether it will be Ready, so that is taken
from its last status and from what the commit changes. Where those leave it open, the answer says so.
"""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_list, get_object, get_str
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.sync.depends_on import find_wait
from gitops_ctl.workflows.changes.waits import DraftWrite

_NEXT: Final = "next"
"""Stands for the commit, which is not made yet."""


class DependentWrite(NamedTuple):
    """Why the Sync of a device waits for another. It is not certain if the commit or time may make that one Ready."""

    message: str
    is_certain: bool


def apply_draft(live: JsonObject, drafted: JsonObject | None) -> JsonObject:
    """Return a live Sync with the spec that counts for the draft. A suspension may have been made in the cluster."""
    if drafted is None:
        return live
    suspend = get_bool(live, "spec", "suspend") or get_bool(drafted, "spec", "suspend")
    spec = {**get_object(drafted, "spec"), "suspend": suspend}
    if get_owning_sync(live) == NamespacedName.from_object(live):  # it waits before it applies its own document
        spec["dependsOn"] = get_list(live, "spec", "dependsOn")
    return {**live, "spec": spec}


def find_dependent(
    syncs: Mapping[NamespacedName, JsonObject],
    writes: Sequence[tuple[NamespacedName, DraftWrite]],
    *,
    paths: Collection[str],
    closed: Collection[NamespacedName],
    waits: Collection[NamespacedName],
) -> dict[NamespacedName, DependentWrite]:
    """Return by device why its Sync will not, or may not, apply its change.

    Args:
        writes: each configuration that the commit changes, with its Sync.
        paths: the files that it changes.
        closed: the Syncs whose window is closed.
        waits: the devices that wait anyway.
    """
    owners = {sync for sync, _ in writes}
    sources = {get_str(syncs.get(key, EMPTY), "spec", "sourceRef", "name") for key in owners}
    own = {key: sync for key, sync in syncs.items() if get_str(sync, "spec", "sourceRef", "name") in sources}
    at_any_time = (item for _, item in writes if item.has_window_consent or item.stage or item.emergency)
    windowed = set(paths) - {item.write.new.file for item in at_any_time}
    waiting = defaultdict(list)
    for sync, item in writes:
        if item.device in waits:
            waiting[sync].append(item.write.new.id)

    touched = {key for key, sync in own.items() if _reads_any(sync, paths)}
    postponed = {key for key, sync in own.items() if key in closed and _reads_any(sync, windowed)}
    at_best = _SyncOrder(syncs, closed, touched, postponed, waiting)
    at_worst = replace(at_best, counts_doubts=True)

    found = {}
    for sync in owners:
        if cause := at_best.describe_wait(sync):
            found[sync] = DependentWrite(f"the Sync {sync.name} waits for its dependsOn: {cause}", is_certain=True)
        elif cause := at_worst.describe_wait(sync):
            message = f"the write comes only once the dependsOn of the Sync {sync.name} is Ready. At present, {cause}"
            found[sync] = DependentWrite(message, is_certain=False)
    return {item.device: found[sync] for sync, item in writes if item.change and sync in found}


def _reads_any(sync: JsonObject, paths: Collection[str]) -> bool:
    directory = normalize_directory(get_str(sync, "spec", "path"))
    is_rendered = bool(get_object(sync, "spec", "render"))
    inside = (path for path in paths if not directory or path.startswith(f"{directory}/"))
    return any(is_rendered or is_document_name(path) for path in inside)


@dataclass(frozen=True, slots=True)
class _SyncOrder:
    """The Syncs as a commit leaves them.

    Attributes:
        syncs: the live ones. One that was not read is taken to be Ready.
        touched: those whose files the commit changes. For the `postponed` ones, that change waits for their window.
        waiting: by Sync, its configurations whose write will wait.
        counts_doubts: a Sync that is not Ready now stays so, even if the commit or time may end that.
    """

    syncs: Mapping[NamespacedName, JsonObject]
    closed: Collection[NamespacedName]
    touched: Collection[NamespacedName]
    postponed: Collection[NamespacedName]
    waiting: Mapping[NamespacedName, Collection[ObjectId]]
    counts_doubts: bool = False

    def describe_wait(self, key: NamespacedName) -> str:
        """Return which dependencies keep a Sync from applying the commit; empty if none does."""

        def list_names(name: str) -> tuple[str, ...]:
            return view_as(Sync, self.syncs.get(NamespacedName(key.namespace, name))).spec.depends_on

        wait = find_wait(key, edges=list_names, find=self._forecast, newest=lambda _: _NEXT)
        return wait.message if wait else ""

    def _forecast(self, key: NamespacedName) -> JsonObject | None:
        """Return what `find_wait` reads of a Sync, once that has seen the commit."""
        if key in self.syncs and not get_object(self.syncs[key], "spec"):
            return None
        is_stopped = self._stays_unready(key) or self._is_stopped_by_commit(key) or self.describe_wait(key)
        ready = {"type": "Ready", "status": "False" if is_stopped else "True"}
        status: JsonObject = {"conditions": [ready], "lastAppliedRevision": _NEXT, "observedGeneration": 1}
        return {"metadata": {"generation": 1}, "status": status}

    def _stays_unready(self, key: NamespacedName) -> bool:
        live = self.syncs.get(key, EMPTY)
        ready = get_ready_condition(live)
        reason = get_str(ready, "reason")
        if get_bool(live, "spec", "suspend") or (key in self.closed and reason == ErrorCode.WINDOW_CLOSED.reason):
            return True
        if self.counts_doubts:
            return get_str(ready, "status") in ("False", "Unknown")
        has_failed = get_str(ready, "status") == "False" and reason != ErrorCode.DEPENDENCY_NOT_READY.reason
        return has_failed and key not in self.touched

    def _is_stopped_by_commit(self, key: NamespacedName) -> bool:
        spec = view_as(Sync, self.syncs.get(key)).spec
        checked = {(check.kind, check.name) for check in spec.health_checks}
        return key in self.postponed or any(
            spec.wait or not checked.isdisjoint({(name.kind, name.name), (name.kind, None)})
            for name in self.waiting.get(key, ())
        )
