"""Onboarding simulated switches up to the signed commit, beside a bare parallel ncclient read and `nac resolve`.

The switches are served by this process. Each side is a new process, and its time includes its start.

`onboard` does not start the system here. The reference reads 32 switches at a time. `onboard` also converts the
configurations, and opens two more connections to each switch: for the host key, and for `show running-config`.
"""

import json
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
from gitops_ctl.lab.simulators.iosxe.state import new_member
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE, SimulatedSwitch
from tests.support.devices.access.known_hosts import trust_server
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


def build_switch(number: int, release: str, *, members: int = 1) -> SimulatedSwitch:
    """An access switch with 50 VLANs and 48 ports in each stack member. Its descriptions and VLANs are its own."""
    switch = SimulatedSwitch(f"sw{number}", serial=f"FOC{number:08}", release=release)
    switch.operational["members"] = [new_member(f"FOC{n}{number:07}", number=n) for n in range(2, members + 1)]
    vlans = "".join(f'<vlan-list xmlns="{_MODELS}vlan"><id>{n}</id><name>v{n}</name></vlan-list>' for n in _VLANS)
    ports = "".join(
        f"<GigabitEthernet><name>{member}/0/{port}</name><description>sw{number} port {port}</description>"
        f'<switchport-config><switchport><mode xmlns="{_MODELS}switch"><access/></mode>'
        f'<access xmlns="{_MODELS}switch"><vlan><vlan>{_VLANS[(number + port) % len(_VLANS)]}</vlan></vlan></access>'
        "</switchport></switchport-config></GigabitEthernet>"
        for member in range(1, members + 1)
        for port in _PORTS
    )
    switch.edit(f"<vlan>{vlans}</vlan><interface>{ports}</interface>")
    switch.save()
    return switch


def _run_python(directory: Path, environment: Mapping[str, str], *arguments: str) -> float:
    began = time.monotonic()
    done = subprocess.run(
        [sys.executable, *arguments], cwd=directory, env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return time.monotonic() - began


def _list_switches(server: SwitchServer, devices: int) -> list[str]:
    """Serve the switches, and return the user name and the devices as arguments."""
    switches = [build_switch(number, release) for number, release in zip(range(devices), cycle(RELEASES))]
    return [server.username, *(f"{switch.name}=127.0.0.1:{server.add(switch).port}" for switch in switches)]


def _build_environment(home: Path, server: SwitchServer) -> dict[str, str]:
    home.mkdir(parents=True, exist_ok=True)
    trust_server(home, server)
    homes = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME"), str(home))
    return {**os.environ, **homes, PASSWORD_VARIABLE: server.password}


def measure_fleet_commit(directory: Path, report: Report, *, devices: int, rounds: int) -> None:
    """Add one VLAN to the data of onboarded switches, and sign the commit. There is no cluster."""
    checkout = directory / "network"
    checkout.mkdir(parents=True)
    with SwitchServer() as server:
        environment = _build_environment(directory, server)
        _run_python(checkout, environment, "-c", _ONBOARD, *_list_switches(server, devices))
    commit = ("-m", "gitops_ctl", "commit", "--yes")
    _run_python(checkout, environment, *commit, "--enforce")

    times = []
    for vlan in range(100, 100 + rounds):
        added = {"vlan": {"vlans": [{"id": vlan, "name": f"v{vlan}"}]}}
        data = {"iosxe": {"global": {"configuration": added}}}
        (checkout / "data" / f"vlan-{vlan}.nac.yaml").write_text(json.dumps(data))
        times.append(_run_python(checkout, environment, *commit))
        changed = subprocess.check_output(["git", "diff", "--name-only", "HEAD~", "HEAD"], cwd=checkout)
        assert len(changed.split()) == devices + 1
    report.add(Figure(f"commit of one VLAN on {devices} devices", "s", tuple(times)))


def measure_onboarding(directory: Path, report: Report, *, devices: int, rounds: int) -> None:
    checkout = directory / "network"
    times: dict[str, list[float]] = {"onboard": [], "read": [], "resolve": []}
    with SwitchServer() as server:
        listed = _list_switches(server, devices)
        environment = _build_environment(directory, server)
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
