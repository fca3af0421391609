"""`gitops-ctl backup` and `restore`: save everything that is not in Git, and put it into a new installation."""

import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any, BinaryIO, Final

import click

from gitops_ctl.api.names import HISTORY_OFF_OPTION
from gitops_ctl.cli.connection import connect, run_async
from gitops_ctl.cli.installation import find_system_at, installation_options, load_installation
from gitops_ctl.cli.namesakes import RestoreCommand
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.server.backup_schedule import LastBackup
from gitops_ctl.server.endpoints_backup import add_endpoints, restore_endpoints
from gitops_ctl.server.hints import format_restart_hint
from gitops_ctl.server.history_backup import add_history, count_devices, restore_history
from gitops_ctl.server.owner import act_as_owner
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.archive import (
    decrypt_backup,
    encrypt_backup,
    needs_passphrase,
    parse_recipients,
    read_file,
    read_identities,
    read_key_file,
    write_file,
)
from gitops_ctl.workflows.backup.collect import collect_backup
from gitops_ctl.workflows.backup.history_upload import upload_history
from gitops_ctl.workflows.backup.model import Backup, format_name
from gitops_ctl.workflows.backup.move import require_movable, stop_installation
from gitops_ctl.workflows.backup.plan import has_other_content, list_notes, relocate_backup
from gitops_ctl.workflows.backup.progress import OpenItem, wait_until_compared
from gitops_ctl.workflows.backup.restore import RestorePlan, apply_restore, plan_restore
from gitops_ctl.workflows.backup.rotation import MIB, add_to_series
from gitops_ctl.workflows.bootstrap.install import fetch_installed_image

_EXIT_WAITING: Final = 2
_MAX_LINE_BYTES: Final = 2**20
_ELSEWHERE: Final = "on a server, run the command there with sudo, outside a checkout"


@click.command()
@click.argument("file", type=click.Path(path_type=Path))
@click.option(
    "-r", "--recipient", "recipients", multiple=True, metavar="KEY", help="age or SSH public key. Repeatable."
)
@click.option(
    "-R",
    "--recipients-file",
    "files",
    multiple=True,
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="File with one public key on each line. Repeatable.",
)
@click.option("--passphrase-file", type=click.File("rb"), help="File with a passphrase, or - for stdin.")
@click.option(
    "--max-mib",
    type=click.IntRange(min=1),
    metavar="MIB",
    help="For a directory: delete the oldest backups made with this option, so that all fit. The last good one stays.",
)
@click.option("--move", is_flag=True, help="First stop the manager and the workers for good, to move the site.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask before --move.")
@installation_options
def backup(  # noqa: PLR0913 - one for each option
    *,
    file: Path,
    recipients: Sequence[str],
    files: Sequence[Path],
    passphrase_file: BinaryIO | None,
    max_mib: int | None,
    move: bool,
    yes: bool,
    system: Path | None,
    kubeconfig: Path | None,
    context: str | None,
) -> None:
    """Save everything that is not in Git to FILE, encrypted with age.

    That includes the Secrets, and on the machine of the system also the history of configurations and the notification
    endpoints. If FILE is a directory, the time names a new file in it. Without a recipient, it asks for a passphrase.

    Exit code: 0 if the backup is complete, 1 otherwise.
    """
    if max_mib and (move or not file.is_dir()):
        raise click.UsageError("--max-mib needs a directory that exists, and cannot be used with --move")
    _require_writable(file)
    key = _choose_encryption_key(recipients, files, passphrase_file)
    config = run_async(load_installation(system, kubeconfig, context))
    local = find_system_at(config.host, system, kubeconfig)
    saved = add_history(run_async(_collect(config, move=move, yes=yes)), local)
    saved = add_endpoints(saved, local)

    data = encrypt_backup(saved, key)
    file = _write_backup(file, saved, data, max_mib=max_mib)
    if local is not None and not saved.gaps:
        _record_backup(local, LastBackup(from_rfc3339(saved.created), str(file.absolute()), isinstance(key, str)))

    _report_backup(saved, file, data, local)


def _write_backup(file: Path, saved: Backup, data: bytes, *, max_mib: int | None) -> Path:
    """Write the encrypted `data` to a file, or to a new one in a directory, and return its path."""
    created = from_rfc3339(saved.created)
    if max_mib:
        file, deleted = add_to_series(file, data, created=created, is_complete=not saved.gaps, max_bytes=max_mib * MIB)
        echo(*(f"Deleted {path}" for path in deleted))
        return file
    if file.is_dir():
        file /= f"gitops-ctl-{created:%Y%m%dT%H%M%SZ}.age"
    write_file(file, data)
    return file


