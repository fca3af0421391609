"""The result of comparing a device with its spec, and what it means for the access to the device. No I/O."""

from dataclasses import dataclass, field

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.worker.state import PlanSummary
from gitops_ctl.devices.config.worker.transaction.model import OutgoingCliBlock, RunningConfig
from gitops_ctl.devices.drivers.base import ManagementPath
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.yang.plan.model import Change


@dataclass(frozen=True, slots=True)
class DeviceComparison:
    """The result of comparing one read of a device with its spec: the changes and CLI blocks to send.

    Attributes:
        digest: covers the changes and the CLI blocks, and is valid for one generation of one object only.
        unverified: the values that were written and did not come back, without those that the spec accepts.
    """

    observation: RunningConfig
    plan: PlanSummary = field(repr=False)
    changes: tuple[Change, ...]
    cli: tuple[OutgoingCliBlock, ...]
    digest: str
    unverified: tuple[Change, ...] = ()

    @property
    def mode(self) -> TransactionMode:
        """The kind of transaction that the device supports, such as a confirmed commit."""
        return self.observation.mode

    @property
    def lacks_rollback(self) -> bool:
        """True if a part of the change would not be undone by the device's own timer."""
        return bool(self.cli) or (bool(self.changes) and not self.mode.has_rollback_timer)


def risks_access(comparison: DeviceComparison, management: ManagementPath) -> bool:
    """Return True if the plan could cut the worker off from the device in a way that no timer undoes."""
    if any(management.is_cut_by_cli(block.content) for block in comparison.cli):
        return True
    if any(map(management.has_login, comparison.changes)):
        return True
    if comparison.mode.has_rollback_timer:
        return False
    return any(map(management.is_cut_by, comparison.changes))


def is_incomparable(change: Change) -> bool:
    """Return True for a change of a secret that is sent only because it is unknown whether the device has the value."""
    return change.is_secret and (change.operation == "update" or change.desired != REDACTED)
