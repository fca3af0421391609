"""`gitops-ctl lab site`."""

import shlex
import sys

import click

from gitops_ctl.cli.connection import run_async
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import open_progress
from gitops_ctl.lab.site.control import ensure_site
from gitops_ctl.lab.site.state import ReadySite, SiteDirectory


@click.command()
@click.option("--queues", is_flag=True, help="Add GPU Nodes with Kueue and Node Feature Discovery, which are compiled.")
@click.option(
    "--review", is_flag=True, help="Start with review, a protected branch, a pilot stage and a person on call."
)
@output_option
def site(queues: bool, review: bool, output: OutputFormat) -> None:
    """Start a whole site to practice on with Git, a forge and kubectl, or show the one that runs.

    It has a Gitea with two people, the controller, three switches with images, a Talos cluster, and a stand-in for Flux
    that deploys Cilium's values. Switches and machines are simulated, and all listens on loopback only.
    """
    directory = SiteDirectory()
    with open_progress(sys.stderr) as progress:
        ready = run_async(
            ensure_site(
                directory,
                has_queues=queues,
                has_review=review,
                progress=progress,
                note=_write_note,
                clock=SystemClock(),
            )
        )
    _report(directory, ready, output)


def _write_note(text: str) -> None:
    echo(f"note: {text}", err=True)


def _report(directory: SiteDirectory, ready: ReadySite, output: OutputFormat) -> None:
    forge = ready.forge
    data: JsonObject = {
        "lab": directory.kind,
        "checkout": str(directory.checkout),
        "forge": {"url": forge.url, "caFile": forge.ca_file, "logins": {**forge.passwords}},
        "kubeconfig": str(directory.kubeconfig),
        "kubectl": str(directory.kubectl),
        "queues": ready.has_queues,
        "review": ready.has_review,
    }
    if not output.is_table:
        write_result(CommandResult("Lab", data, Table((), ()), (directory.kind,)), form=output)
        return

    echo(
        f"checkout:    {directory.checkout}",
        f"forge:       {forge.url}",
        *(f"  login:     {person}, password {password}" for person, password in forge.passwords.items()),
        f"  its CA:    {forge.ca_file}",
        f"kubeconfig:  {directory.kubeconfig}",
        "",
        f"next, with the tutorial docs/tutorial-{'team' if ready.has_review else 'site'}.md:",
        f"  cd {shlex.quote(str(directory.checkout))}",
        f"  export KUBECONFIG={shlex.quote(str(directory.kubeconfig))}",
        f'  export PATH={shlex.quote(str(directory.kubectl.parent))}:"$PATH"',
        "  kubectl get gitops",
        "",
        "to stop and remove it:",
        "  gitops-ctl lab stop site --purge",
    )
