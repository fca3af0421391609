"""`gitops-ctl credentials`: name the passwords, tokens and keys that an uninstall leaves, and how to delete them."""

import shlex
from collections.abc import Iterator, Sequence
from pathlib import Path

import click

from gitops_ctl.cli.connection import ClusterTarget, connect, find_cluster, kubeconfig_options, run_async
from gitops_ctl.cli.output import echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.workflows.credentials import StoredCredential, list_credentials


@click.command()
@kubeconfig_options
def credentials(*, kubeconfig: Path | None, context: str | None) -> None:
    """Print a shell script that deletes the passwords, tokens and keys that an uninstall leaves.

    It changes nothing, and reads no value. Run it before the uninstall: afterwards it finds only what gitops-ctl
    wrote. The command for a Secret that gitops-ctl only reads is a comment, because other programs may use it.
    """
    run_async(_print_script(ClusterTarget(kubeconfig, context, "")))


async def _print_script(target: ClusterTarget) -> None:
    async with connect(target) as client:
        found = await list_credentials(client)

    # kubectl's own default may be another cluster.
    file = find_cluster(target).kubeconfig
    kubectl = ["kubectl", *(["--kubeconfig", str(file.absolute())] if file else [])]
    kubectl += ["--context", client.config.context] if client.config.context else []

    echo(f"# The passwords, tokens and keys of gitops-ctl in {client.config.host}: {len(found)} objects.")
    echo("# Run this after the uninstall. They stay valid until you change or revoke them where they are used.")
    for item in found:
        echo("", *format_deletion(item, kubectl))


def format_deletion(item: StoredCredential, kubectl: Sequence[str]) -> Iterator[str]:
    """Yield a comment that says what an object is for, and the command that deletes it."""
    if item.kind != "secret":
        yield "# The volume of a network worker: its key, its undo records and the history of the configurations."
    elif item.users:
        yield f"# Used by {format_list(item.users)}."
    else:
        yield "# Written for gitops-ctl."
    command = shlex.join(
        [*kubectl, "delete", item.kind, item.name.name, "-n", item.name.namespace, "--ignore-not-found"]
    )
    if item.is_ours:
        yield command
    else:
        yield "# Someone else created it. If nothing else uses it:"
        yield f"# {command}"
