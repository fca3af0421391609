"""Run chosen test files, each kind with its own make target, and say what was left out."""

import os
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Final

from tools.levels.suite import CONFORMANCE_DIRECTORY, PODS_DIRECTORY, ROOT
from tools.pods import CANNOT_RUN

GOAL_S: Final = 28 * 60
"""When `.ci/run` should end. The tests that have started may take a little longer."""
MINIMUM_S: Final = 8 * 60
"""What the slow tests get on a machine that has used up the goal."""
LATEST_S: Final = 38 * 60
"""No test starts after this, which keeps the whole run under 45 minutes."""
PODS_S: Final = 7 * 60
"""What the tests in Pods take from empty caches on a slow machine. They cannot be cut short."""


def compute_time_limit_s(elapsed_s: float) -> float:
    """Return the time for the remaining slow tests of a run that began `elapsed_s` ago."""
    return max(0.0, min(max(GOAL_S - elapsed_s, MINIMUM_S), LATEST_S - elapsed_s))


def call_command(argv: Sequence[str]) -> int:
    return subprocess.run(argv, cwd=ROOT, check=False).returncode


@dataclass
class AreaRun:
    """One run of the files of some areas.

    Attributes:
        options: for pytest.
        started_s: when `.ci/run` began; None if there is no time limit.
        left_out: a line for each part that did not run. pytest lists the single files that it left out.
        failed: the parts that failed.
    """

    options: str
    started_s: float | None = None
    has_conformance_data: bool = field(default_factory=lambda: bool(os.environ.get("CONFORMANCE_DATA")))
    call: Callable[[Sequence[str]], int] = call_command
    clock: Callable[[], float] = time.time
    left_out: list[str] = field(default_factory=list)
    failed: list[str] = field(default_factory=list)

    def run(self, files: Sequence[str]) -> None:
        conformance = [file for file in files if file.startswith(CONFORMANCE_DIRECTORY)]
        others = [file for file in files if not file.startswith((CONFORMANCE_DIRECTORY, PODS_DIRECTORY))]
        if any(file.startswith(PODS_DIRECTORY) for file in files):
            self._run_pods()
        if not self.has_conformance_data and (conformance or self.started_s is not None):
            self.left_out.append("conformance: CONFORMANCE_DATA does not name its input; see docs/howto/conformance.md")
        elif conformance:
            self._run_target("conformance", conformance, share=1 / 3 if others else 1)
        if others:
            self._run_target("test-files", others, share=1)

    def _run_pods(self) -> None:
        if self.started_s is not None and self.clock() - self.started_s + PODS_S + MINIMUM_S > LATEST_S:
            self.left_out.append("pods: no time is left; run `make test-pods`")
        # make would hide this exit code.
        elif (status := self.call([sys.executable, "-m", "tools.pods"])) == CANNOT_RUN:
            self.left_out.append("pods: this machine can run no Pod")
        elif status:
            self.failed.append("pods")

    def _run_target(self, target: str, files: Sequence[str], *, share: float) -> None:
        options = self.options
        if self.started_s is not None:
            if not (limit_s := int(share * compute_time_limit_s(self.clock() - self.started_s))):
                self.left_out.append(f"no time is left for {' '.join(files)}")
                return
            options += f" --time-limit={limit_s}"
        if self.call(["make", target, f"FILES={' '.join(files)}", f"OPTIONS={options}"]):
            self.failed.append(target)
