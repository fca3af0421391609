"""Run a function in a child process with a deadline per call and a memory limit.

User-supplied rules can build unbounded strings. A thread cannot be stopped and an iteration budget does not count
bytes, so the process is killed when it exceeds either limit.
"""

import contextlib
import subprocess
import sys
import weakref
from collections.abc import Callable
from multiprocessing.connection import Connection, Pipe
from typing import Any, Final

from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.sandbox.limits import limit_memory

_MEMORY_BYTES: Final = 2 * 2**30
"""Address space limit of the child, including its libraries."""

_START_S: Final = 60.0
"""Timeout for child startup, which does not count against the deadline of a call."""

HandlerFactory = Callable[[Any], Callable[[Any], Any]]
"""Called once in the child with the argument, and returns the handler. All values are pickled, hence Any."""


class Sandbox:
    """Runs calls of one function in a child process, one at a time, with a deadline per call and a memory limit.

    The process starts at the first call, and again after a call that failed.
    """

    def __init__(self, factory: HandlerFactory, argument: object, *, deadline_s: float) -> None:
        """Create the sandbox without starting its process.

        `factory` must be a module-level function. The child calls it with `argument` to build the request handler.
        """
        self.deadline_s = deadline_s
        self._factory = factory
        self._argument = argument
        self._pipe: Connection | None = None
        self._finalizer: Callable[[], object] = lambda: None

    def call(self, request: object) -> tuple[Any] | None:
        """Pass a request to the handler in the child process, and return its result in a 1-tuple.

        Returns None and kills the child if it exceeds the time or memory limit, or crashes.
        """
        is_ready = self._pipe is not None
        pipe = self._pipe or self._start()
        is_ready = is_ready or _exchange(pipe, (self._factory, self._argument), within_s=_START_S) is not None
        response = _exchange(pipe, request, within_s=self.deadline_s) if is_ready else None
        if response is None:
            self.close()
        return response

    def close(self) -> None:
        """Kill the child process."""
        self._finalizer()
        self._pipe = None

    def _start(self) -> Connection:
        parent_end, child_end = Pipe()
        # Not multiprocessing, whose children import from the working directory. That may be an untrusted checkout.
        argv = build_python_argv(__name__, str(child_end.fileno()))
        with child_end:
            process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, pass_fds=(child_end.fileno(),))
        # Kill the child even if `close` is never called.
        self._finalizer = weakref.finalize(self, _kill, process, parent_end)
        self._pipe = parent_end
        return parent_end


def _exchange(pipe: Connection, message: object, *, within_s: float) -> tuple[Any] | None:
    with contextlib.suppress(EOFError, OSError):
        pipe.send(message)
        if pipe.poll(within_s):
            return (pipe.recv(),)
    return None


def _kill(process: subprocess.Popen[bytes], pipe: Connection) -> None:
    pipe.close()
    process.kill()
    process.wait()


def _serve(pipe: Connection) -> None:
    """Run in the child: answer each request until the pipe is closed."""
    with contextlib.suppress(EOFError, OSError, KeyboardInterrupt, MemoryError):
        factory, argument = pipe.recv()
        limit_memory(_MEMORY_BYTES)
        handler = factory(argument)
        pipe.send("ready")
        while True:
            pipe.send(handler(pipe.recv()))


if __name__ == "__main__":
    _serve(Connection(int(sys.argv[1])))
