"""ModelDeployments for tests."""

from typing import Any

from tests.support.api.documents import DIGEST, a_condition, with_status

Tree = dict[str, Any]


def build_role(name: str, *, replicas: int = 1, size: int = 1, cpu: int = 1, level: str = "", image: str = "1") -> Tree:
    container = {"name": "main", "image": f"example.net/server:{image}", "resources": {"requests": {"cpu": str(cpu)}}}
    role = {"name": name, "replicas": replicas, "size": size, "template": {"spec": {"containers": [container]}}}
    return {**role, "topology": {"requiredLevel": level}} if level else role


def build_deployment(
    *roles: Tree, name: str = "chat", namespace: str = "team", queue: str = "cpu", **spec: Any
) -> Tree:
    return {
        "apiVersion": "gitops-ctl.dev/v1alpha1",
        "kind": "ModelDeployment",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"queueName": queue, "roles": list(roles), **spec},
    }


def build_full_deployment() -> Tree:
    """Return a ModelDeployment that has every field."""
    role = build_role("decode", level="example.net/rack")
    role["template"]["metadata"] = {"labels": {"app": "chat"}, "annotations": {"example.net/note": "text"}}
    counts = dict.fromkeys(("replicas", "admittedReplicas", "readyReplicas", "updatedReplicas"), 1)
    return with_status(
        build_deployment(role, namespace="team-a", modelDigests=[DIGEST]),
        observedGeneration=1,
        roles=[{"name": "decode", **counts}],
        waiting=[{"role": "decode", "replica": 0, "message": "it waits for quota"}],
        conditions=[a_condition()],
    )


def build_model_store(node: str, *models: Tree, ready: str = "True") -> Tree:
    """Return a GPUStack NodeModelStore."""
    return {
        "apiVersion": "worker.gpustack.ai/v1alpha1",
        "kind": "NodeModelStore",
        "metadata": {"name": node},
        "status": {"models": list(models), "conditions": [{"type": "Ready", "status": ready}]},
    }


def build_gpustack_crd(kind: str, plural: str) -> Tree:
    """Return a CRD with the names of a cluster-scoped GPUStack kind, which accepts any content."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.worker.gpustack.ai"},
        "spec": {
            "group": "worker.gpustack.ai",
            "scope": "Cluster",
            "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}],
        },
    }
