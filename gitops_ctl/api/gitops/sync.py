"""The Sync kind: a directory of a GitSource, applied as one ServiceAccount."""

import re
from typing import Annotated, ClassVar, Literal

from pydantic import AfterValidator, Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, rule
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind, condition_column
from gitops_ctl.api.fields import (
    UNIQUE,
    CommitId,
    Conditions,
    Count,
    CustomKindName,
    Delay,
    Digest,
    DirectoryPath,
    DnsLabel,
    DnsName,
    DueConsent,
    Generation,
    GroupName,
    LongText,
    ObjectMeta,
    ObjectName,
    SecretKeyRef,
    SecretRef,
    ShortText,
    SyncInterval,
    Timeout,
    Timestamp,
    Uid,
)
from gitops_ctl.api.gitops.hook_run import HookRun
from gitops_ctl.api.gitops.render import Render
from gitops_ctl.api.gitops.sync_controls import (
    KIND_CASE_MESSAGE,
    KIND_CASE_RULE,
    IgnoreRule,
    ManagerNames,
    SyncStage,
    SyncWindow,
)

_MAX_AT_ONCE = 10_000
MAX_LISTED_OBJECTS = 50
"""Maximum number of held, drifted or recreated objects that a status lists. The counts have the totals."""

Expression = Annotated[str, Field(min_length=1, max_length=1024)]


class SourceRef(Model):
    """Reference to a GitSource in the same namespace."""

    name: DnsName
    """Name of the GitSource."""


def _require_device_share(value: int | str) -> int | str:
    if not (1 <= value <= _MAX_AT_ONCE if isinstance(value, int) else re.fullmatch(patterns.DEVICE_SHARE, value)):
        raise ValueError(f"must be a number from 1 to {_MAX_AT_ONCE}, or a share from 1% to 100%")
    return value


DeviceShare = Annotated[
    int | str,
    AfterValidator(_require_device_share),
    Field(json_schema_extra={"minimum": 1, "maximum": _MAX_AT_ONCE, "pattern": patterns.DEVICE_SHARE}),
]


class Prune(Model):
    """Settings for deleting objects that were removed from Git."""

    enabled: bool = False
    """Delete objects that were removed from Git. If false, they stay and are counted as kept."""
    max_percent: Annotated[int, Field(ge=0, le=100)] = 25
    """Largest percentage of the inventory that may be pruned without a consent.

    Applies when more than five objects would be pruned.
    """
    allow_empty: bool = False
    """Allow an empty set of manifests to prune everything without a consent."""
    delay: Delay | None = None
    """Time to wait before pruning, so that a mistaken commit can be reverted. Defaults to no delay."""
    skip_safeguards: Annotated[
        tuple[Literal["DataLoss", "InUse", "ForeignKeepMarks"], ...], Field(max_length=3), UNIQUE
    ] = ()
    """Safeguards to turn off.

    `DataLoss` requires a consent to prune volumes and CRDs that have objects, `InUse` keeps objects that are in use,
    and `ForeignKeepMarks` honors the keep annotations of other tools.
    """


class HealthCheck(Model):
    """An object to wait for, or CEL expressions that define health for a kind."""

    group: GroupName = ""
    """API group of the object. Empty for the core group."""
    kind: CustomKindName
    """Kind of the object."""
    namespace: DnsLabel | None = None
    """Namespace of the object."""
    name: Annotated[str, Field(min_length=1, max_length=253)] | None = None
    """Name of the object to wait for. If omitted, the expressions apply to every object of the kind."""
    in_progress: Expression | None = None
    """CEL expression over `object` that is true while it is progressing. Evaluated first."""
    failed: Expression | None = None
    """CEL expression over `object` that is true if it has failed. Evaluated second."""
    current: Expression | None = None
    """CEL expression over `object` that is true if it is healthy. Evaluated last."""

    @rule("has(self.name) || has(self.current)", message="give a name, or the expression current, or both")
    def _has_name_or_current(self) -> bool:
        return self.name is not None or self.current is not None

    @rule(
        "has(self.current) || !(has(self.inProgress) || has(self.failed))",
        message="inProgress and failed need the expression current beside them",
    )
    def _expressions_are_complete(self) -> bool:
        return self.current is not None or (self.in_progress is None and self.failed is None)

    @rule(KIND_CASE_RULE, message=KIND_CASE_MESSAGE)
    def _has_a_possible_kind(self) -> bool:
        return self.kind[0].isupper() or "." in self.group


class Decryption(Model):
    """The keys for Secrets that SOPS encrypted for age recipients."""

    secret_ref: SecretRef
    """Secret whose values hold age identities. It is read from the manager's cluster, as the Sync's ServiceAccount."""


