"""Describe a forecast in words: which devices wait, and in which waves the others are written."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Final

from gitops_ctl.api.write_holds import HOLD_REASONS
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.duration import format_estimate
from gitops_ctl.core.ids import NamespacedName, sort_names, split_numbers
from gitops_ctl.devices.config.explain.waves import PacedFleet, PendingChange
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.plan.cabling import INDEPENDENT_SITE
from gitops_ctl.devices.config.plan.pace import DEFAULT_DEVICES_AT_ONCE
from gitops_ctl.devices.config.plan.pairs import PairCause
from gitops_ctl.devices.config.wait_reasons import WAITS
from gitops_ctl.workflows.changes.forecast import WaveForecast

_SHOWN_WAVES: Final = 20
_SHOWN_PAIRS: Final = 5
_PAIR_CAUSES: Final = {
    PairCause.GATEWAY: "they share the HSRP or VRRP address",
    PairCause.NAME: "each of them may be the CDP or LLDP neighbor",
}
_IN_SYNC_FILE: Final = "(in sync.yaml, if `onboard` wrote the repository)"


def describe_waves(forecast: WaveForecast, held: Collection[NamespacedName] = ()) -> Iterator[str]:
    """Yield lines that name the devices that have to wait, and list the waves (devices written at once) of the rest.

    The consent for which the devices in `held` wait is not named again.
    """
    blocked = {
        device: reason
        for device, reason in forecast.blocked.items()
        if (device not in held or reason != GrantReason.CONSENT_REQUIRED) and reason != GrantReason.STAGE_PENDING
    }
    if forecast.stages:
        yield ""
        yield from forecast.stages
    elif blocked or forecast.closed or forecast.paused or (forecast.changes and (forecast.blocked or forecast.fleet)):
        yield ""
    causes = {device: _describe_wait(reason, forecast.paused.get(device)) for device, reason in blocked.items()}
    for cause, names in _group_devices(causes).items():
        yield f"Not counted as written: {format_list(names)} {cause}"
    paused = {device: pause for device, pause in forecast.paused.items() if blocked.get(device) not in HOLD_REASONS}
    for pause, names in _group_devices(paused).items():
        yield f"For {format_list(names)}, {pause}."
    for opening, names in _group_devices(forecast.closed).items():
        yield f"The window is closed for {format_list(names)}: {opening}."

    is_later = any(change.device in forecast.closed for change in forecast.changes)
    has_later_stage = GrantReason.STAGE_PENDING in forecast.blocked.values()
    if fleet := forecast.fleet:
        first = "First, " if has_later_stage else ""
        yield from _list_waves(forecast, fleet, when="Once it opens, " if is_later else first)
        if fleet.setting and fleet.limit > 1:
            yield from _describe_spacing(fleet, forecast.changes)
    elif forecast.changes and (forecast.blocked or forecast.closed) and not (is_later or forecast.stages):
        yield f"The commit is written only to {format_list(sort_names(change.device.name for change in forecast.changes))}."


def _describe_wait(reason: str, pause: str | None) -> str:
    name = f"({reason}; see `gitops-ctl explain {reason}`)"
    if pause and reason in HOLD_REASONS:
        return f"{name}: {pause}."
    return f"{name}. The write waits for {WAITS[reason].words}." if reason in WAITS else f"{name}."


def _group_devices(texts: Mapping[NamespacedName, str]) -> dict[str, list[str]]:
    """Return the names of the devices that have each text."""
    groups: dict[str, list[str]] = {}
    for device, text in sorted(texts.items(), key=lambda item: split_numbers(item[0].name)):
        groups.setdefault(text, []).append(device.name)
    return groups


def _list_waves(forecast: WaveForecast, fleet: PacedFleet, *, when: str) -> Iterator[str]:
    """Yield lines with the waves, their total time, and the setting that limits them."""
    waves = forecast.waves
    written = f"{when}{len(forecast.changes)} devices are written"
    total = format_estimate(forecast.total_s)
    if fleet.limit == 1:
        yield f"{written} one at a time, in about {total}."
    else:
        yield f"{written} in {len(waves)} waves, in about {total}:"
        for number, wave in enumerate(waves[:_SHOWN_WAVES], 1):
            yield f"  {number}. {format_list(sort_names(device.name for device in wave))}"
        if len(waves) > _SHOWN_WAVES:
            yield f"  and {len(waves) - _SHOWN_WAVES} more"

    if fleet.policy_limit:
        yield f"The fleet policy allows {fleet.policy_limit} at once. Its limits for zones and risk groups can add waves."
    elif not fleet.setting:
        yield f"To write several at once, add `devicesAtOnce: {DEFAULT_DEVICES_AT_ONCE}` beside `sourceRef` {_IN_SYNC_FILE}."
    elif fleet.limit == 1:
        yield f"`devicesAtOnce` is {fleet.setting}, which allows one device. For several, set it to 2 or more {_IN_SYNC_FILE}."


def _describe_spacing(fleet: PacedFleet, changes: Sequence[PendingChange]) -> Iterator[str]:
    """Yield why devices are kept apart although no cable asks for it, and how to declare otherwise."""
    pairs = fleet.list_pairs(changes)
    for pair in pairs[:_SHOWN_PAIRS]:
        names = format_list(sort_names(device.name for device in pair.members))
        yield f"Kept apart: {names}, because {_PAIR_CAUSES[pair.cause]} {pair.shared}."
    if len(pairs) > _SHOWN_PAIRS:
        yield f"Further pairs that are kept apart: {len(pairs) - _SHOWN_PAIRS}."

    doubts = {device: _describe_doubt(fleet, device) for device in fleet.list_unknown(changes)}
    for doubt, alone in _group_devices(doubts).items():
        yield f"{doubt} of {format_list(alone)}, so each of these is written alone."

    if pairs or doubts:
        yield (
            f"If such a device does not back up the others or depend on them, add `{INDEPENDENT_SITE}: NAME` to the "
            "`metadata.labels` of its CiscoDevice, with another NAME for each site."
        )


def _describe_doubt(fleet: PacedFleet, device: NamespacedName) -> str:
    state = fleet.devices.get(device)
    if state is None or state.neighbors is None:
        return "The worker has no complete list of the neighbors"
    if state.gateways is None:
        return "The worker could not read the HSRP and VRRP addresses"
    return "CDP and LLDP show no link to the other devices among the neighbors"
