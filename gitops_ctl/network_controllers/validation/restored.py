"""Keeps a restored NetworkControllerConfig in report mode while applying it could repeat a write."""

from gitops_ctl.api.base import parse_or_none
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfigSpec
from gitops_ctl.api.cisco.network_controller_config_status import ConfigReason
from gitops_ctl.api.names import ANNOTATION_RESTORED_AT
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_str
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.documents.shape import ObjectDiagnostic


def hold_restored_config(question: HoldInputs) -> ObjectDiagnostic | None:
    """Return an error if a NetworkControllerConfig restored from a backup may not enter apply mode yet; else None.

    It may once its spec, apart from the mode, is that of the backup, and a comparison with the controller has found no
    drift. One that the backup lacks, and whose spec is older than the restore, is not created in apply mode.
    """
    if get_str(question.new, "spec", "mode") != "apply":
        return None
    if "/spec" in question.before_restore:
        return _build_unreviewed("the restored backup does not have it")

    live = question.old or EMPTY
    if not get_str(live, "metadata", "annotations", ANNOTATION_RESTORED_AT):
        return None
    reason = get_str(get_condition(get_object(live, "status"), "Ready") or EMPTY, "reason")
    if not _has_same_spec(question.new, live):
        cause = "the spec has changed since"
    elif get_int(live, "status", "driftCount"):
        cause = "the controller differs from Git"
    elif reason == ConfigReason.SECTION_OWNED_ELSEWHERE:
        cause = "it cannot be compared while an older config has one of its sections"
    elif get_str(live, "status", "phase") in ("InSync", "Drifted") or reason == ConfigReason.UNSUPPORTED:
        return None
    else:
        message = "it was restored from a backup, and stays in report mode until it is compared with the controller"
        return ObjectDiagnostic(ErrorCode.DEPENDENCY_NOT_READY, message, "/spec/mode")
    return _build_unreviewed(f"it was restored from a backup, and {cause}")


def _build_unreviewed(cause: str) -> ObjectDiagnostic:
    message = (
        f"{cause}, so a write may be repeated; commit mode: report, review the differences, and then commit mode: apply"
    )
    return ObjectDiagnostic(ErrorCode.RESTORE_UNREVIEWED, message, "/spec/mode")


def _has_same_spec(*objects: JsonObject) -> bool:
    new, old = (
        parse_or_none(NetworkControllerConfigSpec, {**get_object(obj, "spec"), "mode": "report"}) for obj in objects
    )
    return new is not None and new == old
