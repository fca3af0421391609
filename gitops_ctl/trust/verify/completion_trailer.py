"""The trailer that marks a completing commit. It is apart from the rules, so that messages need no Git library."""

import re
from collections.abc import Iterable
from typing import Final

_TRAILER: Final = "Gitops-Completes"
_LINE: Final = re.compile(rf"^{_TRAILER}: ([0-9a-f]{{40}})$", re.MULTILINE)


def format_trailers(commits: Iterable[str]) -> str:
    """Return the lines that mark a commit as completing these ones."""
    return "".join(f"{_TRAILER}: {commit}\n" for commit in commits)


def read_trailers(message: str) -> list[str]:
    """Return the commits that a commit message says it completes."""
    return _LINE.findall(message)
