"""Encode the reconciler's part of each status, and build new TalosOperations.

The results contain only fields that the reconciler owns. They are written with server-side apply, so an omitted field
is removed.
"""

import hashlib
from collections.abc import Iterable, Sequence
from datetime import datetime

from msgspec import to_builtins

from gitops_ctl.api.names import ANNOTATION_INTRODUCED_BY, ANNOTATION_INTRODUCED_COMMIT, ICHOR_API_VERSION
from gitops_ctl.api.talos.kinds import WORKER_FIELDS
from gitops_ctl.clusters.operations.maintenance.spec import MaintenanceRecord, MaintenanceRequest
from gitops_ctl.clusters.operations.model import (
    KIND,
    KINDS,
    Cluster,
    ClusterOperation,
    ClusterRecord,
    ConsentCommit,
    MachineProgress,
    OperationState,
    Phase,
    WorkerRequest,
)
from gitops_ctl.core.conditions import MESSAGE_LIMIT, Condition, Status, merge_conditions, truncate
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object
from gitops_ctl.core.timestamps import to_rfc3339


def build_operation_status(state: OperationState, *, obj: JsonObject, now: datetime) -> JsonObject:
    """Return the reconciler's fields of an operation's status. `obj` is the stored operation."""
    status: dict[str, JsonValue] = {"phase": state.phase.value}
    if state.step:
        status["step"] = state.step
    if state.controls is not None:
        status["operation"] = to_builtins(state.controls)
    status["clocks"] = [
        {"name": timer.name, "startedAt": to_rfc3339(timer.started), "deadline": to_rfc3339(timer.deadline)}
        for timer in state.timers
    ]
    status["requests"] = [_encode_request(request) for request in state.requests]
    status["machines"] = [_encode_progress(entry) for entry in state.progress]
    if state.baseline is not None:
        baseline = {"checksum": state.baseline.checksum} if state.baseline.checksum else {}
        status["baseline"] = {
            **baseline,
            "generation": state.baseline.generation,
            "at": to_rfc3339(state.baseline.at),
        }
    if state.confirmed is not None:
        status["confirmed"] = to_builtins(state.confirmed)
    if state.pull_request:
        status["pullRequest"] = state.pull_request
    generation = get_int(obj, "metadata", "generation")
    status["observedGeneration"] = generation
    status["conditions"] = merge_conditions(
        get_object(obj, "status"), desired=build_conditions(state), generation=generation, now=now
    )
    return status


def build_conditions(state: OperationState) -> list[Condition]:
    """Return the conditions AwaitingCNIChange, VerifyingNewSide, Paused and Succeeded of a TalosOperation."""
    phase = state.phase
    current = state.status
    parts = [current.message, "" if state.note in current.message else state.note]
    text = "; ".join(part for part in parts if part)

    def displayed(kind: Phase) -> Condition:
        is_current = phase is kind
        return Condition(
            kind.value,
            _status(is_current),
            current.reason or kind.value if is_current else ("Passed" if phase is Phase.SUCCEEDED else "NotNow"),
            text if is_current else "",
        )

    reason = current.reason if phase.is_finished else phase.value
    done = Condition(
        "Succeeded",
        _status(phase is Phase.SUCCEEDED),
        reason or phase.value,
        state.note if phase is Phase.PAUSED else text,
    )
    paused = Condition(
        "Paused",
        _status(phase is Phase.PAUSED),
        current.reason if phase is Phase.PAUSED else "NotNow",
        current.message if phase is Phase.PAUSED else "",
    )
    return [displayed(Phase.AWAITING), displayed(Phase.VERIFYING), paused, done]


def strip_worker_fields(status: JsonObject) -> JsonObject:
    """Return an operation's status without the worker's fields."""
    return {name: value for name, value in status.items() if name not in WORKER_FIELDS}


def build_cluster_status(record: ClusterRecord) -> dict[str, JsonValue]:
    """Return the reconciler's fields of a TalosCluster's status, without conditions.

    A lock is left out if its holder is of a kind that this controller does not run.
    """
    cni: dict[str, JsonValue] = {}
    if record.mode is not None:
        cni["kubeProxy"] = record.mode.value
    if record.consumed is not None:
        used = record.consumed
        cni["consumedConsent"] = {"commit": used.commit, "target": used.target.value, "operationUID": used.uid}
    if record.inherited is not None:
        cni["inheritedConsent"] = record.inherited
    if record.authorized_helm:
        cni["authorizedHelmHash"] = record.authorized_helm
    if record.drift is not None:
        drift = record.drift
        message = truncate(drift.message, limit=MESSAGE_LIMIT)
        cni["drift"] = {"reason": drift.reason, "message": message, "since": drift.since}
    status: dict[str, JsonValue] = {"cni": cni} if cni else {}
    if record.maintenance:
        status["maintenance"] = [_encode_maintenance(entry) for entry in record.maintenance]
    lock = record.lock
    if lock is not None and lock.kind in KINDS:
        status["lock"] = to_builtins(lock)
    return status


