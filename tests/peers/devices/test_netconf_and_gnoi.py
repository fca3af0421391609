"""One switch with real gNOI and NETCONF servers: NETCONF commits what gNOI activates."""

import time

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.access.gnoi.client import open_gnoi_session
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.operational.install import CommitState, observe_commit
from gitops_ctl.devices.access.outcome import CallAccepted
from gitops_ctl.devices.access.preflight import find_quiescence_problem
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.drivers.iosxe.upgrade import send_commit
from tests.support.devices.access.gnoi_fixtures import pki
from tests.support.devices.access.gnoi_peer import LOGIN, NEW, OLD, start_switch
from tests.support.devices.access.netconf_device import QUICK, NetconfDevice
from tests.support.waiting import until

pytestmark = [pytest.mark.peers, pytest.mark.slow]
__all__ = ["pki"]


async def test_an_upgrade_is_activated_on_one_side_and_committed_on_the_other(tmp_path, pki):
    serial, client = "FOC2401L0AA", NetconfClient(limits=QUICK)
    with (
        start_switch(tmp_path / "gnoi", serial=serial, pki=pki, rebootS=0.2) as switch,
        NetconfDevice(tmp_path / "netconf", serial=serial, state_file=switch.state_file) as device,
    ):
        target = GnoiTarget("127.0.0.1", switch.port, server_name=serial, tls=pki.material(), login=LOGIN)

        async def verified() -> str:
            async with open_gnoi_session(target, clock=SystemClock()) as session:
                return (await session.verify()).version

        async with client.session(device.endpoint()) as session:
            assert find_quiescence_problem(await queries.read_install_state(session), verified=await verified()) == ""
        switch.set(packages=[*switch.state()["packages"], {"version": NEW, "state": "added", "file": "", "addedAt": 0}])
        async with open_gnoi_session(target, clock=SystemClock()) as session:
            await session.activate(NEW, standby=False, no_reboot=False)
        await until(switch.state, holds=lambda state: state["running"] == NEW and state["downUntil"] <= time.time())
        async with client.session(device.endpoint()) as session:
            seen = await queries.read_install_state(session)
            assert observe_commit(seen, version=NEW).state is CommitState.NEEDED
            assert await send_commit(session, operation_id="marker-1") == CallAccepted()
            seen = await queries.read_install_state(session)
        assert find_quiescence_problem(seen, verified=await verified()) == ""
        state = switch.state()
        assert (state["running"], state["committed"], state["autoAbort"]) == (NEW, NEW, None)
        assert (state["previous"], len(state["commits"]), state["gnoi"]["violations"]) == (OLD, 1, [])
