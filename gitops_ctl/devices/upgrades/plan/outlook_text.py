"""Tells the person who approves a plan how long it takes, and what is down or untried. No I/O."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.duration import format_estimate
from gitops_ctl.devices.model.reload_window import ReloadWindow, parse_reload_window
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.spec import PlanSpec

_RELOAD_S: Final = 1200
"""An assumption, only for the forecast."""
_NAMES_IN_A_LINE: Final = 10


def describe_outlook(rollout: FrozenRollout) -> Iterator[str]:
    """Yield the expected duration of a frozen plan, its untried switches, and the switches that are down."""
    if rollout.plan.strategy == "Reload" or rollout.plan.activation_window:
        yield from _describe_duration(rollout.plan, rollout.expected_waves)
    yield from describe_untried(rollout.plan)
    yield from _describe_down(rollout)


def describe_untried(plan: PlanSpec) -> Iterator[str]:
    """Yield a line about the switches that go last, if there are any."""
    if plan.untried:
        yield f"Last and untried, because no canary has the same model series: {format_list(plan.untried, limit=20)}."


def count_nights(plan: PlanSpec, window: ReloadWindow, waves: int) -> int:
    """Return how many periods of the window the waves need. A wave that has started may outlast its period."""
    length_s = (window.not_after - window.not_before).total_seconds()
    nights = 1
    start_s = 0
    for duration_s in _list_durations(plan, waves):
        if start_s >= length_s:
            nights += 1
            start_s = 0
        start_s += duration_s
    return nights


def _list_durations(plan: PlanSpec, waves: int) -> list[int]:
    return [_RELOAD_S + plan.effective_canary_soak_s, *[_RELOAD_S + plan.effective_wave_soak_s] * (waves - 1)]


def _describe_duration(plan: PlanSpec, waves: int) -> Iterator[str]:
    assumption = f"if a reload takes {format_estimate(_RELOAD_S)}"
    window = parse_reload_window(plan.activation_window)
    if window is None:
        duration = format_estimate(sum(_list_durations(plan, waves)))
        yield f"Expected: {pluralize(waves, 'wave')} in {duration}, {assumption}."
        return

    nights = count_nights(plan, window, waves)
    yield f"Expected: {pluralize(waves, 'wave')} in {pluralize(nights, 'night')}, {assumption}."
    if nights > 1 and not window.is_daily:
        yield (
            "warning: the window opens only once, and a switch that has not started in time keeps its version. "
            "To go on each night, plan anew with --repeat."
        )


def _describe_down(rollout: FrozenRollout) -> Iterator[str]:
    down = rollout.down_devices
    policy = rollout.effective.policy
    names = list(down)
    effect = "The approval accepts that" if policy.yields_to_plan else "The fleet policy counts that as unavailable"
    for first in range(0, len(names), _NAMES_IN_A_LINE):
        yield f"Down: {', '.join(names[first : first + _NAMES_IN_A_LINE])}. {effect}."

    if not policy.yields_to_plan and len(down) >= policy.unavailable:
        yield (
            f"warning: the fleet policy allows {policy.unavailable} unavailable, so nothing starts until a switch "
            "is back, or retired with `gitops-ctl device retire`."
        )
    for name, held_back in down.items():
        if held_back:
            yield f"warning: no reload of {format_list(held_back)} while the redundant partner {name} is down."
