"""The way back: a consent to the opposite mode ends a running migration in any step, and starts its own.

The new migration runs all of its steps. Each begins with an observation, so it continues from whatever the earlier one
has left, and turns the old side off only after it has verified the new one.
"""

from collections.abc import Sequence

from gitops_ctl.clusters.operations.model import (
    AWAIT_CNI,
    Cluster,
    ClusterAuthorization,
    ClusterOperation,
    Phase,
)
from gitops_ctl.clusters.operations.plan.sequence import list_steps
from gitops_ctl.clusters.operations.plan.start import newest_operation
from gitops_ctl.clusters.operations.plan.step import Reversal


def find_way_back(
    cluster: Cluster,
    running: ClusterOperation,
    operations: Sequence[ClusterOperation],
    authorization: ClusterAuthorization,
) -> ClusterOperation | None:
    """Return the waiting migration for which the `running` one must end, or None.

    Git must still have its mode and the signed consent that it was created from.
    """
    wanted = running.target.other
    introduced = authorization.introduced
    if running.maintenance is not None or introduced is None:
        return None
    if not (cluster.mode is authorization.mode is wanted and authorization.consent == wanted.value):
        return None

    waiting = (item for item in operations if item.maintenance is None and item.state.phase is Phase.PENDING)
    return next((item for item in waiting if item.target is wanted and item.consent == introduced.commit), None)


def detect_reversal(operation: ClusterOperation, operations: Sequence[ClusterOperation]) -> Reversal:
    """Return whether a migration takes back an unfinished one, and how far that had come."""
    earlier = [item for item in operations if item.maintenance is None and item.is_finished]
    previous = newest_operation(earlier)
    if operation.maintenance is not None or previous is None:
        return Reversal.NONE
    if previous.target is operation.target or previous.state.phase is Phase.SUCCEEDED:
        return Reversal.NONE
    return Reversal.AFTER_VALUES if has_asked_for_values(previous) else Reversal.BEFORE_VALUES


def has_asked_for_values(migration: ClusterOperation) -> bool:
    """Return True if a migration has reached the step in which Cilium is changed."""
    names = [step.name for step in list_steps(migration)]
    first = next(index for index, name in enumerate(names) if name.endswith(AWAIT_CNI))
    return migration.state.step in names[first:]
