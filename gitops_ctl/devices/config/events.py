"""Events about grants. Routine waiting produces none, so a large commit does not flood the cluster."""

from gitops_ctl.api.cisco.iosxe_config_status import Grant
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.model import SLOT_REASONS, WARNING_REASONS
from gitops_ctl.kube.runtime.events import Emit


def emit_grant_event(emit: Emit, config: JsonObject, *, before: Grant | None, after: Grant) -> None:
    """Record a change of a grant's reason."""
    if before is not None and (before.generation, before.reason) == (after.generation, after.reason):
        return
    if after.reason in WARNING_REASONS:
        emit(config, "Warning", after.reason, after.message)
    elif after.reason in SLOT_REASONS:
        signer = f" by {after.signer}" if after.signer else ""
        emit(config, "Normal", after.reason, f"granted commit {(after.commit or '')[:12]}{signer}: {after.message}")
