"""Choose the installation that an administrator's command acts on: a named cluster, or else the local system."""

import os
from collections.abc import Callable
from pathlib import Path

import click

from gitops_ctl.cli.connection import ClusterTarget, is_cluster_named, kubeconfig_options, load_cluster_config
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.server.cluster.control_plane import build_client_context
from gitops_ctl.server.state import SystemDirectory, default_directory, find_system
from gitops_ctl.workflows.checkout.cluster import choose_cluster


def installation_options[FunctionT: Callable[..., object]](
    function: FunctionT,
) -> FunctionT:
    """Add `--directory`, `--kubeconfig` and `--context`."""
    option = click.option(
        "--directory",
        "system",
        type=click.Path(file_okay=False, readable=False, path_type=Path),
        help="State directory of `up`. Default: the server or local system, unless a cluster is named.",
    )
    return option(kubeconfig_options(function))


def choose_system(system: Path | None, target: ClusterTarget) -> SystemDirectory | None:
    """Return the state directory of the local system that a command acts on, or None if it acts on a cluster.

    `system` is `--directory`. Without it, the system on this machine is used if there is one and no cluster is named.

    Raises:
        Refused: USAGE, `--directory` is combined with `--kubeconfig` or `--context`.
    """
    if system is None:
        found = find_system()
        return found if not is_cluster_named(target) and (found.is_server or found.is_ours()) else None
    if target.kubeconfig or target.context:
        hint = "omit --kubeconfig and --context"
        raise Refused("--directory names an installation too", code=ErrorCode.USAGE, hint=hint)
    return SystemDirectory(system.absolute())


async def load_installation(system: Path | None, kubeconfig: Path | None, context: str | None) -> ClusterConfig:
    """Return the connection settings of the installation that --directory, --kubeconfig and --context select.

    Raises:
        Refused: USAGE, the options contradict each other, or the system is stopped or another user's.
    """
    target = ClusterTarget(kubeconfig, context, "")
    if (directory := choose_system(system, target)) is None:
        return await load_cluster_config(target)
    if directory.is_server and not os.access(directory.path, os.R_OK):
        raise Refused("only root can read the server's directory", code=ErrorCode.USAGE, hint="run it with sudo")
    if (state := directory.state()) is None:
        start = "run `sudo systemctl start gitops-ctl`" if directory.is_server else "start it"
        hint = f"{start}, or name a cluster with --kubeconfig"
        raise Refused("no system is running here", code=ErrorCode.USAGE, subject=str(directory.path), hint=hint)
    if state.kind == "processes" or directory.is_server:
        # Root does not load the service's kubeconfig, which could name a program to run.
        return ClusterConfig(state.url, tls=build_client_context(directory, directory.admin_kubeconfig))
    return await load_cluster_config(ClusterTarget(Path(state.kubeconfig), None, ""))


def guess_system(checkout: Path, kubeconfig: Path | None) -> SystemDirectory:
    """Guess a local system's state directory: the directory of the kubeconfig in use, or else the default one.

    The guess holds only for a local system, which keeps its kubeconfig in its state directory.
    """
    recorded = choose_cluster(checkout, kubeconfig, None).recorded
    named = Path(variable) if (variable := os.environ.get("KUBECONFIG")) else None
    file = recorded.kubeconfig if recorded else kubeconfig or named
    return SystemDirectory(file.parent if file else default_directory())


def find_system_at(url: str, system: Path | None, kubeconfig: Path | None) -> SystemDirectory | None:
    """Return the state directory of the local system that runs the API server at `url` as a process, or None.

    Only `system` is tried if it is given; otherwise the directory of the kubeconfig, and then this machine's system.
    """
    candidates = [SystemDirectory(system.absolute())] if system else [guess_system(Path(), kubeconfig), find_system()]
    states = ((directory, directory.state()) for directory in candidates)
    return next(
        (directory for directory, state in states if state and (state.kind, state.url) == ("processes", url)), None
    )
