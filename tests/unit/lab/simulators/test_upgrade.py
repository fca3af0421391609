"""The example switches of the lab take an image over SCP, and reload into it."""

import os
import subprocess

import pytest

from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.outcome import CallAccepted
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.access.shell import ScpRefused, SshShell
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.drivers.iosxe import install_rpc
from gitops_ctl.devices.drivers.iosxe.operational.queries import read_install_state
from gitops_ctl.devices.upgrades.worker.netconf_session import NetconfSoftwareSession
from gitops_ctl.lab.devices.example import EXAMPLE_CABLES, EXAMPLE_VERSION, build_example_switches
from gitops_ctl.lab.devices.server import build_devices
from gitops_ctl.lab.devices.state import LabPlan
from gitops_ctl.lab.simulators.gnoi.package import write_image
from gitops_ctl.lab.simulators.iosxe.flash import read_file
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.state import AUTO_ABORT_S
from gitops_ctl.lab.simulators.iosxe.switch import RELOAD_S, SimulatedSwitch
from tests.support.clocks import JumpingClock

pytestmark = pytest.mark.slow

PATH = "flash:image.bin"


@pytest.fixture
def server():
    with SwitchServer() as running:
        yield running


@pytest.fixture
def switches():
    devices = build_devices(LabPlan(build_example_switches(), "", "", cables=EXAMPLE_CABLES))
    for device in devices:
        device.clock = JumpingClock()
    return {device.name: device for device in devices}


@pytest.fixture
def image(tmp_path):
    return write_image(tmp_path, EXAMPLE_VERSION)


async def upload(endpoint, image):
    async def chunks():
        yield image.path.read_bytes()

    await SshShell(endpoint).put_file(PATH, image.size, chunks())


async def activate(switch, endpoint, image):
    await upload(endpoint, image)
    async with NetconfClient().session(endpoint) as session:
        software = NetconfSoftwareSession(session, SshShell(endpoint), driver="XE")
        assert await software.hash_file(PATH, limiter=ByteRateLimiter(None, clock=switch.clock)) == image.sha256
        await install_rpc.send_add(session, PATH, operation_id="1")
        await software.verify()
        assert (
            await software.activate(image.version, standby=False, no_reboot=False, operation_id="2") == CallAccepted()
        )


async def read_state(endpoint):
    async with NetconfClient().session(endpoint) as session:
        return (await read_install_state(session)).value


def import_data(switch):
    return import_resolvable(load_importer("XE").parse(switch.read(), switch.profile), switch.profile).configuration


@pytest.mark.parametrize("name", ["access-1", "access-3"])
async def test_a_reload_drops_sessions_and_links_and_keeps_what_was_saved(server, switches, image, name):
    switch = switches[name]
    endpoint = server.add(switch)
    saved = import_data(switch)
    switch.edit("<hostname>unsaved</hostname>")
    async with NetconfClient().session(endpoint) as other:
        await activate(switch, endpoint, image)
        with pytest.raises(GitopsError):
            await other.get_config("running")
    with pytest.raises(Unavailable):
        await read_state(endpoint)
    assert len(switches["dist-1"].observe()["cdp"]) == 3

    switch.clock.now_s += RELOAD_S
    state = await read_state(endpoint)
    assert (state.running, state.committed, state.timer) == (EXAMPLE_VERSION, False, True)
    assert len(switches["dist-1"].observe()["cdp"]) == 4
    assert (switch.profile.release, import_data(switch)) == ("17.15", saved)


@pytest.mark.parametrize(
    ("send", "wait_s", "release"),
    [
        (install_rpc.send_commit, AUTO_ABORT_S, "17.15"),
        (install_rpc.send_abort, RELOAD_S, "17.12"),
        (None, AUTO_ABORT_S, "17.12"),
    ],
)
async def test_only_a_commit_keeps_the_new_version(server, switches, image, send, wait_s, release):
    switch = switches["access-3"]
    endpoint = server.add(switch)
    saved = import_data(switch)
    await activate(switch, endpoint, image)
    switch.clock.now_s += RELOAD_S
    async with NetconfClient().session(endpoint) as session:
        if send:
            await send(session, operation_id="3")

    switch.clock.now_s += wait_s
    state = await read_state(endpoint)
    assert (state.running[:5], state.committed, state.timer) == (release, True, False)
    assert (switch.profile.release, import_data(switch)) == (release, saved)


async def test_scp_needs_its_server_and_room_on_flash(server, switches, image):
    with pytest.raises(ScpRefused, match="Administratively disabled"):
        await anext(SshShell(server.add(SimulatedSwitch("plain"))).read_file("flash:packages.conf"))

    endpoint = server.add(switches["access-1"])
    switches["access-1"].operational["supervisors"][0]["flashFree"] = image.size - 1
    with pytest.raises(ScpRefused, match="No space"):
        await upload(endpoint, image)


def test_the_scp_of_openssh_copies_a_file_to_flash(server, switches, image, tmp_path):
    endpoint = server.add(switches["access-1"])
    (tmp_path / "hosts").write_bytes(server.build_credentials()["known_hosts"])
    askpass = tmp_path / "askpass"
    askpass.write_text(f"#!/bin/sh\nprintf '%s\\n' '{server.password}'\n")
    askpass.chmod(0o700)
    options = [
        "-O",
        "-F",
        os.devnull,
        f"-P{endpoint.port}",
        f"-oUserKnownHostsFile={tmp_path}/hosts",
        "-oPubkeyAuthentication=no",
    ]
    environment = {"PATH": os.environ["PATH"], "SSH_ASKPASS": str(askpass), "SSH_ASKPASS_REQUIRE": "force"}

    subprocess.run(
        ["scp", *options, image.path, f"{server.username}@{endpoint.address}:{PATH}"], env=environment, check=True
    )

    assert read_file(switches["access-1"].observe(), PATH) == image.path.read_bytes()
