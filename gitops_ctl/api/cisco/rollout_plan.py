"""`spec.plan` of an IOSXESoftwareRollout: the part that is frozen, hashed and approved.

Defaults are included in the hash. Adding one would change the hash of every plan that omits the field.
"""

from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import rule
from gitops_ctl.api.cisco.fields import (
    DEFAULT_MAX_TARGETS,
    MAX_TARGETS,
    CiscoModel,
    DeviceSelector,
    Domains,
    Limit,
    NameText,
    OpenCiscoModel,
    Percent,
    Repetition,
    Sha256,
    SoftwareVersion,
    TargetLimit,
    TimeoutSeconds,
    TimeZone,
    User,
    Window,
    build_empty_selector_cel,
    is_in_order,
)
from gitops_ctl.api.cisco.placeholders import UNSPECIFIED
from gitops_ctl.api.cisco.upgrade_spec import Comparison
from gitops_ctl.api.fields import UNIQUE, DnsLabel, DnsName, KeyedList, Timestamp

SoakSeconds = Annotated[int, Field(ge=0, le=604800)]
FlashPath = Annotated[str, Field(min_length=1, max_length=128, pattern=patterns.FLASH_FILE)]
Strategy = Literal["Reload", "NoReboot", "PrepareOnly"]


class Targets(CiscoModel):
    """The devices to upgrade, all in the namespace of the rollout."""

    selector: DeviceSelector
    """Label selector for the CiscoDevices."""
    allow_all: bool = False
    """Must be true if the selector is empty, to confirm that all devices are meant, and false otherwise."""
    max_targets: TargetLimit = DEFAULT_MAX_TARGETS
    """Planning fails if more devices match. The fleet policy may set a lower limit."""
    device: DnsName | None = None
    """Name of the only CiscoDevice to upgrade. It needs an empty selector, and is its own canary."""
    devices: Annotated[tuple[DnsName, ...], Field(min_length=1, max_length=MAX_TARGETS), UNIQUE] | None = None
    """Names of the CiscoDevices to upgrade. It needs an empty selector. Planning fails if one does not exist."""

    @rule(
        "has(self.device) || has(self.devices) || "
        f"(has(self.allowAll) && self.allowAll) == ({build_empty_selector_cel('self.selector')})",
        message="give a selector that is not empty, or an empty one together with allowAll: true",
    )
    def _allow_all_matches_selector(self) -> bool:
        return self.device is not None or self.devices is not None or self.allow_all == self.selector.is_empty

    @rule(
        f"!has(self.device) || (!(has(self.allowAll) && self.allowAll) && ({build_empty_selector_cel('self.selector')}))",
        message="device needs an empty selector, without allowAll",
    )
    def _names_only_device(self) -> bool:
        return self.device is None or (self.selector.is_empty and not self.allow_all)

    @rule(
        "!has(self.devices) || (!has(self.device) && !(has(self.allowAll) && self.allowAll) && "
        f"({build_empty_selector_cel('self.selector')}))",
        message="devices needs an empty selector, without device and allowAll",
    )
    def _names_only_devices(self) -> bool:
        return self.devices is None or (self.device is None and self.selector.is_empty and not self.allow_all)


class SourceSecret(CiscoModel):
    """Reference to a Secret in the same namespace that is bound to the source's endpoint."""

    name: NameText
    """Name of the Secret."""


class CatalystCenterSource(OpenCiscoModel):
    """An image stored in Catalyst Center. Not supported: a rollout that uses it is stored but not planned."""


class SourceFile(CiscoModel):
    """An image file that is already on each device. It means the same as `localPath` with `localPathSHA256`."""

    path: FlashPath
    """Path of the file on flash:, bootflash: or harddisk:."""
    sha256: Sha256
    """SHA-256 digest of the file, in hex."""


