"""Execute the applies of a plan: record them in the inventory, apply batch by batch, then save the results.

A batch waits only for what it needs: CRDs to be established and dependencies to be healthy. An object with an unmet
dependency is held, and the batch continues without it.
"""

from collections.abc import Callable, Iterable, Sequence, Set
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.api.names import ANNOTATION_RECREATE, CISCO_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.documents.cel.health_sandbox import HealthSandbox
from gitops_ctl.sync.apply.outage import OutageDetector
from gitops_ctl.sync.apply.ssa import ApplyTarget, apply_batch, dry_run_batch
from gitops_ctl.sync.apply.width import APPLY_CONCURRENCY
from gitops_ctl.sync.desired.build import is_consented
from gitops_ctl.sync.desired.expiry import get_final_health, has_ttl
from gitops_ctl.sync.desired.holds import RestoreTest, evaluate_holds
from gitops_ctl.sync.desired.order import CRD, order_applies
from gitops_ctl.sync.desired.waves import list_implicit_dependencies
from gitops_ctl.sync.drift.backoff import record_repair
from gitops_ctl.sync.drift.report import dry_run
from gitops_ctl.sync.live.cluster import LiveCluster
from gitops_ctl.sync.live.digest import build_view
from gitops_ctl.sync.model import (
    ApplyAction,
    ApplyMode,
    ApplyReason,
    ApplyResult,
    DesiredManifest,
    DesiredState,
    HealthStatus,
    HeldObject,
    InventoryEntry,
    LiveObservation,
    LiveView,
    ObjectHealth,
    Recreation,
    Unobserved,
)
from gitops_ctl.sync.plan import lacks_order
from gitops_ctl.sync.prune.plan import freeze_prune_base
from gitops_ctl.sync.state import AttemptKey, SyncState

CRD_ESTABLISHED_TIMEOUT_S: Final = 10.0
"""How long a reconcile waits for a CRD. After that, its custom resources are held and retried."""

REPAIRS: Final = frozenset({ApplyReason.MISSING, ApplyReason.REPLACED, ApplyReason.DRIFTED})


@dataclass(slots=True)
class ApplyContext:
    """The dependencies and accumulated results of applying one Sync.

    Attributes:
        observe: returns the live state of an object.
        should_continue: returns False once a newer revision is waiting or the process is stopping.
        require_leader: raises if the manager may not write. Called before each batch of writes.
        health_sandbox: evaluates health check expressions.
        held: the held objects.
        entries: the inventory as it should be saved.
        awaits_wave: an object waits for an earlier sync wave.
    """

    sync_state: SyncState
    predates_restore: RestoreTest
    state: DesiredState
    cluster: LiveCluster
    target: ApplyTarget
    interval_s: float
    observe: Callable[[ObjectId, GroupVersionKind], LiveObservation]
    should_continue: Callable[[], bool]
    require_leader: Callable[[], None]
    health_sandbox: HealthSandbox
    dry_run: bool = False
    held: dict[ObjectId, HeldObject] = field(default_factory=dict)
    entries: dict[ObjectId, InventoryEntry] = field(default_factory=dict)
    applied: list[ApplyResult] = field(default_factory=list)
    recreated: list[Recreation] = field(default_factory=list)
    interrupted: bool = False
    awaits_wave: bool = False

    @property
    def now_s(self) -> float:
        return self.target.clock.boot_s()

    async def save_inventory(self, *, hooks: JsonObject | None = None) -> None:
        """Write `entries` to the Inventory, and the record of the hooks if one is given.

        The Sync has no inventory in memory during the write. If that fails or is cancelled, some shards may have been
        stored, and the next reconcile loads them again.
        """
        sync_state = self.sync_state
        if sync_state.store is None or sync_state.inventory is None:
            raise RuntimeError("the inventory was not loaded")
        self.require_leader()
        inventory = sync_state.inventory
        sync_state.inventory = None
        sync_state.inventory = await sync_state.store.save(inventory, self.entries, hooks=hooks)


