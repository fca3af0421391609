"""Read what the accepted revision declares for a TalosCluster, and who authorized it."""

import asyncio
from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.clusters.operations.decode import parse_cluster
from gitops_ctl.clusters.operations.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.operations.maintenance.config_patches import (
    add_config_patches,
    describe_patch_problem,
    get_target_cluster,
    parse_config_patch,
)
from gitops_ctl.clusters.operations.maintenance.spec import RERUN_HINT, ConfigRollout, MaintenanceRequest
from gitops_ctl.clusters.operations.maintenance.start import find_record
from gitops_ctl.clusters.operations.model import (
    Cluster,
    ClusterAuthorization,
    ConsentCommit,
    OperationControls,
    SignedMaintenance,
)
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import TALOS_CONFIG_PATCH
from gitops_ctl.trust.attribution.declared import DeclarationReader, ReadDocuments, get_hold_message, parse_owner
from gitops_ctl.trust.changes.kind_verbs import CILIUM_HELM
from gitops_ctl.trust.changes.model import SPEC
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions, FieldOrigin, PatchRemoval

__all__ = ["CONSENT", "AuthorizationReader", "ReadDocuments", "build_authorization", "parse_owner"]

CONSENT: Final = format_pointer(("metadata", "annotations", ANNOTATION_CONFIRM_SWITCH))
_CONTROLS_POINTER: Final = "/spec/cni/operation"
_NOT_INTRODUCED: Final = "no signer with the verb install has introduced its current value since the pinned root"


class AuthorizationReader:
    """Reads what Git declares and authorizes for a TalosCluster, from the accepted revision of its Sync."""

    def __init__(self, client: KubeClient, *, revisions: AcceptedRevisions, read: ReadDocuments) -> None:
        self._clock = client.clock
        self._declared = DeclarationReader(client, revisions=revisions, read=self._read_and_keep_patches)
        self._read_documents = read
        self._patches: dict[tuple[str, str], tuple[str, Sequence[Document]]] = {}

    async def read(self, obj: JsonObject) -> ClusterAuthorization:
        """Return what the accepted Git revision declares and authorizes for a live TalosCluster.

        The result has only an `unavailable_reason` if Git does not declare the cluster, or its Sync is suspended or
        pauses it.

        Raises:
            TransientError, BlockedError: its Sync cannot be read, so nothing is known.
        """
        declared = await self._declared.read(obj)
        if declared.document is None or declared.revision is None:
            return ClusterAuthorization(unavailable_reason=declared.message)
        if hold := SyncHolds.from_sync(declared.sync).find(NamespacedName.from_object(obj), self._clock.wall()):
            return ClusterAuthorization(unavailable_reason=hold.message)
        live = parse_cluster(obj)
        held = get_hold_message(declared.sync, obj)
        default_namespace = get_str(declared.sync, "spec", "targetNamespace")
        patches = [
            patch
            for patch in await self._read_patches(declared.revision, path=get_str(declared.sync, "spec", "path"))
            if (patch.id.namespace or default_namespace, get_target_cluster(patch.tree))
            == (live.key.namespace, live.key.name)
        ]
        return build_authorization(declared.document, revision=declared.revision, live=live, held=held, patches=patches)

    async def _read_patches(self, revision: AcceptedRevision, *, path: str) -> Sequence[Document]:
        """Return the TalosConfigPatches below a Sync's path, from the cache if it is for this commit."""
        commit, patches = self._patches.get((revision.uid, path), ("", ()))
        if commit != revision.commit:
            return _list_patches(await asyncio.to_thread(self._read_and_keep_patches, revision, path))
        return patches

    def _read_and_keep_patches(self, revision: AcceptedRevision, path: str) -> DocumentSet:
        documents = self._read_documents(revision, path)
        self._patches[revision.uid, path] = revision.commit, _list_patches(documents)
        return documents


def _list_patches(documents: DocumentSet) -> Sequence[Document]:
    return [item for item in documents.documents if item.id.group_kind == TALOS_CONFIG_PATCH.gvk.group_kind]


def build_authorization(
    document: Document, *, revision: AcceptedRevision, live: Cluster, held: str, patches: Sequence[Document]
) -> ClusterAuthorization:
    """Collect what an accepted revision declares for a TalosCluster, and which of it was signed with the right verb.

    `document` is the cluster's manifest, and `patches` are its TalosConfigPatches. `live` is the object in Kubernetes.
    `held` says why the Sync does not apply the manifest, or is empty.
    """
    declared_cluster = parse_cluster(document.tree)
    introduced = revision.provenance.get(document.place, CONSENT)
    is_valid = introduced is not None and introduced.verb == "consent"
    last_removal = revision.provenance.removals.get(document.place)
    removal = last_removal if _is_due(last_removal, live, declared_cluster, patches) else None
    signed, void_reasons = _split_maintenance(
        document, declared_cluster, patches=patches, revision=revision, removal=removal
    )
    return ClusterAuthorization(
        revision=revision.commit,
        mode=declared_cluster.mode,
        consent=declared_cluster.consent,
        introduced=ConsentCommit(introduced.commit, introduced.person) if introduced is not None and is_valid else None,
        void_reason=revision.provenance.get_void_reason(document.place, CONSENT),
        controls=_authorized_controls(document, revision=revision, live=live.controls),
        source_namespace=revision.source.namespace,
        source=revision.source.name,
        file=document.file if not document.base else "",
        held=held,
        helm=_hash_authorized_helm(document, revision=revision),
        helm_void_reason=revision.provenance.get_void_reason(document.place, CILIUM_HELM),
        maintenance=signed,
        maintenance_void_reasons=void_reasons,
        last_removal=last_removal.commit if last_removal is not None else "",
        is_removing=removal is not None,
    )


