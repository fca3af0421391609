"""Holds back writes after a restore from a backup.

The backup does not know what was written, rolled back or consented to after it was made. A device that needs no change
has nothing to repeat. Any other waits for a consent to its plan, whose digest is new with the object's UID.
"""

import shlex

from gitops_ctl.api.cisco.iosxe_config_status import RestoreState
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
    if stored != "Held" and not declaration.predates_restore:
        return None

    is_in_sync = plan is not None and not (plan.counts.total or plan.blockers or plan.saves_startup)
    # Under `report` a person reviews the plan before enforcing it, but cannot see that a CLI block was sent.
    is_only_compared = plan is not None and config.drift_policy == "report" and not plan.counts.cli
    has_consent = plan is not None and plan.digest == declaration.allowed_halt
    if config.is_settled or is_in_sync or is_only_compared or has_consent:
        return "Released"
    return "Held"


def describe_restore_hold(config: ConfigState, declaration: DeclaredConfig) -> str:
    """Return why a configuration's planned write is held after a backup restore, and the command to release it."""
    assert config.plan is not None
    counts = config.plan.counts
    void = declaration.void_consents.get(HALTED_CHANGE)
    blocks = f", of which {counts.cli} are CLI blocks that the device may have already" if counts.cli else ""
    command = f"gitops-ctl consent after-restore {config.plan.digest} {shlex.quote(declaration.file)}"
    return (
        f"the restored backup does not know the latest writes, and the plan has {counts.total} changes{blocks}. Review "
        f"them, then run `{command} --name {config.key.name}` and sign the change"
        + (f" (the consent in Git does not count: {void})" if void else "")
    )
