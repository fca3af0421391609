"""Parse the Kubernetes objects of a migration into the values of `cni.model`.

The API server has already validated the objects, so nothing is rejected here. A field that is missing or has the wrong
type counts as absent.
"""

from collections.abc import Sequence
from datetime import datetime
from typing import TypeVar

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ANNOTATION_HOLD, ANNOTATION_INTRODUCED_COMMIT
from gitops_ctl.clusters.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.kube_proxy.model import (
    Action,
    Baseline,
    Cluster,
    ClusterRecord,
    ConsumedConsent,
    DeniedVersions,
    Drift,
    Lock,
    Machine,
    MachinePhase,
    MachineProgress,
    Mode,
    Operation,
    OperationControls,
    OperationState,
    Phase,
    Receipt,
    RequestResult,
    Role,
    StatusMessage,
    Timer,
    WorkerRequest,
)
from gitops_ctl.clusters.kube_proxy.observed import (
    ClusterObservation,
    Gate,
    HelmJob,
    ObservedCilium,
    ObservedKubeProxy,
    ObservedMachine,
    ObservedService,
    Override,
    PendingChange,
    Problem,
    RollOutCounts,
)
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339

W = TypeVar("W", Mode, Phase, Action, RequestResult, MachinePhase)


def parse_cluster(obj: JsonObject) -> Cluster:
    """Parse a TalosCluster."""
    cni = get_object(obj, "spec", "cni")
    values, report = get_object(cni, "values"), get_object(obj, "status", "cni", "helm")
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
        ignored_features=_strings(get_list(cni, "ignoredFeatures")),
        denied=tuple(
            DeniedVersions(get_str(item, "component"), get_str(item, "versions"), get_str(item, "reason"))
            for item in get_objects(cni, "deniedVersions")
        ),
        parallel=max(1, get_int(cni, "maxParallelWorkers", default=1)),
        cleanup=get_bool(cni, "consentCleanup", default=True),
        controls=parse_controls(get_object(cni, "operation")),
        deleted=is_terminating(obj),
        helm=helm,
        helm_report=StatusMessage(get_str(report, "reason"), get_str(report, "message")) if is_reported else None,
    )


def parse_cluster_record(status: JsonObject) -> ClusterRecord:
    """Parse the reconciler's part of a TalosCluster's status."""
    cni, lock = get_object(status, "cni"), get_object(status, "lock")
    consumed, drift = get_object(cni, "consumedConsent"), get_object(cni, "drift")
    target = parse_mode(get_str(consumed, "target"))
    return ClusterRecord(
        mode=parse_mode(get_str(cni, "kubeProxy")),
        consumed=ConsumedConsent(get_str(consumed, "commit"), target, get_str(consumed, "operationUID"))
        if target
        else None,
        drift=Drift(get_str(drift, "reason"), get_str(drift, "message"), get_str(drift, "since")) if drift else None,
        lock=Lock(get_str(lock, "holder"), get_str(lock, "operationUID"), get_str(lock, "kind"), get_str(lock, "since"))
        if lock
        else None,
        inherited=get_str(cni, "inheritedConsent") if "inheritedConsent" in cni else None,
        authorized_helm=get_str(cni, "authorizedHelmHash"),
    )


def parse_controls(obj: JsonObject) -> OperationControls:
    """Parse `spec.cni.operation` of a cluster, or its copy in an operation's status."""
    return OperationControls(get_int(obj, "resume"), get_bool(obj, "cancel"), get_bool(obj, "breakLock"))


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
        pending=_parse_pending(observed) if observed else None,
    )


