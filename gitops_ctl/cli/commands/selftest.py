"""`gitops-ctl selftest`: check on one device that it behaves as gitops-ctl assumes."""

import asyncio
import shutil
import sys
import textwrap
from collections.abc import Coroutine, Iterator, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from itertools import groupby
from pathlib import Path
from typing import Any, Final

import click

from gitops_ctl.cli.nac.device_access import split_jump_host
from gitops_ctl.cli.onboard.access import login_options, prepare_access, require_usable_access
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, confirm, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.devices.access.config_text.backups import read_backups
from gitops_ctl.devices.access.config_text.fetching import build_command_endpoint
from gitops_ctl.devices.access.config_text.saved import SavedConfiguration
from gitops_ctl.devices.access.credentials import NETCONF_PORT, Login, SshEndpoint
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.shell import SshShell
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.onboarding.host_keys import KnownHosts
from gitops_ctl.devices.onboarding.lists.model import build_device
from gitops_ctl.devices.onboarding.model import AccessOptions, OnboardedDevice
from gitops_ctl.devices.recording.recorder import DeviceRecorder
from gitops_ctl.devices.selftest.device import DeviceUnderTest
from gitops_ctl.devices.selftest.model import (
    ALL_WRITES,
    AVAILABLE,
    CUT_SHOWS,
    LOGIN,
    READS,
    SAVE,
    TABLES,
    TEXT_ONLY,
    SelftestReport,
    SelftestResult,
    SelftestVerdict,
)
from gitops_ctl.devices.selftest.reads import check_reads, describe_error
from gitops_ctl.devices.selftest.run import check_writes, describe_writes, plan_writes, restore_device
from gitops_ctl.devices.selftest.tables import list_tables
from gitops_ctl.devices.selftest.text import check_text
from gitops_ctl.devices.selftest.trials import SelftestTimers
from gitops_ctl.devices.selftest.upgrade import check_upgrade
from gitops_ctl.kube.telemetry.logs import configure_logs

_WORDS: Final = {
    SelftestVerdict.HOLDS: "holds",
    SelftestVerdict.DIFFERS: "differs",
    SelftestVerdict.FAILS: "FAILS",
    SelftestVerdict.NOT_TRIED: "not tried",
}
_MIN_DETAIL_WIDTH: Final = 24
_GAPS_AND_RESULT: Final = 15
_MAX_UNTRIED_ROWS: Final = 5
TIMERS: Final = SelftestTimers()


@dataclass(frozen=True, slots=True)
class _Request:
    """The options of `selftest` that select its checks, and its login."""

    driver: str
    write: bool
    allow_unconfirmed_writes: bool
    tables: bool
    cut: bool
    save: bool
    only: tuple[str, ...]
    backup: SavedConfiguration | None
    access: AccessOptions


