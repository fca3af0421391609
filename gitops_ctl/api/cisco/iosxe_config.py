"""The IOSXEConfig kind: the resolved Network as Code configuration of one IOS-XE device."""

from collections.abc import Mapping
from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, TransitionRule
from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_CLI_BLOCKS,
    MAX_FOREIGN_ENTRIES,
    MAX_SECRET_REFS,
    CliBlockName,
    ConsentType,
    IOSXEConfigStatus,
    PathText,
)
from gitops_ctl.api.cisco.network_checks import NetworkChecks
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind
from gitops_ctl.api.fields import ATOMIC, IMMUTABLE, DataKey, DnsName, KeyedList, ObjectMeta, ShortText, SyncInterval
from gitops_ctl.api.names import ANNOTATION_ALLOW_MANAGEMENT_CHANGE, ANNOTATION_ALLOW_MASS_REMOVAL, CONFIG_GROUP
from gitops_ctl.core.json_value import JsonValue

MAX_CLI_BLOCK_LENGTH: Final = 60_000
"""The limit of the device's `config-ios-cli-rpc`."""

MAX_REMOVALS: Final = 64

ANNOTATION_EARLIER_DATA: Final = f"{CONFIG_GROUP}/earlier-data"
"""The data that a resolved file had while its device was only compared. The resolver keeps it."""

CONFIG_SECRET_TYPE: Final = f"{CONFIG_GROUP}/secret"
"""The only type of Secret that `secretRefs` may name. A Secret's type is immutable, so no existing Secret can acquire it."""

CONSENT_ANNOTATION_BY_TYPE: Final[Mapping[ConsentType, str]] = {
    "MassRemoval": ANNOTATION_ALLOW_MASS_REMOVAL,
    "ManagementChange": ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
}


DriftPolicy = Literal["revert", "report", "pause"]
DevicePlatform = Literal["C9000", "C8000V", "ISR"]


class DeviceRef(Model):
    """Reference to a CiscoDevice in the same namespace."""

    name: DnsName
    """Name of the CiscoDevice."""


class ConfiguredDevice(DeviceRef):
    """Reference to a CiscoDevice in the same namespace."""

    replacement: Annotated[int, Field(ge=1, le=2**31 - 1)] | None = None
    """How often the hardware was replaced. A new number needs a new object, which knows nothing of the old hardware."""


class ConfigSource(Model):
    """The desired configuration."""

    inline: Annotated[Mapping[str, object], ATOMIC]
    """The device's resolved `configuration` mapping, with the keys of the Network as Code data model.

    With packed storage, the cluster has it encoded under the single key `$packed`.
    """


class Removal(Model):
    """Values that Git does not own, and that the device is to lose."""

    commit: ShortText | None = None
    """A commit whose data had the values."""
    inline: Annotated[Mapping[str, object], ATOMIC]
    """That part of the earlier data, without secrets. What `source.inline` lacks is removed, if the device has it as here."""
    foreign_entries: Annotated[tuple[ShortText, ...], Field(max_length=MAX_FOREIGN_ENTRIES)] | None = None
    """Entries of declared lists, as `status.foreign.ids` names them. One that has changed since is not removed."""


class ModelSource(Model):
    """Origin of the resolved configuration."""

    format: Literal["netascode-iosxe"] = "netascode-iosxe"
    """Data model that the configuration follows."""
    model_version: ShortText | None = None
    """Version of the upstream Network as Code module that the data was written for."""
    resolved: Literal[True] = True
    """Groups, templates, variables and defaults are already expanded; the controller expands nothing."""
    exporter: ShortText | None = None
    """Name of the tool that resolved the data."""
    digest: ShortText | None = None
    """Digest of the resolved configuration, Secret references and CLI blocks, as computed by the exporter."""


class YangProfile(Model):
    """The release and platform that `check` assumes. The worker uses what the device announces."""

    release: Annotated[str, Field(max_length=16, pattern=patterns.RELEASE)] | None = None
    """IOS-XE release, such as "17.12" or "17.12.4". Without it, a key of any known release is accepted."""
    platform: DevicePlatform | None = None
    """Catalyst 9000, Catalyst 8000V, or ISR 1000 and 4000. Without it, a key of any platform is accepted."""
    extra_nodes: Annotated[list[ShortText], Field(max_length=512)] | None = None
    """YANG nodes, as `parent/name`, that the device has beyond the model of its release. The worker writes them too."""


