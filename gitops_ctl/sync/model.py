"""The immutable values that the steps of a Sync reconcile exchange. No I/O.

`DesiredManifest` is what Git declares, `InventoryEntry` is what the inventory records, and `LiveView` is what the
cluster shows. Whether to apply or prune an object is decided by comparing these three.
"""

import enum
import hashlib
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, Self

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, ANNOTATION_PRUNE, LABEL_OWNER, PRUNE_DISABLED
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind, NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.rules.hooks import HookSettings
from gitops_ctl.documents.sops.secret import EncryptedValue
from gitops_ctl.sync.packing import PLAIN, StoredSource
from gitops_ctl.trust.provenance import FieldOrigin

if TYPE_CHECKING:  # it loads pydantic, which `check` does without
    from gitops_ctl.api.fields import DueConsent


def short_digest(data: bytes) -> str:
    """Return `sha256:` and the first 32 hex digits of the data's SHA-256, which keeps the inventory small."""
    return f"sha256:{hashlib.sha256(data).hexdigest()[:32]}"


class SyncReason(enum.StrEnum):
    """The reasons in the conditions and Events of a Sync, apart from those that are derived from an error code."""

    SUCCEEDED = "Succeeded"
    PROGRESSING = "Progressing"
    PROGRESSING_WITH_RETRY = "ProgressingWithRetry"
    DRIFTED = "Drifted"
    RECREATED = "Recreated"
    PRUNED = "Pruned"
    OBJECTS_KEPT = "ObjectsKept"
    OBJECTS_LEFT = "ObjectsLeft"
    INVENTORY_RESTORED = "InventoryRestored"
    HOOK_STARTED = "HookStarted"
    HOOK_SUCCEEDED = "HookSucceeded"
    HOOKS_SKIPPED = "HooksSkipped"


class ApplyStage(enum.IntEnum):
    """The stages in which a Sync applies objects, in order, from CRDs to webhooks."""

    CRDS = 0
    NAMESPACES = 1
    POLICIES = 2
    RBAC = 3
    CONFIGURATION = 4
    WORKLOADS = 5
    CUSTOM = 6
    WEBHOOKS = 7


class ApplyMode(enum.StrEnum):
    """The value of the `gitops-ctl.dev/apply` annotation."""

    SHARED = ""
    """The default: take only fields that are unowned or were ours."""
    OVERRIDE = "Override"
    IF_NOT_PRESENT = "IfNotPresent"
    IGNORE = "Ignore"


@dataclass(frozen=True, slots=True)
class OwnerId:
    """Identifies the Sync that owns a managed object, by cluster UID, namespace, GitSource name and Sync name."""

    cluster: str
    namespace: str
    source: str
    sync: str
    label: str = field(init=False, compare=False, repr=False)
    """The value of the owner label: the first 32 hex digits of the SHA-256 of the owner ID."""
    _text: str = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "_text", f"{self.cluster}/{self.namespace}/{self.source}/{self.sync}")
        object.__setattr__(self, "label", hashlib.sha256(self._text.encode()).hexdigest()[:32])

    def __str__(self) -> str:
        return self._text

    @property
    def key(self) -> NamespacedName:
        return NamespacedName(self.namespace, self.sync)

    def format_annotation(self, identity: ObjectId) -> str:
        """Return the value of the owner annotation for one object."""
        return f"{self._text}:{identity.group}/{identity.kind}:{identity.namespace}/{identity.name}"

    @classmethod
    def parse_annotation(cls, annotation: str, *, identity: ObjectId) -> Self | None:
        """Parse an owner annotation. Return None if it is missing, malformed or names a different object."""
        owner, _, named = annotation.partition(":")
        parts = owner.split("/")
        if len(parts) != 4 or named != f"{identity.group}/{identity.kind}:{identity.namespace}/{identity.name}":
            return None
        return cls(*parts)


@dataclass(frozen=True, slots=True)
class ConsentAnnotation:
    """The value of an annotation that permits a risky change, and the commit that introduced it."""

    value: str
    commit: str


