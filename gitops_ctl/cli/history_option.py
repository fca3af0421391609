"""The option `--history`, which the local system passes to its manager and the manager to its network workers."""

from collections.abc import Callable
from typing import Any

import click

from gitops_ctl.api.names import HISTORY_LOCAL, HISTORY_OFF_OPTION, HISTORY_SECRET
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.devices.model.names import DEFAULT_HISTORY_SESSIONS, MAX_HISTORY_SESSIONS


def _validate(_context: click.Context, _option: click.Parameter, value: str) -> str:
    try:
        return (
            value if value in ("", HISTORY_LOCAL, HISTORY_OFF_OPTION) else parse_url(value, allow_file=True).normalised
        )
    except GitopsError as error:
        raise click.BadParameter(
            f"give `{HISTORY_LOCAL}`, `off` or the URL of a Git repository: {error.message}"
        ) from None


def history_option[FunctionT: Callable[..., Any]](function: FunctionT) -> FunctionT:
    """Add the option `--history`, which says where the devices' running configurations are kept, to a command."""
    help_text = (
        "Keep every running configuration of the devices in Git, on the worker's volume. With a URL, also push it "
        f"there, with the credentials in the Secret {HISTORY_SECRET}. Default: `local` for a new `up` or server, and with "
        "the chart value `devices`; otherwise `off`."
    )
    return click.option("--history", metavar="local|URL|off", default="", callback=_validate, help=help_text)(function)


def history_sessions_option[FunctionT: Callable[..., Any]](
    function: FunctionT,
) -> FunctionT:
    """Add the option `--history-sessions`, the number of devices that a worker subscribes to, to a command."""
    return click.option(
        "--history-sessions",
        type=click.IntRange(0, MAX_HISTORY_SESSIONS),
        default=DEFAULT_HISTORY_SESSIONS,
        show_default=True,
        help="With --history: how many devices a network worker subscribes to. It polls the others.",
    )(function)
