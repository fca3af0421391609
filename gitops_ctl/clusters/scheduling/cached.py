"""Trimmed informer entries that keep only what the planners need.

Clusters have thousands of Nodes, so only a Node's labels, resources and taints are kept, and shared strings are interned.
Nothing is kept of ConfigMaps and Secrets; only their change events matter.
"""

from dataclasses import dataclass
from datetime import UTC, datetime
from sys import intern

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.clusters.scheduling.names import SOURCE_UID
from gitops_ctl.clusters.scheduling.node_resources import NO_RESOURCES, NodeResources
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.node_features import get_controller, get_node_name
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_fields import (
    get_time,
)
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str

_NEVER = datetime.min.replace(tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class CachedNode:
    """A cached Node. Its name is the cache key."""

    labels: Labels
    is_deleted: bool = False
    resources: NodeResources = NO_RESOURCES


@dataclass(frozen=True, slots=True)
class CachedFeature:
    """A cached NodeFeature of the worker namespace.

    Attributes:
        obj: the object without managedFields.
        node: the Node that it applies to.
        source: the UID of its controller or, if it has none, of the source in its label.
        labels: the labels that it requests.
        awaited_until_s: the deadline for its labels to appear, on the boot clock.
    """

    obj: JsonObject
    node: str
    source: str
    labels: Labels
    awaited_until_s: float


def trim_node(obj: JsonObject) -> CachedNode:
    """Return the cache entry of a Node: its labels and resources, and whether it is being deleted."""
    labels = get_object(obj, "metadata", "labels")
    kept = {intern(key): intern(value) for key, value in labels.items() if isinstance(value, str)}
    return CachedNode(kept, is_terminating(obj), NodeResources.from_json(obj))


def trim_feature(obj: JsonObject, *, awaited_until_s: float) -> CachedFeature:
    """Return the cache entry of a NodeFeature. `awaited_until_s` is the deadline for its labels to reach the Node."""
    owner = get_controller(obj)
    source = get_str(obj, "metadata", "labels", SOURCE_UID) if owner is None else get_str(owner, "uid")
    requested = get_object(obj, "spec", "labels")
    labels = {intern(key): intern(value) for key, value in requested.items() if isinstance(value, str)}
    return CachedFeature(strip_managed_fields(obj), intern(get_node_name(obj)), intern(source), labels, awaited_until_s)


def last_write_time(obj: JsonObject) -> datetime:
    """Return the latest time in an object's `managedFields` and creation time, or `datetime.min` if it has none."""
    times = [get_time(entry, "time") for entry in get_objects(obj, "metadata", "managedFields")]
    return max(filter(None, (*times, get_time(get_object(obj, "metadata"), "creationTimestamp"))), default=_NEVER)


def trim_to_nothing(_obj: JsonObject) -> None:
    """Keep nothing of an object that is read again whenever it changes."""
    return


def node_object(cached: CachedNode | None) -> JsonObject | None:
    """Return a Node object that has only the cached labels, for planners that take whole objects. None gives None."""
    return None if cached is None else {"metadata": {"labels": cached.labels}}
