"""Converts the sources of idle device configurations between the plain and the packed form. See `sync.packing`.

Digests cover the plain form, so a conversion changes nothing in the inventory, and is no drift.
"""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Final

import structlog

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.core.errors import Conflict, GitopsError
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import get_object
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.sync.apply.stages import ApplyContext
from gitops_ctl.sync.drift.ignored import keep_ignored_fields
from gitops_ctl.sync.live.digest import build_view
from gitops_ctl.sync.model import ApplyMode, DesiredManifest, DesiredState, LiveObservation, LiveView
from gitops_ctl.sync.packing import compute_conversion_wait_s, convert, is_device_config
from gitops_ctl.sync.state import SyncState

RETRY_S: Final = 60.0
"""The pause after a conversion that the API server has refused."""
_WIDTH: Final = 4

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class ConversionPlan:
    """The conversions of one Sync.

    Attributes:
        due: the objects to convert now, each with the view that allows it.
        is_pending: an object is stored in the other form, whether it is due or not.
        wait_s: the time until the next one that only waits for the clock.
    """

    due: tuple[tuple[DesiredManifest, LiveView], ...]
    is_pending: bool
    wait_s: float | None


def plan_conversions(
    state: DesiredState,
    sync_state: SyncState,
    observe: Callable[[ObjectId, GroupVersionKind], LiveObservation],
    *,
    now: datetime,
) -> ConversionPlan:
    """Find the device configurations of a Sync that are stored in the other form, and those that may change it now."""
    candidates: list[tuple[DesiredManifest, LiveView]] = []
    unfinished_commits: set[str] = set()
    for item, desired in state.objects.items():
        view = observe(item, desired.gvk) if is_device_config(item) else None
        if not isinstance(view, LiveView):
            continue
        if view.source.is_unfinished:
            unfinished_commits.add(view.source.commit)
        if view.source.needs_conversion:
            candidates.append((desired, view))

    due = []
    waits_s = []
    for desired, view in candidates:
        wait_s = compute_conversion_wait_s(view.source, unfinished_commits=unfinished_commits, now=now)
        if wait_s is None or not _is_as_declared(desired, view, sync_state):
            continue
        if wait_s:
            waits_s.append(wait_s)
        elif sync_state.refused_conversions.get(desired.id) != view.version:
            due.append((desired, view))
    return ConversionPlan(tuple(due), bool(candidates), min(waits_s, default=None))


async def convert_sources(context: ApplyContext) -> float | None:
    """Make the conversions that are due. Return the seconds until the next one is, or None if that is unknown."""
    sync_state = context.sync_state
    sync_state.refused_conversions.clear()
    plan = plan_conversions(context.state, sync_state, context.observe, now=context.target.clock.wall())
    sync_state.has_pending_conversions = plan.is_pending

    async def convert_one(pair: tuple[DesiredManifest, LiveView]) -> None:
        desired, view = pair
        if not context.should_continue():
            context.interrupted = True
            return
        try:
            await _apply_other_form(context, desired, view)
        except Conflict:  # its status has changed, and the watch event leads to a new decision
            sync_state.refused_conversions[desired.id] = view.version
        except GitopsError as error:
            sync_state.refused_conversions[desired.id] = view.version
            log.warning("conversion refused", object=str(desired.id), error=error.message)

    if plan.due:
        context.require_leader()
        await map_bounded(convert_one, plan.due, width=_WIDTH)
    return RETRY_S if sync_state.refused_conversions else plan.wait_s


def _is_as_declared(desired: DesiredManifest, view: LiveView, sync_state: SyncState) -> bool:
    """Return True if an apply of the document would change no value of the live object."""
    entry = sync_state.entries.get(desired.id)
    if entry is None or view.terminating or desired.mode not in (ApplyMode.SHARED, ApplyMode.OVERRIDE):
        return False
    return (entry.uid, entry.declared, entry.applied) == (view.uid, desired.digest, view.digest)


async def _apply_other_form(context: ApplyContext, desired: DesiredManifest, view: LiveView) -> None:
    """Apply a document in the other form, unless the live object has changed since `view`; that raises Conflict."""
    target = context.target
    resource = await target.mapper.get_resource(desired.gvk)
    path = resource.path(desired.id.namespace, desired.id.name)
    live = await target.client.find(path, account=target.account) if desired.ignore_rules else None

    body = convert(keep_ignored_fields(desired, live=live).build_body(), packed=view.source.wants_packed)
    body = {**body, "metadata": {**get_object(body, "metadata"), "resourceVersion": view.version}}
    # No value changes, so the force only takes the source from a manager that has applied the same one.
    response = await target.client.apply(path, body, manager=FIELD_MANAGER, force=True, account=target.account)

    converted = build_view(response)
    if converted.source.needs_conversion:  # it is too large to be packed
        context.sync_state.refused_conversions[desired.id] = converted.version
    if context.cluster.is_watched(desired.gvk):
        context.cluster.record_write(desired.id, converted, uid=converted.uid)
    else:
        context.sync_state.unwatched[desired.id] = converted
