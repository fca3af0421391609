"""`gitops-ctl resume`: end a pause or a suspension, after showing the writes that follow."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING

import click

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.cli.commands.control import set_suspend_and_report
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_async, run_with_client
from gitops_ctl.cli.kinds import SYNC, ObjectRef, parse_object_ref, suggest_existing_names
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.workflows.pause.preview import ResumePreview, preview_resume
from gitops_ctl.workflows.pause.records import edit_pauses, end_pauses
from gitops_ctl.workflows.pause.scope import read_scope

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


@click.command()
@click.argument("what", nargs=-1, metavar="[DEVICE... | gsrc/NAME | gsync/NAME]")
@click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
@cluster_options
def resume(*, what: tuple[str, ...], yes: bool, target: ClusterTarget) -> None:
    """End the pause of each DEVICE or of all devices, or resume a suspended GitSource or Sync.

    First the devices are compared with Git, and what will be written is shown. To keep a change that was made by hand,
    take it into Git with `gitops-ctl nac adopt` before you resume.
    """
    if not any("/" in word for word in what):
        run_with_client(target, partial(_resume_devices, namespace=target.namespace, names=what, yes=yes))
        return
    if len(what) > 1:
        raise click.UsageError("name devices, or one GitSource or Sync")
    ref = parse_object_ref(what[0], namespace=target.namespace)
    if ref.kind is SYNC:
        preview = run_with_client(target, partial(_preview_sync, ref=ref))
        _confirm_writes(preview, yes=yes, is_suspended=True)
    run_async(set_suspend_and_report(target, ref=ref, value=False))


async def _preview_sync(client: KubeClient, *, ref: ObjectRef) -> ResumePreview:
    async with suggest_existing_names(client, ref):
        sync = await client.get(ref.path)
    before = {NamespacedName(ref.namespace, ref.name): SyncHolds.from_sync(sync)}
    namespace = view_as(Sync, sync).spec.target_namespace or ref.namespace
    scope = await read_scope(client, namespace)
    return await preview_resume(client, namespace, scope, before, lambda holds: replace(holds, suspended=None))


async def _resume_devices(client: KubeClient, *, namespace: str, names: Sequence[str], yes: bool) -> None:
    scope = await read_scope(client, namespace)
    now = client.clock.wall()
    # A Sync keeps its pause after a device has left, or was renamed.
    keys = scope.syncs | set(map(NamespacedName.from_object, (await client.list_all(SYNC.path(namespace))).items))
    before = {key: SyncHolds.from_sync(sync) for key in keys if (sync := await client.find(SYNC.path(*key)))}
    active = {key: [pause for pause in holds.pauses if pause.is_active(now)] for key, holds in before.items()}
    named = {NamespacedName(pause.namespace, name) for pause in chain(*active.values()) for name in pause.names}
    selected = scope.select(names, also=(key for key in named if namespace in ("", key.namespace)))
    edit = partial(
        end_pauses, namespace=selected[0].namespace if selected else namespace, names={key.name for key in selected}
    )
    paused = [key for key, pauses in active.items() if list(edit(pauses)) != pauses]
    if paused:
        preview = await preview_resume(
            client, namespace, scope, before, lambda holds: replace(holds, pauses=tuple(edit(holds.pauses)))
        )
        _confirm_writes(preview, yes=yes)
        await asyncio.gather(*(edit_pauses(client, key, edit) for key in paused))
    what = format_list([key.name for key in selected]) or "all devices"
    echo(f"Writes to {what} are no longer paused." if paused else f"There is no pause of {what}.")
    for key in sorted(key for key, holds in before.items() if holds.suspended and key in scope.syncs):
        command = f"gitops-ctl resume gsync/{key.name} -n {key.namespace}"
        echo(f"note: the Sync {key.name} is suspended, which holds the writes too; run `{command}`", err=True)


def _confirm_writes(preview: ResumePreview, *, yes: bool, is_suspended: bool = False) -> None:
    if not preview.lines:
        return
    echo(*preview.lines, "")
    if preview.reverted:
        device = preview.reverted[0] if len(preview.reverted) == 1 else "DEVICE"
        # A suspended Sync applies no commit, so a pause has to hold the device meanwhile.
        first = f"run `gitops-ctl pause {device}`, resume the Sync, and then" if is_suspended else "first"
        echo(
            f"To keep a change that was made by hand, {first} run `gitops-ctl nac adopt {device}` and `gitops-ctl commit`.",
            "If the history is off, edit the data instead of the first command.",
        )
    if not yes:
        confirm("Resume?", hint="review the writes above, then pass --yes")
