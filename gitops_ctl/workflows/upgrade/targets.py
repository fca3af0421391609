"""Chooses the switches that get an image, and their canaries. No I/O."""

import math
import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.cisco.fields import MAX_TARGETS
from gitops_ctl.api.names import ANNOTATION_MODEL
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, group_by_cause
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_objects, get_str
from gitops_ctl.devices.config.plan.reloads import ReloadRules
from gitops_ctl.devices.drivers.registry import list_drivers
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.names import COHORT, IMAGE_FAMILY
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, get_protection, matches_fleet
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord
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
_CORE_MODELS: Final = re.compile(r"C9[56]", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class TargetChoice:
    """The switches of one rollout.

    Attributes:
        canaries: the devices that go first, by cohort.
        left_out: why each other device is no target, by name.
        untried: the core switches that are alone in their cohort, and go last.
        down: those that are left out only because they do not answer.
        at_once: how many devices a configuration change takes at a time.
    """

    devices: tuple[Device, ...]
    canaries: Mapping[str, Sequence[str]]
    left_out: Mapping[str, str]
    untried: tuple[str, ...] = ()
    down: tuple[str, ...] = ()
    at_once: int = 1


@dataclass(frozen=True, slots=True)
class FleetFacts:
    """What is known of the switches when an upgrade is requested.

    Attributes:
        running: the version of each, by name.
        down: the names of those that do not answer.
        policy: None if the user cannot read the fleet policy.
    """

    cabling: ReloadRules
    running: Mapping[str, str]
    down: Collection[str] = ()
    policy: PolicyRecord | None = None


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
    facts: FleetFacts,
) -> TargetChoice:
    """Choose those of `devices` that can take the image and do not run it yet. One that is down must be named.

    Raises:
        Refused: a device in `named` cannot take the image, no device can, or a canary is no target.
    """
    policy = facts.policy.policy if facts.policy else None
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
    down = []
    for device in devices:
        if matches_target(facts.running.get(device.name, ""), image.version):
            left_out[device.name] = f"ran {image.version} when last read"
        elif device.name in left_out:
            continue
        elif device.name in facts.down and device.name not in (*named, *canaries):
            left_out[device.name] = "no answer; to wait for a switch, name it"
            down.append(device.name)
        else:
            wanted.append(device)

    wanted.sort(key=lambda device: (device.name not in canaries, device.name))
    limit = facts.policy.get_max_targets(in_waves=True) if facts.policy else MAX_TARGETS
    source = "" if limit == MAX_TARGETS else " by `maxCampaignTargets` of the fleet policy"
    for device in wanted[limit:]:
        left_out[device.name] = (
            f"one upgrade takes {limit} switches{source}; run this command again when it has finished"
        )

    chosen = tuple(sorted(wanted[:limit], key=lambda device: device.name))
    if not chosen:
        return TargetChoice((), {}, left_out, down=tuple(down))

    untried = _list_untried(chosen, canaries, facts.cabling)
    tried = [device for device in chosen if device.name not in untried]
    return TargetChoice(chosen, _choose_canaries(tried, canaries, facts.cabling), left_out, untried, tuple(down))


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


def _list_untried(devices: Sequence[Device], canaries: Collection[str], cabling: ReloadRules) -> tuple[str, ...]:
    """Return the core switches that are alone in their cohort. If there is nothing else, one of them has to go first."""
    sizes = Counter(map(derive_cohort, devices))
    lone = [device for device in devices if sizes[derive_cohort(device)] == 1 and device.name not in canaries]
    cores = [device for device in lone if _is_core(device, cabling)]
    if len(cores) == len(devices):
        cores.remove(
            min(cores, key=lambda device: (bool(_CORE_MODELS.match(get_model(device))), _count_neighbors(device)))
        )
    return tuple(device.name for device in cores)


def _is_core(device: Device, cabling: ReloadRules) -> bool:
    """Return True unless the device is known to be at the edge. With two neighbors, only the model tells."""
    is_unread = _count_neighbors(device)[0] == math.inf
    key = NamespacedName(device.namespace, device.name)
    return is_unread or cabling.is_core(key) or bool(_CORE_MODELS.match(get_model(device)))


def _choose_canaries(devices: Sequence[Device], given: Collection[str], cabling: ReloadRules) -> dict[str, list[str]]:
    def rank(device: Device) -> tuple[float, ...]:
        switches, neighbors = _count_neighbors(device)
        dependents = cabling.count_dependents(NamespacedName(device.namespace, device.name))
        return switches == math.inf, dependents, switches, neighbors

    if others := sorted(set(given) - {device.name for device in devices}):
        hint = "name a switch that needs the image, or leave --canary out"
        raise Refused(f"the canary {format_list(others)} is not part of this upgrade", code=ErrorCode.USAGE, hint=hint)

    canaries = {}
    for cohort in sorted(set(map(derive_cohort, devices))):
        members = [device for device in devices if derive_cohort(device) == cohort]
        chosen = [device.name for device in members if device.name in given]
        canaries[cohort] = chosen or [min(members, key=rank).name]
    return canaries


def _count_neighbors(device: Device) -> tuple[float, int]:
    """Count the neighboring switches and routers, and then all neighbors. An unread device may be the core."""
    sample = device.health.network if device.health else None
    if not sample or not sample.get("complete"):
        return math.inf, 0
    neighbors = get_objects(sample, "neighbors")
    return len({get_str(item, "id") for item in neighbors if not item.get("role")}), len(neighbors)