class ImageSource(CiscoModel):
    """A location of the image: a server, the worker's image directory, or the flash of each device."""

    name: DnsLabel
    """Name of the source, unique in this plan."""
    device_selector: DeviceSelector | None = None
    """Devices that use this source. If omitted or empty, it serves every device that no other source matches."""
    priority: Annotated[int, Field(ge=0, le=10000)]
    """If several sources match a device, the one with the lowest value is used."""
    url: Annotated[str, Field(min_length=1, max_length=2048, pattern=patterns.IMAGE_URL)] | None = None
    """https or sftp URL of the image, without user information, query or fragment."""
    url_secret_ref: SourceSecret | None = None
    """Secret with the login and host key of the sftp server. Required for sftp and not allowed for https."""
    catalyst_center: CatalystCenterSource | None = None
    local_path: FlashPath | None = None
    """Path of an image file that is already on each device. Nothing is sent to the device."""
    local_path_sha256: Annotated[
        Annotated[str, Field(max_length=64, pattern=patterns.SHA256_HEX)] | None, Field(alias="localPathSHA256")
    ] = None
    """SHA-256 digest of the file at `localPath`. If given, it must equal `image.sha256`."""
    device_file: SourceFile | None = None
    stored: bool | None = None
    """If true, the worker reads the image from its image directory, where it is stored under `image.sha256`."""

    @rule(
        " + ".join(f"(has(self.{form}) ? 1 : 0)" for form in ("url", "localPath", "deviceFile", "catalystCenter"))
        + " + (has(self.stored) && self.stored ? 1 : 0) == 1",
        message="give exactly one of url, localPath, deviceFile and catalystCenter, or stored: true",
    )
    def _has_one_location(self) -> bool:
        forms = (self.url, self.local_path, self.device_file, self.catalyst_center, self.stored or None)
        return forms.count(None) == len(forms) - 1

    @rule("!has(self.localPathSHA256) || has(self.localPath)", message="localPathSHA256 is for localPath")
    def _has_local_path_if_digest(self) -> bool:
        return self.local_path_sha256 is None or self.local_path is not None

    @rule(
        "has(self.urlSecretRef) == (has(self.url) && self.url.startsWith('sftp://'))",
        message="an sftp source needs urlSecretRef, any other source must not have it",
    )
    def _has_secret_only_for_sftp(self) -> bool:
        return (self.url_secret_ref is not None) == (self.url is not None and self.url.startswith("sftp://"))

    @property
    def is_catch_all(self) -> bool:
        """True if this source has no device selector or an empty one, and so serves the devices of no other source."""
        return self.device_selector is None or self.device_selector.is_empty


class Image(CiscoModel):
    """The software image, identified by its digest."""

    sha256: Sha256
    """SHA-256 digest of the image file, in hex."""
    image_family: Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.IMAGE_FAMILY)]
    """Must equal the label operations.cisco.vk/image-family of every target.

    With `targets.device`, the value `unspecified` accepts any family.
    """
    sources: Annotated[tuple[ImageSource, ...], Field(min_length=1, max_length=16), KeyedList("name")]
    """Locations of the image. Exactly one must have no device selector."""

    @rule(
        "self.sources.exists_one(source, !has(source.deviceSelector) || "
        f"({build_empty_selector_cel('source.deviceSelector')}))",
        message="exactly one source must be for all devices: without deviceSelector, or with an empty one",
    )
    def _has_one_catch_all(self) -> bool:
        return [source.is_catch_all for source in self.sources].count(True) == 1


class Canary(CiscoModel):
    """The devices of one cohort that are upgraded first."""

    name: DnsLabel
    """The cohort: a value of the label operations.cisco.vk/qualification-cohort."""
    devices: Annotated[tuple[DnsName, ...], Field(min_length=1, max_length=100), UNIQUE]
    """Names of the canary CiscoDevices."""


