"""A switch of the lab runs the driver's applications once it has `iox`."""

import pytest

from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.outcome import CallAccepted
from gitops_ctl.devices.apps.model import AppResources, AppSpec, AppStep, AppWorkload
from gitops_ctl.devices.drivers.iosxe.apps.hosting import read_inventory, send_step
from gitops_ctl.devices.drivers.iosxe.session import IosXeSession
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch

pytestmark = pytest.mark.ci

SPEC = AppSpec(
    package="flash:package.tar",
    resources=AppResources(500, 128, 64),
    vcpus=1,
    options=(),
    interface="AppGigabitEthernet",
    vlan=30,
)
WORKLOAD = AppWorkload(name="probe", spec=SPEC)


async def run_steps(session, *steps):
    for step in steps:
        if step is AppStep.SAVE:
            await IosXeSession(session).save_config()
        else:
            assert await send_step(session, step, WORKLOAD) == CallAccepted()
    reading = await read_inventory(session)
    assert (reading.gaps, reading.value.is_saved) == ((), True)
    return {name: (app.state, app.is_configured) for name, app in reading.value.apps.items()}


async def test_an_application_is_started_and_removed():
    switch = SimulatedSwitch("access-1", serial="FOC-access-1")
    with SwitchServer() as server:
        async with NetconfClient().session(server.add(switch)) as session:
            assert (await read_inventory(session)).gaps
            switch.edit("<iox/>")

            start = (AppStep.CONFIGURE, AppStep.SAVE, AppStep.INSTALL, AppStep.ACTIVATE, AppStep.START)
            assert await run_steps(session, *start) == {"probe": ("RUNNING", True)}
            end = (AppStep.STOP, AppStep.DEACTIVATE, AppStep.UNINSTALL, AppStep.UNCONFIGURE, AppStep.SAVE)
            assert await run_steps(session, *end) == {}
