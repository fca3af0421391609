"""The worker writes the devices of real projects to a simulated switch, and takes that back."""

import json

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from tests.conformance.test_projects import EXPECTED
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import run_with_worker


@pytest.mark.parametrize("capabilities", [CONFIRMED_COMMIT, WRITABLE_RUNNING], ids=["timer", "no-timer"])
@pytest.mark.parametrize("index", range(len(EXPECTED)), ids=[file.name.partition(".")[0] for file in EXPECTED])
def test_a_device_returns_from_another_configuration_to_its_own(tmp_path, index, capabilities):
    own, other = (json.loads(EXPECTED[number].read_text()) for number in (index, index - 1))

    async def scenario(rig):
        rig.switch.management = None
        for inline in (own, other):
            before = rig.read_xml()
            await write(rig, inline)
            assert rig.read_xml() != before
            assert ((await undo(rig))["undo"]["result"], rig.read_xml()) == ("Undone", before)
            await write(rig, inline)

    run_with_worker(tmp_path, scenario, capabilities=capabilities)
