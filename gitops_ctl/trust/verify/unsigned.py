"""Report all unsigned commits of a merge in one error."""

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.merge_graph import MainlineStep

_MAX_SHOWN = 10
FORGE_HINT = "let the forge sign its merges and list its key in merges.forgeKeys, or merge on a workstation"


def expand_unsigned_error(store: ObjectStore, error: CommitRefused, *, step: MainlineStep) -> CommitRefused:
    """Return an `Unsigned` rejection whose message lists the unsigned commits of a merge, up to ten, newest first.

    Any other error is returned unchanged, and a `step` that merges nothing keeps its message.
    """
    if error.code is not ErrorCode.UNSIGNED:
        return error

    message = error.message
    hint = error.hint
    if step.merged:
        unsigned = [commit for commit in reversed((*step.merged, step.tip)) if _is_unsigned(store, commit)]
        message += f"; a signed merge does not cover its commits; unsigned commits: {', '.join(unsigned[:_MAX_SHOWN])}"
        if len(unsigned) > _MAX_SHOWN:
            message += f" and {len(unsigned) - _MAX_SHOWN} more"
        if unsigned == [step.tip]:
            hint = FORGE_HINT

    return CommitRefused(message, code=error.code, commit=error.commit, hint=hint, details=error.details)


def _is_unsigned(store: ObjectStore, commit: str) -> bool:
    try:
        return store.commit(commit).signature is None
    except GitopsError:
        return False