def _is_due(removal: PatchRemoval | None, live: Cluster, declared: Cluster, patches: Sequence[Document]) -> bool:
    """Return True if the removal of a patch asks for a rollout, or has started the last one."""
    last = find_record(live.record, ConfigRollout.kind)
    if removal is None or last is None or last.inherited_removal in (None, removal.commit):
        return False
    rollout = add_config_patches(declared.maintenance, (patch.tree for patch in patches), is_removing=True)
    # A patch that was removed before any rollout had it has left nothing.
    return last.commit == removal.commit or last.digest != rollout[ConfigRollout.kind].digest


def _split_maintenance(
    document: Document,
    declared: Cluster,
    *,
    patches: Sequence[Document],
    revision: AcceptedRevision,
    removal: PatchRemoval | None,
) -> tuple[Mapping[str, SignedMaintenance], Mapping[str, str]]:
    """Split the declared maintenance requests into the authorized ones, and the reason for each other one.

    Both mappings are by kind. A request is authorized if all its parts were introduced with the verb `install`, and
    so was the `removal` that followed them.
    """
    signed = {}
    void_reasons = {}
    trees = (patch.tree for patch in patches)
    for kind, request in add_config_patches(declared.maintenance, trees, is_removing=removal is not None).items():
        results = [_find_origin(document, request, revision=revision)] if kind in declared.maintenance else []
        if kind == ConfigRollout.kind:
            results += [_find_patch_origin(patch, request, revision=revision) for patch in patches]
        if reason := next((result for result in results if isinstance(result, str)), ""):
            void_reasons[kind] = reason
            continue
        origins = [result for result in results if isinstance(result, FieldOrigin)]
        origins.sort(key=lambda origin: (origin.at, origin.commit), reverse=True)
        commits = [ConsentCommit(item.commit, item.person) for item in origins]
        if kind == ConfigRollout.kind and removal is not None:
            if removal.refusal:
                void_reasons[kind] = _describe_refused_removal(removal)
                continue
            commits.insert(0, ConsentCommit(removal.commit, removal.person))
        signed[kind] = SignedMaintenance(request, tuple(commits))
    return signed, void_reasons


def _describe_refused_removal(removal: PatchRemoval) -> str:
    return (
        f"the machines keep the patch that {removal.commit[:12]} removes: {removal.refusal}; revert that commit, or "
        f"have a signer with the verb install {RERUN_HINT}"
    )


def _find_origin(cluster: Document, request: MaintenanceRequest, *, revision: AcceptedRevision) -> FieldOrigin | str:
    """Return the commit and signer that introduced a maintenance request with the verb `install`.

    If there is none, return the reason as a string.
    """
    pointer = f"/spec/{request.field}"
    origin = revision.provenance.get(cluster.place, pointer)
    if origin is not None and origin.verb == "install":
        return origin
    return revision.provenance.get_void_reason(cluster.place, pointer) or (
        f"{_NOT_INTRODUCED}; increase spec.{request.field}.rerun in a signed commit"
    )


def _find_patch_origin(
    patch: Document, rollout: MaintenanceRequest, *, revision: AcceptedRevision
) -> FieldOrigin | str:
    """Return the commit and signer that introduced the spec of a TalosConfigPatch, which needs the verb `install`.

    If there is none, or the patch cannot be part of `rollout`, return the reason as a string.
    """
    subject = f"the TalosConfigPatch {patch.id.name}"
    if misfit := describe_patch_problem(parse_config_patch(patch.tree), rollout):
        return f"{subject} {misfit}"
    # The origin names no verb, but a commit that changes a spec with `rollOut` is accepted only with `install`.
    if (origin := revision.provenance.get(patch.place, SPEC)) is not None:
        return origin
    cause = revision.provenance.get_void_reason(patch.place, SPEC) or _NOT_INTRODUCED
    return f"{subject}: {cause}; change its spec in a signed commit, such as with a comment in the patch"


def _hash_authorized_helm(document: Document, *, revision: AcceptedRevision) -> str:
    """Return the hash of `spec.cni.helm` if it was introduced with the verb `install`, or an empty string."""
    helm = parse_helm_spec(document.tree)
    introduced = revision.provenance.get(document.place, CILIUM_HELM)
    return helm.hash if helm is not None and introduced is not None and introduced.verb == "install" else ""


def _authorized_controls(
    document: Document, *, revision: AcceptedRevision, live: OperationControls
) -> OperationControls:
    """Return the `resume`, `cancel` and `breakLock` controls that are in effect; the others are 0 or False.

    A control must have been introduced with the verb `control`, and have the same value in Git and in `live`. For
    `cancel`, Git alone is enough: cancelling changes nothing, and the Sync may not apply the commit that requests it.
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
