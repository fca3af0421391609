"""Says what a write would do, or wait for, beyond the entries of `status.drift`. No I/O."""

from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus

SAVE_NOTE: Final = "the running configuration is then saved to startup, with any unsaved changes of others"
_CONSENT_RISKS: Final = {
    "MassRemoval": "removes much of the configuration",
    "ManagementChange": "changes management access",
}


def list_plan_notes(status: IOSXEConfigStatus) -> list[str]:
    """Return one sentence each for the entries left out, CLI templates, the save, consents and blockers."""
    plan, drift, notes = status.plan, status.drift, []
    if plan is None:
        return []
    if drift is not None and drift.total > len(drift.entries):
        notes.append(f"{drift.total - len(drift.entries)} more changes are not listed; {drift.total} in all")
    notes += [f"CLI template {block.name} is sent" for block in status.cli if block.state in ("Pending", "Failed")]
    if plan.saves_startup:
        notes.append(SAVE_NOTE)
    notes += [
        f"the write {_CONSENT_RISKS[consent]}, so it needs a signed consent"
        for consent in plan.consents_needed
        if status.grant is None or not status.grant.has_consent(consent, plan.digest)
    ]
    return notes + [f"nothing can be written ({item.reason}): {item.message}" for item in plan.blockers or ()]
