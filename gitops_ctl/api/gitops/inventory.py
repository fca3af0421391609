"""The Inventory kind: a list of every object that a Sync may have in its cluster, split into shards.

It has no status, because the manager is its only writer and every write changes the inventory itself.
"""

from typing import Annotated, ClassVar, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind
from gitops_ctl.api.fields import Count, CustomKindName, DnsName, GroupName, ObjectMeta
from gitops_ctl.api.gitops.hook_run import HookRun

MAX_ENTRIES = 2000
"""Maximum number of entries in one shard."""

MAX_BYTES = 512 * 1024
"""Maximum size of one shard as canonical JSON."""

_Uid = Annotated[str, Field(max_length=64, pattern=patterns.OPTIONAL_UID)]
_EntryDigest = Annotated[str, Field(max_length=71, pattern=patterns.OPTIONAL_DIGEST)]


class InventoryOwner(Model):
    """The Sync that owns the listed objects."""

    sync: DnsName
    """Name of the Sync, in the namespace of the Inventory."""
    uid: Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.UID)]
    """UID of the Sync."""
    id: Annotated[str, Field(min_length=1, max_length=700)]
    """Owner ID, in the form `<UID of kube-system>/<namespace>/<GitSource>/<Sync>`."""


class InventoryEntry(Model):
    """An object that the Sync may have created."""

    group: GroupName = ""
    """API group of the object. Empty for the core group."""
    version: Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.LABEL)]
    """API version of the object."""
    kind: CustomKindName
    """Kind of the object."""
    namespace: Annotated[str, Field(max_length=63, pattern=patterns.OPTIONAL_LABEL)] = ""
    """Namespace of the object. Empty for cluster-scoped objects."""
    name: Annotated[str, Field(min_length=1, max_length=253)]
    """Name of the object."""
    uid: _Uid = ""
    """UID of the object. Empty until the object has been observed."""
    declared_digest: _EntryDigest = ""
    """Digest of the manifest in Git. For a hook, it identifies the step that applied it."""
    applied_digest: _EntryDigest = ""
    """Digest of the live values of the declared fields, as the API server returned them."""
    prune_disabled: bool | None = None
    """True if the last applied manifest excluded the object from pruning."""
    prune_base: Count | None = None
    """Size of the inventory when the manifest was removed, if it has grown since.

    `prune.maxPercent` is measured against this number.
    """
    ignored: bool | None = None
    """True if the latest manifest had apply mode `Ignore` or was in an ignored file.

    The object is kept when the Sync is deleted.
    """
    failed: bool | None = None
    """True if the object has `ttlSecondsAfterFinished` and failed.

    It still counts as failed after Kubernetes deletes it.
    """
    file: Annotated[str, Field(max_length=4096)] | None = None
    """Path of the file that declares the object."""
    line: Count | None = None
    """Line of the manifest in that file. Not written by this release."""


class InventorySpec(Model):
    """One shard of a Sync's inventory."""

    owner: InventoryOwner
    shard: Annotated[int, Field(ge=0, le=9999)] = 0
    """Index of this shard, from 0."""
    entries: Annotated[tuple[InventoryEntry, ...], Field(max_length=MAX_ENTRIES)] = ()
    """The objects in this shard."""
    hooks: HookRun | None = None
    """The latest run of the Sync's hooks. Only in shard 0."""


class Inventory(Model):
    """A list of the objects that a Sync may have in its cluster. Only the manager writes it."""

    api_version: Literal["gitops-ctl.dev/v1alpha1"]
    kind: Literal["Inventory"]
    metadata: ObjectMeta
    spec: InventorySpec

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="Inventory",
        plural="inventories",
        columns=(
            Column("Sync", ".spec.owner.sync"),
            Column("Shard", ".spec.shard", "integer"),
            AGE,
        ),
        has_status=False,
        has_defaults=False,
    )