def parse_operation(obj: JsonObject) -> Operation | None:
    """Parse a TalosOperation. Return None unless its kind is `cni`."""
    target = parse_mode(get_str(obj, "spec", "target"))
    if get_str(obj, "spec", "kind") != "cni" or target is None:
        return None
    status = get_object(obj, "status")
    return Operation(
        key=NamespacedName.from_object(obj),
        uid=get_str(obj, "metadata", "uid"),
        created=get_str(obj, "metadata", "creationTimestamp"),
        cluster=get_str(obj, "spec", "clusterRef", "name"),
        target=target,
        commit=get_str(obj, "spec", "sourceCommit"),
        consent=get_str(obj, "metadata", "annotations", ANNOTATION_INTRODUCED_COMMIT).removeprefix("consent="),
        state=parse_operation_state(status),
        claims=frozenset(get_str(item, "id") for item in get_objects(status, "claims")),
        receipts={
            get_str(item, "id"): receipt
            for item in get_objects(status, "receipts")
            if (receipt := _parse_receipt(item))
        },
        observed=parse_observation(get_object(status, "observed")),
    )


def parse_operation_state(status: JsonObject) -> OperationState:
    """Parse the reconciler's part of an operation's status."""
    phase = _parse_enum(Phase, get_str(status, "phase")) or Phase.PENDING
    mirror = get_object(status, "operation")
    return OperationState(
        phase=phase,
        step=get_str(status, "step"),
        controls=parse_controls(mirror) if "operation" in status else None,
        timers=tuple(timer for item in get_objects(status, "clocks") if (timer := _parse_timer(item))),
        requests=tuple(request for item in get_objects(status, "requests") if (request := _parse_request(item))),
        baseline=_parse_baseline(get_object(status, "baseline")),
        progress=tuple(map(_parse_progress, get_objects(status, "machines"))),
        status=_parse_status_message(status, phase),
        pull_request=get_object(status, "pullRequest"),
    )


def parse_observation(obj: JsonObject) -> ClusterObservation | None:
    """Parse `status.observed`. Return None if there is no observation yet."""
    at = _parse_time(obj, "at")
    if at is None:
        return None
    return ClusterObservation(
        at=at,
        request=get_str(obj, "request"),
        cilium=_parse_cilium(get_object(obj, "cilium")) if "cilium" in obj else None,
        proxy=parse_kube_proxy(get_object(obj, "kubeProxy")) if "kubeProxy" in obj else None,
        machines={get_str(item, "name"): _parse_observed_machine(item) for item in get_objects(obj, "machines")},
        service=_parse_service(get_object(obj, "service")) if "service" in obj else None,
        kubernetes_version=get_str(obj, "kubernetesVersion"),
        problems=tuple(map(_parse_problem, get_objects(obj, "problems"))),
    )


def parse_mode(text: str) -> Mode | None:
    """Parse a mode. Return None if the string is not valid."""
    return _parse_enum(Mode, text)


def _parse_cilium(obj: JsonObject) -> ObservedCilium:
    value = obj.get("value")
    return ObservedCilium(
        present=get_bool(obj, "present"),
        value=value if isinstance(value, str) else None,
        agents=_parse_roll_out(obj, "agents"),
        operator=_parse_roll_out(obj, "operator"),
        checksum=get_str(obj, "checksum"),
        template_generation=get_int(obj, "templateGeneration"),
        template_written=_parse_time(obj, "templateWrittenAt"),
        written=_parse_time(obj, "configWrittenAt"),
        oldest_start=_parse_time(obj, "oldestAgentStart"),
        lagging=_strings(get_list(obj, "lagging")),
        overrides=tuple(
            Override(get_str(item, "object"), get_str(item, "value"), _strings(get_list(item, "nodes")))
            for item in get_objects(obj, "overrides")
        ),
        version=get_str(obj, "version"),
        service_host=get_str(obj, "serviceHost"),
        service_port=get_str(obj, "servicePort"),
        dependent_features=_strings(get_list(obj, "dependentFeatures")),
        helm_jobs=tuple(
            HelmJob(*(get_str(item, name) for name in ("name", "valuesHash", "state", "message")))
            for item in get_objects(obj, "helmJobs")
        ),
    )


