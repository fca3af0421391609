"""Locate and run `kustomize`, `helm` and Jsonnet, and turn their failures into errors."""

import re
import signal
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.sandbox.child import ChildOutput
from gitops_ctl.core.sandbox.commands import DiskLimitError
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.core.sandbox.memory_budget import BudgetExceededError, MemoryBudget, RemoteBudget
from gitops_ctl.core.sandbox.program import MemoryLimitError, OutputTooLargeError, run_program
from gitops_ctl.sync.render.errors import build_render_error
from gitops_ctl.sync.render.secret_values import redact_inputs
from gitops_ctl.sync.render.workspace import REPOSITORY

KUSTOMIZE: Final = "kustomize"
HELM: Final = "helm"
JSONNET: Final = "jsonnet"
"""A library, which runs in a child interpreter."""
PROGRAM_DIRECTORY: Final = Path(sys.prefix) / "libexec" / "gitops-ctl"
"""Where the image has the programs."""

_MAX_MESSAGE: Final = 900
_OUT_OF_MEMORY: Final = re.compile(
    r"^(fatal error|runtime(/cgo)?): .*(out of memory|cannot allocate|failed to (create|reserve)|stack)", re.MULTILINE
)

ProgramLocator = Callable[[str], Path]
"""Returns the file of a program, or raises a GitopsError. It may block, and is never called in an event loop."""


def find_installed(name: str) -> Path:
    """Return a program of the image."""
    if not (PROGRAM_DIRECTORY / name).is_file():
        raise build_render_error(f"{name} is not installed", hint=f"put it into {PROGRAM_DIRECTORY}")
    return PROGRAM_DIRECTORY / name


@dataclass(frozen=True, slots=True)
class Programs:
    """Runs the programs in a workspace."""

    locate: ProgramLocator = find_installed
    limits: ProgramLimits = field(default_factory=ProgramLimits)
    budget: MemoryBudget | RemoteBudget = field(default_factory=MemoryBudget)

    def run(self, name: str, arguments: Sequence[str], *, root: Path) -> bytes:
        """Return the program's output.

        Raises:
            Refused: RENDER_FAILED, with the program's message.
        """
        program = Path(sys.executable) if name == JSONNET else self.locate(name)
        return self.supervise(name, partial(self._run_once, program, arguments, root), root=root)

    def supervise(
        self, name: str, attempt: Callable[[Callable[[int], None]], ChildOutput], *, root: Path, hint: str = ""
    ) -> bytes:
        """Like `run`, for an `attempt` that reports its memory to the function that it gets."""
        try:
            try:
                with self.budget.enter() as report:
                    output = attempt(report)
            except BudgetExceededError:  # the result must not depend on what else was running
                with self.budget.enter(has_priority=True) as report:
                    output = attempt(report)
        except TimeoutError:
            raise build_render_error(f"{name} did not finish within {self.limits.timeout_s:g} s") from None
        except OutputTooLargeError:
            raise build_render_error(f"{name} wrote more than {self.limits.output_bytes / 2**20:g} MiB") from None
        except DiskLimitError:
            raise build_render_error(f"{name} stored more than {self.limits.disk_bytes / 2**20:g} MiB") from None
        except MemoryLimitError:
            raise build_render_error(f"{name}: {self._describe_memory_limit()}") from None
        if output.returncode:
            raise build_render_error(f"{name}: {self._describe_failure(output, root)}", hint=hint)
        return output.stdout

    def _run_once(
        self, program: Path, arguments: Sequence[str], root: Path, report: Callable[[int], None]
    ) -> ChildOutput:
        environment = {
            "HOME": str(root / "home"),
            "PATH": str(root / "home"),
            "TMPDIR": str(root / "home"),
            "GOMEMLIMIT": str(self.limits.memory_bytes // 2),
            "GOMAXPROCS": "2",
            "HELM_NO_PLUGINS": "1",
        }
        return run_program(
            program, arguments, directory=root, environment=environment, limits=self.limits, report_memory=report
        )

    def _describe_memory_limit(self) -> str:
        return f"out of memory at the limit of {self.limits.memory_bytes // 2**20} MiB"

    def _describe_failure(self, output: ChildOutput, root: Path) -> str:
        text = output.stderr.decode(errors="replace")
        if _OUT_OF_MEMORY.search(text):
            return self._describe_memory_limit()
        if output.returncode == -signal.SIGKILL:
            return "killed, probably at the memory limit of the container"
        text = text.partition("\ngoroutine ")[0].partition("\nUse --debug flag")[0]
        text = f"\n{text}".partition("\nError: ")[2] or text
        text = text.replace(f"{root}/{REPOSITORY}/", "").replace(f"{root}/", "")
        text = redact_inputs(text, root)
        words = redact_text(" ".join("".join(char if char.isprintable() else " " for char in text).split()))
        # Both programs wrap errors, so the cause is at the end.
        if len(words) > _MAX_MESSAGE:
            words = f"{truncate(words, limit=_MAX_MESSAGE // 3)} {words[-2 * _MAX_MESSAGE // 3 :]}"
        return words or f"exited with code {output.returncode}"
