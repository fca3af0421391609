"""Maintenance of a Talos cluster: what a TalosCluster requests, and what its status records of it."""

from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model
from gitops_ctl.api.fields import UNIQUE, Count, Digest, DnsLabel, DnsName, KeyedList, Uid
from gitops_ctl.api.talos.fields import Message, ObjectIdText, Role
from gitops_ctl.api.talos.limits import (
    DEFAULT_MIN_READY_SECONDS,
    MAX_ADDED_SETTINGS,
    MAX_EARLIER_LENGTH,
    MAX_PATCH_MACHINES,
    MAX_PATCHES,
)


class MachineConfigPatch(Model):
    """A strategic merge patch for the configuration of some machines."""

    name: DnsLabel
    """Name of the patch, for messages."""
    patch: Annotated[str, Field(min_length=1, max_length=256 * 1024)]
    """One or more YAML documents, as for `talosctl patch machineconfig`. It must not contain secrets."""
    roles: Annotated[tuple[Role, ...], Field(max_length=2), UNIQUE] = ()
    """Machine roles that the patch applies to. Empty means all roles."""
    machines: Annotated[tuple[DnsName, ...], Field(max_length=MAX_PATCH_MACHINES), UNIQUE] = ()
    """Names of the TalosMachines that the patch applies to. Empty means all machines."""


class MachineConfigRollout(Model):
    """Patches that are rolled out one machine at a time. Each signed change or removal of this field starts one rollout."""

    patches: Annotated[tuple[MachineConfigPatch, ...], Field(max_length=MAX_PATCHES), KeyedList("name")] = ()
    """The patches, applied in order to the active configuration, before the TalosConfigPatches. What earlier patches added and these lack is removed."""
    reboot: Literal["ifNeeded", "always", "never"] = "ifNeeded"
    """When a machine whose configuration changes is rebooted. `never` refuses a change that needs a reboot."""
    drain: bool = True
    """Cordon a Node and evict its Pods before its machine reboots."""
    drain_timeout_seconds: Annotated[int, Field(ge=1, le=86_400)] | None = None
    """How long the Pods of a Node may take to leave it before the rollout pauses. Defaults to 300."""
    min_ready_seconds: Annotated[int, Field(ge=0, le=1200)] = DEFAULT_MIN_READY_SECONDS
    """How long a changed machine must stay healthy before the next one starts."""
    rerun: Count = 0
    """Increase this counter to roll the same patches out again, such as after a change by hand."""


class KubernetesVersion(Model):
    """The version of Kubernetes. Each signed change of this field starts one upgrade."""

    version: Annotated[str, Field(min_length=1, max_length=16, pattern=patterns.KUBERNETES_VERSION)]
    """Release to upgrade to, such as `1.36.3`: in the minor version that runs, or in the next one."""
    rerun: Count = 0
    """Increase this counter to run the same upgrade again, such as for a machine that was on hold."""


class MaintenanceRecord(Model):
    """The last request of one kind that started an operation. It cannot start another one."""

    kind: Literal["config", "kubernetes"]
    """Kind of the operation."""
    commit: ObjectIdText
    """Commit that introduced the request."""
    other_commits: Annotated[tuple[ObjectIdText, ...], Field(max_length=MAX_PATCHES)] = ()
    """Commits that introduced the other parts of a rollout with TalosConfigPatches."""
    digest: Digest
    """Hash of the request."""
    operation_uid: Annotated[Uid, Field(alias="operationUID")]
    """UID of the TalosOperation."""
    succeeded: bool = False
    """True if the operation succeeded."""
    machines: Annotated[tuple[DnsName, ...], Field(max_length=MAX_PATCH_MACHINES)] | None = None
    """The TalosMachines that have the patches. Any other gets them in an operation of its own, unless it is on hold."""
    inherited_removal: Annotated[str, Field(max_length=64)] | None = None
    """The commit that had removed a patch before the upgrade from 0.5.0 or earlier. It starts no rollout. Empty if there is none."""
    has_overwritten: bool | None = None
    """True once `added[].overwritten` covers the patches. Releases up to 0.6.0 did not record it."""


class AddedSetting(Model):
    """A value, a list item, or a mapping or list as such, that a machine had only once a patch was rolled out."""

    id: Annotated[str, Field(min_length=1, max_length=64)]
    """Hash of its place and value."""
    name: Annotated[str, Field(max_length=200)] = ""
    """Its place in the configuration. Empty for a mapping or list as such."""


class OverwrittenSetting(Model):
    """A value of a machine that a patch has replaced or deleted."""

    id: Annotated[str, Field(min_length=1, max_length=64)]
    """Hash of its place and the patch's value, or `deleted-` and a hash of its name."""
    name: Annotated[str, Field(max_length=200)]
    """Its place in the configuration."""
    place: Annotated[str, Field(min_length=1, max_length=64)]
    """Hash of the place that the patch sets or deletes."""
    earlier: Annotated[str, Field(max_length=MAX_EARLIER_LENGTH)] | None = None
    """The machine's own value, as YAML. Omitted if it may be secret, was deleted, or is not known."""


class AddedSettings(Model):
    """What patches have added to some machines. A rollout removes those settings that its patches lack."""

    machines: Annotated[tuple[DnsName, ...], Field(max_length=2 * MAX_PATCH_MACHINES)]
    """Names of the TalosMachines."""
    settings: Annotated[tuple[AddedSetting, ...], Field(max_length=2 * MAX_ADDED_SETTINGS)]
    """The settings. During a rollout, they include those that a machine is about to get or to lose."""
    overwritten: Annotated[tuple[OverwrittenSetting, ...], Field(max_length=2 * MAX_ADDED_SETTINGS)] | None = None
    """The values that patches have replaced. A rollout restores those that its patches no longer set."""


class PreparedMachine(Model):
    """A machine that may have a change staged, or its Node cordoned, for a reboot."""

    name: DnsName
    """Name of the TalosMachine, which may have been deleted since."""
    address: Annotated[str, Field(min_length=1, max_length=261)]
    """Address of its Talos API."""
    endpoint: Annotated[str, Field(min_length=1, max_length=261)] | None = None
    """The control plane that proxies calls to it."""
    node_name: DnsName
    """Name of its Node."""
    role: Role
    """Role of the machine."""
    operation_uid: Annotated[Uid, Field(alias="operationUID")]
    """UID of the TalosOperation that prepared it."""
    hash_staged: Digest | None = None
    """Hash of the staged configuration. Omitted once the machine has accepted its reboot."""
    problem: Message | None = None
    """What is left although no operation needs it, and why the worker cannot take it back yet."""


class ConfirmedRevision(Model):
    """The last accepted commit in which the manager found an operation's change.

    While the GitSource has accepted another commit, the worker changes no machine and evicts no Pod.
    """

    source_namespace: DnsLabel
    """Namespace of the GitSource."""
    source_name: DnsName
    """Name of the GitSource."""
    revision: ObjectIdText
    """ID of the commit."""
