"""Installs gitops-ctl with device workers into an existing cluster, without Helm, for `onboard --image`."""

from typing import Final

from gitops_ctl.api.names import PRODUCT_MANAGER
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.names import DEFAULT_POLICY_NAME
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.server.managed_topology import install_cluster_topology
from gitops_ctl.workflows.bootstrap.crd_plan import CrdPlan, plan_crds
from gitops_ctl.workflows.bootstrap.install import with_image
from gitops_ctl.workflows.bootstrap.manifests import force_apply, load_product_objects, wait_until_established

_TOPOLOGY_ARGUMENTS: Final = (
    "--managed-topology",
    f"--fleet-policy={DEFAULT_POLICY_NAME}",
    "--worker-quarantine",
    "--worker-image={image}",
    "--worker-fs-group=65532",
)
"""What the chart adds to the manager's Deployment with `managedTopology.enabled`."""


def build_manager_objects(image: str) -> list[JsonObject]:
    """Return the manifests of the default installation with `image`, and with a manager that starts device workers."""
    arguments = [argument.format(image=image) for argument in _TOPOLOGY_ARGUMENTS]
    return [with_image(obj, image, more_arguments=arguments) for obj in load_product_objects()]


async def plan_device_crds(client: KubeClient) -> CrdPlan:
    """Return the CRDs that `install_product` applies. Raise Refused if one is another program's."""
    return await plan_crds(client, ["devices"], hint="use another cluster, or omit --kubeconfig for a local system")


async def install_product(client: KubeClient, *, image: str, namespace: str) -> None:
    """Install gitops-ctl from `image` into a cluster, with device workers for `namespace`.

    The manager's Deployment comes last, so that it starts with its permissions.
    """
    mapper = RestMapper(client)
    crds = await plan_device_crds(client)
    objects = crds.select_objects(build_manager_objects(image))
    for obj in objects:
        if obj["kind"] != "Deployment":
            await force_apply(client, mapper, obj=obj, manager=PRODUCT_MANAGER)
    await wait_until_established(client, mapper)
    await install_cluster_topology(client, namespace)
    for obj in objects:
        if obj["kind"] == "Deployment":
            await force_apply(client, mapper, obj=obj, manager=PRODUCT_MANAGER)
