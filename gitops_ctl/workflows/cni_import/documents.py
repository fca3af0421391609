"""Build the documents of an imported cluster, and the Secrets that they name. No I/O."""

import posixpath
import re
from base64 import b64encode
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final

import yaml

from gitops_ctl.api.names import ANNOTATION_HOLD, ICHOR_API_VERSION, ICHOR_GROUP
from gitops_ctl.api.talos.labels import LABEL_LOCAL_WORKER
from gitops_ctl.clusters.operations.kube_proxy.values.locate import (
    DesiredValues,
    ValuesLocator,
    ValuesRefused,
    plan_values,
)
from gitops_ctl.clusters.operations.maintenance.config_patches import add_config_patches, get_target_cluster
from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout, parse_requests
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.dumper import DocumentDumper
from gitops_ctl.kube.merge_patch import covers
from gitops_ctl.workflows.cni_import.cluster import FoundCluster
from gitops_ctl.workflows.cni_import.machines import FoundMachine, MachineRoute

DIRECTORY: Final = "clusters"
VALUES_SOURCE: Final = "cilium-values"
TALOS_RULES: Final[tuple[JsonObject, ...]] = (
    {
        "kinds": [f"TalosCluster.{ICHOR_GROUP}", f"TalosConfigPatch.{ICHOR_GROUP}"],
        "verbs": ["control", "install"],
        "roles": ["policy-admin"],
    },
)
"""What resuming a migration and maintaining the machines need beyond the initial trust rules."""


@dataclass(frozen=True, slots=True)
class ImportedCluster:
    """A cluster with the name that it gets.

    Attributes:
        credentials: its `talosconfig`, and maybe its `kubeconfig`.
        directory: that of its documents; by default `clusters/NAME`.
        values_source: the GitSource that has Cilium's values.
        takes_pull_requests: the branch of its documents accepts the controller's pull requests.
    """

    name: str
    namespace: str
    found: FoundCluster
    values_path: str
    credentials: Mapping[str, bytes] = field(repr=False)
    directory: str = ""
    values_source: str = VALUES_SOURCE
    takes_pull_requests: bool = False

    @property
    def file(self) -> str:
        """The file of a new TalosCluster."""
        return posixpath.join(self.directory or f"{DIRECTORY}/{self.name}", "cluster.yaml")


def derive_name(context: str) -> str:
    """Return a cluster's name from that of a talosconfig context, such as `admin@Home Lab`."""
    return re.sub("[^a-z0-9]+", "-", context.rpartition("@")[2].lower())[:63].strip("-") or "talos"


def locate_values(files: Mapping[str, bytes], path: str, *, warn: Callable[[str], None]) -> str:
    """Return `spec.cni.values.path`: the user's `path`, or else the file with Cilium's values, or "".

    Values that no pull request can edit are only a warning, because a migration also accepts a change by hand.
    """
    locator = ValuesLocator(path=path)
    if path and not any(map(locator.covers, files)):
        raise NotFound("Git has no file at --values", subject=path, hint="give it from the root of the repository")
    try:
        plan = plan_values(files, locator=locator, desired=DesiredValues("replaced"))
    except ValuesRefused as error:
        if error.reason == "SeveralCandidates" and path not in files:
            message = "\n- ".join(("Cilium is deployed in several places:", *error.candidates))
            hint = "name the file of this cluster with --values"
            raise ValuesRefused(error.reason, message, manual_steps=hint) from None
        if error.reason == "ReplacementBreaksFeature":
            warn(f"a migration to Cilium would stop for {error.message}; {error.manual_steps}")
        else:
            warn(f"no pull request can change Cilium's values ({error.reason}): {error.message}")
            warn(f"when the migration waits for them: {error.manual_steps}")
        for text in error.findings:
            warn(text)
        return path

    for text in plan.warnings:
        warn(text)
    return path or (plan.location.file if plan.location else "")


def build_documents(cluster: ImportedCluster) -> dict[str, JsonObject]:
    """Return the TalosCluster and its TalosMachines by file."""
    directory = posixpath.dirname(cluster.file)
    documents = {cluster.file: _build_cluster(cluster)}
    for machine in cluster.found.machines:
        documents[f"{directory}/machines/{machine.node}.yaml"] = _build_machine(cluster, machine)
    return documents


def _build_cluster(cluster: ImportedCluster) -> JsonObject:
    references = {f"{key}SecretRef": {"name": f"{cluster.name}-{key}"} for key in cluster.credentials}
    return _build_object("TalosCluster", cluster.name, cluster.namespace, {**references, "cni": _build_cni(cluster)})


def _build_cni(cluster: ImportedCluster) -> JsonObject:
    if not cluster.found.cilium_namespace:
        return {"preset": "custom"}

    values: dict[str, JsonValue] = {"sourceRef": {"name": cluster.values_source}}
    if cluster.values_path:
        values["path"] = cluster.values_path
    cni: dict[str, JsonValue] = {"kubeProxy": cluster.found.mode, "handover": "git", "values": values}
    if not cluster.takes_pull_requests:
        cni["consentCleanup"] = False
    return cni


