"""Check an untrusted pull request head in a child process, so that it cannot harm the manager.

The child has a clean environment, its own session, and limits on memory, CPU time and files. It dies with its parent,
receives no secrets and contacts nothing. The request on stdin and the report on stdout are size-limited JSON.

Reaching a limit is a result, not a failure: it is reported as a diagnostic on the head.
"""

import asyncio
import gc
import os
import re
import signal
import socket
import sys
from collections.abc import Callable, Mapping
from contextlib import nullcontext, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final, NamedTuple

import pygit2

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import InternalError, Refused, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.remote.errors import wrap_local_errors
from gitops_ctl.core.sandbox.child import Child, start_child
from gitops_ctl.core.sandbox.limits import LIMIT_SIGNALS, apply_limits, die_with_parent
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.child_limits import CHECK_VARIABLES, MAPPED_BYTES, MEMORY_BYTES, NICENESS
from gitops_ctl.git.source.checks.model import (
    PullCheckRequest,
    PullReport,
    build_error_report,
    decode_report,
    decode_request,
    encode_report,
    encode_request,
)
from gitops_ctl.git.source.verify import has_commits

_OBJECT: Final = re.compile("[0-9a-f]{40}")
MAX_REPORT_BYTES: Final = 2**20
WRITTEN_BYTES: Final = 64 * 2**20
SPARE_S: Final = 4200.0
"""How long a spare child waits. An open pull request is checked once an hour, so it ends only if none is open."""

_LIMIT_SIGNALS: Final = LIMIT_SIGNALS | {signal.SIGBUS}


class _StartedCheck(NamedTuple):
    """A child that waits for its request. `budget` is the descriptor of its socket to the memory budget."""

    child: Child
    budget: int | None


class SpareCheck:
    """Keeps one child of `module` waiting for the next check. Each child still serves only one request."""

    def __init__(self, module: str, clock: Clock) -> None:
        self.module = module
        self._clock = clock
        self._expiry: asyncio.Task[None] | None = None
        self._waiting: _StartedCheck | None = None
        self._is_closed = False

    @property
    def is_wanted(self) -> bool:
        return self._waiting is None and not self._is_closed

    async def keep(self, started: _StartedCheck) -> None:
        if self.is_wanted:
            self._waiting = started
            self._expiry = asyncio.create_task(self._expire(), name="end of the spare check")
        else:
            await started.child.close()

    async def take(self) -> _StartedCheck | None:
        """Hand over the waiting child, if there is one and it is alive."""
        started = self._waiting
        self._waiting = None
        if self._expiry is not None:
            self._expiry.cancel()
            self._expiry = None
        if started is None or started.child.is_alive:
            return started
        await started.child.close()
        return None

    async def close(self) -> None:
        """Stop the waiting child, and keep no more."""
        self._is_closed = True
        await self._drop()

    async def _expire(self) -> None:
        await self._clock.sleep(SPARE_S)
        self._expiry = None
        await self._drop()

    async def _drop(self) -> None:
        if started := await self.take():
            await started.child.close()


