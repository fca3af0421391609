"""`gitops-ctl events`: list the Events of the controllers, newest last."""

from functools import partial

import click

from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_with_client
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, output_option, write_result
from gitops_ctl.core.json_value import get_str
from gitops_ctl.workflows.status.events import list_newest_events

_COLUMNS = ("TIME", "TYPE", "REASON", "OBJECT", "NOTE")


@click.command()
@click.option("--limit", default=50, show_default=True, help="Maximum number of Events to show.")
@cluster_options
@output_option
def events(*, limit: int, target: ClusterTarget, output: OutputFormat) -> None:
    """Show the Events of sources, Syncs, migrations, proposals, devices and scheduling."""
    summaries = run_with_client(target, partial(list_newest_events, namespace=target.namespace, limit=limit))
    rows = tuple(
        tuple(get_str(item, name) for name in ("time", "type", "reason", "object", "note")) for item in summaries
    )
    names = tuple(get_str(item, "object") for item in summaries)
    write_result(CommandResult("EventList", {"items": summaries}, Table(_COLUMNS, rows), names), form=output)
