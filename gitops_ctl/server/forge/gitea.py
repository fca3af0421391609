"""Run Gitea on the loopback address, as a real forge for `up --forge` and for tests.

    gitea/
      app.ini      configuration, including generated secrets
      accounts/    NAME.token and NAME.password of each account, mode 0600
      keys/        SSH keys that sign merges (instance) and proposals (bot)
      certs/       CA and server certificate
      data/        database and repositories
      hooks/       shared Git hooks, which call Gitea's own only when needed

It is served over TLS, because sources are fetched only over HTTPS or SSH. Gitea never treats a merely uploaded SSH key
as verified, so the instance itself trusts the bot's key.
"""

import asyncio
import os
import pwd
import re
import secrets
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Final

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.system.ports import LOOPBACK, pick_ports
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.server.certificates import CertificateAuthority
from gitops_ctl.server.processes import (
    GO_GC_ENVIRONMENT,
    Probe,
    ProcessExit,
    ProcessGroup,
    ProcessSpec,
    ProcessStatus,
    read_log_tail,
)
from gitops_ctl.server.programs.binaries import download_programs
from gitops_ctl.server.programs.builder import ProgramBuilder
from gitops_ctl.server.programs.conda import GITEA_PACKAGE
from gitops_ctl.server.programs.manifests import ModuleFiles, fetch_module_directory
from gitops_ctl.server.programs.recipes import GITEA

if TYPE_CHECKING:
    from gitops_ctl.server.forge.gitea_client import GiteaClient


OWNER: Final = "owner"
"""Administrator of the server and owner of the repositories."""

BOT: Final = "bot"
"""Pushes and opens pull requests. Its key is the proposer's key."""

PEOPLE: Final = ("network-author", "change-approver")
"""Accounts that write and review."""

DOMAIN: Final = "example.net"
_SIGNING_NAME: Final = "forge"
_START_ATTEMPTS: Final = 5
_START_S: Final = 60.0
_POLL_S: Final = 0.05
_PORT_TAKEN: Final = "address already in use"

# Each Gitea hook starts the whole program, which takes about 100 ms. According to its cmd/hook.go, the hooks ignore
# Gitea's own pushes to refs/pull/ (apart from listing them for the dumb protocol), and `update` ignores branches.
_UNLESS_INTERNAL: Final = '[ "$GITEA_INTERNAL_PUSH" = true ] && exit 0'
_BEFORE_HOOK: Final = {
    "pre-receive": (_UNLESS_INTERNAL,),
    "update": (_UNLESS_INTERNAL, 'case "$1" in refs/heads/*) exit 0 ;; esac'),
    "post-receive": (_UNLESS_INTERNAL,),
    "proc-receive": (),
}

# The module lacks the built scripts and styles, but the API does not need them.
STATIC = ModuleFiles(
    directory=GITEA.directory,
    module=GITEA.module,
    version=GITEA.version,
    patterns=("templates/**/*", "options/**/*", "public/assets/img/**/*"),
)


@dataclass(frozen=True, slots=True)
class GiteaProgram:
    """The Gitea executable and its static files."""

    program: Path
    static: Path
    is_downloaded: bool = False


async def find_gitea(*, progress: ProgressDisplay, directory: GiteaDirectory | None = None) -> GiteaProgram:
    """Return Gitea from conda-forge, or else build it from Go modules.

    The built version is newer, so it is always used for a database in `directory` that it has written.

    Raises:
        GitopsError: the download or the build failed.
    """
    must_build = directory is not None and directory.configuration.exists() and not directory.downloaded_marker.exists()
    if not must_build and (downloaded := await download_programs((GITEA_PACKAGE,), progress=progress)):
        # Its templates and assets are embedded.
        return GiteaProgram(downloaded["gitea"], GITEA_PACKAGE.directory, is_downloaded=True)
    return await build_gitea(progress=progress)


async def build_gitea(*, progress: ProgressDisplay) -> GiteaProgram:
    """Return the newest supported Gitea, building it from Go modules unless it is cached.

    Raises:
        GitopsError: the build failed.
    """
    programs = await ProgramBuilder(progress=progress).ensure_programs((GITEA,))
    return GiteaProgram(programs["gitea"], await fetch_module_directory(STATIC))


