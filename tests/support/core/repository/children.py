"""Inspect the fetch child processes of this or another process (Linux only)."""

import multiprocessing
import os
from collections.abc import Awaitable
from pathlib import Path

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.repository.remote import fetch_child
from gitops_ctl.core.repository.remote.fetch import FetchRequest
from gitops_ctl.core.repository.remote.transport import FETCH_MODULE
from tests.support.runner.forks import FORKS

WAIT_S = 20.0


def fetch_processes(parent: int | None = None) -> list[int]:
    """Process ids of the fetch children of `parent`, ours when None, that are not yet dead."""
    desired = parent or os.getpid()
    result = []
    for place in Path("/proc").iterdir():
        if not place.name.isdecimal():
            continue
        try:
            command, status = place.joinpath("cmdline").read_bytes(), place.joinpath("stat").read_text()
        except OSError:
            continue
        state, its_parent = status.rpartition(") ")[2].split()[:2]
        if FETCH_MODULE.encode() in command.split(b"\0") and state != "Z" and int(its_parent) == desired:
            result.append(int(place.name))
    return result


async def error_of(call: Awaitable[object]) -> Exception:
    """What the call raises; a failure when it raises nothing."""
    try:
        value = await call
    except Exception as error:
        return error
    raise AssertionError(f"no error, but {value}")


def start_fetch(request: FetchRequest, scratch: Path) -> multiprocessing.process.BaseProcess:
    """A fetch in a process that starts in a few milliseconds, for tests that need very many; kill it, then join it."""
    scratch.mkdir(parents=True)
    document = {"task": "fetch", "scratch": str(scratch), "request": request.to_json()}
    process = FORKS.Process(target=_fetch, args=(document,), daemon=True)
    process.start()
    return process


def _fetch(document: JsonObject) -> None:
    fetch_child.run_task(document, FetchRequest.from_json(get_object(document, "request")))