def operation_name(
    cluster: Cluster,
    introduced: ConsentCommit,
    maintenance: MaintenanceRequest | None = None,
    earlier: Iterable[ClusterOperation] = (),
) -> str:
    """Return the name of a new TalosOperation, from the cluster, the authorizing commit and the mode or kind.

    The name is deterministic, so a repeated create finds the existing operation. One commit can have several rollouts
    to machines that were left out, so the `earlier` operations are part of such a name.
    """
    purpose = cluster.mode.value if maintenance is None else maintenance.kind
    seed = "\0".join((cluster.uid, introduced.commit, purpose, *sorted(operation.uid for operation in earlier)))
    return f"{cluster.key.name[:200]}-{purpose}-{hashlib.sha256(seed.encode()).hexdigest()[:10]}"


def build_operation(
    cluster: Cluster,
    *,
    introduced: ConsentCommit,
    commit: str,
    maintenance: MaintenanceRequest | None = None,
    machines: Sequence[str] = (),
    earlier: Sequence[ClusterOperation] = (),
) -> JsonObject:
    """Return the manifest of a new TalosOperation: for `maintenance`, or if that is None, for a migration.

    `introduced` is the commit and person that authorized it, and `commit` is the accepted revision. `machines`
    limits a rollout to those, which the cluster's `earlier` operations have left out.
    """
    verb = "consent" if maintenance is None else "install"
    return {
        "apiVersion": ICHOR_API_VERSION,
        "kind": "TalosOperation",
        "metadata": {
            "name": operation_name(cluster, introduced, maintenance, earlier if machines else ()),
            "namespace": cluster.key.namespace,
            "annotations": {
                ANNOTATION_INTRODUCED_BY: f"{verb}={introduced.person}",
                ANNOTATION_INTRODUCED_COMMIT: f"{verb}={introduced.commit}",
            },
            "ownerReferences": [cluster_reference(cluster)],
        },
        "spec": {
            "clusterRef": {"name": cluster.key.name},
            "kind": KIND if maintenance is None else maintenance.kind,
            "target": cluster.mode.value,
            "sourceCommit": commit,
            **({maintenance.field: maintenance.to_json()} if maintenance is not None else {}),
            **({"machines": list(machines)} if machines else {}),
        },
    }


def cluster_reference(cluster: Cluster) -> JsonObject:
    """Return an owner reference to a cluster."""
    return {"apiVersion": ICHOR_API_VERSION, "kind": "TalosCluster", "name": cluster.key.name, "uid": cluster.uid}


def operation_reference(operation: ClusterOperation) -> JsonObject:
    """Return an owner reference to an operation."""
    return {
        "apiVersion": ICHOR_API_VERSION,
        "kind": "TalosOperation",
        "name": operation.key.name,
        "uid": operation.uid,
    }


def _encode_maintenance(entry: MaintenanceRecord) -> JsonObject:
    encoded: dict[str, JsonValue] = {**to_builtins(entry), "otherCommits": list(entry.other_commits)}
    encoded = {name: value for name, value in encoded.items() if value not in ([], None)}
    return encoded if entry.machines is None else {**encoded, "machines": list(entry.machines)}


def _encode_request(request: WorkerRequest) -> JsonObject:
    fields = {
        "id": request.id,
        "action": request.action.value,
        "machine": request.machine,
        "mode": request.mode.value,
        "hashBefore": request.hash_before,
        "hashWanted": request.hash_desired,
    }
    return {name: value for name, value in fields.items() if value}


def _encode_progress(entry: MachineProgress) -> JsonObject:
    fields = {
        "name": entry.name,
        "role": entry.role,
        "state": entry.state.value,
        "hashBefore": entry.hash_before,
        "hashWanted": entry.hash_desired,
        "hashApplied": entry.hash_applied,
        "appliedAt": entry.applied_at,
        "message": truncate(entry.message, limit=MESSAGE_LIMIT),
    }
    return {name: value for name, value in fields.items() if value}


def _status(is_true: bool) -> Status:
    return "True" if is_true else "False"