class GiteaDirectory:
    """The files of one Gitea server."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.configuration = path / "app.ini"
        self.downloaded_marker = path / "written-by-download"
        self.accounts = path / "accounts"
        self.keys = path / "keys"
        self.certs = path / "certs"
        self.hooks = path / "hooks"
        self.log = path / "gitea.log"
        self.ca_file = self.certs / "forge.crt"
        self.instance_key = self.keys / "instance.pub"
        self.bot_key = self.keys / "bot"
        self._port = path / "port"

    def token(self, user: str) -> str:
        """Return the token of an account.

        Raises:
            OSError: the account does not exist.
        """
        return (self.accounts / f"{user}.token").read_text(encoding="ascii")

    def password(self, user: str) -> str:
        """Return the password of an account.

        Raises:
            OSError: the account does not exist.
        """
        return (self.accounts / f"{user}.password").read_text(encoding="ascii")

    def save_account(self, user: str, *, password: str, token: str) -> None:
        """Store the credentials of an account. The token is written last and marks the account as complete."""
        write_private(self.accounts / f"{user}.password", password.encode())
        write_private(self.accounts / f"{user}.token", token.encode())

    def has_account(self, user: str) -> bool:
        return (self.accounts / f"{user}.token").exists()

    def port(self) -> tuple[int, ...]:
        """Return the port of the last start as a tuple of one, or an empty tuple if it is not known."""
        with suppress(OSError, ValueError):
            return (int(self._port.read_text(encoding="ascii")),)
        return ()

    def remember_port(self, port: int) -> None:
        write_private(self._port, str(port).encode())

    def write_hooks(self) -> None:
        """Write Git hooks for all repositories that skip Gitea's own slow hook where it would do nothing."""
        for name, lines in _BEFORE_HOOK.items():
            write_private(self.hooks / name, "\n".join(("#!/bin/sh", *lines, f'exec hooks/{name} "$@"', "")).encode())
            (self.hooks / name).chmod(0o700)

    def ensure_keys(self) -> None:
        """Generate the SSH keys that do not exist yet."""
        for name in ("instance", "bot"):
            private = self.keys / name
            if private.exists():
                continue
            key = Ed25519PrivateKey.generate()
            public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
            write_private(private.with_suffix(".pub"), public + f" {name}@{DOMAIN}\n".encode())
            write_private(
                private,
                key.private_bytes(
                    serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
                ),
            )


