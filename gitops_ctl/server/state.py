"""The state directory of a local system.

.gitops-ctl-system  marks the directory and lists preexisting files, which are never removed
system.json         the running system; written when it is ready, removed when it stops
lock                held by the supervisor, and contains its process id
options.json        the options of the last start, which the next one takes over
last-failure        why the last start failed
ports.json          ports of the last start, preferred at the next
certs/              CAs, keys and certificates, and the key that encrypts Secrets
etcd/               cluster data; kept by `down`, removed by `down --purge`
gitea/              the optional forge with its accounts and repositories; kept like etcd/
devices/            journal and token of each network worker of a namespace; kept like etcd/
                    with lab-switches.json in it, workers connect only to the simulated switches of a rehearsal
images/             software images for upgrades, each named by its SHA-256
controllers/        volumes and token of each running controller worker; removed when it stops
cache/              the manager's clones
notifications/      the endpoints, and the supervisor's record of what it has told them
backup/             the schedule of the backups, and the record of the last one
logs/               one file per process, and the optional audit.log
*.kubeconfig        one for the administrator and one for each other identity
*.yaml              the audit policy and the kwok stages
"""

import errno
import fcntl
import json
import os
import shlex
import shutil
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import IO, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.processes import ProcessStatus

SERVER_DIRECTORY: Final = Path("/var/lib/gitops-ctl")
SERVER_UNIT: Final = Path("/etc/systemd/system/gitops-ctl.service")
RUNTIME_VARIABLE: Final = "GITOPS_CTL_RUNTIME_DIR"
"""Names a directory in memory, which then takes the place of controllers/."""

_VOLUME: Final = "worker-network/journal"
_HISTORY: Final = f"{_VOLUME}/history.git"
_OWNED_ENTRIES = (
    "certs",
    "etcd",
    "gitea",
    "devices",
    "images",
    "controllers",
    "cache",
    "backup",
    "notifications",
    "logs",
    "admin.kubeconfig",
    "options.json",
    "audit-policy.yaml",
    "kwok-stages.yaml",
)


def delete_directory(path: Path) -> None:
    """Delete a directory with its content. A mount point is only emptied, since it cannot be removed."""

    def keep_mount_point(function: Callable[..., object], _: str, raised: tuple[type, BaseException, object]) -> None:
        error = raised[1]
        # A directory above a mount point is not empty.
        if function is not os.rmdir or getattr(error, "errno", None) not in (errno.EBUSY, errno.ENOTEMPTY):
            raise error

    shutil.rmtree(path, onerror=keep_mount_point)


def get_state_home() -> Path:
    """Return the parent directory of local systems and demos."""
    base = os.environ.get("XDG_STATE_HOME") or str(Path.home() / ".local" / "state")
    return Path(base).absolute() / "gitops-ctl"


def default_directory() -> Path:
    """Return the directory that `up` and `down` use without --directory."""
    return get_state_home() / "local"


def find_system() -> SystemDirectory:
    """Return the state directory of the systemd service if it is installed, else that of the default local system."""
    return SystemDirectory(SERVER_DIRECTORY if SERVER_UNIT.exists() else default_directory())


@dataclass(frozen=True, slots=True)
class SystemState:
    """A running system. The field names are the keys of `system.json`, so they must not change.

    Attributes:
        kind: `processes`, `kind` or `external`.
        pids: process ids of the components; empty unless `kind` is `processes`.
        manager: process id of the manager, which changes on a restart; 0 if it does not run here.
        forge: URL of the forge; empty if there is none.
        nodes: number of simulated Nodes.
        devices: the namespace whose network worker runs here; empty if there is none.
        controllers: the namespace whose controller workers run here; empty if there is none.
        history, image_source_allow: the manager's options of these names.
        packed_storage: the manager runs with `--packed-storage`.
        is_storage_unset: it runs with neither that nor `--no-packed-storage`.
        hosts: the address that the API server listens on, and its further names.
        processes: all that are kept running, including the manager and the workers.
    """

    kind: str
    url: str
    kubeconfig: str
    version: str
    supervisor: int
    pids: Mapping[str, int]
    audit_log: str = ""
    kubectl: str = ""
    manager: int = 0
    forge: str = ""
    nodes: int = 0
    devices: str = ""
    controllers: str = ""
    history: str = ""
    packed_storage: bool = False
    is_storage_unset: bool = False
    image_source_allow: Sequence[str] = field(default_factory=list)
    hosts: Sequence[str] = field(default_factory=list)
    processes: Mapping[str, ProcessStatus] = field(default_factory=dict)


