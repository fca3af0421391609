"""What happens to a renderer when memory runs out."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Barrier

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.sandbox.child import ChildOutput
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.core.sandbox.memory_budget import BudgetExceededError, MemoryBudget, RemoteBudget
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.render import programs
from gitops_ctl.sync.render.programs import HELM, Programs
from gitops_ctl.sync.render.workspace import write_file
from tests.support.sync.render.inputs import chart

MIB = 2**20


def test_a_killed_renderer_names_the_memory_of_the_container_and_not_its_last_warning(tmp_path, monkeypatch):
    monkeypatch.setattr(programs, "run_program", lambda *_, **__: ChildOutput(-9, b"", b"WARNING: deprecated"))
    with pytest.raises(Refused, match="memory limit of the container"):
        Programs(Path).run(HELM, (), root=tmp_path)


def test_the_largest_program_without_priority_gives_way():
    budget = MemoryBudget(100)
    with budget.enter(has_priority=True) as first, budget.enter() as small:
        with budget.enter() as large:
            large(30)
            small(10)
            first(70)
            small(10)
            with pytest.raises(BudgetExceededError):
                large(30)
        small(30)


def test_a_program_of_another_process_counts_until_that_process_ends():
    budget = MemoryBudget(100)
    remote = RemoteBudget(budget.connect().detach())
    with budget.enter() as own:
        own(60)
        with pytest.raises(BudgetExceededError), remote.enter() as report:
            report(70)
        with budget.connect() as killed:
            for line in (b"1\n", b"70\n"):
                killed.sendall(line)
                killed.recv(1)
            with pytest.raises(BudgetExceededError):
                own(60)
        with remote.enter(has_priority=True):  # waits until the other's priority is released
            own(60)
    remote._connection.close()


def test_two_renders_that_do_not_fit_together_both_succeed(tmp_path, monkeypatch):
    both, runs = Barrier(2, timeout=30), []

    def run_program(*_, report_memory, **__):
        runs.append(None)
        report_memory(1)
        if len(runs) <= 2:
            both.wait()
            try:
                report_memory(400 * MIB)
            finally:
                both.wait()
        return ChildOutput(0, b"output", b"")

    monkeypatch.setattr(programs, "run_program", run_program)
    shared = Programs(Path)
    with ThreadPoolExecutor(2) as pool:
        outputs = list(pool.map(lambda _: shared.run(HELM, (), root=tmp_path), range(2)))
    assert (outputs, len(runs)) == ([b"output"] * 2, 3)


@pytest.mark.slow
def test_one_allocation_does_not_take_a_render_past_its_limit(tmp_path):
    for name, text in chart("app", {"a.yaml": "# {{ repeat 1000000000 `x` | len }}"}).items():
        write_file(tmp_path / name, text.encode())
    with pytest.raises(Refused, match="256 MiB"):
        Programs(locate_renderer, ProgramLimits(memory_bytes=256 * MIB)).run(HELM, ("template", "app"), root=tmp_path)
