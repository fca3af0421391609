"""The commands `gitops-ctl explain node` and `gitops-ctl explain queue`."""

from collections.abc import Iterable
from pathlib import Path

import click

from gitops_ctl.cli.connection import ClusterTarget, connect, kubeconfig_options, run_async
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, output_option, write_result
from gitops_ctl.cli.scheduling.options import SchedulingOverrides, override_options, read_manager_options
from gitops_ctl.clusters.scheduling.explain.context import node_lines, queue_lines
from gitops_ctl.clusters.scheduling.explain.decisions import ExplanationLine
from gitops_ctl.clusters.scheduling.explain.live_cluster import NODES, kueue_path, read_live_cluster
from gitops_ctl.clusters.scheduling.queues.model import is_managed
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, get_str

_COLUMNS = ("FACT", "VALUE")


@click.command()
@click.argument("name")
@kubeconfig_options
@override_options
@output_option
def node(
    *, name: str, kubeconfig: Path | None, context: str | None, overrides: SchedulingOverrides, output: OutputFormat
) -> None:
    """Explain the profile of the Node NAME: sources, snapshot revision, levels, flavors and queues.

    Options default to those of the cluster's manager.
    """
    lines = run_async(_explain_node(ClusterTarget(kubeconfig, context, ""), name, overrides))
    _write("NodeExplanation", name, lines, form=output)


@click.command()
@click.argument("name")
@kubeconfig_options
@override_options
@output_option
def queue(
    *, name: str, kubeconfig: Path | None, context: str | None, overrides: SchedulingOverrides, output: OutputFormat
) -> None:
    """Explain the plan of the ClusterQueue NAME, or what its migration is waiting for.

    Options default to those of the cluster's manager.
    """
    lines = run_async(_explain_queue(ClusterTarget(kubeconfig, context, ""), name, overrides))
    _write("QueueExplanation", name, lines, form=output)


async def _explain_node(
    target: ClusterTarget, name: str, overrides: SchedulingOverrides
) -> tuple[ExplanationLine, ...]:
    async with connect(target) as client:
        options = await read_manager_options(client, overrides)
        live = await read_live_cluster(client, options=options, with_workloads=False)
        now = client.clock.wall()
    if name not in live.nodes:
        raise _not_found("Node", name, NODES, live.nodes)
    return node_lines(name, live, now=now, options=options)


async def _explain_queue(
    target: ClusterTarget, name: str, overrides: SchedulingOverrides
) -> tuple[ExplanationLine, ...]:
    async with connect(target) as client:
        options = await read_manager_options(client, overrides)
        live = await read_live_cluster(client, options=options)
        now = client.clock.wall()
    managed = {get_str(obj, "metadata", "name"): obj for obj in live.queues if is_managed(obj)}
    if name in managed:
        return queue_lines(managed[name], live, now=now, options=options)
    if any(get_str(obj, "metadata", "name") == name for obj in live.queues):
        message = (
            f"the ClusterQueue {name} is not managed: it lacks the label resource.gpustack.ai/type=instancetypes or "
            "a label that selects a pool"
        )
        raise Refused(
            message, code=ErrorCode.USAGE, subject=kueue_path(f"clusterqueues/{name}"), hint=_suggest_names(managed)
        )
    raise _not_found("managed ClusterQueue", name, kueue_path("clusterqueues"), managed)


def _not_found(kind: str, name: str, path: str, known: Iterable[str]) -> NotFound:
    return NotFound(f"there is no {kind} {name}", subject=f"{path}/{name}", hint=_suggest_names(known))


def _suggest_names(known: Iterable[str]) -> str:
    names = sorted(known)
    return (
        f"name one of these: {format_list(names)}"
        if names
        else "this cluster has none; check --kubeconfig and --context"
    )


def _write(kind: str, name: str, lines: tuple[ExplanationLine, ...], *, form: OutputFormat) -> None:
    rows: list[JsonObject] = [{"fact": line.label, "value": line.text} for line in lines]
    table = Table(_COLUMNS, tuple((line.label, line.text) for line in lines))
    write_result(CommandResult(kind, {"name": name, "facts": rows}, table, (name,)), form=form)
