"""The Git transport, which runs every remote operation in a short-lived child process.

Each child has its own session and a clean environment, and its process group is killed at the deadline. Only one fetch
runs per repository at a time; the deadline of a waiting fetch starts when it gets the lock. A child returns one
size-limited JSON document with a result or a 30xx error. The child receives the proxy of the environment with the
request.
"""

import asyncio
import json
import os
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final, Protocol
from weakref import WeakValueDictionary

import msgspec

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, InternalError, TransientError
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.proxy import find_proxy
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.repository.remote.errors import out_of_memory_error, sanitize, wrap_local_errors
from gitops_ctl.core.repository.remote.fetch import (
    Credentials,
    FetchLimits,
    FetchRequest,
    FetchResult,
    Ref,
    RemoteTip,
    error_from_json,
)
from gitops_ctl.core.repository.remote.push import PushRequest, PushResult, parse_push_response
from gitops_ctl.core.sandbox.child import Child, ChildOutput, start_child
from gitops_ctl.core.sandbox.limits import LIMIT_SIGNALS

__all__ = [
    "ChildTransport",
    "Credentials",
    "FetchLimits",
    "FetchRequest",
    "FetchResult",
    "GitTransport",
    "Ref",
    "RemoteTip",
]

FETCH_MODULE: Final = "gitops_ctl.core.repository.remote.fetch_child"
PUSH_MODULE: Final = "gitops_ctl.core.repository.remote.push_child"
MAX_RESPONSE_BYTES: Final = 64 * 1024


class GitTransport(Protocol):
    """Reads from a Git server. Tests may substitute their own implementation."""

    async def resolve(self, request: FetchRequest) -> RemoteTip:
        """Return the server's current tip for the ref, without fetching."""
        ...

    async def fetch(self, request: FetchRequest) -> FetchResult:
        """Update `request.repository` to the server's tip, with history back to `request.known`."""
        ...


