"""`gitops-ctl ui`: serve the web view."""

import asyncio
import ipaddress
import secrets
import ssl
from dataclasses import replace
from functools import partial
from pathlib import Path

import click

from gitops_ctl.app.registry import register_domains
from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, load_cluster_config, run_async
from gitops_ctl.cli.nac.history_source import list_locations, location_option
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.system.ports import LOOPBACK
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.sync.explain.model import CheckoutComparison
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.web.reader import ViewOptions
from gitops_ctl.web.server import ListenAddress, serve_team_view, serve_view
from gitops_ctl.web.team import TeamSessions
from gitops_ctl.workflows.checkout.diff import DiffOptions, compare_checkout

_FILE = click.Path(exists=True, dir_okay=False, path_type=Path)


@click.command()
@click.option("--port", type=click.IntRange(0, 65535), default=0, help="Port. Default: a free one.")
@click.option(
    "--team", is_flag=True, help="Serve everyone who has a token of the cluster, each with their permissions."
)
@click.option("--listen", metavar="ADDRESS", default=LOOPBACK, help="With --team: the IP address to listen on.")
@click.option("--tls-cert", type=_FILE, help="With --team: the certificate chain, in PEM. Required beyond loopback.")
@click.option("--tls-key", type=_FILE, help="Its private key, unless that is in the same file.")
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
@location_option
@cluster_options
def ui(  # noqa: PLR0913 - one per option
    *,
    port: int,
    team: bool,
    listen: str,
    tls_cert: Path | None,
    tls_key: Path | None,
    directories: tuple[Path, ...],
    as_sync: bool,
    location: str,
    target: ClusterTarget,
) -> None:
    """Serve a live, read-only web view, until Ctrl-C.

    It shows devices, their cabling, changes and a search through the configurations. It reads with your permissions and
    changes nothing.

    The address that it prints contains a secret token: anyone on this machine who has it sees what you see.

    With --team it uses none of your credentials. Each person signs in with a token of the cluster, or an OIDC proxy
    sends one.
    """
    if not team and (listen != LOOPBACK or tls_cert or tls_key):
        raise click.UsageError("--listen, --tls-cert and --tls-key need --team: this view has your permissions")
    for directory in directories:
        with open_checkout(directory):
            pass  # a wrong directory is an error now, not a notice on some page
    register_domains()
    directories = directories or (Path(),)
    if not (location or team):
        location = next(iter(list_locations(directories[0], target.kubeconfig)), "")
    compare = partial(_compare_sync, as_sync=as_sync)
    options = ViewOptions(compare, target.namespace, directories=directories, as_sync=as_sync, history=location)
    if team:
        run_async(_serve_team(target, options, _build_address(listen, port, certificate=tls_cert, key=tls_key)))
    else:
        run_async(_serve(target, options, port=port))


async def _compare_sync(
    client: KubeClient, sync: NamespacedName, directory: Path, revision: str, *, as_sync: bool
) -> CheckoutComparison:
    settings = DiffOptions(sync.namespace, sync.name, directory, revision, as_sync, open_renderer)
    return await compare_checkout(client, settings)


def _build_address(host: str, port: int, *, certificate: Path | None, key: Path | None) -> ListenAddress:
    try:
        is_loopback = ipaddress.ip_address(host).is_loopback
    except ValueError:
        raise click.UsageError(f"--listen needs an IP address such as 0.0.0.0, and no port: {host!r}") from None
    if certificate is None:
        if key or not is_loopback:
            raise click.UsageError("--tls-cert is missing: without it, people's tokens would travel in clear text")
        return ListenAddress(host, port)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    try:
        tls.load_cert_chain(certificate, key, password="")
    except OSError as error:
        hint = "pass a PEM certificate with --tls-cert, and its key, readable and without a passphrase, with --tls-key"
        raise Refused(
            "cannot load the certificate", code=ErrorCode.USAGE, subject=str(certificate), hint=hint
        ) from error
    return ListenAddress(host, port, tls)


async def _serve_team(target: ClusterTarget, options: ViewOptions, address: ListenAddress) -> None:
    cluster = await load_cluster_config(target, with_credentials=False)
    options = replace(options, server=cluster.host)
    async with serve_team_view(TeamSessions(cluster, options, clock=SystemClock()), address) as url:
        echo(url)
        echo("Sign in with a token of the cluster as the password. Press Ctrl-C to stop.", err=True)
        await asyncio.Event().wait()


async def _serve(target: ClusterTarget, options: ViewOptions, *, port: int) -> None:
    config = await load_cluster_config(target)
    # Only a private view names the kubeconfig in its commands: it does not exist on the machines of a team.
    options = replace(options, kubeconfig=target.kubeconfig, context=target.context, server=config.host)
    async with (
        connect(config) as client,
        serve_view(client, options, port=port, token=secrets.token_hex(16)) as address,
    ):
        echo(address)
        echo("Open this address in a browser, and keep it to yourself. Press Ctrl-C to stop.", err=True)
        await asyncio.Event().wait()
