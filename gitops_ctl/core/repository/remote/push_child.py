"""The child process that runs one push.

It uses the same protocol, settings and limits as the fetch child. The remote branch must be at the expected commit.
That is checked during negotiation, when libgit2 reports its current value; raising there aborts the push before
anything is sent.
"""

from pathlib import Path
from typing import Final

import pygit2
from pygit2.remotes import PushUpdate

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import InternalError
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.remote.discovery import check_push_redirect
from gitops_ctl.core.repository.remote.errors import error_from_libgit2
from gitops_ctl.core.repository.remote.fetch import FetchRequest
from gitops_ctl.core.repository.remote.fetch_child import StrictCallbacks, configure_libgit2
from gitops_ctl.core.repository.remote.push import ZERO_ID, PushRequest
from gitops_ctl.core.repository.remote.serve import serve
from gitops_ctl.core.repository.remote.tunnel import GitServerRoute
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees

MAX_REMOTE_CHARACTERS: Final = 2000
_REJECTION_WORDS: Final = (
    "pre-receive hook declined",
    "protected",
    "denied",
    "not allowed",
    "forbidden",
    "declined",
    "hook",
)


class _LeaseMismatch(Exception):
    """Aborts a push during negotiation. `actual` is the remote branch's value."""

    def __init__(self, actual: str) -> None:
        super().__init__(actual)
        self.actual = actual


class _PushCallbacks(StrictCallbacks):
    """Callbacks that abort a push unless the remote branch is at the expected commit, and keep the server's output."""

    def __init__(self, request: PushRequest) -> None:
        super().__init__(request.remote)
        self.server_output = ""
        self.rejections: list[str] = []
        self.unexpected_tip: str | None = None
        self._push = request

    def push_negotiation(self, updates: list[PushUpdate]) -> None:
        """Abort unless the only update is the requested one and the remote branch is as expected."""
        expected = [(self._push.target, self._push.commit)]
        if [(update.dst_refname, str(update.dst)) for update in updates] != expected:
            raise InternalError("the push would update a ref other than its branch")
        actual = str(updates[0].src)
        if actual != (self._push.expected or ZERO_ID):
            self.unexpected_tip = actual
            raise _LeaseMismatch(actual)

    def push_update_reference(self, refname: str, message: str | None) -> None:
        """Record the server's rejection of the branch update, if any."""
        if message is not None:
            self.rejections.append(message)

    def sideband_progress(self, string: str) -> None:
        """Capture the lines that Git shows with a `remote:` prefix."""
        self.server_output = (self.server_output + string)[:MAX_REMOTE_CHARACTERS]


def push(request: PushRequest) -> JsonObject:
    """Push the commit. libgit2 must already be configured for the request.

    Return a JSON object with one key: `pushed` with the commit, `lost` with the branch's unexpected commit, or
    `refused` with the server's message.

    Raises:
        Refused: REFSPEC_REFUSED or URL_REFUSED.
        InternalError: the commit is not the change that the request describes.
        TransientError: with a 30xx code.
    """
    request.require_safe()
    _require_announced_change(request)
    if request.remote.url.scheme == "https":
        check_push_redirect(request.remote)
    repository = pygit2.Repository(str(request.remote.repository))
    route = GitServerRoute(request.remote)
    remote = repository.remotes.create_anonymous(route.url)
    callbacks = _PushCallbacks(request)
    # Only the rebuild of a proposal branch is forced, and the lease guards it.
    is_rebuild = request.expected not in (None, request.base)
    specs = [f"+{request.refspec}" if is_rebuild else request.refspec]
    try:
        remote.push(specs, callbacks=callbacks, proxy=route.proxy_url)
    except _LeaseMismatch as stop:
        return {"lost": stop.actual}
    except (pygit2.GitError, KeyError, ValueError) as error:
        if route.failure is not None:
            raise route.failure from error
        return _handle_failure(request, error, callbacks)
    if callbacks.rejections:
        return {"refused": _format_server_output(callbacks)}
    return {"pushed": request.commit}


def _require_announced_change(request: PushRequest) -> None:
    """Raise InternalError unless the commit is exactly the change that the request describes.

    Its only parents must be `request.base` and, if set, `request.merged`. Without a base, it must descend from the
    remote branch, if that exists. It must change only files in `request.files`, and at least one unless it is a merge.
    """
    with ObjectStore.open(request.remote.repository) as store:
        commit = store.commit(request.commit)
        if request.base is None:
            if request.expected and not is_ancestor(store, request.expected, request.commit):
                raise InternalError(f"{request.commit} does not descend from {request.expected}")
        elif commit.parents != tuple(filter(None, (request.base, request.merged))):
            raise InternalError(f"{request.commit} does not have {request.base} as its only parent")
        base_tree = None if request.base is None else store.links(request.base).tree
        changed = {change.path for change in diff_trees(store, base_tree, commit.tree)}
        if not (changed or request.merged) or not changed <= set(request.files):
            raise InternalError(
                f"{request.commit} changes {format_list(sorted(changed - set(request.files))) or 'nothing'}"
            )


def _handle_failure(request: PushRequest, error: Exception, callbacks: _PushCallbacks) -> JsonObject:
    if callbacks.unexpected_tip is not None:
        return {"lost": callbacks.unexpected_tip}
    if callbacks.rejections or any(word in f"{error} {callbacks.server_output}".lower() for word in _REJECTION_WORDS):
        return {"refused": _format_server_output(callbacks) or str(error)}
    if "status code: 403" in str(error):
        return {"refused": "the account may not write to this repository (HTTP status 403)"}
    raise error_from_libgit2(
        str(error),
        url=request.remote.url.display,
        has_credentials=request.remote.credentials is not None,
        certificate_refused=callbacks.host_refused,
        is_ssh=request.remote.url.scheme == "ssh",
        task="push to",
    ) from error


def _format_server_output(callbacks: _PushCallbacks) -> str:
    return "; ".join(part for part in (*callbacks.rejections, " ".join(callbacks.server_output.split())) if part)


def _run_task(message: JsonObject, remote: FetchRequest) -> JsonObject:
    configure_libgit2(remote, Path(get_str(message, "scratch")))
    return push(PushRequest.from_json(get_object(message, "push"), remote))


def main() -> None:
    """Serve one push request."""
    serve(_run_task, local_error="the commit for {url} cannot be pushed", code=ErrorCode.PUSH_FAILED)


if __name__ == "__main__":
    main()
