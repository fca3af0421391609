"""The worker writes the nodes that a maintenance release has beyond the published model."""

import pytest

from gitops_ctl.lab.simulators.iosxe.datastore import render_xml
from tests.support.devices.config.device import CISCO
from tests.support.devices.config.worker import run_with_worker

pytestmark = pytest.mark.ci

NODE = "process-id/passive-interface-config"
OSPF = (
    f'<router><router-ospf xmlns="{CISCO}ospf"><ospf><process-id><id>5</id><passive-interface-config><default/>'
    "<disable-interface><Vlan><name>905</name></Vlan></disable-interface></passive-interface-config>"
    "<passive-interface><default>true</default></passive-interface></process-id></ospf></router-ospf></router>"
)


def declare_exceptions(*vlans):
    exceptions = [{"interface_type": "Vlan", "interface_id": vlan} for vlan in vlans]
    process = {"id": 5, "passive_interface_default": True, "non_passive_interfaces": exceptions}
    return {"routing": {"ospf_processes": [process]}}


def test_a_key_is_refused_until_the_device_shows_its_node(tmp_path):
    async def scenario(rig):
        rig.switch.edit("<version>17.15</version>")
        await rig.declare(declare_exceptions(905))
        await rig.wait_for_reason("ConfigurationInvalid")
        assert rig.count_writes() == 0

        rig.switch.edit(OSPF)
        await rig.declare(declare_exceptions(905, 906))
        status = await rig.wait_for_reason("InSync")

        assert (status["deviceRelease"], status["deviceExtraNodes"]) == ("17.15", [NODE])
        assert "<name>906</name>" in render_xml(rig.switch.peek_running())

    run_with_worker(tmp_path, scenario)


def test_a_declared_node_is_repaired_although_the_device_no_longer_shows_it(tmp_path):
    async def scenario(rig):
        rig.switch.edit(f"<version>17.15</version>{OSPF}")
        rig.switch.edit('<router nc:operation="remove"/>')

        await rig.declare(declare_exceptions(905), yangProfile={"release": "17.15", "extraNodes": [NODE]})
        await rig.wait_for_reason("InSync")

        assert "<name>905</name>" in render_xml(rig.switch.peek_running())

    run_with_worker(tmp_path, scenario)
