"""Builds the messages in a configuration's `status.grant` that say why it is not written, and what to run."""

import shlex
from collections.abc import Collection
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import ConsentType, Halt, PublishedPlan
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import HALTED_CHANGE, ConfigState, DeclaredConfig, DeviceState, get_rollback_advice
from gitops_ctl.devices.config.reasons import ConfigReason

_CONSENT_COMMANDS: Final = {
    "MassRemoval": "mass-removal",
    "ManagementChange": "management-change",
    HALTED_CHANGE: "halted-change",
}


def describe_missing_consents(config: ConfigState, declaration: DeclaredConfig) -> str:
    """Say which signed consents a configuration's planned write lacks, and how to give them; "" if it lacks none."""
    plan = config.plan
    if plan is None:
        return ""
    given = {consent.type for consent in declaration.consents if consent.digest == plan.digest}
    missing = [consent for consent in plan.consents_needed if consent not in given]
    return "; ".join(_describe_consent(consent, plan, config, declaration) for consent in missing)


def _describe_consent(
    consent: ConsentType, plan: PublishedPlan, config: ConfigState, declaration: DeclaredConfig
) -> str:
    if consent == "MassRemoval":
        risk = f"removes {plan.removed_entries} of {plan.owned_entries} owned entries"
    elif config.lacks_timer:
        risk = f"changes management access, and the device offers no confirmed commit ({get_rollback_advice(config.driver)})"
    else:
        risk = "changes a login, or sends commands for management access, which no rollback covers"
    return f"the plan {risk}: {format_consent(consent, plan.digest, config, declaration)}"


def format_consent(consent: str, digest: str, config: ConfigState, declaration: DeclaredConfig) -> str:
    """Return the instruction to run `gitops-ctl consent` for a consent type and `digest`, and to sign the change.

    If Git has such a consent that does not count, the text also says why.
    """
    command = f"gitops-ctl consent {_CONSENT_COMMANDS[consent]} {digest} {shlex.quote(declaration.file)}"
    void = declaration.void_consents.get(consent)
    note = f" (the consent in Git does not count: {void})" if void else ""
    return f"run `{command} --name {config.key.name}` and sign the change{note}"


def describe_blocker(config: ConfigState, device: DeviceState) -> str:
    """Return the first blocker in a configuration's plan as `reason: message`, or "" if there is none.

    A missing opt-in to unconfirmed writes is skipped if `device` now has that opt-in.
    """
    blockers = config.plan.blockers or () if config.plan else ()
    found = (
        item
        for item in blockers
        if not (device.allows_unconfirmed_writes and item.reason == ConfigReason.OPT_IN_MISSING)
    )
    return next((f"{item.reason}: {item.message}" for item in found), "")


def describe_halt(halt: Halt, config: ConfigState, declaration: DeclaredConfig, retried: ConfigState | None) -> str:
    """Return the message for a configuration whose commit failed elsewhere: that failure, and how to go on.

    `retried` is the failed configuration whose retry is suggested, if any.
    """
    result = "rolled back" if halt.result == "RolledBack" else "failed"
    cause = halt.reason if halt.harm in (None, halt.reason) else f"{halt.reason}: {halt.harm}"
    undone = ", so this device went back" if config.undo is not None and config.undo.result == "Undone" else ""
    retry = f", or retry with {format_retry(retried)}" if retried is not None else ""
    return (
        f"{halt.config} {result} on this commit ({cause}){undone}; commit a fix or a revert for this "
        f"device too{retry}. To write it as it is, {format_consent(HALTED_CHANGE, halt.digest, config, declaration)}"
    )


def describe_undo(config: ConfigState) -> str:
    """Say why a device did not undo a commit that failed elsewhere; "" if it did, or has reported no undo."""
    if config.undo is None or config.undo.result == "Undone":
        return ""
    return f"the commit failed elsewhere, and was not taken back here: {config.undo.message}"


def describe_closed_window(closed: str, config: ConfigState, declaration: DeclaredConfig) -> str:
    """Return `closed`, the reason why a change waits for a maintenance window, with the command to write it anyway."""
    command = f"gitops-ctl consent outside-window {shlex.quote(declaration.file)} --name {config.key.name}"
    return f"{closed}. To write it now, run `{command}` and sign the change"


def format_retry(config: ConfigState) -> str:
    """Return the command that sends a failed change again."""
    return f"`gitops-ctl reconcile {config.key.name} -n {config.key.namespace}`"


def describe_overdue(overdue: Collection[NamespacedName]) -> str:
    """Return a note, to append to a message, that names the first of the configurations whose write is overdue.

    It is "" if there are none.
    """
    if not overdue:
        return ""
    return (
        f"; the write of {min(overdue)} is overdue and keeps its slot until its result is known: "
        "restore access to that device, or replace or retire it with `gitops-ctl device` to give the write up"
    )
