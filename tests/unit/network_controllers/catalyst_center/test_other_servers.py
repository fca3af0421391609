"""A controller that names another server in a reply. That server must get no request, and so no token."""

import pytest
from aiohttp import web

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller import NetworkControllerSpec
from gitops_ctl.lab.simulators.controllers.catalyst_center.server import CatalystCenterSimulator
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.catalyst_center.adapter import CatalystCenterAdapter
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Key
from gitops_ctl.network_controllers.worker.client import ControllerClient
from gitops_ctl.network_controllers.worker.material import MaterialPaths
from gitops_ctl.server.workers.volumes import write_volume
from tests.support.clocks import JumpingClock

pytestmark = pytest.mark.ci

OPERATION = EntryOperation("Add", Key("area", "Global/North"), {})


class PointingSimulator(CatalystCenterSimulator):
    """Has paths whose replies name the server `other`."""

    other = ""

    def add_routes(self, router):
        async def redirect(_):
            return web.Response(status=307, headers={"Location": self.other})

        async def name_task(request):
            return web.json_response({"response": {"taskId": request.query["id"], "url": self.other}})

        super().add_routes(router)
        router.add_get("/moved", redirect)
        router.add_get("/receipt", name_task)


@pytest.fixture
async def client_and_other_url(tmp_path):
    """The client, and the URL of a controller that it trusts as much but was not given."""
    async with PointingSimulator(tmp_path / "given") as given, CatalystCenterSimulator(tmp_path / "other") as other:
        given.other = f"{other.url}/dna/intent/api/v1/task/1"
        paths = MaterialPaths(tmp_path / "credentials", tmp_path / "ca", tmp_path / "intent")
        write_volume(paths.credentials, {"username": b"admin", "password": given.password.encode()})
        write_volume(tmp_path / "ca", {"ca.crt": given.ca_path.read_bytes() + other.ca_path.read_bytes()})
        spec = {"type": "any", "endpoint": given.url, "credentialSecretRef": {"name": "credentials"}}
        adapter = CatalystCenterAdapter()
        client = ControllerClient(parse(NetworkControllerSpec, spec), adapter, paths, clock=JumpingClock())
        yield client, given.other
        await client.close()
        assert other.requests == []


async def test_a_redirect_to_another_server_is_refused(client_and_other_url):
    client, _ = client_and_other_url
    with pytest.raises(ControllerError) as caught:
        await client.get("/moved")
    assert caught.value.reason == "RedirectRefused"


@pytest.mark.parametrize("is_id_a_url", [False, True])
async def test_a_task_is_read_from_the_endpoint_wherever_its_receipt_points(client_and_other_url, is_id_a_url):
    (client, other), adapter = client_and_other_url, CatalystCenterAdapter()
    receipt = await client.get("/receipt", {"id": other if is_id_a_url else "1"})
    assert (await adapter.poll_task(client, adapter.read_task_id(OPERATION, receipt))).phase == "Unknown"
