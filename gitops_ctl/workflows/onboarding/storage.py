"""Makes packed storage the default of a new installation, with a ConfigMap that the manager watches and backups hold."""

from gitops_ctl.api.names import PACKED_DEFAULT
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.names import COMPONENT
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, GIT_SOURCE
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER


async def is_installation_new(client: KubeClient) -> bool:
    """Return True if no namespace has a GitSource or a device. False if the user may not know."""
    for resource in (GIT_SOURCE, DEVICE):
        try:
            if (await client.collect(resource.path(), keep=bool, metadata_only=True)).items:
                return False
        except KindNotServed:
            continue
        except Forbidden:
            return False
    return True


async def make_packing_default(client: KubeClient) -> None:
    """Have the manager use packed storage, unless it is given `--no-packed-storage`."""
    namespace = await client.fetch_system_namespace()
    metadata: JsonObject = {"name": PACKED_DEFAULT, "namespace": namespace, "labels": {COMPONENT: PACKED_DEFAULT}}
    marker: JsonObject = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}
    await client.apply(CONFIG_MAP.path(namespace, PACKED_DEFAULT), marker, manager=TENANT_MANAGER)
