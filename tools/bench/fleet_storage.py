"""What the size and the stored form of a configuration cost: packed storage, stacks, and the first comparison.

The product and the switches are those of `fleet_change`.
"""

import time
from dataclasses import replace
from functools import partial
from pathlib import Path

from gitops_ctl.kube.resources import IOSXE_CONFIG
from tests.support.cluster.server import Server, run_server
from tests.support.devices.access.known_hosts import add_known_hosts
from tools.bench.figures import Figure, Report, Target
from tools.bench.fleet_change import (
    build_changes,
    describe_change,
    list_totals,
    measure_product,
    measure_reference,
    read_cpu,
    report_outcomes,
)
from tools.bench.fleet_change_references import CAREFUL_SCRIPT, apply_with_nornir, install_nornir
from tools.bench.fleet_change_switches import serve_switches

STACK_MEMBERS = 8


def measure_packed_change(directory: Path, report: Report, *, devices: int, rounds: int) -> None:
    """Add one VLAN with packed storage and slow commits, beside the careful script."""
    apply = partial(apply_with_nornir, directory, install_nornir(), CAREFUL_SCRIPT)
    (changes,) = build_changes(["vlan-slow"], rounds)
    with serve_switches(devices) as fleet:
        (ours,) = measure_product(directory, fleet, [changes], is_packed=True)
        careful = [measure_reference(fleet, replace(item, number=item.number + rounds), apply) for item in changes]

    what = f"{describe_change(changes[0], devices)}, packed"
    target = Target(1.25, of_ratio=True)
    report.add(Figure(what, "s", list_totals(ours), list_totals(careful), "careful Nornir", target=target))
    report_outcomes(report, what, ours, devices=devices)


def measure_stacks(directory: Path, report: Report, *, devices: int, rounds: int, is_packed: bool) -> None:
    """Add one VLAN to stacks, beside as many single switches."""
    planned = build_changes(["vlan-slow"], rounds)
    outcomes = []
    for members in (1, STACK_MEMBERS):
        with serve_switches(devices, members=members) as fleet:
            outcomes += measure_product(directory / str(members), fleet, planned, is_packed=is_packed)

    singles, stacks = (tuple(1000 * run.sum_own_cpu_s() / devices for run in runs) for runs in outcomes)
    what = f"one VLAN on {devices} stacks of {STACK_MEMBERS}{', packed' if is_packed else ''}"
    target = Target(2, of_ratio=True) if is_packed else None
    report.add(
        Figure(f"{what}, our CPU for each", "ms", stacks, singles, "single switches", target=target),
        Figure(
            "the same, until the last save", "s", list_totals(outcomes[1]), list_totals(outcomes[0]), "single switches"
        ),
    )
    report_outcomes(report, what, outcomes[1], devices=devices)


def measure_first_comparison(directory: Path, report: Report, *, devices: int, rounds: int) -> None:
    """Run `onboard` against a new server in each round. It ends when the worker has compared every switch."""
    times = []
    used = []
    with serve_switches(devices) as fleet:
        username, password = fleet.get_login()
        listed = [f"{name}=127.0.0.1:{port}" for name, port in fleet.get_ports().items()]
        for number in range(rounds):
            with run_server(directory / str(number)) as server:
                add_known_hosts(server.home, fleet.get_known_hosts())
                before = _read_server_cpu_s(server)
                began = time.monotonic()
                server.onboard(listed, username=username, password=password)
                times.append(time.monotonic() - began)
                used.append({name: now - before.get(name, 0) for name, now in _read_server_cpu_s(server).items()})

                phases = [config["status"]["phase"] for config in server.list_objects(IOSXE_CONFIG.path())]
                assert phases == ["InSync"] * devices

    what = f"onboard {devices} switches, until each is compared"
    report.counts[f"{what}: CPU seconds"] = used
    report.add(
        Figure(what, "s", tuple(times)),
        Figure("the same, CPU of the server", "s", tuple(sum(run.values()) for run in used)),
    )


def _read_server_cpu_s(server: Server) -> dict[str, float]:
    return read_cpu({name: status["pid"] for name, status in server.wait_for_state().processes.items()})
