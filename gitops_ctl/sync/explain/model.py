"""Result types and pure helpers of `gitops-ctl diff`. The server calls are in `dry_run`."""

import enum
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import ANNOTATION_INTRODUCED_BY, ANNOTATION_INTRODUCED_COMMIT, FIELD_MANAGER
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.redact import REDACTED, redact_text
from gitops_ctl.sync.apply.managed_fields import is_applied_by
from gitops_ctl.sync.drift.diff import FieldDifference, diff_objects, diff_secret_keys
from gitops_ctl.sync.model import UNSEEN, ApplyMode, DesiredManifest, DesiredState, InventoryEntry
from gitops_ctl.sync.plan import SyncPlanInputs, plan_sync
from gitops_ctl.sync.prune.plan import list_hidden

_PROVENANCE_POINTERS: Final = frozenset(
    f"/metadata/annotations/{name.replace('/', '~1')}"
    for name in (ANNOTATION_INTRODUCED_BY, ANNOTATION_INTRODUCED_COMMIT)
)
_LAST_APPLIED: Final = "last-applied-configuration"
_SPEC_FIELDS_FROM_CHECKOUT: Final = (
    "path",
    "targetNamespace",
    "prune",
    "onDocumentError",
    "ignoreFields",
    "takeOverFrom",
    "syncWaves",
    "windows",
    "stages",
)
"""Sync spec fields that are taken from the checkout.

Never the account, cluster or source: a checkout must not choose which server is called, or as whom.
"""
_WHOLE_SPEC_FIELDS: Final = ("render", "decryption")
"""Also taken from the checkout, but not merged, because an empty mapping in them has a meaning."""


class DiffAction(enum.StrEnum):
    """What would happen to an object, in display order."""

    CREATE = "create"
    CHANGE = "change"
    RECREATE = "recreate"
    RUN = "run"
    PRUNE = "prune"
    HELD = "held"
    UNKNOWN = "unknown"
    KEPT = "kept"
    SAME = "same"

    @property
    def changes(self) -> bool:
        """True if the action modifies the cluster."""
        return self in (DiffAction.CREATE, DiffAction.CHANGE, DiffAction.RECREATE, DiffAction.RUN, DiffAction.PRUNE)


_ORDER: Final = {action: number for number, action in enumerate(DiffAction)}


@dataclass(frozen=True, slots=True)
class DiffItem:
    """The result for one object. `reason` and `message` explain a held, kept or unknown one."""

    object: ObjectId
    action: DiffAction
    file: str = ""
    line: int = 0
    changes: tuple[FieldDifference, ...] = ()
    reason: str = ""
    message: str = ""

    @property
    def location(self) -> str:
        return f"{self.file}:{self.line}" if self.file and self.line else self.file


@dataclass(frozen=True, slots=True)
class PrunePreview:
    """What `diff` predicts for the objects that were removed from Git.

    `digest` identifies the set to delete, for a consent. `blocked` says why it would not be deleted, if so.
    """

    items: tuple[DiffItem, ...] = ()
    digest: str = ""
    blocked: str = ""


@dataclass(frozen=True, slots=True)
class LiveDiagnostic:
    """A problem that a controller would report for an object in this cluster. It does not prevent the apply."""

    object: ObjectId
    file: str
    line: int
    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class CheckoutComparison:
    """The diff of one Sync."""

    sync: NamespacedName
    items: tuple[DiffItem, ...]
    removals: PrunePreview = PrunePreview()
    findings: tuple[LiveDiagnostic, ...] = ()
    window: str = ""
    """Why `spec.windows` postpones these changes, if it does."""

    @property
    def counts(self) -> Mapping[DiffAction, int]:
        """Number of objects by action, omitting zero counts."""
        result = {action: sum(1 for item in self.items if item.action is action) for action in DiffAction}
        return {action: count for action, count in result.items() if count}

    @property
    def exit_code(self) -> int:
        """2 if something would change, else 1 if an object is held or unknown or a prune is blocked, else 0."""
        if any(item.action.changes for item in self.items):
            return 2
        waits = any(item.action in (DiffAction.HELD, DiffAction.UNKNOWN) for item in self.items)
        return 1 if waits or self.removals.blocked else 0


def sort_items(items: list[DiffItem]) -> tuple[DiffItem, ...]:
    """Sort by action, then by object."""
    return tuple(sorted(items, key=lambda item: (_ORDER[item.action], item.object)))


def merge_comparisons(first: CheckoutComparison, second: CheckoutComparison) -> CheckoutComparison:
    """Merge the diffs of two successive reconciles of a Sync. For an object that both change, `second` counts.

    Two are needed because the reconcile that applies a new Sync spec still runs with the old spec.
    """
    later = {item.object for item in second.items if item.action.changes}
    early = [item for item in first.items if item.action.changes and item.object not in later]
    early_ids = {item.object for item in early}
    items = sort_items([*early, *(item for item in second.items if item.object not in early_ids)])
    is_pruned_later = second.removals.digest or second.removals.blocked
    return replace(second, items=items, removals=second.removals if is_pruned_later else first.removals)


