"""The login options and prompts of `onboard`, `selftest` and `device replace`.

`prepare_access` works in this order, so that no password goes to a server whose key is not trusted:

1. With a jump host, it confirms that host's key and logs in to it once.
2. It fetches the host key of each device, without a login.
3. It refuses a key that differs from a pinned one, and asks about unknown keys, also with `--yes`.
4. It asks for the user name and the password.

Nothing is asked about the switches that `gitops-ctl lab` simulates: it has made their keys and their login.
"""

import os
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.nac.device_access import JUMP_PASSWORD_VARIABLE, PASSWORD_VARIABLE, read_login, split_jump_host
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import Table, confirm, echo, format_table
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, GitopsError, Refused, Unavailable
from gitops_ctl.core.host_key import HostKey
from gitops_ctl.core.progress import open_progress
from gitops_ctl.devices.access.credentials import Login, SshEndpoint, parse_login
from gitops_ctl.devices.access.lab_clients import LAB_ADDRESS, LAB_USERNAME
from gitops_ctl.devices.access.netconf.session import NetconfLimits
from gitops_ctl.devices.access.netconf.ssh import SshConnection
from gitops_ctl.devices.model.jump_host import get_jump_secret
from gitops_ctl.devices.onboarding.cluster_objects import name_jump_secret
from gitops_ctl.devices.onboarding.host_keys import STORED_LOGIN, KnownHosts, PinnedKeys, scan_host_keys
from gitops_ctl.devices.onboarding.model import AccessOptions, OnboardedDevice, StoredSecrets, get_login_secret
from gitops_ctl.server.lab_processes import LAB_KINDS, LabProcesses

_PARALLEL: Final = 32
_PARALLEL_THROUGH_JUMP_HOST: Final = 8
"""OpenSSH drops connections when more than ten logins are in progress."""
_NO_LOGIN: Final = Login("")
JUMP_HOST: Final = "the jump host"
_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)
_OPTIONS: Final = (
    click.option("-u", "--username", default="", help="User on the devices, unless a list of devices names one."),
    click.option(
        "--password-file",
        type=click.Path(exists=True, dir_okay=False, allow_dash=True),
        help="Read the password from this file, or from stdin for -. Default: GITOPS_CTL_DEVICE_PASSWORD, or a prompt.",
    ),
    click.option("--private-key", type=_FILE, help="Log in with this key. The password is then its passphrase."),
    click.option("--known-hosts", type=_FILE, help="Trust only the host keys in this file. They replace stored ones."),
    click.option("--allow-ssh-sha1", is_flag=True, help="Accept SHA-1 in SSH if a device has nothing better."),
    click.option("--jump-host", default="", metavar="USER@HOST[:PORT]", help="Connect through this jump host."),
    click.option("--jump-private-key", type=_FILE, help="Log in to the jump host with this key instead of a password."),
)


def login_options[T](function: Callable[..., T]) -> Callable[..., T]:
    """Add the options for logging in to devices, which the command receives as `access`. It adds `--yes` itself."""
    function = group_options("access", AccessOptions)(function)
    for option in reversed(_OPTIONS):
        function = option(function)
    return function


def require_usable_access(options: AccessOptions) -> None:
    """Raise UsageError for a combination of login options that cannot work."""
    if options.jump_private_key and not options.jump_host:
        raise click.UsageError("--jump-private-key needs --jump-host")
    if options.password_file == "-" and not options.confirmed:  # noqa: S105
        raise click.UsageError("a password on stdin needs --yes, since nothing can be asked")


def get_parallel_sessions(options: AccessOptions) -> int:
    """Return how many devices are contacted at a time."""
    return _PARALLEL_THROUGH_JUMP_HOST if options.jump_host else _PARALLEL


