"""Decides the next step for one Pod of a drain, from its record and its live object.

A phase is recorded only after its effect is visible on the Pod, so a step that is repeated after a crash finds the
effect and only records it.
"""

import enum
from dataclasses import dataclass

from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_list
from gitops_ctl.devices.model.apps import is_device_clean
from gitops_ctl.devices.upgrades.drain.model import FINALIZER


class PodAction(enum.Enum):
    """A step other than recording a phase."""

    PROTECT = enum.auto()
    EVICT = enum.auto()
    UNPROTECT = enum.auto()
    AWAIT_CLEAN = enum.auto()
    AWAIT_DELETION = enum.auto()
    LOST = enum.auto()
    """The Pod lost its finalizer, so no evidence will come."""


@dataclass(frozen=True, slots=True)
class RecordPhase:
    """Move the Pod's record to this phase."""

    phase: str


def plan_pod(  # noqa: PLR0911  one table
    phase: str, pod: JsonObject | None, *, is_recovering: bool, is_attested: bool
) -> PodAction | RecordPhase:
    """Return the next step in draining one Pod, from its recorded `phase`: an action, or the next phase to record.

    Args:
        pod: None if no Pod with the recorded UID exists.
        is_recovering: no eviction may start.
        is_attested: two people attested the device's state, which replaces the worker's evidence.
    """
    is_protected = FINALIZER in get_list(pod or {}, "metadata", "finalizers")
    is_ending = is_terminating(pod or {})

    match phase:
        # The finalizer comes before the eviction. It keeps the Pod until its application has left the device.
        case "Selected" if is_protected:
            return RecordPhase("Protected")
        # A Pod without our finalizer is done when it is gone. A recovery leaves it running.
        case "Selected" | "Released" if pod is None or is_recovering:
            return RecordPhase("Complete")
        # Kubernetes adds no finalizer to a Pod that is being deleted.
        case "Selected":
            return PodAction.AWAIT_DELETION if is_ending else PodAction.PROTECT

        # A recovery removes the finalizer itself. At any other time, somebody else has done that.
        case "Protected" if not is_protected:
            return RecordPhase("Released") if is_recovering else PodAction.LOST
        # A recovery starts no eviction, and gives a running Pod back.
        case "Protected" if not is_ending:
            return PodAction.UNPROTECT if is_recovering else PodAction.EVICT
        # A "Protected" Pod is ending here, as after a crash between the eviction and its record.
        case "Protected" | "EvictionRequested":
            return RecordPhase("TerminationObserved")

        # An ending Pod may still run on the device. The worker's evidence, or an attestation, frees it.
        case "TerminationObserved" if pod is not None and is_device_clean(pod):
            return RecordPhase("DeviceClean")
        case "TerminationObserved" if not is_protected:
            return PodAction.LOST
        case "TerminationObserved":
            return PodAction.UNPROTECT if is_attested else PodAction.AWAIT_CLEAN
        case "DeviceClean":
            return PodAction.UNPROTECT if is_protected else RecordPhase("Released")

        # The Pod is released, and only its deletion is left.
        case _:
            return PodAction.AWAIT_DELETION
