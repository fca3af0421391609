"""Decide when a signed revision starts a kube-proxy migration, and ensure that each consent is used once.

The mode and the consent count only as declared in the accepted revision. The live object must match them, so a value
written directly to the cluster authorizes nothing.

The record of a consumed consent is deleted with its TalosCluster. A consent that is already in Git when an object is
first seen is therefore recorded as inherited and starts nothing: an earlier object of that name may have consumed it.
Timestamps cannot decide this, because the time at which a commit was first seen is lost with its GitSource.
"""

from collections.abc import Iterable, Sequence

from gitops_ctl.clusters.operations.kube_proxy.helm.reasons import NOT_AUTHORIZED
from gitops_ctl.clusters.operations.model import (
    Cluster,
    ClusterAuthorization,
    ClusterOperation,
    ConsentCommit,
    ConsumedConsent,
    Phase,
)
from gitops_ctl.clusters.operations.observed import ClusterProblem

NOT_FROM_GIT = "NotFromGit"
_BROKEN = "LockBroken"


def is_pending(cluster: Cluster) -> bool:
    """Return True if the consent annotation names the spec's kube-proxy mode, and no migration has set it yet."""
    return cluster.consent == cluster.mode.value and cluster.record.mode is not cluster.mode


def detect_inherited_consent(cluster: Cluster, authorization: ClusterAuthorization) -> str | None:
    """Return the commit of a consent that is already in Git when a TalosCluster is first seen, so that it is not used.

    Returns an empty string if Git has no consent. Returns None if there is nothing to record: it is already recorded,
    no revision is accepted, or the consent is not valid. An invalid one has no commit and a later policy may validate
    it, so recording waits until it becomes valid or is removed.
    """
    if cluster.record.inherited is not None or not authorization.revision:
        return None
    if authorization.introduced is not None:
        return authorization.introduced.commit
    return None if authorization.consent else ""


def find_usable_consent(
    cluster: Cluster, operations: Sequence[ClusterOperation], authorization: ClusterAuthorization
) -> ConsentCommit | ClusterProblem | None:
    """Return the signed consent that starts a new kube-proxy migration of the cluster.

    Returns a ClusterProblem if a migration is requested but its consent is missing, used or not from Git. Returns None
    if none is requested, or nothing can start yet.
    """
    if cluster.deleted or not authorization.revision or not _is_requested(cluster, operations, authorization):
        return None

    if authorization.mode is not cluster.mode or authorization.consent != cluster.consent:
        return ClusterProblem(
            NOT_FROM_GIT,
            f"the accepted revision {authorization.revision[:12]} has spec.cni.kubeProxy {authorization.mode} "
            f"and the consent {authorization.consent or 'none'}; the live object has different values, which "
            "authorize nothing",
        )

    introduced = authorization.introduced
    if introduced is None:
        message = authorization.void_reason or (
            "no signer with the verb consent has introduced the current value of the annotation since the "
            "pinned root; remove it, then add it again in a later commit"
        )
        return ClusterProblem("ConsentMissing" if authorization.void_reason else NOT_FROM_GIT, message)

    if authorization.held:
        return None
    return _check_unused(cluster, operations, introduced)


def _check_unused(
    cluster: Cluster, operations: Sequence[ClusterOperation], introduced: ConsentCommit
) -> ConsentCommit | ClusterProblem | None:
    given = f"the consent that {introduced.person} gave in {introduced.commit}"
    if is_consumed(cluster, operations, introduced.commit):
        if not all(operation.is_finished for operation in operations):
            return None
        message = f"{given} has already been used; remove it, then add it again in a later commit"
        return ClusterProblem("ConsentMissing", message)

    if introduced.commit == cluster.record.inherited:
        remedy = "remove it, and to migrate add it again in a later commit"
        return ClusterProblem(
            "ConsentMissing", f"{given} predates this object and may have been used already; {remedy}"
        )
    return introduced


def is_consumed(cluster: Cluster, operations: Sequence[ClusterOperation], commit: str) -> bool:
    """Return True if an operation has already used the consent that `commit` introduced."""
    consumed = cluster.record.consumed
    return (consumed is not None and consumed.commit == commit) or any(
        operation.consent == commit for operation in _list_migrations(operations)
    )


