"""Keeps an upgrade of gitops-ctl from resetting, by itself, a setting that the release before it did not see. No I/O."""

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from gitops_ctl.controllers.worker.plan.journal import Journal
from gitops_ctl.controllers.worker.plan.model import Difference, PlanPolicy
from gitops_ctl.core.json_value import JsonObject, get_int, get_object

_OBSTACLE: Final = (
    "found after an upgrade of gitops-ctl, so it waits for a change of the config or gitops-ctl reconcile"
)


def start_upgrade_hold(journal: Journal, config: JsonObject, policy: PlanPolicy, revision: str) -> Journal:
    """Decide once whether the config is held: it is if an earlier release has applied this generation."""
    is_affected = policy.applies and any(kind.was_partly_compared for kind in policy.kinds.values())
    if journal.held_revision is not None or not is_affected:
        return journal
    status = get_object(config, "status")
    is_same_spec = get_int(status, "observedGeneration") == get_int(config, "metadata", "generation")
    has_run = any(status.get(name) for name in ("journal", "lastAppliedHash", "driftCount"))
    return replace(journal, held_revision=revision if is_same_spec and has_run else "")


def end_upgrade_hold(journal: Journal) -> Journal:
    """Return a journal that holds nothing."""
    return replace(journal, held_revision="") if journal.held_revision else journal


def apply_upgrade_hold(journal: Journal, writes: Iterable[Difference], policy: PlanPolicy, revision: str) -> Journal:
    """Set the obstacle of each held update. The hold ends when there is none, so later drift is reverted as usual."""
    held = [
        difference
        for difference in (writes if journal.held_revision == revision else ())
        if difference.change == "Update"
        and difference.is_visible
        and policy.kinds[difference.key.kind].was_partly_compared
    ]
    for difference in held:
        difference.obstacle = difference.obstacle or _OBSTACLE
    return journal if held else end_upgrade_hold(journal)
