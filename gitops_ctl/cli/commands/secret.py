"""`gitops-ctl secret`: store in a Kubernetes Secret the value that Network as Code data refers to as `!env KEY`."""

import re
import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING, BinaryIO, Final

import click

from gitops_ctl.api.names import REQUEST_FOR_SECRET
from gitops_ctl.api.object_names import validate_name
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, require_namespace
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.cli.session import open_cluster_session
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.devices.config.grant_reasons import format_consent_command
from gitops_ctl.documents.nac.export import DEFAULT_SECRET_NAME
from gitops_ctl.kube.reconcile_requests import make_request_token, request_comparisons
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.kube.write_holds import fetch_holds
from gitops_ctl.workflows.changes.secret_values import (
    SecretUse,
    convert_for_uses,
    fetch_secret_uses,
    list_kept_communities,
    store_value,
)
from gitops_ctl.workflows.pause.scope import list_owners

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_NEW_KEY: Final = re.compile(r"[A-Z_][A-Z0-9_]{0,252}")
"""The usual form of a name after `!env`. Anything else may be the value, typed in the wrong place."""


@click.command()
@click.argument("key")
@click.option("--value-file", type=click.File("rb"), help="File with the value, or - for stdin. Default: ask.")
@click.option("--secret", "name", default="", help="Name of the Secret, if several have KEY.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
@cluster_options
def secret(*, key: str, value_file: BinaryIO | None, name: str, yes: bool, target: ClusterTarget) -> None:
    """Store the value of `!env KEY` with the controller, not in Git.

    Give the password itself, or the value as a configuration shows it, such as `7 0822455D0A16`. It is converted to the
    encryption type that the data declares, or refused. `0 VALUE` says that a value is clear text.

    Enforced devices get it without a commit: first a canary, then waves, and a login waits for a consent. A failure halts
    the others until you store another value. `gitops-ctl follow` shows them one by one, and `status` does not pass
    until all have it. A KEY in capitals can be stored before the commit that uses it, and is then not converted.

    The password with which gitops-ctl itself logs in is changed with `gitops-ctl device login`.
    """
    require_namespace(target.namespace, subject=key)
    with open_cluster_session(target) as session:
        listed = session.run(lambda client: fetch_secret_uses(client, target.namespace, typed_key=key))
        uses = select_uses(listed, key=key, name=name)
        secret_name = uses[0].secret if uses else validate_name(name) if name else _choose_secret(listed)
        echo(_describe_uses(key, uses, listed), err=True)
        if enforced := [use for use in uses if use.drift_policy == "revert"]:
            echo(*session.run(lambda client: _describe_writes(client, target.namespace, enforced)), err=True)
        if (enforced or not uses) and not yes:
            confirm("Go on?", hint="in a script, pass --yes", err=True)
        text, note = convert_for_uses(_read_value(key, value_file).decode(), uses)
        if note:
            echo(note, err=True)
        value = text.encode()
        place = NamespacedName(target.namespace, secret_name)
        if kept := session.run(lambda client: list_kept_communities(client, place, key, value, uses)):
            _confirm_kept_community(kept)
        session.run(lambda client: _require_same_login(client, target.namespace, enforced, text))
        session.run(lambda client: _store_and_announce(client, place, key, value, uses))
    if any(use.is_login for use in enforced):
        command = format_consent_command(["ManagementChange"])
        echo(f"Stored {key} in the Secret {secret_name}. An administrator's new login needs a signed consent.")
        echo(f"Next: `{command}`, and `gitops-ctl commit`.")
    elif uses:
        echo(f"Stored {key} in the Secret {secret_name}. Next: `gitops-ctl {'follow' if enforced else 'status'}`.")
    else:
        echo(
            f"Stored in the Secret {secret_name}. Next: write `!env` with this key in the data, and `gitops-ctl commit`."
        )


def _confirm_kept_community(devices: Sequence[str]) -> None:
    """Ask even with --yes, because the old community would stay valid. Only a person knows if it was a typing error."""
    hint = (
        "run `gitops-ctl commit --enforce` and `gitops-ctl follow` first, or revoke the old community with "
        "`gitops-ctl ticket global 'snmp-server community NEW RO' 'no snmp-server community OLD'`"
    )
    echo(f"Git does not own the present community of {format_list(devices)} yet, so it would stay valid.", err=True)
    confirm("Store the new one all the same?", hint=hint, err=True)


def _describe_uses(key: str, uses: Sequence[SecretUse], listed: Sequence[SecretUse]) -> str:
    if uses:
        return f"{key} is used by {format_list(sort_names(use.device for use in uses))}."
    known = f" The keys in use are {format_list(sorted({use.key for use in listed}))}." if listed else ""
    return f"No device uses this key yet.{known}"


async def _require_same_login(client: KubeClient, namespace: str, uses: Sequence[SecretUse], value: str) -> None:
    """Raise Refused if storing `value` would change the password with which the worker logs in to a device.

    The device would roll that change back. If the user may not read the stored logins, only print a note.
    """
    if not any(use.users for use in uses):
        return
    from gitops_ctl.workflows.logins.stored import fetch_logins  # noqa: PLC0415 - it loads the SSH library

    try:
        logins = (await fetch_logins(client, namespace)).logins
    except Forbidden as error:
        echo(f"note: it is not checked whether this is the password of gitops-ctl: {error.message}", err=True)
        return
    pairs = ((logins[use.device], user) for use in uses if use.device in logins for user in use.users)
    if cut_off := sorted({stored.device for stored, user in pairs if stored.is_cut_off_by(user, value)}):
        raise Refused(
            f"this is the password with which gitops-ctl logs in to {format_list(cut_off)}, so it would lose its access",
            code=ErrorCode.USAGE,
            hint="nothing is stored; change it with `gitops-ctl device login`",
        )


async def _describe_writes(client: KubeClient, namespace: str, uses: Sequence[SecretUse]) -> list[str]:
    """Return lines that say which devices of `uses` get a new secret value now, and what the others wait for."""
    device_syncs = await list_owners(client, DEVICE, namespace)
    owners = {NamespacedName(namespace, use.device): use.sync for use in uses}
    holds = await fetch_holds(client, {key: (sync, device_syncs.get(key)) for key, sync in owners.items()})
    written = [use.device for use in uses if NamespacedName(namespace, use.device) not in holds]
    waiting: dict[str, list[str]] = {}
    for device, hold in holds.items():
        waiting.setdefault(hold.message, []).append(device.name)
    lines = [f"A new value is written to {format_list(sort_names(written))}."] if written else []
    if len(written) > 1:
        lines.append("One of them goes first, unless it is the previous value. A failure halts the others.")
    return lines + [f"It is not written to {format_list(names)} yet: {cause}." for cause, names in waiting.items()]


def select_uses(uses: Sequence[SecretUse], *, key: str, name: str) -> list[SecretUse]:
    """Return the uses of the `!env` key `key`, which are all of one Secret. A new key has none.

    If `name` is not empty, only uses of the Secret with that name count.

    Raises:
        Refused: USAGE, several Secrets have the key, or it is unused and is not a name in capitals.
    """
    selected = [use for use in uses if use.key == key and name in ("", use.secret)]
    if not selected and not _NEW_KEY.fullmatch(key):
        # The argument is not repeated, since it may be the value itself.
        known = f"the keys in use are {format_list(sorted({use.key for use in uses}))}; " if uses else ""
        hint = f"{known}write a new one in capitals, such as TACACS_KEY, or first commit the data with its `!env`"
        raise Refused("no device refers to this key", code=ErrorCode.USAGE, hint=hint)
    if len(names := sorted({use.secret for use in selected})) > 1:
        raise Refused(f"{key} is a key of {format_list(names)}", code=ErrorCode.USAGE, hint="choose one with --secret")
    return selected


def _choose_secret(uses: Sequence[SecretUse]) -> str:
    """Return the name of the Secret for a new key: the one that the devices use, or the default if they use none.

    `commit` will look for the key there. Raises Refused if they use several Secrets.
    """
    if len(names := sorted({use.secret for use in uses})) > 1:
        raise Refused(f"the devices use {format_list(names)}", code=ErrorCode.USAGE, hint="choose one with --secret")
    return names[0] if names else DEFAULT_SECRET_NAME


def _read_value(key: str, file: BinaryIO | None) -> bytes:
    if file is None and not sys.stdin.isatty():
        raise Refused("there is no terminal to ask in", code=ErrorCode.USAGE, hint="pass --value-file")
    if file is None:
        return str(click.prompt(f"Value of {key}", hide_input=True, confirmation_prompt=True, err=True)).encode()
    try:
        lines = file.read().decode("utf-8-sig").rstrip("\r\n").splitlines()
    except UnicodeDecodeError:
        lines = []
    if not lines:
        raise Refused("the value is empty or not UTF-8", code=ErrorCode.USAGE, hint="correct the file of --value-file")
    return "\n".join(lines).encode()


async def _store_and_announce(
    client: KubeClient, secret: NamespacedName, key: str, value: bytes, uses: Sequence[SecretUse]
) -> None:
    """Store a value in the Secret, and ask the worker to compare each unpaused configuration in `uses` with its device.

    The worker would not notice the change by itself, because it may not watch Secrets.
    """
    await store_value(client, secret, key, value)
    paths = [use.path for use in uses if use.drift_policy != "pause"]
    await request_comparisons(client, paths, REQUEST_FOR_SECRET + make_request_token(client.clock))
