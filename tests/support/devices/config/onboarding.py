"""Configured switches for `onboard`, and a user who has never used Git or gitops-ctl."""

import os
from pathlib import Path

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE, SimulatedSwitch
from tests.support.devices.access.known_hosts import trust_server

_USER_HOME = "NEW_USER_HOME"  # unlike HOME, never the home of whoever runs the tests
PASSWORD = "login-password"
HASH = "$9$only-on-the-switch"
CONFIGURATION = (
    f'<vlan><vlan-list xmlns="{NATIVE.replace("native", "vlan")}"><id>10</id><name>users</name></vlan-list></vlan>'
    f"<username><name>admin</name><secret><encryption>9</encryption><secret>{HASH}</secret></secret></username>"
)


class ListedSwitches:
    """Serves switches whose host key the user of `become_new_user` knows, and gives the argument that lists each."""

    def __init__(self, server: SwitchServer) -> None:
        self.server = server
        self.by_name: dict[str, SimulatedSwitch] = {}

    def add(self, name: str, **properties) -> str:
        switch = self.by_name[name] = SimulatedSwitch(name, **{"serial": f"FOC-{name}", **properties})
        switch.edit(CONFIGURATION)
        switch.save()
        return self.serve(switch)

    def serve(self, device) -> str:
        trust_server(os.environ[_USER_HOME], self.server)
        return f"{device.name}=127.0.0.1:{self.server.add(device).port}"

    def list_requests(self) -> set[str]:
        return {request for switch in self.by_name.values() for request in switch.requests}


def become_new_user(home: Path, monkeypatch) -> Path:
    """Set the environment, and change into an empty directory, which is returned."""
    for name in (_USER_HOME, "HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"):
        monkeypatch.setenv(name, str(home))
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(home / "gitconfig"))
    monkeypatch.setenv("GIT_CONFIG_NOSYSTEM", "1")
    monkeypatch.setenv(PASSWORD_VARIABLE, PASSWORD)
    monkeypatch.delenv("KUBECONFIG", raising=False)
    (home / "network").mkdir()
    monkeypatch.chdir(home / "network")
    return home / "network"
