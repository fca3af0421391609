"""The options that a local system remembers, so that a start without any brings back all its parts."""

import json
from dataclasses import asdict, dataclass, field, replace
from ipaddress import ip_address
from pathlib import Path

import msgspec

from gitops_ctl.api.names import HISTORY_LOCAL
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.system.ports import LOOPBACK, format_url
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.system import UpRequest


@dataclass(frozen=True, slots=True)
class SystemOptions:
    """The options of `up` or `server install` that a system remembers in `options.json`.

    This class is the file's format, so it lists its fields itself: their names are the keys. `SupervisorOptions`,
    `UpRequest` and `ControlPlaneOptions` say what they mean.

    Only `endpoints` is no key. It is the new content of the file of notification endpoints, which are secrets. None
    keeps that file, and an empty value removes it.

    `packed_storage` is None until an option sets it. The first `onboard` may then choose.
    """

    devices: str = ""
    controllers: str = ""
    forge: bool = False
    audit: bool = False
    nodes: int = 0
    address: str = LOOPBACK
    port: int = 0
    names: tuple[str, ...] = ()
    history: str = ""
    packed_storage: bool | None = None
    image_source_allow: tuple[str, ...] = ()
    image_source_ca: str = ""
    metrics_address: str = ""
    network_workers: int = 0
    history_sessions: int | None = None
    endpoints: bytes | None = field(default=None, repr=False)

    @staticmethod
    def load(directory: SystemDirectory) -> SystemOptions:
        """Return the options in a system's `options.json`. Keys of a later release are ignored.

        Without the file, return the defaults, with `devices` set if exactly one namespace has a worker's directory.

        Raises:
            BlockedError: LOCAL_SYSTEM, the file is damaged. The defaults would leave devices without their worker.
        """
        try:
            options = msgspec.json.decode(directory.options.read_bytes(), type=SystemOptions)
            ip_address(options.address)
        except FileNotFoundError:
            # Up to 0.1.0 of 2026-12-28, a system kept no options, but a directory for each namespace with a worker.
            served = [path.name for path in directory.devices.glob("*") if path.is_dir()]
            return SystemOptions(devices=served[0] if len(served) == 1 else "")
        except (ValueError, msgspec.DecodeError) as error:
            raise BlockedError(
                f"the remembered options are damaged: {error}",
                code=ErrorCode.LOCAL_SYSTEM,
                subject=str(directory.options),
                hint="give the options again, with --reset; the system's data is kept",
            ) from error
        return options

    def with_default_history(self, earlier: SystemOptions) -> SystemOptions:
        """Return the options with the local history on, if `history` is unset and `devices` is new since `earlier`.

        That is, `devices` is set here and was empty there. Otherwise they are returned unchanged.
        """
        return replace(self, history=HISTORY_LOCAL) if self.devices and not (earlier.devices or self.history) else self

    def to_json(self) -> str:
        stored = asdict(self)
        del stored["endpoints"]
        return json.dumps(stored)

    def has_endpoints(self, directory: SystemDirectory) -> bool:
        """Return True if the system has notification endpoints once these options are saved."""
        return directory.endpoints.exists() if self.endpoints is None else bool(self.endpoints)

    def save_endpoints(self, directory: SystemDirectory) -> None:
        """Store or remove the file of endpoints. The processes look for it when they start."""
        if self.endpoints:
            directory.create()
            write_private(directory.endpoints, self.endpoints, durable=True)
        elif self.endpoints is not None:
            directory.endpoints.unlink(missing_ok=True)

    def save(self, directory: SystemDirectory) -> None:
        """Remember the options. Unchanged ones are not written, so that a start needs no free space for them."""
        directory.create()
        self.save_endpoints(directory)
        if not directory.options.exists() or directory.options.read_bytes() != self.to_json().encode():
            write_private(directory.options, self.to_json().encode(), durable=True)

    def format_public_url(self, own_url: str) -> str:
        """Return the API server's URL for other machines, from the first of `names` and the port.

        Returns `own_url` if there is no name, or if the server listens on loopback.
        """
        return (
            format_url(self.names[0], self.port) if self.names and not ip_address(self.address).is_loopback else own_url
        )

    def build_request(self, directory: Path, *, manager: bool = True) -> UpRequest:
        """Return the request to start a system with these options. Without `manager`, it has no workers either."""
        plane = ControlPlaneOptions(
            audit=self.audit, nodes=self.nodes, address=self.address, port=self.port, names=self.names
        )
        devices, controllers = (self.devices, self.controllers) if manager else ("", "")
        return UpRequest(
            directory,
            options=plane,
            manager=manager,
            forge=self.forge,
            devices=devices,
            controllers=controllers,
            history=self.history,
            packed_storage=self.packed_storage,
            image_source_allow=self.image_source_allow,
            image_source_ca=self.image_source_ca,
            metrics_address=self.metrics_address,
            network_workers=self.network_workers,
            history_sessions=self.history_sessions,
            notifies=self.has_endpoints(SystemDirectory(directory)),
        )
