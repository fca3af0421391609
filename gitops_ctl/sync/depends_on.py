"""Ordering between Syncs with `spec.dependsOn`. No I/O."""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject

SyncLookup = Callable[[NamespacedName], JsonObject | None]
"""Looks up a Sync by its key."""


class DependencyWait(NamedTuple):
    """Why a Sync applies nothing. A cycle does not end by itself."""

    message: str
    is_cycle: bool = False


def find_wait(
    key: NamespacedName, *, edges: Callable[[str], Sequence[str]], find: SyncLookup, newest: Callable[[JsonObject], str]
) -> DependencyWait | None:
    """Return why a Sync waits for its dependencies, if it does. `edges` returns the `dependsOn` of a Sync by its name."""
    if cycle := find_cycle(key.name, edges=edges):
        return DependencyWait(f"dependsOn has a cycle: {format_list([*cycle, cycle[0]])}", is_cycle=True)
    unready = list_unready(edges(key.name), namespace=key.namespace, find=find, newest=newest)
    return DependencyWait(format_list(unready)) if unready else None


def list_unready(
    names: Sequence[str], *, namespace: str, find: SyncLookup, newest: Callable[[JsonObject], str]
) -> list[str]:
    """Return one message for each dependency that is not ready.

    Args:
        names: the names of Syncs in `namespace`.
        find: returns the stored Sync.
        newest: returns the revision that a Sync should be at; empty if its source has none.
    """
    reasons = []
    for name in names:
        obj = find(NamespacedName(namespace, name))
        if obj is None:
            reasons.append(f"Sync {name} does not exist")
        elif not is_ready(obj, revision=newest(obj)):
            reasons.append(f"Sync {name} is not Ready at its newest revision")
    return reasons


def is_ready(obj: JsonObject, *, revision: str) -> bool:
    """Return True if a Sync is Ready at this revision and its current generation. An empty revision gives False."""
    sync = view_as(Sync, obj)
    status = sync.status
    ready = find_condition(status.conditions, "Ready")
    return (
        ready is not None
        and ready.status == "True"
        and bool(revision)
        and status.last_applied_revision == revision
        and status.observed_generation == sync.metadata.generation
    )


def find_cycle(start: str, *, edges: Callable[[str], Sequence[str]]) -> tuple[str, ...]:
    """Return the dependency cycle through `start`, beginning with it, or an empty tuple."""
    paths: Mapping[str, tuple[str, ...]] = {start: (start,)}
    visited: set[str] = {start}
    while paths:
        longer: dict[str, tuple[str, ...]] = {}
        for name, path in paths.items():
            for other in edges(name):
                if other == start:
                    return path
                if other not in visited:
                    visited.add(other)
                    longer[other] = (*path, other)
        paths = longer
    return ()
