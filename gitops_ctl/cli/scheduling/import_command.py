"""`gitops-ctl topology import`: parses its options, and reads the file of racks."""

from dataclasses import dataclass
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.object_names import validate_name, validate_namespace
from gitops_ctl.cli.commands.bootstrap import parse_image
from gitops_ctl.cli.connection import ClusterTarget, kubeconfig_options
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.scheduling.importing import JOB, preview_import, run_import
from gitops_ctl.cli.setup.options import SetupRequest, setup_options
from gitops_ctl.clusters.scheduling.importing.planner import ImportChoices
from gitops_ctl.clusters.scheduling.importing.slurm import read_slurm_topology
from gitops_ctl.clusters.scheduling.importing.spreadsheet import read_rack_csv
from gitops_ctl.clusters.scheduling.names import is_label_key, is_label_value
from gitops_ctl.core.json_value import JsonObject

_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)


@dataclass(frozen=True, slots=True)
class _ImportOptions:
    """The options that only `topology import` has."""

    slurm: Path | None
    csv: Path | None
    levels: tuple[str, ...]
    selector: str | None
    job_namespaces: tuple[str, ...]
    model_namespaces: tuple[str, ...]
    queue_prefix: str
    dry_run: bool
    nodes: Path | None
    image: str


@click.group()
def topology() -> None:
    """Tell Kueue which Nodes share a rack."""


@topology.command("import")
@click.option("--slurm", type=_FILE, help="Take the racks from this topology.conf of Slurm.")
@click.option("--csv", type=_FILE, help="Take the racks from this CSV file, with columns such as node, block and rack.")
@click.option(
    "--level",
    "levels",
    multiple=True,
    help="A Node label, or with --csv a column. Repeat it, coarsest first. Default: known ones.",
)
@click.option(
    "-l",
    "--selector",
    metavar="KEY=VALUE,...",
    help="The Nodes to cover; '' is all. Default: as before, or the GPU Nodes and the listed ones.",
)
@click.option(
    "--job-namespace",
    "job_namespaces",
    multiple=True,
    help="Namespace that gets a LocalQueue for each queue. Repeatable. Default: default.",
)
@click.option(
    "--model-namespace",
    "model_namespaces",
    multiple=True,
    help="Namespace in which ModelDeployments may run. It gets LocalQueues too. Repeatable.",
)
@click.option("--queue-prefix", default="", help="Put this before the names of new queues, which are gpu and cpu.")
@click.option("--dry-run", is_flag=True, help="Print the documents, and change nothing.")
@click.option(
    "--nodes", type=_FILE, help="Output of `kubectl get nodes -o yaml`, in place of a cluster. Implies --dry-run."
)
@click.option("--image", default="", help="Run the manager in the cluster, from this image. Needs --url.")
@setup_options(namespace=JOB.namespace, path="topology")
@kubeconfig_options
@group_options("options", _ImportOptions)
def import_topology(
    *, request: SetupRequest, kubeconfig: Path | None, context: str | None, options: _ImportOptions
) -> None:
    """Write a cluster's racks and queues into a Git repository, and wait until the queues admit jobs.

    The racks come from a file, or else from the labels of the Nodes. The command says what it will do, makes a signed
    commit, and has the cluster follow the repository. If the cluster has no manager, it starts one on this machine.
    In a repository that gitops-ctl verifies already, it keeps the trust root and adds the trust rules that are missing.

    Run it again after a change. It keeps your edits, and the racks of Nodes that the file omits.

    Exit code: 0 if the queues admit jobs or after a dry run, 1 otherwise.
    """
    if options.nodes and (kubeconfig or context):
        raise click.UsageError("--nodes takes the place of a cluster; omit --kubeconfig and --context")
    choices = _parse_choices(options)
    target = ClusterTarget(kubeconfig, context, "")
    if options.dry_run or options.nodes:
        preview_import(request, choices, options.nodes or target)
    else:
        run_import(request, choices, target, image=parse_image(options.image))


def _parse_choices(options: _ImportOptions) -> ImportChoices:
    levels = [level.strip() for value in options.levels for level in value.split(",")]
    if options.slurm and (options.csv or levels):
        raise click.UsageError("--slurm gives the racks and their levels; omit --csv and --level")
    validate_name(f"{options.queue_prefix}gpu")

    racks = None
    if options.slurm:
        racks = read_slurm_topology(options.slurm)
    elif options.csv:
        racks = read_rack_csv(options.csv, levels)
    return ImportChoices(
        racks=racks,
        levels=levels,
        selector=None if options.selector is None else _parse_selector(options.selector),
        queue_prefix=options.queue_prefix,
        job_namespaces=[validate_namespace(name) for name in options.job_namespaces if name],
        model_namespaces=[validate_namespace(name) for name in options.model_namespaces if name],
    )


def _parse_selector(text: str) -> JsonObject:
    labels = {}
    for item in filter(None, map(str.strip, text.split(","))):
        key, equals, value = item.partition("=")
        if not equals or not is_label_key(key) or (value and not is_label_value(value)):
            raise click.UsageError(f"--selector takes KEY=VALUE, such as nvidia.com/gpu.present=true, not {item!r}")
        labels[key] = value
    return {"matchLabels": labels} if labels else {}
