"""Parse TalosClusters, TalosMachines and TalosOperations into the immutable values of the `model` module.

The API server has already validated the objects, so nothing is raised here. A field that is missing or has the wrong
type counts as absent.
"""

import re
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ANNOTATION_HOLD, ANNOTATION_INTRODUCED_COMMIT
from gitops_ctl.clusters.operations.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.operations.maintenance.added import parse_added, parse_overwritten
from gitops_ctl.clusters.operations.maintenance.spec import MaintenanceRecord, parse_requests
from gitops_ctl.clusters.operations.model import (
    KIND,
    Action,
    AgentBaseline,
    Cluster,
    ClusterLock,
    ClusterOperation,
    ClusterRecord,
    ConfirmedCommit,
    ConsumedConsent,
    DeniedVersions,
    Machine,
    MachinePhase,
    MachineProgress,
    Mode,
    ModeDrift,
    OperationControls,
    OperationState,
    PendingCleanup,
    Phase,
    Receipt,
    RequestResult,
    Role,
    StatusMessage,
    Timer,
    WorkerRequest,
)
from gitops_ctl.clusters.operations.observed import (
    ClusterObservation,
    PendingChange,
)
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_fields import (
    decode_list,
    decode_optional,
    decode_record,
    get_strings,
    get_time,
)
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_object, get_objects, get_str

_REASON_PREFIX: Final = re.compile(r"([A-Z][A-Za-z0-9]{1,62}): ")
"""Where release 0.1.0 stored the reason of a refusal: at the start of its message."""


def parse_cluster(obj: JsonObject) -> Cluster:
    """Parse a TalosCluster."""
    cni = get_object(obj, "spec", "cni")
    values = get_object(cni, "values")
    report = get_object(obj, "status", "cni", "helm")
    helm = parse_helm_spec(obj)
    is_reported = helm is not None and get_str(report, "specHash") == helm.hash
    return Cluster(
        key=NamespacedName.from_object(obj),
        uid=get_str(obj, "metadata", "uid"),
        mode=parse_mode(get_str(cni, "kubeProxy")) or Mode.ENABLED,
        consent=get_str(obj, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH),
        record=parse_cluster_record(get_object(obj, "status")),
        preset=get_str(cni, "preset", default="cilium"),
        handover=get_str(cni, "handover", default="disabled"),
        locator=values or None,
        contract=get_str(obj, "spec", "contract"),
        ignored_features=get_strings(cni, "ignoredFeatures"),
        denied=decode_list(DeniedVersions, cni, "deniedVersions"),
        parallel=max(1, get_int(cni, "maxParallelWorkers", default=1)),
        cleanup=get_bool(cni, "consentCleanup", default=True),
        controls=decode_record(OperationControls, get_object(cni, "operation")),
        deleted=is_terminating(obj),
        helm=helm,
        helm_report=StatusMessage(get_str(report, "reason"), get_str(report, "message")) if is_reported else None,
        maintenance=parse_requests(obj),
        prepared=decode_list(PendingCleanup, get_object(obj, "status"), "prepared"),
        added=parse_added(obj),
        overwritten=parse_overwritten(obj),
    )


def parse_cluster_record(status: JsonObject) -> ClusterRecord:
    """Parse the reconciler's part of a TalosCluster's status."""
    cni = get_object(status, "cni")
    consumed = get_object(cni, "consumedConsent")
    target = parse_mode(get_str(consumed, "target"))
    used = ConsumedConsent(get_str(consumed, "commit"), target, get_str(consumed, "operationUID")) if target else None
    return ClusterRecord(
        mode=parse_mode(get_str(cni, "kubeProxy")),
        consumed=used,
        drift=decode_optional(ModeDrift, cni, "drift"),
        lock=decode_optional(ClusterLock, status, "lock"),
        inherited=get_str(cni, "inheritedConsent") if "inheritedConsent" in cni else None,
        authorized_helm=get_str(cni, "authorizedHelmHash"),
        maintenance=decode_list(MaintenanceRecord, status, "maintenance"),
    )


def parse_machine(obj: JsonObject) -> Machine:
    """Parse a TalosMachine."""
    observed = get_object(obj, "status", "observed")
    role: Role = "controlplane" if get_str(obj, "spec", "role") == "controlplane" else "worker"
    return Machine(
        name=get_str(obj, "metadata", "name"),
        role=role,
        held=get_str(obj, "metadata", "annotations", ANNOTATION_HOLD) == "true",
        has_base=bool(get_object(obj, "spec", "configSecretRef")),
        renders_proxy=get_bool(observed, "rendersKubeProxy", default=get_str(observed, "kubeProxy") == "enabled"),
        pending=decode_list(PendingChange, observed, "pending") if observed else None,
        worker_release=get_str(observed, "release") if observed else None,
    )


