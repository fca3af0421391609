"""`gitops-ctl ticket`: edit the Network as Code data with IOS commands."""

from pathlib import Path
from typing import BinaryIO

import click

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.nac.history_edit import ProjectData
from gitops_ctl.cli.nac.options import report_problems, select_device
from gitops_ctl.cli.output import (
    CommandResult,
    OutputFormat,
    Table,
    echo,
    format_device_heading,
    output_option,
    write_result,
)
from gitops_ctl.cli.ticket_text import read_ticket_text
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import read_ticket
from gitops_ctl.devices.yang.data.diff import format_data_changes, format_data_json
from gitops_ctl.workflows.tickets.editing import TicketEdit, TicketPlanner
from gitops_ctl.workflows.tickets.facts import CheckoutFacts
from gitops_ctl.workflows.tickets.sections import select_targets


@click.command()
@click.argument("targets")
@click.argument("lines", nargs=-1)
@click.option("-f", "--file", type=click.File("rb"), help="Read the commands from this file.")
@click.option("--dry-run", is_flag=True, help="Show the difference, and write no file.")
@click.option(
    "--project",
    type=click.Path(exists=True, path_type=Path),
    help="The Network as Code project. Default: the one that the resolved files name.",
)
@output_option
def ticket(
    *,
    targets: str,
    lines: tuple[str, ...],
    file: BinaryIO | None,
    dry_run: bool,
    project: Path | None,
    output: OutputFormat,
) -> None:
    """Apply IOS XE commands to the data of some devices, in order and as IOS would. Nothing is committed or sent.

    TARGETS has devices or device groups, with commas; `global` stands for all devices. Each of LINES is one command.
    Without any, they are read from --file or stdin. `gitops-ctl commit` then shows and signs the edit.

    If one line cannot be applied to one device, no file is edited. A password becomes an `!env` reference.
    """
    commands = read_ticket(read_ticket_text(lines, file))
    data = ProjectData("", directory=Path.cwd(), project=project)
    edit = _create_planner(data, [name.strip() for name in targets.split(",")]).plan(commands)

    report_problems(edit.warnings, data.checkout)
    if edit.secrets and file:
        _require_untracked(Path(file.name), data.checkout)
    if output.is_table:
        _print_edit(edit)
        data.write(edit.files, dry_run=dry_run, is_complete=not edit.notes)
    else:
        data.save({} if dry_run else edit.files)
        write_result(CommandResult("TicketEdit", _to_json(edit), Table((), ()), tuple(edit.files)), form=output)


def _require_untracked(file: Path, checkout: Path) -> None:
    """Refuse a ticket with a secret if the next commit would take its file along. Warn if `git add` could."""
    if not file.is_file() or not file.resolve().is_relative_to(checkout):
        return
    if run_git("ls-files", "--", f":(literal){file.resolve()}", directory=checkout):
        raise Refused(
            "this ticket has a secret, and Git tracks its file; nothing was edited",
            code=ErrorCode.PLAIN_SECRET,
            subject=str(file),
            hint="move the file out of the repository, and run this again; if it was committed, rotate the secret",
        )
    echo(f"warning: {file} has a secret; `gitops-ctl commit` leaves it out, but `git add` would not", err=True)


def _create_planner(data: ProjectData, names: list[str]) -> TicketPlanner:
    # Resolving no device reads the files.
    report_problems([problem for problem in data.resolve({}, ()).problems if problem.is_error], data.checkout)
    sections = data.get_sections("iosxe")
    targets = select_targets(names, sections)

    resolved = data.resolve({}, [build_object_name(name) for name in targets.devices])
    report_problems([problem for problem in validate_project(resolved) if problem.is_error], data.checkout)
    for name in targets.devices:
        if name in names or not resolved.devices:
            select_device(resolved, name)
        elif name in resolved.skipped:
            echo(f"note: {name} is left out, since it is not managed: {resolved.skipped[name]}", err=True)
    return TicketPlanner(resolved, targets, sections, data.contents, data.resolve, CheckoutFacts(data.checkout).read)


def _print_edit(edit: TicketEdit) -> None:
    devices_by_lines: dict[tuple[str, ...], list[str]] = {}
    for name, changes in edit.changes.items():
        devices_by_lines.setdefault(tuple(format_data_changes(changes)) or ("no change",), []).append(name)
    for lines, names in devices_by_lines.items():
        echo(*format_device_heading(names), *(f"  {line}" for line in lines))

    for (number, note), devices in edit.notes.items():
        echo(f"note: line {number}: {note} ({format_list(devices, limit=3)})")
    for key, number in edit.secrets.items():
        echo(f"The secret of line {number} is not saved. Store it before you commit: gitops-ctl secret {key}")


def _to_json(edit: TicketEdit) -> JsonObject:
    return {
        "devices": [{"name": name, "data": format_data_json(changes)} for name, changes in edit.changes.items()],
        "files": list(edit.files),
        "notes": [
            {"line": line, "message": note, "devices": list(names)} for (line, note), names in edit.notes.items()
        ],
        "secrets": [{"line": line, "key": key} for key, line in edit.secrets.items()],
    }
