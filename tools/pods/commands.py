"""Run the programs that build images and operate a node."""

import asyncio
import os
import signal
from collections.abc import Mapping
from pathlib import Path
from typing import IO

from gitops_ctl.server.processes import build_child_argv, signal_group

ROOT = Path(__file__).resolve().parents[2]
# Whatever the command starts or mounts ends with it.
CONTAINED = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")


class SetupError(Exception):
    """An image or a cluster could not be prepared."""


async def run(*argv: str | Path, stdin: bytes = b"", environment: Mapping[str, str] | None = None) -> str:
    """Return the output of a command that must succeed."""
    process = await _start(argv, environment, stdin=asyncio.subprocess.PIPE, output=asyncio.subprocess.PIPE)
    try:
        output, errors = await process.communicate(stdin)
    finally:
        await _end(process)
    if process.returncode:
        text = (output + errors).decode(errors="replace")[-6000:]
        raise SetupError(f"{' '.join(map(str, argv))} exited with status {process.returncode}:\n{text}")
    return output.decode()


async def call(*argv: str | Path, environment: Mapping[str, str], output: IO[bytes] | None = None) -> int:
    """Return the exit status of a command that writes to `output`, or else to the terminal."""
    process = await _start(argv, environment, stdin=None, output=output)
    try:
        return await process.wait()
    finally:
        await _end(process)


async def _start(
    argv: tuple[str | Path, ...],
    environment: Mapping[str, str] | None,
    *,
    stdin: int | None,
    output: IO[bytes] | int | None,
) -> asyncio.subprocess.Process:
    return await asyncio.create_subprocess_exec(
        *build_child_argv(("/usr/bin/env", *map(str, argv))),
        stdin=stdin,
        stdout=output,
        stderr=output,
        env={**os.environ, **(environment or {})},
        start_new_session=True,
    )


async def _end(process: asyncio.subprocess.Process) -> None:
    if process.returncode is None:
        signal_group(process.pid, signal.SIGKILL)
        await process.wait()