def prepare_access(devices: Sequence[OnboardedDevice], options: AccessOptions, stored: StoredSecrets) -> None:
    """Verify host keys and ask for the login. Set `endpoint` on each device that answers, and `error` on the others.

    `stored` has the credential Secrets of earlier runs, which supply pinned host keys and logins.

    Raises:
        GitopsError: a host key has changed or is not confirmed, or the jump host cannot be used.
    """
    known = KnownHosts(options.known_hosts)
    jump_host = _open_jump_host(options, known, stored) if options.jump_host else None
    servers: list[tuple[OnboardedDevice, SshEndpoint, PinnedKeys]] = []
    for device in devices:
        try:
            servers.append((device, *_describe_server(device, options, jump_host, known, stored)))
        except GitopsError as error:
            device.error = error
    with open_progress(sys.stderr) as progress:
        scanned = [server for _, server, _ in servers]
        results = scan_host_keys(scanned, parallel=get_parallel_sessions(options), progress=progress)
    answered: list[tuple[OnboardedDevice, SshEndpoint, HostKey, PinnedKeys]] = []
    for (device, server, pinned), result in zip(servers, results, strict=True):
        if isinstance(result, HostKey):
            answered.append((device, server, result, pinned))
        else:
            device.error = result
    if not answered:
        return
    lab = _find_own_lab([(server, key) for _, server, key, _ in answered], options)
    if lab is not None:
        echo("These are the simulated switches of `gitops-ctl lab`, so their host keys and login are known.", err=True)
        answered = [(device, server, key, _add_lab_key(pinned, key)) for device, server, key, pinned in answered]
    if lab is not None and not options.uses_stored_login:
        options = _add_lab_login(options, lab, [device for device, *_ in answered], stored)
    confirm_host_keys([entry[1:] for entry in answered])
    login = _ask_login([device for device, *_ in answered], options, stored)
    for device, server, key, _ in answered:
        own = replace(login, username=_find_username(device, options, stored) or login.username)
        device.endpoint = replace(server, host_keys=(key,), login=own)


def _find_own_lab(servers: Sequence[tuple[SshEndpoint, HostKey]], options: AccessOptions) -> LabProcesses | None:
    """Return this user's running lab if each of the servers is on this machine, and presents the key that it made."""
    if options.known_hosts or any(server.address != LAB_ADDRESS or server.jump_host for server, _ in servers):
        return None
    for lab in map(LabProcesses, LAB_KINDS):
        if lab.known_hosts.is_file() and lab.password_file.is_file() and lab.find_server():
            known = KnownHosts(lab.known_hosts)
            if all(key in known.find_optional(server.address, server.port) for server, key in servers):
                return lab
    return None


def _add_lab_key(pinned: PinnedKeys, key: HostKey) -> PinnedKeys:
    """Trust the key of a simulated switch, unless another is binding for it, as after `lab replace`."""
    return pinned if pinned.keys and pinned.is_binding else PinnedKeys((key,))


def _add_lab_login(
    options: AccessOptions, lab: LabProcesses, devices: Sequence[OnboardedDevice], stored: StoredSecrets
) -> AccessOptions:
    """Return the options with the lab's login, in place of what the user would be asked for."""
    has_password = options.password_file or options.private_key or os.environ.get(PASSWORD_VARIABLE)
    # The example switches take a new password. The first one would then count as a failed login.
    first = read_password_file(str(lab.password_file)).encode()
    is_changed = any(stored.get(get_login_secret(item.spec), {}).get("password", first) != first for item in devices)
    password_file = options.password_file if has_password or is_changed else str(lab.password_file)
    return replace(options, username=options.username or LAB_USERNAME, password_file=password_file)


