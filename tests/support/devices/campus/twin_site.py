"""The twins of a folder of backups, onboarded and enforced by the real commands on virtual time."""

import contextlib
import json

import pytest

from gitops_ctl.devices.onboarding.running_text import DeviceText, TextReader
from gitops_ctl.lab.cli.backups import connect_twin, load_twins
from gitops_ctl.lab.devices.server import build_switch
from gitops_ctl.lab.simulators.cables import connect_devices
from gitops_ctl.lab.simulators.iosxe.command_line import answer_command
from tests.support.devices.campus import system as campus_system
from tests.support.devices.campus.guarded_site import GuardedSite


class TwinSite(GuardedSite):
    """No change cuts the controller off from a twin."""

    def __init__(self, system, backups):
        self.system = system
        self.backups = backups
        self.onboard(*(f"{name}=203.0.113.{host}" for host, name in enumerate(system.network.switches, 1)))
        system._start = lambda _kubeconfig: None  # a later `onboard` finds it running
        system.wait(30)  # the first read of the cabling
        self.run("commit", "--enforce", "--yes")
        self.run("follow")

    def onboard(self, *devices):
        self.run("onboard", *devices, "--username", "automation", "--yes")

    def list_held(self):
        self.system.wait(90)
        return {name for name, status in self.read_statuses().items() if status["grant"].get("outageCommits")}

    def try_ticket(self, *ticket):
        result = self.system.run("try", str(self.backups), *ticket, "-o", "json")
        return result.code, json.loads(result.text[result.text.index("{") :])


@contextlib.contextmanager
def open_twin_site(home, backups, seed=1):
    with campus_system.open_campus_system(home, seed) as system, pytest.MonkeyPatch.context() as patch:
        twins, cabling, _ = load_twins(backups)
        switches = {twin.backup.name: build_switch(connect_twin(twin, cabling)) for twin in twins}
        for name, port, other, other_port in cabling.cables:
            connect_devices(switches[name], port, switches[other], other_port, has_cdp=True)

        async def read_text(_reader, endpoint):
            return DeviceText(answer_command(switches[endpoint.name], "show running-config"), "show running-config")

        system.network.switches = switches
        patch.setattr(system.network, "list_reachable", switches.keys)
        patch.setattr(campus_system, "SWITCHES", tuple(switches))
        patch.setattr(TextReader, "read", read_text)
        yield TwinSite(system, backups)
        assert system.errors == []
