"""Run the checks of `gitops-ctl doctor`, and print what they find."""

import os
import shutil
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.object_names import validate_namespace
from gitops_ctl.cli.commands.transcript import fetch_transcript
from gitops_ctl.cli.connection import ClusterTarget, connect, run_async
from gitops_ctl.cli.database_watch import watch_database
from gitops_ctl.cli.installation import choose_system, installation_options, load_installation
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.libraries import list_missing_libraries
from gitops_ctl.core.system.ports import LOOPBACK, format_url
from gitops_ctl.devices.recording.file import require_writable
from gitops_ctl.server import health
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.state import SystemDirectory, find_system
from gitops_ctl.workflows.doctor.bundle import SupportBundle
from gitops_ctl.workflows.doctor.check import CheckOutcome, DoctorFinding
from gitops_ctl.workflows.doctor.cluster import Findings, check_cluster

_PROGRAMS: Final = {"git": "install Git", "ssh-keygen": "install the OpenSSH client, unless you sign with OpenPGP"}
_SHOWN_PER_FIX: Final = 5
_NAME_WIDTH: Final = 14


@click.command()
@click.option("-n", "--namespace", default="", help="Check the sources and devices of this namespace only.")
@click.option(
    "--bundle",
    "bundle_file",
    type=click.Path(path_type=Path),
    metavar="FILE",
    help="Also write the statuses, Events, transcripts and recent logs to a file for a bug report, without secrets and names.",
)
@installation_options
@output_option
def doctor(
    *,
    system: Path | None,
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
    bundle_file: Path | None,
    output: OutputFormat,
) -> int:
    """Check an installation, on a server or in a cluster, and name the fix of each problem.

    It changes nothing and contacts no device. Some checks need an administrator's permissions. In a checkout, it
    also compares the settings of a connected forge with the trust policy.

    Exit code: 0 if every check ran and found at most warnings, 1 otherwise.
    """
    target = ClusterTarget(kubeconfig, context, validate_namespace(namespace))
    bundle = None
    if bundle_file is not None:
        require_writable(bundle_file)
        bundle = SupportBundle()

    report = _DoctorReport(output)
    run_async(_run_checks(system, target, bundle, report))
    findings = report.findings
    _write_findings(findings, form=output)

    if bundle is not None and bundle_file is not None:
        echo("", *bundle.write(bundle_file, _list_checks(findings)), err=True)
    return (
        0 if all(_get_outcome(found) in (CheckOutcome.OK, CheckOutcome.WARNING) for found in findings.values()) else 1
    )


class _DoctorReport:
    """Collects the findings by check. For a table, it prints the row of each check at once."""

    def __init__(self, form: OutputFormat) -> None:
        self.findings: dict[str, Sequence[DoctorFinding]] = {}
        self._form = form

    def add(self, name: str, found: Sequence[DoctorFinding]) -> None:
        if not self.findings:
            self._print_row("CHECK", "OUTCOME")
        self.findings[name] = [*self.findings.get(name, ()), *found]
        self._print_row(name, _get_outcome(self.findings[name]))

    def _print_row(self, name: str, outcome: str) -> None:
        if self._form.is_table:
            echo(f"{name:<{_NAME_WIDTH}} {outcome}")


async def _run_checks(
    path: Path | None, target: ClusterTarget, bundle: SupportBundle | None, report: _DoctorReport
) -> None:
    system = choose_system(path, target)
    report.add("programs", [*_check_programs(), *_check_libraries()])
    try:
        # This machine comes first: its checks need no database, and say why that is down.
        if system is not None:
            await _check_system(system, report)
        config = await load_installation(path, target.kubeconfig, target.context)
        if system is None and (system := _find_system_at(config.host)):
            await _check_system(system, report)

        async with connect(config) as client, watch_database(client, namespace=target.namespace):
            await check_cluster(
                client,
                namespace=target.namespace,
                is_local=system is not None,
                format_local_command=system.format_command if system and not system.is_server else None,
                on_result=report.add,
            )
            if bundle is not None:
                await bundle.read_cluster(client, target.namespace, fetch_transcript)
    except GitopsError as error:
        report.add("kubernetes", [DoctorFinding.from_error(error)])
        if bundle is not None:
            bundle.gaps.append(f"all that the cluster has: {error.message}")

    if bundle is not None and system is not None:
        bundle.read_local_logs(system.logs)


