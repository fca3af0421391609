"""A server as its unit runs it, an administrator with a checkout, and a remote repository.

A shell loop takes the place of systemd. It runs in a mount namespace of its own, in which the state directory can be a
small file system.
"""

import json
import os
import shlex
import signal
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.server.cluster.control_plane import build_client_context
from gitops_ctl.server.processes import build_child_argv
from gitops_ctl.server.state import SystemDirectory, SystemState
from tests.support.cli.terminal import PROGRAM, CommandResult, Terminal, open_terminal
from tests.support.runner.processes import is_running
from tests.support.waiting import block_until

NAMESPACE = "network"
_PROGRAM = (sys.executable, "-m", "gitops_ctl")


class Server:
    """`directory` is the state directory as this process reaches it. `terminal` is the administrator's."""

    def __init__(self, directory: SystemDirectory, terminal: Terminal) -> None:
        self.directory = directory
        self.terminal = terminal
        self.run = terminal.run
        self.checkout = terminal.directory
        self.home = Path(terminal.environment["HOME"])
        self.remote = self.home / "network.git"

    def wait_for_state(self) -> SystemState:
        """Return the state once the supervisor that it names runs."""
        return block_until(
            self.directory.state,
            holds=lambda state: state and is_running(state.supervisor),
            timeout_s=240,
            what="the server is up",
        )

    def run_git(self, *arguments: str) -> None:
        self.terminal.execute("git", *arguments)

    def run_kubectl(self, *arguments: str, code: int | None = 0) -> CommandResult:
        access = f"--kubeconfig={self.directory.admin_kubeconfig}"
        return self.terminal.execute(self.wait_for_state().kubectl, access, "-n", NAMESPACE, *arguments, code=code)

    def list_objects(self, path: str) -> list[Any]:
        """Return no objects while the API server is down."""
        connection = self.build_connection()
        with suppress(OSError, HTTPException), closing(connection):
            connection.request("GET", path)
            return json.load(connection.getresponse()).get("items", [])
        return []

    def patch_object(self, path: str, patch: Mapping[str, Any]) -> None:
        with closing(self.build_connection()) as connection:
            connection.request("PATCH", path, json.dumps(patch), {"Content-Type": "application/merge-patch+json"})
            response = connection.getresponse()
            assert response.status == 200, response.read()

    def build_connection(self) -> HTTPSConnection:
        host = self.wait_for_state().url.removeprefix("https://")
        return HTTPSConnection(host, context=build_client_context(self.directory, self.directory.admin_kubeconfig))

    def grant(self, name: str, role: str) -> Path:
        file = self.home / f"{name}-{role}.kubeconfig"
        self.run("server", "grant", name, "--role", role, "--file", str(file), "--directory", str(self.directory.path))
        return file

    def onboard(self, devices: list[str], *, username: str, password: str, program: Sequence[str] = (PROGRAM,)) -> None:
        """Do what docs/howto/server.md tells an administrator to do."""
        self.run_git("init", "--quiet", "--bare", "--initial-branch=main", str(self.remote))
        cluster = ("--kubeconfig", str(self.grant("lead", "admin")), "--url", self.remote.as_uri())
        options = ("--yes", f"--timeout={max(600, 2 * len(devices))}", "-u", username, *cluster)
        self.terminal.execute(*program, "onboard", *options, *devices, environment={PASSWORD_VARIABLE: password})


@contextmanager
def run_server(home: Path, *, disk_mib: int = 0, options: Sequence[str] = ()) -> Iterator[Server]:
    """Run a server until the end of the block. With `disk_mib`, its directory is a tmpfs of that size."""
    path = home / "server"
    path.mkdir(parents=True)
    up = shlex.join(("up", "--foreground", "--directory", str(path)))
    # The loop ends with this process, and the supervisor with the loop. Only the first start has options.
    start = shlex.join(build_child_argv(_PROGRAM)).replace(f" {os.getpid()} ", " $$ ")
    first = shlex.join(("--devices", NAMESPACE, "--controllers", NAMESPACE, *options))
    script = f"{start} {up} {first}; while sleep 1; do {start} {up}; done"
    mount = f"mount -t tmpfs -o size={disk_mib}m tmpfs {shlex.quote(str(path))} || exit; " if disk_mib else ""
    unshare = ("unshare", "--map-root-user", "--mount") if disk_mib else ()
    argv = (*unshare, *build_child_argv(("/bin/sh", "-c", mount + script)))
    with (home / "journal.log").open("wb") as log, subprocess.Popen(argv, stdout=log, stderr=log) as loop:
        server = Server(
            SystemDirectory(Path(f"/proc/{loop.pid}/root{path}") if disk_mib else path), open_terminal(home)
        )
        pids: list[int] = []
        try:
            block_until(lambda: server.directory.options.exists() or loop.poll() is not None, timeout_s=120)
            assert loop.poll() is None, (home / "journal.log").read_text()
            server.wait_for_state()
            yield server
        finally:
            with suppress(OSError):
                state = server.directory.state()
                pids = [status["pid"] for status in state.processes.values()] if state else []
                if disk_mib:
                    subprocess.run(["cp", "-r", server.directory.logs, home], check=False)
            loop.send_signal(signal.SIGKILL)
            block_until(lambda: not any(map(is_running, pids)))
