"""The options of `gitops-ctl cni import`."""

from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.cni_import.request import ImportRequest
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.core.name_formats import is_dns_label

_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)
_DIRECTORY: Final = click.Path(exists=True, file_okay=False, path_type=Path)


def _validate_name(_context: click.Context, _option: click.Parameter, value: str | None) -> str:
    if value is not None and not is_dns_label(value):
        raise click.BadParameter("use up to 63 lower-case letters, digits and inner '-'")
    return value or ""


@click.command("import")
@click.option("--talosconfig", type=_FILE, envvar="TALOSCONFIG", help="Default: TALOSCONFIG, or ~/.talos/config.")
@click.option("--talos-context", default="", help="Context in the talosconfig. Default: its current one.")
@click.option(
    "-e", "--endpoint", "endpoints", metavar="HOST", multiple=True, help="Replaces its endpoints. Repeatable."
)
@click.option("--kubeconfig", type=_FILE, help="Kubeconfig of the Talos cluster. Default: Talos provides one.")
@click.option("--context", help="Context in that kubeconfig.")
@click.option("--name", callback=_validate_name, help="Name of the TalosCluster. Default: that of the Talos context.")
@click.option("--new-ca", is_flag=True, help="Replace the stored talosconfig, although the cluster's CA has changed.")
@click.option("--values", metavar="PATH", default="", help="Where the repository has Cilium's values, from its root.")
@click.option("--path", default="", help="Directory of the documents in a verified repository. Default: clusters/NAME.")
@click.option("--print", "prints", is_flag=True, help="Only print the documents. Nothing is set up.")
@click.option("--url", default="", help="HTTPS address of the project. Default: derived from the Git remote.")
@click.option("--token-file", type=_FILE, help="Token for pull requests. Default: GITOPS_CTL_FORGE_TOKEN, or a prompt.")
@click.option("--ca-file", type=_FILE, help="CA certificates of the forge, in PEM. Default: those of the system.")
@click.option("--no-forge", is_flag=True, help="Keep the new branch on this machine, and open no pull request.")
@click.option("-C", "directory", type=_DIRECTORY, default=Path(), help="Directory of the repository.")
@click.option(
    "--checkout",
    type=click.Path(file_okay=False, path_type=Path),
    help="Directory for the new branch. Default: beside the repository, ending in -talos.",
)
@click.option("--server-kubeconfig", type=_FILE, help="Use this gitops-ctl server instead of the local system.")
@click.option("-n", "--namespace", callback=_validate_name, help="Namespace there. Default: the one in use, or talos.")
@click.option("--key", type=_FILE, help="SSH key to sign commits with. Default: that of Git, or else a new one.")
@click.option("-y", "--yes", "confirmed", is_flag=True, help="Do not ask.")
@click.option(
    "--timeout", "timeout_s", type=click.FloatRange(1), default=180.0, show_default=True, help="Seconds to wait."
)
@group_options("request", ImportRequest)
def import_cluster(request: ImportRequest) -> None:
    """Declare a running Talos cluster in Git, ready for patches, upgrades and a migration. The cluster is only read.

    Run it in the repository from which Flux or Argo CD deploys Cilium, or without Cilium in any repository. If
    gitops-ctl verifies that branch already, the documents go there, with the trust rules that are missing. Otherwise they
    go to a branch of their own, which those tools do not read. A worker that is off is put on hold, and a Node without
    Talos is left out.

    The command shows its plan, signs a commit, and starts the local system. Credentials stay
    out of Git. Run it again to add machines or a cluster, or to renew the talosconfig or the token.

    Exit code: 0 if the worker has read every running machine, 1 otherwise.
    """
    if request.context and not request.kubeconfig:
        raise click.UsageError("--context needs --kubeconfig; for the talosconfig, use --talos-context")
    if request.no_forge and request.url:
        raise click.UsageError("--no-forge excludes --url")

    from gitops_ctl.cli.cni_import.steps import ClusterImport  # noqa: PLC0415 - it loads gRPC

    ClusterImport(request).run()
