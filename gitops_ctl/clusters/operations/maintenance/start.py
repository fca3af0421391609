"""Decide when a signed request for maintenance starts an operation, and when a later commit ends it.

A request counts only as the accepted revision declares it, and each commit that introduces one starts one operation.
Unlike a migration's consent, a request that predates its TalosCluster counts too: it leaves machines that match alone.
A commit that removes a patch introduces the rollout of the remaining ones.
"""

from collections.abc import Sequence
from dataclasses import replace

from msgspec import structs

from gitops_ctl.clusters.operations.maintenance.spec import (
    RERUN_HINT,
    ConfigPatch,
    ConfigRollout,
    KubernetesUpgrade,
    MaintenanceRecord,
    MaintenanceRequest,
)
from gitops_ctl.clusters.operations.model import (
    Cluster,
    ClusterAuthorization,
    ClusterOperation,
    ClusterRecord,
    ConsentCommit,
    MachinePhase,
    Phase,
    StatusMessage,
)
from gitops_ctl.clusters.operations.observed import ClusterProblem
from gitops_ctl.clusters.operations.plan.start import NOT_FROM_GIT
from gitops_ctl.core.conditions import format_list


def find_new_request(
    cluster: Cluster, operations: Sequence[ClusterOperation], authorization: ClusterAuthorization
) -> tuple[MaintenanceRequest, ConsentCommit] | None:
    """Return a signed maintenance request that needs a new operation, and the commit and person that introduced it.

    The live cluster must have the same request as Git, and the commit must not have started an operation yet. Returns
    None if there is no such request.
    """
    for kind, signed in authorization.maintenance.items():
        if cluster.maintenance.get(kind) != signed.request or authorization.held:
            continue
        of_kind = [operation for operation in operations if operation.kind == kind]
        unused = [origin for origin in signed.introduced if not _is_recorded(cluster.record, kind, origin.commit)]
        commits = {origin.commit for origin in unused}
        if any(operation.consent in commits and operation.maintenance == signed.request for operation in of_kind):
            continue
        for origin in unused:
            if all(operation.consent != origin.commit for operation in of_kind):
                return signed.request, origin
    return None


def is_still_requested(operation: ClusterOperation, authorization: ClusterAuthorization) -> bool:
    """Return True if the accepted revision has the request that the operation was created from."""
    signed = authorization.maintenance.get(operation.kind)
    return signed is not None and signed.request == operation.maintenance and operation.consent in signed.commits


def check_request_unused(record: ClusterRecord, operation: ClusterOperation) -> ClusterProblem | None:
    """Return a problem if the commit that requests this operation has already started one; otherwise None.

    Call it only for an operation that does not hold the lock.
    """
    if operation.machines:
        entry = find_record(record, operation.kind)
        if entry is None or not entry.succeeded or set(operation.machines) & set(entry.machines or ()):
            return ClusterProblem(NOT_FROM_GIT, "the last rollout has not left the machines of this operation out")
    elif _is_recorded(record, operation.kind, operation.consent):
        return ClusterProblem(NOT_FROM_GIT, "the request for this operation was already used by another one")
    return None


def record_start(
    record: ClusterRecord, operation: ClusterOperation, authorization: ClusterAuthorization
) -> ClusterRecord:
    """Return the cluster's status record with `operation` as the last of its kind, and its commits marked as used."""
    request = operation.maintenance
    assert request is not None
    is_current = is_still_requested(operation, authorization)
    commits = authorization.maintenance[request.kind].commits - {operation.consent} if is_current else ()
    others = (entry for entry in record.maintenance if entry.kind != request.kind)
    started = MaintenanceRecord(
        request.kind, operation.consent, request.digest, operation.uid, other_commits=tuple(sorted(commits))
    )
    if isinstance(request, ConfigRollout):
        started = structs.replace(started, inherited_removal="", has_overwritten=True)
    if operation.machines and (last := find_record(record, request.kind)) is not None:
        started = structs.replace(last, uid=operation.uid, succeeded=False)
    return replace(record, maintenance=(*others, started))


def record_results(record: ClusterRecord, operations: Sequence[ClusterOperation]) -> ClusterRecord:
    """Return the cluster's status record with each maintenance entry marked if its operation succeeded.

    The result is then known even after the operation is deleted.
    """
    succeeded = {operation.uid: operation for operation in operations if operation.state.phase is Phase.SUCCEEDED}
    entries = (
        _record_success(entry, succeeded[entry.uid]) if entry.uid in succeeded and not entry.succeeded else entry
        for entry in record.maintenance
    )
    return replace(record, maintenance=tuple(entries))


