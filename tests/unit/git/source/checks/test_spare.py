"""The process of the next check is started ahead."""

import os
import signal

import pytest

from gitops_ctl.app.controllers import PULL_CHECK_MODULE, SPARE_CHECK_MODULE
from gitops_ctl.git.source.checks import sandbox
from gitops_ctl.git.source.checks.sandbox import CheckSandbox, SpareCheck
from tests.support.clocks import SteppedClock
from tests.support.git.source.checks import CheckHarness
from tests.support.trust.scenario import config_map
from tests.support.waiting import until

pytestmark = pytest.mark.slow


async def test_a_spare_gives_the_same_report_and_a_dead_one_is_replaced(tmp_path, monkeypatch):
    children = []
    start_child = sandbox.start_child

    async def record_start(module, *arguments, **options):
        children.append((module, await start_child(module, *arguments, **options)))
        return children[-1][1]

    monkeypatch.setattr(sandbox, "start_child", record_start)
    harness = CheckHarness.make(tmp_path)
    head = harness.head({"clusters/c.yaml": config_map("c")}, signer=harness.team["ann"])
    clock = SteppedClock()
    checker = CheckSandbox(PULL_CHECK_MODULE, spare=SpareCheck(SPARE_CHECK_MODULE, clock))
    try:
        first = await checker.check(harness.order(head))
        assert (first.errors, first.touched_count) == (0, 1)
        assert await checker.check(harness.order(head)) == first

        waiting = children[-1][1].process
        os.kill(waiting.pid, signal.SIGKILL)
        await waiting.wait()
        assert await checker.check(harness.order(head)) == first

        await clock.advance(sandbox.SPARE_S)
        await until(lambda: not children[-1][1].home.exists(), what="the unused spare has ended")
    finally:
        await checker.spare.close()

    assert [module == SPARE_CHECK_MODULE for module, _ in children] == [False, True, True, False, True]
    assert not any(child.is_alive or child.home.exists() for _, child in children)
