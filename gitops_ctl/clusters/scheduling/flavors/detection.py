"""Derive the hardware labels of a Node that has none of GPUStack's, from its resources and NVIDIA's labels.

A flavor can select Nodes only by labels, so the profile reconciler writes these to the Node.
"""

import math
import re
from typing import Final

from gitops_ctl.clusters.scheduling.flavors.hardware import CAPACITY, COUNT, feature_keys, get_count
from gitops_ctl.clusters.scheduling.names import (
    ACCELERATABLE,
    ACCELERATOR,
    CPU_ONLY,
    DETECTED,
    GENERAL,
    MANAGED,
    MAX_LABEL_LENGTH,
    fnv64,
)
from gitops_ctl.clusters.scheduling.node_resources import CPU, NVIDIA_GPU, NodeResources
from gitops_ctl.clusters.scheduling.selectors import Labels

_PRODUCT_LABELS: Final = (f"{NVIDIA_GPU}.product", "cloud.google.com/gke-accelerator")
_GPU_LABELS: Final = (*_PRODUCT_LABELS, f"{NVIDIA_GPU}.present", "feature.node.kubernetes.io/pci-10de.present")
_MAX_NAME: Final = MAX_LABEL_LENGTH - len(CAPACITY)


def detect_hardware(labels: Labels, resources: NodeResources) -> Labels:
    """Return the hardware labels for a Node. There are none if it has GPUStack's, or its hardware is not known yet."""
    if labels.get(MANAGED, "true") != "true" or set(feature_keys(labels, GENERAL)) - {DETECTED}:
        return {}

    cores = math.ceil(resources.allocatable.get(CPU, 0))
    gpus = get_count(labels, NVIDIA_GPU) or resources.gpus
    if not cores or (not gpus and _expects_gpus(labels, resources)):
        # The kubelet or the device plugin is starting, so keep what was detected before.
        return get_detected_labels(labels)

    general = {MANAGED: "true", DETECTED: "true", f"{DETECTED}{COUNT}": str(cores)}
    if not gpus:
        return {**general, CPU_ONLY: "true"}
    key = f"{ACCELERATOR}{_name_gpu(labels)}"
    return {**general, ACCELERATABLE: "true", key: "true", f"{key}{COUNT}": str(gpus)}


def get_detected_labels(labels: Labels) -> Labels:
    """Return the hardware labels that a Node has from an earlier detection."""
    if DETECTED not in labels:
        return {}
    return {
        key: value
        for key, value in labels.items()
        if key in (MANAGED, CPU_ONLY, ACCELERATABLE) or key.startswith((DETECTED, ACCELERATOR))
    }


def _expects_gpus(labels: Labels, resources: NodeResources) -> bool:
    has_label = any(labels.get(key, "false") != "false" for key in (*_GPU_LABELS, ACCELERATABLE))
    return has_label or any(taint.key == NVIDIA_GPU for taint in resources.taints)


def _name_gpu(labels: Labels) -> str:
    """Return a name such as `nvidia-h100` that fits into a label key and the name of a flavor."""
    product = next((labels[key] for key in _PRODUCT_LABELS if labels.get(key)), "gpu")
    model = re.sub(r"[^a-z0-9]+", "-", product.lower()).removeprefix("nvidia-")
    name = f"nvidia-{model}"
    if len(name) <= _MAX_NAME:
        return name
    suffix = f"-{fnv64(name)[-8:]}"
    return name[: _MAX_NAME - len(suffix)] + suffix
