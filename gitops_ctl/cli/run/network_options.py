"""The manager's flags for network controllers."""

import functools
from collections.abc import Callable
from typing import Any, TypeVar

import click

from gitops_ctl.controllers.options import NetworkOptions
from gitops_ctl.core.name_formats import is_dns_label

R = TypeVar("R")


def network_options(function: Callable[..., R]) -> Callable[..., R]:
    """Add the flag and pass `network` to the function, or None if no namespace is named.

    It must wrap `device_options`, which consumes the `--worker-*` flags that both kinds of worker share.
    """

    @functools.wraps(function)
    def wrapped(*arguments: Any, controller_namespace: tuple[str, ...], **given: Any) -> R:
        if invalid := [name for name in controller_namespace if not is_dns_label(name)]:
            raise click.UsageError(f"--controller-namespace: {invalid[0]!r} is not the name of a namespace")
        if controller_namespace and not given["worker_image"]:
            raise click.UsageError("--controller-namespace requires --worker-image")
        options = NetworkOptions(
            namespaces=frozenset(controller_namespace),
            worker_image=given["worker_image"],
            worker_pull_secrets=tuple(given["worker_pull_secret"]),
            worker_fs_group=given["worker_fs_group"],
        )
        return function(*arguments, network=options if controller_namespace else None, **given)

    return click.option(
        "--controller-namespace",
        multiple=True,
        help="Run a worker for each NetworkController of this namespace. Repeatable.",
    )(wrapped)
