"""Names and values of a workload drain, and a typed view of `status.managerDrain`."""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.model.policy.parser import DRAIN_MARGIN_S
from gitops_ctl.devices.model.upgrade import Upgrade

PROTOCOL: Final = "pdb-drain-v1"
SESSION: Final = "ops.cisco.vk/drain-session"
"""Annotation on the Pod that is being evicted. Its value is the session token."""
FINALIZER: Final = "ops.cisco.vk/iosxe-rollout-drain"
"""Keeps an evicted Pod until the drain has recorded that its application left the device."""
CORDON_OWNER: Final = "ops.cisco.vk/drain-cordon-owner"
"""Annotation on a Node, written together with the cordon. Its value is the session token."""

DRAINING: Final = "Draining"
RECOVERING: Final = "DrainRecovering"
OUTSIDE_WINDOW: Final = "DrainOutsideWindow"
TIMED_OUT: Final = "DrainTimedOut"


@dataclass(frozen=True, slots=True)
class DrainWait:
    """What a drain waits for. `reason` is shown for the target."""

    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class DrainRecord:
    """A typed view of an upgrade's `status.managerDrain`: one drain of the Pods from a device's Node.

    The CRD guarantees its required fields.
    """

    obj: JsonObject

    @property
    def state(self) -> str:
        return get_str(self.obj, "state")

    @property
    def token(self) -> str:
        return get_str(self.obj, "sessionToken")

    @property
    def pods(self) -> tuple[JsonObject, ...]:
        return tuple(get_objects(self.obj, "pods"))

    @property
    def deadline(self) -> datetime:
        return self._get_time("drainDeadline")

    @property
    def is_active(self) -> bool:
        """True if the Node is meant to be cordoned."""
        return self.state not in {"Recovering", "Settled"}

    def build_recovery(self, *, now: datetime, revision: int) -> JsonObject:
        """Return the status fields that move the drain to `Recovering`, with its deadline and the control revision."""
        return {
            "state": "Recovering",
            "recoveryDeadline": to_rfc3339(now + self._recovery_span),
            "controlRevision": max(revision, get_int(self.obj, "controlRevision")),
        }

    def awaits_resume(self, *, revision: int, epoch: int) -> bool:
        """Return True if this ended drain timed out, and neither the control nor the policy changed since."""
        has_timed_out = self._get_time("recoveryDeadline") - self._recovery_span >= self.deadline
        is_current = revision <= get_int(self.obj, "controlRevision") and epoch == get_int(self.obj, "policyEpoch")
        return has_timed_out and is_current

    @property
    def _recovery_span(self) -> timedelta:
        return self.deadline - self._get_time("startedAt") + timedelta(seconds=DRAIN_MARGIN_S)

    def _get_time(self, name: str) -> datetime:
        return from_rfc3339(get_str(self.obj, name))


def get_drain(upgrade: Upgrade) -> DrainRecord | None:
    """Return the upgrade's latest drain, if it has one."""
    obj = get_object(upgrade.status, "managerDrain")
    return DrainRecord(obj) if obj else None


def format_name(obj: JsonObject) -> str:
    """Return `namespace/name` of an object's metadata or of a record in the drain."""
    return f"{get_str(obj, 'namespace')}/{get_str(obj, 'name')}"