class Budgets(CiscoModel):
    """Limits on how many devices the rollout affects concurrently. The fleet policy can only lower them."""

    max_concurrent_transfers: Limit = 1
    """Maximum number of concurrent image transfers."""
    max_unavailable: Limit = 1
    """Maximum number of devices that may be unavailable concurrently."""
    domains: Domains = ()
    """Additional limits for each value of a topology label."""
    keep_redundant_apart: bool | None = None
    """If true, devices that are cabled to each other or back each other up are never reloaded at the same time."""
    in_waves: bool | None = None
    """If true, devices go in the waves of a configuration change, which double up to `maxUnavailable`.

    The plan's limits then replace those of the default fleet policy, but never an administrator's. It implies
    `keepRedundantApart`, and a device waits while its redundant partner is down.
    """


class Drain(CiscoModel):
    """Limits of a workload drain. None may exceed `workloadDrain` of the fleet policy."""

    namespaces: Annotated[tuple[DnsLabel, ...], Field(min_length=1, max_length=16), UNIQUE]
    """Namespaces whose Pods may be evicted."""
    timeout_seconds: Annotated[int, Field(ge=300, le=7200)]
    """Timeout of the drain. Must be at least `maxTerminationGraceSeconds` + 120."""
    max_pods: Annotated[int, Field(ge=1, le=32)]
    """Maximum number of Pods to evict from one device."""
    max_termination_grace_seconds: Annotated[int, Field(ge=30, le=600)]
    """Limit to which the termination grace period of an evicted Pod is shortened."""

    @rule(
        "self.timeoutSeconds >= self.maxTerminationGraceSeconds + 120",
        message="timeoutSeconds must be at least maxTerminationGraceSeconds + 120",
    )
    def _timeout_covers_grace_period(self) -> bool:
        return self.timeout_seconds >= self.max_termination_grace_seconds + 120


class Workloads(CiscoModel):
    """How to handle workloads that run on a target."""

    policy: Literal["BlockIfRunning", "Drain"] = "BlockIfRunning"
    """`BlockIfRunning` does not upgrade a device that runs workloads. `Drain` evicts them first."""
    drain: Drain | None = None

    @rule(
        "has(self.drain) == (has(self.policy) && self.policy == 'Drain')",
        message="drain is needed with policy: Drain, and with no other",
    )
    def _drain_matches_policy(self) -> bool:
        return (self.drain is not None) == (self.policy == "Drain")


_Interfaces = Annotated[
    tuple[Annotated[str, Field(min_length=1, max_length=256, pattern=patterns.ONE_LINE)], ...],
    Field(max_length=32),
    UNIQUE,
]
_Neighbors = Annotated[
    tuple[Annotated[str, Field(min_length=1, max_length=512)], ...],
    Field(max_length=32),
    UNIQUE,
]


class NetworkGate(CiscoModel):
    """Network health that a target must show before each change and after the last one."""

    enabled: bool
    """Enforce the gate."""
    require_complete_evidence: bool = True
    """Reject network samples that are incomplete."""
    required_interfaces: _Interfaces = ()
    """Interfaces that must appear in the sample."""
    required_neighbors: _Neighbors = ()
    """Neighbors that must appear in the sample, by ID or by full adjacency identity."""
    require_interfaces_up: bool | None = None
    """Require the listed interfaces to be up, or all interfaces if none is listed."""
    require_neighbors_full: bool | None = None
    """Require state `full` of the listed neighbors, or of all if none is listed.

    A neighbor known only through CDP is never full.
    """
    minimum_headroom_percent: Percent | None = None
    """Minimum unused capacity of every required interface, in percent."""

    @rule(
        "!has(self.minimumHeadroomPercent) || (has(self.requiredInterfaces) && self.requiredInterfaces.size() > 0)",
        message="minimumHeadroomPercent needs at least one of requiredInterfaces",
    )
    def _has_interfaces_if_headroom(self) -> bool:
        return self.minimum_headroom_percent is None or bool(self.required_interfaces)


class HealthGates(CiscoModel):
    """Health requirements for the targets."""

    max_observation_age_seconds: Annotated[int, Field(ge=30, le=86400)] = 300
    """Maximum age of a device's health evidence."""
    canary_soak_seconds: SoakSeconds = 600
    """How long a canary must stay healthy after its upgrade. 0 selects the default."""
    wave_soak_seconds: SoakSeconds = 300
    """How long any other device must stay healthy after its upgrade. 0 selects the default."""
    network: NetworkGate | None = None
    comparison: Comparison | None = None


