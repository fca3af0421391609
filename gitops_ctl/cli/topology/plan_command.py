"""`gitops-ctl plan topology`: what the commit of a checkout would do to Nodes, flavors, queues and Workloads.

Either beside a cluster, with the user's rights, or offline, from files that `kubectl get` has written.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import TypeVar

import click

from gitops_ctl.cli.connection import Target, connected, kubeconfig_options, or_offline, run_async
from gitops_ctl.cli.output import Format, output_option, say, write_result
from gitops_ctl.cli.rollout.plan_command import rollout
from gitops_ctl.cli.topology.checkout import CheckoutDocuments, checkout_documents
from gitops_ctl.cli.topology.files import objects_in
from gitops_ctl.cli.topology.forecast import forecast_result, summary_of, unmet_levels
from gitops_ctl.cli.topology.options import Asked, asked_options
from gitops_ctl.cli.topology.world import by_name, live_world, options_beside
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.jsonvalue import JsonObject, text_at
from gitops_ctl.scheduling.forecast import Key, Live, forecast
from gitops_ctl.scheduling.options import Options

_DIFFERS = 2
_Read = Callable[..., CheckoutDocuments]
_FunctionT = TypeVar("_FunctionT", bound=Callable[..., object])


@dataclass(frozen=True, slots=True)
class Files:
    """Where the objects of a cluster are, when none is asked."""

    nodes: Path | None
    flavors: Path | None
    queues: Path | None
    workloads: Path | None
    sources: Path | None
    features: Path | None
    configmaps: Path | None

    @property
    def is_offline(self) -> bool:
        return self.nodes is not None

    @property
    def given(self) -> tuple[str, ...]:
        names = ("nodes", "flavors", "queues", "workloads", "sources", "features", "configmaps")
        return tuple(f"--{name}" for name in names if getattr(self, name) is not None)


@click.group()
def plan() -> None:
    """Say what a commit would do, before anybody makes it."""


plan.add_command(rollout)


def _file(name: str, text: str) -> Callable[[_FunctionT], _FunctionT]:
    return click.option(
        f"--{name}", type=click.Path(exists=True, dir_okay=False, path_type=Path), metavar="FILE", help=text
    )


def _syncs(_context: click.Context, _parameter: click.Parameter, values: tuple[str, ...]) -> frozenset[Key]:
    found = [value.split("/") for value in values]
    if not all(len(parts) == 2 and all(parts) for parts in found):
        raise click.BadParameter("name a Sync as NAMESPACE/NAME")
    return frozenset((namespace, name) for namespace, name in found)


@plan.command()
@click.argument("path", type=click.Path(exists=True, file_okay=False, path_type=Path), default=Path())
@_file("nodes", "Nodes as `kubectl get nodes -o yaml` gives them; with it no cluster is asked.")
@_file("flavors", "ResourceFlavors, in the same form.")
@_file("queues", "ClusterQueues, in the same form; they carry what is reserved.")
@_file("workloads", "Workloads of all namespaces, in the same form: they are named then.")
@_file("sources", "TopologySources as they are, in the same form.")
@_file("features", "NodeFeatures of the worker namespace, in the same form; the drop guard counts them.")
@_file("configmaps", "All ConfigMaps of the worker namespace, in the same form; a snapshot that goes is seen then.")
@click.option(
    "--sync",
    "syncs",
    multiple=True,
    metavar="NAMESPACE/NAME",
    callback=_syncs,
    help="A Sync whose path PATH is: what it owns and PATH does not declare goes.  Needed when PATH declares nothing that it owns.",
)
@click.option("-n", "--namespace", default="", help="Namespace of documents that name none.")
@kubeconfig_options
@asked_options
@output_option
def topology(  # noqa: PLR0913  each is an option
    *,
    path: Path,
    nodes: Path | None,
    flavors: Path | None,
    queues: Path | None,
    workloads: Path | None,
    sources: Path | None,
    features: Path | None,
    configmaps: Path | None,
    syncs: frozenset[Key],
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
    asked: Asked,
    output: Format,
) -> int:
    """Say what the documents below PATH (default: this folder) would do to the scheduling of a cluster.

    PATH is the whole path of a Sync: what that Sync owns and PATH does not declare is taken to go.

    Sources that would fail, Nodes whose labels or profile change, flavors that come and go, queues that would drain, and the Workloads that they would evict.
    Options are those of the cluster's manager, unless they are given here; beside files they have to be.  Exit code 0: nothing changes; 2:
    something does; 1: it cannot be said.
    """
    files = Files(nodes, flavors, queues, workloads, sources, features, configmaps)
    read = partial(checkout_documents, path, default_namespace=namespace)
    live, documents, options = _gathered(files, Target(kubeconfig, context, ""), asked, read)
    live = replace(live, local_queues=(*live.local_queues, *documents.local_queues))
    found = forecast(live, replace(documents.proposed, syncs=syncs), now=SystemClock().wall(), options=options)
    unmet = unmet_levels(documents.requiring, live.local_queues, found, namespace=namespace)
    write_result(forecast_result(found, unmet), form=output)
    if output in (Format.TABLE, Format.WIDE):
        say(*summary_of(found).splitlines())
    return _DIFFERS if found.changes else 0


def _gathered(files: Files, target: Target, asked: Asked, read: _Read) -> tuple[Live, CheckoutDocuments, Options]:
    """The cluster, from files or by asking it, and the checkout as the options of that cluster judge it."""
    if files.is_offline:
        options = asked.over()
        return _from_files(files), read(options=options), options
    if files.given:
        message = f"{', '.join(files.given)} without --nodes: a cluster is either asked, or given whole"
        raise Refused(message, code=ErrorCode.USAGE, hint="add --nodes FILE, or leave the others out")
    with or_offline("--nodes FILE"):
        return run_async(_beside(target, asked, read))


async def _beside(target: Target, asked: Asked, read: _Read) -> tuple[Live, CheckoutDocuments, Options]:
    async with connected(target) as client:
        options = await options_beside(client, asked)
        documents = read(options=options)
        return await live_world(client, options=options, proposed=documents.proposed.sources), documents, options


def _from_files(files: Files) -> Live:
    def read(path: Path | None, kind: str) -> tuple[JsonObject, ...]:
        return objects_in(path, kind=kind) if path is not None else ()

    config_maps = {
        (text_at(tree, "metadata", "namespace"), text_at(tree, "metadata", "name")): tree
        for tree in read(files.configmaps, "ConfigMap")
    }
    return Live(
        nodes=by_name(read(files.nodes, "Node")),
        sources=read(files.sources, "TopologySource"),
        features=read(files.features, "NodeFeature"),
        flavors=None if files.flavors is None else read(files.flavors, "ResourceFlavor"),
        queues=read(files.queues, "ClusterQueue"),
        workloads=read(files.workloads, "Workload"),
        config_maps=None if files.configmaps is None else config_maps,
    )
