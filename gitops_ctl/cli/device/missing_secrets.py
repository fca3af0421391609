"""The part of `device replace` that asks for the secrets which only the old chassis had."""

import os
import sys
from collections.abc import Callable, Iterator, Sequence
from itertools import count
from typing import Final

import click

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.device.change import DeviceEdit
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.devices.access.pasted_secrets import convert_secret, name_type, read_pasted_secret
from gitops_ctl.devices.onboarding.cluster_objects import decode_secret
from gitops_ctl.devices.onboarding.kept_secrets import KeptSecret
from gitops_ctl.documents.nac.model import ResolvedDevice
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.workflows.changes.device_files import DeclaredDevice

_HASH_TYPES: Final = ("5", "8", "9")


def describe_secrets(kept: Sequence[KeptSecret]) -> Iterator[str]:
    """Yield the lines that say which secrets need a value, and which the new chassis keeps."""
    if needed := [secret for secret in kept if not secret.is_present]:
        yield from ("", "Only the old switch had these secrets. Each needs a value, which is not stored in Git:")
        yield from (f"  {secret.place}: {secret.key}" for secret in needed)
    if present := [secret.place for secret in kept if secret.is_present]:
        yield from ("", f"The new switch keeps the value that it has for {', '.join(present)}.")


def give_values(
    change: DeviceEdit,
    device: DeclaredDevice,
    resolved: ResolvedDevice,
    needed: Sequence[KeptSecret],
    resolve_configs: Callable[[], list[JsonObject]],
) -> tuple[str, dict[str, str]]:
    """Make the data refer to a stored value for each needed secret, and ask for the missing values.

    Return the name of the Secret for these values, and by key those that it does not have yet.
    """
    if not needed:
        return "", {}
    _, data = device.require_whole()

    # Only data that refers to a value names its Secret. The final keys are not known yet, so this is taken back.
    earlier = dict(change.edits)
    for secret in needed:
        data.set_secret(resolved, secret.pointer, secret.key)
    specs = (view_as(IOSXEConfig, config).spec for config in resolve_configs())
    name = next(item.name for spec in specs for item in spec.secret_refs if item.key == needed[0].key)
    change.edits.clear()
    change.edits.update(earlier)

    path = SECRET.path(device.key.namespace, name)
    found: JsonObject | None = change.cluster.run(lambda client: client.find(path))
    stored = decode_secret(found or EMPTY)
    if known := [secret.key for secret in needed if secret.key in stored]:
        echo(f"The stored value of {', '.join(known)} is used; `gitops-ctl secret` changes one.")
    values = _ask_values([secret for secret in needed if secret.key not in stored])

    for secret in needed:
        key = secret.key
        text = values.get(secret.key) or stored[secret.key].decode(errors="replace").rstrip("\r\n")
        kind, value = _convert_value(secret, text)
        if kind != secret.declared_type:
            data.set_value(resolved, secret.type_pointer, kind)
        if secret.key in values:
            values[secret.key] = value
        elif value != text:
            # Other data may use the stored value, so it stays as it is.
            key = _find_free_key(key, {*stored, *values})
            values[key] = value
        data.set_secret(resolved, secret.pointer, key)
    return name, values


def _find_free_key(key: str, taken: set[str]) -> str:
    return next(f"{key}_{number}" for number in count(2) if f"{key}_{number}" not in taken)


def _convert_value(secret: KeptSecret, text: str) -> tuple[str, str]:
    """Return the encryption type to declare and the value to store for a text, and say how it was understood."""
    if not secret.declared_type:
        return "", text
    given = read_pasted_secret(text, secret.declared_type, subject=secret.key)
    kind = secret.choose_type(given)
    value = convert_secret(given, kind, subject=secret.key)
    echo(f"{secret.key} is taken as {name_type(given.encryption)}, and sent as {name_type(kind)}.")
    return kind, value


def _ask_values(secrets: Sequence[KeptSecret]) -> dict[str, str]:
    """Return each secret's value by key, from the environment variable of that name or else from a prompt.

    Raises Refused if a value is missing and there is no terminal.
    """
    values = {secret.key: os.environ.get(secret.key, "") for secret in secrets}
    missing = [secret for secret in secrets if not values[secret.key]]
    if missing and not sys.stdin.isatty():
        commands = " and ".join(f"`gitops-ctl secret {secret.key}`" for secret in missing)
        hint = f"set each as an environment variable, or run {commands}; then run this command again"
        message = f"there is no value for {', '.join(secret.key for secret in missing)}; nothing was changed"
        raise Refused(message, code=ErrorCode.USAGE, hint=hint)

    if missing:
        echo("You can paste a value with its type, as a configuration shows it.", err=True)
    for secret in missing:
        form = " (the password, or its hash)" if secret.declared_type in _HASH_TYPES else ""
        values[secret.key] = click.prompt(f"{secret.place}{form}", hide_input=True, confirmation_prompt=True, err=True)
    return values
