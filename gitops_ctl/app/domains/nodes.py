"""Register the validation of a CiscoDevice's handoff request and of telemetry, and the rejection of DeviceOperations in Git."""

from functools import cache

from gitops_ctl.core.ids import GroupKind
from gitops_ctl.devices.diagnostics.validation import refuse_operation
from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.validation import validate_handoff_request
from gitops_ctl.devices.telemetry.requests import check_telemetry
from gitops_ctl.documents.rules.document_rules import register_check
from gitops_ctl.kube.resources import IOSXE_TELEMETRY


@cache
def register() -> None:
    """Register the rules, once per process."""
    register_check(GroupKind(names.GROUP, names.DEVICE_KIND), validate_handoff_request)
    register_check(GroupKind(names.OPERATIONS_GROUP, "DeviceOperation"), refuse_operation)
    register_check(IOSXE_TELEMETRY.gvk.group_kind, check_telemetry)
