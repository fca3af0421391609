"""A one-request child: its output, exit code, session and cleanup."""

import json
import os
from pathlib import Path

import pytest

from gitops_ctl.core.sandbox.child import start_child
from tests.support.runner.processes import is_running
from tests.support.waiting import block_until


async def test_a_child_responds_and_leaves_no_directory(tmp_path: Path) -> None:
    child = await start_child("json.tool", name="test", scratch=tmp_path)
    try:
        output = await child.run(b'{"a": 1}', timeout_s=60, max_bytes=100)
    finally:
        await child.close()
    assert (output.returncode, json.loads(output.stdout)) == (0, {"a": 1})
    assert not child.home.exists()


@pytest.mark.ci
@pytest.mark.parametrize("capture_stderr", [True, False])
async def test_a_failing_child_reports_its_exit_code(tmp_path: Path, capture_stderr: bool) -> None:
    child = await start_child("json.tool", name="test", scratch=tmp_path, capture_stderr=capture_stderr)
    try:
        output = await child.run(b"not JSON", timeout_s=60, max_bytes=100)
    finally:
        await child.close()
    assert (output.returncode, output.stdout, bool(output.stderr)) == (1, b"", capture_stderr)


async def test_a_waiting_child_has_its_own_session_and_is_killed_on_close(tmp_path: Path) -> None:
    child = await start_child("json.tool", name="test", scratch=tmp_path)
    try:
        assert child.is_alive
        assert os.getsid(child.process.pid) == child.process.pid
    finally:
        await child.close()
    assert not child.is_alive


async def test_the_descendants_of_a_child_that_has_exited_are_killed_on_close(tmp_path: Path) -> None:
    statement = "import os; os.system('sleep 100 >/dev/null 2>&1 & echo $!')"
    child = await start_child("timeit", "-n1", "-r1", statement, name="test", scratch=tmp_path)
    try:
        output = await child.run(b"", timeout_s=60, max_bytes=1000)
        descendant = int(output.stdout.split()[0])
        assert is_running(descendant)
    finally:
        await child.close()
    block_until(lambda: not is_running(descendant))
