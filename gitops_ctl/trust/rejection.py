"""Format the message for a rejected commit, with the commands that resolve the rejection."""

from dataclasses import dataclass

from gitops_ctl.core.codes import ErrorCode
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
    """Format a rejection with its repository, ref, commit, key and rule, and how to resolve it."""
    details = error.details
    parts = [f"{request.url} {request.ref}, commit {error.commit}: {error.message}"]
    parts += [f"key: {details.key_seen}"] if details.key_seen else []
    parts += [f"rule: {details.rule}"] if details.rule and details.rule not in error.message else []
    if accepted and stalled is not None:
        parts += _describe_recovery(stalled, accepted=accepted)
    parts.append(f"to fix: {error.hint}")
    if accepted and not error.is_pending and error.code is not ErrorCode.HISTORY_REWRITTEN:
        lost = _describe_later_commits(stalled)
        parts.append(f"to drop the rejected commits{lost}: {_format_rollback_command(request, accepted)}")
    return "; ".join(parts)


def _describe_later_commits(stalled: StalledRange | None) -> str:
    """Return a phrase such as ` and 2 later commits`, for what a reset loses besides the rejected commit.

    Without `stalled`, their number is not known.
    """
    if stalled is None:
        return " and all later commits"
    later = stalled.length - 1
    return f" and {later} later commit{'s' if later > 1 else ''}" if later else ""


def _describe_recovery(stalled: StalledRange, *, accepted: str) -> list[str]:
    failed = stalled.failed_recovery
    parts = [f"the recovery is rejected too, at {failed.commit[:12]}: {failed.message}"] if failed else []
    if not stalled.is_recoverable:
        return [*parts, f"a recovery cannot skip more than {MAX_SKIPPED} commits: review them and pin a new root"]
    return [*parts, f"to recover: {format_recover_command(accepted)} (or `recover ratify`, to keep the change)"]


def _format_rollback_command(request: RangeRequest, accepted: str) -> str:
    if request.follows_tag:
        name = request.ref.removeprefix("refs/tags/")
        return f"git tag --force --sign {name} {accepted} && git push --force origin {request.ref}"
    branch = request.ref.removeprefix("refs/heads/")
    return f"git checkout {branch} && git reset --hard {accepted} && git push --force-with-lease"