def _build_machine(cluster: ImportedCluster, machine: FoundMachine) -> JsonObject:
    spec: dict[str, JsonValue] = {
        "clusterRef": {"name": cluster.name},
        "nodeName": machine.node,
        "role": machine.role,
        "address": machine.route.address,
    }
    if machine.route.endpoint:
        spec["endpoint"] = machine.route.endpoint
    # Clusters share the namespace and often their Node names. No cluster's name has a dot.
    obj = _build_object("TalosMachine", f"{machine.node}.{cluster.name}", cluster.namespace, spec)
    if machine.is_off:
        return {**obj, "metadata": {**get_object(obj, "metadata"), "annotations": {ANNOTATION_HOLD: "true"}}}
    return obj


def _build_object(kind: str, name: str, namespace: str, spec: JsonObject) -> JsonObject:
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": ICHOR_API_VERSION, "kind": kind, "metadata": metadata, "spec": spec}


def build_secrets(cluster: ImportedCluster) -> list[JsonObject]:
    """Return a Secret for each credential of the cluster."""
    return [
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {
                "name": f"{cluster.name}-{key}",
                "namespace": cluster.namespace,
                "labels": {LABEL_LOCAL_WORKER: "true"},
            },
            "type": "Opaque",
            "data": {key: b64encode(value).decode()},
        }
        for key, value in cluster.credentials.items()
    ]


def format_documents(documents: Iterable[JsonObject]) -> str:
    """Return the documents as one YAML text."""
    return yaml.dump_all(documents, Dumper=DocumentDumper, sort_keys=False)


def plan_new_files(
    cluster: ImportedCluster, declared: Collection[tuple[str, JsonObject]], *, warn: Callable[[str], None]
) -> dict[str, bytes]:
    """Return the files of the documents that Git lacks. `declared` has the file and content of those that it has.

    An existing document is the user's, and can hold a consent. So a difference is only reported.
    """
    _require_one_owner(cluster, [obj for _, obj in declared])
    known = {_get_key(obj): (file, obj) for file, obj in declared if _get_cluster_name(obj) == cluster.name}
    _require_same_cluster(cluster, [obj for _, obj in known.values()])

    files = {}
    for name, document in build_documents(cluster).items():
        if _get_key(document) not in known:
            files[name] = format_documents([document]).encode()
            continue
        file, existing = known.pop(_get_key(document))
        if _is_held(existing) != _is_held(document):
            change = "add" if _is_held(document) else "its machine answers, so remove"
            warn(f'{file} is kept; {change} the annotation {ANNOTATION_HOLD}: "true"')
        if not covers(get_object(existing, "spec"), get_object(document, "spec")):
            warn(f"{file} is kept, although this import differs from it; --print shows how, for you to edit it")
    for file, obj in known.values():
        warn(f"{file} declares {get_str(obj, 'metadata', 'name')}, which has no Node; remove it before a migration")
    return files


def list_patched_nodes(cluster: ImportedCluster, declared: Collection[JsonObject]) -> list[str]:
    """Return the Nodes that this import adds, and that then get patches which Git has `declared` already."""
    documents = build_documents(cluster).values()
    known = {_get_key(obj): obj for obj in declared}
    own = next(known.get(_get_key(obj), obj) for obj in documents if obj["kind"] == "TalosCluster")
    separate = (
        obj for obj in declared if obj["kind"] == "TalosConfigPatch" and get_target_cluster(obj) == cluster.name
    )
    rollout = add_config_patches(parse_requests(own), separate).get(ConfigRollout.kind)
    patches = rollout.patches if isinstance(rollout, ConfigRollout) else ()

    nodes = []
    for obj in documents:
        is_new = obj["kind"] == "TalosMachine" and _get_key(obj) not in known
        name = get_str(obj, "metadata", "name")
        if is_new and not _is_held(obj) and any(patch.selects(name, get_str(obj, "spec", "role")) for patch in patches):
            nodes.append(get_str(obj, "spec", "nodeName"))
    return nodes


def _require_one_owner(cluster: ImportedCluster, declared: Iterable[JsonObject]) -> None:
    """Refuse machines that Git declares for another cluster, since each cluster has a lock of its own."""
    routes = {machine.route for machine in cluster.found.machines}
    for obj in declared:
        owner = _get_cluster_name(obj)
        route = MachineRoute(get_str(obj, "spec", "address"), get_str(obj, "spec", "endpoint"))
        if owner != cluster.name and route in routes:
            message = f"Git already declares the machine at {route} for the cluster {owner}"
            raise Refused(message, code=ErrorCode.USAGE, hint=f"if this is that cluster, pass --name {owner}")


def _require_same_cluster(cluster: ImportedCluster, declared: Iterable[JsonObject]) -> None:
    """Refuse to replace the talosconfig of another cluster. Many contexts have a name such as `default`."""
    addresses = {get_str(obj, "spec", "address") for obj in declared} - {""}
    if addresses and addresses.isdisjoint(machine.route.address for machine in cluster.found.machines):
        message = f"Git already declares a cluster {cluster.name}, and none of its machines is in this one"
        hint = "choose another --name; if all addresses have changed, commit the new ones first"
        raise Refused(message, code=ErrorCode.USAGE, hint=hint)


def _get_cluster_name(obj: JsonObject) -> str:
    if get_str(obj, "kind") == "TalosCluster":
        return get_str(obj, "metadata", "name")
    return get_str(obj, "spec", "clusterRef", "name")


def _is_held(obj: JsonObject) -> bool:
    return get_str(obj, "metadata", "annotations", ANNOTATION_HOLD) == "true"


def _get_key(obj: JsonObject) -> tuple[str, str]:
    return get_str(obj, "kind"), get_str(obj, "spec", "nodeName") or get_str(obj, "metadata", "name")
