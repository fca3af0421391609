"""Enable network controllers in a local system from pre-rendered chart objects, without Helm."""

from dataclasses import replace
from pathlib import Path
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.server.managed_topology import LOCAL_IMAGE_OPTION, PLACEHOLDER, load_rendered_objects
from gitops_ctl.server.manager import install_object
from gitops_ctl.server.processes import ProcessSpec

CONTROLLER_VALUES: Final = {"networkControllers": {"namespaces": [PLACEHOLDER]}}
CONTROLLER_FILE: Final = Path(__file__).with_name("network-controllers.yaml")


async def install_controllers(client: KubeClient, namespace: str) -> None:
    """Apply `namespace`, and the chart's objects that enable workers for the NetworkControllers in it.

    Raises:
        GitopsError: the server rejects an object.
    """
    mapper = RestMapper(client)
    namespace_object: JsonObject = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
    for obj in (namespace_object, *load_rendered_objects(CONTROLLER_FILE, namespace)):
        await install_object(client, mapper, obj)


def enable_controllers(manager: ProcessSpec, namespace: str) -> ProcessSpec:
    """Return the manager's process spec with the options that start workers for a namespace's NetworkControllers."""
    return replace(manager, argv=(*manager.argv, f"--controller-namespace={namespace}", LOCAL_IMAGE_OPTION))