def with_declared_spec(live: JsonObject, document: JsonObject) -> JsonObject:
    """Return the live Sync with the spec fields that its document would set, such as the path, render and pruning.

    The ServiceAccount, cluster and source are never taken from the document.
    """
    ours: list[JsonObject] = []
    others: list[JsonObject] = []
    for entry in get_objects(live, "metadata", "managedFields"):
        (ours if is_applied_by(entry, FIELD_MANAGER) else others).append(get_object(entry, "fieldsV1", "f:spec"))
    spec = get_object(live, "spec")
    declared = get_object(document, "spec")
    after = _merge_applied(spec, declared, ours=ours, others=others)
    changes = {name: after.get(name) for name in _SPEC_FIELDS_FROM_CHECKOUT}
    for name in _WHOLE_SPEC_FIELDS:
        if name in declared or _is_only_ours(name, ours=ours, others=others):
            changes[name] = declared.get(name)
    return {**live, "spec": {**spec, **changes}}


def _is_only_ours(name: str, *, ours: Sequence[JsonObject], others: Sequence[JsonObject]) -> bool:
    key = f"f:{name}"
    return any(key in fields for fields in ours) and not any(key in fields for fields in others)


def _merge_applied(
    live: JsonObject, declared: JsonObject, *, ours: Sequence[JsonObject], others: Sequence[JsonObject]
) -> JsonObject:
    """Merge `declared` into `live` like a server-side apply: an omitted field is removed if only we own it.

    `ours` and `others` are the `fieldsV1` trees of our applies and of all other managers.
    """
    result = dict(declared)
    for name, value in live.items():
        key = f"f:{name}"
        if isinstance(value, Mapping):
            mine, theirs = ([get_object(fields, key) for fields in group] for group in (ours, others))
            result[name] = _merge_applied(value, get_object(declared, name), ours=mine, others=theirs)
        elif not _is_only_ours(name, ours=ours, others=others):
            result.setdefault(name, value)
    return result


def build_item(desired: DesiredManifest, action: DiffAction, *, reason: str = "", message: str = "") -> DiffItem:
    """Build the item of a declared object, with credentials redacted from the message."""
    return DiffItem(desired.id, action, desired.file, desired.line, reason=reason, message=redact_text(message))


def build_compared_item(desired: DesiredManifest, live: JsonObject | None, previewed: JsonObject) -> DiffItem:
    """Build an object's diff item from its dry run `previewed`: CREATE if `live` is None, else CHANGE or SAME."""
    if live is None:
        return build_item(desired, DiffAction.CREATE)
    result = list_differences(live, previewed)
    return (
        replace(build_item(desired, DiffAction.CHANGE), changes=result)
        if result
        else build_item(desired, DiffAction.SAME)
    )


def list_differences(live: JsonObject, desired: JsonObject) -> tuple[FieldDifference, ...]:
    """Return the differences between two objects, with secret-like values and those of a Secret's data redacted.

    Provenance annotations are skipped: they come from signed history, which a checkout does not have yet.
    """
    if get_str(live, "kind") == "Secret":
        result = [*diff_objects(_strip_data(live), _strip_data(desired))]
        result += [FieldDifference(pointer, REDACTED, REDACTED) for pointer in diff_secret_keys(live, desired)]
    else:
        result = list(diff_objects(live, desired))
    return tuple(_redact_last_applied(item) for item in result if item.pointer not in _PROVENANCE_POINTERS)


def _strip_data(obj: JsonObject) -> JsonObject:
    return {name: value for name, value in obj.items() if name not in ("data", "stringData")}


def _redact_last_applied(item: FieldDifference) -> FieldDifference:
    """Redact kubectl's last-applied annotation, which can contain every value of the object."""
    return replace(item, live=REDACTED, desired=REDACTED) if item.pointer.endswith(_LAST_APPLIED) else item


def list_held_items(state: DesiredState, entries: Mapping[ObjectId, InventoryEntry]) -> Iterator[DiffItem]:
    """Yield the diff items that need no dry run: HELD for held objects, and KEPT for ignored objects and files."""
    inputs = SyncPlanInputs(state, entries, lambda _desired: UNSEEN, lambda _owner, _item: False)
    for held in plan_sync(inputs).held:
        message = redact_text(held.message)
        yield DiffItem(held.id, DiffAction.HELD, held.file, held.line, reason=held.effective_reason, message=message)
    for desired in state.objects.values():
        if desired.mode is ApplyMode.IGNORE:
            yield build_item(desired, DiffAction.KEPT, message="its mode is Ignore")
        elif state.all_held:
            text = "spec.onDocumentError is HoldUnit, and another document of the Sync has an error"
            yield build_item(desired, DiffAction.HELD, reason=ErrorCode.OBJECTS_HELD.reason, message=text)
    for name in list_hidden(state, entries):
        yield DiffItem(name, DiffAction.KEPT, reason=ErrorCode.HIDDEN_IN_GIT.reason, message="its file is ignored")


def lacks_permissions(comparison: CheckoutComparison) -> bool:
    """Return True if the server denied access to any object."""
    return any(
        item.action is DiffAction.UNKNOWN and item.reason == ErrorCode.FORBIDDEN.reason for item in comparison.items
    )
