"""Cluster options shared by commands, and a client that lives as long as one command."""

import functools
import os
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

import click
from click.core import ParameterSource

from gitops_ctl.api.object_names import validate_namespace
from gitops_ctl.cli.output import echo_before_questions, echo_once
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused, Unavailable
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.workflows.checkout.cluster import ClusterChoice, build_unreachable_hint, choose_cluster

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient
    from gitops_ctl.kube.config import ClusterConfig


@dataclass(frozen=True, slots=True)
class ClusterTarget:
    """The cluster and namespace that the options select. An empty `namespace` means all."""

    kubeconfig: Path | None
    context: str | None
    namespace: str


def require_namespace(namespace: str, *, subject: str = "") -> None:
    """Require a namespace, for a command about one object.

    Raises:
        Refused: USAGE, the namespace is empty.
    """
    if not namespace:
        raise Refused("a namespace is required", code=ErrorCode.USAGE, subject=subject, hint="add --namespace")


def cluster_options[T](function: Callable[..., T]) -> Callable[..., T]:
    """Add `--kubeconfig`, `--context` and `-n/--namespace` to a command, which receives them as `target`."""
    help_text = "Namespace. Default: the one that `onboard` used here; otherwise lists cover all namespaces."

    @kubeconfig_options
    @click.option("-n", "--namespace", default="", help=help_text, callback=_choose_namespace)
    @functools.wraps(function)
    def run(*, kubeconfig: Path | None, context: str | None, namespace: str, **others: object) -> T:
        return function(target=ClusterTarget(kubeconfig, context, namespace), **others)

    return run


def _choose_namespace(context: click.Context, _option: click.Parameter, value: str) -> str:
    if context.get_parameter_source("namespace") is ParameterSource.DEFAULT:
        # click handles the options on the command line before those with a default.
        given = {name: value for name, value in context.params.items() if isinstance(value, (str, Path))}
        is_named = given.keys() & {"kubeconfig", "context"}
        if not is_named and (recorded := find_cluster(ClusterTarget(None, None, "")).recorded):
            value = recorded.namespace
    return validate_namespace(value)


def find_cluster(target: ClusterTarget) -> ClusterChoice:
    """Return the cluster of the running command: that of its options, of its checkout, or of KUBECONFIG."""
    context = click.get_current_context(silent=True)
    directory = context.params.get("directory") if context else None
    return choose_cluster(directory if isinstance(directory, Path) else Path(), target.kubeconfig, target.context)


def is_cluster_named(target: ClusterTarget) -> bool:
    """Return True if an option, KUBECONFIG or the checkout selects the cluster, rather than the default kubeconfig."""
    return bool(target.kubeconfig or target.context or os.environ.get("KUBECONFIG") or find_cluster(target).recorded)


def kubeconfig_options[FunctionT: Callable[..., object]](
    function: FunctionT,
) -> FunctionT:
    """Add `--kubeconfig` and `--context` to a cluster-wide command."""
    for option in (
        click.option("--context", help="Kubeconfig context."),
        click.option(
            "--kubeconfig",
            type=click.Path(exists=True, dir_okay=False, path_type=Path),
            help="Kubeconfig file. Default: the cluster that `onboard` used here, KUBECONFIG, or ~/.kube/config.",
        ),
    ):
        function = option(function)
    return function


async def load_cluster_config(target: ClusterTarget, *, with_credentials: bool = True) -> ClusterConfig:
    """Load the kubeconfig that the options select, or else the checkout's recorded one or the default.

    The cluster is not contacted, but exec plugins may run. Without `with_credentials`, the user's credentials are not
    loaded.
    """
    from gitops_ctl.kube.config import load_cluster  # noqa: PLC0415  imported by commands that need a cluster only

    choice = find_cluster(target)
    if choice.warning:
        echo_once(f"warning: {choice.warning}")
    kubeconfig = choice.require_kubeconfig()
    return await load_cluster(kubeconfig, context=choice.context, allow_exec=True, with_credentials=with_credentials)


@asynccontextmanager
async def connect(target: ClusterTarget | ClusterConfig) -> AsyncIterator[KubeClient]:
    """Yield a client with the user's credentials. The cluster is named before the first question or write.

    Raises:
        BlockedError: CLUSTER_UNREACHABLE, the API server does not respond.
    """
    from gitops_ctl.kube.client import KubeClient  # noqa: PLC0415

    config = await load_cluster_config(target) if isinstance(target, ClusterTarget) else target
    async with KubeClient(config, component="cli", clock=SystemClock()) as client:
        name = f"controller: {config.host}" + (f" (context {config.context})" if config.context else "")
        echo_before_questions(name)
        client.observe_writes(functools.partial(echo_once, name))
        try:
            yield client
        except Unavailable as error:
            # Unlike a controller, a command does not retry.
            raise BlockedError(
                f"{config.host}: {error.message}",
                code=ErrorCode.CLUSTER_UNREACHABLE,
                subject=error.subject,
                hint=build_unreachable_hint(error, config.host),
            ) from error


@contextmanager
def suggest_offline_option(option: str) -> Iterator[None]:
    """Add the command's offline `option` to the hint of a CLUSTER_UNREACHABLE error."""
    try:
        yield
    except BlockedError as error:
        if error.code is ErrorCode.CLUSTER_UNREACHABLE:
            error.hint = f"{error.hint}; to work without a cluster, pass {option}"
        raise


def run_with_client[T](target: ClusterTarget, job: Callable[[KubeClient], Awaitable[T]]) -> T:
    """Connect to the cluster in a new event loop, run the async `job` with the client, and return its result."""

    async def run() -> T:
        async with connect(target) as client:
            return await job(client)

    return run_loop(run())


def run_async[T](awaitable: Awaitable[T]) -> T:
    """Run a command's coroutine to completion."""
    return run_loop(awaitable)