def _describe_server(
    device: OnboardedDevice,
    options: AccessOptions,
    jump_host: SshEndpoint | None,
    known: KnownHosts,
    stored: StoredSecrets,
) -> tuple[SshEndpoint, PinnedKeys]:
    """Return the SSH endpoint of a device, still without a login, and the host keys that are pinned for it.

    If the repository has a CiscoDevice for it, that decides whether the jump host is used. Raises Refused if the device
    needs a jump host that was not given.
    """
    spec = device.spec
    host = device.listed.host
    if device.declared:
        wanted = spec.jump_host.address if spec.jump_host else ""
        if wanted and (jump_host is None or jump_host.address != wanted):
            hint = f"pass --jump-host USER@{wanted}"
            raise Refused(f"it is behind the jump host {wanted}", code=ErrorCode.USAGE, subject=device.name, hint=hint)
        jump_host = jump_host if get_jump_secret(device.declared) else None
    elif (listed := device.listed.jump_host) and jump_host is None:
        # From here, its address may be that of another device.
        hint = f"pass --jump-host {listed if '@' in listed else f'USER@{listed}'}"
        message = "it was not contacted, because the inventory reaches it through a jump host"
        raise Refused(message, code=ErrorCode.USAGE, subject=device.name, hint=hint)
    secret = stored.get(get_login_secret(spec), {})
    pinned = known.find(host, device.port, stored=_get_known_hosts(secret))
    if options.is_replacement and options.known_hosts is None:
        pinned = PinnedKeys((*known.find_optional(host, device.port), *pinned.keys), is_binding=False)
    may_opt_in = not device.declared or options.is_replacement
    allow_sha1 = spec.allow_ssh_sha1 or (may_opt_in and options.allow_ssh_sha1)
    return SshEndpoint(device.name, host, device.port, pinned.keys, _NO_LOGIN, allow_sha1, jump_host), pinned


def _get_known_hosts(secret: Mapping[str, bytes]) -> str:
    return (secret.get("known_hosts") or secret.get("knownHosts") or b"").decode(errors="replace")


def _open_jump_host(options: AccessOptions, known: KnownHosts, stored: StoredSecrets) -> SshEndpoint:
    """Verify the jump host's key, ask for its login, and return its endpoint.

    The login is tried once here, so that a wrong password is not repeated for every device.
    """
    user, address, port = split_jump_host(options.jump_host)
    pinned = known.find(address, port, stored=_get_known_hosts(stored.get(name_jump_secret(address), {})))
    server = SshEndpoint(JUMP_HOST, address, port, pinned.keys, _NO_LOGIN)
    with open_progress(sys.stderr) as progress:
        (key,) = scan_host_keys([server], parallel=1, progress=progress)
    if isinstance(key, Unavailable):
        hint = f"check --jump-host, and that its SSH port {port} is reachable from here"
        raise Unavailable(key.message, code=key.code, subject=address, hint=hint) from key
    if not isinstance(key, HostKey):
        raise key
    confirm_host_keys([(server, key, pinned)])
    data = read_login(f"{user}@{address}", options.jump_private_key, JUMP_PASSWORD_VARIABLE, "--jump-private-key")
    server = replace(server, host_keys=(key,), login=parse_login(data, name=address, username=user))
    limits = NetconfLimits()
    connection = SshConnection(server, tcp_s=limits.tcp_s, step_s=limits.hello_s, device=address)
    try:
        connection.open()
    except GitopsError as error:
        if error.code is not ErrorCode.DEVICE_CREDENTIAL_REFUSED:
            raise
        message = f"the jump host rejected the login of {user}; no device was contacted, and nothing was written"
        raise Refused(message, code=error.code, subject=address, hint="check its user and password or key") from None
    finally:
        connection.abort()
    return server


