"""Says what an upgrade needs of the flash, and which work on it precedes the install. No I/O."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.conditions import Condition, get_condition
from gitops_ctl.core.json_value import get_bool, get_str
from gitops_ctl.devices.access.images.flash_copy import build_copy_path
from gitops_ctl.devices.drivers.flash_plan import FlashContents, FlashPlan, FlashRequest, find_staged_image
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade

FLASH_CLEANED: Final = "FlashCleaned"
"""A condition that is False while something is to be removed from flash before the install."""
STAGED_CHECKED: Final = "StagedImageChecked"
"""A condition that is False while the image from which the target version was added earlier is to be read back."""


def is_pending(upgrade: Upgrade, condition: str) -> bool:
    """Return True if the work that a condition stands for is still to be done before the first claim."""
    return not upgrade.claims and get_str(get_condition(upgrade.status, condition) or {}, "status") == "False"


def build_flash_request(upgrade: Upgrade, *, size: int, uses_gnoi: bool) -> FlashRequest:
    """Return what an upgrade with an image of `size` bytes needs of the flash."""
    copy = "" if uses_gnoi else build_copy_path(get_str(upgrade.spec, "imageSource", "sha256"))
    return FlashRequest(
        upgrade.target_version,
        size,
        upgrade.local_path or copy,
        is_copied=not upgrade.local_path,
        prepares=upgrade.strategy == PREPARE_ONLY,
        has_separate_standby=get_bool(upgrade.status, "individualSupervisorInstall"),
    )


def list_flash_work(contents: FlashContents, request: FlashRequest, plan: FlashPlan) -> Iterator[Condition]:
    """Yield a condition for each step that must precede the install: the removals, and the check of a staged image."""
    if plan.removals:
        names = ", ".join(removal.name for removal in plan.removals)
        yield Condition(FLASH_CLEANED, "False", "Progressing", f"to be removed: {names}")
    if request.prepares and (path := find_staged_image(contents, request)):
        yield Condition(STAGED_CHECKED, "False", "Progressing", f"to be read back: {path}")
