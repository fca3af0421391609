"""Builders for a small hall: Nodes, a TopologySource with its snapshot, and a queue."""

import json

import yaml

from gitops_ctl.clusters.scheduling.flavors.plan import build_flavor, compute_flavors
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.model import ManagedFields, ManagedQueue, build_apply
from gitops_ctl.clusters.scheduling.queues.plan import QueueInputs, plan_queue
from gitops_ctl.clusters.scheduling.selectors import get_labels
from gitops_ctl.clusters.scheduling.sources.node_features import feature_name
from gitops_ctl.clusters.scheduling.topologies.plan import build_topology

REGION, ZONE, RACK = (f"topology.gpustack.ai/{name}" for name in ("region", "zone", "rack"))
HOSTNAME = "kubernetes.io/hostname"
PROFILE = "topology.gpustack.ai/profile"
GENERAL = "general.feature.gpustack.ai/amd-25"
NAMESPACE = "gpustack-system"
ZONED, RACKED = "fnv64-29c7d645fad688b1", "fnv64-dde125aa4572179a"
ZONED_FLAVOR, RACKED_FLAVOR = (f"gpustack--amd-25-linux-amd64-4c-{profile}" for profile in (ZONED, RACKED))
UID = "6f1c2b1e-1111-2222-3333-444455556666"
POOL = {
    "resource.gpustack.ai/type": "instancetypes",
    "kubernetes.io/os": "linux",
    "feature.gpustack.ai/acceleratable": "false",
    GENERAL: "true",
}
OWNER = "cluster/team/lab/lab"
SOURCE_DOCUMENT = """\
apiVersion: worker.gpustack.ai/v1
kind: TopologySource
metadata: {name: hall-7}
spec:
  nodeSelector: {}
  levels: [topology.gpustack.ai/region, topology.gpustack.ai/zone]
  configMap:
    configMapRef: {namespace: gpustack-system, name: hall-7}
    key: snapshot.yaml
    maxStaleness: 1h
"""
READY = {"status": "True", "reason": "Observed", "lastTransitionTime": "2031-04-02T05:00:00Z"}


def owned(kind, name, *, namespace="", owner=OWNER):
    """The mark of the Sync that owns an object of the hall."""
    return {"gitops-ctl.dev/owner-id": f"{owner}:{kind}:{namespace}/{name}"}


def node(name, *, profile=ZONED, **labels):
    """A managed Node with region and zone from the inventory; `labels` are more of `topology.gpustack.ai`."""
    own = {REGION: "north", ZONE: "hall7", **{f"topology.gpustack.ai/{key}": value for key, value in labels.items()}}
    hardware = {"gpustack.ai/managed": "true", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {
            "name": name,
            "annotations": {"nfd.node.kubernetes.io/feature-labels": ",".join(sorted(own))},
            "labels": {**hardware, GENERAL: "true", f"{GENERAL}.count": "4", HOSTNAME: name, **own, PROFILE: profile},
        },
    }


def nodes(*names):
    """Nodes by name."""
    return {name: node(name) for name in names}


def source(*levels, name="hall", live=True, **status):
    """A source with a ConfigMap of its name."""
    metadata = {"name": name}
    obj = {
        "apiVersion": "worker.gpustack.ai/v1alpha1",
        "kind": "TopologySource",
        "metadata": metadata,
        "spec": {
            "nodeSelector": {},
            "levels": list(levels),
            "configMap": {
                "configMapRef": {"namespace": NAMESPACE, "name": name},
                "key": "snapshot.yaml",
                "maxStaleness": "1h",
            },
        },
    }
    if not live:
        return obj
    metadata |= {"uid": UID, "generation": 1, "annotations": owned("worker.gpustack.ai/TopologySource", name)}
    ready = {"type": "Ready", **READY}
    reported = {"lastSuccessfulRevision": "hall-7/1", "lastSuccessfulRefreshTime": "2031-04-02T05:30:00Z", **status}
    return {**obj, "status": {"conditions": [ready], "selectedNodes": 1, **reported}}


def snapshot(revision, nodes, *, name="hall"):
    """The ConfigMap with a snapshot: `nodes` are the last parts of the level keys, and their values."""
    described = {
        node: {f"topology.gpustack.ai/{key}": value for key, value in labels.items()} for node, labels in nodes.items()
    }
    text = {"apiVersion": "topology.gpustack.ai/v1alpha1", "revision": revision, "nodes": described}
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": NAMESPACE},
        "data": {"snapshot.yaml": yaml.safe_dump(text)},
    }


