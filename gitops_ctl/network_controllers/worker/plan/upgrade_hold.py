"""Holds back the writes that only an upgrade of gitops-ctl would cause, until a person asks for them. No I/O.

A new release may compare settings, or apply kinds, that the release before it did not.
"""

from collections.abc import Collection
from typing import Final

from msgspec.structs import replace

from gitops_ctl.api.cisco.network_controller_config_status import ConfigCondition, ConfigReason
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.network_controllers.adapters.model import EntryKind
from gitops_ctl.network_controllers.worker.plan.journal import Journal
from gitops_ctl.network_controllers.worker.plan.model import Difference, PlanPolicy

_OBSTACLE: Final = (
    "found after an upgrade of gitops-ctl, so it waits for a change of the config or gitops-ctl reconcile"
)
_UNSERVED: Final = (ConfigReason.MODEL_VERSION_NOT_QUALIFIED, ConfigReason.SECTION_NOT_SUPPORTED)
"""The refusals that only another spec or another release ends."""


def start_upgrade_hold(journal: Journal, config: JsonObject, policy: PlanPolicy, revision: str) -> Journal:
    """Return the journal with the decision whether writes wait after an upgrade of gitops-ctl.

    They wait, for as long as the config stays at `revision`, if an earlier release has already handled this generation
    of `config`. The decision is made only once, and only in apply mode.
    """
    status = get_object(config, "status")
    kinds = policy.kinds.values() if policy.applies else ()
    is_same_spec = get_int(status, "observedGeneration") == get_int(config, "metadata", "generation")
    has_run = any(status.get(name) for name in ("journal", "lastAppliedHash", "driftCount"))
    if journal.held_revision is None and any(kind.was_partly_compared for kind in kinds):
        journal = replace(journal, held_revision=revision if is_same_spec and has_run else "")
    if journal.held_kinds_revision is None and any(kind.is_newly_applied for kind in kinds):
        # A config whose sections were unsupported has been compared, but was never applied and has no drift.
        was_compared = has_run or status.get("lastControllerCheck")
        was_known = was_compared or get_str(get_condition(status, ConfigCondition.READY) or {}, "reason") in _UNSERVED
        journal = replace(journal, held_kinds_revision=revision if is_same_spec and was_known else "")
    return journal


def end_upgrade_hold(journal: Journal) -> Journal:
    """Return the journal with the holds after an upgrade of gitops-ctl released."""
    return replace(
        journal,
        held_revision=journal.held_revision and "",
        held_kinds_revision=journal.held_kinds_revision and "",
    )


def _is_kind_held(journal: Journal, kind: EntryKind, revision: str) -> bool:
    """Return True if writes of this kind wait because an earlier gitops-ctl release only compared it.

    The hold lasts while the config is at the revision that the journal has recorded.
    """
    return kind.is_newly_applied and journal.held_kinds_revision == revision


def apply_upgrade_hold(journal: Journal, writes: Collection[Difference], policy: PlanPolicy, revision: str) -> Journal:
    """Set `obstacle` on each write that waits after an upgrade, and return the journal without ended holds.

    The hold of partly compared kinds ends when none differs, so later drift is reverted as usual. That of newly applied
    kinds lasts as long as the revision, because nobody has asked for their drift to be reverted.
    """
    if journal.held_kinds_revision:
        for difference in writes:
            if _is_kind_held(journal, policy.kinds[difference.key.kind], revision):
                difference.obstacle = _OBSTACLE
    if journal.held_kinds_revision not in (None, "", revision):
        journal = replace(journal, held_kinds_revision="")

    held = []
    if journal.held_revision == revision:
        held = [item for item in writes if item.is_visible and policy.kinds[item.key.kind].was_partly_compared]
    for difference in held:
        difference.obstacle = difference.obstacle or _OBSTACLE
    return journal if held else replace(journal, held_revision=journal.held_revision and "")