@dataclass(frozen=True, slots=True)
class FieldAuthorization:
    """The Git provenance of the fields of an object that authorize an action, by JSON pointer.

    `introduced` says who introduced each such field, and `void` why one does not count as an authorization.
    """

    introduced: Mapping[str, FieldOrigin] = field(default_factory=dict)
    void: Mapping[str, str] = field(default_factory=dict)

    def get_introducer(self, pointer: str) -> FieldOrigin | None:
        return self.introduced.get(pointer)

    def get_void_reason(self, pointer: str) -> str:
        return self.void.get(pointer, "")


@dataclass(frozen=True, slots=True)
class DesiredManifest:
    """One object as Git declares it.

    Attributes:
        manifest: the document without ownership metadata. It is shared with the document cache and must not be
            modified.
        digest: the declared digest, which changes whenever the body to send does.
        introduced: the annotations that record who introduced authorizing fields.
        consents: the consent annotations that have a known introducer, by name. Others are ignored.
        authorization: the provenance of its fields, for kinds whose rules need it.
        encrypted: the entries of a Secret for which `manifest` has a ciphertext.
        ignore_rules: the rules of `spec.ignoreFields` that select it.
        take_over_from: the managers in `spec.takeOverFrom`.
    """

    id: ObjectId
    gvk: GroupVersionKind
    manifest: JsonObject
    digest: str
    file: str
    line: int
    stage: ApplyStage
    owner: OwnerId
    introduced: Mapping[str, str] = field(default_factory=dict)
    depends_on: tuple[ObjectId, ...] = ()
    mode: ApplyMode = ApplyMode.SHARED
    consents: Mapping[str, ConsentAnnotation] = field(default_factory=dict)
    authorization: FieldAuthorization = field(default_factory=FieldAuthorization)
    encrypted: tuple[EncryptedValue, ...] = ()
    ignore_rules: tuple[JsonObject, ...] = ()
    take_over_from: tuple[str, ...] = ()

    @property
    def prune_disabled(self) -> bool:
        """True if the document disables pruning of the object."""
        return get_str(self.manifest, "metadata", "annotations", ANNOTATION_PRUNE) == PRUNE_DISABLED

    def build_body(self) -> dict[str, JsonValue]:
        """Build the apply body: the document with its namespace and ownership metadata."""
        metadata: dict[str, JsonValue] = {
            **get_object(self.manifest, "metadata"),
            "labels": {**get_object(self.manifest, "metadata", "labels"), LABEL_OWNER: self.owner.label},
            "annotations": {
                **get_object(self.manifest, "metadata", "annotations"),
                ANNOTATION_OWNER_ID: self.owner.format_annotation(self.id),
                **self.introduced,
            },
        }
        if self.id.namespace:
            metadata["namespace"] = self.id.namespace
        return {**self.manifest, "metadata": metadata}


@dataclass(frozen=True, slots=True)
class Hook:
    """An object that is applied only at a step of a hook run. `ttl_s` is its `spec.ttlSecondsAfterFinished`."""

    desired: DesiredManifest
    settings: HookSettings
    ttl_s: JsonValue = None

    @property
    def id(self) -> ObjectId:
        return self.desired.id


@dataclass(frozen=True, slots=True)
class HeldObject:
    """An object that is not applied, and the reason. `file` is empty if the cause is not a document."""

    id: ObjectId
    code: ErrorCode
    message: str
    file: str = ""
    line: int = 0
    reason: str = ""
    recreate_uid: str = ""
    consent: DueConsent | None = None

    @property
    def effective_reason(self) -> str:
        """The CamelCase reason why the object is not applied: `reason` if it is set, else that of the error code."""
        return self.reason or self.code.reason


@dataclass(frozen=True, slots=True)
class RenderGuard:
    """Limits the changes that Helm or Kustomize output may make, by the permissions of the authors of its files.

    Attributes:
        find_denial: returns why a verb is denied for a kind, or an empty string. Its third argument is True for a
            document that was not rendered.
        plain_names: the kind and name of each document under `spec.path`; None if the Sync renders a chart.
        holds_all: one held object holds all (`onDocumentError: HoldUnit`).
        unauthorized: by kind and name, why an object that decides about a write to a device may not change.
        undeletable: why an encrypted Secret that has left Git may not be pruned.
    """

    find_denial: Callable[[GroupKind, str, bool], str]
    plain_names: Collection[tuple[GroupKind, str]] | None = None
    holds_all: bool = False
    unauthorized: Mapping[tuple[GroupKind, str], str] = field(default_factory=dict)
    undeletable: Mapping[ObjectId, str] = field(default_factory=dict)