async def apply_stages(context: ApplyContext, applies: Sequence[ApplyAction], *, is_for_hooks: bool = False) -> None:
    """Apply objects in dependency order. However this ends, the inventory lists every object that may exist.

    With `is_for_hooks`, the objects are hooks and what they need. They ignore sync waves, and the run stops at the
    first hold: a Job must not start without its Role.

    Raises:
        TransientError: the API server is unreachable.
    """
    await _refresh_entries(context, skip={action.id for action in applies})
    if not applies:
        return

    # List each object before it is sent, so that a crash leaves none that a later prune would miss.
    _add_entries(context, applies)
    await context.save_inventory()

    sync_waves: dict[int, list[ApplyAction]] = {}
    for action in applies:
        number = 0 if is_for_hooks else context.state.waves.get(action.id, 0)
        sync_waves.setdefault(number, []).append(action)

    outage = OutageDetector(context.target.client)
    try:
        for number, actions in sorted(sync_waves.items()):
            ready: Sequence[ApplyAction] = actions
            if not is_for_hooks:
                ready = await _hold_for_earlier_waves(context, actions, wave=number)

            # Within a sync wave, an object comes after what it needs, such as its Namespace or CRD.
            by_id = {action.id: action for action in ready}
            order = order_applies({item: action.desired for item, action in by_id.items()})
            for batch in order.batches:
                if not context.should_continue():
                    context.interrupted = True
                    return
                await _check_and_apply(context, [by_id[desired.id] for desired in batch], outage)
                if is_for_hooks and any(desired.id in context.held for desired in batch):
                    return
    finally:
        _drop_uncreated_entries(context, applies)
        await context.save_inventory()


def _add_entries(context: ApplyContext, applies: Sequence[ApplyAction]) -> None:
    """Give each new object an inventory entry, which has no UID until an apply succeeds."""
    if any(action.id not in context.entries for action in applies):
        context.entries.update(freeze_prune_base(context.state, context.entries))

    for action in applies:
        entry = InventoryEntry(action.id, action.desired.gvk.version, file=action.desired.file)
        context.entries.setdefault(action.id, entry)


async def _hold_for_earlier_waves(
    context: ApplyContext, actions: Sequence[ApplyAction], *, wave: int
) -> Sequence[ApplyAction]:
    """Return the actions of a sync wave that may run, and hold the others while an earlier wave is unfinished.

    Repairs never wait: they restore what was applied before.
    """
    changes = [action.desired for action in actions if action.reason not in REPAIRS]
    if not context.state.waves or not changes:
        return actions
    reason = await find_unfinished_wave(context, before=wave)
    if not reason:
        return actions

    context.awaits_wave = True
    for desired in changes:
        text = f"sync wave {wave} is {reason}"
        context.held[desired.id] = HeldObject(
            desired.id, ErrorCode.DEPENDENCY_NOT_READY, text, desired.file, desired.line
        )
    return [action for action in actions if action.reason in REPAIRS]


async def find_unfinished_wave(context: ApplyContext, *, before: int) -> str:
    """Return why the sync waves with a number below `before` are not finished, or an empty string if they are."""
    state = context.state
    broken = [*state.broken_files.values(), *(item for item in state.held if item.id not in state.waves)]
    if broken:
        return f"waiting for {broken[0].file}, which has an error and may belong to an earlier wave"

    for _, item in sorted((wave, item) for item, wave in state.waves.items() if wave < before):
        if item in context.held:
            return f"waiting for {item}, which is held ({context.held[item].effective_reason})"
        desired = state.objects.get(item)
        if desired is None or desired.mode is ApplyMode.IGNORE or item not in context.entries:
            continue

        if not context.cluster.is_watched(desired.gvk):
            reason = await _read_unwatched(context, desired)
            if reason:
                return reason
        if reason := _find_unhealthy(context, desired):
            return reason
    return ""


