"""Resolves the devices of a large project in forked processes, with the same result as resolving them in order.

If a device of a child fails or comes near a limit on evaluation steps, the results of all children are dropped and the
parent goes on alone. Errors and their order therefore do not depend on the number of cores. The step count can, a
little, because devices share rendered templates and a child starts without any.

Resolving also has effects that a fork would lose: warnings, and the files and `GLOBAL` that templates read, from which
`incremental` learns what a device depends on. A child reports them, and the parent repeats the reads.

The file positions of a device's values take longer to pickle than to compute. The parent computes them again if a
diagnostic needs them.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, fields
from functools import cache, partial
from typing import Any, Final

from gitops_ctl.core.system.forks import count_processes, fork_call, split_items
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.device import DeviceResolver
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.hcl.values import Budget, LimitError
from gitops_ctl.documents.nac.inventory import Section
from gitops_ctl.documents.nac.model import NacError, Node, ResolvedDevice

_DEVICES_PER_PROCESS: Final = 50
_SENT_FIELDS: Final = tuple(field.name for field in fields(ResolvedDevice) if field.name != "load_tree")


class TracedFiles:
    """File access that records each call and its outcome, so that the parent can repeat a child's reads."""

    def __init__(self, files: ProjectFiles) -> None:
        self._files = files
        self.calls: dict[tuple[str, str], object] = {}
        self.is_file = partial(self._call, "is_file")
        self.is_directory = partial(self._call, "is_directory")
        self.list_directory = partial(self._call, "list_directory")
        self.read_file = partial(self._call, "read_file")

    def _call(self, method: str, path: str) -> Any:
        try:
            result = self.calls[method, path] = getattr(self._files, method)(path)
        except NacError as error:
            self.calls[method, path] = error.problem
            raise
        return result

    def repeat(self, calls: dict[tuple[str, str], object]) -> bool:
        """Repeat the file accesses that a child process recorded, and return True if each has the same outcome."""
        for call in calls:
            with suppress(NacError):
                self._call(*call)
        return calls.items() <= self.calls.items()


@dataclass(frozen=True, slots=True)
class ChildDevices:
    """The devices that child processes resolve: those from the index `start` on.

    `collect` takes the project's remaining budget of evaluation steps, waits for the children and returns their
    devices. It returns None if the parent must resolve them itself.
    """

    start: int
    collect: Callable[[int], list[ResolvedDevice] | None]


@dataclass(frozen=True, slots=True)
class _ChildResult:
    devices: list[dict[str, Any]]
    steps: int
    problems: list[Diagnostic]
    calls: dict[tuple[str, str], object]
    has_read_global: bool


@dataclass(frozen=True, slots=True)
class ParallelResolver:
    """Resolves slices of a project's devices in forked child processes.

    `files` and `problems` are those that `resolver` uses, and `device_steps` is the step limit of one device.
    """

    resolver: DeviceResolver
    files: TracedFiles
    problems: list[Diagnostic]
    device_steps: int

    @contextmanager
    def start(self, devices: Sequence[Section]) -> Iterator[ChildDevices]:
        """Start a child for each slice of the devices but the first. The children end with the block."""
        first, *others = split_items(devices, count_processes(len(devices) // _DEVICES_PER_PROCESS))
        with ExitStack() as children:
            waits = [children.enter_context(fork_call(partial(self._resolve, part))) for part in others]
            yield ChildDevices(len(first), partial(self._collect, devices[len(first) :], waits))

    def _resolve(self, devices: Sequence[Section]) -> _ChildResult:
        known = len(self.problems)
        sent = []
        steps = 0
        for device in devices:
            budget = Budget(self.device_steps // 4)
            resolved = self.resolver.resolve(device, budget)
            sent.append({name: getattr(resolved, name) for name in _SENT_FIELDS})
            steps += budget.limit - budget.left
            if budget.left < 0:  # a template may have caught the error
                raise LimitError("too close to the limit")
        return _ChildResult(sent, steps, self.problems[known:], self.files.calls, self.resolver.has_read_global)

    def _collect(
        self, devices: Sequence[Section], waits: list[Callable[[], _ChildResult | None]], steps_left: int
    ) -> list[ResolvedDevice] | None:
        results = [result for wait in waits if (result := wait())]
        if len(results) < len(waits) or sum(result.steps for result in results) > steps_left // 4:
            return None
        if not all(self.files.repeat(result.calls) for result in results):
            return None
        if any(result.has_read_global for result in results):
            self.resolver.read_global()
        self.problems.extend(problem for result in results for problem in result.problems)
        sent = [values for result in results for values in result.devices]
        return [
            ResolvedDevice(**values, load_tree=cache(partial(self._build_tree, device)))
            for device, values in zip(devices, sent, strict=True)
        ]

    def _build_tree(self, device: Section) -> Node:
        return self.resolver.resolve(device, Budget(self.device_steps), keeps_tree=True).tree
