"""Lets a manager that Helm did not install run ModelDeployments, as the chart's `model-namespaces` does.

The cluster itself is the record: a namespace is enabled while it has the manager's RoleBinding.
"""

from collections.abc import Iterable
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import PRODUCT_MANAGER, RBAC_GROUP
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.server.managed_topology import PLACEHOLDER, load_rendered_objects
from gitops_ctl.workflows.bootstrap.manifests import force_apply

MODEL_VALUES: Final = {"scheduling": {"options": {"model-namespaces": [PLACEHOLDER]}}}
MODEL_FILE: Final = Path(__file__).with_name("model-deployments.yaml")
_BINDINGS: Final = f"/apis/{RBAC_GROUP}/v1/rolebindings"


async def fetch_model_namespaces(client: KubeClient) -> frozenset[str]:
    """Return the namespaces in which the manager may create the Pods of ModelDeployments."""
    found = await client.collect(
        _BINDINGS,
        keep=lambda obj: get_str(obj, "metadata", "namespace"),
        field_selector="metadata.name=gitops-ctl-models",
    )
    return frozenset(found.items)


async def grant_model_namespaces(client: KubeClient, namespaces: Iterable[str]) -> None:
    """Apply the roles with which the manager runs ModelDeployments in these namespaces."""
    mapper = RestMapper(client)
    for namespace in sorted(namespaces):
        for obj in load_rendered_objects(MODEL_FILE, namespace):
            await force_apply(client, mapper, obj=obj, manager=PRODUCT_MANAGER)


def build_model_arguments(namespaces: Iterable[str]) -> list[str]:
    """Return the manager's flags for these namespaces."""
    return [f"--model-namespaces={name}" for name in sorted(namespaces)]