async def _read_unwatched(context: ApplyContext, desired: DesiredManifest) -> str:
    """Read an object that no informer covers, unless it was healthy. Return why the read failed, or an empty string."""
    item = desired.id
    if isinstance(context.observe(item, desired.gvk), LiveView) and not _find_unhealthy(context, desired):
        return ""

    try:
        resource = await context.cluster.mapper.get_resource(desired.gvk)
        obj = await context.target.client.find(resource.path(item.namespace, item.name), account=context.target.account)
    except GitopsError as error:
        return f"waiting for {item}, which cannot be read: {error.message}"

    context.sync_state.unwatched[item] = build_view(obj) if obj is not None else None
    return ""


async def _refresh_entries(context: ApplyContext, *, skip: Set[ObjectId]) -> None:
    """Update and save the inventory entries of unchanged objects, except those in `skip`.

    This records that a Job with a TTL has failed, and upgrades digests that do not cover list order yet.
    """
    failed: list[InventoryEntry] = []
    unordered: list[tuple[DesiredManifest, LiveView]] = []
    for item, desired in context.state.objects.items():
        entry = context.entries.get(item)
        if entry is None or item in skip or entry.declared != desired.digest:
            continue

        observed = context.observe(item, desired.gvk)
        if not entry.failed and has_ttl(desired) and _has_failed(context, entry, observed):
            failed.append(replace(entry, failed=True))
        elif (
            isinstance(observed, LiveView)
            and lacks_order(entry, observed)
            and desired.mode in (ApplyMode.SHARED, ApplyMode.OVERRIDE)
        ):
            unordered.append((desired, observed))

    completed = await map_bounded(lambda pair: _add_order(context, *pair), unordered, width=APPLY_CONCURRENCY)
    if failed or completed:
        context.entries.update({entry.id: entry for entry in (*failed, *completed)})
        await context.save_inventory()


def _has_failed(context: ApplyContext, entry: InventoryEntry, observed: LiveObservation) -> bool:
    if isinstance(observed, LiveView) and observed.uid == entry.uid and observed.health.status is HealthStatus.FAILED:
        return True
    return context.cluster.pop_failed_job(entry.id) == entry.uid


async def _add_order(context: ApplyContext, desired: DesiredManifest, observed: LiveView) -> InventoryEntry:
    """Return the object's inventory entry with a digest that also covers list order.

    Release 0.1.0 of 2026-12-26 left it out. The order comes from a dry run, because the live order may have drifted.
    """
    entry = context.entries[desired.id]
    if not context.should_continue():
        return entry

    try:
        _, predicted = await dry_run(desired, target=context.target)
        expected = build_view(predicted)
    except GitopsError:
        expected = observed

    digest = expected.digest if lacks_order(entry, expected) else observed.digest
    if digest != observed.digest:
        context.interrupted = True  # plan again immediately
    return replace(entry, applied=digest)


async def _check_and_apply(context: ApplyContext, actions: Sequence[ApplyAction], outage: OutageDetector) -> None:
    """Apply objects that do not depend on each other. Hold those that a dependency, a rule or a dry run stops."""
    ready = [action for action in actions if not _hold_if_waiting(context, action, find_missing_dependency)]
    checked = await evaluate_holds(ready, target=context.target, predates_restore=context.predates_restore)
    ready = _drop_rejected(context, checked.ready, checked.held)
    ready = [action for action in ready if not _hold_if_waiting(context, action, _find_replaced_device)]
    if context.dry_run:
        rejected = await dry_run_batch(ready, target=context.target)
        ready = _drop_rejected(context, ready, rejected)

    context.require_leader()
    tried = len(context.applied)
    await apply_batch(ready, target=context.target, on_result=lambda item: _record_result(context, item), outage=outage)
    if not context.should_continue():
        context.interrupted = True

    # The next objects may be of the kinds that these CRDs define.
    crds = [item.action.desired for item in context.applied[tried:] if item.view and item.id.group_kind == CRD]
    if crds:
        await _wait_for_crds(context, crds)


def _drop_rejected(
    context: ApplyContext, actions: Sequence[ApplyAction], rejected: Iterable[ApplyResult]
) -> list[ApplyAction]:
    """Record the rejected objects and return the rest of the batch."""
    by_id = {item.id: item for item in rejected}
    for item in by_id.values():
        _record_result(context, item)
    return [action for action in actions if action.id not in by_id]


