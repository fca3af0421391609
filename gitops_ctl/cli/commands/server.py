"""`gitops-ctl server`: install the controller as a systemd service, and give people access to it."""

import hashlib
import os
import textwrap
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.names import MOVED_HOLDER, RESTORE_HOLDER
from gitops_ctl.cli.backup_options import BackupFlags, backup_options, choose_schedule
from gitops_ctl.cli.commands.reset_database import reset_database
from gitops_ctl.cli.connection import connect, run_async
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, confirm, echo, output_option, write_result
from gitops_ctl.cli.system_options import (
    DEFAULT_PORT,
    SystemFlags,
    override_options,
    require_free_metrics_address,
    system_options,
    validate_optional_namespace,
)
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused, TerminalError
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.name_formats import is_dns_label
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.server.certificates import MAX_ACCESS_DAYS, build_kubeconfig
from gitops_ctl.server.cluster.control_plane import build_client_context
from gitops_ctl.server.images import fetch_needed_images, store_image
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.programs.binaries import ASSETS_VARIABLE, PROGRAMS, find_binaries
from gitops_ctl.server.service.installation import (
    InstallationStep,
    act_as_service_user,
    copy_programs,
    plan_install,
    plan_uninstall,
    require_installable,
    require_root,
    run_install,
)
from gitops_ctl.server.service.people import PersonWithAccess, Role, grant_access, list_people, revoke_access
from gitops_ctl.server.state import SERVER_DIRECTORY, SystemDirectory, SystemState, find_system
from gitops_ctl.workflows.backup.installation import fetch_installation
from gitops_ctl.workflows.onboarding.layout import DEFAULT_NAMESPACE
from gitops_ctl.workflows.status.manager import describe_manager_absence

_LEAD_TIMEOUT_S: Final = 120.0
_POLL_S: Final = 0.25

_dry_run = click.option("--dry-run", is_flag=True, help="Show all that would be done and written; change nothing.")
_yes = click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
_directory = click.option(
    "--directory",
    "system",
    type=click.Path(file_okay=False, readable=False, path_type=Path),
    callback=lambda _context, _option, path: SystemDirectory(path.absolute()) if path else find_system(),
    help="State directory. Default: that of the server, or else that of `up`.",
)


def _validate_person(_context: click.Context, _argument: click.Parameter, value: str) -> str:
    if not is_dns_label(value):
        raise click.BadParameter(f"{value!r} is not a name: use up to 63 lower-case letters, digits and inner '-'")
    return value


@click.group()
def server() -> None:
    """Run the controller as a systemd service on this machine, and give people access to it."""


server.add_command(reset_database)


@server.command()
@click.option(
    "--devices",
    metavar="NAMESPACE",
    callback=validate_optional_namespace,
    help=f"Namespace of the switches. Default: {DEFAULT_NAMESPACE}.",
)
@click.option(
    "--controllers",
    metavar="NAMESPACE",
    callback=validate_optional_namespace,
    help=f"Namespace of the network controllers. Default: {DEFAULT_NAMESPACE}.",
)
@system_options
@backup_options
@_dry_run
@_yes
def install(*, flags: SystemFlags, backup: BackupFlags, no_backup: bool, reset: bool, dry_run: bool, yes: bool) -> None:
    """Install and start the service, under its own user. Needs root.

    Run it again to change an option, or after installing another release of gitops-ctl. The data and the other
    options are kept. If that fails, the earlier installation is put back.
    """
    if not dry_run or SERVER_DIRECTORY.exists():
        require_root()
    system = SystemDirectory(SERVER_DIRECTORY)
    is_directory_given = bool(backup.directory)
    schedule = choose_schedule(backup, system, no_backup=no_backup, reset=reset)
    earlier = SystemOptions(endpoints=b"") if reset else SystemOptions.load(system)
    base = replace(
        earlier,
        devices=earlier.devices or DEFAULT_NAMESPACE,
        controllers=earlier.controllers or DEFAULT_NAMESPACE,
        port=earlier.port or DEFAULT_PORT,
    )
    options = override_options(base, flags).with_default_history(earlier)

    steps = plan_install(options, schedule, is_directory_given=is_directory_given)
    _show_steps(steps, with_content=dry_run)
    if dry_run:
        return

    require_installable(options)
    require_free_metrics_address(options, system)
    if not yes:
        confirm("Go on?", hint="in a script, pass --yes")
    absence = run_install(steps, verify=lambda: run_async(wait_for_manager(system)))
    _report_installed(system, options, absence=absence, has_backups=schedule is not None)


