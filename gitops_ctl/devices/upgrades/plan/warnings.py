"""Warnings for the approver of a plan. They block nothing."""

import enum
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.spec import NO_REBOOT, PlanSpec


class WarningReason(enum.StrEnum):
    """Reasons of plan warnings."""

    SOAK_ZERO = "SoakZeroUsesDefault"
    AGE_WITHOUT_EFFECT = "ObservationAgeWithoutEffect"
    VERSION_STYLE = "VersionStyleDiffers"
    """Only in plans that releases up to 0.2.0 froze."""
    TRANSFER_TOO_LONG = "TransferExceedsTimeout"
    MAY_RELOAD = "NoRebootMayReload"
    FLEET_BLOCKED = "FleetBlocksAdmission"


@dataclass(frozen=True, slots=True)
class PlanWarning:
    """A warning. `device` is "" if it concerns the whole plan."""

    reason: WarningReason
    message: str
    device: str = ""

    def __str__(self) -> str:
        where = f"{self.device}: " if self.device else ""
        return f"{where}{self.message} ({self.reason})"


def plan_warnings(plan: PlanSpec, *, policy_freshness_s: int) -> Iterator[PlanWarning]:
    """Warn about plan values that do not have the effect they suggest."""
    if plan.strategy == NO_REBOOT:
        message = (
            "a switch may reload although the strategy is NoReboot; if it does not, its next reload boots the new "
            "version, and nothing verifies or commits that. PrepareOnly never reloads"
        )
        yield PlanWarning(WarningReason.MAY_RELOAD, message)
    soaks = (
        ("canarySoakSeconds", plan.canary_soak_s, plan.effective_canary_soak_s),
        ("waveSoakSeconds", plan.wave_soak_s, plan.effective_wave_soak_s),
    )
    for name, written, effective in soaks:
        if not written:
            message = f"health.{name} is 0, which counts as unset and waits {effective} s; use 1 for no wait"
            yield PlanWarning(WarningReason.SOAK_ZERO, message)
    if plan.max_age_s > policy_freshness_s:
        message = (
            f"health.maxObservationAgeSeconds is {plan.max_age_s}, but the fleet policy accepts nothing older "
            f"than {policy_freshness_s} s"
        )
        yield PlanWarning(WarningReason.AGE_WITHOUT_EFFECT, message)


def transfer_warning(device: str, *, size: int, rate: int, install_timeout_s: int) -> PlanWarning | None:
    """Return a warning if the image cannot be transferred within the install timeout at the rate limit, else None.

    Args:
        size: image size in bytes, or 0 if unknown.
        rate: the limit in bytes per second, or 0 if unlimited.
    """
    if not size or not rate or size <= rate * install_timeout_s:
        return None
    message = (
        f"{size} bytes at {rate} bytes/s take {-(-size // rate)} s, but installTimeoutSeconds is {install_timeout_s}"
    )
    return PlanWarning(WarningReason.TRANSFER_TOO_LONG, message, device)


def rollout_warnings(rollout: FrozenRollout, preflights: Mapping[str, Preflight]) -> Iterator[PlanWarning]:
    """Yield the warnings for a frozen plan. `preflights` holds this plan's results by device name."""
    plan = rollout.plan
    yield from plan_warnings(plan, policy_freshness_s=rollout.effective.policy.freshness_s)
    for target in rollout.targets:
        preflight = preflights.get(target.device_name)
        warning = transfer_warning(
            target.device_name,
            size=preflight.image_size if preflight is not None else 0,
            rate=target.max_bytes_per_s,
            install_timeout_s=plan.install_timeout_s,
        )
        if warning is not None:
            yield warning