@click.command()
@click.argument("address", metavar="HOST[:PORT]")
@click.option("--port", type=click.IntRange(1, 65535), help=f"NETCONF port. Default: {NETCONF_PORT}.")
@login_options
@click.option("--driver", default="", help="The driver of the device. Default: XE or XR, as its hello shows.")
@click.option("--write", is_flag=True, help="Also try the transaction, on one unused loopback. It asks first.")
@click.option("--allow-unconfirmed-writes", is_flag=True, help="Write even if the device has no rollback timer.")
@click.option("--save", is_flag=True, help="With --write: also try a save to startup, if nothing was unsaved before.")
@click.option("--tables", is_flag=True, help="With --write, for a lab device only: also try the mapping tables.")
@click.option("--cut", is_flag=True, help="With --write, for a lab device only: close NETCONF until the timer ends.")
@click.option("--only", multiple=True, metavar="KEY", help="With --tables: try this top-level key. Repeatable.")
@click.option(
    "--backup",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    callback=lambda _context, _option, file: file and read_backups(file).backups[0].configuration,
    help="Compare NETCONF with this saved `show running-config`, instead of running that command.",
)
@click.option(
    "--record",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Write the results and the device's replies to this file, anonymized. Nothing is sent.",
)
@click.option(
    "-y",
    "--yes",
    "confirmed",
    is_flag=True,
    help="Do not ask, except about a new host key.",
)
@output_option
@group_options("request", _Request)
def selftest(*, address: str, port: int | None, record: Path | None, output: OutputFormat, request: _Request) -> int:
    """Try on one device what gitops-ctl assumes of it. This needs no repository and no cluster.

    By default it only reads. With --write, it tries the locks, the rollback timer and the worker's transaction on a
    loopback that is shut down and has no address. It ends with the configuration that it found, and saves that
    only with --save.

    Exit code: 0 if no assumption fails, 1 if one does or if --write, --save, --tables or --cut could not start.
    """
    require_usable_access(request.access)
    _check_request(request)
    configure_logs(json_lines=False, level="warning")
    recorder = DeviceRecorder(record) if record else None
    endpoint, failure = _prepare_endpoint(address, port, request.access)
    device = DeviceUnderTest(NetconfClient(), endpoint, clock=SystemClock())
    report = device.report
    try:
        if failure:
            report.add(LOGIN, SelftestVerdict.FAILS, failure)
            report.skip_after((*READS, *ALL_WRITES), LOGIN)
        else:
            with recorder.listen() if recorder else nullcontext(), asyncio.Runner() as runner:
                runner.get_loop().set_default_executor(ThreadPool())
                _run_checks(runner, device, request)
    finally:
        _write_report(report, output)
        if recorder is not None:
            results = report.omit_text_lines().to_json()
            public = report.list_public_texts()
            write = recorder.write(device, endpoint, driver=report.driver, results=results, public_texts=public)
            echo(*run_loop(write), err=True)
    first_rows = ((AVAILABLE, request.write), (TABLES, request.tables), (CUT_SHOWS, request.cut), (SAVE, request.save))
    asked = [item for item, is_asked in first_rows if is_asked]
    has_started = all(report.get_verdict(item) is not SelftestVerdict.NOT_TRIED for item in asked)
    return 0 if has_started and not report.count(SelftestVerdict.FAILS) else 1


def _check_request(request: _Request) -> None:
    for name, needed in (
        ("tables", "write"),
        ("cut", "write"),
        ("save", "write"),
        ("only", "tables"),
        ("allow_unconfirmed_writes", "write"),
    ):
        if getattr(request, name) and not getattr(request, needed):
            raise click.UsageError(f"--{name} needs --{needed}".replace("_", "-"))
    if request.write and not request.access.confirmed and not sys.stdin.isatty():
        raise click.UsageError("--write needs --yes, since there is no terminal to ask on")
    if request.driver:
        load_driver(request.driver)


def _run_checks(runner: asyncio.Runner, device: DeviceUnderTest, request: _Request) -> None:
    """Run the read checks and, with --write and a confirmation, the write checks.

    The device is restored afterwards, also after a first Ctrl-C.
    """

    def run(step: Coroutine[Any, Any, None]) -> None:
        with open_progress(sys.stderr) as device.progress:
            runner.run(step)

    is_allowed = request.allow_unconfirmed_writes
    run(check_reads(device, driver=request.driver.upper(), allows_unconfirmed=is_allowed))
    command_line = build_command_endpoint(device.endpoint, KnownHosts(request.access.known_hosts).find_optional)
    run(check_text(device, request.backup or command_line))
    run(check_upgrade(device, SshShell(command_line)))
    if not request.write:
        device.report.skip(ALL_WRITES, "it needs --write")
        return
    if (writer := plan_writes(device, TIMERS, allows_unconfirmed=is_allowed)) is None:
        return
    offered = list_tables(writer.guide) if request.tables else []
    if unknown := [key for key in request.only if key not in offered]:
        message = f"{unknown[0]} is not tried on this device; choose from: {', '.join(offered)}"
        raise click.BadParameter(message, param_hint="--only")
    tables = list(dict.fromkeys(request.only)) or offered
    if request.tables and not tables:
        device.report.skip((TABLES,), "the driver names no tables to try")
    echo("", *describe_writes(writer, tables, cuts=request.cut, saves=request.save), "", err=True)
    if not request.access.confirmed:
        confirm("Is this a lab device, and go on?" if tables or request.cut else "Go on?", hint="pass --yes", err=True)
    try:
        run(check_writes(writer, tables, cuts=request.cut, saves=request.save))
    except KeyboardInterrupt:
        echo("restoring the device; after another Ctrl-C, its timer or the next run does that", err=True)
        raise
    finally:
        run(restore_device(writer))


