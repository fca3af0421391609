"""One signed commit that changes every switch of a fleet, from its push to the last save.

Usage, for single variants: `python -m tools.bench.fleet_change --help`

The product is the server of docs/howto/server.md with an audit log. It has onboarded the switches and enforces their
configuration. Each object has a full history, the Sync has no `devicesAtOnce`, and the fleet policy allows as many
writes at once as a policy can. After the push, the GitSource is asked to fetch, as a webhook would do. Requests and CPU
are counted until the product is idle again. That is after the last save, when each grant is `Completed` and the
resolved files are checked. Each round is a further change on the same server.

A switch has 48 ports and 50 VLANs, or with `--real` the 2,500 to 3,900 lines of `real_switches`. The index of the
search is built later, and is not counted.
"""

import argparse
import json
import os
import re
import sys
import tempfile
import time
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from http.client import HTTPSConnection
from itertools import count
from pathlib import Path
from typing import Any

from gitops_ctl.api.cisco.iosxe_config_status import MAX_HISTORY_ENTRIES
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, CHECKING_RESOLVED_FILES, SYSTEM_NAMESPACE
from gitops_ctl.devices.model.names import POLICY_KEY
from gitops_ctl.kube.packed_config import pack_history
from gitops_ctl.kube.resources import CONFIG_MAP, GIT_SOURCE, IOSXE_CONFIG, SYNC
from tests.support.cluster.server import NAMESPACE, Server, run_server
from tests.support.devices.access.known_hosts import add_known_hosts
from tests.support.runner.processes import is_running
from tests.support.waiting import block_until
from tools.bench.figures import Figure, Report, Target, log, table
from tools.bench.fleet_change_references import (
    CAREFUL_SCRIPT,
    FORKS,
    PLAIN_SCRIPT,
    apply_with_ansible,
    apply_with_nornir,
    install_nornir,
)
from tools.bench.fleet_change_switches import Change, SwitchFleet, serve_switches
from tools.bench.process import cpu_s, pss_mib, rss_mib, verb_and_resource
from tools.peers.environments import ANSIBLE, install_environment

VARIANTS = {"vlan": ("vlan", 0.0), "vlan-slow": ("vlan", 2.0), "ports": ("ports", 0.0), "ports-slow": ("ports", 2.0)}
MAX_SESSIONS = 3
_ADMISSION = CONFIG_MAP.path(SYSTEM_NAMESPACE, "gitops-ctl-admission")
_POLICY = CONFIG_MAP.path(SYSTEM_NAMESPACE, "gitops-ctl-topology-policy")
_MAX_UNAVAILABLE = 100
_POLL_S = 0.25
_IDLE_S = 3.0
_LIMIT_S = 3600.0

# `onboard`, with its files enforced from the start. A second commit for that would add half an hour at 2,000 switches.
_ONBOARD_ENFORCED = """
import sys
from functools import partial
from gitops_ctl.cli.main import run
from gitops_ctl.workflows.onboarding import device_files
from gitops_ctl.cli.onboard import onboarding
from gitops_ctl.devices.onboarding.model import Comparison
async def skip(_client, _tenant, devices, **_):
    for device in devices:
        device.comparison = Comparison(0)
device_files.ExportOptions = partial(device_files.ExportOptions, drift_policy="revert")
onboarding.wait_for_comparisons = skip
run(sys.argv[1:])
"""
# The same for the pace, which would keep the change to a quarter of the fleet.
_WITHOUT_PACE = """
from gitops_ctl.devices.config.plan import pace
pace.DEFAULT_DEVICES_AT_ONCE = None
"""


@dataclass
class Outcome:
    """What one side took for one change. Times are from its start, and requests are by user, verb and resource."""

    total_s: float
    first_write_s: float
    cpu_s: dict[str, float]
    rpcs: dict[str, int]
    most_sessions: int
    requests: Counter[str] = field(default_factory=Counter)
    heartbeats: Counter[str] = field(default_factory=Counter)
    applied_s: float = 0.0
    worker_mib: float = 0.0
    memory_mib: dict[str, float] = field(default_factory=dict)
    cpu_until_saved_s: float = 0.0

    def sum_own_cpu_s(self) -> float:
        return sum(used for name, used in self.cpu_s.items() if name != "switches")

    def count_work(self) -> dict[str, int]:
        """Return the counts that do not depend on the machine. A refused status write counts too."""
        is_status_write = re.compile(r" (patch|update) iosxeconfigs/status").search
        return {
            "logins": self.rpcs["login"],
            "reads of configuration": self.rpcs.get("get-config", 0),
            "reads of state": self.rpcs.get("get", 0),
            "status writes": sum(total for name, total in self.requests.items() if is_status_write(name)),
        }


