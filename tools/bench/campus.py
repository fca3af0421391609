"""An ACL on every switch of a cabled campus, with the settings that `onboard` leaves and commits of two seconds.

The reference is one switch at a time, as without `devicesAtOnce`. It is scaled from the fastest write of
the run, from its edit to its save. That leaves out the time between two writes, so it is less than that would need.

A campus of 200 has two cores, ten distribution pairs and 178 access switches. `devicesAtOnce` is 25 %.
"""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from gitops_ctl.kube.resources import DEVICE
from tests.support.cluster.server import Server
from tests.support.waiting import block_until
from tools.bench.figures import Figure, Report, Target
from tools.bench.fleet_change import (
    Outcome,
    build_parser,
    list_totals,
    report_outcomes,
    run_one_size,
    start_product,
)
from tools.bench.fleet_change_switches import Change, serve_switches

_SWITCHES_PER_PAIR = 20
_GOALS = {
    "logins": Target(4),
    "reads of configuration": Target(8),
    "reads of state": Target(5),
    "status writes": Target(5),
}


def build_campus(devices: int) -> list[tuple[int, int]]:
    """Return the cables of two cores, a distribution pair for each 20 switches, and access switches with two uplinks.

    The members of each pair are cabled together, so these are also all the switches that must be kept apart.
    """
    cores = (0, 1)
    pairs = [(2 + 2 * number, 3 + 2 * number) for number in range(max(1, devices // _SWITCHES_PER_PAIR))]
    cables = [cores, *pairs, *((core, member) for core in cores for pair in pairs for member in pair)]
    cables += [
        (member, access) for access in range(2 + 2 * len(pairs), devices) for member in pairs[access % len(pairs)]
    ]
    return cables


def count_overlaps(spans: Sequence[tuple[float, float]], apart: Iterable[tuple[int, int]]) -> int:
    """Count the pairs of switches whose writes overlapped."""
    return sum(spans[one][0] < spans[other][1] and spans[other][0] < spans[one][1] for one, other in set(apart))


def _has_neighbors(device: Any) -> bool:
    return bool(device.get("status", {}).get("healthObservation", {}).get("network", {}).get("complete"))


def wait_for_neighbors(server: Server, *, timeout_s: float = 1500) -> None:
    """Wait until the manager knows the neighbors of each switch, and so can plan waves."""
    block_until(lambda: all(map(_has_neighbors, server.list_objects(DEVICE.path()))), timeout_s=timeout_s)


def measure_campus(directory: Path, report: Report, *, devices: int, rounds: int) -> list[Outcome]:
    cables = build_campus(devices)
    ours = []
    serial_s = []
    overlaps = 0
    with serve_switches(devices, cables) as fleet, start_product(directory, fleet, is_fresh=True) as product:
        wait_for_neighbors(product.server)
        for number in range(rounds):
            ours.append(product.apply(Change(number, "acl", 2.0)))
            spans = fleet.list_write_spans()
            serial_s.append(devices * min(end - start for start, end in spans))
            overlaps += count_overlaps(spans, cables)

    what = f"one ACL on a campus of {devices} switches"
    report.add(
        Figure(what, "s", list_totals(ours), tuple(serial_s), "one at a time", target=Target(0.1, of_ratio=True)),
        Figure("the same, neighbors or pairs that were written together", "", (overlaps,), target=Target(0)),
    )
    report_outcomes(report, what, ours, devices=devices, goals=_GOALS)
    return ours


def main() -> None:
    run_one_size(measure_campus, build_parser("campus", "One size of the campus.").parse_args())


if __name__ == "__main__":
    main()
