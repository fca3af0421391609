"""Inputs, outcomes, requests and timers shared by the steps of migrations and maintenance on Talos clusters.

A step is a pure function of its inputs and a fresh observation of the cluster. An observation is fresh if it was
requested in this step, after the last receipt and after the last resume. The pending `observe` request identifies it.
"""

import enum
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.git_mode import NO_GIT_MODE, GitMode
from gitops_ctl.clusters.operations.messages import ValuesStatus
from gitops_ctl.clusters.operations.model import (
    Action,
    Cluster,
    ClusterAuthorization,
    ClusterOperation,
    Machine,
    MachineProgress,
    Mode,
    OperationState,
    StatusMessage,
    Timer,
    WorkerRequest,
    parse_request_number,
)
from gitops_ctl.clusters.operations.observed import ClusterObservation

MINUTE_S: Final = 60.0
AWAIT_S: Final = 24 * 3600.0
VERIFY_S: Final = 30 * MINUTE_S
WORKER_S: Final = 10 * MINUTE_S
"""How long a request may go unanswered, and how often a long wait checks that a worker is alive."""

OPERATION_S: Final = 72 * 3600.0
MACHINE_S: Final = 30 * MINUTE_S
"""Added to `OPERATION_S` for each machine."""

RETURN_S: Final = 20 * MINUTE_S
"""How long a changed machine may take to be healthy again, which includes a server's firmware at a reboot."""

RETURN_TIMER: Final = "gate/return"
OPERATION_TIMER: Final = "operation"
WORKER_TIMER: Final = "worker"
REQUEST_TIMER: Final = "request"
_NOTHING: Final = StatusMessage("", "")
DEFAULT_LOCATION: Final = ValuesStatus("the Cilium values")


class StepVerdict(enum.Enum):
    """What the planner does after evaluating a step."""

    PASS = enum.auto()
    BACK = enum.auto()
    """Return to the previous step, whose result no longer holds."""
    WAIT = enum.auto()
    PAUSE = enum.auto()
    FINISH = enum.auto()
    CANCEL = enum.auto()
    """End an operation that is no longer wanted. The outcome's message says what remains of it."""


class Reversal(enum.Enum):
    """Whether a migration takes back one in the other direction that did not finish."""

    NONE = enum.auto()
    BEFORE_VALUES = enum.auto()
    AFTER_VALUES = enum.auto()
    """That one has asked for a change of Cilium's values, which may be in Git and not be deployed yet."""


@dataclass(frozen=True, slots=True)
class Timeout:
    """How long a step may wait for one condition, and what to report when that time is up."""

    name: str
    seconds: float
    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class StepOutcome:
    """The result of evaluating a step.

    Attributes:
        requests: the pending requests other than `observe`. A claimed request stays even if it is not listed.
        observe: a fresh observation is needed before anything else is decided.
        progress: the progress of the machines; None if unchanged.
        note: a remark for the final message.
        set_mode: the cluster's status must have the target mode before this outcome takes effect.
    """

    verdict: StepVerdict
    status: StatusMessage = _NOTHING
    requests: tuple[WorkerRequest, ...] = ()
    observe: bool = False
    timeouts: tuple[Timeout, ...] = ()
    progress: tuple[MachineProgress, ...] | None = None
    note: str = ""
    set_mode: bool = False


@dataclass(frozen=True, slots=True)
class StepInputs:
    """What a step of a TalosOperation decides from, besides the worker's observation of the cluster.

    Attributes:
        machines: the cluster's machines, control planes first, each group sorted by name.
        location: where the Cilium values must be changed.
        unverified: the machines that the previous operation changed, and did not see stay healthy before it ended.
        git: the mode of Cilium's values in Git.
    """

    cluster: Cluster
    machines: tuple[Machine, ...]
    operation: ClusterOperation
    authorization: ClusterAuthorization
    now: datetime
    location: ValuesStatus = DEFAULT_LOCATION
    unverified: frozenset[str] = frozenset()
    reversal: Reversal = Reversal.NONE
    git: GitMode = NO_GIT_MODE

    @property
    def state(self) -> OperationState:
        return self.operation.state

    @property
    def target(self) -> Mode:
        return self.operation.target

    @property
    def held_workers(self) -> tuple[str, ...]:
        """The names of the worker machines that are on hold."""
        return tuple(machine.name for machine in self.machines if machine.is_held_worker)

    def is_claimed(self, request: WorkerRequest) -> bool:
        """Return True if the worker has started the request and has not reported its result yet."""
        return request.id in self.operation.claims and request.id not in self.operation.receipts

    def has_expired(self, name: str) -> bool:
        """Return True if the operation has a timer of that name, and its deadline has passed."""
        timer = self.state.timer(name)
        return timer is not None and self.now >= timer.deadline


