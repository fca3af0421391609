"""The flags that the manager and the workers have in common."""

import functools
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Final

import click

from gitops_ctl.core.system.core_dumps import forbid_core_dumps
from gitops_ctl.kube.telemetry.logs import configure_logs

kubeconfig_option: Final = click.option(
    "--kubeconfig",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Kubeconfig file, when running outside a Pod.",
)
context_option: Final = click.option("--context", help="Kubeconfig context.")


def process_options[R](function: Callable[..., R]) -> Callable[..., R]:
    """Add the flags for health, metrics and logs. Before the command runs, set up the logs and forbid core dumps."""

    @click.option("--health-address", default="127.0.0.1:0", show_default=True)
    @click.option("--metrics-address", default="", help="Address for /metrics. Default: disabled.")
    @click.option("--log-level", type=click.Choice(["debug", "info", "warning", "error"]), default="info")
    @functools.wraps(function)
    def wrapped(*, log_level: str, **others: object) -> R:
        forbid_core_dumps()
        configure_logs(json_lines=not sys.stderr.isatty(), level=log_level)
        return function(**others)

    return wrapped
