"""`gitops-ctl demo` and its subcommands."""

import signal
from functools import partial

import click

from gitops_ctl.cli.output import echo
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.lab.demo.campus.environment import start_campus
from gitops_ctl.lab.demo.campus.scenario import CampusScenario
from gitops_ctl.lab.demo.cni.environment import start_cni
from gitops_ctl.lab.demo.cni.helm_job import HelmJobScenario, start_helm_demo
from gitops_ctl.lab.demo.cni.scenario import MigrationScenario
from gitops_ctl.lab.demo.lab.environment import start_lab
from gitops_ctl.lab.demo.lab.scenario import LabScenario
from gitops_ctl.lab.demo.rollout.environment import start_rollout
from gitops_ctl.lab.demo.rollout.scenario import RolloutScenario
from gitops_ctl.lab.demo.routers.environment import start_routers
from gitops_ctl.lab.demo.routers.scenario import RoutersScenario
from gitops_ctl.lab.demo.runner import run_demo
from gitops_ctl.lab.demo.topology.environment import start_topology
from gitops_ctl.lab.demo.topology.scenario import TopologyScenario
from gitops_ctl.server.programs.binaries import list_assets_warnings

_keep = click.option("--keep", is_flag=True, help="Keep everything running until Ctrl-C or `gitops-ctl down`.")


@click.group(invoke_without_command=True)
@_keep
@click.pass_context
def demo(context: click.Context, *, keep: bool) -> None:
    """Run a demo: an outage is foreseen, a ticket lands on three switches, and a lockout rolls back.

    Kubernetes, the manager and the network worker are real; the switches are simulated.
    """
    # Treat SIGTERM like Ctrl-C, so that the directory with the keys is removed. SIGINT is reset because a background
    # job of a script inherits it as ignored.
    for number, handler in (
        (signal.SIGINT, signal.default_int_handler),
        (signal.SIGTERM, lambda *_: signal.raise_signal(signal.SIGINT)),
    ):
        context.call_on_close(partial(signal.signal, number, signal.signal(number, handler)))
    for warning in list_assets_warnings():
        echo(warning, err=True)
    if context.invoked_subcommand is None:
        run_loop(run_demo("demo", start_campus, CampusScenario, keep=keep, write_line=_write_line))
    elif keep:
        raise click.UsageError(f"--keep must come after {context.invoked_subcommand}")


@demo.command()
@_keep
def lab(*, keep: bool) -> None:
    """Apply Kubernetes objects from signed commits.

    Drift is repaired, an unauthorized commit is rejected, and a removed object is pruned.
    """
    run_loop(run_demo("demo lab", start_lab, LabScenario, keep=keep, write_line=_write_line))


@demo.command()
@_keep
@click.option("--separate", is_flag=True, help="Give the migrated cluster its own API server.")
@click.option("--helm-job", is_flag=True, help="Change Cilium with a Helm Job instead of pull requests.")
def cni(*, keep: bool, separate: bool, helm_job: bool) -> None:
    """Migrate a Talos cluster from kube-proxy to Cilium and back.

    The Cilium values are changed through pull requests. Kubernetes and Gitea are real; nodes and machines are
    simulated.
    """
    start, scenario = (start_helm_demo, HelmJobScenario) if helm_job else (start_cni, MigrationScenario)
    run_loop(run_demo("demo cni", partial(start, separate=separate), scenario, keep=keep, write_line=_write_line))


@demo.command()
@_keep
def topology(*, keep: bool) -> None:
    """Add racks to a Node inventory in Git.

    Labels, profiles and flavors follow, and a busy queue is drained and migrated. Kubernetes, Node Feature Discovery
    and Kueue are real; nodes are simulated.
    """
    run_loop(run_demo("demo topology", start_topology, TopologyScenario, keep=keep, write_line=_write_line))


@demo.command()
@_keep
@click.option("--small", is_flag=True, help="Use five switches, which finishes sooner.")
def rollout(*, keep: bool, small: bool) -> None:
    """Upgrade twelve switches through signed commits, canaries first.

    A failing switch then stops a second rollout. Kubernetes, Gitea, the manager and the device workers are real; the
    switches are simulated.
    """
    run_loop(
        run_demo(
            "demo rollout", partial(start_rollout, small=small), RolloutScenario, keep=keep, write_line=_write_line
        )
    )


@demo.command()
@_keep
def routers(*, keep: bool) -> None:
    """Add a BGP session between an IOS-XE switch and an IOS-XR router, in one commit.

    A wrong commit is then held, and after a consent undone on both. Kubernetes, the manager and the network worker are
    real; the devices are simulated.
    """
    run_loop(run_demo("demo routers", start_routers, RoutersScenario, keep=keep, write_line=_write_line))


@demo.command()
@_keep
def controllers(*, keep: bool) -> None:
    """Report and apply sites and IP pools on a Catalyst Center.

    Kubernetes, the manager and the controller worker are real; Catalyst Center is simulated.
    """
    # Imported here, so that the other demos run in a build without this adapter.
    from gitops_ctl.lab.demo.controllers.environment import start_controllers  # noqa: PLC0415
    from gitops_ctl.lab.demo.controllers.scenario import ControllersScenario  # noqa: PLC0415

    run_loop(run_demo("demo controllers", start_controllers, ControllersScenario, keep=keep, write_line=_write_line))


def _write_line(text: str) -> None:
    click.echo(text)  # noqa: TID251 - the text is the demo's own, and diffs contain tabs
