"""Run the benchmarks, print a table and write JSON.

Usage: `python -m tools.bench [--quick] [--rounds N] [--all | --scaling | --only NAME...] [--json FILE]`

Without a choice it runs HEADLINE. Each figure and its reference are measured in rounds of alternating order. A missed target is shown but does not fail
the run, because it also depends on the machine.
"""

import argparse
import asyncio
import json
import os
import platform
import sys
import tempfile
import time
import traceback
from collections.abc import Awaitable, Callable, Sequence
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from gitops_ctl.core.progress import open_progress
from gitops_ctl.server.programs.binaries import find_binaries
from tools.bench import steady_state
from tools.bench.authorization import measure_authorization
from tools.bench.backups import measure_backups
from tools.bench.campus import measure_campus
from tools.bench.check import measure_check, measure_second_up, measure_startup
from tools.bench.cold_apply import measure_cold_apply
from tools.bench.config_worker import measure_config_worker
from tools.bench.consequences import measure_consequences
from tools.bench.devices import FRESHNESS_S
from tools.bench.documents import applications, config_maps
from tools.bench.environment import start_environment
from tools.bench.figures import Report, log, table
from tools.bench.fleet_change import measure_fleet_change, measure_fleet_growth, measure_product_alone
from tools.bench.fleet_storage import measure_first_comparison, measure_packed_change, measure_stacks
from tools.bench.history import measure_history
from tools.bench.image_size import measure_image_size
from tools.bench.image_transfer import measure_image_transfer
from tools.bench.list_edits import measure_list_edits
from tools.bench.many_syncs import measure_empty_manager, measure_many_syncs
from tools.bench.nac_resolve import measure_fleet, measure_large_device
from tools.bench.netconf_apply import measure_apply
from tools.bench.network_checks import measure_network_check
from tools.bench.onboarding import measure_fleet_commit, measure_onboarding
from tools.bench.proposal import measure_opening
from tools.bench.pull_check import measure_pull_check
from tools.bench.render import measure_render
from tools.bench.rollout import measure_rollouts
from tools.bench.router_apply import measure_router_apply
from tools.bench.routes import measure_routes
from tools.bench.scaling import USUAL_SIZES, measure_growth
from tools.bench.search import measure_search
from tools.bench.server import measure_server
from tools.bench.topology import topology
from tools.bench.trial import measure_trial
from tools.bench.verification import measure_verification
from tools.bench.write_cost import measure_write_cost

DEFAULT_JSON = Path("bench.json")


class Sizes:
    """Full sizes, or a tenth of them."""

    def __init__(self, *, quick: bool, rounds: int | None = None) -> None:
        self.rounds = rounds or (1 if quick else 3)
        self.share = 10 if quick else 1
        self.window_s = 15.0 if quick else 60.0

    def of(self, count: int) -> int:
        return count // self.share


async def cold_maps(report: Report, sizes: Sizes, directory: Path) -> None:
    count = sizes.of(4000)
    async with start_environment(directory) as made:
        await measure_cold_apply(
            made, report, what=f"{count} ConfigMaps", files=list(config_maps(count)), rounds=sizes.rounds
        )


async def cold_apps(report: Report, sizes: Sizes, directory: Path) -> None:
    count = sizes.of(1000)
    async with start_environment(directory) as made:
        await measure_cold_apply(
            made, report, what=f"{count} applications", files=list(applications(count)), rounds=sizes.rounds
        )


async def large_sync(report: Report, sizes: Sizes, directory: Path) -> None:
    count = sizes.of(10_000)
    async with start_environment(directory) as made:
        await steady_state.prepare(made, count)
        await steady_state.rest(made, report, count=count, window_s=sizes.window_s)
        await steady_state.resync(made, report, count=count, rounds=sizes.rounds)
        await steady_state.drift(made, report, rounds=sizes.rounds)
        await steady_state.changed(made, report, count=count, rounds=sizes.rounds)
        await steady_state.pushes(made, report, count=sizes.of(100))


async def verification(report: Report, sizes: Sizes, _folder: Path) -> None:
    await asyncio.to_thread(measure_verification, report, commits=sizes.of(10_000), rounds=sizes.rounds)