def _hold_if_waiting(
    context: ApplyContext, action: ApplyAction, find_reason: Callable[[ApplyContext, DesiredManifest], str]
) -> bool:
    reason = find_reason(context, action.desired)
    if reason:
        desired = action.desired
        held = HeldObject(action.id, ErrorCode.DEPENDENCY_NOT_READY, reason, desired.file, desired.line)
        _hold(context, desired, held, retry=True)
    return bool(reason)


def _hold(context: ApplyContext, desired: DesiredManifest, held: HeldObject, *, retry: bool) -> None:
    context.held[desired.id] = held
    tried = AttemptKey.of(desired, context.observe(desired.id, desired.gvk))
    context.sync_state.hold(held, attempt=tried, retry=retry, now_s=context.now_s, interval_s=context.interval_s)


def find_missing_dependency(context: ApplyContext, desired: DesiredManifest) -> str:
    """Return which dependency of an object is held, undeclared or unhealthy, as a message; empty if none is."""
    # Anyone may commit a broken document for the Namespace of a device, which must not stop the device's changes.
    is_for_devices = desired.id.group.endswith(CISCO_GROUP)
    for item in (*list_implicit_dependencies(desired, context.state), *desired.depends_on):
        held = context.held.get(item)
        is_void = held is not None and (is_for_devices or held.code is ErrorCode.AUTHORITY_MISSING)
        if held is not None and (item in desired.depends_on or not is_void):
            return f"waiting for {item}, which is held ({held.effective_reason})"

    for item in desired.depends_on:
        other = context.state.objects.get(item)
        if other is None:
            return f"depends on {item}, which this Sync does not declare"
        if reason := _find_unhealthy(context, other):
            return reason
    return ""


def _find_replaced_device(context: ApplyContext, desired: DesiredManifest) -> str:
    """Return a "waiting for" message if an object's CiscoDevice is to be recreated, and is still held; else empty.

    The object describes the new chassis, which a worker refuses as long as the old one is declared.
    """
    name = get_str(desired.manifest, "spec", "deviceRef", "name")
    item = ObjectId(CISCO_GROUP, "CiscoDevice", desired.id.namespace, name)
    held = context.held.get(item)
    device = context.state.objects.get(item)
    if held is None or device is None or held.code is not ErrorCode.DEPENDENCY_NOT_READY:
        return ""

    live = context.observe(item, device.gvk)
    is_old = isinstance(live, LiveView) and not live.terminating and is_consented(device, ANNOTATION_RECREATE, live.uid)
    return f"waiting for {item} to be replaced" if is_old else ""


def _find_unhealthy(context: ApplyContext, desired: DesiredManifest) -> str:
    """Return a "waiting for" message if an object is missing or unhealthy; empty if it is healthy or unobserved."""
    item = desired.id
    observed = context.observe(desired.id, desired.gvk)
    final = get_final_health(desired, context.entries.get(item), observed)
    if final is not None:
        if final.status is HealthStatus.CURRENT:
            return ""
        return f"waiting for {item}, which {final.message}"

    if observed is None:
        return f"waiting for {item}, which does not exist yet"
    if isinstance(observed, Unobserved) or _get_health_status(observed.health, context) is HealthStatus.CURRENT:
        return ""

    # Omit the message of a foreign object: it was read with the manager's permissions, not this Sync's.
    detail = f": {observed.health.message}" if observed.owner == desired.owner.format_annotation(item) else ""
    return f"waiting for {item}, which is {_get_health_status(observed.health, context)}{detail}"


def _get_health_status(health: ObjectHealth, context: ApplyContext) -> HealthStatus:
    return health.get_status(context.target.clock.wall().timestamp())


