"""Reject machine configuration patches that the cluster worker would refuse, and warn about those without effect."""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.api.names import ICHOR_GROUP
from gitops_ctl.clusters.operations.maintenance.config_patches import (
    add_config_patches,
    describe_patch_problem,
    get_target_cluster,
    parse_config_patch,
)
from gitops_ctl.clusters.operations.maintenance.config_tree import PatchRefused
from gitops_ctl.clusters.operations.maintenance.files import require_no_new_duplicate
from gitops_ctl.clusters.operations.maintenance.patches import list_limited_effects, list_written_paths, parse_patch
from gitops_ctl.clusters.operations.maintenance.spec import ConfigPatch, ConfigRollout, parse_requests
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_fields import decode_list
from gitops_ctl.core.json_value import get_bool, get_object, get_objects, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic

CONFIG_PATCH: Final = GroupKind(ICHOR_GROUP, "TalosConfigPatch")

_RESTRICTED: Final = re.compile(
    r"(machine\.nodeTaints|KubeNodeConfig\.taints)(?=\.)"
    r"|(machine\.nodeLabels|KubeNodeConfig\.labels)\.(node-role|(.*\.)?node-restriction)\.kubernetes\.io/.*"
)
"""What Kubernetes forbids a kubelet to change on its Node. Talos sends all labels and taints in one update, which then
fails as a whole. See "Node Labels and Node Taints" in Talos's manual, and syncOnce in its node_apply.go."""


