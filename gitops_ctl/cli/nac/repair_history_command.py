"""`gitops-ctl nac repair-history`: checks the configuration history, and repairs what is damaged."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.installation import guess_system
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.history.repair import LOST_DIRECTORY, RepairPlan, apply_repair, plan_repair
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.server.owner import act_as_owner
from gitops_ctl.server.state import SystemDirectory, find_system

_EXIT_DAMAGED: Final = 2
_DIRECTORY: Final = click.Path(exists=True, file_okay=False, path_type=Path)


@click.command("repair-history")
@click.option(
    "--directory", "system", type=_DIRECTORY, help="State directory. Default: that of `up`, or of the server."
)
@click.option("--history", "location", type=_DIRECTORY, help="The history.git on a worker's volume, as in its Pod.")
@click.option("--dry-run", is_flag=True, help="Only check, and list what a repair would do.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask.")
def command(system: Path | None, location: Path | None, dry_run: bool, yes: bool) -> int:
    """Check every entry of the configuration history, and repair what is damaged.

    Each entry that can be read is kept. Damaged files and the remains of other entries go to the directory lost+found
    of the history. Run it on the machine of the network worker, which may keep running. No device is contacted.

    Exit code: 0 if the history is intact or was repaired, 2 if --dry-run found damage, 1 on error.
    """
    if system and location:
        raise click.UsageError("give --directory or --history, not both")

    is_damaged = False
    home, repositories = _find_repositories(system, location)
    for repository in repositories:
        with act_as_owner(home):
            plan = plan_repair(repository)
        echo(*_describe_plan(repository.path, plan))
        if dry_run:
            is_damaged |= not plan.is_empty
            continue

        if not plan.is_empty and not yes:
            confirm("Repair it?", hint="in a script, pass --yes")
        with act_as_owner(home):
            apply_repair(repository, plan)
        if not plan.is_empty:
            echo("The history is repaired.")
    return _EXIT_DAMAGED if is_damaged else 0


def _find_repositories(system: Path | None, location: Path | None) -> tuple[Path, list[HistoryRepository]]:
    """Return the directory whose owner writes the histories, and those; raises Refused if there is none."""
    if location is not None:
        candidates = {location: [location]}
    else:
        systems = [SystemDirectory(system)] if system else [guess_system(Path(), None), find_system()]
        candidates = {item.path: item.list_histories() for item in systems if os.access(item.path, os.R_OK)}

    for home, paths in candidates.items():
        repositories = [item for item in map(HistoryRepository, paths) if item.is_of_worker]
        if repositories and os.geteuid() in (0, home.stat().st_uid):
            return home, repositories
    hint = "run this on the worker's machine: on a server with sudo, and in its Pod with --history"
    raise Refused("no history of a network worker is here that you may write", code=ErrorCode.USAGE, hint=hint)


def _describe_plan(path: Path, plan: RepairPlan) -> Iterator[str]:
    if plan.is_empty:
        yield f"{path} is intact. Devices checked: {plan.device_count}."
        return

    yield f"{path} is damaged. Devices checked: {plan.device_count}. The repair will:"
    for branch in plan.branches:
        yield f"  write the branch of {branch.device} again, with the {len(branch.kept)} entries that can be read"
        for commit_id in branch.unreadable:
            yield f"    without {commit_id[:12]}, whose time and cause cannot be read; more may be missing before it"
        for entry in (commit.to_entry() for commit in branch.lost):
            yield f"    without {entry.id[:12]} of {to_rfc3339(entry.at)} ({entry.describe()}), whose XML cannot be read"
        if branch.lost or branch.unreadable:
            yield "    and with new ids for the later entries"
    for file in plan.damaged_files:
        yield f"  move {file.relative_to(path)} to {LOST_DIRECTORY}, unless it can be written again"
    for object_id in plan.remains:
        yield f"  save a part of a lost entry as {LOST_DIRECTORY}/{object_id}.txt"