def _record_result(context: ApplyContext, item: ApplyResult) -> None:
    """Record the result of one apply in the Sync's state, the cache overlay and the inventory."""
    sync_state = context.sync_state
    desired = item.action.desired
    context.applied.append(item)
    if item.held is not None:
        _hold(context, desired, item.held, retry=item.retry)
        return

    sync_state.release(item.id)
    if item.view is None:
        context.entries.pop(item.id, None)
        return

    if context.cluster.is_watched(desired.gvk):
        context.cluster.record_write(item.id, item.view, uid=item.view.uid)
    else:
        sync_state.unwatched[item.id] = item.view
    sync_state.last_applied[item.id] = desired

    _record_recreation(context, item, uid=item.view.uid)
    context.entries[item.id] = InventoryEntry(
        item.id,
        desired.gvk.version,
        item.view.uid,
        desired.digest,
        item.view.digest,
        desired.file,
        desired.prune_disabled,
    )

    if item.action.reason in REPAIRS and not item.only_ignored:
        manager = ", ".join(item.took_from)
        sync_state.backoffs[item.id] = record_repair(
            sync_state.backoffs.get(item.id), manager=manager, now_s=context.now_s
        )


def _record_recreation(context: ApplyContext, item: ApplyResult, *, uid: str) -> None:
    """Record a consented recreation, also if a later reconcile finished it after a slow deletion or a crash."""
    entry = context.entries.get(item.id)
    consent = item.action.desired.consents.get(ANNOTATION_RECREATE)
    old_uid = item.recreated
    if not old_uid and entry is not None and entry.uid != uid:
        old_uid = entry.uid

    if consent is not None and old_uid and old_uid == consent.value:
        context.recreated.append(Recreation(item.id, old_uid, consent.commit))


def _drop_uncreated_entries(context: ApplyContext, applies: Sequence[ApplyAction]) -> None:
    """Drop the entries of objects that cannot exist: never applied before, and definitely rejected.

    An object that is retried automatically keeps its entry, so that waiting causes no writes.
    """
    rejected = {item.id for item in context.applied if not item.transient and not item.retry}
    for action in applies:
        entry = context.entries.get(action.id)
        if entry is not None and not entry.uid and action.id in rejected and not _may_be_ours(context, action.desired):
            del context.entries[action.id]


def _may_be_ours(context: ApplyContext, desired: DesiredManifest) -> bool:
    """Return True if a live object carries this Sync's owner annotation, or its state is unknown.

    An unconfirmed apply may then have succeeded, before a crash or with a lost response.
    """
    observed = context.observe(desired.id, desired.gvk)
    return observed is not None and (
        isinstance(observed, Unobserved) or observed.owner == desired.owner.format_annotation(desired.id)
    )


async def _wait_for_crds(context: ApplyContext, crds: Sequence[DesiredManifest]) -> None:
    """Wait for the CRDs to be established and hold those that time out. Then refresh discovery and the watches."""
    deadline_s = context.now_s + CRD_ESTABLISHED_TIMEOUT_S
    pending = list(crds)
    while pending and context.now_s < deadline_s and context.should_continue():
        pending = [desired for desired in pending if not await _is_established(context, desired)]
        if pending:
            await context.target.clock.sleep(0.05)

    for desired in pending:
        text = "is not established yet"
        context.held[desired.id] = HeldObject(
            desired.id, ErrorCode.DEPENDENCY_NOT_READY, text, desired.file, desired.line
        )

    await context.cluster.mapper.refresh()
    await context.cluster.watch_kinds(context.sync_state.key, collect_kinds(context.state, context.entries.values()))


async def _is_established(context: ApplyContext, desired: DesiredManifest) -> bool:
    resource = await context.cluster.mapper.get_resource(desired.gvk)
    try:
        obj = await context.target.client.find(resource.path("", desired.id.name), account=context.target.account)
    except TransientError:
        return False
    return obj is not None and build_view(obj).health.status is HealthStatus.CURRENT


def collect_kinds(state: DesiredState, entries: Iterable[InventoryEntry]) -> set[GroupVersionKind]:
    """Return every kind that a Sync has to observe."""
    declared = (*state.objects.values(), *(hook.desired for hook in state.hooks.values()))
    return {desired.gvk for desired in declared} | {entry.gvk for entry in entries}
