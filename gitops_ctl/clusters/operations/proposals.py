"""Build the Proposals with which an operation requests changes in Git.

A proposal takes effect only when a user merges it and the CNI owner's tool deploys it. The operation compares the values
in Git with the live cluster, and never asks whether a pull request was merged.
"""

from datetime import datetime

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ICHOR_API_VERSION
from gitops_ctl.clusters.operations.authorization import CONSENT
from gitops_ctl.clusters.operations.kube_proxy.announcement import describe_migration
from gitops_ctl.clusters.operations.kube_proxy.git_mode import WAY_BACK
from gitops_ctl.clusters.operations.messages import describe_host_ports
from gitops_ctl.clusters.operations.model import Cluster, ClusterAuthorization, ClusterOperation, Mode, Phase
from gitops_ctl.clusters.operations.status import cluster_reference, operation_reference
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.git.forge.file_edits import FileEdit
from gitops_ctl.git.forge.proposal_request import DesiredProposal


def values_name(operation: ClusterOperation) -> str:
    """Return the name of the operation's proposal for the Cilium values."""
    return f"{operation.key.name}-values"


def cleanup_name(operation: ClusterOperation) -> str:
    """Return the name of the proposal that removes the consent which the operation consumed."""
    return f"{operation.key.name}-consent"


def build_values_proposal(
    cluster: Cluster,
    operation: ClusterOperation,
    *,
    source: str,
    edits: tuple[FileEdit, ...],
    rationale: str,
    expires: datetime,
) -> tuple[DesiredProposal, JsonObject]:
    """Return the proposal with the `edits` to Cilium's Helm values, and an owner reference to the operation.

    `source` names the GitSource. `rationale` is added to the explanation for reviewers.
    """
    machines = sorted(operation.observed.machines) if operation.observed is not None else []
    summary = describe_migration(
        cluster.key.name, before=operation.target.other, after=operation.target, machines=machines
    )
    if host_ports := describe_host_ports(operation.observed):
        summary += f"\nNote: {host_ports}."
    warning = ""
    if operation.target is Mode.REPLACED:
        warning = (
            f"A revert of this change is not the way back, since it leaves the cluster without Services; {WAY_BACK}.\n"
        )
    reason = (
        f"The kube-proxy migration of cluster {cluster.key.name} to {operation.target} is waiting for this "
        f"change.\n{warning}{rationale}\nThe migration goes on once Git has the value and it is deployed.\n{summary}"
    )
    desired = DesiredProposal(
        namespace=cluster.key.namespace,
        name=values_name(operation),
        source=source,
        subject={**_subject(cluster), "uid": operation.uid},
        purpose=f"cni/{cluster.key.name}/{operation.target}",
        reason=reason,
        changes=edits,
        expires=expires,
    )
    return desired, operation_reference(operation)


def build_cleanup_proposal(
    cluster: Cluster, operation: ClusterOperation, *, authorization: ClusterAuthorization, document: int
) -> tuple[DesiredProposal, JsonObject]:
    """Return the proposal that removes a used consent annotation from Git, and an owner reference to the cluster.

    `document` is the index of the TalosCluster in its file. Anyone who may edit the file may merge the proposal.
    """
    edit = YamlEdit(document=document, pointer=CONSENT, op="remove", before=authorization.consent)
    reason = (
        f"The kube-proxy migration of cluster {cluster.key.name} to {operation.target} has succeeded and used "
        f"its consent.\nThis removes the annotation {ANNOTATION_CONFIRM_SWITCH}. Leaving it in place is harmless."
    )
    desired = DesiredProposal(
        namespace=cluster.key.namespace,
        name=cleanup_name(operation),
        source=authorization.source,
        subject={**_subject(cluster), "uid": operation.uid},
        purpose=f"cni-consent/{cluster.key.name}",
        reason=reason,
        changes=((authorization.file, edit),),
    )
    return desired, cluster_reference(cluster)


def needs_cleanup(cluster: Cluster, operation: ClusterOperation, authorization: ClusterAuthorization) -> bool:
    """Return True if a pull request should remove the consent annotation that `operation` used.

    The operation must have succeeded, the cluster must enable `consentCleanup`, and the same consent must still be in
    Git, in a file that can be edited.
    """
    consumed = cluster.record.consumed
    introduced = authorization.introduced
    return (
        cluster.cleanup
        and operation.state.phase is Phase.SUCCEEDED
        and consumed is not None
        and consumed.uid == operation.uid
        and introduced is not None
        and introduced.commit == consumed.commit
        and authorization.consent == consumed.target.value
        and bool(authorization.file)
    )


def build_pull_request_status(proposal: JsonObject) -> JsonObject:
    """Build a TalosOperation's `status.pullRequest` from the status of a Proposal. No decision depends on it."""
    status = get_object(proposal, "status")
    fields: dict[str, str | int] = {
        "url": get_str(status, "url"),
        "number": get_int(status, "number"),
        "state": get_str(status, "phase", default="Pending"),
        "headSha": get_str(status, "headCommit"),
        "valuesHash": get_str(status, "contentHash"),
    }
    return {name: value for name, value in fields.items() if value}


def _subject(cluster: Cluster) -> dict[str, str]:
    return {
        "apiVersion": ICHOR_API_VERSION,
        "kind": "TalosCluster",
        "namespace": cluster.key.namespace,
        "name": cluster.key.name,
    }
