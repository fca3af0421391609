"""When the device of an IOSXEConfig is contacted next, and what makes that due sooner."""

from dataclasses import dataclass, field
from typing import NamedTuple

from gitops_ctl.devices.config.worker.decision import describe_grant, read_opt_in
from gitops_ctl.devices.config.worker.device_access import ChassisCheck
from gitops_ctl.devices.config.worker.network.check import NetworkCheck
from gitops_ctl.devices.config.worker.plan_memo import PlanMemo
from gitops_ctl.devices.config.worker.store import ConfigStore


class ScheduleInputs(NamedTuple):
    """What the last reconcile saw. A change of any of them makes the next one due."""

    uid: str
    generation: int
    request: str
    sibling_keys: frozenset[str]
    login_changes: int
    outside_changes: int
    is_undo_due: bool


@dataclass(slots=True)
class ConfigSchedule:
    """When an object's device is contacted next. It is kept in memory only; a restart checks every device once.

    Attributes:
        awaits_grant: the last reconcile could not go on without another grant.
        lacks_rollback, opt_in: the last plan needs the device's opt-in, and what the grant said about it then.
        unusable_secrets: the state of the Secrets that blocked the last plan, and the time of the next comparison.
        open_check: the check that is to report on the last write, and the earliest time for that.
    """

    inputs: ScheduleInputs
    due_s: float = 0.0
    failures: int = 0
    awaits_grant: bool = False
    lacks_rollback: bool = False
    opt_in: bool | None = None
    unusable_secrets: tuple[object, float] = (None, 0.0)
    open_check: tuple[NetworkCheck, float] | None = None
    chassis: ChassisCheck = field(default_factory=ChassisCheck)
    memo: PlanMemo = field(default_factory=PlanMemo)


async def keeps_waiting(store: ConfigStore, schedule: ConfigSchedule) -> bool:
    """Handle a changed grant without reading the device, unless the grant may now let a write through."""
    grant = store.status.grant
    if schedule.lacks_rollback and schedule.opt_in != read_opt_in(grant, store.generation):
        schedule.unusable_secrets = (None, 0.0)
        return False
    if not schedule.awaits_grant:
        return True
    if grant is not None and grant.permits_write(store.generation):
        return False
    if store.status.phase == "Pending":
        await store.update(store.apply_readiness(store.status, describe_grant(grant, store.generation)))
    return True
