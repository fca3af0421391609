"""Find which fields of a drifted object differ and who changed them. This runs only for drift that is reported."""

import asyncio
from collections.abc import Callable

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupVersionKind, ObjectId, is_terminating
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.sync.apply.preview import ApplyPreview, preview_same_version
from gitops_ctl.sync.apply.ssa import ApplyTarget
from gitops_ctl.sync.desired.holds import fill_from_live
from gitops_ctl.sync.drift.backoff import RepairBackoff
from gitops_ctl.sync.drift.diff import FieldDifference, diff_objects, diff_secret_keys, find_last_writer, is_unchanged
from gitops_ctl.sync.drift.ignored import keep_ignored_fields
from gitops_ctl.sync.model import DesiredManifest, LiveObservation, Unobserved
from gitops_ctl.sync.plan import ObjectDrift
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.state import SyncState
from gitops_ctl.sync.status import DriftReport


async def describe_drift(
    target: ApplyTarget,
    item: ObjectDrift,
    *,
    sync_state: SyncState,
    observe: Callable[[ObjectId, GroupVersionKind], LiveObservation],
) -> DriftReport | None:
    """Return which fields of a drifted object differ and who wrote last, or None if an apply would change nothing.

    The result is cached per resource version. If the dry run fails, the report has no such details.
    """
    desired = item.desired
    observed = observe(desired.id, desired.gvk)
    version = "" if observed is None or isinstance(observed, Unobserved) else observed.version
    known = sync_state.drift_cache.get(desired.id)
    if known is not None and known[0] == version:
        return known[1]
    drifted: DriftReport | None = DriftReport(desired.id, item.missing)
    if version:
        try:
            live, wanted = await dry_run(desired, target=target)
        except GitopsError:
            return drifted  # report the drift without details
        if live is not None and not item.missing and _is_intact(live, wanted):
            drifted = None
        elif live is not None:
            drifted = DriftReport(
                desired.id, item.missing, _list_pointers(live, wanted), find_last_writer(live, exclude=FIELD_MANAGER)
            )
    sync_state.drift_cache[desired.id] = (version, drifted)
    return drifted


def _is_intact(live: JsonObject, desired: JsonObject) -> bool:
    return not is_terminating(live) and is_unchanged(live, desired)


async def dry_run(desired: DesiredManifest, *, target: ApplyTarget) -> tuple[JsonObject | None, JsonObject]:
    """Return the live object, or None, and the result of a forced dry-run apply.

    Raises:
        GitopsError: the server rejects the object or is unreachable.
    """
    resource = await target.mapper.get_resource(desired.gvk)
    path = resource.path(desired.id.namespace, desired.id.name)
    live = await target.client.find(path, account=target.account)
    filled = keep_ignored_fields(fill_from_live(await target.decrypt(desired), live=live), live=live)
    preview = ApplyPreview(target.client, path, target.account, may_take=True)
    return await preview_same_version(
        live,
        read=lambda: target.client.find(path, account=target.account),
        preview=lambda: preview.apply(filled.build_body(), force=True),
    )


def diff_redacted(live: JsonObject, desired: JsonObject) -> tuple[FieldDifference, ...]:
    """Return all differences. For a Secret, return only their pointers."""
    if live.get("kind") == "Secret":
        rest = diff_objects({**live, "data": None}, {**desired, "data": None})
        pointers = [*diff_secret_keys(live, desired), *(item.pointer for item in rest)]
        return tuple(FieldDifference(pointer, None, None) for pointer in pointers)
    return diff_objects(live, desired)


def _list_pointers(live: JsonObject, desired: JsonObject) -> tuple[str, ...]:
    return tuple(item.pointer for item in diff_redacted(live, desired))


async def identify_fighting_managers(remover: Remover, sync_state: SyncState) -> None:
    """For each object whose repairs an unknown writer keeps reverting, record the field manager that wrote last."""
    unnamed = [item for item, backoff in sync_state.backoffs.items() if backoff.fighting and not backoff.manager]

    async def name(item: ObjectId) -> None:
        entry = sync_state.entries.get(item)
        if entry is None:
            return
        try:
            resource = await remover.cluster.mapper.get_resource(remover.cluster.get_served_version(entry.gvk))
            obj = await remover.cluster.client.find(resource.path(item.namespace, item.name), account=remover.account)
        except GitopsError:
            return
        if obj is not None:
            backoff = sync_state.backoffs[item]
            sync_state.backoffs[item] = RepairBackoff(
                backoff.rate, backoff.at_s, find_last_writer(obj, exclude=FIELD_MANAGER), backoff.fighting
            )

    await asyncio.gather(*(name(item) for item in unnamed))