@dataclass(frozen=True)
class DesiredState:
    """Everything that one revision declares for one Sync.

    Attributes:
        held: objects held by a document error or an unmet condition. They are not in `objects`.
        hidden: objects whose file is ignored. Ignoring a file never prunes its objects.
        hidden_files: ignored files that may declare more objects than could be parsed.
        broken_files: unreadable files and their errors. The objects that came from them are held.
        complete: no document has an error. Pruning requires this.
        all_held: nothing may be applied (`onDocumentError: HoldUnit`).
        crds: the Sync's CRDs, by the kind that they define.
        unserved: objects whose kind has an unknown scope, so their IDs may change after the next discovery.
        guard: set if the objects come from a render. See `hold_unauthorized`.
        is_unrendered: the render failed, so the real objects may have any name.
        waves: the sync wave of each object and each held document; empty without `spec.syncWaves`.
        hooks: the hooks, once `split_hooks` has taken them out of `objects`.
        content: with hooks, a digest that changes whenever they have to run again.
    """

    objects: Mapping[ObjectId, DesiredManifest]
    held: tuple[HeldObject, ...] = ()
    hidden: frozenset[ObjectId] = frozenset()
    hidden_files: frozenset[str] = frozenset()
    broken_files: Mapping[str, HeldObject] = field(default_factory=dict)
    warnings: tuple[str, ...] = ()
    complete: bool = True
    all_held: bool = False
    crds: Mapping[GroupKind, ObjectId] = field(default_factory=dict)
    unserved: tuple[DesiredManifest, ...] = ()
    guard: RenderGuard | None = field(default=None, compare=False)
    is_unrendered: bool = False
    waves: Mapping[ObjectId, int] = field(default_factory=dict)
    hooks: Mapping[ObjectId, Hook] = field(default_factory=dict)
    content: str = ""

    @cached_property
    def declared_ids(self) -> frozenset[ObjectId]:
        """Every object ID that the Sync declares, including hooks, held objects and objects in ignored files."""
        return frozenset(self.objects).union(self.hooks) | {item.id for item in self.held} | self.hidden

    @cached_property
    def only_hidden(self) -> frozenset[ObjectId]:
        """The objects that only ignored files declare."""
        return self.hidden.difference(self.objects, self.hooks, (item.id for item in self.held))


@dataclass(frozen=True, slots=True)
class InventoryEntry:
    """The inventory's record of one object. An empty `uid` means that it may exist but was never observed.

    Attributes:
        prune_disabled: its latest document disabled pruning.
        prune_base: the inventory's size when its document was removed; zero unless the inventory has grown since.
        ignored: its latest document had mode `Ignore` or was in an ignored file, so it outlives the Sync.
        failed: it has a TTL and was observed to fail. This result outlives the object.
    """

    id: ObjectId
    version: str
    uid: str = ""
    declared: str = ""
    applied: str = ""
    file: str = ""
    prune_disabled: bool = False
    prune_base: int = 0
    ignored: bool = False
    failed: bool = False

    @property
    def gvk(self) -> GroupVersionKind:
        return GroupVersionKind(self.id.group, self.version, self.id.kind)


class HealthStatus(enum.StrEnum):
    """The six kstatus statuses."""

    IN_PROGRESS = "InProgress"
    FAILED = "Failed"
    CURRENT = "Current"
    TERMINATING = "Terminating"
    NOT_FOUND = "NotFound"
    UNKNOWN = "Unknown"


@dataclass(frozen=True, slots=True)
class ObjectHealth:
    """The health of one object. `transition` is a future status and the Unix time at which it takes effect."""

    status: HealthStatus
    message: str = ""
    transition: tuple[HealthStatus, float] | None = None

    def get_status(self, now_s: float) -> HealthStatus:
        """Return the status at a Unix time."""
        return self.transition[0] if self.transition is not None and now_s >= self.transition[1] else self.status