class ChildTransport:
    """The Git transport that resolves, fetches, pushes and repacks, each in a child process with resource limits.

    Its methods raise errors with 30xx codes. TransientError covers anything that may clear without intervention,
    including authentication, host key and certificate failures, because a single bad response is not terminal. NotFound
    means a missing ref, known_hosts or key, and Refused an unacceptable URL or object. On REPOSITORY_DAMAGED, discard
    the clone and fetch again.
    """

    def __init__(self, *, scratch: Path | None = None, keeps_spare: bool = False) -> None:
        """Create the transport. Its children get temporary home directories in `scratch`, or in the system default.

        With `keeps_spare`, a child is started after each call and waits for the next. `close` stops it.
        """
        self._scratch = scratch
        self._keeps_spare = keeps_spare
        self._spare: asyncio.Task[Child] | None = None
        self._locks: WeakValueDictionary[Path, asyncio.Lock] = WeakValueDictionary()

    async def resolve(self, request: FetchRequest) -> RemoteTip:
        return msgspec.convert(await self._call("resolve", request), RemoteTip)

    async def fetch(self, request: FetchRequest) -> FetchResult:
        async with self._get_lock(request.repository):
            return msgspec.convert(await self._call("fetch", request), FetchResult)

    async def fetch_commit(self, request: FetchRequest, commit: str) -> None:
        """Fetch one commit without its history, over https. `request.ref` has no effect."""
        async with self._get_lock(request.repository):
            await self._call("commit", request, extra={"commit": commit})

    async def collect(self, request: FetchRequest, *, keep: tuple[str, ...], into: Path) -> None:
        """Repack `request.repository` into the new repository `into`. See `gc.collect_garbage`."""
        async with self._get_lock(request.repository):
            await self._call("collect", request, extra={"keep": keep, "into": str(into)})

    def _get_lock(self, repository: Path) -> asyncio.Lock:
        lock = self._locks.get(repository)
        if lock is None:
            lock = self._locks[repository] = asyncio.Lock()
        return lock

    async def push(self, request: PushRequest) -> PushResult:
        """Push one commit to one branch, provided that the branch is still at `request.expected`.

        Raises:
            LeaseLost: the branch is not at the expected commit; nothing was written.
            PushRefused: the server rejected the push; the message includes its output.
            Refused: REFSPEC_REFUSED.
            TransientError: with a 30xx code. After a timeout, the push may or may not have happened.
        """
        response = await self._call("push", request.remote, extra={"push": request.to_json()}, module=PUSH_MODULE)
        return parse_push_response(response, request)

    async def _call(
        self, task: str, request: FetchRequest, *, extra: JsonObject | None = None, module: str = FETCH_MODULE
    ) -> JsonObject:
        url = request.url
        proxy = find_proxy(url.scheme, url.host, url.port, environment=os.environ, allow_socks=True)
        request = replace(request, proxy=proxy)
        child = await self._acquire_child(module)
        try:
            document = {"task": task, "scratch": str(child.home), "request": request.to_json(), **(extra or {})}
            output = await _run_child(child, json.dumps(document).encode(), request=request)
        finally:
            await child.close()
            self._start_spare()
        try:
            response: JsonObject = msgspec.json.decode(output, type=dict)
        except msgspec.DecodeError as error:
            raise InternalError("the fetch process returned an invalid response") from error
        if "error" in response:
            raise _redact_error(error_from_json(get_object(response, "error")), request.secrets)
        return get_object(response, "ok")

    async def _acquire_child(self, module: str) -> Child:
        """Return a child process that runs `module`: the waiting spare if it is a live fetch child, or a new one."""
        if module == FETCH_MODULE and self._spare is not None:
            starting = self._spare
            self._spare = None
            # The spare was started in the background. If that failed, try again below.
            with suppress(OSError):
                child = await starting
                if child.is_alive:
                    return child
                await child.close()
        with wrap_local_errors():
            return await start_child(module, name="fetch", scratch=self._scratch)

    def _start_spare(self) -> None:
        if self._keeps_spare and self._spare is None:
            starting = start_child(FETCH_MODULE, name="fetch", scratch=self._scratch)
            self._spare = asyncio.create_task(starting, name="spare fetch process")

    async def close(self) -> None:
        """Stop the spare child and keep no more."""
        self._keeps_spare = False
        starting = self._spare
        self._spare = None
        if starting is not None:
            with suppress(OSError):
                await (await starting).close()


async def _run_child(child: Child, document: bytes, *, request: FetchRequest) -> bytes:
    """Send the request to a child and return its stdout.

    Raises:
        TransientError: FETCH_TIMEOUT, or FETCH_TOO_LARGE if a resource limit killed the child.
        InternalError: the child exited without a response.
    """
    try:
        output = await child.run(document, timeout_s=request.limits.timeout_s, max_bytes=MAX_RESPONSE_BYTES)
    except TimeoutError:
        message = f"{request.url.display} did not respond within {request.limits.timeout_s:g} s"
        raise TransientError(message, code=ErrorCode.FETCH_TIMEOUT, subject=request.url.display) from None
    if output.returncode or not output.stdout:
        raise _exit_error(output, request)
    return output.stdout


def _exit_error(output: ChildOutput, request: FetchRequest) -> GitopsError:
    url = request.url.display
    code = output.returncode
    if -code in LIMIT_SIGNALS:
        message = (
            f"the fetch from {url} was killed by signal {-code}: it exceeded a memory, CPU time or file size limit"
        )
        return TransientError(message, code=ErrorCode.FETCH_TOO_LARGE, subject=url)
    lines = redact_text(output.stderr.decode(errors="replace"), known=request.secrets).strip().splitlines()
    if lines and lines[-1].startswith("MemoryError"):
        return out_of_memory_error(url, limit_bytes=request.limits.memory_bytes)
    return InternalError(
        f"the fetch process ended with code {code}: {sanitize(lines[-1] if lines else '')}", subject=url
    )


def _redact_error(error: GitopsError, known: tuple[str, ...]) -> GitopsError:
    """Redact credentials from an error, in case the server echoed one."""
    error.args = (redact_text(error.message, known=known), *error.args[1:])
    error.subject = redact_text(error.subject, known=known)
    error.hint = redact_text(error.hint, known=known)
    return error