def check_patches(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each patch in a TalosCluster's `spec.machineConfig` that the worker would refuse.

    It also warns about each section that a running cluster does not fully apply.
    """
    # The CRD cannot require the list, because the API server drops it when an apply removes its last item.
    spec = get_object(document.tree, "spec")
    if "machineConfig" in spec and "patches" not in get_object(spec, "machineConfig"):
        message = "spec.machineConfig has no patches, so a rollout would remove all that earlier patches added"
        hint = "list the patches, or write `patches: []` if you mean that"
        yield ObjectDiagnostic(ErrorCode.SCHEMA, message, "/spec/machineConfig", hint=hint)

    for index, entry in enumerate(get_objects(spec, "machineConfig", "patches")):
        pointer = f"/spec/machineConfig/patches/{index}/patch"
        yield from _check_text(get_str(entry, "patch"), name=get_str(entry, "name"), pointer=pointer)


def check_config_patch(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield the errors and warnings of a TalosConfigPatch's text if `spec.rollOut` is true.

    Without that field, warn that the patch is not applied. If it is false, yield nothing.
    """
    spec = get_object(document.tree, "spec")
    if get_bool(spec, "rollOut"):
        yield from _check_text(get_str(spec, "patch"), name=document.id.name, pointer="/spec/patch")
    elif "rollOut" not in spec:
        message = f"the patch {document.id.name} is not applied to any machine, because it has no spec.rollOut"
        hint = "set spec.rollOut to true in a commit with the verb install, or to false if another tool applies it"
        yield ObjectDiagnostic(ErrorCode.WITHOUT_EFFECT, message, "/spec", hint=hint, severity="warning")


def find_clusters(documents: Sequence[Document]) -> frozenset[ObjectId]:
    """Return the IDs of the TalosClusters that the TalosConfigPatches with `rollOut` among `documents` target.

    Each is listed in the patch's namespace and without one, because a manifest may leave its namespace to the Sync.
    """
    return frozenset(
        ObjectId(ICHOR_GROUP, "TalosCluster", namespace, name)
        for document in documents
        if document.id.group_kind == CONFIG_PATCH and (name := get_target_cluster(document.tree))
        for namespace in (document.id.namespace, "")
    )


def check_rollouts(documents: Sequence[Document], namespace: str) -> Iterator[Diagnostic]:
    """Yield an error for each TalosConfigPatch with `rollOut` whose TalosCluster is not among `documents`.

    A patch whose name is invalid or taken, or that exceeds a limit of the rollout, is an error too. `namespace` is the
    default for documents without one.
    """
    clusters = {}
    patches = dict[tuple[str, str], list[Document]]()
    for document in documents:
        if document.id.group != ICHOR_GROUP:
            continue
        if document.id.kind == "TalosCluster":
            clusters[document.id.namespace or namespace, document.id.name] = document
        elif document.id.group_kind == CONFIG_PATCH and (name := get_target_cluster(document.tree)):
            patches.setdefault((document.id.namespace or namespace, name), []).append(document)
    for (own_namespace, name), members in patches.items():
        # A namespace that a document leaves to its Sync is not known here, and may be any.
        candidates = (found for key, found in clusters.items() if key[1] == name and "" in (key[0], own_namespace))
        cluster = clusters.get((own_namespace, name)) or next(candidates, None)
        requests = parse_requests(cluster.tree) if cluster is not None else {}
        by_name = {member.id.name: member.tree for member in members}  # several Syncs may declare the same objects
        rollout = add_config_patches(requests, by_name.values())[ConfigRollout.kind]
        for member in members:
            if cluster is None:
                message = f"the patch {member.id.name} is not rolled out: there is no TalosCluster {name} beside it"
                hint = "correct the name, or move the patch into the namespace and the Sync of its TalosCluster"
                pointer = "/spec/targets/clusterRef/name"
                yield member.to_diagnostic(ObjectDiagnostic(ErrorCode.REFERENCE, message, pointer, hint=hint))
            elif misfit := describe_patch_problem(parse_config_patch(member.tree), rollout):
                yield member.to_diagnostic(ObjectDiagnostic(ErrorCode.RULE, f"the patch {member.id.name} {misfit}"))


def find_named_machines(documents: Sequence[Document]) -> frozenset[ObjectId]:
    """Return the IDs of the TalosMachines that patches name, and of those that they may mean."""
    return frozenset(
        ObjectId(ICHOR_GROUP, "TalosMachine", namespace, name)
        for document in documents
        for cluster, _, patch in _list_patches(document)
        for machine in patch.machines
        for name in (machine, f"{machine}.{cluster}")
        for namespace in (document.id.namespace, "")
    )


def check_patch_targets(kind: GroupKind, documents: Sequence[Document], _namespace: str) -> Iterator[Diagnostic]:
    """Yield an error for each name in the `machines` of a patch that is no TalosMachine of its cluster.

    `kind` is that of the documents whose patches are checked. It also warns of settings that a worker may not make.
    """
    known = {
        (get_str(document.tree, "spec", "clusterRef", "name"), document.id.name): get_str(document.tree, "spec", "role")
        for document in documents
        if document.id.group_kind == GroupKind(ICHOR_GROUP, "TalosMachine")
    }
    for document in documents:
        if document.id.group_kind != kind:
            continue
        for cluster, pointer, patch in _list_patches(document):
            for index, name in enumerate(patch.machines):
                if (cluster, name) not in known:
                    problem = _describe_unknown_machine(patch, name, cluster=cluster, known=known)
                    yield document.to_diagnostic(replace(problem, pointer=f"{pointer}/machines/{index}"))
            roles = {known.get((cluster, name)) for name in patch.machines} or {"worker"}
            if "worker" in roles and "worker" in (patch.roles or ("worker",)):
                yield from map(document.to_diagnostic, _check_worker_patch(patch, pointer=pointer))


def _check_worker_patch(patch: ConfigPatch, *, pointer: str) -> Iterator[ObjectDiagnostic]:
    """Warn of the taints and labels in a patch that a worker's kubelet may not set."""
    try:
        paths = list_written_paths(parse_patch(patch.patch))
    except PatchRefused:
        return  # `_check_text` reports it
    if names := dict.fromkeys(match[0] for match in map(_RESTRICTED.match, paths) if match):
        message = (
            f"the patch {patch.name} sets {format_list(list(names))} on workers, whose kubelet may not change that "
            "and then sets no label at all"
        )
        hint = (
            "give the patch `roles: [controlplane]`, and use `kubectl label node` or `kubectl taint node` for workers"
        )
        yield ObjectDiagnostic(ErrorCode.WITHOUT_EFFECT, message, pointer, hint=hint, severity="warning")


def _describe_unknown_machine(
    patch: ConfigPatch, name: str, *, cluster: str, known: Collection[tuple[str, str]]
) -> ObjectDiagnostic:
    imported = f"{name}.{cluster}"  # as `cni import` names the machine of a Node
    hint = f"write {imported}" if (cluster, imported) in known else "write the metadata.name of a TalosMachine"
    message = f"the patch {patch.name} names {name}, which is no TalosMachine of the cluster {cluster}"
    return ObjectDiagnostic(ErrorCode.REFERENCE, message, hint=hint)


def _list_patches(document: Document) -> Iterator[tuple[str, str, ConfigPatch]]:
    """Yield each patch of a document that is rolled out, after its cluster's name and the pointer to its selectors."""
    if document.id.group_kind == CONFIG_PATCH and (cluster := get_target_cluster(document.tree)):
        yield cluster, "/spec/targets", parse_config_patch(document.tree)
    elif document.id.group_kind == GroupKind(ICHOR_GROUP, "TalosCluster"):
        for index, patch in enumerate(
            decode_list(ConfigPatch, get_object(document.tree, "spec", "machineConfig"), "patches")
        ):
            yield document.id.name, f"/spec/machineConfig/patches/{index}", patch


def _check_text(text: str, *, name: str, pointer: str) -> Iterator[ObjectDiagnostic]:
    try:
        documents = parse_patch(text) if text else []  # the schema reports a missing one
        for document in documents:
            require_no_new_duplicate([], [document])
    except PatchRefused as error:
        yield ObjectDiagnostic(error.code, f"the patch {name} is refused: {error.message}", pointer)
        return
    for limit in list_limited_effects(documents):
        message = f"the patch {name} changes {limit.path}, but {limit.cause}"
        yield ObjectDiagnostic(ErrorCode.WITHOUT_EFFECT, message, pointer, hint=limit.fix, severity="warning")
