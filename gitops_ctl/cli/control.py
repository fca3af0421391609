"""`suspend`, `resume` and `reconcile`: a person's hand on a source or a Sync.

`suspend` and `resume` change `spec.suspend` of the live object and do not keep that field.  Where a Sync comes from Git and its
document has a value, now or later, that one wins at the next pass, and the command says so.
"""

from pathlib import Path
from typing import TYPE_CHECKING

import click

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, ANNOTATION_REQUESTED_AT
from gitops_ctl.cli.connection import Target, cluster_options, connected, run_async
from gitops_ctl.cli.kinds import GIT_SOURCE, IOSXE_CONFIG, SYNC, Named, naming_the_others, parse_named, ready_of
from gitops_ctl.cli.output import say
from gitops_ctl.core.clock import Clock, SystemClock, to_rfc3339
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Conflict, TransientError
from gitops_ctl.core.jsonvalue import JsonObject, bool_at, object_at, objects_at, text_at

if TYPE_CHECKING:
    from gitops_ctl.kube.transport import KubeClient

_MANAGER = "gitops-ctl-cli"
_POLL_S = 0.2
_TRIES = 5


@click.command()
@click.argument("what")
@cluster_options
def suspend(*, what: str, kubeconfig: Path | None, context: str | None, namespace: str) -> None:
    """Stop WHAT (gsrc/NAME or gsync/NAME) from fetching, or from changing anything."""
    target = Target(kubeconfig, context, namespace)
    run_async(_set_suspend(target, named=parse_named(what, namespace=namespace), value=True))


@click.command()
@click.argument("what")
@cluster_options
def resume(*, what: str, kubeconfig: Path | None, context: str | None, namespace: str) -> None:
    """Let a suspended WHAT (gsrc/NAME or gsync/NAME) go on."""
    target = Target(kubeconfig, context, namespace)
    run_async(_set_suspend(target, named=parse_named(what, namespace=namespace), value=False))


@click.command()
@click.argument("what")
@click.option("--wait/--no-wait", default=True, show_default=True, help="Wait until the pass has answered.")
@click.option("--timeout", default=60.0, show_default=True, help="Seconds to wait.")
@cluster_options
def reconcile(
    *, what: str, wait: bool, timeout: float, kubeconfig: Path | None, context: str | None, namespace: str
) -> int:
    """Ask for a pass over WHAT (gsrc/NAME, gsync/NAME or iosxeconfig/NAME) now.

    For an IOSXEConfig, the worker compares the device with Git, and retries a write that failed.
    The exit code is 1 if no answer comes in time or WHAT is not Ready afterwards, for example because a commit was refused.
    """
    target = Target(kubeconfig, context, namespace)
    named = parse_named(what, namespace=namespace, kinds=(GIT_SOURCE, SYNC, IOSXE_CONFIG))
    return run_async(_request(target, named=named, limit_s=timeout if wait else 0.0, clock=SystemClock()))


async def _set_suspend(target: Target, *, named: Named, value: bool) -> None:
    async with connected(target) as client, naming_the_others(client, named):
        tree = await set_suspend(client, named=named, value=value)
    say(f"{named} {'suspended' if value else 'resumed'}")
    if text_at(tree, "metadata", "annotations", ANNOTATION_OWNER_ID):
        say(
            "note: this object comes from Git; where its document sets spec.suspend, that value wins at the next pass of the"
            " Sync that applies it"
        )


async def set_suspend(client: "KubeClient", *, named: Named, value: bool) -> JsonObject:
    """Set the field and give it up: as its owner we would hold every later commit that sets another value.

    Raises:
        GitopsError: it cannot be written.  TransientError: it is set, but could not be given up.
    """
    tree = await client.patch_merge(named.path, {"spec": {"suspend": value}}, manager=_MANAGER)
    for _ in range(_TRIES):
        managers = [text_at(entry, "manager") for entry in objects_at(tree, "metadata", "managedFields")]
        if _MANAGER not in managers:
            return tree
        place = f"/metadata/managedFields/{managers.index(_MANAGER)}"
        is_ours: JsonObject = {"op": "test", "path": f"{place}/manager", "value": _MANAGER}
        try:
            tree = await client.patch_json(named.path, [is_ours, {"op": "remove", "path": place}], manager=_MANAGER)
        except Conflict:  # a write of the status has moved the entries
            tree = await client.get(named.path)
    raise TransientError(
        "spec.suspend is set, but others write all the time: a commit that sets it would be held",
        subject=str(named),
        hint="run the command again",
    )


def _report_outcome(tree: JsonObject, named: Named) -> int:
    """Say what stands against Ready, and return the exit code."""
    ready = ready_of(tree)
    if bool_at(tree, "spec", "suspend"):
        say(f"note: {named} is suspended, so nothing was fetched or applied; `gitops-ctl resume` lets it go on")
    elif text_at(ready, "status") == "False":
        say(f"error: {named} is not Ready: {text_at(ready, 'reason')}; `gitops-ctl status` says more", err=True)
        return 1
    elif text_at(ready, "status") != "True":
        say(f"note: {named} is not Ready yet; `gitops-ctl status --watch` follows it", err=True)
    return 0


def _is_writing(config: JsonObject) -> bool:
    """The worker answers a request with its comparison, before the write that follows from it."""
    phase, reason = text_at(config, "status", "phase"), text_at(ready_of(config), "reason")
    return phase in ("Applying", "Verifying") or reason == "Progressing"


async def _request(target: Target, *, named: Named, limit_s: float, clock: Clock) -> int:
    token = f"{to_rfc3339(clock.wall())}.{int(clock.boot_s() * 1000)}"
    body: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: token}}}
    answer = None
    async with connected(target) as client, naming_the_others(client, named):
        await client.patch_merge(named.path, body, manager=_MANAGER)
        say(f"{named} requested")
        deadline_s = clock.boot_s() + limit_s
        while limit_s and clock.boot_s() < deadline_s:
            tree = await client.get(named.path)
            status = object_at(tree, "status")
            answer = tree if text_at(status, "lastHandledReconcileAt") == token else None
            if answer is not None and not (named.kind is IOSXE_CONFIG and _is_writing(answer)):
                break
            await clock.sleep(_POLL_S)
    if answer is not None:
        say(f"{named} answered")
        return _report_outcome(answer, named)
    if limit_s:
        raise TransientError(
            f"no answer within {limit_s:g} s",
            code=ErrorCode.UNAVAILABLE,
            subject=str(named),
            hint=f"is the {'network worker' if named.kind is IOSXE_CONFIG else 'manager'} running? see `gitops-ctl status`",
        )
    return 0
