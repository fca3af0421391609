"""An enforced campus in which one change can cut a camera off, driven by the real commands."""

import json
import re
import subprocess

from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.campus.network import ADDRESSES, SWITCHES
from tests.support.devices.campus.system import mark_silent_nodes
from tests.support.simulation.loop import LoopClock

CAMERAS = 70
ADD = f"switchport trunk allowed vlan add {CAMERAS}"
SETUP = {
    "core": f"ip routing; ip route 0.0.0.0 0.0.0.0 192.0.2.1; int vlan{CAMERAS}; ip address 198.18.70.1 255.255.255.0; int gi1/0/1; {ADD}",
    "dist-1": f"int gi1/0/1; {ADD}; int gi1/0/3; {ADD}",
    "access-2": f"int gi1/0/1; {ADD}; int gi1/0/8; switchport mode access; switchport access vlan {CAMERAS}",
}
CUT = f"int gi1/0/3; switchport trunk allowed vlan remove {CAMERAS}"
CONSENT = ("consent", "waiting", "--only", "outage")


class GuardedSite:
    """A campus whose access-2 has a camera, with its gateway on the core and one path through dist-1."""

    def __init__(self, system):
        self.system = system
        self.run(
            "onboard",
            *(f"{name}={address}" for name, address in ADDRESSES.items()),
            "--username",
            "automation",
            "--yes",
        )
        system.wait(30)  # the first read of the cabling
        for name, text in SETUP.items():
            self.edit(name, f"vlan {CAMERAS}; name cameras; exit; {text}")
        self.run("commit", "--enforce", "--yes")
        self.run("follow")

    def run(self, *arguments, code=0, typed=""):
        result = self.system.run(*arguments, typed=typed)
        assert result.code == code, "\n".join(self.system.transcript[-30:])
        return result.text

    def call(self, request):
        async def call():
            async with direct_client(self.system.api, component="operator", clock=LoopClock()) as client:
                return await request(client)

        return self.system.loop.run_until_complete(call())

    def mark_silent_nodes(self, names):
        self.call(lambda client: mark_silent_nodes(client, names))

    def edit(self, device, text):
        ticket = self.system.checkout.parent / "ticket"
        ticket.write_text(text.replace("; ", "\n"))
        self.run("ticket", device, "-f", str(ticket))

    def git(self, *arguments):
        subprocess.run(["git", *arguments], cwd=self.system.checkout, check=True, capture_output=True)

    def read_plan(self):
        text = self.run("plan", "-o", "json", code=2)
        return json.loads(text[text.index("{") :])

    def read_statuses(self):
        configs = self.system.api.store.all(("config.cisco.vk", "iosxeconfigs"))
        return {obj["metadata"]["name"]: obj["status"] for _, obj in configs}

    def list_held(self):
        self.system.wait(600)
        return {name for name, status in self.read_statuses().items() if status["grant"].get("outageCommits")}

    def set_drift_policy(self, name, policy):
        file = self.system.checkout / f"clusters/network/configs/{name}.yaml"
        file.write_text(re.sub(r"driftPolicy: \w+", f"driftPolicy: {policy}", file.read_text()))

    @property
    def is_cut(self):
        return CAMERAS not in self.system.network.read("dist-1").ports["1/0/3"].allowed

    def list_with_server(self, address):
        return {name for name in SWITCHES if address in self.system.network.read(name).ntp_servers}
