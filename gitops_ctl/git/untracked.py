"""What a checkout holds and no commit gets."""

import os
import subprocess
from pathlib import Path
from typing import Final

_LIST: Final = ("ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
_OF_A_HOOK: Final = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE")
_WITHIN_S: Final = 30


def ignored_by_git(root: Path) -> list[str]:
    """Files and folders that Git ignores and does not track; none where there is no `.git`, or no program `git`."""
    if not (root / ".git").exists():
        return []
    # The program answers in less time than libgit2 takes to load.  A file monitor is a program that the checkout names.
    argv = ("git", "-c", "core.fsmonitor=", *_LIST)
    environment = {name: value for name, value in os.environ.items() if name not in _OF_A_HOOK}
    try:
        done = subprocess.run(argv, cwd=root, env=environment, capture_output=True, check=True, timeout=_WITHIN_S)
    except (OSError, subprocess.SubprocessError):
        return []
    return [os.fsdecode(name).removesuffix("/") for name in done.stdout.split(b"\0") if name]
