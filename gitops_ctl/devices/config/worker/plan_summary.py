"""Reduces a plan to what the status and the decision need, without its YANG trees. No I/O."""

from collections.abc import Sequence

from gitops_ctl.api.cisco.iosxe_config import ConfigSecretRef
from gitops_ctl.devices.config.explain.lost_secrets import describe_lost_secrets, name_lost_secrets
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.model import limit_notes
from gitops_ctl.devices.config.worker.secret_refs import list_secret_blockers
from gitops_ctl.devices.config.worker.state import PlanSummary
from gitops_ctl.devices.config.worker.value_names import describe_unlisted_foreign
from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.yang.partial.losses import describe_losses
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask


def is_written(plan: ConfigPlan) -> bool:
    """Return True if a plan sends anything to the device."""
    return not all(change.is_unchanged_type for change in plan.changes)


def summarize_plan(
    plan: ConfigPlan,
    driver: ConfigDriver,
    profile: DeviceProfile,
    mask: SecretMask,
    *,
    secret_refs: Sequence[ConfigSecretRef],
    has_unread_secrets: bool,
) -> PlanSummary:
    """Return the summary of a plan. The caller adds what depends on the rendered spec and on the ownership record."""
    secrets = list_secret_blockers(plan, profile.dialect, secret_refs)
    unwritable = driver.list_unwritable(plan.edit, profile)
    incomplete = [describe_losses(plan.losses)] if plan.losses else []

    # The steps depend on the values, and a plan with an unread Secret has placeholders for some.
    notes = () if has_unread_secrets else profile.dialect.describe_steps(plan)
    foreign_notes, names_all_foreign = describe_unlisted_foreign(plan)
    lost_secrets = tuple(map(mask.redact_referenced, name_lost_secrets(plan, profile)))
    secret_notes = [describe_lost_secrets(lost_secrets)] if lost_secrets else []

    return PlanSummary(
        changes=plan.changes,
        digest=plan.digest,
        owned_entries=plan.owned_entries,
        removed_entries=plan.removed_entries,
        is_mass_removal=plan.is_mass_removal,
        retained=plan.retained,
        rewritten=plan.rewritten,
        unverified=plan.unverified,
        blockers=(
            *((item.reason, item.message) for item in secrets),
            *((ConfigReason.CONFIGURATION_INVALID.value, text) for text in unwritable),
            *((ConfigReason.ENTRY_INCOMPLETE.value, text) for text in incomplete),
        ),
        lost_secrets=lost_secrets,
        resends=driver.list_resends(plan) if is_written(plan) else [],
        held=plan.held,
        list_ids=tuple(list_id for list_id, record in plan.lists.items() if record.is_whole and names_all_foreign),
        notes=limit_notes([mask.redact_referenced(note) for note in (*secret_notes, *foreign_notes, *notes)]),
        pending_length=0,
        adopted=None,
    )
