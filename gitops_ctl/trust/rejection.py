"""Format the message for a rejected commit, with the command that resolves the rejection."""

from dataclasses import dataclass

from gitops_ctl.trust.ranges import RangeRequest
from gitops_ctl.trust.recovery.declaration import MAX_SKIPPED
from gitops_ctl.trust.verdict import CommitRefused


@dataclass(frozen=True, slots=True)
class StalledRange:
    """The commits that wait behind a rejection.

    `length` counts the first-parent commits from the rejected one to the tip. `failed_recovery` is why their newest
    recovery commit was rejected too, if there is one.
    """

    length: int
    failed_recovery: CommitRefused | None = None

    @property
    def is_recoverable(self) -> bool:
        return self.length <= MAX_SKIPPED


def format_recover_command(accepted: str) -> str:
    """Return the command that reverts the rejected commits after `accepted`."""
    return f"gitops-ctl recover revert {accepted}"


def format_rejection(
    request: RangeRequest, error: CommitRefused, *, accepted: str | None, stalled: StalledRange | None = None
) -> str:
    """Format a rejection with its repository, ref, commit, key and rule, and the one way to go on."""
    details = error.details
    commit = "" if error.commit in error.message else f", commit {error.commit}"
    parts = [f"{request.url} {request.ref}{commit}: {error.message}"]
    parts += [f"key: {details.key_seen}"] if details.key_seen else []
    parts += [f"rule: {details.rule}"] if details.rule and details.rule not in error.message else []
    if accepted and stalled is not None:  # the error's hint is for the next attempt, and does not clear this commit
        parts += _describe_recovery(stalled, accepted=accepted)
    elif accepted and request.follows_tag and not error.is_pending:  # a tag has no history to add a recovery to
        name = request.ref.removeprefix("refs/tags/")
        parts.append(f"to go back: git tag --force --sign {name} {accepted} && git push --force origin {request.ref}")
    else:
        parts.append(f"to fix: {error.hint}")
    return "; ".join(parts)


def _describe_recovery(stalled: StalledRange, *, accepted: str) -> list[str]:
    failed = stalled.failed_recovery
    parts = [f"the recovery is rejected too, at {failed.commit[:12]}: {failed.message}"] if failed else []
    if not stalled.is_recoverable:
        return [*parts, f"a recovery cannot skip more than {MAX_SKIPPED} commits: review them and pin a new root"]
    return [*parts, f"to recover: {format_recover_command(accepted)}"]
