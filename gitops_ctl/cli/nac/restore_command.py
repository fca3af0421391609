"""`gitops-ctl nac restore`: edits the data of a device back to a state from its history."""

from pathlib import Path

import click

from gitops_ctl.cli.nac.history_edit import DeviceData, edit_options
from gitops_ctl.cli.nac.history_source import HistorySource, open_history
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.timestamps import to_rfc3339


@click.command("restore")
@click.argument("device")
@edit_options
@click.option("--to", "when", metavar="WHEN", required=True, help="An id, a time or an age, as in `nac history`.")
def command(*, device: str, when: str, project: Path | None, dry_run: bool, source: HistorySource) -> None:
    """Edit the data of a device so that it describes an earlier state. Nothing is committed or sent.

    Only the device's own configuration is edited, not groups or templates. What cannot be restored so is listed.

    Exit code: 0 if everything is restored, 1 if something is left out.
    """
    with open_history(device, source) as history:
        entry = history.select(when, now=SystemClock().wall())
        data = DeviceData(history.device.name, directory=source.directory, project=project)
        edit = data.create_editor(history.read_state(entry)).plan_restore(history.read_state(history.entries[0]))
        echo(f"{history.device.name} as of {to_rfc3339(entry.at)} ({entry.id[:12]}, {entry.describe()}):")
    data.apply(edit, dry_run=dry_run)
