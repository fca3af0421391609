"""The record of an accepted emergency, and the names that Git has for one. Nothing here reads a repository."""

import re
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY

TRAILER: Final = "Gitops-Emergency"
PERIOD: Final = timedelta(hours=72)
"""The longest time between a change and its emergency revert."""
RATIFICATIONS: Final = f"{CONTROL_DIRECTORY}/emergencies"

_RATIFICATION: Final = re.compile(rf"{re.escape(RATIFICATIONS)}/([0-9a-f]{{40}})\.txt")


@dataclass(frozen=True, slots=True)
class Emergency:
    """A revert that was accepted as an emergency.

    Attributes:
        commit: the first-parent commit: `revert` itself, or the forge's merge of it.
        revert: the commit that `person` signed.
        reverts: the first-parent commit that it takes back.
        at: when the manager first saw `commit`.
        passes_deny: the policy lets it be written during a Deny window.
    """

    commit: str
    revert: str
    reverts: str
    person: str
    reason: str
    at: datetime
    passes_deny: bool = False
    is_ratified: bool = False


def get_ratification_path(commit: str) -> str:
    """Return the file whose existence ratifies the emergency with this first-parent commit."""
    return f"{RATIFICATIONS}/{commit}.txt"


def read_ratified_commit(path: str) -> str:
    """Return the commit that the file at `path` ratifies; "" for any other file."""
    match = _RATIFICATION.fullmatch(path)
    return match[1] if match else ""
