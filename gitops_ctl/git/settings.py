"""A person's settings of Git."""

import subprocess
from pathlib import Path
from typing import Final

_WITHIN_S: Final = 30


def setting(name: str, *, directory: Path) -> str:
    """The value that `git commit` would use in a folder; empty when there is none, or no program `git`.

    The program is asked: libgit2 passes over `GIT_CONFIG_GLOBAL` and its like, and would name another person.
    """
    argv = ("git", "config", "--get", name)
    try:
        done = subprocess.run(argv, cwd=directory, capture_output=True, check=True, timeout=_WITHIN_S)
    except (OSError, subprocess.SubprocessError):
        return ""
    return done.stdout.decode(errors="replace").removesuffix("\n")
