"""What a person's own `git` says about a checkout (ADR 0003); nothing where there is no such program."""

import os
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Final

_LIST: Final = ("ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
_OF_A_HOOK: Final = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE")
_WITHIN_S: Final = 30


def ignored_by_git(root: Path) -> list[str]:
    """Files and folders that Git ignores and does not track; none where there is no `.git`."""
    if not (root / ".git").exists():
        return []
    environment = {name: value for name, value in os.environ.items() if name not in _OF_A_HOOK}
    # The program answers in less time than libgit2 takes to load.  A file monitor is a program that the checkout names.
    names = _answer("-c", "core.fsmonitor=", *_LIST, directory=root, environment=environment)
    return [os.fsdecode(name).removesuffix("/") for name in names.split(b"\0") if name]


def setting(name: str, *, directory: Path) -> str:
    """The value that `git commit` would use in a folder; empty when there is none.

    libgit2 passes over `GIT_CONFIG_GLOBAL` and its like, and would name another person.
    """
    return _answer("config", "--get", name, directory=directory).decode(errors="replace").removesuffix("\n")


def _answer(*arguments: str, directory: Path, environment: Mapping[str, str] | None = None) -> bytes:
    argv = ("git", *arguments)
    try:
        done = subprocess.run(argv, cwd=directory, env=environment, capture_output=True, check=True, timeout=_WITHIN_S)
    except (OSError, subprocess.SubprocessError):
        return b""
    return done.stdout
