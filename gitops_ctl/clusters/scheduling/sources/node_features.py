"""Name the NodeFeatures of a TopologySource, determine their ownership, and plan their writes.

Labels reach Nodes only through Node Feature Discovery; no plan in this module writes a Node.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.scheduling.names import SOURCE_KIND, SOURCE_UID, WORKER_API_VERSION, WORKER_GROUP, fnv64
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects, get_str

NODE_FEATURE_API_VERSION: Final = "nfd.k8s-sigs.io/v1alpha1"
NODE_NAME: Final = "nfd.node.kubernetes.io/node-name"
_EMPTY_FEATURES: Final[JsonObject] = {"flags": {}, "attributes": {}, "instances": {}}


@dataclass(frozen=True, slots=True)
class FeaturePlan:
    """The NodeFeature writes of one reconcile.

    Attributes:
        deletes: objects to delete, sorted by name; NotFound is ignored.
        creates: complete objects to create.
        updates: complete objects that replace the live ones, with the resourceVersion that was read.
        foreign: needed names that belong to another owner. Those objects are left alone and the reconcile fails.
    """

    deletes: tuple[JsonObject, ...] = ()
    creates: tuple[JsonObject, ...] = ()
    updates: tuple[JsonObject, ...] = ()
    foreign: tuple[str, ...] = ()

    @property
    def mutations(self) -> int:
        """The number of planned writes, which is reported in `status.mutatedNodes`."""
        return len(self.deletes) + len(self.creates) + len(self.updates)


@dataclass(frozen=True, slots=True)
class SourceOverlap:
    """The other TopologySources that publish one of a source's levels on the same Nodes, and those Nodes.

    Attributes:
        sources: the sorted names of those sources.
        nodes: the sorted names of the Nodes.
    """

    sources: tuple[str, ...] = ()
    nodes: tuple[str, ...] = ()


def feature_name(source_uid: str, node: str) -> str:
    """Return the name of a source's NodeFeature for one Node."""
    return f"gpustack-topology-{fnv64(source_uid, node)}"


def get_node_name(feature: JsonObject) -> str:
    """Return the Node that a NodeFeature applies to; empty if its label is missing."""
    return get_str(feature, "metadata", "labels", NODE_NAME)


def is_owned(feature: JsonObject, source_uid: str) -> bool:
    """Return True if the TopologySource with this UID owns the NodeFeature.

    The controller owner reference decides. Without one, both the source UID label and the name must match.
    """
    controller = get_controller(feature)
    if controller is not None:
        return _is_source(controller, source_uid)
    node = get_node_name(feature)
    return (
        bool(node)
        and get_str(feature, "metadata", "labels", SOURCE_UID) == source_uid
        and get_str(feature, "metadata", "name") == feature_name(source_uid, node)
    )


def plan_features(
    features: Iterable[JsonObject], *, desired: Mapping[str, Labels], source: TopologySource, namespace: str
) -> FeaturePlan:
    """Plan the writes that leave exactly one NodeFeature for each desired Node.

    Args:
        features: all NodeFeatures of the worker namespace, regardless of owner.
        desired: the labels for each Node; a Node without labels gets no object.
        namespace: the worker namespace.
    """
    known = sorted(features, key=lambda feature: get_str(feature, "metadata", "name"))
    wanted = {feature_name(source.uid, node): (node, desired[node]) for node in sorted(desired) if desired[node]}
    deletes = tuple(item for item in known if is_owned(item, source.uid) and not _is_desired(item, wanted))
    gone = {get_str(item, "metadata", "name") for item in deletes}
    existing = {name: item for item in known if (name := get_str(item, "metadata", "name")) not in gone}
    creates = []
    updates = []
    foreign = []
    for name, (node, labels) in wanted.items():
        live = existing.get(name)
        if live is None:
            creates.append(_build_feature(source, node, labels, namespace))
        elif (controller := get_controller(live)) is not None and not _is_source(controller, source.uid):
            foreign.append(name)
        elif not _is_current(live, source, node, labels):
            updates.append(_repair(live, source, node, labels))
    return FeaturePlan(deletes, tuple(creates), tuple(updates), tuple(foreign))


