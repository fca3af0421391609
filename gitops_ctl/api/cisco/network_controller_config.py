"""The NetworkControllerConfig kind: resolved Network as Code intent for one NetworkController."""

from collections.abc import Mapping
from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, rule
from gitops_ctl.api.cisco.device import AlwaysTrue
from gitops_ctl.api.cisco.network_controller import (
    ConfigMapKeyRef,
    Duration,
    LetterLabel,
    ModelFormat,
    SectionName,
    VersionName,
)
from gitops_ctl.api.cisco.network_controller_config_status import MAX_SECTIONS, NetworkControllerConfigStatus
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind
from gitops_ctl.api.fields import (
    ATOMIC,
    IMMUTABLE,
    UNIQUE,
    Digest,
    DnsName,
    KeyedList,
    ObjectMeta,
    ShortText,
    duration_within,
)
from gitops_ctl.api.names import CONFIG_GROUP

CLEANUP_FINALIZER: Final = f"{CONFIG_GROUP}/remote-cleanup"
"""Keeps a deleted config until the worker reports `RemoteCleanup=True`. Only the manager adds and removes it."""

RetentionPolicy = Literal["Retain", "Delete"]


class ControllerRef(Model):
    """Reference to a NetworkController in the same namespace."""

    name: Annotated[DnsName, IMMUTABLE]
    """Name of the NetworkController. Immutable."""


class IntentSource(Model):
    """The resolved document. Its only top-level key is that of the model, such as `catalyst_center`."""

    inline: Annotated[Mapping[str, object], ATOMIC] | None = None
    """The document itself."""
    config_map_ref: ConfigMapKeyRef | None = None
    """A ConfigMap key that holds the document as YAML or JSON."""

    @rule("has(self.inline) != has(self.configMapRef)", message="set exactly one of inline and configMapRef")
    def _has_one_source(self) -> bool:
        return (self.inline is None) != (self.config_map_ref is None)


class IntentModelSource(Model):
    """Data model and origin of the document."""

    format: ModelFormat
    """Data model, such as `netascode-catalyst-center`."""
    model_version: VersionName
    """Version of the data model. The adapter must be qualified for it."""
    resolved: AlwaysTrue = True
    """Files, defaults and templates are already merged; the worker expands nothing."""
    schema_digest: Digest | None = None
    """Digest of the schema that the document was validated against."""
    exporter: ShortText | None = None
    """Name of the tool that resolved the document."""
    source_revision: ShortText | None = None
    """Revision of the data that the document was resolved from."""


class IntentSecretRef(Model):
    """A value of the document that the worker takes from a Secret."""

    section: SectionName
    """One of `managedSections`."""
    path: Annotated[str, Field(min_length=1, max_length=1024, pattern=patterns.POINTER)]
    """JSON pointer to the value, relative to the section."""
    source: LetterLabel
    """An alias in `intentSecretSources` of the NetworkController."""


class NetworkControllerConfigSpec(Model):
    """Desired configuration of some sections of a controller, and how it is enforced."""

    controller_ref: ControllerRef
    scope: Annotated[str, Field(min_length=1, max_length=253, pattern=patterns.CONFIG_SCOPE), IMMUTABLE] = "global"
    """Part of the controller that this object describes. Each section of a scope has one owner. Immutable."""
    managed_sections: Annotated[tuple[SectionName, ...], Field(min_length=1, max_length=MAX_SECTIONS), UNIQUE]
    """Sections of the document that are compared and, in apply mode, written. Others are ignored."""
    source: IntentSource
    model_source: IntentModelSource
    module_arguments: Annotated[Mapping[str, object], ATOMIC] | None = None
    """Arguments of the project's Terraform module, such as `managed_sites`. An unknown one forbids apply mode."""
    secret_refs: Annotated[tuple[IntentSecretRef, ...], Field(max_length=128), KeyedList("section", also="path")] = ()
    """Values of the document that come from Secrets."""
    drift_detect_interval: Annotated[Duration, duration_within("30s", "720h")] = "5m"
    """Interval between comparisons with the controller."""
    mode: Literal["report", "apply"] = "report"
    """`report` only reads. `apply` also writes, and is refused if the adapter is not qualified for it."""
    prune_policy: RetentionPolicy = "Retain"
    """In apply mode, `Delete` removes entries that this object owns and that the document no longer has. Under
    `Retain`, only the parts that it created are removed, such as a feature of a profile that stays."""
    deletion_policy: RetentionPolicy = "Retain"
    """In apply mode, `Delete` removes the entries that this object owns when the object is deleted."""
    ownership_policy: Literal["Created", "Declared"] | None = None
    """This object owns the entries that it created. With `Declared`, also those that it found in apply mode."""
    write_only_policy: Literal["OnChange", "Send"] | None = None
    """Passwords and day-N templates of existing entries are sent when they change. `Send` also sends them once."""
    task_timeout: Annotated[Duration, duration_within("1ms", "720h")] = "30m"
    """Time limit of an asynchronous task on the controller."""

    @rule(
        "!has(self.secretRefs) || self.secretRefs.all(ref, ref.section in self.managedSections)",
        message="the section of each entry of secretRefs must be in managedSections",
    )
    def _refers_to_managed_sections(self) -> bool:
        return all(ref.section in self.managed_sections for ref in self.secret_refs)


class NetworkControllerConfig(Model):
    """Network as Code intent for a NetworkController. By default it is only compared, and deleting it changes nothing."""

    api_version: Literal["config.cisco.vk/v1alpha1"]
    kind: Literal["NetworkControllerConfig"]
    metadata: ObjectMeta
    spec: NetworkControllerConfigSpec
    status: NetworkControllerConfigStatus = NetworkControllerConfigStatus.build_default()

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="NetworkControllerConfig",
        plural="networkcontrollerconfigs",
        short_names=("nccfg",),
        group=CONFIG_GROUP,
        columns=(
            Column("Controller", ".spec.controllerRef.name"),
            Column("Scope", ".spec.scope"),
            Column("Mode", ".spec.mode"),
            Column("Phase", ".status.phase"),
            Column("Drift", ".status.driftCount", "integer"),
            AGE,
            Column("Checked", ".status.lastControllerCheck", "date", priority=1),
        ),
    )