def build_outcome(fleet: SwitchFleet, change: Change, *, began: float, used_s: dict[str, float]) -> Outcome:
    """Read the times from the switches, and require that each has saved the change."""
    if lacking := fleet.list_lacking(change):
        raise RuntimeError(f"{len(lacking)} switches have not saved the change, such as {lacking[0]}")
    times = fleet.collect_times()
    rpcs = {name: len(arrivals) for name, arrivals in times.items()}
    return Outcome(
        max(times["save-config"]) - began, min(times["commit"]) - began, used_s, rpcs, fleet.get_most_sessions()
    )


class AuditTail:
    """The requests of the manager, its Sync and the workers. It follows the log when the API server rotates it."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._stream = path.open("rb")
        self._rest = b""
        self._stream.seek(0, 2)

    def close(self) -> None:
        self._stream.close()

    def read(self) -> list[dict[str, Any]]:
        """Return the entries since the last call. A watch counts when it starts."""
        is_rotated = self._path.exists() and not self._path.samefile(f"/proc/self/fd/{self._stream.fileno()}")
        *lines, self._rest = (self._rest + self._stream.read()).split(b"\n")
        if is_rotated:
            self._stream.close()
            self._stream = self._path.open("rb")
        entries = [json.loads(line) for line in lines if b'"userAgent":"gitops-ctl/' in line]
        return [
            entry
            for entry in entries
            if entry["user"]["username"].startswith("system:serviceaccount:")
            and (entry["verb"] != "watch" or entry["stage"] == "ResponseStarted")
        ]


def is_heartbeat(entry: Mapping[str, Any]) -> bool:
    """Return True for the Leases that processes renew on a timer. Those of devices are in the devices' namespace."""
    reference = entry.get("objectRef", {})
    return reference.get("resource") == "leases" and reference.get("namespace") == SYSTEM_NAMESPACE


def describe_request(entry: Mapping[str, Any]) -> str:
    user = entry.get("impersonatedUser", entry["user"])["username"].rpartition(":")[2]
    code = entry.get("responseStatus", {}).get("code", 0)
    return f"{user} {verb_and_resource(dict(entry))}" + {409: " (conflict)"}.get(code, f" ({code})" * (code >= 400))


