"""Plan the installation and removal of the systemd service as lists of steps, which are both previewed and run."""

import asyncio
import filecmp
import os
import pwd
import re
import signal
import socket
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

import gitops_ctl
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Refused, TerminalError
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.core.sandbox.interpreter import PRODUCT_PARENT, list_library_directories
from gitops_ctl.core.system.ports import format_url
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.backup_schedule import DEFAULT_DIRECTORY, SCHEDULE_FILE, BackupSchedule
from gitops_ctl.server.cluster.damage import require_undamaged
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.owner import act_as_owner
from gitops_ctl.server.programs.binaries import ASSETS_VARIABLE, PROGRAMS, Binaries, find_binaries
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.service.rollback import put_back_on_failure
from gitops_ctl.server.service.systemd import JOURNAL_HINT, SERVICE, run_command
from gitops_ctl.server.state import SERVER_DIRECTORY, SERVER_UNIT, SystemDirectory, delete_directory

USER: Final = "gitops-ctl"
PROGRAM_DIRECTORY: Final = Path("/usr/local/lib/gitops-ctl")
_USER_FILE: Final = Path("/etc/sysusers.d/gitops-ctl.conf")
_CACHE: Final = Path("/var/cache/gitops-ctl")
_HIDDEN: Final = ("/home", "/root", "/run/user", "/tmp", "/var/tmp")  # noqa: S108 - what the unit hides
_PLAIN_PATH: Final = re.compile(r"[\w./+@-]+")
"""A path that a unit file can name without quotes."""
_INSTALL_HINT: Final = (
    "install it for all users: `sudo python3 -m venv /opt/gitops-ctl && sudo /opt/gitops-ctl/bin/pip install .`, and "
    "run /opt/gitops-ctl/bin/gitops-ctl"
)


@dataclass(frozen=True, slots=True)
class InstallationStep:
    """One change to the machine: its description, its function, and the content of a file that it writes."""

    text: str
    run: Callable[[], object]
    content: str = ""


def render_unit(python: str, schedule: BackupSchedule | None = None) -> str:
    """Return the text of the systemd unit that runs gitops-ctl with the Python interpreter at `python`."""
    template = Path(__file__).with_name(SERVER_UNIT.name).read_text(encoding="utf-8")
    unit = template.format(python=python, directory=SERVER_DIRECTORY, programs=PROGRAM_DIRECTORY)
    if str(PRODUCT_PARENT) in list_library_directories():
        # After `pip install --target` or `--user`, the service's account would not look there.
        unit = unit.replace("\nEnvironment=", f"\nEnvironment=PYTHONPATH={PRODUCT_PARENT}\nEnvironment=", 1)
    if schedule is None:
        return unit
    # With the dash, the service also starts while the disk of the backups is missing.
    return unit.replace("ProtectSystem=strict\n", f"ProtectSystem=strict\nReadWritePaths=-{schedule.directory}\n")


def plan_install(
    options: SystemOptions, schedule: BackupSchedule | None = None, *, is_directory_given: bool = False
) -> list[InstallationStep]:
    """Return the steps that install and start the systemd service. They also upgrade or complete an installation.

    Only the last one stops a service that runs. `is_directory_given` says that the user has just named the directory
    of the scheduled backups.
    """
    directory = SystemDirectory(SERVER_DIRECTORY)
    source = f"{ASSETS_VARIABLE}, or a download into {get_programs_cache()}"
    return [
        InstallationStep(
            f"copy {', '.join(PROGRAMS)} to {PROGRAM_DIRECTORY}, from {source}", partial(_install_programs, directory)
        ),
        _plan_file(_USER_FILE, f'u {USER} - "gitops-ctl server" {SERVER_DIRECTORY}\n'),
        _plan_command("systemd-sysusers", str(_USER_FILE), why=f"create the user and group {USER} if they are missing"),
        InstallationStep(
            f"write {directory.options}, for that user only{_describe_endpoints(directory, options)}",
            partial(_save_options, directory, options),
            options.to_json(),
        ),
        *_plan_backups(directory, schedule, is_directory_given=is_directory_given),
        _plan_file(SERVER_UNIT, render_unit(sys.executable, schedule)),
        _plan_command("systemctl", "daemon-reload", why="load the unit"),
        _plan_command("systemctl", "enable", SERVICE, why="start it at each boot"),
        InstallationStep(
            f"start or restart the service, which listens on {format_url(options.address, options.port)} and writes to "
            f"{SERVER_DIRECTORY}, {_CACHE} and /run/gitops-ctl",
            partial(_restart, directory),
        ),
    ]