StepFunction = Callable[[StepInputs, ClusterObservation], StepOutcome]


def pass_step(note: str = "", *, reason: str = "") -> StepOutcome:
    """Return the outcome of a completed step.

    If it is the last step, `note` is added to the final message, and `reason` replaces `Succeeded`.
    """
    return StepOutcome(StepVerdict.PASS, StatusMessage(reason, ""), note=note)


def wait_step(message: str, *timeouts: Timeout, reason: str = "") -> StepOutcome:
    """Return the outcome of a step that keeps waiting. The operation pauses when one of the `timeouts` expires."""
    return StepOutcome(StepVerdict.WAIT, StatusMessage(reason, message), timeouts=timeouts)


def pause_step(reason: str, message: str) -> StepOutcome:
    """Return an outcome that pauses the operation until a user resumes or ends it."""
    return StepOutcome(StepVerdict.PAUSE, StatusMessage(reason, message))


def new_request(
    inputs: StepInputs, action: Action, *, machine: str = "", hashes: tuple[str, str] = ("", ""), ahead: int = 0
) -> WorkerRequest:
    """Return a request to the cluster worker, with a number that is unique in the operation.

    Without `machine`, it is for the whole cluster. `hashes` are those of the machine's active and desired
    configuration. `ahead` is the number of other requests made in this reconcile.
    """
    subject = machine or inputs.cluster.key.name
    request_id = f"{inputs.state.step}/{subject}#{next_request_number(inputs.operation) + ahead}"
    return WorkerRequest(request_id, action, inputs.target, machine, hashes[0], hashes[1])


def next_request_number(operation: ClusterOperation) -> int:
    """Return a number greater than every request number in the operation's status."""
    request_ids = [request.id for request in operation.state.requests]
    request_ids += [*operation.claims, *operation.receipts]
    if operation.observed is not None:
        request_ids.append(operation.observed.request)
        if operation.observed.service is not None:
            request_ids.append(operation.observed.service.request)
    return max(map(parse_request_number, request_ids), default=0) + 1


def get_fresh_observation(inputs: StepInputs) -> ClusterObservation | None:
    """Return the observation that answers this step's observe request, or None if it has not arrived."""
    observe = inputs.state.request(Action.OBSERVE)
    observed = inputs.operation.observed
    if (
        observe is None
        or observed is None
        or not observe.id.startswith(f"{inputs.state.step}/")
        or observed.request != observe.id
    ):
        return None
    return observed


def with_observe_request(state: OperationState, observe: WorkerRequest, *, now: datetime) -> OperationState:
    """Return the state with a new observe request and a restarted worker timer."""
    others = tuple(request for request in state.requests if request.action is not Action.OBSERVE)
    timers = tuple(timer for timer in state.timers if timer.name != WORKER_TIMER)
    return replace(state, requests=(observe, *others), timers=(*timers, start_timer(WORKER_TIMER, WORKER_S, now=now)))


def start_timer(name: str, seconds: float, *, now: datetime) -> Timer:
    """Return a timer that starts now, truncated to whole seconds as it is stored."""
    started = now.replace(microsecond=0)
    return Timer(name, started, started + timedelta(seconds=seconds))


def sync_timers(state: OperationState, timeouts: Iterable[Timeout], *, now: datetime) -> tuple[Timer, ...]:
    """Return one timer for each of `timeouts`, keeping those that run and starting the others.

    The worker and operation timers of `state` are kept too. Its other timers are dropped.
    """
    kept = [timer for timer in state.timers if timer.name in (WORKER_TIMER, OPERATION_TIMER)]
    running = {timer.name: timer for timer in state.timers}
    by_name = {timeout.name: timeout for timeout in timeouts}
    for name, timeout in by_name.items():
        kept.append(running.get(name) or start_timer(name, timeout.seconds, now=now))
    return tuple(kept)


def clamp_timers(state: OperationState, *, now: datetime) -> tuple[Timer, ...]:
    """Return the timers of `state`, with those that begin in the future restarted at `now`.

    Setting the wall clock back then does not prolong a wait.
    """
    return tuple(
        start_timer(timer.name, (timer.deadline - timer.started).total_seconds(), now=now)
        if timer.started > now
        else timer
        for timer in state.timers
    )


def find_expired(state: OperationState, timeouts: Iterable[Timeout], *, now: datetime) -> Timeout | None:
    """Return the first of `timeouts` whose timer in `state` has expired, or None."""
    for timeout in timeouts:
        timer = state.timer(timeout.name)
        if timer is not None and now >= timer.deadline:
            return timeout
    return None


def worker_timeout(message: str, *, name: str = REQUEST_TIMER) -> Timeout:
    """Return the timeout for a request that the worker does not answer."""
    return Timeout(name, WORKER_S, "WorkerUnavailable", f"no cluster worker responds: {message}")