class Product:
    """The server, and an administrator who commits changes."""

    def __init__(self, server: Server, fleet: SwitchFleet, *, is_packed: bool = False) -> None:
        self.server = server
        self._is_packed = is_packed
        self._fleet = fleet
        self._ports = fleet.get_ports()
        self.audit = AuditTail(server.directory.logs / "audit.log")
        self.entries: list[dict[str, Any]] = []

    def open_budgets(self) -> None:
        (policy,) = [item for item in self.server.list_objects(CONFIG_MAP.path(SYSTEM_NAMESPACE)) if _is_policy(item)]
        limits = json.loads(policy["data"][POLICY_KEY])
        limits["globalMaxUnavailable"] = _MAX_UNAVAILABLE
        limits["domainMaxUnavailable"] = dict.fromkeys(limits["domainMaxUnavailable"], _MAX_UNAVAILABLE)
        self.server.patch_object(_POLICY, {"data": {POLICY_KEY: json.dumps(limits)}})

    def enforce(self, *, has_pace: bool) -> None:
        """Onboard the switches and enforce their configuration. Without a pace, the fleet policy sets the limits."""
        username, password = self._fleet.get_login()
        listed = [f"{name}=127.0.0.1:{port}" for name, port in self._ports.items()]
        program = (sys.executable, "-c", ("" if has_pace else _WITHOUT_PACE) + _ONBOARD_ENFORCED)
        add_known_hosts(self.server.home, self._fleet.get_known_hosts())
        self.server.onboard(listed, username=username, password=password, program=program)
        log(f"{len(listed)} switches are onboarded")
        self._wait_until_in_sync()
        (sync,) = self.server.list_objects(SYNC.path())
        assert ("devicesAtOnce" in sync["spec"]) is has_pace
        log("they are in sync")

    def fill_histories(self) -> None:
        """Give each object the history of ten earlier changes, with the permission that `gitops-ctl restore` takes."""
        maps = self.server.list_objects(CONFIG_MAP.path(SYSTEM_NAMESPACE))
        (writers,) = [item["data"]["writers"] for item in maps if _ADMISSION.endswith(f"/{item['metadata']['name']}")]
        self.server.patch_object(_ADMISSION, {"data": {"writers": f"{writers}\ngitops-ctl:admin"}})
        with closing(self.server.build_connection()) as connection:
            for config in self.server.list_objects(IOSXE_CONFIG.path()):
                block_until(
                    partial(_fill_history, connection, config, is_packed=self._is_packed),
                    what="the admission policy has the new writer",
                )
        self.server.patch_object(_ADMISSION, {"data": {"writers": writers}})
        self._wait_until_in_sync()
        log("their histories are full")

    def apply(self, change: Change) -> Outcome:
        """Commit the change, and measure from its push."""
        self._edit_data(change)
        self.server.run("commit", "--yes", "--message", f"Make change {change.number}")
        self._fleet.expect(change)
        self.audit.read()
        self.entries.clear()
        pids = {name: status["pid"] for name, status in self.server.wait_for_state().processes.items()}
        pids["switches"] = self._fleet.get_pid()
        log(f"pushing {(what := describe_change(change, len(self._ports)))}")
        before = read_cpu(pids)
        began = time.time()
        self._push()
        while self._fleet.count_saved() < len(self._ports):
            self._follow_audit(began)
        until_saved_s = sum(used - before[name] for name, used in read_cpu(pids).items())
        total_s = max(self._fleet.collect_times()["save-config"]) - began
        log(f"{what}: the last save came after {total_s:.1f} s, and {until_saved_s:.0f} s of CPU")
        self._wait_until_in_sync()
        used_s = {name: round(used - before[name], 2) for name, used in read_cpu(pids).items()}
        outcome = build_outcome(self._fleet, change, began=began, used_s=used_s)
        outcome.cpu_until_saved_s = until_saved_s
        for entry in self.entries:
            (outcome.heartbeats if is_heartbeat(entry) else outcome.requests)[describe_request(entry)] += 1
        applies = [entry for entry in self.entries if verb_and_resource(entry) == "patch iosxeconfigs"]
        ends = [entry["stageTimestamp"] for entry in applies if "impersonatedUser" in entry]
        outcome.applied_s = datetime.fromisoformat(max(ends)).timestamp() - began
        outcome.worker_mib = max(rss_mib(pid, peak=True) for name, pid in pids.items() if name.startswith("worker"))
        pids["supervisor"] = self.server.wait_for_state().supervisor
        del pids["switches"]
        outcome.memory_mib = {name: pss_mib(pid) for name, pid in pids.items() if is_running(pid)}
        return outcome

    def _edit_data(self, change: Change) -> None:
        data = self.server.checkout / "data"
        if change.kind == "ports":
            for file in data.rglob("*.yaml"):
                file.write_text(re.sub(r"(sw\d+ port \d+)( r\d+)?", rf"\1 r{change.number}", file.read_text()))
            return
        acl = {
            "name": f"guests-{change.number}",
            "entries": [{"sequence": 10, "action": "permit", "host": "192.0.2.1"}],
        }
        vlan = {"id": change.vlan, "name": f"v{change.vlan}"}
        added = {"access_lists": {"standard": [acl]}} if change.kind == "acl" else {"vlan": {"vlans": [vlan]}}
        text = json.dumps({"iosxe": {"global": {"configuration": added}}})
        (data / f"{change.kind}-{change.number}.nac.yaml").write_text(text)

    def _push(self) -> None:
        self.server.run_git("push", "--quiet", str(self.server.remote), "HEAD:main")
        request = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: str(time.time())}}}
        self.server.patch_object(GIT_SOURCE.path(NAMESPACE, "main"), request)

    def _follow_audit(self, began: float) -> int:
        """Wait a moment, and return how many requests other than heartbeats the product has made."""
        if time.time() - began > _LIMIT_S:
            raise TimeoutError(f"the change has not ended; {self._fleet.count_saved()} switches have saved it")
        time.sleep(_POLL_S)
        entries = self.audit.read()
        self.entries += entries
        return sum(not is_heartbeat(entry) for entry in entries)

    def _wait_until_idle(self, began: float) -> None:
        """A large fleet is never silent, because of its periodic checks. They stay below one in 25 devices."""
        counts: deque[int] = deque(maxlen=int(_IDLE_S / _POLL_S))
        while len(counts) != counts.maxlen or sum(counts) > len(self._ports) // 25:
            counts.append(self._follow_audit(began))

    def _wait_until_in_sync(self) -> None:
        began = time.time()
        while True:
            self._wait_until_idle(began)
            is_checking = CHECKING_RESOLVED_FILES in json.dumps(self.server.list_objects(GIT_SOURCE.path()))
            # The list of a large fleet takes the API server seconds.
            configs = [] if is_checking else self.server.list_objects(IOSXE_CONFIG.path())
            stored = (config for config in configs if _has_packed_source(config) is self._is_packed)
            if sum(map(_is_enforced, stored)) == len(self._ports):
                return
            time.sleep(0 if is_checking else len(self._ports) / 100)


