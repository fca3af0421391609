"""Connections to a device with a rate limit, and replies as large and as slow as the manual allows."""

import io
import os
import subprocess
import sys

import pytest
import yaml
from lxml import etree

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfLimits, UnusableResponse
from gitops_ctl.devices.access.netconf.framing import MAX_REPLY_BYTES
from gitops_ctl.devices.access.netconf.reply import MAX_DEPTH, parse_reply
from gitops_ctl.devices.access.rate_limiter import SSH_SPACER, ConnectionSpacer
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.onboarding.host_keys import scan_host_keys
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.clocks import JumpingClock


def build_reply(content):
    return f'<rpc-reply xmlns="urn:ietf:params:xml:ns:netconf:base:1.0"><data>{content}</data></rpc-reply>'


def test_each_device_has_turns_of_its_own():
    clock = JumpingClock()
    spacer = ConnectionSpacer(clock)
    assert [round(spacer.reserve(name), 1) for name in "aaba"] == [0, 1.1, 0, 2.2]
    clock.now_s += 3
    assert [round(spacer.reserve(name), 1) for name in "ab"] == [0.3, 0]


def test_a_simulated_router_admits_one_connection_a_second():
    clock = JumpingClock()
    router = SimulatedRouter("edge-1", clock=clock)
    assert [router.admit_connection() for _ in range(2)] == [True, False]
    clock.now_s += 1
    assert router.admit_connection()


@pytest.mark.slow
async def test_the_login_after_a_scan_of_the_host_key_waits_for_its_turn(spaced_connections, monkeypatch):
    servers, reserve = [], SSH_SPACER.reserve
    monkeypatch.setattr(SSH_SPACER, "reserve", lambda server: servers.append(server) or reserve(server))
    with SwitchServer() as server:
        endpoint = server.add(SimulatedRouter("edge-1"))
        assert scan_host_keys([endpoint], parallel=1, progress=LineProgress(io.StringIO())) == list(endpoint.host_keys)
        async with NetconfClient().session(endpoint) as session:
            assert session.is_open
    assert servers[0] == servers[1]


@pytest.mark.parametrize(("resets", "expected"), [(3, "open"), (4, "unavailable")])
async def test_a_connection_that_is_closed_before_the_login_is_tried_four_times(monkeypatch, resets, expected):
    router, answers = SimulatedRouter("edge-1"), iter([False] * resets + [True])
    monkeypatch.setattr(router, "admit_connection", lambda: next(answers))
    with SwitchServer() as server:
        server.limits_connections = True
        try:
            async with NetconfClient().session(server.add(router)):
                result = "open"
        except Unavailable:
            result = "unavailable"
    assert (result, list(answers)) == (expected, [] if expected == "open" else [True])


@pytest.mark.slow
def test_a_command_whose_connection_is_reset_connects_again_and_prints_only_its_result(tmp_path, monkeypatch):
    router, answers = SimulatedRouter("edge-1"), [False]
    monkeypatch.setattr(router, "admit_connection", lambda: answers.pop() if answers else True)
    with SwitchServer() as server:
        server.limits_connections = True
        endpoint, known_hosts = server.add(router), tmp_path / "known_hosts"
        known_hosts.write_bytes(server.build_credentials()["known_hosts"])
        login = ("--address", endpoint.address, "--port", str(endpoint.port), "--username", server.username)
        argv = [
            sys.executable,
            "-m",
            "gitops_ctl",
            "nac",
            "import",
            "--device=edge-1",
            *login,
            "--known-hosts",
            known_hosts,
        ]
        environment = os.environ | {PASSWORD_VARIABLE: server.password}
        done = subprocess.run(argv, env=environment, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (done.returncode, answers) == (0, []), done.stderr
    assert list(yaml.safe_load(done.stdout)) == ["iosxr"]


async def test_a_read_of_state_has_the_time_of_a_read_and_not_that_of_a_lock():
    router = SimulatedRouter("edge-1")
    router.state_read_s = 0.05
    with SwitchServer() as server:
        async with NetconfClient(limits=NetconfLimits(rpc_s=0.01)).session(server.add(router)) as session:
            assert (await session.get(etree.Element("{urn:example}state"))).has_data


@pytest.mark.slow
def test_one_text_may_fill_a_reply_and_is_stored_and_read_again():
    text = "x" * (MAX_REPLY_BYTES - 200)
    (leaf,) = parse_reply(build_reply(f"<set>{text}</set>"), verbatim=True).data
    assert len(CONFIG_DRIVER.decode(CONFIG_DRIVER.encode(leaf)).text) == len(text)


@pytest.mark.parametrize("size", [1, 11_000_000])
def test_the_limit_on_the_depth_holds_for_a_reply_of_any_size(size):
    with pytest.raises(UnusableResponse):
        parse_reply(build_reply(f"{'<a>' * MAX_DEPTH}{'x' * size}{'</a>' * MAX_DEPTH}"))
