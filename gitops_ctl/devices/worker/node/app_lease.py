"""The node worker's hold on a device's mutation Lease, for the steps of one application."""

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.timestamps import format_micro_time
from gitops_ctl.devices.apps.model import Step, StepOutcome, StepRecord, Workload
from gitops_ctl.devices.model.apps import HOLDER_APP, is_app_name
from gitops_ctl.devices.model.json_fields import get_time
from gitops_ctl.devices.worker.mutation_lease import find_lease, get_seconds_left, patch_lease, release_lease
from gitops_ctl.kube.client import KubeClient

_MARGIN_S = 60
"""The hold outlasts the step's timeout, so that a slow reply or clock does not end it early."""


class AppLease:
    """The Lease as it was last read or written. Every write is conditional on that version.

    The holder names the application and the step, so it is the record of an application without a Pod.
    """

    def __init__(self, client: KubeClient, lease: JsonObject | None) -> None:
        self._client = client
        self._lease = lease

    @classmethod
    async def fetch(cls, client: KubeClient, device: NamespacedName, *, namespace: str) -> "AppLease":
        """Read the Lease of a device from `namespace`."""
        return cls(client, await find_lease(client, device, namespace=namespace))

    @property
    def holder(self) -> str:
        return get_str(self._lease or {}, "spec", "holderIdentity")

    @property
    def app(self) -> str:
        """The application that holds the Lease, if any."""
        name = self.holder.removeprefix(HOLDER_APP).partition("/")[0]
        return name if is_app_name(name) else ""

    def get_record(self, app: str) -> StepRecord | None:
        """Return the step that the Lease is held for, if this application holds it."""
        at, step = get_time(get_object(self._lease or {}, "spec"), "renewTime"), self.holder.rpartition("/")[2]
        is_held = at is not None and app == self.app and step in tuple(Step)
        return StepRecord(Step(step), StepOutcome.SENT, at) if is_held and at else None

    def find_blocker(self, app: str) -> str:
        """Return why this application cannot take the Lease, or an empty string."""
        if self._lease is None:
            return "the device has no mutation Lease yet"
        if not self.holder or self.app == app:
            return ""
        is_expired = self.app and (get_seconds_left(self._lease, now=self._client.clock.wall()) or 0) <= 0
        return "" if is_expired else f"the device's mutation Lease is held by {self.holder}"

    async def hold(self, workload: Workload, step: Step) -> None:
        """Take or renew the Lease, after `find_blocker` found nothing. Raises Conflict if it changed meanwhile."""
        now = format_micro_time(self._client.clock.wall())
        spec: JsonObject = {
            "holderIdentity": f"{HOLDER_APP}{workload.name}/{step}",
            "leaseDurationSeconds": workload.timeout_s + _MARGIN_S,
            "acquireTime": now,
            "renewTime": now,
        }
        self._lease = await patch_lease(self._client, self._lease or {}, annotations={}, spec=spec)

    async def release(self, app: str) -> None:
        """Release the Lease if this application holds it."""
        if self._lease is not None and self.app == app:
            self._lease = await release_lease(self._client, self._lease)