class SyncSpec(Model):
    """The manifests to apply and how to apply them."""

    source_ref: SourceRef
    """The GitSource that provides the manifests."""
    path: DirectoryPath = ""
    """Directory of the manifests, relative to the repository root. Empty for the root."""
    target_namespace: DnsLabel | None = None
    """Default namespace for namespaced manifests that do not set one."""
    render: Render | None = None
    """Build the manifests with Kustomize or Helm. If omitted, the files under `path` are applied as they are."""
    decryption: Decryption | None = None
    """Decrypt Secrets that are encrypted with SOPS. If omitted, they are held."""
    service_account_name: DnsName
    """ServiceAccount in the same namespace that is impersonated for every apply, prune and Secret read."""
    kube_config_secret_ref: SecretKeyRef | None = None
    """Secret with the kubeconfig of a remote cluster to apply to. The ServiceAccount is then one in that cluster."""
    interval: SyncInterval = "10m"
    """Interval between full resyncs. New commits and drift are handled immediately."""
    prune: Prune = Prune.build_default()
    """Settings for deleting objects that were removed from Git."""
    deletion_policy: Literal["Orphan", "Delete"] = "Orphan"
    """Whether the managed objects are kept (`Orphan`) or deleted (`Delete`) when the Sync is deleted."""
    drift: Literal["Correct", "Report"] = "Correct"
    """Whether changes made outside Git are reverted (`Correct`) or only reported (`Report`)."""
    ignore_fields: Annotated[tuple[IgnoreRule, ...], Field(max_length=64)] = ()
    """Fields that Git sets only when it creates the object. Later changes are not drift."""
    take_over_from: ManagerNames = ()
    """Field managers of the tool that applied these objects before, such as `kustomize-controller`.

    Conflicts with them are forced, and what only they declared is removed, except from Pod templates.
    """
    sync_waves: bool | None = None
    """Order objects by `argocd.argoproj.io/sync-wave`. A wave waits until the earlier ones are healthy."""
    windows: Annotated[tuple[SyncWindow, ...], Field(max_length=32)] = ()
    """Periods that allow or deny changes. While closed, the Sync does not apply, prune or repair drift."""
    stages: Annotated[tuple[SyncStage, ...], Field(max_length=16)] = ()
    """The order in which its devices get a change, and the windows of each. Devices that none selects come last."""
    devices_at_once: DeviceShare | None = None
    """How many of its devices are configured at the same time: a number, or a share such as `25%`.

    A fleet policy that an administrator wrote stays the upper bound. If omitted, the fleet policy alone decides.
    """
    on_document_error: Literal["HoldObject", "HoldUnit"] = "HoldObject"
    """Whether an invalid manifest holds only its own object (`HoldObject`) or the whole Sync (`HoldUnit`)."""
    dry_run: bool = False
    """Validate each stage with a server-side dry run before applying it."""
    depends_on: Annotated[tuple[DnsName, ...], Field(max_length=32), UNIQUE] = ()
    """Syncs in the same namespace that must first be Ready at their latest revision."""
    wait: bool = False
    """Report Ready only when every object is healthy, apart from this Sync and the Syncs that depend on it."""
    timeout: Timeout = "5m"
    """Time that objects may take to become healthy, and that each hook may take to finish."""
    health_checks: Annotated[tuple[HealthCheck, ...], Field(max_length=64)] = ()
    """Objects to wait for, and custom health rules."""
    suspend: bool = False
    """Stop applying, pruning and repairing drift, and hold every write to its devices, controllers and machines."""

    @rule(
        "!has(self.stages) || self.stages.all(a, self.stages.exists_one(b, b.name == a.name))",
        message="each stage needs a name of its own",
    )
    def _names_each_stage_once(self) -> bool:
        return len({stage.name for stage in self.stages}) == len(self.stages)


class SyncCounts(Model):
    """Object counts as of the last completed reconcile."""

    objects: Count = 0
    """Number of objects declared in Git."""
    applied: Count = 0
    """Number of objects that match Git."""
    held: Count = 0
    """Number of objects that are held. See `status.held`."""
    drifted: Count = 0
    """Number of objects that have drifted. See `status.drift`."""
    unhealthy: Count = 0
    """Number of objects that are not healthy, or not yet."""
    kept: Count = 0
    """Number of objects that were removed from Git but are kept, deliberately or because they are in use."""
    terminating: Count = 0
    """Number of pruned objects that are still terminating."""


class InventoryRef(Model):
    """The Inventory objects of the Sync, named `<name>-0`, `<name>-1` and so on."""

    name: DnsName
    """Name prefix of the Inventory objects."""
    shards: Count = 0
    """Number of Inventory objects."""
    entries: Count = 0
    """Total number of entries."""


class HeldObject(Model):
    """An object that the Sync leaves unchanged because of a problem or a missing consent."""

    object: ObjectName
    """The object, as `<Kind>.<group>/<namespace>/<name>`."""
    reason: Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.KIND)]
    """CamelCase reason for the hold."""
    message: LongText = ""
    """Human-readable explanation of the hold."""
    file: Annotated[str, Field(max_length=4096)] = ""
    """Path of the file that declares the object."""
    line: Count = 0
    """Line in that file, or 0 if unknown."""
    since: Timestamp
    """Time since which the object has been held."""
    recreate_uid: Uid | None = None
    """With the reason `RecreateRequired`: the value for the annotation `gitops-ctl.dev/recreate`."""
    consent: DueConsent | None = None
    """The consent that would release it. `status.verdict.consents` repeats it."""