def _record_backup(system: SystemDirectory, last: LastBackup) -> None:
    try:
        with act_as_owner(system.path):
            last.save(system)
    except OSError as error:
        echo(f"warning: `gitops-ctl doctor` will not know of this backup: {error}", err=True)


def _report_backup(saved: Backup, file: Path, data: bytes, system: SystemDirectory | None) -> None:
    """Print what a backup has; raises Refused if it is incomplete."""
    counts = Counter(obj["kind"] for obj in saved.objects)
    echo(f"Saved {saved.server} to {file}", f"  {digest_bytes(data)}")
    echo(f"  {', '.join(f'{count} {kind}' for kind, count in sorted(counts.items()))}")
    echo(*_describe_saved_history(saved, system))
    if saved.endpoints:
        echo("  the notification endpoints")
    for source in saved.list_kind("GitSource"):
        if (url := get_str(source, "spec", "url")).startswith("file:"):
            echo(f"The repository of {format_name(source)} is on the manager's machine, and not in this file: {url}")
    if saved.is_moved:
        echo(
            f"This installation is stopped. To use it again: kubectl delete lease gitops-ctl-manager -n {saved.namespace}"
        )
    if saved.gaps:
        raise Refused(f"the backup lacks {'; '.join(saved.gaps)}", code=ErrorCode.BACKUP_INCOMPLETE, subject=str(file))


def _require_writable(file: Path) -> None:
    if file.exists() and not file.is_dir():
        hint = "choose another name, or name a directory"
        raise Refused("the file exists, and is not replaced", code=ErrorCode.USAGE, subject=str(file), hint=hint)
    directory = file if file.is_dir() else file.parent
    try:
        tempfile.TemporaryFile(dir=directory).close()
    except OSError as error:
        message = f"cannot write to the directory: {error.strerror}"
        hint = "create it, or choose another"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(directory), hint=hint) from None


def _choose_encryption_key(
    recipients: Sequence[str], files: Sequence[Path], passphrase_file: BinaryIO | None
) -> list[Any] | str:
    if not recipients and not files:
        return _read_passphrase(passphrase_file, confirm=True)
    if passphrase_file is not None:
        hint = "omit --passphrase-file, or the recipients"
        raise Refused("age encrypts for recipients or with a passphrase, not both", code=ErrorCode.USAGE, hint=hint)
    keys = parse_recipients(recipients, subject="--recipient")
    for path in files:
        keys += parse_recipients(read_key_file(path).decode(errors="replace").splitlines(), subject=str(path))
    if not keys:
        raise Refused("no public key is given", code=ErrorCode.USAGE, hint="create one with `age-keygen`")
    return keys


async def _collect(config: ClusterConfig, *, move: bool, yes: bool) -> Backup:
    async with connect(config) as client:
        saved = await collect_backup(client, server=config.host)
        if not move:
            return saved
        require_movable(saved)
        echo(f"This stops the manager of {config.host} and deletes its workers. No device is changed.", err=True)
        if not yes:
            confirm("Go on?", hint="in a script, pass --yes", err=True)
        await stop_installation(client, saved)
        return await collect_backup(client, server=config.host)


def _describe_saved_history(backup: Backup, system: SystemDirectory | None) -> Iterator[str]:
    """Yield a line with the number of devices whose configuration history a backup has, or why it is missing.

    Nothing is yielded for a backup without history if the system is on this machine or has no devices.
    """
    if count := count_devices(backup):
        yield f"  the history of {count} devices"
    elif system is None and backup.list_kind("CiscoDevice"):
        yield f"A history of configurations is on the worker's volume, and not in this file; {_ELSEWHERE}."


@dataclass(frozen=True, slots=True)
class _RestoreRequest:
    backup: Backup
    digest: str
    dry_run: bool
    yes: bool
    wait_s: int
    system: SystemDirectory | None = None

    @property
    def is_history_sent(self) -> bool:
        """True if the history goes through the API server, because the worker's volume is not on this machine."""
        return self.system is None and bool(self.backup.history)