def applied(config_map, *, owner=OWNER):
    """A ConfigMap as a Sync has applied it."""
    mark = owned("/ConfigMap", config_map["metadata"]["name"], namespace=NAMESPACE, owner=owner)
    return {**config_map, "metadata": {**config_map["metadata"], "annotations": mark}}


def feature(name, *, uid=UID, at="2031-04-02T05:00:00Z", **labels):
    """The NodeFeature of the source for a Node."""
    return {
        "apiVersion": "nfd.k8s-sigs.io/v1alpha1",
        "kind": "NodeFeature",
        "metadata": {
            "name": feature_name(uid, name),
            "namespace": NAMESPACE,
            "creationTimestamp": at,
            "labels": {"nfd.node.kubernetes.io/node-name": name, "topology.gpustack.ai/source-uid": uid},
        },
        "spec": {"labels": {f"topology.gpustack.ai/{key}": value for key, value in labels.items()}},
    }


def flavors(nodes):
    """The ResourceFlavors that these Nodes feed."""
    result = compute_flavors({name: get_labels(obj) for name, obj in nodes.items()}, options=SchedulingOptions())
    return tuple(build_flavor(flavor) for flavor in result.values())


def queue(nodes, *, reserved=0, name="pool", marks=None, policy="None", levels=(REGION, ZONE, HOSTNAME)):
    """A live queue that serves the plan of these Nodes."""
    metadata = {
        "name": name,
        "uid": "u",
        "generation": 1,
        "labels": POOL,
        "annotations": owned("kueue.x-k8s.io/ClusterQueue", name),
    }
    bare = ManagedQueue.from_json({"metadata": metadata})
    topology = build_topology(levels)["metadata"]["name"]
    labels = {item: get_labels(obj) for item, obj in nodes.items()}
    plan = plan_queue(bare, QueueInputs(flavors(nodes), frozenset({topology}), labels), options=SchedulingOptions())
    marks = {"topology.gpustack.ai/tas-queue": "true", **(marks or {})}
    served = build_apply(bare, ManagedFields(policy, plan.groups, (), marks))
    names = [item for group in plan.groups for item, _ in group.flavors]
    counted = [
        {"name": name, "resources": [{"name": "cpu", "total": str(reserved), "borrowed": "0"}]} for name in names
    ]
    active = ("True", "Ready") if policy == "None" else ("False", "Stopped")
    conditions = [{"type": "Active", "status": active[0], "reason": active[1], "observedGeneration": 1}]
    status = {
        "conditions": conditions,
        "reservingWorkloads": reserved,
        "admittedWorkloads": reserved,
        "flavorsReservation": counted,
        "flavorsUsage": counted,
    }
    annotations = {**metadata["annotations"], **marks}
    return {**served, "metadata": {**metadata, "annotations": annotations}, "status": status}


def queue_document(name="pool", **spec):
    """The same queue as Git declares it."""
    return {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "ClusterQueue",
        "metadata": {"name": name, "labels": POOL},
        "spec": spec,
    }


def local_queue(name="users", *, namespace="default", queue="pool"):
    """A LocalQueue of the queue."""
    return {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "LocalQueue",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"clusterQueue": queue},
    }


def workload(name, *, queue="", flavor="", required="", requests=("cpu",), evicted=False, finished=False):
    """A Workload: with quota in `queue`, or waiting."""
    container = {"name": "main", "resources": {"requests": dict.fromkeys(requests, "1")}}
    pod_set = {"name": "main", "count": 2, "template": {"spec": {"containers": [container]}}}
    pod_set |= {"topologyRequest": {"required": required}} if required else {}
    conditions = [{"type": "QuotaReserved", **READY}] if queue else []
    conditions += [{"type": kind, **READY} for kind, given in (("Evicted", evicted), ("Finished", finished)) if given]
    assigned = [{"name": "main", "flavors": {"cpu": flavor}, "count": 2}]
    admission = {"admission": {"clusterQueue": queue, "podSetAssignments": assigned}} if queue else {}
    return {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "Workload",
        "metadata": {"name": name, "namespace": "default"},
        "spec": {"queueName": "users", "podSets": [pod_set]},
        "status": {"conditions": conditions, **admission},
    }


def topology(*levels):
    """A Topology of these levels, host name last."""
    return build_topology((*levels, HOSTNAME))


def as_list(items):
    """What `kubectl get … -o yaml` writes."""
    return yaml.safe_dump({"apiVersion": "v1", "kind": "List", "items": list(items)})


def as_json(items):
    """What `kubectl get … -o json` writes."""
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": list(items)})