def _record_success(entry: MaintenanceRecord, operation: ClusterOperation) -> MaintenanceRecord:
    if operation.kind != ConfigRollout.kind:
        return structs.replace(entry, succeeded=True)
    done = {row.name for row in operation.state.progress if row.state is MachinePhase.DONE}
    if operation.machines:
        done = done.intersection(operation.machines).union(entry.machines or ())
    return structs.replace(entry, succeeded=True, machines=tuple(sorted(done)))


def record_inherited_removal(record: ClusterRecord, authorization: ClusterAuthorization) -> ClusterRecord:
    """Return the record in which a rollout of release 0.5.0 or earlier names the removal that Git has had since then.

    That removal starts nothing, or upgrading the manager could reboot machines.
    """
    entry = find_record(record, ConfigRollout.kind)
    if entry is None or entry.inherited_removal is not None or not authorization.revision:
        return record
    marked = structs.replace(entry, inherited_removal=authorization.last_removal)
    return replace(record, maintenance=tuple(marked if item is entry else item for item in record.maintenance))


def find_record(record: ClusterRecord, kind: str) -> MaintenanceRecord | None:
    """Return the record of the last maintenance operation of a kind, if there was one."""
    return next((entry for entry in record.maintenance if entry.kind == kind), None)


def have_patches_succeeded(record: ClusterRecord, authorization: ClusterAuthorization) -> bool:
    """Return True if the accepted revision has no patches, or the rollout of all of them has succeeded."""
    kind = ConfigRollout.kind
    signed = authorization.maintenance.get(kind)
    if signed is None:
        return kind not in authorization.maintenance_void_reasons
    entry = find_record(record, kind)
    if entry is None or not entry.succeeded:
        return False
    return entry.digest == signed.request.digest or all(_is_recorded(record, kind, commit) for commit in signed.commits)


def find_patch_wait(
    record: ClusterRecord, operation: ClusterOperation, authorization: ClusterAuthorization
) -> StatusMessage | None:
    """Return why an upgrade may not start yet. It cannot be undone, and a patch may be what prepares for it."""
    if not isinstance(operation.maintenance, KubernetesUpgrade) or have_patches_succeeded(record, authorization):
        return None
    message = "the upgrade waits until the patches in Git are rolled out; correct, rerun or remove them"
    return StatusMessage("PatchesPending", message)


def check_completed(cluster: Cluster, authorization: ClusterAuthorization) -> ClusterProblem | None:
    """Return why a maintenance request of a cluster has not been carried out, or None if all have.

    Call it only while no operation runs.
    """
    for kind, request in cluster.maintenance.items():
        entry = find_record(cluster.record, kind)
        signed = authorization.maintenance.get(kind)
        name = f"spec.{request.field}"
        is_signed = signed is not None and signed.request == request
        is_used = signed is not None and all(_is_recorded(cluster.record, kind, commit) for commit in signed.commits)
        is_current = entry is not None and (entry.digest == request.digest or (is_signed and is_used))
        if entry is not None and is_current and entry.succeeded:
            continue
        if is_current:
            rerun = RERUN_HINT if isinstance(request, ConfigRollout) else f"increase {name}.rerun"
            message = f"the operation for {name} ended before it finished; to run it again, {rerun}"
            return ClusterProblem("MaintenanceIncomplete", message)
        if is_signed:
            return ClusterProblem(
                "MaintenanceIncomplete", f"the operation for {name} has not run; `gitops-ctl status` shows why"
            )
        return ClusterProblem(
            "MaintenanceNotAuthorized", f"{name} starts nothing: {_describe_cause(request, authorization)}"
        )
    return None


def _describe_cause(live: MaintenanceRequest, authorization: ClusterAuthorization) -> str:
    if not authorization.revision:
        return authorization.unavailable_reason or "no revision is accepted yet"
    if void := authorization.maintenance_void_reasons.get(live.kind):
        return void
    cause = f"it differs from the accepted revision {authorization.revision[:12]}"
    signed = authorization.maintenance.get(live.kind)
    if differing := _get_patches(live) ^ _get_patches(signed.request if signed is not None else None):
        names = format_list(sorted({patch.name for patch in differing}))
        return f"{cause} in the patches {names}; a TalosConfigPatch counts only if the cluster's own Sync applies it"
    return cause


def _get_patches(request: MaintenanceRequest | None) -> frozenset[ConfigPatch]:
    return frozenset(request.patches if isinstance(request, ConfigRollout) else ())


def _is_recorded(record: ClusterRecord, kind: str, commit: str) -> bool:
    return any(entry.kind == kind and commit in (entry.commit, *entry.other_commits) for entry in record.maintenance)
