"""Check which topology levels a workload can require."""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.clusters.scheduling.names import MAX_LABEL_LENGTH, is_label_key

REQUIRED_TOPOLOGY: Final = "kueue.x-k8s.io/podset-required-topology"
"""Annotation on every Pod of a replica group. Its value is the key of a level, never a value of that level."""


def check_required_level(key: str) -> str:
    """Return why a workload cannot require this level; empty if it can."""
    if not is_label_key(key):
        return "must be a label key such as topology.kubernetes.io/zone"
    if len(key) > MAX_LABEL_LENGTH:
        return f"Kueue accepts at most {MAX_LABEL_LENGTH} characters, so this level is valid but cannot be required"
    return ""


def check_level_available(key: str, topologies: Iterable[tuple[str, ...]]) -> str:
    """Return a warning if no flavor of the queue has this level. `topologies` holds each flavor's level keys."""
    if any(key in levels for levels in topologies):
        return ""
    return f"no flavor of the queue has the level {key}: the workload would wait forever"
