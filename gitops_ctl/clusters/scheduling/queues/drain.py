"""Determine which flavors a plan removes or shrinks, and whether a drain that evicts is approved."""

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import datetime
from fractions import Fraction
from typing import Final

from gitops_ctl.clusters.scheduling.queues.model import (
    HOLD_AND_DRAIN,
    USED_CONSENT,
    Groups,
    ManagedFields,
    ManagedQueue,
    flavor_quotas,
)
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.kube.quantity import format_quantity

ALLOW_DRAIN: Final = "gitops-ctl.dev/allow-drain"
"""Annotation that approves one drain. Its value is the digest of the plan."""
DRAIN_WINDOW: Final = "gitops-ctl.dev/drain-window"
"""Annotation of the form `<start>/<end>`. A drain may start at or after `start` and before `end`."""


def dropped_flavors(groups: Groups, plan: Groups) -> frozenset[str]:
    """Return the flavors that the queue refers to but the plan does not."""
    return frozenset(flavor_quotas(groups)) - frozenset(flavor_quotas(plan))


def vacated_flavors(
    groups: Groups, plan: Groups, *, before: Mapping[str, str] | None, members: Mapping[str, str]
) -> frozenset[str]:
    """Return the flavors that remain but from which a Node has moved to another flavor of the queue.

    Args:
        before: each Node's flavor when the groups last matched the plan. None after a restart; a quota that shrinks
            while another grows or is added then counts as a move.
        members: each Node's flavor in the plan.
    """
    old = flavor_quotas(groups)
    new = flavor_quotas(plan)
    staying = old.keys() & new.keys()
    if before is None:
        grows = any(quota > old.get(name, Fraction(0)) for name, quota in new.items())
        return frozenset(name for name in staying if grows and new[name] < old[name])
    moved = {flavor for node, flavor in before.items() if members.get(node, flavor) != flavor}
    return frozenset(moved & staying)


def plan_digest(queue: ManagedQueue, plan: Groups, nodes: Iterable[str] = ()) -> str:
    """Return the digest by which a user approves a drain. It covers the queue's UID and its old and new quotas.

    It also covers the pinned `nodes` that would move, and the last consent that was used. So a consent that stays in
    Git does not approve a similar change later.
    """
    lines = [f"from/{name}/{format_quantity(quota)}" for name, quota in flavor_quotas(queue.managed.groups).items()]
    lines += [f"to/{name}/{format_quantity(quota)}" for name, quota in flavor_quotas(plan).items()]
    lines += [f"node/{name}" for name in nodes]
    if used := queue.managed.annotations.get(USED_CONSENT):
        lines.append(f"after/{used}")
    text = "".join(f"{line}\n" for line in sorted([*lines, f"queue/{queue.uid}"]))
    return f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


def use_consent(queue: ManagedQueue, managed: ManagedFields) -> ManagedFields:
    """Return `managed` with the queue's consent, if it has one, recorded as used."""
    if ALLOW_DRAIN not in queue.annotations:
        return managed
    return replace(managed, annotations=managed.annotations_with({USED_CONSENT: queue.annotations[ALLOW_DRAIN]}))


def has_consent(queue: ManagedQueue, plan: Groups, nodes: Iterable[str]) -> bool:
    """Return True if the queue has a consent to the drain for exactly this plan."""
    return queue.annotations.get(ALLOW_DRAIN) == plan_digest(queue, plan, nodes)


def would_evict(queue: ManagedQueue, removed: frozenset[str]) -> bool:
    """Return True if a drain may evict Workloads: quota is reserved, or the usage of a removed flavor is unknown."""
    return queue.usage.is_anything_reserved or not all(queue.usage.reports(name) for name in removed)


def is_approved(queue: ManagedQueue, plan: Groups, nodes: Iterable[str] = (), *, now: datetime) -> bool:
    """Return True if a ClusterQueue's annotations allow the drain for `plan`: by its digest, or by an open window.

    A `HoldAndDrain` from Git that has been applied is already evicting, so that commit counts as the approval.
    """
    if queue.desired_policy == queue.applied_policy == queue.managed.policy == HOLD_AND_DRAIN:
        return True
    if has_consent(queue, plan, nodes):
        return True
    window = parse_window(queue.annotations.get(DRAIN_WINDOW, ""))
    return window is not None and window[0] <= now < window[1]


def parse_window(text: str) -> tuple[datetime, datetime] | None:
    """Parse a drain window, two RFC 3339 times as `<start>/<end>`, or return None if it is invalid."""
    start, slash, end = text.partition("/")
    try:
        return (from_rfc3339(start), from_rfc3339(end)) if slash else None
    except ValueError:
        return None
