"""`gitops-ctl device`, with the jobs that edit the repository and contact no switch: `retire`, `rename` and `group`.

Logins and pauses are stored in the cluster, not in Git, and the commit may land long after the command has ended. So
they are prepared before the commit, in a way that is harmless until it lands, and that is undone if nothing is signed.
`retire` makes the devices own their logins, which are then deleted with them. `rename` adds the new name to each pause
of the old one. The old name leaves the pauses last, once the controller no longer has that device.
"""

from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial

import click

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_PRUNE,
    ANNOTATION_RENAMED_FROM,
    ANNOTATION_TAKES_OVER,
    CONSENT_ANNOTATIONS,
)
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import Pause, parse_pauses
from gitops_ctl.cli.device.change import DeviceEdit, device_command
from gitops_ctl.cli.device.login import login as login_command
from gitops_ctl.cli.device.replace import replace_device
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import get_object, get_objects, get_str
from gitops_ctl.devices.onboarding.data_edit import ProjectEditor, rename_file
from gitops_ctl.devices.onboarding.identity import MAX_NAME_LENGTH
from gitops_ctl.documents.edit.location import list_documents
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.sync.desired.order import Deletion
from gitops_ctl.sync.model import InventoryEntry
from gitops_ctl.sync.prune.plan import PruneSpec, check_size_guard
from gitops_ctl.workflows.changes.deleted_values import is_unanswered
from gitops_ctl.workflows.changes.device_files import DeclaredDevice, is_resolved
from gitops_ctl.workflows.changes.live_devices import (
    LiveDevice,
    copy_in_pauses,
    drop_from_pauses,
    get_login_name,
    list_unused_logins,
    tie_logins,
    wait_for_removal,
)
from gitops_ctl.workflows.pause.records import edit_pauses


@click.group("device")
def device_group() -> None:
    """Replace, retire, rename or group a switch, or change its login."""


device_group.add_command(replace_device)
device_group.add_command(login_command)


@device_group.command()
@click.argument("names", nargs=-1, required=True, metavar="NAME...")
@device_command
def retire(change: DeviceEdit, names: tuple[str, ...]) -> None:
    """Stop managing switches. Nothing is sent to them, so they may be dead or gone.

    One commit removes each switch from the data, from its groups and from the inventory. Its stored login is deleted
    if no other switch uses it. Its history stays readable.
    """
    devices = list({device.key: device for device in map(change.require_device, names)}.values())
    live = change.fetch_live(devices)
    for device, state in zip(devices, live, strict=True):
        change.require_no_apps(device, state, may_be_dead=True)
        _remove_files(change, device)
    _consent_to_removal(change, live)
    listed = format_list([device.name for device in devices])
    logins = list_unused_logins(live)
    echo(f"Retiring {listed}. Nothing is sent, and `gitops-ctl history` keeps what was recorded.")
    for device, state in zip(devices, live, strict=True):
        login = get_login_name(state.device)
        if login in logins:
            echo(f"The stored login of {device.name} is deleted with it.")
        elif login:
            echo(f"The stored login {login} stays: it is shared, `onboard` did not store it, or you may not read it.")
        if problem := state.describe_open_change():
            echo(f"Note that {problem}. The other devices of that change do not go on by themselves.")
        echo(*state.describe_release())
        change.print_mentions(device.name, ())
    echo(*dict.fromkeys(wait for state in live for wait in state.waits))
    _untie_logins(change, live, keep=logins)
    with change.undo_unless_signed(partial(tie_logins, logins=logins, is_tied=False)):
        change.cluster.run(partial(tie_logins, logins=logins, is_tied=True))
        change.commit(f"Retire {listed}")
    _wait_for_release(change, live)
    _leave_pauses(change, live)


def _untie_logins(change: DeviceEdit, devices: Sequence[LiveDevice], *, keep: Collection[str] = ()) -> None:
    """Undo what a withdrawn retirement has left, so that only the logins in `keep` are deleted with these devices."""
    tied = {
        name: [device]
        for device in devices
        for name, secret in device.secrets.items()
        if name not in keep
        and any(get_str(owner, "uid") == device.uid for owner in get_objects(secret, "metadata", "ownerReferences"))
    }
    change.cluster.run(partial(tie_logins, logins=tied, is_tied=False))


def _remove_files(change: DeviceEdit, device: DeclaredDevice) -> None:
    """Remove a device's data, its CiscoDevice and its hand-written configs. Resolving removes its resolved file."""
    if device.data is not None:
        device.data.remove_device(device.entry)
    for document in (device.inventory, *(item for item in device.configs if not is_resolved(item))):
        if document is not None:
            change.remove_document(document)