def parse_operation(obj: JsonObject) -> ClusterOperation | None:
    """Parse a TalosOperation. Return None if its kind or target is unknown, or it lacks the request of its kind."""
    kind = get_str(obj, "spec", "kind")
    target = parse_mode(get_str(obj, "spec", "target"))
    maintenance = parse_requests(obj).get(kind)
    if (kind != KIND and maintenance is None) or target is None:
        return None
    status = get_object(obj, "status")
    return ClusterOperation(
        key=NamespacedName.from_object(obj),
        uid=get_str(obj, "metadata", "uid"),
        created=get_str(obj, "metadata", "creationTimestamp"),
        cluster=get_str(obj, "spec", "clusterRef", "name"),
        target=target,
        commit=get_str(obj, "spec", "sourceCommit"),
        consent=get_str(obj, "metadata", "annotations", ANNOTATION_INTRODUCED_COMMIT).rpartition("=")[2],
        state=parse_operation_state(status),
        claims=frozenset(get_str(item, "id") for item in get_objects(status, "claims")),
        receipts={
            get_str(item, "id"): receipt
            for item in get_objects(status, "receipts")
            if (receipt := _parse_receipt(item))
        },
        observed=parse_observation(get_object(status, "observed")),
        maintenance=maintenance,
        machines=get_strings(get_object(obj, "spec"), "machines"),
        has_status="phase" in status,
    )


def parse_operation_state(status: JsonObject) -> OperationState:
    """Parse the reconciler's part of an operation's status."""
    phase = _parse_enum(Phase, get_str(status, "phase")) or Phase.PENDING
    mirror = get_object(status, "operation")
    return OperationState(
        phase=phase,
        step=get_str(status, "step"),
        controls=decode_record(OperationControls, mirror) if "operation" in status else None,
        timers=tuple(timer for item in get_objects(status, "clocks") if (timer := _parse_timer(item))),
        requests=tuple(request for item in get_objects(status, "requests") if (request := _parse_request(item))),
        baseline=_parse_baseline(get_object(status, "baseline")),
        progress=tuple(map(_parse_progress, get_objects(status, "machines"))),
        status=_parse_status_message(status, phase),
        pull_request=get_object(status, "pullRequest"),
        confirmed=decode_optional(ConfirmedCommit, status, "confirmed"),
    )


def parse_observation(obj: JsonObject) -> ClusterObservation | None:
    """Parse `status.observed`. Return None if there is no observation yet."""
    return decode_record(ClusterObservation, obj) if get_time(obj, "at") is not None else None


def parse_mode(text: str) -> Mode | None:
    """Return the kube-proxy mode named `enabled` or `replaced`, or None for any other text."""
    return _parse_enum(Mode, text)


def _parse_request(obj: JsonObject) -> WorkerRequest | None:
    action = _parse_enum(Action, get_str(obj, "action"))
    mode = parse_mode(get_str(obj, "mode"))
    if action is None or mode is None:
        return None
    return WorkerRequest(
        get_str(obj, "id"),
        action,
        mode,
        get_str(obj, "machine"),
        get_str(obj, "hashBefore"),
        get_str(obj, "hashWanted"),
    )


def _parse_receipt(obj: JsonObject) -> Receipt | None:
    result = _parse_enum(RequestResult, get_str(obj, "result"))
    if result is None:
        return None
    message = get_str(obj, "message")
    reason = get_str(obj, "reason")
    if not reason and result is RequestResult.REFUSED and (prefix := _REASON_PREFIX.match(message)):
        reason = prefix[1]
    return Receipt(get_str(obj, "id"), result, get_str(obj, "at"), message, get_str(obj, "hashApplied"), reason)


def _parse_timer(obj: JsonObject) -> Timer | None:
    started = get_time(obj, "startedAt")
    deadline = get_time(obj, "deadline")
    if started is None or deadline is None:
        return None
    return Timer(get_str(obj, "name"), started, deadline)


def _parse_baseline(obj: JsonObject) -> AgentBaseline | None:
    at = get_time(obj, "at")
    return AgentBaseline(get_str(obj, "checksum"), get_int(obj, "generation"), at) if at is not None else None


def _parse_progress(obj: JsonObject) -> MachineProgress:
    role: Role = "controlplane" if get_str(obj, "role") == "controlplane" else "worker"
    return MachineProgress(
        get_str(obj, "name"),
        role,
        _parse_enum(MachinePhase, get_str(obj, "state")) or MachinePhase.PENDING,
        get_str(obj, "hashBefore"),
        get_str(obj, "hashWanted"),
        get_str(obj, "hashApplied"),
        get_str(obj, "appliedAt"),
        get_str(obj, "message"),
    )


def _parse_status_message(status: JsonObject, phase: Phase) -> StatusMessage:
    """Return why the operation is paused, how it ended, or what it is waiting for."""
    kind = phase.value if phase in (Phase.PAUSED, Phase.AWAITING, Phase.VERIFYING) else "Succeeded"
    condition = get_condition(status, kind) or EMPTY
    reason = get_str(condition, "reason")
    return StatusMessage(
        "" if reason == phase.value and not phase.is_finished else reason, get_str(condition, "message")
    )


def _parse_enum[W: (Mode, Phase, Action, RequestResult, MachinePhase)](kind: type[W], text: str) -> W | None:
    return kind(text) if text in {word.value for word in kind} else None