async def authorization(report: Report, sizes: Sizes, _folder: Path) -> None:
    await asyncio.to_thread(measure_authorization, report, commits=sizes.of(1000), rounds=sizes.rounds)


async def command_line(report: Report, sizes: Sizes, directory: Path) -> None:
    with open_progress(sys.stderr) as progress:
        binaries = await find_binaries(progress=progress)
    await asyncio.to_thread(measure_check, directory, report, count=sizes.of(10_000), rounds=sizes.rounds)
    await asyncio.to_thread(measure_startup, directory, report, kubectl=binaries.kubectl, rounds=sizes.rounds)


async def second_up(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_second_up, directory / "local", report, rounds=sizes.rounds)


async def pull_request(report: Report, sizes: Sizes, directory: Path) -> None:
    async with start_environment(directory) as made:
        await measure_opening(made, report, count=max(sizes.rounds * 3, 3))


async def scheduling(report: Report, sizes: Sizes, directory: Path) -> None:
    async with start_environment(directory) as made:
        await topology(made, report, count=sizes.of(5000), rounds=sizes.rounds, window_s=sizes.window_s)


async def software(report: Report, sizes: Sizes, directory: Path) -> None:
    # At full size, long enough for the evidence of each device to be due once.
    window_s = FRESHNESS_S / 3 if sizes.share == 1 else sizes.window_s
    await measure_rollouts(report, directory, share=sizes.share, rounds=sizes.rounds, window_s=window_s)


async def network_as_code(report: Report, sizes: Sizes, directory: Path) -> None:
    counts = [sizes.of(count) for count in (2000, 4000, 8000)]
    await asyncio.to_thread(measure_large_device, directory, report, counts=counts, rounds=sizes.rounds)
    await asyncio.to_thread(measure_fleet, directory / "fleet", report, devices=sizes.of(1000), rounds=sizes.rounds)


async def list_edits(report: Report, sizes: Sizes, _folder: Path) -> None:
    await asyncio.to_thread(measure_list_edits, report, entries=sizes.of(1000), rounds=sizes.rounds)


async def consequences(report: Report, sizes: Sizes, directory: Path) -> None:
    await measure_consequences(directory, report, switches=sizes.of(1000), rounds=sizes.rounds)


async def routes(report: Report, sizes: Sizes, directory: Path) -> None:
    await measure_routes(directory, report, switches=sizes.of(1000), rounds=sizes.rounds)


async def rendering(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_render, directory, report, count=sizes.of(100), rounds=sizes.rounds)


async def netconf_apply(report: Report, sizes: Sizes, directory: Path) -> None:
    await measure_apply(directory, report, sizes=[(sizes.of(200), 48), (sizes.of(2000), 48)], rounds=sizes.rounds)


async def router_apply(report: Report, sizes: Sizes, directory: Path) -> None:
    await measure_router_apply(directory, report, counts=[sizes.of(50), sizes.of(200)], rounds=sizes.rounds)


async def onboarding(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_onboarding, directory, report, devices=sizes.of(200), rounds=sizes.rounds)


async def backups(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_backups, directory, report, files=sizes.of(20))


async def trial(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_trial, directory, report, switches=max(sizes.of(20), 3), rounds=sizes.rounds)


async def pull_check(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_pull_check, directory, report, switches=sizes.of(200), rounds=sizes.rounds)


async def idle_server(report: Report, sizes: Sizes, directory: Path) -> None:
    # At full size, long enough for each switch to be compared with Git once.
    window_s = 300.0 if sizes.share == 1 else sizes.window_s
    await asyncio.to_thread(
        measure_server, directory, report, devices=sizes.of(200), rounds=sizes.rounds, window_s=window_s
    )


async def config_worker(report: Report, sizes: Sizes, directory: Path) -> None:
    async with start_environment(directory) as made:
        await measure_config_worker(report, made, devices=sizes.of(200))


async def history(report: Report, sizes: Sizes, directory: Path) -> None:
    async with start_environment(directory) as made:
        await measure_history(report, made, devices=sizes.of(200))


async def search(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_search, report, directory, devices=sizes.of(2000), rounds=sizes.rounds)


