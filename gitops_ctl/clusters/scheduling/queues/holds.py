"""Compute a ClusterQueue's `stopPolicy`: the Hold on an empty queue, the policy from Git, and a short Hold.

The short Hold stops admissions before an idle flavor is dropped. A stop policy that comes from neither Git nor one of
the controller's holds is foreign and left unchanged.
"""

from dataclasses import replace

from gitops_ctl.clusters.scheduling.queues.model import (
    APPLIED_POLICY,
    EMPTY_HOLD,
    HOLD,
    HOLD_AND_DRAIN,
    HOLD_RELEASE,
    NONE,
    PHASE,
    SAVED_POLICY,
    UNSET,
    ManagedFields,
    ManagedQueue,
)

_TRUE = "true"
_PENDING = "pending"


def hold_if_empty(queue: ManagedQueue) -> ManagedFields:
    """Return the queue's fields with a Hold if it is open and has no resource groups, since it must never admit."""
    managed = queue.managed
    if managed.groups or not managed.is_open:
        return managed
    return replace(managed, policy=HOLD, annotations=managed.annotations_with({EMPTY_HOLD: _TRUE}))


def prepare_first_plan(queue: ManagedQueue) -> ManagedFields:
    """Return a ClusterQueue's fields with the stop policy for the write that adds its first resource groups.

    The controller's Hold on the empty queue is marked for release once Kueue has observed the groups. A `HoldAndDrain`,
    as a controller before 0.1.0 left it, is replaced by the policy from Git.
    """
    managed = queue.managed
    if managed.policy == HOLD_AND_DRAIN:
        return replace(
            managed,
            policy=queue.desired_policy,
            annotations=managed.annotations_with({APPLIED_POLICY: queue.desired_policy}),
        )
    if managed.policy == HOLD and EMPTY_HOLD in managed.annotations:
        return replace(managed, annotations=managed.annotations_with({HOLD_RELEASE: _PENDING}))
    return managed


def release_hold(queue: ManagedQueue) -> ManagedFields:
    """Return the fields of a ClusterQueue whose Hold, set while it was empty, is marked for release.

    The Hold becomes the policy from Git once Kueue has observed the first groups. If the groups are gone again, the
    queue stays held. If someone else changed the policy, only the mark is removed.
    """
    managed = queue.managed
    without = managed.annotations_with({HOLD_RELEASE: None})
    if not managed.groups:
        # The groups were removed in between, so the queue is empty again and must not open.
        annotations = without if managed.policy == HOLD_AND_DRAIN else {**without, EMPTY_HOLD: _TRUE}
        return replace(managed, policy=HOLD if managed.is_open else managed.policy, annotations=annotations)

    if managed.policy != HOLD:
        return replace(managed, annotations=without)
    if not queue.usage.is_current:
        return managed
    return replace(managed, policy=queue.desired_policy, annotations={**without, APPLIED_POLICY: queue.desired_policy})


def apply_git_policy(queue: ManagedQueue) -> ManagedFields | None:
    """Return a ClusterQueue's fields with a changed stop policy from Git applied, or None if that is not due.

    A hold that someone else has set is kept, and a queue without resource groups stays held. Do not call it during a
    migration.
    """
    managed = queue.managed
    if queue.desired_policy == queue.applied_policy or HOLD_RELEASE in managed.annotations:
        return None

    is_applied = _normalize(managed.policy) == queue.applied_policy
    done = {APPLIED_POLICY: queue.desired_policy}
    if managed.groups:
        # If the queue was opened manually before Git followed, record that Git's hold has ended. Otherwise an
        # administrator's next hold would be mistaken for it.
        is_due = is_applied or (managed.is_open and queue.desired_policy == NONE)
        if not is_due:
            return None
        return replace(managed, policy=queue.desired_policy, annotations=managed.annotations_with(done))

    if not is_applied and EMPTY_HOLD not in managed.annotations:
        return None
    if queue.desired_policy == NONE:
        return replace(managed, policy=HOLD, annotations=managed.annotations_with({**done, EMPTY_HOLD: _TRUE}))
    return replace(
        managed, policy=queue.desired_policy, annotations=managed.annotations_with({**done, EMPTY_HOLD: None})
    )


def save_git_policy(queue: ManagedQueue) -> ManagedFields:
    """Return the queue's fields with a new stop policy from Git saved for the end of the running migration.

    A saved policy that did not come from Git is kept.
    """
    managed = queue.managed
    if (
        queue.desired_policy == queue.applied_policy
        or _normalize(managed.annotations[SAVED_POLICY]) != queue.applied_policy
    ):
        return managed
    return replace(
        managed,
        annotations=managed.annotations_with(
            {SAVED_POLICY: queue.desired_policy, APPLIED_POLICY: queue.desired_policy}
        ),
    )


def is_short_hold(managed: ManagedFields) -> bool:
    """Return True if the queue is in the short Hold before a flavor is dropped, going by its annotations.

    It then has a saved stop policy but no migration phase.
    """
    return SAVED_POLICY in managed.annotations and PHASE not in managed.annotations


def start_short_hold(managed: ManagedFields) -> ManagedFields:
    """Return an open queue's fields with the stop policy Hold, and its previous policy saved in an annotation.

    That evicts nothing but blocks new reservations.
    """
    saved = managed.annotations.get(SAVED_POLICY, managed.policy or UNSET)
    return replace(managed, policy=HOLD, annotations=managed.annotations_with({SAVED_POLICY: saved}))


def end_short_hold(managed: ManagedFields) -> ManagedFields:
    """Return the queue's fields with the stop policy from before the short Hold; unchanged if there is none.

    A policy that another client set in between is kept. A queue without resource groups stays held.
    """
    if not is_short_hold(managed):
        return managed

    policy = managed.policy
    annotations = managed.annotations_with({SAVED_POLICY: None})
    if not managed.groups:
        if managed.is_open:
            policy = HOLD
        return replace(managed, policy=policy, annotations={**annotations, EMPTY_HOLD: _TRUE})

    if policy == HOLD:
        # Only an open queue gets a short hold, so any other saved value was not written by us.
        saved = managed.annotations[SAVED_POLICY]
        policy = {UNSET: "", NONE: NONE}.get(saved, HOLD)
    return replace(managed, policy=policy, annotations=annotations)


def find_foreign_policy(managed: ManagedFields, queue: ManagedQueue) -> str:
    """Return the stop policy in `managed` if neither Git nor a hold of the controller set it; else an empty string."""
    policy = _normalize(managed.policy)
    ours = {PHASE, EMPTY_HOLD, HOLD_RELEASE, SAVED_POLICY} & set(managed.annotations)
    return "" if policy == managed.annotations.get(APPLIED_POLICY, NONE) or ours else policy


def _normalize(policy: str) -> str:
    """Return the stop policy, or Kueue's policy `"None"` if it is absent or unset."""
    return NONE if policy in ("", UNSET) else policy
