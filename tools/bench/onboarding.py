"""Onboarding simulated switches up to the signed commit, beside a bare parallel ncclient read and `nac resolve`.

The switches are served by this process. Each side is a new process, and its time includes its start.
"""

import os
import shutil
import subprocess
import sys
import time
from collections.abc import Mapping
from itertools import cycle
from pathlib import Path

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.devices.drivers.iosxe.config.facts import RELEASES
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE, SimulatedSwitch
from tools.bench.figures import Figure, Report, Target

_MODELS = NATIVE.removesuffix("native")
_VLANS = range(10, 60)
_PORTS = range(1, 49)

# The command itself, ended where it would hand the commit to the cluster.
_ONBOARD = """
import sys
from gitops_ctl.cli.main import run
from gitops_ctl.cli.onboard.onboarding import Onboarding
from gitops_ctl.cli.onboard.system import TargetSystem
async def skip(*_): pass
TargetSystem.start = Onboarding._compare = skip
run(["onboard", "--yes", "--username", *sys.argv[1:]])
"""
_READ = f"""
import os, sys
from concurrent.futures import ThreadPoolExecutor
from ncclient import manager
def read(device):
    login = dict(username=sys.argv[1], password=os.environ["{PASSWORD_VARIABLE}"], allow_agent=False, look_for_keys=False)
    with manager.connect(host="127.0.0.1", port=int(device.rpartition(":")[2]), hostkey_verify=False, **login) as session:
        assert len(session.get_config("running", ("subtree", '<native xmlns="{NATIVE}"/>')).data_ele)
with ThreadPoolExecutor(32) as pool:
    list(pool.map(read, sys.argv[2:]))
"""


def build_switch(number: int, release: str) -> SimulatedSwitch:
    """An access switch with 50 VLANs and 48 ports, whose descriptions and VLANs differ from those of the others."""
    switch = SimulatedSwitch(f"sw{number}", serial=f"FOC{number:08}", release=release)
    vlans = "".join(f'<vlan-list xmlns="{_MODELS}vlan"><id>{n}</id><name>v{n}</name></vlan-list>' for n in _VLANS)
    ports = "".join(
        f"<GigabitEthernet><name>1/0/{port}</name><description>sw{number} port {port}</description>"
        f'<switchport-config><switchport><mode xmlns="{_MODELS}switch"><access/></mode>'
        f'<access xmlns="{_MODELS}switch"><vlan><vlan>{_VLANS[(number + port) % len(_VLANS)]}</vlan></vlan></access>'
        "</switchport></switchport-config></GigabitEthernet>"
        for port in _PORTS
    )
    switch.edit(f"<vlan>{vlans}</vlan><interface>{ports}</interface>")
    return switch


def _run_python(directory: Path, environment: Mapping[str, str], *arguments: str) -> float:
    began = time.monotonic()
    done = subprocess.run(
        [sys.executable, *arguments], cwd=directory, env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return time.monotonic() - began


def measure_onboarding(directory: Path, report: Report, *, devices: int, rounds: int) -> None:
    checkout = directory / "network"
    times: dict[str, list[float]] = {"onboard": [], "read": [], "resolve": []}
    with SwitchServer() as server:
        switches = [build_switch(number, release) for number, release in zip(range(devices), cycle(RELEASES))]
        listed = [server.username, *(f"{switch.name}=127.0.0.1:{server.add(switch).port}" for switch in switches)]
        homes = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME"), str(directory))
        environment = {**os.environ, **homes, PASSWORD_VARIABLE: server.password}
        for number in range(rounds):
            shutil.rmtree(checkout, ignore_errors=True)
            checkout.mkdir(parents=True)
            for name, script in (("onboard", _ONBOARD), ("read", _READ))[:: -1 if number % 2 else 1]:
                times[name].append(_run_python(checkout, environment, "-c", script, *listed))
            committed = subprocess.check_output(["git", "ls-files", "clusters/network/configs/*.yaml"], cwd=checkout)
            assert len(committed.split()) >= devices
            shutil.rmtree(checkout / "clusters")
            resolve = ("-m", "gitops_ctl", "nac", "resolve", ".", "--write", "configs")
            times["resolve"].append(_run_python(checkout, environment, *resolve))
    allowed = tuple(1.5 * read + resolve for read, resolve in zip(times["read"], times["resolve"], strict=True))
    name = f"onboard {devices} switches of 48 ports, to the signed commit"
    against = "1.5 x the read + the resolve"
    report.add(
        Figure(name, "s", tuple(times["onboard"]), allowed, against, target=Target(1, of_ratio=True)),
        Figure("bare ncclient read of them, 32 at a time", "s", tuple(times["read"])),
        Figure("nac resolve --write of their data", "s", tuple(times["resolve"])),
    )
