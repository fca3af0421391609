"""Look up the live state of a Sync's objects, and tell whether the pipeline can be skipped.

There are two shortcuts. `is_up_to_date` applies if the commit is the same. `carry_outcome` carries the last result over
to a new commit that does not affect the Sync, without looking at its objects. That needs a result that depends only on
the desired state and on watched changes. The next resync stays due when it was.
"""

from dataclasses import replace
from functools import partial

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.sync.apply.conversion import plan_conversions
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.desired.index import get_input_key
from gitops_ctl.sync.desired.self_managed import find_outdated_field
from gitops_ctl.sync.live.cluster import LiveCluster
from gitops_ctl.sync.model import (
    UNSEEN,
    InventoryEntry,
    LiveObservation,
    LiveView,
    Unobserved,
)
from gitops_ctl.sync.plan import SyncPlanInputs, plan_object
from gitops_ctl.sync.state import SyncState
from gitops_ctl.sync.status import SyncOutcome
from gitops_ctl.trust.provenance import AcceptedRevision


def is_up_to_date(deps: SyncDependencies, sync: Sync, revision: AcceptedRevision, sync_state: SyncState) -> bool:
    """Return True if a full reconcile of a Sync can be skipped.

    That requires that the spec and revision are unchanged, no resync or direct read is due, and none of the objects
    reported by informers needs an apply or allows a conversion. Most such reports concern fields that other managers own; if all of them do,
    `sync_state.dirty` is cleared. Any report gives False for a Sync with pending work or a remote cluster.
    """
    if (
        sync_state.last_input_key != get_input_key(sync, revision)
        or sync_state.inventory is None
        or sync_state.desired is None
    ):
        return False
    if deps.clock.boot_s() >= sync_state.next_resync_s or sync_state.is_read_required:
        return False

    if not sync_state.dirty:
        return True
    if sync_state.has_pending or sync.spec.kube_config_secret_ref is not None:
        return False

    # Plan only the objects that the informers have reported.
    inputs = SyncPlanInputs(
        sync_state.desired,
        sync_state.entries,
        lambda desired: observe_object(deps.clusters.local, sync_state, desired.id, desired.gvk),
        lambda _owner, _item: True,
    )
    needs_apply = not all(_needs_no_action(item, inputs, sync_state) for item in sync_state.dirty)
    if needs_apply or _is_conversion_due(deps, inputs, sync_state):
        return False
    sync_state.dirty.clear()
    return True


def _is_conversion_due(deps: SyncDependencies, inputs: SyncPlanInputs, sync_state: SyncState) -> bool:
    """Return True if a device configuration is to be packed or unpacked now. Otherwise note when the next one is."""
    reported = (inputs.observe(desired) for item in sync_state.dirty if (desired := inputs.state.objects.get(item)))
    is_asked = any(isinstance(view, LiveView) and view.source.needs_conversion for view in reported)
    if not is_asked and not sync_state.has_pending_conversions:
        return False

    observe = partial(observe_object, deps.clusters.local, sync_state)
    plan = plan_conversions(inputs.state, sync_state, observe, now=deps.clock.wall())
    sync_state.has_pending_conversions = plan.is_pending
    if plan.wait_s is not None:
        sync_state.next_resync_s = min(sync_state.next_resync_s, deps.clock.boot_s() + plan.wait_s)
    return bool(plan.due)


def _needs_no_action(item: ObjectId, inputs: SyncPlanInputs, sync_state: SyncState) -> bool:
    desired = inputs.state.objects.get(item)
    if desired is None:
        return item not in sync_state.entries
    return item not in sync_state.held and item not in sync_state.backoffs and plan_object(desired, inputs) is None


def record_outcome(sync: Sync, revision: AcceptedRevision, sync_state: SyncState, outcome: SyncOutcome) -> None:
    """Store the outcome in `sync_state.settled` if `carry_outcome` may reuse it for a later commit, else clear that.

    It may be reused if it only says that everything is applied, and depends on no window, render, remote cluster or
    other Sync.
    """
    plain = SyncOutcome(
        revision=revision.commit,
        complete=True,
        objects=outcome.objects,
        reported=outcome.reported,
        shards=outcome.shards,
        entries=outcome.entries,
        is_unchanged=True,
        shared=outcome.shared,
    )

    spec = sync.spec
    has_other_inputs = spec.windows or spec.render or spec.kube_config_secret_ref or sync_state.depends_on_others
    held = tuple(outcome.held)
    drift = tuple(outcome.drift)
    recreated = tuple(outcome.recreated)
    is_plain = replace(outcome, is_unchanged=True, requested="", held=held, drift=drift, recreated=recreated) == plain

    if is_plain and not has_other_inputs:
        sync_state.settled = (revision, plain)
    else:
        sync_state.settled = None


async def carry_outcome(
    deps: SyncDependencies, sync: Sync, revision: AcceptedRevision, sync_state: SyncState
) -> SyncOutcome | None:
    """Reuse a Sync's last outcome for a new revision that does not affect it, and record that in `sync_state`.

    Return that outcome with the new commit, or None if a full reconcile is needed.

    Raises:
        GitopsError: discovery failed, or the Git tree cannot be read.
        RenderPending: the Sync that declares this one is being rendered.
    """
    if sync_state.settled is None:
        return None
    earlier, outcome = sync_state.settled

    discovery = await deps.clusters.local.mapper.get_discovery()
    desired = await deps.index.get_state(sync, revision=revision, discovery=discovery)
    if desired is not sync_state.desired:
        return None
    own_document = await deps.index.find_awaited_document(sync, discovery=discovery)
    if find_outdated_field(sync, own_document):
        return None

    # This check comes last, because an object can change while the steps above wait.
    if not is_up_to_date(deps, sync, earlier, sync_state):
        return None

    outcome = replace(outcome, revision=revision.commit)
    sync_state.settled = (revision, outcome)
    sync_state.last_input_key = get_input_key(sync, revision)
    return outcome


def observe_object(
    cluster: LiveCluster, sync_state: SyncState, item: ObjectId, kind: GroupVersionKind
) -> LiveObservation:
    """Return the live state of an object from its informer, or from the last direct read if it is not watched."""
    observed = cluster.observe(item, kind)
    if isinstance(observed, Unobserved) and not cluster.is_watched(kind):
        return sync_state.unwatched.get(item, UNSEEN)
    return observed


def observe_prune_candidate(
    cluster: LiveCluster, sync_state: SyncState, entry: InventoryEntry, *, discovery: Discovery
) -> LiveObservation:
    """Return the live state of a prune candidate, or UNSEEN if its API group is unavailable, whatever is cached.

    Without the scope of a kind, the object that a document refers to is unknown too.
    """
    if any(group == entry.id.group for group, _ in discovery.unavailable):
        return UNSEEN
    return observe_object(cluster, sync_state, entry.id, entry.gvk)