class ConfigSecretRef(Model):
    """A configuration value taken from a Secret of type `config.cisco.vk/secret` in the same namespace."""

    pointer: Annotated[str, Field(min_length=1, max_length=512, pattern=patterns.POINTER)]
    """JSON pointer to the value in `source.inline`."""
    name: DnsName
    """Name of the Secret."""
    key: DataKey
    """Key in the Secret that holds the value."""


class CliBlock(Model):
    """CLI text that is sent once per content and never compared with the device."""

    name: CliBlockName
    """Name of the block, unique in this object."""
    content: Annotated[str, Field(min_length=1, max_length=MAX_CLI_BLOCK_LENGTH)]
    """CLI commands to send. Changing the content sends the block again."""


class IOSXEConfigSpec(Model):
    """Desired configuration of a device, and how it is enforced."""

    device_ref: Annotated[ConfiguredDevice, IMMUTABLE]
    """The CiscoDevice that provides the address, host key and credentials. Immutable."""
    source: ConfigSource
    model_source: ModelSource | None = None
    yang_profile: YangProfile | None = None
    drift_policy: DriftPolicy = "report"
    """`revert` applies the configuration and repairs drift, `report` only reads, `pause` does not connect."""
    drift_detect_interval: SyncInterval = "5m"
    """Interval between comparisons with the device."""
    confirm_timeout_seconds: Annotated[int, Field(ge=120, le=3600)] = 120
    """The device rolls back a commit that is not confirmed within this time, plus the time of the checks."""
    checks: NetworkChecks | None = None
    write_startup: bool = True
    """Save the running configuration after a confirmed write."""
    accept_unverified: Annotated[tuple[PathText, ...], Field(max_length=256)] = ()
    """Keys whose values the device is known not to show after a write, as the status names them."""
    secret_refs: Annotated[tuple[ConfigSecretRef, ...], Field(max_length=MAX_SECRET_REFS), KeyedList("pointer")] = ()
    """Configuration values that the worker reads from Secrets."""
    cli: Annotated[tuple[CliBlock, ...], Field(max_length=MAX_CLI_BLOCKS), KeyedList("name")] = ()
    """CLI blocks, sent in this order after the modelled configuration."""
    removals: Annotated[tuple[Removal, ...], Field(max_length=MAX_REMOVALS)] | None = None
    """What `commit --deleted-values remove` or `nac remove-foreign` chose to remove. Each item is carried out once."""

    # The Sync recognizes the words "cannot change", and then makes the object anew if a consent names it.
    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule(
            "(has(self.deviceRef.replacement) ? self.deviceRef.replacement : 0) == "
            "(has(oldSelf.deviceRef.replacement) ? oldSelf.deviceRef.replacement : 0)",
            "deviceRef.replacement cannot change in place",
        ),
    )

    def to_digested(self) -> dict[str, JsonValue]:
        # Up to 0.6.0, the CRD filled in this mode. Stored objects keep it, and signed consents name that digest.
        if self.checks is not None and self.checks.mode is None:
            return self.model_copy(update={"checks": self.checks.model_copy(update={"mode": "report"})}).to_dict()
        return self.to_dict()


class IOSXEConfig(Model):
    """Configuration of one IOS-XE device. Deleting the object leaves the device as it is."""

    api_version: Literal["config.cisco.vk/v1alpha1"]
    kind: Literal["IOSXEConfig"]
    metadata: ObjectMeta
    spec: IOSXEConfigSpec
    status: Annotated[IOSXEConfigStatus, ATOMIC] = IOSXEConfigStatus.build_default()

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule("!has(oldSelf.status) || has(self.status)", "the status must not be removed"),
    )
    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="IOSXEConfig",
        plural="iosxeconfigs",
        short_names=("iosxecfg",),
        group=CONFIG_GROUP,
        guarding_fields=("checks",),
        columns=(
            Column("Device", ".spec.deviceRef.name"),
            Column("Policy", ".spec.driftPolicy"),
            Column("Drift", ".status.drift.total", "integer"),
            Column("Checked", ".status.lastDeviceCheck", "date"),
            AGE,
            Column("Phase", ".status.phase", priority=1),
            Column("Grant", ".status.grant.reason", priority=1, description="Why the manager permits a write, or not"),
            Column("Commit", ".status.lastAppliedCommit", priority=1),
            Column("Mode", ".status.transactionMode", priority=1),
        ),
    )
