"""CRDs as other programs install them under names that gitops-ctl uses too."""

from typing import Any


def build_foreign_crd(kind: str, name: str) -> dict[str, Any]:
    plural, _, group = name.partition(".")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1alpha1", "served": True, "storage": True, "subresources": {"status": {}}, "schema": schema}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": name},
        "spec": {
            "group": group,
            "scope": "Cluster" if kind == "TopologySource" else "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [version],
        },
    }