def parse_kube_proxy(obj: JsonObject) -> ObservedKubeProxy:
    """Parse `status.observed.kubeProxy`."""
    return ObservedKubeProxy(
        present=get_bool(obj, "present"),
        roll_out=_parse_roll_out(obj, "rollOut"),
        pods=get_int(obj, "pods"),
        objects=tuple(map(_object_name, get_objects(obj, "objects"))),
        missing=tuple(map(_object_name, get_objects(obj, "missing"))),
        rendered=get_bool(obj, "rendered"),
        lagging=_strings(get_list(obj, "lagging")),
    )


def _parse_observed_machine(obj: JsonObject) -> ObservedMachine:
    prism = get_object(obj, "kubePrism")
    return ObservedMachine(
        name=get_str(obj, "name"),
        reachable=get_bool(obj, "reachable"),
        problem=_parse_problem(get_object(obj, "problem")) if "problem" in obj else None,
        version=get_str(obj, "version"),
        type=get_str(obj, "type"),
        contract=get_str(obj, "contract"),
        proxy=get_str(obj, "kubeProxy"),
        hash_active=get_str(obj, "hashActive"),
        hash_persistent=get_str(obj, "hashPersistent"),
        hash_desired=get_str(obj, "hashWanted"),
        pending=_parse_pending(obj),
        prism_healthy=get_bool(prism, "healthy"),
        prism_port=get_int(prism, "port"),
        gates=tuple(
            Gate(get_str(item, "name"), get_bool(item, "passed"), get_str(item, "message"))
            for item in get_objects(obj, "gates")
        ),
    )


def _parse_service(obj: JsonObject) -> ObservedService:
    return ObservedService(
        get_str(obj, "request"), get_str(obj, "result"), get_str(obj, "reason"), get_str(obj, "message")
    )


def _parse_request(obj: JsonObject) -> WorkerRequest | None:
    action, mode = _parse_enum(Action, get_str(obj, "action")), parse_mode(get_str(obj, "mode"))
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
    return Receipt(get_str(obj, "id"), result, get_str(obj, "at"), get_str(obj, "message"), get_str(obj, "hashApplied"))


def _parse_timer(obj: JsonObject) -> Timer | None:
    started, deadline = _parse_time(obj, "startedAt"), _parse_time(obj, "deadline")
    if started is None or deadline is None:
        return None
    return Timer(get_str(obj, "name"), started, deadline)


def _parse_baseline(obj: JsonObject) -> Baseline | None:
    at = _parse_time(obj, "at")
    return Baseline(get_str(obj, "checksum"), get_int(obj, "generation"), at) if at is not None else None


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


def _parse_pending(obj: JsonObject) -> tuple[PendingChange, ...]:
    return tuple(PendingChange(get_str(item, "path"), get_str(item, "class")) for item in get_objects(obj, "pending"))


def _parse_problem(obj: JsonObject) -> Problem:
    return Problem(get_str(obj, "reason"), get_str(obj, "message"))


def _parse_roll_out(obj: JsonObject, name: str) -> RollOutCounts | None:
    if name not in obj:
        return None
    counts = get_object(obj, name)
    return RollOutCounts(
        generation=get_int(counts, "generation"),
        observed_generation=get_int(counts, "observedGeneration"),
        desired=get_int(counts, "desired"),
        current=get_int(counts, "current"),
        updated=get_int(counts, "updated"),
        ready=get_int(counts, "ready"),
        available=get_int(counts, "available"),
    )


def _object_name(obj: JsonObject) -> str:
    namespace = f"{get_str(obj, 'namespace')}/" if get_str(obj, "namespace") else ""
    return f"{get_str(obj, 'kind')} {namespace}{get_str(obj, 'name')}"


def _parse_time(obj: JsonObject, name: str) -> datetime | None:
    text = get_str(obj, name)
    try:
        return from_rfc3339(text) if text else None
    except ValueError:
        return None


def _strings(items: Sequence[object]) -> tuple[str, ...]:
    return tuple(item for item in items if isinstance(item, str))


def _parse_enum(kind: type[W], text: str) -> W | None:
    return kind(text) if text in {word.value for word in kind} else None
