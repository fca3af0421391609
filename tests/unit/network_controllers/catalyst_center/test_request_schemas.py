"""The bodies that the adapter sends, held against the request schemas of Cisco's SDK."""

import copy
from dataclasses import replace

import pytest

from tests.support.network_controllers.catalyst_center import edit, load_project_case
from tests.support.network_controllers.catalyst_center_schemas import list_departures
from tests.support.network_controllers.writes import start_harness

pytestmark = pytest.mark.slow


async def test_the_sdk_or_the_provider_describes_each_body_that_a_whole_project_sends(tmp_path):
    case = load_project_case()
    async with start_harness(replace(case, sections={"sites": {}}), tmp_path) as harness:
        harness.declare(edit(copy.deepcopy(dict(case.sections)), case.secrets))
        # Without a journal, a push that the controller keeps no record of stays in the plan.
        sent = set()
        while True:
            plan = await harness.plan(sends_uncompared=True)
            if not (ready := [item for item in plan.ready if (item.key, item.change) not in sent]):
                break
            for difference in ready:
                sent.add((difference.key, difference.change))
                await harness.send(plan, difference)

        assert {"template_deploy", "port_assignment", "ssid"} <= {key.kind for key, _ in sent}
        assert list_departures(harness.simulator.requests) == []
