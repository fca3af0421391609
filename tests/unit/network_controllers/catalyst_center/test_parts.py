"""A part that a config has created goes when it leaves the data without its object, also under `prunePolicy: Retain`."""

import copy

import pytest

from tests.support.network_controllers import catalyst_center
from tests.support.network_controllers.commits import edit, land, list_signed
from tests.support.network_controllers.engine import start_on_double


@pytest.mark.ci
async def test_a_port_channel_goes_unless_its_device_leaves_too(tmp_path):
    case = catalyst_center.load_project_case()
    async with start_on_double(case, tmp_path) as engine:
        await engine.commit()
        await engine.converge()
        sections = edit(copy.deepcopy(case.sections), {"/inventory/devices/0/port_channels": []})
        engine.simulator.requests.clear()
        plan = await land(engine, sections)
        assert [name.split()[0] for name in list_signed(plan, "-")] == ["port_channel"]
        assert [request.method for request in engine.simulator.mutations] == ["DELETE"]

        del sections["inventory"]["devices"][0]
        engine.simulator.requests.clear()
        plan = await land(engine, sections)
        assert (list_signed(plan, "-"), engine.simulator.mutations) == (set(), [])