def _report_installed(system: SystemDirectory, options: SystemOptions, *, absence: str, has_backups: bool) -> None:
    echo(
        f"The server is running, and starts at each boot{f', but {absence}' if absence else ''}.",
        "",
        "next:",
        "  sudo gitops-ctl server grant YOUR-NAME --role admin",
        f"  gitops-ctl onboard --kubeconfig YOUR-NAME.kubeconfig -n {options.devices} --url REPOSITORY NAME=ADDRESS",
    )
    if options.has_endpoints(system):
        echo("  sudo gitops-ctl notify-test")
    else:
        echo("  sudo gitops-ctl server install --notifications-file FILE  # to be told of trouble")
    if not has_backups:
        echo("  sudo gitops-ctl server install --backup-recipient PUBLIC-KEY  # for scheduled backups")


async def wait_for_manager(system: SystemDirectory) -> str:
    """Wait until the server's manager process holds the leader Lease, and return "".

    If a move to another cluster or a restore keeps the manager stopped, return that reason instead. The systemd service
    is ready earlier, because `restore` needs it while no manager may lead.

    Raises:
        TerminalError: LOCAL_SYSTEM, the manager did not take the Lease in time.
    """
    async with _connect(system) as client:
        clock = client.clock
        since = client.clock.wall()
        deadline_s = clock.boot_s() + _LEAD_TIMEOUT_S
        while clock.boot_s() < deadline_s:
            lease = (await fetch_installation(client)).lease
            holder = get_str(lease, "spec", "holderIdentity")
            renewed = get_str(lease, "spec", "renewTime")
            if holder == MOVED_HOLDER or holder.startswith(RESTORE_HOLDER):
                return describe_manager_absence(lease, now=since)
            if holder and renewed and from_rfc3339(renewed) >= since:  # a killed manager leaves its name there
                return ""
            await clock.sleep(_POLL_S)
    message = f"the service is running, but its manager did not start within {_LEAD_TIMEOUT_S:g} s"
    raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, hint=f"see {system.logs / 'manager.log'}")


@server.command()
@click.argument("directory", type=click.Path(file_okay=False, path_type=Path))
def download(directory: Path) -> None:
    """Put etcd and the Kubernetes programs into DIRECTORY, for a server without internet."""
    directory.mkdir(parents=True, exist_ok=True)
    copy_programs(run_async(find_binaries(progress=stderr_progress())), directory)
    echo(f"{directory} has {', '.join(PROGRAMS)}.", f"Copy it to the server, and name it in {ASSETS_VARIABLE} there.")


@server.command()
@click.option("--purge", is_flag=True, help="Also delete the data. Take a backup first.")
@_dry_run
@_yes
def uninstall(*, purge: bool, dry_run: bool, yes: bool) -> None:
    """Stop and remove the service. No device is changed, and the data is kept for the next `install`. Needs root."""
    if not dry_run:
        require_root()
    if not (steps := plan_uninstall(purge=purge)):
        echo("No server is installed.")
        return
    _show_steps(steps, with_content=False)
    if not dry_run:
        _run_steps(steps, confirmed=yes)
        echo("The server is removed.")
        if SERVER_DIRECTORY.exists():
            echo(
                f"Its data is kept in {SERVER_DIRECTORY}, with the devices' passwords, the forge's token and its keys. "
                "`sudo gitops-ctl server uninstall --purge` deletes them."
            )


def _show_steps(steps: Sequence[InstallationStep], *, with_content: bool) -> None:
    echo("This will:")
    for step in steps:
        echo(f"  - {step.text}", *(textwrap.indent(step.content, " " * 6).splitlines() if with_content else ()))
    echo("")


def _run_steps(steps: Sequence[InstallationStep], *, confirmed: bool) -> None:
    if not confirmed:
        confirm("Go on?", hint="in a script, pass --yes")
    for step in steps:
        step.run()


