"""A backup leaves out the objects of another program whose CRD has the name of one of ours."""

import pytest

from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CRDS_PATH
from gitops_ctl.workflows.backup.installation import list_objects
from gitops_ctl.workflows.backup.model import OWN_RESOURCES
from tests.support.kube.server import KubeServer, reply

NAME = "topologysources.worker.gpustack.ai"


@pytest.mark.parametrize(("labels", "is_listed"), [({"app.kubernetes.io/part-of": "gitops-ctl"}, True), ({}, False)])
async def test_only_the_objects_of_our_own_crd_are_listed(labels, is_listed):
    resource = OWN_RESOURCES["TopologySource"]
    async with KubeServer() as server, KubeClient(server.config(), component="tests") as client:
        server.on("GET", resource.path(), reply(200, {"items": [{"metadata": {"name": "racks"}}]}))
        server.on("GET", f"{CRDS_PATH}/{NAME}", reply(200, {"metadata": {"name": NAME, "labels": labels}}))
        assert bool(await list_objects(client, resource)) is is_listed
