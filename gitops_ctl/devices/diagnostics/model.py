"""The state of a DeviceOperation."""

from dataclasses import dataclass

from gitops_ctl.api.cisco.device_operation import OperationOutput, OperationPhase


@dataclass(frozen=True, slots=True)
class DiagnosticState:
    """The phase, reason, message and output of a DeviceOperation. docs/reference/reasons.md lists the reasons."""

    phase: OperationPhase
    reason: str
    message: str = ""
    output: OperationOutput | None = None

    @property
    def has_ended(self) -> bool:
        return self.phase in ("Succeeded", "Failed")
