"""The gnoi.os.OS service, following os/os.proto of openconfig/gnoi strictly.

Requests that the specification leaves undefined fail with INVALID_ARGUMENT and change nothing.
"""

import asyncio
import time
from typing import Any

import grpc

from gitops_ctl.api.proto.gnoi.os import os_pb2, os_pb2_grpc
from gitops_ctl.lab.simulators.gnoi import switch
from gitops_ctl.lab.simulators.gnoi.faults import GnoiFaults
from gitops_ctl.lab.simulators.gnoi.guard import CallGuard
from gitops_ctl.lab.simulators.gnoi.package import PackageError, PackageReceiver
from gitops_ctl.lab.simulators.gnoi.switch import RefusedError
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile

_STANDBY = {"absent": os_pb2.StandbyState.NON_EXISTENT, "unavailable": os_pb2.StandbyState.UNAVAILABLE}


class OsService(os_pb2_grpc.OSServicer):
    """The gNOI OS service of one simulated switch: Install, Activate and Verify."""

    def __init__(self, file: DeviceFile, *, faults: GnoiFaults, guard: CallGuard) -> None:
        self._file = file
        self._faults = faults
        self._guard = guard

    async def Verify(self, request: Any, context: Any) -> os_pb2.VerifyResponse:
        await self._guard.enter("Verify", context)
        await self._faults.inject("Verify", context)
        device = self._file.read()
        gnoi = device["gnoi"]
        return os_pb2.VerifyResponse(
            version=device["running"],
            activation_fail_message=device["failMessage"],
            verify_standby=_build_verify_standby(device),
            individual_supervisor_install=gnoi["layout"] == "individual",
        )

    async def Activate(self, request: os_pb2.ActivateRequest, context: Any) -> os_pb2.ActivateResponse:
        await self._guard.enter("Activate", context)
        self._guard.begin_reply(context)
        version = request.version
        standby = request.standby_supervisor
        no_reboot = request.no_reboot
        arguments = {"version": version, "standby": standby, "noReboot": no_reboot}
        with self._file.change() as device:
            switch.record(device, "Activate", arguments, now=time.time())
        await self._faults.inject("Activate", context)
        try:
            with self._file.change() as device:
                switch.require_activatable(device, version, standby=standby)
                switch.activate(device, version, standby=standby, no_reboot=no_reboot, now=time.time())
        except RefusedError as rejection:
            error = os_pb2.ActivateError(type=rejection.kind, detail=rejection.detail)
            return os_pb2.ActivateResponse(activate_error=error)
        await self._faults.inject("Activate:done", context)
        return os_pb2.ActivateResponse(activate_ok=os_pb2.ActivateOK())

    async def Install(self, _: Any, context: Any) -> None:
        await self._guard.enter("Install", context)
        await self._faults.inject("Install", context)
        first = await context.read()
        if not isinstance(first, os_pb2.InstallRequest) or first.WhichOneof("request") != "transfer_request":
            await _abort_invalid(context, self._file, "the first message must be a transfer_request")
        await _InstallStream(first.transfer_request, context, file=self._file, faults=self._faults).run()


