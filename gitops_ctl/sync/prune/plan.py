"""Decide which objects are pruned. No I/O.

`find_candidates` selects the inventory entries that Git does not declare, `classify_candidates` decides which of them
to delete, and `check_size_guard` decides whether that set needs a consent.

Only objects in this Sync's inventory can be deleted, and every deletion has a UID precondition. Pruning stops if no
document is left, the set is too large, or the desired state is incomplete.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from posixpath import basename
from typing import Final, Literal

from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.core.canonical import digest_lines
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.sync.desired.order import CONTAINER_KINDS, NAMESPACE, Deletion, list_containers
from gitops_ctl.sync.model import (
    ApplyMode,
    DesiredManifest,
    DesiredState,
    HeldObject,
    InventoryEntry,
    KeepMarker,
    LiveObservation,
    LiveView,
    OwnerId,
    Unobserved,
)

SMALL_SET: Final = 5
"""A set of up to this many objects is exempt from the percentage limit."""

UNKNOWN_BASE: Final = 2**31 - 1
"""The `prune_base` of an entry that was rebuilt while a prune waited for its consent. That set may have been larger."""

IN_DOUBT: Final = "a document that cannot be read or applied may declare it"

PROTECTED_NAMESPACES: Final = frozenset({"default", "kube-system", "kube-public", "kube-node-lease"})
"""The API server rejects deleting the first three, and the fourth holds the heartbeats of all Nodes."""

Propagation = Literal["Background", "Foreground", "Orphan"]

_FOREGROUND: Final = frozenset(
    {
        GroupKind("apps", "Deployment"),
        GroupKind("apps", "StatefulSet"),
        GroupKind("apps", "DaemonSet"),
        GroupKind("batch", "Job"),
        GroupKind("batch", "CronJob"),
    }
)
_DEVICE_GROUPS: Final = frozenset({"cisco.vk", "config.cisco.vk", "ops.cisco.vk"})


@dataclass(frozen=True, slots=True)
class PruneSpec:
    """The `spec.prune` of a Sync, and the consent in Git, if any."""

    enabled: bool = False
    max_percent: int = 25
    allow_empty: bool = False
    consent: str = ""
    skipped: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class PruneClassification:
    """The prune candidates, grouped by what happens to them.

    Attributes:
        to_delete: to be deleted.
        released: only dropped from the inventory, because they are gone, were adopted, or moved to another API group.
        kept: kept intentionally, with the reason.
        unknown: not observable, so left alone.
        terminating: already deleted and waiting for finalizers.
    """

    to_delete: tuple[Deletion, ...] = ()
    released: tuple[ObjectId, ...] = ()
    kept: Mapping[ObjectId, str] = field(default_factory=dict)
    unknown: tuple[ObjectId, ...] = ()
    terminating: tuple[ObjectId, ...] = ()


@dataclass(frozen=True, slots=True)
class PruneInputs:
    """The inputs of `classify_candidates`.

    Attributes:
        observe: returns the live state of an entry's object.
        is_claimed_elsewhere: reports whether another Sync declares an object. The entry stays until that Sync adopts
            it, so that every object with our owner annotation is in our inventory.
        live_uids: UIDs of the objects that this Sync keeps. The same UID under two API groups is one object.
        declared: the objects that this Sync declares, and those that other Syncs declare or have recorded.
        get_plural: returns the resource name of a kind; empty if it is not served.
        in_doubt: the result of `find_in_doubt`.
        suspend_reason: if set, nothing is deleted although pruning is enabled.
        protected: namespaces that are never deleted.
        honours_markers: respect the keep markers of other tools.
        ends_sync: the whole Sync is being deleted.
    """

    owner: OwnerId
    observe: Callable[[InventoryEntry], LiveObservation]
    is_claimed_elsewhere: Callable[[ObjectId], bool]
    live_uids: frozenset[str] = frozenset()
    enabled: bool = True
    declared: Collection[ObjectId] = ()
    get_plural: Callable[[GroupKind], str] = lambda _kind: ""
    in_doubt: Collection[ObjectId] = ()
    suspend_reason: str = ""
    protected: frozenset[str] = PROTECTED_NAMESPACES
    honours_markers: bool = True
    ends_sync: bool = False


def find_candidates(state: DesiredState, entries: Iterable[InventoryEntry]) -> tuple[InventoryEntry, ...]:
    """Return the entries that Git does not declare and that did not come from a broken or unparsable ignored file."""
    declared_ids = state.declared_ids
    kept_files = state.broken_files.keys() | state.hidden_files
    return tuple(entry for entry in entries if entry.id not in declared_ids and entry.file not in kept_files)


def find_in_doubt(candidates: Iterable[InventoryEntry], *, states: Collection[DesiredState]) -> frozenset[ObjectId]:
    """Return the candidates that a broken document may still declare, in place or after a move.

    That is either an unreadable file with the same base name, or an inapplicable document with the same object name, no
    conflicting namespace, and the same kind or file name. A failed render may give an object any name, so it keeps
    every candidate but RBAC objects: one person's broken chart must not delay a revocation.
    """
    has_unrendered = any(state.is_unrendered for state in states)
    files = {basename(file) for state in states for file in state.broken_files}
    by_name: dict[str, list[HeldObject | DesiredManifest]] = {}
    for state in states:
        broken_documents: tuple[HeldObject | DesiredManifest, ...] = (*state.held, *state.unserved)
        for broken in broken_documents:
            by_name.setdefault(broken.id.name, []).append(broken)

    def resembles(entry: InventoryEntry, broken: HeldObject | DesiredManifest) -> bool:
        alike = broken.id.kind.lower() == entry.id.kind.lower() or basename(broken.file) == basename(entry.file)
        # An unknown kind gets the target namespace, even if the intended kind is cluster-scoped.
        return alike and (broken.id.namespace in ("", entry.id.namespace) or not entry.id.namespace)

    return frozenset(
        entry.id
        for entry in candidates
        if (has_unrendered and entry.id.group != RBAC_GROUP)
        or basename(entry.file) in files
        or any(resembles(entry, broken) for broken in by_name.get(entry.id.name, ()))
    )


def freeze_prune_base(
    state: DesiredState, entries: Mapping[ObjectId, InventoryEntry]
) -> dict[ObjectId, InventoryEntry]:
    """Return the undeclared entries that have no `prune_base` yet, with it set to the current inventory size.

    The prune's size limit uses that size, so that objects added later cannot make a prune look small.
    """
    declared_ids = state.declared_ids
    return {
        item: replace(entry, prune_base=len(entries))
        for item, entry in entries.items()
        if item not in declared_ids and not entry.prune_base
    }


def explain_stop(state: DesiredState, *, held: Iterable[HeldObject] = ()) -> str:
    """Return why nothing may be pruned, or an empty string if the documents are valid.

    An encrypted document is not a mistake, so it blocks only the objects that it may replace. Some errors appear only
    against the live object; those are in `held`.
    """
    faults = () if state.complete else (*state.held, *state.broken_files.values())
    errors = [item for item in faults if item.code is not ErrorCode.ENCRYPTED or state.all_held]
    errors += [item for item in held if item.code is ErrorCode.RULE]
    if not errors and (state.complete or faults):
        return ""
    return "nothing is pruned while a document of the Sync has an error"


def list_hidden(state: DesiredState, entries: Mapping[ObjectId, InventoryEntry]) -> tuple[ObjectId, ...]:
    """Return the applied objects whose file is ignored. They are kept and reported as `HiddenInGit`."""
    pending = (
        item for item, entry in entries.items() if entry.file in state.hidden_files and item not in state.objects
    )
    return tuple(sorted({*pending, *(item for item in state.hidden if item in entries)}))


def list_ignored(state: DesiredState, entries: Mapping[ObjectId, InventoryEntry]) -> tuple[ObjectId, ...]:
    """Return the applied objects with mode `Ignore`, which are neither applied nor pruned."""
    return tuple(
        sorted(item for item, desired in state.objects.items() if desired.mode is ApplyMode.IGNORE and item in entries)
    )


def refresh_entries(state: DesiredState, entries: Mapping[ObjectId, InventoryEntry]) -> dict[ObjectId, InventoryEntry]:
    """Return updated copies of the inventory entries whose file, prune settings or ignored flag differ from Git.

    This needs no apply, so it also covers objects that are unchanged or ignored.
    """
    moved = {}
    for item, desired in state.objects.items():
        entry = entries.get(item)
        if entry is None:
            continue
        if entry.file != desired.file or entry.prune_base or entry.prune_disabled != desired.prune_disabled:
            moved[item] = replace(entry, file=desired.file, prune_disabled=desired.prune_disabled, prune_base=0)

    return moved | _refresh_ignored(state, {**entries, **moved})


def _refresh_ignored(state: DesiredState, entries: Mapping[ObjectId, InventoryEntry]) -> dict[ObjectId, InventoryEntry]:
    """Return updated copies of the entries whose object became ignored, by its file or its mode, or ceased to be.

    While a document has an error, its entry keeps the `ignored` flag.
    """
    ignored = {*list_hidden(state, entries), *list_ignored(state, entries)}
    marked = {item: replace(entries[item], ignored=True) for item in ignored if not entries[item].ignored}
    no_longer_ignored = (
        entry for entry in entries.values() if entry.ignored and entry.id not in ignored and entry.id in state.objects
    )
    return marked | {entry.id: replace(entry, ignored=False) for entry in no_longer_ignored}


def classify_candidates(candidates: Iterable[InventoryEntry], *, inputs: PruneInputs) -> PruneClassification:
    """Sort the inventory entries that Git no longer declares into deleted, kept, released, terminating and unknown.

    A released entry only leaves the inventory. A Namespace or CRD is kept if it contains an object that stays.
    """
    to_delete: list[Deletion] = []
    released: list[ObjectId] = []
    kept: dict[ObjectId, str] = {}
    unknown: list[ObjectId] = []
    terminating: list[ObjectId] = []

    entries = tuple(candidates)
    for entry in entries:
        observed = inputs.observe(entry)
        if isinstance(observed, Unobserved):
            unknown.append(entry.id)
        elif observed is None or _is_foreign(entry, observed, inputs):
            released.append(entry.id)
        elif reason := _find_keep_reason(entry, observed, inputs):
            kept[entry.id] = reason
        elif observed.terminating:
            terminating.append(entry.id)
        else:
            to_delete.append(Deletion(entry, observed))

    if any(item.entry.id.group_kind in CONTAINER_KINDS for item in to_delete):
        protected = {entry.id for entry in entries if entry.prune_disabled}.intersection(unknown)
        containers = _index_containers({*kept, *protected, *inputs.declared}, inputs)
        for container in containers.keys() & {item.entry.id for item in to_delete}:
            kept[container] = f"deleting it would also delete {containers[container]}, which is kept"
        to_delete = [item for item in to_delete if item.entry.id not in kept]

    return PruneClassification(tuple(to_delete), tuple(released), kept, tuple(unknown), tuple(terminating))


def _index_containers(staying: Iterable[ObjectId], inputs: PruneInputs) -> dict[ObjectId, ObjectId]:
    """Map each Namespace and CRD whose deletion would cascade to the first remaining object that it contains."""
    containers: dict[ObjectId, ObjectId] = {}
    for item in sorted(staying):
        for container in list_containers(item, plural=inputs.get_plural(item.group_kind)):
            containers.setdefault(container, item)
    return containers


def collect_retained_ids(
    candidates: Iterable[InventoryEntry], *, state: DesiredState, entries: Iterable[ObjectId]
) -> frozenset[ObjectId]:
    """Return the objects that a Sync retains: all that it declares, and the entries that are not candidates."""
    return state.declared_ids | frozenset(entries).difference(entry.id for entry in candidates)


def _find_keep_reason(entry: InventoryEntry, observed: LiveView, inputs: PruneInputs) -> str:
    if inputs.is_claimed_elsewhere(entry.id):
        return "another Sync declares it and has not adopted it yet"
    if entry.id in inputs.in_doubt:
        return IN_DOUBT
    if observed.prune_disabled or entry.prune_disabled:
        return "its annotation disables prune"
    if not inputs.enabled:
        return "spec.prune.enabled is not set"
    if inputs.suspend_reason:
        return inputs.suspend_reason
    return _find_protection(entry, observed, inputs)


def _find_protection(entry: InventoryEntry, observed: LiveView, inputs: PruneInputs) -> str:
    if observed.terminating:
        return ""
    if entry.id.group_kind == NAMESPACE and entry.id.name in inputs.protected:
        return "Kubernetes, the manager or this Sync needs this namespace"
    if observed.lifecycle.controller:
        return f"it is controlled by {observed.lifecycle.controller}"
    for marker in find_keep_markers(observed, inputs):
        if not marker.needs_consent:
            return f"it is marked {marker.text}"
    return ""


def find_keep_markers(view: LiveView, inputs: PruneInputs) -> list[KeepMarker]:
    """Return the keep markers of other tools that apply to this deletion."""
    return [
        marker
        for marker in view.lifecycle.markers
        if inputs.honours_markers and (inputs.ends_sync or not marker.only_with_sync)
    ]


def _is_foreign(entry: InventoryEntry, observed: LiveView, inputs: PruneInputs) -> bool:
    if observed.uid and observed.uid in inputs.live_uids:
        return True
    if observed.uid != entry.uid:
        # The object was replaced, or no apply is known to have succeeded. Only the owner annotation makes it ours.
        return observed.owner != inputs.owner.format_annotation(entry.id)
    return OwnerId.parse_annotation(observed.owner, identity=entry.id) not in (None, inputs.owner)


def get_propagation(entry: InventoryEntry, view: LiveView | None) -> Propagation:
    """Return the propagation policy for a deletion: from the annotation in Git, or else by kind."""
    match view.propagation if view is not None else "":
        case "Foreground":
            return "Foreground"
        case "Orphan":
            return "Orphan"
        case "Background":
            return "Background"
    kind = entry.id.group_kind
    return "Foreground" if kind in _FOREGROUND or kind.group in _DEVICE_GROUPS else "Background"


def compute_set_digest(to_delete: Iterable[Deletion]) -> str:
    """Return the digest of a set of deletions, which a consent has to name."""
    return digest_lines(
        f"{item.entry.id.group}/{item.entry.id.kind}/{item.entry.id.namespace}/{item.entry.id.name}/{_get_uid(item)}"
        for item in to_delete
    )


def _get_uid(item: Deletion) -> str:
    return item.view.uid if item.view is not None else item.entry.uid


@dataclass(frozen=True, slots=True)
class GuardDecision:
    """Whether a set of deletions may proceed. `message` says why not, and is empty if it may.

    `digest` identifies the set for a consent, and `consented` is True if one was needed and given.
    """

    digest: str
    message: str = ""
    consented: bool = False


def check_size_guard(
    to_delete: tuple[Deletion, ...], *, remaining: int, total: int, spec: PruneSpec, ends_sync: bool = False
) -> GuardDecision:
    """Decide whether a set of deletions is small enough, or has a consent.

    Args:
        to_delete: the planned deletions.
        remaining: the number of documents that the Sync still has.
        total: the inventory's size. Entries added after the first of these documents was removed are not counted.
        spec: the limits and the consent.
        ends_sync: the whole Sync is being deleted.
    """
    digest = compute_set_digest(to_delete)
    if not to_delete:
        return GuardDecision(digest)

    total = max(len(to_delete), min(total, *(item.entry.prune_base or total for item in to_delete)))
    reason = ""
    if remaining == 0 and not spec.allow_empty:
        reason = "the Sync is being deleted, so no document is left" if ends_sync else "no document is left"
    elif len(to_delete) > SMALL_SET and len(to_delete) * 100 > spec.max_percent * total:
        reason = f"{len(to_delete)} of {total} objects is more than spec.prune.maxPercent ({spec.max_percent})"
    elif any(item.entry.prune_base == UNKNOWN_BASE for item in to_delete):
        reason = "the Inventory was lost while a prune waited for its consent"

    if not reason:
        return GuardDecision(digest)
    if spec.consent == digest:
        return GuardDecision(digest, consented=True)

    names = format_list([str(item.entry.id) for item in sorted(to_delete, key=lambda deletion: deletion.entry.id)])
    return GuardDecision(
        digest, f"{reason}; it would delete {names}. {format_consent_hint(digest, ends_sync=ends_sync)}"
    )


def describe_losses(losses: Mapping[ObjectId, str]) -> str:
    """List the objects whose deletion needs a consent, briefly enough for the digest to fit in the condition."""
    described = [f"{item} ({reason})" for item, reason in sorted(losses.items())]
    return f"a consent is needed to delete {format_list(described, limit=4)}"


def format_consent_hint(digest: str, *, ends_sync: bool) -> str:
    """Tell the user how to allow or avoid the deletion of a set."""
    remedy = "set deletionPolicy to Orphan" if ends_sync else "restore their documents"
    return (
        f"To allow exactly this set, commit gitops-ctl.dev/allow-prune: {digest} on the Sync; "
        f"to keep the objects, {remedy}"
    )
