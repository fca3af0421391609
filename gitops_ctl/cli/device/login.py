"""`gitops-ctl device login`: its options, the choice of devices, and its report."""

import re
import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import BinaryIO, Final

import click

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.commit.command import commit_options, unconfirmed_option
from gitops_ctl.cli.commit.flow import CommitRequest
from gitops_ctl.cli.connection import require_namespace, run_with_client
from gitops_ctl.cli.device.rotation import LoginRotation, RotationOptions
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import sort_names
from gitops_ctl.devices.access.credentials import NEXT_PASSWORD_KEY
from gitops_ctl.devices.access.pasted_secrets import find_password, read_pasted_secret
from gitops_ctl.devices.access.secret_forms import CLEAR_TEXT
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.checkout.cluster import require_no_rehearsal
from gitops_ctl.workflows.logins.planner import NewLogin
from gitops_ctl.workflows.logins.progress import LoginResult, LoginState
from gitops_ctl.workflows.logins.stored import LoginStore, StoredLogin, fetch_logins

_MAX_PASSWORD_LENGTH: Final = 127
_USERNAME: Final = re.compile(r"[\w.@\\-]{1,64}", re.ASCII)
_DONE: Final = (LoginResult.CHANGED, LoginResult.USES_KEY)


@click.command()
@click.argument("devices", nargs=-1, metavar="[DEVICE]...")
@click.option("-u", "--username", default="", help="New user name. The old user stays on the devices.")
@click.option(
    "--password-file", type=click.File("rb"), help="File with the new password, or - for stdin. Default: ask."
)
@click.option("--stored-only", is_flag=True, help="Write to no device: the password was changed in another way.")
@click.option("--enforce", is_flag=True, help="From now on, write to the devices that are only compared.")
@unconfirmed_option
@click.option(
    "--timeout",
    type=click.IntRange(1),
    default=600,
    show_default=True,
    help="Seconds to wait while no device makes progress.",
)
@commit_options
def login(  # noqa: PLR0913 - one parameter per option
    *,
    devices: tuple[str, ...],
    username: str,
    password_file: BinaryIO | None,
    stored_only: bool,
    enforce: bool,
    unconfirmed: tuple[str, ...],
    timeout: int,
    directory: Path,
    request: CommitRequest,
) -> int:
    """Change the password with which gitops-ctl logs in to each DEVICE. Default: all devices.

    A local user gets the password through two signed commits: the change, and the consent to its plan. For a user on a
    TACACS+ or RADIUS server, only the stored password changes. The old password is kept until the new one works, so you
    can interrupt the command at any time. Run it again to finish; it remembers the new password.

    Exit code: 0 if every device has the new login, 1 otherwise.
    """
    target = request.target
    require_no_rehearsal(directory)
    require_namespace(target.namespace, subject="device login")
    if stored_only and (enforce or unconfirmed):
        raise click.UsageError("--stored-only writes to no device; omit --enforce and --allow-unconfirmed")

    store = run_with_client(target, lambda client: fetch_logins(client, target.namespace))
    selected, states = _select_devices(store, devices)
    username, password = _read_new_login(selected, username, password_file)
    new = NewLogin(username, password, is_stored_only=stored_only, enforces=enforce)
    unconfirmed = tuple(map(build_object_name, unconfirmed))
    with open_checkout(directory) as checkout:
        rotation = LoginRotation(checkout, store, selected, RotationOptions(new, request, unconfirmed, timeout))
        states |= rotation.run()

    kept = [*(("--username", username) if username else ()), *(("--push",) if request.push else ())]
    if password_file and not any(NEXT_PASSWORD_KEY in store.secrets[item.secret].data for item in selected):
        kept += ["--password-file", _name_file(password_file)]  # nothing remembers the password yet
    again = [*devices, *(("--stored-only",) if new.is_stored_only else ())]
    _print_report(
        {name: states[name] for name in sort_names(states)},
        command=["gitops-ctl", "device", "login", *kept],
        arguments=again,
    )
    if old := sorted({item.login.username for item in selected} - {username} if username else ()):
        echo(f"The user {format_list(old)} stays on the devices. Once all is changed, you can remove it from the data.")
    return int(any(state.result not in _DONE for state in states.values()))


def _name_file(file: BinaryIO) -> str:
    return name if (name := str(getattr(file, "name", "<stdin>"))) != "<stdin>" else "-"


def _select_devices(store: LoginStore, names: Sequence[str]) -> tuple[list[StoredLogin], dict[str, LoginState]]:
    """Return the stored logins of the named devices that use a password, and by name why the others are skipped.

    No `names` means all devices. Raises GitopsError if a name is unknown, if no device uses a password, or if a
    selected login is shared with a device that is not named.
    """
    wanted = {build_object_name(name): name for name in names} or dict.fromkeys(store.logins, "")
    if unknown := [given for name, given in wanted.items() if name not in store.logins]:
        hint = f"the devices are {format_list(sort_names(store.logins)) or 'none'}"
        raise NotFound(f"there is no device {format_list(unknown)}", hint=hint)
    selected = []
    states = {}
    for item in (store.logins[name] for name in sorted(wanted)):
        if item.endpoint is None:
            states[item.device] = LoginState(LoginResult.BLOCKED, item.problem)
        elif item.login.private_key:
            states[item.device] = LoginState(LoginResult.USES_KEY, "it logs in with a key, which stays")
        else:
            selected.append(item)
    if not selected:
        hint = "`gitops-ctl onboard` stores the login of a device"
        raise Refused("none of these devices has a stored password", code=ErrorCode.USAGE, hint=hint)
    secrets = {item.secret for item in selected}
    if others := sorted(name for name, item in store.logins.items() if item.secret in secrets and name not in wanted):
        hint = "name those devices too, or name none to change all"
        raise Refused(f"the same stored login is used for {format_list(others)}", code=ErrorCode.USAGE, hint=hint)
    return selected, states


