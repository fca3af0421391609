"""Evaluate the health of a Sync's objects, and decide when to check again.

Nothing here waits: a reconcile evaluates the current state and returns, and informers enqueue the Sync again. A newer
revision therefore never waits for an older one. Objects with a CEL check and objects of other owners are read by name,
once per resource version.
"""

import asyncio
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import ObjectId, get_resource_version
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.sync.apply.stages import ApplyContext
from gitops_ctl.sync.desired.expiry import get_final_health
from gitops_ctl.sync.health.cel import CompiledHealthCheck, HealthChecks, compile_checks
from gitops_ctl.sync.health.kstatus import compute_health
from gitops_ctl.sync.model import (
    UNSEEN,
    ApplyMode,
    ApplyReason,
    HealthStatus,
    LiveObservation,
    LiveView,
    ObjectHealth,
    Unobserved,
)

POLL_S: Final = 2.0
"""Poll interval for an unhealthy object that no informer covers."""


@dataclass(slots=True)
class HealthResult:
    """The objects that keep a Sync from being healthy."""

    checked: bool = False
    waiting: dict[ObjectId, str] = field(default_factory=dict)
    failed: dict[ObjectId, str] = field(default_factory=dict)
    requeue_after_s: float | None = None

    def requeue_within(self, seconds: float) -> None:
        self.requeue_after_s = seconds if self.requeue_after_s is None else min(self.requeue_after_s, seconds)


async def evaluate_health(context: ApplyContext, sync: Sync, *, input_key: tuple[object, ...]) -> HealthResult:
    """Evaluate `spec.wait` and `spec.healthChecks`. An object that is not healthy within the timeout has failed.

    Raises:
        Refused: an expression is not valid CEL.
    """
    result = HealthResult(checked=sync.spec.wait or bool(sync.spec.health_checks))
    if not result.checked:
        return result
    checks = compile_checks(sync.spec.health_checks, namespace=sync.spec.target_namespace or sync.metadata.namespace)

    # A new revision or spec starts the timeouts again.
    sync_state = context.sync_state
    if sync_state.health_input_key != input_key:
        sync_state.health_input_key = input_key
        sync_state.unhealthy_since_s.clear()
        sync_state.health_cache.clear()

    now_s = context.target.clock.wall().timestamp()
    for item in _list_checked_objects(context, sync, checks):
        health = await _get_health(context, item, checks.find(item), result)
        status = health.get_status(now_s)
        if status is HealthStatus.FAILED:
            result.failed[item] = health.message
        elif status is not HealthStatus.CURRENT:
            result.waiting[item] = health.message or status.value
            if health.transition is not None:
                result.requeue_within(max(0.0, health.transition[1] - now_s))

    for applied in context.applied:
        if applied.action.reason is ApplyReason.MISSING:  # a new object of the same name
            sync_state.unhealthy_since_s.pop(applied.id, None)
    sync_state.unhealthy_since_s = apply_timeout(
        result, sync_state.unhealthy_since_s, now_s=context.now_s, timeout_s=to_seconds(sync.spec.timeout)
    )
    return result


def _list_checked_objects(context: ApplyContext, sync: Sync, checks: HealthChecks) -> Iterable[ObjectId]:
    every = []
    if sync.spec.wait:
        every = [item for item, desired in context.state.objects.items() if desired.mode is not ApplyMode.IGNORE]

    kinds = {kind for kind, check in checks.by_kind.items() if check.current is not None}
    by_kind = [item for item in context.state.objects if item.group_kind in kinds]
    return sorted({*every, *by_kind, *checks.named} - _list_waiting_syncs(context, sync) - set(context.held))


def _list_waiting_syncs(context: ApplyContext, sync: Sync) -> set[ObjectId]:
    """Return the Sync itself and those of its Syncs that depend on it. None of them can be Ready before it is."""
    if sync.spec.kube_config_secret_ref is not None:  # its objects are in another cluster
        return set()
    itself = ObjectId(*SYNC.gvk.group_kind, sync.metadata.namespace, sync.metadata.name)
    dependencies = {
        item.name: view_as(Sync, desired.manifest).spec.depends_on
        for item, desired in context.state.objects.items()
        if (item.group_kind, item.namespace) == (itself.group_kind, itself.namespace)
    }

    names = {itself.name}
    while added := {name for name, needed in dependencies.items() if names.intersection(needed)} - names:
        names |= added
    return {itself._replace(name=name) for name in names}


def apply_timeout(
    result: HealthResult, since_s: Mapping[ObjectId, float], *, now_s: float, timeout_s: float
) -> dict[ObjectId, float]:
    """Move the objects that have been unhealthy for `timeout_s` from `result.waiting` to `result.failed`.

    Return the updated `since_s`: since when each of the waiting objects has been unhealthy.
    """
    unhealthy = {item: since_s.get(item, now_s) for item in result.waiting}
    for item, began_s in unhealthy.items():
        if (left_s := began_s + timeout_s - now_s) > 0:
            result.requeue_within(left_s)
        else:
            result.failed[item] = f"not healthy in time: {result.waiting.pop(item)}"
    return unhealthy


async def _get_health(
    context: ApplyContext, item: ObjectId, check: CompiledHealthCheck | None, result: HealthResult
) -> ObjectHealth:
    desired = context.state.objects.get(item)
    observed: LiveObservation = UNSEEN
    if desired is not None:
        observed = context.observe(item, desired.gvk)
        final = get_final_health(desired, context.entries.get(item), observed)
        if final is not None:
            return final
        if isinstance(observed, LiveView) and observed.owner != desired.owner.format_annotation(item):
            # The informer uses the manager's permissions. Read a foreign object as the Sync's ServiceAccount instead.
            observed = UNSEEN

    # Without a CEL check, the informer has the answer.
    has_expressions = check is not None and check.current is not None
    if not has_expressions and not isinstance(observed, Unobserved):
        if observed is None:
            return ObjectHealth(HealthStatus.NOT_FOUND, "does not exist")
        return observed.health

    # Otherwise read the object, once per resource version.
    version = observed.version if isinstance(observed, LiveView) else ""
    known = context.sync_state.health_cache.get(item)
    if known is not None and version and known[0] == version:
        return known[1]

    health, read_version = await _read_health(context, item, check)
    if read_version:
        context.sync_state.health_cache[item] = (read_version, health)
    if not version and health.status is not HealthStatus.CURRENT:
        result.requeue_within(POLL_S)
    return health


async def _read_health(
    context: ApplyContext, item: ObjectId, check: CompiledHealthCheck | None
) -> tuple[ObjectHealth, str]:
    """Read an object from the server and return its health and resource version; the latter is empty if that fails."""
    mapper = context.cluster.mapper
    desired = context.state.objects.get(item)
    try:
        if desired is None:
            resource = await mapper.get_preferred(item.group_kind)
        else:
            resource = await mapper.get_resource(desired.gvk)
        obj = await context.target.client.find(resource.path(item.namespace, item.name), account=context.target.account)
    except KindNotServed as error:
        return ObjectHealth(HealthStatus.NOT_FOUND, error.message), ""
    except GitopsError as error:
        return ObjectHealth(HealthStatus.UNKNOWN, error.message), ""

    if obj is None:
        return ObjectHealth(HealthStatus.NOT_FOUND, "does not exist"), ""
    if check is None:
        return compute_health(obj), get_resource_version(obj)
    health = await asyncio.to_thread(check.evaluate, obj, sandbox=context.health_sandbox)
    return health, get_resource_version(obj)