def check_consent_recorded(
    cluster: Cluster, operation: ClusterOperation, authorization: ClusterAuthorization
) -> ConsumedConsent | ClusterProblem | None:
    """Return the consent to record as used before a migration may start, or None if it is already recorded.

    Returns a ClusterProblem if the accepted revision has no consent for the operation, another operation used it, or it
    predates the TalosCluster.
    """
    consumed = cluster.record.consumed
    if consumed is not None and consumed.uid == operation.uid:
        return None
    introduced = authorization.introduced
    if introduced is None or introduced.commit != operation.consent or authorization.consent != operation.target.value:
        return ClusterProblem(NOT_FROM_GIT, "the accepted revision contains no consent for this operation")
    if consumed is not None and consumed.commit == operation.consent:
        return ClusterProblem(NOT_FROM_GIT, "the consent for this operation was already used by another one")
    if operation.consent == cluster.record.inherited:
        return ClusterProblem(NOT_FROM_GIT, "the consent for this operation predates this TalosCluster")
    return ConsumedConsent(operation.consent, operation.target, operation.uid)


def check_helm_authorized(cluster: Cluster, authorization: ClusterAuthorization) -> ClusterProblem | None:
    """Return why the live `spec.cni.helm` must not be deployed, or None if it may be or does not exist."""
    if cluster.helm is None or cluster.helm.hash == cluster.record.authorized_helm:
        return None
    if not authorization.revision:
        cause = authorization.unavailable_reason or "no revision is accepted yet"
    elif authorization.helm:
        cause = f"it differs from the accepted revision {authorization.revision[:12]}"
    else:
        cause = authorization.helm_void_reason or (
            "no signer with the verb install has introduced its current value since the pinned root; remove it, then "
            "add it again in a later commit"
        )
    return ClusterProblem(NOT_AUTHORIZED, f"spec.cni.helm is not deployed: {cause}")


def newest_operation(operations: Iterable[ClusterOperation]) -> ClusterOperation | None:
    """Return the most recently created operation, or None if there is none."""
    return max(operations, key=lambda item: (item.created, item.key.name), default=None)


def is_mode_reached(cluster: Cluster, operations: Sequence[ClusterOperation]) -> bool:
    """Return True if a migration to the recorded mode succeeded and no later one has changed anything."""
    last = newest_operation(
        operation
        for operation in _list_migrations(operations)
        if operation.has_started or operation.state.phase is Phase.SUCCEEDED
    )
    return last is not None and last.state.phase is Phase.SUCCEEDED and last.target is cluster.record.mode


def list_open_migrations(operations: Sequence[ClusterOperation]) -> list[ClusterOperation]:
    """Return the migrations that wait for their start, run or are paused."""
    return [operation for operation in _list_migrations(operations) if not operation.is_finished]


def _list_migrations(operations: Sequence[ClusterOperation]) -> list[ClusterOperation]:
    return [operation for operation in operations if operation.maintenance is None]


def _is_requested(
    cluster: Cluster, operations: Sequence[ClusterOperation], authorization: ClusterAuthorization
) -> bool:
    if cluster.consent != cluster.mode.value:
        return False
    return (
        is_pending(cluster)
        or _was_lock_broken(cluster, operations)
        or _is_requested_again(cluster, operations, authorization)
        or _is_taken_back(cluster, operations, authorization)
    )


def _is_taken_back(
    cluster: Cluster, operations: Sequence[ClusterOperation], authorization: ClusterAuthorization
) -> bool:
    """Return True if an unused consent asks for the opposite of the newest migration.

    That one may have changed Cilium without having set the cluster's mode.
    """
    newest = newest_operation(_list_migrations(operations))
    if newest is None or newest.target is cluster.mode or authorization.introduced is None:
        return False
    return authorization.consent == cluster.consent and not is_consumed(
        cluster, operations, authorization.introduced.commit
    )


def _is_requested_again(
    cluster: Cluster, operations: Sequence[ClusterOperation], authorization: ClusterAuthorization
) -> bool:
    """Return True if an unused consent asks to complete a migration that ended half done, while no operation runs.

    The earlier operation may have been cancelled or deleted.
    """
    if cluster.record.consumed is None or authorization.introduced is None or authorization.consent != cluster.consent:
        return False
    is_incomplete = all(operation.is_finished for operation in operations) and not is_mode_reached(cluster, operations)
    return is_incomplete and not is_consumed(cluster, operations, authorization.introduced.commit)


def _was_lock_broken(cluster: Cluster, operations: Sequence[ClusterOperation]) -> bool:
    """Return True if the newest migration was to the spec's mode and ended by `breakLock`.

    The same target may then be requested again although its mode is set.
    """
    newest = newest_operation(_list_migrations(operations))
    if newest is None or newest.state.phase is not Phase.CANCELLED:
        return False
    return newest.target is cluster.mode and newest.state.status.reason == _BROKEN
