"""Reads the running configuration of a device for a command, with access data from the cluster or from options."""

import os
import sys
from collections.abc import Mapping
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

import click

from gitops_ctl.api.names import CISCO_API_VERSION
from gitops_ctl.api.object_names import build_object_name, validate_name
from gitops_ctl.cli.connection import ClusterTarget, connect, suggest_offline_option
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused, TerminalError
from gitops_ctl.core.host_key import find_pinned_keys
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.credentials import NETCONF_PORT, SSH_PORT, parse_device_endpoint, parse_jump_host
from gitops_ctl.devices.access.netconf.client import NetconfClient, SshEndpoint, parse_ssh_endpoint
from gitops_ctl.devices.drivers.importing import DeviceRead, read_whole_device
from gitops_ctl.devices.model.jump_host import get_jump_secret
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.kube.client import KubeClient

PASSWORD_VARIABLE: Final = "GITOPS_CTL_DEVICE_PASSWORD"  # noqa: S105
JUMP_PASSWORD_VARIABLE: Final = "GITOPS_CTL_JUMP_PASSWORD"  # noqa: S105


@dataclass(frozen=True, slots=True)
class DirectAccess:
    """Connection options for reaching a device without a cluster."""

    address: str
    port: int | None
    username: str
    known_hosts: Path | None
    private_key: Path | None
    allow_ssh_sha1: bool = False
    jump_host: str | None = None
    jump_private_key: Path | None = None


def build_direct_endpoint(device: str, access: DirectAccess) -> SshEndpoint:
    """Build a device's SSH endpoint from command-line options, without a cluster.

    known_hosts must list the device and any jump host. That is checked before the user is prompted for a password.
    """
    if not access.username:
        raise click.UsageError("--address needs --username")
    if access.jump_private_key and access.jump_host is None:
        raise click.UsageError("--jump-private-key needs --jump-host")
    file = access.known_hosts or Path.home() / ".ssh/known_hosts"
    port = access.port or NETCONF_PORT
    data = _read_known_hosts(file, access.address, port, "`show ip ssh` on the device's console")
    jump_host = None
    if access.jump_host is not None:
        user, address, jump_port = split_jump_host(access.jump_host)
        jump_data = _read_known_hosts(file, address, jump_port, "the one on the jump host")
        jump_data |= read_login(
            f"{user}@{address}", access.jump_private_key, JUMP_PASSWORD_VARIABLE, "--jump-private-key"
        )
        jump_data["username"] = os.fsencode(user)
        jump_host = parse_jump_host(jump_data, name=device, address=address, port=jump_port)
    data |= read_login(f"{access.username}@{access.address}", access.private_key, PASSWORD_VARIABLE, "--private-key")
    endpoint = parse_ssh_endpoint(data, name=device, address=access.address, port=port, username=access.username)
    return replace(endpoint, allow_sha1=access.allow_ssh_sha1, jump_host=jump_host)


def split_jump_host(text: str) -> tuple[str, str, int]:
    """Split `USER@HOST[:PORT]` into user, address and port. An error omits the text, which may have a password."""
    user, _, server = text.rpartition("@")
    with suppress(ValueError):
        parts = urlsplit(f"//{server}")
        if user and ":" not in user and parts.hostname and parts.netloc == server and "," not in text:
            return user, parts.hostname, SSH_PORT if parts.port is None else parts.port
    raise click.BadParameter(
        "give one jump host as USER@HOST or USER@HOST:PORT, with an IPv6 address in brackets", param_hint="--jump-host"
    )


def _read_known_hosts(file: Path, address: str, port: int, original: str) -> dict[str, bytes]:
    content = file.read_bytes() if file.exists() else b""
    try:
        find_pinned_keys(content.decode(errors="replace"), host=address, port=port)
    except TerminalError as error:
        error.subject = str(file)
        error.hint = (
            f"add the line that `ssh-keyscan -p {port} {address}` prints, after comparing the key with {original}"
        )
        raise
    return {"known_hosts": content}


def read_login(
    account: str, private_key: Path | None, variable: str, key_option: str, password: str = ""
) -> dict[str, bytes]:
    """Return a login as the data of a credential Secret: a password, or a private key with its passphrase.

    The password or passphrase is `password`, or else the environment variable `variable`. Without both and without a
    key, the user is prompted for the password of `account`. Without a terminal, the error suggests the option
    `key_option`.
    """
    password = password or os.environ.get(variable, "")
    if private_key is not None:
        return {"privateKey": private_key.read_bytes(), "passphrase": os.fsencode(password)}
    if not password and not sys.stdin.isatty():
        raise click.UsageError(f"there is no terminal to ask for the password: set {variable} or give {key_option}")
    return {"password": os.fsencode(password or click.prompt(f"Password of {account}", hide_input=True, err=True))}


async def fetch_endpoint(client: KubeClient, name: str, *, namespace: str) -> SshEndpoint:
    """Build an endpoint from the CiscoDevice `name` and its Secrets, read with the user's permissions."""
    subject = f"CiscoDevice/{namespace}/{name}"
    obj = await client.find(f"/apis/{CISCO_API_VERSION}/namespaces/{namespace}/ciscodevices/{name}")
    if obj is None:
        hint = "`kubectl get ciscodevices -A` lists the devices; without one, give --address"
        raise NotFound(f"there is no CiscoDevice {name} in {namespace}", subject=subject, hint=hint)

    spec = get_object(obj, "spec")
    reader = SecretReader(client, namespace=namespace)
    data = await _fetch_secret(reader, get_str(spec, "credentialSecretRef", "name"), subject)
    jump_data = await _fetch_secret(reader, get_jump_secret(spec), subject) if get_jump_secret(spec) else {}
    return parse_device_endpoint(spec, data, jump_data, name=name)


async def _fetch_secret(reader: SecretReader, name: str, subject: str) -> Mapping[str, bytes]:
    secret = await reader.read(validate_name(name)) if name else None
    if secret is None:
        message = f"the Secret {name} does not exist" if name else "spec.credentialSecretRef is not set"
        raise Refused(message, code=ErrorCode.DEVICE_CREDENTIAL_INVALID, subject=subject)
    return secret.data


async def read_stored_device(device: str, target: ClusterTarget) -> DeviceRead:
    """Read a device with its stored login, which shares the workers' count of failed logins."""
    name = validate_name(build_object_name(device) or device)
    async with AsyncExitStack() as stack:
        # The hint is for errors of the cluster, not for those of the device.
        with suggest_offline_option("--address"):
            client = await stack.enter_async_context(connect(target))
            endpoint = await fetch_endpoint(client, name, namespace=target.namespace)
        return await read_device(AccountGuard(client, target.namespace).protect(endpoint))


async def read_device(endpoint: SshEndpoint) -> DeviceRead:
    """Read a device's running configuration over NETCONF, and detect its driver, release and platform.

    No lock is taken.
    """
    async with NetconfClient().session(endpoint) as session:
        return await read_whole_device(session)
