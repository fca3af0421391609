"""Processes that hold keys, tokens or machine configurations write no core dump."""

import resource
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO

import pytest

PROGRAM = """
import asyncio, resource
from click.testing import CliRunner
from gitops_ctl.cli.run.{module} import {command} as command

def begun(work):
    work.close()
    print("begins with", *resource.getrlimit(resource.RLIMIT_CORE))
    return 0

soft, hard = resource.getrlimit(resource.RLIMIT_CORE)
resource.setrlimit(resource.RLIMIT_CORE, (hard, hard))
asyncio.run = begun
print(CliRunner().invoke(command, {arguments!r}).output)
"""
DEVICE = ["--namespace=fleet", "--plane=network", f"--template-digest=sha256:{'0' * 64}"]
NOBODY = """
clusters: [{name: a, cluster: {server: "http://127.0.0.1:1"}}]
contexts: [{name: a, context: {cluster: a, user: a}}]
users: [{name: a, user: {}}]
current-context: a
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("module", "command", "arguments"),
    [("manager", "manager", []), ("cluster_worker", "worker", ["cluster"]), ("device_worker", "device", DEVICE)],
)
def test_manager_and_workers_begin_without_core_dumps(module: str, command: str, arguments: list[str]) -> None:
    program = PROGRAM.format(module=module, command=command, arguments=arguments)
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True, timeout=120)
    assert "begins with 0 0" in done.stdout


def allow_core_dumps() -> None:
    """Raise the core dump limit, as a node may do for its containers."""
    _, hard = resource.getrlimit(resource.RLIMIT_CORE)
    resource.setrlimit(resource.RLIMIT_CORE, (hard, hard))
    Path("/proc/self/coredump_filter").write_text("0x33")


@contextmanager
def running(*arguments: str) -> Iterator[subprocess.Popen[str]]:
    """Run the command as a separate process until the test ends."""
    command = [sys.executable, "-m", "gitops_ctl", *arguments]
    process = subprocess.Popen(command, stderr=subprocess.PIPE, text=True, preexec_fn=allow_core_dumps)  # noqa: PLW1509
    try:
        yield process
    finally:
        process.kill()
        process.communicate()


def until_said(stream: IO[str] | None, word: str) -> str:
    """Return the first line that contains the word, waiting at most until the process exits."""
    assert stream is not None
    lines: list[str] = []
    for line in stream:
        lines.append(line)
        if word in line:
            return line
    raise AssertionError("".join(lines))


@pytest.mark.slow
def test_a_running_cluster_worker_can_leave_neither_a_core_file_nor_its_memory_to_a_collector(tmp_path: Path) -> None:
    """The limit does not stop a collector that core dumps are piped to, so the dump must hold no process data."""
    kubeconfig, credentials = tmp_path / "kubeconfig", tmp_path / "credentials"
    kubeconfig.write_text(NOBODY)
    credentials.mkdir()
    with running("worker", "cluster", f"--kubeconfig={kubeconfig}", f"--credentials-dir={credentials}") as worker:
        assert "health" in until_said(worker.stderr, '"working"')
        seen = Path(f"/proc/{worker.pid}")
        [limit] = [line for line in (seen / "limits").read_text().splitlines() if line.startswith("Max core file size")]
        assert limit.split()[4:6] == ["0", "0"]
        assert int((seen / "coredump_filter").read_text(), 16) == 0
        assert worker.poll() is None
