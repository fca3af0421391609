"""Compute the labels that the controller writes to a Node: its profile and, on request, its detected hardware."""

from collections.abc import Iterable

from gitops_ctl.clusters.scheduling.flavors.detection import detect_hardware, get_detected_labels
from gitops_ctl.clusters.scheduling.names import DETECTED, PROFILE
from gitops_ctl.clusters.scheduling.node_resources import NodeResources
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource


def compute_own_labels(
    labels: Labels, resources: NodeResources, profile: str, sources: Iterable[TopologySource]
) -> Labels:
    """Return all labels that the controller should own on a Node. Detection does not need a Ready source."""
    if any(source.detects_hardware and source.selects(labels) for source in sources):
        return {**detect_hardware(labels, resources), PROFILE: profile}
    return {PROFILE: profile}


def merge_own_labels(labels: Labels, own: Labels) -> Labels:
    """Return the labels that a Node has once `own` are written."""
    if own.items() <= labels.items() and (DETECTED in own) == (DETECTED in labels):
        return labels
    earlier = get_detected_labels(labels)
    return {**{key: value for key, value in labels.items() if key not in earlier}, **own}
