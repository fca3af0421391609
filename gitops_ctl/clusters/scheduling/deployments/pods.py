"""Build the Pods of a replica, in the form from which Kueue's Pod integration makes one Workload."""

from collections.abc import Sequence

from gitops_ctl.clusters.scheduling.deployments import names
from gitops_ctl.clusters.scheduling.deployments.model import Deployment, Role
from gitops_ctl.clusters.scheduling.validation.workloads import QUEUE_NAME, REQUIRED_TOPOLOGY
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object
from gitops_ctl.kube.resources import MODEL_DEPLOYMENT


def build_affinity(role: Role, terms: Sequence[JsonObject]) -> JsonObject:
    """Return the template's affinity with these preferred node affinity terms added."""
    affinity = get_object(role.template, "spec", "affinity")
    # Kueue's balanced placement ignores affinity scores for a PodSet with a preferred topology.
    if not terms or names.PREFERRED_TOPOLOGY in get_object(role.template, "metadata", "annotations"):
        return affinity
    nodes = get_object(affinity, "nodeAffinity")
    return {
        **affinity,
        "nodeAffinity": {**nodes, names.PREFERRED_NODES: [*get_list(nodes, names.PREFERRED_NODES), *terms]},
    }


def build_pod(deployment: Deployment, role: Role, *, index: int, member: int, affinity: JsonObject) -> JsonObject:
    """Return one Pod of the replica `index`."""
    group = deployment.format_group(role, index)
    labels = {
        **get_object(role.template, "metadata", "labels"),
        names.DEPLOYMENT_LABEL: deployment.name,
        names.ROLE_LABEL: role.name,
        names.REPLICA_LABEL: str(index),
        names.GROUP_LABEL: group,
        names.MEMBER_LABEL: str(member),
        QUEUE_NAME: deployment.queue,
    }
    annotations = {
        **get_object(role.template, "metadata", "annotations"),
        names.GROUP_SIZE: str(role.size),
        names.GROUP_SERVING: "true",
        names.POD_SET_NAME: role.name,
        **({REQUIRED_TOPOLOGY: role.level} if role.level else {}),
    }
    owner: JsonObject = {
        "apiVersion": MODEL_DEPLOYMENT.gvk.api_version,
        "kind": names.KIND,
        "name": deployment.name,
        "uid": deployment.uid,
        "controller": True,
    }
    spec: dict[str, JsonValue] = {**get_object(role.template, "spec"), **({"affinity": affinity} if affinity else {})}
    # Kueue's webhook adds this gate too. Setting it here keeps the Pod from running if that webhook skips it.
    spec["schedulingGates"] = [{"name": names.ADMISSION_GATE}]
    metadata: JsonObject = {
        "name": f"{group}-{member}",
        "namespace": deployment.namespace,
        "labels": labels,
        "annotations": annotations,
        "ownerReferences": [owner],
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
