"""Tell which Syncs will not apply a commit, because a Sync in their `spec.dependsOn` will not be Ready."""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, get_ready_condition
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.sync.depends_on import find_cycle, list_unready
from gitops_ctl.workflows.changes.statuses import SyncLimits
from gitops_ctl.workflows.changes.waits import DraftWrite

_NEXT: Final = "next"
"""Stands for the commit, which is not made yet."""


def describe_dependent(
    syncs: Mapping[NamespacedName, JsonObject],
    limits: SyncLimits,
    writes: Sequence[DraftWrite],
    owners: Mapping[NamespacedName, NamespacedName],
    waits: Collection[NamespacedName],
) -> dict[NamespacedName, str]:
    """Return by device why its Sync will not apply its change.

    `owners` has the Sync of each configuration that the commit changes, and `waits` the devices that wait anyway.
    """
    owned = [(owners[item.key], item) for item in writes if item.key in owners]
    closed = {key for key in syncs if limits.closed.get(key)}
    waiting = defaultdict(list)
    for sync, item in owned:
        if item.device in waits:
            waiting[sync].append(item.write.new.id)

    postponed = {
        sync for sync, item in owned if sync in closed and not (item.has_window_consent or item.stage or item.emergency)
    }
    order = _SyncOrder(syncs, closed, postponed, waiting)
    causes = {sync: order.describe_wait(sync) for sync in set(owners.values())}
    return {
        item.device: f"the Sync {sync.name} waits for its dependsOn: {causes[sync]}"
        for sync, item in owned
        if item.change and causes[sync]
    }


@dataclass(frozen=True, slots=True)
class _SyncOrder:
    """The Syncs as a commit leaves them. The reconciler's own functions then decide which of them wait.

    Attributes:
        syncs: the live ones. One that was not read is taken to be Ready.
        closed: those whose window is closed.
        postponed: those of them that have a change in the commit.
        waiting: by Sync, its configurations whose write will wait.
    """

    syncs: Mapping[NamespacedName, JsonObject]
    closed: Collection[NamespacedName]
    postponed: Collection[NamespacedName]
    waiting: Mapping[NamespacedName, Collection[ObjectId]]

    def describe_wait(self, key: NamespacedName) -> str:
        """Return which dependencies keep a Sync from applying the commit; empty if none does."""

        def list_names(name: str) -> tuple[str, ...]:
            return view_as(Sync, self.syncs.get(NamespacedName(key.namespace, name))).spec.depends_on

        if cycle := find_cycle(key.name, edges=list_names):
            return f"dependsOn has a cycle: {format_list([*cycle, cycle[0]])}"
        names = list_names(key.name)
        return format_list(list_unready(names, namespace=key.namespace, find=self._forecast, newest=lambda _: _NEXT))

    def _forecast(self, key: NamespacedName) -> JsonObject | None:
        """Return what `list_unready` reads of a Sync, once that has seen the commit."""
        if key in self.syncs and not get_object(self.syncs[key], "spec"):
            return None
        ready = {"type": "Ready", "status": "False" if self._is_stopped(key) else "True"}
        status = {"conditions": [ready], "lastAppliedRevision": _NEXT, "observedGeneration": 1}
        return {"metadata": {"generation": 1}, "status": status}

    def _is_stopped(self, key: NamespacedName) -> bool:
        live = self.syncs.get(key, EMPTY)
        spec = view_as(Sync, live).spec
        ready = get_ready_condition(live)
        reason = get_str(ready, "reason")
        has_failed = get_str(ready, "status") == "False" and reason != ErrorCode.DEPENDENCY_NOT_READY.reason
        is_postponed = key in self.postponed or (key in self.closed and reason == ErrorCode.WINDOW_CLOSED.reason)
        is_unhealthy = any(
            spec.wait
            or any(check.kind == name.kind and check.name in (None, name.name) for check in spec.health_checks)
            for name in self.waiting.get(key, ())
        )
        return bool(spec.suspend or has_failed or is_postponed or is_unhealthy or self.describe_wait(key))