class SystemDirectory:
    """The paths and files in the state directory of a local system, such as its state file, lock and logs."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.certs = path / "certs"
        self.etcd = path / "etcd"
        self.old_etcd_marker = self.etcd / "written-by-3.4"
        self.encryption_marker = self.etcd / "secrets-encrypted"
        self.encryption_config = self.certs / "encryption.json"
        self.image_source_ca = self.certs / "image-sources.pem"
        self.options = path / "options.json"
        self.forge = path / "gitea"
        self.devices = path / "devices"
        self.lab_switches = self.devices / "lab-switches.json"
        self.images = path / "images"
        self.controllers = path / "controllers"
        self.notifications = path / "notifications"
        self.endpoints = self.notifications / "endpoints.yaml"
        self.notification_record = self.notifications / "record.json"
        self.logs = path / "logs"
        self.admin_kubeconfig = path / "admin.kubeconfig"
        self.state_file = path / "system.json"
        self._failure = path / "last-failure"
        self._ports = path / "ports.json"
        self._lock = path / "lock"
        self._marker = path / ".gitops-ctl-system"

    @property
    def is_server(self) -> bool:
        """True if the systemd service runs this directory."""
        return self.path.resolve() == SERVER_DIRECTORY.resolve() and SERVER_UNIT.exists()

    def get_volume_path(self, namespace: str) -> Path:
        """Return the directory of the first network worker's journal, where all of them keep their other records."""
        return self.devices / namespace / _VOLUME

    def get_history_path(self, namespace: str) -> Path:
        """Return where the network workers of a namespace keep the configuration history."""
        return self.devices / namespace / _HISTORY

    def list_histories(self) -> list[Path]:
        return sorted(self.devices.glob(f"*/{_HISTORY}"))

    def read_image_source_ca(self) -> str:
        """Return the further CAs of image servers that the system was started with, as PEM, or ""."""
        return self.image_source_ca.read_text(encoding="ascii") if self.image_source_ca.exists() else ""

    def format_command(self, arguments: str) -> str:
        """Return the full command line for `arguments`, with --directory unless this is the default system."""
        option = "" if self.path == default_directory() else f" --directory {shlex.quote(str(self.path))}"
        return f"gitops-ctl {arguments}{option}"

    def create(self) -> None:
        """Create the directory if needed, and a marker file that lists the entries it had before, which are kept."""
        self.path.mkdir(parents=True, exist_ok=True, mode=0o700)
        result = self.list_names()
        with suppress(FileExistsError), self._marker.open("x") as stream:
            json.dump(result, stream)

    def list_names(self) -> list[str]:
        """Return the names of all entries, or none if the directory does not exist."""
        return sorted(entry.name for entry in self.path.glob("*"))

    def is_ours(self) -> bool:
        """Return True if the directory has the marker file of a local system, or the state file of a running one."""
        return self._marker.is_file() or self.state() is not None

    def ports(self) -> tuple[int, ...]:
        """Return the ports of the last start, or none if they are unknown."""
        with suppress(OSError, ValueError, TypeError):
            return tuple(int(port) for port in json.loads(self._ports.read_bytes()))
        return ()

    def remember_ports(self, ports: tuple[int, ...]) -> None:
        write_private(self._ports, json.dumps(ports).encode(), durable=True)

    def state(self) -> SystemState | None:
        """Return the running system's state file, or None if it is missing, invalid or stale.

        It is stale once no supervisor holds the lock, except for an external or a kind cluster. The latter is then
        returned without the process ids of supervisor and manager.
        """
        with suppress(OSError, ValueError, TypeError):
            state = SystemState(**json.loads(self.state_file.read_bytes()))
            if state.kind == "external" or self.is_locked():
                return state
            if state.kind == "kind":
                return replace(state, supervisor=0, manager=0)
        return None

    def write_state(self, state: SystemState) -> None:
        write_private(self.state_file, json.dumps(asdict(state), indent=2).encode())

    def clear_state(self) -> None:
        self.state_file.unlink(missing_ok=True)

    def last_failure(self) -> str:
        """Return the recorded reason why the last start failed, or ""."""
        # Root prints the record of the server, whose user could replace it with a link.
        with suppress(OSError), open(os.open(self._failure, os.O_RDONLY | os.O_NOFOLLOW)) as stream:
            return stream.read()
        return ""

    def write_failure(self, reason: str) -> None:
        """Record why a start failed. An empty reason clears the record."""
        if reason:
            write_private(self._failure, reason.encode())
        else:
            self._failure.unlink(missing_ok=True)

    def remove(self) -> None:
        """Delete the system's files, and the directory if it is then empty. The caller must hold the lock.

        Entries that were there before the system was created are kept.
        """
        issued = [f"{certificate.stem}.kubeconfig" for certificate in self.certs.glob("*.crt")]
        for name in {*_OWNED_ENTRIES, *issued} - self._list_preexisting():
            entry = self.path / name
            if entry.is_dir() and not entry.is_symlink():
                delete_directory(entry)
            else:
                entry.unlink(missing_ok=True)
        for record in (self.state_file, self._failure, self._ports, self._lock, self._marker):
            record.unlink(missing_ok=True)
        if not self.list_names() and not self.path.is_symlink():
            with suppress(OSError):  # a mount point, or in a directory of another user; empty, it may stay
                self.path.rmdir()

    def _list_preexisting(self) -> set[str]:
        """Return the entries that predate the first start, or all entries if the marker is unreadable."""
        with suppress(OSError, ValueError, TypeError):
            return set(json.loads(self._marker.read_bytes()))
        return set(self.list_names())

    def is_locked(self) -> bool:
        """Return True if a supervisor holds the lock, including while it starts or stops."""
        return self.get_lock_holder() is not None

    def get_lock_holder(self) -> int | None:
        """Return the process id of the lock holder, or None."""
        return find_lock_holder(self._lock)

    @contextmanager
    def lock(self) -> Iterator[None]:
        """Hold the lock that makes this process the supervisor.

        Raises:
            BlockedError: LOCAL_BUSY, another process holds it.
        """
        self.create()
        busy = BlockedError(
            "another process is already running this local system",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(self.path),
            hint=f"use it as it is, or stop it with `{self.format_command('down')}`",
        )
        with hold_lock(self._lock, busy=busy):
            yield


def find_lock_holder(lock: Path) -> int | None:
    """Return the process id in a lock file while it is held by `hold_lock`, or None if it is missing or free."""
    try:
        stream = lock.open("rb")
    except FileNotFoundError:
        return None
    with stream:
        return None if _try_lock(stream, fcntl.LOCK_SH) else int(stream.read() or 0)


@contextmanager
def hold_lock(lock: Path, *, busy: GitopsError) -> Iterator[None]:
    """Hold a lock file and write this process's id into it.

    Raises:
        GitopsError: `busy`, if another process holds it.
    """
    lock.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
    with lock.open("ab") as stream:
        while not _try_lock(stream, fcntl.LOCK_EX):
            if not _try_lock(stream, fcntl.LOCK_SH):
                raise busy
            fcntl.flock(stream, fcntl.LOCK_UN)  # not held: another process was only probing the lock
        stream.truncate(0)
        stream.write(str(os.getpid()).encode())
        stream.flush()
        yield


def _try_lock(stream: IO[bytes], mode: int) -> bool:
    try:
        fcntl.flock(stream, mode | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
