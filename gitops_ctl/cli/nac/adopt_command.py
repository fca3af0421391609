"""`gitops-ctl nac adopt`."""

from pathlib import Path
from typing import Any

import click

from gitops_ctl.cli.nac.history_edit import DeviceData, edit_options
from gitops_ctl.cli.nac.history_source import open_history
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.timestamps import to_rfc3339


@click.command("adopt")
@edit_options
@click.option("--change", "when", metavar="WHEN", help="The entry, as in `nac history`. Default: the last by hand.")
def command(when: str | None, project: Path | None, dry_run: bool, **source: Any) -> None:
    """Edit the data of a device so that it includes a change that was made by hand. Nothing is committed or sent.

    The change is taken from the history, so it can be adopted after it was repaired as drift. Only the device's own
    configuration is edited, not groups or templates. What cannot be adopted so is listed.

    Exit code: 0 if everything is adopted, 1 if something is left out.
    """
    with open_history(**source) as history:
        name, by_hand = history.device.name, (entry for entry in history.entries if entry.is_outside_change)
        entry = history.select(when, now=SystemClock().wall()) if when else next(by_hand, None)
        if entry is None or (previous := history.find_previous(entry)) is None:
            message = "the first entry is no change" if entry else f"the history of {name} has no change by hand"
            raise NotFound(message, hint=f"`gitops-ctl nac history {name}` lists the entries")
        data = DeviceData(name, directory=source["directory"], project=project)
        edit = data.create_editor(history.read_state(entry)).plan_adoption(history.read_state(previous))
        echo(f"{name} at {to_rfc3339(entry.at)} ({entry.id[:12]}, {entry.describe()}):")
    data.apply(edit, dry_run=dry_run)
