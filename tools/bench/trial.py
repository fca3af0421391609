"""`try` on a folder of backups, beside the way through twins to the same verdict: `lab --from`, `onboard` and `plan`.

The folder has one distribution switch, the closets of `real_switches`, and a sheet of cables. The ticket cuts one
closet off. Each command is a new process, and its time includes its start. A first run of `try` has an empty cache. The
reference has the programs of the control plane downloaded already, and its `ticket` is not counted.
"""

import json
import os
import subprocess
import sys
import time
from collections.abc import Mapping
from pathlib import Path

from gitops_ctl.core.json_value import JsonObject, get_objects
from gitops_ctl.documents.check.cache import get_cache_directory
from tools.bench.figures import Figure, Report, Target
from tools.bench.real_switches import GATEWAY, MANAGEMENT_VLAN, SECRETS, VLANS, build_text
from tools.bench.scaling import FACTOR

_TICKET = ("dist", "interface Te1/0/1", f"switchport trunk allowed vlan {VLANS[0]}")
_EXIT_OUTAGE = 2


def measure_trial(directory: Path, report: Report, *, switches: int, rounds: int) -> None:
    usual = write_campus(directory / "usual", switches)
    large = write_campus(directory / "large", switches * FACTOR)
    first, second, first_large, through_twins, plans = ([] for _ in range(5))
    for number in range(rounds):
        home = directory / str(number)
        first.append(_time_try(usual, home / "usual"))
        second.append(_time_try(usual, home / "usual"))
        first_large.append(_time_try(large, home / "large"))
        whole_s, plan_s = _time_twins(usual, home / "twins")
        through_twins.append(whole_s)
        plans.append(plan_s)

    def build_figure(name: str, ours: list[float], reference: list[float], against: str, bound: float) -> Figure:
        return Figure(name, "s", tuple(ours), tuple(reference), against, target=Target(bound, of_ratio=True))

    report.add(
        build_figure(f"try on {switches} backups", first, through_twins, "lab --from, onboard and plan", 0.25),
        build_figure(f"try on {switches * FACTOR} backups", first_large, first, f"{switches} backups", 12),
        build_figure(f"try on {switches} backups, second run", second, plans, "plan", 1.5),
    )


def write_campus(folder: Path, switches: int) -> Path:
    folder.mkdir(parents=True)
    closets = range(1, switches)
    for number in closets:
        (folder / f"sw{number}.cfg").write_text(build_text(number))

    ports = {number: f"{(number - 1) // 48 + 1}/0/{(number - 1) % 48 + 1}" for number in closets}
    trunks = "".join(f"interface TenGigabitEthernet{port}\n switchport mode trunk\n" for port in ports.values())
    vlans = "".join(f"vlan {vlan}\n" for vlan in VLANS)
    subnets = {vlan: f"172.{16 + vlan // 256}.{vlan % 256}.1 255.255.255.0" for vlan in VLANS}
    subnets[MANAGEMENT_VLAN] = f"{GATEWAY} 255.255.0.0"
    gateways = "".join(f"interface Vlan{vlan}\n ip address {subnet}\n" for vlan, subnet in subnets.items())
    (folder / "dist.cfg").write_text(f"version 17.15\nhostname dist\nip routing\n{vlans}{trunks}{gateways}end\n")
    rows = "".join(f"dist,Te{port},sw{number},Te1/1/1\n" for number, port in ports.items())
    (folder / "cables.csv").write_text(f"device,port,neighbor,neighbor port\n{rows}")
    return folder


def _time_try(folder: Path, cache: Path) -> float:
    environment = {**os.environ, "XDG_CACHE_HOME": str(cache)}
    took_s, out = _run(folder, environment, "try", str(folder), *_TICKET, "-o", "json", code=_EXIT_OUTAGE)
    _require_outage(json.loads(out))
    stored = b"".join(file.read_bytes() for file in cache.rglob("*") if file.is_file())
    assert stored
    assert not any(secret.encode() in stored for secret in SECRETS)
    return took_s


def _time_twins(folder: Path, home: Path) -> tuple[float, float]:
    """Return the time of all three commands, and that of `plan`."""
    repository = home / "network"
    repository.mkdir(parents=True)
    environment = {
        **{name: value for name, value in os.environ.items() if name != "KUBECONFIG"},
        "XDG_CACHE_HOME": str(get_cache_directory().parent),
        "XDG_STATE_HOME": str(home / "state"),
        "XDG_CONFIG_HOME": str(home / "config"),
        "GIT_CONFIG_GLOBAL": str(home / "gitconfig"),
    }
    try:
        lab_s, out = _run(repository, environment, "lab", "--from", str(folder), "-o", "json")
        onboard_s, _ = _run(repository, environment, "onboard", "--yes", "--csv", json.loads(out)["deviceList"])
        _run(repository, environment, "ticket", *_TICKET)
        plan_s, out = _run(repository, environment, "plan", "-o", "json", code=2)
        _require_outage(json.loads(out))
        return lab_s + onboard_s + plan_s, plan_s
    finally:
        _run(repository, environment, "down", "--purge", "--yes")


def _require_outage(result: JsonObject) -> None:
    victims = {item["device"] for item in get_objects(result, "consequences") if item["level"] == "outage"}
    assert victims == {"sw1"}, victims


def _run(directory: Path, environment: Mapping[str, str], *arguments: str, code: int = 0) -> tuple[float, str]:
    argv = (sys.executable, "-m", "gitops_ctl", *arguments)
    began = time.monotonic()
    done = subprocess.run(
        argv, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert done.returncode == code, done.stderr
    return time.monotonic() - began, done.stdout