def confirm_host_keys(servers: Sequence[tuple[SshEndpoint, HostKey, PinnedKeys]]) -> None:
    """Show the SSH host keys that are not pinned, and ask whether to trust them. No option answers that question.

    Raises:
        BlockedError: DEVICE_HOST_KEY_REFUSED, a server presents another key than a pinned one that is binding.
        Refused: HOST_KEYS_INVALID, a key is not pinned, and there is no terminal to ask in.
    """
    unknown = [(server, key, pinned) for server, key, pinned in servers if key not in pinned.keys]
    if changed := [(server, key, pinned) for server, key, pinned in unknown if pinned.keys and pinned.is_binding]:
        server, key, pinned = changed[0]
        others = [other.name for other, _, _ in changed[1:]]
        is_managed = pinned.source == STORED_LOGIN and server.name != JUMP_HOST
        replaced = f"if the switch was replaced or erased, run `gitops-ctl device replace {server.name}`. Otherwise "
        raise BlockedError(
            f"the host key of {server.name} has changed: it presents {key.type} {key.fingerprint}, but "
            f"{pinned.source} has {pinned.keys[0].type} {pinned.keys[0].fingerprint}"
            + (f"\nthe keys of {format_list(others)} have changed too" if others else "")
            + "\nno password was sent to it, and nothing was written",
            code=ErrorCode.DEVICE_HOST_KEY_REFUSED,
            subject=f"{server.address} port {server.port}",
            hint=f"{replaced if is_managed else ''}check the key on the console with `show ip ssh`; if the new one is right, "
            f"put the output of `ssh-keyscan -p {server.port} {server.address}` into a file, and pass that with --known-hosts",
        )
    if not unknown:
        return
    rows = tuple(
        (server.name, server.address, str(server.port), key.type, key.fingerprint) for server, key, _ in unknown
    )
    table = format_table(Table(("NAME", "HOST", "PORT", "TYPE", "HOST KEY"), rows), wide=True, width=None)
    echo("", *table.splitlines(), "", err=True)
    echo("Whoever holds these keys gets the password. `show ip ssh` on a console shows the right key.", err=True)
    if not sys.stdin.isatty():
        raise _refuse_unknown_keys([server for server, _, _ in unknown])
    confirm("Trust these host keys?", hint="pass --known-hosts", err=True)


def _refuse_unknown_keys(servers: Sequence[SshEndpoint]) -> Refused:
    first = servers[0]
    scan = f"`ssh-keyscan -p {first.port} {first.address}`"
    if first.jump_host:
        scan += ", run on the jump host,"
    return Refused(
        f"the host key of {format_list([server.name for server in servers])} is not known, and there is no terminal "
        "to ask in\nno password was sent to it, and nothing was written",
        code=ErrorCode.HOST_KEYS_INVALID,
        hint=f"run this in a terminal; or put the output of {scan} into a file, likewise for each other host, "
        "check the keys, and pass the file with --known-hosts",
    )


def _find_username(device: OnboardedDevice, options: AccessOptions, stored: StoredSecrets) -> str:
    secret = stored.get(get_login_secret(device.spec), {})
    earlier = secret.get("username", b"").decode(errors="replace").strip()
    return device.spec.username or device.listed.username or options.username or earlier


def _ask_login(devices: Sequence[OnboardedDevice], options: AccessOptions, stored: StoredSecrets) -> Login:
    """Return the one login for all `devices`, from the options, a stored Secret, the environment or a prompt.

    Its user name is the default for the devices that have none of their own.
    """
    names = [_find_username(device, options, stored) for device in devices]
    username = names[0]
    earlier = stored.get(get_login_secret(devices[0].spec))
    if options.uses_stored_login and earlier:
        return parse_login(earlier, name=devices[0].name, username=username)
    if not all(names):
        if options.confirmed or not sys.stdin.isatty():
            raise click.UsageError("the user name on the devices is missing: pass --username")
        username = click.prompt("User name on the devices", err=True).strip()
    accounts = " and ".join(sorted({name or username for name in names}))
    password = read_password_file(options.password_file) if options.password_file else ""
    data = read_login(accounts, options.private_key, PASSWORD_VARIABLE, "--password-file", password)
    return parse_login(data, name=str(options.private_key or accounts), username=username)


def read_password_file(name: str) -> str:
    """Return the one line of a UTF-8 file, or of stdin for `-`."""
    data = sys.stdin.buffer.readline() if name == "-" else Path(name).read_bytes()
    try:
        password = data.decode("utf-8-sig").rstrip("\r\n")
    except UnicodeDecodeError:
        password = ""
    if not password or "\n" in password:
        message = "the password file does not hold one line of text"
        hint = "save the password alone, as UTF-8"
        raise Refused(message, code=ErrorCode.USAGE, subject=name, hint=hint)
    return password