def _prepare_endpoint(address: str, port: int | None, access: AccessOptions) -> tuple[SshEndpoint, str]:
    """Get the host key and the login as `onboard` does, and return the endpoint and why the device was not reached.

    The reason is "" if it was reached.

    Raises:
        GitopsError: an option is wrong, or a host key is not trusted. That is no result of the test.
    """
    listed = build_device("", address, "HOST", port=str(port or ""))
    device = OnboardedDevice(replace(listed, name=listed.host, port=listed.port or NETCONF_PORT))
    try:
        prepare_access([device], access, {})
    except GitopsError as error:  # the jump host failed; a device's failure is in `device.error`
        if error.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED:
            return _build_unreached_endpoint(device, access), f"{error.message}; {error.hint}"
        if error.code in (ErrorCode.NETCONF_UNAVAILABLE, ErrorCode.SSH_SHA1_REQUIRED):
            return _build_unreached_endpoint(device, access), f"the jump host cannot be used: {error.message}"
        raise
    if device.error is None:
        assert device.endpoint is not None
        return device.endpoint, ""
    if device.error.code is ErrorCode.HOST_KEYS_INVALID:
        raise device.error
    return _build_unreached_endpoint(device, access), describe_error(device.error)


def _build_unreached_endpoint(device: OnboardedDevice, access: AccessOptions) -> SshEndpoint:
    """Return an endpoint without keys or passwords, from which a recording learns the host and user names to hide."""
    jump_host = None
    if access.jump_host:
        user, address, port = split_jump_host(access.jump_host)
        jump_host = SshEndpoint(address, address, port, (), Login(user))
    host = device.listed.host
    return SshEndpoint(host, host, device.port, (), Login(access.username), jump_host=jump_host)


def _fold_untried(results: Sequence[SelftestResult]) -> Iterator[tuple[str, SelftestResult]]:
    """Yield the title and the result of each table row.

    A long run of checks that were not tried becomes one row, so that a failure stays in view.
    """
    for (verdict, _), group in groupby(results, key=lambda result: (result.verdict, result.seen)):
        alike = list(group)
        if verdict is SelftestVerdict.NOT_TRIED and len(alike) > _MAX_UNTRIED_ROWS:
            yield f"{len(alike)} more; -o wide lists them", alike[0]
        else:
            yield from ((result.assumption.text, result) for result in alike)


def _describe_text_only(report: SelftestReport) -> list[str]:
    result = report.results.get(TEXT_ONLY.id)
    if result is None or not result.items:
        return []
    return ["", "Only in the text, because NETCONF hides it:", *(f"  {line}" for line in result.items)]


def _write_report(report: SelftestReport, form: OutputFormat) -> None:
    """Print the self-test's results in the format `form`. On a terminal, the default table wraps long details."""
    results = report.list_results()
    used = max(len(result.assumption.text) for result in results) + _GAPS_AND_RESULT
    is_fitted = form is OutputFormat.TABLE and sys.stdout.isatty()
    width = max(shutil.get_terminal_size().columns - used, _MIN_DETAIL_WIDTH)
    rows = []
    titled = (
        _fold_untried(results) if form is OutputFormat.TABLE else ((item.assumption.text, item) for item in results)
    )
    for title, result in titled:
        detail = f"{result.seen} => {result.meaning}" if result.meaning else result.seen
        first, *rest = textwrap.wrap(detail, width) if is_fitted and detail else [detail]
        rows += [(result.assumption.id, title, _WORDS[result.verdict], first), *(("", "", "", line) for line in rest)]
    first_column = 0 if form is OutputFormat.WIDE else 1
    table = Table(("ID", "ASSUMPTION", "RESULT", "DETAIL")[first_column:], tuple(row[first_column:] for row in rows))
    failed = tuple(result.assumption.id for result in results if result.verdict is SelftestVerdict.FAILS)
    form = OutputFormat.WIDE if form.is_table else form
    write_result(CommandResult("Selftest", report.to_json(), table, failed), form=form)
    if form.is_table:
        echo(
            *_describe_text_only(report),
            "",
            ", ".join(f"{word.lower()}: {report.count(verdict)}" for verdict, word in _WORDS.items()),
        )
