"""A slow render that keeps failing is reported, and other Syncs wait only for its first attempt."""

import asyncio
import queue
import threading
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from gitops_ctl.app import render_jobs
from gitops_ctl.app.render_jobs import RETRY_S, RenderJobs
from gitops_ctl.app.render_options import RenderOptions
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.sandbox.memory_budget import MemoryBudget
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.sync.desired.rendered import RenderPending
from gitops_ctl.sync.explain.dry_run import build_checkout_revision
from gitops_ctl.sync.render.errors import build_fetch_error
from tests.support.clocks import JumpingClock
from tests.support.sync.render.inputs import make_sync

DEADLINE_S = 120


async def test_a_slow_failure_is_reported_and_stands_while_it_is_retried(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    attempts: queue.Queue[threading.Event] = queue.Queue()

    def open_store(_revision: object) -> None:
        attempts.put(timed_out := threading.Event())
        timed_out.wait(DEADLINE_S)
        raise build_fetch_error("timed out")

    monkeypatch.setattr(render_jobs, "PATIENCE_S", 0.0)
    clock = JumpingClock()
    deps: Any = SimpleNamespace(
        client=SimpleNamespace(clock=clock),
        documents=DocumentCache(),
        reader=SimpleNamespace(open_store=open_store),
        directory=tmp_path,
    )
    jobs = RenderJobs(deps, RenderOptions(), loop=asyncio.get_running_loop(), budget=MemoryBudget())
    request = build_checkout_revision(NamespacedName("lab", "network")), make_sync({"helm": {}})

    with pytest.raises(RenderPending) as pending:
        jobs(*request)
    ended = threading.Event()
    pending.value.subscribe(ended.set)
    clock.now_s += 2 * RETRY_S
    attempts.get(timeout=DEADLINE_S).set()
    assert ended.wait(DEADLINE_S)
    with pytest.raises(Unavailable):
        jobs(*request)

    clock.now_s += 2 * RETRY_S
    with pytest.raises(Unavailable):
        jobs(*request)
    attempts.get(timeout=DEADLINE_S).set()