def _fill_history(connection: HTTPSConnection, config: Any, *, is_packed: bool) -> bool:
    grant = config["status"]["grant"]
    write = {name: grant[name] for name in ("generation", "commit", "signer")}
    write |= {"at": grant["since"], "trigger": "Change", "result": "Applied", "reason": "Applied"}
    history = [write | {"counts": {"create": 1}}] * MAX_HISTORY_ENTRIES
    patch = {"status": pack_history(history) if is_packed else {"history": history}}
    path = f"{IOSXE_CONFIG.path(NAMESPACE, config['metadata']['name'])}/status"
    connection.request("PATCH", path, json.dumps(patch), {"Content-Type": "application/merge-patch+json"})
    response = connection.getresponse()
    response.read()
    return response.status == 200


def read_cpu(pids: Mapping[str, int]) -> dict[str, float]:
    """The scheduler ends by itself once the worker's Pod runs."""
    return {name: cpu_s(pid) for name, pid in pids.items() if is_running(pid)}


def _is_policy(config_map: Any) -> bool:
    return _POLICY.endswith(f"/{config_map['metadata']['name']}")


def _has_packed_source(config: Any) -> bool:
    return "$packed" in config["spec"]["source"]["inline"]


def _is_enforced(config: Any) -> bool:
    status = config.get("status", {})
    is_current = status.get("observedGeneration") == config["metadata"]["generation"]
    return is_current and status.get("phase") == "InSync" and status.get("grant", {}).get("reason") == "Completed"


@contextmanager
def start_product(
    directory: Path, fleet: SwitchFleet, *, is_fresh: bool = False, is_packed: bool = False
) -> Iterator[Product]:
    """Yield the product once it is idle and every switch is in sync. `is_fresh` leaves it as `onboard` made it."""
    options = ("--audit", "--packed-storage" if is_packed else "--no-packed-storage")
    with run_server(directory, options=options) as server:
        product = Product(server, fleet, is_packed=is_packed)
        try:
            if not is_fresh:
                product.open_budgets()
            product.enforce(has_pace=is_fresh)
            if not is_fresh:
                product.fill_histories()
            yield product
        finally:
            product.audit.close()


def build_changes(variants: Iterable[str], rounds: int) -> list[list[Change]]:
    """Return the changes of each variant, one for each round."""
    numbers = count()
    return [[Change(next(numbers), *VARIANTS[name]) for _ in range(rounds)] for name in variants]


def describe_change(change: Change, devices: int) -> str:
    what = {"ports": "48 ports", "vlan": "one VLAN", "acl": "one ACL"}[change.kind]
    return (
        f"{what} on {devices} switches, {f'commit of {change.commit_s:g} s' if change.commit_s else 'instant replies'}"
    )


def list_totals(outcomes: Iterable[Outcome]) -> tuple[float, ...]:
    return tuple(outcome.total_s for outcome in outcomes)


