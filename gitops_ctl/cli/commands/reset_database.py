"""`gitops-ctl server reset-database`: replace a damaged database with an empty one, for a restore."""

import sys
from pathlib import Path

import click

from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.server.backup_schedule import read_last_backup
from gitops_ctl.server.cluster.damage import choose_place_aside, find_damage, format_restore_command, set_aside
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.owner import act_as_owner
from gitops_ctl.server.service.installation import require_root
from gitops_ctl.server.service.systemd import SERVICE, run_command
from gitops_ctl.server.state import SystemDirectory, find_system
from gitops_ctl.server.system import bring_up, take_down


@click.command("reset-database")
@click.option(
    "--directory",
    type=click.Path(file_okay=False, readable=False, path_type=Path),
    help="State directory. Default: that of the server, or else that of `up`.",
)
@click.option("--force", is_flag=True, help="Also if no damage was found.")
@click.option("--dry-run", is_flag=True, help="Show all that would be done; change nothing.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
def reset_database(*, directory: Path | None, force: bool, dry_run: bool, yes: bool) -> None:
    """Set a damaged database aside, and start with an empty one, into which you can restore a backup.

    It works for a server and for `up`. Nothing is deleted, and no device is changed. The history of configurations, the
    options and the certificates stay in place.
    """
    system = SystemDirectory(directory.absolute()) if directory else find_system()
    damage = _require_damage(system, force=force)
    options = SystemOptions.load(system)
    place = choose_place_aside(system, SystemClock().wall())
    last = read_last_backup(system)
    echo(
        f"{system.path}: {damage or 'no damage was found'}",
        f"The last complete backup is of {to_rfc3339(last.created)}." if last else "No backup is known here.",
        "This will:",
        "  - stop the system",
        f"  - move what is left of the database to {place}",
        "  - start the system with an empty database: until a restore, it has no devices, logins or people",
    )
    if dry_run:
        return
    if not yes:
        confirm("Go on?", hint="in a script, pass --yes")

    _replace_database(system, options, place)
    echo("The system runs with an empty database.", "", "next:", f"  {format_restore_command(system)}")


def _require_damage(system: SystemDirectory, *, force: bool) -> str:
    if system.is_server:
        require_root()
    if not system.is_ours() or not system.ports():
        hint = "pass the same --directory as to `gitops-ctl up`"
        raise Refused(
            "no database has run in this directory", code=ErrorCode.USAGE, subject=str(system.path), hint=hint
        )
    if not (damage := find_damage(system)) and not force:
        hint = "see `gitops-ctl doctor`; to go back to a backup anyway, pass --force"
        raise Refused("no damage of the database was found", code=ErrorCode.USAGE, subject=str(system.path), hint=hint)
    return damage


def _replace_database(system: SystemDirectory, options: SystemOptions, place: Path) -> None:
    if system.is_server:
        run_command("systemctl", "stop", SERVICE)
        with act_as_owner(system.path):
            set_aside(system, place)
        run_command("systemctl", "start", SERVICE)
        return

    run_loop(take_down(system, purge=False))
    set_aside(system, place)
    with open_progress(sys.stderr) as progress:
        run_loop(bring_up(options.build_request(system.path), progress=progress, clock=SystemClock()))
