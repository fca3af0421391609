"""`gitops-ctl verify graph`: compares the declared links with the neighbors that the devices report."""

from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.connection import ClusterTarget, connect, kubeconfig_options, run_async
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.graph import GRAPH_KEY, DeclaredGraph, parse_graph
from gitops_ctl.devices.model.health import is_in_fleet
from gitops_ctl.devices.model.names import POLICY_KEY
from gitops_ctl.devices.model.policy.evaluate import parse_policy
from gitops_ctl.devices.upgrades.explain.preview_inputs import ClusterReader, require_one_policy
from gitops_ctl.devices.upgrades.graph.compare import GraphReport, GraphSeverity, compare_graph
from gitops_ctl.documents.kubectl_output import load_objects
from gitops_ctl.kube.resources import DEVICE

EXIT_UNKNOWN: Final = 1
EXIT_DIFFERS: Final = 2
_COLUMNS: Final = ("SEVERITY", "REASON", "DEVICE", "INTERFACE", "PEER", "MESSAGE")


@click.command()
@click.option(
    "--policy",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="A file with the fleet policy ConfigMap, to try a graph before it is committed.",
)
@click.option("--policy-name", default="", metavar="NAMESPACE/NAME", help="The fleet policy ConfigMap in the cluster.")
@kubeconfig_options
@output_option
def graph(
    *, policy: Path | None, policy_name: str, kubeconfig: Path | None, context: str | None, output: OutputFormat
) -> int:
    """Compare the declared links with the neighbors that the devices report.

    The links are in graph.json of the fleet policy ConfigMap. Without it, all neighbors are listed. The command only
    reads, with your permissions, and no rollout depends on its result.

    Exit code 0: no error; 2: the network or the fleet contradicts the graph; 1: a device's neighbors are unknown.
    """
    written = require_one_policy(load_objects(policy), "pass the file of the fleet policy") if policy else None
    config_map, devices = run_async(_read_cluster(ClusterTarget(kubeconfig, context, ""), written, policy_name))
    data = get_object(config_map, "data")
    fleet = parse_policy(get_str(data, POLICY_KEY))
    declared = parse_graph(get_str(data, GRAPH_KEY)) if GRAPH_KEY in data else DeclaredGraph({}, ())
    members = [item for item in devices if is_in_fleet(item, fleet)]
    report = compare_graph(declared, members, now=SystemClock().wall(), freshness_s=fleet.health_freshness_s)
    if report.findings or not output.is_table:
        write_result(_build_result(report), form=output)
    if output.is_table:
        links = f"{report.observed} of {report.declared} declared links are observed"
        echo(f"{links if report.declared else f'{GRAPH_KEY} declares no link'}; the fleet has {len(members)} devices.")
    severities = {item.severity for item in report.findings}
    return (
        EXIT_DIFFERS
        if GraphSeverity.ERROR in severities
        else EXIT_UNKNOWN
        if GraphSeverity.UNKNOWN in severities
        else 0
    )


async def _read_cluster(
    target: ClusterTarget, written: JsonObject | None, name: str
) -> tuple[JsonObject, list[Device]]:
    async with connect(target) as client:
        policy = written or await ClusterReader(client, "").find_policy(name)
        return policy, list((await client.collect(DEVICE.path(), keep=decode_device)).items)


def _build_result(report: GraphReport) -> CommandResult:
    data: JsonObject = {
        "declaredLinks": report.declared,
        "observedLinks": report.observed,
        "findings": [{name: str(text) for name, text in item._asdict().items() if text} for item in report.findings],
    }
    table = Table(_COLUMNS, tuple(tuple(map(str, item)) for item in report.findings), droppable=("SEVERITY",))
    devices = (item.device for item in report.findings if item.device and item.severity is not GraphSeverity.WARNING)
    return CommandResult("GraphVerification", data, table, tuple(dict.fromkeys(devices)))
