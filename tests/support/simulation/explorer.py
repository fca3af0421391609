"""Run a scenario once without faults, then with a fault at each point. Every run must end like the first."""

import json
import random
import shutil
import tempfile
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.doubles.apiserver.api import Snapshot
from tests.support.simulation.environment import LONG_QUIET_S, Broken, SyncSimulation, new_simulation
from tests.support.simulation.faults import Fault, FaultPlan, IoPoint, Kind, faults_at
from tests.support.simulation.git import SignedCommits
from tests.support.simulation.loop import run_virtually
from tests.support.simulation.scenarios import Scenario, empty_cluster


@dataclass(frozen=True)
class Reference:
    """The run without faults: its I/O points in order, and the state after each step."""

    points: tuple[IoPoint, ...]
    states: tuple[dict[str, Any], ...]


@dataclass
class Explorer:
    """The runs of one scenario. `runs` counts them by fault kind."""

    signed_commits: SignedCommits
    scenario: Scenario
    directory: Path
    runs: Counter[str] = field(default_factory=Counter)
    _base: Snapshot | None = None
    _reference: Reference | None = None

    @property
    def base(self) -> Snapshot:
        """The store at the beginning of the scenario."""
        if self._base is None:
            snapshot = empty_cluster(self.signed_commits, self.scenario.syncs)
            self._base = run_virtually(self._grown(snapshot)) if self.scenario.begin else snapshot
        return self._base

    async def _grown(self, snapshot: Snapshot) -> Snapshot:
        """The store after the first commit is applied and the controllers are idle."""
        with tempfile.TemporaryDirectory(dir=self.directory) as directory:
            harness = self._build_simulation(snapshot, FaultPlan(), Path(directory), seed=10)
            await harness.start()
            await harness.rest(reached=lambda: True, quiet_s=LONG_QUIET_S)
            await harness.stop()
            return harness.api.snapshot()

    def _build_simulation(self, snapshot: Snapshot, plan: FaultPlan, directory: Path, *, seed: int) -> SyncSimulation:
        accepts = frozenset(self.signed_commits.commits[name] for name in self.scenario.accepts)
        tip = self.signed_commits.commits[self.scenario.begin or "root"]
        return new_simulation(
            self.signed_commits, snapshot, directory=directory, plan=plan, seed=seed, tip=tip, acceptable=accepts
        )

    @property
    def reference(self) -> Reference:
        if self._reference is None:
            plan, base = FaultPlan(), self.base
            states = run_virtually(self._play(plan, base, None))
            assert plan.seen, "a story without an I/O point shows nothing"
            self._reference = Reference(tuple(plan.seen), tuple(states))
            self.runs["reference"] += 1
        return self._reference

    async def _play(self, plan: FaultPlan, base: Snapshot, reference: Reference | None) -> list[dict[str, Any]]:
        directory = Path(tempfile.mkdtemp(dir=self.directory))
        harness = self._build_simulation(base, plan, directory, seed=20)
        harness.leased = self.scenario.leased
        states: list[dict[str, Any]] = []
        try:
            if self.scenario.begin:
                await harness.start()
                await harness.rest(reached=lambda: True, quiet_s=5.0)
            plan.armed = True
            for number, step in enumerate(self.scenario.steps):
                step.act(harness)
                if harness.image is None:
                    await harness.start()
                if reference is None:
                    await harness.rest(reached=lambda: True)
                    step.expect(harness)
                else:
                    await self._reach(harness, reference.states[number])
                states.append(harness.summary())
            if reference is None:
                plan.armed = False  # what is asked at rest belongs to no step
                await harness.rest(reached=lambda: harness.summary() == states[-1], quiet_s=LONG_QUIET_S)
            return states
        finally:
            plan.armed = False
            await harness.stop()
            shutil.rmtree(directory)

    async def _reach(self, harness: SyncSimulation, desired: dict[str, Any]) -> None:
        try:
            await harness.rest(reached=lambda: harness.summary() == desired)
        except Broken as error:
            raise Broken(f"{error}\n{_difference(desired, harness.summary())}") from None

    def with_faults(self, *faults: Fault) -> FaultPlan:
        """One run.

        Raises:
            Broken: with the faults, so that the run can be repeated.
        """
        plan = FaultPlan(faults)
        self.runs[" and ".join(fault.kind for fault in faults)] += 1
        try:
            run_virtually(self._play(plan, self.base, self.reference))
        except Broken as error:
            raise Broken(f"{self.scenario.name}, {'; '.join(map(str, faults))}: {error}") from None
        return plan

    def singles(self, kinds: Iterable[Kind]) -> list[Fault]:
        """One fault of these kinds at every point where it means something."""
        desired = tuple(kinds)
        return [Fault(kind, point) for point in self.reference.points for kind in faults_at(point) if kind in desired]

    def explore(self, kinds: Iterable[Kind], *, stride: int) -> list[str]:
        """Every single fault in turn, or each so many; what went wrong."""
        return self._each(self.singles(kinds)[::stride], self.with_faults)

    def explore_pairs(self, kinds: Iterable[Kind], *, count: int, seed: int) -> list[str]:
        """A second fault during the recovery from the first: a seeded sample."""
        draw = random.Random(seed)
        singles = self.singles(kinds)
        return self._each(draw.sample(singles, min(count, len(singles))), lambda fault: self._pair(fault, draw))

    def _pair(self, first: Fault, draw: random.Random) -> FaultPlan:
        seen = self.with_faults(first).seen
        later = seen[seen.index(first.point) + 1 :]
        if not later:
            return FaultPlan(happened=[first])
        point = draw.choice(later)
        return self.with_faults(first, Fault(draw.choice(list(faults_at(point))), point))

    @staticmethod
    def _each(faults: Iterable[Fault], run: Callable[[Fault], FaultPlan]) -> list[str]:
        wrong = []
        for fault in faults:
            try:
                if not run(fault).happened:
                    wrong.append(f"{fault}: the run never came there")
            except (Broken, AssertionError) as error:
                wrong.append(str(error))
        return wrong


def _difference(desired: dict[str, Any], result: dict[str, Any]) -> str:
    lines = []
    for name in sorted({*desired, *result}):
        if desired.get(name) != result.get(name):
            lines.append(f"{name}\n  wanted {json.dumps(desired.get(name))}\n  found  {json.dumps(result.get(name))}")
    return "\n".join(lines)
