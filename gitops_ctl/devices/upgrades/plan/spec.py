"""Typed view of a rollout's `spec.plan`.

The CRD validates all bounds. Defaults are applied here, so that a plan from a file behaves like a stored one.
"""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.cisco.fields import DEFAULT_MAX_TARGETS
from gitops_ctl.api.cisco.placeholders import UNSPECIFIED
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model.policy.evaluate import Selector, parse_selector
from gitops_ctl.devices.model.policy.model import WorkloadDrain

DRAIN: Final = "Drain"
NO_REBOOT: Final = "NoReboot"
"""The strategy that asks a device to activate a version for its next boot, without a reload."""
DEFAULT_AGE_S: Final = 300
DEFAULT_CANARY_SOAK_S: Final = 600
DEFAULT_WAVE_SOAK_S: Final = 300


@dataclass(frozen=True, slots=True)
class ImageSourceSpec:
    """One place from which devices get the software image, as a rollout's plan declares it.

    Attributes:
        selector: the devices that use it. None or empty for the source of all devices that match no other.
        secret: the name of its Secret, or "".
        is_catalyst_center: it names a Catalyst Center instead of a URL.
        local_path: the file on the device, or "".
        file_sha256: the digest that the source itself gives for that file, or "".
        is_stored: the image is in the worker's image directory.
    """

    name: str
    priority: int
    url: str
    secret: str
    selector: Selector | None
    is_catalyst_center: bool
    local_path: str = ""
    file_sha256: str = ""
    is_stored: bool = False

    @property
    def is_catch_all(self) -> bool:
        return self.selector is None or self.selector.is_empty


@dataclass(frozen=True, slots=True)
class CanaryGroup:
    """The devices of a cohort that go first. `name` is the value of the cohort label."""

    name: str
    devices: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class DomainBudget:
    """A rollout's own limits on image transfers and unavailable devices, per value of the topology label `key`.

    0 means unset.
    """

    key: str
    transfers: int
    unavailable: int


@dataclass(frozen=True, slots=True)
class PlanSpec:
    """A rollout's parsed `spec.plan`: which devices get which image, and within which limits.

    Attributes:
        obj: the raw JSON.
        device: the name of the only target, or "" if `selector` decides. With it, `image_family` may be "".
        network: the settings of the network health checks, which may be disabled, or None if there are none.
    """

    obj: JsonObject
    selector: Selector
    allow_all: bool
    device: str
    max_targets: int
    sha256: str
    image_family: str
    sources: tuple[ImageSourceSpec, ...]
    target_version: str
    strategy: str
    install_timeout_s: int
    canaries: tuple[CanaryGroup, ...]
    transfers: int
    unavailable: int
    domains: tuple[DomainBudget, ...]
    max_age_s: int
    canary_soak_s: int
    wave_soak_s: int
    network: JsonObject | None

    @property
    def drain(self) -> WorkloadDrain | None:
        """The plan's limits for draining a Node, or None if it does not drain."""
        return parse_drain(self.obj)

    @property
    def named_devices(self) -> tuple[str, ...]:
        """The names of the targets; empty if `selector` decides."""
        return (self.device,) if self.device else get_strings(get_object(self.obj, "targets"), "devices")

    @property
    def activation_window(self) -> JsonObject:
        """When prepared devices are reloaded; empty if that needs a second approval."""
        return get_object(self.obj, "activationWindow")

    @property
    def keeps_redundant_apart(self) -> bool:
        return self.is_in_waves or get_bool(self.obj, "budgets", "keepRedundantApart")

    @property
    def is_in_waves(self) -> bool:
        return get_bool(self.obj, "budgets", "inWaves")

    @property
    def untried(self) -> tuple[str, ...]:
        """The names of the targets that go last, without a canary."""
        return get_strings(self.obj, "untried")

    @property
    def has_network_gate(self) -> bool:
        return self.network is not None and get_bool(self.network, "enabled")

    @property
    def effective_canary_soak_s(self) -> int:
        """The seconds for which a canary's health is watched after its upgrade. Zero in the plan means the default."""
        return self.canary_soak_s or DEFAULT_CANARY_SOAK_S

    @property
    def effective_wave_soak_s(self) -> int:
        return self.wave_soak_s or DEFAULT_WAVE_SOAK_S


def parse_plan(obj: JsonObject) -> PlanSpec:
    """Parse `spec.plan`.

    Raises:
        MalformedError: a selector is invalid.
    """
    targets = get_object(obj, "targets")
    image = get_object(obj, "image")
    budgets = get_object(obj, "budgets")
    health = get_object(obj, "health")
    device = get_str(targets, "device")
    family = get_str(image, "imageFamily")
    return PlanSpec(
        obj=obj,
        selector=parse_selector(get_object(targets, "selector"), "/targets/selector"),
        allow_all=get_bool(targets, "allowAll"),
        device=device,
        max_targets=get_int(targets, "maxTargets", default=DEFAULT_MAX_TARGETS),
        sha256=get_str(image, "sha256"),
        image_family="" if device and family == UNSPECIFIED else family,
        sources=tuple(_parse_source(item) for item in get_objects(image, "sources")),
        target_version=get_str(obj, "targetVersion"),
        strategy=get_str(obj, "strategy", default="Reload"),
        install_timeout_s=get_int(obj, "installTimeoutSeconds", default=3600),
        canaries=tuple(
            CanaryGroup(get_str(item, "name"), tuple(str(name) for name in get_list(item, "devices")))
            for item in get_objects(obj, "canaries")
        ),
        transfers=get_int(budgets, "maxConcurrentTransfers", default=1),
        unavailable=get_int(budgets, "maxUnavailable", default=1),
        domains=tuple(
            DomainBudget(
                get_str(item, "topologyKey"), get_int(item, "maxConcurrentTransfers"), get_int(item, "maxUnavailable")
            )
            for item in get_objects(budgets, "domains")
        ),
        max_age_s=get_int(health, "maxObservationAgeSeconds", default=DEFAULT_AGE_S),
        canary_soak_s=get_int(health, "canarySoakSeconds", default=DEFAULT_CANARY_SOAK_S),
        wave_soak_s=get_int(health, "waveSoakSeconds", default=DEFAULT_WAVE_SOAK_S),
        network=get_object(health, "network") or None,
    )


def parse_drain(plan: JsonObject) -> WorkloadDrain | None:
    """Parse `workloads.drain` of `spec.plan`, or return None if the plan does not drain."""
    if get_str(plan, "workloads", "policy") != DRAIN:
        return None
    drain = get_object(plan, "workloads", "drain")
    return WorkloadDrain(
        allowed_namespaces=tuple(map(str, get_list(drain, "namespaces"))),
        max_timeout_s=get_int(drain, "timeoutSeconds"),
        max_pods=get_int(drain, "maxPods"),
        max_grace_s=get_int(drain, "maxTerminationGraceSeconds"),
    )


def _parse_source(obj: JsonObject) -> ImageSourceSpec:
    selector = obj.get("deviceSelector")
    return ImageSourceSpec(
        name=get_str(obj, "name"),
        priority=get_int(obj, "priority"),
        url=get_str(obj, "url"),
        secret=get_str(obj, "urlSecretRef", "name"),
        selector=None if selector is None else parse_selector(selector, "/image/sources/deviceSelector"),
        is_catalyst_center=obj.get("catalystCenter") is not None,
        local_path=get_str(obj, "localPath") or get_str(obj, "deviceFile", "path"),
        file_sha256=get_str(obj, "localPathSHA256") or get_str(obj, "deviceFile", "sha256"),
        is_stored=get_bool(obj, "stored"),
    )
