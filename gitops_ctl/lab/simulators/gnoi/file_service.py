"""The simulated switch's gNOI File service, with the method Get, following file/file.proto of openconfig/gnoi."""

import hashlib
from typing import Any

import grpc

from gitops_ctl.api.proto.gnoi.file import file_pb2, file_pb2_grpc
from gitops_ctl.api.proto.gnoi.types import types_pb2
from gitops_ctl.lab.simulators.gnoi.faults import GnoiFaults
from gitops_ctl.lab.simulators.gnoi.guard import CallGuard
from gitops_ctl.lab.simulators.iosxe import flash
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile

_CHUNK_BYTES = 2**16


class FileService(file_pb2_grpc.FileServicer):
    """The File service of one switch. Other methods are UNIMPLEMENTED."""

    def __init__(self, file: DeviceFile, *, faults: GnoiFaults, guard: CallGuard) -> None:
        self._file = file
        self._faults = faults
        self._guard = guard

    async def Get(self, request: file_pb2.GetRequest, context: Any) -> None:
        await self._guard.enter("Get", context)
        await self._faults.inject("Get", context)
        content = flash.read_file(self._file.read(), request.remote_file)
        if content is None:
            await context.abort(grpc.StatusCode.NOT_FOUND, "no such file")
            return
        for begin in range(0, len(content), _CHUNK_BYTES):
            await context.write(file_pb2.GetResponse(contents=content[begin : begin + _CHUNK_BYTES]))
        if await self._faults.inject("Get:end", context) is None:
            # The target chooses the method.
            digest = types_pb2.HashType(method=types_pb2.HashType.SHA512, hash=hashlib.sha512(content).digest())
            await context.write(file_pb2.GetResponse(hash=digest))
