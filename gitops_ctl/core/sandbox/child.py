"""Starts a Python child process that reads one request from stdin and writes the response to stdout.

A child has its own session and an empty home directory, and inherits only the environment variables that the caller
names. When it is closed, its whole process group is killed.

Interpreter startup is a third of the time of a small Git fetch, so a child may be started ahead of its request. It then
waits without any data, and exits if the pipe to its parent closes.
"""

import asyncio
import logging
import os
import shutil
import signal
import tempfile
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.sandbox.interpreter import build_python_argv

MAX_STDERR_BYTES: Final = 16 * 1024


@dataclass(frozen=True, slots=True)
class ChildOutput:
    """The exit code and output of a child. A negative code is the signal that killed it."""

    returncode: int
    stdout: bytes
    stderr: bytes


@dataclass(frozen=True, slots=True)
class Child:
    """A running child and its home directory. The owner must call `close`."""

    process: asyncio.subprocess.Process
    home: Path

    @property
    def is_alive(self) -> bool:
        """True if the process has not exited."""
        if self.process.returncode is not None:
            return False
        # The kernel knows of an exit before the event loop does.
        with suppress(ChildProcessError):
            return os.waitid(os.P_PID, self.process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None
        return False

    async def run(self, request: bytes, *, timeout_s: float, max_bytes: int) -> ChildOutput:
        """Send the request, read at most `max_bytes` of the response, and wait for the child to exit.

        Raises:
            TimeoutError: the child did not exit in time, for example because it keeps writing past the limit.
        """
        process = self.process
        assert process.stdin is not None
        async with asyncio.timeout(timeout_s):
            with suppress(BrokenPipeError, ConnectionResetError):  # the exit code reports a child that died early
                process.stdin.write(request)
                await process.stdin.drain()
            process.stdin.close()
            stdout, stderr = await asyncio.gather(
                _read_up_to(process.stdout, max_bytes), _read_up_to(process.stderr, MAX_STDERR_BYTES)
            )
            return ChildOutput(await process.wait(), stdout, stderr)

    async def close(self) -> None:
        """Kill the child and its descendants, wait for it, and remove its home directory."""
        try:
            if self._owns_process_group():
                with suppress(ProcessLookupError, PermissionError):  # macOS refuses a group that has only zombies
                    os.killpg(self.process.pid, signal.SIGKILL)
            if self.process.returncode is None:
                # The wait is shielded, so that no child outlives a cancelled call.
                await asyncio.shield(self.process.wait())
        finally:
            shutil.rmtree(self.home, ignore_errors=True)

    def _owns_process_group(self) -> bool:
        """Return False if the child's id now belongs to another process. That can happen once its group is empty."""
        if self.process.returncode is None:
            return True
        try:
            os.getpgid(self.process.pid)
        except ProcessLookupError:
            return True
        return False


def build_environment(home: Path, variables: tuple[str, ...] = ()) -> dict[str, str]:
    """Return the environment of a child: its home, a locale, and those of `variables` that are set in this process.

    It also hides the system CAs, because pygit2 loads them on import and libgit2 cannot unload a CA. A child that
    fetches from Git then loads only the CAs that its GitSource trusts.
    """
    passed = {name: value for name in variables if (value := os.environ.get(name))}
    return {"HOME": str(home), "LC_ALL": "C.UTF-8", "SSL_CERT_FILE": os.devnull, "SSL_CERT_DIR": str(home), **passed}


async def start_child(
    module: str,
    *arguments: str,
    name: str,
    scratch: Path | None = None,
    capture_stderr: bool = True,
    descriptors: tuple[int, ...] = (),
    variables: tuple[str, ...] = (),
) -> Child:
    """Run `module` as a child with a new home directory.

    Args:
        module: the child's main module.
        arguments: its command line. Other users can read it, so pass secrets in the request.
        name: appears in the name of the home directory.
        scratch: the parent of the home directory; by default the system's temporary directory.
        capture_stderr: if False, stderr is discarded.
        descriptors: open files that the child inherits, under the same numbers.
        variables: the names of the environment variables that the child inherits.

    Raises:
        OSError: the process or directory cannot be created.
    """
    home = Path(tempfile.mkdtemp(prefix=f"gitops-ctl-{name}-", dir=scratch))
    try:
        process = await asyncio.create_subprocess_exec(
            *build_python_argv(module, *arguments),
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE if capture_stderr else asyncio.subprocess.DEVNULL,
            env=build_environment(home, variables),
            cwd=home,
            start_new_session=True,
            close_fds=True,
            pass_fds=descriptors,
        )
    except BaseException:
        shutil.rmtree(home, ignore_errors=True)
        raise
    _allow_all_cores(process.pid)
    return Child(process, home)


def _allow_all_cores(pid: int) -> None:
    """Let a child leave the one core that `gitops_ctl.server.child` may have given to this process."""
    cores = os.environ.get("GITOPS_CTL_CHILD_CORES")
    if not cores:
        return
    try:
        os.sched_setaffinity(pid, map(int, cores.split()))
    except (OSError, ValueError) as error:
        logging.getLogger(__name__).info("a child stays on the core of its parent: %s", error)


async def _read_up_to(stream: asyncio.StreamReader | None, limit: int) -> bytes:
    data = bytearray()
    while stream is not None and len(data) < limit and (chunk := await stream.read(limit - len(data))):
        data += chunk
    return bytes(data)