def run_install(steps: Sequence[InstallationStep], *, verify: Callable[[], str]) -> str:
    """Run the steps of `plan_install`, and return the result of `verify`, which raises unless the service works.

    After a failure, Ctrl-C or SIGTERM, an earlier installation gets its programs, options and unit back.
    """
    directory = SystemDirectory(SERVER_DIRECTORY)
    if not SERVER_UNIT.exists() or not directory.path.exists():
        for step in steps:
            step.run()
        return verify()

    *preparations, restart = steps
    installed = (SERVER_UNIT, *(PROGRAM_DIRECTORY / name for name in PROGRAMS))
    settings = (directory.options, directory.endpoints, directory.path / SCHEDULE_FILE)
    act_as_user = partial(act_as_owner, directory.path)
    was_stopped = False
    on_hangup = signal.signal(signal.SIGHUP, signal.SIG_IGN)  # a lost SSH session must not end it halfway
    on_terminate = signal.signal(signal.SIGTERM, _interrupt_once)
    try:
        with put_back_on_failure(installed), put_back_on_failure(settings, act_as_user=act_as_user):
            for step in preparations:
                step.run()
            was_stopped = True
            restart.run()
            return verify()
    except BaseException as error:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        outcome = _return_to_earlier(restart=was_stopped)
        if isinstance(error, GitopsError):
            error.hint = "; ".join(filter(None, (error.hint, outcome)))
        else:
            stderr_progress().update(outcome)
        raise
    finally:
        signal.signal(signal.SIGHUP, on_hangup)
        signal.signal(signal.SIGTERM, on_terminate)


def _interrupt_once(number: int, _frame: object) -> None:
    """Act like Ctrl-C. `timeout` sends its signal twice, and the second must not end the rollback."""
    signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def _return_to_earlier(*, restart: bool) -> str:
    """Load the unit that was put back, and return what became of the earlier installation."""
    try:
        run_command("systemctl", "daemon-reload")
        if not restart:
            return f"the earlier installation is unchanged; if you had stopped it, run `systemctl start {SERVICE}`"
        run_command("systemctl", "restart", SERVICE)
    except TerminalError as error:
        return f"the earlier installation was put back, but {error.message}"
    return "the earlier installation was put back, and runs again"


def plan_uninstall(*, purge: bool) -> list[InstallationStep]:
    """Return the steps that stop the systemd service and delete its files. `purge` also deletes its data.

    The service's user account stays, since other files may belong to it.
    """
    paths = [SERVER_UNIT, _USER_FILE, PROGRAM_DIRECTORY, _CACHE]
    steps = [InstallationStep(f"delete {path}", partial(_delete, path)) for path in paths if path.exists()]
    if SERVER_UNIT.exists():
        stop = _plan_command("systemctl", "disable", "--now", SERVICE, why="stop the service")
        steps = [stop, *steps, _plan_command("systemctl", "daemon-reload", why="forget the unit")]
    if purge and SERVER_DIRECTORY.exists():
        text = (
            f"delete {SERVER_DIRECTORY}, with all Secrets, keys, journals and records of what Git owns on each device"
        )
        steps.append(InstallationStep(text, partial(_delete, SERVER_DIRECTORY)))
    return steps


def require_root() -> None:
    """Raise Refused unless this process runs as root."""
    if os.geteuid() != 0:
        raise Refused("this command needs root", code=ErrorCode.USAGE, hint="run it with sudo")