class KeptObject(Model):
    """An object that was removed from Git but is kept in the cluster."""

    object: ObjectName
    """The object, as in `held`."""
    message: LongText = ""
    """Why it is kept."""


class DriftedObject(Model):
    """An object whose live state differs from what was applied."""

    object: ObjectName
    """The object, as `<Kind>.<group>/<namespace>/<name>`."""
    change: Literal["Missing", "Changed"]
    """Whether the object was deleted or modified."""
    pointers: Annotated[tuple[Annotated[str, Field(max_length=512)], ...], Field(max_length=20)] = ()
    """JSON pointers to the declared fields that differ. Values are never shown."""
    more: Count = 0
    """Number of differing fields not listed in `pointers`."""
    manager: ShortText = ""
    """Field manager that wrote last, if known."""
    since: Timestamp
    """Time at which the drift was first detected."""


class LastPrune(Model):
    """The last completed prune. A consent for that set of objects cannot be used again."""

    digest: Digest
    """Digest of the set of pruned objects, as used in the `allow-prune` annotation."""
    count: Count
    """Number of pruned objects."""
    at: Timestamp
    """Time of the prune."""
    consent_commit: CommitId | None = None
    """Commit that introduced the consent, if one was required."""


class RecreatedObject(Model):
    """An object that was deleted and recreated under a signed consent, which cannot be used again."""

    object: ObjectName
    """The object, as `<Kind>.<group>/<namespace>/<name>`."""
    uid: Uid
    """UID of the deleted object, as given in the `recreate` annotation."""
    consent_commit: CommitId
    """Commit that introduced the consent."""
    at: Timestamp
    """Time at which the object was recreated."""


class SyncStatus(Model):
    """Result of the last reconcile."""

    observed_generation: Generation = 0
    """Generation of the spec that this status describes."""
    last_handled_reconcile_at: ShortText | None = None
    """Last value of the `gitops-ctl.dev/requested-at` annotation that was handled."""
    last_attempted_revision: CommitId | None = None
    """The last commit that the Sync tried to apply."""
    last_applied_revision: CommitId | None = None
    """The last commit that was applied completely, with no object held."""
    counts: SyncCounts = SyncCounts.build_default()
    inventory: InventoryRef | None = None
    held: Annotated[tuple[HeldObject, ...], Field(max_length=MAX_LISTED_OBJECTS)] = ()
    """The first 50 held objects. `counts.held` has the total."""
    drift: Annotated[tuple[DriftedObject, ...], Field(max_length=MAX_LISTED_OBJECTS)] = ()
    """The first 50 drifted objects. `counts.drifted` has the total."""
    kept: Annotated[tuple[KeptObject, ...], Field(max_length=MAX_LISTED_OBJECTS)] = ()
    """The first objects that a prune keeps intentionally."""
    blocked_prune_digest: Digest | None = None
    """While a prune needs a consent: the value for the annotation `gitops-ctl.dev/allow-prune`."""
    last_prune: LastPrune | None = None
    hooks: HookRun | None = None
    recreated: Annotated[tuple[RecreatedObject, ...], Field(max_length=MAX_LISTED_OBJECTS)] = ()
    """The last 50 recreated objects, newest first."""
    conditions: Conditions = ()
    """Current conditions of the object."""


class Sync(Model):
    """Keeps a cluster in sync with a directory of a verified GitSource."""

    api_version: Literal["gitops-ctl.dev/v1alpha1"]
    kind: Literal["Sync"]
    metadata: ObjectMeta
    spec: SyncSpec
    status: SyncStatus = SyncStatus.build_default()

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="Sync",
        plural="syncs",
        short_names=("gsync",),
        guarding_fields=("windows", "stages"),
        columns=(
            Column("Revision", ".status.lastAppliedRevision", description="Last commit that was fully applied"),
            condition_column("Since", "Ready", "lastTransitionTime"),
            AGE,
            Column("Source", ".spec.sourceRef.name", priority=1),
            Column("Path", ".spec.path", priority=1),
            Column("Objects", ".status.counts.objects", "integer", priority=1),
            Column("Held", ".status.counts.held", "integer", priority=1),
            Column("Drifted", ".status.counts.drifted", "integer", priority=1),
            Column("Suspended", ".spec.suspend", "boolean", priority=1),
        ),
    )

    @rule(
        "!has(self.spec.dependsOn) || !self.spec.dependsOn.exists(name, name == self.metadata.name)",
        message="a Sync must not depend on itself",
    )
    def _depends_on_others_only(self) -> bool:
        return self.metadata.name not in self.spec.depends_on
