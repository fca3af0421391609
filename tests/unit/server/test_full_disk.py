"""After a disk was temporarily full, the manager is restarted and recorded, and no partial file remains."""

import asyncio
import errno
import os
import signal
import sys
from pathlib import Path

import pytest

from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.processes import ProcessExit, ProcessGroup, ProcessSpec, RestartingProcess
from tests.support.clocks import ShiftedClock
from tests.support.runner.processes import is_running

FULL = OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


@pytest.mark.parametrize("failing", ["its log", "the record"])
async def test_the_manager_is_kept_after_a_disk_that_was_full(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, failing: str
) -> None:
    recorded: asyncio.Queue[int] = asyncio.Queue()
    failures: list[OSError] = []
    spawn = ProcessGroup.spawn

    async def spawning(family: ProcessGroup, spec: ProcessSpec) -> None:
        if failing == "its log" and failures:
            raise failures.pop()
        await spawn(family, spec)

    def record(pid: int, _before: ProcessExit | None) -> None:
        if failures:
            raise failures.pop()
        recorded.put_nowait(pid)

    monkeypatch.setattr(ProcessGroup, "spawn", spawning)
    spec = ProcessSpec("manager", (sys.executable, "-S", "-c", "import signal; signal.pause()"), tmp_path / "log")
    manager = RestartingProcess(spec, clock=ShiftedClock(longest_sleep_s=0), on_change=record)
    await manager.start()
    try:
        pid = recorded.get_nowait()
        failures.extend((FULL, FULL))
        for _ in range(2):
            os.kill(pid, signal.SIGKILL)
            pid = await asyncio.wait_for(recorded.get(), timeout=10)
            assert is_running(pid)
    finally:
        await manager.stop()
    assert not is_running(pid)


def test_a_file_that_cannot_be_written_stays_as_it_was_and_leaves_nothing_beside_it(tmp_path: Path) -> None:
    path = tmp_path / "system.json"
    write_private(path, b"before")
    (tmp_path / f".system.json.{os.getpid()}").symlink_to("/dev/full")
    with pytest.raises(OSError, match="No space"):
        write_private(path, b"after")
    assert (list(tmp_path.iterdir()), path.read_bytes()) == ([path], b"before")
