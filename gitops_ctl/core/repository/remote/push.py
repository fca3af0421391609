"""Push requests, results and safety checks.

* One commit goes to one branch, or to the controller's own notes. A refspec is rejected if it forces, has no source, or
  targets the base branch.

* The remote branch must have the expected value at the time of the push, or nothing is sent.

* The commit's first parent is the fetched base, and it changes only the listed files. On a branch without a base, it
  holds only those files, and it descends from what the remote has.
"""

import re
from dataclasses import dataclass
from typing import Final, Protocol, Self

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Conflict, InternalError, Refused
from gitops_ctl.core.json_value import JsonObject, get_list, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.repository.remote.errors import sanitize
from gitops_ctl.core.repository.remote.fetch import NOTES_REF, FetchRequest, Ref

ZERO_ID: Final = "0" * 40
"""The ID that a remote reports for a branch that does not exist."""

_COMMIT: Final = re.compile(r"[0-9a-f]{40}")


class LeaseLost(Conflict):
    """A push wrote nothing because the remote branch is not at the expected commit.

    `actual` is the commit that it is at; empty if the branch is missing.
    """

    code = ErrorCode.LEASE_LOST

    def __init__(self, message: str, *, actual: str = "", subject: str = "") -> None:
        super().__init__(message, subject=subject)
        self.actual = actual


class PushRefused(BlockedError):
    """The server rejected the push because of branch protection, a hook or a missing permission."""

    code = ErrorCode.PUSH_REFUSED


@dataclass(frozen=True, slots=True)
class PushRequest:
    """A request to push one commit.

    Attributes:
        remote: the URL, credentials and limits. `repository` holds the commit; `ref` is the base branch.
        refspec: `<commit>:refs/heads/<branch>`.
        expected: the required value of the remote branch; None if it must not exist.
        base: the parent of the pushed commit; None for a branch that shares no history with `remote.ref`.
        files: the only paths that the commit may change.
        merged: the second parent, if the commit is a merge.
    """

    remote: FetchRequest
    refspec: str
    expected: str | None
    base: str | None
    files: tuple[str, ...]
    merged: str = ""

    @property
    def commit(self) -> str:
        return self.refspec.partition(":")[0]

    @property
    def target(self) -> str:
        return self.refspec.partition(":")[2]

    def require_safe(self) -> None:
        """Check that the refspec pushes a full commit ID, without force, to a valid branch other than the base branch.

        Raises:
            Refused: REFSPEC_REFUSED.
        """
        detail = _check_refspec(self.refspec, base=self.remote.ref)
        if detail:
            raise Refused(f"invalid refspec {self.refspec!r}: {detail}", code=ErrorCode.REFSPEC_REFUSED)

    def to_json(self) -> JsonObject:
        """Encode the request for the push child, without `remote`, which is sent separately."""
        return {
            "refspec": self.refspec,
            "expected": self.expected,
            "base": self.base,
            "files": list(self.files),
            "merged": self.merged,
        }

    @classmethod
    def from_json(cls, obj: JsonObject, remote: FetchRequest) -> Self:
        """Decode the request in the push child. `remote` is the already decoded fetch request."""
        return cls(
            remote=remote,
            refspec=get_str(obj, "refspec"),
            expected=get_str(obj, "expected") or None,
            base=None if obj["base"] is None else get_str(obj, "base"),
            files=tuple(path for path in get_list(obj, "files") if isinstance(path, str)),
            merged=get_str(obj, "merged"),
        )


def _check_refspec(refspec: str, *, base: Ref) -> str:
    """Return what is wrong with a refspec, or an empty string."""
    source, colon, target = refspec.partition(":")
    rules = (
        (refspec.startswith("+"), "it would force the update; branches only move under a lease"),
        (not source or not colon, "without a source it would delete the branch"),
        (not _COMMIT.fullmatch(source), "its source is not a full commit ID"),
        (not target.startswith("refs/heads/") and target != NOTES_REF.full, "its target is not a branch"),
        (target == base.full, "its target is the base branch, which only people may merge into"),
    )
    problem = next((detail for broken, detail in rules if broken), "")
    if not problem:
        try:
            Ref("branch", target.removeprefix("refs/heads/"))
        except Refused as error:
            return error.message
    return problem


@dataclass(frozen=True, slots=True)
class PushResult:
    """A successful push: the remote branch points to `commit`."""

    commit: str
    branch: str


class GitPusher(Protocol):
    """Pushes proposal commits to a server."""

    async def push(self, request: PushRequest) -> PushResult:
        """Push one commit. See `ChildTransport.push`."""
        ...


def parse_push_response(response: JsonObject, request: PushRequest) -> PushResult:
    """Return the result in a push process's JSON response, or raise the failure that it reports.

    Raises:
        LeaseLost: the branch moved.
        PushRefused: the server rejected the push.
        InternalError: the response is invalid.
    """
    url = request.remote.url.display
    branch = request.target.removeprefix("refs/heads/")
    if "lost" in response:
        actual = get_str(response, "lost").replace(ZERO_ID, "")
        message = f"the branch {branch} of {url} is at {actual or 'nothing'}, not at {request.expected or 'nothing'}"
        raise LeaseLost(f"{message}; nothing was pushed", actual=actual, subject=url)
    if "refused" in response:
        secrets = request.remote.credentials.secrets if request.remote.credentials else ()
        server_output = sanitize(redact_text(get_str(response, "refused"), known=secrets))
        raise PushRefused(f"{url} rejected the branch {branch}: {server_output}", subject=url)
    if get_str(response, "pushed") != request.commit:
        raise InternalError("the push process returned an invalid response", subject=url)
    return PushResult(request.commit, branch)