def _read_new_login(selected: Sequence[StoredLogin], username: str, file: BinaryIO | None) -> tuple[str, str]:
    """Read the new password, and return the new user name and that password. An empty name keeps the present user.

    If an earlier change of the login is unfinished, its name and password are the default.
    """
    unfinished = {
        ("" if item.login.next.username == item.login.username else item.login.next.username, item.login.next.password)
        for item in selected
        if item.login.next
    }
    earlier = unfinished.pop() if len(unfinished) == 1 else None
    password = _read_password(file, has_default=earlier is not None)
    if earlier is not None and password in ("", earlier[1]):
        username = username or earlier[0]
        password = earlier[1]
    if username and not _USERNAME.fullmatch(username):
        raise click.BadParameter("use up to 64 letters, digits and . _ - @ \\", param_hint="--username")
    fixed = [item.device for item in selected if item.has_fixed_username and item.login.username != username]
    if username and fixed:
        hint = "store the user name with the password, and remove `username` from the file of each of these devices"
        raise Refused(f"the user name of {format_list(fixed)} is set in Git", code=ErrorCode.USAGE, hint=hint)
    return username, password


def _decode_password(text: str) -> str:
    """Return the password in a text that may be pasted with its encryption type; raises Refused for a hash."""
    given = read_pasted_secret(text, CLEAR_TEXT, subject="the new password")
    if password := find_password(given):
        return password
    hint = "give the password itself; if this text is the password, give it as `0 VALUE`"
    raise Refused(f"nobody can log in with a value of type {given.encryption}", code=ErrorCode.USAGE, hint=hint)


def _read_password(file: BinaryIO | None, *, has_default: bool) -> str:
    """Read the new password from `file` or the terminal, and validate it.

    `has_default` says that an unfinished change has stored a password. The result "" then means to use that one.
    """
    if file is not None:
        password = file.read().decode("utf-8-sig", errors="surrogateescape").rstrip("\r\n")
    elif sys.stdin.isatty():
        question = "New password (Enter keeps that of the unfinished change)" if has_default else "New password"
        default = "" if has_default else None
        password = click.prompt(
            question, default, hide_input=True, confirmation_prompt=True, show_default=False, err=True
        )
    elif has_default:
        password = ""
    else:
        raise Refused("there is no terminal to ask in", code=ErrorCode.USAGE, hint="pass --password-file")
    password = password and _decode_password(password)
    is_valid = 0 < len(password) <= _MAX_PASSWORD_LENGTH and password.isprintable() and password == password.strip()
    if not is_valid and (password or file is not None):
        hint = f"use one line of 1 to {_MAX_PASSWORD_LENGTH} printable characters, without a space at either end"
        raise Refused("a device would not take this password", code=ErrorCode.USAGE, hint=hint)
    return password


def _print_report(states: Mapping[str, LoginState], *, command: Sequence[str], arguments: Sequence[str]) -> None:
    rows = tuple((name, state.result.value, state.detail or "-") for name, state in states.items())
    echo("")
    write_result(CommandResult("Login", {}, Table(("DEVICE", "LOGIN", "CAUSE"), rows)), form=OutputFormat.WIDE)
    if steps := list(list_next_steps(states, command, arguments)):
        echo("", "The old login is kept for each device that is not changed. Next:", *(f"  {step}" for step in steps))


def list_next_steps(
    states: Mapping[str, LoginState], command: Sequence[str], arguments: Sequence[str]
) -> Iterator[str]:
    """Yield one line of advice for each group of devices whose login was not changed for the same reason.

    `command` followed by `arguments` is the command line that repeats this run.
    """
    again = (*command, *arguments)
    by_result: dict[LoginResult, list[str]] = {}
    for name, state in states.items():
        by_result.setdefault(state.result, []).append(name)
    for result, names in by_result.items():
        if result in _DONE:
            continue
        plain = f"`{shlex.join(again)}`"
        stored_only = f"`{shlex.join((*command, '--stored-only', *names))}`"
        opt_ins = [word for name in names for word in ("--allow-unconfirmed", name)]
        explain = f"`gitops-ctl explain {names[0]}` has the fix; then run {plain}"
        steps = {
            LoginResult.ONLY_COMPARED: f"run `{shlex.join((*again, '--enforce'))}` to write to it from now on, or "
            f"change the password on the device and run {stored_only}",
            LoginResult.NO_ROLLBACK: f"to accept that risk, run `{shlex.join((*again, *opt_ins))}`",
            LoginResult.NOT_CONTACTED: f"run `gitops-ctl commit --enforce {shlex.join(names)}`, then {plain}",
            LoginResult.UNREACHABLE: f"when it is back, run {plain}",
            LoginResult.PAUSED: f"when it is resumed, run {plain}",
            LoginResult.NOT_LIVE: f"when the controller has the commit, run {plain}",
            LoginResult.UNSAVED: f"save its configuration, then run {stored_only}",
            LoginResult.REJECTED: f"change the password on the TACACS+ or RADIUS server or on the device, then run {plain}",
            LoginResult.NOT_TRIED: f"to try it, run {stored_only}",
            LoginResult.BLOCKED: explain,
            LoginResult.FAILED: explain,
        }
        yield f"{format_list(names)}: {steps.get(result, f'to go on, run {plain}')}"
