"""`gitops-ctl nac history`: lists or compares the recorded running configurations of one device."""

import click

from gitops_ctl.cli.nac.history_source import DeviceHistory, HistorySource, history_options, open_history
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.history.model import HistoryEntry
from gitops_ctl.devices.config.history.states import diff_commands, diff_states


@click.command("history")
@history_options
@click.option("--show", metavar="WHEN", help="Show what this entry changed.")
@click.option("--from", "start", metavar="WHEN", help="Show the difference from this state.")
@click.option("--to", "end", metavar="WHEN", help="With --from: to this state. Default: the latest.")
@output_option
def command(
    *, device: str, show: str | None, start: str | None, end: str | None, output: OutputFormat, source: HistorySource
) -> None:
    """List the running configurations that a device has had, or compare two. No device is contacted.

    WHEN is the id of an entry, a time such as 2026-03-01T14:30 (local, unless it has an offset), or an age such as 2h
    or 7d. A difference includes what the data does not declare. Secrets appear as fingerprints.
    """
    if (show and start) or (end and not start):
        raise click.UsageError("give --show, or --from with an optional --to")
    now = SystemClock().wall()
    with open_history(device, source) as history:
        if show:
            entry = history.select(show, now=now)
            _write_difference(history, history.find_previous(entry), entry, output)
        elif start:
            new = history.select(end, now=now) if end else history.entries[0]
            _write_difference(history, history.select(start, now=now), new, output)
        else:
            rows = tuple((entry.id[:12], to_rfc3339(entry.at), entry.describe()) for entry in history.entries)
            data: JsonObject = {
                **_name_device(history),
                "entries": [format_entry_json(entry) for entry in history.entries],
            }
            table = Table(("ID", "READ AT", "CAUSE"), rows)
            ids = tuple(row[0] for row in rows)
            write_result(CommandResult("NacHistory", data, table, ids), form=output)


def _write_difference(history: DeviceHistory, old: HistoryEntry | None, new: HistoryEntry, form: OutputFormat) -> None:
    state = history.read_state(new)
    earlier = history.read_state(old) if old else None
    listing = diff_commands(earlier, state)
    if form.is_table:
        sides = (("from", old), ("to", new))
        heads = (f"{word:4} {item.id[:12]}  {to_rfc3339(item.at)}  {item.describe()}" for word, item in sides if item)
        echo(*heads, "", *(listing or ["No difference."]))
        return

    lines = diff_states(earlier, state) if earlier else [f"+ {line}" for line in state.lines]
    data: JsonObject = {
        **_name_device(history),
        "from": format_entry_json(old) if old else None,
        "to": format_entry_json(new),
        "lines": [*lines],
        "listing": [*listing],
    }
    write_result(CommandResult("NacHistoryDiff", data, Table((), ())), form=form)


def _name_device(history: DeviceHistory) -> JsonObject:
    return {"namespace": history.device.namespace, "device": history.device.name}


def format_entry_json(entry: HistoryEntry) -> JsonObject:
    """Return a history entry as JSON: its id, time and users, and the write by gitops-ctl that caused it, if any."""
    origin = entry.origin
    written: JsonObject = {"trigger": origin.trigger, "commit": origin.commit, "signer": origin.signer}
    return {
        "id": entry.id,
        "at": to_rfc3339(entry.at),
        "users": list(origin.users),
        "write": written if origin.trigger else None,
    }
