"""The manager's flags for how often software rollouts are reconciled, planned and checked."""

import functools
from collections.abc import Callable
from typing import Final, cast

import click

from gitops_ctl.devices.upgrades.intervals import RolloutIntervals

_DEFAULTS: Final = RolloutIntervals()
_SECONDS: Final = click.FloatRange(min=0.1)

_FLAGS: Final = {
    "rollout-resync": ("resync_s", "Maximum seconds between reconciles of a running rollout."),
    "planning-retry": ("planning_retry_s", "Seconds between planning attempts while a device is not ready."),
    "activation-recheck": (
        "activation_recheck_s",
        "Maximum seconds between checks of an activation window that is not open yet.",
    ),
    "preflight-interval": (
        "preflight_s",
        (
            "Seconds between a device's preflight checks. After this time, a plan is also proposed for approval "
            "even if a preflight is missing."
        ),
    ),
}


def rollout_options[R](function: Callable[..., R]) -> Callable[..., R]:
    """Add the flags for the rollout intervals to a command, which receives them as `RolloutIntervals` in `rollouts`."""

    @functools.wraps(function)
    def wrapped(*arguments: object, **given: object) -> R:
        values = {field: cast("float", given.pop(flag.replace("-", "_"))) for flag, (field, _) in _FLAGS.items()}
        return function(*arguments, rollouts=RolloutIntervals(**values), **given)

    for flag, (field, text) in reversed(_FLAGS.items()):
        default = getattr(_DEFAULTS, field)
        wrapped = click.option(f"--{flag}", type=_SECONDS, default=default, show_default=True, help=text)(wrapped)
    return wrapped
