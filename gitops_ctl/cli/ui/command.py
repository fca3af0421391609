"""The command line of `gitops-ctl ui`."""

import asyncio
import secrets
from dataclasses import replace
from pathlib import Path

import click

from gitops_ctl.app.registry import register_domains
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, load_cluster_config, run_async
from gitops_ctl.cli.history import open_checkout
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.ui.reader import ViewOptions
from gitops_ctl.cli.ui.server import serve_view


@click.command()
@click.option("--port", type=click.IntRange(0, 65535), default=0, help="Port on 127.0.0.1. Default: a free one.")
@click.option(
    "-C",
    "directories",
    multiple=True,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help="Checkout of a source, for its commits and diffs. Repeatable. Default: the current directory.",
)
@click.option(
    "--as-sync",
    is_flag=True,
    help="Impersonate the Sync's ServiceAccount in diffs, which requires permission to do so.",
)
@cluster_options
def ui(
    *,
    port: int,
    directories: tuple[Path, ...],
    as_sync: bool,
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
) -> None:
    """Serve a live, read-only web view on this machine, until Ctrl-C.

    It reads the cluster with your permissions and changes nothing. The address that it prints contains a secret token:
    anyone on this machine who has it sees what you see.
    """
    for directory in directories:
        with open_checkout(directory):
            pass  # a wrong directory is an error now, not a notice on some page
    register_domains()
    options = ViewOptions(ClusterTarget(kubeconfig, context, namespace), directories or (Path(),), as_sync)
    run_async(_serve(options, port=port))


async def _serve(options: ViewOptions, *, port: int) -> None:
    config = await load_cluster_config(options.target)
    async with (
        connect(config) as client,
        serve_view(client, replace(options, server=config.host), port=port, token=secrets.token_hex(16)) as address,
    ):
        echo(address)
        echo("Open this address in a browser, and keep it to yourself. Press Ctrl-C to stop.", err=True)
        await asyncio.Event().wait()
