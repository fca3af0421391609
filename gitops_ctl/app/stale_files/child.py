"""Reads a request from the manager, and answers it within the limits of a sandbox."""

import gc
import os
import sys

import msgspec
import pygit2

from gitops_ctl.core.sandbox.limits import apply_limits, die_with_parent
from gitops_ctl.git.source.checks.child_limits import MAPPED_BYTES, NICENESS


def serve(seconds: int, memory_bytes: int) -> None:
    """Read one request from stdin, check its commit within the given limits, and write the report to stdout.

    After a failure, stdout is empty.
    """
    die_with_parent()
    os.nice(NICENESS)

    # Before the imports, to which the search for garbage would add a fifth.
    gc.disable()
    from gitops_ctl.app.stale_files.check import check_commit  # noqa: PLC0415
    from gitops_ctl.git.source.stale_request import StaleRequest  # noqa: PLC0415

    request = msgspec.json.decode(sys.stdin.buffer.read(), type=StaleRequest)
    pygit2.settings.mwindow_mapped_limit = MAPPED_BYTES
    sys.dont_write_bytecode = True
    apply_limits(memory_bytes=memory_bytes, cpu_s=seconds + 1, file_bytes=0)
    sys.stdout.buffer.write(msgspec.json.encode(check_commit(request)))
    sys.stdout.buffer.flush()
    os._exit(0)  # the interpreter would first free each object


if __name__ == "__main__":
    serve(int(sys.argv[1]), int(sys.argv[2]))