CURRENT = ObjectHealth(HealthStatus.CURRENT)


class Unobserved(enum.Enum):
    """Marks a live object whose state is unknown, as distinct from one that does not exist."""

    UNSEEN = "unseen"


UNSEEN = Unobserved.UNSEEN


@dataclass(frozen=True, slots=True)
class KeepMarker:
    """A label or annotation that tells another tool not to delete an object.

    Attributes:
        only_with_sync: it applies only when the whole Sync is deleted.
        needs_consent: it requires confirmation instead of forbidding the deletion.
    """

    text: str
    only_with_sync: bool = False
    needs_consent: bool = False


@dataclass(frozen=True, slots=True)
class ObjectLifecycle:
    """The metadata of a live object that affects its deletion.

    Attributes:
        controller: kind and name of its controlling owner, unless its document declared that owner.
        deleted_at_s: its deletionTimestamp as a Unix time.
    """

    controller: str = ""
    markers: tuple[KeepMarker, ...] = ()
    finalizers: tuple[str, ...] = ()
    deleted_at_s: float | None = None


PLAIN_LIFECYCLE = ObjectLifecycle()


@dataclass(frozen=True, slots=True)
class LiveView:
    """The cached summary of a live object.

    Attributes:
        digest: covers our `managedFields` entry and the live values of its fields; empty if there is no entry.
        owner: the raw value of the owner annotation.
        prune_disabled, propagation: from annotations that our field manager owns, and so come from Git.
        binds: for a binding, its ServiceAccount subjects as `namespace/name`.
        role: for a binding, the role that it refers to.
        former_tools: the field managers of Flux, Argo CD and Helm that own some of its fields.
        source: for a device configuration, whether its source is stored packed.
    """

    uid: str
    version: str
    digest: str
    owner: str = ""
    health: ObjectHealth = CURRENT
    terminating: bool = False
    prune_disabled: bool = False
    propagation: str = ""
    binds: tuple[str, ...] = ()
    role: ObjectId | None = None
    lifecycle: ObjectLifecycle = PLAIN_LIFECYCLE
    former_tools: tuple[str, ...] = ()
    source: StoredSource = PLAIN


LiveObservation = LiveView | Unobserved | None
"""The observed state of an object: its view, UNSEEN if unknown, or None if it does not exist."""


class ApplyReason(enum.StrEnum):
    """The reason why an object is applied."""

    NEW = "new"
    CHANGED = "changed"
    MISSING = "missing"
    REPLACED = "replaced"
    DRIFTED = "drifted"


@dataclass(frozen=True, slots=True)
class ApplyAction:
    """A planned apply of one object.

    Attributes:
        was_ours: every declared field was ours before, so a conflict is drift and may be forced.
        read_first: the live state is unknown, so read the object before the first apply.
        known_uid: the UID at the last apply; empty before the first.
        source: how the source of the live object is stored; None if that is unknown.
    """

    desired: DesiredManifest
    reason: ApplyReason
    was_ours: bool = False
    read_first: bool = False
    known_uid: str = ""
    source: StoredSource | None = PLAIN

    @property
    def id(self) -> ObjectId:
        return self.desired.id


@dataclass(frozen=True, slots=True, order=True)
class Recreation:
    """A recreated object. `uid` is that of the deleted object and `commit` is that of the consent."""

    id: ObjectId
    uid: str
    commit: str


@dataclass(frozen=True, slots=True)
class ApplyResult:
    """The result of one apply: a view, a hold, or neither if the object exists and was left unmanaged.

    Attributes:
        took_from: the managers whose fields were taken by force.
        recreated: the UID of the object that was deleted, with consent, to create this one.
        retry: the hold may clear soon without intervention.
        transient: the server was unreachable.
        only_ignored: no value changed, because only ignored fields differed.
    """

    action: ApplyAction
    view: LiveView | None = None
    held: HeldObject | None = None
    took_from: tuple[str, ...] = ()
    recreated: str = ""
    retry: bool = False
    transient: bool = False
    only_ignored: bool = False

    @property
    def id(self) -> ObjectId:
        return self.action.desired.id
