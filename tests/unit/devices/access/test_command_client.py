"""One command over real SSH."""

import threading
from dataclasses import replace

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.devices.access.command_client import CommandClient
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch


@pytest.fixture
def served_switch():
    switch = SimulatedSwitch("access-1")
    with SwitchServer() as server:
        yield switch, server.add(switch)


async def run(endpoint, *, limit_bytes=10**6, limit_s=60.0):
    return await CommandClient().run_command(endpoint, "show logging", limit_bytes=limit_bytes, limit_s=limit_s)


async def test_the_output_is_read_to_its_end_or_to_the_limit(served_switch):
    switch, endpoint = served_switch
    switch.operational["log"] = [f"line {number}" for number in range(10_000)]
    whole, cut = await run(endpoint), await run(endpoint, limit_bytes=1000)
    assert (whole.end, whole.text.splitlines()[-1]) == ("complete", "line 9999")
    assert (cut.end, cut.text) == ("too long", whole.text[:1000])


async def test_a_command_that_does_not_end_times_out(served_switch, monkeypatch):
    released = threading.Event()
    monkeypatch.setattr("gitops_ctl.lab.simulators.iosxe.server.answer_command", lambda *_: str(released.wait()))
    try:
        assert (await run(served_switch[1], limit_s=0.05)).end == "timed out"
    finally:
        released.set()


async def test_nothing_is_sent_to_a_server_with_another_key(served_switch):
    switch, endpoint = served_switch
    with SwitchServer() as other, pytest.raises(BlockedError) as caught:
        await run(replace(endpoint, host_keys=other.add(switch).host_keys))
    assert (caught.value.code, list(switch.commands)) == (ErrorCode.DEVICE_HOST_KEY_REFUSED, [])