class GiteaServer:
    """Runs one Gitea server as a child process on loopback, and creates its accounts.

    Attributes:
        directory: holds its files.
        url: its URL; set by `start`.
    """

    def __init__(self, gitea: GiteaProgram, directory: Path, *, clock: Clock, signs_merges: bool = True) -> None:
        """Prepare a server without starting it.

        With `signs_merges`, Gitea signs its merge commits with the instance key.
        """
        self.directory = GiteaDirectory(directory)
        self.url = ""
        self._gitea = gitea
        self._clock = clock
        self._signs_merges = signs_merges
        self._processes = ProcessGroup()

    @property
    def pids(self) -> Mapping[str, int]:
        return self._processes.pids

    @property
    def statuses(self) -> Mapping[str, ProcessStatus]:
        return self._processes.statuses

    async def start(self) -> None:
        """Start Gitea, wait until it responds, and create the standard accounts.

        Raises:
            TerminalError: LOCAL_SYSTEM, it exited or timed out. Nothing is left running.
        """
        for directory in (
            self.directory.path,
            self.directory.accounts,
            self.directory.keys,
            self.directory.certs,
            self.directory.hooks,
        ):
            directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        if self._gitea.is_downloaded:
            self.directory.downloaded_marker.touch()
        else:
            self.directory.downloaded_marker.unlink(missing_ok=True)
        self.directory.ensure_keys()
        self.directory.write_hooks()
        try:
            async with asyncio.timeout(_START_S):
                await self._start_process()
                await self._ensure_accounts()
        except TimeoutError:
            await self.stop()
            raise self._build_error(f"Gitea was not ready within {_START_S:g} s") from None
        except BaseException:
            await self.stop()
            raise

    async def first_exit(self) -> ProcessExit:
        """Wait until Gitea exits."""
        return await self._processes.first_exit()

    async def keep_running(self, on_restart: Callable[[ProcessExit], None]) -> None:
        """Restart Gitea whenever it exits, until cancelled."""
        await self._processes.keep_running(clock=self._clock, on_restart=on_restart)

    async def stop(self) -> None:
        """Stop Gitea if it is running."""
        await self._processes.stop()

    def client(self, user: str) -> GiteaClient:
        """Return an API client for an account, to be used with `async with`."""
        return self._client_as(user, self.directory.password(user))

    def _client_as(self, user: str, password: str) -> GiteaClient:
        # Imported lazily to keep `--help` fast.
        from gitops_ctl.server.forge.gitea_client import GiteaClient  # noqa: PLC0415

        ca = self.directory.ca_file.read_bytes()
        return GiteaClient(self.url, login=(user, password), ca=ca, clock=self._clock)

    async def ensure_account(self, user: str, *, admin: bool = False) -> None:
        """Create a Gitea account and a token with all scopes, and store its credentials, unless they are stored.

        Raises:
            GitopsError: the server rejects the request.
        """
        if self.directory.has_account(user):
            return
        if admin:
            # Let Gitea generate the password: every local user could read one in the arguments.
            output = await self._run_command(
                "admin",
                "user",
                "create",
                "--admin",
                "--username",
                user,
                "--email",
                f"{user}@{DOMAIN}",
                "--must-change-password=false",
                "--random-password",
            )
            password = _parse_password(output)
        else:
            password = secrets.token_urlsafe(18)
            async with self.client(OWNER) as client:
                await client.create_account(user, password=password, email=f"{user}@{DOMAIN}")
        async with self._client_as(user, password) as client:
            token = await client.create_token(user)
        self.directory.save_account(user, password=password, token=token)

    async def _ensure_accounts(self) -> None:
        await self.ensure_account(OWNER, admin=True)
        for user in (BOT, *PEOPLE):
            await self.ensure_account(user)

    async def _start_process(self) -> None:
        port = self.directory.port()
        for _ in range(_START_ATTEMPTS):
            port = pick_ports(1, preferred=port)
            self.url = f"https://{LOOPBACK}:{port[0]}"
            certificate, key = CertificateAuthority(self.directory.certs, "forge", clock=self._clock).issue_server(
                "gitea"
            )
            self._write_configuration(port[0], certificate=certificate, key=key)
            await self._processes.spawn(self._build_process("web"))
            ended = await self._wait_ready_or_exit()
            if ended is None:
                self.directory.remember_port(port[0])
                return
            await self._processes.stop()
            if _PORT_TAKEN not in ended.tail:
                raise self._build_error(f"Gitea {ended.cause}: {ended.tail}")
            port = ()
        raise self._build_error("every attempt to start Gitea found its port already in use")

    async def _wait_ready_or_exit(self) -> ProcessExit | None:
        """Return None once Gitea responds, or else how it exited."""
        from gitops_ctl.server.forge.gitea_client import wait_until_ready  # noqa: PLC0415

        ca = self.directory.ca_file.read_bytes()
        ready = asyncio.create_task(wait_until_ready(self.url, ca=ca, clock=self._clock, poll_s=_POLL_S))
        exit_ = asyncio.create_task(self._processes.first_exit())
        try:
            await asyncio.wait([ready, exit_], return_when=asyncio.FIRST_COMPLETED)
            return exit_.result() if exit_.done() else None
        finally:
            await cancel_tasks(ready, exit_)

    def _build_process(self, *arguments: str) -> ProcessSpec:
        argv = (str(self._gitea.program), "--config", str(self.directory.configuration), *arguments)
        probe = Probe(f"{self.url}/api/v1/version")
        return ProcessSpec("gitea", argv, self.directory.log, environment=self._environment, probe=probe)

    @property
    def _environment(self) -> Mapping[str, str]:
        # Isolate Gitea's git from the user's configuration, and use the work directory from app.ini.
        home = str(self.directory.path / "home")
        return {
            "HOME": home,
            # Gitea runs `git config --global`, which prefers the user's variables to Gitea's own home.
            "GIT_CONFIG_GLOBAL": str(self.directory.path / "data" / "home" / ".gitconfig"),
            "GIT_CONFIG_COUNT": "0",
            "GIT_CONFIG_NOSYSTEM": "1",
            "GITEA_WORK_DIR": str(self.directory.path),
            "LC_ALL": "C.UTF-8",
            **GO_GC_ENVIRONMENT,
        }

    async def _run_command(self, *arguments: str) -> str:
        """Run a Gitea subcommand and return its output."""
        process = await asyncio.create_subprocess_exec(
            *self._build_process(*arguments).argv,
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
            env={**os.environ, **self._environment},
        )
        try:
            output, errors = await process.communicate()
        except asyncio.CancelledError:
            process.kill()
            await process.wait()
            raise
        if process.returncode:
            raise self._build_error(f"gitea {' '.join(arguments[:3])} failed: {errors.decode(errors='replace')[-500:]}")
        return output.decode()

    def _build_error(self, message: str) -> TerminalError:
        output = read_log_tail(self.directory.log, lines=3)
        text = message if output in message else f"{message}; {output}"
        return TerminalError(text, code=ErrorCode.LOCAL_SYSTEM, subject=str(self.directory.log))

    def _write_configuration(self, port: int, *, certificate: Path, key: Path) -> None:
        """Write `app.ini`, keeping the secrets from the first start."""
        text = _render_config(
            self.directory,
            static=self._gitea.static,
            server={
                "HTTP_PORT": str(port),
                "ROOT_URL": f"{self.url}/",
                "CERT_FILE": str(certificate),
                "KEY_FILE": str(key),
            },
            signing_key=str(self.directory.instance_key) if self._signs_merges else "none",
        )
        write_private(self.directory.configuration, text.encode())


