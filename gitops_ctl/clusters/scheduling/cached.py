"""Trimmed informer entries that keep only what the planners need.

Clusters have thousands of Nodes, so only a Node's labels and deletion state are kept, and shared strings are interned.
Nothing is kept of ConfigMaps and Secrets; only their change events matter.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from sys import intern

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.clusters.scheduling.names import SOURCE_UID
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.node_features import get_node_name
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339

_NEVER = datetime.min.replace(tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class CachedNode:
    """A cached Node. Its name is the cache key."""

    labels: Labels
    is_deleted: bool = False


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
    """Trim a Node or its metadata."""
    labels = get_object(obj, "metadata", "labels")
    kept = {intern(key): intern(value) for key, value in labels.items() if isinstance(value, str)}
    return CachedNode(kept, is_terminating(obj))


def trim_feature(obj: JsonObject, *, awaited_until_s: float) -> CachedFeature:
    """Trim a NodeFeature."""
    owner = next(
        (item for item in get_objects(obj, "metadata", "ownerReferences") if get_bool(item, "controller")), None
    )
    source = get_str(obj, "metadata", "labels", SOURCE_UID) if owner is None else get_str(owner, "uid")
    requested = get_object(obj, "spec", "labels")
    labels = {intern(key): intern(value) for key, value in requested.items() if isinstance(value, str)}
    return CachedFeature(strip_managed_fields(obj), intern(get_node_name(obj)), intern(source), labels, awaited_until_s)


def last_write_time(obj: JsonObject) -> datetime:
    """Return when an object was last written, by the API server's clock."""
    times = [get_str(entry, "time") for entry in get_objects(obj, "metadata", "managedFields")]
    return max(_parse_time(text) for text in (*times, get_str(obj, "metadata", "creationTimestamp")))


def trim_to_nothing(_obj: JsonObject) -> None:
    """Keep nothing of an object that is read again whenever it changes."""
    return


def node_object(cached: CachedNode | None) -> JsonObject | None:
    """Return a minimal Node object for planners that take whole objects."""
    if cached is None:
        return None
    metadata: Mapping[str, Labels] = {"labels": cached.labels}
    return {"metadata": metadata}


def _parse_time(text: str) -> datetime:
    try:
        return from_rfc3339(text)
    except ValueError:
        return _NEVER
