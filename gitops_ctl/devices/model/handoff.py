"""Reads how far a CiscoDevice has come in its handoff, which releases it from the manager and the workers."""

import enum
from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.devices.model import names

REQUEST: Final = "topology.cisco.vk/request-legacy-handoff"
"""Annotation of a CiscoDevice. Its value is the UID of the Node to release."""
NODE_MARKER: Final = "topology.cisco.vk/legacy-handoff"
"""Annotation of a released Node. Its value is the Node's UID."""
RECORD: Final = "legacyHandoff"
RECORDED_BY: Final = "gitops-ctl"
"""Tells our records from those of cisco-virtual-kubelet, which uses the same status field."""
CAN_RETURN: Final = "canReturn"
"""Field of the record: removing the request takes the device back. Up to release 0.3.0, that left it with its owner."""
RETURNED_AT: Final = "returnedAt"
"""Field of the record: the device is managed again. The record stays until its Node is bound."""


class HandoffPhase(enum.StrEnum):
    """The phases of a handoff, in their order. Only from `COMPLETE` can a device return to `NONE`."""

    NONE = ""
    PREPARING = "Preparing"
    RELEASING = "Releasing"
    SHARED_WRITER_PENDING = "SharedWriterPending"
    COMPLETE = "Complete"

    @property
    def is_released(self) -> bool:
        """True if no worker may serve the device any more."""
        return self not in (HandoffPhase.NONE, HandoffPhase.PREPARING)


_PHASES: Final = {phase.value: phase for phase in HandoffPhase}


def get_request(device: JsonObject) -> str:
    """Return the Node UID that the device's handoff request names, or ""."""
    return get_str(device, "metadata", "annotations", REQUEST)


def is_returning(device: JsonObject) -> bool:
    """Return True if a released device is managed again, and still has the record that names its Node."""
    return RETURNED_AT in get_object(device, "status", RECORD)


def describe_handoff_risks(name: str, old: JsonObject, new: JsonObject) -> Iterator[str]:
    """Say if a change of a CiscoDevice releases it or takes it back. `new` is empty if it is deleted."""
    if get_request(new) and not get_request(old):
        yield f"{name} is released: gitops-ctl no longer configures, checks or upgrades it."
    elif new and get_request(old) and not get_request(new):
        yield f"{name} is managed again. If another program has taken it over, stop that program first."


def get_handoff_phase(device: JsonObject) -> HandoffPhase:
    """Return how far a CiscoDevice has come in its release from the manager and the workers; `NONE` if not begun.

    A device that has the request annotation and was never enrolled counts as `COMPLETE`. A cluster that is rebuilt from
    Git has no status, and must not take the device back.
    """
    status = get_object(device, "status")
    if is_returning(device):
        return HandoffPhase.NONE
    if get_str(status, RECORD, "recordedBy") == RECORDED_BY:
        return _PHASES.get(get_str(status, RECORD, "phase"), HandoffPhase.PREPARING)
    if not get_request(device) or "nodeIdentity" in status:
        return HandoffPhase.NONE
    is_enrolling = names.DEVICE_FINALIZER in get_list(device, "metadata", "finalizers")
    return HandoffPhase.NONE if is_enrolling else HandoffPhase.COMPLETE
