"""The CPU of the check of a pull request that moves one port to another VLAN, among large switches.

The campus is that of `trial`, with one file of data and one resolved file for each switch. The check runs in its
sandbox, as in the manager: a first run names the devices, and a second gets each switch's cables, but no live
configuration. To complete a pull request, the manager checks its head, and then the completing commit as a new head.
The fetch, the push and the manager's reads of the cluster are not counted.
"""

import asyncio
import resource
import sys
from collections import defaultdict
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import msgspec
import yaml

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.app.checks.live_state import LiveState
from gitops_ctl.app.controllers import build_pull_sandbox
from gitops_ctl.app.wiring.shared import STALE_CHECK_MODULE
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.core.repository.commit_builder import create_alternate_repository
from gitops_ctl.devices.consequences.cabling import read_sample
from gitops_ctl.git.source.checks.model import PullCheckRequest, PullReport
from gitops_ctl.git.source.resolved_files import StaleSandbox
from gitops_ctl.git.source.stale_request import StaleRequest
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.workflows.trial.reading import FolderReader
from tools.bench.consequences import build_status, group_ends
from tools.bench.figures import Figure, Report
from tools.bench.nac_resolve import PROGRAM, run_command, start_repository, write_files
from tools.bench.real_switches import VLANS
from tools.bench.trial import write_campus

_NAMESPACE = "campus"
_RESOLVE = (*PROGRAM, "nac", "resolve", ".", "--write", "resolved", "-n", _NAMESPACE, "--drift-policy", "revert")


def measure_pull_check(directory: Path, report: Report, *, switches: int, rounds: int) -> None:
    backups = write_campus(directory / "backups", switches)
    request = _make_pull_request(directory / "checkout", backups)
    live_state = msgspec.json.encode(_build_live_state(backups)).decode()

    # The manager has this from its check of the base for stale files, except after a restart.
    stale = asyncio.run(
        StaleSandbox(STALE_CHECK_MODULE, deadline_s=900.0).find_stale_files(
            StaleRequest(request.repository, request.base)
        )
    )
    assert stale is not None
    unresolved = _commit_only_data(directory / "checkout", request)

    used: dict[str, list[float]] = defaultdict(list)
    for number in range(rounds):
        repository = create_alternate_repository(directory / f"head-{number}.git", origin=Path(request.repository))
        own = replace(request, repository=str(repository), completes=True)
        asking_s, asked = _time_check(replace(own, asks_first=True), stale.cache)
        assert asked.only_asks, asked

        checking_s, result = _time_check(replace(own, live_state=live_state), stale.cache)
        assert (result.errors, result.trusted, result.device_change_count) == (0, True, 1), result
        restarted_s, same = _time_check(replace(own, live_state=live_state), "")
        assert same == result

        planning_s, planned = _time_check(replace(own, head=unresolved, asks_first=True), stale.cache)
        assert planned.completion is not None
        assert (
            planned.completion.tree
            == run_command(directory / "checkout", "git", "rev-parse", f"{own.head}^{{tree}}")[1].strip()
        )

        used["a new head"].append(asking_s + checking_s)
        used["again after a review"].append(checking_s)
        used["a new head after a restart"].append(asking_s + restarted_s)
        used["completing it"].append(planning_s + asking_s + checking_s)

    name = f"check of one port among {switches} large switches"
    report.add(*(Figure(f"{name}, {case}, CPU", "s", tuple(values)) for case, values in used.items()))


def _commit_only_data(checkout: Path, request: PullCheckRequest) -> str:
    """Return a commit with the edit of the pull request, but without its resolved file."""
    run_command(checkout, "git", "switch", "--quiet", "--create", "data", request.base)
    run_command(checkout, "git", "checkout", request.head, "--", "data")
    run_command(checkout, "git", "commit", "--quiet", "--no-verify", "-S", "-m", "Move a port")
    return run_command(checkout, "git", "rev-parse", "HEAD")[1].strip()


def _make_pull_request(checkout: Path, backups: Path) -> PullCheckRequest:
    switches = FolderReader(LineProgress(sys.stderr)).read(backups).switches
    files = {f"data/{name}.yaml": _format_data(name, switch.configuration) for name, switch in switches.items()}
    write_files(checkout, {**files, "devices.yaml": yaml.safe_dump_all(map(_build_device, switches))})
    run_command(checkout, *_RESOLVE)
    start_repository(checkout)

    edited = switches["sw1"].configuration
    edited["interfaces"]["ethernets"][0]["switchport"]["access_vlan"] = VLANS[0]
    (checkout / "data/sw1.yaml").write_text(_format_data("sw1", edited))
    run_command(checkout, *PROGRAM, "commit", "--yes")

    head, base = run_command(checkout, "git", "rev-parse", "HEAD", "HEAD~")[1].split()
    now = datetime.now(UTC)
    return PullCheckRequest(
        repository=str(checkout / ".git"),
        base=base,
        head=head,
        url="https://git.example.net/network.git",
        ref="refs/heads/main",
        root=base,
        root_digest=digest_bytes((checkout / POLICY_PATH).read_bytes()),
        policy_path=POLICY_PATH,
        source=(_NAMESPACE, "main"),
        first_seen=((base, now),),
        now=now,
        entries=100_000,
        depth=64,
        is_fork=False,
    )


def _format_data(name: str, configuration: object) -> str:
    data = {"iosxe": {"devices": [{"name": name, "configuration": configuration}]}}
    return yaml.dump(data, Dumper=yaml.CSafeDumper, sort_keys=False)


def _build_device(name: str) -> dict[str, object]:
    spec = {"driver": "XE", "address": f"{name}.example.net", "credentialSecretRef": {"name": "login"}}
    metadata = {"name": name, "namespace": _NAMESPACE}
    return {"apiVersion": DEVICE.gvk.api_version, "kind": "CiscoDevice", "metadata": metadata, "spec": spec}


def _build_live_state(backups: Path) -> LiveState:
    _, *rows = (backups / "cables.csv").read_text().replace(",Te", ",TenGigabitEthernet").splitlines()
    ends = group_ends([tuple(row.split(",")) for row in rows])
    samples = {
        name: read_sample({**_build_device(name), "status": build_status(name, number, ends[name])})
        for number, name in enumerate(ends)
    }
    return LiveState(samples={_NAMESPACE: samples})


def _time_check(request: PullCheckRequest, cache: str) -> tuple[float, PullReport]:
    # On a busy machine, the usual deadline would end a check that needs far less CPU.
    sandbox = replace(
        build_pull_sandbox(SchedulingOptions()), deadline_s=900.0, get_resolve_cache=lambda _source: cache
    )
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    result = asyncio.run(sandbox.check(request))
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, result
