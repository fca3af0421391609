"""`gitops-ctl try`: say who would lose the network by a change, from a folder of backups."""

import sys
from pathlib import Path
from typing import BinaryIO, Final

import click

from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.cli.ticket_text import read_ticket_text
from gitops_ctl.cli.trial.report import TrialReport
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import read_ticket
from gitops_ctl.workflows.trial.changes import apply_to_switches
from gitops_ctl.workflows.trial.reading import FolderReader
from gitops_ctl.workflows.trial.verdict import check_site, judge_changes, judge_folder, read_site

EXAMPLE_FOLDER: Final = Path(__file__).parent / "example"
_EXIT_INCOMPLETE: Final = 1
_EXIT_HELD: Final = 2
_PROGRESS_INTERVAL_S: Final = 2


def _find_folder(_context: click.Context, _parameter: click.Parameter, path: Path) -> Path:
    if path.exists():
        return path
    if str(path) == EXAMPLE_FOLDER.name:
        return EXAMPLE_FOLDER
    raise click.BadParameter(f"{path} does not exist; name a folder of backups, or `example`")


@click.command("try")
@click.argument("folder", type=click.Path(path_type=Path), callback=_find_folder)
@click.argument("switches", required=False)
@click.argument("lines", nargs=-1)
@click.option("-f", "--file", type=click.File("rb"), help="Read the commands from this file.")
@click.option(
    "--after",
    type=click.Path(exists=True, path_type=Path),
    help="A second folder, with the configurations after the change. It may have only those that change.",
)
@output_option
def try_change(
    *,
    folder: Path,
    switches: str | None,
    lines: tuple[str, ...],
    file: BinaryIO | None,
    after: Path | None,
    output: OutputFormat,
) -> int:
    """Say who would lose the network by a change, from a folder of backups. It contacts and changes nothing.

    FOLDER has the `show running-config` of each switch, and the cables: the output of `show cdp neighbors detail`, or
    a sheet in CSV or Excel. The output of `show ip route`, `show ip ospf neighbor` and `show ip eigrp neighbors` tells
    what a firewall announces. `example` names a small campus that comes with gitops-ctl.

    SWITCHES has names with commas; `global` stands for all. Each of LINES is one IOS command. Without any, they are
    read from --file or stdin. --after takes the change from a second folder instead. Without a change, it checks the
    folder for mistakes between devices.

    The exit code is 2 for all that the controller would hold, such as an outage or a lockout. Otherwise it is 1 for an
    error, if a backup or a sheet is too large or damaged, or if a backup is cut off and the change can disturb traffic.
    """
    if after and (switches or file):
        raise click.UsageError("give a switch with its commands, or --after, not both")
    if file and not switches:
        raise click.UsageError("name the switch that gets the commands, as in: try FOLDER dist-1 -f ticket.txt")
    commands = read_ticket(read_ticket_text(lines, file)) if switches else []

    # A progress bar would start a thread, and a process with threads cannot fork to use all cores.
    reader = FolderReader(LineProgress(sys.stderr, interval_s=_PROGRESS_INTERVAL_S))
    first = reader.read(folder)
    if after:
        verdict = judge_folder(first, reader.read(after))
    elif switches:
        site = read_site(first)
        targets = [name.strip() for name in switches.split(",")]
        source = file.name if file and file.name != "<stdin>" else "ticket"
        verdict = judge_changes(site, apply_to_switches(first, targets, commands, source=source))
    else:
        verdict = check_site(read_site(first))

    report = TrialReport(verdict, is_wide=output is OutputFormat.WIDE)
    if output.is_table:
        echo(*report.describe())
    else:
        victims = dict.fromkeys((*(item.device for item in verdict.held), *verdict.obstacles))
        write_result(CommandResult("Trial", report.to_json(), Table((), ()), tuple(victims)), form=output)
    if verdict.is_held:
        return _EXIT_HELD
    return _EXIT_INCOMPLETE if verdict.is_incomplete else 0