def require_installable(options: SystemOptions) -> None:
    """Raise unless systemd is running, the service could run this gitops-ctl, and it could listen on its address."""
    if not Path("/run/systemd/system").is_dir():
        hint = "let this machine's service manager run `gitops-ctl up --foreground --devices network`"
        raise BlockedError("this machine does not run systemd", code=ErrorCode.TOOL_MISSING, hint=hint)
    require_readable((Path(sys.executable), Path(gitops_ctl.__file__)))
    state = SystemDirectory(SERVER_DIRECTORY).state()
    is_own_port = state is not None and state.url.endswith(f":{options.port}")
    try:
        family = socket.AF_INET6 if ":" in options.address else socket.AF_INET
        socket.create_server((options.address, 0 if is_own_port else options.port), family=family).close()
    except OSError as error:
        message = f"cannot listen on {format_url(options.address, options.port)}: {os.strerror(error.errno or 0)}"
        raise Refused(message, code=ErrorCode.USAGE, hint="choose another address or port with --listen") from error


def require_readable(files: Iterable[Path]) -> None:
    """Raise Refused if the service, which is unprivileged and sees no home directory, could not run these files."""
    for file in (form for given in files for form in (given, given.resolve())):
        is_hidden = any(file.is_relative_to(hidden) for hidden in _HIDDEN)
        is_private = not file.stat().st_mode & 0o004 or any(not item.stat().st_mode & 0o001 for item in file.parents)
        if is_hidden or is_private or not _PLAIN_PATH.fullmatch(str(file)):
            message = "the service could not run gitops-ctl from this place"
            raise Refused(message, code=ErrorCode.USAGE, subject=str(file), hint=_INSTALL_HINT)


def _describe_endpoints(directory: SystemDirectory, options: SystemOptions) -> str:
    if options.endpoints is None:
        return ""
    if options.endpoints:
        return f", and copy the notification endpoints to {directory.endpoints}"
    return f", and delete {directory.endpoints} if it exists"


def _plan_backups(
    directory: SystemDirectory, schedule: BackupSchedule | None, *, is_directory_given: bool
) -> list[InstallationStep]:
    file = directory.path / SCHEDULE_FILE
    if schedule is None:
        step = InstallationStep(f"end the scheduled backups: delete {file}", partial(_delete_schedule, file))
        return [step] if os.path.exists(file) else []

    _require_backup_directory(Path(schedule.directory))
    text = (
        f"write {file}: back up every {schedule.every_hours} h, and delete the oldest of these backups to stay within "
        f"{schedule.max_mib} MiB"
    )
    save = InstallationStep(text, partial(_save_schedule, directory, schedule), schedule.to_json())
    # The service can change the stored schedule, so root gives it no directory that only that names.
    if not is_directory_given and schedule.directory != DEFAULT_DIRECTORY:
        return [save]
    text = f"create {schedule.directory}, for that user only"
    return [InstallationStep(text, partial(_create_backup_directory, schedule)), save]


def _require_backup_directory(path: Path) -> None:
    """Raise Refused unless the service can write its backups to `path`, and they outlast its own data."""
    is_foreign = path.exists() and not _belongs_to_service(path)
    closed = [item for item in path.parents if item.exists() and not item.stat().st_mode & 0o001]
    if any(path.is_relative_to(place) for place in (SERVER_DIRECTORY, _CACHE, PROGRAM_DIRECTORY, "/run")):
        problem = "backups in this directory would be deleted with the server's own files"
    elif any(map(path.is_relative_to, _HIDDEN)) or not all(map(_belongs_to_service, closed)):
        problem = "the service could not reach this directory"
    elif not _PLAIN_PATH.fullmatch(str(path)):
        problem = "the path has a space or another special character"
    elif is_foreign and any(path.iterdir()):
        problem = f"this directory is in use, and does not belong to the user {USER}"
    else:
        return
    hint = "name a new directory with --backup-directory, such as /srv/backups/gitops-ctl"
    raise Refused(problem, code=ErrorCode.USAGE, subject=str(path), hint=hint)


