"""Settings of `gitops-ctl worker device`."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Final, Literal

from gitops_ctl.devices.model.health import DEFAULT_OBSERVATION_AGE_S
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.devices.model.names import DEFAULT_HISTORY_SESSIONS
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions

SPOOL_LIMIT: Final = 16 * 2**30
_MANAGER_DEFAULTS: Final = ManagedTopologyOptions()
"""The manager leaves out a flag that has its default, so both must have the same."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceWorkerSettings:
    """The settings of a device worker process, from the command-line options of `gitops-ctl worker device`."""

    plane: Literal["network", "node"]
    namespace: str
    kubeconfig: Path | None = None
    context: str | None = None
    lease_namespace: str = ""
    share: WorkerShare = field(default_factory=WorkerShare)
    read_only: bool = False
    template_digest: str
    journal_dir: Path
    shared_dir: Path | None = None
    spool_dir: Path
    spool_limit: int = SPOOL_LIMIT
    image_dir: Path | None = None
    image_source_allow: tuple[str, ...] = ()
    image_source_ca_file: Path | None = None
    unsaved_configuration: Literal["block", "warn"] = "block"
    evidence_freshness: int = DEFAULT_OBSERVATION_AGE_S
    worker_poll: float = _MANAGER_DEFAULTS.worker_poll_s
    preflight_interval: float = _MANAGER_DEFAULTS.preflight_s
    secret_interval: float = 300.0
    heartbeat_interval: float = 60.0
    node_lease_interval: float = 10.0
    start_spread: float = 10.0
    history: str = ""
    history_sessions: int = DEFAULT_HISTORY_SESSIONS
    lab_switches: Path | None = None
    health_address: str = "127.0.0.1:0"
    metrics_address: str = ""

    @property
    def volume(self) -> Path:
        """The directory for all that a network worker stores, apart from its claim journal."""
        return self.shared_dir or self.journal_dir
