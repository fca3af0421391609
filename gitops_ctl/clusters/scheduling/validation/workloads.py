"""Validate the topology levels that workloads in Git require, so that they do not wait forever.

Any kind can contain a Pod template, so Kueue's `podset-required-topology` annotation is searched for at any depth.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final, NamedTuple

from gitops_ctl.clusters.scheduling.names import MAX_LABEL_LENGTH, is_label_key
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

REQUIRED_TOPOLOGY: Final = "kueue.x-k8s.io/podset-required-topology"
"""Annotation on every Pod of a replica group. Its value is the key of a level, never a value of that level."""
QUEUE_NAME: Final = "kueue.x-k8s.io/queue-name"
"""The label that assigns a workload to a LocalQueue in its namespace."""


class LevelRequirement(NamedTuple):
    """A level that a document requires, and the JSON pointer of the annotation."""

    level: str
    pointer: str


def get_local_queue(obj: JsonObject) -> str:
    """Return an object's LocalQueue as namespace/name; empty if it names none."""
    name = get_str(obj, "metadata", "labels", QUEUE_NAME)
    return f"{get_str(obj, 'metadata', 'namespace')}/{name}" if name else ""


def check_required_levels(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield a problem for each invalid level that a document requires."""
    if REQUIRED_TOPOLOGY.encode() not in document.text:
        return
    for requirement in find_requirements(document.tree):
        reason = check_required_level(requirement.level)
        if reason:
            message = f"invalid required topology level {requirement.level!r}: {reason}"
            hint = "name a level of the hierarchy by its label key, such as topology.kubernetes.io/zone"
            yield ObjectDiagnostic(ErrorCode.RULE, message, requirement.pointer, hint)


def find_requirements(value: JsonValue, path: tuple[str, ...] = ()) -> Iterator[LevelRequirement]:
    """Yield every level that an object or its Pod templates require."""
    if isinstance(value, Mapping):
        level = get_object(value, "metadata", "annotations").get(REQUIRED_TOPOLOGY)
        if isinstance(level, str):
            yield LevelRequirement(level, format_pointer((*path, "metadata", "annotations", REQUIRED_TOPOLOGY)))
        for name, child in value.items():
            yield from find_requirements(child, (*path, name))
    elif isinstance(value, list | tuple):
        for index, child in enumerate(value):
            yield from find_requirements(child, (*path, str(index)))


def check_required_level(key: str) -> str:
    """Return why a workload cannot require this level; empty if it can."""
    if not is_label_key(key):
        return "must be a label key such as topology.kubernetes.io/zone"
    if len(key) > MAX_LABEL_LENGTH:
        return f"Kueue accepts at most {MAX_LABEL_LENGTH} characters, so this level is valid but cannot be required"
    return ""


def check_level_available(key: str, topologies: Iterable[tuple[str, ...]]) -> str:
    """Return a warning if no flavor of a queue has the level `key`, else "". `topologies` has each flavor's levels."""
    if any(key in levels for levels in topologies):
        return ""
    return f"no flavor of the queue has the level {key}: the workload would wait forever"
