"""Register the document rules and the health checks of NetworkControllers and their configs.

The models and the adapters are imported with the first such document, so that other repositories do not pay for them.
"""

from collections.abc import Iterable, Sequence
from functools import cache

from gitops_ctl.api.names import ANNOTATION_RESTORED_AT
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.redaction import register_spec_comparison
from gitops_ctl.documents.rules.document_rules import register_check
from gitops_ctl.documents.rules.holds import HoldInputs, register_hold
from gitops_ctl.documents.rules.live_overrides import register_live_override
from gitops_ctl.documents.rules.references import register_references
from gitops_ctl.documents.rules.set_rules import SetRule, register_set_rule
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.network_controllers.validation.documents import (
    NETWORK_CONTROLLER,
    NETWORK_CONTROLLER_CONFIG,
    check_identity,
    find_config_references,
    list_related_objects,
)
from gitops_ctl.sync.health.kstatus import register_health
from gitops_ctl.sync.model import CURRENT, HealthStatus, ObjectHealth


@cache
def register() -> None:
    """Register the rules and hooks, once per process."""
    for kind in (NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG):
        register_check(kind, _check_document)
        register_hold(kind, check_identity)
        register_health(kind, assess_health)
    register_hold(NETWORK_CONTROLLER_CONFIG, _hold_restored)
    register_live_override(NETWORK_CONTROLLER_CONFIG, end_restore_hold)
    register_references(NETWORK_CONTROLLER_CONFIG, find_config_references)
    register_spec_comparison(NETWORK_CONTROLLER_CONFIG, ("source",), _compare_sources)
    register_set_rule("network-configs", SetRule(NETWORK_CONTROLLER_CONFIG, list_related_objects, _check_set))


def assess_health(obj: JsonObject) -> ObjectHealth:
    """Return the health of a NetworkController or its config from its phase, for a Sync that waits for it.

    A paused object counts as healthy. Outside the mode `apply`, so does one that has drifted or is `Unsupported`.
    """
    status = get_object(obj, "status")
    ready = get_condition(status, "Ready") or EMPTY
    phase = get_str(status, "phase")
    message = get_str(ready, "message")
    is_compared = phase == "Drifted" or get_str(ready, "reason") == "Unsupported"
    if phase in ("Ready", "InSync", "Paused") or (is_compared and get_str(obj, "spec", "mode") != "apply"):
        return CURRENT
    if phase in ("Error", "Failed"):
        return ObjectHealth(HealthStatus.FAILED, message)
    return ObjectHealth(HealthStatus.IN_PROGRESS, message or "the controller's worker has not reported yet")


def _check_document(document: Document) -> Iterable[ObjectDiagnostic]:
    from gitops_ctl.network_controllers.installed_adapters import ADAPTERS  # noqa: PLC0415
    from gitops_ctl.network_controllers.validation.spec import check_config, check_controller  # noqa: PLC0415

    check = check_controller if document.id.group_kind == NETWORK_CONTROLLER else check_config
    return check(document, ADAPTERS)


def end_restore_hold(obj: JsonObject, live: JsonObject) -> JsonObject:
    """Return `obj` with an empty restored-at annotation if the live object has that annotation; else unchanged.

    The first apply that is allowed after a restore thus ends the hold on the object.
    """
    if ANNOTATION_RESTORED_AT not in get_object(live, "metadata", "annotations"):
        return obj
    annotations = {**get_object(obj, "metadata", "annotations"), ANNOTATION_RESTORED_AT: ""}
    return {**obj, "metadata": {**get_object(obj, "metadata"), "annotations": annotations}}


def _hold_restored(question: HoldInputs) -> ObjectDiagnostic | None:
    from gitops_ctl.network_controllers.validation.restored import hold_restored_config  # noqa: PLC0415

    return hold_restored_config(question)


def _check_set(documents: Sequence[Document], namespace: str) -> Iterable[Diagnostic]:
    from gitops_ctl.network_controllers.installed_adapters import ADAPTERS  # noqa: PLC0415
    from gitops_ctl.network_controllers.validation.config_set import check_config_set  # noqa: PLC0415

    return check_config_set(documents, namespace, ADAPTERS)


def _compare_sources(live: JsonObject, desired: JsonObject) -> Iterable[tuple[str, JsonValue, JsonValue]]:
    from gitops_ctl.network_controllers.installed_adapters import ADAPTERS  # noqa: PLC0415
    from gitops_ctl.network_controllers.redaction import redact_sources  # noqa: PLC0415
    from gitops_ctl.sync.drift.diff import diff_values, is_same  # noqa: PLC0415

    specs = get_object(live, "spec"), get_object(desired, "spec")
    if is_same(*(spec.get("source") for spec in specs)):
        return []
    before, after = redact_sources(specs, ADAPTERS)
    differences = [(item.pointer, item.live, item.desired) for item in diff_values(before, after, "/spec/source")]
    return differences or [("/spec/source", "(one order)", "(another order)")]