def _check_programs() -> list[DoctorFinding]:
    return [
        DoctorFinding(name, "it is not on the PATH, so you cannot sign commits here", fix, CheckOutcome.WARNING)
        for name, fix in _PROGRAMS.items()
        if shutil.which(name) is None
    ]


def _check_libraries() -> list[DoctorFinding]:
    return [
        DoctorFinding(
            library.package,
            f"it is not installed for this command's Python, so these do not run here: {library.features}",
            ErrorCode.LIBRARY_MISSING.fix,
            CheckOutcome.WARNING,
        )
        for library in list_missing_libraries()
    ]


def _find_system_at(url: str) -> SystemDirectory | None:
    """Return the local system whose API server has this URL, or None.

    A server is also found while it is stopped, and by the names in the kubeconfigs that it gave out.
    """
    system = find_system()
    if not os.access(system.path, os.R_OK):
        return None
    urls = [state.url] if (state := system.state()) else []
    if system.is_server:
        options = SystemOptions.load(system)
        urls += [format_url(host, options.port) for host in (LOOPBACK, options.address, *options.names)]
    return system if url in urls else None


async def _check_system(system: SystemDirectory, report: _DoctorReport) -> None:
    """Run the checks of a system on this machine.

    Raises:
        BlockedError: CLUSTER_UNREACHABLE, after the last check, if the checks of the cluster would wait in vain.
    """
    is_blocked = False
    async for name, problems in health.run_checks(system, clock=SystemClock()):
        report.add(name, [_build_finding(problem) for problem in problems])
        is_blocked |= any(problem.blocks_cluster for problem in problems)

    if is_blocked:
        raise BlockedError(
            "the API server or its database is down, so no source or device was checked",
            code=ErrorCode.CLUSTER_UNREACHABLE,
            hint="mend what the checks `processes` and `store` found, and check again",
        )


def _build_finding(problem: health.SystemProblem) -> DoctorFinding:
    outcome = CheckOutcome.PROBLEM if problem.is_error else CheckOutcome.WARNING
    return DoctorFinding("", problem.message, problem.fix, outcome)


def _get_outcome(findings: Sequence[DoctorFinding]) -> CheckOutcome:
    return max((finding.outcome for finding in findings), key=list(CheckOutcome).index, default=CheckOutcome.OK)


def _list_checks(findings: Findings) -> list[JsonObject]:
    return [
        {"name": name, "outcome": _get_outcome(found).value, "findings": [_to_json(item) for item in found]}
        for name, found in findings.items()
    ]


def _write_findings(findings: Findings, *, form: OutputFormat) -> None:
    """Print the messages and fixes below the table, or else the whole result."""
    if not form.is_table:
        failed = tuple(name for name, found in findings.items() if found)
        write_result(CommandResult("Doctor", {"checks": _list_checks(findings)}, Table((), ()), failed), form=form)
        return

    for name, found in findings.items():
        for fix in dict.fromkeys(finding.fix for finding in found):
            same = [finding for finding in found if finding.fix == fix]
            shown = same if form is OutputFormat.WIDE else same[:_SHOWN_PER_FIX]
            echo("", *(": ".join(filter(None, (name, item.subject, item.message))) for item in shown))
            if len(shown) < len(same):
                echo(f"  and {len(same) - len(shown)} more; `-o wide` lists all")
            echo(*f"  fix: {fix}".split("\n"))  # a key to paste has lines of its own


def _to_json(finding: DoctorFinding) -> JsonObject:
    return {**asdict(finding), "outcome": finding.outcome.value}
