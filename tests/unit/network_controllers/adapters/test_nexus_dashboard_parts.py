"""An attachment that a config has created goes when it leaves the data, also under `prunePolicy: Retain`."""

import pytest

from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from tests.support.network_controllers import nexus_dashboard
from tests.support.network_controllers.commits import DRIFTED, land, list_signed
from tests.support.network_controllers.engine import start_on_double, summarize
from tests.support.network_controllers.other_settings.nexus_dashboard import load_cases

PORT = "Ethernet1/1"


@pytest.fixture
async def fabric(tmp_path):
    async with start_on_double(load_cases()[0], tmp_path) as engine:
        yield engine


def build_overlay(*, vrf=("leaf-3",), web=("leaf-3",)):
    """Return a VRF and a network in it, each on these switches. With None, the data lacks the network."""
    network = {"name": "web", "vrf_name": "blue", "net_id": 30000, "vlan_id": 101, "network_attach_group": "web"}
    overlay = {
        "vrfs": [{"name": "blue", "vrf_id": 50000, "vlan_id": 2000, "vrf_attach_group": "blue"}],
        "vrf_attach_groups": [{"name": "blue", "switches": [{"hostname": name} for name in vrf]}],
        "networks": [] if web is None else [network],
        "network_attach_groups": [
            {"name": "web", "switches": [{"hostname": name, "ports": [PORT]} for name in web or ()]}
        ],
    }
    return {**nexus_dashboard.build_sections(), "overlay": overlay}


def list_attached(engine):
    attachments = engine.simulator.configuration.get_fabric("east").attachments
    return {name: item.state for (_, name, _), item in attachments.items() if item.state != "NA"}


@pytest.mark.ci
async def test_a_network_that_is_taken_off_a_leaf_gives_up_its_port(fabric):
    await land(fabric, build_overlay())
    plan = await land(fabric, build_overlay(web=()))

    assert list_signed(plan, "-") == {"network_attachment east/web/leaf-3", "network_deployment east/web/leaf-3"}
    assert (list_attached(fabric), (await fabric.read_status()).get("retained", [])) == ({"blue": "DEPLOYED"}, [])


async def test_a_network_that_leaves_the_data_stays_on_its_leaf_and_keeps_its_vrf_there(fabric):
    await land(fabric, build_overlay())
    fabric.simulator.requests.clear()
    plan = await land(fabric, build_overlay(vrf=(), web=None))

    assert (list_signed(plan, "-"), list_signed(plan, "?"), fabric.simulator.mutations) == (set(), set(), [])
    assert set((await fabric.read_status())["retained"]) == list_signed(plan, "=")


async def test_an_attachment_that_another_tool_made_stays(fabric):
    await land(fabric, build_overlay())
    await fabric.admin.delete(NETWORK_CONTROLLER_CONFIG.path(fabric.namespace, "main"))
    await fabric.restart()
    await land(fabric, build_overlay(), ownershipPolicy="Declared")

    plan = await land(fabric, build_overlay(web=()), ownershipPolicy="Declared")
    assert "network_attachment east/web/leaf-3" in list_signed(plan, "=")
    assert list_attached(fabric) == {"blue": "DEPLOYED", "web": "DEPLOYED"}


@pytest.mark.ci
async def test_a_vrf_stays_on_a_leaf_while_a_network_outside_the_data_is_there(fabric):
    await land(fabric, build_overlay())
    await land(fabric, build_overlay(web=None))
    await fabric.commit(build_overlay(vrf=(), web=None))

    assert summarize(await fabric.reconcile()) == DRIFTED
    assert list_attached(fabric) == {"blue": "DEPLOYED", "web": "DEPLOYED"}
