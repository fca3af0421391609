"""Read what the accepted revision declares for a TalosCluster, and who authorized it."""

from collections.abc import Mapping
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.clusters.kube_proxy.decode import parse_cluster
from gitops_ctl.clusters.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.kube_proxy.model import (
    Cluster,
    ClusterAuthorization,
    ConsentCommit,
    OperationControls,
    SignedMaintenance,
)
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.attribution.declared import DeclarationReader, ReadDocuments, get_hold_message, parse_owner
from gitops_ctl.trust.changes.kind_verbs import CILIUM_HELM
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

__all__ = ["CONSENT", "AuthorizationReader", "ReadDocuments", "build_authorization", "parse_owner"]

CONSENT: Final = format_pointer(("metadata", "annotations", ANNOTATION_CONFIRM_SWITCH))
_CONTROLS_POINTER: Final = "/spec/cni/operation"


class AuthorizationReader:
    """Looks up TalosClusters in the accepted revision of their Sync."""

    def __init__(self, client: KubeClient, *, revisions: AcceptedRevisions, read: ReadDocuments) -> None:
        self._declared = DeclarationReader(client, revisions=revisions, read=read)
        self._clock = client.clock

    async def read(self, obj: JsonObject) -> ClusterAuthorization:
        """Return the authorization in Git for a live TalosCluster.

        Raises:
            TransientError, BlockedError: its Sync cannot be read, so nothing is known.
        """
        declared = await self._declared.read(obj)
        if declared.document is None or declared.revision is None:
            return ClusterAuthorization(unavailable_reason=declared.message)
        if hold := SyncHolds.from_sync(declared.sync).find(NamespacedName.from_object(obj), self._clock.wall()):
            return ClusterAuthorization(unavailable_reason=hold.message)
        held = get_hold_message(declared.sync, obj)
        return build_authorization(declared.document, revision=declared.revision, live=parse_cluster(obj), held=held)


def build_authorization(
    document: Document, *, revision: AcceptedRevision, live: Cluster, held: str
) -> ClusterAuthorization:
    """Build the authorization from a document of an accepted revision and the live cluster."""
    declared_cluster = parse_cluster(document.tree)
    introduced = revision.provenance.get(document.place, CONSENT)
    is_valid = introduced is not None and introduced.verb == "consent"
    signed, void_reasons = _split_maintenance(document, declared_cluster, revision=revision)
    return ClusterAuthorization(
        revision=revision.commit,
        mode=declared_cluster.mode,
        consent=declared_cluster.consent,
        introduced=ConsentCommit(introduced.commit, introduced.person) if introduced is not None and is_valid else None,
        void_reason=revision.provenance.get_void_reason(document.place, CONSENT),
        controls=_authorized_controls(document, revision=revision, live=live.controls),
        source=revision.source.name,
        file=document.file if not document.base else "",
        held=held,
        helm=_hash_authorized_helm(document, revision=revision),
        helm_void_reason=revision.provenance.get_void_reason(document.place, CILIUM_HELM),
        maintenance=signed,
        maintenance_void_reasons=void_reasons,
    )


def _split_maintenance(
    document: Document, declared: Cluster, *, revision: AcceptedRevision
) -> tuple[Mapping[str, SignedMaintenance], Mapping[str, str]]:
    """Return the requests that were introduced with the verb `install`, and why each other one does not count."""
    signed, void_reasons = {}, {}
    for kind, request in declared.maintenance.items():
        pointer = f"/spec/{request.field}"
        origin = revision.provenance.get(document.place, pointer)
        if origin is not None and origin.verb == "install":
            signed[kind] = SignedMaintenance(request, ConsentCommit(origin.commit, origin.person))
        else:
            void_reasons[kind] = revision.provenance.get_void_reason(document.place, pointer) or (
                "no signer with the verb install has introduced its current value since the pinned root; increase "
                f"spec.{request.field}.rerun in a signed commit"
            )
    return signed, void_reasons


def _hash_authorized_helm(document: Document, *, revision: AcceptedRevision) -> str:
    """Return the hash of `spec.cni.helm` if it was introduced with the verb `install`, or an empty string."""
    helm, introduced = parse_helm_spec(document.tree), revision.provenance.get(document.place, CILIUM_HELM)
    return helm.hash if helm is not None and introduced is not None and introduced.verb == "install" else ""


def _authorized_controls(
    document: Document, *, revision: AcceptedRevision, live: OperationControls
) -> OperationControls:
    """Return the controls that match in Git and in the cluster and were introduced with the verb `control`.

    For `cancel`, Git alone is enough: cancelling changes nothing, and the commit that requests it may be held.
    """

    def counts(field_name: str) -> bool:
        introduced = revision.provenance.get(document.place, f"{_CONTROLS_POINTER}/{field_name}")
        return introduced is not None and introduced.verb == "control"

    requested = parse_cluster(document.tree).controls
    return OperationControls(
        resume=requested.resume if requested.resume == live.resume and counts("resume") else 0,
        cancel=requested.cancel and counts("cancel"),
        break_lock=requested.break_lock and live.break_lock and counts("breakLock"),
    )
