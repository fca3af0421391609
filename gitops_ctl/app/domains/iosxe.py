"""Register the document rules and the health check of device configurations."""

from functools import cache

from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.config.validation.documents import (
    build_name_rule,
    build_overlap_rule,
    check_config,
    compare_specs,
    find_device_reference,
)
from gitops_ctl.devices.config.validation.stages import EMPTY_STAGE_RULE
from gitops_ctl.documents.redaction import register_spec_comparison
from gitops_ctl.documents.rules.document_rules import register_check
from gitops_ctl.documents.rules.references import register_references
from gitops_ctl.documents.rules.set_rules import register_set_rule
from gitops_ctl.sync.health.kstatus import compute_generic_health, register_health
from gitops_ctl.sync.model import CURRENT, HealthStatus, ObjectHealth
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS


@cache
def register() -> None:
    """Register the rules and hooks, once per process."""
    for kind in DEVICE_CONFIG_KINDS:
        register_check(kind, check_config)
        register_references(kind, find_device_reference)
        register_set_rule(f"{kind.kind}-overlap", build_overlap_rule(kind))
        register_spec_comparison(kind, ("source", "cli"), compare_specs)
        register_health(kind, assess_config_health)
    for kind in DEVICE_CONFIG_KINDS[1:]:
        register_set_rule(f"{kind.kind}-name", build_name_rule(kind))
    register_set_rule("empty-stages", EMPTY_STAGE_RULE)


def assess_config_health(obj: JsonObject) -> ObjectHealth:
    """Return the health of a device configuration, for a Sync that waits for it.

    One whose `driftPolicy` is not `revert` is always healthy. Otherwise it fails if the manager has denied or halted
    the write of its current generation, and else its conditions decide.
    """
    # `check` imports this module, and a typed view would make each of its runs load pydantic.
    if get_str(obj, "spec", "driftPolicy") != "revert":
        return CURRENT
    status = get_object(obj, "status")
    is_current = get_int(status, "grant", "generation") == get_int(obj, "metadata", "generation")
    if is_current and get_str(status, "grant", "state") in ("Denied", "Halted"):
        return ObjectHealth(HealthStatus.FAILED, get_str(status, "grant", "message"))
    if "conditions" not in status:
        return ObjectHealth(HealthStatus.IN_PROGRESS, "the network worker has not reported yet")
    return compute_generic_health(obj)