async def network_check(report: Report, sizes: Sizes, _directory: Path) -> None:
    await measure_network_check(report, peers=sizes.of(1000), rounds=sizes.rounds)


async def fleet_change(report: Report, sizes: Sizes, directory: Path) -> None:
    variants = ("vlan", "vlan-slow")
    await asyncio.to_thread(
        measure_fleet_change, directory, report, devices=sizes.of(200), variants=variants, rounds=sizes.rounds
    )


async def fleet_ports(report: Report, sizes: Sizes, directory: Path) -> None:
    variants = ("ports", "ports-slow")
    await asyncio.to_thread(
        measure_fleet_change,
        directory,
        report,
        devices=sizes.of(200),
        variants=variants,
        rounds=sizes.rounds,
        has_ansible=True,
    )


async def fleet_packed(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_packed_change, directory, report, devices=sizes.of(200), rounds=sizes.rounds)


async def fleet_real(report: Report, sizes: Sizes, directory: Path) -> None:
    measure = partial(measure_product_alone, variants=["vlan"], is_packed=True, is_real=True)
    await asyncio.to_thread(measure, directory, report, devices=sizes.of(20), rounds=sizes.rounds)


async def stacks(report: Report, sizes: Sizes, directory: Path, *, is_packed: bool) -> None:
    await asyncio.to_thread(
        measure_stacks, directory, report, devices=sizes.of(50), rounds=sizes.rounds, is_packed=is_packed
    )


async def first_comparison(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_first_comparison, directory, report, devices=sizes.of(200), rounds=sizes.rounds)


async def fleet_commit(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_fleet_commit, directory, report, devices=sizes.of(2000), rounds=sizes.rounds)


async def campus(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_campus, directory, report, devices=sizes.of(200), rounds=sizes.rounds)


async def fleet_growth(devices: int, report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_fleet_growth, directory, report, devices=sizes.of(devices), rounds=sizes.rounds)


async def controller_report(report: Report, sizes: Sizes, directory: Path) -> None:
    from tools.bench.controller_report import measure_controller_report  # noqa: PLC0415 - needs an adapter

    async with start_environment(directory) as made:
        await measure_controller_report(report, made, sites=sizes.of(5000), rounds=sizes.rounds)


async def many_syncs(report: Report, sizes: Sizes, directory: Path) -> None:
    async with start_environment(directory) as made:
        await measure_many_syncs(made, report, count=sizes.of(100), rounds=sizes.rounds)


async def empty_manager(report: Report, sizes: Sizes, directory: Path) -> None:
    async with start_environment(directory) as made:
        await measure_empty_manager(made, report, rounds=sizes.rounds)


async def write_cost(report: Report, sizes: Sizes, directory: Path) -> None:
    async with start_environment(directory) as made:
        # Many short rounds, because the differences are smaller than the drift of the machine's speed.
        await measure_write_cost(made, report, count=sizes.of(1000), rounds=sizes.rounds * 2)


async def image_size(report: Report, _sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_image_size, directory, report)


async def image_transfer(report: Report, sizes: Sizes, directory: Path) -> None:
    await asyncio.to_thread(measure_image_transfer, directory, report, mib=sizes.of(1024), rounds=sizes.rounds)


async def scaling(what: str, report: Report, sizes: Sizes, directory: Path) -> None:
    await measure_growth(report, directory, what=what, size=sizes.of(USUAL_SIZES[what]))


