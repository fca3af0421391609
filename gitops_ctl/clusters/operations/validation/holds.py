"""Keep a Sync from applying a change of a TalosCluster's kube-proxy mode without consent, or during a migration.

The consent rule is `policies/kube-proxy-consent.yaml`, the same policy that the API server enforces. Where the signers
of the commits are known, a consent that is void or that no signer introduced counts as missing.
"""

from functools import cache
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ICHOR_GROUP, VERSION
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.libraries import CEL_LIBRARY
from gitops_ctl.documents.cel.match_resources import AdmissionSubject
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.documents.shape import ObjectDiagnostic

if TYPE_CHECKING:
    from gitops_ctl.documents.cel.admission_policy import PolicyEngine

TALOS_CLUSTER: Final = GroupKind(ICHOR_GROUP, "TalosCluster")
CONSENT: Final = format_pointer(("metadata", "annotations", ANNOTATION_CONFIRM_SWITCH))
MODE: Final = "/spec/cni/kubeProxy"
_POLICY_FILE: Final = "kube-proxy-consent.yaml"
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

    The update must pass the consent policy. Where the signers are known, one must have introduced the consent
    annotation.
    """
    if request.old is None:
        return None
    if not CEL_LIBRARY.is_installed:
        return _hold_unchecked_change(request.old, request.new)
    subject = AdmissionSubject(request.new, request.old, ICHOR_GROUP, VERSION, "talosclusters")
    if denials := consent_policy().evaluate(subject):
        message = denials[0].message.removeprefix(_prefix())
        return ObjectDiagnostic(ErrorCode.CONSENT_MISSING, message, CONSENT, consent=_get_due_consent(request))
    if request.authors is None or get_mode(request.new) == get_mode(request.old):
        return None
    if request.authors.get_introducer(CONSENT) is not None:
        return None
    void = request.authors.get_void_reason(CONSENT)
    reason = void or (
        "the annotation was not introduced since the trusted root; remove it, then add it again in a later commit"
    )
    return ObjectDiagnostic(
        ErrorCode.CONSENT_MISSING,
        f"the consent to {get_mode(request.new)} is not valid: {reason}",
        CONSENT,
        consent=_get_due_consent(request),
    )


def _get_due_consent(request: HoldInputs) -> tuple[str, str]:
    return ANNOTATION_CONFIRM_SWITCH, get_mode(request.new)


def _hold_unchecked_change(old: JsonObject, new: JsonObject) -> ObjectDiagnostic | None:
    """Hold each change of the mode, since the policy cannot be evaluated. It passes every other update."""
    if get_mode(new) == get_mode(old):
        return None
    code = ErrorCode.LIBRARY_MISSING
    # The status of a held object has no field for a hint.
    message = f"{CEL_LIBRARY.describe_need('a change of spec.cni.kubeProxy')}; {code.fix}"
    return ObjectDiagnostic(code, message, MODE)


@cache
def consent_policy() -> PolicyEngine:
    """Compile and cache the bundled admission policy that requires consent to a change of kube-proxy mode.

    Raises:
        FileNotFoundError: the installation has no policies.
        Refused: the policy cannot be compiled (code RULE).
    """
    # Importing CEL takes longer than most checks, so do it only when a TalosCluster has changed.
    from gitops_ctl.documents.cel.admission_policy import compile_policies  # noqa: PLC0415

    data = (find_manifest("policies") / _POLICY_FILE).read_bytes()
    return compile_policies(document.tree for document in load(data, file=_POLICY_FILE).documents)


@cache
def _prefix() -> str:
    return f"policy {consent_policy().policies[0].name}: "
