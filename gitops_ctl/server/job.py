"""What the supervisor is asked to run. `up` passes it to the supervisor process as JSON."""

import json
from dataclasses import asdict, dataclass, fields
from pathlib import Path
from typing import Any

from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.cluster.kwok import Kwok
from gitops_ctl.server.forge.gitea import GiteaProgram
from gitops_ctl.server.programs.binaries import Binaries


@dataclass(frozen=True, slots=True, kw_only=True)
class SupervisorOptions:
    """The options that pass unchanged from a request to start a system to its supervisor.

    Attributes:
        owner: id of a process whose exit, even by a kill, stops the system; 0 for none.
        manager: install gitops-ctl and run its manager as a local process.
        devices: the namespace whose CiscoDevices get a network worker; requires `manager`.
        controllers: the namespace whose NetworkControllers get workers; requires `manager`.
        history: the manager's `--history`; it takes effect with `devices`.
        packed_storage: the manager's `--packed-storage` or its opposite, or None for neither; it takes effect with `devices`.
        image_source_allow: the private networks that may host image servers.
        image_source_ca: further CAs of image servers, as PEM.
        network_workers: how many serve `devices`; 0 for as many as the cores allow and the devices need.
        history_sessions: the manager's `--history-sessions`; None for its default.
        metrics_address: where the metrics of the manager and the workers are served; empty for nowhere.
    """

    owner: int = 0
    manager: bool = False
    devices: str = ""
    controllers: str = ""
    history: str = ""
    packed_storage: bool | None = None
    image_source_allow: tuple[str, ...] = ()
    image_source_ca: str = ""
    metrics_address: str = ""
    network_workers: int = 0
    history_sessions: int | None = None

    def get_supervisor_options(self) -> dict[str, Any]:
        """Return these options by name, without the fields of a subclass."""
        return {field.name: getattr(self, field.name) for field in fields(SupervisorOptions)}


@dataclass(frozen=True, slots=True)
class SupervisorJob(SupervisorOptions):
    """What the supervisor runs, with the programs already located.

    Attributes:
        binaries: the control plane programs; None for a kind cluster.
        kwok: the simulator of Nodes; None for the built-in simulated kubelet.
        forge: the Gitea to run, if any.
    """

    directory: Path
    binaries: Binaries | None
    options: ControlPlaneOptions
    kwok: Kwok | None = None
    forge: GiteaProgram | None = None

    def to_json(self) -> str:
        return json.dumps(asdict(self), default=str)

    @staticmethod
    def from_json(text: str) -> SupervisorJob:
        """Rebuild a job from the JSON text of `to_json`."""
        data = json.loads(text)
        paths = data["binaries"]
        binaries = paths and Binaries(
            **paths | {name: Path(path) for name, path in paths.items() if isinstance(path, str)}
        )
        kwok_data = data["kwok"]
        kwok = kwok_data and Kwok(Path(kwok_data["program"]), tuple(map(Path, kwok_data["stages"])))
        forge_data = data["forge"]
        forge = forge_data and GiteaProgram(
            Path(forge_data["program"]), Path(forge_data["static"]), forge_data["is_downloaded"]
        )
        # JSON has lists where Python has tuples.
        given: dict[str, Any] = {
            name: tuple(value) if isinstance(value, list) else value for name, value in data["options"].items()
        }
        options = ControlPlaneOptions(**given)
        converted = {
            "directory": Path(data["directory"]),
            "binaries": binaries,
            "options": options,
            "image_source_allow": tuple(data["image_source_allow"]),
            "kwok": kwok,
            "forge": forge,
        }
        return SupervisorJob(**data | converted)