@dataclass(frozen=True, slots=True)
class CheckSandbox:
    """Runs each check in a child process.

    Attributes:
        module: the child's main module, which registers all rules and calls `serve`.
        settings: settings for those rules. Must not contain secrets.
        deadline_s: the wall and CPU time limit of one check.
        memory_bytes: the child's address space limit.
        list_programs, remotes: see `PullCheckRequest`.
        get_resolve_cache: returns `PullCheckRequest.resolve_cache` for a GitSource.
        connect_budget: returns a socket to the memory budget that the child's renders share with those of the Syncs.
        spare: if given, the next child is started ahead.
    """

    module: str
    settings: str = ""
    deadline_s: float = 120.0
    memory_bytes: int = MEMORY_BYTES
    list_programs: Callable[[], Mapping[str, str]] = dict
    remotes: str = ""
    get_resolve_cache: Callable[[NamespacedName], str] = lambda _source: ""
    connect_budget: Callable[[], socket.socket] | None = None
    spare: SpareCheck | None = None

    async def check(self, request: PullCheckRequest) -> PullReport:
        """Check a pull request's head in a child process, and return the report. Reaching a limit gives an error in it.

        Raises:
            InternalError: the child crashed because of a bug.
            TransientError: FETCH_FAILED if the process or its directory cannot be created.
        """
        started = (await self.spare.take() if self.spare else None) or await self._start(self.module)
        try:
            await self._start_spare()
            request = replace(request, resolve_cache=self.get_resolve_cache(NamespacedName(*request.source)))
            message = encode_request(
                replace(request, programs=self.list_programs(), remotes=self.remotes, budget=started.budget)
            )
            output = await started.child.run(message, timeout_s=self.deadline_s, max_bytes=MAX_REPORT_BYTES + 1)
        except TimeoutError:
            return build_error_report(_limit_error(f"after {self.deadline_s:g} s", request))
        finally:
            await started.child.close()

        if -output.returncode in _LIMIT_SIGNALS or len(output.stdout) > MAX_REPORT_BYTES:
            return build_error_report(_limit_error("at its memory, time or size limit", request))
        if output.returncode or not output.stdout:
            raise InternalError(f"the pull request check process exited with code {output.returncode}")
        return await asyncio.to_thread(_detect_memory_limit, decode_report(output.stdout), request)

    async def _start_spare(self) -> None:
        """Let the next child load while this one works, because a new head takes two runs in a row."""
        if self.spare and self.spare.is_wanted:
            with suppress(TransientError):  # the next check starts its own, or reports that it cannot
                await self.spare.keep(await self._start(self.spare.module))

    async def _start(self, module: str) -> _StartedCheck:
        arguments = (str(int(self.deadline_s)), str(self.memory_bytes), self.settings)
        with wrap_local_errors(), (self.connect_budget or nullcontext)() as connection:
            budget = connection.fileno() if connection else None
            child = await start_child(
                module,
                *arguments,
                name="check",
                capture_stderr=False,
                descriptors=() if budget is None else (budget,),
                variables=CHECK_VARIABLES,
            )
        return _StartedCheck(child, budget)


def _detect_memory_limit(report: PullReport, request: PullCheckRequest) -> PullReport:
    """Return a memory limit error in place of a report that calls an existing commit missing.

    libgit2 reports an object as missing when it lacks the memory to map its pack. Other reports are returned as is.
    """
    absent = [item.place for item in report.findings if item.code.startswith(ErrorCode.HISTORY_UNAVAILABLE.label)]
    if any(_OBJECT.fullmatch(location) and has_commits(Path(request.repository), location) for location in absent):
        return build_error_report(_limit_error("at its memory limit", request))
    return report


def serve(arguments: list[str], *, prepare: Callable[[str], None]) -> None:
    """Run one pull request check as the child process: read the request from stdin, write the report to stdout.

    Limits on memory, CPU time and file size are set before the check.

    Args:
        arguments: the time limit, the memory limit and the settings.
        prepare: registers all rules from the settings, before anything in the head is read.
    """
    die_with_parent()
    seconds, memory_bytes, settings = arguments
    prepare(settings)
    request = decode_request(sys.stdin.buffer.read())
    os.nice(NICENESS)
    pygit2.settings.mwindow_mapped_limit = MAPPED_BYTES
    apply_limits(memory_bytes=int(memory_bytes), cpu_s=int(seconds) + 1, file_bytes=WRITTEN_BYTES)
    try:
        with pause_gc():
            report = check_pull(request)
            gc.freeze()  # the process ends now, so collecting its objects would only take time
    except MemoryError, RecursionError:
        report = build_error_report(_limit_error("at its memory limit", request))
    sys.stdout.buffer.write(encode_report(report))
    sys.stdout.buffer.flush()


def _limit_error(where: str, request: PullCheckRequest) -> Refused:
    return Refused(f"the check of {request.head} was stopped {where}", code=ErrorCode.CHECK_ENDED)
