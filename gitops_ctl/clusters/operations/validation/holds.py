"""Keep a Sync from applying a change of a TalosCluster's kube-proxy mode without consent, or during a migration.

The API server enforces the same consent rule with `policies/kube-proxy-consent.yaml`. Where the signers of the commits
are known, a consent that is void or that no signer introduced counts as missing.
"""

from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ICHOR_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.documents.shape import ObjectDiagnostic

TALOS_CLUSTER: Final = GroupKind(ICHOR_GROUP, "TalosCluster")
CONSENT: Final = format_pointer(("metadata", "annotations", ANNOTATION_CONFIRM_SWITCH))
MODE: Final = "/spec/cni/kubeProxy"
_DEFAULT: Final = "enabled"
_CNI: Final = "cni"


def get_mode(obj: JsonObject) -> str:
    """Return `spec.cni.kubeProxy` of a TalosCluster, which defaults to `enabled`."""
    return get_str(obj, "spec", "cni", "kubeProxy", default=_DEFAULT)


def check_migration_in_progress(request: HoldInputs) -> ObjectDiagnostic | None:
    """Return an error if a TalosCluster's kube-proxy mode is changed during a migration; otherwise None.

    The change is allowed if it is to that migration's target, or if the migration has not set the mode yet and can be
    cancelled. So is one with a consent, which `check_consent` judges: it takes the migration back.
    """
    old = request.old
    if old is None or get_mode(request.new) == get_mode(old) or get_str(old, "status", "lock", "kind") != _CNI:
        return None
    target = _running_target(old)
    if get_mode(request.new) == target or get_str(old, "status", "cni", "kubeProxy") != target:
        return None  # the same migration, or one that has changed nothing yet and is cancelled by this edit
    if get_str(request.new, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH) == get_mode(request.new):
        return None

    holder = get_str(old, "status", "lock", "holder")
    message = (
        f"the migration to {target} ({holder}) holds the cluster lock; other fields, including "
        f"spec.cni.operation, are applied once spec.cni.kubeProxy is {target} again; to go back, add the consent with "
        f"`gitops-ctl cni kube-proxy {get_mode(request.new)}`"
    )
    return ObjectDiagnostic(ErrorCode.SWITCH_IN_PROGRESS, message, MODE, consent=_get_due_consent(request))


def _running_target(obj: JsonObject) -> str:
    """Return the target of the running migration: that of its consent, or else the mode in the spec."""
    consumed = get_object(obj, "status", "cni", "consumedConsent")
    running_uid = get_str(obj, "status", "lock", "operationUID")
    return (
        get_str(consumed, "target")
        if running_uid and get_str(consumed, "operationUID") == running_uid
        else get_mode(obj)
    )


def check_consent(request: HoldInputs) -> ObjectDiagnostic | None:
    """Return an error if an update of a TalosCluster changes its kube-proxy mode without consent; otherwise None.

    The consent annotation must name the new mode. Where the signers are known, one must have introduced it.
    """
    mode = get_mode(request.new)
    if request.old is None or get_mode(request.old) == mode:
        return None

    consent = get_str(request.new, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH)
    if consent != mode:
        problem = f"the consent is for {consent}" if consent else "nobody consents"
        message = (
            f"spec.cni.kubeProxy changes from {get_mode(request.old)} to {mode}, and {problem}; "
            f"under metadata.annotations belongs {ANNOTATION_CONFIRM_SWITCH}: {mode}"
        )
        return ObjectDiagnostic(ErrorCode.CONSENT_MISSING, message, CONSENT, consent=_get_due_consent(request))

    if request.authors is None or request.authors.get_introducer(CONSENT) is not None:
        return None
    void = request.authors.get_void_reason(CONSENT)
    reason = void or (
        "the annotation was not introduced since the trusted root; remove it, then add it again in a later commit"
    )
    return ObjectDiagnostic(
        ErrorCode.CONSENT_MISSING,
        f"the consent to {mode} is not valid: {reason}",
        CONSENT,
        consent=_get_due_consent(request),
    )


def _get_due_consent(request: HoldInputs) -> tuple[str, str]:
    return ANNOTATION_CONFIRM_SWITCH, get_mode(request.new)
