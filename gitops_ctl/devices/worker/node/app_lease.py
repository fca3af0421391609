"""The node worker's hold on a device's mutation Lease, for the steps of one application."""

from gitops_ctl.devices.apps.model import AppStep, AppStepOutcome, AppWorkload, StepRecord
from gitops_ctl.devices.model.apps import is_app_name
from gitops_ctl.devices.model.lease import get_renew_time
from gitops_ctl.devices.model.names import HOLDER_APP
from gitops_ctl.devices.worker.mutation_lease import MutationLease

_MARGIN_S = 60
"""The hold outlasts the step's timeout, so that a slow reply or clock does not end it early."""


class AppLease(MutationLease):
    """A device's mutation Lease, as the node worker holds it for the steps of applications.

    The holder names the application and the step, so it also records the step of an application whose Pod is gone.
    """

    @property
    def app(self) -> str:
        """The name of the application that holds the Lease, or "" if none does."""
        name = self.holder.removeprefix(HOLDER_APP).partition("/")[0]
        return name if is_app_name(name) else ""

    def get_record(self, app: str) -> StepRecord | None:
        """Return a record of the sent step for which `app` holds the Lease, or None if it does not hold it."""
        at = get_renew_time(self.obj)
        step = self.holder.rpartition("/")[2]
        return (
            StepRecord(AppStep(step), AppStepOutcome.SENT, at)
            if at and app == self.app and step in tuple(AppStep)
            else None
        )

    def find_blocker(self, app: str) -> str:
        """Return why the application `app` cannot take the Lease, or "".

        Another application's hold blocks until it expires. The network worker's holds block even after that.
        """
        if not self.obj:
            return "the device has no mutation Lease yet"
        is_free = not self.holder or self.app == app or (self.app and self.is_expired)
        return "" if is_free else f"the device's mutation Lease is held by {self.holder}"

    async def hold_for_step(self, workload: AppWorkload, step: AppStep) -> None:
        """Take or renew the Lease, after `find_blocker` found nothing."""
        await self.hold(f"{HOLDER_APP}{workload.name}/{step}", duration_s=workload.timeout_s + _MARGIN_S, request=None)

    async def release_for_app(self, app: str) -> None:
        """Release the Lease if this application holds it."""
        if self.app == app:
            await self.release(self.holder)