class ActivationWindow(CiscoModel):
    """Period in which the devices of a PrepareOnly plan are reloaded. The approval of the plan covers these reloads."""

    not_before: Timestamp
    """No reload starts before this time."""
    not_after: Timestamp
    """No reload starts after this time, until the window repeats."""
    repeat: Repetition | None = None
    """With `Daily`, the window opens at the same hours each day, until every device is upgraded."""
    time_zone: TimeZone | None = None
    """IANA time zone, such as Europe/Berlin, whose clock changes a repeated window follows. The default is UTC."""

    @rule("!has(self.timeZone) || has(self.repeat)", message="timeZone is for a window that repeats")
    def _repeats_if_zoned(self) -> bool:
        return self.time_zone is None or self.repeat is not None

    @rule("timestamp(self.notBefore) < timestamp(self.notAfter)", message="notBefore must be earlier than notAfter")
    def _is_in_order(self) -> bool:
        return is_in_order(self.not_before, self.not_after, strictly=True)


class Plan(CiscoModel):
    """What to roll out, where and how fast. Immutable; create a new rollout to change it."""

    requested_by: User
    """User who made the request. The Sync fills it in from the signed commit."""
    requested_at: Timestamp
    """Time of the request. The Sync fills it in from the signed commit."""
    targets: Targets
    image: Image
    target_version: Annotated[SoftwareVersion, Field(min_length=1)]
    """Software version that the devices must run afterwards."""
    strategy: Strategy = "Reload"
    """How the version is activated.

    `Reload` installs and reboots, `NoReboot` activates for the next boot, although a switch may reload all the same,
    and `PrepareOnly` installs and leaves activation to `activationWindow` or to a second approval.
    """
    rollback_on_failure: bool = True
    """Activate the previous version again if the device boots into neither the target nor the previous version."""
    install_timeout_seconds: TimeoutSeconds = 3600
    """Timeout for installing the image on one device. A transfer to it times out only after this long without progress."""
    reboot_timeout_seconds: TimeoutSeconds = 1800
    """Timeout for one device to activate and reboot. A device that is later is still committed while it can be."""
    maintenance_window: Window | None = None
    """Period in which a device's first change and every activation may start."""
    activation_window: ActivationWindow | None = None
    canaries: Annotated[tuple[Canary, ...], Field(min_length=1, max_length=16), KeyedList("name")]
    """The devices to upgrade first, for each cohort."""
    untried: Annotated[tuple[DnsName, ...], Field(min_length=1, max_length=100), UNIQUE] | None = None
    """Devices that go last, one at a time, and whose cohort needs no canary, such as a lone core switch."""
    pause_after_canary: bool = True
    """Pause when the canaries are healthy, until a user resumes the rollout."""
    budgets: Budgets = Budgets.build_default()
    workloads: Workloads = Workloads.build_default()
    health: HealthGates = HealthGates.build_default()

    @rule(
        "!has(self.activationWindow) || (has(self.strategy) && self.strategy == 'PrepareOnly')",
        message="activationWindow is for strategy: PrepareOnly",
    )
    def _is_prepare_only_if_scheduled(self) -> bool:
        return self.activation_window is None or self.strategy == "PrepareOnly"

    @rule(
        f"!has(self.targets.device) || (self.canaries.size() == 1 && self.canaries[0].name == '{UNSPECIFIED}' && "
        "self.canaries[0].devices == [self.targets.device])",
        message=f"with targets.device, that device is the only canary, of the cohort {UNSPECIFIED}",
    )
    def _is_own_canary_if_one_device(self) -> bool:
        canaries = [(canary.name, canary.devices) for canary in self.canaries]
        return self.targets.device is None or canaries == [(UNSPECIFIED, (self.targets.device,))]
