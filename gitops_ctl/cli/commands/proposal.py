"""`gitops-ctl proposal reopen`: renew a pull request that was closed, deleted, reverted or outdated."""

import click

from gitops_ctl.api.names import ANNOTATION_REOPEN_AT, CLI_MANAGER
from gitops_ctl.api.object_names import validate_name
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, require_namespace, run_async
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.kube.reconcile_requests import make_request_token
from gitops_ctl.kube.resources import PROPOSAL

_POLL_S = 0.2


@click.group()
def proposal() -> None:
    """Manage the pull requests that the controllers open."""


@proposal.command()
@click.argument("name")
@click.option(
    "--wait/--no-wait", default=True, show_default=True, help="Wait until the controller has handled the request."
)
@click.option("--timeout", default=60.0, show_default=True, help="Seconds to wait.")
@cluster_options
def reopen(*, name: str, wait: bool, timeout: float, target: ClusterTarget) -> None:
    """Propose the change of the Proposal NAME again.

    Use this after its pull request was declined, deleted or reverted. An open pull request is rebuilt if its base has
    moved, and the forge may then dismiss its approvals. Nothing is force-pushed over another person's changes to the
    branch.
    """
    require_namespace(target.namespace)
    run_async(_reopen(target, name=validate_name(name), limit_s=timeout if wait else 0.0, clock=SystemClock()))


async def _reopen(target: ClusterTarget, *, name: str, limit_s: float, clock: Clock) -> None:
    token = make_request_token(clock)
    path = PROPOSAL.path(target.namespace, name)
    body: JsonObject = {"metadata": {"annotations": {ANNOTATION_REOPEN_AT: token}}}
    subject = f"Proposal/{target.namespace}/{name}"
    async with connect(target) as client:
        await client.patch_merge(path, body, manager=CLI_MANAGER)
        echo(f"{subject} reopen requested")
        deadline_s = clock.boot_s() + limit_s
        while limit_s and clock.boot_s() < deadline_s:
            status = get_object(await client.get(path), "status")
            if get_str(status, "lastHandledReopenAt") == token:
                ready = get_condition(status, "Ready") or {}
                echo(f"{get_str(ready, 'reason')}: {get_str(ready, 'message')}")
                return
            await clock.sleep(_POLL_S)
    if limit_s:
        raise TransientError(
            f"the request was not handled within {limit_s:g} s",
            code=ErrorCode.UNAVAILABLE,
            subject=subject,
            hint="is the manager running? see the conditions of the Proposal",
        )