@click.command(cls=RestoreCommand)
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option(
    "-i",
    "--identity",
    "identities",
    multiple=True,
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="File with an age or SSH private key. Repeatable.",
)
@click.option("--passphrase-file", type=click.File("rb"), help="File with the passphrase, or - for stdin.")
@click.option("--verify", is_flag=True, help="Only check and describe the file. No installation is needed.")
@click.option("--dry-run", is_flag=True, help="Only list what would be written.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option(
    "--wait",
    "wait_s",
    type=click.IntRange(min=0),
    default=300,
    show_default=True,
    metavar="SECONDS",
    help="How long to wait until the devices are compared with Git.",
)
@installation_options
def restore(  # noqa: PLR0913 - one for each option
    *,
    file: Path,
    identities: Sequence[Path],
    passphrase_file: BinaryIO | None,
    verify: bool,
    dry_run: bool,
    yes: bool,
    wait_s: int,
    system: Path | None,
    kubeconfig: Path | None,
    context: str | None,
) -> int:
    """Restore the backup in FILE into a new installation.

    A switch that differs from Git waits for a signed consent. Applications on switches are not held. If the command
    is interrupted, the manager stays stopped until you run it again.

    For an earlier configuration of one switch, use `gitops-ctl nac restore`.

    Exit code: 0 if everything is Ready, 2 if it was restored and something waits, 1 on error.
    """
    data = read_file(file)
    backup = decrypt_backup(data, _choose_decryption_key(data, file, identities, passphrase_file), subject=str(file))
    request = _RestoreRequest(backup, digest_bytes(data), dry_run, yes, wait_s)
    echo(*_describe_backup(request))
    if not verify:
        config = run_async(load_installation(system, kubeconfig, context))
        local = find_system_at(config.host, system, kubeconfig)
        return run_async(_restore(config, replace(request, system=local)))
    if backup.gaps:
        raise Refused(f"the backup lacks {'; '.join(backup.gaps)}", code=ErrorCode.BACKUP_INCOMPLETE, subject=str(file))
    echo(
        f"The file is intact, and has {len(backup.objects)} objects and the history of {count_devices(backup)} devices."
    )
    return 0


def _choose_decryption_key(
    data: bytes, file: Path, identities: Sequence[Path], passphrase: BinaryIO | None
) -> list[Any] | str:
    if needs_passphrase(data, subject=str(file)):
        return _read_passphrase(passphrase)
    if not identities:
        hint = "pass a private key with --identity"
        raise Refused("the file is encrypted for public keys", code=ErrorCode.USAGE, subject=str(file), hint=hint)
    ask = partial(_read_passphrase, passphrase, prompt="Passphrase of the SSH key")
    return [key for path in identities for key in read_identities(path, ask_passphrase=ask)]


def _describe_backup(request: _RestoreRequest) -> Iterator[str]:
    """Yield lines with the origin of a backup, and the trust root and accepted commit of each GitSource in it.

    Anyone with the public key can make a backup file, so the user must see what the restored installation would trust.
    """
    backup = request.backup
    yield f"Backup of {backup.server}, made at {backup.created} by gitops-ctl {backup.version}"
    yield f"  {request.digest}"
    for source in backup.list_kind("GitSource"):
        root = get_str(source, "spec", "trust", "root", "commit") or "none"
        accepted = get_str(source, "status", "accepted", "revision")[:12] or "nothing"
        yield f"  {format_name(source)}: {redact_text(get_str(source, 'spec', 'url'))}, root {root}, accepted {accepted}"


def _describe_plan(backup: Backup, plan: RestorePlan, *, server: str) -> Iterator[str]:
    yield f"{'Finish the interrupted restore' if plan.is_resumed else 'Restore'} into {server}:"
    yield "  stop     the manager, until the last write"
    yield "  admit    you as a writer of status, until the last write"
    yield from (f"  admit    {account} as the account of a Sync" for account in plan.accounts)
    for step in plan.steps:
        differs = step.action == "keep" and step.live is not None and has_other_content(step.saved, step.live)
        yield f"  {step.action:8} {format_name(step.saved)}{', which differs from the backup' if differs else ''}"
    yield "  annotate Namespace kube-system with the ID of the site"
    yield from list_notes(backup)