def _parse_password(output: str) -> str:
    """Extract the password from `generated random password is '...'`."""
    result = re.search(r"password is '([^']+)'", output)
    if result is None:
        raise TerminalError("Gitea did not print the generated password", code=ErrorCode.LOCAL_SYSTEM)
    return result[1]


def _render_config(directory: GiteaDirectory, *, static: Path, server: Mapping[str, str], signing_key: str) -> str:
    top = {"RUN_MODE": "prod", "WORK_PATH": str(directory.path), "RUN_USER": pwd.getpwuid(os.getuid()).pw_name}
    if os.geteuid() == 0:
        top["I_AM_BEING_UNSAFE_RUNNING_AS_ROOT"] = "true"
    sections: dict[str, Mapping[str, str]] = {
        "server": {
            "PROTOCOL": "https",
            "HTTP_ADDR": LOOPBACK,
            "STATIC_ROOT_PATH": str(static),
            "OFFLINE_MODE": "true",
            "DISABLE_SSH": "true",
            "LFS_START_SERVER": "false",
            **server,
        },
        "database": {
            "DB_TYPE": "sqlite3",
            "PATH": str(directory.path / "data" / "gitea.db"),
            "SQLITE_JOURNAL_MODE": "WAL",
            "DB_RETRIES": "1",
        },
        # Hashed on every call. The passwords are random and stored next to the database, so more rounds gain nothing.
        "security": {"INSTALL_LOCK": "true", "PASSWORD_HASH_ALGO": "pbkdf2$1$50", **_ensure_secrets(directory)},
        "service": {"DISABLE_REGISTRATION": "true"},
        "webhook": {"ALLOWED_HOST_LIST": "loopback"},
        **{
            name: {"ENABLED": "false"}
            for name in ("actions", "packages", "cron", "cron.update_checker", "mailer", "oauth2")
        },
        # Queues on disk are polled, with pauses of up to two seconds.
        "queue": {"TYPE": "channel"},
        "indexer": {"ISSUE_INDEXER_TYPE": "db"},
        "repository": {"DEFAULT_BRANCH": "main"},
        "git.config": {"core.hooksPath": str(directory.hooks)},
        "repository.signing": _build_signing_section(directory, signing_key),
        "log": {"MODE": "console", "LEVEL": "warn"},
        "session": {"PROVIDER": "memory"},
    }
    lines = [f"{name} = {value}" for name, value in top.items()]
    for section, values in sections.items():
        lines += ["", f"[{section}]", *(f"{name} = {value}" for name, value in values.items())]
    return "\n".join((*lines, ""))


def _build_signing_section(directory: GiteaDirectory, key: str) -> dict[str, str]:
    """Return the `repository.signing` settings of `app.ini`: `key` signs merges and web edits, and the bot's key is trusted.

    With `key` "none", Gitea signs nothing.
    """
    merges = {} if key == "none" else {"MERGES": "always", "INITIAL_COMMIT": "always", "CRUD_ACTIONS": "always"}
    return {
        "SIGNING_KEY": key,
        "SIGNING_FORMAT": "ssh",
        "SIGNING_NAME": _SIGNING_NAME,
        "SIGNING_EMAIL": f"{_SIGNING_NAME}@{DOMAIN}",
        "TRUSTED_SSH_KEYS": directory.bot_key.with_suffix(".pub").read_text(encoding="ascii").strip(),
        **merges,
    }


def _ensure_secrets(directory: GiteaDirectory) -> dict[str, str]:
    """Return Gitea's `SECRET_KEY` and `INTERNAL_TOKEN`. They are generated once, as stored data depends on them."""
    file = directory.path / "secret"
    if not file.exists():
        write_private(file, secrets.token_hex(32).encode())
    base = file.read_text(encoding="ascii")
    return {"SECRET_KEY": base, "INTERNAL_TOKEN": f"internal-{base}"}
