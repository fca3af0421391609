"""Says why a write is held or waits, in the same words for a grant and for a preview."""

from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.core.conditions import format_list, pluralize, truncate
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.secret_text import redact_credentials
from gitops_ctl.devices.config.plan.order import WriteWait
from gitops_ctl.devices.consequences.model import Consequence, Level
from gitops_ctl.devices.consequences.text import describe_consequences, fold_consequences

_MAX_SUBJECT: Final = 72


def describe_outages(outages: Sequence[Consequence]) -> str:
    """Say what a change does in one line, as in `would cause an outage: access-2: …, because …`."""
    first, *others = fold_consequences(outages)
    headline, *causes = describe_consequences(first, lambda _cause: "")
    level = first[0].level
    finding = ", ".join(line.strip() for line in (headline, *causes[:1])).removeprefix(f"{level}: ")
    verb = "would" if level is Level.OUTAGE else "may"
    text = f"{verb} cause an outage: {finding}"
    return f"{text} (and {pluralize(len(others), 'more outage')})" if others else text


def describe_commit(store: ObjectStore, commit_id: str) -> str:
    """Return a commit as in `0123456789ab ("Prune the trunk", by ann)`. Backticks would mark its words as a command."""
    try:
        commit = store.commit(commit_id)
    except Refused:  # one that a recovery skipped may be malformed
        return commit_id[:12]
    subject, author = (
        truncate("".join(filter(str.isprintable, redact_credentials(text))).replace("`", "'"), limit=_MAX_SUBJECT)
        for text in (commit.subject, commit.author.name)
    )
    return f'{commit.id[:12]} ("{subject}", by {author})'


def describe_obstacle(wait: WriteWait, obstacles: Mapping[str, str]) -> str:
    """Say which of the devices that a write waits for cannot be written now, and why the first one cannot."""
    return f"{format_list(wait.obstructed)} cannot be written now: {obstacles[wait.obstructed[0]]}"