def _consent_to_removal(change: DeviceEdit, leaving: Sequence[LiveDevice]) -> None:
    """Add a prune consent to each Sync's document if deleting the devices `leaving` would exceed its prune limit."""
    for key, sync in {NamespacedName.from_object(item.sync): item.sync for item in leaving if item.sync}.items():
        own = [item for item in leaving if item.sync and NamespacedName.from_object(item.sync) == key]
        objects = [obj for item in own for obj in (item.device, *item.configs.values()) if obj]
        entries = (InventoryEntry(ObjectId.from_object(obj), "", get_str(obj, "metadata", "uid")) for obj in objects)
        view = view_as(Sync, sync)
        limits = PruneSpec(max_percent=view.spec.prune.max_percent)
        total = view.status.counts.objects
        guard = check_size_guard(tuple(map(Deletion, entries)), remaining=1, total=total, spec=limits)
        if not guard.message:  # within the prune limit
            continue
        for document in change.list_documents("Sync"):
            found = document.id
            if (found.kind, found.name) == ("Sync", key.name) and found.namespace in ("", key.namespace):
                change.annotate(document, ANNOTATION_ALLOW_PRUNE, guard.digest)


def _is_on_its_way(change: DeviceEdit) -> bool:
    """Return True if the command has made a commit that the controller will read without a further step."""
    is_sent = change.request.push or not len(change.checkout.repository.remotes)
    return is_sent and change.checkout.commit("HEAD") != change.parent


def _wait_for_release(change: DeviceEdit, leaving: Sequence[LiveDevice]) -> None:
    """Wait briefly for each switch that an upgrade holds. Until its release, `follow` would report a failed prune."""
    is_coming = _is_on_its_way(change)
    for device in leaving:
        if not device.upgrade_name:
            continue
        is_coming = is_coming and change.cluster.run(partial(wait_for_removal, device=device))
        if not is_coming:
            echo(f"Until the upgrade has released {device.key.name}, its deletion shows as failed, and is retried.")


def _leave_pauses(change: DeviceEdit, leaving: Sequence[LiveDevice]) -> None:
    """Wait until the controller has removed each device that a pause names, and then take its name out of the pauses.

    Until then, the pause must stay in effect. If the commit is not pushed, or is not applied soon, tell the user to run
    `resume` later.
    """

    async def leave(client: KubeClient, device: LiveDevice) -> bool:
        if not await wait_for_removal(client, device):
            return False
        edit = partial(drop_from_pauses, device=device.key)
        return await edit_pauses(client, NamespacedName.from_object(device.sync), edit)

    is_coming = _is_on_its_way(change)
    for device in leaving:
        if not device.is_named_by_pause():
            continue
        is_coming = is_coming and change.cluster.run(partial(leave, device=device))
        if not is_coming:
            name = device.key.name
            echo(f"A pause still names {name}. Once the commit has landed, run `gitops-ctl resume {name}`.")


@device_group.command()
@click.argument("old")
@click.argument("new")
@click.option("--keep-hostname", is_flag=True, help="Leave the hostname on the switch as it is.")
@device_command
def rename(change: DeviceEdit, old: str, new: str, *, keep_hostname: bool) -> None:
    """Give a switch another name.

    It keeps its login, enforcing, opt-ins, secrets, pause and history, and what Git owns on it. If its hostname is the
    old name, the hostname changes too. Nothing else is sent to the switch.
    """
    device = change.require_device(old)
    name = build_object_name(new)
    _, data = device.require_whole()
    _require_free_name(change, new)
    (live,) = change.fetch_live([device])
    _require_renamable(device, live)
    _require_unlocked(live)
    change.require_no_apps(device, live, may_be_dead=False)
    data.rename_device(device.name, new)
    echo(f"Renaming {device.name} to {name}.", _rename_host(data, device.name, new, is_kept=keep_hostname), *live.waits)
    if any(pause.covers(device.key) for pause in parse_pauses(live.sync)):
        echo(f"A pause of {device.name} also holds for {name}.")
    data.move_own_files(device.name, name)
    own = _rename_documents(change, device, live, name)
    change.print_mentions(device.name, own)
    _untie_logins(change, [live])

    async def change_pauses(client: KubeClient, edit: Callable[[list[Pause]], Iterable[Pause]]) -> None:
        if live.is_named_by_pause():
            await edit_pauses(client, NamespacedName.from_object(live.sync), edit)

    add_name = partial(copy_in_pauses, old=device.key, new=name)
    drop_name = partial(drop_from_pauses, device=device.key._replace(name=name))
    with change.undo_unless_signed(partial(change_pauses, edit=drop_name)):
        change.cluster.run(partial(change_pauses, edit=add_name))
        change.commit(f"Rename {device.name} to {name}")
    _leave_pauses(change, [live])


def _require_free_name(change: DeviceEdit, new: str) -> None:
    name = build_object_name(new)
    if not name or len(name) > MAX_NAME_LENGTH or not new.isprintable():
        hint = f"use up to {MAX_NAME_LENGTH} letters, digits and dashes"
        raise Refused(f"{new!r} cannot be the name of a device", code=ErrorCode.USAGE, hint=hint)
    if change.find_device(new) is not None:
        message = f"the repository already has a device {name}"
        raise Refused(message, code=ErrorCode.DUPLICATE_IDENTITY, hint="choose another name")


