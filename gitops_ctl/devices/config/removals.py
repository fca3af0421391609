"""Reads `spec.removals`, for the worker that carries them out and for the preview that predicts it."""

from collections.abc import Iterable, Sequence
from typing import Final

from gitops_ctl.core.canonical import digest
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tree import DesiredConfig

_REMEMBERED: Final = 256


def identify_removal(removal: JsonObject) -> str:
    """Return the short digest by which the ownership record remembers an item of `spec.removals`."""
    return digest(removal)[-16:]


def list_due(removals: Iterable[JsonObject], owned: Ownership) -> list[JsonObject]:
    """Return the items of `spec.removals` that the device has not had yet."""
    return [removal for removal in removals if identify_removal(removal) not in owned.removals]


def list_done(owned: Ownership, written: Iterable[JsonObject]) -> tuple[str, ...]:
    """Return `Ownership.removals` for a device that has now also had the items `written`."""
    return tuple(dict.fromkeys((*owned.removals, *map(identify_removal, written))))[-_REMEMBERED:]


def render_removals(
    removals: Sequence[JsonObject], profile: DeviceProfile, fallback: DeviceProfile, mask: SecretMask
) -> list[DesiredConfig]:
    """Render the earlier data of each item. Raises InvalidConfiguration if even `fallback` does not take it.

    `fallback` is the profile of any release. A key may have left the data because the device's release lacks it.
    """
    trees = []
    for removal in removals:
        data = get_object(removal, "inline")
        try:
            trees.append(render_configuration(data, profile, mask=mask))
        except InvalidConfiguration:
            trees.append(render_configuration(data, fallback, mask=mask))
    return trees
