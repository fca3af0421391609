"""`topology import --model-namespace` with a manager in the cluster. The page's test covers one on this machine."""

import pytest

from gitops_ctl.cli.setup.manager import ManagerSetup
from gitops_ctl.cli.setup.model_servers import plan_model_servers
from gitops_ctl.clusters.scheduling.job import summarize_model
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.errors import Refused
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.server.model_servers import fetch_model_namespaces
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.bootstrap.crd_plan import CrdPlan
from tests.doubles.apiserver.server import FakeApiServer
from tests.support.api.model_deployments import build_deployment

pytestmark = pytest.mark.ci

DEPLOYMENTS = "/apis/apps/v1/namespaces/gitops-ctl-system/deployments"


@pytest.fixture
async def client():
    async with FakeApiServer() as server, KubeClient(ClusterConfig(server.url), component="tests") as connected:
        for name in ("gitops-ctl-system", "serving"):
            await connected.create("/api/v1/namespaces", {"metadata": {"name": name}})
        yield connected


@pytest.fixture
def manager(tmp_path):
    return ManagerSetup("keep", "", SystemDirectory(tmp_path), CrdPlan(frozenset(), frozenset(), frozenset()))


async def deploy(client, **annotations):
    labels = {"app": "manager"}
    pod = {"containers": [{"name": "manager", "image": "gitops-ctl:1", "args": ["manager"]}]}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    metadata = {"name": "gitops-ctl-manager", "annotations": annotations}
    await client.create(
        DEPLOYMENTS, {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec}
    )


async def plan(client, manager, namespace, **options):
    return await plan_model_servers(
        client, manager, SchedulingOptions(**options), requested=[namespace], sync="scheduling"
    )


async def test_a_deployment_gets_the_rights_and_the_flag_once(client, manager):
    await deploy(client)
    setup = await plan(client, manager, "serving")
    await setup.grant(client)
    await setup.update_manager(client, manager, None)

    (container,) = (await client.get(f"{DEPLOYMENTS}/gitops-ctl-manager"))["spec"]["template"]["spec"]["containers"]
    assert container["args"] == ["manager", "--model-namespaces=serving"]
    assert await fetch_model_namespaces(client) == {"serving"}
    assert list((await plan(client, manager, "serving", model_namespaces=("serving",))).describe()) == []


async def test_a_helm_release_is_left_to_helm_with_all_its_namespaces(client, manager):
    await deploy(client, **{"meta.helm.sh/release-name": "gitops-ctl"})
    with pytest.raises(Refused) as caught:
        await plan(client, manager, "serving", model_namespaces=("earlier",))
    assert "model-namespaces={earlier,serving}" in caught.value.hint


@pytest.mark.quick
@pytest.mark.parametrize("namespace", ["gitops-ctl-system", "gpustack-system", "scheduling"])
async def test_a_namespace_with_credentials_is_refused(client, manager, namespace):
    await deploy(client)
    with pytest.raises(Refused, match=namespace):
        await plan(client, manager, namespace)


def test_the_row_of_a_ready_deployment_says_that_its_pods_missed_the_model():
    conditions = [
        {"type": "Ready", "status": "True", "reason": "Ready", "message": "ready"},
        {"type": "ModelPreferred", "status": "False", "reason": "PlacedElsewhere", "message": "elsewhere"},
    ]
    assert (
        summarize_model({**build_deployment(), "status": {"conditions": conditions}})["message"] == "ready; elsewhere"
    )
