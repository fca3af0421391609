"""The simulated fleet serves gNOI, NETCONF and images with the credentials in its Secrets."""

import hashlib
import ssl
import urllib.request

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.access.credentials import parse_ssh_endpoint
from gitops_ctl.devices.access.gnoi.client import GnoiClient
from gitops_ctl.devices.access.gnoi.target import GnoiTarget, parse_tls_material
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.shell import SshShell
from gitops_ctl.devices.drivers.iosxe.operational.queries import read_install_state
from gitops_ctl.lab.simulators.switches import ImageSpec, SimulatedFleet, SwitchSpec
from tests.support.devices.access.netconf_device import QUICK

pytestmark = [pytest.mark.peers, pytest.mark.slow]

ADDRESS = "127.0.0.2"
"""Not the default, which every local certificate names."""
OLD = "17.18.02.0.4112.1766116039"


async def yield_package():
    yield b"abc"


async def test_each_switch_answers_on_both_sides_and_the_image_is_what_its_digest_reports(tmp_path, monkeypatch):
    monkeypatch.setattr("shutil.which", lambda *_, **__: None)  # a machine without sshd
    switches = SimulatedFleet(tmp_path / "switches", clock=SystemClock(), address=ADDRESS)
    hall = [SwitchSpec("access-a1", "FOC24010A01"), SwitchSpec("access-b1", "FOC24010B01", failing=("17.18.03",))]
    await switches.start(hall, [ImageSpec("cat9k.bin", "17.18.03.0.5496.1776157760", 100_000)])
    try:
        material = parse_tls_material({name: text.encode() for name, text in switches.build_tls_secret().items()})
        client = NetconfClient(limits=QUICK)
        for item in hall:
            ports = switches.ports[item.name]
            async with GnoiClient(SystemClock()).session(GnoiTarget(ADDRESS, ports.gnoi, tls=material)) as session:
                assert (await session.verify()).version == OLD
            secret = {name: text.encode() for name, text in switches.build_login_secret(item.name).items()}
            endpoint = parse_ssh_endpoint(secret, name=item.name, address=ADDRESS, port=ports.netconf)
            async with client.session(endpoint) as netconf:
                assert (await read_install_state(netconf)).is_complete
        assert switches.read_versions() == {"access-a1": OLD, "access-b1": OLD}
        assert switches.count_mutations() == {"access-a1": 0, "access-b1": 0}
        image = switches.images["cat9k.bin"]
        context = ssl.create_default_context(cafile=str(switches.ca_file))
        with urllib.request.urlopen(image.url, context=context, timeout=30) as reply:
            assert hashlib.sha256(reply.read()).hexdigest() == image.sha256

        await SshShell(endpoint).put_file("flash:probe.tar", 3, yield_package())
        assert "probe.tar" in (tmp_path / "switches/access-b1.json").read_text()
    finally:
        await switches.stop()
