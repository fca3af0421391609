"""Find the commits of a checkout that a recovery commit has to skip: the oldest rejected one and those after it."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime
from typing import TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.history import is_ancestor, list_first_parents
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.chain import RangeRequest, VerdictCache
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.history_report import find_range_start, report_history
from gitops_ctl.trust.recovery.declaration import MAX_SKIPPED
from gitops_ctl.trust.verdict import CommitRefused

FirstSeenTimes: TypeAlias = Callable[[str], datetime]


@dataclass(frozen=True, slots=True)
class RecoverableRange:
    """The commits that a recovery has to skip: those after the last accepted commit (`base`), up to HEAD.

    Attributes:
        ahead: the first-parent commits among them.
        cause: the verdict on the oldest commit that is not accepted.
        first_seen: returns the time at which each commit was judged; None stands for the current time.
    """

    request: RangeRequest
    base: str
    ahead: tuple[str, ...]
    cause: CommitRefused
    first_seen: FirstSeenTimes | None


def find_stall(checkout: Checkout, *, accepted: str, root: str | None, policy_path: str) -> RecoverableRange | None:
    """Return the commits that a recovery has to skip, from the oldest rejected one to HEAD; None if none is rejected.

    Args:
        checkout: the repository.
        accepted: the commit that the manager accepted last. If it is empty, all history is verified by commit dates,
            and what needs the forge's reviews is taken as accepted.
        root: the pinned root, if it is not the first commit with a policy.
        policy_path: the path of the trust policy.

    Raises:
        NotFound, Refused: the range cannot be read or is too long, or HEAD lacks commits of its upstream branch.
    """
    request = checkout.build_range_request(
        f"{accepted}..HEAD" if accepted else "HEAD", root=root, policy_path=policy_path
    )
    _require_up_to_date(checkout, request.tip)
    store = checkout.store

    # The manager first saw a commit between its date and now, and a key may be valid at only one of them.
    stall = _search(store, request, first_seen=None, is_first_rejected=True) if accepted else None
    return stall or _search(store, request, first_seen=checkout.get_commit_time, is_first_rejected=False)


def _search(
    store: ObjectStore, request: RangeRequest, *, first_seen: FirstSeenTimes | None, is_first_rejected: bool
) -> RecoverableRange | None:
    """Verify the range, and return it from the oldest rejected commit that no recovery skips; None if there is none.

    `is_first_rejected` counts a pending verdict on the first commit as a rejection.
    """
    cache = VerdictCache()
    is_first = is_first_rejected
    base = find_range_start(store, request=request, cache=cache)
    cause: CommitRefused | None = None
    for report in report_history(store, request=request, cache=cache, first_seen=first_seen):
        if report.skipped_by:  # also after a pending commit, which the manager must have rejected
            cause = None
            is_first = False
        elif cause is None and report.refused is not None and (is_first or not report.refused.is_pending):
            cause = report.refused
        elif cause is None and report.on_mainline:
            base = report.commit
            is_first = False
        if cause is not None and not cause.is_pending:
            break
    if cause is None:
        return None
    ahead = list_first_parents(store, request.tip, stop=base)
    if len(ahead) > MAX_SKIPPED:
        raise Refused(
            f"{len(ahead)} commits follow {base[:12]}, but a recovery skips at most {MAX_SKIPPED}",
            code=ErrorCode.USAGE,
            hint="pass the accepted commit that `gitops-ctl status` shows, or review the commits and pin a new root",
        )
    return RecoverableRange(replace(request, accepted=base), base, ahead, cause, first_seen)


def _require_up_to_date(checkout: Checkout, tip: str) -> None:
    """Refuse if the upstream branch has commits that `tip` lacks, because a recovery cannot be rebased."""
    try:
        upstream = checkout.commit("@{upstream}")
    except NotFound:
        return
    if not is_ancestor(checkout.store, upstream, tip):
        raise Refused(
            "the upstream branch has commits that HEAD lacks",
            code=ErrorCode.USAGE,
            subject=str(checkout.path),
            hint="run `git pull --rebase` first",
        )
