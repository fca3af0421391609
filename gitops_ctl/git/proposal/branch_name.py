"""Branch names for proposals: `gitops-ctl/<kind>-<name>-<hash>`.

A name is readable, bounded in length and stable for a subject. It never contains raw user input: the kind and name are
reduced to letters, digits and hyphens, and the hash distinguishes subjects.
"""

import hashlib
import re
from typing import Final

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.ids import ObjectId

PREFIX: Final = "gitops-ctl/"

_MAX_READABLE: Final = 40
_HASH_LENGTH: Final = 16
_INVALID_CHARACTERS: Final = re.compile(r"[^a-z0-9]+")
_SUFFIX: Final = re.compile(r"-([2-9]|[1-9][0-9]{1,8})")


def build_branch_name(subject: ObjectId, *, purpose: str) -> str:
    """Return the preferred branch name for a subject and purpose."""
    readable = (
        _INVALID_CHARACTERS.sub("-", f"{subject.kind}-{subject.name}".lower()).strip("-")[:_MAX_READABLE].strip("-")
        or "x"
    )
    reference = {
        "group": subject.group,
        "kind": subject.kind,
        "namespace": subject.namespace,
        "name": subject.name,
    }
    key = hashlib.sha256(canonical_json({"purpose": purpose, "subject": reference})).hexdigest()[:_HASH_LENGTH]
    return f"{PREFIX}{readable}-{key}"


def add_suffix(first: str, number: int) -> str:
    """Return the branch name `first` with `-NUMBER` appended, or unchanged if `number` is 1."""
    return first if number == 1 else f"{first}-{number}"


def parse_suffix(branch: str, *, first: str) -> int:
    """Return N if `branch` is `first` plus `-N` with N from 2, 1 if it is `first` itself, and otherwise 0."""
    if branch == first:
        return 1
    match = _SUFFIX.fullmatch(branch.removeprefix(first)) if branch.startswith(first) else None
    return int(match[1]) if match else 0
