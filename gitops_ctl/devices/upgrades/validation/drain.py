"""Warns about rollouts whose drain the fleet policy forbids, and drain-safe workloads that would block a drain."""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import get_object, get_objects, get_str
from gitops_ctl.devices.model.names import DRAIN_SAFE
from gitops_ctl.devices.upgrades.validation.policy import is_fleet_policy
from gitops_ctl.devices.upgrades.validation.rules import ROLLOUT
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.rules.set_rules import SetRule
from gitops_ctl.documents.shape import ObjectDiagnostic

_DRAINABLE: Final = (GroupKind("apps", "Deployment"), GroupKind("apps", "ReplicaSet"))
KINDS: Final = (
    *_DRAINABLE,
    GroupKind("apps", "StatefulSet"),
    GroupKind("apps", "DaemonSet"),
    GroupKind("batch", "Job"),
)


def validate_workload(document: Document) -> Iterator[ObjectDiagnostic]:
    """Warn if a workload whose Pods are labelled as safe to drain would block a Node's drain.

    Also warn about a topology spread constraint that may keep an evicted Pod's replacement Pending.
    """
    template = get_object(document.tree, "spec", "template")
    if get_str(template, "metadata", "labels", DRAIN_SAFE) != "true":
        return
    # Import the drain only when there is such a workload.
    from gitops_ctl.devices.upgrades.drain.eligibility import check_template  # noqa: PLC0415

    is_drainable = document.id.group_kind in _DRAINABLE
    problems = check_template(template) if is_drainable else [("", "is not that of a Deployment or a ReplicaSet")]
    for pointer, text in problems:
        message = f"its Pods would block a drain: the template {text}"
        hint = f"change it, or remove the label {DRAIN_SAFE}"
        yield ObjectDiagnostic(ErrorCode.RULE, message, f"/spec/template{pointer}", hint, severity="warning")
    for index, spread in enumerate(get_objects(template, "spec", "topologySpreadConstraints")):
        if get_str(spread, "whenUnsatisfiable") == "DoNotSchedule" and get_str(spread, "nodeTaintsPolicy") != "Honor":
            message = "a drained Node still counts for this spread, so the replacement of its Pod may stay Pending"
            pointer = f"/spec/template/spec/topologySpreadConstraints/{index}"
            yield ObjectDiagnostic(ErrorCode.RULE, message, pointer, "set nodeTaintsPolicy: Honor", severity="warning")


def _check_drains_allowed(documents: Sequence[Document], _namespace: str) -> Iterator[Diagnostic]:
    """Warn about each rollout whose drain exceeds what the fleet policy allows.

    Nothing is checked unless `documents` has exactly one policy, and that is valid. It is only a warning, because
    holding a rollout that is already running would keep a cancel from reaching it.
    """
    draining = [
        item
        for item in documents
        if item.id.group_kind == ROLLOUT and get_object(item.tree, "spec", "plan", "workloads", "drain")
    ]
    policies = [item for item in documents if is_fleet_policy(item)]
    if not draining or len(policies) != 1:
        return  # the planner decides with the live policy
    from gitops_ctl.devices.upgrades.drain.eligibility import check_allowed  # noqa: PLC0415
    from gitops_ctl.devices.upgrades.ledger.bootstrap import parse_policy_record  # noqa: PLC0415
    from gitops_ctl.devices.upgrades.plan.spec import parse_drain  # noqa: PLC0415

    try:
        allowed = parse_policy_record(policies[0].tree).policy.drain
    except Refused:
        return  # reported on the policy
    for document in draining:
        asked = parse_drain(get_object(document.tree, "spec", "plan"))
        if asked is not None and (message := check_allowed(asked, allowed)):
            code = ErrorCode.WORKLOAD_POLICY_UNSUPPORTED
            yield document.to_diagnostic(ObjectDiagnostic(code, message, "/spec/plan/workloads", severity="warning"))


ALLOWED_RULE: Final = SetRule(ROLLOUT, lambda _rollouts: frozenset(), _check_drains_allowed)
