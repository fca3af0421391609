"""Requests in a session that waits for notifications, over SSH."""

import asyncio
import threading

import paramiko
import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.netconf import ssh
from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfLimits
from gitops_ctl.devices.access.netconf.held_sessions import HeldSessions
from gitops_ctl.devices.drivers.iosxe.session import IosXeSession
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch
from tests.support.waiting import until

pytestmark = pytest.mark.ci


@pytest.fixture
def served_switch():
    with SwitchServer() as server:
        switch = SimulatedSwitch("access-1")
        yield switch, server.add(switch)


async def read_hostname(held, endpoint):
    async def send(client):
        async with client.session(endpoint) as session:
            return (await session.get_config("running")).data[0].findtext(".//{*}hostname")

    return await held.read(endpoint, send)


async def test_reads_and_notifications_share_a_session_and_none_is_lost(served_switch):
    switch, endpoint = served_switch
    held = HeldSessions(SystemClock())
    async with held.for_holder(NetconfClient()).session(endpoint) as session, asyncio.timeout(60):
        device = IosXeSession(session)
        await device.subscribe()
        for number in range(20):
            waiting = asyncio.create_task(device.wait_for_change())
            reading = asyncio.create_task(read_hostname(held, endpoint))
            await asyncio.to_thread(switch.edit, f"<hostname>name-{number}</hostname>", user=f"user-{number}")
            assert await waiting == f"user-{number}"
            assert await reading is not None
            assert await read_hostname(held, endpoint) == f"name-{number}"

    assert await read_hostname(held, endpoint) is None
    with pytest.raises(Unavailable):
        await session.get_config("running")


@pytest.mark.parametrize("end", ["silence", "closed by the device"])
async def test_a_dead_session_gives_no_result_and_ends_the_wait_for_notifications(served_switch, end):
    switch, endpoint = served_switch
    held = HeldSessions(SystemClock())
    client = NetconfClient(limits=NetconfLimits(read_s=8.0))
    async with held.for_holder(client).session(endpoint) as session, asyncio.timeout(60):
        device = IosXeSession(session)
        await device.subscribe()
        waiting = asyncio.create_task(device.wait_for_change())
        assert await read_hostname(held, endpoint) == "access-1"

        if end == "silence":
            switch.inject(Fault("silent", "get-config"))
            assert await read_hostname(held, endpoint) is None
        else:
            switch.end_sessions()
        with pytest.raises(Unavailable):
            await waiting
        assert await read_hostname(held, endpoint) is None


async def test_a_device_that_stops_answering_keepalives_ends_the_wait_for_notifications(served_switch, monkeypatch):
    def answer(*_request):
        keepalives.append(is_silent.is_set())
        if is_silent.is_set():
            is_over.wait(60)  # its kernel still acknowledges TCP
        return False

    keepalives, is_silent, is_over = [], threading.Event(), threading.Event()
    monkeypatch.setattr(paramiko.ServerInterface, "check_global_request", answer)
    monkeypatch.setattr(ssh, "_KEEPALIVE_S", 0.5)
    monkeypatch.setattr(ssh, "_WATCH_KEEPALIVE_S", 0.1)
    monkeypatch.setattr(ssh, "_WATCH_SILENCE_S", 0.8)
    async with NetconfClient().session(served_switch[1]) as session, asyncio.timeout(30):
        device = IosXeSession(session)
        await device.subscribe()
        waiting = asyncio.create_task(device.wait_for_change())
        await until(lambda: len(keepalives), holds=lambda count: count > 10)
        assert not waiting.done()

        is_silent.set()
        with pytest.raises(Unavailable):
            await waiting
        is_over.set()