def _require_unlocked(live: LiveDevice) -> None:
    """Refuse to rename a switch during its upgrade, which would take the old name for retired."""
    if live.upgrade_name:
        message = f"the upgrade {live.upgrade_name} holds {live.key.name}"
        hint = "run this again once `gitops-ctl upgrade` shows the switch as done"
        raise Refused(message, code=ErrorCode.DEVICE_LOCKED, hint=hint)


def _require_renamable(device: DeclaredDevice, live: LiveDevice) -> None:
    """Refuse to rename a device that has an unfinished change, or that the controller does not have yet.

    Under a new name, an unfinished change would be sent again, even if it was halted. A device is also refused if one
    of its configuration objects is not named after it.
    """
    problem = live.describe_open_change()
    if any(map(is_unanswered, live.configs.values())):
        problem = f"{device.name} waits for an answer about deleted values"
    if problem:
        hint = f"settle that first; `gitops-ctl explain {device.name}` gives the next step"
        raise Refused(f"{problem}; nothing was renamed", code=ErrorCode.USAGE, hint=hint)
    if not live.device or len(live.configs) < len(device.configs):
        hint = "run `gitops-ctl follow`, then this command again"
        raise Refused(f"the controller does not have {device.name} yet", code=ErrorCode.USAGE, hint=hint)
    for item in device.configs:
        if item.id.name != device.name:
            message = f"{device.name} has a configuration with another name, {item.id.name}"
            hint = "keep all its keys in the data, under its own name"
            raise Refused(message, code=ErrorCode.USAGE, subject=str(item.file), hint=hint)


def _rename_host(data: ProjectEditor, old: str, new: str, *, is_kept: bool) -> str:
    """Set the renamed device's hostname in the data to `new`, if it is `old` and `is_kept` is false.

    Returns a sentence that tells the user what happens to the hostname.
    """
    device = data.resolve_device(build_object_name(new))
    path = ("system", "hostname") if get_str(device.configuration, "system", "hostname") else ("hostname",)
    if not (hostname := get_str(device.configuration, *path)):
        return "The data sets no hostname, so the switch keeps the one that it has."
    if is_kept or build_object_name(hostname) != old:
        return f"The hostname stays {hostname}."
    data.set_value(device, "/" + "/".join(path), new)
    return f"The hostname changes from {hostname} to {new}; --keep-hostname leaves it."


def _rename_documents(change: DeviceEdit, device: DeclaredDevice, live: LiveDevice, new: str) -> set[str]:
    """Rename a device's CiscoDevice and configuration documents to `new`, and return the old paths of their files.

    The documents get annotations that link them to the old objects, and lose their consents. A file that has only one
    document is renamed too, unless the new path exists.
    """
    inventory, _ = device.require_whole()
    change.annotate(inventory, ANNOTATION_RENAMED_FROM, device.name)
    for config in device.configs:
        change.set_field(config, ("spec", "deviceRef", "name"), new)
        uid = view_as(IOSXEConfig, live.configs[config.id.name]).metadata.uid
        change.annotate(config, ANNOTATION_TAKES_OVER, f"{config.id.name}/{uid}")
    documents = (inventory, *device.configs)
    for document in documents:
        change.set_field(document, ("metadata", "name"), new)
        for name in CONSENT_ANNOTATIONS.intersection(get_object(document.obj, "metadata", "annotations")):
            change.annotate(document, name, None)  # each was for the old object
    for document in documents:
        path = document.file.as_posix()
        moved = rename_file(path, device.name, new)
        if len(list_documents(document.file, document.text)) == 1 and not change.tree.files.is_file(moved):
            change.edits[moved] = change.read(document)
            change.edits[path] = None
    return {document.file.as_posix() for document in documents}


@device_group.command()
@click.argument("name")
@click.argument("wanted", metavar="GROUP")
@click.option("--leave", "left", metavar="GROUP", multiple=True, help="Take the switch out of this group. Repeatable.")
@device_command
def group(change: DeviceEdit, name: str, wanted: str, left: tuple[str, ...]) -> None:
    """Add a switch to a group of the data.

    The switch takes the group's values and drops its own copies of them, so that the next edit of the group reaches
    it. You see what that changes on the switch before you sign. Values that the group does not set stay.
    """
    declared = change.require_device(name)
    _, data = declared.require_whole()
    device = data.resolve_device(declared.entry)
    wanted = data.find_group(device, wanted)
    before = data.list_groups(device)
    for other in (data.find_group(device, other) for other in left):
        if other == wanted or other not in before:
            hint = f"it is in {format_list(before) or 'no group'}"
            raise Refused(f"{declared.name} cannot leave the group {other}", code=ErrorCode.USAGE, hint=hint)
        data.leave_group(declared.entry, other)
        echo(f"{declared.name} leaves the group {other}, and loses the values that only that group gave it.")
    count = data.join_group(device, wanted)
    if not change.edits:
        echo(f"{declared.name} is in the group {wanted} already, and has no copies of its values.")
        return
    echo(f"{declared.name} takes the values of the group {wanted}, and drops {count} of its own.")
    change.commit(f"Add {declared.name} to the group {wanted}")
