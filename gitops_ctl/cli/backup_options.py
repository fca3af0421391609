"""The options of `server install` for scheduled backups."""

import os
from collections.abc import Callable
from dataclasses import asdict, dataclass
from pathlib import Path

import click
import msgspec

from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.server.backup_schedule import DEFAULT_DIRECTORY, DEFAULT_HOURS, DEFAULT_MIB, BackupSchedule
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.archive import parse_recipients, read_key_file


@dataclass(frozen=True, slots=True)
class BackupFlags:
    """The `--backup-*` options, named as in `BackupSchedule`. One that is not given is None or empty."""

    recipients: tuple[str, ...]
    directory: str | None
    every_hours: int | None
    max_mib: int | None


def _read_recipients(_context: click.Context, _option: click.Parameter, values: tuple[str, ...]) -> tuple[str, ...]:
    keys = []
    for value in values:
        text = read_key_file(Path(value)).decode(errors="replace") if os.path.isfile(value) else value
        lines = [line.strip() for line in text.splitlines()]
        if not parse_recipients(lines, subject="--backup-recipient"):
            raise click.BadParameter("no public key is given; create one with `age-keygen`")
        keys += [line for line in lines if line and not line.startswith("#")]
    return tuple(keys)


def backup_options[T](function: Callable[..., T]) -> Callable[..., T]:
    """Add the options for scheduled backups, which the command receives as `backup` and `no_backup`."""
    function = group_options("backup", BackupFlags, prefix="backup_")(function)
    for option in (
        click.option("--no-backup", is_flag=True, help="End the scheduled backups. Their files are kept."),
        click.option(
            "--backup-max-mib",
            type=click.IntRange(min=1),
            metavar="MIB",
            help=f"The space for all scheduled backups. The oldest are deleted. Default: {DEFAULT_MIB}.",
        ),
        click.option(
            "--backup-every-hours",
            type=click.IntRange(1, 168),
            metavar="HOURS",
            help=f"The time between two backups. Default: {DEFAULT_HOURS}.",
        ),
        click.option(
            "--backup-directory",
            type=click.Path(file_okay=False, readable=False, resolve_path=True),
            help=f"Where they are written. Default: {DEFAULT_DIRECTORY}.",
        ),
        click.option(
            "--backup-recipient",
            "backup_recipients",
            metavar="KEY|FILE",
            multiple=True,
            callback=_read_recipients,
            help="Back up on a schedule, encrypted for this age or SSH public key. Repeatable.",
        ),
    ):
        function = option(function)
    return function


def choose_schedule(
    flags: BackupFlags, system: SystemDirectory, *, no_backup: bool, reset: bool
) -> BackupSchedule | None:
    """Return the system's schedule as the options change it, or None for no backups."""
    changes = {name: value for name, value in asdict(flags).items() if value}
    if no_backup:
        if changes:
            raise click.UsageError("--no-backup contradicts the other options for backups")
        return None

    earlier = None if reset else BackupSchedule.load(system)
    if not changes:
        return earlier

    now = SystemClock().wall().replace(microsecond=0)
    if earlier is not None:
        return msgspec.structs.replace(earlier, since=now, **changes)
    if "recipients" not in changes:
        raise click.UsageError("scheduled backups need --backup-recipient, the public key to encrypt them for")
    return BackupSchedule(since=now, **changes)