def _belongs_to_service(path: Path) -> bool:
    try:
        return path.owner() == USER
    except KeyError:  # its owner has no name here
        return False


def _create_backup_directory(schedule: BackupSchedule) -> None:
    path = Path(schedule.directory)
    for parent in reversed(path.parents):
        if not parent.exists():
            parent.mkdir()
            parent.chmod(0o755)
    path.mkdir(mode=0o700, exist_ok=True)
    if not _belongs_to_service(path):
        account = pwd.getpwnam(USER)
        os.chown(path, account.pw_uid, account.pw_gid, follow_symlinks=False)


def _save_schedule(directory: SystemDirectory, schedule: BackupSchedule) -> None:
    with act_as_service_user():
        schedule.save(directory)


def _delete_schedule(file: Path) -> None:
    with act_as_service_user():
        file.unlink()


def _plan_file(path: Path, content: str) -> InstallationStep:
    def write() -> None:
        path.parent.mkdir(mode=0o755, exist_ok=True)
        write_private(path, content.encode(), durable=True)
        path.chmod(0o644)

    return InstallationStep(f"write {path}", write, content)


def _plan_command(*argv: str, why: str) -> InstallationStep:
    return InstallationStep(f"{why}: {' '.join(argv)}", partial(run_command, *argv))


def _install_programs(directory: SystemDirectory) -> None:
    """Copy etcd and the Kubernetes programs to `PROGRAM_DIRECTORY`, downloading them first if necessary.

    The service cannot change these copies, and needs no download to start. Raises Refused if this etcd cannot read the
    existing data.
    """
    binaries = asyncio.run(find_binaries(progress=stderr_progress(), directory=directory))
    if (directory.etcd / "member").exists() and binaries.has_old_etcd != directory.old_etcd_marker.exists():
        message = "this etcd cannot read the server's data"
        hint = f"unset {ASSETS_VARIABLE}"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(binaries.etcd), hint=hint)
    PROGRAM_DIRECTORY.mkdir(parents=True, exist_ok=True)
    PROGRAM_DIRECTORY.chmod(0o755)
    copy_programs(binaries, PROGRAM_DIRECTORY)


def copy_programs(binaries: Binaries, directory: Path) -> None:
    """Copy each program that differs to `directory`. One that runs from there is not disturbed."""
    for name in PROGRAMS:
        source = getattr(binaries, name.replace("-", "_"))
        target = directory / name
        if not target.exists() or not filecmp.cmp(source, target, shallow=False):
            write_private(target, source.read_bytes(), durable=True)
        target.chmod(0o755)


def _save_options(directory: SystemDirectory, options: SystemOptions) -> None:
    account = pwd.getpwnam(USER)
    directory.path.mkdir(mode=0o700, exist_ok=True)
    # Data of `up` that was moved here belongs to another user.
    if directory.path.stat().st_uid != account.pw_uid:
        run_command("chown", "-R", f"{account.pw_uid}:{account.pw_gid}", f"{directory.path}/")
    with act_as_service_user():
        options.save(directory)


@contextmanager
def act_as_service_user() -> Iterator[None]:
    """Let root write as the service's user, who must read the files and could have put links in their place."""
    account = pwd.getpwnam(USER)
    os.setgroups([])
    os.setegid(account.pw_gid)
    os.seteuid(account.pw_uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(0)


def _restart(directory: SystemDirectory) -> None:
    try:
        run_command("systemctl", "restart", SERVICE)
    except TerminalError as error:
        require_undamaged(directory)
        message = f"the service did not start: {directory.last_failure() or error.message}"
        hint = f"{JOURNAL_HINT}, correct that, and run this again"
        raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, hint=hint) from error


def _delete(path: Path) -> None:
    if path.is_dir():
        delete_directory(path)
    else:
        path.unlink()
