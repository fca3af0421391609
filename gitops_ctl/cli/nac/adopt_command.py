"""`gitops-ctl nac adopt`: writes a change that was made by hand on a device into its data."""

from datetime import datetime
from itertools import takewhile
from pathlib import Path
from typing import TYPE_CHECKING

import click

from gitops_ctl.api.write_holds import parse_pauses
from gitops_ctl.cli.connection import ClusterTarget, is_cluster_named, run_with_client
from gitops_ctl.cli.nac.adopt_missing import adopt_missing
from gitops_ctl.cli.nac.history_edit import AdoptOptions, DeviceData, edit_options, show_edit
from gitops_ctl.cli.nac.history_source import DeviceHistory, HistorySource, open_history, parse_time
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.history.model import HistoryEntry
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.workflows.status.objects import list_visible_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


@click.command("adopt")
@click.argument("device", required=False)
@edit_options
@click.option("--change", "when", metavar="WHEN", help="The entry, as in `nac history`. Default: the last by hand.")
@click.option("--since", metavar="WHEN", help="Also the changes by hand before it, from this time. Default: the pause.")
@click.option("--missing", is_flag=True, help="Add every setting that the data lacks. Without DEVICE: on all devices.")
@click.option("--lists", is_flag=True, help="Take each declared list that has foreign entries as the device has it.")
@click.option("--partial", is_flag=True, help="Edit the files even if something is left out.")
def command(  # noqa: PLR0913 - one parameter per option
    *,
    device: str | None,
    when: str | None,
    since: str | None,
    missing: bool,
    lists: bool,
    partial: bool,
    project: Path | None,
    dry_run: bool,
    source: HistorySource,
) -> None:
    """Edit the data of a device so that it includes a change that was made by hand. Nothing is committed or sent.

    The change is taken from the history, so it can be adopted after it was repaired as drift. If the device is paused,
    all changes by hand since the pause began are taken. No other device gets the change. If the device has an ACL or a
    similar list from a group, it gets its own copy, and the other members keep theirs through a new group.

    What cannot be adopted is listed. No file is edited then, unless you give --partial.

    With --lists, the device is read, and each of its declared lists that has an entry beyond Git is taken as it is.

    With --missing, each device is read, and all that it has and the data lacks is added, such as the commands that got
    a key in a newer gitops-ctl. Declared values stay as they are, and the additions cause no write.

    Exit code: 0 if everything is adopted, 1 if something is left out.
    """
    if missing and lists:
        raise click.UsageError("give --missing or --lists, not both")
    if (missing or lists) and (when or since):
        flag = "--missing" if missing else "--lists"
        raise click.UsageError(f"{flag} takes the present configuration; leave out --change and --since")

    options = AdoptOptions(source, project, dry_run, partial)
    if missing:
        adopt_missing(device, options)
    elif device is None:
        raise click.UsageError("give a DEVICE, or --missing")
    elif lists:
        _adopt_lists(device, options)
    else:
        _adopt_change(device, when, since, options)


def _adopt_lists(device: str, options: AdoptOptions) -> None:
    with open_history(device, options.source, refresh=True) as history:
        # The commit would write an outdated list back to the device.
        history.require_current()
        data = DeviceData(history.device.name, directory=options.source.directory, project=options.project)
        edit = data.create_adopter(history.read_state(history.entries[0])).plan_list_adoption()

    echo(f"{history.device.name}:")
    show_edit(edit)
    data.write_adoption(edit.files, options, is_complete=not edit.left_out)


def _adopt_change(device: str, when: str | None, since: str | None, options: AdoptOptions) -> None:
    source = options.source
    now = SystemClock().wall()
    start = parse_time(since, now) if since else None
    with open_history(device, source, refresh=not when) as history:
        name = history.device.name
        by_hand = (entry for entry in history.entries if entry.is_outside_change)
        last = history.select(when, now=now) if when else next(by_hand, None)
        if last is None or history.find_previous(last) is None:
            message = "the first entry is no change" if last else f"the history of {name} has no change by hand"
            raise NotFound(message, hint=f"`gitops-ctl nac history {name}` lists the entries")
        earlier = _list_changes_before(history, last)
        if earlier and not (start or when):
            start = _find_pause_start(ClusterTarget(source.kubeconfig, source.context, ""), history.device)
        taken = [last, *(entry for entry in earlier if start and entry.at >= start)]
        before = history.entries[history.entries.index(taken[-1]) + 1]
        data = DeviceData(name, directory=source.directory, project=options.project)
        edit = data.create_adopter(history.read_state(last)).plan_adoption(history.read_state(before))
    echo(*(f"{name} at {to_rfc3339(entry.at)} ({entry.id[:12]}, {entry.describe()}):" for entry in reversed(taken)))
    if len(taken) <= len(earlier) and not when:
        all_of_them = f"gitops-ctl nac adopt {name} --since {to_rfc3339(earlier[-1].at)}"
        echo(f"note: there are earlier changes by hand; to adopt them too, run `{all_of_them}`", err=True)
    show_edit(edit)
    data.write_adoption(edit.files, options, is_complete=not edit.left_out)


def _list_changes_before(history: DeviceHistory, last: HistoryEntry) -> list[HistoryEntry]:
    """Return the unbroken run of manual changes in a device's history just before the entry `last`, newest first."""
    return list(takewhile(lambda entry: entry.is_outside_change, history.entries[history.entries.index(last) + 1 :]))


def _find_pause_start(target: ClusterTarget, device: NamespacedName) -> datetime | None:
    async def fetch(client: KubeClient) -> datetime | None:
        pauses = (pause for sync in await list_visible_objects(client, SYNC.path("")) for pause in parse_pauses(sync))
        now = client.clock.wall()
        return min(
            (item.at for item in pauses if item.at and item.is_active(now) and item.covers(device)), default=None
        )

    try:
        return run_with_client(target, fetch) if is_cluster_named(target) else None
    except GitopsError as error:
        echo(f"warning: it is not known whether {device.name} is paused: {error.message}", err=True)
        return None
