"""Recognize a commit that asks to be an emergency. Nothing here checks a signature."""

import re
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.emergency.declaration import TRAILER
from gitops_ctl.trust.verify.merge_graph import MainlineStep

_MAX_REASON: Final = 200
_LINE: Final = re.compile(rf"^{TRAILER}:(.*)$", re.MULTILINE | re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class DeclaredEmergency:
    """A commit with the trailer, and the reason that it gives there."""

    commit: str
    reason: str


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
