"""Map watch events to the TopologySources they affect, and decide when a source needs its finalizer."""

import enum
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from gitops_ctl.clusters.scheduling.names import SOURCE_FINALIZER, SOURCE_KIND, WORKER_GROUP
from gitops_ctl.clusters.scheduling.selectors import Labels, get_labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.snapshot_rules import ALLOW_NODE_DROP
from gitops_ctl.core.ids import GroupVersionKind, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects, get_str

DEDUPLICATION_S: Final = 1.0


class SourceReference(NamedTuple):
    """A ConfigMap or Secret that a TopologySource reads."""

    kind: str
    namespace: str
    name: str


class LifecycleStep(enum.Enum):
    """What a reconcile does about a TopologySource's finalizer."""

    NOTHING = "nothing"
    ADD_FINALIZER = "add-finalizer"
    REMOVE_FEATURES = "remove-features"
    """Delete all owned NodeFeatures, then the finalizer."""


def get_references(source: JsonObject) -> Iterator[SourceReference]:
    """Yield the ConfigMaps and Secrets that a source reads."""
    config_map = get_object(source, "spec", "configMap")
    webhook = get_object(source, "spec", "webhook")
    for config, field_name, kind in (
        (config_map, "configMapRef", "ConfigMap"),
        (webhook, "caBundleConfigMapRef", "ConfigMap"),
        (webhook, "bearerTokenSecretRef", "Secret"),
        (webhook, "tlsClientCertificateSecretRef", "Secret"),
    ):
        if field_name in config:
            reference = get_object(config, field_name)
            yield SourceReference(kind, get_str(reference, "namespace"), get_str(reference, "name"))


def sources_for_reference(sources: Iterable[JsonObject], changed: SourceReference) -> tuple[str, ...]:
    """Return the names of the sources that read a ConfigMap or Secret."""
    return _names(source for source in sources if changed in get_references(source))


def sources_for_node(sources: Iterable[JsonObject], old: JsonObject | None, new: JsonObject | None) -> tuple[str, ...]:
    """Return the sources that a Node event affects: all on add or delete, nodeLabels sources on a label change."""
    if old is None or new is None:
        return _names(sources)
    if get_labels(old) == get_labels(new):
        return ()
    return _names(source for source in sources if TopologySource.from_json(source).kind == "NodeLabels")


def list_delivering_sources(sources: Iterable[TopologySource], old: Labels, new: Labels) -> tuple[str, ...]:
    """Return the label-writing sources whose readiness may change because this Node's labels changed."""

    def is_affected(source: TopologySource) -> bool:
        is_selected = source.selects(new)
        has_other_levels = any(old.get(key) != new.get(key) for key in source.levels)
        return is_selected != source.selects(old) or (is_selected and source.is_applied and has_other_levels)

    return tuple(source.name for source in sources if source.writes and is_affected(source))


def sources_for_feature(sources: Iterable[JsonObject], feature: JsonObject) -> tuple[str, ...]:
    """Return the names of those `sources` that are the NodeFeature's controller, whatever the owner's API version."""
    owners = {
        get_str(owner, "uid")
        for owner in get_objects(feature, "metadata", "ownerReferences")
        if get_bool(owner, "controller")
        and (GroupVersionKind.from_object(owner).group, GroupVersionKind.from_object(owner).kind)
        == (WORKER_GROUP, SOURCE_KIND)
    }
    return _names(source for source in sources if get_str(source, "metadata", "uid") in owners)


def sources_for_source(
    sources: Iterable[JsonObject], old: JsonObject | None, new: JsonObject | None
) -> tuple[str, ...]:
    """Return the names of the TopologySources to reconcile after one of them changed from `old` to `new`.

    The source itself is included if it is new, or its generation, deletion time, finalizers or `allow-node-drop`
    annotation changed. If it writes labels, the other label-writing sources that share a level with it are included on
    its creation, spec change or deletion. A status write affects none.
    """
    affected: set[str] = set()
    if new is not None and (old is None or _trigger_fields(old) != _trigger_fields(new)):
        affected.add(get_str(new, "metadata", "name"))
    if old is None or new is None or old.get("spec") != new.get("spec") or is_terminating(old) != is_terminating(new):
        changed = [TopologySource.from_json(obj) for obj in (old, new) if obj is not None]
        levels = {level for item in changed if item.writes for level in item.levels}
        others = [TopologySource.from_json(source) for source in sources]
        uids = {item.uid for item in changed}
        affected |= {
            other.name for other in others if other.writes and other.uid not in uids and levels & set(other.levels)
        }
    return tuple(sorted(affected))


def lifecycle_step(source: JsonObject) -> LifecycleStep:
    """Return whether to add a source's finalizer, to remove it together with the NodeFeatures, or to do nothing.

    A source needs the finalizer while it writes labels and is not terminating.
    """
    finalizers = get_object(source, "metadata").get("finalizers")
    has_ours = isinstance(finalizers, list) and SOURCE_FINALIZER in finalizers
    writes = TopologySource.from_json(source).writes
    if has_ours and (is_terminating(source) or not writes):
        return LifecycleStep.REMOVE_FEATURES
    if writes and not has_ours and not is_terminating(source):
        return LifecycleStep.ADD_FINALIZER
    return LifecycleStep.NOTHING


def _trigger_fields(source: JsonObject) -> tuple[object, ...]:
    metadata = get_object(source, "metadata")
    return (
        metadata.get("generation"),
        metadata.get("deletionTimestamp"),
        metadata.get("finalizers"),
        get_object(metadata, "annotations").get(ALLOW_NODE_DROP),
    )


def _names(sources: Iterable[JsonObject]) -> tuple[str, ...]:
    return tuple(sorted(get_str(source, "metadata", "name") for source in sources))
