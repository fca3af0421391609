"""Plan Kueue's admission check that lets the roles of a ModelDeployment start only together.

The check answers Pending, never Retry: Retry makes Kueue evict the Workload, so roles that wait for each other would
pass the same quota back and forth. A Workload that waits with quota keeps its Nodes idle. So if the replicas do not all
get quota in time, they are parked: their Workloads are deactivated.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final, Literal

from gitops_ctl.clusters.scheduling.deployments.model import Deployment, QueuedWorkload, Replica

PARK_AFTER_S: Final = 30 * 60.0
HELD: Final = "waits until the other replicas of its ModelDeployment have quota"
RELEASED: Final = "waits for no other Workload"


@dataclass(frozen=True, slots=True)
class CheckAnswer:
    """A new state of the joint admission check on one Workload."""

    workload: QueuedWorkload
    state: Literal["Pending", "Ready"]

    @property
    def message(self) -> str:
        return RELEASED if self.state == "Ready" else HELD


@dataclass(frozen=True, slots=True)
class AdmissionPlan:
    """The changes to the Workloads of one ModelDeployment: check answers, and those to deactivate or reactivate.

    `is_parked` means that the waiting replicas have given up. `wait_s` is the time until they do, or None if none
    waits.
    """

    answers: tuple[CheckAnswer, ...] = ()
    park: tuple[QueuedWorkload, ...] = ()
    resume: tuple[QueuedWorkload, ...] = ()
    is_parked: bool = False
    wait_s: float | None = None

    @property
    def has_writes(self) -> bool:
        return bool(self.answers or self.park or self.resume)


def plan_admission(deployment: Deployment, replicas: Sequence[Replica], *, now: datetime) -> AdmissionPlan:
    """Plan the joint admission of a ModelDeployment's intact `replicas`.

    Workloads that have quota get the answer Ready once enough replicas can start, and Pending until then. After 30
    minutes of that, all waiting Workloads are parked (deactivated). They are resumed when the spec or the reconcile
    request changes.
    """
    waiting = [item.workload for item in replicas if item.workload is not None and not item.workload.is_admitted]
    held = [workload for workload in waiting if workload.keeps_quota and workload.check]
    is_assembled = _is_assembled(deployment, replicas)
    since = min((workload.reserved_at for workload in held if workload.reserved_at), default=None)
    wait_s = None if is_assembled or since is None else PARK_AFTER_S - (now - since).total_seconds()
    is_overdue = wait_s is not None and wait_s <= 0
    if is_overdue or any(workload.parked_for == deployment.attempt for workload in waiting):
        # Those without quota go first. Otherwise one of them could take the quota that another releases.
        park = (workload for workload in waiting if workload.parked_for != deployment.attempt)
        return AdmissionPlan(park=tuple(sorted(park, key=lambda workload: workload.keeps_quota)), is_parked=True)
    answers = (CheckAnswer(workload, "Ready" if is_assembled else "Pending") for workload in held)
    return AdmissionPlan(
        answers=tuple(
            item for item in answers if (item.workload.check, item.workload.check_message) != (item.state, item.message)
        ),
        # Until Kueue has taken the quota back, the old reservation time would park the set again at once.
        resume=tuple(workload for workload in waiting if workload.parked_for and workload.reserved_at is None),
        wait_s=wait_s,
    )


def _is_assembled(deployment: Deployment, replicas: Sequence[Replica]) -> bool:
    """Return True if the replicas of a ModelDeployment that have quota may start. Always true with a single role.

    With several roles, all replicas must be able to start. Once one is admitted, one replica of each role is enough:
    otherwise a scale-up that does not fit would block the replacement of a failed replica.
    """
    if not deployment.is_joint:
        return True
    startable = [
        item
        for item in replicas
        if item.is_admitted or (item.keeps_quota and item.workload is not None and not item.workload.awaited_checks)
    ]
    if any(item.is_admitted for item in replicas):
        return {item.role for item in startable} >= {role.name for role in deployment.roles}
    return len(startable) == sum(role.replicas for role in deployment.roles)