class _InstallStream:
    """Handles one gNOI OS.Install call of the simulated switch, after its `transfer_request` has been read."""

    def __init__(self, request: os_pb2.TransferRequest, context: Any, *, file: DeviceFile, faults: GnoiFaults) -> None:
        self._request = request
        self._context = context
        self._file = file
        self._faults = faults
        self._received = PackageReceiver()
        self._owns_operation = False

    async def run(self) -> None:
        request = self._request
        arguments = {"version": request.version, "standby": request.standby_supervisor, "size": request.package_size}
        with self._file.change() as device:
            switch.record(device, "Install", arguments, now=time.time())
        try:
            if not await self._inject_fault("Install:asked"):
                await self._install()
        except RefusedError as rejection:
            await self._send_error(rejection.kind, rejection.detail)
            if rejection.kind == "INSTALL_IN_PROGRESS" and self._file.read()["gnoi"]["quirks"]:
                await self._context.abort(grpc.StatusCode.UNKNOWN, "install in progress")
        finally:
            if self._owns_operation:
                with self._file.change() as device:
                    device["operation"] = None

    async def _install(self) -> None:
        request = self._request
        with self._file.change() as device:
            outcome = switch.require_installable(
                device, request.version, standby=request.standby_supervisor, size=request.package_size
            )
            if outcome in ("ready", "sync"):
                device["operation"] = {"kind": "add", "by": "gnoi", "startedAt": time.time()}
                self._owns_operation = True
        if outcome == "sync":
            await self._sync()
        elif outcome == "ready":
            await self._transfer()
        else:
            await self._context.write(os_pb2.InstallResponse(validated=os_pb2.Validated(version=outcome)))

    async def _sync(self) -> None:
        """Copy the package from the other supervisor. The client sends no content."""
        for percent in (0, 50, 100):
            await self._context.write(
                os_pb2.InstallResponse(sync_progress=os_pb2.SyncProgress(percentage_transferred=percent))
            )
        standby = self._request.standby_supervisor
        version = switch.match_version(
            switch.list_installed(self._file.read(), standby=not standby), self._request.version
        )
        await self._finish(version, failing=False, size=0)

    async def _transfer(self) -> None:
        reading = asyncio.ensure_future(self._context.read())
        # Detect a client that does not wait for `transfer_ready`.
        await asyncio.wait({reading}, timeout=self._file.read()["gnoi"]["readyAfterS"])
        if reading.done():
            await _abort_invalid(self._context, self._file, "content came before transfer_ready")
        await self._context.write(os_pb2.InstallResponse(transfer_ready=os_pb2.TransferReady()))
        if not await self._receive(reading):
            return
        waits = self._file.read()["gnoi"]["waitsForHalfClose"]
        if waits and isinstance(await self._context.read(), os_pb2.InstallRequest):
            await _abort_invalid(self._context, self._file, "a message came after transfer_end")
        if await self._inject_fault("Install:end"):
            return
        device = self._file.read()
        try:
            fields = self._received.validate(device["platform"])
        except PackageError as error:
            raise RefusedError(error.kind, str(error)) from None
        if not self._request.version and fields["version"] == device["running"]:
            raise RefusedError("INSTALL_RUN_PACKAGE", "this package is already running")
        await self._finish(fields["version"], failing=bool(fields.get("fail_activation")), size=self._received.size)

    async def _receive(self, reading: asyncio.Future[Any]) -> bool:
        """Receive the package until `transfer_end`, and report progress. Return False if a fault ended the stream.

        `reading` is the pending read of the first message.
        """
        fault = self._faults.take("Install:content")
        interval = self._file.read()["gnoi"]["progressBytes"]
        reported = 0
        while True:
            message = await reading
            kind = message.WhichOneof("request") if isinstance(message, os_pb2.InstallRequest) else None
            if kind == "transfer_end":
                return True
            if kind != "transfer_content":
                await _abort_invalid(
                    self._context, self._file, f"{kind or 'the end of the stream'} came before transfer_end"
                )
            self._received.feed(message.transfer_content)
            if fault is not None and self._received.size >= fault.get("at", 0):
                taken = fault
                fault = None
                if await self._inject_content_fault(taken):
                    return False
            if self._received.size - reported >= interval:
                reported = self._received.size
                await self._context.write(
                    os_pb2.InstallResponse(transfer_progress=os_pb2.TransferProgress(bytes_received=reported))
                )
            reading = asyncio.ensure_future(self._context.read())

    async def _inject_content_fault(self, fault: dict[str, Any]) -> bool:
        """Apply a fault while content is received. Return True if it ended the stream."""
        if fault["kind"] == "stall":
            await asyncio.sleep(fault["seconds"])
            return False
        if fault["kind"] == "progress":
            size = self._received.size
            for bytes_received in (size, size if fault["mode"] == "duplicate" else size // 2, 2**60):
                await self._context.write(
                    os_pb2.InstallResponse(transfer_progress=os_pb2.TransferProgress(bytes_received=bytes_received))
                )
            return False
        if fault["kind"] == "drop":
            await self._faults.drop()
        return await self._apply_fault(fault)

    async def _finish(self, version: str, *, failing: bool, size: int) -> None:
        standby = self._request.standby_supervisor
        with self._file.change() as device:
            switch.store(device, version, standby=standby, size=size, failing=failing, now=time.time())
            device["operation"] = None
        if not await self._inject_fault("Install:stored"):
            await self._context.write(
                os_pb2.InstallResponse(validated=os_pb2.Validated(version=version, description="checked"))
            )

    async def _inject_fault(self, point: str) -> bool:
        """Apply the fault that is pending at `point`, if any. Return True if it ended the stream."""
        fault = await self._faults.inject(point, self._context)
        return fault is not None and await self._apply_fault(fault)

    async def _apply_fault(self, fault: dict[str, Any]) -> bool:
        match fault["kind"]:
            case "answer":
                await self._send_error(fault["type"], fault.get("detail", ""))
                if "code" in fault:
                    await self._context.abort(grpc.StatusCode[fault["code"]], "injected status after the install error")
            case "validated":
                await self._context.write(os_pb2.InstallResponse(validated=os_pb2.Validated(version=fault["version"])))
            case "silent-end":
                pass
            case "store":
                standby = self._request.standby_supervisor
                with self._file.change() as device:
                    switch.store(device, fault["version"], standby=standby, size=0, failing=False, now=time.time())
                await self._faults.drop()
            case unknown:
                raise ValueError(f"unknown fault kind {unknown}")
        return True

    async def _send_error(self, kind: str, detail: str) -> None:
        error = os_pb2.InstallError(type=kind, detail=detail)
        await self._context.write(os_pb2.InstallResponse(install_error=error))


async def _abort_invalid(context: Any, file: DeviceFile, message: str) -> None:
    """Abort a gRPC stream whose messages are out of order, with INVALID_ARGUMENT, or UNKNOWN if `quirks` is set."""
    if file.read()["gnoi"]["quirks"]:
        await context.abort(grpc.StatusCode.UNKNOWN, "EOF")
    await context.abort(grpc.StatusCode.INVALID_ARGUMENT, message)


def _build_verify_standby(device: dict[str, Any]) -> os_pb2.VerifyStandby:
    gnoi = device["gnoi"]
    if gnoi["layout"] == "single":
        return os_pb2.VerifyStandby(standby_state=os_pb2.StandbyState(state=os_pb2.StandbyState.UNSUPPORTED))
    condition = "unavailable" if gnoi["standbyReboot"] is not None else gnoi["standby"]
    if condition != "ready":
        return os_pb2.VerifyStandby(standby_state=os_pb2.StandbyState(state=_STANDBY[condition]))
    standby = device["supervisors"][1]
    response = os_pb2.StandbyResponse(id=standby["slot"], version=standby["running"])
    return os_pb2.VerifyStandby(verify_response=response)
