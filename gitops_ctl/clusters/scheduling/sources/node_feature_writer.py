"""Create, update and delete the NodeFeatures that were planned for one TopologySource.

Deletes have preconditions, creates fail if the name exists, and updates carry the resourceVersion, so a plan based on
stale data fails. With a write rate, writes are sequential and removals come last, except those that free a name.
Without one, a few writes run concurrently.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Final

from gitops_ctl.clusters.scheduling.queues.model import FIELD_MANAGER
from gitops_ctl.clusters.scheduling.sources.dependencies import TopologySourceDependencies
from gitops_ctl.clusters.scheduling.sources.node_features import FeaturePlan
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.resources import NODE_FEATURE

MAX_CONCURRENT_WRITES: Final = 8
PROGRESS_S: Final = 10.0
"""How often a rate-limited reconcile reports its progress."""

Write = Callable[[], Awaitable[object]]


async def write_features(
    plan: FeaturePlan, *, deps: TopologySourceDependencies, progress: Callable[[int], Awaitable[None]]
) -> None:
    """Make all writes of the plan.

    Args:
        plan: the writes to make.
        deps: the client and options.
        progress: called periodically with the number of completed writes, if they are rate-limited.

    Raises:
        Conflict: an object changed since it was read; plan again.
        BlockedError: a NodeFeature with a required name has another owner; all others were written.
        GitopsError: a write failed; earlier writes remain.
    """
    phases = _phases(plan, deps)
    if deps.options.write_rate > 0:
        await _write_rate_limited([write for phase in phases for write in phase], deps, progress)
    else:
        for phase in phases:
            await _write_concurrently(phase)
    if plan.foreign:
        raise BlockedError(
            f"these NodeFeatures have names that this source needs, but another owner: {format_list(plan.foreign)}",
            hint="delete them, or remove the Nodes from the snapshot",
        )


def _phases(plan: FeaturePlan, deps: TopologySourceDependencies) -> list[list[Write]]:
    """Return the writes in phases that run one after another. The order within a phase does not matter."""
    new = {_name(feature) for feature in plan.creates}
    replaced: list[Write] = [partial(_delete, delete, deps) for delete in plan.deletes if _name(delete) in new]
    others: list[Write] = [partial(_delete, delete, deps) for delete in plan.deletes if _name(delete) not in new]
    written: list[Write] = [partial(_create, create, deps) for create in plan.creates]
    written += [partial(_update, update, deps) for update in plan.updates]
    if deps.options.write_rate > 0:
        return [replaced, written, others]
    return [[*replaced, *others], written]


async def _write_concurrently(writes: Sequence[Write]) -> None:
    for start in range(0, len(writes), MAX_CONCURRENT_WRITES):
        batch = writes[start : start + MAX_CONCURRENT_WRITES]
        done = await asyncio.gather(*(write() for write in batch), return_exceptions=True)
        failed = [item for item in done if isinstance(item, BaseException)]
        if failed:
            raise failed[0]


async def _write_rate_limited(
    writes: Sequence[Write], deps: TopologySourceDependencies, progress: Callable[[int], Awaitable[None]]
) -> None:
    gap_s = 1.0 / deps.options.write_rate
    reported_s = deps.clock.boot_s()
    for number, write in enumerate(writes, start=1):
        await write()
        if deps.clock.boot_s() - reported_s >= PROGRESS_S and number < len(writes):
            await progress(number)
            reported_s = deps.clock.boot_s()
        await deps.clock.sleep(gap_s)


async def _delete(feature: JsonObject, deps: TopologySourceDependencies) -> None:
    uid, version = (get_str(feature, "metadata", name) for name in ("uid", "resourceVersion"))
    deps.require_leader()
    await deps.client.delete(_path(feature, _name(feature)), uid=uid, resource_version=version)


async def _create(feature: JsonObject, deps: TopologySourceDependencies) -> None:
    deps.require_leader()
    await deps.client.create(_path(feature), feature, manager=FIELD_MANAGER)


async def _update(feature: JsonObject, deps: TopologySourceDependencies) -> None:
    deps.require_leader()
    await deps.client.replace(_path(feature, _name(feature)), feature, manager=FIELD_MANAGER)


def _path(feature: JsonObject, name: str = "") -> str:
    return NODE_FEATURE.path(get_str(feature, "metadata", "namespace"), name)


def _name(feature: JsonObject) -> str:
    return get_str(feature, "metadata", "name")
