"""`gitops-ctl report`: write the current state as one self-contained HTML file.

The page loads no external resources, all values are escaped, and credentials are redacted. The same data is embedded as
JSON in `<script id="data" type="application/json">` for other programs.
"""

from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.cli.config_status import locate_values
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_with_client
from gitops_ctl.cli.kinds import GIT_SOURCE, SYNC
from gitops_ctl.cli.output import API_VERSION, echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.core.redact import redact_object, redact_text
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.web.summaries import summarize_source, summarize_sync
from gitops_ctl.web.templating import render_template
from gitops_ctl.web.timelines import build_timelines
from gitops_ctl.workflows.status.events import list_newest_events
from gitops_ctl.workflows.status.objects import fetch_live_objects, list_rows

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_EVENTS: Final = 200
_PARTS: Final = ("sources", "syncs", "switches", "configurations", "rollouts", "scheduling", "others")
_PART_BY_KIND: Final = {
    **dict.fromkeys(("TalosOperation", "Proposal"), "switches"),
    **dict.fromkeys(DEVICE_CONFIGS, "configurations"),
    "IOSXESoftwareRollout": "rollouts",
    **dict.fromkeys(("TopologySource", "ClusterQueue"), "scheduling"),
}
"""The kinds that have a section of their own."""


@click.command()
@click.option("--file", type=click.Path(dir_okay=False, path_type=Path), help="Output file. Default: stdout.")
@cluster_options
def report(*, file: Path | None, target: ClusterTarget) -> None:
    """Write the current state as a self-contained HTML page.

    The page covers sources, Syncs, rejected commits, held objects, drift, proposals, device configurations, rollouts
    with their timeline, and Events.
    """
    page = render_report(run_with_client(target, partial(fetch_report_state, namespace=target.namespace)))
    if file is None:
        echo(*page.splitlines())
        return
    try:
        file.write_text(page, encoding="utf-8")
    except OSError as error:
        raise Refused(f"cannot write the file: {error.strerror}", code=ErrorCode.USAGE, subject=str(file)) from error
    echo(f"written to {file}", err=True)


async def fetch_report_state(client: KubeClient, *, namespace: str) -> JsonObject:
    """Fetch the data of the HTML report: summaries of the objects, and the newest Events, with credentials redacted.

    Raises:
        GitopsError: the cluster is unreachable, or the user may not list sources, Syncs or Events.
    """
    live = locate_values(await fetch_live_objects(client, namespace))
    parts: dict[str, list[JsonObject]] = {part: [] for part in _PARTS}
    for row in list_rows(live):
        if row["kind"] not in (GIT_SOURCE.name, SYNC.name):
            parts[_PART_BY_KIND.get(get_str(row, "kind"), "others")].append(row)

    result: JsonObject = {
        "apiVersion": API_VERSION,
        "kind": "Report",
        "generated": to_rfc3339(client.clock.wall()),
        "namespace": namespace,
        "sources": [summarize_source(obj, live) for obj in live.get_objects(GIT_SOURCE.resource).values()],
        "syncs": [summarize_sync(obj) for obj in live.get_objects(SYNC.resource).values()],
        "switches": parts["switches"],
        "configurations": parts["configurations"],
        "rollouts": parts["rollouts"],
        "scheduling": parts["scheduling"],
        "others": parts["others"],
        "events": await list_newest_events(client, namespace=namespace, limit=_EVENTS),
    }
    return _redact_mapping(redact_object(result))


def _redact_mapping(obj: JsonObject) -> JsonObject:
    return {name: _redact_value(value) for name, value in obj.items()}


def _redact_value(value: JsonValue) -> JsonValue:
    if isinstance(value, str):
        return redact_text(value)
    if isinstance(value, Mapping):
        return _redact_mapping(value)
    if isinstance(value, Sequence):
        return [_redact_value(item) for item in value]
    return value


def render_report(state: JsonObject) -> str:
    """Render the report's HTML page from the data that `fetch_report_state` returns."""
    return render_template(
        "report.html",
        state=state,
        totals=_count_totals([item for part in _PARTS for item in get_objects(state, part)]),
        rollouts=build_timelines(get_objects(state, "rollouts"), generated=get_str(state, "generated")),
    )


def _count_totals(items: Sequence[JsonObject]) -> dict[str, int]:
    return {
        "all": len(items),
        "ready": sum(1 for item in items if get_str(item, "ready") == "True"),
        "failing": sum(1 for item in items if get_str(item, "ready") == "False"),
        "rejected": sum(1 for item in items if get_object(item, "rejected")),
        "held": sum(get_int(item, "heldCount") for item in items),
        "drifted": sum(get_int(item, "driftCount") for item in items),
    }
