"""`gitops-ctl pause`: stop the writes to devices without a commit."""

import asyncio
from collections.abc import Sequence
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.api.write_holds import Pause, describe_targets
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_with_client
from gitops_ctl.cli.output import echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.reviews import fetch_user_info
from gitops_ctl.workflows.pause.records import edit_pauses
from gitops_ctl.workflows.pause.scope import read_scope

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_MAX_REASON_LENGTH: Final = 200
_MAX_DURATION: Final = timedelta(days=366)
_PERSON_PREFIX: Final = "system:serviceaccount:gitops-ctl-people:"
"""That of the accounts of `server grant`, which are named ROLE.PERSON."""


def _parse_duration(_context: click.Context, _option: click.Parameter, text: str | None) -> timedelta | None:
    if text is None:
        return None
    try:
        seconds = to_seconds(text)
    except ValueError:
        raise click.BadParameter(f"{text!r} is no duration; write 30m, 4h or 72h") from None
    if not 1 <= seconds <= _MAX_DURATION.total_seconds():
        raise click.BadParameter("give between a second and a year, or leave it out to pause until `resume`")
    return timedelta(seconds=round(seconds))


@click.command()
@click.argument("devices", nargs=-1, metavar="[DEVICE]...")
@click.option("--for", "duration", callback=_parse_duration, help="Resume after this time, such as 4h. Default: never.")
@click.option("--reason", default="", help="Why, for whoever sees the pause.")
@cluster_options
def pause(*, devices: tuple[str, ...], duration: timedelta | None, reason: str, target: ClusterTarget) -> int:
    """Stop all writes to each DEVICE, or to all devices, without a commit.

    Changes, repairs and upgrades wait until `gitops-ctl resume`. A write in progress ends as usual. Devices are still
    compared with Git, and their history is kept. A DEVICE can also be a network controller or a Talos cluster.

    Exit code: 1 if a part could not be paused. The rest is paused all the same.
    """
    # An emergency stop is not refused for its reason.
    reason = " ".join(reason.split())[:_MAX_REASON_LENGTH]
    return run_with_client(
        target, partial(_pause, namespace=target.namespace, names=devices, duration=duration, reason=reason)
    )


async def _pause(
    client: KubeClient, *, namespace: str, names: Sequence[str], duration: timedelta | None, reason: str
) -> int:
    scope, user = await asyncio.gather(read_scope(client, namespace), fetch_user_info(client))
    selected = scope.select(names)
    now = client.clock.wall().replace(microsecond=0)
    person = get_str(user, "username")
    namespaces = {target.namespace for target in selected or scope.targets}
    pauses = [
        Pause(
            by=person.partition(".")[2] if person.startswith(_PERSON_PREFIX) else person,
            at=now,
            reason=reason,
            namespace=each,
            names=frozenset(target.name for target in selected),
            until=now + duration if duration else None,
        )
        for each in sorted(namespaces)
    ]
    stored = await asyncio.gather(*(edit_pauses(client, sync, lambda old: [*old, *pauses]) for sync in scope.syncs))
    if not pauses or not any(stored):
        place = f" in the namespace {namespace}" if namespace else ""
        hint = f"you may not list {format_list(scope.hidden)}" if scope.hidden else "see `gitops-ctl status`"
        raise NotFound(f"found no device{place} that comes from Git, so nothing was paused", hint=hint)
    echo(f"Writes to {describe_targets(pauses[0])} in {format_list(sorted(namespaces))} are {pauses[0].describe()}.")
    command = " ".join(
        ("gitops-ctl resume", *(target.name for target in selected), *(("-n", namespace) * bool(namespace)))
    )
    echo(f"A write in progress ends as usual; `gitops-ctl status` shows it. To go on: `{command}`.")
    gaps = scope.list_gaps(selected)
    echo(*(f"error: some writes may go on: {gap}" for gap in gaps), err=True)
    return 1 if gaps else 0
