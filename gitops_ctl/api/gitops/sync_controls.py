"""The parts of a Sync that limit what it writes and when: ignore rules, windows and stages."""

from typing import Annotated, Final, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, rule
from gitops_ctl.api.cisco.fields import DeviceSelector
from gitops_ctl.api.fields import UNIQUE, CustomKindName, DnsLabel, GroupName, Soak, ValueRule, WindowDuration
from gitops_ctl.api.names import LAST_STAGE

_FOREIGN = ValueRule(
    "!self.startsWith('gitops-ctl')",
    "must not be a field manager of gitops-ctl",
    lambda name: not name.startswith("gitops-ctl"),
)
_ManagerName = Annotated[str, Field(min_length=1, max_length=128), _FOREIGN]
ManagerNames = Annotated[tuple[_ManagerName, ...], Field(max_length=16), UNIQUE]
FieldPointer = Annotated[str, Field(min_length=2, max_length=512, pattern=patterns.POINTER)]


KIND_CASE_RULE: Final = (
    "!has(self.kind) || self.kind.matches('^[A-Z]') || (has(self.group) && self.group.contains('.'))"
)
KIND_CASE_MESSAGE: Final = "a kind starts with a capital letter, unless group is that of a CRD"


class IgnoreRule(Model):
    """Fields that Git sets only when it creates the object. Later changes are not drift."""

    group: GroupName | None = None
    """API group of the objects; empty for the core group. Defaults to any."""
    kind: CustomKindName | None = None
    """Kind of the objects. Defaults to any."""
    namespace: DnsLabel | None = None
    """Namespace of the objects. Defaults to any."""
    name: Annotated[str, Field(min_length=1, max_length=253)] | None = None
    """Name of the object. Defaults to any."""
    paths: Annotated[tuple[FieldPointer, ...], Field(max_length=64)] = ()
    """JSON pointers, such as `/spec/replicas`. A step may be `*`, or `key=value` to select list items."""
    managers: ManagerNames = ()
    """Field managers whose fields are ignored, such as `kube-controller-manager`."""

    @rule(
        "(has(self.paths) && size(self.paths) > 0) || (has(self.managers) && size(self.managers) > 0)",
        message="give paths, or managers, or both",
    )
    def _selects_fields(self) -> bool:
        return bool(self.paths or self.managers)

    @rule(KIND_CASE_RULE, message=KIND_CASE_MESSAGE)
    def _has_a_possible_kind(self) -> bool:
        return self.kind is None or self.kind[0].isupper() or "." in (self.group or "")


class SyncWindow(Model):
    """A recurring period in which the Sync may, or may not, change the cluster."""

    kind: Literal["Allow", "Deny"]
    """With `Allow` windows, the Sync writes only during one of them. `Deny` takes precedence."""
    schedule: Annotated[str, Field(min_length=9, max_length=128)]
    """Start of the window, as a cron expression with five fields."""
    duration: WindowDuration
    """Length of the window."""
    time_zone: Annotated[str, Field(min_length=1, max_length=64)] = "UTC"
    """IANA time zone of the schedule, such as `Europe/Berlin`."""


class SyncStage(Model):
    """Devices that get a change together, after those of the earlier stages."""

    name: DnsLabel
    """Name of the stage, for status and previews."""
    selector: DeviceSelector
    """Selects CiscoDevices by their labels in Git. A device is in the first stage that selects it."""
    soak: Soak | None = None
    """How long its devices must stay in sync with a change before later stages get it. Defaults to no wait."""
    windows: Annotated[tuple[SyncWindow, ...], Field(max_length=16)] = ()
    """Its `Allow` windows replace those of the Sync. A `Deny` window of either counts."""

    @rule(f"self.name != '{LAST_STAGE}'", message=f"{LAST_STAGE} is the stage of the devices that no stage selects")
    def _has_a_name_of_its_own(self) -> bool:
        return self.name != LAST_STAGE
