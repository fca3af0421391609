"""The gNOI server of one switch, for use in a separate process or inside a test."""

import asyncio
import time
from collections.abc import Callable
from pathlib import Path

import grpc

from gitops_ctl.api.proto.gnmi.gnmi import gnmi_pb2_grpc
from gitops_ctl.api.proto.gnoi.cert import cert_pb2_grpc
from gitops_ctl.api.proto.gnoi.file import file_pb2_grpc
from gitops_ctl.api.proto.gnoi.os import os_pb2_grpc
from gitops_ctl.api.proto.gnoi.system import system_pb2_grpc
from gitops_ctl.lab.simulators.gnoi import switch
from gitops_ctl.lab.simulators.gnoi.cert_service import CertificateService
from gitops_ctl.lab.simulators.gnoi.faults import GnoiFaults
from gitops_ctl.lab.simulators.gnoi.file_service import FileService
from gitops_ctl.lab.simulators.gnoi.gnmi_service import GnmiService
from gitops_ctl.lab.simulators.gnoi.guard import CallGuard
from gitops_ctl.lab.simulators.gnoi.os_service import OsService
from gitops_ctl.lab.simulators.gnoi.system_service import SystemService
from gitops_ctl.lab.simulators.gnoi.tls_proxy import GnoiTlsProxy, TlsSettings
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile

_POLL_S = 0.02


class GnoiServer:
    """Serves gNOI for one simulated switch inside `async with`, and carries out its reboots.

    Args:
        path: the switch's state file, with the content of `new_device`. It must exist; the gNOI state is added to it.
        tls: the certificates.
        host: address to listen on.
        port: port to listen on.
        login: user name and password that every call must carry.
        system: builds a replacement System service from `faults` and `guard`. No other service is then offered.
    """

    def __init__(
        self,
        path: Path,
        *,
        tls: TlsSettings,
        host: str,
        port: int,
        login: tuple[str, str] | None = None,
        system: Callable[..., system_pb2_grpc.SystemServicer] | None = None,
    ) -> None:
        self.file = DeviceFile(path)
        self.guard = CallGuard(self.file, login=login)
        self._faults = GnoiFaults(self.file, self.guard)
        self._server = grpc.aio.server()
        inner = self._server.add_insecure_port("127.0.0.1:0")
        self.tls_proxy = self._faults.tls_proxy = GnoiTlsProxy(tls, inner_port=inner, host=host, port=port)
        self.system = system(faults=self._faults, guard=self.guard) if system else None
        self._is_enabled = True
        self._lock = asyncio.Lock()
        self._task: asyncio.Task[None] | None = None

    async def __aenter__(self) -> GnoiServer:
        with self.file.change() as device:
            device.update(switch.add_gnoi_state(device))
        if self.system is not None:
            system_pb2_grpc.add_SystemServicer_to_server(self.system, self._server)
        else:
            os_pb2_grpc.add_OSServicer_to_server(
                OsService(self.file, faults=self._faults, guard=self.guard), self._server
            )
            system_pb2_grpc.add_SystemServicer_to_server(
                SystemService(self.file, faults=self._faults, guard=self.guard), self._server
            )
            file_pb2_grpc.add_FileServicer_to_server(
                FileService(self.file, faults=self._faults, guard=self.guard), self._server
            )
            cert_pb2_grpc.add_CertificateManagementServicer_to_server(
                CertificateService(self.file, faults=self._faults, guard=self.guard), self._server
            )
            gnmi_pb2_grpc.add_gNMIServicer_to_server(GnmiService(self.file, guard=self.guard), self._server)
        await self._server.start()
        await self.tls_proxy.listen(True)
        self._task = asyncio.create_task(self._run())
        return self

    async def __aexit__(self, *_: object) -> None:
        assert self._task is not None
        self._task.cancel()
        (ended,) = await asyncio.gather(self._task, return_exceptions=True)
        await self.tls_proxy.listen(False)
        await self._server.stop(grace=None)
        if isinstance(ended, Exception):
            raise ended

    async def set_listening(self, on: bool) -> None:
        """Turn the gNOI port on or off. Off also aborts open connections. During a reboot it is closed either way."""
        self._is_enabled = on
        await self._update_listener()

    async def set_tls(self, tls: TlsSettings) -> None:
        """Switch to other TLS settings. Open connections are aborted."""
        async with self._lock:
            self.tls_proxy.tls = tls
            await self.tls_proxy.listen(False)
        await self._update_listener()

    async def _run(self) -> None:
        """Poll the state file for ever: start and finish reboots, and refuse connections during them.

        It also switches to a certificate that was installed over gNOI.
        """
        last_mtime = 0
        due = 0.0
        was_replying = False
        while True:
            changed = self.file.path.stat().st_mtime_ns
            is_replying = self.guard.is_replying
            if changed != last_mtime or time.time() >= due or is_replying or was_replying:
                last_mtime = changed
                was_replying = is_replying
                with self.file.change() as device:
                    switch.advance_time(device, time.time())
                due = switch.get_next_due(device)
                identity = device["gnoi"]["identity"]
                if identity and not is_replying and Path(identity) != self.tls_proxy.tls.certificate:
                    await self.set_tls(TlsSettings(Path(identity), None, None))
                await self._update_listener()
            await asyncio.sleep(_POLL_S)

    async def _update_listener(self) -> None:
        async with self._lock:
            is_up = self.file.read()["downUntil"] <= time.time() or self.guard.is_replying
            should_listen = is_up and self._is_enabled
            if should_listen != self.tls_proxy.is_listening:
                await self.tls_proxy.listen(should_listen)
