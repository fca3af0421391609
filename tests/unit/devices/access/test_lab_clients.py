import json
from dataclasses import replace

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.lab_clients import LAB_USERNAME, LabGnoiClient, LabNetconfClient
from gitops_ctl.devices.access.netconf.editor import NetconfEditor
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch


async def test_a_rehearsal_reaches_only_the_lab_switch_even_with_the_login_of_the_device(tmp_path):
    device, copy = SimulatedSwitch("sw1"), SimulatedSwitch("sw1")
    with SwitchServer(username=LAB_USERNAME) as server:
        endpoint = server.add(device)
        (tmp_path / "ports").write_text(json.dumps({"sw1": server.add(copy).port}))
        client = LabNetconfClient(tmp_path / "ports")

        async with client.session(replace(endpoint, jump_host=endpoint)) as session:
            await NetconfEditor(session).read("running", copy.read())
        with pytest.raises(Unavailable):
            client.session(replace(endpoint, name="sw2"))
        with pytest.raises(Unavailable):
            LabGnoiClient(SystemClock()).session(GnoiTarget(endpoint.address, endpoint.port))

    assert "get-config" in copy.requests
    assert not device.requests
