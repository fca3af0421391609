"""Holds back writes after a restore from a backup, and where the record of a device is lost.

The backup does not know what was written, rolled back or consented to after it was made. A device that needs no change
has nothing to repeat. Any other waits for a consent to its plan, whose digest is new with the object's UID.

Without a backup, a plan that cannot disturb traffic goes on too. But a plan shows only the removals of what is owned, so
a device that may have values which Git has removed waits even if its plan is empty.
"""

import shlex

from gitops_ctl.api.cisco.iosxe_config_status import RestoreState
from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.config.model import HALTED_CHANGE, ConfigState, DeclaredConfig


def decide_restore_state(config: ConfigState, declaration: DeclaredConfig) -> RestoreState | None:
    """Decide whether a configuration's writes are held after a restore from a backup, for `status.grant.restore`.

    Returns None if no restore concerns it. It is `Released` once the device has the spec, needs no change, is only
    compared and lacks no CLI block, or a consent names its plan. Until then it is `Held`.
    """
    grant = config.grant
    plan = config.plan
    stored = grant.restore if grant is not None else None
    if declaration.problem or (stored == "Released" and grant is not None and grant.commit == declaration.commit):
        return stored

    # A release covers one spec: the source may accept the commits from before the restore in several steps.
    if stored != "Held" and not declaration.predates_restore and not _lacks_evidence(config):
        return None
    if plan is not None and plan.digest == declaration.allowed_halt:
        return "Released"
    if config.left_values:
        return "Held"

    is_in_sync = plan is not None and not (plan.counts.total or plan.blockers or plan.saves_startup)
    # Under `report` a person reviews the plan before enforcing it, but cannot see that a CLI block was sent.
    is_only_compared = plan is not None and config.drift_policy == "report" and not plan.counts.cli
    is_harmless = _is_without_backup(config, declaration) and (config.is_harmless or config.is_in_sync)
    if config.is_settled or is_in_sync or is_only_compared or is_harmless:
        return "Released"
    return "Held"


def _lacks_evidence(config: ConfigState) -> bool:
    may_repeat_cli = config.has_lost_ownership and config.plan is not None and config.plan.counts.cli > 0
    return config.is_base_unknown or bool(config.left_values) or may_repeat_cli


def _is_without_backup(config: ConfigState, declaration: DeclaredConfig) -> bool:
    return config.resumes is not None and not declaration.predates_restore


def describe_restore_hold(config: ConfigState, declaration: DeclaredConfig) -> str:
    """Return why a configuration's planned write is held after a backup restore, and the command to release it."""
    assert config.plan is not None
    counts = config.plan.counts
    void = declaration.void_consents.get(HALTED_CHANGE)
    blocks = f", of which {counts.cli} are CLI blocks that the device may have already" if counts.cli else ""
    command = f"gitops-ctl consent after-restore {config.plan.digest} {shlex.quote(declaration.file)}"
    ending = f"then run `{command} --name {config.key.name}` and sign the change"
    if void:
        ending += f" (the consent in Git does not count: {void})"

    if config.left_values:
        return (
            f"the record of what Git owns on the device is lost, and no write removes {format_list(config.left_values)}, "
            f"which Git has removed. Declare these again or remove them by hand, or else keep them and "
            f"review the {counts.total} changes of the plan{blocks}, {ending}"
        )
    cause = "the restored backup does not know the latest writes"
    if _is_without_backup(config, declaration):
        cause = "no record tells which commit the device has"
    return f"{cause}, and the plan has {counts.total} changes{blocks}. Review them, {ending}"
