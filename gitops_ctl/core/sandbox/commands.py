"""Run commands that may execute untrusted code, such as a render plugin with the scripts of a repository.

Helm and Kustomize only read. These commands also write files and start programs, all under the user ID of the caller,
so a launcher process isolates itself first (`confinement.isolate_process`) and then starts them. The short-lived thread
of `program` would not do: it shares the caller's memory, and a process may inspect whatever has its own restrictions.
"""

import itertools
import json
import os
import resource
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from gitops_ctl.core.sandbox.child import ChildOutput
from gitops_ctl.core.sandbox.confinement import isolate_process
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.core.sandbox.program import run_program

_REQUEST: Final = "commands.json"
_SAMPLES_PER_DISK_CHECK: Final = 20
_BLOCK_BYTES: Final = 512


class DiskLimitError(Exception):
    """The commands stored more than their limit, and were killed."""


class Commands(NamedTuple):
    """Commands that run in order, until one fails. Only the output of the last one is kept.

    Attributes:
        directory: their working directory.
        readable: what they may read and execute besides the programs of the system.
    """

    argvs: Sequence[Sequence[str]]
    directory: str
    environment: Mapping[str, str]
    readable: Sequence[str]


def run_commands(
    commands: Commands, *, root: Path, limits: ProgramLimits, report_memory: Callable[[int], None]
) -> ChildOutput:
    """Run the commands in an isolated process that can write only below `root`, and return its exit code and output.

    `report_memory` gets their memory use in bytes while they run. Raises DiskLimitError, and what `run_program` raises.
    """
    (root / _REQUEST).write_text(json.dumps(commands))
    samples = itertools.count()

    def report(used_bytes: int) -> None:
        report_memory(used_bytes)
        if not next(samples) % _SAMPLES_PER_DISK_CHECK:
            _check_disk(root, limits.disk_bytes)

    python, *arguments = build_python_argv(__name__, str(limits.disk_bytes))
    return run_program(
        Path(python), arguments, directory=root, environment={}, limits=limits, report_memory=report, has_children=True
    )


def _check_disk(root: Path, limit: int) -> None:
    """Raise DiskLimitError if the files under `root` take more than `limit` bytes.

    A full volume would get the manager's Pod evicted. A directory that cannot be listed counts as too large.
    """
    pending = [str(root)]
    used = 0
    while pending:
        try:
            with suppress(FileNotFoundError, NotADirectoryError), os.scandir(pending.pop()) as entries:
                for entry in entries:
                    used += max(entry.stat(follow_symlinks=False).st_blocks, 1) * _BLOCK_BYTES
                    pending += [entry.path] if entry.is_dir(follow_symlinks=False) else []
        except OSError:
            raise DiskLimitError from None
        if used > limit:
            raise DiskLimitError


def _launch(file_bytes: int) -> None:
    commands = Commands(*json.loads(Path(_REQUEST).read_bytes()))
    sys.stdin.read()  # the parent closes it once the limits are set
    resource.setrlimit(resource.RLIMIT_FSIZE, (file_bytes, file_bytes))
    isolate_process(directory=Path.cwd(), readable=map(Path, commands.readable))
    for number, argv in enumerate(commands.argvs, start=1):
        stdout = None if number == len(commands.argvs) else subprocess.DEVNULL
        try:
            code = subprocess.call(argv, cwd=commands.directory, env=commands.environment, stdout=stdout)
        except (OSError, ValueError) as error:
            sys.exit(f"{argv[0]} cannot be started: {error}")
        if code:
            sys.exit(f"({argv[0]} exited with code {code})")


if __name__ == "__main__":
    _launch(int(sys.argv[1]))