@server.command()
@click.argument("name", callback=_validate_person)
@click.option(
    "--role",
    type=click.Choice([role.value for role in Role]),
    default=Role.VIEWER.value,
    show_default=True,
    help="A viewer reads all but Secrets, and the history. An operator may also pause, suspend, resume, reconcile and diagnose. "
    "An admin may do anything.",
)
@click.option("--file", type=click.Path(path_type=Path), help="The new kubeconfig. Default: NAME.kubeconfig.")
@click.option("--days", type=click.IntRange(1, MAX_ACCESS_DAYS), default=365, show_default=True, help="Its lifetime.")
@_directory
def grant(*, name: str, role: str, file: Path | None, days: int, system: SystemDirectory) -> None:
    """Write a kubeconfig for the person NAME. It replaces any that this person had.

    Who may change a device is still decided by the trust policy in Git; see `gitops-ctl trust`.
    """
    file = file or Path(f"{name}.kubeconfig")
    url = _require_running(system).url
    url = SystemOptions.load(system).format_public_url(url)

    async def request() -> str:
        async with _connect(system) as client:
            return await grant_access(client, name, Role(role), days=days)

    try:
        stream = open(file, "xb", opener=lambda path, flags: os.open(path, flags, 0o600))  # noqa: SIM115
    except FileExistsError:
        raise Refused("this file exists", code=ErrorCode.USAGE, subject=str(file), hint="name another --file") from None
    with stream:
        try:
            login = {"token": run_async(request())}
            stream.write(build_kubeconfig(server=url, ca=system.certs / "ca.crt", user=name, login=login))
        except BaseException:
            file.unlink()
            raise
        if os.geteuid() == 0 and "SUDO_UID" in os.environ:
            os.fchown(stream.fileno(), int(os.environ["SUDO_UID"]), int(os.environ.get("SUDO_GID", "-1")))
    echo(f"{name} is {role} of {url} for {days} days. Hand over {file} as you would a password.")


@server.command()
@_directory
@output_option
def people(*, system: SystemDirectory, output: OutputFormat) -> None:
    """List the people who were given access."""

    async def fetch() -> list[PersonWithAccess]:
        async with _connect(system) as client:
            return await list_people(client)

    now = SystemClock().wall()
    rows: list[tuple[str, ...]] = []
    items: list[JsonObject] = []
    for person in run_async(fetch()):
        expires = to_rfc3339(person.expires)
        is_expired = person.expires <= now
        rows.append((person.name, person.role, f"{expires}{' (expired)' * is_expired}"))
        items.append({"name": person.name, "role": person.role, "expires": expires, "expired": is_expired})
    data: JsonObject = {"people": items}
    table = Table(("NAME", "ROLE", "EXPIRES"), tuple(rows))
    write_result(CommandResult("People", data, table, tuple(row[0] for row in rows)), form=output)


@server.command()
@click.argument("name", callback=_validate_person)
@_directory
def revoke(*, name: str, system: SystemDirectory) -> None:
    """End the access of the person NAME. Their key in the trust policy is not touched."""

    async def delete() -> bool:
        async with _connect(system) as client:
            return await revoke_access(client, name)

    if not run_async(delete()):
        raise Refused(f"{name} has no access", code=ErrorCode.USAGE, hint="`gitops-ctl server people` lists the names")
    echo(f"{name} has no access any more. To stop their commits too, remove their key from the trust policy.")


@server.command("add-image")
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@_directory
def add_image(*, file: Path, system: SystemDirectory) -> None:
    """Copy a software image into the server's image directory. No device is changed.

    `upgrade` does this itself if it may write there. The directory holds 8 GiB. To make room, the oldest images that
    no unfinished rollout needs are deleted.
    """
    if not file.is_file() or not file.stat().st_size:
        message = "this is empty, or no regular file"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(file), hint="name the image's .bin file")

    async def fetch() -> frozenset[str]:
        async with _connect(system) as client:
            return await fetch_needed_images(client)

    needed = run_async(fetch())
    with file.open("rb") as image, act_as_service_user() if system.is_server else nullcontext():
        sha256 = hashlib.file_digest(image, "sha256").hexdigest()
        store_image(system, image, sha256=sha256, needed=needed)
    echo(f"The server has {file.name} now, with SHA-256 {sha256}.")


def _require_running(system: SystemDirectory) -> SystemState:
    if system.is_server:
        require_root()
    if (state := system.state()) is None or state.kind != "processes":
        hint = "run `systemctl start gitops-ctl`" if system.is_server else "run `sudo gitops-ctl server install`"
        raise BlockedError(
            "no server is running", code=ErrorCode.CLUSTER_UNREACHABLE, subject=str(system.path), hint=hint
        )
    return state


@asynccontextmanager
async def _connect(system: SystemDirectory) -> AsyncIterator[KubeClient]:
    """Yield an administrator's client for a running system, built from its certificate files.

    Root must not load the service's kubeconfig, which could name a program to run.
    """
    url = _require_running(system).url
    async with connect(ClusterConfig(url, tls=build_client_context(system, system.admin_kubeconfig))) as client:
        yield client
