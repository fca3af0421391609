"""The command `gitops-ctl plan topology`: forecast a commit's effect on Nodes, flavors, queues and Workloads.

It reads either a live cluster, with the user's permissions, or files written by `kubectl get`.
"""

from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass, replace
from functools import partial
from pathlib import Path

import click

from gitops_ctl.cli.connection import ClusterTarget, connect, kubeconfig_options, run_async, suggest_offline_option
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import OutputFormat, echo, output_option, write_result
from gitops_ctl.cli.scheduling.forecast import forecast_result, format_summary
from gitops_ctl.cli.scheduling.options import SchedulingOverrides, override_options, read_manager_options
from gitops_ctl.clusters.scheduling.explain.checkout import CheckoutDocuments, load_checkout_documents, unmet_levels
from gitops_ctl.clusters.scheduling.explain.forecast import Key, LiveCluster, forecast
from gitops_ctl.clusters.scheduling.explain.live_cluster import by_name, read_live_cluster
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.kubectl_output import load_objects

_DIFFERS = 2

_Read = Callable[..., CheckoutDocuments]


@dataclass(frozen=True, slots=True)
class _ClusterFiles:
    """The options whose files describe a cluster in offline mode."""

    nodes: Path | None
    flavors: Path | None
    queues: Path | None
    workloads: Path | None
    sources: Path | None
    features: Path | None
    configmaps: Path | None


def _file_option[FunctionT: Callable[..., object]](name: str, text: str) -> Callable[[FunctionT], FunctionT]:
    return click.option(
        f"--{name}", type=click.Path(exists=True, dir_okay=False, path_type=Path), metavar="FILE", help=text
    )


def _parse_syncs(_context: click.Context, _parameter: click.Parameter, values: tuple[str, ...]) -> frozenset[Key]:
    keys = [value.split("/") for value in values]
    if not all(len(parts) == 2 and all(parts) for parts in keys):
        raise click.BadParameter("expected NAMESPACE/NAME")
    return frozenset((namespace, name) for namespace, name in keys)


@click.command(short_help="Preview a change of racks and job queues.")
@click.argument("path", type=click.Path(exists=True, file_okay=False, path_type=Path), default=Path())
@_file_option("nodes", "Output of `kubectl get nodes -o yaml`. With this option, no cluster is queried.")
@_file_option("flavors", "ResourceFlavors, in the same format.")
@_file_option("queues", "ClusterQueues, in the same format; their status shows what is reserved.")
@_file_option("workloads", "Workloads of all namespaces, in the same format; needed to name evicted Workloads.")
@_file_option("sources", "The live TopologySources, in the same format.")
@_file_option("features", "NodeFeatures of the worker namespace, in the same format; needed for the drop guard.")
@_file_option(
    "configmaps", "All ConfigMaps of the worker namespace, in the same format; needed to detect a deleted snapshot."
)
@click.option(
    "--sync",
    "syncs",
    multiple=True,
    metavar="NAMESPACE/NAME",
    callback=_parse_syncs,
    help="A Sync whose path is PATH; its objects that PATH does not declare count as pruned. Needed if PATH declares "
    "none of its objects.",
)
@click.option("-n", "--namespace", default="", help="Default namespace of the documents.")
@kubeconfig_options
@override_options
@output_option
@group_options("given", _ClusterFiles)
def topology(  # noqa: PLR0913  each is an option
    *,
    path: Path,
    syncs: frozenset[Key],
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
    overrides: SchedulingOverrides,
    output: OutputFormat,
    given: _ClusterFiles,
) -> int:
    """Show how the documents below PATH (default: the current directory) would change a cluster's scheduling.

    PATH must be the whole path of a Sync: objects that the Sync owns and PATH does not declare count as pruned.

    The output lists sources that would fail, Nodes whose labels or profile would change, new and deleted flavors,
    queues that would drain, and the Workloads they would evict. Options default to those of the cluster's manager; with
    --nodes you must pass them yourself.

    Exit code: 0 if nothing changes, 2 if something changes, 1 on an error.
    """
    files = {name: file for name, file in asdict(given).items() if file is not None}
    read = partial(load_checkout_documents, path, default_namespace=namespace)
    live, documents, options = _gather_inputs(files, ClusterTarget(kubeconfig, context, ""), overrides, read)
    live = replace(live, local_queues=(*live.local_queues, *documents.local_queues))
    result = forecast(live, replace(documents.proposed, syncs=syncs), now=SystemClock().wall(), options=options)
    unmet = unmet_levels(documents.requiring, live.local_queues, result, namespace=namespace)
    write_result(forecast_result(result, unmet), form=output)
    if output.is_table:
        echo(*format_summary(result).splitlines())
    return _DIFFERS if result.has_changes else 0


def _gather_inputs(
    files: Mapping[str, Path], target: ClusterTarget, overrides: SchedulingOverrides, read: _Read
) -> tuple[LiveCluster, CheckoutDocuments, SchedulingOptions]:
    """Return the cluster's state, the checkout's documents, and the scheduling options that they were loaded with.

    The state comes from `files` if there are any, which must then include the Nodes, and else from the API server.
    `read` loads the documents.
    """
    if "nodes" in files:
        options = overrides.resolve()
        return _read_files(files), read(options=options), options
    if files:
        message = f"--{', --'.join(files)} without --nodes: files cannot be combined with a live cluster"
        raise Refused(message, code=ErrorCode.USAGE, hint="add --nodes FILE, or omit the other file options")
    with suggest_offline_option("--nodes FILE"):
        return run_async(_read_cluster(target, overrides, read))


async def _read_cluster(
    target: ClusterTarget, overrides: SchedulingOverrides, read: _Read
) -> tuple[LiveCluster, CheckoutDocuments, SchedulingOptions]:
    async with connect(target) as client:
        options = await read_manager_options(client, overrides)
        documents = read(options=options)
        return await read_live_cluster(client, options=options, proposed=documents.proposed.sources), documents, options


def _read_files(files: Mapping[str, Path]) -> LiveCluster:
    def read(name: str, kind: str) -> tuple[JsonObject, ...]:
        return load_objects(files[name], kind=kind) if name in files else ()

    config_maps = {
        (get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name")): obj
        for obj in read("configmaps", "ConfigMap")
    }
    return LiveCluster(
        nodes=by_name(read("nodes", "Node")),
        sources=read("sources", "TopologySource"),
        features=read("features", "NodeFeature"),
        flavors=read("flavors", "ResourceFlavor") if "flavors" in files else None,
        queues=read("queues", "ClusterQueue"),
        workloads=read("workloads", "Workload"),
        config_maps=config_maps if "configmaps" in files else None,
    )
