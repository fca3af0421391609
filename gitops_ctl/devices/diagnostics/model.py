"""The state of a DeviceOperation."""

from dataclasses import dataclass

from gitops_ctl.api.cisco.device_operation import OperationOutput, OperationPhase


@dataclass(frozen=True, slots=True)
class DiagnosticState:
    """A phase with its reason, as docs/reference/reasons.md lists them."""

    phase: OperationPhase
    reason: str
    message: str = ""
    output: OperationOutput | None = None

    @property
    def has_ended(self) -> bool:
        return self.phase in ("Succeeded", "Failed")
