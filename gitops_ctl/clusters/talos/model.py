"""Values read from a Talos machine."""

from dataclasses import dataclass
from typing import Literal

MachineType = Literal["controlplane", "worker", "init", "unknown"]
Role = Literal["controlplane", "worker"]
Mode = Literal["enabled", "replaced"]
Contract = Literal["v1.13", "v1.14"]


@dataclass(frozen=True, slots=True)
class ExpectedMachine:
    """The node name and type that the Talos machine at an address must report before it is changed."""

    nodename: str
    machine_type: MachineType


@dataclass(frozen=True, slots=True)
class MachineIdentity:
    """The machine that responded at an address. `version` is the Talos version, such as `v1.14.0`."""

    version: str
    nodename: str
    machine_type: MachineType


@dataclass(frozen=True, slots=True)
class ServiceState:
    """The state of one service. `unknown` means that it has no health check, or that none has run yet."""

    running: bool
    healthy: bool
    unknown: bool


@dataclass(frozen=True, slots=True)
class KubePrism:
    """The machine's local load balancer for the API server."""

    host: str
    port: int
    healthy: bool


@dataclass(frozen=True, slots=True)
class StaticPod:
    """A pod that the kubelet runs from the machine's own configuration."""

    name: str
    ready: bool


@dataclass(frozen=True, slots=True)
class ApplyResult:
    """The machine's response to an accepted configuration. It never contains configuration text.

    Attributes:
        mode: the apply mode that was used, `NO_REBOOT` or `STAGED`.
        mode_details: the machine's summary, without its diff.
        changed: for a dry run, whether the machine found a difference; otherwise None.
    """

    mode: str
    mode_details: str
    warnings: tuple[str, ...]
    changed: bool | None = None
