"""Fault injection for the gNOI server. Faults are listed in the device file with `"for": "gnoi"`.

`on` is a method such as `Verify`, or a point inside one:

    Install:asked      the request was read
    Install:content    `at` bytes were received
    Install:end        all content was read
    Install:stored     the package is stored, but the result is not sent yet
    Get:end            the content of a file was sent, but not its hash
    InstallCertificate:csr, :load, :done
                       before the CSR is sent, before the certificate is stored, and after it
    Activate:done, CancelReboot:done

`kind` is drop (abort the connection), delay (`seconds`), hang (never reply) or error (`code`, `message`). An install
also supports:

    answer       send an InstallError (`type`, `detail`), then optionally the status `code`
    validated    report `version` as validated
    stall        pause for `seconds`
    progress     send wrong progress (`mode`: duplicate or backwards)
    silent-end   end the stream without a result
    store        store the package, then abort the connection
"""

import asyncio
from typing import Any

import grpc

from gitops_ctl.lab.simulators.gnoi.guard import CallGuard
from gitops_ctl.lab.simulators.gnoi.tls_proxy import GnoiTlsProxy
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile


class GnoiFaults:
    """Injects into gNOI calls the faults that are listed in one simulated switch's state file."""

    def __init__(self, file: DeviceFile, guard: CallGuard) -> None:
        self._file = file
        self._guard = guard
        self.tls_proxy: GnoiTlsProxy | None = None

    def take(self, point: str) -> dict[str, Any] | None:
        """Consume and return the fault that is pending at `point`, such as `Verify` or `Install:end`, or else None."""
        return self._file.take_fault("gnoi", point)

    async def inject(self, point: str, context: Any) -> dict[str, Any] | None:
        """Consume the fault pending at `point`, and drop, hang, delay or fail the gRPC call as it says.

        A fault of another kind is returned, for the caller to apply. Otherwise the result is None.
        """
        fault = self.take(point)
        if fault is None:
            return None
        if fault["kind"] in ("drop", "hang"):
            self._guard.end_reply(context)
        match fault["kind"]:
            case "drop":
                await self.drop()
            case "hang":
                await asyncio.Event().wait()
            case "delay":
                await asyncio.sleep(fault["seconds"])
            case "error":
                await context.abort(grpc.StatusCode[fault["code"]], fault.get("message", "injected error"))
            case _:
                return fault
        return None

    async def drop(self) -> None:
        """Abort all connections and block until gRPC cancels the call."""
        assert self.tls_proxy is not None
        self.tls_proxy.abort_connections()
        await asyncio.Event().wait()
