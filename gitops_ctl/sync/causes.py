"""Describe why objects are held, waiting or not deleted, with each cause once. No I/O."""

import re
from collections import Counter
from collections.abc import Sequence
from typing import Final

from gitops_ctl.core.conditions import LIST_LIMIT, format_causes, truncate
from gitops_ctl.core.redact import redact_text

MAX_CAUSE: Final = 300
"""Maximum characters for one cause in a message."""

_NAMED_REFUSAL: Final = re.compile(r' "([^"]+)"(?= is (?:forbidden|invalid): )')


def unify_causes(items: Sequence[tuple[str, str]]) -> list[tuple[str, str]]:
    """Return the `(object, cause)` pairs, with one shared text for causes that differ only in the object's name."""
    unnamed = [_drop_own_name(subject, cause) for subject, cause in items]
    counts = Counter(unnamed)
    pairs = zip(items, unnamed, strict=True)
    return [(subject, shared if counts[shared] > 1 else cause) for (subject, cause), shared in pairs]


def _drop_own_name(subject: str, cause: str) -> str:
    match = _NAMED_REFUSAL.search(cause)
    if match is None or not subject.partition(" (")[0].endswith(f"/{match[1]}"):
        return cause
    return cause[: match.start()] + cause[match.end() :]


def describe_causes(items: Sequence[tuple[str, str]]) -> str:
    """Format `(object, cause)` pairs as one message of limited length, with secrets redacted from the causes.

    An object's name may be followed by its location in parentheses.
    """
    shown = unify_causes(items[:LIST_LIMIT])
    shown = [(subject, truncate(redact_text(cause), limit=MAX_CAUSE)) for subject, cause in shown]
    return format_causes([*shown, *items[LIST_LIMIT:]])
