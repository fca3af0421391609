"""Builds the messages in a configuration's `status.grant` that say why it is not written, and what to run."""

import shlex
from collections.abc import Collection

from gitops_ctl.api.cisco.iosxe_config_status import ConsentType, Halt, PlanBlocker, PublishedPlan
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTSIDE_WINDOW
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import format_consent_command
from gitops_ctl.devices.config.model import (
    HALTED_CHANGE,
    ConfigState,
    DeclaredConfig,
    DeviceState,
    get_rollback_advice,
)
from gitops_ctl.devices.config.plan.consents import list_missing_types
from gitops_ctl.devices.config.reasons import ConfigReason


def describe_missing_consents(config: ConfigState, declaration: DeclaredConfig) -> str:
    """Say which signed consents a configuration's planned write lacks, and how to give them; "" if it lacks none."""
    plan = config.plan
    missing = list_missing_types(config, declaration)
    if plan is None or not missing:
        return ""

    # The command is the same for all devices, so a change of many needs it only once.
    risks = ", and ".join(_describe_risk(consent, plan, config) for consent in missing)
    notes = "".join(_describe_void(consent, declaration) for consent in missing)
    message = f"the plan {risks}: run `{format_consent_command(missing)}` and sign the change{notes}"

    # The worker's notes say which secret or login is at stake, and how to do without the consent.
    if "ManagementChange" in missing and plan.notes:
        message += f". Note: {'; '.join(plan.notes)}"
    return message


def _describe_risk(consent: ConsentType, plan: PublishedPlan, config: ConfigState) -> str:
    if consent == "MassRemoval":
        return f"removes {plan.removed_entries} of the {plan.owned_entries} entries that Git owns"
    if config.lacks_timer:
        advice = get_rollback_advice(config.driver)
        return f"changes management access, and the device offers no confirmed commit ({advice})"
    return "changes a login, a secret or management access, which no rollback covers"


def format_consent(digest: str, config: ConfigState, declaration: DeclaredConfig) -> str:
    """Return the instruction to sign the consent that lets a configuration go on after the halt with this `digest`."""
    command = f"gitops-ctl consent halted-change {digest} {shlex.quote(declaration.file)} --name {config.key.name}"
    return f"run `{command}` and sign the change{_describe_void(HALTED_CHANGE, declaration)}"


def _describe_void(consent: str, declaration: DeclaredConfig) -> str:
    void = declaration.void_consents.get(consent)
    return f" (the consent in Git does not count: {void})" if void else ""


def find_blocker(config: ConfigState, device: DeviceState) -> PlanBlocker | None:
    """Return the first blocker in a configuration's plan. A missing opt-in is skipped if `device` now has it."""
    for blocker in (config.plan and config.plan.blockers) or ():
        if not (device.allows_unconfirmed_writes and blocker.reason == ConfigReason.OPT_IN_MISSING):
            return blocker
    return None


def describe_blocker(config: ConfigState, device: DeviceState) -> str:
    """Return that blocker as `reason: message`, or "" if there is none."""
    blocker = find_blocker(config, device)
    return f"{blocker.reason}: {blocker.message}" if blocker else ""


def describe_halt(halt: Halt, config: ConfigState, declaration: DeclaredConfig, retried: ConfigState | None) -> str:
    """Return the message for a configuration whose commit failed elsewhere: that failure, and how to go on.

    `retried` is the failed configuration whose retry is suggested, if any.
    """
    result = "rolled back" if halt.result == "RolledBack" else "failed"
    cause = halt.reason if halt.harm in (None, halt.reason) else f"{halt.reason}: {halt.harm}"
    is_undone = config.undo is not None and config.undo.result == "Undone"
    undone = ", so the commit was undone on this device" if is_undone else ""
    retry = f", or retry with {format_retry(retried)}" if retried is not None else ""
    return (
        f"{halt.config} {result} on this commit ({cause}){undone}; commit a fix or a revert for this "
        f"device too{retry}. To write it as it is, {format_consent(halt.digest, config, declaration)}"
    )


def describe_secret_halt(halt: Halt, config: ConfigState, declaration: DeclaredConfig) -> str:
    """Return the message for a configuration whose new secret failed elsewhere: that failure, and how to go on."""
    result = "rolled back" if halt.result == "RolledBack" else "failed"
    return (
        f"{halt.config} {result} on the new value of {halt.secret_key} ({halt.reason}); store the previous value or "
        f"another with `gitops-ctl secret {halt.secret_key} -n {config.key.namespace}`. "
        f"To write it as it is, {format_consent(halt.digest, config, declaration)}"
    )


def describe_undo(config: ConfigState) -> str:
    """Say why a device did not undo a commit that failed elsewhere; "" if it did, or has reported no undo."""
    if config.undo is None or config.undo.result == "Undone":
        return ""
    return f"the commit failed elsewhere, and was not taken back here: {config.undo.message}"


def describe_closed_window(closed: str, config: ConfigState, declaration: DeclaredConfig) -> str:
    """Return `closed`, the reason why a change waits for a maintenance window, with the command to write it anyway."""
    return f"{closed}. To write it now, {format_window_consent(config, declaration)}"


def format_window_consent(config: ConfigState, declaration: DeclaredConfig) -> str:
    """Return the instruction to sign the consent that lets a configuration pass its windows and its stage."""
    command = f"gitops-ctl consent outside-window {shlex.quote(declaration.file)} --name {config.key.name}"
    return f"run `{command}` and sign the change{_describe_void(ANNOTATION_ALLOW_OUTSIDE_WINDOW, declaration)}"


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
        f"; the write of {min(overdue)} is overdue and counts as running until its result is known: "
        "restore access to that device, or replace or retire it with `gitops-ctl device` to give the write up"
    )