def report_outcomes(
    report: Report,
    what: str,
    ours: Sequence[Outcome],
    *,
    devices: int,
    nornir: Sequence[Outcome] = (),
    goals: Mapping[str, Target] | None = None,
) -> None:
    """Add all figures but the total time, and print the requests of the last round. `goals` are for `count_work`."""

    def add(name: str, unit: str, read: Callable[[Outcome], float], target: Target | None = None) -> None:
        report.add(Figure(f"the same, {name}", unit, tuple(map(read, ours)), target=target))

    def compare(name: str, read: Callable[[Outcome], float]) -> None:
        against = "Nornir" if nornir else ""
        report.add(Figure(f"the same, {name}", "s", tuple(map(read, ours)), tuple(map(read, nornir)), against))

    last = ours[-1]
    add("until the IOSXEConfigs are applied", "s", lambda run: run.applied_s)
    compare("until the first write", lambda run: run.first_write_s)
    add("as a share of the total", "%", lambda run: run.first_write_s / run.total_s * 100)

    for work in last.count_work():
        add(f"{work} per device", "", lambda run, work=work: run.count_work()[work] / devices, (goals or {}).get(work))
    most_sessions = max(run.most_sessions for run in ours)
    report.add(Figure("the same, most sessions on one device", "", (most_sessions,), target=Target(MAX_SESSIONS)))
    add("API requests per device", "", lambda run: run.requests.total() / devices)
    add("heartbeats in all", "", lambda run: run.heartbeats.total())

    compare("CPU of all processes", Outcome.sum_own_cpu_s)
    for process, used_s in last.cpu_s.items():
        if used_s >= 0.1 and process != "switches":
            add(f"CPU of {process}", "s", lambda run, process=process: run.cpu_s[process])
    compare("CPU of the simulated switches", lambda run: run.cpu_s["switches"])
    add("CPU until the last save, switches included", "s", lambda run: run.cpu_until_saved_s)
    add("peak memory of the worker", "MiB", lambda run: run.worker_mib)
    add("memory of all processes afterwards", "MiB", lambda run: sum(run.memory_mib.values()))
    for process in last.memory_mib:
        add(f"memory of {process} afterwards", "MiB", lambda run, process=process: run.memory_mib[process])

    report.counts[what] = {"requests": last.requests, "heartbeats": last.heartbeats, "rpcs": last.rpcs}
    print(f"{what}: requests in all, and per device", file=sys.stderr)
    for name, total in (*last.requests.most_common(), *((f"NETCONF {name}", n) for name, n in last.rpcs.items())):
        print(f"{total:7} {total / devices:6.2f}  {name}", file=sys.stderr)


def measure_product(
    directory: Path, fleet: SwitchFleet, variants: Sequence[Sequence[Change]], *, is_packed: bool = False
) -> list[list[Outcome]]:
    with start_product(directory, fleet, is_packed=is_packed) as product:
        return [[product.apply(change) for change in changes] for changes in variants]


def measure_reference(fleet: SwitchFleet, change: Change, apply: Callable[[SwitchFleet, Change], None]) -> Outcome:
    """Measure from the start of the program. Its CPU is that of the processes that it waited for."""
    fleet.expect(change)
    pid = fleet.get_pid()
    began = time.time()
    before = os.times()
    switches_s = cpu_s(pid)
    apply(fleet, change)
    after = os.times()
    own_s = after.children_user + after.children_system - before.children_user - before.children_system
    return build_outcome(fleet, change, began=began, used_s={"own": own_s, "switches": cpu_s(pid) - switches_s})