def find_overlap(
    source: TopologySource, others: Iterable[TopologySource], nodes: Mapping[str, Labels]
) -> SourceOverlap:
    """Return the other sources that write one of this source's levels to Nodes that it selects, and those Nodes.

    Unhealthy and terminating sources count. The result is empty if `source` itself writes no labels.
    """
    if not source.writes:
        return SourceOverlap()
    names: set[str] = set()
    shared: set[str] = set()
    own_nodes = {name: labels for name, labels in nodes.items() if source.selects(labels)}
    for other in others:
        if other.uid == source.uid or not other.writes or not set(other.levels) & set(source.levels):
            continue
        common = {name for name, labels in own_nodes.items() if other.selects(labels)}
        if common:
            names.add(other.name)
            shared |= common
    return SourceOverlap(tuple(sorted(names)), tuple(sorted(shared)))


def _is_desired(feature: JsonObject, desired: Mapping[str, tuple[str, Labels]]) -> bool:
    entry = desired.get(get_str(feature, "metadata", "name"))
    return entry is not None and entry[0] == get_node_name(feature)


def get_controller(feature: JsonObject) -> JsonObject | None:
    """Return the owner reference that is marked as the controller, if any."""
    owners = get_objects(feature, "metadata", "ownerReferences")
    return next((owner for owner in owners if get_bool(owner, "controller")), None)


def _is_source(owner: JsonObject, uid: str) -> bool:
    """Return True if the owner reference points to the source, at any API version."""
    gvk = GroupVersionKind.from_object(owner)
    return (gvk.group, gvk.kind, get_str(owner, "uid")) == (WORKER_GROUP, SOURCE_KIND, uid)


def _build_feature(source: TopologySource, node: str, labels: Labels, namespace: str) -> JsonObject:
    return {
        "apiVersion": NODE_FEATURE_API_VERSION,
        "kind": "NodeFeature",
        "metadata": {
            "name": feature_name(source.uid, node),
            "namespace": namespace,
            "labels": _owner_labels(source, node),
            "ownerReferences": [_owner_reference(source)],
        },
        "spec": {"features": _EMPTY_FEATURES, "labels": dict(labels)},
    }


def _owner_labels(source: TopologySource, node: str) -> dict[str, str]:
    return {NODE_NAME: node, SOURCE_UID: source.uid}


def _owner_reference(source: TopologySource) -> JsonObject:
    return {
        "apiVersion": WORKER_API_VERSION,
        "kind": SOURCE_KIND,
        "name": source.name,
        "uid": source.uid,
        "controller": True,
        "blockOwnerDeletion": False,
    }


def _is_current(live: JsonObject, source: TopologySource, node: str, labels: Labels) -> bool:
    """Return True if the live NodeFeature needs no write: its owner and labels are right, and it has no features."""
    live_labels = get_object(live, "metadata", "labels")
    owner = get_controller(live)
    return (
        owner is not None
        and get_str(owner, "name") == source.name
        and not get_bool(owner, "blockOwnerDeletion")
        and all(live_labels.get(key) == value for key, value in _owner_labels(source, node).items())
        and get_object(live, "spec", "labels") == labels
        and not any(get_object(live, "spec", "features").values())
    )


def _repair(live: JsonObject, source: TopologySource, node: str, labels: Labels) -> JsonObject:
    """Return the live object with our fields overwritten, keeping foreign labels, annotations and owners."""
    metadata = get_object(live, "metadata")
    others = (owner for owner in get_objects(metadata, "ownerReferences") if not _is_source(owner, source.uid))
    return {
        **live,
        "metadata": {
            **metadata,
            "labels": {**get_object(metadata, "labels"), **_owner_labels(source, node)},
            "ownerReferences": [*others, _owner_reference(source)],
        },
        "spec": {**get_object(live, "spec"), "features": _EMPTY_FEATURES, "labels": dict(labels)},
    }
