"""Recognize a commit that asks to be an emergency, and the record of an accepted one. Nothing here checks a signature."""

import re
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY
from gitops_ctl.trust.verify.merge_graph import MainlineStep

TRAILER: Final = "Gitops-Emergency"
PERIOD: Final = timedelta(hours=72)
"""The longest time between a change and its emergency revert."""
RATIFICATIONS: Final = f"{CONTROL_DIRECTORY}/emergencies"

_MAX_REASON: Final = 200
_LINE: Final = re.compile(rf"^{TRAILER}:(.*)$", re.MULTILINE | re.IGNORECASE)
_RATIFICATION: Final = re.compile(rf"{re.escape(RATIFICATIONS)}/([0-9a-f]{{40}})\.txt")


@dataclass(frozen=True, slots=True)
class DeclaredEmergency:
    """A commit with the trailer, and the reason that it gives there."""

    commit: str
    reason: str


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


def read_declared_emergency(store: ObjectStore, commit: str) -> DeclaredEmergency | None:
    """Return the emergency that a commit declares in its message, or None."""
    line = _LINE.search(store.commit(commit).message)
    if line is None:
        return None
    return DeclaredEmergency(commit, truncate(redact_text(line[1].strip()), limit=_MAX_REASON))


def find_declared_emergency(store: ObjectStore, step: MainlineStep) -> DeclaredEmergency | None:
    """Return the emergency that a first-parent commit declares, or None. For a merge, only the merged commits count."""
    declared = (read_declared_emergency(store, commit) for commit in reversed(step.merged or (step.tip,)))
    return next(filter(None, declared), None)


def get_ratification_path(commit: str) -> str:
    """Return the file whose existence ratifies the emergency with this first-parent commit."""
    return f"{RATIFICATIONS}/{commit}.txt"


def read_ratified_commit(path: str) -> str:
    """Return the commit that the file at `path` ratifies; "" for any other file."""
    match = _RATIFICATION.fullmatch(path)
    return match[1] if match else ""
