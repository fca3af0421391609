"""`up` with a concurrent `up` or a running system, using a fake supervisor."""

import asyncio
import os
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.programs.binaries import ASSETS_VARIABLE, PROGRAMS
from gitops_ctl.server.state import SystemDirectory, SystemState
from gitops_ctl.server.system import Provider, UpRequest, bring_up

BARE = SystemState("processes", "https://127.0.0.1:1", "k", "v", os.getpid(), {})


class UpRuns(SystemClock):
    """Progress and clock for each `up`, and a supervisor that takes the lock only after `may_start`."""

    def __init__(self, directory: Path, stack: ExitStack) -> None:
        self.request = UpRequest(directory, provider=Provider.PROCESSES)
        self.starts: list[SupervisorJob] = []
        self.may_start, self.waits = asyncio.Event(), asyncio.Event()
        self._stack = stack

    def update(self, text: str, *, done: int = 0, total: int = 0) -> None:
        if text.startswith("waiting for another process"):
            self.waits.set()

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(0)

    async def start_supervisor(self, job: SupervisorJob, *, clock: Clock) -> SystemState:
        self.starts.append(job)
        await self.may_start.wait()
        return self.runs(BARE)

    def runs(self, state: SystemState) -> SystemState:
        directory = SystemDirectory(self.request.directory)
        self._stack.enter_context(directory.lock())
        directory.write_state(state)
        return state

    def up(self, request: UpRequest | None = None) -> asyncio.Task[SystemState]:
        return asyncio.create_task(bring_up(request or self.request, progress=self, clock=self))


@pytest.fixture
def up_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[UpRuns]:
    for name in PROGRAMS:
        (tmp_path / name).touch(mode=0o755)
    monkeypatch.setenv(ASSETS_VARIABLE, str(tmp_path))
    with ExitStack() as stack:
        made = UpRuns(tmp_path / "system", stack)
        monkeypatch.setattr("gitops_ctl.server.system.start_supervisor", made.start_supervisor)
        yield made


async def test_of_several_ups_immediately_one_starts_and_the_others_wait_visibly_and_can_be_interrupted(
    up_runs: UpRuns,
) -> None:
    first, second, interrupted, audited = (
        *(up_runs.up() for _ in range(3)),
        up_runs.up(replace(up_runs.request, options=ControlPlaneOptions(audit=True))),
    )
    await asyncio.wait_for(up_runs.waits.wait(), timeout=5)
    interrupted.cancel()
    await asyncio.wait([interrupted])
    up_runs.may_start.set()
    assert (await first, await second, len(up_runs.starts)) == (BARE, BARE, 1)
    with pytest.raises(BlockedError, match="running without an audit log"):
        await audited


async def test_a_system_that_is_up_is_not_mistaken_for_one_with_more(up_runs: UpRuns) -> None:
    up_runs.runs(BARE)
    with pytest.raises(BlockedError, match="running without a manager, an audit log, 2 simulated Nodes") as caught:
        await up_runs.up(replace(up_runs.request, manager=True, options=ControlPlaneOptions(audit=True, nodes=2)))
    assert caught.value.code is ErrorCode.LOCAL_BUSY


@pytest.mark.parametrize("running", ["", "campus"])
async def test_a_system_without_the_worker_of_a_namespace_is_not_mistaken_for_one_with_it(
    up_runs: UpRuns, running: str
) -> None:
    up_runs.runs(replace(BARE, manager=7, devices=running))
    with pytest.raises(BlockedError, match="running without a network worker for lab"):
        await up_runs.up(replace(up_runs.request, manager=True, devices="lab"))


async def test_a_system_that_has_all_that_is_asked_for_or_more_is_given_back(up_runs: UpRuns) -> None:
    state = up_runs.runs(replace(BARE, manager=7, audit_log="audit.log", nodes=2))
    assert (
        await up_runs.up(replace(up_runs.request, manager=True, options=ControlPlaneOptions(audit=True, nodes=2)))
        == state
    )
    assert await up_runs.up() == state


async def test_a_system_in_which_onboard_may_have_chosen_packed_storage_is_not_mistaken_for_a_plain_one(up_runs):
    state = up_runs.runs(replace(BARE, is_storage_unset=True))
    assert await up_runs.up() == state
    with pytest.raises(BlockedError, match="--no-packed-storage"):
        await up_runs.up(replace(up_runs.request, packed_storage=False))