SCALING = {f"scaling-{what.lower().replace(' ', '-')}": partial(scaling, what) for what in USUAL_SIZES}
SCALING["scaling-fleet-change"] = partial(fleet_growth, 200)
BENCHMARKS: dict[str, Callable[[Report, Sizes, Path], Awaitable[None]]] = {
    # The longest comes first, so that a failure in it shows early.
    "scaling-fleet-change": SCALING["scaling-fleet-change"],
    "cold-configmaps": cold_maps,
    "cold-applications": cold_apps,
    "unit": large_sync,
    "verification": verification,
    "judging": authorization,
    "check": command_line,
    "up": second_up,
    "proposal": pull_request,
    "pull-check": pull_check,
    "topology": scheduling,
    "rollout": software,
    "nac-resolve": network_as_code,
    "render": rendering,
    "netconf-apply": netconf_apply,
    "router-apply": router_apply,
    "network-check": network_check,
    "onboard": onboarding,
    "backups": backups,
    "try": trial,
    "server": idle_server,
    "config-worker": config_worker,
    "history": history,
    "search": search,
    "fleet-change": fleet_change,
    "fleet-packed": fleet_packed,
    "fleet-real": fleet_real,
    "stacks": partial(stacks, is_packed=False),
    "stacks-packed": partial(stacks, is_packed=True),
    "first-comparison": first_comparison,
    "fleet-commit": fleet_commit,
    "fleet-ports": fleet_ports,
    "fleet-growth": partial(fleet_growth, 20),
    "campus": campus,
    "consequences": consequences,
    "list-edits": list_edits,
    "routes": routes,
    "controller-report": controller_report,
    "many-syncs": many_syncs,
    "image-size": image_size,
    "image-transfer": image_transfer,
    "empty-manager": empty_manager,
    "write-cost": write_cost,
    **SCALING,
}
HEADLINE = (
    "fleet-change",
    "campus",
    "nac-resolve",
    "consequences",
    "list-edits",
    "routes",
    "onboard",
    "backups",
    "try",
    "check",
    "cold-configmaps",
    "image-transfer",
    "search",
)
"""What users wait for, chosen so that one round fits into 20 minutes."""


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tools.bench", description="Side-by-side measurements.")
    parser.add_argument("--quick", action="store_true", help="one round of a tenth of the size: whether it works")
    parser.add_argument("--rounds", type=int, help="instead of 3, or of 1 with --quick")
    chosen = parser.add_mutually_exclusive_group()
    chosen.add_argument("--all", action="store_true", help="every benchmark, which takes hours")
    chosen.add_argument("--scaling", action="store_true", help="only the comparison of usual and tenfold sizes")
    chosen.add_argument("--only", action="append", choices=sorted(BENCHMARKS), help="may be repeated")
    parser.add_argument("--json", type=Path, default=DEFAULT_JSON, help="where the figures go (default: bench.json)")
    return parser.parse_args(arguments)


def select_benchmarks(options: argparse.Namespace) -> Sequence[str]:
    return options.only or list(BENCHMARKS if options.all else SCALING if options.scaling else HEADLINE)


async def run(options: argparse.Namespace) -> Report:
    """Run the selected benchmarks in turn, each in a temporary directory. The JSON file is written after each."""
    report = Report()
    sizes = Sizes(quick=options.quick, rounds=options.rounds)
    before = machine()
    for name in select_benchmarks(options):
        log(f"{name} ...")
        began = time.monotonic()
        with tempfile.TemporaryDirectory(prefix="gitops-ctl-bench-") as directory:
            try:
                await BENCHMARKS[name](report, sizes, Path(directory) / name)
            except Exception as error:  # noqa: BLE001  the other benchmarks still say something
                report.failed[name] = f"{type(error).__name__}: {error}"
                traceback.print_exception(error)
        log(f"{name}: {time.monotonic() - began:.0f} s, load {os.getloadavg()[0]:.1f}")
        whole = {"begin": before, "end": machine(), "quick": options.quick, **report.to_json()}
        options.json.write_text(json.dumps(whole, indent=1, default=str) + "\n")
    return report


def machine() -> dict[str, object]:
    """Describe the machine that the figures were measured on."""
    return {
        "at": datetime.now(UTC).isoformat(timespec="seconds"),
        "cores": os.cpu_count(),
        "load": os.getloadavg(),
        "python": platform.python_version(),
        "system": f"{platform.system()} {platform.machine()}",
    }


def main(arguments: Sequence[str]) -> int:
    options = parse(arguments)
    report = asyncio.run(run(options))
    print(table(report.figures))
    missed = [figure.name for figure in report.figures if figure.met is False]
    print(f"\n{len(report.figures)} figures, {len(missed)} targets missed; counts and rounds are in {options.json}")
    for name, error in report.failed.items():
        print(f"{name} failed: {error}")
    return 1 if report.failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
