"""A valid `spec.cni.helm`, and what a test reads from a Helm Job."""

import json
from typing import Any

from gitops_ctl.clusters.operations.kube_proxy.helm.job import ANNOTATION_VALUES

ACCOUNT = "cilium-installer"
IMAGE = f"registry.example.net/helm:4.2.0@sha256:{'1' * 64}"


def build_helm(**fields: Any) -> dict[str, Any]:
    """Return `spec.cni.helm` with these fields changed."""
    return {"image": IMAGE, "serviceAccountName": ACCOUNT, "version": "1.18.2", **fields}


def read_values(job: Any) -> Any:
    """Return the values that a Job gives to Helm."""
    return json.loads(job["spec"]["template"]["metadata"]["annotations"][ANNOTATION_VALUES])
