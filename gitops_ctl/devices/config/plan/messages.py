"""The parts of a grant's message that tell a person what to run."""

import shlex
from collections.abc import Collection
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import ConsentType, PublishedPlan
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import HALTED_CHANGE, ConfigState, Declaration, get_rollback_advice

_CONSENT_COMMANDS: Final = {
    "MassRemoval": "mass-removal",
    "ManagementChange": "management-change",
    HALTED_CHANGE: "halted-change",
}


def describe_missing_consents(config: ConfigState, declaration: Declaration) -> str:
    """Say which consents the plan lacks, and how to give them; "" if it lacks none."""
    plan = config.plan
    if plan is None:
        return ""
    given = {consent.type for consent in declaration.consents if consent.digest == plan.digest}
    missing = [consent for consent in plan.consents_needed if consent not in given]
    return "; ".join(_describe_consent(consent, plan, config, declaration) for consent in missing)


def _describe_consent(consent: ConsentType, plan: PublishedPlan, config: ConfigState, declaration: Declaration) -> str:
    if consent == "MassRemoval":
        risk = f"removes {plan.removed_entries} of {plan.owned_entries} owned entries"
    elif config.lacks_timer:
        risk = f"changes management access, and the device offers no confirmed commit ({get_rollback_advice()})"
    else:
        risk = "changes a login, or sends commands for management access, which no rollback covers"
    return f"the plan {risk}: {format_consent(consent, plan.digest, config, declaration)}"


def format_consent(consent: str, digest: str, config: ConfigState, declaration: Declaration) -> str:
    """Return the instruction to sign a consent."""
    command = f"gitops-ctl consent {_CONSENT_COMMANDS[consent]} {digest} {shlex.quote(declaration.file)}"
    void = declaration.void_consents.get(consent)
    note = f" (the consent in Git does not count: {void})" if void else ""
    return f"run `{command} --name {config.key.name}` and sign the change{note}"


def describe_closed_window(closed: str, config: ConfigState, declaration: Declaration) -> str:
    """Say why a change waits for a window, and how to write it anyway."""
    command = f"gitops-ctl consent outside-window {shlex.quote(declaration.file)} --name {config.key.name}"
    return f"{closed}. To write it now, run `{command}` and sign the change"


def format_retry(config: ConfigState) -> str:
    """Return the command that sends a failed change again."""
    return f"`gitops-ctl reconcile iosxeconfig/{config.key.name} -n {config.key.namespace}`"


def describe_overdue(overdue: Collection[NamespacedName]) -> str:
    """Return the note about a write that holds its slot for too long, or ""."""
    if not overdue:
        return ""
    return (
        f"; the write of IOSXEConfig {min(overdue)} is overdue and keeps its slot until its result is known: "
        "restore access to that device, or delete the object to give the write up"
    )
