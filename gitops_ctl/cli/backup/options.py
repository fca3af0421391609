"""What `backup` and `restore` share: the choice of the installation, and the passphrase."""

import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import BinaryIO, TypeVar

import click

from gitops_ctl.cli.connection import ClusterTarget, is_cluster_named, kubeconfig_options, load_cluster_config
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.local.cluster.control_plane import build_client_context
from gitops_ctl.local.state import SystemDirectory, find_system

_FunctionT = TypeVar("_FunctionT", bound=Callable[..., object])


def installation_options(function: _FunctionT) -> _FunctionT:
    """Add `--directory`, `--kubeconfig` and `--context`."""
    option = click.option(
        "--directory",
        "system",
        type=click.Path(file_okay=False, path_type=Path),
        help="State directory of `up`. Default: the server or local system, unless a cluster is named.",
    )
    return option(kubeconfig_options(function))


async def load_installation(system: Path | None, kubeconfig: Path | None, context: str | None) -> ClusterConfig:
    """Return the cluster that is named, or else the system on this machine, or else kubectl's.

    Raises:
        Refused: USAGE, the options contradict each other, or the system is stopped or another user's.
    """
    target = ClusterTarget(kubeconfig, context, "")
    if system is not None and (kubeconfig or context):
        hint = "omit --kubeconfig and --context"
        raise Refused("--directory names an installation too", code=ErrorCode.USAGE, hint=hint)
    directory = SystemDirectory(system) if system else find_system()
    if system is None and (is_cluster_named(target) or not (directory.is_server or directory.is_ours())):
        return await load_cluster_config(target)
    if directory.is_server and not os.access(directory.path, os.R_OK):
        raise Refused("only root can read the server's directory", code=ErrorCode.USAGE, hint="run it with sudo")
    if (state := directory.state()) is None:
        hint = "start it, or name a cluster with --kubeconfig"
        raise Refused("no system is running here", code=ErrorCode.USAGE, subject=str(directory.path), hint=hint)
    if state.kind == "processes" or directory.is_server:
        # Root does not load the service's kubeconfig, which could name a program to run.
        return ClusterConfig(state.url, tls=build_client_context(directory, directory.admin_kubeconfig))
    return await load_cluster_config(ClusterTarget(Path(state.kubeconfig), None, ""))


def read_passphrase(file: BinaryIO | None, *, prompt: str = "Passphrase", confirm: bool = False) -> str:
    """Return the first line of the file, or ask.

    Raises:
        Refused: USAGE, there is no terminal, or the line is empty.
    """
    if file is None and not sys.stdin.isatty():
        hint = "pass --passphrase-file"
        raise Refused("a passphrase is needed, and there is no terminal to ask in", code=ErrorCode.USAGE, hint=hint)
    if file is None:
        return str(click.prompt(prompt, hide_input=True, confirmation_prompt=confirm, err=True))
    try:
        passphrase = file.readline().decode("utf-8-sig").rstrip("\r\n")
    except UnicodeDecodeError:
        passphrase = ""
    if not passphrase:
        hint = "correct the first line of --passphrase-file"
        raise Refused("the passphrase is empty or not UTF-8", code=ErrorCode.USAGE, hint=hint)
    return passphrase
