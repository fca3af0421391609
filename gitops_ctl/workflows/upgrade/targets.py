"""Chooses the switches that get an image, and their canaries. No I/O."""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import ANNOTATION_MODEL
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, group_by_cause
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_objects, get_str
from gitops_ctl.devices.drivers.registry import list_drivers
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.names import COHORT, IMAGE_FAMILY
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, get_protection, matches_fleet
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.plan.spec import MAX_TARGETS
from gitops_ctl.workflows.upgrade.image import SoftwareImage

_FAMILY_BY_MODEL: Final = {
    r"C9200": "cat9k_lite",
    r"C9350|C9610": "cisco9k",
    r"C9[35]00|C94[01][0-9]|C960[0-9]": "cat9k",
    r"IE-93": "ie9k",
    r"IE-3[234]00": "ie3x00",
    r"C8000V": "c8000v",
    r"C8[23]00": "c8000be",
    r"ISR43": "isr4300",
}
_SERIES: Final = re.compile(r"[a-z-]*[0-9][a-z0-9]*")


@dataclass(frozen=True, slots=True)
class TargetChoice:
    """The switches of one rollout.

    Attributes:
        canaries: the devices that go first, by cohort.
        left_out: why each other device is no target, by name.
    """

    devices: tuple[Device, ...]
    canaries: Mapping[str, Sequence[str]]
    left_out: Mapping[str, str]


def get_model(device: Device) -> str:
    """Return the model that `onboard` recorded, such as C9300-48P, or ""."""
    return device.annotations.get(ANNOTATION_MODEL, "")


def derive_family(device: Device) -> str:
    """Return the family of the images that fit a device, or "". A known model wins over a label that may be older."""
    for pattern, family in _FAMILY_BY_MODEL.items():
        if re.match(pattern, get_model(device), re.IGNORECASE):
            return family
    return device.labels.get(IMAGE_FAMILY, "")


def derive_cohort(device: Device) -> str:
    """Return the device's cohort label, or else the series of its model, such as c9300l."""
    series = _SERIES.match(get_model(device).lower())
    return device.labels.get(COHORT) or (series[0] if series else "other")


def choose_targets(
    devices: Sequence[Device],
    image: SoftwareImage,
    *,
    named: Collection[str],
    canaries: Collection[str],
    running: Mapping[str, str],
    policy: FleetPolicy | None,
) -> TargetChoice:
    """Choose those of `devices` that can take the image and, according to `running`, do not run it yet.

    Raises:
        Refused: a device in `named` cannot take the image, no device can, or a canary is no target.
    """
    left_out = {device.name: cause for device in devices if (cause := _find_obstacle(device, image, policy))}
    refused = {name: cause for name, cause in left_out.items() if name in named or len(left_out) == len(devices)}
    if refused:
        raise Refused(
            "\n".join((f"this {image.family} image cannot be installed on", *group_by_cause(refused.items()))),
            code=ErrorCode.IMAGE_FILE_INVALID,
            subject=str(image.file),
            hint="pass the image for these models, or name other switches",
        )

    wanted = []
    for device in devices:
        if matches_target(running.get(device.name, ""), image.version):
            left_out[device.name] = f"ran {image.version} when last read"
        elif device.name not in left_out:
            wanted.append(device)

    wanted.sort(key=lambda device: (device.name not in canaries, device.name))
    limit = policy.max_campaign_targets if policy else MAX_TARGETS
    for device in wanted[limit:]:
        left_out[device.name] = f"one upgrade takes {limit} switches; run this command again when it has finished"
    chosen = tuple(sorted(wanted[:limit], key=lambda device: device.name))
    return TargetChoice(chosen, _choose_canaries(chosen, canaries) if chosen else {}, left_out)


def _find_obstacle(device: Device, image: SoftwareImage, policy: FleetPolicy | None) -> str:
    """Return why a device cannot get the image, or ""."""
    family = derive_family(device)
    if device.driver not in list_drivers("upgrade"):
        return "only IOS-XE is upgraded"
    if device.retired or device.handoff or (policy and not matches_fleet(policy, device.labels)):
        return "not in the managed fleet"
    if policy and get_protection(policy, device.labels):
        return "the fleet policy protects it from reloads"
    if not family:
        return (
            f"the images of its model ({get_model(device) or 'not recorded'}) are unknown; if this one fits, "
            f"commit the label `{IMAGE_FAMILY}: {image.family}` in its inventory file"
        )
    if family != image.family:
        return f"its model takes a {family} image"
    return ""


def _choose_canaries(devices: Sequence[Device], given: Collection[str]) -> dict[str, list[str]]:
    if others := sorted(set(given) - {device.name for device in devices}):
        hint = "name a switch that needs the image, or leave --canary out"
        raise Refused(f"the canary {format_list(others)} is not part of this upgrade", code=ErrorCode.USAGE, hint=hint)

    canaries = {}
    for cohort in sorted(set(map(derive_cohort, devices))):
        members = [device for device in devices if derive_cohort(device) == cohort]
        chosen = [device.name for device in members if device.name in given]
        canaries[cohort] = chosen or [min(members, key=_count_neighbors).name]
    return canaries


def _count_neighbors(device: Device) -> tuple[float, int]:
    """Count the neighboring switches and routers, and then all neighbors. An unread device may be the core."""
    sample = device.health.network if device.health else None
    if not sample or not sample.get("complete"):
        return float("inf"), 0
    neighbors = get_objects(sample, "neighbors")
    return len({get_str(item, "id") for item in neighbors if not item.get("role")}), len(neighbors)