async def _restore(config: ClusterConfig, request: _RestoreRequest) -> int:
    async with connect(config) as client:
        request = replace(request, backup=relocate_backup(request.backup, await client.fetch_system_namespace()))
        if request.system is not None and await fetch_installed_image(client):
            request = replace(request, system=None)  # only the control plane is local, and the workers run in Pods
        if (plan := await plan_restore(client, request.backup, digest=request.digest)) is None:
            rest = "only its history is sent again" if request.is_history_sent else "nothing is written"
            echo(f"This file has been restored into {config.host} already, so {rest}.")
        else:
            echo(*_describe_plan(request.backup, plan, server=config.host))
            echo(*_describe_restored_history(request.backup, request.system))
            echo(*_describe_restored_endpoints(request.backup, request.system))
            if not request.dry_run:
                await _confirm_and_apply(client, request, plan)
        if request.dry_run:
            return 0
        items = await wait_until_compared(client, timeout_s=request.wait_s)
        if request.is_history_sent:
            items = [*items, *await _send_history(client, request)]
    for item in items:
        echo(f"{item.name}: {item.reason}: {item.message}".removesuffix(": "))
    echo("The rest is Ready. Next: `gitops-ctl status`." if items else "Everything is Ready.")
    return _EXIT_WAITING if items else 0


async def _send_history(client: KubeClient, request: _RestoreRequest) -> list[OpenItem]:
    """Send the history to the network workers, and return what is left open."""
    try:
        await upload_history(client, request.backup.history, timeout_s=request.wait_s)
    except GitopsError as error:
        message = "; ".join(filter(None, (error.message, error.hint, "then run this restore again")))
        return [OpenItem("The history", "not restored", message, needs_person=True)]
    echo(f"The network worker has the history of {count_devices(request.backup)} devices.")
    return []


async def _confirm_and_apply(client: KubeClient, request: _RestoreRequest, plan: RestorePlan) -> None:
    if not request.yes:
        confirm("Go on?", hint="in a script, pass --yes")
        # The installation may have been put to use during the prompt.
        if (current := await plan_restore(client, request.backup, digest=request.digest)) is None:
            return
        plan = current
    if request.system is not None:
        restore_history(request.backup, request.system)
    echo("Stopping the manager, and writing.")
    try:
        await apply_restore(client, request.backup, plan, digest=request.digest)
    except GitopsError as error:
        error.hint = "; ".join(filter(None, (error.hint, "the manager stays stopped until you run this again")))
        raise

    if request.system is not None and restore_endpoints(request.backup, request.system):
        echo(f"warning: to send notifications, wait for the end and {format_restart_hint(request.system)}", err=True)
    echo("Restored. Waiting until the devices are compared with Git.")


def _describe_restored_history(backup: Backup, system: SystemDirectory | None) -> Iterator[str]:
    """Yield lines that say whether a backup's configuration history is restored; none if it has no history.

    Without a `system` on this machine, it is sent to the workers.
    """
    if not (count := count_devices(backup)):
        return
    if system is None:
        yield f"The history of {count} devices is sent to the network worker at the end, which must have the history on."
        return
    yield f"The history of {count} devices is restored. Entries that this system has already are kept."
    if (state := system.state()) and state.history in ("", HISTORY_OFF_OPTION):
        yield "This system adds nothing to it until you start it with `--history local`."


def _describe_restored_endpoints(backup: Backup, system: SystemDirectory | None) -> Iterator[str]:
    if not backup.endpoints:
        return
    if system is None:
        yield f"The notification endpoints are not restored, because the system is not on this machine; {_ELSEWHERE}."
    elif system.endpoints.exists():
        yield "This system keeps its own notification endpoints."
    else:
        yield f"The notification endpoints are restored to {system.endpoints}."


def _read_passphrase(file: BinaryIO | None, *, prompt: str = "Passphrase", confirm: bool = False) -> str:
    """Return the passphrase from the first line of `file`, or prompt for it if there is no file.

    Raises:
        Refused: USAGE, there is no terminal, or the line is empty.
    """
    if file is None and not sys.stdin.isatty():
        hint = "pass --passphrase-file"
        raise Refused("a passphrase is needed, and there is no terminal to ask in", code=ErrorCode.USAGE, hint=hint)
    if file is None:
        return str(click.prompt(prompt, hide_input=True, confirmation_prompt=confirm, err=True))
    try:
        passphrase = file.readline(_MAX_LINE_BYTES).decode("utf-8-sig").rstrip("\r\n")
    except UnicodeDecodeError:
        passphrase = ""
    if not passphrase:
        hint = "correct the first line of --passphrase-file"
        raise Refused("the passphrase is empty or not UTF-8", code=ErrorCode.USAGE, hint=hint)
    return passphrase