def measure_fleet_change(
    directory: Path, report: Report, *, devices: int, variants: Sequence[str], rounds: int, has_ansible: bool = False
) -> None:
    """Measure each variant beside Nornir, and perhaps the first beside Ansible, which takes minutes whatever it sends.

    The references run after the product has stopped, which would take their changes for drift and undo them.
    """
    with_nornir = partial(apply_with_nornir, directory, install_nornir())
    planned = build_changes(variants, rounds)
    numbers = count(len(variants) * rounds)

    def repeat(changes: Sequence[Change], apply: Callable[[SwitchFleet, Change], None]) -> list[Outcome]:
        return [measure_reference(fleet, replace(change, number=next(numbers)), apply) for change in changes]

    with serve_switches(devices) as fleet:
        for changes, ours in zip(planned, measure_product(directory, fleet, planned), strict=True):
            what = describe_change(changes[0], devices)
            totals = list_totals(ours)
            is_slow = changes[0].commit_s > 0
            ahead = Target(1, of_ratio=True)

            nornir = repeat(changes, partial(with_nornir, PLAIN_SCRIPT))
            target = Target(1.3 if is_slow else 4, of_ratio=True)
            report.add(Figure(what, "s", totals, list_totals(nornir), "Nornir", target=target))

            careful = list_totals(repeat(changes, partial(with_nornir, CAREFUL_SCRIPT)))
            report.add(Figure("the same", "s", totals, careful, "careful Nornir", target=ahead if is_slow else None))

            widest = list_totals(repeat(changes, partial(with_nornir, CAREFUL_SCRIPT, threads=_MAX_UNAVAILABLE)))
            report.add(Figure("the same", "s", totals, widest, f"careful Nornir with {_MAX_UNAVAILABLE} threads"))

            if has_ansible and changes is planned[0]:
                ansible = repeat(changes[:1], partial(apply_with_ansible, directory, install_environment(ANSIBLE)))
                against = f"Ansible with {FORKS} forks"
                report.add(Figure("the same", "s", totals, list_totals(ansible), against, target=ahead))
            report_outcomes(report, what, ours, devices=devices, nornir=nornir)


def measure_product_alone(
    directory: Path,
    report: Report,
    *,
    devices: int,
    variants: Sequence[str],
    rounds: int,
    is_packed: bool = False,
    is_real: bool = False,
) -> None:
    """Measure each variant without a reference, for a comparison with another size."""
    with (
        serve_switches(devices, is_real=is_real) as fleet,
        start_product(directory, fleet, is_packed=is_packed) as product,
    ):
        for changes in build_changes(variants, rounds):
            what = describe_change(changes[0], devices) + ", real size" * is_real + ", packed" * is_packed
            ours = [product.apply(change) for change in changes]
            report.add(Figure(what, "s", list_totals(ours)))
            report_outcomes(report, what, ours, devices=devices)


def measure_fleet_growth(directory: Path, report: Report, *, devices: int, rounds: int) -> None:
    """Add one VLAN to a fleet, and to one of ten times the size."""
    outcomes = []
    planned = build_changes(["vlan"], rounds)
    for size in (devices, devices * 10):
        with serve_switches(size) as fleet:
            outcomes += measure_product(directory / str(size), fleet, planned)

    small, large = outcomes
    what = describe_change(planned[0][0], devices * 10)
    against = f"{devices} switches"
    report.add(
        Figure(what, "s", list_totals(large), list_totals(small), against, target=Target(11, of_ratio=True)),
        Figure("the same, peak memory of the worker", "MiB", (large[-1].worker_mib,), (small[-1].worker_mib,), against),
    )
    report_outcomes(report, what, large, devices=devices * 10)


def build_parser(program: str, description: str) -> argparse.ArgumentParser:
    """Return the options of a command that measures one size of a fleet."""
    parser = argparse.ArgumentParser(prog=f"python -m tools.bench.{program}", description=description)
    parser.add_argument("--devices", type=int, default=20)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--directory", type=Path, help="a new directory that is kept, with the logs in server/logs")
    return parser


def run_one_size(measure: Callable[..., object], options: argparse.Namespace) -> None:
    """Run a benchmark with the options of `build_parser`, and print its table."""
    report = Report()
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-bench-") as temporary:
        directory = (options.directory or Path(temporary)).absolute()
        measure(directory, report, devices=options.devices, rounds=options.rounds)
    print(table(report.figures))


def main() -> None:
    parser = build_parser("fleet_change", "Beside Nornir.")
    parser.add_argument("variants", nargs="+", choices=VARIANTS, help="one commit for each; may be repeated")
    parser.add_argument("--alone", action="store_true", help="leave Nornir out")
    parser.add_argument("--packed", action="store_true", help="with --alone: use packed storage")
    parser.add_argument("--real", action="store_true", help="with --alone: use switches of 2,500 to 3,900 lines")
    options = parser.parse_args()
    if (options.packed or options.real) and not options.alone:
        parser.error("--packed and --real need --alone")

    alone = partial(measure_product_alone, is_packed=options.packed, is_real=options.real)
    measure = alone if options.alone else measure_fleet_change
    run_one_size(partial(measure, variants=options.variants), options)


if __name__ == "__main__":
    main()
